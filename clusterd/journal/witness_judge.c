/*
 * witness_judge.c - what a look at the disk witness says (A12): whose disk it is, who lives by the heads
 * there, whether it votes for this node, and what it acknowledges.
 */
#include "journal/internal.h"

#include <stdio.h>
#include <string.h>

#define SLOW_MS 1000 /* worth telling: who is left alone waits for several answers */

/* ---- who leads, by the heads ---- */

/* A heartbeat that has not moved for so long has stopped: its node writes it and we read it, each in its
 * time. */
static bool beats(const struct journal *j, uint32_t node)
{
    const struct wit_peer *p = &j->wit.peer[node];

    return p->head.node != 0 &&
           j->now_ms <= p->beat_ms + jtime_allow_disk_ms(j, j->config.election_ms) + 2 * j->wit.took_ms;
}

/* Another node is coordinator, by what it writes there; outside: one that is not in our view. */
static bool is_led(const struct journal *j, bool outside)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct jpeer *p = journal_peer_find(j, id);
        bool resigned = jelect_heard(j, p) && p->searching; /* its head may be older */

        if (id != j->config.node && j->wit.peer[id].head.leads && beats(j, id) && !resigned &&
            !(outside && journal_in_view(j, id))) {
            return true;
        }
    }
    return false;
}

/* The highest term in the heads of others. */
static uint64_t promised(const struct journal *j)
{
    uint64_t term = 0;

    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        if (id != j->config.node && j->wit.peer[id].head.promise > term) {
            term = j->wit.peer[id].head.promise;
        }
    }
    return term;
}

/* ---- the label and the heads ---- */

/* False: nothing on this disk is to be relied upon. */
static bool take_label(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;
    struct wit_label l;
    bool ours = wit_get_label(data, &l);

    w->strange = ours ? !journal_uuid_eq(l.cluster, j->cluster) : wit_is_strange(data);
    w->why[0] = '\0';
    if (w->strange) {
        (void)snprintf(w->why, sizeof w->why, "%s",
                       ours ? "the disk is the witness of another cluster"
                            : "the disk contains data that is not a clusterd witness");
    }
    if (ours && WIT_AREAS + 2 * l.slots * l.half > w->size) {
        (void)snprintf(w->why, sizeof w->why, "the witness disk has shrunk since it was initialized");
        ours = false;
    }
    if (w->strange || !ours || l.slots < wit_last_node(j) || l.incarnation == w->forgetful) {
        memset(&l, 0, sizeof l);
    }
    if (l.incarnation != w->label.incarnation) { /* another life: what was known of it is void */
        jwitness_forget(j);
        memset(w->peer, 0, (WIT_NODES + 1) * sizeof *w->peer);
        memset(&w->own, 0, sizeof w->own);
        w->beats = 0;
    }
    w->label = l;
    return l.incarnation != 0;
}

/*
 * What is there of our own is what was written: else the disk has gone back in time, say to a snapshot of it,
 * and has forgotten what it promised. It enters anew.
 */
static bool take_own(struct journal *j, const struct wit_head *h)
{
    struct jwitness *w = &j->wit;

    if (h->beat < w->beats) {
        (void)snprintf(w->why, sizeof w->why, "the witness disk has lost data that was written to it");
        w->forgetful = w->label.incarnation;
        memset(&w->label, 0, sizeof w->label);
        return false;
    }
    w->own = *h;
    w->own.node = j->config.node;
    w->beats = h->beat;
    return true;
}

static bool take_heads(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;

    for (uint32_t id = 1; id <= w->looked_at; id++) {
        struct wit_peer *p = &w->peer[id];
        struct wit_head h;

        (void)wit_get_head(data + (1 + 2 * (size_t)(id - 1)) * WIT_BLOCK, w->label.incarnation, id, &h);
        if (id == j->config.node && !take_own(j, &h)) {
            return false;
        }
        if (h.beat != p->head.beat) {
            p->beat_ms = j->now_ms;
            p->bad = false;
        }
        /* What a scan found beyond the head's own word stays true for that copy. */
        if (h.copy.gen == p->head.copy.gen && h.copy.end < p->head.copy.end) {
            h.copy = p->head.copy;
        }
        p->head = h;
        p->scanned = h.copy.gen == 0 || (id == j->config.node && wit_is_published(w));
    }
    return true;
}

/* The other files see the witness as they see a node. */
static void note_peer(struct journal *j)
{
    struct jpeer *p = journal_peer(j, JOURNAL_WITNESS_ID);
    uint32_t best = wit_better(j);

    if (p == NULL) {
        return;
    }
    p->present = true;
    p->heard_ms = p->hello_ms = j->now_ms;
    p->incarnation = j->wit.label.incarnation;
    p->empty = !wit_usable(j);
    p->searching = !is_led(j, false);
    p->willing = false; /* it never stands */
    p->last_term = best != 0 ? j->wit.peer[best].head.copy.last_term : 0;
    p->last_index = best != 0 ? j->wit.peer[best].head.copy.last : 0;
}

/* ---- its vote ---- */

/* Without it the nodes settle all among themselves: a majority of them has all that was committed, and elects
 * somebody sooner than disks are read. */
static bool has_vote(const struct journal *j)
{
    const struct journal_member *m = jvoters_find(&j->members, JOURNAL_WITNESS_ID);

    return m != NULL && m->votes > 0;
}

/* Nobody leads who would tell us what we lack; nor has anybody our vote, for whom our log was no better (A3).
 */
bool wit_may_take(const struct journal *j)
{
    return j->role == JOURNAL_SEARCH && !is_led(j, false) &&
           (j->promise.node == 0 || j->promise.node == j->config.node);
}

/* Its promise to us is on the disk, and no other's was above it then (A3). Its log is the best of all copies.
 */
void wit_judge_vote(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct jprogress *p = jrepl_progress(j, JOURNAL_WITNESS_ID, w->label.incarnation);

    if (!has_vote(j) || j->role != JOURNAL_CANDIDATE || p == NULL || p->granted ||
        w->own.promise != j->promise.term || w->own.session != j->config.session ||
        promised(j) >= j->promise.term) {
        return;
    }
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        if (!w->peer[id].scanned && w->peer[id].head.copy.gen != 0) {
            wit_scan(j, id, false);
            return;
        }
    }
    if (wit_better(j) == 0) {
        jelect_granted(j, p);
    } else {
        jelect_search(j, "the witness has recorded newer cluster changes than this node has");
    }
}

/* What others know better is taken over from there. A vote that somebody has is over with his term. */
static void consider_taking(struct journal *j)
{
    struct jwitness *w = &j->wit;
    bool may_lack = j->role == JOURNAL_SEARCH && has_vote(j) && !is_led(j, false);
    uint32_t best = may_lack ? wit_better(j) : 0;

    if (best != 0 && !wit_may_take(j)) {
        w->kept_ms = w->kept_ms != 0 ? w->kept_ms : j->now_ms;
        if (journal_in_view(j, j->promise.node) &&
            j->now_ms < w->kept_ms + 2 * (uint64_t)j->config.election_ms) {
            return;
        }
        jelect_adopt(j, j->promise.term + 1);
    }
    w->kept_ms = 0;
    if (best != 0) {
        wit_scan(j, best, true);
    }
}

/* A6, W1: what the copy had when the look began is acknowledged: nobody has asked for a later term since. */
static void acknowledge(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct jprogress *p = jrepl_progress(j, JOURNAL_WITNESS_ID, w->label.incarnation);

    if (p == NULL || w->own.promise != j->promise.term) {
        return;
    }
    p->stamp_ms = w->asked_ms;
    if (w->wrote > p->match) {
        p->match = w->wrote;
        j->members_due = true;
    }
}

void wit_judge(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;

    w->answered_ms = j->now_ms;
    w->took_ms = j->now_ms - w->asked_ms;
    if (!take_label(j, data) || (wit_usable(j) && !take_heads(j, data))) {
        w->here = false;
        return;
    }
    w->here = true;
    note_peer(j);
    if (!wit_usable(j)) {
        j->members_due = true;
        return;
    }
    if (promised(j) > j->promise.term && !has_vote(j)) {
        ; /* it acknowledges nothing, and nobody has to give way */
    } else if ((j->role == JOURNAL_LEADER || j->role == JOURNAL_CANDIDATE) && promised(j) > j->promise.term) {
        jelect_adopt(j, promised(j));
    } else if (j->role == JOURNAL_LEADER) {
        acknowledge(j);
    }
    wit_judge_vote(j);
    consider_taking(j);
    jelect_consider(j);
}

/* ---- what others ask ---- */

bool jwitness_decides(const struct journal *j)
{
    unsigned votes = 0;

    for (size_t i = 0; i < j->members.n; i++) {
        const struct journal_member *m = &j->members.v[i];

        votes += m->kind == JOURNAL_NODE && (m->node == j->config.node || journal_in_view(j, m->node))
                     ? m->votes
                     : 0;
    }
    return votes < jvoters_majority(&j->members);
}

bool journal_witness_favours(const struct journal *j)
{
    return j->wit.here && wit_usable(j) && !is_led(j, true);
}

static uint64_t slow_ms(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint64_t ms = w->busy ? j->now_ms - w->asked_ms : 0;

    ms = ms > w->took_ms ? ms : w->took_ms;
    ms = ms > w->wrote_ms ? ms : w->wrote_ms;
    return ms >= SLOW_MS ? ms : 0;
}

void journal_witness_status(const struct journal *j, struct journal_witness_status *s)
{
    memset(s, 0, sizeof *s);
    s->here = j->wit.here && wit_usable(j);
    s->slow_ms = s->here ? slow_ms(j) : 0;
    memcpy(s->why, j->wit.why, sizeof s->why);
    for (uint32_t id = 1; id <= WIT_NODES && j->wit.peer != NULL; id++) {
        s->beat_ms[id] = j->wit.peer[id].head.node != 0 ? j->wit.peer[id].beat_ms : 0;
    }
}
