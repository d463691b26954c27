#include "shell/consensus/digest.h"

#include <stdio.h>
#include <string.h>

/*
 * The number of journal entries between two digests. Computing a digest reads the whole state, so the
 * interval grows with the number of VMs. Each interval is a multiple of the shorter ones. Two nodes thus
 * still compute some digests at the same entries if their states differ in size, or if one runs an older
 * release that never exceeds EVERY_LARGE. A digest is also sent whenever a daemon joins.
 */
#define EVERY_SMALL 64
#define EVERY_LARGE 1024
#define LARGE_VMS   512
#define AGAIN_MS    2000 /* resend interval during a mismatch, to notice when a node has resynchronized */

static bool digest_is_due_after_event(const struct state *st, const struct event *e)
{
    uint64_t every = st->vms < LARGE_VMS ? EVERY_SMALL : EVERY_LARGE;

    while (st->vms >= LARGE_VMS && every < 2 * (uint64_t)st->vms) {
        every *= 2;
    }
    return st->index % every == 0 || e->kind == EV_NODE_UP;
}

static const struct digest_report *find_digest_report(const struct digest *d, uint32_t node, uint64_t term,
                                                      uint64_t index)
{
    for (unsigned i = 0; i < DIGESTS_KEPT; i++) {
        const struct digest_report *r = &d->report[node][i];

        if (r->index == index && r->term == term && index != 0) {
            return r;
        }
    }
    return NULL;
}

static void store_digest_report(struct digest *d, uint32_t node, const struct digest_report *r)
{
    if (find_digest_report(d, node, r->term, r->index) == NULL) {
        d->report[node][d->next[node]++ % DIGESTS_KEPT] = *r;
    }
}

struct weight {
    unsigned votes, nodes;
};

/* The witness holds no state, so it is not counted. */
static void count_member_and_its_votes(struct weight *sum, const struct journal_member *m)
{
    sum->votes += m->kind == JOURNAL_NODE ? m->votes : 0;
    sum->nodes += m->kind == JOURNAL_NODE && m->incarnation != 0;
}

/* Counts the members that reported the same digest as r for its entry. *silent gets the present members
 * that have not reported yet, and *all every member that has ever joined. */
static struct weight count_members_with_same_digest(const struct digest *d, const struct digest_report *r,
                                                    struct weight *not_reported, struct weight *all_members)
{
    const struct journal_members *m = journal_members(d->local->j);
    struct weight same = {0};

    *not_reported = *all_members = same;
    for (size_t i = 0; i < m->n; i++) {
        const struct journal_member *member = &m->v[i];
        const struct digest_report *said;

        count_member_and_its_votes(all_members, member);
        if (member->node > NODES_MAX) {
            continue;
        }
        said = find_digest_report(d, member->node, r->term, r->index);
        if (said == NULL && (d->presence->group & NODE_BIT(member->node)) != 0) {
            count_member_and_its_votes(not_reported, member);
        } else if (said != NULL && hash_eq(said->digest, r->digest)) {
            count_member_and_its_votes(&same, member);
        }
    }
    return same;
}

static bool is_majority(struct weight part, struct weight total)
{
    return 2 * part.votes > total.votes && 2 * part.nodes > total.nodes;
}

static struct weight sum_vote_and_node_counts(struct weight a, struct weight b)
{
    return (struct weight){a.votes + b.votes, a.nodes + b.nodes};
}

static void raise_mismatch_alarm(struct digest *d, uint64_t index, const char *text)
{
    if (strcmp(d->why, text) != 0) {
        snprintf(d->why, sizeof d->why, "%s", text);
        base_log(d->base, LOG_L_ERROR, "alarm: at journal entry %llu: %s", (unsigned long long)index, text);
    }
}

static void handle_mismatch(struct digest *d, const struct digest_report *own, uint32_t other_node,
                            const struct digest_report *other)
{
    struct weight all, silent, mine = count_members_with_same_digest(d, own, &silent, &all),
                               theirs = count_members_with_same_digest(d, other, &silent, &all);
    char text[JOURNAL_TEXT_MAX];

    /* Some nodes' votes are suspended, and one of them, possibly this node's, might just be being
     * restored. If this node discarded its journal now, the cluster could be left without a majority. So
     * compare the digests again later, before discarding it (A9). */
    if (is_majority(theirs, all) && all.votes < all.nodes &&
        (d->doubt_ms == 0 || d->base->now < d->doubt_ms)) {
        d->disputed = true;
        d->doubt = *own;
        d->doubt_ms = d->doubt_ms != 0 ? d->doubt_ms : d->base->now + AGAIN_MS;
        snprintf(text, sizeof text,
                 "this node's cluster state differs from the majority's; checking again before replacing it "
                 "with the majority's state (A14)");
        raise_mismatch_alarm(d, own->index, text);
    } else if (is_majority(theirs, all)) {
        d->outvoted = true;
        d->doubt = *own;
        snprintf(text, sizeof text,
                 "this node's cluster state differs from the majority's; this node takes no action until it "
                 "has resynchronized (A14)");
        raise_mismatch_alarm(d, own->index, text);
    } else if (is_majority(mine, all)) {
        d->disputed = false;
        snprintf(text, sizeof text,
                 "the cluster state of node %u differs from the majority's; that node will copy the "
                 "majority's state automatically (A14)",
                 other_node);
        raise_mismatch_alarm(d, own->index, text);
    } else if (!is_majority(sum_vote_and_node_counts(mine, silent), all) &&
               !is_majority(sum_vote_and_node_counts(theirs, silent), all)) {
        d->disputed = true;
        snprintf(text, sizeof text,
                 "this node and node %u have different versions of the cluster state, and no majority agrees "
                 "with either; the cluster makes no decisions, and VMs keep running (A14)",
                 other_node);
        raise_mismatch_alarm(d, own->index, text);
    }
}

/* Compares this node's digest for one entry with all reports received for it. */
static void compare_digests(struct digest *d, uint64_t term, uint64_t index)
{
    const struct digest_report *own = find_digest_report(d, d->base->cfg.self, term, index);
    struct weight all, silent;
    bool equal = true;

    if (own == NULL || d->outvoted || d->local->rebuild) {
        return;
    }
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        const struct digest_report *other = find_digest_report(d, node, term, index);

        if (other != NULL && !hash_eq(other->digest, own->digest)) {
            equal = false;
            handle_mismatch(d, own, node, other);
        }
    }
    if (!equal || !is_majority(count_members_with_same_digest(d, own, &silent, &all), all)) {
        return;
    }
    d->disputed = false;
    if (silent.nodes == 0 && d->why[0] != '\0') {
        base_log(d->base, LOG_L_NOTICE, "all nodes have the same cluster state again");
        d->why[0] = '\0';
    }
}

static void send_digest(struct digest *d)
{
    struct digest_report r = {d->local->st->term, d->local->st->index, state_digest(d->local->st)};
    struct buf b = BUF_INIT;

    if (hash_eq(r.digest, (struct hash){0, 0})) {
        base_fail_fatally(d->base, "out of memory");
        return;
    }
    buf_u8(&b, SHELL_DIGEST);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u64(&b, r.term);
    buf_u64(&b, r.index);
    buf_u64(&b, r.digest.lo);
    buf_u64(&b, r.digest.hi);
    if (!b.failed) {
        outbox_send(d->outbox, b.data, b.len);
    }
    buf_fini(&b);
    store_digest_report(d, d->base->cfg.self, &r);
    compare_digests(d, r.term, r.index);
}

/* Returns true if a later committed entry also records a daemon's start (EV_NODE_UP). When many daemons
 * start together, one digest after the last start checks them all. */
static bool later_node_up_is_committed(const struct local_state *r)
{
    const struct journal_entry *entry;
    bool found = false;

    for (uint64_t i = r->st->index + 1;
         !found && i <= journal_heard_commit(r->j) && (entry = journal_entry_at(r->j, i)) != NULL; i++) {
        struct event e;

        if (entry->kind == JOURNAL_DATA && event_decode(&e, entry->payload, entry->len, NULL) == 0) {
            found = e.kind == EV_NODE_UP;
            event_fini(&e);
        }
    }
    return found;
}

void digest_applied(struct digest *d, const struct event *e)
{
    if (d->local->st->index > d->local->replayed && digest_is_due_after_event(d->local->st, e) &&
        !(e->kind == EV_NODE_UP && later_node_up_is_committed(d->local))) {
        send_digest(d);
    }
}

/* A node repeats its digest while it sees no majority. It may have missed the digests that ended the
 * dispute for the others, and would then decide nothing as the coordinator. */
static void answer_repeated_digest(struct digest *d, const struct digest_report *report)
{
    if (d->local->rebuild || d->base->now < d->again_ms || report->index != d->local->st->index) {
        return;
    }
    d->again_ms = d->base->now + AGAIN_MS;
    send_digest(d);
}

bool digest_on_message(struct digest *d, uint32_t from, struct rd *r)
{
    struct digest_report report;
    bool repeated;

    report.term = rd_u64(r);
    report.index = rd_u64(r);
    report.digest.lo = rd_u64(r);
    report.digest.hi = rd_u64(r);
    if (!rd_done(r) || from < 1 || from > NODES_MAX) {
        return false;
    }
    if (from == d->base->cfg.self) {
        return true;
    }
    repeated = find_digest_report(d, from, report.term, report.index) != NULL;
    store_digest_report(d, from, &report);
    compare_digests(d, report.term, report.index);
    if (repeated) {
        answer_repeated_digest(d, &report);
    }
    return true;
}

void digest_on_state_replaced(struct digest *d)
{
    d->doubt_ms = 0;
    memset(d->report[d->base->cfg.self], 0, sizeof d->report[0]);
}

void digest_resolve_mismatch(struct digest *d)
{
    if (d->outvoted) { /* A9: the majority may have lost a vote since, and need this node's now */
        d->outvoted = false;
        d->disputed = true;
        compare_digests(d, d->doubt.term, d->doubt.index);
    }
    if (d->doubt_ms != 0 && d->base->now >= d->doubt_ms && !d->local->rebuild) {
        compare_digests(d, d->doubt.term, d->doubt.index);
        d->doubt_ms = d->base->now + AGAIN_MS;
    }
    if (d->outvoted) {
        d->outvoted = d->disputed = false;
        d->doubt_ms = 0;
        driver_discard_journal(d->driver, d->why);
    }
    if (d->disputed && d->base->now >= d->again_ms && !d->local->rebuild) {
        d->again_ms = d->base->now + AGAIN_MS;
        send_digest(d);
    }
}

uint64_t digest_next_wakeup_ms(const struct digest *d)
{
    uint64_t doubt = d->doubt_ms != 0 ? d->doubt_ms : NEVER;

    return !d->disputed || d->local->rebuild ? NEVER : doubt < d->again_ms ? doubt : d->again_ms;
}
