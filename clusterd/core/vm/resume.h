/* resume.h - the limits on resuming a paused VM, and guests that can never be resumed. */
#ifndef CLUSTERD_CORE_VM_RESUME_H
#define CLUSTERD_CORE_VM_RESUME_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Counts a resume that failed or timed out. vm->conflicts counts those that met an I/O error. */
void resume_count_failure(const struct state *s, struct vm *vm, const struct job *j);
/* An operator has started the VM, or its storage is back: the cluster may try again. */
void resume_forget_failures(struct vm *vm);
/*
 * The cluster has stopped trying to resume the VM. The VM stays paused and keeps its memory, because a failed
 * resume does not prove that the guest is dead. Only an operator may discard that memory.
 */
bool resume_is_abandoned(const struct vm *vm);
/* The same. If true, it also notes the problem and the remedy. */
bool decide_resume_abandoned(struct decide *d, const struct vm *vm);
/* Counts a crash if the job has stopped a guest after a KVM internal error. True: its operation has ended. */
bool resume_found_crash(struct apply *a, struct vm *vm, const struct job *j);

#endif
