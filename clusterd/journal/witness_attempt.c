/*
 * witness_attempt.c - a node's attempt to get the disk witness's vote, or the entries that it lacks (A12).
 *
 * An attempt begins with one poll of the headers, and owns all that it reads. It is discarded when the node's
 * term, vote, role, log or disk changes. wit_decide() alone judges what was read. No attempt inherits
 * anything, except the knowledge that a copy is damaged, which can only prevent a vote.
 */
#include "journal/internal.h"

#include <string.h>

/* ---- the decision ---- */

static bool is_newer(struct wit_position a, struct wit_position b)
{
    return a.term != b.term ? a.term > b.term : a.index > b.index;
}

struct wit_decision wit_decide(const struct wit_facts *f)
{
    struct wit_position newest = f->log;
    uint32_t newer = 0, unknown = 0, rival = 0;

    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct wit_slot *s = &f->slot[id];

        if (s->state == WIT_SLOT_UNKNOWN) {
            unknown = id;
        }
        if (s->state != WIT_SLOT_KNOWN) {
            continue;
        }
        if (is_newer(s->last, newest)) {
            newest = s->last;
            newer = id;
        }
        if (f->term != 0 && id != f->self && s->promise >= f->term) {
            rival = id;
        }
    }
    if (newer != 0) {
        return (struct wit_decision){WIT_LOAD, newer};
    }
    if (unknown != 0 || rival != 0) {
        return (struct wit_decision){WIT_REFUSE, unknown != 0 ? unknown : rival};
    }
    return (struct wit_decision){WIT_GRANT, 0};
}

static struct wit_position own_log(const struct journal *j)
{
    return (struct wit_position){jlog_last_term(&j->log), jlog_last(&j->log)};
}

void wit_facts_from_headers(const struct journal *j, struct wit_facts *f)
{
    *f = (struct wit_facts){.self = j->config.node, .log = own_log(j)};
    for (uint32_t id = 1; id <= j->wit.label.slots; id++) {
        const struct wit_peer *p = &j->wit.peer[id];

        /* A12: a newer copy may have committed entries, even if it cannot be loaded. */
        f->slot[id].state = is_newer(p->unreadable, f->log) ? WIT_SLOT_UNKNOWN : p->state;
        f->slot[id].promise = p->head.promise;
        if (p->head.copy.gen != 0) {
            f->slot[id].last = (struct wit_position){p->head.copy.last_term, p->head.copy.last};
        }
    }
}

void wit_publish_decision(struct journal *j, const struct wit_facts *f, struct wit_decision d)
{
    struct jpeer *p = journal_peer(j, JOURNAL_WITNESS_ID);

    if (p != NULL) {
        p->heard_ms = p->hello_ms = j->now_ms;
        p->last_term = f->slot[d.node].last.term;
        p->last_index = f->slot[d.node].last.index;
    }
}

/* ---- an attempt's lifetime ---- */

void wit_attempt_discard(struct journal *j)
{
    wit_reader_fini(&j->wit.attempt.reader);
}

static void bind_to_node_state(struct journal *j)
{
    struct wit_attempt *a = &j->wit.attempt;

    a->role = j->role;
    a->promise = j->promise;
    a->facts.log = own_log(j);
    a->facts.term = j->role == JOURNAL_CANDIDATE ? j->promise.term : 0;
}

bool wit_attempt_continues(struct journal *j)
{
    const struct wit_attempt *a = &j->wit.attempt;
    bool is_outdated = a->role != j->role || a->promise.term != j->promise.term ||
                       a->promise.node != j->promise.node ||
                       jelect_compare_log(j, a->facts.log.term, a->facts.log.index) != 0;

    if (a->reader.node != 0 && is_outdated) {
        wit_attempt_discard(j);
    }
    return a->reader.node != 0;
}

/* ---- acting on the decision ---- */

static void begin_reading(struct journal *j, uint32_t node, enum wit_extent extent)
{
    wit_reader_begin(&j->wit.attempt.reader, &j->wit.label, &j->wit.peer[node].head, extent);
}

static void grant_vote(struct journal *j)
{
    struct jprogress *p = jrepl_progress(j, JOURNAL_WITNESS_ID, j->wit.label.incarnation);

    if (p != NULL) {
        p->stamp_ms = j->wit.attempt.polled_ms; /* W1: no later term had begun by then */
        jelect_granted(j, p);
    }
}

static void begin_loading(struct journal *j, uint32_t node)
{
    bool with_snapshot = wit_loading_copy_needs_its_snapshot(j, &j->wit.peer[node].head.copy);

    if (j->role == JOURNAL_CANDIDATE) {
        jelect_search(j, "the witness has recorded newer cluster changes than this node has");
        bind_to_node_state(j);
    }
    if (wit_may_load_copy(j)) {
        begin_reading(j, node, with_snapshot ? WIT_READ_ALL : WIT_READ_ENTRIES);
    }
}

/* Begins the attempt's next read, or ends the attempt. */
static void take_next_step(struct journal *j)
{
    struct wit_attempt *a = &j->wit.attempt;
    struct wit_decision d;

    if (a->unread_tails != 0) {
        begin_reading(j, (uint32_t)__builtin_ctzll(a->unread_tails) + 1, WIT_READ_TAIL);
        return;
    }
    d = wit_decide(&a->facts);
    wit_publish_decision(j, &a->facts, d);
    if (d.verdict == WIT_LOAD) {
        begin_loading(j, d.node);
    } else if (j->role != JOURNAL_CANDIDATE) {
        jelect_consider(j);
    } else if (d.verdict == WIT_GRANT) {
        grant_vote(j);
    } else if (jwitness_is_needed_for_majority(j) && !j->force.under_way) {
        jelect_search(j, "the witness has refused its vote");
    }
}

/* Loads as much of the copy as is readable. Returns false if that is not all. */
static bool load_copy(struct journal *j)
{
    struct wit_attempt *a = &j->wit.attempt;
    struct wit_reader *r = &a->reader;

    /* A12: the readable part of a damaged copy can be older than this node's log. */
    if (is_newer(r->last, a->facts.log) && !wit_load_journal_copy_into_log(j, r)) {
        return false;
    }
    return wit_reader_has_stated_batches(r) && !is_newer(r->last, own_log(j));
}

static void finish_reading(struct journal *j)
{
    struct wit_attempt *a = &j->wit.attempt;
    uint32_t node = a->reader.node;
    struct wit_slot *s = &a->facts.slot[node];

    if (a->reader.extent == WIT_READ_TAIL || load_copy(j)) {
        s->state = WIT_SLOT_KNOWN;
        s->last = a->reader.last;
    } else {
        s->state = WIT_SLOT_UNKNOWN;
        j->wit.peer[node].unreadable = is_newer(a->reader.last, s->last) ? a->reader.last : s->last;
    }
    a->unread_tails &= ~(UINT64_C(1) << (node - 1));
    wit_reader_fini(&a->reader);
    bind_to_node_state(j); /* any change is the attempt's own load */
}

static void proceed_until_io_is_needed(struct journal *j)
{
    while (j->wit.attempt.reader.done) {
        finish_reading(j);
        if (wit_disk_is_current_member(j)) { /* loaded entries can change the members */
            take_next_step(j);
        }
    }
}

void wit_attempt_begin(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct wit_attempt *a = &w->attempt;

    wit_facts_from_headers(j, &a->facts);
    bind_to_node_state(j);
    a->polled_ms = w->asked_ms;
    a->unread_tails = 0;
    /* A12: a header lags behind its copy, so a candidate knows a slot only after reading the batches beyond
     * it. */
    for (uint32_t id = 1; id <= w->label.slots && j->role == JOURNAL_CANDIDATE; id++) {
        bool is_own_log = id == j->config.node && wit_own_header_points_to_current_copy(w);

        if (a->facts.slot[id].state == WIT_SLOT_KNOWN && w->peer[id].head.copy.gen != 0 && !is_own_log) {
            a->facts.slot[id].state = WIT_SLOT_UNKNOWN;
            a->unread_tails |= UINT64_C(1) << (id - 1);
        }
    }
    take_next_step(j);
    proceed_until_io_is_needed(j);
}

void wit_attempt_handle_data(struct journal *j, const uint8_t *data, uint64_t len)
{
    if (!wit_attempt_continues(j)) {
        return;
    }
    j->wit.answered_ms = j->now_ms;
    j->oom = !wit_reader_add_data(&j->wit.attempt.reader, data, len) || j->oom;
    proceed_until_io_is_needed(j);
}
