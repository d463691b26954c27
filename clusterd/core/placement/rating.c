#include "core/placement/rating.h"

#include "core/load/load.h"
#include "core/placement/impl.h"

#define LIGHT_PERCENT 50
#define CLASS_PERCENT 10

/* Returns the expected load of all nodes. It is computed on first use, because reading every VM in every
 * round is too slow. */
static const struct expected *expected_loads(const struct decide *d)
{
    struct expected *e = &((struct decide *)(uintptr_t)d)->expected;

    if (e->complete) {
        return e;
    }
    e->complete = true;
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        uint32_t demand = vm->reserved_on != 0 ? load_vm_cpu_demand(d->w->loads, vm) : 0;

        for (node_set left = vm->reserved_on; left != 0; left &= left - 1) {
            e->cpu[node_set_first(left)] += demand;
        }
        e->starts[vm->queued]++;
    }
    return e;
}

void rating_count(struct decide *d, const struct vm *vm, uint32_t node, int sign)
{
    d->expected.cpu[node] += sign * (int64_t)load_vm_cpu_demand(d->w->loads, vm);
    d->expected.starts[node] += (sign > 0 ? vm->claims == 0 : vm->queued == node) ? sign : 0;
}

uint64_t rating_node_cpu_demand(const struct decide *d, uint32_t node)
{
    const struct node_load *n = load_of_node(d->w->loads, &d->s->opt, node);
    int64_t cpu = expected_loads(d)->cpu[node] + (n != NULL ? (int64_t)n->other_cpu : 0);

    return cpu > 0 ? (uint64_t)cpu : 0;
}

static struct rating rate_node(const struct decide *d, const struct vm *vm, uint32_t vm_cpu_demand,
                               uint32_t node)
{
    const struct node_load *n = load_of_node(d->w->loads, &d->s->opt, node);
    uint64_t cpu =
        rating_node_cpu_demand(d, node) + ((place_occupied(vm) & NODE_BIT(node)) == 0 ? vm_cpu_demand : 0);
    uint32_t cpus = d->s->node[node].cpus != 0 ? d->s->node[node].cpus : 1;
    int32_t queued = expected_loads(d)->starts[node];
    struct rating r = {.free_mib = place_free_mib(d, node),
                       .cpu_percent = (uint32_t)(cpu * 100 / ONE_CPU / cpus),
                       .starts = d->starts[node] + (queued > 0 ? (uint32_t)queued : 0),
                       .measured = n != NULL,
                       .short_of_memory = n != NULL && n->short_since_ms[SHORT_OF_MEMORY] != 0};

    r.overloaded = r.short_of_memory || r.cpu_percent > OVERLOAD_PERCENT;
    r.start_turns = vm->claims == 0 ? r.starts / d->s->opt.starts_per_node : 0;
    r.load_class = r.cpu_percent < LIGHT_PERCENT ? 0 : (r.cpu_percent - LIGHT_PERCENT) / CLASS_PERCENT + 1;
    return r;
}

struct rating rating_of_node_for_vm(const struct decide *d, const struct vm *vm, uint32_t node)
{
    return rate_node(d, vm, load_vm_cpu_demand(d->w->loads, vm), node);
}

/* Whether a is better than b. Also sets *deciding_criterion. */
static bool rating_is_better(const struct rating *a, const struct rating *b,
                             enum place_ground *deciding_criterion)
{
    if (a->overloaded != b->overloaded) {
        *deciding_criterion = GROUND_NOT_OVERLOADED;
        return b->overloaded;
    }
    if (a->start_turns != b->start_turns) {
        *deciding_criterion = GROUND_START_QUEUE;
        return a->start_turns < b->start_turns;
    }
    if (a->load_class != b->load_class) {
        *deciding_criterion = GROUND_LOAD;
        return a->load_class < b->load_class;
    }
    *deciding_criterion = GROUND_ROOM;
    return a->free_mib > b->free_mib;
}

uint32_t rating_choose_best_node(const struct decide *d, node_set nodes, const struct vm *vm,
                                 enum place_ground *deciding_criterion)
{
    uint32_t emptiest = node_set_first(nodes), best, demand;
    struct rating of_emptiest, of_best;

    *deciding_criterion = GROUND_ROOM;
    for (node_set left = nodes; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        emptiest = place_free_mib(d, id) > place_free_mib(d, emptiest) ? id : emptiest;
    }
    if (d->by_memory || (nodes & (nodes - 1)) == 0) {
        return emptiest;
    }
    demand = load_vm_cpu_demand(d->w->loads, vm);
    best = emptiest;
    of_best = of_emptiest = rate_node(d, vm, demand, emptiest);
    for (node_set left = nodes; left != 0; left &= left - 1) {
        struct rating r = rate_node(d, vm, demand, node_set_first(left));

        if (rating_is_better(&r, &of_best, deciding_criterion)) {
            best = node_set_first(left);
            of_best = r;
        }
    }
    (void)rating_is_better(&of_best, &of_emptiest, deciding_criterion);
    return best;
}
