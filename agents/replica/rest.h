/*
 * rest.h - a VM that is off, as a cycle needs it: what it has written before its end has to get to the other
 * site, too.
 *
 * Its disks are in a QEMU of their own, which stands paused from its start to its end, so no guest runs. It
 * holds their image locks: whoever starts the VM meanwhile is refused by them for a moment (C7), until the
 * replicator has heard of that and ends the cycle.
 */
#ifndef CLUSTERD_REPLICA_REST_H
#define CLUSTERD_REPLICA_REST_H

#include "replica/source.h"

/* As source_open(), by the VM's definition. source_close() in any case: its QEMU ends with the connection. */
int rest_open(struct source *s, const char *definition, const char *only, const char *folder, struct err *e);
/* For source_close(): stops that QEMU, and gives the images their modification times back. */
void rest_close(struct source *s);

#endif
