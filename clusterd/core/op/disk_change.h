/*
 * disk_change.h - the operation that changes a VM's disk images: it adds, reverts to or removes a snapshot,
 * enlarges a disk, or deletes the disks together with the VM (D15).
 *
 * One job does the work, on the node where the VM runs. A stopped VM gets a claim for the duration of the
 * job, so it starts nowhere until the job has ended or its node is fenced. A revert changes the disks one
 * after the other, so vm->reverting prevents a start until one has finished.
 */
#ifndef CLUSTERD_CORE_OP_DISK_CHANGE_H
#define CLUSTERD_CORE_OP_DISK_CHANGE_H

#include "core/state.h"

/* Bits of op->phase, besides START_CONFIRMED. */
#define CHANGE_DONE   8u  /* the disks are reverted, and the VM is being started */
#define CHANGE_MARKED 16u /* the current job has set vm->reverting */
#define CHANGE_FIRST  32u /* the current job is the operation's first */

struct apply;

/* Whether the change concerns vm->disk[disk]. */
static inline bool disk_change_has_disk(const struct disk_change *change, unsigned disk)
{
    return (change->disks >> disk & 1) != 0;
}

bool disk_change_involves_volume(const struct state *s, const struct vm *vm, const struct disk_change *change,
                                 const struct volume *v);
/* Returns a word such as "snapshot-add" (static storage). */
const char *disk_action_key(enum disk_action action);
/* Returns DISK_ACTIONS for any other word, and for NULL. */
enum disk_action disk_action_from_key(const char *key);
/* Returns another VM whose current or pending definition uses the file, also as a backing file, or NULL. */
const struct vm *disk_change_find_other_user(const struct state *s, const struct vm *vm, const char *path);
/* Whether the job works on a stopped VM, whose only claim was entered for this job. */
bool disk_change_job_is_offline(const struct vm *vm, const struct job *j);
/* Writes why the VM cannot start while vm->reverting is set, and the remedy. */
void disk_change_describe_open_revert(const struct vm *vm, char why[TEXT_SIZE], char hint[TEXT_SIZE]);
/* Rejects a start while vm->reverting is set. */
int disk_change_check_vm_may_start(struct apply *a, const struct vm *vm);

/* These check that JOB_CHANGE_DISKS may begin, record its start, and apply its result. */
int disk_change_check_job(struct apply *a, const struct vm *vm);
void disk_change_record_job_start(struct apply *a, struct vm *vm);
/* The VM may have been removed afterwards. */
void disk_change_apply_job_result(struct apply *a, struct vm *vm, const struct job *j);

#endif
