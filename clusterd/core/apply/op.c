/* op.c - operations begin, end and are cancelled, as all kinds do; what one does besides: op/op.h. */
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/op/op.h"
#include "core/load/optimize.h"
#include "core/rolling/rolling.h"
#include "core/room/room.h"
#include "core/transition.h"
#include "core/shutdown/shutdown.h"

#include <string.h>

struct op *op_new(struct apply *a, enum op_kind kind, const char *subject)
{
    const struct op_row *row = op_row(kind);
    struct op *o;

    if (row->since > a->s->level) {
        a->out->rc = refuse_level(&a->out->err, row->word, row->since, a->s->level);
        return NULL;
    }
    o = state_add_op(a->s, a->index, kind);
    if (o == NULL) {
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    text_copy(o->subject, sizeof o->subject, subject);
    text_copy(o->by, sizeof o->by, a->e->by);
    text_copy(o->why, sizeof o->why, a->e->why);
    o->started_ms = a->e->time_ms;
    o->flags = a->e->flags;
    a->out->op = o->id;
    return o;
}

struct op *op_begin_node(struct apply *a, const struct node *n, enum op_kind kind)
{
    struct op *o = op_new(a, kind, "");

    if (o != NULL) {
        o->node = n->id;
        op_become(a, o, OPS_RUNNING);
    }
    return o;
}

void op_cancel_parts(struct apply *a, uint64_t parent, const char *why)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        if (a->s->op[i].parent == parent && a->s->op[i].state == OPS_QUEUED) {
            op_finish(a, &a->s->op[i], OPS_CANCELLED, why);
        }
    }
}

void op_finish(struct apply *a, struct op *o, enum op_state st, const char *error)
{
    const struct op_driver *driver = op_row(o->kind)->driver;
    struct vm *vm = state_vm(a->s, o->subject);

    op_become(a, o, st);
    o->ended_ms = a->e->time_ms;
    o->error[0] = '\0';
    if (st != OPS_DONE) {
        text_copy(o->error, sizeof o->error, error);
    }
    tally_count_finished_op(a, o);
    rolling_handle_child_op_end(a, o);
    if (vm != NULL && vm->op == o->id) {
        vm->op = 0;
        vm->changed = a->index;
        hook_handle_op_end(a, vm, o);
        volume_drain_handle_child_op_end(a->s, vm, o, st);
        together_handle_child_op_end(a, o, st, error);
        balance_record_migration_end(a, vm, o);
        shutdown_handle_vm_op_end(a->s, vm, o);
        room_handle_op_end(a, vm, o);
        if (o->cancel && st == OPS_CANCELLED && driver->undone != NULL) {
            driver->undone(vm, true);
        }
        /* What a drain has shut down is about to start elsewhere, if not at once. */
        if (vm->home == vm->owner && (vm->claims != 0 || !((o->kind == OP_STOP && o->parent != 0) ||
                                                           (o->kind == OP_START && st != OPS_DONE)))) {
            vm->home = 0;
        }
        if (vm->lost_from == vm->owner && vm->claims != 0) {
            vm->lost_from = 0;
        }
    }
    if (st == OPS_CANCELLED) {
        op_cancel_parts(
            a, o->id,
            WORDING(a->s, "the parent operation was cancelled", "what it was part of was cancelled"));
    }
    if (vm != NULL && vm->op == 0) {
        copy_tidy(a->s, vm);
    }
    if (driver->ended != NULL) {
        driver->ended(a, o);
    }
    if (state_node(a->s, o->node) != NULL && a->s->node[o->node].op == o->id) {
        a->s->node[o->node].op = 0;
    }
}

void op_end_of_node(struct apply *a, uint32_t node, enum op_kind kind, enum op_state st, const char *error)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *o = &a->s->op[i];

        if (o->kind == kind && o->node == node && o->state < OPS_DONE && !op_is_scheduled(o)) {
            op_finish(a, o, st, error);
        }
    }
}

/* REQ-F5: the node that resume brings it back to. Where a drain sent it is no home when that is drained too,
 * or its host only boots: hosts that are rebooted one after the other do not change where a VM belongs. */
uint32_t home_of(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct node *home = state_node(s, vm->home);

    if (home != NULL && failback_is_pending(s, home)) {
        return home->id;
    }
    return home != NULL && (home->mode != MODE_ACTIVE || s->node[node].until_boot) && !LEGACY_BELOW(s, 2)
               ? home->id
               : node;
}

int apply_op_begin(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = state_vm(a->s, e->subject);
    const struct op_row *row = op_row(e->num);
    struct op *o, *parent = e->id ? state_op(a->s, e->id) : NULL;

    if (row->driver->decided != NULL && !LEGACY_BELOW(a->s, 2)) {
        return row->driver->decided(a);
    }
    if (vm == NULL || vm->op != 0 || vm->job != 0) {
        return reject(a, RC_REFUSED, "VM '%s' is busy or no longer exists", e->subject);
    }
    if (e->id != 0 && (parent == NULL || parent->state >= OPS_DONE)) {
        return reject(a, RC_REFUSED, "the parent operation has already finished");
    }
    if (row->subject != OF_VM) {
        return reject(a, RC_BAD_INPUT, "this kind of operation does not apply to a VM");
    }
    if (shutdown_check_op(a, (enum op_kind)e->num) != 0 || room_check_op_begin(a, vm, parent) != 0) {
        return a->out->rc;
    }
    if (e->id == 0 && e->num == OP_START && a->s->disarm.index != 0 && !vm_is_saved(vm) &&
        !vm_is_halted(vm)) {
        return reject(a, RC_REFUSED,
                      "VM '%s' is not started automatically, because high availability is paused (N4)",
                      vm->name);
    }
    if (e->num == OP_START && vm->wanted != WANT_RUNNING) { /* L2: it may be another VM of that name, too */
        return reject(a, RC_REFUSED, "the desired state of VM '%s' is no longer 'running'", vm->name);
    }
    if ((e->flags & EVF_CHECK) != 0 && !LEGACY_BELOW(a->s, 7)
            ? app_check_begin_recovery(a, vm) != 0
            : e->num == OP_RESET && !LEGACY_BELOW(a->s, 6) && guest_reset(a, vm) != 0) {
        return a->out->rc;
    }
    if (parent != NULL && parent->kind == OP_DRAIN) {
        vm->home = home_of(a->s, vm, parent->node); /* resume brings it back */
    }
    o = op_new(a, (enum op_kind)e->num, vm->name);
    if (o == NULL) {
        return a->out->rc;
    }
    o->parent = e->id;
    o->from = e->node;
    o->to = e->to;
    o->recovery = e->id == 0;
    o->ends_ms = (uint32_t)event_get_u64(e, "ends_ms", 0);
    o->still_ms = (uint32_t)event_get_u64(e, "still_ms", 0);
    balance_record_migration_start(a, o);
    room_handle_op_begin(a, vm, o);
    if (op_is_part_of_group_migration(a->s, o)) {
        together_handle_child_op_start(state_op(a->s, o->parent), o);
    }
    vm->wait = false;
    vm->op = o->id;
    vm->changed = a->index;
    return 0;
}

/* L1: it was down, and its node is being drained: as long as no other one can start it, it is that node's. */
static bool leaves_drained(const struct state *s, const struct op *o)
{
    const struct node *from = state_node(s, o->from);

    return o->kind == OP_START && (o->recovery || o->parent != 0) && from != NULL &&
           from->mode == MODE_DRAINING;
}

/* No other one could: the drain that runs leaves it there, or would shut it down again and again (L2). */
static bool is_left_there(const struct state *s, const struct vm *vm, const struct op *o)
{
    const struct op *drain = leaves_drained(s, o) ? state_op(s, s->node[o->from].op) : NULL;

    return drain != NULL && drain->phase == DRAIN_HOST_STAYS && vm_claim(vm, o->from) != NULL &&
           (o->tried & ~NODE_BIT(o->from)) != 0;
}

/* L2: a drain's migration failed although none of its jobs did, so no attempt was counted. The drain would
 * repeat it at once and without limit. */
static bool failed_uncounted(const struct state *s, const struct vm *vm, const struct op *o,
                             enum op_state end)
{
    const struct op *parent = state_op(s, o->parent);

    return !LEGACY_BELOW(s, 7) && end == OPS_FAILED && o->tries == 0 &&
           (o->kind == OP_LIVE || o->kind == OP_QUICK) && parent != NULL && parent->kind == OP_DRAIN &&
           vm_claim(vm, parent->node) != NULL;
}

int apply_op_end(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id), *parent;
    struct vm *vm;

    if (o == NULL || o->state >= OPS_DONE || a->e->num < OPS_DONE || a->e->num >= OPS_STATES) {
        return reject(a, RC_REFUSED, "the operation has already finished");
    }
    if (op_move_wrong(o->state, (enum op_state)a->e->num) != NULL) {
        return reject(
            a, RC_BAD_INPUT,
            "the reported result is not valid for an operation in this state"); /* nothing decides so */
    }
    vm = state_vm(a->s, o->subject);
    parent = state_op(a->s, o->parent);
    if (vm != NULL && vm->op == o->id) {
        if (vm->job != 0) {
            return reject(a, RC_REFUSED, "a step of the operation is still running on a node");
        }
        if (a->e->num != OPS_DONE) {
            /* that somebody cancelled it is no error of the VM */
            text_copy(vm->error, sizeof vm->error, o->cancel ? "" : a->e->text);
            if (op_row(o->kind)->driver->undone != NULL) {
                op_row(o->kind)->driver->undone(vm, false);
            }
            if (parent != NULL && parent->kind == OP_RESUME) {
                failback_give_up_vm(a->s, vm, parent);
            }
            vm->tries += failed_uncounted(a->s, vm, o, (enum op_state)a->e->num);
            vm->wait = vm->tries > 0; /* a next try of the cluster's own waits a little */
            vm->owner = leaves_drained(a->s, o) && vm->claims == 0 ? o->from : vm->owner;
        } else {
            bool back = is_left_there(a->s, vm, o);

            vm->wait = false;
            vm->tries = back ? DRAIN_TRIES_MAX : 0;
            text_copy(vm->error, sizeof vm->error, back ? o->error : ""); /* else of a try before */
        }
        if (vm->claims == 1) {
            vm->owner = vm->claim[0].node;
        }
    }
    op_finish(a, o, (enum op_state)a->e->num, a->e->text);
    return 0;
}

/* A drain would begin it anew at once, so that counts as a try; a failback leaves the VM where it is. */
static void part_is_cancelled(const struct state *s, struct vm *vm, const struct op *o)
{
    const struct op *parent = state_op(s, o->parent);

    if (!LEGACY_BELOW(s, 2) && vm != NULL && vm->op == o->id && parent != NULL) {
        if (parent->kind == OP_RESUME) {
            failback_give_up_vm(s, vm, parent);
        }
        vm->tries += parent->kind == OP_DRAIN;
        vm->wait = parent->kind == OP_DRAIN;
    }
}

static int op_cancel(struct apply *a, struct op *o, const char *why)
{
    const struct op_driver *driver = op_row(o->kind)->driver;
    struct vm *vm;

    if (!op_is_scheduled(o) && driver->cancel != NULL &&
        (driver->cancel(a, o) != 0 || o->state >= OPS_DONE)) {
        return a->out->rc;
    }
    a->out->op = o->id;
    o->cancel = true;
    vm = state_vm(a->s, o->subject);
    if (o->kind == OP_TOGETHER || o == rolling_running_op(a->s)) {
        return 0; /* what has begun of it ends first */
    }
    if (vm == NULL || vm->op != o->id || vm->job == 0) {
        part_is_cancelled(a->s, vm, o);
        op_finish(a, o, OPS_CANCELLED, why);
    } /* else the job in flight ends first; decide ends the operation then */
    return 0;
}

void op_cancel_if_possible(struct apply *a, struct op *o, const char *why)
{
    struct applied result = {.rc = 0};
    struct apply attempt = {a->s, a->e, a->index, &result};

    (void)op_cancel(&attempt, o, why);
    a->out->broken = result.broken != NULL ? result.broken : a->out->broken;
}

int cmd_op_cancel(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (a->e->id == a->s->rolling.op && a->s->rolling.failed_ms != 0 &&
        !rolling_blocks_feature_level_raise(a->s)) {
        a->s->rolling.failed_ms = 0; /* the status no longer shows its failure */
        return 0;
    }
    if (o == NULL) {
        return reject(a, RC_NOT_FOUND, "operation %llu does not exist", (unsigned long long)a->e->id);
    }
    if (o->state >= OPS_DONE) {
        return reject(a, RC_REFUSED, "operation %llu has already finished", (unsigned long long)o->id);
    }
    return op_cancel(a, o, "cancelled by the operator");
}
