/*
 * hung_libvirt.h - handles a node whose libvirtd does not respond (N6).
 *
 * The node restarts libvirtd (shell/vm/libvirt_watch.h) and reports the result. If the restart has failed,
 * the coordinator fences the node after libvirt_fence_ms.
 */
#ifndef CLUSTERD_CORE_HUNG_LIBVIRT_H
#define CLUSTERD_CORE_HUNG_LIBVIRT_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Applies EV_NODE_LIBVIRT, a node's report on the health of its libvirtd. */
int apply_node_libvirt_health(struct apply *a);
/* These list and apply DL_LIBVIRT, the timer that must expire before a node with a hung libvirtd is
 * fenced. */
void libvirt_list_hang_deadlines(const struct state *s, const struct node *n,
                                 void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_libvirt_hang_timeout(struct apply *a, struct node *n);
/* Whether the cluster state allows fencing the node because its libvirtd hangs. If not, `why` gets the
 * reason. */
bool libvirt_hang_allows_fencing(const struct state *s, const struct node *n, char why[TEXT_SIZE]);

void decide_hung_libvirt_fencing(struct decide *d, const struct node *n);
/* Writes a message that says when a node with LIBVIRT_HUNG will be fenced, or why it will not be. */
void libvirt_describe_fencing_plan(const struct state *s, const struct world *w, const struct node *n,
                                   char out[TEXT_SIZE]);

#endif
