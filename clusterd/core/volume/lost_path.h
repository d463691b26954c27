/*
 * lost_path.h - a node loses its way to a volume that others have (D8).
 *
 * Its VMs stand still: QEMU pauses them at an I/O error, or hangs in the kernel. They wait there and go on by
 * themselves when the way is back, or leave the node, as their owner wishes (storage_loss): live, else by a
 * fence, since what a QEMU has written may yet reach the storage from its kernel after it has ended.
 */
#ifndef CLUSTERD_CORE_LOST_PATH_H
#define CLUSTERD_CORE_LOST_PATH_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* ---- apply/lost_path.c ---- */

/* The node has lost the volume, for what runs there uses it; it has it again; all that ran there is gone. */
void volume_lose(struct apply *a, struct volume *v, uint32_t node);
void volume_regain(struct apply *a, struct volume *v, uint32_t node);
void loss_node_down(struct state *s, uint32_t node);
/* Its storage is there again, but its mount has died, and VMs that have files of that one open keep it. */
void volume_dies(struct apply *a, struct volume *v, uint32_t node);
/* Counts a resume that failed with an I/O error. The agent reports whether the storage worked meanwhile. */
void loss_resume_failed(struct apply *a, struct vm *vm, uint32_t node);
/* The files that its QEMU has open fail on storage that works, as after an expired NFS lease. */
bool vm_has_stale_files(const struct vm *vm);
/* The first volume of the VM that the node has lost; NULL: none. */
const struct volume *vm_lost_volume(const struct state *s, const struct vm *vm, uint32_t node);
/* C4: what may be said of the VM there: not that it is gone, while its writes may be in the node's kernel. */
enum obs_state loss_hides(const struct state *s, const struct vm *vm, uint32_t node, enum obs_state obs);
/* storage_loss=move holds for it. */
bool vm_moves_on_loss(const struct state *s, const struct vm *vm);
/* It is to leave the node by now: others write to each volume that it misses there. */
bool vm_leaves_loss(const struct state *s, const struct vm *vm, uint32_t node);
/* D8, N6: a running node can be fenced, no other node is failing, and the others keep quorum. Else `why`. */
bool node_is_dispensable(const struct state *s, const struct node *n, char why[TEXT_SIZE]);
/* The node may be emptied (fence: and then fenced) so that the VMs which stand still there start elsewhere.
 * False: why says what forbids it. */
bool loss_allows(const struct state *s, const struct node *n, bool fence, char why[TEXT_SIZE]);
void loss_deadlines(const struct state *s, const struct volume *v,
                    void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_loss(struct apply *a);
/* So many fences of the node for that loss have failed; the pause before the next one begins, a longer one
 * each time (L2). */
unsigned loss_fences_failed(const struct state *s, const struct volume *v, uint32_t node);
void loss_fence_fails(struct state *s, uint32_t node);
/* "VMs 'db1', 'web1' and 3 more stand still there until …": of a volume that the node has lost.
 */
void loss_say(const struct state *s, const struct volume *v, uint32_t node, char out[TEXT_SIZE]);

/* ---- decide/lost_path.c ---- */

/* The VM's own next step, while its node has lost a volume of it. False: as ever. */
bool decide_loss(struct decide *d, const struct vm *vm);
/* It stands paused, and the files that it has open are dead for good: it is ended, to start anew. */
bool decide_dead_mount(struct decide *d, const struct vm *vm);
/* Stops a VM for which vm_has_stale_files() holds, so that it restarts, or notes why it stays paused. False:
 * the VM is handled as usual. */
bool decide_stale_files(struct decide *d, const struct vm *vm);
/* S2: without the node, the journal's reachable members are a majority. Else `why`. */
bool members_suffice(const struct decide *d, uint32_t node, char why[TEXT_SIZE]);
/* L1: after a fence, all VMs of the node that `leaves` selects find a place. alone: as in struct place. */
typedef bool (*vm_filter)(const struct state *s, const struct vm *vm, uint32_t node);
bool vms_fit_elsewhere(struct decide *d, uint32_t node, vm_filter leaves, bool alone, char why[TEXT_SIZE]);
/* VMs stand still on the node and cannot leave it live: it is emptied of all others, then fenced. */
void decide_loss_of_node(struct decide *d, const struct node *n);
/* The next step of that, while the drain runs that has begun for it. */
void loss_drain_next(struct decide *d, const struct op *drain);
/* For people: only a fence can move a VM off the node, and `why` says what prevents it. */
bool loss_fence_is_blocked(const struct state *s, const struct world *w, const struct node *n,
                           char why[TEXT_SIZE]);

#endif
