/*
 * balance.c - finds the live migration that most reduces the time that VMs wait for CPU or memory
 * (REQ-P2).
 *
 * Gains and costs are in the same unit, CPU seconds that VMs wait. Uneven load alone does not justify a
 * move.
 */
#include "core/load/optimize.h"
#include "core/op/move_time.h"
#include "core/op/op.h"

#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "core/placement/rating.h"
#include "core/state_edit.h"

#define GAIN_MIN    (ONE_CPU / 20)
#define WAITING_MAX 1e9f /* cap on waiting vCPUs, so that adding two cannot overflow */
#define PAYBACK     2    /* a migration must gain at least this multiple of its cost */
/* A node's CPU or memory shortage is assumed to continue for as long as it has already lasted, but at most
 * this long. */
#define HORIZON_MAX_MS   3600000
#define MARGIN_PERCENT   5    /* the target must end up this much less loaded than the source is */
#define HEADROOM_PERCENT 20   /* CPUs freed on the source earn a bonus, up to this share of them */
#define HEADROOM_WEIGHT  0.25 /* weight of that bonus, relative to the waiting time removed */
#define CANDIDATES_MAX   256  /* maximum number of VMs for which one decision seeks a target */
/* Bounds the work of one decision: it makes about this number, divided by the number of VMs, of failover
 * capacity checks. */
#define SPARE_CHECK_VMS 4000

struct candidate {
    const struct vm *vm;
    enum shortage of;
    uint32_t demand, gain; /* in thousandths of a CPU */
    uint32_t takes_ms, still_ms;
    double worth; /* the gain over the shortage's expected duration, minus the cost */
};

struct search {
    struct decide d;
    bool on_request;
    node_set suffering; /* nodes whose VMs wait for CPU or memory */
    node_set busy;      /* nodes in a migration, or whose last one's effect is not measured yet */
    struct candidate *candidate;
    unsigned candidates;
};

/* ---- resource shortages ---- */

static const struct node_load *current_node_load(const struct decide *d, uint32_t node)
{
    return load_of_node(d->w->loads, &d->s->opt, node);
}

/* Returns how long the node has been short of the resource, or 0 if that is less than balance_window_ms.
 * For an operator's request, any shortage counts as a full window. */
static uint64_t shortage_duration_ms(const struct search *se, uint32_t node, enum shortage resource)
{
    const struct node_load *n = current_node_load(&se->d, node);
    uint64_t window = se->d.s->opt.balance_window_ms, ms;

    if (n == NULL || n->short_since_ms[resource] == 0) {
        return 0;
    }
    ms = se->d.w->loads->now_ms - n->short_since_ms[resource];
    return ms >= window ? ms : se->on_request ? window : 0;
}

/* Returns how many vCPUs wait for the resource, in thousandths. A memory stall is assumed to block all
 * busy vCPUs. */
static float waiting_vcpus(const struct load *l, enum shortage resource)
{
    float busy = l->of[LOAD_CPU] > ONE_CPU ? l->of[LOAD_CPU] : ONE_CPU;

    return resource == SHORT_OF_CPU ? l->of[LOAD_READY]
           : l->of[LOAD_SWAP] > 0   ? busy * l->of[LOAD_STALL] / 1000
                                    : 0;
}

static uint32_t waiting_vcpus_on_node(const struct decide *d, uint32_t node)
{
    const struct load *last = &current_node_load(d, node)->series.last;
    float sum = waiting_vcpus(last, SHORT_OF_CPU) + waiting_vcpus(last, SHORT_OF_MEMORY);

    return (uint32_t)(sum < WAITING_MAX ? sum : WAITING_MAX);
}

/* Whether the node's last load sample covers exactly the VMs that the node has now. */
static bool sample_is_current(const struct decide *d, uint32_t node)
{
    const struct node_load *load = current_node_load(d, node);
    unsigned n;
    struct vm *const *on = state_on(d->s, node, &n);
    uint64_t keys = 0;

    for (unsigned i = 0; i < n; i++) {
        keys ^= vm_claim(on[i], node) != NULL ? load_table_key_for_vm(on[i]) : 0;
    }
    return load != NULL && load->steady && load->vms == keys;
}

static bool is_less_than_n_balance_windows_ago(const struct decide *d, int64_t wall_time_ms, unsigned windows)
{
    return optimize_time_is_recent(d, wall_time_ms, (int64_t)windows * d->s->opt.balance_window_ms);
}

/* Returns the nodes that cannot take part in a balancing migration now. sample_is_current() reads all VMs of
 * a node, so it is called only for the sources here, and for a target once that is chosen. */
static node_set nodes_unavailable_for_balancing(const struct decide *d, node_set overloaded_nodes)
{
    node_set set = ~d->open;

    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        if (o->state < OPS_DONE && op_row(o->kind)->moves) {
            set |= (o->from != 0 ? NODE_BIT(o->from) : 0) | (o->to != 0 ? NODE_BIT(o->to) : 0);
        }
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node_balance *b = &d->s->node[id].balance;

        set |= b->to != 0                                               ? NODE_BIT(id) | NODE_BIT(b->to)
               : is_less_than_n_balance_windows_ago(d, b->failed_ms, 1) ? NODE_BIT(id)
                                                                        : 0;
        if (current_node_load(d, id) == NULL ||
            ((overloaded_nodes & ~set & NODE_BIT(id)) != 0 && !sample_is_current(d, id))) {
            set |= NODE_BIT(id);
        }
    }
    return set;
}

/* ---- choosing the VM ---- */

/* Returns false if the migration is not expected to converge. */
static bool estimate_migration_times_if_converging(const struct state *s, struct candidate *c)
{
    const struct vm *vm = c->vm;
    const struct pace *pace = &state_measured(s, vm->claim[0].node)->pace;
    struct leaving_vm estimate;
    struct exit_capacity capacity;

    pace_get_bandwidth(pace, &capacity);
    if (vm->pace.dirty_kib_s >= capacity.kib_s) {
        return false;
    }
    move_time_estimate(s, vm, vm->claim[0].node, false, &estimate);
    c->takes_ms = move_time_live_ms(s, vm, vm->claim[0].node, 0);
    c->still_ms = estimate.still_ms[WAY_LIVE];
    return c->takes_ms < vm->set.migrate_timeout_ms;
}

/* Estimates by how much the migration reduces the node's waiting vCPUs, in thousandths. For the current
 * waiting, it uses the lower of two values: the last sample, which already shows the effect of earlier
 * migrations, and the average, which ignores spikes. */
static uint32_t estimate_migration_gain(const struct load_series *source_load, const struct candidate *c)
{
    float last = waiting_vcpus(&source_load->last, c->of), usual = waiting_vcpus(&source_load->window, c->of);
    float all = last < usual ? last : usual, freed = (float)c->vm->memory_mib;
    float part = c->of == SHORT_OF_CPU ? (float)c->demand : all * freed / source_load->last.of[LOAD_SWAP];

    part = part < all ? part : all;
    return (uint32_t)(part < WAITING_MAX ? part : WAITING_MAX);
}

/* Returns how many CPUs the migration frees on the source beyond those needed to end the waiting there. If
 * two VMs would both end the waiting, this favors the one that leaves the node more headroom for peaks. */
static double extra_cpu_headroom_from_migration(const struct decide *d, const struct candidate *c)
{
    double most = (double)d->s->node[c->vm->claim[0].node].cpus * ONE_CPU * HEADROOM_PERCENT / 100;
    double freed = c->of == SHORT_OF_CPU ? (double)c->demand - c->gain : 0;

    return (freed < most ? freed : most) / ONE_CPU;
}

static void add_candidate_if_worthwhile(struct search *se, const struct vm *vm, enum shortage scarce_resource)
{
    uint64_t horizon_ms = shortage_duration_ms(se, vm->claim[0].node, scarce_resource);
    struct candidate c = {.vm = vm, .of = scarce_resource, .demand = load_vm_cpu_demand(se->d.w->loads, vm)};
    double gain, cost;

    if (horizon_ms == 0 || !estimate_migration_times_if_converging(se->d.s, &c)) {
        return;
    }
    c.gain = estimate_migration_gain(&current_node_load(&se->d, vm->claim[0].node)->series, &c);
    horizon_ms = horizon_ms < HORIZON_MAX_MS ? horizon_ms : HORIZON_MAX_MS;
    gain = (double)c.gain / ONE_CPU * (double)horizon_ms;
    /* Copying keeps about half a CPU busy at each end, and all vCPUs wait during the downtime. */
    cost = c.takes_ms + (double)c.still_ms * vm->cpus;
    c.worth =
        gain + HEADROOM_WEIGHT * extra_cpu_headroom_from_migration(&se->d, &c) * (double)horizon_ms - cost;
    if (c.gain >= GAIN_MIN && gain >= PAYBACK * cost) {
        se->candidate[se->candidates++] = c;
    }
}

/* Returns the largest CPU demand that any node could take, so that VMs which fit nowhere are skipped
 * early. */
static uint64_t largest_free_cpu(const struct search *se)
{
    uint64_t most = 0;

    for (node_set left = ~se->busy & ~se->suffering; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);
        uint64_t all = (uint64_t)se->d.s->node[id].cpus * ONE_CPU, used = rating_node_cpu_demand(&se->d, id);
        uint64_t gap = se->d.used.cpus[id] < se->d.s->node[id].cpus ? all : used < all ? all - used : 0;

        most = gap > most ? gap : most;
    }
    return most;
}

static int compare_by_net_gain(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;

    return x->worth != y->worth ? (x->worth > y->worth ? -1 : 1) : strcmp(x->vm->name, y->vm->name);
}

static void find_migration_candidates(struct search *se)
{
    uint64_t gap = largest_free_cpu(se);

    for (node_set left = se->suffering & ~se->busy; left != 0; left &= left - 1) {
        uint32_t node = node_set_first(left);
        enum shortage of =
            shortage_duration_ms(se, node, SHORT_OF_MEMORY) != 0 ? SHORT_OF_MEMORY : SHORT_OF_CPU;
        unsigned n;
        struct vm *const *on = state_on(se->d.s, node, &n);

        for (unsigned i = 0; i < n; i++) {
            if (vm_claim(on[i], node) != NULL && load_vm_cpu_demand(se->d.w->loads, on[i]) <= gap &&
                !is_less_than_n_balance_windows_ago(&se->d, on[i]->moved_ms, LONG_WINDOWS) &&
                optimize_may_rebalance_vm(&se->d, on[i])) {
                add_candidate_if_worthwhile(se, on[i], of);
            }
        }
    }
    qsort(se->candidate, se->candidates, sizeof *se->candidate, compare_by_net_gain);
}

/* ---- choosing the target ---- */

static bool target_has_capacity_for_candidate(const struct search *se, const struct candidate *c,
                                              uint32_t node, uint32_t source_cpu_percent)
{
    const struct node_load *n = current_node_load(&se->d, node);
    uint32_t cpus = se->d.s->node[node].cpus;
    struct rating r = rating_of_node_for_vm(&se->d, c->vm, node);
    /* If the node has a physical CPU for each vCPU, its VMs can use it fully without waiting for each
     * other. */
    bool has_own_cpus =
        se->d.used.cpus[node] + c->vm->cpus <= cpus && n->other_cpu <= (float)cpus * ONE_CPU / 4;

    return n->short_since_ms[SHORT_OF_CPU] == 0 && !r.short_of_memory &&
           n->available_mib >= c->vm->memory_mib && (!r.overloaded || has_own_cpus) &&
           (c->of == SHORT_OF_MEMORY || r.cpu_percent + MARGIN_PERCENT <= source_cpu_percent);
}

/* Returns the best target node for the candidate, or 0. */
static uint32_t choose_target_node(const struct search *se, const struct candidate *c)
{
    uint32_t from = c->vm->claim[0].node,
             source_percent = rating_of_node_for_vm(&se->d, c->vm, from).cpu_percent;
    node_set preferred = place_preferred(c->vm), nodes = 0;
    node_set allowed = ~(se->busy | se->d.unsteady | se->d.live_closed | NODE_BIT(from)) &
                       ~live_migration_unreachable_nodes(&se->d, from) &
                       optimize_acceptable_targets_for_vm(&se->d, c->vm) &
                       ((preferred & NODE_BIT(from)) != 0 ? preferred : ~(node_set)0);
    char why[TEXT_SIZE];
    bool soon = false;

    for (node_set left = allowed; left != 0; left &= left - 1) {
        nodes |=
            target_has_capacity_for_candidate(se, c, node_set_first(left), source_percent) ? left & -left : 0;
    }
    return nodes == 0
               ? 0
               : place_choose(&se->d, c->vm, &(struct place){.avoid = ~nodes, .need_room = true}, &soon, why);
}

/* Whether the cluster still tolerates the required number of node failures after the migration, or at
 * least as many as before. */
static bool keeps_failover_capacity(const struct decide *d, const struct vm *vm, uint32_t to)
{
    struct spare_case what = {.vm = vm, .to = to, .enough = optimize_required_spare_nodes(d->s)};
    struct spare before, after;

    if (core_spare_if(d->s, d->w, &what, &after) != 0 ||
        (d->s->opt.spare_zones != 0 && !core_spare_keeps_zones(d->s, d->w, &what))) {
        return false;
    }
    what.vm = NULL;
    return after.nodes >= what.enough ||
           (core_spare_if(d->s, d->w, &what, &before) == 0 &&
            (after.nodes != before.nodes ? after.nodes > before.nodes : after.without <= before.without));
}

/* ---- the advice ---- */

static void describe_shortage(const struct search *se, uint32_t node, char out[TEXT_SIZE])
{
    const struct load *l = &current_node_load(&se->d, node)->series.last;

    if (shortage_duration_ms(se, node, SHORT_OF_MEMORY) != 0) {
        text_format(out, TEXT_SIZE,
                    "node '%s' waits for memory %.0f %% of the time, and has swapped out %s of its VMs",
                    se->d.s->node[node].name, (double)l->of[LOAD_STALL] / 10,
                    mib_text((uint64_t)l->of[LOAD_SWAP]).text);
    } else {
        text_format(out, TEXT_SIZE, "VMs on node '%s' wait for a CPU %.0f %% of the time",
                    se->d.s->node[node].name,
                    (double)(100 * l->of[LOAD_READY] / (l->of[LOAD_CPU] + l->of[LOAD_READY])));
    }
}

static void advise_migration(const struct search *se, const struct candidate *c, uint32_t to,
                             struct advice *out)
{
    uint32_t from = c->vm->claim[0].node,
             before = waiting_vcpus_on_node(&se->d, from) + waiting_vcpus_on_node(&se->d, to);
    char shortage[TEXT_SIZE];

    *out =
        (struct advice){ADVICE_MIGRATE, c->vm, from, to, before, before > c->gain ? before - c->gain : 0, ""};
    describe_shortage(se, from, shortage);
    text_format(out->why, sizeof out->why,
                "%.140s; migrating '%s' to node '%s' should reduce the waiting vCPUs from %.2f to %.2f, and "
                "take %s with %s of downtime",
                shortage, c->vm->name, se->d.s->node[to].name, (double)out->before / ONE_CPU,
                (double)out->expected / ONE_CPU, duration_text(c->takes_ms).text,
                duration_text(c->still_ms).text);
}

/* Fills `out` with the best migration and returns NULL, or returns why there is none. */
static const char *choose_migration(struct search *se, struct advice *out)
{
    unsigned checks = SPARE_CHECK_VMS / (se->d.s->vms + 1) + 1;
    const char *why = "no other node has the capacity for one of its VMs without breaking a rule";

    se->busy = nodes_unavailable_for_balancing(&se->d, se->suffering);
    if ((se->suffering & ~se->busy) == 0) {
        return "the effect of the last migration or other change on the node is not measured yet";
    }
    find_migration_candidates(se);
    if (se->candidates == 0 && largest_free_cpu(se) != 0) {
        return "each of its VMs is exempt, moved recently, fits on no other node, or would gain less than "
               "its migration costs";
    }
    for (unsigned i = 0; i < se->candidates && i < CANDIDATES_MAX && checks > 0; i++) {
        uint32_t to = choose_target_node(se, &se->candidate[i]);

        while (to != 0 && !sample_is_current(&se->d, to)) {
            se->busy |= NODE_BIT(to);
            to = choose_target_node(se, &se->candidate[i]);
        }
        if (to != 0 && keeps_failover_capacity(&se->d, se->candidate[i].vm, to)) {
            advise_migration(se, &se->candidate[i], to, out);
            return NULL;
        }
        if (to != 0) {
            why = "a migration would reduce the failover capacity";
            checks--;
        }
    }
    return why;
}

void balance_recommend_migration(const struct state *s, const struct world *w, bool requested_by_operator,
                                 struct advice *out)
{
    struct search se = {.d = {.s = s, .w = w}, .on_request = requested_by_operator};
    char shortage[TEXT_SIZE];
    const char *why;

    *out = (struct advice){.kind = ADVICE_NONE};
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && s->node[id].state == NODE_ONLINE &&
            (shortage_duration_ms(&se, id, SHORT_OF_CPU) != 0 ||
             shortage_duration_ms(&se, id, SHORT_OF_MEMORY) != 0)) {
            se.suffering |= NODE_BIT(id);
        }
    }
    if (se.suffering == 0) {
        return;
    }
    decide_init(&se.d, s, w, NULL);
    se.candidate = malloc((s->vms + 1) * sizeof *se.candidate);
    why = se.candidate == NULL || se.d.rc != 0 ? "out of memory" : optimize_why_suspended(s);
    why = why != NULL ? why : choose_migration(&se, out);
    if (why != NULL) {
        out->node = node_set_first((se.suffering & ~se.busy) != 0 ? se.suffering & ~se.busy : se.suffering);
        describe_shortage(&se, out->node, shortage);
        text_format(out->why, sizeof out->why, "%.200s, but no VM is migrated: %s", shortage, why);
    }
    free(se.candidate);
    decide_fini(&se.d);
}

int balance_fill_migration_event(const struct advice *advice, struct event *e)
{
    int rc = event_put(e, "mode", "live");

    text_copy(e->subject, sizeof e->subject, advice->vm->name);
    text_copy(e->why, sizeof e->why, advice->why);
    e->to = advice->to;
    e->flags |= EVF_BALANCE;
    rc = rc != 0 ? rc : event_putf(e, "waiting", "%u", advice->before);
    return rc != 0 ? rc : event_putf(e, "expected", "%u", advice->expected);
}

/* ---- measuring the result ---- */

static void emit_balance_result(struct decide *d, const struct node *n, bool gain_was_measured)
{
    const struct node_balance *b = &n->balance;
    struct event *e =
        gain_was_measured
            ? decide_emit(d, EV_BALANCE_RESULT,
                          "the waiting vCPUs on both nodes went from %.2f to %.2f; the estimate was %.2f",
                          (double)b->before / ONE_CPU,
                          ((double)waiting_vcpus_on_node(d, n->id) + waiting_vcpus_on_node(d, b->to)) /
                              ONE_CPU,
                          (double)b->expected / ONE_CPU)
            : decide_emit(d, EV_BALANCE_RESULT,
                          "the gain is unknown, because one of the nodes changed or sent no load samples");

    if (e != NULL) {
        e->node = n->id;
        e->to = b->to;
        text_copy(e->subject, sizeof e->subject, b->vm);
    }
}

void balance_report_migration_effects(struct decide *d)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &d->s->node[id];
        bool ended = n->id != 0 && n->balance.ended_ms != 0;
        bool measured =
            ended && n->balance.to != 0 && sample_is_current(d, id) && sample_is_current(d, n->balance.to);

        if (measured || (ended && !is_less_than_n_balance_windows_ago(d, n->balance.ended_ms, 1))) {
            emit_balance_result(d, n, measured);
        }
    }
}
