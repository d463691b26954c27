/*
 * power_off.h - powers this host off in a cluster shutdown (N11).
 *
 * The host powers off when the cluster orders it. It also does so without an order, at the shutdown's
 * deadline or after losing quorum. The program `host` first stops the VMs that are still here.
 */
#ifndef CLUSTERD_SHELL_POWER_OFF_H
#define CLUSTERD_SHELL_POWER_OFF_H

#include "shell/run/runs.h"

struct power_off {
    struct base *base;
    struct local_state *local;
    struct runs *runs;
    /* The shutdown that covers this boot, or 0. The times are on this host's clock. */
    uint64_t op;
    int64_t wall_stop_ms; /* the state's stop_ms that the next two were computed from */
    uint64_t stop_ms;     /* by when the VMs must have stopped, or 0 */
    uint64_t deadline_ms; /* when this host waits for nobody, or 0 */
    uint64_t ordered_ms;  /* when it learned of the order, or 0 */
    uint64_t contact_ms;  /* when it last had a coordinator, or learned of the shutdown */
    uint64_t earliest_ms; /* no attempt before this time; NEVER while one runs, and after a success */
    bool was_current;     /* this daemon's state has been up to date */
};

void power_off_if_due(struct power_off *p);
/* Handles the result of RUN_POWER_OFF, and frees r. */
void power_off_on_program_done(struct power_off *p, struct run *r, const struct run_result *res);
uint64_t power_off_next_wakeup_ms(const struct power_off *p);

#endif
