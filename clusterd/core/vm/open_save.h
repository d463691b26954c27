/*
 * open_save.h - saves whose outcome is not known (C6).
 *
 * A save job's result is lost if its clusterd dies, but libvirt may have completed the save, or may still be
 * working on it. Before anything else happens to the VM, its node therefore finishes or aborts that save.
 */
#ifndef CLUSTERD_CORE_VM_OPEN_SAVE_H
#define CLUSTERD_CORE_VM_OPEN_SAVE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Forgets the VM's open save, whose file is then never restored. */
void open_save_forget(struct vm *vm);
/* S7: the guest has shut down, so nothing that a save has written so far is ever restored. */
void vm_forget_incomplete_save(struct vm *vm);
/* Records that the job with ID `tag` has saved the VM. */
void vm_record_saved_state(struct vm *vm, uint64_t tag);
/* Rejects a JOB_FINISH_SAVE unless the VM has an open save on the job's node. */
int open_save_check_job(struct apply *a, const struct vm *vm);
/* Call these two for each job of a VM. A job that timed out has the result OBS_UNKNOWN. */
void open_save_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind);
void open_save_record_job_end(struct vm *vm, const struct job *j, enum obs_state observed_state);
/* Schedules JOB_FINISH_SAVE if it is due, and then returns true. */
bool decide_to_finish_open_save(struct decide *d, const struct vm *vm);

#endif
