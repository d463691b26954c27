/*
 * search.c - finds the migrations and shutdowns that make room for one waiting VM (L3).
 *
 * The search works on the nodes' usage after all steps so far. It tries each method on the nodes that lack
 * the least memory, takes the steps back, and repeats the cheapest attempt.
 */
#include "core/room/room.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/guest/guest.h"
#include "core/load/optimize.h"
#include "core/op/move_time.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/rolling/drill.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/vm/readiness.h"
#include "core/volume/lost_path.h"

#define SHUTDOWN_GUESS_MS 30000
#define MUCH_SLOWER_MS    120000 /* a plan that takes this much longer loses to one that displaces VMs */
#define NODES_COMPARED    8      /* for each method */
#define PAIRS_MAX         690 /* of the event: one for each step and waiting VM; a later plan takes the rest */
#define WORK_MAX          6000000 /* capacity checks in one round */

/* A VM that runs on a node where room might be made. */
struct resident {
    struct vm *vm;
    struct demand need;
    uint32_t priority;
    bool displaceable;
    bool taken; /* it has a step */
    /* Of a live migration, apart from capacity and `apart` rules; by decide.may_degrade. */
    bool has_targets[2];
    node_set targets[2];
};

struct room_search {
    struct decide *d;
    struct resident *resident; /* owned; by node, the largest first */
    unsigned first[NODES_MAX + 2];
    struct room_step *step;    /* owned */
    struct resident **leaving; /* owned; for each step, or NULL for ROOM_ARRIVE */
    unsigned steps, arrivals;
    struct demand change[NODES_MAX + 1];
    uint64_t migration_ms[NODES_MAX + 1];
    unsigned displaced[NODES_MAX + 1];
    node_set lost;
    uint32_t limit; /* no plan displaces a VM of this priority or above */
    unsigned work;
    bool has_barred_targets; /* some resident might get more targets with decide.may_degrade */
    struct unit failed;      /* the last one without rules for which no plan exists */
    /* Of the unit that is being placed. */
    const struct vm *serves;
    uint32_t below;
    unsigned mark; /* its first step */
};

/* ---- the residents ---- */

bool room_vm_can_be_displaced(const struct state *s, const struct vm *vm)
{
    if (vm->set.displace == 0 || vm->wanted != WANT_RUNNING || vm->op != 0 || vm->copy != NULL) {
        return false;
    }
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING || vm->condition != CONDITION_NORMAL) {
        return false; /* the guest could not shut down cleanly */
    }
    return !vm_might_exist_elsewhere(vm) && vm != drill_canary(s) &&
           !vm_holds_last_copy_of_image(s, vm, NULL) && /* D11 */
           vm_find_volume_lost_on_node(s, vm, vm->claim[0].node) == NULL;
}

static struct demand demand_of(const struct vm *vm)
{
    return (struct demand){(int64_t)vm->reserved_mib, (int64_t)vm->reserved_huge_mib, vm->reserved_cpus, 1};
}

static int compare_by_size(const void *a, const void *b)
{
    const struct resident *x = a, *y = b;

    if (x->need.mib != y->need.mib) {
        return x->need.mib > y->need.mib ? -1 : 1;
    }
    if (x->need.cpus != y->need.cpus) {
        return x->need.cpus > y->need.cpus ? -1 : 1;
    }
    return strcmp(x->vm->name, y->vm->name);
}

static bool could_start_again(const struct decide *d, const struct vm *vm)
{
    return vm->restarts <= vm->set.restart_limit && place_restart_nodes(d, vm) != 0;
}

static void list_residents(struct room_search *r, uint32_t node)
{
    const struct decide *d = r->d;
    unsigned count, end = r->first[node];
    struct vm *const *on = state_on(d->s, node, &count);

    for (unsigned i = 0; i < count && (d->open & NODE_BIT(node)) != 0; i++) {
        struct vm *vm = on[i];

        if (vm->claims == 1 && vm->claim[0].node == node && vm->op == 0 && vm->unit == 0) {
            bool displaceable = vm->set.priority < PRIO_HIGH && vm->ahead_of == NULL &&
                                room_vm_can_be_displaced(d->s, vm) && could_start_again(d, vm);

            r->resident[end++] = (struct resident){
                .vm = vm, .need = demand_of(vm), .priority = vm->set.priority, .displaceable = displaceable};
        }
    }
    qsort(&r->resident[r->first[node]], end - r->first[node], sizeof *r->resident, compare_by_size);
    r->first[node + 1] = end;
}

static node_set targets_of(struct room_search *r, struct resident *v)
{
    const struct decide *d = r->d;
    const struct vm *vm = v->vm;
    node_set *targets = &v->targets[d->may_degrade];

    if (!v->has_targets[d->may_degrade] && vm->tries == 0 && vm->condition == CONDITION_NORMAL &&
        optimize_may_rebalance_vm(d, vm)) {
        node_set reachable = place_reachable(d, vm);

        if (!r->has_barred_targets && reachable != d->open) { /* a barred node is not reachable */
            r->has_barred_targets = readiness_nodes_barred_from_move(d, vm) != 0;
        }
        *targets = reachable & vm_cpu_compatible_nodes(d->s, vm) & optimize_acceptable_targets_for_vm(d, vm) &
                   ~d->live_closed & ~d->unsteady & ~live_migration_unreachable_nodes(d, vm->claim[0].node) &
                   ~state_nodes_with_same_host_uuid(d->s, vm->claim[0].node) & ~vm_claim_set(vm);
    }
    v->has_targets[d->may_degrade] = true;
    if (*targets == 0 || vm->rules == 0) {
        return *targets & ~r->lost;
    }
    return *targets & ~r->lost & ~place_kept_apart(vm);
}

static bool guest_cluster_keeps_majority(const struct room_search *r, const struct vm *vm)
{
    const struct rule *guests = vm_guests_rule(vm);
    unsigned running = 0;

    for (unsigned i = 0; guests != NULL && i < guests->vms; i++) {
        const struct vm *other = guests->vm[i];

        running += other != vm && !other->is_to_be_displaced && other->wanted == WANT_RUNNING &&
                   other->claims != 0 && other->claim[0].obs == OBS_RUNNING &&
                   (vm_claim_set(other) & r->d->open & ~r->lost) != 0;
    }
    return guests == NULL || running > guests->vms / 2;
}

static bool may_displace(const struct room_search *r, const struct resident *v, uint32_t below)
{
    return v->displaceable && !v->taken && v->priority < below && guest_cluster_keeps_majority(r, v->vm);
}

/* ---- capacity ---- */

static struct demand sum(struct demand a, struct demand b, int sign)
{
    return (struct demand){a.mib + sign * b.mib, a.huge_mib + sign * b.huge_mib, a.cpus + sign * b.cpus,
                           a.vms + sign * b.vms};
}

/* Returns the node's free memory after this change of its present usage. It is negative if any kind of
 * capacity is short. */
static int64_t free_mib_after(struct room_search *r, uint32_t node, struct demand change)
{
    const struct decide *d = r->d;
    uint64_t huge_mib = d->used.huge_mib[node] + (uint64_t)change.huge_mib;
    int64_t mib = (int64_t)(d->total.mib[node] - d->used.mib[node]) - change.mib -
                  (int64_t)node_idle_huge_mib(&d->s->node[node], huge_mib);
    bool lacks_others = d->used.cpus[node] + change.cpus > d->total.cpus[node] ||
                        d->used.vms[node] + change.vms > NODE_VMS_MAX;

    r->work++;
    return lacks_others ? MIN(mib, -1) : mib;
}

/* The same after all steps, if a VM with this need comes (sign 1) or leaves (sign -1). */
static int64_t free_mib_with(struct room_search *r, uint32_t node, struct demand need, int sign)
{
    return free_mib_after(r, node, sum(r->change[node], need, sign));
}

/* An upper bound for the node's free memory after all steps, which is much quicker to compute. */
static int64_t gap_mib(const struct room_search *r, uint32_t node)
{
    return (int64_t)(r->d->total.mib[node] - r->d->used.mib[node]) - r->change[node].mib;
}

static bool is_overfull(struct room_search *r, uint32_t node)
{
    return free_mib_after(r, node, r->change[node]) < 0;
}

static struct demand displaceable_on(struct room_search *r, uint32_t node, uint32_t below)
{
    struct demand all = {0};

    for (unsigned i = r->first[node]; i < r->first[node + 1]; i++) {
        const struct resident *v = &r->resident[i];

        if (may_displace(r, v, below) && vm_guests_rule(v->vm) == NULL) {
            all = sum(all, v->need, 1);
        }
    }
    r->work += r->first[node + 1] - r->first[node];
    return all;
}

/* ---- steps ---- */

/* Counts step i (sign 1), or takes it back (sign -1). */
static void count_step(struct room_search *r, unsigned i, int sign)
{
    const struct room_step *step = &r->step[i];

    r->change[step->to] = sum(r->change[step->to], step->need, sign);
    step->vm->room_planned_on = sign > 0 ? step->to : 0;
    step->vm->is_to_be_displaced = sign > 0 && step->action == ROOM_DISPLACE;
    if (r->leaving[i] == NULL) {
        r->arrivals += (unsigned)sign;
    } else {
        r->leaving[i]->taken = sign > 0;
        r->change[step->from] = sum(r->change[step->from], step->need, -sign);
        r->migration_ms[step->from] += (uint64_t)(sign * (int64_t)step->migration_ms);
        r->displaced[step->from] += (unsigned)(step->action == ROOM_DISPLACE ? sign : 0);
    }
}

/* The resident migrates to node `to`, or is displaced if that is 0. */
static void add_departure(struct room_search *r, struct resident *v, uint32_t to)
{
    uint32_t from = v->vm->claim[0].node;

    r->step[r->steps] = (struct room_step){
        .action = ROOM_DISPLACE, .vm = v->vm, .serves = r->serves, .from = from, .to = to, .need = v->need};
    if (to != 0) {
        r->step[r->steps].action = ROOM_MIGRATE;
        r->step[r->steps].migration_ms = move_time_live_ms(r->d->s, v->vm, from, 0);
    }
    r->leaving[r->steps] = v;
    count_step(r, r->steps++, 1);
}

static void remove_step(struct room_search *r, unsigned i)
{
    count_step(r, i, -1);
    r->steps--;
    memmove(&r->step[i], &r->step[i + 1], (r->steps - i) * sizeof *r->step);
    memmove(&r->leaving[i], &r->leaving[i + 1], (r->steps - i) * sizeof(struct resident *));
}

static void remove_steps_from(struct room_search *r, unsigned first)
{
    while (r->steps > first) {
        remove_step(r, r->steps - 1);
    }
}

/* ---- the methods; each works on a node that is overfull with the waiting VM ---- */

/* Chooses the fullest node that fits, which keeps the larger gaps for larger VMs. */
static uint32_t choose_target(struct room_search *r, struct resident *v, node_set nodes)
{
    int64_t least = INT64_MAX;
    uint32_t best = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);
        int64_t mib;

        if (gap_mib(r, id) < v->need.mib) {
            r->work++;
            continue;
        }
        mib = free_mib_with(r, id, v->need, 1);
        if (mib >= 0 && mib < least) {
            least = mib;
            best = id;
        }
    }
    return best;
}

static bool migrate_if_possible(struct room_search *r, struct resident *v, int64_t largest_gap_mib)
{
    node_set nodes = !v->taken && v->need.mib <= largest_gap_mib ? targets_of(r, v) : 0;
    uint32_t to = nodes != 0 ? choose_target(r, v, nodes & place_preferred(v->vm)) : 0;

    r->work++;
    if (to == 0) {
        to = choose_target(r, v, nodes);
    }
    if (to != 0) {
        add_departure(r, v, to);
    }
    return to != 0;
}

/* An upper bound for the size of a VM that could migrate off the node. */
static int64_t largest_gap_mib(struct room_search *r, uint32_t except)
{
    const struct decide *d = r->d;
    int64_t most = 0;

    for (node_set left = d->open & ~r->lost & ~NODE_BIT(except); left != 0; left &= left - 1) {
        most = MAX(most, gap_mib(r, node_set_first(left)));
        r->work++;
    }
    return most;
}

/* Migrates the largest VMs, and finally the smallest one that suffices. */
static void migrate(struct room_search *r, uint32_t node)
{
    int64_t gap = largest_gap_mib(r, node);
    unsigned large = r->first[node], end = r->first[node + 1];

    for (; large < end && is_overfull(r, node); large++) {
        unsigned small = large;

        if (r->resident[large].need.mib > gap) {
            continue;
        }
        while (small < end && free_mib_with(r, node, r->resident[small].need, -1) >= 0) {
            small++;
        }
        while (small > large && !migrate_if_possible(r, &r->resident[small - 1], gap)) {
            small--;
        }
        if (is_overfull(r, node)) {
            (void)migrate_if_possible(r, &r->resident[large], gap);
        }
    }
}

/* Displaces the least important VMs, the largest first. */
static void displace(struct room_search *r, uint32_t node)
{
    for (uint32_t priority = PRIO_NONE; priority < r->below; priority++) {
        for (unsigned i = r->first[node]; i < r->first[node + 1] && is_overfull(r, node); i++) {
            if (may_displace(r, &r->resident[i], priority + 1)) {
                add_departure(r, &r->resident[i], 0);
            }
        }
    }
}

/* The other nodes' free capacity goes to the VMs that must not be displaced, and then to small important
 * ones. */
static void migrate_and_displace(struct room_search *r, uint32_t node)
{
    int64_t gap = largest_gap_mib(r, node);

    for (unsigned i = r->first[node]; i < r->first[node + 1] && is_overfull(r, node); i++) {
        if (!may_displace(r, &r->resident[i], r->below)) {
            (void)migrate_if_possible(r, &r->resident[i], gap);
        }
    }
    for (uint32_t priority = r->below; priority-- > PRIO_NONE;) {
        for (unsigned i = r->first[node + 1]; i-- > r->first[node] && is_overfull(r, node);) {
            if (r->resident[i].priority == priority) {
                (void)migrate_if_possible(r, &r->resident[i], gap);
            }
        }
    }
    displace(r, node);
}

/* Also displaces VMs on other nodes, so that VMs which must not be displaced can migrate there. */
static void displace_on_targets_too(struct room_search *r, uint32_t node)
{
    migrate_and_displace(r, node);
    for (unsigned i = r->first[node]; i < r->first[node + 1] && is_overfull(r, node); i++) {
        struct resident *v = &r->resident[i];
        node_set left = v->taken || r->work > WORK_MAX ? 0 : targets_of(r, v);

        for (; left != 0 && !v->taken; left &= left - 1) {
            uint32_t to = node_set_first(left);

            if (free_mib_with(r, to, sum(v->need, displaceable_on(r, to, r->below), -1), 1) >= 0) {
                add_departure(r, v, to);
                displace(r, to);
            }
        }
    }
}

/* ---- one waiting VM ---- */

typedef void method_fn(struct room_search *r, uint32_t node);

struct attempt {
    method_fn *method; /* NULL: no attempt has succeeded */
    uint32_t node, ms;
    unsigned displaced[PRIO_HIGH]; /* by priority */
    int64_t displaced_mib, migrated_mib;
};

static bool is_better(const struct attempt *a, const struct attempt *b)
{
    if (b->method == NULL) {
        return true;
    }
    if (llabs((int64_t)a->ms - b->ms) > MUCH_SLOWER_MS) {
        return a->ms < b->ms;
    }
    for (unsigned priority = PRIO_HIGH; priority-- > PRIO_NONE;) {
        if (a->displaced[priority] != b->displaced[priority]) {
            return a->displaced[priority] < b->displaced[priority];
        }
    }
    if (a->displaced_mib != b->displaced_mib) {
        return a->displaced_mib < b->displaced_mib;
    }
    return a->migrated_mib != b->migrated_mib ? a->migrated_mib < b->migrated_mib : a->ms < b->ms;
}

/* Only the final usage matters here, because a node's departures precede the waiting VM's arrival. */
static void remove_needless_steps(struct room_search *r, enum room_action action)
{
    for (unsigned i = r->steps; i-- > r->mark;) {
        if (r->step[i].action == action && free_mib_with(r, r->step[i].from, r->step[i].need, 1) >= 0) {
            remove_step(r, i);
        }
    }
}

/* Adds the departures that make room for `need` on the node. Returns whether they suffice. */
static bool run_method(struct room_search *r, method_fn *method, uint32_t node, struct demand need)
{
    bool fits;

    r->change[node] = sum(r->change[node], need, 1);
    method(r, node);
    fits = !is_overfull(r, node);
    if (fits) {
        remove_needless_steps(r, ROOM_DISPLACE);
        remove_needless_steps(r, ROOM_MIGRATE);
        remove_needless_steps(r, ROOM_DISPLACE); /* on the targets of those migrations */
    }
    r->change[node] = sum(r->change[node], need, -1);
    return fits;
}

static struct attempt rate_steps(const struct room_search *r, method_fn *method, uint32_t node)
{
    struct attempt a = {.method = method, .node = node, .ms = room_ready_ms(r->d, node)};

    for (unsigned i = r->mark; i < r->steps; i++) {
        if (r->step[i].action == ROOM_DISPLACE) {
            a.displaced[r->leaving[i]->priority]++;
            a.displaced_mib += r->step[i].need.mib;
        } else {
            a.migrated_mib += r->step[i].need.mib;
        }
    }
    return a;
}

struct candidates {
    uint32_t node[NODES_MAX];
    unsigned n;
};

/* Lists the nodes, beginning with the one that has the most free memory. */
static struct candidates rank_nodes(struct room_search *r, node_set nodes)
{
    struct candidates c = {.n = 0};
    int64_t mib[NODES_MAX + 1];

    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);
        unsigned at = c.n++;

        mib[id] = free_mib_after(r, id, r->change[id]);
        for (; at > 0 && mib[c.node[at - 1]] < mib[id]; at--) {
            c.node[at] = c.node[at - 1];
        }
        c.node[at] = id;
    }
    return c;
}

static void try_method(struct room_search *r, method_fn *method, const struct candidates *c,
                       struct demand need, struct attempt *best)
{
    unsigned found = 0;

    for (unsigned i = 0; i < c->n && found < NODES_COMPARED && r->work < WORK_MAX; i++) {
        if (run_method(r, method, c->node[i], need)) {
            struct attempt a = rate_steps(r, method, c->node[i]);

            if (is_better(&a, best)) {
                *best = a;
            }
            found++;
        }
        remove_steps_from(r, r->mark);
    }
}

static struct attempt find_best_attempt(struct room_search *r, node_set nodes, struct demand need)
{
    const struct candidates c = rank_nodes(r, nodes);
    struct attempt best = {.method = NULL};

    try_method(r, migrate, &c, need, &best);
    if (r->below == PRIO_NONE || (best.method != NULL && best.ms <= MUCH_SLOWER_MS)) {
        return best;
    }
    try_method(r, displace, &c, need, &best);
    try_method(r, migrate_and_displace, &c, need, &best);
    if (best.method == NULL) {
        try_method(r, displace_on_targets_too, &c, need, &best);
    }
    return best;
}

/* Returns the nodes that the rules allow. *preferred gets those of them that satisfy the soft rules too. */
static node_set allowed_nodes(const struct room_search *r, const struct unit *u, node_set *preferred)
{
    node_set nodes = u->room_nodes & ~r->lost, together = 0;

    for (unsigned i = 0; i < u->vms; i++) {
        nodes &= ~place_kept_apart(u->vm[i]);
    }
    for (node_set left = u->split ? nodes : 0; left != 0; left &= left - 1) {
        if (place_held_elsewhere(r->d->s, u->vm[0], node_set_first(left)) == NULL) {
            together |= NODE_BIT(node_set_first(left));
        }
    }
    *preferred = member_least_crowded_nodes(u->vm[0], avoid_if_possible(nodes, ~together));
    *preferred = avoid_if_possible(*preferred, ~u->preferred);
    return nodes;
}

/* Many VMs are alike, and a search that fails is the most expensive one. */
static bool is_as_hopeless(const struct unit *u, const struct unit *failed)
{
    return failed->vms != 0 && u->mib >= failed->mib && u->huge_mib == failed->huge_mib &&
           u->cpus >= failed->cpus && (u->room_nodes & ~failed->room_nodes) == 0 &&
           u->displaces_below <= failed->displaces_below;
}

static void add_arrivals(struct room_search *r, const struct unit *u, uint32_t node, struct demand need)
{
    for (unsigned i = 0; i < u->vms; i++) {
        struct vm *vm = u->vm[i];

        r->step[r->steps] = (struct room_step){.action = ROOM_ARRIVE,
                                               .vm = vm,
                                               .serves = r->serves,
                                               .from = vm->claims != 0 ? vm->claim[0].node : 0,
                                               .to = node,
                                               .need = u->vms == 1 ? need : demand_of(vm)};
        r->leaving[r->steps] = NULL;
        count_step(r, r->steps++, 1);
    }
}

bool room_search_place(struct decide *d, const struct unit *u)
{
    struct room_search *r = d->room;
    const struct demand need = {(int64_t)u->mib, (int64_t)u->huge_mib, u->cpus, u->vms};
    node_set preferred, nodes = allowed_nodes(r, u, &preferred);
    struct attempt best;

    if (is_as_hopeless(u, &r->failed) || r->steps + r->arrivals + 2 > PAIRS_MAX) {
        return false;
    }
    r->mark = r->steps;
    r->below = MIN(u->displaces_below, r->limit);
    r->serves = u->vm[0];
    for (unsigned i = 1; i < u->vms; i++) {
        if (order_applied_priority(d->s, u->vm[i]) > order_applied_priority(d->s, r->serves)) {
            r->serves = u->vm[i];
        }
    }
    best = find_best_attempt(r, preferred, need);
    if (preferred != nodes && (best.method == NULL || best.displaced_mib > 0)) {
        struct attempt other = find_best_attempt(r, nodes & ~preferred, need);

        if (other.method != NULL && is_better(&other, &best)) {
            best = other;
        }
    }
    if (best.method == NULL && u->down && r->has_barred_targets) { /* L1: better degraded than down */
        d->may_degrade = true;
        best = find_best_attempt(r, nodes, need);
    }
    if (best.method != NULL) {
        (void)run_method(r, best.method, best.node, need);
    }
    d->may_degrade = false;
    if (best.method == NULL) {
        r->failed = u->ruled ? r->failed : *u;
        return false;
    }
    add_arrivals(r, u, best.node, need);
    if (r->steps + r->arrivals > PAIRS_MAX) {
        remove_steps_from(r, r->mark);
    }
    return r->steps > r->mark;
}

/* ---- the whole plan ---- */

/* Whether each VM that comes to the node fits when its turn comes. */
static bool sequence_fits(struct room_search *r, uint32_t node)
{
    struct demand change = {0};

    r->work += r->steps;
    for (unsigned i = 0; i < r->steps; i++) {
        if (r->step[i].action == ROOM_DISPLACE && r->step[i].from == node) {
            change = sum(change, r->step[i].need, -1);
        }
    }
    for (const struct room_step *step = r->step; step < r->step + r->steps; step++) {
        if (step->action == ROOM_MIGRATE && step->from == node) {
            change = sum(change, step->need, -1);
        } else if (step->to == node) {
            change = sum(change, step->need, 1);
            if (free_mib_after(r, node, change) < 0) {
                return false;
            }
        }
    }
    return true;
}

/* Whether the plan still fits if step i frees only this much. */
static bool suffices(struct room_search *r, unsigned i, struct demand freed)
{
    struct room_step *step = &r->step[i];
    const struct demand before = step->need;
    bool fits = free_mib_with(r, step->from, sum(before, freed, -1), 1) >= 0;

    step->need = freed;
    fits = fits && sequence_fits(r, step->from);
    step->need = before;
    return fits;
}

static void displace_smaller_vm_instead(struct room_search *r, unsigned i)
{
    const struct resident *larger = r->leaving[i];

    for (struct resident *v = &r->resident[r->first[r->step[i].from + 1] - 1]; v->need.mib < larger->need.mib;
         v--) {
        if (may_displace(r, v, larger->priority + 1) && suffices(r, i, v->need)) {
            count_step(r, i, -1);
            r->leaving[i] = v;
            r->step[i].vm = v->vm;
            r->step[i].need = v->need;
            count_step(r, i, 1);
            return;
        }
    }
}

void room_search_improve(struct decide *d)
{
    struct room_search *r = d->room;

    for (uint32_t priority = PRIO_HIGH; priority-- > PRIO_NONE;) {
        for (unsigned i = r->steps; i-- > 0;) {
            if (r->step[i].action == ROOM_DISPLACE && r->leaving[i]->priority == priority &&
                suffices(r, i, (struct demand){0})) {
                remove_step(r, i);
            }
        }
    }
    for (unsigned i = 0; i < r->steps; i++) {
        if (r->step[i].action == ROOM_DISPLACE) {
            displace_smaller_vm_instead(r, i);
        }
    }
    r->failed.vms = 0;
}

const struct room_step *room_steps(const struct decide *d, unsigned *count)
{
    *count = d->room != NULL ? d->room->steps : 0;
    return d->room != NULL ? d->room->step : NULL;
}

uint32_t room_ready_ms(const struct decide *d, uint32_t node)
{
    uint64_t shutdown_ms = d->room->displaced[node] > 0 ? SHUTDOWN_GUESS_MS : 0;

    return (uint32_t)MIN(MAX(d->room->migration_ms[node], shutdown_ms), INT32_MAX);
}

struct demand room_displaceable(struct decide *d, uint32_t node)
{
    return displaceable_on(d->room, node, d->room->limit);
}

void room_search_reset(struct decide *d, node_set lost, enum priority displace_below)
{
    remove_steps_from(d->room, 0);
    d->room->lost = lost;
    d->room->limit = displace_below;
    d->room->failed.vms = 0;
}

bool room_search_begin(struct decide *d)
{
    const struct state *s = d->s;
    struct room_search *r = d->room;

    if (r != NULL) {
        return true;
    }
    r = d->room = calloc(1, sizeof *r);
    if (r != NULL) {
        r->resident = malloc((s->vms + 1) * sizeof *r->resident);
        r->step = malloc((s->vms + 1) * sizeof *r->step);
        r->leaving = malloc((s->vms + 1) * sizeof(struct resident *));
    }
    if (r == NULL || r->resident == NULL || r->step == NULL || r->leaving == NULL) {
        room_search_end(d);
        d->rc = RC_NO_MEMORY;
        return false;
    }
    r->d = d;
    r->limit = PRIO_HIGH;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        list_residents(r, id);
    }
    return true;
}

void room_search_end(struct decide *d)
{
    struct room_search *r = d->room;

    if (r != NULL) {
        remove_steps_from(r, 0);
        free(r->resident);
        free(r->step);
        free(r->leaving);
        free(r);
        d->room = NULL;
    }
}
