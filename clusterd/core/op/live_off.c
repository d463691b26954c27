/*
 * live_off.c - nodes that take no part in live migration, as source or target (REQ-L5). An operator can
 * disable it for a node, for example if the node's CPUs or network cards are unsuitable. With
 * migration_transport=tls, nodes without certificates are excluded too, and a pair of nodes can lack a route
 * (node/routes.h). This file also applies `node set`.
 */
#include "core/volume/default_volume.h"
#include "core/node/zone.h"
#include "core/op/op.h"

#include <string.h>

int cmd_node_set(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    const char *value = event_get(a->e, "migration");

    if (n == NULL) {
        return a->out->rc;
    }
    if (a->e->kvs == 1 && event_get(a->e, "wake") != NULL) {
        return sleep_set_wake_method(a, n, event_get(a->e, "wake"));
    }
    if (a->e->kvs == 1 && event_get(a->e, "default_volume") != NULL && !LEGACY_BELOW(a->s, 7)) {
        return default_volume_set(a, n, event_get(a->e, "default_volume"));
    }
    if (a->e->kvs == 1 && event_get(a->e, "zone") != NULL && !LEGACY_BELOW(a->s, 10)) {
        return zone_set_for_node(a, n, event_get(a->e, "zone"));
    }
    if (a->e->kvs != 1 || value == NULL || (strcmp(value, "auto") != 0 && strcmp(value, "off") != 0)) {
        return reject(a, RC_USAGE,
                      "specify exactly one setting: migration=auto|off, wake=fence|MAC, "
                      "default_volume=VOLUME|none or zone=NAME|none");
    }
    n->no_live = strcmp(value, "off") == 0;
    return 0;
}

const struct node *live_migration_find_disabled_node(const struct state *s, uint32_t from, uint32_t to)
{
    const struct node *n = state_node(s, from), *m = state_node(s, to);

    return n != NULL && n->no_live ? n : m != NULL && m->no_live ? m : NULL;
}

static bool lacks_tls(const struct state *s, const struct node *n)
{
    return n != NULL && n->no_tls && s->opt.migration_transport == MEMORY_BY_TLS;
}

const struct node *live_migration_find_node_without_tls(const struct state *s, uint32_t from, uint32_t to)
{
    const struct node *n = state_node(s, from), *m = state_node(s, to);

    return lacks_tls(s, n) ? n : lacks_tls(s, m) ? m : NULL;
}

node_set live_migration_excluded_nodes(const struct state *s)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        set |= n != NULL && (n->no_live || lacks_tls(s, n)) ? NODE_BIT(id) : 0;
    }
    return set;
}

void live_migration_explain_exclusion(const struct node *n, char why[TEXT_SIZE])
{
    if (n->no_live) {
        text_format(
            why, TEXT_SIZE,
            "live migration is disabled on this node (to enable it: clusterctl node set %s migration=auto)",
            n->name);
    } else {
        text_format(why, TEXT_SIZE, "live migration to this node is not possible: %.300s", n->certificate);
    }
}

node_set live_migration_unreachable_nodes(const struct decide *d, uint32_t from)
{
    return d->s->node[from].routes.closed & d->open;
}

bool live_migration_has_no_target(const struct decide *d, uint32_t from)
{
    node_set closed = d->live_closed | live_migration_unreachable_nodes(d, from);

    return closed != 0 && ((closed & NODE_BIT(from)) != 0 || (d->open & ~closed & ~NODE_BIT(from)) == 0);
}

bool live_excludes_target(const struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct op *o = state_op(d->s, vm->op), *drain;

    if ((d->live_closed & NODE_BIT(node)) == 0 || vm->claims != 1 || vm_claim(vm, node) != NULL) {
        return false;
    }
    if (o != NULL && o->kind == OP_STORAGE) { /* it may migrate live to move the firmware state (D4) */
        return o->to == 0 || o->to == o->from;
    }
    drain = state_op(d->s, d->s->node[vm->claim[0].node].op);
    return o != NULL                                  ? o->kind == OP_LIVE
           : drain != NULL && drain->kind == OP_DRAIN ? drain_moves_live(d, vm, drain)
                                                      : vm_preferred_move_kind(d, vm) == OP_LIVE;
}
