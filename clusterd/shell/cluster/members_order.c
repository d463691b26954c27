/* members_order.c - creates a cluster or forces quorum at an operator's request. */
#include "shell/cluster/members.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/units.h"

/* ---- creation (A10) ---- */

static int explain_create_refusal(const struct members *ms, int rc, struct err *err)
{
    struct journal_status *status = malloc(sizeof *status);

    if (status == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    journal_status(ms->local->j, status);
    if (status->role == JOURNAL_WAITING) {
        rc = err_set(err, RC_BUSY, "this node cannot access its cluster database (journal) on disk yet");
    } else if (status->role != JOURNAL_EMPTY) {
        rc = err_set(err, RC_REFUSED, "this node already belongs to a cluster");
        err_hint(err, "to see that cluster, run: clusterctl status");
    } else if (ms->base->cfg.odd_quorum.rc != 0) {
        rc = err_set(err, RC_REFUSED, "corosync is not configured for a simple majority quorum: %s",
                     ms->base->cfg.odd_quorum.msg);
        err_hint(err, "%s", ms->base->cfg.odd_quorum.hint);
    } else if (rc == RC_NO_QUORUM) {
        (void)err_set(err, rc,
                      "cannot create the cluster while corosync has no quorum: the unreachable nodes could "
                      "create a second cluster (split brain)");
        err_hint(err, "start corosync on a majority of the nodes in its nodelist, or remove nodes that do "
                      "not exist from corosync.conf");
    } else if (rc == RC_BUSY) {
        (void)err_set(
            err, rc, "another node has not yet reported whether it belongs to a cluster, or is creating one");
        err_hint(err, "try again in a second");
    } else {
        (void)err_set(err, rc,
                      "another node in corosync.conf already belongs to a cluster; add this node to that "
                      "cluster instead of creating a new one");
        err_hint(err, "on a member of that cluster, run: clusterctl node add NODE --address ADDRESS");
    }
    free(status);
    return rc;
}

/* Returns true if at most half of the configured nodes are present and corosync uses qnetd. qnetd is
 * stateless, so the other half might have had quorum earlier and created a cluster (A11). */
static bool at_most_half_present_with_qnetd(const struct members *ms)
{
    return ms->base->cfg.arbiter &&
           2 * (unsigned)__builtin_popcountll(ms->presence->group) <= ms->base->cfg.configureds;
}

int members_create_cluster(struct members *ms, struct err *err)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    int rc = at_most_half_present_with_qnetd(ms) ? RC_NO_QUORUM : driver_feed(ms->driver, &ev, NULL);

    if (rc != 0) {
        return explain_create_refusal(ms, rc, err);
    }
    base_log(ms->base, LOG_L_NOTICE, "creating the cluster at an operator's request");
    return 0;
}

/* ---- forced quorum (A16) ---- */

/* Sets the error for a present voter whose vote does not count. */
static int explain_uncounted_voter(const struct members *ms, const struct journal_peer_status *p,
                                   struct err *err)
{
    char buffer[NAME_SIZE];
    const char *name = status_node_name(ms->status, p->member.node, buffer);
    struct world w;
    int rc;

    presence_get_cluster_health(ms->presence, &w);
    if (p->anew) {
        rc = err_set(err, RC_REFUSED,
                     "%s has lost its copy of the cluster state (the journal), so it cannot vote", name);
        err_hint(err, "power that node off, force quorum without it (clusterctl quorum force), then power it "
                      "on; it rejoins automatically");
    } else if ((w.observing & NODE_BIT(p->member.node)) != 0) {
        rc = err_set(err, RC_REFUSED,
                     "clusterd on %s cannot vote, because it is idle after a failure (observer mode)", name);
        err_hint(err, "check the log on that node and restart clusterd there (systemctl restart clusterd), "
                      "or power the node off so that it is evicted too");
    } else {
        rc = err_set(err, RC_BUSY, "%s has not yet reported how recent its copy of the cluster state is",
                     name);
        err_hint(err, "try again. If this persists, check the log on that node, or power that node off and "
                      "force quorum without it");
    }
    return rc;
}

/* The witness does not count, because nobody can force quorum there. */
static bool voting_node_is_present(const struct journal_status *s)
{
    for (const struct journal_peer_status *p = s->peers; p < s->peers + s->n_peers; p++) {
        if (p->member.kind == JOURNAL_NODE && p->member.votes > 0 && p->present && !p->anew) {
            return true;
        }
    }
    return false;
}

/* Checks that quorum can be forced from this node. `confirmed_off` has the nodes confirmed to be powered off.
 * The absent members, which will be evicted, are added to *to_evict. */
static int check_can_force_quorum(const struct members *ms, const struct journal_status *s,
                                  node_set confirmed_off, node_set *to_evict, struct err *err)
{
    char name[NAME_SIZE];

    if (s->open || s->role == JOURNAL_LEADER || s->role == JOURNAL_FOLLOWER) {
        return err_set(
            err, RC_REFUSED,
            "there is no need to force quorum: the cluster has already elected a coordinator node");
    }
    if (s->role == JOURNAL_EMPTY || !s->member || (!s->voter && voting_node_is_present(s))) {
        (void)err_set(err, RC_REFUSED, "this node has no vote, so quorum cannot be forced from this node");
        err_hint(err,
                 "run this command on a node that has a vote; to list the votes, run: clusterctl quorum");
        return RC_REFUSED;
    }
    for (size_t i = 0; i < s->n_peers; i++) {
        const struct journal_peer_status *p = &s->peers[i];
        uint32_t id = p->member.node;
        node_set bit = p->member.kind == JOURNAL_NODE ? NODE_BIT(id) : 0;

        if (bit == 0) {
            continue; /* an absent witness does not matter: no node can use its vote (A12) */
        }
        if (p->present && p->member.votes == 0 && (s->voter || !p->counted || !p->ahead)) {
            continue; /* a non-voter's newer journal matters only if no voter survives */
        }
        if (!p->present && (ms->presence->ring & bit) != 0) {
            (void)err_set(err, RC_REFUSED, "%s is still running corosync, so it cannot be evicted (N3)",
                          status_node_name(ms->status, id, name));
            err_hint(err, "start clusterd on that node (systemctl start clusterd), or power the node off");
            return RC_REFUSED;
        }
        if (!p->present) {
            if ((confirmed_off & bit) == 0) {
                /* Absent non-voters must also be confirmed as powered off, because the absent voters might
                 * have given one of them a vote in the meantime (A9). */
                (void)err_set(err, RC_REFUSED, "%s is absent, but you did not confirm that it is powered off",
                              status_node_name(ms->status, id, name));
                err_hint(err, "run clusterctl quorum force, and type the name of each absent node to confirm "
                              "that it is powered off");
                return RC_REFUSED;
            }
            *to_evict |= bit;
        } else if ((confirmed_off & bit) != 0) {
            return err_set(err, RC_REFUSED, "%s is online, so it cannot be evicted (N3)",
                           status_node_name(ms->status, id, name));
        } else if (!p->counted) {
            return explain_uncounted_voter(ms, p, err);
        } else if (p->ahead) {
            (void)err_set(err, RC_REFUSED,
                          "%s has a newer copy of the cluster state than this node, so forcing quorum here "
                          "would lose changes",
                          status_node_name(ms->status, id, name));
            err_hint(err, "on that node, run: clusterctl quorum force");
            return RC_REFUSED;
        }
    }
    return *to_evict != 0
               ? 0
               : err_set(err, RC_REFUSED, "no voting node is absent, so there is no need to force quorum");
}

static int start_forced_quorum(struct members *ms, const struct journal_status *s, node_set to_evict,
                               node_set possibly_alive, const char *confirmed_by, bool devices_report_off,
                               struct err *err)
{
    struct journal_event ev = {.type = JOURNAL_EV_FORCE};
    uint32_t nodes[NODES_MAX + 1];
    struct buf b = BUF_INIT;
    struct event e;
    int64_t age_ms;
    int rc;

    event_init(&e, EV_QUORUM_FORCED);
    e.id = to_evict;
    e.index = s->last;
    e.num = ms->local->st->term;
    e.origin = ms->base->cfg.self;
    e.session = ms->base->cfg.session;
    e.time_ms = ms->base->p.clock.wall_ms(ms->base->p.clock.ctx);
    age_ms = e.time_ms - ms->local->st->time_ms;
    (void)snprintf(e.by, sizeof e.by, "%s", confirmed_by);
    (void)snprintf(e.why, sizeof e.why,
                   "%s; the cluster continues from this node's journal, which ends at entry %llu and was "
                   "last changed %s earlier (%s)",
                   devices_report_off
                       ? "this partition has half of the votes, and the other nodes are powered off"
                       : "the nodes that hold most of the votes are permanently gone",
                   (unsigned long long)s->last, duration_text(age_ms > 0 ? age_ms : 0).text,
                   devices_report_off ? "A11" : "A16");
    if (devices_report_off) {
        base_add_event_field(ms->base, &e, "off", "1");
    }
    if (possibly_alive != 0) {
        base_add_event_field(ms->base, &e, "alive", "%llu", (unsigned long long)possibly_alive);
    }
    event_encode(&e, &b);
    event_fini(&e);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((to_evict & NODE_BIT(id)) != 0) {
            nodes[ev.force.n++] = id;
        }
    }
    for (size_t i = 0; i < s->n_peers; i++) {
        if (s->peers[i].member.kind == JOURNAL_WITNESS && !s->peers[i].present) {
            nodes[ev.force.n++] = JOURNAL_WITNESS_ID;
        }
    }
    ev.force.given = nodes;
    ev.force.payload = b.data;
    ev.force.len = b.len;
    rc = b.failed ? RC_NO_MEMORY : driver_feed(ms->driver, &ev, NULL);
    buf_fini(&b);
    if (rc != 0) {
        return err_set(err, rc,
                       rc == RC_BUSY ? "one of the nodes that are still running has not yet reported how "
                                       "recent its copy of the cluster state is; try again"
                                     : "quorum cannot be forced from this node now; check the votes "
                                       "(clusterctl quorum). If another surviving node has a newer copy of "
                                       "the cluster database, force quorum on that node");
    }
    ms->expect_ms = ms->base->now; /* lower corosync's expected votes without the usual delay */
    base_log(ms->base, LOG_L_WARNING, "alarm: quorum was forced by %s", confirmed_by);
    return 0;
}

/* Before an upgrade, refuses to evict nodes that show signs of life. Old feature levels count every evicted
 * node as powered off (A16). */
static int check_can_evict_live_nodes(const struct members *ms, node_set alive, struct err *err)
{
    if (alive == 0 || !state_awaits_upgrade(ms->local->st)) {
        return 0;
    }
    (void)err_set(err, RC_REFUSED,
                  "forcing quorum without nodes that may still be running requires cluster feature level %u, "
                  "but the cluster is at level %u (A16)",
                  OLDEST_LEVEL, ms->local->st->level);
    err_hint(err, "power those nodes off, wait until the storage has released their locks, then run: "
                  "clusterctl quorum force");
    return RC_REFUSED;
}

int members_force_quorum(struct members *ms, node_set confirmed_off, node_set possibly_alive,
                         const char *confirmed_by, bool devices_report_off, struct err *err)
{
    struct journal_status *status = malloc(sizeof *status);
    node_set given = 0;
    int rc;

    if (status == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    journal_status(ms->local->j, status);
    rc = check_can_force_quorum(ms, status, confirmed_off, &given, err);
    if (rc == 0) {
        rc = check_can_evict_live_nodes(ms, possibly_alive & given, err);
    }
    if (rc == 0) {
        rc = start_forced_quorum(ms, status, given, possibly_alive & given, confirmed_by, devices_report_off,
                                 err);
    }
    free(status);
    return rc;
}
