/*
 * presence.h - tracks which nodes are present and whether they are healthy (core_ailment()).
 *
 * The result, a struct world, is recomputed every second for the coordinator's decisions and for `status`.
 * It is not stored in the journal.
 */
#ifndef CLUSTERD_SHELL_PRESENCE_H
#define CLUSTERD_SHELL_PRESENCE_H

#include "shell/base/outbox.h"
#include "shell/base/local_state.h"

enum health_problem { /* health problems that a node reports every second while they last */
                      AIL_OBSERVING,
                      AIL_BLIND,
                      AIL_UNSTORED,
                      AIL_STARVED,
                      AIL_FULL,
                      HEALTH_PROBLEMS
};

struct presence {
    struct base *base;
    struct local_state *local;
    struct outbox *outbox;

    /* Reported by corosync. */
    /* `group` has the nodes whose clusterd is in the cpg group, and `ring` the nodes in corosync's ring. */
    node_set group, ring;
    bool quorate;        /* the ring has quorum */
    uint64_t formed_ms;  /* when corosync reported this ring */
    uint64_t changed_ms; /* when a node last entered or left the ring */
    uint64_t steady_ms;  /* since when corosync has delivered messages without a gap */
    /* `alone_ms` is when corosync last lost quorum. `gathered_ms` is when the cluster last regained
     * quorum after an outage. */
    uint64_t alone_ms, gathered_ms;
    node_set seen; /* nodes seen in `group` since gathered_ms */
    /* K8: whether the daemons in `group` have a majority, whether they ever had one since this daemon
     * started, and when they last lost and regained it. */
    bool has_majority, had_majority;
    uint64_t minority_ms, majority_ms;
    bool has_witness_vote; /* as of the last refresh of `world` */
    node_set stragglers;   /* nodes that are not steadily back since the last outage */
    uint32_t settle_ms;    /* how long a straggler must be in `group` to count as steadily back */
    uint64_t word_ms;      /* when the last message arrived from any node, including this one */

    /* Computed from corosync's reports and the nodes' messages. */
    struct world world; /* `members` is unset here; see presence_get_cluster_health() */
    struct {
        uint64_t came_ms;                  /* when the node's clusterd joined corosync's cpg group */
        uint64_t heard_ms;                 /* when its last message arrived */
        uint64_t said_ms[HEALTH_PROBLEMS]; /* when its current daemon last reported each problem, or 0 */
        /* Since when the node has been present without reporting its VMs, or 0. */
        uint64_t unsaid_ms;
        uint64_t responsive_ms;    /* when it last had no report of an unresponsive libvirt */
        uint64_t gone_ms;          /* when it left the ring; 0 while it is in the ring */
        int64_t gone_wall_ms;      /* gone_ms in wall clock time, for display */
        uint64_t isolated_beat_ms; /* its last witness heartbeat while it was `beating`, or 0 */
        struct err *refusal;       /* owned; why its last EV_NODE_UP was rejected, or NULL */
    } peer[NODES_MAX + 1];
    node_set writing; /* nodes whose heartbeat on the witness advances (A12) */
    /* By their notes on the witness, these nodes have lost an uplink or volume, are stopping VMs, or have
     * rebooted (K9). */
    node_set degraded, stopping, rebooted;
    /* K10: this node is no healthier than the degraded ones; and it does not know yet whether it must yield.
     */
    bool degraded_too, survivor_unclear;
    /* `look_ms` is when the world is next recomputed. `said_ms` is when this node last reported its
     * health. */
    uint64_t look_ms, said_ms;
    /* Since when libvirt has been unresponsive, and since when the journal has been unwritable. Each is 0
     * while this node does not have that problem. */
    uint64_t blind_ms, unstored_ms;
};

void presence_fini(struct presence *p);
/* Recomputes the world when due, and reports this node's health to the others. `problem_bits` are its current
 * problems, as bits of enum health_problem. Returns true if the world has changed. */
bool presence_refresh_if_due(struct presence *p, unsigned problem_bits);
uint64_t presence_next_wakeup_ms(const struct presence *p);
void presence_on_membership(struct presence *p, node_set daemon_nodes, node_set corosync_nodes, bool quorate);
void presence_note_message(struct presence *p, uint32_t sender);
/* Records a node's health report; `problem_bits` holds bits of enum health_problem. */
void presence_note_unhealthy(struct presence *p, uint32_t node, unsigned problem_bits);
void presence_on_event_applied(struct presence *p, const struct event *e, const struct applied *a);
/* Returns true if corosync claims quorum but delivers no messages, not even this node's own. corosync then
 * keeps forming new rings, which happens when the nodes' node lists differ (A9). */
bool presence_corosync_delivery_is_stuck(const struct presence *p);
/* Returns why a present node's last EV_NODE_UP was rejected, or NULL if it was not. The result is
 * borrowed. */
const struct err *presence_join_refusal(const struct presence *p, uint32_t node);
/* Returns true if corosync has had no quorum for longer than an ordinary change of the membership takes. */
bool presence_has_lost_quorum(const struct presence *p);
/* Returns true if the daemons in contact have had no majority for longer than an ordinary failover takes. */
bool presence_has_lost_majority(const struct presence *p);
/* Returns when the node's heartbeat on the witness last advanced, or 0 if that is too long ago for a running
 * node. */
uint64_t presence_recent_witness_heartbeat_ms(const struct presence *p, uint32_t node);
void presence_get_cluster_health(const struct presence *p, struct world *w);

#endif
