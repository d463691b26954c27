/* quick.c - a VM moves by way of the storage: saved here, restored there (C6). migrate.c begins it. */
#include "core/op/op.h"

static int check(struct apply *a, const struct vm *vm)
{
    if (check_savable(a, vm) != 0) {
        return a->out->rc;
    }
    return vm_moves_saved(a->s, vm)
               ? 0
               : reject(a, RC_REFUSED,
                        "C1: node '%s' has not said yet whether it runs VM '%s': saved, it could not be "
                        "restored",
                        a->s->node[(uint32_t)__builtin_ctzll(vm->unseen) + 1].name, vm->name);
}

/* Older nodes know nothing of the target's claim. */
static bool is_cold(const struct state *s)
{
    return s->opt.quick_method == QUICK_COLD || s->level < QUICK_WARM_LEVEL;
}

/* quick_method=auto: two nodes of which one reads at once what the other writes have proven it with image
 * locks (C5). */
static bool may_be_late(const struct state *s, const struct vm *vm, uint32_t to)
{
    return s->opt.quick_method != QUICK_WARM && !vm_locks_proven(s, vm, vm->claim[0].node, to);
}

/* Why the guest has to stand still while its memory is written; NULL: most of it can go before that. */
static const char *why_cold(const struct decide *d, const struct vm *vm, uint32_t to)
{
    return is_cold(d->s)                     ? "quick_method=cold"
           : vm->claim[0].obs != OBS_RUNNING ? "it is paused"
           : vm_stuck_live(vm) != NULL       ? vm_stuck_live(vm) /* C4: its last writes come late */
           : vm_device(d->s, vm) != NULL     ? "it has a disk that is a device"
           : may_be_late(d->s, vm, to) ? "image locks are not proven there between the two nodes, so what "
                                         "one writes may reach the other late"
                                       : NULL;
}

bool quick_runs_on(const struct decide *d, const struct vm *vm)
{
    node_set to = vm->claims == 1 ? d->open & ~NODE_BIT(vm->claim[0].node) : 0;

    for (; to != 0; to &= to - 1) {
        if (why_cold(d, vm, (uint32_t)__builtin_ctzll(to) + 1) == NULL) {
            return true;
        }
    }
    return false;
}

/* C1: with a claim of the target's, which reads the memory while it is written. */
static void save(struct decide *d, const struct vm *vm, uint32_t to, const char *why)
{
    const char *cold = why_cold(d, vm, to);
    char text[TEXT_SIZE];
    struct event *e;

    if (is_cold(d->s)) {
        text_copy(text, sizeof text, why);
    } else {
        text_format(
            text, sizeof text, "%.300s; it %s%s", why,
            cold == NULL ? "runs on meanwhile" : "stands still meanwhile: ", cold == NULL ? "" : cold);
    }
    e = decide_emit_job(d, vm, JOB_SAVE, vm->claim[0].node, text);
    if (e != NULL) {
        e->to = to;
        e->flags = cold == NULL ? EVF_WARM : 0;
    }
}

static void next(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];
    struct event *e;
    uint32_t to;

    if (vm->claims != 0 && (claim_is_received(vm, c->node) || claim_may_be_received(d->s, vm, c->node))) {
        e = decide_emit_job(d, vm, JOB_RESTORE, c->node,
                            vm->saved.tag != 0 ? "C6: its memory is there already"
                                               : "S7: it is gone from where it was being saved, and all of "
                                                 "its memory may be there");
        if (e != NULL) {
            e->flags = EVF_WARM;
            d->starts[c->node]++; /* it never waits for starts_per_node, but later starts wait for it */
        }
        return;
    }
    if (vm->claims == 0 && vm->saved.tag == 0) {
        decide_op_failed(d, o, "the VM ended while it was saved or restored");
        return;
    }
    if (vm->claims == 0 || vm->saved.tag != 0 ||
        ((c->obs == OBS_RUNNING || vm->suspended) && c->node != o->from)) {
        bring_up(d, vm, o);
        return;
    }
    if (o->to == o->from) { /* no other node could take it once it was saved */
        decide_op_failed(d, o, "it was restored on the node that it came from");
        return;
    }
    if (op_is_spent(o)) {
        if (c->obs == OBS_PAUSED && !vm->suspended && o->tries < DRAIN_TRIES) {
            (void)decide_emit_job(d, vm, JOB_RESUME, c->node,
                                  "S6: it was not saved, so it goes on where it is");
            return;
        }
        decide_op_failed(d, o, "");
        return;
    }
    to = move_target(d, vm, o, c->node, why);
    if (to != 0) {
        save(d, vm, to, why);
    }
}

const struct op_driver op_quick = {.check = check, .next_of_vm = next};
