/*
 * update.c - applies as much of a pending definition as possible to a running VM. vm/definition.c begins
 * the operation.
 */
#include "core/op/op.h"

static void decide_definition_update_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->next == NULL) {
        decide_op_end(d, o, OPS_DONE, "the VM matches its definition");
    } else if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
    } else if (o->state == OPS_QUEUED && vm->claims != 0) {
        (void)decide_emit_job(d, vm, JOB_UPDATE, vm->claim[0].node,
                              "an operator changed the VM's definition");
    } else {
        decide_op_failed(d, o, "the node was lost before it reported which changes were applied");
    }
}

const struct op_driver op_update = {.next_of_vm = decide_definition_update_step};
