/* losses.h - reacts to patterns of node loss: many nodes lost simultaneously, or one node lost repeatedly. */
#ifndef CLUSTERD_CORE_LOSSES_H
#define CLUSTERD_CORE_LOSSES_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Records that the node was lost at the time of this entry. */
void losses_record_node_loss(struct apply *a, struct node *n);
/* Whether so many simultaneous losses get outage_grace_ms. A single node never counts as half, because quorum
 * decides immediately in a two-node cluster. */
static inline bool losses_suggest_outage(unsigned lost, unsigned up_before)
{
    return lost >= 2 && 2 * lost >= up_before;
}

/* Whether to delay fencing, because the node was lost together with half of the cluster and might rejoin. */
bool losses_delay_fencing(struct decide *d, const struct node *n);
/* Queries the node's fence devices, once after the entry `since`. A node that is powered off needs no grace
 * period (L1). */
void losses_query_power_status(struct decide *d, const struct node *n, uint64_t since);
int apply_outage_grace_start(struct apply *a);
/* losses_count_recent() counts the node's losses within unsteady_window_ms. losses_decide_node_unstable()
 * marks the node as unstable if there were too many. */
unsigned losses_count_recent(const struct state *s, const struct node *n);
void losses_decide_node_unstable(struct decide *d, const struct node *n);
int apply_node_unsteady(struct apply *a);
/* Clears the node's loss history, so that it no longer counts as unstable. */
void losses_clear_node_history(struct node *n);

/* These list and apply the timers DL_OUTAGE (the fencing delay) and DL_STEADY (the node is stable again). */
void losses_list_deadlines(const struct state *s, const struct node *n,
                           void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_outage_grace_timeout(struct apply *a, struct node *n);
int apply_node_stable_timeout(struct apply *a, struct node *n);

#endif
