/* cluster_backup.h - `vm backup` when the VM's node makes the backup, and the state of scheduled backups. */
#ifndef CLI_CLUSTER_BACKUP_H
#define CLI_CLUSTER_BACKUP_H

#include "cli.h"

/*
 * Requests the backup that `plan`, the answer to `vm backup plan`, describes. Waits for it, and at most
 * `begin_ms` for it to begin. Returns 0, or the code of the printed error. *result is owned by the caller; it
 * is NULL with --no-wait.
 */
int cluster_backup_run(struct cli *c, struct json_object *plan, int64_t begin_ms,
                       struct json_object **result);
int cluster_backup_cancel(struct cli *c);
int cluster_backup_list(struct cli *c);
/* Lists the backup state of all VMs, and the known directories. */
int cluster_backup_list_all(struct cli *c);
/* Prints the member "backup" of `vm show`, which may be NULL. */
void cluster_backup_print_status(struct json_object *backup);

#endif
