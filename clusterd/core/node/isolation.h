/*
 * isolation.h - with no_quorum=keep, waits for an absent node whose VMs are probably running, instead of
 * fencing it immediately (K8).
 *
 * Such a node is "isolated": its state is NODE_GRACE, and its `patience` is set. The voters still answer
 * its heartbeats, and no takeover timer runs (W1). The wait does not affect safety, because recovery needs
 * fencing however late it begins (S3).
 */
#ifndef CLUSTERD_CORE_ISOLATION_H
#define CLUSTERD_CORE_ISOLATION_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Whether the node has not rejoined since a cluster-wide outage, and leaves its VMs running meanwhile. */
bool node_is_keeping_straggler(const struct state *s, const struct world *w, const struct node *n);
/* Whether to wait instead of declaring the absent node lost. Begins the wait if necessary. */
bool isolation_delays_loss(struct decide *d, const struct node *n);
/*
 * For a node that is awaited anyway, because quorum has just returned. If a heartbeat has lapsed, this side
 * has probably taken over in a split. The other side's nodes are then marked as isolated immediately, so that
 * the VMs of a host that is off can restart without waiting for their inventories.
 */
void isolation_begin_after_takeover(struct decide *d, const struct node *n);
/* Whether the node is isolated, and the cluster may ask its fence devices whether it is off. */
bool isolation_allows_power_query(const struct state *s, const struct node *n);
int apply_node_isolated(struct apply *a);
/* For forecasts: whether the wait for `node` would have no end, because none of its VMs could restart. */
bool isolation_fencing_would_only_stop_vms(const struct state *s, const struct world *w, node_set isolated,
                                           uint32_t node);

/* K11: what fencing isolated nodes together would do to their VMs, without displacing any other. */
struct split_forecast {
    unsigned vms, stay_down; /* protected VMs */
    bool keeps;              /* the nodes are left running because of on_split=keep */
};
/* Returns false if memory runs out. Uses the VMs' scratch members, like core_spare(). */
bool split_forecast(const struct state *s, const struct world *w, node_set nodes, struct split_forecast *out);
/* The absent nodes that are not lost yet, and are or might be healthy according to the witness. */
node_set split_isolated_nodes(const struct state *s, const struct world *w);
int apply_split_kept(struct apply *a);

#endif
