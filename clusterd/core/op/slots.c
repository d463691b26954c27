/*
 * slots.c - limits the number of simultaneous migrations of a node (REQ-L5). Outgoing and incoming
 * migrations are counted separately, because network links are full duplex.
 */
#include "core/op/op.h"

uint32_t max_parallel_migrations(const struct state *s, uint32_t node)
{
    return s->opt.migrations_per_node != 0 ? s->opt.migrations_per_node
                                           : pace_best_parallelism(&s->node[node].pace);
}

static bool migration_limit_reached(struct decide *d, uint32_t node, uint32_t running_migrations,
                                    const char *direction_word)
{
    if (d->s->shows_all || running_migrations < max_parallel_migrations(d->s, node)) {
        return false;
    }
    decide_note(d, "migration limit reached: %u in progress %s node '%s' (migrations_per_node)",
                running_migrations, direction_word, decide_node_name(d, node));
    return true;
}

bool take_migration_slot(struct decide *d, uint32_t from, uint32_t to)
{
    if (migration_limit_reached(d, from, d->leaving[from], "from") ||
        migration_limit_reached(d, to, d->arriving[to], "to")) {
        return false;
    }
    d->leaving[from]++;
    d->arriving[to]++;
    return true;
}
