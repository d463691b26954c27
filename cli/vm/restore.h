/* restore.h - makes disks or a VM from a backup. The functions return 0, or the code of the printed error. */
#ifndef CLI_RESTORE_H
#define CLI_RESTORE_H

#include "vm/new_disks.h"

/* `backup` and `point` are entries of backup_list() (agents/backup/backup.h). */

/* Like new_disks_create(), for the disks of a recovery point. n->result is that of backup_restore(). */
int restore_create_disks(struct new_disks *n, struct json_object *backup, struct json_object *point);
void restore_report(const struct new_disks *n, struct json_object *backup, struct json_object *point);
/* Restores the point that the command line selects, as a new VM or with --replace. */
int restore_backup(struct cli *c, struct json_object *backup);
/* replace.c */
int restore_over_vm(struct cli *c, struct json_object *backup, struct json_object *point);

#endif
