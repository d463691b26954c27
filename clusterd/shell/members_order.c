/* members_order.c - a cluster begins, or goes on without its majority, by an operator's order. */
#include "shell/members.h"

#include <stdio.h>
#include <stdlib.h>

#define ALIVE_LEVEL 7

/* ---- creation (A10) ---- */

static int create_refused(const struct members *ms, int rc, struct err *err)
{
    struct journal_status *status = malloc(sizeof *status);

    if (status == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    journal_status(ms->replica->j, status);
    if (status->role == JOURNAL_WAITING) {
        rc = err_set(err, RC_BUSY, "this node waits for its store");
    } else if (status->role != JOURNAL_EMPTY) {
        rc = err_set(err, RC_REFUSED, "this node belongs to a cluster already");
        err_hint(err, "see `clusterctl status`");
    } else if (ms->base->cfg.odd_quorum.rc != 0) {
        rc = err_set(err, RC_REFUSED, "corosync's quorum is not the majority of the nodes: %s",
                     ms->base->cfg.odd_quorum.msg);
        err_hint(err, "%s", ms->base->cfg.odd_quorum.hint);
    } else if (rc == RC_NO_QUORUM) {
        (void)err_set(err, rc,
                      "corosync has no quorum: another part of the nodes could create a cluster too");
        err_hint(err, "start corosync on more of the nodes in its node list, or take those that do not exist "
                      "out of corosync.conf");
    } else if (rc == RC_BUSY) {
        (void)err_set(err, rc, "a node has not said yet whether it belongs to a cluster");
        err_hint(err, "try again in a second");
    } else {
        (void)err_set(err, rc, "another node belongs to a cluster already: this one is to be taken in by it");
        err_hint(err, "`clusterctl node add` there; see `clusterctl quorum` on the others");
    }
    free(status);
    return rc;
}

/* A11: corosync has its quorum by a device that remembers nothing: the other half may have had it before. */
static bool is_half_of_configured(const struct members *ms)
{
    return ms->base->cfg.arbiter &&
           2 * (unsigned)__builtin_popcountll(ms->presence->group) <= ms->base->cfg.configureds;
}

int members_create(struct members *ms, struct err *err)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    int rc = is_half_of_configured(ms) ? RC_NO_QUORUM : driver_feed(ms->driver, &ev, NULL);

    if (rc != 0) {
        return create_refused(ms, rc, err);
    }
    base_log(ms->base, LOG_L_NOTICE, "the cluster is created by an operator's order");
    return 0;
}

/* ---- forced quorum (A16) ---- */

/* A13: what is said of a forced quorum can be read by those who go on. */
static int force_level(const struct members *ms, uint32_t id, struct err *err)
{
    unsigned needed = event_level(EV_QUORUM_FORCED);
    const struct node *n = state_node(ms->replica->st, id);
    unsigned known = id == ms->base->cfg.self ? ms->base->cfg.feature_level
                     : n != NULL              ? n->feature_level
                                              : needed;
    char name[NAME_SIZE];

    if (known >= needed) {
        return 0;
    }
    (void)err_set(err, RC_REFUSED, "%s knows feature level %u, and a forced quorum needs %u (A13)",
                  status_node_name(ms->status, id, name), known, needed);
    err_hint(err, "install a newer version there, or switch it off and give it up, too");
    return RC_REFUSED;
}

/* A voter that is here, and whose vote does not count. */
static int force_uncounted(const struct members *ms, const struct journal_peer_status *p, struct err *err)
{
    char buffer[NAME_SIZE];
    const char *name = status_node_name(ms->status, p->member.node, buffer);
    struct world w;
    int rc;

    presence_world(ms->presence, &w);
    if (p->anew) {
        rc = err_set(err, RC_REFUSED, "%s has lost its journal, and its vote with it", name);
        err_hint(err,
                 "switch it off, force the quorum without it, too, and start it again: it is taken in anew");
    } else if ((w.observing & NODE_BIT(p->member.node)) != 0) {
        rc = err_set(err, RC_REFUSED, "clusterd of %s only observes", name);
        err_hint(err, "see its log; restart clusterd there, or switch it off and give it up, too");
    } else {
        rc = err_set(err, RC_BUSY, "%s has not said yet what it has: try again", name);
        err_hint(err, "if it never does: see its log, or switch it off and give it up, too");
    }
    return rc;
}

/* The members that are not here; why it cannot be, in err. */
static int force_check(const struct members *ms, const struct journal_status *s, node_set down,
                       node_set *given, struct err *err)
{
    char name[NAME_SIZE];

    if (s->open || s->role == JOURNAL_LEADER || s->role == JOURNAL_FOLLOWER) {
        return err_set(err, RC_REFUSED, "there is a coordinator: nothing has to be forced");
    }
    if (s->role == JOURNAL_EMPTY || !s->member || (!s->voter && s->present_votes > 0)) {
        (void)err_set(err, RC_REFUSED, "this node has no vote: its journal is not one to go on with");
        err_hint(err, "run it on a node whose vote counts; see `clusterctl quorum`");
        return RC_REFUSED;
    }
    for (size_t i = 0; i < s->n_peers; i++) {
        const struct journal_peer_status *p = &s->peers[i];
        uint32_t id = p->member.node;
        node_set bit = p->member.kind == JOURNAL_NODE ? NODE_BIT(id) : 0;

        if (bit == 0) {
            continue; /* A12: a witness decides nothing by itself; nobody is left who could ask it */
        }
        if (p->present && p->member.votes == 0 && (s->voter || !p->counted || !p->ahead)) {
            continue; /* where no vote is left the newest journal goes on */
        }
        if (!p->present && (ms->presence->ring & bit) != 0) {
            (void)err_set(err, RC_REFUSED, "N3: corosync of %s is here, so it is not down",
                          status_node_name(ms->status, id, name));
            err_hint(err, "start its clusterd, or switch it off");
            return RC_REFUSED;
        }
        if (!p->present) {
            if ((down & bit) == 0) {
                /* One without a vote as well: the others may have given it one since, and be gone (A9). */
                (void)err_set(err, RC_REFUSED, "%s is not here, and was not confirmed to be down",
                              status_node_name(ms->status, id, name));
                err_hint(err, "name each one that is given up");
                return RC_REFUSED;
            }
            *given |= bit;
        } else if ((down & bit) != 0) {
            return err_set(err, RC_REFUSED, "N3: %s is here, so it is not down",
                           status_node_name(ms->status, id, name));
        } else if (!p->counted) {
            return force_uncounted(ms, p, err);
        } else if (p->ahead) {
            (void)err_set(err, RC_REFUSED, "%s has a newer journal than this node",
                          status_node_name(ms->status, id, name));
            err_hint(err, "run it there");
            return RC_REFUSED;
        } else if (force_level(ms, id, err) != 0) {
            return RC_REFUSED;
        }
    }
    return *given != 0 ? 0 : err_set(err, RC_REFUSED, "no voter is missing: nothing has to be forced");
}

static int force_now(struct members *ms, const struct journal_status *s, node_set given, node_set alive,
                     const char *by, bool off, struct err *err)
{
    struct journal_event ev = {.type = JOURNAL_EV_FORCE};
    uint32_t nodes[NODES_MAX + 1];
    struct buf b = BUF_INIT;
    struct event e;
    int rc;

    event_init(&e, EV_QUORUM_FORCED);
    e.id = given;
    e.index = s->last;
    e.num = ms->replica->st->term;
    e.origin = ms->base->cfg.self;
    e.session = ms->base->cfg.session;
    e.time_ms = ms->base->p.clock.wall_ms(ms->base->p.clock.ctx);
    (void)snprintf(e.by, sizeof e.by, "%s", by);
    (void)snprintf(e.why, sizeof e.why, "%s; this node knew up to entry %llu, %lld ms",
                   off ? "A11: half of the votes are here, and the others are off"
                       : "A16: the majority is gone for good",
                   (unsigned long long)s->last, (long long)ms->replica->st->time_ms);
    if (off) {
        base_put(ms->base, &e, "off", "1");
    }
    if (alive != 0) {
        base_put(ms->base, &e, "alive", "%llu", (unsigned long long)alive);
    }
    event_encode(&e, &b);
    event_fini(&e);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((given & NODE_BIT(id)) != 0) {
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
        return err_set(
            err, rc,
            rc == RC_BUSY
                ? "a survivor has not said yet what it has: try again"
                : "the votes that are here cannot be forced to a quorum, or a node that is here has a "
                  "newer journal: run it there");
    }
    ms->expect_ms = ms->base->now; /* corosync need not be given time to say that it is not quorate */
    base_log(ms->base, LOG_L_WARNING, "alarm: the quorum is forced by %s", by);
    return 0;
}

/* A16: below this level every evicted node counts as off, so one that is alive cannot be evicted safely. */
static int force_alive(const struct members *ms, node_set alive, struct err *err)
{
    if (alive == 0 || ms->replica->st->level >= ALIVE_LEVEL) {
        return 0;
    }
    (void)err_set(err, RC_REFUSED,
                  "evicting nodes that may be alive needs feature level %u, and the cluster has %u (A16)",
                  ALIVE_LEVEL, ms->replica->st->level);
    err_hint(
        err,
        "power them off, wait until the storage has released their locks, then: clusterctl quorum force");
    return RC_REFUSED;
}

int members_force(struct members *ms, node_set down, node_set alive, const char *by, bool off,
                  struct err *err)
{
    struct journal_status *status = malloc(sizeof *status);
    node_set given = 0;
    int rc;

    if (status == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    journal_status(ms->replica->j, status);
    rc = force_check(ms, status, down, &given, err);
    if (rc == 0) {
        rc = force_alive(ms, alive & given, err);
    }
    if (rc == 0) {
        rc = force_now(ms, status, given, alive & given, by, off, err);
    }
    free(status);
    return rc;
}
