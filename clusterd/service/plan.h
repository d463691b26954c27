/*
 * plan.h - what a command would do: the very commands and decisions of the core, on a copy of the state.
 *
 * Agents are not asked, so a plan is what would be tried, not a promise. Nothing is proposed.
 */
#ifndef CLUSTERD_SERVICE_PLAN_H
#define CLUSTERD_SERVICE_PLAN_H

#include "service/view.h"

struct plan {
    struct state *s; /* the copy; owned */
    struct world world;
    struct json_object *rows; /* owned */
    uint64_t first_index;     /* of the plan's own entries */
    bool migrates;            /* the commands are `vm migrate`, … */
    enum migration_mode mode; /* … with --live or --quick */
};

/* RC_NO_MEMORY, with err. */
int plan_init(struct plan *p, const struct view *v, struct err *err);
void plan_fini(struct plan *p);
/* Completes, in the copy, each mount and verification of a volume that is in progress and has not failed. */
void plan_mount_volumes(struct plan *p);
/* Applies a command to the copy; its rc, and err when it is refused. */
int plan_command(struct plan *p, struct event *e, struct err *err);
/* A row for a VM that will not move. */
void plan_refused(struct plan *p, const char *vm, const char *why);
/* plan_storage.c: a row for a VM whose disks the last command moves; besides the members below it has "limit"
 * and "files": {"path", "from", "to"}, the last two being volumes. "notes" says which files stay, and why. */
void plan_storage(struct plan *p, const struct event *command);
/* The volumes that such files go to (owned by the caller): {"volume", "free_bytes", "size_bytes",
 * "copy_rate"}. */
struct json_object *plan_room(const struct plan *p);
/* Decides until all that the commands began has found its place, and returns the rows (owned by the caller):
 * {"vm", "from", "to", "how": "live-migrate"|"quick-migrate"|"restart"|"move"|"stop"|null, "why", "refused"};
 * in a drain also "ends_ms", from its begin until the VM has left, and "still_ms", for which it stands still;
 * "late": that is after the drain's time. */
struct json_object *plan_finish(struct plan *p, node_set drained);

#endif
