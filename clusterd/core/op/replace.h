/*
 * replace.h - the operation that holds a stopped VM while a creation (create.h) restores new disks for it
 * (D17).
 *
 * It is the VM's own operation, so nothing else starts, changes or reads the VM. It has no job, because the
 * creation's worker never touches the VM's present disks. One commit then switches the definition to the new
 * disks and firmware state. If the creation ends without that commit, the VM is unchanged.
 */
#ifndef CLUSTERD_CORE_OP_REPLACE_H
#define CLUSTERD_CORE_OP_REPLACE_H

#include "core/op/op.h"

/* Returns RC_REFUSED and sets err unless the VM's disks can be replaced. Ignores its operation. */
int replace_check_vm(const struct state *s, const struct vm *vm, struct err *err);
int cmd_vm_replace(struct apply *a);
void replace_end_with_creation(struct apply *a, const struct op *creation);

#endif
