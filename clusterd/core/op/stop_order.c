#include "core/op/stop_order.h"

#include "common/units.h"
#include "core/shutdown/shutdown.h"

static bool is_stopping_on_request(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->claims != 0 && vm->wanted != WANT_RUNNING ? state_op(s, vm->op) : NULL;

    return o != NULL && (o->kind == OP_STOP || o->kind == OP_SAVE);
}

void stop_order_record_request(struct apply *a, const struct vm *vm, struct op *o)
{
    unsigned n;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &n); /* includes busy VMs with start_after */

    if (a->s->level < STOP_ORDER_LEVEL || (o->flags & EVF_FORCE) != 0 || vm->claims == 0) {
        return;
    }
    for (unsigned i = 0; i < n; i++) {
        if (is_stopping_on_request(a->s, timed[i]) && order_depends_on(a, timed[i], vm)) {
            o->phase |= STOP_ORDERED;
            return;
        }
    }
}

bool stop_order_holds_op(const struct op *o)
{
    return o != NULL && (o->kind == OP_STOP || o->kind == OP_SAVE) && o->state == OPS_QUEUED &&
           (o->phase & STOP_ORDERED) != 0;
}

/* Whether the VM's host is shutting down, and the VM will be stopped rather than migrated. */
static bool stops_with_its_host(const struct decide *d, const struct vm *vm)
{
    const struct op *drain = vm->claims != 0 ? decide_node_op(d, vm->claim[0].node, OP_DRAIN) : NULL;
    const struct op *o = state_op(d->s, vm->op);
    bool has_no_target = d->open == 0;

    if (drain == NULL || drain->phase == DRAIN_HOST_STAYS || !decide_ready(d, drain->node)) {
        return false;
    }
    if (o != NULL) {
        return o->kind == OP_STOP || has_no_target;
    }
    return has_no_target ? drain_may_shut_down(d, vm, drain) : drain_choose_op_kind(d, vm, drain) == OP_STOP;
}

static bool is_stopping(const struct decide *d, const struct vm *vm, enum stop_order kind)
{
    if (kind == STOPS_ON_REQUEST) {
        return is_stopping_on_request(d->s, vm) && d->s->node[vm->claim[0].node].state == NODE_ONLINE;
    }
    return shutdown_is_active(d->s) ? shutdown_will_stop_vm(d, vm) : stops_with_its_host(d, vm);
}

/* Makes the VM's dependencies, recursively, stop after VM `dependent`. */
static void hold_dependencies(const struct state *s, const struct vm *vm, const struct vm *dependent,
                              enum stop_order kind)
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE];

    while (list_next(&at, name)) {
        struct vm *first = state_vm(s, name);

        if (first != NULL && first->stops_after[kind] == NULL) {
            first->stops_after[kind] = dependent;
            hold_dependencies(s, first, dependent, kind);
        }
    }
}

static void plan_stops(const struct decide *d, enum stop_order kind)
{
    const struct state *s = d->s;

    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->stops_after[kind] = NULL;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->set.start_after[0] != '\0' && is_stopping(d, s->vm[i], kind)) {
            hold_dependencies(s, s->vm[i], s->vm[i], kind);
        }
    }
}

static bool holds_any_op(const struct state *s)
{
    for (unsigned i = 0; i < s->ops; i++) {
        if (stop_order_holds_op(&s->op[i])) {
            return true;
        }
    }
    return false;
}

void stop_order_plan_round(const struct decide *d)
{
    if (holds_any_op(d->s)) {
        plan_stops(d, STOPS_ON_REQUEST);
    }
    if (d->s->node_ops != 0) {
        plan_stops(d, STOPS_WITH_HOST);
    }
}

static bool host_has_deadline(const struct state *s, uint32_t node)
{
    const struct op *drain = state_op(s, s->node[node].op);

    return shutdown_is_active(s) || (drain != NULL && drain->kind == OP_DRAIN &&
                                     (drain->phase != DRAIN_HOST_STAYS || drain->by_ms != 0));
}

bool stop_order_delays_op(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct vm *dependent = stop_order_holds_op(o) ? vm->stops_after[STOPS_ON_REQUEST] : NULL;

    if (dependent == NULL || host_has_deadline(d->s, vm->claim[0].node)) {
        return false;
    }
    decide_note(d, "VM '%s' depends on this VM (start_after) and stops first; the VM waits at most %s",
                dependent->name, duration_text(d->s->opt.start_after_timeout_ms).text);
    return true;
}
