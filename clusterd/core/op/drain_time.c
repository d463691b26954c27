/*
 * drain_time.c - predicts when each VM will have left a draining node, and chooses the VMs that must
 * accept downtime so that the drain meets its deadline (REQ-F5). forecast.c does the arithmetic.
 */
#include "common/units.h"
#include "core/op/move_time.h"
#include "core/op/op.h"

#include <stdlib.h>
#include <string.h>

/* Once VMs are moving, a drain switches to faster methods only if it would exceed its allowed time by more
 * than this percentage. */
#define LATE_PERCENT 10

/* ---- estimates for one VM ---- */

static enum exit_method exit_method_of(enum op_kind kind)
{
    return kind == OP_LIVE ? WAY_LIVE : kind == OP_QUICK ? WAY_QUICK : kind == OP_STOP ? WAY_STOP : WAY_STAY;
}

/* Sets the VM's default method of leaving and its alternatives. A VM whose job is running has no
 * alternatives. */
static void set_allowed_exit_methods(const struct decide *d, const struct vm *vm, const struct op *drain,
                                     struct leaving_vm *v)
{
    const struct op *o = state_op(d->s, vm->op);

    v->way = exit_method_of(o != NULL ? o->kind : drain_op_kind_ignoring_deadline(d, vm, drain));
    v->may = WAY_BIT(v->way);
    if (o != NULL && vm->job != 0) {
        int64_t gone = d->s->time_ms - o->job_ms;

        v->gone_ms = gone < 1 ? 1 : gone > INT32_MAX ? INT32_MAX : (uint32_t)gone;
        return;
    }
    if (v->way == WAY_LIVE && drain->mode == MIG_AUTO && vm->set.migration == MIG_AUTO &&
        vm_moves_saved(d->s, vm)) {
        v->may |= WAY_BIT(WAY_QUICK);
    }
    if (drain_may_shut_down(d, vm, drain)) {
        v->may |= WAY_BIT(WAY_STOP);
    }
}

/* ---- estimates for a whole node ---- */

/* Sorts VMs in the order in which they leave: those with a running job first, then by priority and name. */
static int compare_leave_order(const void *a, const void *b)
{
    const struct vm *x = *(struct vm *const *)a, *y = *(struct vm *const *)b;

    if ((x->job != 0) != (y->job != 0)) {
        return x->job != 0 ? -1 : 1;
    }
    return order_priority(x) != order_priority(y) ? (order_priority(x) > order_priority(y) ? -1 : 1)
                                                  : strcmp(x->name, y->name);
}

static unsigned list_vms_in_leave_order(const struct state *s, uint32_t node, struct vm **out)
{
    unsigned n, listed = 0;
    struct vm *const *on = state_on(s, node, &n);

    for (unsigned i = 0; i < n; i++) {
        if (on[i]->claims > 0 && vm_claim(on[i], node) != NULL) {
            out[listed++] = on[i];
        }
    }
    qsort(out, listed, sizeof(struct vm *), compare_leave_order);
    return listed;
}

/* Returns the time until the drain's deadline. A drain that has begun gets some slack, so that a small
 * delay does not change a VM's method. */
static uint32_t time_to_deadline_ms(const struct state *s, const struct op *drain, bool moves_have_begun)
{
    int64_t all = drain->by_ms - drain->started_ms, left = drain->by_ms - s->time_ms;

    left += moves_have_begun ? all * LATE_PERCENT / 100 : 0;
    return left < 0 ? 0 : left > INT32_MAX ? INT32_MAX : (uint32_t)left;
}

static bool has_child_ops(const struct state *s, const struct op *drain)
{
    for (unsigned i = 0; i < s->ops; i++) {
        if (s->op[i].parent == drain->id) {
            return true;
        }
    }
    return false;
}

static void forecast_drain(struct decide *d, const struct op *drain, struct vm **scratch_vms,
                           struct leaving_vm *scratch_forecasts)
{
    const struct pace *p = &state_measured(d->s, drain->node)->pace;
    unsigned n = list_vms_in_leave_order(d->s, drain->node, scratch_vms);
    struct exit_capacity l = {.lanes = max_parallel_migrations(d->s, drain->node)};

    memset(scratch_forecasts, 0, n * sizeof *scratch_forecasts);
    pace_get_bandwidth(p, &l);
    for (unsigned i = 0; i < n; i++) {
        move_time_estimate(d->s, scratch_vms[i], drain->node, quick_can_save_while_running(d, scratch_vms[i]),
                           &scratch_forecasts[i]);
        set_allowed_exit_methods(d, scratch_vms[i], drain, &scratch_forecasts[i]);
    }
    if (drain->by_ms == 0) {
        (void)forecast_end_times(scratch_forecasts, n, &l);
    } else {
        (void)forecast_fit_methods_to_deadline(scratch_forecasts, n, &l,
                                               time_to_deadline_ms(d->s, drain, has_child_ops(d->s, drain)));
    }
    for (unsigned i = 0; i < n; i++) {
        const struct leaving_vm *v = &scratch_forecasts[i];

        scratch_vms[i]->leaves =
            (struct vm_leaves){.way = v->way,
                               .end_ms = v->end_ms,
                               .still_ms = v->still_ms[v->way],
                               .quick_ms = (v->may & WAY_BIT(WAY_QUICK)) != 0 ? v->takes_ms[WAY_QUICK] : 0,
                               .takes_ms = v->end_ms - v->begin_ms};
    }
}

/* Whether to compute a forecast for the drain. A drain without a deadline gets one only until its first
 * VMs have begun to move. */
static bool needs_forecast(const struct state *s, const struct op *drain)
{
    return drain->phase == DRAIN_HOST_STAYS && (drain->flags & EVF_LOSS) == 0 &&
           (drain->by_ms != 0 || !has_child_ops(s, drain));
}

bool drain_switch_method_for_deadline(struct decide *d, const struct vm *vm, const struct op *migration)
{
    const struct op *drain = state_op(d->s, migration->parent);
    enum exit_method way = vm->leaves.way;

    if (drain == NULL || drain->kind != OP_DRAIN || drain->by_ms == 0) {
        return false;
    }
    if (migration->state != OPS_QUEUED || !needs_forecast(d->s, drain)) {
        return false;
    }
    if (way == exit_method_of(migration->kind) || (way != WAY_QUICK && way != WAY_STOP)) {
        return false;
    }
    decide_op_end(d, migration, OPS_CANCELLED,
                  "this migration would miss the drain deadline, so a faster method is used instead");
    return true;
}

void drain_limit_migration_time(struct decide *d, const struct vm *vm, const struct op *migration,
                                struct event *job)
{
    const struct op *drain = state_op(d->s, migration->parent);
    const struct vm_leaves *l = &vm->leaves;
    int64_t left, least = (int64_t)l->end_ms * 5 / 4; /* allow 25% for forecast error */

    if (drain == NULL || drain->kind != OP_DRAIN || drain->by_ms == 0 || !needs_forecast(d->s, drain) ||
        l->way != WAY_LIVE || l->quick_ms == 0) {
        return;
    }
    left = drain->by_ms - d->s->time_ms;
    if (least <= left &&
        event_putf(job, "within_ms", "%lld",
                   (long long)(left - l->quick_ms > least ? left - l->quick_ms : least)) != 0) {
        d->rc = RC_NO_MEMORY;
    }
}

void drain_update_forecasts(struct decide *d)
{
    struct vm **vm = NULL;
    struct leaving_vm *v = NULL;

    for (uint32_t id = 1; id <= NODES_MAX && (d->s->node_ops > 0 || d->assumed != NULL); id++) {
        const struct op *drain = decide_node_op(d, id, OP_DRAIN);

        if (drain == NULL || d->rc != 0 || !needs_forecast(d->s, drain)) {
            continue;
        }
        vm = vm != NULL ? vm : malloc((d->s->vms + 1) * sizeof(struct vm *));
        v = v != NULL ? v : malloc((d->s->vms + 1) * sizeof *v);
        if (vm == NULL || v == NULL) {
            d->rc = RC_NO_MEMORY;
        } else {
            forecast_drain(d, drain, vm, v);
        }
    }
    free(vm);
    free(v);
}

void drain_add_forecast_to_event(struct decide *d, const struct vm *vm, const struct op *drain,
                                 struct event *begin_event)
{
    const struct vm_leaves *l = &vm->leaves;
    int64_t late = d->s->time_ms + l->end_ms - drain->by_ms;
    size_t len;

    if (begin_event == NULL || !needs_forecast(d->s, drain) || l->way == WAY_STAY) {
        return;
    }
    if (event_putf(begin_event, "ends_ms", "%u", l->end_ms) != 0 ||
        event_putf(begin_event, "still_ms", "%u", l->still_ms) != 0) {
        d->rc = RC_NO_MEMORY;
    }
    len = strlen(begin_event->why);
    if (drain->by_ms != 0) {
        text_format(begin_event->why + len, sizeof begin_event->why - len,
                    late > 0 ? "; expected to leave the node in %s (after the deadline), with %s of downtime"
                             : "; expected to leave the node in %s, with %s of downtime",
                    duration_text(l->end_ms).text, duration_text(l->still_ms).text);
    }
}

void drain_describe_outcome(const struct state *s, const struct op *drain, char out[TEXT_SIZE])
{
    int64_t took = s->time_ms - drain->started_ms, due = drain->by_ms - drain->started_ms;
    const struct op *longest = NULL;
    uint32_t foreseen = 0;
    size_t len;

    out[0] = '\0';
    for (unsigned i = 0; i < s->ops && drain->by_ms != 0; i++) {
        const struct op *o = &s->op[i];

        if (o->parent == drain->id) {
            foreseen = o->ends_ms > foreseen ? o->ends_ms : foreseen;
            longest = longest == NULL || o->stood_ms > longest->stood_ms ? o : longest;
        }
    }
    if (foreseen == 0) {
        return;
    }
    text_format(out, TEXT_SIZE, "; the drain took %s (deadline: %s, estimate: %s)", duration_text(took).text,
                duration_text(due).text, duration_text(foreseen).text);
    len = strlen(out);
    if (longest->stood_ms != 0) {
        text_format(out + len, TEXT_SIZE - len, "; VM '%s' had the longest downtime, %s (estimate: %s)",
                    longest->subject, duration_text(longest->stood_ms).text,
                    duration_text(longest->still_ms).text);
    }
}

const char *drain_say_part(const struct state *s, const struct op *o, const char *why, char out[TEXT_SIZE])
{
    size_t len;

    if (o->ends_ms == 0) {
        return why;
    }
    text_format(out, TEXT_SIZE, "%.200s; VM '%s' took %s (estimate: %s)", why, o->subject,
                duration_text(s->time_ms - o->started_ms).text, duration_text(o->ends_ms).text);
    len = strlen(out);
    if (o->stood_ms != 0) {
        text_format(out + len, TEXT_SIZE - len, ", with %s of downtime (estimate: %s)",
                    duration_text(o->stood_ms).text, duration_text(o->still_ms).text);
    }
    return out;
}
