/* status.c - the ways to look at a journal. */
#include "journal/internal.h"

#include <stdio.h>
#include <string.h>

const struct journal_entry *journal_entry_at(const struct journal *j, uint64_t index)
{
    return jlog_at(&j->log, index);
}

uint64_t journal_snapshot_index(const struct journal *j)
{
    return j->snapshot.index;
}

bool journal_is_coordinator(const struct journal *j)
{
    return j->role == JOURNAL_LEADER;
}

bool journal_is_open(const struct journal *j)
{
    return (j->role == JOURNAL_LEADER || j->role == JOURNAL_FOLLOWER) && j->opened && j->quorate;
}

bool journal_heard_lately(const struct journal *j, uint64_t now_ms)
{
    uint64_t heard = j->role == JOURNAL_LEADER ? jrepl_answered_ms(j) : j->heard_ms;

    return now_ms <= heard + (j->role == JOURNAL_LEADER ? j->config.commit_ms + journal_witness_lag_ms(j)
                                                        : j->config.election_ms);
}

bool journal_is_in_contact(const struct journal *j, uint64_t now_ms)
{
    uint32_t quiet_ms = journal_quiet_ms(j);

    return now_ms < quiet_ms || journal_heard_lately(j, now_ms - quiet_ms);
}

uint64_t journal_heard_ms(const struct journal *j)
{
    return j->role == JOURNAL_LEADER ? jrepl_quorum_ms(j) : j->heard_ms;
}

uint64_t journal_heard_commit(const struct journal *j)
{
    return j->role != JOURNAL_LEADER && j->mark_heard > j->commit ? j->mark_heard : j->commit;
}

bool journal_is_foreign(const struct journal *j, uint32_t node)
{
    const struct jpeer *p = journal_peer_find(j, node);

    return p != NULL && p->present && p->foreign;
}

const struct journal_members *journal_members(const struct journal *j)
{
    return &j->members;
}

bool journal_is_voter(const struct journal *j)
{
    return jvoters_self(j);
}

bool journal_members_settled(const struct journal *j)
{
    return j->members_index <= j->commit || j->members_index <= j->snapshot.index;
}

const char *journal_role_name(enum journal_role role)
{
    static const char *const names[] = {"waiting",   "empty",       "searching", "candidate",
                                        "following", "coordinator", "stopped"};

    return (size_t)role < sizeof names / sizeof *names ? names[role] : "unknown";
}

static void peer_status(const struct journal *j, const struct journal_member *m,
                        struct journal_peer_status *s)
{
    const struct jpeer *p = journal_peer_find(j, m->node);
    bool heard;

    memset(s, 0, sizeof *s);
    s->member = *m;
    s->disk = journal_disk_of(j, m->node);
    if (m->node == j->config.node) {
        s->present = true;
        s->counted = m->incarnation == j->incarnation && journal_active(j) && !s->disk.is_hung;
        s->match = j->store.durable;
        return;
    }
    s->present = journal_in_view(j, m->node);
    heard = s->present && jelect_heard(j, p);
    s->counted = heard && !p->empty && p->incarnation == m->incarnation;
    /* A first member that never stored the base got its vote with it, and cannot have it any more once that
     * is behind a snapshot: only a coordinator can take it in. */
    s->anew = heard && m->incarnation != 0 &&
              (p->incarnation != m->incarnation || (p->empty && j->snapshot.index > 0));
    s->ahead = p != NULL && p->hello_ms > 0 && jelect_compare(j, p) > 0;
    for (size_t i = 0; j->role == JOURNAL_LEADER && i < j->n_progress; i++) {
        const struct jprogress *g = &j->progress[i];

        if (g->node == m->node) {
            s->match = g->match;
            s->lagging = g->feed != FEED_LIVE;
            s->counted = jrepl_live(j, g);
        }
    }
    if (j->role == JOURNAL_FOLLOWER && m->node == j->coordinator) {
        s->counted = true;
    }
    s->counted = s->counted && !s->disk.is_hung;
}

/* A node that the first creation waits for. */
static void configured_status(const struct journal *j, uint32_t node, struct journal_peer_status *s)
{
    const struct jpeer *p = journal_peer_find(j, node);

    memset(s, 0, sizeof *s);
    s->member = (struct journal_member){node, 0, 0, JOURNAL_NODE, false};
    s->present = node == j->config.node || journal_in_view(j, node);
    s->counted = node == j->config.node || (s->present && p != NULL && p->hello_ms > 0);
}

static void missing_nodes(const struct journal_status *s, unsigned votes, char *out, size_t size)
{
    size_t at =
        (size_t)snprintf(out, size, "only %u of %u votes available, %u needed", votes, s->votes, s->quorum);
    const char *between = "; waiting for node ";

    for (size_t i = 0; i < s->n_peers && at < size; i++) {
        if (s->peers[i].member.votes > 0 && !s->peers[i].counted &&
            s->peers[i].member.kind == JOURNAL_WITNESS) { /* the last */
            at += (size_t)snprintf(out + at, size - at, "%s the disk witness",
                                   between[0] == ';' ? "; waiting for" : " and");
        } else if (s->peers[i].member.votes > 0 && !s->peers[i].counted) {
            at += (size_t)snprintf(out + at, size - at, "%s%u", between, (unsigned)s->peers[i].member.node);
            between = ", ";
        }
    }
}

static void missing_configured(const struct journal_status *s, char *out, size_t size)
{
    size_t at = (size_t)snprintf(out, size, "this node is not in a cluster yet");
    const char *between = "; waiting for node ";

    for (size_t i = 0; i < s->n_peers && at < size; i++) {
        if (!s->peers[i].counted) {
            at += (size_t)snprintf(out + at, size - at, "%s%u", between, (unsigned)s->peers[i].member.node);
            between = ", ";
        }
    }
}

/* The first creation waits for ever when the nodes were configured differently: say so. */
static bool other_configuration(const struct journal *j)
{
    for (size_t i = 0; i < j->n_peers; i++) {
        const struct jpeer *p = &j->peers[i];

        if (p->present && p->hello_ms > 0 && p->empty && p->configured != j->configured_hash) {
            return true;
        }
    }
    return false;
}

/* One that is here knows more, and may not stand: its vote rests, and it waits for those who went on (A9). It
 * says so every heartbeat, was heard within this time, and no coordinator since. 0: there is none. */
static uint32_t waits_with(const struct journal *j, uint64_t within_ms)
{
    for (size_t i = 0; i < j->n_peers; i++) {
        const struct jpeer *p = &j->peers[i];

        if (p->node != JOURNAL_WITNESS_ID && p->present && p->hello_ms > 0 && p->hello_ms >= j->heard_ms &&
            j->now_ms - p->hello_ms <= within_ms && !p->empty && p->searching && !p->willing &&
            jelect_compare(j, p) > 0) {
            return p->node;
        }
    }
    return 0;
}

bool journal_others_went_on(const struct journal *j)
{
    return waits_with(j, journal_doubt_ms(j)) != 0;
}

static void status_why(const struct journal *j, struct journal_status *s)
{
    unsigned votes = 0;
    uint64_t recent_ms = jelect_hello_age_ms(j);
    const char *why = "a coordinator election is in progress";

    for (size_t i = 0; i < s->n_peers; i++) {
        votes += s->peers[i].counted ? s->peers[i].member.votes : 0;
    }
    if (j->role == JOURNAL_STOPPED) {
        why = j->stopped;
    } else if (j->role == JOURNAL_WAITING) {
        why = "this node is waiting for disk access to its copy of the cluster database (journal)";
    } else if (j->newer != 0) {
        (void)snprintf(s->why, sizeof s->why,
                       "this node cannot read messages from node %u, which runs a newer clusterd; upgrade "
                       "this node to the same version",
                       (unsigned)j->newer);
        return;
    } else if (j->role == JOURNAL_EMPTY && j->lost) {
        why = "this node's cluster database (journal) was unusable and was moved aside; waiting for the "
              "other nodes to readmit this node";
    } else if (j->role == JOURNAL_EMPTY && j->config.odd_quorum != NULL) {
        (void)snprintf(s->why, sizeof s->why, "this node is not in a cluster yet and cannot create one: %s",
                       j->config.odd_quorum);
        return;
    } else if (j->role == JOURNAL_EMPTY && other_configuration(j)) {
        why = "this node is not in a cluster yet and cannot create one, because the nodelist in "
              "corosync.conf differs between the nodes";
    } else if (j->role == JOURNAL_EMPTY) {
        missing_configured(s, s->why, sizeof s->why);
        return;
    } else if (votes < s->quorum && (j->role == JOURNAL_SEARCH || j->role == JOURNAL_CANDIDATE)) {
        s->missing = true;
        s->counted_votes = votes;
        missing_nodes(s, votes, s->why, sizeof s->why);
        return;
    } else if (j->role == JOURNAL_SEARCH && waits_with(j, recent_ms) != 0) {
        (void)snprintf(s->why, sizeof s->why,
                       "waiting for node %u: it has a newer cluster database (journal), but cannot vote "
                       "until missing nodes return; to list those, run on that node: clusterctl quorum",
                       (unsigned)waits_with(j, recent_ms));
        return;
    } else if (j->role == JOURNAL_FOLLOWER && jdisk_write_is_late(j)) {
        why = "this node is waiting for a write to its system disk, which is slow or hangs";
    } else if (!j->quorate && jwitness_is_needed_for_majority(j)) { /* its disk is reached from both sides */
        why = "corosync has no quorum because the witness has not voted for this partition";
    } else if (!j->quorate) {
        why = "corosync has no quorum";
    } else if (!s->voter && j->role == JOURNAL_SEARCH) {
        why = "this node has no vote, and no coordinator is reachable";
    } else if (j->role == JOURNAL_LEADER || j->role == JOURNAL_FOLLOWER) {
        why =
            "a coordinator (leader node) was just elected, but a majority has not confirmed the election yet";
    }
    (void)snprintf(s->why, sizeof s->why, "%s", why);
}

void journal_status(const struct journal *j, struct journal_status *s)
{
    const struct journal_member *self = jvoters_find(&j->members, j->config.node);

    memset(s, 0, sizeof *s);
    s->role = j->role;
    s->node = j->config.node;
    s->coordinator = j->role == JOURNAL_LEADER || j->role == JOURNAL_FOLLOWER ? j->coordinator : 0;
    s->cluster = j->cluster;
    s->incarnation = j->incarnation;
    s->term = j->promise.term;
    s->commit = j->commit;
    s->last = jlog_last(&j->log);
    s->snapshot = j->snapshot.index;
    s->open = journal_is_open(j);
    s->quorate = j->quorate;
    s->member = self != NULL && self->incarnation == j->incarnation;
    s->voter = jvoters_self(j);
    s->votes = jvoters_votes(&j->members);
    s->quorum = jvoters_majority(&j->members);
    for (size_t i = 0; j->role == JOURNAL_EMPTY && i < j->config.n_configured; i++) {
        configured_status(j, j->config.configured[i], &s->peers[s->n_peers++]);
    }
    for (size_t i = 0; i < j->members.n; i++) {
        struct journal_peer_status *p = &s->peers[s->n_peers];

        if (j->members.v[i].kind == JOURNAL_ARBITER) {
            continue; /* it is nobody who could be here */
        }
        s->n_peers++;
        peer_status(j, &j->members.v[i], p);
        s->present_votes += p->present && !p->anew ? p->member.votes : 0;
    }
    s->dropped_garbage = j->dropped_garbage;
    s->dropped_foreign = j->dropped_foreign;
    s->dropped_old = j->dropped_old;
    s->dropped_newer = j->dropped_newer;
    memcpy(s->stopped, j->stopped, sizeof s->stopped);
    if (!s->open) {
        status_why(j, s);
    }
}
