/*
 * save.c - `vm stop --save`: saves a running VM's memory and stops the VM, so that it can resume later.
 * stop.c begins the operation.
 */
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/op/stop_order.h"
#include "core/site/site.h"
#include "core/shutdown/shutdown.h"

static int check_vm_save_allowed(struct apply *a, const struct vm *vm)
{
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING) {
        return reject(a, RC_REFUSED, "VM '%s' is %s; only a running VM can be saved", vm->name,
                      vm_state_text(a->s, vm));
    }
    return check_savable(a, vm) != 0 ? a->out->rc : member_check_pause_allowed(a, vm, "saved");
}

/* The save failed or was cancelled, so a VM that still exists should keep running. */
static void revert_wanted_state_after_save(struct vm *vm, bool cancelled)
{
    (void)cancelled;
    if (vm->claims != 0) {
        vm_set_wanted_running(vm);
    }
}

/* Marks the VM as suspended by an operator if a job finds it paused through libvirt during a live
 * migration to another site. That migration pauses the guest from within QEMU, so it cannot be the cause. */
void save_record_operator_suspend(const struct apply *a, struct vm *vm, enum obs_state observed_state)
{
    if (!LEGACY_BELOW(a->s, 7) && vm_is_failing_over_live(a->s, vm) && observed_state == OBS_PAUSED &&
        event_get(a->e, "suspended") != NULL) {
        vm->suspended = true;
    }
}

static void decide_vm_save_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->claims == 0) {
        if (vm->saved.tag != 0) {
            decide_op_end(d, o, OPS_DONE, "the VM is saved");
        } else {
            decide_op_failed(d, o, "the VM stopped while it was being saved");
        }
    } else if (op_is_spent(o)) {
        if (vm->claim[0].obs == OBS_PAUSED && o->tries < DRAIN_TRIES) {
            (void)decide_emit_job(d, vm, JOB_RESUME, vm->claim[0].node,
                                  "the VM was not saved, so it is resumed (S6)");
            return;
        }
        decide_op_failed(d, o, "");
    } else if (!vm_savable(d->s, vm)) { /* an obstacle found after the operation began (L2) */
        char why[TEXT_SIZE];

        text_format(why, sizeof why, "the VM cannot be saved%s%s", vm->fixed[0] != '\0' ? ": " : "",
                    vm->fixed);
        decide_op_failed(d, o, why);
    } else if (!stop_order_delays_op(d, vm, o)) {
        (void)decide_emit_job(d, vm, JOB_SAVE, vm->claim[0].node,
                              shutdown_owns_op(d->s, o) ? o->why : "requested by an operator");
    }
}

const struct op_driver op_save = {.check = check_vm_save_allowed,
                                  .undone = revert_wanted_state_after_save,
                                  .next_of_vm = decide_vm_save_step};
