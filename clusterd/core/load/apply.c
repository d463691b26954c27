/*
 * apply.c - records the balancer's migrations in the cluster state, so that a new coordinator can
 * continue.
 */
#include "core/load/optimize.h"

void balance_record_migration_start(struct apply *a, struct op *o)
{
    struct node *n = state_node(a->s, o->from);

    if ((o->flags & EVF_BALANCE) == 0 || LEGACY_BELOW(a->s, 7) || n == NULL || o->kind != OP_LIVE) {
        return;
    }
    o->mode = MIG_LIVE; /* so that it never falls back to a quick migration */
    o->recovery = false;
    n->balance = (struct node_balance){.to = o->to,
                                       .before = (uint32_t)event_get_u64(a->e, "waiting", 0),
                                       .expected = (uint32_t)event_get_u64(a->e, "expected", 0)};
    text_copy(n->balance.vm, sizeof n->balance.vm, o->subject);
}

void balance_record_migration_end(struct apply *a, struct vm *vm, const struct op *o)
{
    struct node *n = state_node(a->s, o->from);

    if (LEGACY_BELOW(a->s, 7) || !op_row(o->kind)->moves) {
        return;
    }
    vm->moved_ms = a->e->time_ms; /* also for manual migrations, so the balancer won't undo them */
    if ((o->flags & EVF_BALANCE) == 0 || n == NULL) {
        return;
    }
    if (o->state == OPS_DONE) {
        n->balance.ended_ms = a->e->time_ms;
    } else {
        n->balance = (struct node_balance){.failed_ms = a->e->time_ms};
    }
}

int apply_balance_result(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n != NULL && n->balance.ended_ms != 0) {
        n->balance = (struct node_balance){.to = 0};
    }
    return 0;
}
