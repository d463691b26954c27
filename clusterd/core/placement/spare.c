/*
 * spare.c - computes the failover capacity: how many nodes may fail while all VMs still fit on the others.
 * The same simulation forecasts the restart of each VM.
 *
 * The failure of each node, and in small clusters of each set of nodes, is simulated. The VMs are placed
 * as in a recovery: by priority, start order and size, each on the best node that its rules, its volumes and
 * the free capacity allow. If one does not fit after a single loss, the recovery's own search reassigns the
 * others. A real recovery differs in two ways:
 * VMs in a 'together' rule are placed as one, and a VM that is already down may displace others.
 * Load is ignored here; a recovery also ignores it if a VM would otherwise stay down (rating_places_all()
 * in plan.c).
 *
 * Large clusters have too many sets, so a conservative bound is used instead: a VM can fail to fit only
 * once no node has as much free capacity as the largest VM needs. The bound ignores rules and volumes.
 */
#include "core/op/op.h"
#include "core/node/zone.h"
#include "core/placement/impl.h"
#include "core/room/room.h"
#include "core/vm/last_run.h"

#include <stdlib.h>
#include <string.h>

#define WORK_MAX  200000 /* limit for simulating all losses of n nodes, in VMs examined: about 1 ms */
#define SET_COST  64     /* fixed cost of simulating one set of lost nodes, in WORK_MAX's unit */
#define DOWN_COST 16     /* cost of a VM that is already down, which every simulation must place */

/* A VM that would have to restart elsewhere. Its frequently read values are cached here, because thousands
 * of struct vm are scattered in memory. */
struct failover_item {
    struct vm *vm;
    uint64_t mib, huge_mib;
    uint32_t cpus, priority, depth;
    unsigned at;       /* the VM's position in name order, to break ties in sorting */
    bool ruled;        /* a placement rule names the VM; if none does, `vm` need not be read */
    node_set nodes;    /* nodes that could take the VM */
    uint32_t on;       /* the node that the VM is on, or 0 if the VM is already down */
    uint32_t to;       /* its node in the current simulation, or 0 */
    node_set reserved; /* the target of its migration, where its capacity is counted already */
    unsigned volume;   /* its exclusive volume's position in the state, from 1; 0 if it has none */
    unsigned next;     /* index of the next item on the same node; spare_search.items if none */
};

/* Data for the conservative estimate that replaces the simulation in large clusters. `takes` is how much
 * each node is certain to accept before any VM fails to fit. `needs` is what the node's own VMs need. Both
 * are in MiB, with a vCPU counted as vcpu_mib. */
struct bound {
    uint64_t takes[NODES_MAX + 1], needs[NODES_MAX + 1], vcpu_mib;
};

struct spare_search {
    struct decide d;
    struct failover_item *item;    /* owned; in placement order */
    unsigned items, down;          /* down: how many of the items are already down */
    unsigned first[NODES_MAX + 1]; /* by node: index of its first item; [0]: VMs that are down */
    node_set alive, lost;          /* alive: nodes whose loss is simulated; lost: nodes already lost */
    struct bound bound;            /* computed on first use */
    bool bounded;
    struct failover_item **moved; /* owned; the items of the current simulation, in placement order */
    unsigned moves;
    node_set *mounted_on; /* owned; by failover_item.volume: the nodes that remain for that volume's VMs */
    struct unit *unit;    /* owned; for reassign_vms() */
    struct spare *out;
    bool makes_room;              /* VMs that do not fit get a plan, … */
    enum priority displace_below; /* … which may displace such VMs */
};

static int compare_by_placement_order(const void *a, const void *b)
{
    const struct failover_item *x = a, *y = b;

    return x->priority != y->priority ? (x->priority > y->priority ? -1 : 1)
           : x->depth != y->depth     ? (x->depth > y->depth ? -1 : 1)
           : x->mib != y->mib         ? (x->mib > y->mib ? -1 : 1)
           : x->cpus != y->cpus       ? (x->cpus > y->cpus ? -1 : 1)
                                      : (x->at > y->at) - (x->at < y->at);
}

/* Returns the node's free memory after adding the VM, or -1 if the VM does not fit. */
static int64_t free_mib_after_placing_vm(const struct decide *d, const struct failover_item *it,
                                         uint32_t node)
{
    const struct node *n = &d->s->node[node];
    uint64_t idle = n->hugepages_mib != 0 ? node_idle_huge_mib(n, d->used.huge_mib[node] + it->huge_mib) : 0;
    uint64_t mib = d->used.mib[node] + it->mib + idle;

    return mib <= d->total.mib[node] && (uint64_t)d->used.cpus[node] + it->cpus <= d->total.cpus[node]
               ? (int64_t)(d->total.mib[node] - mib)
               : -1;
}

/* Places the VM on the best node that is not in `lost`, and returns that node, or 0. */
static uint32_t place_vm_on_surviving_node(struct decide *d, const struct failover_item *it, node_set lost)
{
    enum place_ground ground;
    int64_t most = -1;
    node_set apart = it->ruled ? place_kept_apart(it->vm) : 0,
             preferred = it->ruled ? place_preferred(it->vm) : 0;
    node_set fit = 0;
    uint32_t node = 0;

    for (node_set left = it->nodes & ~lost & ~apart; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
        int64_t mib = free_mib_after_placing_vm(d, it, id);

        fit |= mib >= 0 ? NODE_BIT(id) : 0;
        node = mib > most ? id : node;
        most = mib > most ? mib : most;
    }
    if (fit == 0) {
        return 0;
    }
    if ((fit & preferred) != 0 || it->on == 0) {
        node = place_best(d, fit, preferred, it->vm, &ground);
    }
    d->used.mib[node] += it->mib;
    d->used.huge_mib[node] += it->huge_mib;
    d->used.cpus[node] += it->cpus;
    if (it->ruled) {
        it->vm->plan = node;
    }
    return node;
}

/* Returns the next VM to place, from n linked lists of items that are each in placement order. list[i] is
 * the index of the head of list i, and is advanced. Returns NULL when all lists are empty. */
static struct failover_item *take_next_vm_to_place(const struct spare_search *r, unsigned *list_heads,
                                                   unsigned n)
{
    unsigned *least = list_heads;
    struct failover_item *it;

    for (unsigned i = 1; i < n; i++) {
        least = list_heads[i] < *least ? &list_heads[i] : least;
    }
    it = *least < r->items ? &r->item[*least] : NULL;
    *least = it != NULL ? it->next : *least;
    return it;
}

static void undo_placement(struct spare_search *r, const struct usage *before)
{
    for (unsigned i = 0; i < r->moves; i++) {
        if (r->moved[i]->ruled) {
            r->moved[i]->vm->plan = 0;
        }
    }
    if (r->d.room != NULL) {
        room_search_reset(&r->d, 0, PRIO_NONE);
    }
    r->d.used = *before;
}

/* Places the VMs with the search of a real recovery, which is slower but finds tighter packings. */
static void reassign_vms(struct spare_search *r, node_set lost)
{
    r->d.unit = r->unit;
    for (unsigned i = 0; i < r->moves; i++) {
        struct failover_item *it = r->moved[i];
        bool has_place = (it->reserved & ~lost) != 0;

        r->unit[i] = (struct unit){.vm = &it->vm,
                                   .vms = 1,
                                   .cpus = it->cpus,
                                   .mib = it->mib,
                                   .huge_mib = it->huge_mib,
                                   .nodes = has_place ? 0 : it->nodes & ~lost & r->mounted_on[it->volume],
                                   .preferred = place_preferred(it->vm),
                                   .ruled = it->ruled,
                                   .displaces_below = order_applied_priority(r->d.s, it->vm)};
        r->unit[i].room_nodes = r->unit[i].nodes;
        place_unit(&r->d, i);
    }
    if (r->makes_room && room_search_begin(&r->d)) {
        room_search_reset(&r->d, lost, r->displace_below);
        room_place_units(&r->d, r->moves);
    }
    for (unsigned i = 0; i < r->moves; i++) {
        struct failover_item *it = r->moved[i];

        if (r->unit[i].nodes != 0) {
            it->to = it->vm->room_planned_on != 0 ? it->vm->room_planned_on : r->unit[i].choice.node;
        }
        it->vm->plan = it->ruled ? it->to : 0;
    }
    r->d.unit = NULL;
}

/* Fills r->moved with the VMs that need a node after the loss, and places them. */
static void place_vms_of_lost_nodes(struct spare_search *r, node_set failing, const struct usage *before)
{
    const node_set lost = failing | r->lost;
    unsigned list[NODES_MAX + 1] = {r->first[0]}, lists = 1;
    struct failover_item *it;
    bool lacks_capacity = false;

    for (node_set left = lost; left != 0; left &= left - 1) {
        list[lists++] = r->first[node_set_first(left)];
    }
    memset(r->mounted_on, 0xff, (r->d.s->volumes + 1) * sizeof *r->mounted_on);
    for (r->moves = 0; (it = take_next_vm_to_place(r, list, lists)) != NULL; r->moved[r->moves++] = it) {
        it->to = node_set_first(it->reserved & ~lost);
        if (it->to == 0) {
            it->to = place_vm_on_surviving_node(&r->d, it, lost | ~r->mounted_on[it->volume]);
        }
        if (it->to != 0 && it->volume != 0) {
            r->mounted_on[it->volume] = NODE_BIT(it->to); /* D5 */
        }
        lacks_capacity |= it->to == 0 && it->on != 0 && (it->nodes & ~lost) != 0;
    }
    if (lacks_capacity &&
        (r->makes_room || (__builtin_popcountll(failing) == 1 && place_may_search(&r->d)))) {
        undo_placement(r, before);
        reassign_vms(r, lost);
    }
}

/* Simulates the loss of these nodes, and returns how many VMs do not fit. Keeps the worst case in r->out. */
static unsigned simulate_loss_of_nodes(struct spare_search *r, node_set lost)
{
    const struct usage before = r->d.used;
    struct spare now = {.lost = lost};

    place_vms_of_lost_nodes(r, lost, &before);
    for (unsigned i = 0; i < r->moves; i++) {
        if (r->moved[i]->to == 0 && r->moved[i]->on != 0) {
            if (now.without < SPARE_NAMED) {
                now.vm[now.without] = r->moved[i]->vm;
            }
            now.without++;
        }
    }
    undo_placement(r, &before);
    if (now.without > r->out->without) {
        now.nodes = r->out->nodes;
        *r->out = now;
    }
    return now.without;
}

/* Simulates the loss of `already_chosen` plus every subset of n nodes from `candidates`. */
static void simulate_all_losses(struct spare_search *r, node_set candidates, unsigned more_losses,
                                node_set already_chosen)
{
    if (more_losses == 0) {
        (void)simulate_loss_of_nodes(r, already_chosen);
        return;
    }
    for (; (unsigned)__builtin_popcountll(candidates) >= more_losses; candidates &= candidates - 1) {
        simulate_all_losses(r, candidates & (candidates - 1), more_losses - 1,
                            already_chosen | (candidates & -candidates));
    }
}

static bool too_many_node_sets_to_simulate(const struct spare_search *r, unsigned lost_count)
{
    unsigned nodes = (unsigned)__builtin_popcountll(r->alive);
    uint64_t sets = 1;

    for (unsigned i = 0; i < lost_count && sets <= WORK_MAX; i++) {
        sets = sets * (nodes - i) / (i + 1);
    }
    return lost_count == 1 ? sets * DOWN_COST * r->down > WORK_MAX
                           : sets * (SET_COST + r->items + DOWN_COST * r->down) > WORK_MAX;
}

static void release_displaceable_capacity(struct spare_search *r)
{
    if (!r->makes_room || !room_search_begin(&r->d)) {
        return;
    }
    room_search_reset(&r->d, 0, r->displace_below);
    for (node_set left = r->d.open; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);
        struct demand freed = room_displaceable(&r->d, id);

        r->d.used.mib[id] -= (uint64_t)freed.mib;
        r->d.used.huge_mib[id] -= (uint64_t)freed.huge_mib;
        r->d.used.cpus[id] -= (uint32_t)freed.cpus;
    }
}

static void compute_conservative_capacity_estimate(struct spare_search *r)
{
    struct decide *d = &r->d;
    const struct usage before = d->used;
    struct bound *b = &r->bound;
    uint64_t mib = 0;
    uint32_t cpus = 0;

    r->bounded = true;
    memset(b, 0, sizeof *b);
    release_displaceable_capacity(r);
    for (unsigned i = 0; i < r->items; i++) {
        mib = r->item[i].mib > mib ? r->item[i].mib : mib;
        cpus = r->item[i].cpus > cpus ? r->item[i].cpus : cpus;
    }
    for (node_set left = d->open; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
        uint64_t vcpus = d->total.cpus[id] > d->used.cpus[id] ? d->total.cpus[id] - d->used.cpus[id] : 0;
        uint64_t unusable = mib + node_idle_huge_mib(&d->s->node[id], d->used.huge_mib[id]);

        if (place_free_mib(d, id) > unusable && vcpus > cpus) {
            uint64_t share = (place_free_mib(d, id) - unusable) / (vcpus - cpus) + 1;

            b->takes[id] = place_free_mib(d, id) - unusable;
            b->vcpu_mib = d->total.cpus[id] != UINT32_MAX && share > b->vcpu_mib ? share : b->vcpu_mib;
        }
    }
    for (unsigned i = 0; i < r->items; i++) {
        b->needs[r->item[i].on] += r->item[i].mib + r->item[i].cpus * b->vcpu_mib;
    }
    d->used = before;
}

/* Whether the conservative estimate (struct bound) shows that all VMs still fit after the loss of any
 * `lost_count` nodes. *costliest_nodes receives the nodes whose loss costs the most capacity. */
static bool estimate_guarantees_capacity(struct spare_search *r, unsigned lost_count,
                                         node_set *costliest_nodes)
{
    const struct bound *b = &r->bound;
    uint64_t takes = 0, needs;

    if (!r->bounded) {
        compute_conservative_capacity_estimate(r);
    }
    needs = b->needs[0];
    *costliest_nodes = 0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        takes += b->takes[id];
        needs += (r->lost & NODE_BIT(id)) != 0 ? b->needs[id] : 0;
    }
    for (; lost_count > 0; lost_count--) {
        uint32_t most = 0;

        for (node_set left = r->alive & ~*costliest_nodes; left != 0; left &= left - 1) {
            uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

            most = most == 0 || b->needs[id] + b->takes[id] > b->needs[most] + b->takes[most] ? id : most;
        }
        *costliest_nodes |= NODE_BIT(most);
        needs += b->needs[most] + b->takes[most];
    }
    return needs <= takes;
}

static bool tolerates_n_node_losses(struct spare_search *r, unsigned n)
{
    node_set worst;

    if (!too_many_node_sets_to_simulate(r, n)) {
        simulate_all_losses(r, r->alive, n, 0);
        return r->out->without == 0;
    }
    for (unsigned i = 0; i < r->items && n == 1; i++) { /* the estimate knows only capacity */
        const struct failover_item *it = &r->item[i];

        if (it->on != 0 && (it->nodes & ~NODE_BIT(it->on)) == 0) {
            return simulate_loss_of_nodes(r, NODE_BIT(it->on)) == 0;
        }
    }
    if (estimate_guarantees_capacity(r, n, &worst)) {
        return true;
    }
    (void)simulate_loss_of_nodes(r, worst); /* only to list the VMs that would not fit */
    return false;
}

/* Returns the node where the VM runs, is queued to start, or gets room from a plan; or 0. */
static uint32_t vm_current_node(const struct state *s, const struct vm *vm)
{
    uint32_t where = vm_where(s, vm);

    if (vm->claims == 0) {
        return vm->queued != 0 ? vm->queued : vm->held_on;
    }
    return where != 0 ? where : vm->claim[0].node;
}

static struct failover_item describe_vm_for_simulation(const struct spare_search *r, struct vm *vm,
                                                       uint32_t node)
{
    return (struct failover_item){.vm = vm,
                                  .mib = place_need_mib(r->d.s, vm),
                                  .huge_mib = vm->reserved_huge_mib,
                                  .cpus = vm->cpus,
                                  .priority = order_priority(vm),
                                  .depth = vm->dependents_depth,
                                  .at = r->items,
                                  .ruled = vm->rules > 0,
                                  .on = node};
}

static unsigned exclusive_volume_position(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (volume_is_exclusive(s->volume[i]) && vm_uses_volume(vm, s->volume[i])) {
            return i + 1;
        }
    }
    return 0;
}

static void add_vm_to_simulation(struct spare_search *r, struct vm *vm, uint32_t node)
{
    struct failover_item it = describe_vm_for_simulation(r, vm, node);
    const struct vm_next *pending = vm->claims != 0 ? vm_restart_definition(vm) : NULL;

    if (pending != NULL) {
        it.mib = pending->memory_mib + r->d.s->opt.vm_overhead_mib;
        it.cpus = pending->cpus;
    }
    r->d.forecasts_loss = node != 0;
    if (node == 0) {
        it.nodes = place_reachable(&r->d, vm);
    } else {
        it.nodes = place_restart_nodes(&r->d, vm);
        it.volume = exclusive_volume_position(r->d.s, vm);
        it.reserved = node == vm_current_node(r->d.s, vm) ? vm->reserved_on & it.nodes : 0;
    }
    r->d.forecasts_loss = false;
    if (node != 0 || it.nodes != 0) {
        r->item[r->items++] = it;
        r->down += node == 0;
    }
}

/* Places the VM that the caller wants to start or migrate, before any failure is simulated. Returns false
 * if it does not fit. */
static bool place_requested_vm(struct spare_search *r, struct vm *vm, uint32_t to)
{
    struct failover_item it = describe_vm_for_simulation(r, vm, 0);
    uint32_t node;

    for (node_set left = vm_claim_set(vm) & vm->reserved_on; left != 0;
         left &= left - 1) { /* a migration frees its capacity on the source node */
        r->d.used.mib[node_set_first(left)] -= vm->reserved_mib;
        r->d.used.huge_mib[node_set_first(left)] -= vm->reserved_huge_mib;
        r->d.used.cpus[node_set_first(left)] -= vm->reserved_cpus;
    }
    it.nodes = place_reachable(&r->d, vm) & (to != 0 ? NODE_BIT(to) : ~(node_set)0);
    node = place_vm_on_surviving_node(&r->d, &it, 0);
    vm->plan = 0;
    if (vm->set.priority != PRIO_NONE) {
        add_vm_to_simulation(r, vm, node);
    }
    return node != 0;
}

static void link_items_by_node(struct spare_search *r)
{
    for (uint32_t id = 0; id <= NODES_MAX; id++) {
        r->first[id] = r->items;
    }
    for (unsigned i = r->items; i-- > 0;) {
        r->item[i].next = r->first[r->item[i].on];
        r->first[r->item[i].on] = i;
    }
}

static void sort_items_by_node(struct spare_search *r)
{
    qsort(r->item, r->items, sizeof *r->item, compare_by_placement_order);
    link_items_by_node(r);
}

static void count_tolerated_node_losses(struct spare_search *r, unsigned stop_at_count)
{
    unsigned nodes = (unsigned)__builtin_popcountll(r->alive);

    while (r->items > 0 && r->out->nodes + 1 < nodes &&
           (stop_at_count == 0 || r->out->nodes < stop_at_count) &&
           tolerates_n_node_losses(r, r->out->nodes + 1)) {
        r->out->nodes++;
    }
    r->out->vms = r->items;
}

/* Repeats the count without the least important VMs, which are the last items, until none is left. */
static void count_by_priority(struct spare_search *r)
{
    struct spare *all = r->out, part = {.nodes = all->nodes};

    r->out = &part;
    r->makes_room = room_mode(r->d.s) != OPTIMIZE_OFF;
    while (r->items > 0) {
        uint32_t priority = r->item[r->items - 1].priority;

        part = (struct spare){.nodes = part.nodes};
        r->displace_below = (enum priority)priority;
        r->bounded = false;
        link_items_by_node(r);
        count_tolerated_node_losses(r, 0);
        all->nodes_by_priority[priority] = part.nodes;
        all->priorities |= 1U << priority;
        for (; r->items > 0 && r->item[r->items - 1].priority == priority; r->items--) {
            r->down -= r->item[r->items - 1].on == 0;
        }
    }
    r->out = all;
}

static void simulate_zone_losses(struct spare_search *r)
{
    node_set short_zones = 0;

    EACH_ZONE(r->d.s, zone)
    {
        node_set nodes = zone_nodes(r->d.s, zone);

        if ((nodes & r->alive) != 0 && simulate_loss_of_nodes(r, nodes & r->alive) > 0) {
            short_zones |= nodes;
        }
    }
    r->out->short_zones = short_zones;
    r->out->vms = r->items;
}

static void simulate_joint_loss(struct spare_search *r, node_set failing)
{
    const struct usage before = r->d.used;

    place_vms_of_lost_nodes(r, failing, &before);
    for (unsigned i = 0; i < r->moves; i++) {
        const struct failover_item *it = r->moved[i];

        if (it->on != 0 && (failing & NODE_BIT(it->on)) != 0) { /* K11: not those of other lost nodes */
            r->out->vms++;
            r->out->without += it->to == 0;
        }
    }
    undo_placement(r, &before);
}

static void simulate_case(struct spare_search *r, const struct spare_case *what)
{
    sort_items_by_node(r);
    if (what->by_zone) {
        simulate_zone_losses(r);
    } else if (what->failing != 0) {
        simulate_joint_loss(r, what->failing);
    } else {
        count_tolerated_node_losses(r, what->enough);
    }
}

int core_spare(const struct state *s, const struct world *w, const struct vm *more, uint32_t to,
               struct spare *out)
{
    return core_spare_if(s, w, &(struct spare_case){.vm = more, .to = to}, out);
}

static void search_fini(struct spare_search *r)
{
    decide_fini(&r->d);
    free(r->item);
    free(r->moved);
    free(r->mounted_on);
    free(r->unit);
}

/* What a plan has freed is not available to the VMs of a lost node. */
static void count_held_capacity_as_used(struct usage *u)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        u->mib[id] += u->held.mib[id];
        u->cpus[id] += u->held.cpus[id];
        u->vms[id] += u->held.vms[id];
    }
    memset(&u->held, 0, sizeof u->held);
}

/* Collects the nodes, and all VMs but what->vm. Returns 0 or RC_NO_MEMORY; call search_fini() in both cases.
 */
static int search_init(struct spare_search *r, const struct state *s, const struct world *w,
                       const struct spare_case *what)
{
    decide_init(&r->d, s, w, NULL);
    count_held_capacity_as_used(&r->d.used);
    r->d.by_memory = true;
    r->d.open &= ~what->without;
    r->item = malloc((s->vms + 1) * sizeof *r->item);
    r->moved = malloc((s->vms + 1) * sizeof(struct failover_item *));
    r->mounted_on = malloc((s->volumes + 1) * sizeof *r->mounted_on);
    r->unit = malloc((s->vms + 1) * sizeof *r->unit);
    if (r->item == NULL || r->moved == NULL || r->mounted_on == NULL || r->unit == NULL || r->d.rc != 0) {
        return RC_NO_MEMORY;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];
        bool lost = n->id != 0 && (n->state == NODE_UNCLEAN || node_may_come(s, n) ||
                                   (what->without & NODE_BIT(id)) != 0 || n->sleep.state == SLEEP_EMPTYING);

        r->alive |= n->id != 0 && n->state != NODE_OFFLINE && !lost ? NODE_BIT(id) : 0;
        r->lost |= lost ? NODE_BIT(id) : 0;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i] != what->vm && vm_comes_back(s->vm[i])) {
            add_vm_to_simulation(r, s->vm[i], vm_current_node(s, s->vm[i]));
        }
    }
    return 0;
}

int core_spare_if(const struct state *s, const struct world *w, const struct spare_case *what,
                  struct spare *out)
{
    struct spare_search r = {.out = out};
    int rc = search_init(&r, s, w, what);

    memset(out, 0, sizeof *out);
    if (rc == 0 && what->vm != NULL && !place_requested_vm(&r, (struct vm *)(uintptr_t)what->vm, what->to)) {
        rc = RC_REFUSED;
    }
    if (rc == 0) {
        simulate_case(&r, what);
    }
    if (rc == 0 && what->by_priority) {
        count_by_priority(&r);
        rc = r.d.rc;
    }
    search_fini(&r);
    return rc;
}

bool core_spare_keeps_zones(const struct state *s, const struct world *w, const struct spare_case *change)
{
    struct spare_case what = *change;
    struct spare before, after;

    what.by_zone = true;
    if (zone_next(s, NULL) == NULL || core_spare_if(s, w, &what, &after) != 0 || after.short_zones == 0) {
        return true;
    }
    return core_spare_if(s, w, &(struct spare_case){.by_zone = true}, &before) == 0 &&
           (after.short_zones & ~before.short_zones) == 0;
}

int place_forecast_needs(const struct decide *d, struct held_capacity needs[PRIO_HIGH + 1])
{
    struct spare_search r = {.makes_room = false};
    int rc = search_init(&r, d->s, d->w, &(struct spare_case){.vm = NULL});
    const struct usage before = r.d.used;

    if (rc != 0) {
        search_fini(&r);
        return rc;
    }
    sort_items_by_node(&r);
    r.lost = 0; /* the VMs of other lost nodes may never restart */
    place_vms_of_lost_nodes(&r, d->fencing, &before);
    for (unsigned i = 0; i < r.moves; i++) {
        const struct failover_item *it = r.moved[i];

        if (it->on != 0 && it->to != 0 && (it->reserved & NODE_BIT(it->to)) == 0) {
            needs[it->priority].mib[it->to] += it->mib;
            needs[it->priority].cpus[it->to] += it->cpus;
            needs[it->priority].vms[it->to]++;
        }
    }
    undo_placement(&r, &before);
    search_fini(&r);
    return 0;
}

/* ---- the forecast for each VM ---- */

static void forecast_loss_of_nodes(struct spare_search *r, node_set nodes,
                                   void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx)
{
    const struct usage before = r->d.used;
    const node_set others = r->d.open & ~r->lost & ~nodes;

    place_vms_of_lost_nodes(r, nodes, &before);
    for (unsigned i = 0; i < r->moves; i++) {
        const struct failover_item *it = r->moved[i];
        struct restart_forecast f = {
            .vm = it->vm, .from = it->on, .to = it->to, .no_other_node = others == 0};

        if (it->on == 0 || (nodes & NODE_BIT(it->on)) == 0 || it->vm->claims == 0) {
            continue;
        }
        if (f.to == 0 && !f.no_other_node) {
            place_why_no_restart(&r->d, it->vm, others & r->mounted_on[it->volume], f.why);
        }
        cb(ctx, &f);
    }
    undo_placement(r, &before);
}

/* Forecasts the joint loss of these nodes, or the loss of each single node if the set is empty. */
static int forecast_restarts(const struct state *s, const struct world *w, node_set together,
                             void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx)
{
    struct spare_search r = {.makes_room = room_mode(s) != OPTIMIZE_OFF,
                             .displace_below = room_displaces_below(s)};

    if (search_init(&r, s, w, &(struct spare_case){.vm = NULL}) != 0) {
        search_fini(&r);
        return RC_NO_MEMORY;
    }
    sort_items_by_node(&r);
    if (too_many_node_sets_to_simulate(&r, 1)) {
        r.first[0] = r.items; /* omit the hundreds of VMs that are already down */
    }
    r.d.forecasts_loss = true;
    if (together != 0) {
        forecast_loss_of_nodes(&r, together & r.alive, cb, ctx);
    }
    for (node_set left = together == 0 ? r.alive : 0; left != 0; left &= left - 1) {
        forecast_loss_of_nodes(&r, NODE_BIT(node_set_first(left)), cb, ctx);
    }
    search_fini(&r);
    return r.d.rc;
}

int core_forecast_restarts(const struct state *s, const struct world *w,
                           void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx)
{
    return forecast_restarts(s, w, 0, cb, ctx);
}

int core_forecast_joint_loss(const struct state *s, const struct world *w, node_set nodes,
                             void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx)
{
    return nodes != 0 ? forecast_restarts(s, w, nodes, cb, ctx) : 0;
}
