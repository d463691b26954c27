/*
 * processor.h - the CPU features that nodes offer and that VMs use. A running or saved VM moves only to a
 * node that has every feature that its guest may have seen (REQ-L9). The node must
 * also have the VM's machine type.
 *
 * A list of features is long, and most nodes and VMs share one of a few, so each list is stored once.
 */
#ifndef CLUSTERD_CORE_PROCESSOR_H
#define CLUSTERD_CORE_PROCESSOR_H

#include "core/apply/apply.h"

/* The maximum number of stored feature lists. If a VM's list cannot be stored, the cluster does not check
 * CPU compatibility for it; only QEMU on the migration's target does. */
#define PROCESSORS_MAX 256
#define CPU_FLAGS_SIZE 1024

struct processor {
    uint64_t id; /* hash of `features` and `models` */
    /* The CPU features as sorted words (owned). A required feature "NAME=N" is satisfied by the same or a
     * higher number. */
    char *features;
    /* A node's usable CPU models as "MODEL=N …", where N is the model's number of features (owned). */
    char *models;
    /* The nodes that have all of these features, or have not reported their own. Computed by
     * processors_update_compatibility(). */
    node_set on;
};

uint64_t processor_hash_features_and_models(const char *features, const char *models);
/* Returns the stored list of CPU features with this ID, or NULL. */
const struct processor *processor_find(const struct state *s, uint64_t id);
/* Finds or adds the list. Returns NULL if memory is exhausted or there are too many lists. */
const struct processor *processor_find_or_add(struct state *s, const char *features, const char *models);
/* Like processor_find_or_add(), but always adds the list and never drops unused ones, so that a snapshot
 * is read back unchanged (S5). */
const struct processor *processor_add(struct state *s, const char *features, const char *models);
void processors_free(struct state *s);
/* Recomputes each list's compatible nodes, and the model for cpu=cluster. */
void processors_update_compatibility(struct state *s);

/* Whether a node's report still describes the VM, because the VM has not moved or restarted since that
 * node began its check. */
bool report_is_about_current_vm_run(const struct event *e, const struct vm *vm);
int apply_node_cpu_report(struct apply *a);
int apply_vm_cpu_report(struct apply *a);
int apply_node_host_features_report(struct apply *a);
int apply_vm_machine_type_report(struct apply *a);
/* Called for a cold start: clears the last run's CPU and machine type, and chooses the cpu=cluster model. */
void processor_reset_for_vm_start(const struct state *s, struct vm *vm);
/* Called when a claim's state is observed. A host-passthrough guest sees the CPU of each host that it runs
 * on, so it is assumed to use all of that node's features until the node has reported the exact list. */
void processor_record_vm_host_cpu(struct state *s, struct vm *vm, const struct claim *c);
/* Calls processor_record_vm_host_cpu() for the VMs that are running when the feature level rises. */
void processor_record_host_cpu_for_all_vms(struct state *s);

/* Writes the flags that cpu=cluster adds to its CPU model: the security mitigation flags that all nodes
 * likely to run VMs have, and their smallest number of physical address bits. */
void cluster_cpu_flags(const struct state *s, char flags[CPU_FLAGS_SIZE]);

/* The node's host features, as the words of domain/features.h; "" if it has not reported them. */
const char *node_reported_host_features(const struct state *s, uint32_t node);
/* The nodes that have, or might have, the machine type of the running VM or of its saved state. */
node_set vm_nodes_with_machine_type(const struct state *s, const struct vm *vm);
/* True if the node lacks the machine type of the running VM or of its saved state. `why` may be NULL. */
bool vm_machine_type_missing_on_node(const struct state *s, const struct vm *vm, uint32_t node,
                                     char why[TEXT_SIZE]);

/* Returns the nodes whose CPU and machine types allow the running or saved VM to move there. A stopped VM
 * can use all nodes, and a CPU that is unknown excludes none. */
node_set vm_cpu_compatible_nodes(const struct state *s, const struct vm *vm);
/* True if the VM could restart on one of these nodes, but cannot migrate to any of them, because they lack
 * its CPU features or machine type. */
bool vm_cpu_rules_out_all_targets(const struct state *s, const struct vm *vm, node_set nodes);
/* True if the node lacks CPU features or the machine type of the VM. `why` names them, and may be NULL. */
bool vm_cpu_is_incompatible_with_node(const struct state *s, const struct vm *vm, uint32_t node,
                                      char why[TEXT_SIZE]);
/* True if a restart would give a running cpu=cluster VM another model. `why` names both models. */
bool vm_cpu_model_changes_on_restart(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);

#endif
