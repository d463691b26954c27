/*
 * cpu_cluster.h - gives a VM with cpu=cluster the CPU that all nodes support.
 */
#ifndef CLUSTERD_AGENTS_CPU_CLUSTER_H
#define CLUSTERD_AGENTS_CPU_CLUSTER_H

#include "vm/cpu.h"

/*
 * Rewrites the domain's <cpu> to use the CPU model `model`. `cluster_flags` is the list from
 * cluster_cpu_flags(): the vulnerability mitigation flags that all nodes have, and their smallest physical
 * address width. The VM keeps its own features, topology and other settings. Returns RC_OK or RC_NO_MEMORY.
 */
int cpu_use_cluster_model(virConnectPtr conn, struct domain *d, const char *model, const char *cluster_flags);

#endif
