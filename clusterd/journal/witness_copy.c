/*
 * witness_copy.c - maintains this node's copy of its journal on the disk witness (A12). The witness
 * acknowledges only entries that are in the coordinator's copy.
 */
#include "journal/internal.h"

#include <string.h>

#define FOLLOW_MS  1000                      /* interval at which a follower writes new entries to its copy */
#define SMALL_COPY (UINT64_C(3) * WIT_PIECE) /* one read loads a copy of this size */

bool wit_own_header_points_to_current_copy(const struct jwitness *w)
{
    return w->copy.gen != 0 && w->own.copy.gen == w->copy.gen;
}

/*
 * This node's old copy on the witness might hold entries that were committed with the witness's vote, so
 * only a log with all such entries is allowed to replace it. The coordinator's log has them, and so has a
 * follower's once an entry of the current term is committed (A5, A6).
 */
bool wit_may_write_journal_copy(const struct journal *j)
{
    return j->role == JOURNAL_LEADER || (j->role == JOURNAL_FOLLOWER && j->opened);
}

static void begin_new_journal_copy(struct journal *j)
{
    struct jwitness *w = &j->wit;
    const struct journal_snapshot *s = &j->snapshot;
    struct journal_action *a;

    if (j->store.install || (j->store.busy && j->store.flying.install) ||
        wit_new_copy_size(j, s->index) > w->label.half) {
        /* The snapshot is still being written to the local disk, or a newer one is needed. */
        w->follow_ms = j->now_ms + j->config.heartbeat_ms;
        return;
    }
    memset(&w->copy, 0, sizeof w->copy);
    w->copy.gen = j->config.session + ++w->gens;
    w->copy.half = w->own.copy.gen != 0 && w->own.copy.half == 0;
    w->copy.snapshot = *s;
    w->copy.end = wit_round_up_to_block_size(s->size);
    w->copy.last = s->index;
    w->copy.last_term = s->term;
    w->copy.last_chain = s->chain;
    if (s->size > 0) {
        a = wit_begin_io(j, WIT_COPY, JOURNAL_WITNESS_COPY,
                         wit_area_offset(w, j->config.node, w->copy.half, 0), s->size);
        if (a != NULL) {
            a->io.snapshot = s->index;
        }
    }
}

static void write_next_entry_batch_to_copy(struct journal *j)
{
    struct jwitness *w = &j->wit;

    w->grown = w->copy;
    w->grown.last = wit_encode_entry_batch(&w->out, &w->copy, &j->log);
    w->grown.end += w->out.len;
    (void)jlog_describe(&j->log, w->grown.last, &w->grown.last_term, &w->grown.last_chain);
    if (w->grown.end > w->label.half) {
        jwitness_discard_copy(j); /* this half of the area is full: begin a new copy from a newer snapshot */
        return;
    }
    wit_begin_writing_out_buffer(j, WIT_ENTRIES,
                                 wit_area_offset(w, j->config.node, w->copy.half, w->copy.end));
    w->look_due = w->look_due || wit_own_header_points_to_current_copy(w);
}

bool wit_commit_needs_witness(const struct journal *j)
{
    unsigned votes = 0;

    for (size_t i = 0; i < j->members.n; i++) {
        const struct journal_member *m = &j->members.v[i];

        for (size_t k = 0; m->kind == JOURNAL_NODE && k < j->n_progress; k++) {
            const struct jprogress *p = &j->progress[k];

            votes += p->node == m->node && jrepl_live(j, p) && !jdisk_is_slow(j, p->node) ? m->votes : 0;
        }
        votes += m->node == j->config.node ? m->votes : 0;
    }
    return votes < jvoters_majority(&j->members);
}

bool wit_journal_copy_write_is_due(const struct journal *j)
{
    const struct jwitness *w = &j->wit;

    if (!wit_may_write_journal_copy(j) ||
        (w->copy.last == jlog_last(&j->log) && wit_own_header_points_to_current_copy(w))) {
        return false;
    }
    if (w->copy.gen != 0 && !wit_own_header_points_to_current_copy(w)) {
        return true;
    }
    return (j->role == JOURNAL_LEADER && w->copy.gen != 0 &&
            (wit_commit_needs_witness(j) || j->now_ms >= w->beat_ms)) ||
           j->now_ms >= w->follow_ms;
}

/* Each batch takes a whole block, so an old copy is mostly padding, and would be slow to load. */
static bool is_worth_compacting(const struct journal *j)
{
    const struct jwitness *w = &j->wit;

    if (!wit_own_header_points_to_current_copy(w) || jwitness_is_needed_for_majority(j)) {
        return false;
    }
    return (w->copy.snapshot.index < w->oldest_wanted && w->copy.snapshot.index < j->snapshot.index) ||
           (w->copy.end > SMALL_COPY && w->copy.end > 2 * wit_new_copy_size(j, j->snapshot.index));
}

void wit_write_next_part_of_journal_copy(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct hash chain;
    uint64_t term;

    w->follow_ms = j->now_ms + FOLLOW_MS;
    if (w->copy.gen != 0 &&
        (!jlog_describe(&j->log, w->copy.last, &term, &chain) || !hash_eq(chain, w->copy.last_chain))) {
        w->copy.gen = 0; /* this node's log no longer has the copy's last entry: start a new copy */
    }
    wit_request_snapshot_if_area_fills(j);
    if (w->copy.gen == 0 || is_worth_compacting(j)) {
        begin_new_journal_copy(j);
    }
    if (!w->busy && w->copy.gen != 0 && w->copy.last < jlog_last(&j->log)) {
        write_next_entry_batch_to_copy(j);
    }
}

static void truncate_copy(const struct journal *j, struct wit_copy *c, uint64_t first_removed_index)
{
    if (c->last >= first_removed_index &&
        jlog_describe(&j->log, first_removed_index - 1, &c->last_term, &c->last_chain)) {
        c->last = first_removed_index - 1; /* the next batch written replaces the entries after this one */
    }
}

void jwitness_truncate_journal_copy(struct journal *j, uint64_t first_removed_index)
{
    truncate_copy(j, &j->wit.copy, first_removed_index);
    truncate_copy(j, &j->wit.grown, first_removed_index);
}

void jwitness_discard_copy(struct journal *j)
{
    j->wit.copy.gen = 0;
    j->wit.follow_ms = 0;
}
