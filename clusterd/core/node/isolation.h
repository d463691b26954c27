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
int apply_node_isolated(struct apply *a);

#endif
