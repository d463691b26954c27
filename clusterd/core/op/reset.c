/*
 * reset.c - hard-resets a running VM, on an operator's command or because its guest is hung or fails its
 * application check.
 */
#include "core/op/op.h"
#include "core/guest/boot.h"
#include "core/guest/hook.h"

static int begin_vm_reset(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING) {
        return reject(a, RC_REFUSED, "VM '%s' is %s; only a running VM can be reset", vm->name,
                      vm_state_text(a->s, vm));
    }
    o = vm_begin_op(a, vm, OP_RESET);
    if (o == NULL) {
        return a->out->rc;
    }
    o->from = vm->claim[0].node;
    return 0;
}

/* Clears the guest's status after a reset. The node reports it again when the guest agent responds. */
static void handle_vm_reset_end(struct apply *a, const struct op *o)
{
    struct vm *vm = state_vm(a->s, o->subject);

    if (vm != NULL && o->state == OPS_DONE) {
        guest_forget(vm);
        hook_record_boot(vm);
        boot_record_reset(a, vm);
        boot_record_progress(a, vm);
    }
}

static void decide_vm_reset_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->claims == 0) {
        decide_op_failed(d, o, "the VM has stopped");
    } else if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
    } else if (o->state == OPS_QUEUED) {
        (void)decide_emit_job(d, vm, JOB_RESET, vm->claim[0].node,
                              o->recovery ? o->why : "requested by an operator");
    } else {
        decide_op_failed(d, o, "the node was lost before it reported whether the VM was reset");
    }
}

const struct op_driver op_reset = {.command = EV_CMD_VM_RESET,
                                   .begin = begin_vm_reset,
                                   .ended = handle_vm_reset_end,
                                   .next_of_vm = decide_vm_reset_step};
