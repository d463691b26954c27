/* The simulator's own record of each host's lease: the heartbeat answers that reached it, and who relies on
 * it. */
#include "core/fence/policy.h"
#include "journal/internal.h"
#include "sim_effect.h"
#include "sim_lease.h"

static void save_contact(void *ctx, struct last_contact contact)
{
    struct host *h = ctx;

    if (!h->dying) {
        h->lease.saved = contact;
    }
}

struct contact_port contact_port(struct host *h)
{
    return (struct contact_port){h, save_contact, h->lease.saved};
}

/* ---- answers ---- */

static bool majority_has_answered(const struct host *h, uint64_t sent_at)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        votes += m->v[i].kind == JOURNAL_NODE && h->lease.echoed_at[m->v[i].node - 1] >= sent_at
                     ? m->v[i].votes
                     : 0;
    }
    return 2 * votes > jvoters_votes(m);
}

static void raise_to(uint64_t *time, uint64_t later)
{
    *time = later > *time ? later : *time;
}

static void note_answer(struct host *h, uint32_t from, bool from_coordinator, uint64_t sent_at)
{
    raise_to(&h->lease.echoed_at[from - 1], sent_at);
    if (from_coordinator) {
        raise_to(&h->lease.answered_at, sent_at);
    }
    for (int i = 0; i < sim.n; i++) {
        if (h->lease.echoed_at[i] > h->lease.answered_at && majority_has_answered(h, h->lease.echoed_at[i])) {
            h->lease.answered_at = h->lease.echoed_at[i];
        }
    }
}

/* Returns the send time of the heartbeat that a coordinator answers in this message, or 0. */
static uint64_t read_pulse(struct host *h, uint32_t from, const void *data, size_t len)
{
    bool from_coordinator;
    struct rd r;

    rd_init(&r, data, len);
    if (rd_u8(&r) != SHELL_PULSE || rd_u8(&r) != SHELL_MESSAGE_FORMAT) {
        return 0;
    }
    (void)rd_u64(&r); /* the sender's session and heartbeat */
    (void)rd_u64(&r);
    from_coordinator = rd_u8(&r) != 0;
    (void)rd_u64(&r);
    while (!r.bad && rd_left(&r) > 0) {
        uint32_t node = rd_u32(&r);
        uint64_t session = rd_u64(&r), sent_at = (rd_u64(&r) - h->clock_base) * MS;

        if (!r.bad && node == (uint32_t)h->id + 1 && session == h->session && sent_at <= sim.now) {
            note_answer(h, from, from_coordinator, sent_at);
            return from_coordinator ? sent_at : 0;
        }
    }
    return 0;
}

void answers_note_message(struct host *h, uint32_t from, const void *data, size_t len)
{
    raise_to(&h->lease.granted_at, read_pulse(h, from, data, len));
}

void answers_note_headers(struct host *h, const uint8_t *blocks, size_t len)
{
    struct wit_label label;

    if (!keep_is_played() || blocks == NULL || !host_is_timed(h) || !wit_decode_label(blocks, &label)) {
        return;
    }
    for (uint32_t node = 1; node <= (uint32_t)sim.n && (1 + 2 * (size_t)node) * WIT_BLOCK <= len; node++) {
        const uint8_t *slot = blocks + (2 * (size_t)node - 1) * WIT_BLOCK;
        struct wit_head head;

        if (wit_decode_slot(slot, &label, node, &head, &(uint64_t){0}) == WIT_SLOT_KNOWN &&
            head.note.len > 1) {
            (void)read_pulse(h, node, head.note.data + 1, head.note.len - 1);
        }
    }
}

/* ---- who relies on the lease ---- */

bool host_is_bound(const struct host *h)
{
    return h->dog.armed && h->dog.until_ms != UINT64_MAX;
}

bool host_is_timed(const struct host *h)
{
    return host_is_bound(h) ||
           (sim.has_san &&
            node_is_timed_by_disk_fence(local_state_last_known(&h->sh->replica), (uint32_t)h->id + 1));
}

bool host_is_answerable(const struct host *h)
{
    enum node_state state = sim.effects->node[h->id + 1].state;

    return state == NODE_ONLINE || state == NODE_JOINING;
}

bool host_is_replaceable(const struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        uint32_t node = m->v[i].node;
        bool is_off = m->v[i].kind == JOURNAL_NODE &&
                      (sim.effects->node[node].state == NODE_OFFLINE || sim.effects->node[node].stopped);

        votes += node != (uint32_t)h->id + 1 && !is_off ? m->v[i].votes : 0;
    }
    return 2 * votes > jvoters_votes(m);
}
