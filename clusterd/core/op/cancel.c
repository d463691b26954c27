#include "core/op/cancel.h"

#include "core/event.h"

/* A guest might still shut down after its stop job was interrupted. The cluster would mistake that for a
 * shutdown by the guest's user, and leave the VM off. So the job is interrupted only if an operator
 * requested the stop. */
static enum cancel_effect cancel_effect_on_stop_job(const struct op *o, const struct job *j)
{
    if ((j->flags & EVF_FORCE) != 0) {
        return CANCEL_AWAITS_STEP;
    }
    if (o == NULL || op_row(o->kind)->restarts) {
        return CANCEL_AWAITS_SHUTDOWN;
    }
    return o->parent == 0 && !o->recovery ? CANCEL_INTERRUPTS : CANCEL_AWAITS_SHUTDOWN;
}

enum cancel_effect cancel_effect_on_job(const struct state *s, const struct job *j)
{
    if (j->kind == JOB_STOP) {
        return cancel_effect_on_stop_job(state_op(s, j->op), j);
    }
    if (j->kind == JOB_RESTORE) {
        const struct vm *vm = state_vm(s, j->subject);

        return vm != NULL && vm->saved.tag != 0 ? CANCEL_INTERRUPTS : CANCEL_AWAITS_MEMORY;
    }
    return j->kind == JOB_START || j->kind == JOB_SAVE || j->kind == JOB_MIGRATE ||
                   job_row(j->kind)->time == TIME_COPY
               ? CANCEL_INTERRUPTS
               : CANCEL_AWAITS_STEP;
}

bool cancel_shutdown_is_overtaken(const struct state *s, const struct job *j)
{
    const struct vm *vm = j->kind == JOB_STOP ? state_vm(s, j->subject) : NULL;
    const struct op *o = vm != NULL && vm->op != j->op ? state_op(s, vm->op) : NULL;

    return o != NULL && o->kind == OP_STOP && (o->flags & ~j->flags & EVF_FORCE) != 0;
}
