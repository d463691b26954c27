#include "core/vm/start_queue.h"

#include <stdlib.h>

#include "core/op/op.h"

unsigned start_rank(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->claims == 0 && vm->op != 0 ? state_op(s, vm->op) : NULL;
    bool is_requested = o != NULL && o->kind == OP_START && !op_is_automatic(o);

    return 2 * order_priority(vm) + !is_requested;
}

static bool node_lacks_slot(const struct decide *d, uint32_t node)
{
    return d->starts[node] >= d->s->opt.starts_per_node;
}

/* Returns the volume whose limit is all that the start waits for, or NULL. */
static const struct volume *awaited_volume(const struct state *s, const struct vm *vm)
{
    if (vm->nodes_lost_in_start != 0 || vm->set.start_after[0] != '\0') {
        return NULL;
    }
    return order_find_volume_at_start_limit(s, vm);
}

bool start_lacks_slot(const struct decide *d, const struct vm *vm)
{
    return node_lacks_slot(d, vm->queued) || awaited_volume(d->s, vm) != NULL;
}

void start_queue_clear(struct state *s)
{
    for (unsigned rank = 0; rank < START_RANKS; rank++) {
        s->start_queue[rank].n = 0;
    }
}

bool start_queue_add(struct state *s, struct vm *vm)
{
    struct start_queue *q = &s->start_queue[start_rank(s, vm)];

    if (q->n == q->cap) {
        unsigned cap = q->cap != 0 ? 2 * q->cap : 16;
        struct queued_start *grown = realloc(q->start, cap * sizeof *grown);

        if (grown == NULL) {
            return false;
        }
        q->start = grown;
        q->cap = cap;
    }
    vm->start_ticket = ++s->start_tickets;
    q->start[q->n++] = (struct queued_start){.vm = vm, .ticket = vm->start_ticket, .node = vm->queued};
    return true;
}

/* Does not read the VM, which would cost a cache miss for each of thousands of entries. */
static bool still_waits(const struct decide *d, const struct queued_start *start)
{
    return node_lacks_slot(d, start->node) ||
           (start->volume != NULL && order_volume_is_at_start_limit(d->s, start->volume));
}

/* Returns false if the VM has left the queue. */
static bool decide_queued_start(struct decide *d, struct queued_start *start)
{
    if (start->vm->start_ticket != start->ticket) {
        return false;
    }
    start->volume = awaited_volume(d->s, start->vm);
    if (start->volume == NULL && start->vm->unit == 0) {
        decide_vm(d, start->vm);
    }
    return true;
}

void start_queue_decide(struct decide *d, unsigned rank)
{
    struct start_queue *q = d->start_queue != NULL ? &d->start_queue[rank] : NULL;
    unsigned kept = 0;

    if (q == NULL) {
        return;
    }
    for (unsigned i = 0; i < q->n; i++) {
        if (still_waits(d, &q->start[i]) || decide_queued_start(d, &q->start[i])) {
            q->start[kept++] = q->start[i];
        }
    }
    q->n = kept;
}
