/*
 * lost_path.h - handles a node that loses access to a volume or LUN which other nodes can still reach (D8).
 *
 * The node's VMs stall: QEMU pauses them on an I/O error, or hangs in the kernel. Depending on
 * storage_loss, they wait and resume automatically when access returns, or they leave the node. They leave
 * by live migration if possible. Otherwise only storage_loss=move restarts them elsewhere. The node is fenced
 * for that, because its kernel could still write a dead QEMU's data to the storage.
 */
#ifndef CLUSTERD_CORE_LOST_PATH_H
#define CLUSTERD_CORE_LOST_PATH_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* A volume, or a single LUN (luns.h), that a VM's node has lost. */
struct lost_storage {
    const char *kind, *name; /* for messages */
    uint64_t since;          /* the entry that recorded the loss */
    bool is_long;            /* it has lasted for storage_loss_ms */
    node_set others;         /* the other nodes that still have access */
};

/* ---- lost_path_apply.c ---- */

/* These record that the node has lost access to the volume, has regained it, or is down. */
void volume_mark_lost(struct apply *a, struct volume *v, uint32_t node);
void volume_mark_regained(struct apply *a, struct volume *v, uint32_t node);
void loss_clear_for_down_node(struct state *s, uint32_t node);
/* Records that the claim's node has lost storage of the VM. */
void loss_mark_claim(struct claim *c);
/* Lets the VM retry immediately, and resets its failure counts. */
void loss_cancel_retry_delay(struct apply *a, struct vm *vm);
/* Records that the storage is reachable again but the node's mount is stale. The volume cannot be mounted
 * again while VMs have files open on the stale mount. */
void volume_mark_stale_mount(struct apply *a, struct volume *v, uint32_t node);
/* Handles a resume that failed with an I/O error. Counts it towards vm_has_stale_files() if the agent
 * reports that the storage worked meanwhile, and otherwise resets that count. */
void loss_record_failed_resume(struct apply *a, struct vm *vm, uint32_t node);
/* Whether I/O on the VM's open files fails although the storage works, as after an expired NFS lease. */
bool vm_has_stale_files(const struct vm *vm);
/* Finds the first of the VM's volumes that the node has lost, or else the first such LUN. */
bool vm_find_lost_storage(const struct state *s, const struct vm *vm, uint32_t node,
                          struct lost_storage *out);
/* Returns the first of the VM's volumes on which the node has lost some disk of the VM, or NULL. */
const struct volume *vm_find_volume_lost_on_node(const struct state *s, const struct vm *vm, uint32_t node);
/* Returns `obs`, but turns OBS_ABSENT into OBS_UNKNOWN if the node has lost a volume of the VM. The VM's
 * writes may still be in the node's kernel (C4). */
enum obs_state loss_adjust_observation(const struct state *s, const struct vm *vm, uint32_t node,
                                       enum obs_state obs);
/* Returns the VM's storage_loss setting, or the option if it has none. */
enum storage_loss vm_storage_loss_policy(const struct state *s, const struct vm *vm);
/* Whether the VM should now live-migrate off the node: the loss has lasted for storage_loss_ms, and other
 * nodes can write to each lost volume. */
bool vm_should_migrate_after_loss(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether it must also leave if that takes a fence and a restart (storage_loss=move). */
bool vm_must_leave_after_loss(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether it is safe to fence a running node: a fence device is verified for it, no other node is failing,
 * and the others keep quorum (D8, N6). Otherwise `why` has the reason. */
bool node_can_be_safely_fenced(const struct state *s, const struct node *n, char why[TEXT_SIZE]);
/* After a node has lost a volume, its other VMs are drained and it is then fenced, so that the VMs on that
 * volume can restart elsewhere. Returns whether the drain is allowed now or, if `for_fence_step` is set,
 * whether the fence is. If not, `why` receives the reason. */
bool loss_allows_node_drain_or_fence(const struct state *s, const struct node *n, bool for_fence_step,
                                     char why[TEXT_SIZE]);
void loss_for_each_deadline(const struct state *s, const struct volume *v,
                            void (*cb)(void *ctx, const struct deadline *d), void *ctx);
void loss_list_lun_deadline(const struct state *s, const struct vm *vm,
                            void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_mark_storage_loss_long(struct apply *a);
/* loss_count_failed_fences() counts the failed attempts to fence the node since that entry.
 * loss_delay_next_fence() starts the delay before the next attempt, which grows each time (L2). */
unsigned loss_count_failed_fences(const struct state *s, uint64_t since, uint32_t node);
void loss_delay_next_fence(struct state *s, uint32_t node);
/* Describes the VMs that are stalled because the node has lost the volume, and what will happen to them. */
void loss_describe_affected_vms(const struct state *s, const struct volume *v, uint32_t node,
                                char out[TEXT_SIZE]);

/* ---- lost_path_decide.c ---- */

/* Decides the next step of a VM whose node has lost one of its volumes. Returns false if the VM is handled
 * as usual. */
bool decide_vm_after_storage_loss(struct decide *d, const struct vm *vm);
/* Stops a paused VM whose files are on a stale mount, so that it restarts. Returns whether it did. */
bool decide_vm_on_dead_mount(struct decide *d, const struct vm *vm);
/* Stops a VM that has stale files (vm_has_stale_files()) so that it restarts, or notes why it stays
 * paused. Returns false if the caller should handle the VM as usual. */
bool decide_vm_with_stale_files(struct decide *d, const struct vm *vm);
/* Whether the reachable journal members are still a majority without the node (S2). Otherwise `why` has
 * the reason. */
bool quorum_holds_without_node(const struct decide *d, uint32_t node, char why[TEXT_SIZE]);
/* vms_fit_elsewhere() says whether all VMs of the node for which `leaves` returns true would fit on other
 * nodes after a fence (L1). With `alone`, each VM is placed as for a restart on its own, ignoring
 * 'together' rules and the CPU features that it uses now. */
typedef bool (*vm_filter)(const struct state *s, const struct vm *vm, uint32_t node);
bool vms_fit_elsewhere(struct decide *d, uint32_t node, vm_filter vm_is_selected, bool restart_each_alone,
                       char why[TEXT_SIZE]);
/* If VMs that have lost their storage cannot leave the node by live migration, begins to drain the node's
 * other VMs. The node is fenced afterwards. */
void decide_node_drain_on_storage_loss(struct decide *d, const struct node *n);
/* Decides the next step of a drain that decide_node_drain_on_storage_loss() began. */
void loss_decide_next_drain_step(struct decide *d, const struct op *drain);
/* For status output: whether a VM that has lost its storage can leave the node only if the node is fenced,
 * but something prevents the fence. `why` then says what. */
bool loss_fence_is_blocked(const struct state *s, const struct world *w, const struct node *n,
                           char why[TEXT_SIZE]);

#endif
