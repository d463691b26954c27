/*
 * cluster_clock.h - gives journal entries their wall clock time, and notices when that clock jumps
 * (core/clock_step.h).
 *
 * The coordinator compares its wall clock with its monotonic clock. A new coordinator compares it with the
 * times of the entries that it has applied. A daemon that has just started has nothing to compare it with.
 */
#ifndef CLUSTERD_SHELL_CLUSTER_CLOCK_H
#define CLUSTERD_SHELL_CLUSTER_CLOCK_H

#include "shell/base/local_state.h"

/* An offset is the cluster's wall clock time minus this host's monotonic time. */
struct cluster_clock {
    struct {
        bool is_known;
        int64_t offset_ms;
        uint64_t at_ms;
        uint64_t term, seq; /* of this daemon's last proposal among the entries */
        unsigned renewals;
    } applied;
    struct {
        uint64_t term;
        int64_t offset_ms;
    } own; /* as the coordinator */
};

struct clock_reading {
    int64_t wall_ms, offset_ms;
    int64_t step_ms; /* how far the clock has jumped since the last accepted reading, or 0 */
};

void cluster_clock_on_event_applied(struct cluster_clock *c, const struct local_state *local,
                                    const struct event *e);
struct clock_reading cluster_clock_read(const struct cluster_clock *c, const struct local_state *local);
/* Call this once the reading's step, if any, is in the journal. */
void cluster_clock_accept(struct cluster_clock *c, const struct local_state *local,
                          const struct clock_reading *reading);

#endif
