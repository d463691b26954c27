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

static void mark_dependencies(const struct state *s, const struct vm *vm, const struct vm *dependent)
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE];

    while (list_next(&at, name)) {
        struct vm *first = state_vm(s, name);

        if (first != NULL && first->stop_awaits == NULL) {
            first->stop_awaits = dependent;
            mark_dependencies(s, first, dependent);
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

void stop_order_plan_round(const struct state *s)
{
    if (!holds_any_op(s)) {
        return;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->stop_awaits = NULL;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->set.start_after[0] != '\0' && is_stopping_on_request(s, vm) &&
            s->node[vm->claim[0].node].state == NODE_ONLINE) {
            mark_dependencies(s, vm, vm);
        }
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
    if (!stop_order_holds_op(o) || vm->stop_awaits == NULL || host_has_deadline(d->s, vm->claim[0].node)) {
        return false;
    }
    decide_note(d, "VM '%s' depends on this VM (start_after) and stops first; the VM waits at most %s",
                vm->stop_awaits->name, duration_text(d->s->opt.start_after_timeout_ms).text);
    return true;
}
