/* backup_histories.h - the forms of `vm restore` that restore nothing. Each returns 0, or the code of the
 * printed error. `found` is the answer of the action "backups" (agents/backup/backup.h). */
#ifndef CLI_BACKUP_HISTORIES_H
#define CLI_BACKUP_HISTORIES_H

#include "cli.h"

/* Prints `err`, which says that this host has no backups in `dir`. Its hint names the nodes that have. */
int backup_histories_refuse_missing(struct cli *c, const char *dir, struct err *err);
int backup_histories_list(struct cli *c, const char *dir, struct json_object *found);
int backup_histories_verify(struct cli *c, struct json_object *found);
int backup_histories_hand_over(struct cli *c, struct json_object *backup, const char *vm_name);

#endif
