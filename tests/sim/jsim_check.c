/* What must be true after every step, and in the end. */
#include "tests/sim/jsim.h"

#include <stdio.h>
#include <string.h>

#include "journal/internal.h"
#include "tests/sim/stored.h"

#define COMMIT_MS 2000 /* N, its default */

/* A9: the set in force is the last one in the log, committed or not. */
static void check_members(const struct node *n, uint64_t last)
{
    const struct journal_members *m = &n->j->snapshot.members;
    struct journal_members in_log;

    for (uint64_t i = last; i > n->j->snapshot.index; i--) {
        const struct journal_entry *e = journal_entry_at(n->j, i);

        if (e != NULL && e->kind == JOURNAL_CONFIG) {
            (void)journal_members_decode(&in_log, e->payload, e->len);
            m = &in_log;
            break;
        }
    }
    if (!hash_eq(members_digest(m), members_digest(journal_members(n->j)))) {
        fail("node %u: the members in force are not those of its log (A9)", n->id);
    }
}

static bool had_voted(uint64_t incarnation)
{
    for (size_t i = 0; i < sim.n_voted && i < VOTED_MAX; i++) {
        if (sim.voted[i] == incarnation) {
            return true;
        }
    }
    return false;
}

/* Votes of `a` that `b` does not have: a node's new journal is another voter (A10). */
static unsigned votes_beyond(const struct journal_members *a, const struct journal_members *b)
{
    unsigned votes = 0;

    for (size_t i = 0; i < a->n; i++) {
        const struct journal_member *v = jvoters_find(b, a->v[i].node);

        votes += a->v[i].votes > 0 && (v == NULL || v->votes == 0 || v->incarnation != a->v[i].incarnation);
    }
    return votes;
}

/* These journals have had a vote: what they promised is on their disks. */
static void note_voters(const struct journal_members *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].votes > 0 && !had_voted(m->v[i].incarnation)) {
            sim.voted[sim.n_voted++ % VOTED_MAX] = m->v[i].incarnation;
        }
    }
}

/* A9: the last change took one vote, or gave one. */
static void check_one_vote(const struct node *n)
{
    const struct journal_members *now = journal_members(n->j);
    struct journal_members before;

    if (n->j->members_index > n->j->snapshot.index && now->forced != n->j->promise.term) {
        (void)jvoters_at(n->j, n->j->members_index - 1, &before);
        if (votes_beyond(now, &before) + votes_beyond(&before, now) > 1) {
            fail("node %u changes more than one vote at once (A9)", n->id);
        }
        for (size_t i = 0; i < now->n && n->j->members_index > n->lead_last; i++) {
            const struct journal_member *v = &now->v[i], *old = jvoters_find(&before, v->node);

            if (v->votes > 0 && (old == NULL || old->votes == 0) && v->kind == JOURNAL_NODE &&
                !raft_reaches(v->incarnation, n->lead_commit) && !had_voted(v->incarnation)) {
                fail("node %u gives a vote to node %u, which has not caught up (A10)", n->id, v->node);
            }
        }
        note_voters(&before);
        note_voters(now);
    }
}

/* A2: nothing is decided before an entry of this very term is committed; the set that an operator forced and
 * its reason belong to the OPEN (A16). A9: one change of the voters at a time. `commit` is the mark before
 * this step.
 */
static void check_changes(const struct node *n, uint64_t commit)
{
    unsigned changes = 0, early = 0;

    for (uint64_t i = jlog_last(&n->j->log); i > commit && i > n->j->open_index; i--) {
        const struct journal_entry *e = journal_entry_at(n->j, i);

        changes += e != NULL && e->kind == JOURNAL_CONFIG;
        early += i > n->j->force.last;
    }
    if (early > 0 && commit < n->j->open_index) {
        fail("node %u decides before its term is open (A2, A9)", n->id);
    }
    if (changes > 0) {
        check_one_vote(n);
    }
    if (changes > 1) {
        fail("node %u has changed the voters twice, and neither is committed (A9)", n->id);
    }
}

static uint64_t commit_limit_ms(const struct node *n)
{
    return journal_allow_ms(n->j, COMMIT_MS) + witness_allowance_ms(n) + jtime_slow_disks_ms(n->j) + 10;
}

/* A8, S2: a coordinator does not take an answer for newer than its question, nor stays without any. */
static void check_answered(const struct node *n, uint64_t term)
{
    uint64_t heard = jrepl_quorum_ms(n->j);

    for (size_t i = 0; i < n->j->n_progress; i++) {
        const struct jprogress *p = &n->j->progress[i];
        const struct node *other = member_node(p->node);

        if (p->stamp_ms != 0 && p->node != JOURNAL_WITNESS_ID &&
            (other->answered[n->id].term != term || p->stamp_ms > other->answered[n->id].stamp)) {
            fail("node %u takes an answer of node %u for newer than it is (A8)", n->id, p->node);
        }
    }
    heard = heard > n->lead_since ? heard : n->lead_since;
    if (node_now(n) > heard + commit_limit_ms(n)) {
        fail("node %u: coordinator for %u ms without an answer of a majority (A8)", n->id, COMMIT_MS);
    }
}

/* A2: a term is open when an entry of that very term is committed. */
static void check_opened(const struct node *n, uint64_t term)
{
    const struct history *h = line_history(n);

    for (uint64_t i = h->n; i > 0 && h->v[i - 1].term >= term; i--) {
        if (h->v[i - 1].term == term) {
            return;
        }
    }
    fail("node %u takes term %llu as open, in which nothing is committed (A2)", n->id,
         (unsigned long long)term);
}

/*
 * A2, A3: who stands before its time-out is the best of those whom it has heard, and corosync says that there
 * is a quorum. Whoever stands otherwise only delays an election, so that nothing else would show it.
 */
static void check_stands(struct node *n)
{
    const struct journal *j = n->j;
    uint64_t term = jlog_last_term(&j->log), last = jlog_last(&j->log);

    if (j->role != JOURNAL_CANDIDATE || j->promise.term == n->stood || j->force.under_way) {
        return;
    }
    n->stood = j->promise.term;
    if (!n->quorate) {
        fail("node %u stands without corosync's quorum (A2)", n->id);
    }
    if (n->had_timed_out) {
        return; /* a late message in the same step may have postponed fallback_ms since */
    }
    for (size_t i = 0; i < j->members.n && j->now_ms < j->fallback_ms; i++) {
        const struct journal_member *m = &j->members.v[i];
        const struct jpeer *p = journal_peer_find(j, m->node);
        bool stands = m->votes > 0 && m->node != n->id && jelect_heard(j, p) && !p->empty &&
                      p->incarnation == m->incarnation && p->searching && p->willing &&
                      (p->disk.write_ms == 0 || j->disk.is_slow) &&
                      p->hello_ms < j->now_ms; /* a step looks at the time first */

        if (stands && (p->last_term != term    ? p->last_term > term
                       : p->last_index != last ? p->last_index > last
                                               : m->node < n->id)) {
            fail("node %u stands at once, and node %u was to (A3)", n->id, m->node);
        }
    }
}

/* A8: a voter that was away gets the state from this coordinator, and got more of it then. 0: none does.
 */
static uint64_t feeding_since(const struct node *n)
{
    uint64_t moved = 0;

    for (size_t i = 0; i < n->j->n_progress; i++) {
        const struct jprogress *p = &n->j->progress[i];
        const struct journal_member *m = jvoters_find(&n->j->members, p->node);

        if (m != NULL && m->votes > 0 && p->moved_ms > moved) {
            moved = p->moved_ms;
        }
    }
    return moved;
}

void check_after(struct node *n)
{
    struct journal_status s;
    const struct journal_entry *e;

    check_stands(n);

    if (sim.stats.events % 4 == 0) { /* it is the dearest of the checks */
        check_members(n, n->j->log.prev_index + n->j->log.n);
        check_given_up(n);
    }
    if (journal_is_open(n->j)) {
        check_opened(n, n->j->promise.term);
    }
    if (!journal_is_coordinator(n->j)) {
        n->lead_term = 0;
        return;
    }
    journal_status(n->j, &s);
    if (n->lead_term == s.term) {
        check_changes(n, n->lead_commit);
        e = journal_entry_at(n->j, n->lead_last);
        if (s.last < n->lead_last || (e != NULL && !hash_eq(e->chain, n->lead_chain))) {
            fail("leader append-only: node %u has changed its log in term %llu", n->id,
                 (unsigned long long)s.term);
        }
    }
    if (n->lead_term != s.term || !n->waiting || s.commit > n->waiting_commit) {
        n->waiting_commit = s.commit;
        n->waiting_since = node_now(n);
    } else if (node_now(n) - n->waiting_since > commit_limit_ms(n) &&
               node_now(n) - feeding_since(n) > commit_limit_ms(n)) {
        fail("node %u: coordinator for %u ms and cannot commit (A8)", n->id, COMMIT_MS);
    }
    check_answered(n, s.term);
    if (n->told_term == s.term && n->told < s.commit && !n->more) {
        fail("node %u does not tell at once that %llu is committed (A6)", n->id,
             (unsigned long long)s.commit);
    }
    n->waiting = s.commit < s.last;
    e = journal_entry_at(n->j, s.last);
    n->lead_term = s.term;
    n->lead_last = s.last;
    n->lead_commit = s.commit;
    n->lead_chain = e ? e->chain : n->lead_chain;
}

/* A1: it resigns at once when its voters are not there, and looks for another coordinator when that one is
 * gone. */
void check_view(struct node *n, const struct journal_event *ev)
{
    unsigned votes = 0;

    if (sim.failed || !n->up) {
        return;
    }
    if (n->j->role == JOURNAL_FOLLOWER && !journal_in_view(n->j, n->j->coordinator)) {
        fail("node %u follows node %u, which has left its view (A1)", n->id, n->j->coordinator);
    }
    if (!journal_is_coordinator(n->j)) {
        return;
    }
    for (size_t i = 0; i < ev->view.n; i++) {
        const struct journal_member *m = jvoters_find(journal_members(n->j), ev->view.nodes[i]);

        votes += m != NULL ? m->votes : 0;
    }
    if (journal_in_view(n->j, JOURNAL_WITNESS_ID)) {
        const struct journal_member *m = jvoters_find(journal_members(n->j), JOURNAL_WITNESS_ID);

        votes += m != NULL ? m->votes : 0;
    }
    if (2 * votes <= jvoters_votes(journal_members(n->j))) {
        fail("node %u stays coordinator in a view without a majority (A1)", n->id);
    }
}

void check_step(struct node *n, const struct journal_actions *out)
{
    for (size_t i = 0; i < out->n; i++) {
        const struct journal_action *a = &out->v[i];

        if (a->type == JOURNAL_COORDINATOR) {
            check_elected(n, a->role.term);
        } else if (a->type == JOURNAL_PERSIST) {
            check_entries(n, a->persist.first, a->persist.last);
        } else if (a->type == JOURNAL_COMMIT) {
            check_commits(n, a->commit.index);
        } else if (a->type == JOURNAL_OPENED) {
            check_opened(n, a->role.term);
        } else if (a->type == JOURNAL_ALARM &&
                   (sim.stats.strange_disks == 0 || strstr(a->text, "another cluster") == NULL)) {
            fail("node %u: alarm: %s", n->id, a->text);
        }
    }
}

/* ----------------------------------------------------------------------------------------- the cluster */

/* Its disk has what counts. One that the first creation names, and whose base never reached its disk, has
 * nothing: once the others' snapshots are past the base, only a coordinator can take it in. */
static bool has_journal(const struct node *n, uint64_t incarnation)
{
    const struct journal_load *s = &n->disk.now;

    return !n->gone && !n->aside_expected && !n->fsync_pending && s->incarnation == incarnation &&
           (s->cluster.lo | s->cluster.hi) != 0;
}

static bool set_survives(const struct journal_members *m, const struct node *lost)
{
    unsigned alive = 0, all = 0;

    for (size_t i = 0; i < m->n; i++) {
        const struct node *n = member_node(m->v[i].node);

        all += m->v[i].votes;
        /* It may be given its vote before its loss is noticed: of one voter that makes two, who need each
         * other. */
        all += n == lost && m->v[i].votes == 0 && m->v[i].incarnation != 0 &&
               m->v[i].incarnation == n->disk.now.incarnation;
        if (sim.word_broken && m->v[i].kind == JOURNAL_WITNESS) {
            continue; /* A16: evicted nodes that form a majority again can initialize it */
        }
        alive += n != lost && has_journal(n, m->v[i].incarnation) ? m->v[i].votes : 0;
    }
    return alive > all / 2;
}

bool check_may_lose(const struct node *lost)
{
    bool formed = false;

    for (unsigned i = 0; i < sim.n; i++) {
        const struct node *n = &sim.nodes[i];
        const struct journal_load *s = &n->disk.now;
        struct journal_members m = stored_members(&s->snapshot, s->entries, s->n_entries);
        const struct journal_members *pending = witness_pending_set(n);

        if (n->gone || n->left_behind) {
            continue; /* what it knows of does not matter any more */
        }
        if ((m.n > 0 && !set_survives(&m, lost)) || (pending != NULL && !set_survives(pending, lost))) {
            return false;
        }
        formed = formed || m.n > 0;
        if (n->up && journal_members(n->j)->n > 0) {
            formed = true;
            if (!set_survives(journal_members(n->j), lost)) {
                return false;
            }
        }
    }
    return formed || sim.now < 50; /* not while the first creation is under way */
}

bool check_converged(char *why, size_t size)
{
    const struct node *leader = NULL;
    const struct journal_members *m;

    for (unsigned i = 0; i < sim.n; i++) {
        if (sim.nodes[i].up && journal_is_coordinator(sim.nodes[i].j) && journal_is_open(sim.nodes[i].j)) {
            leader = &sim.nodes[i];
        }
    }
    if (sim.returns_due > 0) {
        (void)snprintf(why, size, "not all that are to come back are here");
        return false;
    }
    if (leader == NULL) {
        (void)snprintf(why, size, "no coordinator of an open term");
        return false;
    }
    m = journal_members(leader->j);
    for (unsigned i = 0; i < sim.n; i++) {
        const struct node *n = &sim.nodes[i];
        const struct journal_member *member = jvoters_find(m, n->id);

        if (n->gone) {
            continue;
        }
        if (!n->up || !journal_is_open(n->j) || n->core.applied != sim.truth.n) {
            (void)snprintf(why, size, "node %u: %s, has applied %llu of %llu", n->id, n->up ? "up" : "down",
                           (unsigned long long)n->core.applied, (unsigned long long)sim.truth.n);
            return false;
        }
        if (member == NULL || member->votes == 0 || member->incarnation != n->disk.now.incarnation) {
            (void)snprintf(why, size, "node %u has no vote", n->id);
            return false;
        }
    }
    return true;
}
