/*
 * blocker.h - the two sources of vm->fixed, the reason why a VM can neither migrate live nor be saved.
 *
 * Every node checks the VM's definition (EV_VM_HOST). The node that runs the VM also checks the running
 * domain and its QEMU (EV_VM_BLOCKER). The definition's reason takes precedence.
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

#endif
