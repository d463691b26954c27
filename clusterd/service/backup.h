/* backup.h - when scheduled backups are due (view_backup.c), and this node's work (serve_backup.c). */
#ifndef CLUSTERD_SERVICE_BACKUP_H
#define CLUSTERD_SERVICE_BACKUP_H

#include "common/backup_schedule.h"
#include "core/vm/backup.h"
#include "core/vm/backup_op.h"
#include "core/vm/backup_result.h"
#include "service/view.h"

/* Returns the first time of the schedule after `after_ms`, in this host's time zone. */
int64_t backup_next_time(const struct backup_schedule *schedule, int64_t after_ms);
/* Returns when the VM's next scheduled backup or its retry is due, which may be in the past, or 0 if it has
 * no schedule. */
int64_t backup_attempt_time(const struct state *s, const struct vm *vm, int64_t now_ms);
/* Whether a backup has been due for one period of the schedule, or for 6 hours if that is less. `self` is
 * this node. */
bool backup_is_overdue(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms);

/* A VM's state is the first of these that applies. */
enum backup_state {
    BACKUP_DAMAGED,
    BACKUP_IN_PROGRESS,
    BACKUP_FAILED, /* the last attempt, or the last scheduled one */
    BACKUP_OVERDUE,
    BACKUP_SHORTCOMINGS,
    BACKUP_NEVER,
    BACKUP_NOT_SCHEDULED,
    BACKUP_OK,
    BACKUP_STATES
};

/* What all views say about a VM's backups. */
struct backup_summary {
    enum backup_state state;
    bool applies[BACKUP_STATES];
    bool has_schedule_failed;
    bool is_known;                  /* the VM has a backup directory, or a backup was attempted */
    char reason[SHORTCOMINGS_SIZE]; /* of the state, or empty */
    int64_t newest_ms;              /* of the newest recovery point in any directory; 0: there is none */
    char newest_in[PATH_SIZE];
    const struct backup_op *op; /* the one in progress, or NULL */
};

void backup_summarize(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms,
                      struct backup_summary *out);
const char *backup_state_key(enum backup_state state);
/* Whether the last scheduled backup succeeded without open shortcomings, and the next is not overdue. */
bool backup_is_good(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms);

/* The member "backup" of `vm show`, or NULL if nothing is known. */
struct json_object *view_backup(const struct view *v, const struct vm *vm);
/* The answer to `vm backup --list` without a VM. */
struct json_object *view_backup_overview(const struct view *v);
void view_backup_problems(const struct view *v, struct problems *list);
/* Converts a list of recovery points (core/vm/backup.h), which may be NULL. */
struct json_object *view_backup_points(const char *list);

/* view_backup_op.c: a backup in the form of view_operation(), and those for `ops list`. */
struct json_object *view_backup_op(const struct view *v, const struct vm *vm, const struct backup_op *op);
void view_backup_ops(const struct view *v, bool with_finished, struct json_object *list);

/* view_backup_directories.c: the last result in each of a VM's directories, and all known directories. */
struct json_object *view_backup_results(const struct view *v, const struct vm *vm);
struct json_object *view_backup_directories(const struct view *v);
/* Lists all "vms" with "name", "uuid" and the "other_nodes" than this one that have backed them up to the
 * directory. The answer's own "other_nodes" have done that for removed VMs. */
struct json_object *view_backup_writers(const struct view *v, const char *directory);

/* Adds the member "writer", by which a backup finds the VM's history (agents/backup/history.h). */
void backup_put_writer(const struct view *v, const struct vm *vm, struct json_object *answer);
/* Adds the member "backups" to the answer to `replica work` (agents/backup/runner.h). */
void backup_put_work(const struct view *v, struct json_object *answer);
/* Returns the manual backup that `vm backup --cancel` ends, or NULL. */
const struct backup_op *backup_to_cancel(const struct state *s, const char *vm_name);
#define BACKUP_CHECK_S 10
/* The daemon calls this every BACKUP_CHECK_S. It does not rely on the replication service, which may be the
 * cause. */
void backup_report_overdue(struct shell *shell);
/* serve_site.c: returns vm->changed if this node can read the disks of the stopped VM now, and otherwise 0.
 */
uint64_t vm_readable_while_off_since(const struct view *v, const struct vm *vm);

#endif
