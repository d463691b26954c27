/*
 * power.h - a VM's power, as a guest cluster needs it to fence a member (G4).
 *
 * An operator's forced stop is a power-off: only `vm start` undoes it. A VM is *off* when no QEMU process of
 * it can exist anywhere, and none can come back without a command.
 */
#ifndef CLUSTERD_CORE_VM_POWER_H
#define CLUSTERD_CORE_VM_POWER_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define POWER_OFF_LEVEL 11

/* Returns true if the VM is off; otherwise `why` says how it might run. Only a current state may be asked
 * (shell/consensus/barrier.h). */
bool vm_is_off(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);

/* Whether the VM was powered off, but may still have a QEMU process or a saved state. */
bool power_off_is_unfinished(const struct vm *vm);
/* Rejects a job that would let a VM run that was powered off, or is off. */
int power_check_job(struct apply *a, const struct vm *vm, enum job_kind kind);
/* Gives an unfinished power-off a forced stop as its operation. Returns true if nothing else may be decided.
 */
bool power_decide_forced_stop(struct decide *d, const struct vm *vm, const struct op *o);

/* Handles an inventory of a node that has returned from a disk fence without a reboot. */
void power_apply_inventory(struct apply *a, const struct node *n);
void power_handle_level_raise(struct state *s, unsigned old_level);

#endif
