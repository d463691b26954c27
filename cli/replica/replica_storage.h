/* replica_storage.h - `vm migrate --storage` at the replica site, which moves a replica to another volume. */
#ifndef CLI_REPLICA_STORAGE_H
#define CLI_REPLICA_STORAGE_H

#include "cli.h"

/* Whether the command line names a single VM that exists here only as a received replica. */
bool replica_storage_move_is_requested(struct cli *c);
int replica_storage_move_to_volume(struct cli *c);

#endif
