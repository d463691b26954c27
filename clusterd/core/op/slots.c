/* slots.c - how many moves at once a node bears (REQ-L5). What leaves it and what comes are counted apart: a
 * line carries both at the same time. */
#include "core/op/op.h"

uint32_t moves_at_once(const struct state *s, uint32_t node)
{
    return s->opt.migrations_per_node != 0 ? s->opt.migrations_per_node : pace_lanes(&s->node[node].pace);
}

static bool is_full(struct decide *d, uint32_t node, uint32_t moves, const char *way)
{
    if (d->s->shows_all || moves < moves_at_once(d->s, node)) {
        return false;
    }
    decide_note(d, "migration limit reached: %u in progress %s node '%s' (migrations_per_node)", moves, way,
                decide_node_name(d, node));
    return true;
}

bool move_slot(struct decide *d, uint32_t from, uint32_t to)
{
    if (is_full(d, from, d->leaving[from], "from") || is_full(d, to, d->arriving[to], "to")) {
        return false;
    }
    d->leaving[from]++;
    d->arriving[to]++;
    return true;
}
