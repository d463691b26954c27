/*
 * witness_judge.c - evaluates each read of the disk witness's label and headers (A12): whether the disk
 * belongs to this cluster, which nodes have a heartbeat, whether the witness votes for this node, and
 * which entries it acknowledges.
 */
#include "journal/internal.h"

#include <stdio.h>
#include <string.h>

#define SLOW_MS      500  /* a sustained latency that is reported */
#define SLOW_PEAK_MS 1000 /* the duration of a single I/O that is reported */
#define TAKEOVER_IOS 13   /* 7 to detect the coordinator's failure, 1 to load, 3 for the vote, 2 to commit */

/* ---- finding the coordinator in the headers ---- */

/* Whether the headers show another node as a live coordinator. With `only_unreachable`, counts only nodes
 * that this node cannot reach over the network. */
static bool headers_show_other_coordinator(const struct journal *j, bool only_unreachable)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct jpeer *p = journal_peer_find(j, id);
        /* If the node's messages say that it is looking for a coordinator, its header is outdated. */
        bool resigned = jelect_heard(j, p) && p->searching;
        bool replaced = j->role == JOURNAL_LEADER && j->wit.peer[id].head.promise < j->promise.term;

        if (id != j->config.node && j->wit.peer[id].head.leads && j->wit.peer[id].writing && !resigned &&
            !replaced && !(only_unreachable && journal_in_view(j, id))) {
            return true;
        }
    }
    return false;
}

/* Whether another node's election is in progress and has precedence: by its term, or else its lower ID. On a
 * slow disk, two nodes would otherwise keep outbidding each other. */
static bool headers_show_other_candidate(const struct journal *j)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct wit_peer *p = &j->wit.peer[id];
        uint64_t own = j->wit.own.promise;

        if (j->now_ms < p->stands_until_ms && !p->head.leads &&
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

/* ---- reading the label and the headers ---- */

/* Reads the label. Returns false if nothing on this disk can be trusted. */
static bool read_label(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;
    struct wit_label l;
    bool ours = wit_decode_label(data, &l);

    w->strange = ours ? !journal_uuid_eq(l.cluster, j->cluster) : wit_block_has_foreign_data(data);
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
    if (w->strange || !ours || l.slots < wit_highest_node_id(j) || l.incarnation == w->forgetful) {
        memset(&l, 0, sizeof l);
    }
    if (l.incarnation != w->label.incarnation) { /* a new incarnation: discard all cached data */
        jwitness_discard_copy(j);
        memset(w->peer, 0, (WIT_NODES + 1) * sizeof *w->peer);
        memset(&w->own, 0, sizeof w->own);
        w->beats = 0;
    }
    w->label = l;
    return l.incarnation != 0;
}

/*
 * Checks that this node's own header is as recent as its last write. Otherwise the disk was rolled back,
 * for example to a storage snapshot, and has forgotten the votes that it gave. It must then be initialized
 * again, and join as a new witness.
 */
static bool check_own_header_not_rolled_back(struct journal *j, const struct wit_head *header_on_disk)
{
    struct jwitness *w = &j->wit;

    if (header_on_disk->beat < w->beats) {
        (void)snprintf(w->why, sizeof w->why, "the witness disk has lost data that was written to it");
        w->forgetful = w->label.incarnation;
        memset(&w->label, 0, sizeof w->label);
        return false;
    }
    w->own = *header_on_disk;
    w->own.node = j->config.node;
    w->beats = header_on_disk->beat;
    return true;
}

static bool read_headers(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;

    if (w->looked_at < w->label.slots) {
        w->look_due = true; /* A12: the read began before the label was known, and missed some headers */
        return false;
    }
    for (uint32_t id = 1; id <= w->label.slots; id++) {
        struct wit_peer *p = &w->peer[id];
        struct wit_head h;

        (void)wit_decode_newest_header(data + (1 + 2 * (size_t)(id - 1)) * WIT_BLOCK, w->label.incarnation,
                                       id, &h);
        if (id == j->config.node && !check_own_header_not_rolled_back(j, &h)) {
            return false;
        }
        wit_track_heartbeat(j, p, &h);
        if (h.beat != p->head.beat) {
            p->bad = false;
        }
        /* A header can lag behind its journal copy. If a scan has found a later end, keep that until the
         * header states another one. */
        if (h.copy.gen != p->head.copy.gen || h.copy.end != p->header_end) {
            p->header_end = h.copy.end;
        } else if (h.copy.end < p->head.copy.end) {
            h.copy = p->head.copy;
        }
        p->head = h;
        p->scanned = h.copy.gen == 0 || (id == j->config.node && wit_own_header_points_to_current_copy(w));
    }
    return true;
}

/* Updates the witness's struct jpeer, so that the rest of the journal can treat it like a node. */
static void update_witness_peer(struct journal *j)
{
    struct jpeer *p = journal_peer(j, JOURNAL_WITNESS_ID);
    uint32_t best = wit_node_with_newest_copy(j);

    if (p == NULL) {
        return;
    }
    p->present = true;
    p->heard_ms = p->hello_ms = j->now_ms;
    p->incarnation = j->wit.label.incarnation;
    p->empty = !wit_disk_is_current_member(j);
    p->searching = !headers_show_other_coordinator(j, false) && !headers_show_other_candidate(j);
    p->willing = false; /* the witness is never a candidate */
    p->last_term = best != 0 ? j->wit.peer[best].head.copy.last_term : 0;
    p->last_index = best != 0 ? j->wit.peer[best].head.copy.last : 0;
}

/* ---- the witness's vote ---- */

/* Whether the witness has a vote. If not, elections do not read its journal copies: a majority of the
 * nodes then has all committed entries, and elects a coordinator faster than the disk could be read. */
static bool witness_has_vote(const struct journal *j)
{
    const struct journal_member *m = jvoters_find(&j->members, JOURNAL_WITNESS_ID);

    return m != NULL && m->votes > 0;
}

/* Loading a journal copy from the witness is allowed only if there is no coordinator to send the missing
 * entries. It is also forbidden after a vote for another candidate, because that vote relied on this
 * node's current log (A3). */
bool wit_may_load_copy(const struct journal *j)
{
    return j->role == JOURNAL_SEARCH && !headers_show_other_coordinator(j, false) &&
           (j->promise.node == 0 || j->promise.node == j->config.node);
}

/* A12: a newer copy may have committed entries, even if it cannot be loaded. Returns its node, or 0. */
static uint32_t node_with_newer_unusable_copy(const struct journal *j)
{
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct wit_peer *p = &j->wit.peer[id];

        if (p->bad && jelect_compare_log(j, p->head.copy.last_term, p->head.copy.last) > 0) {
            return id;
        }
    }
    return 0;
}

/* Grants this candidate the witness's vote if its own header holds its current term, all other headers
 * have lower terms, and no journal copy on the witness is newer than its log (A3). */
void wit_grant_vote_if_allowed(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct jprogress *p = jrepl_progress(j, JOURNAL_WITNESS_ID, w->label.incarnation);

    if (!witness_has_vote(j) || j->role != JOURNAL_CANDIDATE || p == NULL || p->granted ||
        w->own.promise != j->promise.term || w->own.session != j->config.session ||
        highest_other_term(j) >= j->promise.term) {
        return;
    }
    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        if (!w->peer[id].scanned && w->peer[id].head.copy.gen != 0) {
            wit_begin_reading_journal_copy(j, id, false);
            return;
        }
    }
    if (wit_node_with_newest_copy(j) == 0 && node_with_newer_unusable_copy(j) == 0) {
        jelect_granted(j, p);
    } else {
        jelect_search(j, "the witness has recorded newer cluster changes than this node has");
    }
}

/* Begins to load a copy that is newer than this node's log. If this node has voted for another candidate,
 * it first waits for that election, and then moves to the next term. */
static void start_loading_newer_copy_if_allowed(struct journal *j)
{
    struct jwitness *w = &j->wit;
    bool may_lack =
        j->role == JOURNAL_SEARCH && witness_has_vote(j) && !headers_show_other_coordinator(j, false);
    uint32_t best = may_lack ? wit_node_with_newest_copy(j) : 0;

    if (best != 0 && !wit_may_load_copy(j)) {
        w->kept_ms = w->kept_ms != 0 ? w->kept_ms : j->now_ms;
        if (journal_in_view(j, j->promise.node) &&
            j->now_ms < w->kept_ms + 2 * (uint64_t)j->config.election_ms) {
            return;
        }
        jelect_adopt(j, j->promise.term + 1);
    }
    w->kept_ms = 0;
    if (best != 0) {
        wit_begin_reading_journal_copy(j, best, true);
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

/* Returns false if this node needs entries that only an unusable copy has. The witness then counts as failed,
 * which lets an operator force quorum (A16). */
static bool check_copies_usable(struct journal *j)
{
    uint32_t node = node_with_newer_unusable_copy(j);

    if (node == 0 || wit_node_with_newest_copy(j) != 0) {
        return true;
    }
    (void)snprintf(j->wit.why, sizeof j->wit.why,
                   "the copy of the cluster state that node %u wrote to the witness disk is unusable",
                   (unsigned)node);
    return false;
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

    w->answered_ms = j->now_ms;
    if (!read_label(j, data) || (wit_disk_is_current_member(j) && !read_headers(j, data)) ||
        !check_copies_usable(j)) {
        wit_mark_absent(j);
        return;
    }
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
    } else if (j->role == JOURNAL_LEADER) {
        acknowledge_copied_entries(j);
    } else if (j->role == JOURNAL_CANDIDATE && highest_other_term(j) == j->promise.term &&
               jwitness_is_relied_on(j) && !j->force.under_way) {
        jelect_search(j, "the vote was split");
    }
    wit_grant_vote_if_allowed(j);
    start_loading_newer_copy_if_allowed(j);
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

static uint64_t witness_io_duration_ms_if_slow(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint64_t ms = w->busy ? j->now_ms - w->asked_ms : 0;

    ms = ms > w->latency.peak_ms ? ms : w->latency.peak_ms;
    return ms >= SLOW_PEAK_MS || w->latency.sustained_ms >= SLOW_MS ? ms : 0;
}

void journal_witness_status(const struct journal *j, struct journal_witness_status *s)
{
    memset(s, 0, sizeof *s);
    s->here = j->wit.here && wit_disk_is_current_member(j);
    s->slow_ms = s->here ? witness_io_duration_ms_if_slow(j) : 0;
    s->latency_ms = j->wit.latency.sustained_ms;
    s->takeover_ms = TAKEOVER_IOS * s->latency_ms;
    memcpy(s->why, j->wit.why, sizeof s->why);
    for (uint32_t id = 1; id <= WIT_NODES && j->wit.peer != NULL; id++) {
        s->beat_ms[id] = j->wit.peer[id].head.node != 0 ? j->wit.peer[id].beat_ms : 0;
        s->writing[id] = j->wit.peer[id].writing;
    }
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
