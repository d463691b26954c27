/*
 * zone.h - zones, which label the nodes, volumes and witness that can fail together, such as a room.
 *
 * Zones affect only placement and forecasts. They are never evidence that a host is off (S3).
 */
#ifndef CLUSTERD_CORE_NODE_ZONE_H
#define CLUSTERD_CORE_NODE_ZONE_H

#include "core/apply/apply.h"

/* Returns no nodes for the name "". */
node_set zone_nodes(const struct state *s, const char *zone);
/* Iterates over the zones that have nodes. Pass NULL to get the first one. Returns NULL at the end. */
const char *zone_next(const struct state *s, const char *previous);
#define EACH_ZONE(s, zone)                                                                                   \
    for (const char *zone = zone_next(s, NULL); zone != NULL; zone = zone_next(s, zone))
/* The witness's own zone, or else that of its volume. */
const char *zone_of_witness(const struct state *s);
/* Whether enough votes are awake outside the zone, if the nodes in `off` are not. */
bool zone_loss_leaves_quorum(const struct state *s, const char *zone, node_set off);

/* The VM's peers are the other VMs of its `apart` and `guests` rules. Returns those of `nodes` whose zones
 * have the fewest of them. */
node_set zone_least_crowded_nodes(const struct state *s, const struct vm *vm, node_set nodes);
/* Returns the nodes whose zones have no more peers than the zone of `node`. */
node_set zone_nodes_with_no_more_peers_than(const struct state *s, const struct vm *vm, uint32_t node);

/* These return 0, or reject the event. The value "none" removes a label. */
int zone_read_label(struct apply *a, const char *value, char label[NAME_SIZE]);
int zone_set_for_node(struct apply *a, struct node *n, const char *value);
/* Gives a new rule the nodes of the zones that it names. */
int zone_resolve_new_rule(struct apply *a, struct rule *r);
int cmd_witness_set(struct apply *a);

#endif
