/* load_counters.h - turns the counters that the agent action `load` prints into rates. */
#ifndef CLUSTERD_SHELL_LOAD_COUNTERS_H
#define CLUSTERD_SHELL_LOAD_COUNTERS_H

#include "core/load/load.h"

struct vm_counters {
    char uuid[40];
    uint64_t pid, cpu_us, ready_us, swap_kib, disk_bytes, network_bytes;
    uint64_t throttled_us; /* the part of ready_us that the VM's own CPU quota has caused */
};

struct load_counters {
    uint64_t time_us; /* when the counters were read; 0 if there is no reading */
    uint64_t cpu_us, stall_us, available_kib;
    struct vm_counters *vm; /* owned, sorted by uuid */
    unsigned vms;
    bool is_full; /* a file system that libvirt needs is full */
};

void load_counters_fini(struct load_counters *c);
/* Parses the output of the agent action `load` into *c. Returns false if it is incomplete or memory runs
 * out. Call load_counters_fini() on *c in any case. */
bool load_counters_parse(const char *output, struct load_counters *c);
/* Computes the rates between two readings, for the host and for the VMs with a claim on `node`. Returns
 * false if `before` is empty or not older than `after`. */
bool load_counters_compute_rates(const struct load_counters *before, const struct load_counters *after,
                                 const struct state *s, uint32_t node, struct node_sample *out);

#endif
