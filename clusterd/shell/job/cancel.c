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

/* A preload reads a VM's memory on the target node while the source is still saving it. Stopping it is
 * safe once the saved state is committed, because the VM can then be restored from its file (S7). If it
 * kept running, every later agent for the VM on this node would wait behind it. */
bool cancel_should_stop_memory_preload(const struct jobs *js, const struct run *r)
{
    const struct vm *vm = state_vm(js->local->st, r->job.subject);
    const struct op *o = state_op(js->local->st, r->job.op);

    return vm != NULL && vm->saved.tag == r->job.id && (o == NULL || o->cancel || o->state >= OPS_DONE);
}
