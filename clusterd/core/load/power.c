/*
 * power.c - decides when to power a node off to save energy, and when to wake it (REQ-P3). op/sleep.c
 * carries out these decisions.
 *
 * The nodes that stay on must keep quorum and enough memory and CPU after optimize_required_spare_nodes()
 * further failures. The load threshold for waking is higher than that for sleeping, so that a node does not
 * flap.
 */
#include "core/load/optimize.h"

#include "core/exclusive/exclusive.h"
#include "core/node/zone.h"
#include "core/op/op.h"
#include "core/op/create.h"
#include "core/placement/rating.h"
#include "core/vm/processor.h"

/* Wake a node if the load exceeds this share of the CPUs that would remain after
 * optimize_required_spare_nodes() node failures. The rest absorbs load growth while the node boots. */
#define WAKE_PERCENT  90
#define SLEEP_PERCENT 80
#define CALM_WINDOWS  6 /* no node sleeps for this many balance_window_ms after a wake-up */

struct capacity {
    uint64_t cpu, mib;
};

static uint64_t usable_cpu(const struct state *s, const struct node *n)
{
    return (uint64_t)(n->cpus > s->opt.cpu_reserve ? n->cpus - s->opt.cpu_reserve : 0) * ONE_CPU;
}

/* Sums a resource over `nodes`, assuming that the optimize_required_spare_nodes() largest of them have
 * failed. */
static uint64_t sum_resource_after_node_failures(const struct state *s, node_set nodes,
                                                 uint64_t (*amount)(const struct state *s,
                                                                    const struct node *n))
{
    uint64_t sum = 0;

    for (uint32_t k = optimize_required_spare_nodes(s); k > 0 && nodes != 0; k--) {
        uint32_t most = node_set_first(nodes);

        for (node_set left = nodes; left != 0; left &= left - 1) {
            uint32_t id = node_set_first(left);

            most = amount(s, &s->node[id]) > amount(s, &s->node[most]) ? id : most;
        }
        nodes &= ~NODE_BIT(most);
    }
    for (; nodes != 0; nodes &= nodes - 1) {
        sum += amount(s, &s->node[node_set_first(nodes)]);
    }
    return sum;
}

/* Returns the CPU and memory needed by all VMs that should run, plus the hosts' own CPU use. */
static struct capacity required_resources(const struct decide *d)
{
    struct capacity need = {0, 0};

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm->claims != 0 || vm_comes_back(vm) || vm->op != 0) {
            need.cpu += load_vm_cpu_demand(d->w->loads, vm);
            need.mib += vm->memory_mib + d->s->opt.vm_overhead_mib;
        }
    }
    for (node_set left = d->open; left != 0; left &= left - 1) {
        const struct node_load *n = load_of_node(d->w->loads, &d->s->opt, node_set_first(left));

        need.cpu += n != NULL ? (uint64_t)n->other_cpu : 0;
    }
    return need;
}

/* Names the resource that `nodes` would lack after optimize_required_spare_nodes() of them fail, if at
 * most `max_cpu_percent` of their CPUs may be used. Returns NULL if they lack nothing. */
static const char *resource_lacking_after_node_failures(const struct state *s, struct capacity need,
                                                        node_set nodes, unsigned max_cpu_percent)
{
    return need.cpu * 100 > sum_resource_after_node_failures(s, nodes, usable_cpu) * max_cpu_percent
               ? "CPU capacity"
           : need.mib > sum_resource_after_node_failures(s, nodes, node_memory_mib) ? "memory"
                                                                                    : NULL;
}

/* Whether the cluster survives the required number of node failures if the nodes in `powered_off_nodes` are
 * off. It simulates the failovers, because total CPU and memory say nothing about rules, volumes and
 * individual VM sizes. */
static bool tolerates_required_node_failures(const struct decide *d, node_set powered_off_nodes)
{
    const struct spare_case what = {.without = powered_off_nodes,
                                    .enough = optimize_required_spare_nodes(d->s)};
    struct spare sp;

    return core_spare_if(d->s, d->w, &what, &sp) == 0 && (sp.vms == 0 || sp.nodes >= what.enough);
}

static node_set nodes_in_sleep_state(const struct state *s, enum node_sleep sleep)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        set |= s->node[id].id != 0 && s->node[id].sleep.state == sleep ? NODE_BIT(id) : 0;
    }
    return set;
}

/* ---- waking ---- */

/* Returns those of `nodes` that might take the stopped VM once they are awake. A node has reported nothing
 * while it slept, so only known obstacles exclude it. */
static node_set nodes_that_might_take_vm(const struct state *s, const struct vm *vm, node_set nodes)
{
    const struct volume *exclusive = vm_exclusive(s, vm);
    node_set suitable = 0;

    nodes &= ~vm->lacks & vm_cpu_compatible_nodes(s, vm);
    nodes &= exclusive != NULL && exclusive->online != 0 ? exclusive->online : nodes;
    nodes &= vm->disk_only_on != 0 ? NODE_BIT(vm->disk_only_on) : nodes;
    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);

        suitable |= place_barred(s, &s->used, vm, id, NULL) == BAR_NONE ? NODE_BIT(id) : 0;
    }
    return suitable;
}

/* Whether the VM should start, but no running node can take it. */
static bool vm_lacks_node(const struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);
    char why[TEXT_SIZE];
    bool soon = false;

    if (vm->claims != 0) {
        return false;
    }
    if (o == NULL) {
        return vm_comes_back(vm) && vm_cannot_start_now(d, vm);
    }
    return o->kind == OP_START && !o->cancel &&
           place_choose(d, vm, &(struct place){.tried = o->tried, .need_room = true}, &soon, why) == 0 &&
           !soon;
}

/* Returns a VM that lacks a node, and that one of `sleepers` might take, but none of `coming`. */
static const struct vm *find_vm_needing_sleeper(const struct decide *d, node_set sleepers, node_set coming)
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm_lacks_node(d, vm) && nodes_that_might_take_vm(d->s, vm, sleepers) != 0 &&
            nodes_that_might_take_vm(d->s, vm, coming) == 0) {
            return vm;
        }
    }
    return NULL;
}

/* Returns the nodes that are being woken and can be counted on. */
static node_set nodes_waking_normally(const struct state *s)
{
    node_set set = nodes_in_sleep_state(s, SLEEP_WAKING);

    for (node_set left = set; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        set &= sleep_wake_is_in_doubt(s, &s->node[id]) ? ~NODE_BIT(id) : set;
    }
    return set;
}

/* Returns the nodes for which the cluster can begin a wake-up now. */
static node_set wakeable_nodes(const struct state *s)
{
    node_set set = nodes_in_sleep_state(s, SLEEP_EMPTYING);

    for (node_set left = nodes_in_sleep_state(s, SLEEP_OFF); left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        set |= s->node[id].op == 0 ? NODE_BIT(id) : 0;
    }
    return s->disarm.index == 0 ? set : 0;
}

/* Prefers a node that is still being drained for sleep, because it is available soonest. */
static uint32_t choose_node_to_wake(const struct state *s, node_set nodes)
{
    node_set emptying = nodes & nodes_in_sleep_state(s, SLEEP_EMPTYING);

    return node_set_first(emptying != 0 ? emptying : nodes);
}

uint32_t power_find_sleeping_node_for_vm(const struct decide *d, const struct vm *vm)
{
    node_set waking = nodes_that_might_take_vm(d->s, vm, nodes_waking_normally(d->s));
    node_set asleep = nodes_that_might_take_vm(d->s, vm, wakeable_nodes(d->s));

    if ((waking | asleep) == 0 || !vm_lacks_node(d, vm)) {
        return 0;
    }
    return waking != 0 ? node_set_first(waking) : choose_node_to_wake(d->s, asleep);
}

/* Whether the node woke less than one load sample interval ago. It has then joined the cluster, but might
 * still be mounting volumes. */
static bool has_just_woken(const struct decide *d, uint32_t id)
{
    const struct node *n = &d->s->node[id];
    int64_t ms = d->w->loads->wall_ms - n->sleep.changed_ms;

    if (n->id == 0 || n->sleep.state != SLEEP_AWAKE || n->mode != MODE_ACTIVE) {
        return false;
    }
    if (n->sleep.changed_ms == 0 || (d->w->present & NODE_BIT(id)) == 0) {
        return false;
    }
    return ms >= 0 && ms < load_sample_interval_ms(&d->s->opt);
}

/* With spare_zones, returns those of `sleepers` that could help after the loss of the worst zone. */
static node_set sleepers_outside_short_zones(const struct decide *d, node_set sleepers)
{
    struct spare sp;

    if (d->s->opt.spare_zones == 0 ||
        core_spare_if(d->s, d->w, &(struct spare_case){.by_zone = true}, &sp) != 0 || sp.without == 0) {
        return 0;
    }
    return sleepers & ~zone_nodes(d->s, d->s->node[node_set_first(sp.lost)].zone);
}

/* Advises waking one of `sleepers` if the cluster needs it. Nodes that are waking normally count as
 * available. */
static void recommend_node_to_wake(const struct decide *d, node_set sleepers, struct advice *out)
{
    const struct state *s = d->s;
    node_set coming = nodes_waking_normally(s);
    const char *what = NULL;
    const struct vm *vm;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (has_just_woken(d, id)) {
            coming |= NODE_BIT(id);
        }
    }
    what =
        !sleep_quorum_would_survive_failures(s, coming, 0)
            ? "votes for quorum"
            : resource_lacking_after_node_failures(s, required_resources(d), d->open | coming, WAKE_PERCENT);
    what =
        what == NULL && coming == 0 && !tolerates_required_node_failures(d, 0) ? "failover capacity" : what;
    vm = find_vm_needing_sleeper(d, sleepers, coming);
    if (s->opt.power_saving == OPTIMIZE_OFF) {
        text_format(out->why, TEXT_SIZE, "power saving was turned off");
    } else if (vm != NULL) {
        sleepers = nodes_that_might_take_vm(s, vm, sleepers);
        text_format(out->why, TEXT_SIZE, "VM '%s' is down, and no running node can take it", vm->name);
    } else if (what != NULL) {
        text_format(out->why, TEXT_SIZE, "the running nodes lack the %s to survive the loss of %u node%s",
                    what, optimize_required_spare_nodes(s), optimize_required_spare_nodes(s) == 1 ? "" : "s");
    } else if (coming == 0 && sleepers_outside_short_zones(d, sleepers) != 0) {
        sleepers = sleepers_outside_short_zones(d, sleepers);
        text_format(out->why, TEXT_SIZE, "the running nodes lack the capacity to survive the loss of a zone");
    } else {
        return;
    }
    out->kind = ADVICE_WAKE;
    out->node = choose_node_to_wake(s, sleepers);
}

/* ---- sleeping ---- */

static const struct vm *find_vm_unable_to_leave_node(const struct decide *d, uint32_t node)
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        bool runs = vm_claim(vm, node) != NULL;

        if ((runs || vm->owner == node) &&
            ((runs && !optimize_may_rebalance_vm(d, vm)) ||
             (place_reachable(d, vm) & ~NODE_BIT(node) &
              (runs ? optimize_acceptable_targets_for_vm(d, vm) : ~(node_set)0)) == 0)) {
            return vm;
        }
    }
    return NULL;
}

static bool zone_losses_stay_survivable(const struct decide *d, node_set off)
{
    EACH_ZONE(d->s, zone)
    {
        if (zone_loss_leaves_quorum(d->s, zone, 0) && !zone_loss_leaves_quorum(d->s, zone, off)) {
            return false;
        }
    }
    return core_spare_keeps_zones(d->s, d->w, &(struct spare_case){.without = off});
}

static bool node_may_sleep(const struct decide *d, struct capacity need, const struct node *n,
                           char why[TEXT_SIZE])
{
    const char *what =
        !sleep_quorum_would_survive_failures(d->s, 0, NODE_BIT(n->id))
            ? "votes for quorum"
            : resource_lacking_after_node_failures(d->s, need, d->open & ~NODE_BIT(n->id), SLEEP_PERCENT);
    const struct vm *vm = what == NULL ? find_vm_unable_to_leave_node(d, n->id) : NULL;

    if (create_count_unfinished(d->s, n->id) != 0) {
        text_format(why, TEXT_SIZE, "the node is creating a VM or a disk");
        return false;
    }
    if (vm != NULL) {
        text_format(why, TEXT_SIZE,
                    "VM '%s' cannot be live-migrated off the node, is busy, or is exempt (balance=no)",
                    vm->name);
        return false;
    }
    what = what == NULL && !tolerates_required_node_failures(d, NODE_BIT(n->id)) ? "failover capacity" : what;
    if (what != NULL) {
        text_format(why, TEXT_SIZE, "the other nodes would lack the %s to survive the loss of %u node%s",
                    what, optimize_required_spare_nodes(d->s),
                    optimize_required_spare_nodes(d->s) == 1 ? "" : "s");
        return false;
    }
    if (!zone_losses_stay_survivable(d, NODE_BIT(n->id))) {
        text_format(why, TEXT_SIZE,
                    "the other nodes would lack the votes or the capacity to survive the loss of a zone");
        return false;
    }
    return true;
}

bool power_node_can_be_powered_off(const struct state *s, const struct world *w, const struct node *n,
                                   char why[TEXT_SIZE])
{
    struct decide d;
    bool may;

    decide_init(&d, s, w, NULL);
    may = node_may_sleep(&d, required_resources(&d), n, why);
    decide_fini(&d);
    return may;
}

/* Whether the node is changing its power state, or did so too recently. */
static bool power_state_changed_recently(const struct node *n, int64_t wall_ms, uint64_t balance_window_ms)
{
    int64_t ms = wall_ms - n->sleep.changed_ms;
    bool awake = n->sleep.state == SLEEP_AWAKE;

    if (!awake && n->state != NODE_OFFLINE) {
        return true;
    }
    return n->sleep.changed_ms != 0 && ms >= 0 &&
           (uint64_t)ms < balance_window_ms * (awake ? CALM_WINDOWS : 1);
}

/* Whether every running node has been measured for long enough, and no VM waits for CPU or memory. */
static bool load_is_stable(const struct decide *d)
{
    const struct loads *l = d->w->loads;
    uint64_t window = d->s->opt.balance_window_ms;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &d->s->node[id];
        const struct node_load *load = load_of_node(l, &d->s->opt, id);

        if (n->id != 0 && power_state_changed_recently(n, l->wall_ms, window)) {
            return false;
        }
        if ((d->open & NODE_BIT(id)) != 0 &&
            (load == NULL || l->now_ms - load->since_ms < CALM_WINDOWS * window ||
             load->short_since_ms[SHORT_OF_CPU] != 0 || load->short_since_ms[SHORT_OF_MEMORY] != 0)) {
            return false;
        }
    }
    return true;
}

/* Picks a node to power off from the three that have the least VM memory to migrate. Never picks the
 * coordinator, a host that serves storage (N10), or one that VMs will fail back to. */
static void recommend_node_to_power_off(const struct decide *d, struct advice *out)
{
    const struct state *s = d->s;
    struct capacity need = required_resources(d);
    node_set nodes = 0;
    char why[TEXT_SIZE];

    for (node_set left = d->open; left != 0; left &= left - 1) {
        const struct node *n = &s->node[node_set_first(left)];

        if (n->sleep.verified && n->id != s->coordinator && sleep_can_wake(s, n) &&
            n->storage.report.serves == 0 && !failback_is_pending(s, n)) {
            nodes |= NODE_BIT(n->id);
        }
    }
    for (unsigned tries = 0; tries < 3 && nodes != 0; tries++) {
        uint32_t least = node_set_first(nodes);

        for (node_set left = nodes; left != 0; left &= left - 1) {
            least = s->used.mib[node_set_first(left)] <= s->used.mib[least] ? node_set_first(left) : least;
        }
        /* A node that would be woken again immediately stays on. */
        if (node_may_sleep(d, need, &s->node[least], why) &&
            find_vm_needing_sleeper(d, NODE_BIT(least), 0) == NULL) {
            *out = (struct advice){.kind = ADVICE_SLEEP, .node = least};
            text_format(
                out->why, sizeof out->why,
                "node '%s' is not needed: the cluster uses %.1f CPUs, and the other nodes have %.0f even "
                "after losing %u of them",
                s->node[least].name, (double)need.cpu / ONE_CPU,
                (double)sum_resource_after_node_failures(s, d->open & ~NODE_BIT(least), usable_cpu) / ONE_CPU,
                optimize_required_spare_nodes(s));
            return;
        }
        nodes &= ~NODE_BIT(least);
    }
}

void power_recommend_sleep_or_wake(const struct state *s, const struct world *w, struct advice *out)
{
    node_set sleeping = wakeable_nodes(s);
    struct decide d;

    *out = (struct advice){.kind = ADVICE_NONE};
    if (w->loads == NULL || s->disarm.index != 0 || (sleeping == 0 && s->opt.power_saving == OPTIMIZE_OFF)) {
        return;
    }
    decide_init(&d, s, w, NULL);
    if (sleeping != 0 && d.rc == 0) {
        recommend_node_to_wake(&d, sleeping, out);
    }
    if (out->kind == ADVICE_NONE && d.rc == 0 && optimize_why_suspended(s) == NULL && load_is_stable(&d)) {
        recommend_node_to_power_off(&d, out);
    }
    decide_fini(&d);
}
