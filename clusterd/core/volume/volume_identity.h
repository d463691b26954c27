/*
 * volume_identity.h - verifies that a volume is the same storage on every node (D9).
 *
 * A volume that holds files stores a nonce, which is replaced in rounds. In each round, one node (the
 * writer) announces the next nonce in the journal, writes it to the volume, and reads it back. This
 * pending nonce becomes the current one when a second node has read it, or when there is no second node.
 *
 * Nonces only grow, so storage with a nonce below the current one is an outdated copy, such as a snapshot.
 * A very recent copy still has the current nonce. Therefore a node that mounts the volume is unverified
 * until it has read a nonce that was announced after its mount.
 *
 * A volume without files is identified by the ID that its storage reports (LVM UUID, Ceph fsid).
 */
#ifndef CLUSTERD_CORE_VOLUME_IDENTITY_H
#define CLUSTERD_CORE_VOLUME_IDENTITY_H

#include "core/apply/apply.h"

/* What an EV_VOLUME_NONCE reports, in its `num`. Stored in the journal: add new values at the end. */
enum nonce_step {
    NONCE_ANNOUNCE, /* the node will write the next nonce */
    NONCE_WRITTEN,  /* the node wrote the nonce in the event's `index`, and read back the one in `id` */
    NONCE_READ,    /* the node read the nonce in the event's `id`, and expected at least the one in `index` */
    NONCE_UNKNOWN, /* the read or write failed or timed out; `text` has the reason */
    NONCE_FULL,    /* the volume is too full to write the nonce in the event's `index` */
    NONCE_REMOUNTED, /* another file system is mounted at the volume's path */
    NONCE_STEPS
};

/* ---- volume_identity.c ---- */

/* Whether no node has ever mounted the volume. Only then may an empty directory be taken for its storage. */
bool volume_is_new(const struct state *s, const struct volume *v);
/* Returns the nodes that have mounted the volume and are known to see its correct storage. */
node_set volume_verified_nodes(const struct volume *v);
/* Returns the verified nodes whose last read of the nonce succeeded. VMs are allowed to start only on
 * these. */
node_set volume_usable_nodes(const struct volume *v);
/* Whether the node has mounted the volume, but is not allowed to use it until it has read a newly written
 * nonce. False if that check has failed or cannot proceed. */
bool volume_is_being_verified(const struct volume *v, uint32_t node);
/* Writes why the node cannot use the volume. Returns true if waiting helps, because the volume is being
 * mounted or verified there. */
bool volume_unavailability_is_temporary(const struct volume *v, uint32_t node, char why[TEXT_SIZE]);
/* Returns the first volume of the VM's storage migration that is not verified on the node, or NULL. */
const struct volume *copy_find_unverified_volume(const struct state *s, const struct vm *vm, uint32_t node);
/* Returns the first of the VM's volumes that is being verified on the node, or NULL. */
const struct volume *vm_volume_being_verified(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether every volume of the VM was verified to be the same storage on both nodes. */
bool vm_storage_is_same_on_both_nodes(const struct state *s, const struct vm *vm, uint32_t node_a,
                                      uint32_t node_b);
/* Whether, for one of the VM's volumes, the node sees storage other than the volume's correct storage. */
bool vm_has_different_storage_on_node(const struct state *s, const struct vm *vm, uint32_t node);
/* Returns a VM with a job on the node that might be about to open the VM's files on the volume, or NULL. A
 * new mount must wait for that job. */
const struct vm *volume_find_vm_opening_files(const struct state *s, const struct volume *v, uint32_t node);
/* For a job that copies a VM's disks, returns a volume that the job uses and that has failed on the job's
 * node, or NULL. That volume cannot be mounted again until the job ends. */
const struct volume *copy_find_unmounted_job_volume(const struct state *s, const struct job *j);
/* Whether a VM that uses the volume might still arrive on the node, through a live migration whose outcome
 * is not known yet. */
bool volume_has_vm_migrating_to_node(const struct state *s, const struct volume *v, uint32_t node);
/* Rejects a launch of the VM on a node that cannot use one of its volumes. */
int check_volumes_verified(struct apply *a, const struct vm *vm, uint32_t node);

/* ---- volume_nonce.c ---- */

/* Returns the node that is to announce and write the volume's next nonce, or 0 if none can. */
uint32_t nonce_choose_writer_node(const struct volume *v);
/* Whether the volume's nonce must be replaced ahead of schedule, for example because a node has mounted
 * the volume and needs a new nonce to be verified. */
bool nonce_new_round_is_due(const struct volume *v);
/* Returns the lowest nonce that the node must find if it reads now. */
uint64_t nonce_expected_by_node(const struct volume *v, uint32_t node);
/* Whether a node that expected nonce `expected_nonce` and read `found_nonce` must report this, because the
 * report would change the cluster state. */
bool nonce_read_changes_state(const struct volume *v, uint32_t node, uint64_t expected_nonce,
                              uint64_t found_nonce);
int apply_volume_nonce_report(struct apply *a);
int apply_volume_unverified(struct apply *a);
/* Stops the current attempt to replace the nonce. The announced nonce does not become current, and reading
 * it verifies no node. */
void nonce_abandon_round(struct volume *v);
/* Records that the node sees storage other than the volume's correct storage, and so cannot use the
 * volume. */
void identity_mark_different(struct apply *a, struct volume *v, uint32_t node);
/* Clears the node's verification status, because it no longer has the volume mounted. */
void identity_clear_node(struct volume *v, uint32_t node);
/* Cancels the retry delay of the volume's VMs whose starts have failed (L1). */
void volume_reset_vm_start_retries(struct apply *a, const struct volume *v);
void describe_nonce_event(const struct event *e, const char *node_name, char *out, size_t size);

/* ---- volume_accept.c ---- */

/* Whether e, the result of a volume's `monitor` action, reports something that the state lacks: that the
 * volume has a nonce, or its storage ID. LEGACY: a state from below level 7 lacks both. */
bool identity_report_adds_nonce_flag_or_id(const struct volume *v, const struct event *e);
/* Whether j is a mount job that follows an operator's `volume accept` for its node, so that whatever
 * storage it finds becomes the volume's correct storage. */
bool identity_job_may_adopt_storage(const struct volume *v, const struct job *j);
/* Updates the node's verification status from a->e, the result of a job that mounts, unmounts or probes
 * the volume. `is_first_mount` means that the volume was never mounted before. */
void identity_record_volume_job_result(struct apply *a, struct volume *v, const struct job *j,
                                       bool is_first_mount);
/* Whether the mount that e reports found storage other than the volume's. False for an empty mount point,
 * which means that the node has lost the volume (D8). */
bool identity_event_shows_other_storage(const struct event *e);
/* Records whether the volume has a nonce, and its storage ID, from a->e: the successful result of the
 * volume agent's `start` or `monitor` action. */
void identity_record_report(struct apply *a, struct volume *v);
int cmd_volume_accept(struct apply *a);

#endif
