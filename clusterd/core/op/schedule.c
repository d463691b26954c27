/* schedule.c - keeps an operation queued until a time that the operator has set (REQ-F12). */
#include "core/op/op.h"

#define WAIT_MAX_MS (6 * 3600000) /* keeps the duration within 32 bits; the shell watches the wall clock */
#define LATE_MAX_MS 3600000

void schedule_op(struct apply *a, struct op *o, int64_t at_ms)
{
    o->at_ms = at_ms;
    a->s->node_ops--;
    a->s->scheduled++;
}

bool schedule_op_if_time_given(struct apply *a, struct op *o)
{
    int64_t at_ms = (int64_t)(event_get_u64(a->e, "at_ms", 0) & INT64_MAX);

    if (at_ms == 0 || at_ms <= a->e->time_ms) {
        return false;
    }
    schedule_op(a, o, at_ms);
    return true;
}

void schedule_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx)
{
    for (unsigned i = 0; i < s->ops && s->scheduled > 0; i++) {
        const struct op *o = &s->op[i];

        if (op_is_scheduled(o)) {
            int64_t ms = o->at_ms > s->time_ms ? o->at_ms - s->time_ms : 1;

            cb(ctx, &(struct deadline){DL_SCHEDULE, o->id, o->tries,
                                       ms < WAIT_MAX_MS ? (uint32_t)ms : WAIT_MAX_MS});
        }
    }
}

int apply_scheduled_op_timeout(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (o == NULL || !op_is_scheduled(o) || o->tries != a->e->index) {
        return reject(a, RC_REFUSED, "the timer is obsolete, because its operation no longer waits for it");
    }
    if (a->e->time_ms < o->at_ms) {
        o->tries++;
        return 0;
    }
    o->tries = 0;
    o->started_ms = a->e->time_ms;
    op_become(a, o, OPS_RUNNING);
    op_row(o->kind)->driver->due(a, o,
                                 a->e->time_ms - o->at_ms > LATE_MAX_MS
                                     ? "the cluster missed the scheduled time by more than an hour"
                                     : NULL);
    return 0;
}

void schedule_cancel_for_node(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        if (op_is_scheduled(&a->s->op[i]) && a->s->op[i].node == node) {
            op_finish(a, &a->s->op[i], OPS_CANCELLED, "the node is no longer in the cluster");
        }
    }
}
