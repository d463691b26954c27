/*
 * rename.h - `vm rename`.
 *
 * Operators choose a replica by its name. So the new name of a replicated VM is first announced, and the VM
 * is renamed only after the replica site has acknowledged it.
 */
#ifndef CLUSTERD_CORE_VM_RENAME_H
#define CLUSTERD_CORE_VM_RENAME_H

#include "core/apply/apply.h"

int apply_vm_rename(struct apply *a);
/* Returns the name that the replica site is to show for this replicated VM. */
const char *rename_name_for_replica(const struct vm *vm, int64_t now_ms);

#endif
