/*
 * slots.c - limits the number of simultaneous migrations of a node (REQ-L5). Outgoing and incoming
 * migrations are counted separately, because network links are full duplex.
 */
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
