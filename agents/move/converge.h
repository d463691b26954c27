/*
 * converge.h - decides how to handle a live migration that does not converge. Does no I/O.
 *
 * QEMU pauses the guest once the remaining memory can be copied within the allowed downtime. That never
 * happens if the guest dirties memory as fast as the network transfers it. These steps are then tried in
 * order, each only if the previous one is not enough:
 * - allow a longer downtime, up to a limit;
 * - throttle the guest's vCPUs;
 * - switch to post-copy, if the VM's settings allow it;
 * - abort the migration.
 */
#ifndef CLUSTERD_AGENTS_CONVERGE_H
#define CLUSTERD_AGENTS_CONVERGE_H

#include <stdint.h>

enum converge_step {
    /* No new step is needed: the migration converges, or the last step has yet to take effect. */
    CONVERGE_GOES_ON,
    CONVERGE_STOP, /* allow a downtime of `value` ms */
    CONVERGE_SLOW, /* throttle the vCPUs by `value` percent */
    /* Resume the VM on the target, which then fetches the remaining memory (C5). */
    CONVERGE_POST_COPY,
    CONVERGE_GIVE_UP /* abort the migration */
};

/* The state of a running migration. Rates are in bytes per second. */
struct converge_facts {
    /* The number of the current copy pass. Pass 1 copies all memory. */
    unsigned pass;
    uint64_t left, was;   /* bytes to copy in this pass (`left`) and in the previous pass (`was`) */
    uint64_t rate;        /* measured transfer rate */
    uint64_t dirty;       /* the guest's unthrottled dirty rate; 0: not measured */
    uint64_t time_ms;     /* time left until the migration times out */
    uint32_t stop_ms;     /* the downtime allowed now */
    uint32_t stop_max_ms; /* the upper limit for stop_ms */
    uint32_t slow;        /* requested throttling in percent; 0: none yet */
    bool slowed;          /* QEMU has reached the requested throttling */
    /* The number of the copy pass in which QEMU reached the requested throttling. If it has not done so
     * yet, the pass in which the throttling was requested. */
    unsigned slow_since;
    bool may_slow, may_post_copy;
};

struct converge_next {
    enum converge_step step;
    uint32_t value;
    char why[200];
};

/* Returns the next step. Call this when a pass begins and the rate is known, and again after each step. */
struct converge_next converge_decide_next_step(const struct converge_facts *f);

#endif
