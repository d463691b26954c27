#include "shell/job/cancel.h"

#include "core/op/cancel.h"
#include "shell/base/progress.h"

bool cancel_should_interrupt_agent(const struct jobs *js, const struct run *r)
{
    const struct state *s = js->local->st;
    const struct op *o = state_op(s, r->job.op);

    if (o == NULL || !o->cancel || r->clears_up) {
        return false;
    }
    if (r->job.kind == JOB_MIGRATE &&
        progress_is_post_copy(progress_get_live_migration(js->progress, o->id))) {
        return false; /* the agent must stay to resume post-copy if the link fails (C5) */
    }
    return cancel_effect_on_job(s, &r->job) == CANCEL_INTERRUPTS;
}

/* Stopping the preload is safe because the saved state is committed, so the VM can be restored from its
 * file (S7). Otherwise every later agent for the VM on this node would queue behind the preload. */
bool cancel_should_stop_preload(const struct jobs *js, const struct run *r)
{
    const struct vm *vm = state_vm(js->local->st, r->job.subject);
    const struct op *o = state_op(js->local->st, r->job.op);

    return vm != NULL && vm->saved.tag == r->job.id && (o == NULL || o->cancel || o->state >= OPS_DONE);
}
