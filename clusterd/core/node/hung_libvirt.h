/*
 * hung_libvirt.h - a node whose libvirtd does not respond (N6).
 *
 * The node restarts libvirtd (shell/vm/libvirt_watch.h) and reports the result. If the restart has failed,
 * the coordinator fences the node after libvirt_fence_ms.
 */
#ifndef CLUSTERD_CORE_HUNG_LIBVIRT_H
#define CLUSTERD_CORE_HUNG_LIBVIRT_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* EV_NODE_LIBVIRT */
int apply_node_libvirt(struct apply *a);
/* DL_LIBVIRT */
void libvirt_deadlines(const struct state *s, const struct node *n,
                       void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_libvirt(struct apply *a, struct node *n);
/* Whether the state allows fencing the node for its libvirtd. If not, `why` gets the reason. */
bool libvirt_allows_fence(const struct state *s, const struct node *n, char why[TEXT_SIZE]);

void decide_libvirt(struct decide *d, const struct node *n);
/* For people: whether a node with LIBVIRT_HUNG will be fenced, or why not. */
void libvirt_outlook(const struct state *s, const struct world *w, const struct node *n, char out[TEXT_SIZE]);

#endif
