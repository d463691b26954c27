/*
 * mobility.c - what to do about one VM: start, stop, save, move, recover, and clear up what went wrong.
 *
 * It looks at three things: what is wanted, where the VM may exist (its claims and what was last seen there),
 * and the operation that is under way. It is asked again after every change, so each function does the one
 * next step.
 */
#include "core/alert/alert.h"
#include "core/exclusive/exclusive_move.h"
#include "core/fence/disk_fence.h"
#include "core/guest/guest.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/vm/open_save.h"
#include "core/vm/power.h"
#include "core/vm/resume.h"
#include "core/volume/lost_path.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/rolling/drill.h"
#include "core/room/room.h"
#include "core/site/site.h"
#include "core/shutdown/shutdown.h"

#include <string.h>

/* ---- what exists where ---- */

/* As it follows "which is": a node that is fencing would be the one that does it. */
static const char *node_is(const struct state *s, const struct node *n)
{
    const char *key = node_state_key(s, n);

    return strcmp(key, "fencing") == 0 ? "being fenced"
           : node_may_come(s, n)       ? "still expected to join, because the cluster has just started"
                                       : key;
}

static const struct claim *claim_with(const struct decide *d, const struct vm *vm, enum obs_state obs)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].obs == obs && decide_ready(d, vm->claim[i].node)) {
            return &vm->claim[i];
        }
    }
    return NULL;
}

/* The copy that a node has paused for want of a quorum. */
#define GIVEN_UP                                                                                             \
    "this copy of the VM must not resume: it was paused when its node lost quorum, and the VM may have run " \
    "elsewhere since (W5)"

static void stop_half(struct decide *d, const struct vm *vm, const struct claim *c, const char *why)
{
    const struct op *o = state_op(d->s, vm->op);
    struct event *e;

    if (o != NULL && o->tries >= DRAIN_TRIES) { /* L2: the half is tried again without it */
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, o->error);
        return;
    }
    if (vm->wait) {
        decide_note(d, "the partly migrated copy of the VM on node '%s' could not be stopped yet: %s",
                    decide_node_name(d, c->node), vm->error);
        return;
    }
    e = decide_emit_job(d, vm, JOB_STOP, c->node,
                        vm_is_disk_fenced(d->s, vm, c->node)
                            ? "this instance of the VM must not continue: fencing blocked its node's disk "
                              "access, and the disks may have changed since then (D7)"
                            : why);
    if (e != NULL) {
        e->flags = EVF_FORCE;
    }
}

/*
 * L2: its node has been asked again and again, and cannot tell. A stop goes on without that word; what else
 * is asked of the VM ends. It is looked at again without it.
 */
static bool goes_on_unseen(struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct op *o = state_op(d->s, vm->op);
    char why[TEXT_SIZE];

    if (o == NULL || vm->unclear_looks < UNCLEAR_LOOKS_STOP || !decide_ready(d, vm->claim[0].node)) {
        return false;
    }
    if (o->kind == OP_STOP) {
        decide_vm_op(d, vm, o);
    } else if (o->cancel) {
        decide_op_end(d, o, OPS_CANCELLED, "cancelled by the operator");
    } else if (vm->unclear_looks >= UNCLEAR_LOOKS_MAX) {
        text_format(why, sizeof why, "node '%s' cannot determine whether it is running the VM%s%.300s",
                    decide_node_name(d, node), o->error[0] ? "; " : "", o->error);
        decide_op_end(d, o, OPS_FAILED, why);
    } else {
        return false;
    }
    return true;
}

/* S7: its source is out of the ring, and may have saved it: until it has spoken, or is fenced, nothing
 * happens to what came here meanwhile. */
static bool may_be_saved(const struct decide *d, const struct vm *vm, const struct claim *c)
{
    const struct op *o = state_op(d->s, vm->op);

    return o != NULL && o->kind == OP_QUICK && c != &vm->claim[0] && c->half &&
           !decide_ready(d, vm->claim[0].node);
}

/* Returns true if the claim is for an incomplete copy of the VM whose state stays unknown, while the complete
 * VM is on another node. libvirt can wait forever for memory that a dead agent no longer sends (L2). */
static bool is_stuck_incomplete_copy(const struct decide *d, const struct vm *vm, const struct claim *c)
{
    const struct claim *runs = claim_with(d, vm, OBS_RUNNING);
    const struct claim *whole = runs != NULL ? runs : claim_with(d, vm, OBS_PAUSED);

    return c->half && vm->unclear_looks >= UNCLEAR_LOOKS_STOP && whole != NULL && !whole->half;
}

/* Asks ready nodes for what is not known of the VM there. True: something is not known, so wait. */
static bool learn(struct decide *d, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        const struct claim *c = &vm->claim[i];

        if (c->obs != OBS_UNKNOWN || !decide_ready(d, c->node) || may_be_saved(d, vm, c)) {
            continue;
        }
        if (goes_on_unseen(d, vm, c->node)) {
            return true;
        }
        if (vm->wait) {
            decide_note(d, "node '%s' cannot determine yet whether it is running the VM%s%s",
                        decide_node_name(d, c->node), vm->unclear_why[0] != '\0' ? ": " : "",
                        vm->unclear_why);
        } else if (is_stuck_incomplete_copy(d, vm, c)) {
            stop_half(d, vm, c,
                      "an interrupted migration left an incomplete copy of the VM, which must not run (C5)");
        } else {
            (void)decide_emit_job(d, vm, JOB_PROBE, c->node,
                                  "it is unknown whether the VM exists on the node (C1)");
        }
        return true;
    }
    return false;
}

/*
 * The VM may exist on more than one node: a migration was interrupted (C5, S6). The half that runs is the VM;
 * where none runs, the older one, which has never been left. The other half is ended, so that one claim
 * remains.
 */
static void settle(struct decide *d, const struct vm *vm)
{
    const struct claim *runs = claim_with(d, vm, OBS_RUNNING);

    for (unsigned i = 0; i < vm->claims; i++) {
        const struct claim *c = &vm->claim[i];

        if (c->obs == OBS_ABSENT) {
            continue; /* nothing to end there, but a migration may still bring it (claim.from) */
        }
        if (!decide_ready(d, c->node)) {
            const struct node *n = state_node(d->s, c->node);

            if (n != NULL && n->state == NODE_OFFLINE) {
                decide_note(d, "the VM was migrating from node '%s' and may still arrive on node '%s' (C5)",
                            decide_node_name(d, c->from), n->name);
            } else {
                decide_note(d, "the VM may exist on node '%s', which is %s (S3)",
                            decide_node_name(d, c->node), n ? node_is(d->s, n) : "not a member");
            }
            continue;
        }
        if (c->obs == OBS_INCOMING && c->from != 0 && !decide_ready(d, c->from)) {
            decide_note(
                d,
                "node '%s' is lost, but a migration that it started may still move the VM to node '%s' (S6)",
                decide_node_name(d, c->from), decide_node_name(d, c->node));
            continue;
        }
        if (c == runs || (c->obs == OBS_RUNNING && runs != NULL)) {
            continue; /* two that run: nothing here may choose; core_check cries */
        }
        if (c->obs == OBS_INCOMING || runs != NULL || (i > 0 && decide_ready(d, vm->claim[0].node))) {
            stop_half(
                d, vm, c,
                c->superseded ? "the node was declared down while it kept this copy of the VM running (K4)"
                : c->halted   ? GIVEN_UP
                : runs != NULL
                    ? "the VM is running on another node; a migration left an incomplete copy of it on this "
                      "node (C5)"
                    : "an interrupted migration left an incomplete copy of the VM, which must not run (C5)");
            return;
        }
    }
}

/* C1: added a moment ago, and it may run somewhere already. Only what brings it up has to wait. */
static bool is_unseen(struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);

    if (vm->unseen == 0 || vm->wanted != WANT_RUNNING || (o != NULL && o->cancel)) {
        return false;
    }
    decide_note(d, "node '%s' has not yet reported whether it is already running the VM (C1)",
                decide_node_name(d, (uint32_t)__builtin_ctzll(vm->unseen) + 1));
    return true;
}

/* D1: the same of its block devices. */
static bool is_untold(struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);
    uint32_t silent = place_awaits(d, vm);

    if (silent == 0 || vm->wanted != WANT_RUNNING || (o != NULL && o->cancel)) {
        return false;
    }
    decide_note(d, "node '%s' has not yet reported which device (WWID or UUID) it sees as disk '%s' (D1)",
                decide_node_name(d, silent), vm_device(d->s, vm));
    return true;
}

/* C6: a quick migration has saved it, and what has read its memory meanwhile may become the VM. */
static bool has_received(const struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);
    uint32_t node = vm->claim[0].node;

    return o != NULL && o->kind == OP_QUICK && !o->cancel && (o->tried & NODE_BIT(node)) == 0 &&
           (claim_is_received(vm, node) || claim_may_be_received(d->s, vm, node)) && decide_ready(d, node);
}

/* True when the claims are clear: none, or one whose state is known and that can be worked with. */
static bool is_clear(struct decide *d, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];

    if (vm->claims == 0) {
        return !is_unseen(d, vm) && !is_untold(d, vm);
    }
    if (has_received(d, vm)) {
        return true;
    }
    if (learn(d, vm)) {
        return false;
    }
    if (vm->claims > 1) {
        settle(d, vm);
        return false;
    }
    if (!decide_ready(d, c->node) && vm_is_disk_fenced(d->s, vm, c->node)) {
        decide_note(d,
                    "fencing has blocked node '%s' from accessing the VM's disks; waiting for that node to "
                    "stop the VM (D7)",
                    decide_node_name(d, c->node));
        return false;
    }
    if (!decide_ready(d, c->node)) {
        const struct node *n = state_node(d->s, c->node);

        decide_note(d, "the VM may still be running on node '%s', which is %s (S3)",
                    decide_node_name(d, c->node),
                    n == NULL                                            ? "not a member"
                    : n->state == NODE_ONLINE && !node_may_come(d->s, n) ? "not ready yet"
                                                                         : node_is(d->s, n));
        return false;
    }
    if (c->obs == OBS_INCOMING) {
        stop_half(d, vm, c,
                  "an interrupted migration left an incomplete copy of the VM, which must not run (C5)");
        return false;
    }
    if (c->obs == OBS_PAUSED && c->half) {
        stop_half(d, vm, c,
                  c->halted ? GIVEN_UP
                  : c->placeholders != PLACEHOLDERS_NONE
                      ? "this copy of the VM does not have its disks open, and either the result of its "
                        "migration is unknown or it was resumed by hand (D13)"
                      : "the result of the migration is unknown; the VM may have run on another node, "
                        "so the memory of this paused copy may no longer match the disks (C5, S6)");
        return false;
    }
    return !vm_is_found_paused(d->s, vm) || !is_unseen(d, vm);
}

/* ---- without an operation: is it as it is wanted, and where it should be? ---- */

/* The node where it was cannot take it yet, but soon can (it joins, its volume is being mounted). What a rule
 * forbids it cannot take however much room there will be. */
static bool owner_soon(const struct decide *d, const struct vm *vm)
{
    const struct place p = {.need_room = true};
    char why[TEXT_SIZE];
    bool soon = false;

    return state_node(d->s, vm->owner) != NULL && (place_reachable(d, vm) & NODE_BIT(vm->owner)) == 0 &&
           (place_possible(vm) & NODE_BIT(vm->owner)) != 0 && !place_fits(d, vm, vm->owner, &p, &soon, why) &&
           soon;
}

/* A VM that the cluster itself has saved or shut down comes back even with priority=none. */
static bool priority_allows_restart(const struct vm *vm)
{
    return vm->set.priority != PRIO_NONE || vm_is_saved(vm) || vm->shutdown.restarts ||
           vm->room.displaced_in != 0 || stop_wait_expects_power_off(vm);
}

bool vm_comes_back(const struct vm *vm)
{
    return vm->wanted == WANT_RUNNING && priority_allows_restart(vm) &&
           vm->restarts <= vm->set.restart_limit && vm->nodes_lost_in_start < NODES_LOST_MAX &&
           !vm_may_be_at_site(vm) && vm->reverting[0] == '\0' && !vm_saved_state_is_refused(vm);
}

/* LEGACY: 0.1.0 stored the old wording, which a raised state still has. */
static bool ended_unheard(const struct vm *vm)
{
    return strcmp(vm->error, ENDED_UNHEARD_CURRENT) == 0 || strcmp(vm->error, ENDED_UNHEARD_OLD) == 0;
}

static void place_and_restart(struct decide *d, const struct vm *vm)
{
    const char *wanted = "the VM should be running but is not running on any node (desired state: running)";
    const struct place p = {.need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    bool soon = false, slot;
    uint32_t node;

    node = place_of(d, vm, &p, &soon, why);
    if (node == 0 && !soon && decide_ready(d, vm->owner) && place_back(d, vm, vm->owner, 0) != 0) {
        node = vm->owner;
        text_format(why, sizeof why, "no other node can take the VM, so it starts on its previous node");
    }
    if (node == 0) {
        room_explain_down_vm(d->s, vm, why);
        decide_note(d, "%s", why);
        if (!soon) {
            decide_vm_down_alert(d, vm, why);
        }
    } else if (vm->saved.tag != 0 && vm->saved.consumed) {
        decide_emit_vm(d, vm, EV_VOID,
                       "the VM crashed after it was restored, so the outdated saved state is discarded "
                       "and the VM is cold-started (C6)");
    } else {
        /* Where no start is free there it has its place at least: those that need one are placed as a
         * set. */
        slot = decide_may_start(d, vm, node);
        text_format(
            text, sizeof text, "%s%s%s%s%s%s", wanted, ended_unheard(vm) ? "; " : "",
            ended_unheard(vm) ? ENDED_UNHEARD_CURRENT : "",
            vm->suspended && vm->saved.tag == 0 ? "; the VM was suspended, but its memory state is lost" : "",
            slot ? "" : "; ", slot ? "" : why);
        place_take(d, vm, node);
        if (decide_emit_begin(d, vm, OP_START, 0, vm->owner, node, text) != NULL && slot) {
            /* In the same batch, so that a recovery costs one commit: it binds to the operation just
             * begun. */
            decide_launch_on_node(d, vm, node, why);
        }
    }
}

/* Wanted running, and nowhere. */
static void recover(struct decide *d, const struct vm *vm)
{
    char why[TEXT_SIZE], text[TEXT_SIZE];

    if (vm_waits_for_site(vm, why)) {
        decide_note(d, "%s", why);
        if (vm->replica->health == REPLICA_FAILED) { /* else its site answers in a moment */
            decide_vm_down_alert(d, vm, why);
        }
    } else if (vm->reverting[0] != '\0') {
        disk_change_describe_open_revert(vm, why, text);
        decide_note(d, "%s; %s", why, text);
        decide_vm_down_alert(d, vm, why);
    } else if (vm_saved_state_is_refused(vm)) {
        text_format(why, sizeof why, "the saved state cannot be restored: %s", vm->saved.refusal);
        decide_note(d, "%s", why);
        decide_vm_down_alert(d, vm, why);
    } else if (!priority_allows_restart(vm)) {
        decide_note(d, "priority=none: the VM is never restarted automatically");
    } else if (vm->restarts > vm->set.restart_limit) {
        decide_note(d,
                    "the VM stopped unexpectedly %u time%s, which exceeds restart_limit; fix the cause, then "
                    "run: clusterctl vm start %s",
                    vm->restarts, vm->restarts == 1 ? "" : "s", vm->name);
    } else if (vm->nodes_lost_in_start >= NODES_LOST_MAX) {
        decide_note(d,
                    "%u nodes in a row went down while starting the VM; fix the cause, then run: clusterctl "
                    "vm start %s",
                    vm->nodes_lost_in_start, vm->name);
        decide_vm_down_alert(d, vm, "several nodes in a row went down while starting the VM");
    } else if (!vm_is_saved(vm) && decide_paused(d)) {
        return;
    } else if (vm->wait) {
        decide_note(d, "%s; will retry automatically", vm->error);
    } else if (room_delays_return(d, vm)) {
        text_format(why, sizeof why, "operation %llu is still making room",
                    (unsigned long long)d->room_op->id);
        room_explain_down_vm(d->s, vm, why);
        decide_note(d, "%s", why);
    } else if (vm->unit == 0 && owner_soon(d, vm)) {
        decide_note(d, "waiting for the VM's previous node '%s', which is expected to be ready shortly",
                    decide_node_name(d, vm->owner));
    } else {
        place_and_restart(d, vm);
    }
}

/* H1: nothing is done with a VM that another host may have, but that it is asked again. */
static bool is_abroad(struct decide *d, const struct vm *vm)
{
    if ((vm->abroad == ABROAD_COMES || vm->abroad == ABROAD_STAYS) && !vm->wait) {
        (void)decide_emit_begin(d, vm, OP_ARRIVE, 0, 0, 0,
                                "it is unknown whether the host outside the cluster still has the VM (H1)");
    }
    return vm->abroad != ABROAD_NO;
}

static const char *why_resumed(const struct vm *vm)
{
    return vm->saved.tag != 0 ? "the VM was restored from its saved state and is still paused"
           : vm_is_halted(vm)
               ? "the VM was paused when its node lost quorum; it is still assigned to that node, so it can "
                 "be resumed (W5)"
               : "the VM is paused and does not exist on any other node, so it can be resumed (S6)";
}

static void without_op(struct decide *d, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];
    const struct op *o = decide_node_op(d, vm->claims ? c->node : vm->owner, OP_DRAIN);
    bool off = o != NULL && drain_vm_fails_to_start_anywhere(d, vm, o);

    if ((o == NULL || (o->flags & EVF_LOSS) != 0) && decide_vm_after_storage_loss(d, vm)) {
        return;
    }
    if (!freeze_blocks_vm(d->s, vm) && decide_vm_with_stale_files(d, vm)) {
        return;
    }
    if (exclusive_vm_must_follow_volume(d, vm)) { /* decide_vms_following_volume() begins that */
        decide_note(d, "the VM must follow another VM on its exclusive volume to that VM's node (D13)");
        return;
    }
    if (o != NULL && (!vm->wait || off)) {
        drain_decide_vm_move(d, vm, o);
        if (vm->claims != 0 || vm->wanted != WANT_RUNNING || off) {
            return;
        }
    }
    o = failback_of_vm(d, vm);
    if (o != NULL && !vm->wait && (vm->claims != 0 || !vm_comes_back(vm))) { /* else it is started first */
        failback_vm(d, vm, o);
        return;
    }
    if (vm->claims == 0) {
        if (vm->wanted == WANT_RUNNING) {
            recover(d, vm);
        }
        return;
    }
    if (freeze_blocks_vm(d->s, vm)) {
        decide_to_leave_frozen_vm(d, vm, NULL);
        return;
    }
    if (vm->wanted == WANT_RUNNING && c->obs == OBS_PAUSED && vm->suspended) {
        decide_note(d, "the VM was suspended manually; to resume it, run: clusterctl vm start %s", vm->name);
        return;
    }
    if (vm->wanted == WANT_RUNNING &&
        (decide_vm_on_dead_mount(d, vm) || decide_note_if_resume_abandoned(d, vm))) {
        return;
    }
    if (vm->wanted == WANT_RUNNING && c->obs == OBS_PAUSED && !vm->wait &&
        (vm_is_halted(vm) || !decide_paused(d)) && !vm_may_be_at_site(vm)) {
        (void)decide_emit_begin(d, vm, OP_START, 0, c->node, c->node, why_resumed(vm));
    } else if (stop_wait_left_vm_running(vm)) {
        decide_note(d,
                    "the guest was asked to shut down, but has kept running and writing; to power it off: "
                    "clusterctl vm stop --force %s",
                    vm->name);
    } else if ((vm->wanted == WANT_STOPPED || vm->wanted == WANT_SAVED) && !vm->wait) {
        struct event *e =
            decide_emit_begin(d, vm, OP_STOP, 0, c->node, 0, "the VM is running but should be stopped");

        if (e != NULL && vm == drill_canary(d->s)) { /* it has no operating system that could shut down */
            e->flags = EVF_FORCE;
        }
    } else if (vm->wait) {
        decide_note(d, "%s", vm->error);
    } else if (guest_is_reset(vm) && turn_find_member_delaying_reset(vm) != NULL) {
        decide_note(d, "the guest is hung; it is reset once guest cluster member '%s' is responsive (G1)",
                    turn_find_member_delaying_reset(vm)->name);
    } else if (guest_is_reset(vm) && !decide_paused(d)) {
        (void)decide_emit_begin(d, vm, OP_RESET, 0, c->node, c->node, guest_reset_reason(vm));
    } else if (guest_reset_reason(vm) != NULL && vm->restarts >= vm->set.restart_limit) {
        decide_note(d,
                    "the guest is hung, but the VM is not reset because it has reached its restart_limit "
                    "(restarts: %u)",
                    vm->restarts);
    }
}

/* ---- who needs a place in this round (placement.c) ---- */

/* It is on that node alone, and what it does there is known. */
static bool settled_on(const struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct claim *c = &vm->claim[0];

    return vm->claims == 1 && c->node == node && (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) &&
           decide_ready(d, node);
}

static bool op_needs_place(const struct decide *d, const struct vm *vm, const struct op *o, struct place *p)
{
    bool off = vm->claims == 0;

    if (o->cancel || vm->unseen != 0 || drill_owns_op(d->s, o) || start_has_named_node(o) ||
        failback_op_is_refusal(d->s, o) || (o->recovery && d->s->disarm.index != 0 && !vm_is_saved(vm))) {
        return false;
    }
    p->prefer = o->to;
    if (off && ((o->kind == OP_START && !vm->saved.consumed) || (o->kind == OP_QUICK && vm_is_saved(vm)))) {
        p->tried = o->tried;
    } else if (op_row(o->kind)->moves && o->tries == 0 && vm->saved.tag == 0 && settled_on(d, vm, o->from) &&
               !op_has_fixed_target(d->s, o)) {
        p->avoid = NODE_BIT(o->from);
    } else {
        return false;
    }
    /* What has its place keeps it for as long as that is one. */
    return o->to == 0 || (place_reachable(d, vm) & ~p->avoid & ~p->tried & NODE_BIT(o->to)) == 0 ||
           place_barred(d->s, &d->used, vm, o->to, NULL) != BAR_NONE;
}

static bool idle_needs_place(const struct decide *d, const struct vm *vm, struct place *p)
{
    uint32_t node = vm->claims ? vm->claim[0].node : vm->owner;
    const struct op *drain = decide_node_op(d, node, OP_DRAIN);
    const struct op *resume = failback_of_vm(d, vm);

    if (vm->wait) {
        return false;
    }
    p->avoid = room_nodes_to_avoid(d, vm);
    if (vm->claims == 0) {
        return (d->s->disarm.index == 0 || vm_is_saved(vm)) && vm_comes_back(vm) && vm->unseen == 0 &&
               !vm->saved.consumed && !owner_soon(d, vm) && !room_delays_return(d, vm);
    }
    if (!settled_on(d, vm, node)) {
        return false;
    }
    if (drain != NULL) {
        enum op_kind kind = drain_choose_op_kind(d, vm, drain);

        p->avoid |= NODE_BIT(node) | drain->tried;
        p->tried = drain_failed_targets(d, vm, drain);
        return op_row(kind)->moves;
    }
    p->prefer = vm->home;
    p->only = vm->home ? NODE_BIT(vm->home) : 0;
    return resume != NULL && failback_obstacle(d, vm) == NULL;
}

bool decide_needs_place(const struct decide *d, const struct vm *vm, struct place *p)
{
    const struct op *o = vm->op ? state_op(d->s, vm->op) : NULL;

    memset(p, 0, sizeof *p);
    p->need_room = true;
    if (vm->job != 0 || (o == NULL && shutdown_holds_starts(d->s))) {
        return false;
    }
    return o != NULL ? op_needs_place(d, vm, o, p) : idle_needs_place(d, vm, p);
}

uint32_t vm_unheard(const struct decide *d, const struct vm *vm)
{
    bool comes_up = vm->claims == 0 || vm_is_found_paused(d->s, vm);
    node_set asked = comes_up && vm->wanted == WANT_RUNNING ? vm->unseen : 0;

    for (unsigned i = 0; i < vm->claims; i++) {
        const struct claim *c = &vm->claim[i];

        asked |= c->obs == OBS_UNKNOWN || !decide_ready(d, c->node) ? NODE_BIT(c->node) : 0;
    }
    for (; asked != 0; asked &= asked - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(asked) + 1;

        if (decide_unheard(d, id) != NULL) {
            return id;
        }
    }
    return 0;
}

const struct job *vm_unheard_job(const struct decide *d, const struct vm *vm)
{
    const struct job *job = state_job(d->s, vm->job);

    return job != NULL && decide_unheard(d, job->node) != NULL ? job : NULL;
}

void vm_why_unheard(const struct decide *d, uint32_t node, char why[TEXT_SIZE])
{
    char text[TEXT_SIZE];

    text_format(why, TEXT_SIZE, "the VM may exist on node '%s', which cannot report its state: %s (S3)",
                decide_node_name(d, node), decide_unheard_text(d, node, text));
}

/* L2: what a node alone could say may never come, so no operation waits for it. A stop does what it can:
 * first where the VM is known to run. */
static void go_without(struct decide *d, const struct vm *vm, const struct op *o, uint32_t node)
{
    const struct claim *runs = claim_with(d, vm, OBS_RUNNING);
    char why[TEXT_SIZE];

    vm_why_unheard(d, node, why);
    if (o != NULL && o->kind == OP_STOP && runs != NULL && !o->cancel && o->tries == 0) {
        (void)stop_wait_decide_shutdown(
            d, vm, o, runs->node,
            "stopping the VM on the node where it is known to run, without waiting for "
            "another node that cannot report whether it has a copy");
    } else if (o != NULL && o->kind == OP_STOP && decide_ready(d, vm->claim[0].node)) {
        decide_vm_op(d, vm, o);
    } else if (o != NULL) {
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, o->error[0] != '\0' ? o->error : why);
    } else {
        drain_stop_ambiguous_vm(d, vm);
    }
    decide_note(d, "%s", why);
}

/* D13. True: nothing else is to be decided. */
static bool awaits_volume(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE];
    enum placeholder_step step = decide_step_for_placeholder_vm(d, vm, o, why);

    if (step == PLACEHOLDERS_ABANDON) {
        stop_half(d, vm, &vm->claim[0], why);
    }
    return step != PLACEHOLDERS_PROCEED;
}

void decide_vm(struct decide *d, const struct vm *vm)
{
    const struct op *o = vm->op ? state_op(d->s, vm->op) : NULL;
    const struct job *j = vm->job ? state_job(d->s, vm->job) : NULL;
    uint32_t unheard = vm_unheard(d, vm);

    d->note[0] = '\0';
    if (j != NULL) {
        char text[TEXT_SIZE];
        const char *mute = decide_unheard_text(d, j->node, text);

        decide_note(d,
                    mute != NULL
                        ? "the %s task on node '%s' is in progress, but the node cannot report the result: %s"
                        : "the %s action on node '%s' is in progress",
                    job_noun(j->kind), decide_node_name(d, j->node), mute);
        if (mute == NULL && o != NULL && stop_wait_describe(d->s, vm, o, text)) {
            decide_note(d, "%s", text);
        }
        if (mute == NULL && vm_is_frozen(vm) && !frozen_vm_must_be_killed(d->s, vm)) {
            decide_to_leave_frozen_vm(d, vm, NULL);
        }
        return;
    }
    if (shutdown_ends_launch(d, vm, o) || decide_to_protect_last_image_copy(d, vm, o)) {
        return;
    }
    if (frozen_vm_must_be_killed(d->s, vm) && decide_ready(d, vm->claim[0].node)) {
        decide_vm_op(d, vm, o); /* no probe or cleanup can succeed while QEMU is frozen */
        return;
    }
    if (o != NULL && freeze_blocks_vm(d->s, vm) && decide_ready(d, vm->claim[0].node) &&
        (vm->claims == 1 || o->kind == OP_STOP)) {
        decide_to_leave_frozen_vm(d, vm, o);
        return;
    }
    if (unheard != 0) {
        go_without(d, vm, o, unheard);
        return;
    }
    if (!is_clear(d, vm) || power_decide_forced_stop(d, vm, o) || awaits_volume(d, vm, o) ||
        storage_decide_disks_in_use_check(d, vm) || decide_to_finish_open_save(d, vm) ||
        (o == NULL && storage_decide_cleanup(d, vm))) {
        return;
    }
    if (o != NULL) {
        decide_vm_op(d, vm, o);
    } else if (!shutdown_decide_vm(d, vm) && !decide_external_host_query(d, vm) && !is_abroad(d, vm)) {
        without_op(d, vm);
    }
}
