#include "shell/consensus/pulse.h"

#define ASKED_MS 5000 /* how long a node's last heartbeat is still echoed after it arrived */

/* ---- answering other nodes ---- */

#define ALL_NODES (~(node_set)0)

static node_set set_of_node(uint64_t id)
{
    return id >= 1 && id <= NODES_MAX ? NODE_BIT(id) : 0;
}

/* Returns the nodes that the event might declare lost or down. */
static node_set nodes_lost_by_event(const struct event *e)
{
    switch ((int)e->kind) {
    case EV_QUORUM_FORCED:
        return ALL_NODES;
    case EV_NODE_LOST:
        return e->num != 0 ? set_of_node(e->node) : 0;
    case EV_NODE_DOWN:
    case EV_CMD_NODE_FENCE:
        return set_of_node(e->node);
    case EV_OP_BEGIN:
        return e->num == OP_FENCE ? set_of_node(e->node) : 0;
    case EV_DEADLINE:
        return e->num == DL_GRACE ? set_of_node(e->id) : 0;
    default:
        return 0;
    }
}

/* Returns the nodes that an entry which is stored but not applied might declare lost. That entry might be
 * committed already, so their heartbeats are not answered (W1, K6). A snapshot that is still being written
 * has replaced such entries, but not yet the state. */
static node_set nodes_lost_by_unapplied_entries(const struct pulse *p)
{
    const struct journal_entry *entry;
    node_set lost = journal_snapshot_index(p->local->j) > p->local->applied ? ALL_NODES : 0;

    for (uint64_t i = p->local->applied + 1; (entry = journal_entry_at(p->local->j, i)) != NULL; i++) {
        struct event e;

        if (entry->kind == JOURNAL_DATA) {
            lost |=
                event_decode(&e, entry->payload, entry->len, NULL) == 0 ? nodes_lost_by_event(&e) : ALL_NODES;
            event_fini(&e);
        }
    }
    return lost;
}

static bool is_allowed_to_answer_heartbeat_of(const struct pulse *p, uint32_t node_id)
{
    const struct node *n = state_node(p->local->st, node_id);

    return n != NULL && n->state != NODE_UNCLEAN && n->state != NODE_OFFLINE;
}

/* Selects which heartbeats of the nodes `first_node` to `last_node` are answered in the next message. A
 * coordinator answers only those that arrived before a majority last acknowledged its journal messages,
 * because no other coordinator can have existed until then. */
static void select_heartbeats_to_answer(struct pulse *p, uint32_t first_node, uint32_t last_node)
{
    uint64_t until = local_state_is_coordinator(p->local) ? journal_heard_ms(p->local->j) : p->base->now;
    node_set lost;

    if (p->local->rebuild || !journal_is_voter(p->local->j)) {
        return;
    }
    lost = nodes_lost_by_unapplied_entries(p);
    for (uint32_t id = first_node; id <= last_node; id++) {
        const struct beat *beat = p->heard[id].heard_ms <= until ? &p->heard[id] : &p->waiting[id];

        if (beat->sent_ms != 0 && beat->heard_ms <= until && (lost & NODE_BIT(id)) == 0 &&
            is_allowed_to_answer_heartbeat_of(p, id)) {
            p->answered[id] = *beat;
            p->waiting[id].sent_ms = 0;
        }
    }
}

/* ---- answers to this node ---- */

/* Hashes the journal's member list. An answer to a heartbeat counts only if its voter has the same list,
 * because two majorities of one list, or of two consecutive lists, always share a voter (A9). */
static uint64_t members_hash(const struct pulse *p)
{
    const struct journal_members *m = journal_members(p->local->j);
    uint64_t h = m->n;

    for (size_t i = 0; i < m->n; i++) {
        h = (h ^ m->v[i].node ^ (uint64_t)m->v[i].votes << 32) * 0x100000001b3u;
        h = (h ^ m->v[i].incarnation) * 0x100000001b3u;
    }
    return h;
}

/* Returns the send time of this node's newest heartbeat that a majority of the votes has answered, or 0.
 * An answer to a later heartbeat also counts for the earlier ones. */
static uint64_t newest_majority_answered_heartbeat_ms(const struct pulse *p)
{
    const struct journal_members *m = journal_members(p->local->j);
    uint64_t members = members_hash(p), best = 0;

    for (size_t i = 0; i < m->n; i++) {
        uint64_t at = m->v[i].node <= NODES_MAX ? p->voter[m->v[i].node].sent_ms : 0;
        unsigned votes = 0, all = 0;

        for (size_t k = 0; k < m->n; k++) {
            uint32_t node = m->v[k].node;

            all += m->v[k].votes;
            if (node <= NODES_MAX && p->voter[node].members == members && p->voter[node].sent_ms >= at) {
                votes += m->v[k].votes;
            }
        }
        best = at > best && 2 * votes > all ? at : best;
    }
    return best;
}

static void advance_last_answered_heartbeat(struct pulse *p, uint64_t sent_ms)
{
    p->held_ms = sent_ms > p->held_ms && sent_ms <= p->base->now ? sent_ms : p->held_ms;
}

/* ---- messages ---- */

void pulse_write_header(struct buf *b, uint64_t session, uint64_t sent_ms, bool is_coordinator,
                        uint64_t member_list_hash)
{
    buf_u8(b, SHELL_PULSE);
    buf_u8(b, SHELL_MESSAGE_FORMAT);
    buf_u64(b, session);
    buf_u64(b, sent_ms);
    buf_u8(b, is_coordinator);
    buf_u64(b, member_list_hash);
}

static bool heartbeats_are_needed(const struct pulse *p)
{
    return p->wanted || (p->asked_ms != 0 && p->base->now < p->asked_ms + ASKED_MS);
}

void pulse_write_message(struct pulse *p, struct buf *b, bool with_answers)
{
    bool leads = local_state_is_coordinator(p->local);

    if (!heartbeats_are_needed(p)) {
        return;
    }
    select_heartbeats_to_answer(p, 1, NODES_MAX);
    pulse_write_header(b, p->base->cfg.session, p->wanted ? p->base->now : 0, leads, members_hash(p));
    for (uint32_t id = 1; id <= NODES_MAX && with_answers; id++) {
        if (p->answered[id].sent_ms != 0 && p->base->now < p->answered[id].heard_ms + ASKED_MS) {
            buf_u32(b, id);
            buf_u64(b, p->answered[id].session);
            buf_u64(b, p->answered[id].sent_ms);
        }
    }
}

static void send_heartbeat(struct pulse *p)
{
    struct buf b = BUF_INIT;

    pulse_write_message(p, &b, true);
    if (b.failed) {
        base_fail_fatally(p->base, "out of memory");
    } else {
        outbox_send(p->outbox, b.data, b.len);
    }
    buf_fini(&b);
}

/* An elected node's log has every committed entry. If none might declare it lost, it need not wait for its
 * term to open, which takes long on a slow witness. */
static bool may_answer_itself(const struct pulse *p)
{
    if (local_state_is_coordinator(p->local)) {
        return true;
    }
    return journal_is_coordinator(p->local->j) && !p->local->rebuild &&
           (nodes_lost_by_unapplied_entries(p) & NODE_BIT(p->base->cfg.self)) == 0;
}

void pulse_send_heartbeat_if_due(struct pulse *p)
{
    if (!heartbeats_are_needed(p)) {
        return;
    }
    /* A coordinator that is to be fenced does not answer itself. */
    if (may_answer_itself(p) && is_allowed_to_answer_heartbeat_of(p, p->base->cfg.self)) {
        advance_last_answered_heartbeat(p, journal_heard_ms(p->local->j));
    }
    if (p->base->now >= p->next_ms) {
        p->next_ms = p->base->now + PULSE_MS;
        send_heartbeat(p);
    }
}

uint64_t pulse_next_wakeup_ms(const struct pulse *p)
{
    return heartbeats_are_needed(p) ? p->next_ms : NEVER;
}

static void record_heartbeat_answer(struct pulse *p, uint32_t from, uint64_t member_list_hash,
                                    bool from_coordinator, uint64_t sent_ms)
{
    /* Answers come by two paths (K5), so an older one might arrive later. */
    if (sent_ms >= p->voter[from].sent_ms || p->voter[from].sent_ms > p->base->now) {
        p->voter[from].members = member_list_hash;
        p->voter[from].sent_ms = sent_ms;
    }
    advance_last_answered_heartbeat(p, from_coordinator ? sent_ms : newest_majority_answered_heartbeat_ms(p));
}

/* Heartbeats come by two paths (K5), so a repeated or older one is ignored. The last one blocks them only
 * briefly, in case its time was damaged. */
static bool is_new_heartbeat(const struct pulse *p, uint32_t from, const struct beat *beat)
{
    const struct beat *last = &p->heard[from];

    if (beat->sent_ms == 0) {
        return false;
    }
    return beat->session != last->session || beat->sent_ms > last->sent_ms ||
           p->base->now >= last->heard_ms + ASKED_MS;
}

bool pulse_on_message(struct pulse *p, uint32_t from, struct rd *r)
{
    struct beat beat = {.session = rd_u64(r), .sent_ms = rd_u64(r), .heard_ms = p->base->now};
    bool leads = rd_u8(r) != 0;
    uint64_t members = rd_u64(r);

    if (r->bad || from < 1 || from > NODES_MAX) {
        return false;
    }
    p->coordinator_ms = leads ? p->base->now : p->coordinator_ms;
    if (is_new_heartbeat(p, from, &beat)) {
        /* A coordinator can answer only older heartbeats, so do that first. */
        select_heartbeats_to_answer(p, from, from);
        if (p->waiting[from].sent_ms == 0) {
            p->waiting[from] = p->heard[from];
        }
        p->heard[from] = beat;
        p->asked_ms = p->base->now;
    }
    while (!r->bad && rd_left(r) > 0) {
        uint32_t id = rd_u32(r);
        uint64_t session = rd_u64(r), sent_ms = rd_u64(r);

        if (!r->bad && id == p->base->cfg.self && session == p->base->cfg.session) {
            record_heartbeat_answer(p, from, members, leads, sent_ms);
        }
    }
    return rd_done(r);
}

uint64_t pulse_parse_coordinator_answer(struct rd *r, uint32_t self, uint64_t session)
{
    uint64_t newest = 0;
    bool leads;

    (void)rd_u64(r); /* skip the sender's own heartbeat */
    (void)rd_u64(r);
    leads = rd_u8(r) != 0;
    (void)rd_u64(r);
    while (!r->bad && rd_left(r) > 0) {
        uint32_t id = rd_u32(r);
        uint64_t of = rd_u64(r), sent_ms = rd_u64(r);

        newest = !r->bad && id == self && of == session && sent_ms > newest ? sent_ms : newest;
    }
    return leads && rd_done(r) ? newest : 0;
}
