#include "core/vm/condition.h"

#include "core/op/op.h"
#include "core/volume/lost_path.h"

static bool report_is_current(const struct event *e, const struct vm *vm)
{
    if (e->origin != e->node || vm->claims == 0 || vm->claim[0].node != e->node) {
        return false;
    }
    /* A job may have woken the guest since, but none ends a freeze. */
    return e->index >= (e->num == CONDITION_SLEEPING ? vm->changed : vm->claim[0].index);
}

int apply_vm_condition(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);

    if (vm == NULL) {
        return a->out->rc;
    }
    if (e->num >= CONDITIONS || !report_is_current(e, vm)) {
        return reject(a, RC_REFUSED, "the report on the condition of VM '%s' is outdated, and is ignored",
                      vm->name);
    }
    a->s->room++; /* reconsider the VMs that wait for this one to move */
    if (e->num == CONDITION_NORMAL) {
        condition_forget(vm);
    } else if (e->num != vm->condition) {
        vm->condition = (uint32_t)e->num;
        vm->condition_ms = e->time_ms;
    }
    return 0;
}

void condition_forget(struct vm *vm)
{
    vm->condition = CONDITION_NORMAL;
    vm->condition_ms = 0;
}

bool vm_is_frozen(const struct vm *vm)
{
    return vm->condition == CONDITION_STOPPED || vm->condition == CONDITION_BLOCKED;
}

bool vm_runs_without_storage(const struct state *s, const struct vm *vm)
{
    struct lost_storage lost;

    for (const struct claim *c = vm->claim; c < vm->claim + vm->claims; c++) {
        if (c->obs == OBS_RUNNING && vm_find_lost_storage(s, vm, c->node, &lost)) {
            return true;
        }
    }
    return false;
}

bool vm_hangs(const struct state *s, const struct vm *vm)
{
    return vm_is_frozen(vm) || vm_runs_without_storage(s, vm);
}

const char *condition_key(const struct vm *vm)
{
    static const char *const keys[CONDITIONS] = {"", "sleeping", "frozen", "frozen"};

    return keys[vm->condition];
}

const char *condition_text(uint64_t condition)
{
    static const char *const texts[CONDITIONS] = {
        [CONDITION_NORMAL] = "the VM is no longer frozen or sleeping",
        [CONDITION_SLEEPING] = "the guest is sleeping (ACPI S3)",
        [CONDITION_STOPPED] = "the VM's QEMU process is frozen, because a signal has stopped it",
        [CONDITION_BLOCKED] = "the VM's QEMU process is frozen, and may be waiting for storage",
    };

    return condition < CONDITIONS ? texts[condition] : "";
}

void condition_freeze_hint(const struct state *s, const struct vm *vm, char hint[TEXT_SIZE])
{
    text_format(hint, TEXT_SIZE, "%s on node '%s'; or kill the VM: clusterctl vm stop %s --force",
                vm->condition == CONDITION_STOPPED ? "send SIGCONT to the QEMU process" : "check the storage",
                s->node[vm->claim[0].node].name, vm->name);
}

bool freeze_blocks_vm(const struct state *s, const struct vm *vm)
{
    return vm_is_frozen(vm) && vm_find_volume_lost_on_node(s, vm, vm->claim[0].node) == NULL;
}

bool frozen_vm_must_be_killed(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm_is_frozen(vm) ? state_op(s, vm->op) : NULL;

    return o != NULL && o->kind == OP_STOP && (o->flags & EVF_FORCE) != 0;
}

void decide_to_leave_frozen_vm(struct decide *d, const struct vm *vm, const struct op *o)
{
    char hint[TEXT_SIZE], why[TEXT_SIZE];

    condition_freeze_hint(d->s, vm, hint);
    text_format(why, sizeof why, "%s; %.300s", condition_text(vm->condition), hint);
    decide_note(d, "%s", why);
    if (o != NULL) {
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, why);
    }
}
