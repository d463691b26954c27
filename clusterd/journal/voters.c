/*
 * voters.c - who is a member, who may vote (A9, A10).
 *
 * A server is (node, incarnation). The set is an entry of the log, in force from the moment that it is
 * appended and out of force again when it is cut; it changes by one vote at a time, the next change only
 * after the commit of the last, and only in an open term (the leader of Raft's single-server changes must
 * have committed in its own term first).
 *
 * A node that lost its journal goes the way of a new one: one change takes the old incarnation's vote away
 * and names the new one, without a vote; when it has caught up, another gives it the vote.
 *
 * A planned reboot shall not cost the others their majority. Who leaves asks, and waits; where those who
 * stay would be no majority the coordinator lets votes rest, one change after the other: first of those who
 * are not there, whose vote helps nobody now, then of those who leave, whose vote may be needed for the
 * former. A vote wakes when its node is back, as another daemon, and has caught up; or while it is away,
 * where the others need no more votes for a majority then: it may be back when one of them is gone. Who is
 * lost without a word keeps its vote: nobody can know that it does not decide elsewhere.
 *
 * A17: with a witness, votes are also suspended so that the cluster survives one more failure. The witness
 * gets its vote first. Three nodes thus go from {1, 2, 3} through {1, 2, 3, W} to {1, 2, W}, and each of
 * these lists has a majority without any one node. {1, 2} would need both after a power failure.
 *
 * A18: the witness takes the place of a node with a slow disk in the same way, so that a failover does not
 * wait for that disk.
 */
#include "journal/internal.h"

#include <string.h>

#define LEAVES_MS   5000 /* then it goes all the same */
#define STAND_IN_MS 2500 /* a leaving node waits this long for the witness to take its place */

const struct journal_member *jvoters_find(const struct journal_members *m, uint32_t node)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].node == node) {
            return &m->v[i];
        }
    }
    return NULL;
}

unsigned jvoters_votes(const struct journal_members *m)
{
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        votes += m->v[i].votes;
    }
    return votes;
}

unsigned jvoters_majority(const struct journal_members *m)
{
    return jvoters_votes(m) / 2 + 1;
}

bool jvoters_has_vote(const struct journal *j, uint32_t node)
{
    const struct journal_member *m = jvoters_find(&j->members, node);

    return m != NULL && m->votes > 0;
}

bool jvoters_self(const struct journal *j)
{
    const struct journal_member *m = jvoters_find(&j->members, j->config.node);

    return m != NULL && m->incarnation == j->incarnation && m->votes > 0;
}

bool jvoters_may_stand(const struct journal *j)
{
    const struct journal_member *m;
    struct journal_members before;

    if (jforce_superseded(j)) {
        return false;
    }
    if (jvoters_self(j)) {
        return true;
    }
    if (j->members_index <= j->commit || j->members_index <= j->snapshot.index) {
        return false;
    }
    (void)jvoters_at(j, j->members_index - 1, &before);
    m = jvoters_find(&before, j->config.node);
    return m != NULL && m->incarnation == j->incarnation && m->votes > 0;
}

bool jvoters_learns(const struct journal *j)
{
    const struct journal_member *m = jvoters_find(&j->members, j->config.node);

    return m != NULL && m->incarnation == j->incarnation && m->votes == 0 && m->kind == JOURNAL_NODE &&
           !jforce_superseded(j);
}

void jvoters_encode(struct buf *b, const struct journal_members *m)
{
    buf_u8(b, JOURNAL_FORMAT);
    buf_u16(b, (uint16_t)m->n);
    for (size_t i = 0; i < m->n; i++) {
        buf_u32(b, m->v[i].node);
        buf_u64(b, m->v[i].incarnation);
        buf_u8(b, m->v[i].rests ? JOURNAL_VOTE_RESTS : m->v[i].votes);
        buf_u8(b, m->v[i].kind);
    }
    if (m->forced != 0) {
        buf_u64(b, m->forced);
    }
}

bool journal_members_decode(struct journal_members *m, const void *data, size_t len)
{
    uint32_t before = 0;
    struct rd r;

    rd_init(&r, data, len);
    if (rd_u8(&r) != JOURNAL_FORMAT) {
        return false;
    }
    m->n = rd_u16(&r);
    if (m->n > JOURNAL_NODES_MAX) {
        return false;
    }
    for (size_t i = 0; i < m->n; i++) {
        struct journal_member *v = &m->v[i];
        uint8_t votes;

        v->node = rd_u32(&r);
        v->incarnation = rd_u64(&r);
        votes = rd_u8(&r);
        v->votes = votes == 1;
        v->rests = votes == JOURNAL_VOTE_RESTS;
        v->kind = rd_u8(&r);
        if (v->node <= before || votes > JOURNAL_VOTE_RESTS || (v->votes > 0 && v->incarnation == 0) ||
            v->kind < JOURNAL_NODE || v->kind > JOURNAL_ARBITER) {
            return false;
        }
        before = v->node;
    }
    m->forced = rd_left(&r) > 0 ? rd_u64(&r) : 0;
    return rd_done(&r) && jvoters_votes(m) > 0 && m->forced < JOURNAL_TERM_MAX;
}

uint64_t jvoters_at(const struct journal *j, uint64_t index, struct journal_members *m)
{
    for (uint64_t i = index; i > j->snapshot.index; i--) {
        const struct journal_entry *e = jlog_at(&j->log, i);

        /* What cannot be decoded was refused when it came (message.c, journal_load). */
        if (e != NULL && e->kind == JOURNAL_CONFIG && journal_members_decode(m, e->payload, e->len)) {
            return i;
        }
    }
    *m = j->snapshot.members;
    return j->snapshot.index;
}

void jvoters_refresh(struct journal *j)
{
    j->members_index = jvoters_at(j, jlog_last(&j->log), &j->members);
}

/* It was heard within E, and has not said since that it lost its journal, or ends. */
static bool is_live(struct journal *j, const struct journal_member *m)
{
    const struct jprogress *p = jrepl_progress(j, m->node, m->incarnation);
    const struct jpeer *peer = journal_peer_find(j, m->node);

    return p != NULL && jrepl_live(j, p) && peer != NULL && peer->present &&
           !(peer->hello_ms > 0 && peer->empty) && peer->ends != ENDS_NOW;
}

/* Votes of the set's members that could commit under it right now. */
static unsigned live_votes(struct journal *j, const struct journal_members *m)
{
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        if ((m->v[i].node == j->config.node && m->v[i].incarnation == j->incarnation) ||
            is_live(j, &m->v[i])) {
            votes += m->v[i].votes;
        }
    }
    return votes;
}

/* A change is proposed only if those who are there now can commit it, and go on committing after it. RC_BUSY:
 * another one has to come first, and is under way. */
static int voters_propose(struct journal *j, const struct journal_members *m)
{
    struct journal_members first;
    bool bars = jarbiter_bars(j, m, &first);
    struct buf b = BUF_INIT;
    int rc;

    if (jvoters_votes(m) == 0 || live_votes(j, m) < jvoters_majority(m)) {
        return RC_REFUSED;
    }
    jvoters_encode(&b, bars ? &first : m);
    if (b.failed) {
        j->oom = true;
    }
    rc = j->oom ? RC_NO_MEMORY : jrepl_append(j, JOURNAL_CONFIG, b.data, b.len);
    buf_fini(&b);
    return rc == RC_OK && bars ? RC_BUSY : rc;
}

/* A9: one at a time, in an open term. */
static bool change_allowed(const struct journal *j)
{
    return j->role == JOURNAL_LEADER && j->commit >= j->open_index && j->members_index <= j->commit &&
           j->quorate;
}

static bool witness_is_to_stand_in(const struct journal *j);
static bool is_too_slow_to_vote(const struct journal *j, uint32_t node);

/* A12: the witness votes while the nodes' votes are even in number: else a majority would only need one more.
 */
static bool witness_votes(const struct journal *j)
{
    unsigned votes = 0;

    for (size_t i = 0; i < j->members.n; i++) {
        votes += j->members.v[i].kind == JOURNAL_NODE ? j->members.v[i].votes : 0;
    }
    return votes % 2 == 0;
}

/*
 * A16: an evicted node that returns may be about to be fenced, and its vote would take the quorum with it.
 * Only the state knows that, and a new coordinator may not have applied it yet: so it waits to be told.
 */
static bool is_admitted(const struct journal *j, const struct journal_member *m)
{
    return j->members.forced == 0 || m->kind != JOURNAL_NODE || m->rests ||
           (j->admitted_term == j->promise.term && m->node <= 64 && (j->admitted >> (m->node - 1) & 1) != 0);
}

int jvoters_admit(struct journal *j, uint64_t nodes)
{
    if (j->role != JOURNAL_LEADER) {
        return RC_REFUSED;
    }
    j->admitted = nodes;
    j->admitted_term = j->promise.term;
    j->members_due = true;
    return RC_OK;
}

/* What this member should become: a new incarnation's place, or a voter. False: nothing. */
static bool member_due(struct journal *j, const struct journal_member *old, struct journal_member *wanted)
{
    const struct jpeer *peer = journal_peer_find(j, old->node);
    const struct jprogress *p;

    *wanted = *old;
    if (old->kind == JOURNAL_WITNESS && old->votes > 0 && !witness_votes(j) && !witness_is_to_stand_in(j)) {
        wanted->votes = 0;
        return true;
    }
    if (peer == NULL || !peer->present) {
        return false;
    }
    if (peer->hello_ms > 0 && peer->empty && peer->incarnation != old->incarnation) {
        wanted->incarnation = peer->incarnation; /* A10: its old journal is gone, and its vote with it */
        wanted->votes = 0;
        wanted->rests = false;
        return true;
    }
    p = jrepl_progress(j, old->node, old->incarnation);
    if (old->kind == JOURNAL_WITNESS && !witness_votes(j)) {
        return false;
    }
    if (old->votes == 0 && peer->leaves_ms == 0 && peer->ends == 0 && p != NULL && jrepl_live(j, p) &&
        p->feed == FEED_LIVE && p->match >= j->commit && is_admitted(j, old) &&
        !is_too_slow_to_vote(j, old->node)) {
        wanted->votes = 1; /* it has caught up */
        wanted->rests = false;
        return true;
    }
    return false;
}

enum going { GOING_STAYS, GOING_LEAVES, GOING_AWAY };

static bool somebody_leaves(const struct journal *j)
{
    bool leaves = j->leaves_ms != 0;

    for (size_t i = 0; i < j->n_peers && !leaves; i++) {
        leaves = j->peers[i].leaves_ms != 0;
    }
    return leaves;
}

/*
 * Whether a member that was last heard, or last stored an entry, at `last_ms` counts as away. Recent delays
 * extend its time, but a leaving node waits only LEAVES_MS, and the votes must be suspended before it is gone
 * (A9). The extension then ends if a majority has answered meanwhile, so that no ring is forming.
 */
static bool is_overdue(const struct journal *j, uint64_t last_ms)
{
    uint64_t silent_ms = j->now_ms - last_ms, majority_ms;

    if (silent_ms <= j->config.commit_ms) {
        return false;
    }
    if (silent_ms > journal_allow_ms(j, j->config.commit_ms)) {
        return true;
    }
    majority_ms = somebody_leaves(j) ? jrepl_quorum_ms(j) : 0;
    return majority_ms > j->left_ms + LEAVES_MS / 2 && majority_ms > last_ms + j->config.commit_ms;
}

/* Its disk is full, or fails: it is there, and can commit nothing. Who has just come, and has all, can: no
 * heartbeat has shown that yet. So does who is still given the state. */
static bool cannot_store(const struct journal *j, uint32_t node)
{
    for (size_t i = 0; i < j->n_progress; i++) {
        const struct jprogress *p = &j->progress[i];

        if (p->node == node) {
            uint64_t kept = p->kept_ms > j->lead_ms ? p->kept_ms : j->lead_ms;

            return p->feed != FEED_SNAPSHOT && p->match < j->commit && is_overdue(j, kept);
        }
    }
    return false;
}

/* A daemon that hangs, or only observes (A15), keeps its place in the view and helps nobody. While a ring
 * forms anew all are silent; when that takes longer than this the coordinator is none any more. */
static enum going member_going(const struct journal *j, uint32_t node)
{
    const struct jpeer *p = journal_peer_find(j, node);

    if (node == j->config.node) {
        return j->leaves_ms != 0 ? GOING_LEAVES : GOING_STAYS;
    }
    if (p == NULL || !p->present || p->disk.is_hung || is_overdue(j, p->heard_ms) || cannot_store(j, node)) {
        return GOING_AWAY;
    }
    return p->leaves_ms != 0 || p->ends == ENDS_NOW ? GOING_LEAVES : GOING_STAYS;
}

/* Nodes of whom this is so; *votes: theirs, and the witness's: where no node is, it is no help. */
static unsigned count_going(const struct journal *j, enum going going, unsigned *votes)
{
    unsigned n = 0;

    *votes = 0;
    for (size_t i = 0; i < j->members.n; i++) {
        if (member_going(j, j->members.v[i].node) == going) {
            n += j->members.v[i].kind == JOURNAL_NODE;
            *votes += j->members.v[i].votes;
        }
    }
    *votes = n == 0 ? 0 : *votes;
    return n;
}

/* 0: it does not leave, or was let go by itself as the last coordinator. */
static uint64_t leaves_since(const struct journal *j, uint32_t node)
{
    const struct jpeer *p = journal_peer_find(j, node);

    return node == j->config.node ? j->leaves_ms : p != NULL ? p->leaves_ms : 0;
}

bool jvoters_departure_pending(const struct journal *j)
{
    return j->ends != 0 || somebody_leaves(j);
}

/* The node is off or leaves on purpose, as opposed to one that is merely silent. */
static bool has_departed(const struct journal *j, uint32_t node)
{
    bool is_off = node <= 64 && (j->stand_in.off >> (node - 1) & 1) != 0;

    return (is_off || leaves_since(j, node) != 0) && member_going(j, node) != GOING_STAYS;
}

/* A slow coordinator keeps its vote until it has handed its role over. */
static bool is_replaceably_slow(const struct journal *j, uint32_t node)
{
    return j->stand_in.for_slow_disks && node != j->config.node && jdisk_is_slow(j, node) &&
           !has_departed(j, node);
}

struct node_votes {
    unsigned all, staying, departed;
    unsigned quick, slow; /* `quick` are staying too, and `slow` are not departed */
};

static struct node_votes count_node_votes(const struct journal *j)
{
    struct node_votes votes = {0};

    for (const struct journal_member *m = j->members.v; m < j->members.v + j->members.n; m++) {
        if (m->kind == JOURNAL_NODE && m->votes > 0) {
            bool stays = member_going(j, m->node) == GOING_STAYS;

            votes.all++;
            votes.staying += stays;
            votes.departed += has_departed(j, m->node);
            votes.quick += stays && !jdisk_is_slow(j, m->node);
            votes.slow += is_replaceably_slow(j, m->node);
        }
    }
    return votes;
}

/* Returns the voter whose vote is suspended first: an absent one, or else the one that asked to leave first.
 * That one may have been free to go, and be gone already, when another began to leave. A slow
 * one comes last. */
static uint32_t first_to_rest(const struct journal *j, bool only_departed)
{
    uint64_t first = UINT64_MAX;
    uint32_t found = 0;

    for (const struct journal_member *m = j->members.v; m < j->members.v + j->members.n; m++) {
        enum going going = member_going(j, m->node);
        uint64_t since = going == GOING_AWAY ? 0 : leaves_since(j, m->node);
        bool may_rest = only_departed ? has_departed(j, m->node) : going != GOING_STAYS;

        if (!may_rest && only_departed && is_replaceably_slow(j, m->node)) {
            may_rest = true;
            since = UINT64_MAX - 1;
        }
        if (m->votes > 0 && may_rest && since < first) {
            first = since;
            found = m->node;
        }
    }
    return found;
}

/* A9: somebody leaves, and those who stay would be no majority. The witness alone could not continue. */
static bool quorum_needs_rest(const struct journal *j)
{
    unsigned leaving, staying;

    if (!somebody_leaves(j)) {
        return false; /* as a rule */
    }
    (void)count_going(j, GOING_LEAVES, &leaving);
    (void)count_going(j, GOING_STAYS, &staying);
    return leaving > 0 && staying < jvoters_majority(&j->members) && count_node_votes(j).staying > 0;
}

static bool witness_can_stand_in(const struct journal *j)
{
    return j->stand_in.allowed && wit_disk_is_current_member(j) &&
           member_going(j, JOURNAL_WITNESS_ID) == GOING_STAYS;
}

/* Whether the staying nodes survive one failure, given that the witness votes if `all` is even. */
static bool has_spare_vote(unsigned staying, unsigned all)
{
    return staying > (all + 1) / 2;
}

static bool gains_spare_vote(unsigned staying, unsigned all, unsigned suspended)
{
    return !has_spare_vote(staying, all) && has_spare_vote(staying, all - suspended);
}

/* A17: one more failure would cost quorum, but not without the votes of the departed nodes. Or it would make
 * each commit wait for a slow disk, but not without the votes of the slow nodes either (A18). */
static bool spare_vote_needs_rest(const struct journal *j)
{
    struct node_votes votes;

    if (!witness_can_stand_in(j) || (j->stand_in.off == 0 && !somebody_leaves(j) && !jdisk_any_is_slow(j))) {
        return false;
    }
    votes = count_node_votes(j);
    return gains_spare_vote(votes.staying, votes.all, votes.departed) ||
           gains_spare_vote(votes.quick, votes.all, votes.departed + votes.slow);
}

/* A18: a slow vote is better than none if the witness fails, or if one of the last two quick nodes leaves.
 * After a crash it stays suspended, because the failover would otherwise depend on that disk. */
static bool is_too_slow_to_vote(const struct journal *j, uint32_t node)
{
    struct node_votes votes;

    if (journal_disk_of(j, node).is_hung) {
        return true;
    }
    if (!is_replaceably_slow(j, node) || !witness_can_stand_in(j)) {
        return false;
    }
    votes = count_node_votes(j);
    return votes.all >= 2 && (votes.quick >= 2 || !somebody_leaves(j));
}

/* A17: a vote is about to be suspended, so the witness must get or keep its own. */
static bool witness_is_to_stand_in(const struct journal *j)
{
    return witness_can_stand_in(j) && (quorum_needs_rest(j) || spare_vote_needs_rest(j));
}

void journal_set_stand_in(struct journal *j, struct journal_stand_in stand_in)
{
    j->stand_in = stand_in;
}

/* It has answered something that was sent since, and has stored what opened this term: who has just died, or
 * has a full disk, is not known to. */
static bool has_answered_since(struct journal *j, const struct journal_member *m, uint64_t since)
{
    const struct jprogress *p = jrepl_progress(j, m->node, m->incarnation);

    return m->node == j->config.node ||
           (p != NULL && p->stamp_ms >= since && p->match >= j->open_index && p->match >= j->kept);
}

/* Votes in that set of those who have answered since. Those who leave count or not. */
static unsigned answered_since(struct journal *j, const struct journal_members *m, uint64_t since,
                               bool leavers)
{
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        bool counts = leavers || member_going(j, m->v[i].node) == GOING_STAYS;

        votes += counts && has_answered_since(j, &m->v[i], since) ? m->v[i].votes : 0;
    }
    return votes;
}

int jvoters_leaves(struct journal *j, uint32_t node)
{
    const struct journal_member *m = jvoters_find(&j->members, node);
    struct jpeer *peer = node == j->config.node ? NULL : journal_peer(j, node);
    uint64_t *since = peer != NULL ? &peer->leaves_ms : &j->leaves_ms;
    unsigned staying;

    if (j->role != JOURNAL_LEADER || m == NULL) {
        return RC_REFUSED;
    }
    if (*since == 0) {
        j->left_ms = j->now_ms > j->left_ms ? j->now_ms : j->left_ms + 1; /* one after the other */
        *since = j->left_ms;
        j->members_due = true;
        j->heartbeat_ms = j->now_ms; /* who is there answers it */
    }
    if (count_going(j, GOING_STAYS, &staying) == 0) {
        return RC_OK;
    }
    /* A9: without answers, a ring may be forming. Votes can be suspended afterwards, so it is too early to
     * give up. */
    if (j->now_ms > *since + LEAVES_MS &&
        answered_since(j, &j->members, *since, true) >= jvoters_majority(&j->members)) {
        return RC_OK;
    }
    /* A17: while the leaving node still votes, the others do not depend on the witness's first commit. */
    if (j->now_ms <= *since + STAND_IN_MS && spare_vote_needs_rest(j)) {
        return RC_BUSY;
    }
    return journal_members_settled(j) && (m->votes == 0 || answered_since(j, &j->members, *since, false) >=
                                                               jvoters_majority(&j->members))
               ? RC_OK
               : RC_BUSY;
}

void jvoters_stays(struct journal *j, uint32_t node)
{
    struct jpeer *peer = node == j->config.node ? NULL : journal_peer(j, node);

    *(peer != NULL ? &peer->leaves_ms : &j->leaves_ms) = 0;
    j->members_due = true; /* its vote may wake */
}

/*
 * Suspends a member's vote, or gives it one. Were those gone who are needed for that, maybe the very node
 * that leaves, the change would stand in the others' logs for ever, and whoever comes back could not help: so
 * they are asked first.
 */
static void change_vote_once_answered(struct journal *j, uint32_t node, bool votes)
{
    struct journal_members next = j->members;
    struct journal_member *m = &next.v[jvoters_find(&next, node) - next.v];

    m->votes = votes;
    m->rests = !votes;
    if (j->rest_ms == 0 || j->rest_node != node) {
        j->rest_ms = j->heartbeat_ms = j->now_ms;
        j->rest_node = node;
    }
    if (answered_since(j, &next, j->rest_ms, true) < jvoters_majority(&next) ||
        (votes && !has_answered_since(j, m, j->rest_ms))) {
        j->members_due = true;
    } else if (voters_propose(j, &next) == RC_OK) {
        j->rest_ms = 0; /* for the next one they are asked again */
    }
}

/* A17: the witness gets its vote first. The present quorum does not wait for that indefinitely. */
static void suspend_next_vote(struct journal *j)
{
    bool for_quorum = quorum_needs_rest(j);
    bool is_urgent = for_quorum && j->now_ms > j->left_ms + STAND_IN_MS;

    if (!for_quorum && !spare_vote_needs_rest(j)) {
        j->rest_ms = 0;
    } else if (witness_can_stand_in(j) && !jvoters_has_vote(j, JOURNAL_WITNESS_ID) && !is_urgent) {
        change_vote_once_answered(j, JOURNAL_WITNESS_ID, true);
    } else {
        change_vote_once_answered(j, first_to_rest(j, !for_quorum), false);
    }
}

void jvoters_drive(struct journal *j)
{
    if (!j->members_due || !change_allowed(j)) {
        return;
    }
    j->members_due = false;
    for (size_t i = 0; i < j->members.n; i++) {
        struct journal_member wanted;

        if (j->members.v[i].node != j->config.node && member_due(j, &j->members.v[i], &wanted)) {
            struct journal_members next = j->members;

            next.v[i] = wanted;
            if (voters_propose(j, &next) != RC_REFUSED) {
                return;
            }
        }
    }
    if (change_allowed(j)) {
        suspend_next_vote(j);
    }
}

static int change_refused(const struct journal *j)
{
    if (j->role != JOURNAL_LEADER) {
        return RC_REFUSED;
    }
    return j->commit < j->open_index || !j->quorate ? RC_NO_QUORUM : RC_BUSY;
}

int jvoters_add(struct journal *j, uint32_t node)
{
    struct journal_members next = j->members;
    size_t at = 0;

    if (!change_allowed(j)) {
        return change_refused(j);
    }
    if (node == 0 || next.n >= JOURNAL_NODES_MAX) {
        return RC_USAGE;
    }
    if (jvoters_find(&next, node) != NULL) {
        return RC_OK;
    }
    if (node == JOURNAL_ARBITER_ID && (j->members_due || somebody_leaves(j))) {
        return RC_BUSY; /* it would have to leave again at once */
    }
    while (at < next.n && next.v[at].node < node) {
        at++;
    }
    memmove(&next.v[at + 1], &next.v[at], (next.n - at) * sizeof next.v[0]);
    next.v[at] = (struct journal_member){node, 0, 0, JOURNAL_NODE, false};
    next.v[at].kind = node == JOURNAL_WITNESS_ID   ? JOURNAL_WITNESS
                      : node == JOURNAL_ARBITER_ID ? JOURNAL_ARBITER
                                                   : JOURNAL_NODE;
    next.n++;
    return voters_propose(j, &next);
}

/* A12: only members write to the witness. A coordinator that removes itself could not use the witness's vote,
 * so nothing would be committed, and no lease renewed, until another node is elected. */
static bool needs_witness_to_commit(struct journal *j, const struct journal_members *m)
{
    const struct journal_member *witness = jvoters_find(m, JOURNAL_WITNESS_ID);
    unsigned live = live_votes(j, m), majority = jvoters_majority(m);

    return witness != NULL && is_live(j, witness) && live >= majority && live - witness->votes < majority;
}

int jvoters_remove(struct journal *j, uint32_t node)
{
    struct journal_members next = j->members;
    const struct journal_member *m;
    size_t at;

    if (!change_allowed(j)) {
        return change_refused(j);
    }
    m = jvoters_find(&j->members, node);
    if (m == NULL) {
        return RC_NOT_FOUND;
    }
    at = (size_t)(m - j->members.v);
    memmove(&next.v[at], &next.v[at + 1], (next.n - at - 1) * sizeof next.v[0]);
    next.n--;
    if (node == j->config.node && needs_witness_to_commit(j, &next)) {
        jrepl_resign(j, true, "this node is being removed, so another node takes over as coordinator");
        return RC_BUSY;
    }
    return voters_propose(j, &next);
}

int jvoters_wake(struct journal *j, uint32_t node)
{
    const struct journal_member *m = jvoters_find(&j->members, node);
    struct journal_members next = j->members;

    if (!change_allowed(j)) {
        return change_refused(j);
    }
    if (m == NULL || m->votes > 0 || journal_in_view(j, node) || somebody_leaves(j) || !m->rests) {
        return RC_REFUSED;
    }
    if (spare_vote_needs_rest(j)) {
        return RC_REFUSED; /* A17: that would undo the last suspension */
    }
    next.v[m - j->members.v].votes = 1;
    next.v[m - j->members.v].rests = false;
    return jvoters_majority(&next) == jvoters_majority(&j->members) ? voters_propose(j, &next) : RC_REFUSED;
}
