/*
 * op.c - the operation that carries out a plan. Each step is an ordinary stop, live migration or start.
 *
 * The shutdowns begin immediately. A VM comes to a node as soon as it fits, but in the plan's order. If a
 * step fails, the remaining steps for the same waiting VM are released, and the others continue.
 */
#include "core/room/room.h"

#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "core/load/optimize.h"
#include "core/placement/impl.h"
#include "core/rolling/rolling.h"

#define AWAITED_HOST_LEVEL 11
#define HOST_REBOOT_MS     900000 /* a host that takes longer was probably powered off */

const struct op *room_running_op(const struct state *s)
{
    for (unsigned i = 0; s->node_ops > 0 && i < s->ops; i++) {
        if (s->op[i].kind == OP_MAKE_ROOM && s->op[i].state < OPS_DONE) {
            return &s->op[i];
        }
    }
    return NULL;
}

bool room_owns_op(const struct state *s, const struct op *o)
{
    const struct op *parent = o != NULL && o->parent != 0 ? state_op(s, o->parent) : NULL;

    return parent != NULL && parent->kind == OP_MAKE_ROOM;
}

bool room_delays_return(const struct decide *d, const struct vm *vm)
{
    return d->room_op != NULL && vm->room.displaced_in == d->room_op->id;
}

node_set room_nodes_to_avoid(const struct decide *d, const struct vm *vm)
{
    if (d->room_op == NULL) {
        return 0;
    }
    return vm->held_on != 0 || (vm->claims == 0 && vm->changed < d->room_op->id) ? d->room_op->tried : 0;
}

/* ---- VMs that wait for their host ---- */

static bool awaits_reboot(const struct state *s, const struct vm *vm)
{
    const struct node *host = state_node(s, vm->room.awaited_host);

    return host != NULL && host->mode != MODE_ACTIVE;
}

bool room_vm_awaits_its_host(const struct state *s, const struct vm *vm)
{
    /* An update has its own deadlines, and ends if a node is lost. */
    return awaits_reboot(s, vm) || (rolling_running_op(s) != NULL && rolling_may_stop_vm(s, vm));
}

void room_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    if (vm->room.awaited_host != 0) {
        cb(ctx, &(struct deadline){DL_REBOOT, name_hash(vm->name), vm->room.awaited_host, HOST_REBOOT_MS});
    }
}

int apply_host_reboot_timeout(struct apply *a)
{
    unsigned n;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &n);

    for (unsigned i = 0; i < n; i++) {
        uint32_t host = timed[i]->room.awaited_host;

        if (host != 0 && host == a->e->index && name_hash(timed[i]->name) == a->e->id) {
            state_touch(a->s, timed[i]);
            timed[i]->room.awaited_host = 0;
            return 0;
        }
    }
    return reject(a, RC_REFUSED, "the timer is obsolete, because its operation no longer waits for it");
}

/* ---- explanations ---- */

void room_explain_down_vm(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    char text[TEXT_SIZE];

    if (vm->room.displaced_by[0] != '\0') {
        text_format(text, sizeof text,
                    "the VM was shut down to make room for VM '%s', and restarts when there is capacity; %s",
                    vm->room.displaced_by, why);
        text_copy(why, TEXT_SIZE, text);
    } else if (vm->room.plans >= ROOM_PLANS_MAX && vm->held_on == 0) {
        text_format(text, sizeof text, "making room has failed (to try again: clusterctl vm start %s); %s",
                    vm->name, why);
        text_copy(why, TEXT_SIZE, text);
    } else if (room_mode(s) == OPTIMIZE_AUTO && awaits_reboot(s, vm) && place_held_on(vm) == 0) {
        text_format(text, sizeof text,
                    "host '%s' gets %s to reboot before any VM is displaced (to do that now: clusterctl "
                    "make-room); %s",
                    s->node[vm->room.awaited_host].name, duration_text(HOST_REBOOT_MS).text, why);
        text_copy(why, TEXT_SIZE, text);
    }
}

void room_explain_failed_start(const struct decide *d, const struct vm *vm, const struct op *o,
                               char why[TEXT_SIZE])
{
    const struct place ignoring_capacity = {.need_room = false};
    char text[TEXT_SIZE];
    bool soon = false;

    if (room_mode(d->s) != OPTIMIZE_AUTO || o->kind != OP_START || op_is_automatic(o) || o->to != 0 ||
        o->tries > 0) {
        return;
    }
    if (place_choose(d, vm, &ignoring_capacity, &soon, text) == 0) {
        return; /* room would not help */
    }
    text_format(text, sizeof text,
                "there is no room yet, but the VM starts if other VMs can make room (make_room=auto); %s",
                why);
    text_copy(why, TEXT_SIZE, text);
}

/* ---- beginning a plan ---- */

/* Reads the event's pair i. Returns false if it is not a valid step. A pair `for` gives ROOM_NONE. */
static bool read_step(const struct apply *a, unsigned i, struct room_step *step)
{
    const struct kv *kv = &a->e->kv[i];
    const char *name = strchr(kv->value, ' '); /* the value is "NODE VM" */
    char node[8];
    uint64_t to;

    step->action = ROOM_NONE;
    if (strcmp(kv->key, "for") == 0) {
        step->serves = state_vm(a->s, kv->value);
        return step->serves != NULL;
    }
    for (enum room_action action = ROOM_DISPLACE; action < ROOM_ACTIONS; action++) {
        if (strcmp(kv->key, room_action_key(action)) == 0) {
            step->action = action;
        }
    }
    if (step->action == ROOM_NONE || step->serves == NULL || name == NULL) {
        return false;
    }
    text_format(node, sizeof node, "%.*s", (int)(name - kv->value), kv->value);
    to = number_of(node, UINT64_MAX);
    if (to > NODES_MAX) {
        return false;
    }
    step->vm = state_vm(a->s, name + 1);
    step->to = (uint32_t)to;
    return step->vm != NULL && step->vm->op == 0 && (step->action == ROOM_DISPLACE) == (to == 0);
}

/* L3 */
static int check_displacement(struct apply *a, const struct room_step *step)
{
    const struct vm *vm = step->vm, *serves = step->serves;
    bool approved = a->e->kind == EV_CMD_MAKE_ROOM || room_mode(a->s) == OPTIMIZE_AUTO;

    if (!approved || serves->claims != 0 || serves->wanted != WANT_RUNNING ||
        order_applied_priority(a->s, vm) >= order_applied_priority(a->s, serves) ||
        !room_vm_can_be_displaced(a->s, vm)) {
        return reject(a, RC_REFUSED, "VM '%s' may not be shut down to make room for VM '%s' (L3)", vm->name,
                      serves->name);
    }
    return 0;
}

static int check_plan(struct apply *a)
{
    const struct op *running = room_running_op(a->s);
    struct room_step step = {.serves = NULL};

    if (room_mode(a->s) == OPTIMIZE_OFF || a->s->disarm.index != 0) {
        return reject(a, RC_REFUSED, "the option make_room is off, or high availability is paused");
    }
    if (running != NULL) {
        return reject(a, RC_REFUSED, "operation %llu is already making room",
                      (unsigned long long)running->id);
    }
    for (unsigned i = 0; i < a->e->kvs; i++) {
        if (!read_step(a, i, &step)) {
            return reject(a, RC_REFUSED, "the plan is outdated, because a VM is busy or no longer exists");
        }
        if (step.action == ROOM_DISPLACE && check_displacement(a, &step) != 0) {
            return a->out->rc;
        }
    }
    return 0;
}

static int begin_plan(struct apply *a)
{
    struct room_step step = {.serves = NULL};
    struct op *o = check_plan(a) == 0 ? op_new(a, OP_MAKE_ROOM, "") : NULL;

    if (o == NULL) {
        return a->out->rc;
    }
    op_become(a, o, OPS_RUNNING);
    for (unsigned i = 0; i < a->e->kvs; i++) {
        if (read_step(a, i, &step) && step.action != ROOM_NONE) {
            struct vm_room *room = &step.vm->room;

            o->tried |= vm_claim_set(step.vm) | (step.to != 0 ? NODE_BIT(step.to) : 0);
            room->action = step.action;
            room->to = step.to;
            room->order = i;
            room->plans += step.action == ROOM_ARRIVE;
            text_copy(room->serves, sizeof room->serves, step.serves->name);
        }
    }
    state_touch(a->s, NULL);
    return 0;
}

/* ---- the steps' operations ---- */

/* Releases the steps that have not begun for this waiting VM, or for all if `serves` is NULL. */
static void release_steps(struct apply *a, const char *serves)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm_room *room = &a->s->vm[i]->room;

        if (serves == NULL || strcmp(room->serves, serves) == 0) {
            room->action = ROOM_NONE;
        }
    }
    state_touch(a->s, NULL);
}

static void fail_steps(struct apply *a, struct op *plan, const char *serves, const char *why)
{
    release_steps(a, serves);
    text_format(plan->error, sizeof plan->error, "could not make room for VM '%s': %s", serves, why);
}

int apply_room_released(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (o == NULL || o != room_running_op(a->s)) {
        return reject(a, RC_REFUSED, "the operation has already finished");
    }
    if (a->e->text != NULL) {
        fail_steps(a, o, a->e->subject, a->e->text);
    } else {
        release_steps(a, a->e->subject);
    }
    return 0;
}

int room_check_op_begin(struct apply *a, const struct vm *vm, const struct op *parent)
{
    static const enum op_kind kinds[ROOM_ACTIONS] = {OP_NONE, OP_STOP, OP_LIVE, OP_START};

    if (parent == NULL || parent->kind != OP_MAKE_ROOM) {
        return 0;
    }
    if (vm->room.action == ROOM_NONE || a->e->num != kinds[vm->room.action] || a->s->disarm.index != 0 ||
        (vm->room.action == ROOM_DISPLACE && !room_vm_can_be_displaced(a->s, vm))) {
        return reject(a, RC_REFUSED, "the plan does not allow this step for VM '%s' now (L3)", vm->name);
    }
    return 0;
}

void room_handle_op_begin(struct apply *a, struct vm *vm, struct op *o)
{
    const struct op *parent = state_op(a->s, o->parent);
    struct vm_room *room = &vm->room;

    if (a->s->level >= AWAITED_HOST_LEVEL && o->kind == OP_STOP && parent != NULL &&
        parent->kind == OP_DRAIN && parent->phase != DRAIN_HOST_STAYS) {
        room->awaited_host = parent->node;
    }
    if (room->action == ROOM_ARRIVE && o->to == room->to && op_row(o->kind)->moves) {
        room->action = ROOM_NONE; /* the drain's migration reserves the capacity now */
    }
    if (!room_owns_op(a->s, o)) {
        return;
    }
    if (room->action == ROOM_DISPLACE) {
        room->displaced_in = o->parent;
        text_copy(room->displaced_by, sizeof room->displaced_by, room->serves);
    }
    o->mode = room->action == ROOM_MIGRATE ? MIG_LIVE : MIG_AUTO; /* it never falls back to a quick one */
    o->recovery = room->action == ROOM_ARRIVE;
    room->action = ROOM_NONE;
}

void room_handle_op_end(struct apply *a, struct vm *vm, const struct op *o)
{
    struct op *plan = room_owns_op(a->s, o) ? state_op(a->s, o->parent) : NULL;
    char why[TEXT_SIZE];

    if (vm->claims != 0 || vm->wanted != WANT_RUNNING) {
        vm->room.displaced_in = 0;
        vm->room.awaited_host = 0;
        memset(vm->room.displaced_by, 0, sizeof vm->room.displaced_by);
    }
    if (o->state == OPS_DONE) {
        vm->room.plans = 0;
        return;
    }
    if (plan != NULL && o->kind == OP_START && o->state == OPS_FAILED && o->tries > 0) {
        vm->room.plans = ROOM_PLANS_MAX; /* displacing other VMs would not help */
    }
    if (plan != NULL && plan->state < OPS_DONE) {
        text_format(why, sizeof why, "operation %s on VM '%s' did not succeed: %s", op_row(o->kind)->word,
                    vm->name, o->error);
        fail_steps(a, plan, vm->room.serves, why);
    }
}

static void handle_plan_end(struct apply *a, const struct op *o)
{
    (void)o;
    release_steps(a, NULL);
}

/* ---- the next steps ---- */

static void emit_release(struct decide *d, const struct op *o, const struct vm *vm, const char *failure)
{
    struct event *e =
        decide_emit(d, EV_ROOM_RELEASED, "%s", failure != NULL ? failure : "the VM no longer needs the room");

    if (e != NULL) {
        e->id = o->id;
        text_copy(e->subject, sizeof e->subject, vm->room.serves);
        d->rc = failure != NULL ? event_set_text(e, failure) : 0;
    }
}

/* The node will soon report its VMs to a new coordinator, or the VM's status check will finish. */
static bool is_briefly_unavailable(const struct decide *d, const struct vm *vm)
{
    uint32_t node = vm->claim[0].node;

    if (vm->claims != 1 || vm->op != 0 || d->s->node[node].state != NODE_ONLINE ||
        decide_unheard(d, node) != NULL) {
        return false;
    }
    return vm->job != 0 || !decide_ready(d, node);
}

static bool still_waits(const struct decide *d, const struct vm *vm)
{
    const struct op *drain = vm->claims == 1 ? decide_node_op(d, vm->claim[0].node, OP_DRAIN) : NULL;

    if (vm->op != 0 || vm->plan != 0) {
        return false;
    }
    if (drain == NULL) {
        return vm->claims == 0 && vm_comes_back(vm);
    }
    return is_briefly_unavailable(d, vm) ||
           (decide_ready(d, drain->node) && op_row(drain_choose_op_kind(d, vm, drain))->moves);
}

static bool can_depart(const struct decide *d, const struct vm *vm)
{
    if (vm->claims != 1 || !decide_ready(d, vm->claim[0].node) || vm->plan != 0) {
        return false;
    }
    return vm->room.action == ROOM_DISPLACE ? room_vm_can_be_displaced(d->s, vm)
                                            : optimize_may_rebalance_vm(d, vm);
}

/* Releases the first waiting VM whose steps are no longer needed or possible. Returns whether it did. */
static bool release_obsolete_steps(struct decide *d, const struct op *o, struct vm *const *vm, unsigned n)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < n; i++) {
        if (d->s->disarm.index != 0 || room_mode(d->s) == OPTIMIZE_OFF) {
            emit_release(d, o, vm[i], "high availability was paused, or the option make_room was set to off");
            return true;
        }
        if (vm[i]->room.action == ROOM_ARRIVE && !still_waits(d, vm[i])) {
            emit_release(d, o, vm[i], NULL);
            return true;
        }
    }
    for (unsigned i = 0; i < n; i++) {
        if (vm[i]->room.action != ROOM_ARRIVE && !is_briefly_unavailable(d, vm[i]) && !can_depart(d, vm[i])) {
            text_format(why, sizeof why, "VM '%s' can no longer be %s", vm[i]->name,
                        vm[i]->room.action == ROOM_DISPLACE ? "shut down" : "migrated");
            emit_release(d, o, vm[i], why);
            return true;
        }
    }
    return false;
}

static void emit_step(struct decide *d, const struct op *o, const struct vm *vm)
{
    const struct vm_room *room = &vm->room;
    uint32_t from = vm->claims != 0 ? vm->claim[0].node : vm->owner;
    const struct op *drain = vm->claims != 0 ? decide_node_op(d, from, OP_DRAIN) : NULL;
    char why[TEXT_SIZE];

    if (room->action == ROOM_DISPLACE) {
        text_format(why, sizeof why, "shutting down the VM to make room for VM '%s', which is more important",
                    room->serves);
        (void)decide_emit_begin(d, vm, OP_STOP, o->id, from, 0, why);
        return;
    }
    place_take(d, vm, room->to);
    if (room->action == ROOM_MIGRATE) {
        text_format(why, sizeof why, "migrating the VM to make room for VM '%s'", room->serves);
        (void)decide_emit_begin(d, vm, OP_LIVE, o->id, from, room->to, why);
        return;
    }
    text_format(why, sizeof why, "room was made for the VM on node '%s'", decide_node_name(d, room->to));
    if (drain != NULL) {
        (void)decide_emit_begin(d, vm, drain_choose_op_kind(d, vm, drain), drain->id, from, room->to, why);
    } else {
        (void)decide_emit_begin(d, vm, OP_START, o->id, from, room->to, why);
    }
}

static bool is_ready_for_step(const struct decide *d, const struct vm *vm)
{
    return vm->job == 0 && (vm->claims != 0 ? decide_ready(d, vm->claim[0].node) : !vm->wait);
}

/* `clearing`: the nodes that steps in progress are leaving. */
static void emit_due_steps(struct decide *d, const struct op *o, struct vm *const *vm, unsigned n,
                           node_set clearing)
{
    const struct place p = {.need_room = true};
    node_set queued = 0; /* an earlier step waits for these nodes */
    char why[TEXT_SIZE], text[TEXT_SIZE];

    for (unsigned i = 0; i < n; i++) {
        if (vm[i]->room.action == ROOM_DISPLACE) {
            clearing |= vm_claim_set(vm[i]);
        }
    }
    for (unsigned i = 0; i < n; i++) {
        uint32_t to = vm[i]->room.to;
        node_set target = to != 0 ? NODE_BIT(to) : 0;
        bool waits = !is_ready_for_step(d, vm[i]) || (queued & target) != 0, soon = false;

        if (!waits && (to == 0 || place_fits(d, vm[i], to, &p, &soon, why))) {
            emit_step(d, o, vm[i]);
        } else if (waits || soon || (clearing & d->open & target) != 0) {
            queued |= target;
        } else {
            text_format(text, sizeof text, "node '%s' cannot take VM '%s': %s", decide_node_name(d, to),
                        vm[i]->name, why);
            emit_release(d, o, vm[i], text);
            return;
        }
        clearing |= vm_claim_set(vm[i]);
    }
}

/* A start that waits for an image lock might do so indefinitely, and has its capacity reserved (C7, L2). */
static bool has_running_steps(const struct decide *d, const struct op *o, node_set *clearing)
{
    bool found = false;

    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *step = &d->s->op[i];
        const struct vm *vm =
            step->parent == o->id && step->state < OPS_DONE ? state_vm(d->s, step->subject) : NULL;

        if (vm != NULL && vm->conflicts == 0 && vm_unheard(d, vm) == 0) {
            *clearing |= step->kind != OP_START ? NODE_BIT(step->from) : 0;
            found = true;
        }
    }
    return found;
}

static int compare_by_order(const void *a, const void *b)
{
    const struct vm *x = *(struct vm *const *)a, *y = *(struct vm *const *)b;

    return (x->room.order > y->room.order) - (x->room.order < y->room.order);
}

static void decide_plan_steps(struct decide *d, const struct op *o)
{
    const struct held_capacity held = d->used.held;
    struct vm *pending[EVENT_KV_MAX];
    node_set clearing = 0;
    bool busy = has_running_steps(d, o, &clearing);
    unsigned n = 0;

    for (unsigned i = 0; i < d->s->vms && n < EVENT_KV_MAX; i++) {
        if (d->s->vm[i]->room.action != ROOM_NONE) {
            pending[n++] = d->s->vm[i];
        }
    }
    if (n == 0 && !busy && o->error[0] != '\0') {
        decide_op_failed(d, o, "");
    } else if (n == 0 && !busy) {
        decide_op_end(d, o, OPS_DONE, "all steps of the plan are done");
    }
    qsort(pending, n, sizeof(struct vm *), compare_by_order);
    if (!release_obsolete_steps(d, o, pending, n)) {
        memset(&d->used.held, 0, sizeof d->used.held); /* the holds are these steps' own */
        emit_due_steps(d, o, pending, n, clearing);
        d->used.held = held;
    }
}

const struct op_driver op_make_room = {.command = EV_CMD_MAKE_ROOM,
                                       .begin = begin_plan,
                                       .decided = begin_plan,
                                       .ended = handle_plan_end,
                                       .next = decide_plan_steps};
