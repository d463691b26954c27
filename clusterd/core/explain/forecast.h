/*
 * forecast.h - what a failure would do to each VM. Views only count and word these results.
 *
 * A restart needs two things. The cluster must be able to recover the node: incident.c judges quorum, fencing
 * and storage. And another node must take the VM: the placement is simulated.
 */
#ifndef CLUSTERD_CORE_EXPLAIN_FORECAST_H
#define CLUSTERD_CORE_EXPLAIN_FORECAST_H

#include "core/explain/forecast_times.h"
#include "core/explain/incident.h"
#include "core/room/room.h"

/* What the node that makes the forecast knows. Only the state and the world can be read by the core. */
struct forecast_basis {
    const struct state *s;
    const struct world *w;
    bool quorate;
    struct incident_facts cluster;   /* the votes, the wiring and corosync's times */
    uint32_t disk_ms[NODES_MAX + 1]; /* what slow system disks add to each node's failover (A18) */
    /* Isolated nodes that have a majority with the witness. If a connected node fails, the cluster continues
     * on their side (K8, K11). */
    node_set takeover_side;
};

enum failure_kind {
    FAILURE_CRASH,
    FAILURE_POWER_LOSS, /* their fence devices fail too, and so do the volumes and witness of their zones */
    FAILURE_SPLIT       /* they keep running, but lose the connection to the other nodes */
};

struct failure {
    enum failure_kind kind;
    node_set nodes;
};

enum vm_outcome {
    VM_OUTCOME_UNKNOWN,
    VM_KEEPS_RUNNING,
    VM_HANGS, /* it keeps running without one of its volumes */
    VM_RESTARTS,
    VM_STAYS_DOWN,
    VM_IS_STOPPED /* or paused, by its own host, which has no quorum */
};

/* Why a VM does not restart. If there are several causes, this is the one to remove first. */
enum down_cause {
    DOWN_NO_CAUSE,
    DOWN_NO_QUORUM, /* already */
    DOWN_LOSES_QUORUM,
    DOWN_DISARMED,
    DOWN_UNFENCED,
    DOWN_STORAGE, /* it stops without the failed nodes (N10) */
    DOWN_UNPROTECTED,
    DOWN_NO_NODE,
    DOWN_DISPLACED, /* for a more important VM (L3) */
    DOWN_CAUSES
};

struct vm_forecast {
    struct vm *vm; /* of the basis's state */
    enum vm_outcome outcome;
    enum down_cause cause;
    uint32_t from;
    uint32_t candidate; /* the node that would take the VM, or 0. Only VM_RESTARTS promises that it does. */
    bool no_other_node; /* no node accepts any VM */
    const char *why;    /* the placement's reason for the candidate, or for having none; may be empty */
    struct restart_times times; /* of a restart, from the failure; else zero */
    uint32_t start_ms;          /* the start alone */
    bool measured;              /* start_ms is not a guess */
};

/* What a failure does to the cluster as a whole. */
struct failure_forecast {
    bool keeps_quorum;               /* the other nodes do */
    bool needs_fence_devices;        /* a split ends in a restart only if these stay reachable */
    struct incident_outcome own;     /* of the failed node that recovers last, or not at all */
    enum down_cause cause;           /* of that node */
    struct incident_outcome others;  /* of another node; if possible, of one that stops its VMs */
    uint32_t detection_ms, fence_ms; /* of the slowest node; fence_ms may be INCIDENT_NEVER */
    struct incident_outcome of_node[NODES_MAX + 1];
};

/* The callbacks borrow their arguments, and must not ask the core about placement. */
struct forecast_listener {
    void (*vm)(void *ctx, const struct vm_forecast *f);
    /* As in struct failover_listener. If it is NULL, no operator approves a plan. */
    void (*step)(void *ctx, const struct room_step *step, bool needs_approval);
    void *ctx;
    bool needs_times; /* only for forecast_each_crash(), which is cheaper without them */
};

/* All facts about the node, except the counts of its VMs. */
struct incident_facts forecast_node_facts(const struct forecast_basis *b, uint32_t node);
/* The cheap part of a forecast, which places no VM unless the failure is a split. */
void forecast_nodes(const struct forecast_basis *b, struct failure failure, struct failure_forecast *out);
/* Calls the listener for each active VM: first for those of the failed nodes. It plays the
 * recovery on a copy of the state. Returns 0 or RC_NO_MEMORY. */
int forecast_failure(const struct forecast_basis *b, struct failure failure,
                     const struct forecast_listener *listener, struct failure_forecast *out);
/* The same for the crash of each single node, at about the cost of one. It reports only that node's protected
 * VMs. Without quorum, it reports nothing. */
int forecast_each_crash(const struct forecast_basis *b, const struct forecast_listener *listener);

#endif
