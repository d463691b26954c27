/* move.c - assigns a stopped VM to another node. migrate.c begins the operation. */
#include "core/op/op.h"

void decide_assign(struct decide *d, const struct vm *vm, const struct op *o, uint32_t avoid, uint32_t prefer,
                   uint64_t op)
{
    const struct place p = {.avoid = avoid ? NODE_BIT(avoid) : 0, .prefer = prefer};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    const struct usage used = d->used;
    bool soon = false;
    uint32_t to;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        /* Count the memory of stopped VMs assigned earlier in this round, or all would go to one node. */
        d->used.mib[id] += d->off_mib[id];
    }
    to = place_choose(d, vm, &p, &soon, why);
    d->used = used;
    if (to != 0) {
        text_format(text, sizeof text, "the VM is stopped, so only its owner node changes; %.300s%s", why,
                    d->off_mib[to] != 0 ? ", counting the stopped VMs that were just assigned to that node"
                                        : "");
        d->off_mib[to] += vm->memory_mib + d->s->opt.vm_overhead_mib;
        decide_emit_assign(d, vm, to, op, text);
        return;
    }
    decide_note(d, "%s", why);
    if (o != NULL && !soon) {
        decide_op_failed(d, o, why);
    }
}

static void decide_stopped_vm_move_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->claims != 0) {
        decide_op_failed(d, o, "the VM is no longer stopped");
    } else {
        decide_assign(d, vm, o, o->from, o->to, o->id);
    }
}

const struct op_driver op_move = {.next_of_vm = decide_stopped_vm_move_step};
