/* trail.h - writes the audit trail: one history row and one log line for each applied entry. */
#ifndef CLUSTERD_SHELL_TRAIL_H
#define CLUSTERD_SHELL_TRAIL_H

#include "shell/base/local_state.h"
#include "shell/consensus/trail_availability.h"
#include "shell/consensus/trail_vms.h"

struct trail {
    struct base *base;
    struct local_state *local;
    uint64_t trim_ms; /* when old rows are next deleted */
    /* By node: a hash of its last join request, if that had no effect; otherwise 0. */
    uint64_t failed_join[NODES_MAX + 1];
    struct trail_vms vms;
    struct trail_availability availability;
};

void trail_init(struct trail *t, struct base *base, struct local_state *local);
void trail_fini(struct trail *t);
/* Records the entries that a snapshot has skipped as a gap. The store drops it if it has their rows. */
void trail_on_state_replaced(struct trail *t);
/* Starts the row for an event. Call it before applying the event, which might remove the job or VM that
 * the row names. */
void trail_begin_history_row(struct trail *t, const struct event *e, struct history_row *row);
/* Call it for every applied entry, including a duplicate, which gets no row. */
void trail_write_history_row(struct trail *t, const struct event *e, const struct journal_entry *entry,
                             const struct applied *a, struct history_row *row);
/* Deletes old rows, and keeps the availability record current. */
void trail_run_periodic_work(struct trail *t, bool is_current);
/* Returns why this node cannot write the audit trail, or NULL if it can. */
const char *trail_history_write_error(const struct trail *t);

#endif
