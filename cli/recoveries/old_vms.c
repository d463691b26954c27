/*
 * old_vms.c - LEGACY: 1.2.0 and earlier did not record which VMs went down. This infers it from the cluster's
 * restart of a VM, or from a VM that is still down.
 */
#include "recoveries/impl.h"

void old_vms_record_unexpected_stop(struct recoveries *r, const struct row *e)
{
    struct known_vm *vm = recoveries_known_vm(r, e->vm);

    vm->ended_ms = e->ms;
    (void)g_strlcpy(vm->why, row_field(e, "detail", "the VM stopped unexpectedly"), sizeof vm->why);
}

static struct recovery *add_crash(struct recoveries *r, struct known_vm *vm, const char *node)
{
    const struct row stop = {.node = node, .vm = vm->name, .ms = vm->ended_ms};

    vm->ended_ms = 0;
    return vms_add_crash(r, &stop, vm->why);
}

/* Whether the VM may have been on the node at this loss, which does not list its VMs. */
static bool may_be_lost_in(const struct recoveries *r, const struct known_vm *vm, const struct recovery *v)
{
    return v != NULL && !v->lists_vms && v->how != HOW_ENDED && vm->up_ms <= v->lost_ms &&
           (vm->last == NULL || vm->last->recovery != v) && (v->back_ms == 0 || r->shutdown_ms < v->back_ms);
}

/* Returns NULL if there was no failure (for example, a drain shut the VM down), or if its rows were not read.
 */
static struct recovery *find_or_add_recovery(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    const struct known_node *n = recoveries_known_node(r, e->node);
    struct recovery *v = n->loss;
    int64_t node_ms = MAX(n->up_ms, n->down_ms);

    if (vm->ended_ms != 0) {
        return add_crash(r, vm, e->node);
    }
    if (may_be_lost_in(r, vm, v) && v->how != HOW_OPEN && (v->back_ms == 0 || e->ms - v->back_ms < LATE_MS)) {
        return v;
    }
    if (e->tracks_vms || r->shutdown_ms > vm->up_ms) {
        return NULL;
    }
    if (node_ms > vm->up_ms && e->ms - node_ms < LATE_MS) {
        return nodes_add_undetected_loss(r, e);
    }
    if (row_has_field(e, "stopped_unseen")) {
        return nodes_find_or_add_unseen_stop(r, e, STOPPED_WHILE_UNREACHABLE);
    }
    return r->gap_ms != 0 && e->ms - r->gap_ms < LATE_MS
               ? nodes_find_or_add_unseen_stop(r, e, CAUSE_IS_MISSING)
               : NULL;
}

void old_vms_add_started(struct recoveries *r, const struct row *e)
{
    struct known_vm *vm = recoveries_known_vm(r, e->vm);
    struct recovery *v = find_or_add_recovery(r, e, vm);

    if (v != NULL) {
        (void)vms_add(v, vm, e->node);
    }
}

void old_vms_add_waiting(struct recoveries *r, struct known_vm *vm, const char *owner)
{
    struct recovery *v = recoveries_known_node(r, owner)->loss;

    if (vm->ended_ms != 0) {
        (void)vms_add(add_crash(r, vm, owner), vm, owner);
    } else if (may_be_lost_in(r, vm, v) && v->back_ms == 0) { /* later, it might be down for another reason */
        (void)vms_add(v, vm, owner);
    }
}
