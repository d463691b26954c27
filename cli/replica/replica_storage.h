/*
 * replica_storage.h - `vm migrate --storage` at the site that has a VM's replica: it goes to another volume.
 */
#ifndef CLI_REPLICA_STORAGE_H
#define CLI_REPLICA_STORAGE_H

#include "cli.h"

/* The one VM that the command line names is not this cluster's, and a replica of it is here. */
bool replica_storage_is_meant(struct cli *c);
int replica_storage_move(struct cli *c);

#endif
