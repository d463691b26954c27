/*
 * placement/plan.c - all VMs that need a place in a round of decisions are placed together: first those that
 * are down, by priority, then by start order, then the largest first, each where it is best (preferred owner,
 * where it was, its rating, lowest id). VMs that rules keep together are one unit; one that has ended goes
 * without the others if need be (L1). A unit that fits nowhere makes those placed before it in this round
 * move aside, within bounds: chains of up to CHAIN_MAX, each unit one step further; and where the round has
 * at most EXACT_UNITS units, every assignment of them. So who stays without a place is the last in that
 * order; and before a VM stays down, moves that have not begun give way.
 */
#include "core/guest/guest.h"
#include "core/load/load.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/placement/rating.h"
#include "core/room/room.h"
#include "core/vm/processor.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CHAIN_MAX   3
#define EXACT_UNITS 12
#define STEPS_UNIT  30000u  /* tries of a unit on a node, to make room for one unit: about 2 ms */
#define STEPS_ROUND 100000u /* and in one round */

/* Nodes where another VM is in the unit's way by a rule. */
static node_set in_its_way(const struct unit *u)
{
    node_set set = 0;

    for (unsigned i = 0; u->ruled && i < u->vms; i++) {
        set |= place_kept_apart(u->vm[i]);
    }
    return set;
}

static bool has_room(const struct decide *d, const struct unit *u, uint32_t node)
{
    uint64_t idle = node_idle_huge_mib(&d->s->node[node], d->used.huge_mib[node] + u->huge_mib);

    return d->used.mib[node] + d->used.held.mib[node] + u->mib + idle <= d->total.mib[node] &&
           (uint64_t)d->used.cpus[node] + d->used.held.cpus[node] + u->cpus <= d->total.cpus[node] &&
           place_within_vm_limit(d->s, d->used.vms[node] + d->used.held.vms[node] + u->vms);
}

static bool unit_fits(struct decide *d, const struct unit *u, uint32_t node)
{
    d->steps++;
    return (u->nodes & NODE_BIT(node)) != 0 && has_room(d, u, node) && (in_its_way(u) & NODE_BIT(node)) == 0;
}

void place_put_unit(struct decide *d, struct unit *u, uint32_t node)
{
    d->used.mib[node] += u->mib;
    d->used.huge_mib[node] += u->huge_mib;
    d->used.cpus[node] += u->cpus;
    d->used.vms[node] += u->vms;
    d->expected.cpu[node] += u->demand;
    d->expected.starts[node] += u->starts;
    u->choice.node = node;
    for (unsigned i = 0; i < u->vms; i++) {
        u->vm[i]->plan = node;
    }
}

void place_lift_unit(struct decide *d, struct unit *u)
{
    d->used.mib[u->choice.node] -= u->mib;
    d->used.huge_mib[u->choice.node] -= u->huge_mib;
    d->used.cpus[u->choice.node] -= u->cpus;
    d->used.vms[u->choice.node] -= u->vms;
    d->expected.cpu[u->choice.node] -= u->demand;
    d->expected.starts[u->choice.node] -= u->starts;
    u->choice.node = 0;
    for (unsigned i = 0; i < u->vms; i++) {
        u->vm[i]->plan = 0;
    }
}

/* Where those that rules keep it together with are, or are bound for; not those whose place is still open. */
static node_set with_the_others(const struct decide *d, struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = place_group(vm, group);
    node_set set = ~(node_set)0;

    for (unsigned i = 1; i < n; i++) {
        const struct op *o = state_op(d->s, group[i]->op);
        node_set bound = group[i]->unit == 0 || group[i]->plan != 0 ? place_bound_for(d->s, group[i]) : 0;

        bound = group[i]->unit == 0 && bound == 0 && (o == NULL || o->kind != OP_STOP) ? group[i]->reserved_on
                                                                                       : bound;
        set &= bound != 0 ? bound : ~(node_set)0;
    }
    return set;
}

static bool unit_choose(struct decide *d, struct unit *u)
{
    node_set fit = 0;
    uint32_t node;

    for (node_set left = u->nodes & ~in_its_way(u); left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        fit |= has_room(d, u, id) ? NODE_BIT(id) : 0;
    }
    if (fit == 0) {
        return false;
    }
    if (u->split && (fit & with_the_others(d, u->vm[0])) != 0) {
        fit &= with_the_others(d, u->vm[0]);
    }
    if (u->asked != 0 && (fit & NODE_BIT(u->asked)) != 0) {
        node = u->asked;
        u->choice.ground = GROUND_ASKED;
    } else {
        node = place_best(d, fit, u->preferred, u->vm[0], &u->choice.ground);
    }
    u->choice.node = node;
    place_note_figures(d, u->vm[0], fit, &u->choice);
    place_put_unit(d, u, node);
    return true;
}

/* Moves a unit that this round put on a node aside, and what it displaces, up to `depth` of them. */
static bool place_by_shifting_others(struct decide *d, struct unit *u, unsigned before, unsigned depth)
{
    for (node_set left = u->nodes; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        if (unit_fits(d, u, id)) {
            place_put_unit(d, u, id);
            return true;
        }
    }
    for (unsigned i = 0; i < before && depth > 0 && d->steps < d->steps_max; i++) {
        struct unit *v = &d->unit[i];
        uint32_t node = v->choice.node;

        if (v == u || v->locked || node == 0 || (u->nodes & NODE_BIT(node)) == 0) {
            continue;
        }
        place_lift_unit(d, v);
        if (unit_fits(d, u, node)) {
            place_put_unit(d, u, node);
            u->locked = true;
            if (place_by_shifting_others(d, v, before, depth - 1)) {
                v->choice.ground = GROUND_ASIDE;
                u->locked = false;
                return true;
            }
            u->locked = false;
            place_lift_unit(d, u);
        }
        place_put_unit(d, v, node);
    }
    return false;
}

/* Every assignment of the first n units of which `u` is the last; those without a place stay without. */
static bool assign_all(struct decide *d, unsigned at, unsigned n)
{
    struct unit *u = &d->unit[at];

    if (at == n) {
        return true;
    }
    if (u->left_out) {
        return assign_all(d, at + 1, n);
    }
    for (node_set left = u->nodes; left != 0 && d->steps < d->steps_max; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        if (unit_fits(d, u, id)) {
            place_put_unit(d, u, id);
            if (assign_all(d, at + 1, n)) {
                u->choice.ground = GROUND_ASIDE;
                return true;
            }
            place_lift_unit(d, u);
        }
    }
    return false;
}

static bool try_all(struct decide *d, unsigned n)
{
    uint32_t before[EXACT_UNITS];

    for (unsigned i = 0; i + 1 < n; i++) {
        before[i] = d->unit[i].choice.node;
        if (before[i] != 0) {
            place_lift_unit(d, &d->unit[i]);
        }
    }
    if (assign_all(d, 0, n)) {
        return true;
    }
    for (unsigned i = 0; i + 1 < n; i++) {
        if (before[i] != 0) {
            place_put_unit(d, &d->unit[i], before[i]);
        }
    }
    return false;
}

bool place_may_search(const struct decide *d)
{
    return d->steps < STEPS_ROUND;
}

static void look_back(struct decide *d, unsigned at)
{
    struct unit *u = &d->unit[at];

    u->left_out = true;
    if (!place_may_search(d) || u->nodes == 0) {
        return;
    }
    d->steps_max = d->steps + STEPS_UNIT;
    if (place_by_shifting_others(d, u, at, CHAIN_MAX)) {
        u->choice.ground = GROUND_ASIDE;
        u->left_out = false;
        return;
    }
    d->steps_max = d->steps + STEPS_UNIT;
    u->left_out = false;
    u->left_out = at >= EXACT_UNITS || !try_all(d, at + 1);
}

static int unit_cmp(const void *a, const void *b)
{
    const struct unit *x = a, *y = b;

    if (x->down != y->down) {
        return x->down ? -1 : 1;
    }
    if (x->priority != y->priority) {
        return x->priority > y->priority ? -1 : 1;
    }
    if (x->dependents_depth != y->dependents_depth) { /* no VM takes the place of one that it needs */
        return x->dependents_depth > y->dependents_depth ? -1 : 1;
    }
    if (x->mib != y->mib) {
        return x->mib > y->mib ? -1 : 1;
    }
    if (x->cpus != y->cpus) {
        return x->cpus > y->cpus ? -1 : 1;
    }
    return strcmp(x->vm[0]->name, y->vm[0]->name);
}

/* L1: it runs nowhere, or will not for long. What only moves can wait, and goes on where it is. */
static bool is_down(const struct decide *d, const struct vm *vm)
{
    const struct op *drain = vm->claims != 0 ? decide_node_op(d, vm->claim[0].node, OP_DRAIN) : NULL;

    return vm->claims == 0 || (drain != NULL && drain->phase != DRAIN_HOST_STAYS);
}

static int vm_cmp(const void *a, const void *b)
{
    const struct vm *x = *(struct vm *const *)a, *y = *(struct vm *const *)b;

    return order_priority(x) != order_priority(y) ? (order_priority(x) > order_priority(y) ? -1 : 1)
           : x->memory_mib != y->memory_mib       ? (x->memory_mib > y->memory_mib ? -1 : 1)
                                                  : strcmp(x->name, y->name);
}

static void unit_join(struct decide *d, struct unit *u, struct vm *vm)
{
    struct place p;

    (void)decide_needs_place(d, vm, &p);
    u->vm[u->vms++] = vm;
    u->priority = order_priority(vm) > u->priority ? order_priority(vm) : u->priority;
    u->mib += place_need_mib(d->s, vm);
    u->huge_mib += vm->reserved_huge_mib;
    u->cpus += vm->cpus;
    u->demand += load_vm_cpu_demand(d->w->loads, vm);
    u->starts += vm->claims == 0;
    u->nodes &= place_reachable(d, vm) & ~p.avoid & ~p.tried & (p.only != 0 ? p.only : ~(node_set)0);
    u->nodes &= p.alone ? ~(node_set)0 : vm_cpu_compatible_nodes(d->s, vm);
    u->preferred |= place_preferred(vm);
    u->asked = p.prefer != 0 ? p.prefer : u->asked;
    u->ruled |= vm->rules > 0;
    if (is_down(d, vm)) {
        u->down = true;
        u->dependents_depth = MAX(u->dependents_depth, vm->dependents_depth);
    }
}

static void unit_begin(struct unit *u, struct vm **member)
{
    memset(u, 0, sizeof *u);
    u->vm = member;
    u->nodes = ~(node_set)0;
}

/* What was reserved for it until now is free: it is placed anew. */
static void give_back(struct decide *d, const struct vm *vm)
{
    for (node_set left = vm->reserved_on & ~vm_claim_set(vm); left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        d->used.mib[id] -= vm->reserved_mib;
        d->used.huge_mib[id] -= vm->reserved_huge_mib;
        d->used.cpus[id] -= vm->reserved_cpus;
        d->used.vms[id]--;
        rating_count(d, vm, id, -1);
    }
}

/* Units out of d->placed, whose VMs have unit != 0. */
static void units_make(struct decide *d)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned at = 0;

    for (unsigned i = 0; i < d->placed_n; i++) {
        struct vm *vm = d->placed[i];
        struct unit *u;
        unsigned n;

        if (vm->unit != UNIT_NONE) {
            continue; /* with one before it */
        }
        u = &d->unit[d->units++];
        unit_begin(u, &d->member[at]);
        group[0] = vm;
        n = place_has_rule(vm, RULE_TOGETHER) ? place_group(vm, group) : 1;
        for (unsigned k = 0; k < n; k++) {
            if (group[k]->unit == UNIT_NONE) {
                group[k]->unit = d->units;
                unit_join(d, u, group[k]);
                give_back(d, group[k]);
            }
        }
        at += u->vms;
        if (n > 1) {
            u->together = true;
            u->nodes &= with_the_others(d, vm);
        }
    }
}

/* L1: those that rules keep together have no place as one, and none is about to come. Who may go alone is
 * placed by itself, the most important first, beside the others where that can be. */
static void unit_split(struct decide *d, unsigned at)
{
    const struct unit whole = d->unit[at];
    bool soon = false, alone = false;
    char why[TEXT_SIZE];
    struct place p;

    for (unsigned i = 0; i < whole.vms; i++) {
        (void)decide_needs_place(d, whole.vm[i], &p);
        alone = alone || place_may_go_alone(whole.vm[i]);
        place_say_none(d, whole.vm[i], &p, &soon, why);
    }
    if (!alone || soon) {
        return;
    }
    qsort(whole.vm, whole.vms, sizeof *whole.vm, vm_cmp);
    for (unsigned i = 0; i < whole.vms; i++) {
        struct vm *vm = whole.vm[i];
        struct unit *u = &d->unit[i == 0 ? at : d->units++];

        unit_begin(u, &whole.vm[i]);
        unit_join(d, u, vm);
        vm->unit = (uint32_t)(u - d->unit) + 1;
        u->split = place_may_go_alone(vm);
        u->nodes &= u->split ? ~(node_set)0 : with_the_others(d, vm);
        u->left_out = !unit_choose(d, u);
    }
}

/* ---- who has a place already, and gives way to what is down ---- */

/* The operation of a VM that gives up its place on *node to one of that priority: a start of the cluster's
 * own that waits for its turn, of a lower one; any move of the cluster's own that has not begun, for the VM
 * runs on where it is. Not where a rule ties it to others. NULL: it does not. */
static const struct op *gives_way(const struct decide *d, const struct vm *vm, uint32_t priority,
                                  uint32_t *node)
{
    const struct op *o = vm->op != 0 && vm->job == 0 && vm->unit == 0 ? state_op(d->s, vm->op) : NULL;
    bool start = o != NULL && vm->queued != 0 && o->recovery && order_priority(vm) < priority;
    bool move = o != NULL && op_row(o->kind)->moves && o->state == OPS_QUEUED && op_is_automatic(o) &&
                o->to != 0 && !is_down(d, vm) && !room_owns_op(d->s, o);

    if ((!start && !move) || place_has_rule(vm, RULE_TOGETHER)) {
        return NULL;
    }
    *node = o->to;
    return o;
}

/* What gives way on each node to a VM of each priority, so far. */
static void sum_ways(const struct decide *d, struct usage ways[PRIO_HIGH + 1])
{
    uint32_t node;

    memset(ways, 0, (PRIO_HIGH + 1) * sizeof *ways);
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        for (uint32_t p = PRIO_NONE; vm->op != 0 && p <= PRIO_HIGH; p++) {
            if (gives_way(d, vm, p, &node) != NULL) {
                ways[p].mib[node] += vm->reserved_mib;
                ways[p].huge_mib[node] += vm->reserved_huge_mib;
                ways[p].cpus[node] += vm->reserved_cpus;
            }
        }
    }
}

/* A rule keeps the VM apart from one of the unit's. */
static bool is_apart(const struct unit *u, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        for (unsigned k = 0; k < u->vms; k++) {
            for (unsigned r = 0; r < u->vm[k]->rules; r++) {
                if (u->vm[k]->rule[r] == vm->rule[i] && rule_separates(vm->rule[i], vm, u->vm[k])) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* Nodes where a VM that does not give way is in the unit's way by a rule. */
static node_set firmly_in_its_way(const struct decide *d, const struct unit *u)
{
    node_set set = 0;

    for (unsigned i = 0; i < u->vms; i++) {
        const struct vm *vm = u->vm[i];

        for (unsigned r = 0; r < vm->rules; r++) {
            for (unsigned k = 0; k < vm->rule[r]->vms; k++) {
                const struct vm *other = vm->rule[r]->vm[k];
                uint32_t node;

                set |= !rule_separates(vm->rule[r], vm, other) ? 0
                       : gives_way(d, other, u->priority, &node) != NULL
                           ? place_occupied(other) & ~NODE_BIT(node)
                           : place_occupied(other);
            }
        }
    }
    return set;
}

/* For whom others give way. */
static const struct vm *first_down(const struct decide *d, const struct unit *u)
{
    unsigned i = 0;

    while (i + 1 < u->vms && !is_down(d, u->vm[i])) {
        i++;
    }
    return u->vm[i];
}

/* Those that a rule keeps apart from it, then moves, then starts of the lowest priority: as many as are
 * needed. */
static void clear_way(struct decide *d, const struct unit *u, uint32_t node)
{
    const struct vm *down = first_down(d, u);

    for (uint32_t pass = 0; pass < 2 + u->priority; pass++) {
        for (unsigned i = 0; i < d->s->vms && (pass == 0 || !has_room(d, u, node)); i++) {
            struct vm *vm = d->s->vm[i];
            uint32_t its = 0;
            const struct op *o = vm->op != 0 ? gives_way(d, vm, u->priority, &its) : NULL;
            char why[TEXT_SIZE];

            if (o == NULL || its != node ||
                !(pass == 0   ? u->ruled && is_apart(u, vm)
                  : pass == 1 ? vm->queued == 0
                              : vm->queued != 0 && order_priority(vm) == pass - 2)) {
                continue;
            }
            text_format(
                why, sizeof why,
                vm->queued != 0 ? "VM '%s' has a higher priority and needs the capacity of the target node"
                : down->claims == 0
                    ? "the target node is needed to restart VM '%s', which is down and takes precedence"
                    : "the target node is needed for VM '%s', which must leave a host that is shutting down",
                vm->queued != 0 ? u->vm[0]->name : down->name);
            decide_op_end(d, o, OPS_CANCELLED, why);
            d->used.mib[node] -= vm->reserved_mib;
            d->used.huge_mib[node] -= vm->reserved_huge_mib;
            d->used.cpus[node] -= vm->reserved_cpus;
            d->used.vms[node]--;
            rating_count(d, vm, node, -1);
            vm->unit = UNIT_NONE;
            d->placed[d->placed_n++] = vm;
        }
    }
}

/* For the first n units, which are down. */
static bool make_way(struct decide *d, unsigned n)
{
    struct usage ways[PRIO_HIGH + 1];
    bool made = false, summed = false;

    for (unsigned i = 0; i < n; i++) {
        struct unit *u = &d->unit[i];
        node_set left = u->choice.node == 0 ? u->nodes & ~firmly_in_its_way(d, u) : 0;

        if (left != 0 && !summed) {
            sum_ways(d, ways);
            summed = true;
        }
        for (; left != 0 && u->choice.node == 0; left &= left - 1) {
            uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
            struct usage *w = &ways[u->priority];
            uint64_t idle =
                node_idle_huge_mib(&d->s->node[id], d->used.huge_mib[id] - w->huge_mib[id] + u->huge_mib);

            if (w->mib[id] > 0 && d->used.held.vms[id] == 0 &&
                d->used.mib[id] - w->mib[id] + u->mib + idle <= d->total.mib[id] &&
                (uint64_t)d->used.cpus[id] - w->cpus[id] + u->cpus <= d->total.cpus[id]) {
                clear_way(d, u, id);
                place_put_unit(d, u, id);
                sum_ways(d, ways);
                made = true;
            }
        }
    }
    return made;
}

/* ---- the whole round ---- */

/* With it those that rules keep together with it, if they need a place too. */
static void to_be_placed(struct decide *d, struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX] = {vm};
    unsigned n = place_has_rule(vm, RULE_TOGETHER) ? place_group(vm, group) : 1;
    struct place p;

    for (unsigned i = 0; i < n; i++) {
        if (i == 0 || (group[i]->unit == 0 && decide_needs_place(d, group[i], &p))) {
            group[i]->unit = UNIT_NONE;
            d->placed[d->placed_n++] = group[i];
        }
    }
}

/* L1: placing by load packs memory less tightly than spare.c has promised. So it is tried first, and used
 * only if every unit gets a place that could have one by itself. */
static bool rating_places_all(struct decide *d)
{
    bool all = true;

    for (unsigned i = 0; i < d->units; i++) {
        d->unit[i].left_out = !unit_choose(d, &d->unit[i]);
    }
    for (unsigned i = 0; i < d->units; i++) {
        if (!d->unit[i].left_out) {
            place_lift_unit(d, &d->unit[i]);
        }
    }
    for (unsigned i = 0; i < d->units; i++) {
        if (d->unit[i].left_out && all && unit_choose(d, &d->unit[i])) {
            place_lift_unit(d, &d->unit[i]);
            all = false;
        }
        d->unit[i].left_out = false;
    }
    return all;
}

bool place_whole_unit(struct decide *d, unsigned at)
{
    d->unit[at].left_out = false;
    if (!unit_choose(d, &d->unit[at])) {
        look_back(d, at);
    }
    return d->unit[at].choice.node != 0;
}

void place_unit(struct decide *d, unsigned at)
{
    if (!place_whole_unit(d, at) && d->unit[at].together) {
        unit_split(d, at);
    }
}

void place_sort_units(struct decide *d)
{
    qsort(d->unit, d->units, sizeof *d->unit, unit_cmp);
    for (unsigned i = 0; i < d->units; i++) {
        for (unsigned k = 0; k < d->unit[i].vms; k++) {
            d->unit[i].vm[k]->unit = i + 1;
        }
    }
}

/* Holds `before`, and what `needs` lists for this priority and above. */
static void hold_capacity(struct decide *d, const struct held_capacity *before,
                          const struct held_capacity needs[PRIO_HIGH + 1], uint32_t priority)
{
    d->used.held = *before;
    for (uint32_t p = priority; p <= PRIO_HIGH; p++) {
        for (node_set left = d->open; left != 0; left &= left - 1) {
            uint32_t id = node_set_first(left);

            d->used.held.mib[id] += needs[p].mib[id];
            d->used.held.cpus[id] += needs[p].cpus[id];
            d->used.held.vms[id] += needs[p].vms[id];
        }
    }
}

/* Defers a unit without a place if it fits on some nodes now, and returns those nodes. */
static node_set defer_if_it_fits_now(struct decide *d, struct unit *u)
{
    node_set fit = 0;

    for (node_set left = u->choice.node == 0 ? u->nodes : 0; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        fit |= unit_fits(d, u, id) ? NODE_BIT(id) : 0;
    }
    if (fit != 0) {
        u->deferred = true;
        u->nodes = 0;
    }
    return fit;
}

/* Adds what a deferred unit needs on each of `nodes`. With a rule, any other VM there might exclude it. */
static void await_capacity(const struct decide *d, const struct unit *u, node_set nodes,
                           struct held_capacity *awaited)
{
    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);

        awaited->mib[id] += u->ruled ? d->total.mib[id] : u->mib;
        awaited->cpus[id] += u->cpus;
        awaited->vms[id] += u->vms;
    }
}

/* Places the units that are down, which are the first ones, and returns their number. Adds the capacity
 * that deferred units are waiting for to `awaited`.
 *
 * Nodes that fail together are fenced one after the other. The VMs of the first must not take what the
 * forecast has promised to those of the next, so that capacity is held until fencing succeeds or fails. */
static unsigned place_down_units(struct decide *d, struct held_capacity *awaited)
{
    const struct held_capacity before = d->used.held;
    struct held_capacity needs[PRIO_HIGH + 1] = {0};
    const unsigned units = d->units;
    const bool holds = d->fencing != 0 && d->unit[0].down;
    unsigned down = 0;

    if (holds) {
        d->rc = place_forecast_needs(d, needs);
        hold_capacity(d, &before, needs, PRIO_NONE);
    }
    d->by_memory = units > 1 && !rating_places_all(d);
    for (; down < units && d->unit[down].down; down++) {
        if (holds) {
            hold_capacity(d, &before, needs, d->unit[down].priority);
        }
        place_unit(d, down);
    }
    d->used.held = before;
    for (unsigned i = 0; holds && i < d->units; i++) {
        if (d->unit[i].down) {
            await_capacity(d, &d->unit[i], defer_if_it_fits_now(d, &d->unit[i]), awaited);
        }
    }
    return down;
}

/* Places the units from `first` up to `end`. If one took awaited capacity, make_way() would cancel its
 * migration, so it is deferred too. */
static void place_running_units(struct decide *d, unsigned first, unsigned end,
                                const struct held_capacity *awaited)
{
    const struct held_capacity before = d->used.held;

    d->used.held = *awaited;
    for (unsigned i = first; i < end; i++) {
        place_unit(d, i);
    }
    d->used.held = before;
    for (unsigned i = first; d->fencing != 0 && i < end; i++) {
        (void)defer_if_it_fits_now(d, &d->unit[i]);
    }
}

bool place_plan(struct decide *d, struct vm *const *vm, unsigned n)
{
    unsigned first = d->placed_n, units, at;
    struct held_capacity awaited;
    struct place p;

    if (d->planned || d->rc != 0 || d->placed == NULL) {
        return false;
    }
    d->planned = true;
    for (unsigned i = 0; i < n; i++) {
        if (vm[i]->unit == 0 && !decide_stuck(d, vm[i]) && decide_needs_place(d, vm[i], &p)) {
            to_be_placed(d, vm[i]);
        }
    }
    if (d->placed_n == first) {
        return false;
    }
    d->member = malloc((d->placed_n - first) * sizeof(struct vm *));
    d->unit = malloc((d->placed_n - first) * sizeof *d->unit);
    if (d->member == NULL || d->unit == NULL) {
        d->rc = RC_NO_MEMORY;
        return false;
    }
    units_make(d);
    place_sort_units(d);
    units = d->units;
    awaited = d->used.held;
    at = place_down_units(d, &awaited);
    if (d->out != NULL && make_way(d, at)) {
        return true;
    }
    place_running_units(d, at, units, &awaited);
    return false;
}

void place_forget(struct decide *d)
{
    for (unsigned i = 0; i < d->placed_n; i++) {
        d->placed[i]->plan = d->placed[i]->unit = 0;
    }
    free(d->placed);
    free(d->member);
    free(d->unit);
    d->placed = NULL;
}
