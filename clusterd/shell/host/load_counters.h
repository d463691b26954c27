/* load_counters.h - turns the counters that the agent action `load` prints into rates. */
#ifndef CLUSTERD_SHELL_LOAD_COUNTERS_H
#define CLUSTERD_SHELL_LOAD_COUNTERS_H

#include "core/load/load.h"

struct vm_counters {
    char uuid[40];
    uint64_t pid, cpu_us, ready_us, swap_kib, disk_bytes, network_bytes;
};

struct load_counters {
    uint64_t time_us; /* 0: there are none */
    uint64_t cpu_us, stall_us, available_kib;
    struct vm_counters *vm; /* owned, sorted by uuid */
    unsigned vms;
};

void load_counters_fini(struct load_counters *c);
/* False if the output is incomplete, or there is no memory. *c needs load_counters_fini() in any case. */
bool load_counters_parse(const char *output, struct load_counters *c);
/* The rates between two readings, of the VMs that the state has on that node. False: no time has passed. */
bool load_counters_rates(const struct load_counters *before, const struct load_counters *now,
                         const struct state *s, uint32_t node, struct node_sample *out);

#endif
