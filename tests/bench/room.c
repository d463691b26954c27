/*
 * room.c - makes room in the core alone, for making_room.py.
 *
 *   room SEED     prints a small cluster's VMs as JSON, each with its node before and after a loss
 *   room          prints the milliseconds of the first decision after a loss, with 64 nodes and 8,000 VMs
 */
#include <stdio.h>
#include <stdlib.h>

#include "core/room/room.h"
#include "tests/bench/crowded.h"

#define REPEATS 9

static void play_small_cluster(unsigned seed)
{
    const struct crowd c = {.seed = seed, .nodes = 3 + seed % 3, .percent = 70 + seed % 26, .sizes = 7};
    uint32_t before[NODE_VMS_MAX] = {0};

    host_mib = 256 * 1024;
    crowded_build(&c);
    option("make_room", "auto");
    crowded_lose(NODE_BIT(c.nodes));
    for (unsigned i = 0; i < s->vms; i++) {
        before[i] = node_set_first(vm_claim_set(s->vm[i]));
    }
    crowded_run(NULL);
    printf("{\"hosts\": %u, \"mib\": %u, \"vms\": [", c.nodes - 1, host_mib);
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        printf("%s{\"mib\": %llu, \"priority\": %u, \"before\": %u, \"after\": %u}", i > 0 ? ", " : "",
               (unsigned long long)vm->reserved_mib, vm->set.priority, before[i],
               node_set_first(vm_claim_set(vm)));
    }
    printf("]}\n");
}

static double fastest_decision_ms(const char *mode)
{
    double least = 1e9;

    option("make_room", mode);
    for (unsigned i = 0; i < REPEATS; i++) {
        struct decisions d = {NULL, 0, 0};
        double before = now_s(), ms;

        (void)core_decide_all(s, &w, &d);
        ms = since_s(before) * 1e3;
        least = ms < least ? ms : least;
        decisions_fini(&d);
    }
    return least;
}

static void measure_large_cluster(const char *name, unsigned percent, unsigned lost)
{
    const struct crowd c = {.seed = 1, .nodes = NODES_MAX, .percent = percent, .sizes = 4};
    struct decide d;
    unsigned steps;

    host_mib = 125 * 7808 * 100 / percent;
    crowded_build(&c);
    crowded_lose(~(node_set)0 << (NODES_MAX - lost));
    room_propose(&d, s, &w);
    (void)room_steps(&d, &steps);
    decide_fini(&d);
    printf("{\"case\": \"%s\", \"vms\": %u, \"steps\": %u, \"off_ms\": %.1f", name, s->vms, steps,
           fastest_decision_ms("off"));
    printf(", \"auto_ms\": %.1f}\n", fastest_decision_ms("auto"));
    state_free(s);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        play_small_cluster((unsigned)strtoul(argv[1], NULL, 10));
        return 0;
    }
    measure_clock();
    measure_large_cluster("one node lost at 80 %", 80, 1);
    measure_large_cluster("one node lost at 100 %", 100, 1);
    measure_large_cluster("eight nodes lost at 95 %", 95, 8);
    measure_large_cluster("31 nodes lost at 95 %", 95, 31);
    return 0;
}
