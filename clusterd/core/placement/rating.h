/*
 * rating.h - rates how well an eligible node suits a VM (REQ-P1).
 *
 * Nodes are compared by the members of struct rating, in order. Placement rules, the VM's previous node
 * and repeated node failures take precedence over the rating; see place_best().
 */
#ifndef CLUSTERD_CORE_PLACEMENT_RATING_H
#define CLUSTERD_CORE_PLACEMENT_RATING_H

#include "core/decide/decide.h"

#define OVERLOAD_PERCENT 95

struct rating {
    bool overloaded; /* memory is short, or the VM would push the CPU load above OVERLOAD_PERCENT */
    /* How many batches of VMs would start on the node before this VM. A batch has starts_per_node VMs. */
    uint32_t start_turns;
    /* The CPU load in coarse steps, so that small differences do not count. The class is 0 below 50 %, and
     * rises by one for each further 10 %. */
    uint32_t load_class;
    uint64_t free_mib;
    /* For display only. */
    uint32_t cpu_percent; /* the node's expected CPU load, including the VM */
    uint32_t starts;      /* starts that are queued or in progress */
    bool measured, short_of_memory;
};

struct rating rating_of_node_for_vm(const struct decide *d, const struct vm *vm, uint32_t node);
/* Returns the best node of a non-empty set. *deciding_criterion receives the first criterion by which it
 * beats the node with the most free memory. */
uint32_t rating_choose_best_node(const struct decide *d, node_set nodes, const struct vm *vm,
                                 enum place_ground *deciding_criterion);
/* Returns the CPU that the node and its VMs are expected to need, in thousandths of a CPU. */
uint64_t rating_node_cpu_demand(const struct decide *d, uint32_t node);
/* Updates the node's expected load when this round places the VM there (sign 1), or releases the VM's
 * existing reservation (sign -1). */
void rating_count(struct decide *d, const struct vm *vm, uint32_t node, int sign);

#endif
