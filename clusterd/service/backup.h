/* backup.h - when scheduled backups are due (view_backup.c), and this node's work (serve_backup.c). */
#ifndef CLUSTERD_SERVICE_BACKUP_H
#define CLUSTERD_SERVICE_BACKUP_H

#include "common/backup_schedule.h"
#include "service/view.h"

/* Returns the first time of the schedule after `after_ms`, in this host's time zone. */
int64_t backup_next_time(const struct backup_schedule *schedule, int64_t after_ms);
/* Returns when the VM's next scheduled backup is due, which may be in the past, or 0 if it has no schedule.
 */
int64_t backup_due_time(const struct vm *vm);
/* Like backup_due_time(), but not before the pause after a failure has ended. */
int64_t backup_attempt_time(const struct vm *vm);
/* Whether a backup has been due for one period of the schedule, or for 6 hours if that is less. */
bool backup_is_overdue(const struct vm *vm, int64_t now_ms);

/* The member "backup" of `vm show`, or NULL if the VM has neither a directory nor a request. */
struct json_object *view_backup(const struct view *v, const struct vm *vm);
void view_backup_problems(const struct view *v, struct json_object *list);

/* Adds the member "writer", by which a backup finds the VM's history (agents/replica/backup_history.h). */
void backup_put_writer(const struct view *v, const struct vm *vm, struct json_object *answer);
/* Adds the members "backups" and "overdue" to the answer to `replica work` (agents/replica/backup_runner.h).
 */
void backup_put_work(const struct view *v, struct json_object *answer);
/* serve_site.c: returns vm->changed if this node can read the disks of the stopped VM now, and otherwise 0.
 */
uint64_t vm_readable_while_off_since(const struct view *v, const struct vm *vm);

#endif
