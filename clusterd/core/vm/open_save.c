#include "core/vm/open_save.h"

#include "core/site/site.h"

#include <string.h>

void open_save_forget(struct vm *vm)
{
    vm->open_save = (struct open_save){0};
}

void vm_forget_incomplete_save(struct vm *vm)
{
    open_save_forget(vm);
    if (vm->saved.tag == 0) {
        vm->saved = (struct saved_state){0};
    }
}

void vm_record_saved_state(struct vm *vm, uint64_t tag)
{
    vm->saved.tag = tag;
    vm->saved.consumed = false;
    memset(vm->saved.refusal, 0, sizeof vm->saved.refusal);
    open_save_forget(vm);
}

int open_save_check_job(struct apply *a, const struct vm *vm)
{
    if (vm->open_save.job == 0 || vm->open_save.node != a->e->node) {
        return reject(a, RC_REFUSED, "VM '%s' has no interrupted save on node %u (S7)", vm->name, a->e->node);
    }
    return 0;
}

/* S7: returns true if the job can neither run the VM nor change its disks. A restored VM stays paused until
 * its saved state is recorded, and a stop on another node ends only a copy that never ran. */
static bool job_keeps_save_valid(const struct vm *vm, enum job_kind kind, uint32_t node)
{
    return kind == JOB_PROBE || kind == JOB_FINISH_SAVE || kind == JOB_RESTORE ||
           (kind == JOB_STOP && node != vm->open_save.node);
}

void open_save_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind)
{
    if (!job_keeps_save_valid(vm, kind, a->e->node)) {
        open_save_forget(vm);
    }
    /* A save for another site is valid only together with its last replication cycle (H1). */
    if (kind == JOB_SAVE && !LEGACY_BELOW(a->s, 8) && !vm_is_failing_over(vm)) {
        vm->open_save = (struct open_save){.job = a->index, .node = a->e->node};
    }
    if (kind == JOB_FINISH_SAVE && vm->saved.path[0] == '\0') {
        vm_saved_path(a->s, vm, vm->saved.path); /* it was cleared when the VM was seen running */
    }
}

void open_save_record_job_end(struct vm *vm, const struct job *j, enum obs_state observed_state)
{
    /* One finished attempt is enough, or a node that cannot run the agent would keep the VM down (L2). */
    if (j->kind == JOB_FINISH_SAVE || (j->kind == JOB_SAVE && observed_state != OBS_UNKNOWN)) {
        open_save_forget(vm);
    }
}

bool decide_to_finish_open_save(struct decide *d, const struct vm *vm)
{
    uint32_t node = vm->open_save.node;

    if (vm->open_save.job == 0 || !decide_ready(d, node)) {
        return false;
    }
    if ((vm->unseen | (vm_claim_set(vm) & ~NODE_BIT(node))) != 0) {
        return false;
    }
    (void)decide_emit_job(d, vm, JOB_FINISH_SAVE, node,
                          "the result of saving the VM was lost, so its node checks whether the save "
                          "completed, and otherwise aborts it (C6)");
    return true;
}
