#include "shell/cluster/members.h"

#include <stdlib.h>
#include <string.h>

#include "common/backoff.h"

#define MEMBERS_RETRY_MS 200
#define LISTS_WRITE_MS   20    /* first wait for corosync's node list to be written */
#define LISTS_RETRY_MS   10000 /* retry delay if writing or reporting corosync's node list fails */

/* ---- the journal's members ---- */

/* Restores the vote of an absent node that was suspended to keep quorum during another node's planned
 * reboot (A9). Returns true if a change was started. */
static bool restore_suspended_vote(struct members *ms)
{
    const struct journal_members *m = journal_members(ms->local->j);
    unsigned votes;

    (void)local_state_count_votes(ms->local, 0, &votes);
    for (size_t i = 0; i < m->n && votes % 2 == 0;
         i++) { /* with an odd total, a further vote would raise the majority */
        const struct node *n = state_node(ms->local->st, m->v[i].node);
        struct journal_event ev = {.type = JOURNAL_EV_MEMBER_WAKE, .member = {m->v[i].node}};

        if (m->v[i].votes == 0 && m->v[i].incarnation != 0 && n != NULL &&
            !node_is_leaving(ms->local->st, n) && (ms->presence->group & NODE_BIT(n->id)) == 0 &&
            driver_feed(ms->driver, &ev, NULL) == RC_OK) {
            ms->change_ms = ms->base->now + MEMBERS_RETRY_MS;
            return true;
        }
    }
    return false;
}

/* Tells the journal which nodes are allowed to get a vote. An evicted node is excluded until it has
 * rebooted. A node that a fence agent could still power off is excluded too (A16). */
static void update_nodes_allowed_to_vote(struct members *ms)
{
    const struct state *st = ms->local->st;
    struct journal_event ev = {.type = JOURNAL_EV_ADMIT, .admit = {~(node_set)0}};

    if (journal_members(ms->local->j)->forced == 0) {
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        ev.admit.nodes &= ~(st->node[id].outcast ? NODE_BIT(id) : 0);
    }
    for (unsigned i = 0; i < st->jobs; i++) {
        ev.admit.nodes &= ~(st->job[i].kind == JOB_FENCE ? NODE_BIT(st->job[i].to) : 0);
    }
    if (ev.admit.nodes != ms->admitted || ms->admitted_term != st->term) {
        ms->admitted = ev.admit.nodes;
        ms->admitted_term = st->term;
        (void)driver_feed(ms->driver, &ev, NULL);
    }
}

static void fail_node_removal_operation(struct members *ms, const struct op *o, const char *why)
{
    struct event e;
    uint64_t index;

    event_init(&e, EV_OP_END);
    e.id = o->id;
    e.num = OPS_FAILED;
    e.origin = ms->base->cfg.self;
    e.session = ms->base->cfg.session;
    e.time_ms = ms->base->p.clock.wall_ms(ms->base->p.clock.ctx);
    if (event_set_text(&e, why) == 0) {
        (void)driver_propose_event(ms->driver, &e, &index);
    }
    event_fini(&e);
}

/* Suspends the vote of each node that an operator has asked to fence, so that the others keep quorum. A
 * new coordinator repeats this from the state. Restores the vote if the node was not fenced or the command
 * was refused (A9). */
static void suspend_votes_of_nodes_to_fence(struct members *ms)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(ms->local->st, id);
        bool wanted = n != NULL && n->fence_wanted && (ms->presence->group & NODE_BIT(id)) != 0 &&
                      !ms->digest->disputed; /* its vote may be needed to settle a state mismatch (A14) */
        struct journal_event ev = {.type = wanted ? JOURNAL_EV_MEMBER_LEAVES : JOURNAL_EV_MEMBER_STAYS,
                                   .member = {id}};

        if (wanted ? (ms->intake->ordered & NODE_BIT(id)) == 0
                   : (ms->intake->ordered & NODE_BIT(id)) != 0 && ms->base->now >= ms->intake->ordered_ms) {
            ms->intake->ordered ^= NODE_BIT(id);
            driver_feed(ms->driver, &ev, NULL);
        }
    }
}

static bool witness_is_configured(const struct members *ms)
{
    return ms->local->st->witness.index != 0 && !ms->local->st->witness.removing;
}

/* A17: every node tells its journal, so that a new coordinator knows from its first step. */
static void update_witness_stand_in(const struct members *ms)
{
    const struct state *st = ms->local->st;
    struct journal_stand_in stand_in = {.allowed = !state_awaits_upgrade(st) && witness_is_configured(ms)};
    const struct world *w = &ms->presence->world;
    const node_set unable = w->unstored | w->observing | w->silent;

    stand_in.for_slow_disks = departure_may_suspend_votes(ms->local, ms->base->cfg.self);
    for (uint32_t id = 1; id <= NODES_MAX && stand_in.allowed; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && (n->state == NODE_OFFLINE || n->stopped || (unable & NODE_BIT(id)) != 0) &&
            departure_may_suspend_votes(ms->local, id)) {
            stand_in.off |= NODE_BIT(id);
        }
    }
    journal_set_stand_in(ms->local->j, stand_in);
}

/* Adds or removes the witness as a journal member (A12). The removal waits while the present nodes need
 * its vote. */
static void add_or_remove_witness_member(struct members *ms)
{
    bool wanted = witness_is_configured(ms);
    struct journal_event ev = {.type = wanted ? JOURNAL_EV_MEMBER_ADD : JOURNAL_EV_MEMBER_REMOVE,
                               .member = {JOURNAL_WITNESS_ID}};

    if (local_state_has_member(ms->local, JOURNAL_WITNESS_ID) != wanted) {
        ms->change_ms = ms->base->now + MEMBERS_RETRY_MS;
        (void)driver_feed(ms->driver, &ev, NULL);
    }
}

/* Keeps qnetd as a journal member while corosync uses it and the number of votes is even (A11). */
static void add_or_remove_arbiter_member(struct members *ms)
{
    unsigned votes;
    bool has = local_state_has_member(ms->local, JOURNAL_ARBITER_ID), wanted;

    (void)local_state_count_votes(ms->local, 0, &votes);
    wanted = ms->base->cfg.arbiter && ms->local->st->witness.index == 0 && votes % 2 == 0;
    if (wanted != has && !state_awaits_upgrade(ms->local->st)) {
        struct journal_event ev = {.type = wanted ? JOURNAL_EV_MEMBER_ADD : JOURNAL_EV_MEMBER_REMOVE,
                                   .member = {JOURNAL_ARBITER_ID}};

        ms->change_ms = ms->base->now + MEMBERS_RETRY_MS;
        (void)driver_feed(ms->driver, &ev, NULL);
    }
}

/* Asks the journal for the next change of its members, such as adding or removing a node. Only one change
 * is made at a time: the next one follows after it is committed. */
static void request_member_change(struct members *ms)
{
    suspend_votes_of_nodes_to_fence(ms);
    if (restore_suspended_vote(ms)) {
        return;
    }
    for (unsigned i = 0; i < ms->local->st->ops; i++) {
        const struct op *o = &ms->local->st->op[i];
        struct journal_event ev = {.type = o->kind == OP_NODE_ADD ? JOURNAL_EV_MEMBER_ADD
                                                                  : JOURNAL_EV_MEMBER_REMOVE};
        bool wanted = o->kind == OP_NODE_ADD;

        if ((o->kind != OP_NODE_ADD && o->kind != OP_NODE_REMOVE) || o->state >= OPS_DONE) {
            continue;
        }
        if (state_node(ms->local->st, o->node) == NULL ||
            local_state_has_member(ms->local, o->node) == wanted) {
            continue;
        }
        if (wanted && state_unlisted(ms->local->st) != NULL) {
            continue;
        }
        ev.member.node = o->node;
        ms->change_ms = ms->base->now + MEMBERS_RETRY_MS;
        if (!wanted && journal_entry_at(ms->local->j, ms->local->applied + 1) != NULL) {
            return; /* an unapplied entry might be the node's last report, or make this removal fail */
        }
        /* An operator might have started a VM on that node by hand. After the removal, the cluster could
         * neither see nor stop that VM. */
        if (!wanted && node_holds_vms(ms->local->st, o->node) && journal_is_coordinator(ms->local->j)) {
            fail_node_removal_operation(ms, o, "the node cannot be removed while a VM is running on it (C1)");
        } else if (driver_feed(ms->driver, &ev, NULL) == RC_REFUSED && !wanted &&
                   journal_is_coordinator(ms->local->j)) {
            /* Fail instead of retrying, because the journal refuses the removal for as long as the other
             * voters are absent. */
            fail_node_removal_operation(
                ms, o, "without this node, the voters that are online would not have a quorum (A9)");
        }
        return;
    }
    add_or_remove_witness_member(ms);
    add_or_remove_arbiter_member(ms);
}

/* ---- corosync's node list ---- */

/*
 * Builds the node list for corosync.conf. All nodes must have the same list, or the ring is unstable. A
 * removed node therefore stays listed while its corosync is in the ring, or while an absent member still
 * lists it.
 */
static unsigned build_corosync_nodelist(const struct members *ms, struct member_node list[NODES_MAX])
{
    unsigned n = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *node = state_node(ms->local->st, id);

        if (node != NULL || local_state_has_member(ms->local, id) ||
            ((ms->presence->ring | ms->local->st->lingering) & NODE_BIT(id)) != 0) {
            list[n++] = (struct member_node){id, node ? node->name : "", node ? node->address : ""};
        }
    }
    return n;
}

/*
 * Returns true if corosync should count the witness's vote (A12). As in the journal, that is while the
 * number of voting nodes, including those with suspended votes, is even. Quorum then needs the same number
 * of votes with or without the witness, so starting or ceasing to count it is harmless.
 *
 * corosync also counts the witness while it still has a vote in the journal. A coordinator might need that
 * vote to commit the witness's removal, and it needs corosync's quorum too.
 *
 * A witness that only stands in for a node (A17) is not counted, or each reboot of a host would rewrite and
 * reload corosync.conf. See votes_to_expect().
 */
static bool corosync_counts_witness(const struct members *ms)
{
    const struct journal_members *m = journal_members(ms->local->j);
    unsigned voters = 0;
    bool votes = false;

    for (size_t i = 0; i < m->n; i++) {
        voters += m->v[i].kind == JOURNAL_NODE && (m->v[i].votes > 0 || m->v[i].rests);
        votes = votes || (m->v[i].kind == JOURNAL_WITNESS && m->v[i].votes > 0);
    }
    if (voters % 2 != 0 && !state_awaits_upgrade(ms->local->st)) {
        return false;
    }
    return votes || (witness_is_configured(ms) && voters > 0 && voters % 2 == 0);
}

/* Hashes the node list, to detect changes. */
static struct hash nodelist_hash(const struct member_node list[], unsigned n, bool counts_witness,
                                 bool all_nodes_wrote_list)
{
    struct hash h =
        hash_bytes((struct hash){counts_witness, 0}, &all_nodes_wrote_list, sizeof all_nodes_wrote_list);

    for (unsigned i = 0; i < n; i++) {
        h = hash_bytes(h, &list[i].id, sizeof list[i].id);
        h = hash_bytes(h, list[i].name, strlen(list[i].name) + 1);
        h = hash_bytes(h, list[i].address, strlen(list[i].address) + 1);
    }
    return h;
}

/* Reports that this node's corosync.conf is up to date. Adding a node waits for this report from all nodes
 * (A9). */
static void report_nodelist_written(struct members *ms)
{
    const struct node *self = local_state_self(ms->local);
    struct event e;

    if (self == NULL || !self->unlisted || proposal_waits(ms->proposals, EV_NODE_LISTS)) {
        return;
    }
    event_init(&e, EV_NODE_LISTS);
    e.node = ms->base->cfg.self;
    e.index = ms->local->applied;
    if (propose_event(ms->proposals, &e, 0) != 0) {
        ms->lists_ms = ms->base->now + LISTS_RETRY_MS;
    }
    event_fini(&e);
}

/* Updates corosync's node list. Every node does this, once its state is current. */
static void sync_corosync_nodelist(struct members *ms)
{
    struct member_node list[NODES_MAX];
    struct hash h;
    unsigned n;
    bool all, witness;

    if (ms->base->p.member.ctx == NULL || !local_state_has_member(ms->local, ms->base->cfg.self) ||
        (ms->local->applied == ms->seen && ms->base->now < ms->lists_ms)) {
        return;
    }
    ms->seen = ms->local->applied;
    ms->lists_ms = NEVER;
    all = state_unlisted(ms->local->st) == NULL;
    n = build_corosync_nodelist(ms, list);
    witness = corosync_counts_witness(ms);
    h = nodelist_hash(list, n, witness, all);
    if (!hash_eq(h, ms->told)) {
        if (!ms->base->p.member.members(ms->base->p.member.ctx, list, n, witness, all,
                                        journal_is_coordinator(ms->local->j))) {
            ms->told = (struct hash){0, 0}; /* the file may have either list */
            ms->lists_ms = ms->base->now + backoff_ms(LISTS_WRITE_MS, ++ms->unwritten, LISTS_RETRY_MS);
            return;
        }
        ms->told = h;
        ms->unwritten = 0;
    }
    report_nodelist_written(ms);
}

/* ---- corosync's votes ---- */

/* Returns true if the present nodes have a majority of the journal's votes, but corosync has no quorum
 * (A9). corosync also counts nodes without a vote, such as added nodes that have not joined and evicted
 * nodes. */
static bool expected_votes_too_high(const struct members *ms)
{
    unsigned votes, present = local_state_count_votes(ms->local, ms->presence->group, &votes);

    return !ms->presence->quorate && ms->base->p.member.ctx != NULL && 2 * present > votes;
}

/* Returns the present nodes that cannot write their journal, if the others have a majority without them.
 * Such a node lowers no votes, and the others would do so if it were absent. */
static node_set dispensable_nodes_without_journal(const struct members *ms)
{
    node_set unstored = ms->presence->world.unstored;
    unsigned votes, others = local_state_count_votes(ms->local, ms->presence->group & ~unstored, &votes);

    return 2 * others > votes ? unstored : 0;
}

/* Returns true if this node's journal is the newest one present. A node that missed entries might not know
 * of added voters, and could mistake a minority for a quorum (S2). A journal write error does not matter
 * if no other node has a vote. */
static bool has_newest_journal(const struct members *ms)
{
    struct journal_status *status = malloc(sizeof *status);
    node_set dispensable = dispensable_nodes_without_journal(ms);
    bool newest = status != NULL, others = false;

    if (newest) {
        journal_status(ms->local->j, status);
        for (size_t i = 0; i < status->n_peers; i++) {
            const struct journal_peer_status *p = &status->peers[i];
            bool is_dispensable = p->member.kind == JOURNAL_NODE && p->member.node <= NODES_MAX &&
                                  (dispensable & NODE_BIT(p->member.node)) != 0;

            newest = newest && !(p->present && p->ahead && !is_dispensable);
            others = others || (p->member.kind == JOURNAL_NODE && p->member.node != ms->base->cfg.self &&
                                p->member.votes > 0);
        }
    }
    free(status);
    return newest && (ms->persist->error[0] == '\0' || !others);
}

/* A17: if this node has the witness's vote but corosync does not count it, corosync must need one vote less
 * for quorum, and so expect two less. */
static unsigned votes_to_expect(const struct members *ms)
{
    unsigned votes, nodes = 0, with_witness = local_state_count_votes(ms->local, ~(node_set)0, &votes);
    const struct journal_members *m = journal_members(ms->local->j);

    for (size_t i = 0; i < m->n; i++) {
        nodes += m->v[i].kind == JOURNAL_NODE ? m->v[i].votes : 0;
    }
    return with_witness > nodes && !corosync_counts_witness(ms) ? votes - 2 : votes;
}

static void lower_expected_votes(struct members *ms)
{
    if (!expected_votes_too_high(ms)) {
        ms->expect_ms = ms->base->now + MEMBERS_EXPECT_MS;
    } else if (ms->base->now >= ms->expect_ms) {
        ms->expect_ms = ms->base->now + 2 * MEMBERS_EXPECT_MS;
        if (has_newest_journal(ms)) {
            ms->base->p.member.expect(ms->base->p.member.ctx, votes_to_expect(ms));
        }
    }
}

/* Tells the corosync adapter whether the witness counts, and whether this node has its vote. This is done
 * on every call, because the adapter needs the answer as soon as the ring changes (A12). */
static void update_witness_vote(const struct members *ms)
{
    const struct member_port *p = &ms->base->p.member;

    if (p->ctx != NULL && p->witness != NULL) {
        p->witness(p->ctx, corosync_counts_witness(ms), journal_witness_favours(ms->local->j));
    }
}

void members_sync_with_state(struct members *ms)
{
    update_witness_stand_in(ms);
    update_witness_vote(ms);
    lower_expected_votes(ms);
    if (local_state_is_coordinator(ms->local) && local_state_is_current(ms->local)) {
        update_nodes_allowed_to_vote(ms);
    }
    if (!local_state_is_current(ms->local) || !journal_members_settled(ms->local->j)) {
        return;
    }
    sync_corosync_nodelist(ms);
    if (local_state_is_coordinator(ms->local) && ms->base->now >= ms->change_ms) {
        request_member_change(ms);
    }
}

uint64_t members_next_wakeup_ms(const struct members *ms)
{
    uint64_t next;

    if (!journal_is_open(ms->local->j)) { /* with an active coordinator, other events trigger the sync */
        return expected_votes_too_high(ms) ? ms->expect_ms : NEVER;
    }
    next = ms->change_ms > ms->base->now ? ms->change_ms : NEVER;
    return ms->lists_ms > ms->base->now && ms->lists_ms < next ? ms->lists_ms : next;
}
