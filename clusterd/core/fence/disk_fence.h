/*
 * disk_fence.h - fence devices that block a node's disk access but leave it powered on, such as fence_scsi
 * (D7). The code calls such a node "cut off".
 *
 * The node's QEMU processes keep running, but can no longer write to those disks. This kind of fencing
 * therefore releases a VM only if all its files are on the blocked disks, and only after the node has had
 * time to stop its VMs itself (S2). All other claims stay until the node is powered off or returns.
 *
 * Each node reports which LUNs hold a file system (volume->luns) or a VM's block device (volume/luns.h). A
 * disk whose LUNs are unknown, or cannot be compared, does not count as blocked.
 *
 * SCSI persistent reservations allow writes only from hosts that have registered a key. A node therefore
 * registers its key after each boot (JOB_KEY), before it gets VMs that need the key. A fenced node must
 * reboot first, because it may still have old writes queued.
 */
#ifndef CLUSTERD_CORE_DISK_FENCE_H
#define CLUSTERD_CORE_DISK_FENCE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Whether the device blocks disk access instead of cutting the power. */
bool fence_blocks_disks(const struct state *s, const struct fence_device *f);
/* Whether the device uses SCSI reservations, for which each node must register a key. */
bool fence_has_keys(const struct state *s, const struct fence_device *f);
/* Counts the fence devices that can power the node off. */
unsigned count_power_fences(const struct state *s, uint32_t node);
/* Whether the node has a fence device that blocks its disk access. */
bool node_has_disk_fence(const struct state *s, uint32_t node);
/* Returns the node's next device in this fence level that cuts the power, in name order after `previous_name`
 * ("" for the first), or NULL. */
const struct fence_device *fence_next_power_device(const struct state *s, uint32_t node, uint32_t fence_level,
                                                   const char *previous_name);
/* Returns the nodes that can run the agents of f's fence level. An agent that uses reservation keys can
 * run only on its device's own nodes, because it needs access to the disks. */
node_set fence_nodes_able_to_run_agents(const struct state *s, const struct fence_device *f, uint32_t target);
/* Whether every device of this fence level has already blocked the node's disk access. */
bool fence_level_has_blocked_disk_access(const struct state *s, uint32_t node, uint32_t level);
/* Whether any device has blocked the node's disk access since the node booted. */
bool node_is_disk_fenced(const struct state *s, uint32_t node);

/* Whether fencing has blocked the node's writes to the whole volume. If `only_check_if_possible` is set,
 * returns instead whether the fence devices that use reservation keys would be able to block them. */
bool volume_is_disk_fenced(const struct state *s, const struct volume *v, uint32_t node,
                           bool only_check_if_possible);
/* The same for one disk of a VM. */
bool disk_is_fenced(const struct state *s, const struct vm *vm, const char *path, uint32_t node,
                    bool only_check_if_possible);
/* Whether fencing has blocked the node's writes to all files of the VM, as D7 requires. */
bool vm_is_disk_fenced(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether disk fencing would block the node's writes to the disks of all its VMs. */
bool disk_fence_would_cover_vms(const struct state *s, uint32_t node);

/* Whether the device controls the node's access to a disk of the VM. */
bool vm_uses_lun_covered_by_fence_device(const struct state *s, const struct vm *vm,
                                         const struct fence_device *f, uint32_t node);
/* Whether the fence device places SCSI reservations on the disk at `path`. The disk's LUN is taken from
 * the path if it names one, and otherwise from the nodes' reports. */
bool fence_covers_disk(const struct state *s, const struct fence_device *f, const char *path);
/* Returns the LUNs in a report about a volume, or NULL if it has none or too many. */
const char *volume_reported_luns(const struct state *s, const struct event *e);
/* Records the LUNs that the node reports for the volume. NULL or "" means that it knows none. */
void volume_record_luns(struct volume *v, uint32_t node, const char *luns);
/* Whether volume_record_luns() would change anything. */
bool volume_luns_differ(const struct volume *v, uint32_t node, const char *luns);

/* Returns the device's nodes that have not tried to register their SCSI reservation keys since they
 * booted. */
node_set fence_nodes_awaiting_key(const struct state *s, const struct fence_device *f);
/* Whether the node still has to register a key for some device. Until then, the disks might reject its
 * writes. */
bool node_awaits_key_registration(const struct state *s, uint32_t node);
/* Returns a device whose key the node must register before it can run the VM, or NULL. */
const struct fence_device *vm_find_fence_lacking_node_key(const struct state *s, const struct vm *vm,
                                                          uint32_t node);
/* Returns the nodes that cannot run the VM yet, because they have not registered a SCSI reservation key
 * that its disks may require. */
node_set vm_nodes_lacking_fence_key(const struct state *s, const struct vm *vm);

/* ---- applying events (disk_fence_apply.c) ---- */

/* Called when a fence job begins against `node`. Its reservation keys for the devices in f's fence level
 * no longer count as registered. */
void disk_fence_mark_keys_unregistered(struct state *s, const struct fence_device *f, uint32_t node);
/* Applies a successful fence job. Returns false if the job cut the power, which the caller must record;
 * true if the job only concerned disk access. */
bool disk_fence_apply_job_result(struct apply *a, struct node *n, const struct job *j);
/* Whether the lost node can be relied on to stop its VMs, and that time (DL_ENDED) is still running. */
bool disk_fence_timer_runs(const struct state *s, const struct node *n);
/* Applies DL_ENDED: a lost node has had enough time to stop its VMs itself (S2). */
int apply_vms_stopped_timeout(struct apply *a);
void disk_fence_reset_joined_node(struct state *s, uint32_t node, bool new_boot);
/* Clears the fencing records of a node that was removed from the cluster. */
void disk_fence_remove_node(struct state *s, uint32_t node);
/* These apply the steps of a key registration (JOB_KEY): its start, its result (`why` is NULL on success),
 * and the expiry of the retry delay. */
int check_key_registration_job(struct apply *a, const struct fence_device *f);
void apply_key_registration_result(struct apply *a, const struct job *j, const char *error);
int apply_key_retry_timeout(struct apply *a);
/* Makes all nodes register their keys again, because a registered key has vanished from the disks. */
void disk_fence_record_keys_lost(struct apply *a, const char *fence_device_name);
/*
 * Checks the addition of device f and the removal of device `removed`; either may be NULL. Rejects a new
 * device if VMs are running on its disks, because the first registered key would block the other nodes'
 * writes. Rejects the removal of a device that still blocks a node.
 */
int check_disk_fence_device_change(struct apply *a, const struct fence_device *added,
                                   const struct fence_device *removed);

/* ---- decisions (decide/fence.c) ---- */

void decide_key_registration(struct decide *d, const struct node *n);

#endif
