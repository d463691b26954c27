#include "core/tally.h"

#include "core/apply/apply.h"

static_assert(TALLY_OP_STATES == OPS_STATES, "size");

const uint32_t tally_bounds[TALLY_BOUND_COUNT] = {
#define X(ms) ms,
    TALLY_BOUNDS(X)
#undef X
};

void tally_add_difference(struct tally *sum, const struct tally *minuend, const struct tally *subtrahend)
{
    uint64_t *s = (uint64_t *)sum;
    const uint64_t *m = (const uint64_t *)minuend, *l = (const uint64_t *)subtrahend;

    for (unsigned i = 0; i < sizeof *sum / sizeof *s; i++) {
        s[i] += m[i] - l[i];
    }
}

/* Counts the node's loss, and records the start of an outage for each VM that ran there. A VM that was
 * still starting keeps the start time of its earlier outage (down_ms). */
void tally_record_node_loss(struct apply *a, const struct node *n)
{
    a->s->tally.losses++;
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];
        const struct claim *c = vm_claim(vm, n->id);

        if (c != NULL && (c->ran || c->obs == OBS_RUNNING)) {
            vm->down_ms = a->e->time_ms;
            vm->down_by = TALLY_NODE;
        }
    }
}

void tally_record_vm_outage_start(struct apply *a, struct vm *vm)
{
    vm->down_ms = a->e->time_ms;
    vm->down_by = TALLY_VM;
}

static void record_recovery(struct tally_times *t, int64_t ms)
{
    t->n++;
    t->ms += (uint64_t)ms;
    for (unsigned i = 0; i < TALLY_BOUND_COUNT; i++) {
        if (ms <= tally_bounds[i]) {
            t->within[i]++;
            return;
        }
    }
}

/* Counts the operation. A successful start also ends the VM's outage; if the start was an automatic
 * recovery, the outage's duration is recorded. */
void tally_count_finished_op(struct apply *a, const struct op *o)
{
    struct vm *vm = state_vm(a->s, o->subject);

    a->s->tally.ended[o->kind][o->state]++;
    if (vm != NULL && o->kind == OP_START && o->state == OPS_DONE) {
        if (o->recovery && vm->down_ms != 0 && a->e->time_ms >= vm->down_ms) {
            record_recovery(&a->s->tally.recovered[vm->down_by], a->e->time_ms - vm->down_ms);
        }
        vm->down_ms = 0;
    }
}
