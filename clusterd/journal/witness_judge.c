/*
 * witness_judge.c - acts on each poll of the disk witness (A12): finds out whether another node leads or
 * stands, acknowledges entries, and begins an attempt to get the vote or missing entries.
 */
#include "journal/internal.h"

/* ---- finding the coordinator in the headers ---- */

/* Whether the headers show another node as a live coordinator. With `only_unreachable`, counts only nodes
 * that this node cannot reach over the network. */
static bool headers_show_other_coordinator(const struct journal *j, bool only_unreachable)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct jpeer *p;
        bool resigned, replaced;

        if (id == j->config.node || !j->wit.peer[id].head.leads || !j->wit.peer[id].writing) {
            continue;
        }
        p = journal_peer_find(j, id);
        /* If the node's messages say that it is looking for a coordinator, its header is outdated. */
        resigned = jelect_heard(j, p) && p->searching;
        replaced = j->role == JOURNAL_LEADER && j->wit.peer[id].head.promise < j->promise.term;
        if (!resigned && !replaced && !(only_unreachable && journal_in_view(j, id))) {
            return true;
        }
    }
    return false;
}

/* Whether another node's election is in progress and has precedence: by its term, or else its lower ID. On a
 * slow disk, two nodes would otherwise keep outbidding each other. An election is over if it was for an
 * earlier term, or if this node has entries of its term. */
static bool headers_show_other_candidate(const struct journal *j)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct wit_peer *p = &j->wit.peer[id];
        uint64_t own = j->wit.own.promise;
        bool is_over = p->head.promise < j->promise.term || p->head.promise <= jlog_last_term(&j->log);

        if (j->now_ms < p->stands_until_ms && !p->head.leads && !is_over &&
            (p->head.promise > own || (p->head.promise == own && id < j->config.node))) {
            return true;
        }
    }
    return false;
}

/* Returns the highest term in the other nodes' headers. */
static uint64_t highest_other_term(const struct journal *j)
{
    uint64_t term = 0;

    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        if (id != j->config.node && j->wit.peer[id].head.promise > term) {
            term = j->wit.peer[id].head.promise;
        }
    }
    return term;
}

/* Updates the witness's struct jpeer, so that the rest of the journal can treat it like a node. */
static void update_witness_peer(struct journal *j)
{
    struct jpeer *p = journal_peer(j, JOURNAL_WITNESS_ID);

    if (p == NULL) {
        return;
    }
    p->present = true;
    p->incarnation = j->wit.label.incarnation;
    p->empty = !wit_disk_is_current_member(j);
    p->searching = !headers_show_other_coordinator(j, false) && !headers_show_other_candidate(j);
    p->willing = false; /* the witness is never a candidate */
}

/* ---- the witness's vote ---- */

/* Whether the witness has a vote. If not, elections do not read its journal copies: a majority of the
 * nodes then has all committed entries, and elects a coordinator faster than the disk could be read. */
static bool witness_has_vote(const struct journal *j)
{
    const struct journal_member *m = jvoters_find(&j->members, JOURNAL_WITNESS_ID);

    return m != NULL && m->votes > 0;
}

/* If no voter is left, an operator can force quorum, but only on a node that has the newest entries (A16). */
static bool no_voter_is_in_view(const struct journal *j)
{
    for (size_t i = 0; i < j->members.n; i++) {
        const struct journal_member *m = &j->members.v[i];

        if (m->votes > 0 && (m->node == j->config.node || journal_in_view(j, m->node))) {
            return false;
        }
    }
    return true;
}

/* Loading a journal copy from the witness is allowed only if there is no coordinator to send the missing
 * entries. It is also forbidden after a vote for another candidate, because that vote relied on this
 * node's current log (A3). */
bool wit_may_load_copy(const struct journal *j)
{
    return j->role == JOURNAL_SEARCH && !headers_show_other_coordinator(j, false) &&
           (j->promise.node == 0 || j->promise.node == j->config.node);
}

/* Whether this candidate still needs the witness's vote, and its request was on the disk before the poll. */
static bool has_requested_vote(struct journal *j)
{
    const struct jwitness *w = &j->wit;
    const struct jprogress *p = jrepl_progress(j, JOURNAL_WITNESS_ID, w->label.incarnation);

    return witness_has_vote(j) && j->role == JOURNAL_CANDIDATE && p != NULL && !p->granted &&
           w->own.promise == j->promise.term && w->own.session == j->config.session;
}

/* Begins to load a copy that is newer than this node's log. If this node has voted for another candidate,
 * it first waits for that election, and then moves to the next term. */
static void start_loading_newer_copy_if_allowed(struct journal *j, bool has_newer_copy)
{
    struct jwitness *w = &j->wit;
    bool loads = has_newer_copy && j->role == JOURNAL_SEARCH &&
                 (witness_has_vote(j) || no_voter_is_in_view(j)) && !headers_show_other_coordinator(j, false);

    if (loads && !wit_may_load_copy(j)) {
        w->kept_ms = w->kept_ms != 0 ? w->kept_ms : j->now_ms;
        if (journal_in_view(j, j->promise.node) &&
            j->now_ms < w->kept_ms + 2 * (uint64_t)j->config.election_ms) {
            return;
        }
        jelect_adopt(j, j->promise.term + 1);
    }
    w->kept_ms = 0;
    if (loads) {
        wit_attempt_begin(j);
    }
}

/* Counts as acknowledged by the witness the entries that were in this node's journal copy when the read of
 * the headers began. This is safe because that read showed no later term (A6, W1). */
static void acknowledge_copied_entries(struct journal *j)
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

/* The witness then counts as failed, which lets an operator force quorum (A16). */
static void fail_for_unknown_slot(struct journal *j, uint32_t node)
{
    (void)wit_fail(j, "the %s that node %u wrote to the witness disk is unusable",
                   j->wit.peer[node].state == WIT_SLOT_UNKNOWN ? "header" : "copy of the cluster state",
                   (unsigned)node);
}

/* A node stands only after corosync has counted the witness. A slow I/O that began meanwhile would delay
 * that. */
static void keep_disk_idle_for_election(struct journal *j)
{
    struct jwitness *w = &j->wit;
    uint64_t until_ms = j->now_ms + jwitness_answer_age_ms(j) / 16;

    if (j->role == JOURNAL_SEARCH && !j->quorate && journal_witness_favours(j)) {
        w->beat_ms = w->beat_ms > until_ms ? w->beat_ms : until_ms;
        w->look_ms = w->look_ms > until_ms ? w->look_ms : until_ms;
    }
}

void wit_evaluate_label_and_headers(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;
    struct wit_decision d;
    struct wit_facts facts;

    w->answered_ms = j->now_ms;
    if (!wit_parse_poll(j, data) || !wit_check_size(j)) {
        return;
    }
    wit_facts_from_headers(j, &facts);
    d = wit_decide(&facts);
    if (d.verdict == WIT_REFUSE) {
        fail_for_unknown_slot(j, d.node);
        return;
    }
    wit_publish_decision(j, &facts, d);
    w->here = true;
    update_witness_peer(j);
    if (!wit_disk_is_current_member(j)) {
        j->members_due = true;
        return;
    }
    if (highest_other_term(j) > j->promise.term && !witness_has_vote(j)) {
        ; /* ignore the higher term, since the witness has no vote, but acknowledge nothing */
    } else if ((j->role == JOURNAL_LEADER || j->role == JOURNAL_CANDIDATE) &&
               highest_other_term(j) > j->promise.term) {
        jelect_adopt(j, highest_other_term(j));
    } else if (j->role == JOURNAL_LEADER && d.verdict == WIT_GRANT) {
        acknowledge_copied_entries(j);
    }
    if (has_requested_vote(j)) {
        wit_attempt_begin(j);
    } else {
        start_loading_newer_copy_if_allowed(j, d.verdict == WIT_LOAD);
    }
    jelect_consider(j);
    keep_disk_idle_for_election(j);
}

/* ---- queries ---- */

bool jwitness_is_needed_for_majority(const struct journal *j)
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
    return j->wit.here && wit_disk_is_current_member(j) && !headers_show_other_coordinator(j, true);
}

const struct journal_witness_note *journal_witness_read_note(const struct journal *j, uint32_t node,
                                                             uint64_t *beat)
{
    if (j->wit.peer == NULL || node > WIT_NODES || j->wit.peer[node].head.node == 0) {
        return NULL;
    }
    *beat = j->wit.peer[node].head.beat;
    return &j->wit.peer[node].head.note;
}
