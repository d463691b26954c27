/*
 * policy.h - what a lost node might be doing with its VMs (K2).
 *
 * A node without quorum follows the options and fence devices that it knew last, and these might have
 * changed since. The state therefore remembers the most lenient earlier policy of each node, until that
 * node acknowledges the current one.
 */
#ifndef CLUSTERD_CORE_POLICY_H
#define CLUSTERD_CORE_POLICY_H

#include "core/apply/apply.h"

#define NEVER_STOPS UINT32_MAX
/* A disk fence waits this much longer, because the node's last contact might be later than it seems (W2). */
#define ENDED_MARGIN_MS 5000

/* Whether the node cannot take VMs over until it rejoins (K7): it is offline, its clusterd was stopped, or it
 * is lost. A lost node with an armed watchdog is left out, because it will soon be back or offline. */
bool node_is_out_of_service(const struct state *s, uint32_t node);
/* Whether the node must stop its VMs without quorum, because they might restart after a disk fence (D7). */
bool node_is_timed_by_disk_fence(const struct state *s, uint32_t node);
/* Whether the other nodes are allowed to restart the node's VMs after a timeout, without a power-off. Such
 * a node is "timed": it has an armed watchdog (W2), or a fence device that blocks disk access (D7). */
bool node_is_timed(const struct state *s, const struct node *n);
/* Whether the node might be following no_quorum=keep. */
bool node_might_keep_vms(const struct state *s, const struct node *n);
/* Returns the longest time that the node might take to stop its VMs after losing contact with a majority,
 * or NEVER_STOPS. It ignores the watchdog, which has its own promise (W2). */
uint32_t node_max_stop_ms(const struct state *s, const struct node *n);

/* The policies of all nodes, by node ID, before an entry that might change them. */
struct policies {
    struct node_policy of[NODES_MAX + 1];
};
void policies_capture(const struct state *s, struct policies *out);
/* Remembers each captured policy that was more lenient than the node's policy is now. */
void policies_remember_lenient(struct apply *a, const struct policies *before);
/* Applies EV_NODE_POLICY: the node has applied every change to its policy. */
int apply_node_policy_acknowledged(struct apply *a);

#endif
