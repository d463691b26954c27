/*
 * keep_times.c - refuses an option change that would violate a constraint between timeouts, where one must
 * be longer than another (core/timing.h).
 *
 * A constraint that is already violated does not block the change; `clusterctl validate --timing` reports
 * it. Constraints on a VM's shutdown timeout (its owner's choice) and on the duration of fencing
 * (measured, and variable) are also only reported there.
 */
#include "core/timing.h"
#include "service/handler.h"

/* Records an error if a constraint holds now (`before_change`) but would not hold after the change
 * (`after_change`). */
static void check_timing_constraint_still_holds(struct call *c, const struct timing_constraint *before_change,
                                                const struct timing_constraint *after_change)
{
    if (before_change->holds && !after_change->holds) {
        timing_set_violation_error(after_change, errs_next(c->all));
        (void)errs_keep(c->all, RC_REFUSED);
    }
}

int keep_times_of_cluster(struct call *c)
{
    const struct state *s = c->view.s;
    const struct options *was = &s->opt;
    uint32_t ring = shell_ring_ms(c->ctx->shell);
    struct options is = *was;
    struct timing_constraint a, b;

    for (unsigned i = 0; i < c->event.kvs; i++) {
        if (options_set(&is, s->level, c->event.kv[i].key, c->event.kv[i].value, NULL) != 0) {
            return 0; /* the core rejects the invalid option */
        }
    }
    timing_check_no_quorum_timeout(&a, was->no_quorum_timeout_ms, ring);
    timing_check_no_quorum_timeout(&b, is.no_quorum_timeout_ms, ring);
    if (ring != 0) {
        check_timing_constraint_still_holds(c, &a, &b);
    }
    timing_check_restart_grace(&a, was->restart_grace_ms);
    timing_check_restart_grace(&b, is.restart_grace_ms);
    check_timing_constraint_still_holds(c, &a, &b);
    return c->all->n > 0 ? RC_REFUSED : 0;
}
