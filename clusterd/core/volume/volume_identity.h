/*
 * volume_identity.h - a volume is the same storage on every node (D9).
 *
 * A volume with files stores a nonce, which is replaced in rounds. One node, the writer, commits the next
 * nonce as pending, writes it, and reads it back. It becomes current when a second node has read it, or when
 * there is no second node. Nonces only grow, so storage with a nonce below the current one is a copy. A node
 * that mounts the volume is unverified until it has read a nonce that was announced after its mount: a copy
 * made a second ago still has the current one.
 *
 * A volume without files is identified by the id that its storage reports (LVM UUID, Ceph fsid).
 */
#ifndef CLUSTERD_CORE_VOLUME_IDENTITY_H
#define CLUSTERD_CORE_VOLUME_IDENTITY_H

#include "core/apply/apply.h"

#define IDENTITY_LEVEL 7

/* What an EV_VOLUME_NONCE reports, in its `num`. Stored in the journal: add new values at the end. */
enum nonce_step {
    NONCE_ANNOUNCE,  /* the node will write the next nonce */
    NONCE_WRITTEN,   /* it wrote nonce `index`, and read back `id` */
    NONCE_READ,      /* it expected at least `index`, and read `id` */
    NONCE_UNKNOWN,   /* the read or write failed or timed out; text = why */
    NONCE_FULL,      /* there is no space for nonce `index` */
    NONCE_REMOUNTED, /* another file system is mounted at the volume's path */
    NONCE_STEPS
};

/* ---- volume_identity.c ---- */

/* Nodes that have mounted the volume and are known to see its storage. */
node_set volume_verified(const struct volume *v);
/* Those of them where a VM may start now: their last read succeeded. */
node_set volume_usable(const struct volume *v);
/* The node has just mounted the volume, and the next round will show whether it may use it. */
bool volume_is_being_verified(const struct volume *v, uint32_t node);
/* Says why the node cannot use the volume. True if it is being started or verified there, so waiting helps.
 */
bool volume_is_missing_briefly(const struct volume *v, uint32_t node, char why[TEXT_SIZE]);
/* The first volume that the VM's files move from or to, and that is not verified on the node; NULL: none. */
const struct volume *copy_unverified_volume(const struct state *s, const struct vm *vm, uint32_t node);
/* The first volume of the VM that is being verified on the node; NULL: none. */
const struct volume *vm_volume_being_verified(const struct state *s, const struct vm *vm, uint32_t node);
/* Every volume of the VM was verified to be the same storage on both nodes. */
bool vm_storage_is_shared(const struct state *s, const struct vm *vm, uint32_t x, uint32_t y);
/* The node sees different storage as one of the VM's volumes. */
bool vm_storage_differs(const struct state *s, const struct vm *vm, uint32_t node);
/* A VM whose files on the volume a job on the node may be about to open; NULL: none. A new mount must wait.
 */
const struct vm *volume_being_opened(const struct state *s, const struct volume *v, uint32_t node);
/* A volume that has failed on the node of this disk copy, and is not mounted again until the copy ends. */
const struct volume *copy_delays_mount(const struct state *s, const struct job *j);
/* An unresolved live migration may still deliver a VM on the volume to the node. */
bool volume_awaits_arrival(const struct state *s, const struct volume *v, uint32_t node);
/* Rejects a launch of the VM on a node that cannot use one of its volumes. */
int check_volumes_verified(struct apply *a, const struct vm *vm, uint32_t node);

/* ---- volume_nonce.c ---- */

/* The node that announces the next nonce; 0: none can. */
uint32_t nonce_writer(const struct volume *v);
/* A node waits for a new nonce, so the next round must not wait for its regular time. */
bool nonce_is_due(const struct volume *v);
/* The lowest nonce that the node must find if it reads now. */
uint64_t nonce_expected(const struct volume *v, uint32_t node);
/* Whether that result of a read would change the state. */
bool nonce_is_news(const struct volume *v, uint32_t node, uint64_t expected, uint64_t found);
int apply_volume_nonce(struct apply *a);
int apply_volume_unverified(struct apply *a);
/* The pending nonce never becomes current, so nobody is verified by it. */
void nonce_abandon_round(struct volume *v);
/* The node sees different storage, so it does not have the volume. */
void identity_differs(struct apply *a, struct volume *v, uint32_t node);
/* The node no longer has the volume mounted. */
void identity_forget(struct volume *v, uint32_t node);
/* L1: VMs whose starts have failed on the volume need not wait for their next retry. */
void volume_retry_starts(struct apply *a, const struct volume *v);
void describe_nonce(const struct event *e, const char *node, char *out, size_t size);

/* ---- volume_accept.c ---- */

/* Whether the result of the monitor in e tells something that an older version did not record. */
bool identity_is_news(const struct volume *v, const struct event *e);
/* An operator has decided that this start job takes whatever storage it finds. */
bool identity_accepts(const struct volume *v, const struct job *j);
/* a->e is the result of a job that mounts, unmounts or probes the volume. first: it was never mounted. */
void identity_job_ended(struct apply *a, struct volume *v, const struct job *j, bool first);
/* The start that e reports found other storage. An empty mount point is a lost volume instead (D8). */
bool identity_is_other_storage(const struct event *e);
/* Records what a successful start or monitor has reported. */
void identity_learn(struct apply *a, struct volume *v);
int cmd_volume_accept(struct apply *a);

#endif
