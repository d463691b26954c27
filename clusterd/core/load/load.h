/*
 * load.h - the measured load of nodes and VMs.
 *
 * Each node multicasts a sample of itself and its VMs, and every node keeps the averages in this table. The
 * table is not part of the replicated state: it guides the coordinator's choices, but core_apply() never
 * reads it, and no safety rule depends on it.
 */
#ifndef CLUSTERD_CORE_LOAD_H
#define CLUSTERD_CORE_LOAD_H

#include "core/state.h"

#define LOAD_STEPS_MAX 60
#define LOAD_VMS_MAX   1024 /* most VMs in one sample */
/* The long-term average spans this many times balance_window_ms. With the default window, that is one
 * hour. */
#define LONG_WINDOWS 12

/* The measured quantities: X(enum name, JSON key, divisor from a sample's value to the JSON value). The
 * nodes' sample messages have them in this order. */
#define LOAD_LIST(X)                                                                                         \
    X(LOAD_CPU, "cpu", 1000)            /* CPUs in use */                                                    \
    X(LOAD_READY, "cpu_ready", 1000)    /* vCPUs that are ready to run, but wait for a CPU */                \
    X(LOAD_STALL, "memory_stall", 1000) /* nodes only: share of time that tasks wait for memory */           \
    X(LOAD_SWAP, "swap_mib", 1)                                                                              \
    X(LOAD_DISK, "disk_kib_s", 1)                                                                            \
    X(LOAD_NETWORK, "network_kib_s", 1)

enum load_figure {
#define X(figure, key, units) figure,
    LOAD_LIST(X)
#undef X
        LOAD_FIGURES
};
#define ONE_CPU 1000

struct load {
    float of[LOAD_FIGURES];
};

/* The periods for which a history is kept: the last day by the half hour, and the last hour by the minute. */
enum load_period { LOAD_DAY, LOAD_HOUR, LOAD_PERIODS };

extern const struct load_scale {
    unsigned steps, step_ms;
} load_scales[LOAD_PERIODS];

/* A ring buffer of the means of a period's steps. */
struct load_history {
    /* The step that contains the newest sample: the sample's time divided by the length of a step. */
    uint64_t step;
    uint16_t samples[LOAD_STEPS_MAX];
    struct load mean[LOAD_STEPS_MAX];
};

struct load_series {
    uint64_t key;   /* identifies a VM's series; see load_table_key_for_vm() */
    uint64_t at_ms; /* time of the last sample */
    uint32_t samples;
    /* The latest sample, its moving average over balance_window_ms, and its long-term moving average. */
    struct load last, window, long_term;
    struct load_history *history; /* owned; one for each period; NULL if the allocation failed */
};

enum shortage { SHORT_OF_CPU, SHORT_OF_MEMORY, SHORTAGES };

struct node_load {
    /* LOAD_CPU and LOAD_STALL are measured for the whole host. The other figures are sums over the node's
     * VMs. */
    struct load_series series;
    float other_cpu; /* CPU use outside of VMs, averaged over balance_window_ms */
    uint32_t available_mib;
    uint64_t since_ms; /* start of the current unbroken series of samples */
    uint64_t vms;      /* identifies the set of VMs in the last sample: their keys XORed */
    bool steady;       /* the previous sample had the same VMs */
    /* When each kind of shortage began, or 0 if the last sample did not show that shortage. */
    uint64_t short_since_ms[SHORTAGES];
};

struct loads {
    /* The current monotonic time, which must be above 0. The caller keeps now_ms and wall_ms up to date. */
    uint64_t now_ms;
    int64_t wall_ms;
    struct node_load node[NODES_MAX + 1];
    struct load_series *vm; /* owned hash table */
    unsigned vms, slots;
};

struct vm_sample {
    uint64_t key;
    uint32_t of[LOAD_FIGURES];
};
struct node_sample {
    uint32_t cpu, stall, available_mib;
    unsigned vms;
    struct vm_sample vm[LOAD_VMS_MAX];
};

void loads_fini(struct loads *l);
void loads_add_node_sample(struct loads *l, const struct state *s, uint32_t node,
                           const struct node_sample *sample);
/* The interval between a node's samples. */
uint32_t load_sample_interval_ms(const struct options *opt);

uint64_t load_table_key_for_vm(const struct vm *vm);
/* These return NULL if the node has no current sample, or if the VM was never measured. l may be NULL. */
const struct node_load *load_of_node(const struct loads *l, const struct options *opt, uint32_t node);
const struct load_series *load_of_vm(const struct loads *l, const struct vm *vm);
/* Returns the CPU that the VM would use if it never had to wait, in thousandths of a CPU. Uses the larger
 * of the short and the long average. */
uint32_t load_vm_cpu_demand(const struct loads *l, const struct vm *vm);
/* Returns the mean load during a past step, or NULL if it has no samples. Step 0 is the current one. */
const struct load *load_mean_of_past_step(const struct loads *l, const struct load_series *series,
                                          enum load_period period, unsigned steps_ago);

#endif
