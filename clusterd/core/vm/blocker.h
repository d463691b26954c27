/*
 * blocker.h - the two sources of vm->fixed, the reason why a VM can neither migrate live nor be saved.
 *
 * Every node checks the VM's definition (EV_VM_HOST). The node that runs the VM also checks the running
 * domain and its QEMU (EV_VM_BLOCKER). The definition's reason takes precedence.
 *
 * The same report names a block job or backup (vm->disk_job). That is not part of vm->fixed: it can end at
 * any moment, so an outdated report must neither refuse a move nor have the VM shut down.
 */
#ifndef CLUSTERD_CORE_BLOCKER_H
#define CLUSTERD_CORE_BLOCKER_H

#include "core/apply/apply.h"

/* Returns what in the VM's definition prevents both live migration and saving, or "" if nothing does. */
const char *vm_definition_migration_blocker(const struct vm *vm);
void vm_set_definition_migration_blocker(struct vm *vm, const char *text);
/* Records what in the running VM prevents both live migration and saving. `text` is NULL or "" if nothing
 * does. */
void vm_set_runtime_migration_blocker(struct vm *vm, const char *text);

int apply_vm_migration_blocker_report(struct apply *a);

/* For a dry run's copy of the state: turns the VM's disk job, if it has one, into a blocker. */
void vm_assume_disk_job_lasts(struct vm *vm);
/* Writes how to end the VM's disk job, or "" if it has none. */
void vm_suggest_ending_disk_job(const struct state *s, const struct vm *vm, char hint[TEXT_SIZE]);

#endif
