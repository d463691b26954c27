/*
 * exclusive.h - exclusive volumes: file systems that must be mounted on at most one node at a time (D5).
 * Mounting such a file system twice destroys it. The volume therefore has claims, like a VM (C1):
 * volume.held is the set of nodes where it might be mounted. A node is added to the set before any agent
 * runs there. It is removed when its agents confirm the unmount, or when it is fenced. The volume's VMs
 * run on the node that has mounted it, and leave that node together.
 */
#ifndef CLUSTERD_CORE_EXCLUSIVE_H
#define CLUSTERD_CORE_EXCLUSIVE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* ---- exclusive/apply.c ---- */

/* Gives every node that is not offline a claim on a new volume, because any of them might already have it
 * mounted (C1, D5). */
void exclusive_assume_mounted_on_all_nodes(const struct state *s, struct volume *v);
/* Returns a VM that might be using the volume on that node, directly or through an agent's job, or NULL. */
const struct vm *exclusive_find_vm_using_volume(const struct state *s, const struct volume *v, uint32_t node);
/* Returns the first exclusive volume that holds a file of the VM, or NULL. */
const struct volume *vm_exclusive(const struct state *s, const struct vm *vm);
/* Rejects a volume job that could mount the volume twice, or unmount it while a VM uses it. */
int check_exclusive_job(struct apply *a, const struct volume *v);
/* Whether the node is allowed to repeat an unmount whose result is unconfirmed. Only another unmount
 * releases the claim, so the node need not have reported its VMs in this term (its libvirt might not be
 * answering). */
bool exclusive_may_retry_stop(const struct state *s, const struct volume *v, uint32_t node);
/* Updates the volume's claims when one of its jobs begins. */
void exclusive_record_job_start(struct volume *v, enum job_kind kind, uint32_t node);
/* Applies the result, or the timeout, of a volume job. */
void exclusive_apply_job_result(struct apply *a, struct volume *v, const struct job *j);
/* Rejects running the VM on a node that has not mounted all of the VM's exclusive volumes. */
int check_vm_volumes_mounted(struct apply *a, const struct vm *vm, uint32_t node);
/* Gives a joining node a claim on every exclusive volume, until it reports what it has mounted. */
void exclusive_assume_held_by_node(struct state *s, uint32_t node);
/* Releases the volume claims of a node that was fenced, has rebooted or has left cleanly. */
void exclusive_release_node_holds(struct state *s, uint32_t node);

/* ---- exclusive/decide.c ---- */

/* Schedules the next job to get the volume mounted on exactly one node, or unmounted if it is being
 * removed. */
void decide_exclusive_volume_jobs(struct decide *d, const struct volume *v);
/* For a drain that has no VMs left to move. Returns true once no exclusive volume can be mounted on the node.
 * Otherwise `failure` receives why the drain must stop waiting for that, or "". */
bool exclusive_release_drained_node(struct decide *d, uint32_t node, char failure[TEXT_SIZE]);
/* Returns the nodes where the VM can use the volume: the node that has mounted it, and those that the
 * volume can move to together with its VMs. */
node_set exclusive_usable_nodes(const struct decide *d, const struct vm *vm, const struct volume *v);
/* Writes why a VM cannot use the volume on that node. Sets *may_be_temporary if the obstacle may be
 * temporary. */
void exclusive_why_unusable(const struct decide *d, const struct volume *v, uint32_t node,
                            bool *may_be_temporary, char why[TEXT_SIZE]);

#endif
