/*
 * transition.h - what the state of a node and of an operation may become, and why: the tables that apply.c's
 * helpers are held to at each move. docs/vm-internals.md draws these rows (tests/documents).
 */
#ifndef CLUSTERD_CORE_TRANSITION_H
#define CLUSTERD_CORE_TRANSITION_H

#include "core/state.h"

/* X(from, to, why) */
#define NODE_TRANSITIONS(X)                                                                                  \
    X(NODE_OFFLINE, NODE_JOINING, "clusterd on the node connects")                                           \
    X(NODE_OFFLINE, NODE_GRACE, "an evicted node reappears (A16)")                                           \
    X(NODE_OFFLINE, NODE_UNCLEAN,                                                                            \
      "a migration may have reached it after fencing (C5); an evicted node is back without a reboot (A16)")  \
    X(NODE_JOINING, NODE_ONLINE,                                                                             \
      "it has reported its VM inventory (C3) and no fence agent is acting on it (N1)")                       \
    X(NODE_JOINING, NODE_OFFLINE, "it leaves cleanly with no VMs (N2)")                                      \
    X(NODE_JOINING, NODE_GRACE, "clusterd is down but corosync is running (N2)")                             \
    X(NODE_JOINING, NODE_UNCLEAN,                                                                            \
      "it drops out of the membership (N2), an operator fences it, or it is evicted (A16)")                  \
    X(NODE_ONLINE, NODE_JOINING, "clusterd on the node reconnects")                                          \
    X(NODE_ONLINE, NODE_OFFLINE,                                                                             \
      "it leaves cleanly with no VMs (N2), or is found powered off after a cold start (S3)")                 \
    X(NODE_ONLINE, NODE_GRACE, "clusterd is down but corosync is running (N2)")                              \
    X(NODE_ONLINE, NODE_UNCLEAN,                                                                             \
      "it drops out of the membership (N2), an operator fences it, or it is evicted (A16)")                  \
    X(NODE_GRACE, NODE_JOINING, "clusterd is running again")                                                 \
    X(NODE_GRACE, NODE_UNCLEAN,                                                                              \
      "restart_grace_ms expires or corosync stops (N2), an operator fences it, or it is evicted (A16)")      \
    X(NODE_GRACE, NODE_OFFLINE, "it was stopped cleanly and is found powered off after a cold start (S3)")   \
    X(NODE_UNCLEAN, NODE_JOINING, "it rejoins; a reboot proves that its old VMs are gone (N1)")              \
    X(NODE_UNCLEAN, NODE_OFFLINE,                                                                            \
      "fencing succeeds (S3), or an operator confirms that it is powered off (N3)")

#define OP_TRANSITIONS(X)                                                                                    \
    X(OPS_QUEUED, OPS_RUNNING, "its first job is scheduled")                                                 \
    X(OPS_QUEUED, OPS_DONE, "its goal is already met")                                                       \
    X(OPS_QUEUED, OPS_FAILED, "its goal is impossible, or the object was removed")                           \
    X(OPS_QUEUED, OPS_CANCELLED, "an operator cancels it or its parent operation")                           \
    X(OPS_RUNNING, OPS_DONE, "its goal is met")                                                              \
    X(OPS_RUNNING, OPS_FAILED, "all attempts failed, or its goal became impossible (L2)")                    \
    X(OPS_RUNNING, OPS_CANCELLED, "an operator cancels it, and its last job has finished")

/* NULL, or what is wrong with the move (static storage). Staying is no move. */
const char *node_move_wrong(enum node_state from, enum node_state to);
const char *op_move_wrong(enum op_state from, enum op_state to);

#endif
