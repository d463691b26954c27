/* view_outage.c - predicts what a total loss of the cluster network would do to each node's VMs. */
#include "service/view_impl.h"

#include "core/fence/policy.h"

enum prediction {
    SHUTS_DOWN,
    PAUSES,
    RESETS,
    KEEPS,
    KEEPS_WHILE_REACHING_WITNESS,
    STOPS_FOR_LACK_OF_WITNESS,
    STOPS_WITH_WITNESS_LOST,
    LOSER_OF_WITNESS_IS_FENCED,
    LOSER_IS_FENCED_OR_BOTH_STOP,
    LOSER_OF_QNETD_IS_FENCED,
    PREDICTIONS
};

static const struct {
    const char *action; /* for programs: the value of no_quorum that the node would follow, or "takeover" */
    const char *text, *hint;
} predictions[PREDICTIONS] = {
    [SHUTS_DOWN] = {"stop", "the VMs are shut down", KEEP_HINT},
    [PAUSES] = {"pause", "the VMs are paused", KEEP_HINT},
    [RESETS] = {"reset", "the watchdog resets the host", KEEP_HINT},
    [KEEPS] = {"keep", "the VMs keep running", NULL},
    [KEEPS_WHILE_REACHING_WITNESS] =
        {"keep",
         "the VMs keep running while the hosts reach the witness, and are shut "
         "down otherwise, because failover relies on a watchdog or on disk fencing",
         "make sure that the witness does not depend on the cluster network's switches"},
    [STOPS_FOR_LACK_OF_WITNESS] =
        {"stop",
         "the VMs are shut down despite no_quorum=keep, because failover relies on a "
         "watchdog or on disk fencing, and there is no witness",
         "use only power fence devices, raise no_quorum_timeout_ms, or add a witness on "
         "storage with its own network: clusterctl quorum witness add VOLUME"},
    [STOPS_WITH_WITNESS_LOST] =
        {"stop",
         "the VMs are stopped or the host is reset despite no_quorum=keep, because the witness shares "
         "corosync's only interface, and failover relies on a watchdog or on disk fencing (K5)",
         TIMED_STOP_HINT},
    [LOSER_IS_FENCED_OR_BOTH_STOP] =
        {"takeover",
         "the VMs are stopped or the host is reset if the witness is lost too (K5); otherwise they keep "
         "running until, after rejoin_grace_ms, one node fences the other and restarts its VMs",
         "make sure that the witness or a second corosync link does not depend on the same switch"},
    [LOSER_OF_WITNESS_IS_FENCED] =
        {"takeover",
         "the VMs keep running; after rejoin_grace_ms, the node that has the witness's "
         "vote fences the other and restarts its VMs",
         NULL},
    [LOSER_OF_QNETD_IS_FENCED] =
        {"takeover",
         "the node that has the vote of corosync-qnetd fences the other and restarts its "
         "VMs; if neither has it, the VMs keep running",
         NULL},
};

/* While high availability is paused, an online node withdraws its watchdog within moments (N4). */
static bool node_stays_timed(const struct state *s, const struct node *n)
{
    bool withdraws_watchdog = s->disarm.index != 0 && n->state == NODE_ONLINE;

    return withdraws_watchdog ? node_is_timed_by_disk_fence(s, n->id) : node_is_timed(s, n);
}

/* A17: the witness votes in place of the nodes that are off. */
static bool only_two_nodes_vote(const struct view *v)
{
    const struct journal_members *m = v->journal != NULL ? journal_members(v->journal) : NULL;
    unsigned votes = 0;

    for (size_t i = 0; m != NULL && i < m->n; i++) {
        votes += m->v[i].kind == JOURNAL_NODE ? m->v[i].votes : 0;
    }
    return votes == 2;
}

static enum prediction predict_for_node(const struct view *v, const struct node *n, unsigned node_count,
                                        const struct wiring *wiring)
{
    bool has_witness = v->s->witness.index != 0;

    if (v->s->opt.no_quorum == NO_QUORUM_PAUSE) {
        return PAUSES;
    }
    if (v->s->opt.no_quorum != NO_QUORUM_KEEP) {
        return v->s->opt.no_quorum == NO_QUORUM_RESET && n->armed_ms != 0 ? RESETS : SHUTS_DOWN;
    }
    if (node_stays_timed(v->s, n) && !has_witness) {
        return STOPS_FOR_LACK_OF_WITNESS;
    }
    if (has_witness && wiring->witness == ROUTE_SHARED && wiring->links == ROUTE_SHARED) {
        return node_stays_timed(v->s, n) ? STOPS_WITH_WITNESS_LOST : KEEPS;
    }
    if (has_witness && (node_count == 2 || only_two_nodes_vote(v))) {
        return node_stays_timed(v->s, n) ? LOSER_IS_FENCED_OR_BOTH_STOP : LOSER_OF_WITNESS_IS_FENCED;
    }
    if (node_count == 2 && v->shell != NULL && shell_has_arbiter(v->shell)) {
        return LOSER_OF_QNETD_IS_FENCED;
    }
    return node_stays_timed(v->s, n) ? KEEPS_WHILE_REACHING_WITNESS : KEEPS;
}

static struct json_object *prediction_to_json(const struct view *v, enum prediction p, node_set nodes)
{
    struct json_object *o = json_object_new_object();

    view_put(o, "nodes", view_node_names(v, nodes));
    view_put_text(o, "action", predictions[p].action);
    view_put_text(o, "text", predictions[p].text);
    view_put_text(o, "hint", predictions[p].hint);
    return o;
}

struct json_object *view_network_outage(const struct view *v, const struct wiring *wiring)
{
    struct json_object *list = json_object_new_array();
    node_set nodes[PREDICTIONS] = {0};
    unsigned node_count = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_count += state_node(v->s, id) != NULL;
    }
    for (uint32_t id = 1; id <= NODES_MAX && node_count > 1; id++) {
        if (state_node(v->s, id) != NULL) {
            nodes[predict_for_node(v, state_node(v->s, id), node_count, wiring)] |= NODE_BIT(id);
        }
    }
    for (enum prediction p = 0; p < PREDICTIONS; p++) {
        if (nodes[p] != 0) {
            append_json(list, prediction_to_json(v, p, nodes[p]));
        }
    }
    return list;
}
