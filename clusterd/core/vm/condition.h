/*
 * condition.h - VMs that libvirt lists as running, although their guest sleeps or their QEMU is frozen.
 *
 * The condition changes no claim, and the recorded state stays "running". The cluster leaves a frozen QEMU
 * alone, because it may only be waiting for storage. Only a forced stop by an operator kills it.
 */
#ifndef CLUSTERD_CORE_VM_CONDITION_H
#define CLUSTERD_CORE_VM_CONDITION_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

int apply_vm_condition(struct apply *a);
void condition_forget(struct vm *vm);

bool vm_is_frozen(const struct vm *vm);
/* Whether the VM was last reported as running on a node that has lost one of its volumes or LUNs (D8). */
bool vm_runs_without_storage(const struct state *s, const struct vm *vm);
/* Whether either is the case, so that the VM does not count as running. */
bool vm_hangs(const struct state *s, const struct vm *vm);
/* Returns "sleeping", "frozen" or "". */
const char *condition_key(const struct vm *vm);
/* Describes an enum vm_condition in a clause about "the VM". Static storage. */
const char *condition_text(uint64_t condition);
/* Advises how to end the freeze of a frozen VM. */
void condition_freeze_hint(const struct state *s, const struct vm *vm, char hint[TEXT_SIZE]);

/* Whether the VM is frozen, and the cluster begins nothing on it. False if its node has lost its volume,
 * because the storage loss policy then decides (D8). */
bool freeze_blocks_vm(const struct state *s, const struct vm *vm);
/* Whether the VM is frozen, and its operation is an operator's forced stop. */
bool frozen_vm_must_be_killed(const struct state *s, const struct vm *vm);
/* Notes that the VM waits because it is frozen, and fails operation `o` unless it is NULL. */
void decide_to_leave_frozen_vm(struct decide *d, const struct vm *vm, const struct op *o);

#endif
