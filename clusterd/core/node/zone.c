#include "core/node/zone.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "core/placement/impl.h"

node_set zone_nodes(const struct state *s, const char *zone)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX && zone[0] != '\0'; id++) {
        nodes |= s->node[id].id != 0 && strcmp(s->node[id].zone, zone) == 0 ? NODE_BIT(id) : 0;
    }
    return nodes;
}

const char *zone_next(const struct state *s, const char *previous)
{
    const char *next = NULL;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *zone = s->node[id].zone;

        if (s->node[id].id != 0 && strcmp(zone, previous != NULL ? previous : "") > 0 &&
            (next == NULL || strcmp(zone, next) < 0)) {
            next = zone;
        }
    }
    return next;
}

const char *zone_of_witness(const struct state *s)
{
    const struct volume *v = state_volume(s, s->witness.volume);

    return s->witness.zone[0] == '\0' && v != NULL ? v->zone : s->witness.zone;
}

bool zone_loss_leaves_quorum(const struct state *s, const char *zone, node_set off)
{
    unsigned all = 0, left = 0;

    off |= zone_nodes(s, zone);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        all += n->id != 0;
        left += n->state == NODE_ONLINE && n->sleep.state == SLEEP_AWAKE && (off & NODE_BIT(id)) == 0;
    }
    if (s->witness.index != 0 && all % 2 == 0) { /* A12 */
        all++;
        left += strcmp(zone_of_witness(s), zone) != 0;
    }
    return 2 * left > all;
}

/* ---- placement ---- */

static node_set nodes_of_peer(const struct vm *peer)
{
    node_set on = place_occupied(peer);

    return peer->claims > 0 ? avoid_if_possible(on, NODE_BIT(peer->claim[0].node)) : on; /* its target */
}

/* Counts the VM's peers in the zone of each node. Returns false if none is in a zone. */
static bool count_peers(const struct state *s, const struct vm *vm, unsigned in_zone[NODES_MAX + 1])
{
    unsigned on_node[NODES_MAX + 1] = {0};
    node_set occupied = 0;

    for (unsigned i = 0; i < vm->rules; i++) {
        const struct rule *r = vm->rule[i];

        for (unsigned k = 0; k < r->vms && (r->kind == RULE_APART || r->kind == RULE_GUESTS); k++) {
            uint32_t node = r->vm[k] != vm ? node_set_first(nodes_of_peer(r->vm[k])) : 0;

            if (node != 0 && s->node[node].zone[0] != '\0') {
                on_node[node]++;
                occupied |= NODE_BIT(node);
            }
        }
    }
    memset(in_zone, 0, (NODES_MAX + 1) * sizeof *in_zone);
    for (node_set left = occupied; left != 0; left &= left - 1) {
        uint32_t node = node_set_first(left);

        for (node_set same = zone_nodes(s, s->node[node].zone); same != 0; same &= same - 1) {
            in_zone[node_set_first(same)] += on_node[node];
        }
    }
    return occupied != 0;
}

static node_set nodes_with_at_most(const unsigned in_zone[NODES_MAX + 1], unsigned most)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        nodes |= in_zone[id] <= most ? NODE_BIT(id) : 0;
    }
    return nodes;
}

node_set zone_least_crowded_nodes(const struct state *s, const struct vm *vm, node_set nodes)
{
    unsigned in_zone[NODES_MAX + 1], least = UINT_MAX;

    if (vm->rules == 0 || !count_peers(s, vm, in_zone)) {
        return nodes;
    }
    for (node_set left = nodes; left != 0; left &= left - 1) {
        least = MIN(least, in_zone[node_set_first(left)]);
    }
    return nodes & nodes_with_at_most(in_zone, least);
}

node_set zone_nodes_with_no_more_peers_than(const struct state *s, const struct vm *vm, uint32_t node)
{
    unsigned in_zone[NODES_MAX + 1];

    if (vm->rules == 0 || !count_peers(s, vm, in_zone)) {
        return ~(node_set)0;
    }
    return nodes_with_at_most(in_zone, in_zone[node]);
}

/* ---- commands ---- */

int zone_read_label(struct apply *a, const char *value, char label[NAME_SIZE])
{
    if (value == NULL || !name_valid(value)) {
        (void)reject(a, RC_USAGE, "'%.63s' is not a valid zone name", value != NULL ? value : "");
        advise(a, "use letters, digits, '.', '_' and '-', or 'none' to remove the zone");
        return RC_USAGE;
    }
    text_copy(label, NAME_SIZE, strcmp(value, "none") != 0 ? value : "");
    return 0;
}

static void resolve_rule(const struct state *s, struct rule *r)
{
    r->possible = r->possible_zone[0] != '\0' ? zone_nodes(s, r->possible_zone) : r->possible;
    r->preferred = r->preferred_zone[0] != '\0' ? zone_nodes(s, r->preferred_zone) : r->preferred;
}

int zone_set_for_node(struct apply *a, struct node *n, const char *value)
{
    char label[NAME_SIZE];

    if (zone_read_label(a, value, label) != 0) {
        return a->out->rc;
    }
    for (unsigned i = 0; i < a->s->rules && strcmp(label, n->zone) != 0; i++) {
        const struct rule *r = a->s->rule[i];

        if (r->possible_zone[0] != '\0' && (r->possible & ~state_leaving(a->s)) == NODE_BIT(n->id)) {
            (void)reject(a, RC_REFUSED, "node '%s' is the last one in zone '%s', where VM '%s' must run",
                         n->name, n->zone, r->vm[0]->name);
            advise(a, "remove the rule first: clusterctl rule remove %llu", (unsigned long long)r->id);
            return RC_REFUSED;
        }
    }
    text_copy(n->zone, sizeof n->zone, label);
    for (unsigned i = 0; i < a->s->rules; i++) {
        resolve_rule(a->s, a->s->rule[i]);
    }
    state_touch(a->s, NULL);
    return 0;
}

static int check_zone_of_rule(struct apply *a, const char *option, const char *zone, node_set named_nodes)
{
    if (zone[0] != '\0' && named_nodes != 0) {
        return reject(a, RC_USAGE, "--%s cannot be combined with --%s-zone", option, option);
    }
    if (zone[0] != '\0' && (zone_nodes(a->s, zone) & ~state_leaving(a->s)) == 0) {
        (void)reject(a, RC_NOT_FOUND, "no node is in zone '%s'", zone);
        advise(a, "assign a node to it: clusterctl node set NODE zone=%s", zone);
        return RC_NOT_FOUND;
    }
    return 0;
}

int zone_resolve_new_rule(struct apply *a, struct rule *r)
{
    if (check_zone_of_rule(a, "possible", r->possible_zone, r->possible) != 0 ||
        check_zone_of_rule(a, "preferred", r->preferred_zone, r->preferred) != 0) {
        return a->out->rc;
    }
    resolve_rule(a->s, r);
    return 0;
}

int cmd_witness_set(struct apply *a)
{
    if (a->s->witness.index == 0) {
        return reject(a, RC_NOT_FOUND, "no witness is configured");
    }
    return zone_read_label(a, event_get(a->e, "zone"), a->s->witness.zone);
}
