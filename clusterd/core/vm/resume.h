/* resume.h - the limits on resuming a paused VM, and guests that can never be resumed. */
#ifndef CLUSTERD_CORE_VM_RESUME_H
#define CLUSTERD_CORE_VM_RESUME_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Counts a resume that failed or timed out. Resumes that failed with an I/O error are not counted here,
 * but in vm->conflicts. */
void resume_count_failure(const struct state *s, struct vm *vm, const struct job *j);
/* Resets the count of failed resumes, so that the cluster tries again. Called when an operator starts the
 * VM, or when its storage is back. */
void resume_reset_failure_counts(struct vm *vm);
/* Whether the cluster has stopped trying to resume the VM. The VM then stays paused and keeps its memory,
 * because a failed resume does not prove that the guest is dead. Only an operator may discard that memory. */
bool resume_is_abandoned(const struct vm *vm);
/* Like resume_is_abandoned(). If it returns true, it also writes the problem and the remedy to d->note. */
bool decide_note_if_resume_abandoned(struct decide *d, const struct vm *vm);
/* If the job found the guest halted by a KVM internal error, a panic or its watchdog, and stopped the VM,
 * counts that as a crash towards restart_limit. Returns true if this has also finished the job's operation.
 */
bool resume_handle_crashed_guest(struct apply *a, struct vm *vm, const struct job *j);

#endif
