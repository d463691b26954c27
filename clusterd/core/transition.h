/*
 * transition.h - what the state of a node and of an operation may become, and why: the tables that apply.c's
 * helpers are held to at each move. docs/dev/vm-internals.md draws these rows (tests/documents).
 */
#ifndef CLUSTERD_CORE_TRANSITION_H
#define CLUSTERD_CORE_TRANSITION_H

#include "core/state.h"

/* X(from, to, why) */
#define NODE_TRANSITIONS(X)                                                                                  \
    X(NODE_OFFLINE, NODE_JOINING, "clusterd on the node connects")                                           \
    X(NODE_OFFLINE, NODE_GRACE,                                                                              \
      "a node that was evicted when an operator forced quorum has reappeared (A16)")                         \
    X(NODE_OFFLINE, NODE_UNCLEAN,                                                                            \
      "the node may be running a VM, because a VM migrated to it after it was fenced (C5), or because the "  \
      "node was evicted and came back without a reboot (A16)")                                               \
    X(NODE_JOINING, NODE_ONLINE,                                                                             \
      "the node has reported which VMs it runs (C3) and no fence agent is acting on it (N1)")                \
    X(NODE_JOINING, NODE_OFFLINE, "the node leaves the cluster cleanly with no VMs (N2)")                    \
    X(NODE_JOINING, NODE_GRACE,                                                                              \
      "clusterd is down but corosync is running (N2), or the node is isolated (K8)")                         \
    X(NODE_JOINING, NODE_UNCLEAN,                                                                            \
      "the node drops out of the corosync membership (N2), is fenced by an operator, or is evicted when an " \
      "operator forces quorum (A16)")                                                                        \
    X(NODE_ONLINE, NODE_JOINING, "clusterd on the node reconnects")                                          \
    X(NODE_ONLINE, NODE_OFFLINE,                                                                             \
      "the node leaves cleanly with no VMs (N2), or is found powered off when the cluster starts (S3)")      \
    X(NODE_ONLINE, NODE_GRACE,                                                                               \
      "clusterd is down but corosync is running (N2), or the node is isolated (K8)")                         \
    X(NODE_ONLINE, NODE_UNCLEAN,                                                                             \
      "the node drops out of the corosync membership (N2), is fenced by an operator, or is evicted when an " \
      "operator forces quorum (A16)")                                                                        \
    X(NODE_GRACE, NODE_JOINING, "clusterd is running again")                                                 \
    X(NODE_GRACE, NODE_UNCLEAN,                                                                              \
      "restart_grace_ms expires or corosync stops (N2), an operator fences the node, or forced quorum "      \
      "evicts it (A16)")                                                                                     \
    X(NODE_GRACE, NODE_OFFLINE,                                                                              \
      "the node is found powered off when the cluster starts (S3), or while it is isolated (K8)")            \
    X(NODE_UNCLEAN, NODE_JOINING,                                                                            \
      "the node rejoins; if it has rebooted, the VMs that it ran before are known to be stopped (N1)")       \
    X(NODE_UNCLEAN, NODE_OFFLINE,                                                                            \
      "fencing succeeds (S3), or an operator confirms that the node is powered off (N3)")

#define OP_TRANSITIONS(X)                                                                                    \
    X(OPS_QUEUED, OPS_RUNNING, "the operation's first action on a node is scheduled")                        \
    X(OPS_QUEUED, OPS_DONE,                                                                                  \
      "the operation has nothing to do, because the requested state is already reached")                     \
    X(OPS_QUEUED, OPS_FAILED,                                                                                \
      "the operation cannot be carried out, or its VM, node, volume or fence device was removed")            \
    X(OPS_QUEUED, OPS_CANCELLED, "an operator cancels the operation or its parent operation")                \
    X(OPS_RUNNING, OPS_DONE, "the operation has done what was requested")                                    \
    X(OPS_RUNNING, OPS_FAILED, "all attempts failed, or the operation can no longer be carried out (L2)")    \
    X(OPS_RUNNING, OPS_CANCELLED, "an operator cancels the operation, and its last running step has finished")

/* NULL, or what is wrong with the move (static storage). Staying is no move. */
const char *node_move_wrong(enum node_state from, enum node_state to);
const char *op_move_wrong(enum op_state from, enum op_state to);

#endif
