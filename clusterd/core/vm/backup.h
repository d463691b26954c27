/*
 * backup.h - the state of scheduled backups, and of backups that an operator requests through the cluster.
 *
 * A backup only reads the VM's disks, so it is not an operation and delays none. The replication service of
 * vm_replicating_node() makes it, and gives it up when the VM starts or leaves. The core limits how many run
 * simultaneously, and records their results.
 *
 * A list of recovery points has for each its time in milliseconds, "q" if it is quiesced, "o" if the role
 * level `operate` made it, and a space.
 */
#ifndef CLUSTERD_CORE_VM_BACKUP_H
#define CLUSTERD_CORE_VM_BACKUP_H

#include "core/state.h"

struct apply;

int cmd_vm_backup(struct apply *a);
int cmd_backup_report(struct apply *a);

/* Returns the operator's unfinished request, or NULL. */
const struct backup_request *backup_open_request(const struct vm *vm);
/* Returns the node that is backing the VM up, or 0. */
uint32_t backup_running_on(const struct state *s, const struct vm *vm);
/* Returns how many more scheduled backups may begin at this time (parallel_backups). */
unsigned backup_free_slots(const struct state *s, int64_t now_ms);

/* ---- backup_settings.c ---- */

/* Both include the cluster's defaults, and return "" for none. */
const char *backup_schedule_text(const struct state *s, const struct vm *vm);
const char *backup_directory(const struct state *s, const struct vm *vm);
/* These reject a schedule without a directory, and too many recovery points. */
int backup_check_settings(struct apply *a, const struct vm_settings *set);
int backup_check_options(struct apply *a, const struct options *o);
int backup_check_count(struct apply *a, const struct vm_settings *set, uint32_t keep);

enum retention_setting { RETENTION_RECENT, RETENTION_WEEKLY, RETENTION_MONTHLY, RETENTION_SETTINGS };
/* False while the setting merely has its default, which must not lower the count of an existing history. */
bool backup_retention_is_chosen(const struct vm *vm, enum retention_setting setting);
/* The number of recent recovery points by the VM's setting, or else by the cluster's default. */
uint32_t backup_least_points(const struct state *s, const struct vm *vm);

/* Gives the VM its identity as the writer of backup histories, and begins its schedule. */
void backup_note_new_vm(const struct apply *a, struct vm *vm);
/* These must be called before the new values replace the old ones. */
void backup_note_settings(const struct apply *a, struct vm *vm, const struct vm_settings *set);
void backup_note_options(const struct apply *a, const struct options *o);

#endif
