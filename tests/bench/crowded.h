/* crowded.h - random clusters that are too full to restart all VMs, on top of model.h. */
#ifndef TESTS_BENCH_CROWDED_H
#define TESTS_BENCH_CROWDED_H

#include "tests/bench/model.h"

struct crowd {
    uint64_t seed;
    uint32_t nodes;
    unsigned percent;   /* of the memory is in use */
    unsigned sizes;     /* the VMs have the first so many of 2, 4, 8, 16, 32, 64 and 96 GiB */
    bool has_obstacles; /* rules, exempt VMs, dependencies and slow migrations */
};

uint32_t crowded_draw(uint32_t below);
/* Builds the model's cluster, with hosts of host_mib. All its VMs run. */
void crowded_build(const struct crowd *c);
/* Fences the nodes simultaneously. Decides nothing afterwards. */
void crowded_lose(node_set nodes);
/* Decides, and lets the jobs succeed in random order, until nothing is left to do. Calls on_plan, which may
 * be NULL, when a plan has begun. */
void crowded_run(void (*on_plan)(void));
/* Approves the proposed plan. Returns false if there is none. */
bool crowded_approve(void);

#endif
