/*
 * mtu.h - keeps a VM off a node where its network has a smaller MTU than the VM needs.
 *
 * An interface needs the size in its <mtu>. Without one, it inherits the MTU of its bridge or macvtap parent,
 * and nothing shows whether the guest uses all of it. It then needs the MTU that it has on the VM's node. A
 * network whose MTU a node has not reported is not judged there.
 *
 * Networks are named as in struct vm. The parent of a macvtap interface is "device:NAME".
 */
#ifndef CLUSTERD_CORE_GUEST_MTU_H
#define CLUSTERD_CORE_GUEST_MTU_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define MTU_LEVEL 11

int apply_node_mtus(struct apply *a);
void mtu_describe_event(const struct event *e, const char *node, char *out, size_t size);
/* Returns the MTU of a network in a list like node_uplinks.mtus, or 0. */
uint32_t mtu_in_list(const char *list, const char *network);
void mtu_for_each_macvtap_parent(const struct vm *vm, void (*cb)(void *arg, const char *network), void *arg);

/* Whether the reports of the nodes differ. If not, the MTU has no effect on placement. */
bool mtus_differ(const struct state *s);
/* Returns the subset of `nodes` where a network has a smaller MTU than the VM needs. */
node_set mtu_too_small_on(const struct state *s, const struct vm *vm, node_set nodes);
/* Returns the nodes that placement uses only as a last resort. */
node_set mtu_last_resorts(const struct decide *d, const struct vm *vm);
/* Returns the nodes that the running VM must not move to, because its MTU would shrink there. The VM
 * must have a claim. */
node_set mtu_nodes_barred_from_move(const struct decide *d, const struct vm *vm);
/* Returns false if no MTU on the node is too small. Otherwise names the network and both sizes. */
bool mtu_describe_shortfall(const struct state *s, const struct vm *vm, uint32_t node, char out[TEXT_SIZE]);

#endif
