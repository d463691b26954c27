/*
 * exclusive.h - file systems that one node mounts at a time (D5): `volume add --type exclusive`.
 *
 * Mounted twice, such a file system is destroyed. So it has claims, as a VM has (C1): volume.held are the
 * nodes where it may be mounted. A node enters them before any agent runs, and leaves them when its agents
 * have stopped and say so, or when it was fenced. Its VMs run where it is mounted, and leave that node
 * together.
 */
#ifndef CLUSTERD_CORE_EXCLUSIVE_H
#define CLUSTERD_CORE_EXCLUSIVE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* ---- apply/exclusive.c ---- */

/* C1, D5: each node that is there may have the new volume mounted already, until it has said that it has not.
 */
void exclusive_added(const struct state *s, struct volume *v);
/* A VM that may use the volume on that node, or whose files an agent is at work on there; NULL: none. */
const struct vm *exclusive_user(const struct state *s, const struct volume *v, uint32_t node);
/* The first volume with files of the VM that only one node mounts; NULL: none. */
const struct volume *vm_exclusive(const struct state *s, const struct vm *vm);
/* Refuses a job for it that could mount it twice, or take it away from a VM. */
int check_exclusive_job(struct apply *a, const struct volume *v);
/* An unmount on that node has no confirmed result. Only another unmount releases the claim, so the node may
 * repeat it without an inventory of this term (for example, while its libvirt does not answer). */
bool exclusive_may_retry_stop(const struct state *s, const struct volume *v, uint32_t node);
/* That job is in flight from now on. */
void exclusive_begins(struct volume *v, enum job_kind kind, uint32_t node);
/* What came of one. */
void exclusive_result(struct apply *a, struct volume *v, const struct job *j);
/* Refuses to bring up a VM where such a volume of it is not mounted. */
int check_mounted(struct apply *a, const struct vm *vm, uint32_t node);
/* The node is there, and has not said what is mounted. */
void exclusive_node_up(struct state *s, uint32_t node);
/* All that ran there is gone: it was fenced, has booted anew, or has left in order. */
void exclusive_node_down(struct state *s, uint32_t node);

/* ---- decide/exclusive.c ---- */

/* The next step to have it mounted on one node, or nowhere. */
void decide_exclusive(struct decide *d, const struct volume *v);
/* The nodes where the VM can use it: where it is mounted, or, while all that use it leave that node, the one
 * that it goes to with them. */
node_set exclusive_offers(const struct decide *d, const struct vm *vm, const struct volume *v);
/* Why the VM cannot use it there. *soon: that may pass by itself. */
void exclusive_say(const struct decide *d, const struct volume *v, uint32_t node, bool *soon,
                   char why[TEXT_SIZE]);

#endif
