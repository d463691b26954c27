/* clone.h - gives a copy of a VM's definition its own identity. */
#ifndef CLUSTERD_DOMAIN_CLONE_H
#define CLUSTERD_DOMAIN_CLONE_H

#include "domain/domain.h"

/*
 * Sets the name and UUID, and removes what two VMs cannot share: MAC addresses, fixed ports, sockets, log
 * files, and the paths of the firmware state. The disks stay as they are. Returns RC_OK or RC_NO_MEMORY.
 */
int clone_set_identity(struct domain *d, const char *name, const char *uuid);
/* Connects the first interface to "bridge:NAME" or "network:NAME", adding one if necessary. For "", removes
 * all interfaces. Returns RC_OK or RC_NO_MEMORY. */
int clone_set_network(struct domain *d, const char *network);
/* Returns RC_REFUSED if the contents of this writable disk cannot be copied. */
int clone_check_disk(const struct domain_disk *disk, struct err *e);

#endif
