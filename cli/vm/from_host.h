/*
 * from_host.h - `vm migrate --from-host`: moves a VM that no cluster manages. It needs no clusterd.
 */
#ifndef CLI_FROM_HOST_H
#define CLI_FROM_HOST_H

#include "cli.h"

/* Runs the migration. Returns 0, or the code of the printed error. */
int from_host_migrate_unmanaged_vm(struct cli *c);

#endif
