/*
 * launch.c - starts a VM or restores its saved state, on behalf of every operation that leaves the VM
 * running.
 */
#include "core/load/optimize.h"
#include "core/op/op.h"
#include "core/placement/placement.h"
#include "core/rolling/drill.h"
#include "core/room/room.h"
#include "core/site/site.h"
#include "core/volume/volume_identity.h"

#define NO_OTHER "no other node can run the VM"

static bool has_free_start_slot(const struct decide *d, const struct vm *vm, uint32_t node)
{
    return vm->nodes_lost_in_start > 0
               ? d->starts[node] == 0
               : d->starts[node] < d->s->opt.starts_per_node && (d->alone & NODE_BIT(node)) == 0;
}

bool decide_may_start(const struct decide *d, const struct vm *vm, uint32_t node)
{
    return d->releasing == 0 && has_free_start_slot(d, vm, node) && order_allows_start(d, vm);
}

static bool take_start_slot(struct decide *d, const struct vm *vm, uint32_t node)
{
    bool may = decide_may_start(d, vm, node);

    if (may) {
        d->starts[node]++;
        order_reserve_start_on_volumes(d, vm);
    } else if (d->releasing != 0) {
        decide_note(d, "waiting for the storage locks of fenced node '%s' to be released (C8)",
                    decide_node_name(d, d->releasing));
    } else if (has_free_start_slot(d, vm, node) && order_note_why_start_waits(d, vm)) {
        return false; /* a VM waiting for another VM or a volume must not hold back other starts */
    } else if (vm->nodes_lost_in_start > 0) {
        decide_note(
            d, "%s; as a precaution, the VM starts only after all other starts on node '%s' have finished",
            vm->error, decide_node_name(d, node));
    } else if ((d->alone & NODE_BIT(node)) != 0) {
        decide_note(d,
                    "waiting for node '%s' to finish starting another VM; that VM is started alone, because "
                    "a node went down during its last start",
                    decide_node_name(d, node));
    } else {
        decide_note(d, "start limit reached: %u in progress on node '%s' (starts_per_node)", d->starts[node],
                    decide_node_name(d, node));
    }
    /* A VM must start alone if a node went down during its last start. Hold back other starts on the node,
     * or this VM would wait forever. */
    d->alone |= vm->nodes_lost_in_start > 0 ? NODE_BIT(node) : 0;
    return may;
}

void decide_launch_on_node(struct decide *d, const struct vm *vm, uint32_t node, const char *why)
{
    enum job_kind kind = vm->saved.tag != 0 ? JOB_RESTORE : JOB_START;
    char text[TEXT_SIZE];

    place_take(d, vm, node);
    if (take_start_slot(d, vm, node)) {
        text_copy(text, sizeof text, why);
        order_append_unmet_dependency_note(d->s, vm, text);
        order_append_priority_reason(vm, text);
        (void)decide_emit_job(d, vm, kind, node, text);
    }
}

/* C7 */
static bool waits_for_image_lock(struct decide *d, const struct vm *vm)
{
    if (!vm->wait || vm->conflicts == 0) {
        return false;
    }
    decide_note(d, "a disk image is still locked, so the start will be retried (attempt %u); last error: %s",
                vm->conflicts + 1, vm->error);
    return true;
}

/* Whether to wait for the node that the operator named, because it is only briefly verifying a volume
 * (D9). */
static bool must_wait_for_requested_node(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct volume *v = o->to != 0 && !op_is_automatic(o) && (o->tried & NODE_BIT(o->to)) == 0
                                 ? vm_volume_being_verified(d->s, vm, o->to)
                                 : NULL;

    if (v != NULL) {
        decide_note(
            d, "the cluster is still checking that node '%s' sees the shared storage of volume '%s' (D9)",
            decide_node_name(d, o->to), v->name);
    }
    return v != NULL;
}

/* Whether an operator's start waits for a sleeping node, which load/power.c then wakes. The wait ends when
 * the wake-up fails or is overdue (L2). */
static bool waits_for_sleeping_node(struct decide *d, const struct vm *vm, const struct op *o)
{
    uint32_t node = o->kind == OP_START && !op_is_automatic(o) && o->tries == 0
                        ? power_find_sleeping_node_for_vm(d, vm)
                        : 0;

    if (node != 0) {
        decide_note(d, "no running node can take the VM, so node '%s' is being woken",
                    decide_node_name(d, node));
    }
    return node != 0;
}

/* Starts the VM on the node that the operator named, or nowhere. It waits for a libvirtd that is restarting,
 * until that counts as hung (L2). */
static void launch_on_named_node(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct place p = {.need_room = true};
    char reason[TEXT_SIZE], why[TEXT_SIZE];
    bool soon = false;

    if (o->to == 0) { /* the attempt there has failed */
        decide_op_failed(d, o, "");
        return;
    }
    if (place_fits(d, vm, o->to, &p, &soon, reason)) {
        text_format(why, sizeof why, "node '%s' was requested and can take the VM",
                    decide_node_name(d, o->to));
        place_warn_about_node(d->s, vm, o->to, why);
        decide_launch_on_node(d, vm, o->to, why);
        return;
    }
    text_format(why, sizeof why, "node '%s': %.400s", decide_node_name(d, o->to), reason);
    if (soon || ((d->w->slow & NODE_BIT(o->to)) != 0 && d->s->node[o->to].libvirt.health != LIBVIRT_HUNG)) {
        decide_note(d, "%s", why);
    } else {
        decide_op_end(d, o, OPS_FAILED, why);
    }
}

/* Chooses a node and starts the VM there. The VM must have no claims. */
static void launch_inactive_vm(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct place p = {.tried = o->tried, .prefer = o->to, .need_room = true};
    char why[TEXT_SIZE];
    uint32_t node, back = o->from != 0 ? o->from : vm->owner; /* the original node, as a last resort */
    bool soon = false;

    if (vm->saved.tag != 0 && vm->saved.consumed) {
        decide_emit_vm(d, vm, EV_VOID,
                       "the VM crashed after it was restored, so the outdated saved state is discarded and "
                       "the VM is cold-started (C6)");
        return;
    }
    if (o->cancel) {
        decide_op_failed(d, o, "");
        return;
    }
    if (vm->nodes_lost_in_start >= NODES_LOST_MAX) {
        decide_op_end(d, o, OPS_FAILED, vm->error);
        return;
    }
    if (o->recovery && !vm_is_saved(vm) && decide_paused(d)) {
        decide_op_end(d, o, OPS_CANCELLED,
                      "high availability is paused; the VM start is retried when the pause ends (N4)");
        return;
    }
    if (waits_for_image_lock(d, vm) || must_wait_for_requested_node(d, vm, o)) {
        return;
    }
    if (drill_owns_op(d->s, o)) {
        drill_decide_canary_launch(d, vm, o);
        return;
    }
    if (start_has_named_node(o)) {
        launch_on_named_node(d, vm, o);
        return;
    }
    if (vm->unit == 0 && o->to != 0 && !decide_may_start(d, vm, o->to)) {
        (void)take_start_slot(d, vm, o->to); /* the node is chosen; this only records why the VM waits */
        return;
    }
    node = place_of(d, vm, &p, &soon, why);
    if (node != 0) {
        decide_launch_on_node(d, vm, node, node == o->to && op_is_automatic(o) ? o->why : why);
    } else if ((o->tries > 0 || !soon) &&
               place_back(d, vm, back, o->tried) != 0) { /* the VM is down, so use its original node */
        if (decide_ready(d, back)) {
            decide_launch_on_node(d, vm, back, NO_OTHER ", so it is started on its original node");
        } else {
            decide_note(d, NO_OTHER ", and its original node '%s' is not ready yet",
                        decide_node_name(d, back));
        }
    } else if (soon) {
        decide_note(d, "%s", why);
    } else if (!waits_for_sleeping_node(d, vm, o)) {
        room_explain_failed_start(d, vm, o, why);
        decide_op_failed(d, o, why);
    }
}

bool vm_cannot_start_now(const struct decide *d, const struct vm *vm)
{
    const struct place p = {.need_room = true};
    bool soon = false;
    char why[TEXT_SIZE];

    if (vm->claims != 0 || vm->op != 0) {
        return false;
    }
    if (!vm_comes_back(vm) || d->s->disarm.index != 0 || vm->tries >= DRAIN_TRIES ||
        room_delays_return(d, vm)) {
        return true;
    }
    return place_of(d, vm, &p, &soon, why) == 0 && !soon && place_back(d, vm, vm->owner, 0) == 0;
}

/* Nothing else changes the desired state during an operation, except a drill for its canary. */
static bool guest_shut_down_during_op(const struct state *s, const struct vm *vm, const struct op *o)
{
    return vm->wanted == WANT_STOPPED && !drill_owns_op(s, o);
}

void decide_step_to_get_vm_running(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];

    char why[TEXT_SIZE];

    if ((vm->claims == 0 || c->obs != OBS_RUNNING) && vm_waits_for_site(vm, why)) {
        decide_op_failed(d, o, why); /* do not wait: the site may never say whether it runs the VM (L2) */
    } else if (vm->claims == 0 && guest_shut_down_during_op(d->s, vm, o)) {
        decide_op_end(d, o, OPS_FAILED, "the guest has shut down (on_guest_shutdown=stay)");
    } else if (vm->claims == 0) {
        launch_inactive_vm(d, vm, o);
    } else if (c->obs == OBS_RUNNING) {
        decide_op_end(d, o, OPS_DONE, "the VM is running");
    } else if (vm_is_saved(vm)) {
        decide_emit_vm(d, vm, EV_CONSUME,
                       "the VM is restored but still paused; before it resumes, its saved state is marked so "
                       "that it is never restored twice (C6, S7)");
    } else if (o->tries >= DRAIN_TRIES) {
        decide_op_failed(d, o, "");
    } else if (vm->suspended && vm->saved.tag == 0) {
        decide_op_end(d, o, OPS_DONE,
                      "the VM remains suspended, because it was suspended before this operation");
    } else if (vm->suspended) {
        struct event *e = decide_emit_job(d, vm, JOB_RESUME, c->node,
                                          "the VM was restored and stays paused, because it had been "
                                          "suspended manually; its saved state is no longer needed");

        if (e != NULL) {
            e->flags = EVF_PAUSED;
        }
    } else if (o->cancel || !waits_for_image_lock(d, vm)) {
        (void)decide_emit_job(
            d, vm, JOB_RESUME, c->node,
            "the VM is paused on this node and exists on no other node, so it can be resumed");
    }
}
