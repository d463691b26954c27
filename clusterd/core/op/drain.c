/*
 * drain.c - the drain operation, which moves all VMs off a node and keeps new ones away (REQ-F5).
 * drain_vm.c decides how each VM leaves.
 */
#include "core/exclusive/exclusive.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"
#include "core/shutdown/shutdown.h"

#include <string.h>

#define SCHEDULED_MAX        (2u * NODES_MAX)
#define REPEATED_DRAIN_LEVEL 11

/* ---- beginning and finishing a drain ---- */

/* Cancels the VM's storage migration, because a host that is shutting down cannot wait for a disk copy. */
static void cancel_storage_migration(struct apply *a, struct vm *vm)
{
    struct op *o = state_op(a->s, vm->op);

    if (o != NULL && o->kind == OP_STORAGE) {
        o->cancel = true;
        if (vm->job == 0) {
            op_finish(a, o, OPS_CANCELLED,
                      WORDING(a->s, "the VM's host is shutting down", "its host goes down"));
        }
    }
}

/* Hosts often shut down together. Migrations to this one would only waste the time that is left. */
static void cancel_incoming_migrations(struct apply *a, const struct node *n)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *o = &a->s->op[i];

        if (o->state == OPS_RUNNING && (o->kind == OP_LIVE || o->kind == OP_QUICK) && o->to == n->id &&
            o->from != n->id) {
            op_cancel_if_possible(a, o, "the target host is shutting down");
        }
    }
}

/* Gives each VM of the node the pause that otherwise follows a failure, so that other hosts which were told
 * to shut down at the same moment can announce that first. */
static void await_other_hosts(struct apply *a, const struct node *n)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        vm->wait = vm->wait || (vm->op == 0 && vm->job == 0 && vm_claim(vm, n->id) != NULL);
    }
}

void drain_start(struct apply *a, struct node *n, const struct op *o, bool until_boot)
{
    n->home_later = false;
    /* A node in maintenance must not be woken automatically. */
    n->sleep.state = until_boot ? n->sleep.state : SLEEP_AWAKE;
    n->op = o->id;
    /* A host's shutdown drains its node only until the next boot. That must not turn an operator's
     * earlier, permanent drain into a temporary one. */
    n->until_boot = until_boot && (n->mode == MODE_ACTIVE || n->until_boot);
    n->mode = MODE_DRAINING;
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (a->s->vm[i]->owner == n->id) {
            a->s->vm[i]->tries = 0;
            a->s->vm[i]->room.plans = 0;
            a->s->vm[i]->wait = false;
        }
        if (until_boot && vm_claim(a->s->vm[i], n->id) != NULL) {
            cancel_storage_migration(a, a->s->vm[i]);
        }
    }
    for (unsigned i = 0; i < a->s->volumes && !LEGACY_BELOW(a->s, 8); i++) { /* retry failed unmounts now */
        a->s->volume[i]->wait &= ~(a->s->volume[i]->unsure & NODE_BIT(n->id));
    }
}

static void read_drain_settings(const struct event *e, struct op *o, int64_t start_ms)
{
    const char *mode = event_get(e, "mode"), *blocked = event_get(e, "blocked");
    uint64_t by = event_get_u64(e, "by_ms", 0);

    o->tried = event_get_u64(e, "with", 0); /* only from level 10 on */
    o->by_ms = by != 0 ? start_ms + (int64_t)by : 0;
    o->mode = mode == NULL ? MIG_AUTO : strcmp(mode, "quick") == 0 ? MIG_QUICK : MIG_LIVE;
    text_copy(o->blocked, sizeof o->blocked, blocked ? blocked : "wait");
}

static void start_scheduled_drain(struct apply *a, struct op *o, const char *why_too_late)
{
    struct node *n = state_node(a->s, o->node);
    uint64_t id = o->id;

    if (o->until_ms != 0 && a->e->time_ms >= o->until_ms) {
        why_too_late = "the maintenance window ended before the drain could start";
    } else if (o->until_ms != 0 && !LEGACY_BELOW(a->s, 9)) {
        why_too_late = NULL; /* a late start is fine within the window */
    }
    if (why_too_late != NULL || n == NULL || n->op != 0 ||
        (rolling_pending_nodes(a->s) & NODE_BIT(n->id)) != 0) {
        op_finish(a, o, OPS_FAILED,
                  why_too_late != NULL ? why_too_late : "the node is busy with another operation");
        return;
    }
    if (o->until_ms != 0) {
        resume_schedule_end_of_window(a, n, o);
    }
    drain_start(a, n, state_op(a->s, id), false);
}

/* Schedules a drain for the time given with --at. The node is unaffected until then (REQ-F12). */
static int schedule_drain(struct apply *a, const struct node *n)
{
    uint64_t at_ms = event_get_u64(a->e, "at_ms", 0);
    uint64_t until_ms = LEGACY_BELOW(a->s, 8) ? 0 : event_get_u64(a->e, "until_ms", 0);
    struct op *o;

    if (LEGACY_BELOW(a->s, 7)) {
        a->out->rc = refuse_level(&a->out->err, "--at", 7, a->s->level);
        return a->out->rc;
    }
    if (event_get(a->e, "until") != NULL || at_ms > INT64_MAX / 2 || a->s->scheduled >= SCHEDULED_MAX) {
        return reject(a, RC_USAGE, "at most %u drains can be scheduled, and none with --until-boot",
                      SCHEDULED_MAX);
    }
    if (until_ms != 0 &&
        (until_ms <= at_ms || until_ms > INT64_MAX / 2 || (int64_t)until_ms <= a->e->time_ms)) {
        return reject(a, RC_USAGE,
                      "the end (--until) must be in the future, and after the start of the drain");
    }
    o = op_new(a, OP_DRAIN, "");
    if (o == NULL) {
        return a->out->rc;
    }
    o->node = n->id;
    read_drain_settings(a->e, o, at_ms == 0 && until_ms != 0 ? a->e->time_ms : (int64_t)at_ms);
    o->until_ms = (int64_t)until_ms;
    if (schedule_op_if_time_given(a, o)) {
        return 0;
    }
    /* The start creates the resume operation, which needs a journal entry of its own for its ID. */
    if (until_ms != 0) {
        schedule_op(a, o, a->e->time_ms > 0 ? a->e->time_ms : 1);
        return 0;
    }
    op_become(a, o, OPS_RUNNING);
    start_scheduled_drain(a, o, NULL);
    return 0;
}

/* The caller gets a finished operation, as from the first drain. */
static int repeat_drain(struct apply *a, const struct node *n)
{
    struct op *o;

    if (a->s->level < REPEATED_DRAIN_LEVEL) {
        return reject(a, RC_REFUSED, "node '%s' is already drained", n->name);
    }
    o = op_begin_node(a, n, OP_DRAIN);
    if (o == NULL) {
        return a->out->rc;
    }
    read_drain_settings(a->e, o, a->e->time_ms);
    op_finish(a, o, OPS_DONE, NULL);
    return 0;
}

static int begin_requested_drain(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    const char *until = event_get(a->e, "until");
    uint64_t by = event_get_u64(a->e, "by_ms", 0);
    struct op *o, *old;

    if (n == NULL) {
        return a->out->rc;
    }
    if ((a->e->flags & EVF_SLEEP) != 0) {
        return sleep_begin_node_drain(a);
    }
    if (by != 0 && LEGACY_BELOW(a->s, 6)) {
        a->out->rc = refuse_level(&a->out->err, "--by", 6, a->s->level);
        return a->out->rc;
    }
    if (by > INT32_MAX) {
        return reject(a, RC_USAGE, "the drain deadline (--by) can be at most 24 days");
    }
    if (event_get(a->e, "at_ms") != NULL) {
        return schedule_drain(a, n);
    }
    /* Draining a drained node has an effect in only two cases: it makes a drain with --until-boot permanent,
     * or a VM was started there manually (L1). */
    if (n->mode == MODE_DRAINED && (!n->until_boot || until != NULL) &&
        (LEGACY_BELOW(a->s, 2) || !node_holds_vms(a->s, n->id))) {
        return repeat_drain(a, n);
    }
    old = state_op(a->s, n->op);
    if (old != NULL && until != NULL && !LEGACY_BELOW(a->s, 2) &&
        (old->kind == OP_DRAIN || old->kind == OP_RESUME)) {
        op_finish(a, old, OPS_CANCELLED,
                  WORDING(a->s, "the node's host is shutting down",
                          "the node's host goes down")); /* the host's shutdown cannot wait */
    }
    if (n->op != 0) {
        (void)reject(a, RC_REFUSED, "node '%s' is busy with operation %llu", n->name,
                     (unsigned long long)n->op);
        advise(a, "wait for the operation, or cancel it: clusterctl ops cancel %llu",
               (unsigned long long)n->op);
        return RC_REFUSED;
    }
    if (until != NULL && LEGACY_BELOW(a->s, 2)) {
        a->out->rc = refuse_level(&a->out->err, "--until-boot", 2, a->s->level);
        return a->out->rc;
    }
    o = op_begin_node(a, n, OP_DRAIN);
    if (o == NULL) {
        return a->out->rc;
    }
    read_drain_settings(a->e, o, a->e->time_ms);
    o->phase = until != NULL && strcmp(o->blocked, "shutdown") == 0 ? DRAIN_HOST_DOWN : DRAIN_HOST_STAYS;
    drain_start(a, n, o, until != NULL);
    if (o->phase == DRAIN_HOST_DOWN && !LEGACY_BELOW(a->s, 10)) {
        cancel_incoming_migrations(a, n);
        if (event_get(a->e, "await_others") != NULL) {
            await_other_hosts(a, n);
        }
    }
    return 0;
}

/* Begins a drain that the cluster has decided on: for power saving, or after storage loss. VMs that hang
 * on lost storage can only be recovered by fencing their node, so the drain first moves all other VMs away
 * (D8). */
static int begin_automatic_drain(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    char why[TEXT_SIZE];
    struct op *o;

    if (n == NULL) {
        return a->out->rc;
    }
    if ((a->e->flags & EVF_SLEEP) != 0) {
        return sleep_begin_node_drain(a);
    }
    if ((a->e->flags & EVF_LOSS) == 0 || n->op != 0 ||
        !loss_allows_node_drain_or_fence(a->s, n, false, why)) {
        return reject(a, RC_REFUSED,
                      "node '%s' has lost access to its storage, but cannot be drained: %s (D8)", n->name,
                      n->op != 0 || (a->e->flags & EVF_LOSS) == 0
                          ? "another operation is in progress on the node, or the drain request does not "
                            "give storage loss as its reason"
                          : why);
    }
    o = op_begin_node(a, n, OP_DRAIN);
    if (o == NULL) {
        return a->out->rc;
    }
    text_copy(o->blocked, sizeof o->blocked, "wait");
    n->op = o->id;
    state_touch(a->s, NULL);
    n->until_boot = n->mode == MODE_ACTIVE || n->until_boot;
    n->mode = MODE_DRAINING;
    return 0;
}

static void handle_drain_end(struct apply *a, const struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (n != NULL && (o->flags & EVF_SLEEP) != 0) {
        sleep_handle_drain_end(a, n, o);
    } else if (n != NULL && (o->flags & EVF_LOSS) != 0 &&
               n->until_boot) { /* reactivate the node, unless an operator had drained it before */
        n->mode = MODE_ACTIVE;
        n->until_boot = false;
    }
}

static int drain_cancel(struct apply *a, struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (n != NULL && !n->update.changed) { /* a partly updated host stays drained (N8) */
        n->mode = MODE_ACTIVE;
        n->update.held = false;
        resume_cancel_scheduled(a, n, "the drain was cancelled");
    }
    return 0;
}

int deadline_drain(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (o == NULL || o->state >= OPS_DONE || o->phase != DRAIN_HOST_DOWN) {
        return reject(a, RC_REFUSED, "the drain has already finished");
    }
    o->phase = DRAIN_HOST_LATE;
    op_cancel_parts(a, o->id,
                    WORDING(a->s, "the host is shutting down, and no time is left to migrate the VM",
                            "its host goes down, and no time is left to move it"));
    return 0;
}

/* Whether a stopped VM can stay assigned to the drained node if no other node can take it. */
static bool stopped_vm_may_stay(const struct state *s, const struct vm *vm, const struct op *drain)
{
    if (!LEGACY_BELOW(s, 9) && vm->wanted != WANT_RUNNING && (drain->flags & EVF_SLEEP) == 0) {
        return true;
    }
    return rolling_owns_drain(s, drain) && (rolling_may_stop_vm(s, vm) || !vm_comes_back(vm));
}

int apply_node_drained(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o = n != NULL ? state_op(a->s, n->op) : NULL;
    /* Whether stopped VMs can stay assigned to the node. They can if its host is going down. They also can
     * if the drain operation has already finished, because such VMs have failed since. */
    bool down = o != NULL ? o->phase != DRAIN_HOST_STAYS : !LEGACY_BELOW(a->s, 7);

    if (n == NULL || n->mode != MODE_DRAINING) {
        return reject(a, RC_REFUSED, "node %u is not being drained", a->e->node);
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (vm_claim(a->s->vm[i], n->id) != NULL ||
            (a->s->vm[i]->owner == n->id && !down && !stopped_vm_may_stay(a->s, a->s->vm[i], o))) {
            return reject(a, RC_REFUSED, "node '%s' still has VM '%s'", n->name, a->s->vm[i]->name);
        }
    }
    n->mode = MODE_DRAINED;
    if (o != NULL) {
        op_finish(a, o, OPS_DONE, NULL);
    }
    return 0;
}

/* ---- VMs that remain on the node ---- */

/* Whether the VM is being restarted after going down on the draining node. It returns to that node if no
 * other node can start it (L1). */
static bool vm_might_restart_on_draining_node(const struct decide *d, const struct vm *vm,
                                              const struct op *drain)
{
    const struct op *o = vm->op ? state_op(d->s, vm->op) : NULL;

    return drain->phase == DRAIN_HOST_STAYS && o != NULL && o->kind == OP_START && o->recovery &&
           o->from == drain->node;
}

static bool copies_disks_on_node(const struct state *s, uint32_t node, const struct op *o)
{
    const struct vm *vm = state_vm(s, o->subject);
    const struct job *j = vm != NULL && vm->op == o->id ? state_job(s, vm->job) : NULL;

    return j != NULL && j->node == node && job_row(j->kind)->time == TIME_COPY && vm_claim(vm, node) == NULL;
}

bool drain_waits_for_op(const struct state *s, uint32_t node, const struct op *o, char *why)
{
    bool creates = o->kind == OP_CREATE && o->node == node;

    if (o->state >= OPS_DONE || (!creates && !copies_disks_on_node(s, node, o))) {
        return false;
    }
    if (why != NULL) {
        text_format(
            why, TEXT_SIZE,
            "operation %llu is %s disks%s%s%s on node '%s', and the drain waits for it; to cancel it: "
            "clusterctl ops cancel %llu",
            (unsigned long long)o->id, creates ? "creating, importing or restoring" : "copying",
            o->subject[0] != '\0' ? " of VM '" : "", o->subject, o->subject[0] != '\0' ? "'" : "",
            s->node[node].name, (unsigned long long)o->id);
    }
    return true;
}

/* L2: an unhealthy node might never report that its disk work has ended. A host shutdown has a deadline. */
static bool cannot_report_work(const struct decide *d, const struct op *drain)
{
    return drain->phase == DRAIN_HOST_STAYS && core_ailment(d->w, drain->node) != NULL;
}

/* Returns false once the node is empty and all its VMs have arrived elsewhere. Otherwise *can_progress says
 * whether any VM can still make progress, and *blocked_vm is a blocked VM or NULL. */
static bool drain_has_work_left(struct decide *d, const struct node *n, const struct op *drain,
                                bool *can_progress, const struct vm **blocked_vm)
{
    bool rest = false;

    *can_progress = false;
    *blocked_vm = NULL;
    for (unsigned i = 0; i < d->s->ops && drain->phase != DRAIN_HOST_LATE; i++) {
        const struct op *o = &d->s->op[i];

        if (o->parent == drain->id && o->state < OPS_DONE) {
            rest = *can_progress = true;
        } else if (drain_waits_for_op(d->s, n->id, o, NULL)) {
            rest = true;
            *can_progress |= !cannot_report_work(d, drain);
        }
    }
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        bool here = vm_claim(vm, n->id) != NULL || vm_might_restart_on_draining_node(d, vm, drain), blocked;

        if (!here && drain->phase == DRAIN_HOST_STAYS && vm->open_save.job != 0 &&
            vm->open_save.node == n->id) {
            rest = *can_progress = true; /* C6: only this node can finish the interrupted save */
            continue;
        }
        if (!here && (vm->owner != n->id || drain->phase == DRAIN_HOST_LATE)) {
            continue;
        }
        blocked = drain_vm_is_blocked(d, vm, drain);
        if (!here && blocked && (drain->phase != DRAIN_HOST_STAYS || stopped_vm_may_stay(d->s, vm, drain))) {
            continue; /* a stopped VM can wait for its host to come back */
        }
        rest = true;
        if (blocked) {
            *blocked_vm = vm;
        } else {
            *can_progress = true;
        }
    }
    return rest;
}

static void decide_drain_step(struct decide *d, const struct op *o)
{
    const struct node *n = state_node(d->s, o->node);
    const struct vm *stuck;
    char why[TEXT_SIZE], times[TEXT_SIZE];
    struct event *e;
    bool moving;

    if ((o->flags & EVF_LOSS) != 0) {
        loss_decide_next_drain_step(d, o);
        return;
    }
    if (n == NULL || n->mode != MODE_DRAINING || n->state == NODE_UNCLEAN) {
        decide_op_end(d, o, OPS_FAILED,
                      "the node was lost during the drain; its VMs are handled by failover instead");
        return;
    }
    if (drain_has_work_left(d, n, o, &moving, &stuck)) {
        if (!moving && stuck != NULL) {
            d->noting = true;
            (void)drain_vm_is_blocked(d, stuck, o);
            d->noting = false;
            text_format(why, sizeof why, "VM '%s' could not be moved off the node: %s", stuck->name, d->note);
            decide_op_end(d, o, OPS_FAILED, why);
        } else if (!moving) {
            text_format(why, sizeof why,
                        "node '%s' may still be creating or copying disks, and is unhealthy: %s; repair the "
                        "node, and drain it again",
                        n->name, core_ailment(d->w, n->id));
            decide_op_end(d, o, OPS_FAILED, why);
        }
        return;
    }
    if (o->phase == DRAIN_HOST_DOWN && node_holds_mounts(d->s, n->id)) {
        return; /* a host can leave without being fenced only after unmounting exclusive volumes (D5) */
    }
    if (o->phase != DRAIN_HOST_DOWN && !exclusive_release_drained_node(d, n->id, why)) {
        if (why[0] != '\0') {
            decide_op_end(d, o, OPS_FAILED, why);
        }
        return;
    }
    drain_describe_outcome(d->s, o, times);
    e = decide_emit(d, EV_NODE_DRAINED, "no VMs remain on node '%s'%.300s", n->name, times);
    if (e != NULL) {
        e->node = n->id;
    }
}

const struct op_driver op_drain = {.command = EV_CMD_NODE_DRAIN,
                                   .begin = begin_requested_drain,
                                   .decided = begin_automatic_drain,
                                   .due = start_scheduled_drain,
                                   .cancel = drain_cancel,
                                   .ended = handle_drain_end,
                                   .next = decide_drain_step};
