/*
 * room.h - makes room for VMs that fit on no node, by migrating other VMs or shutting them down (L3).
 *
 * search.c finds the steps for one waiting VM. plan.c does that for all VMs of a round of decisions, and
 * turns the steps into an event. op.c carries them out, as one OP_MAKE_ROOM at a time.
 *
 * Each VM stores its own step (struct vm_room). A step that brings a VM to a node *holds* that much capacity
 * there. A hold keeps other VMs off the node, but does not affect those that already have their place.
 */
#ifndef CLUSTERD_CORE_ROOM_ROOM_H
#define CLUSTERD_CORE_ROOM_ROOM_H

#include "core/op/op.h"

#define ROOM_PLANS_MAX 3 /* for one VM, until it runs or an operator starts it (L2) */

static inline enum optimize_mode room_mode(const struct state *s)
{
    return LEGACY_BELOW(s, 10) ? OPTIMIZE_OFF : (enum optimize_mode)s->opt.make_room;
}

/* L3: without an operator's approval, a plan displaces only VMs below this priority. */
static inline enum priority room_displaces_below(const struct state *s)
{
    return room_mode(s) == OPTIMIZE_AUTO ? PRIO_HIGH : PRIO_NONE;
}

/* Capacity that a VM needs, or a change of a node's usage. */
struct demand {
    int64_t mib, huge_mib, cpus, vms;
};

/* The steps for one waiting VM are adjacent, and its ROOM_ARRIVE comes last. Each step fits once all VMs are
 * displaced and the earlier migrations have finished. */
struct room_step {
    enum room_action action;
    struct vm *vm;
    const struct vm *serves; /* the waiting VM */
    uint32_t from, to;       /* 0: the VM is down, or is displaced */
    struct demand need;
    uint32_t migration_ms;
};

/* ---- search.c ---- */

/* Creates d->room, which decide_fini() frees. Returns false and sets d->rc if memory runs out. */
bool room_search_begin(struct decide *d);
void room_search_end(struct decide *d);
/* Discards all steps. Further plans assume that the nodes `lost` have failed, and displace only VMs below
 * this priority. */
void room_search_reset(struct decide *d, node_set lost, enum priority displace_below);
/* Adds the steps that put the unit on one of its room_nodes. Returns false if it finds none. */
bool room_search_place(struct decide *d, const struct unit *u);
/* Spares the VMs that later steps have made needless to displace, and displaces smaller ones if that does. */
void room_search_improve(struct decide *d);
/* Returns the steps, which are valid until the next search. d->room may be NULL. */
const struct room_step *room_steps(const struct decide *d, unsigned *count);
/* Estimates how long the steps take to clear the node. */
uint32_t room_ready_ms(const struct decide *d, uint32_t node);
/* Returns capacity that displacing VMs is certain to free on the node. */
struct demand room_displaceable(struct decide *d, uint32_t node);
/* The conditions for displacing a VM that depend on no other VM. */
bool room_vm_can_be_displaced(const struct state *s, const struct vm *vm);

/* ---- plan.c ---- */

/* Places d->unit[0] to d->unit[count - 1] again, with plans for those that fit nowhere, so that less
 * important units get only what is left. Changes nothing if no plan helps. d->room must exist. */
void room_place_units(struct decide *d, unsigned count);
/* Follows place_plan(). Plans for VMs that are down or that a drain cannot move. Displaces VMs only if
 * make_room is `auto` or `approved` is set. A VM with a plan has `room_planned_on` set, not `plan`. */
void room_plan_round(struct decide *d, bool approved);
/* Emits the beginning of the round's plan, unless a node is about to return or to be fenced. */
void room_decide_begin(struct decide *d);
/* Prepares `d` with the plan that `clusterctl make-room` would carry out. Call decide_fini() afterwards. */
void room_propose(struct decide *d, const struct state *s, const struct world *w);
/* Returns 0 or RC_NO_MEMORY. */
int room_fill_event(const struct decide *d, struct event *e);
/* Writes a text such as "migrating 2 VMs and shutting down 1 VM (test1) makes room for 1 VM (db1)". */
void room_describe_plan(const struct decide *d, char out[TEXT_SIZE]);
/* "displace", "migrate" or "start". */
const char *room_action_key(enum room_action action);

/* ---- op.c ---- */

const struct op *room_running_op(const struct state *s);
/* Whether the operation is a step of a plan. `o` may be NULL. */
bool room_owns_op(const struct state *s, const struct op *o);
/* Whether the VM is displaced, and waits for the end of the plan so that all such VMs are placed together. */
bool room_delays_return(const struct decide *d, const struct vm *vm);
/* A VM that was waiting when the plan began gets nothing on the plan's nodes but its own step, because other
 * steps count on what becomes free. Returns those nodes, or none for any other VM. */
node_set room_nodes_to_avoid(const struct decide *d, const struct vm *vm);
/* Whether a host's shutdown or an update has stopped the VM, and that host is expected back. Only an operator
 * can then displace other VMs for it (L3). */
bool room_vm_awaits_its_host(const struct state *s, const struct vm *vm);
/* List and apply the timer DL_REBOOT, which limits that wait. */
void room_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_host_reboot_timeout(struct apply *a);
/* Adds to `why`, the reason why a VM is down, that the VM was displaced or why no plan serves it. */
void room_explain_down_vm(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* Adds to `why`, the reason why an operator's start has found no node, that a plan might still start the VM.
 */
void room_explain_failed_start(const struct decide *d, const struct vm *vm, const struct op *o,
                               char why[TEXT_SIZE]);
/* These three must be called for EV_OP_BEGIN, and for every operation of a VM that finishes. */
int room_check_op_begin(struct apply *a, const struct vm *vm, const struct op *parent);
void room_handle_op_begin(struct apply *a, struct vm *vm, struct op *o);
void room_handle_op_end(struct apply *a, struct vm *vm, const struct op *o);
int apply_room_released(struct apply *a);

#endif
