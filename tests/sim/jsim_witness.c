/* The simulated disk witness (A12): one disk that each host reaches by its own path. I/O can be slow, fail,
 * or complete long after the host gave up on it. A write is atomic, unless its host loses power. */
#include "tests/sim/jsim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "journal/internal.h"

#define DISK_SIZE JOURNAL_WITNESS_MIN
#define SECTOR    512
#define STALL_MS  3000
#define REOPEN_MS 250
#define REPAIR_MS 2000 /* for a restarted node to write a new copy */

static struct {
    uint8_t *bytes;                      /* mapped: most of it is never touched */
    uint8_t *snapshot;                   /* a copy, or NULL */
    bool written[DISK_SIZE / WIT_BLOCK]; /* by block, so that copying is cheap */
    struct node node;
} disk;

/* One I/O of a host. Its daemon's session tells whom the answer is for. */
struct wio {
    uint64_t seq, offset, len, asked_ms;
    bool ok, write, is_late;
    uint8_t data[];
};

struct node *member_node(uint32_t id)
{
    return id == JOURNAL_WITNESS_ID ? &disk.node : &sim.nodes[id - 1];
}

static uint8_t *map_disk(void)
{
    void *bytes =
        mmap(NULL, DISK_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (bytes == MAP_FAILED) {
        abort();
    }
    return bytes;
}

void witness_create(void)
{
    sim.witness = disk.node.up = true;
    disk.node.id = JOURNAL_WITNESS_ID;
    disk.bytes = map_disk();
}

void witness_begin(void)
{
    uint64_t rng = sim.rng;

    sim.rng = (sim.seed + 1) * UINT64_C(0x8cb92ba72f3d8dd7);
    sim.witness = chance(sim.with_witness || sim.with_stand_in ? 1000 : 200);
    if (sim.with_stand_in) {
        sim.n = (unsigned)(chance(500) ? 3 : 4 + draw(3));
    } else if (sim.witness) {
        sim.n = (unsigned)(chance(700) ? 2 : 2 + draw(4));
    }
    sim.witness_ms = (unsigned)(1 + draw(chance(700) ? 8 : 60));
    if (sim.witness) {
        witness_create();
    }
    sim.rng = rng;
}

void witness_end(void)
{
    if (sim.witness) {
        (void)munmap(disk.bytes, DISK_SIZE);
    }
    if (disk.snapshot != NULL) {
        (void)munmap(disk.snapshot, DISK_SIZE);
    }
    memset(&disk, 0, sizeof disk);
}

static void copy_disk(uint8_t *to, const uint8_t *from)
{
    for (size_t at = 0; at < DISK_SIZE; at += WIT_BLOCK) {
        if (disk.written[at / WIT_BLOCK]) {
            memcpy(to + at, from + at, WIT_BLOCK);
        }
    }
}

void witness_take_snapshot(void)
{
    trace("the witness is copied");
    disk.snapshot = map_disk();
    copy_disk(disk.snapshot, disk.bytes);
}

void witness_restore_snapshot(void)
{
    trace("the witness is rolled back");
    copy_disk(disk.bytes, disk.snapshot);
}

void witness_send_report(struct node *n)
{
    struct journal_witness_report report = journal_witness_own_report(n->j);

    for (struct node *to = sim.nodes; to < sim.nodes + sim.n && journal_is_open(n->j); to++) {
        if (to->up && !node_stands(to) && to->component == n->component) {
            journal_witness_receive_report(to->j, n->id, &report);
        }
    }
    push_node(n, ITEM_WITNESS_REPORT, JOURNAL_WITNESS_REPORT_MS);
}

/* Somebody puts an empty disk in its place. */
void witness_replace(void)
{
    if (!sim.witness || !check_may_lose(&disk.node)) {
        return;
    }
    trace("the witness is replaced by an empty one");
    sim.stats.witness_replaced++;
    (void)madvise(disk.bytes, DISK_SIZE, MADV_DONTNEED);
    memset(&disk.node.disk.now, 0, sizeof disk.node.disk.now);
    for (unsigned i = 0; i < sim.n; i++) { /* each host opens it anew */
        witness_open(&sim.nodes[i]);
    }
}

void witness_open(struct node *n)
{
    struct journal_event ev = {.type = JOURNAL_EV_WITNESS, .witness = {DISK_SIZE}};

    n->witness_life++;
    if (sim.witness && n->up) {
        node_step(n, &ev);
    }
}

static void complete_io(const struct node *n, struct wio *io, bool torn)
{
    uint8_t *bytes = n->witness_uses_snapshot ? disk.snapshot : disk.bytes;
    uint64_t len = torn ? draw(io->len / SECTOR) * SECTOR : io->len;
    struct wit_label l;

    if (io->write) {
        memcpy(bytes + io->offset, io->data, (size_t)len);
        memset(&disk.written[io->offset / WIT_BLOCK], true, wit_round_up_to_block_size(len) / WIT_BLOCK);
    } else {
        memcpy(io->data, bytes + io->offset, (size_t)io->len);
    }
    if (io->write && io->offset == 0 && wit_decode_label(bytes, &l)) {
        disk.node.disk.now.cluster = l.cluster;
        disk.node.disk.now.incarnation = l.incarnation;
    }
}

/* The witness may get a change of the members before any node's disk has it, that of its author included. */
static void note_set(struct node *n)
{
    const struct journal_entry *e = journal_entry_at(n->j, n->j->members_index);

    if (e != NULL && !journal_members_settled(n->j)) {
        n->witness_set.members = *journal_members(n->j);
        n->witness_set.term = e->term;
        n->witness_set.index = e->index;
    }
}

const struct journal_members *witness_pending_set(const struct node *n)
{
    uint64_t term = sim.truth.n > 0 ? sim.truth.v[sim.truth.n - 1].term : 0;
    bool pending =
        term < n->witness_set.term || (term == n->witness_set.term && sim.truth.n < n->witness_set.index);

    return pending ? &n->witness_set.members : NULL;
}

/* The write fails now, and a duplicate reaches the disk later. */
static void delay_write(struct node *n, struct wio *io)
{
    struct wio *late = malloc(sizeof *io + (size_t)io->len);

    memcpy(late, io, sizeof *io + (size_t)io->len);
    late->is_late = true;
    push((struct item){
        .at = sim.now + n->witness_delays_write_ms, .type = ITEM_WITNESS, .node = n->id - 1, .io = late});
    n->witness_delays_write_ms = 0;
    io->ok = false;
}

static void apply_chosen_faults(struct node *n, struct wio *io)
{
    io->ok = io->ok && !n->witness_fails_once;
    n->witness_fails_once = false;
    if (io->write && n->witness_delays_write_ms != 0) {
        delay_write(n, io);
    }
    sim.stats.copy_writes += io->offset >= WIT_AREAS && io->write;
    if (io->offset >= WIT_AREAS && !io->write && ++sim.stats.copy_reads == sim.held_copy_read) {
        trace("node %u: the answer to its read of a copy is held back", n->id);
        n->witness_holds_answer = true;
    }
}

void witness_io(struct node *n, const struct journal_action *a)
{
    uint64_t delay = draw(sim.witness_ms + 1);
    struct wio *io = calloc(1, sizeof *io + (size_t)a->io.len);
    struct item item = {.type = ITEM_WITNESS, .node = (unsigned)(n - sim.nodes), .session = n->session};

    if (a->io.offset + a->io.len > DISK_SIZE || a->io.len == 0 ||
        (a->io.len % WIT_BLOCK != 0 && a->io.op != JOURNAL_WITNESS_COPY) || a->io.offset % WIT_BLOCK != 0) {
        fail("node %u: the witness's disk has no %llu bytes at %llu", n->id, (unsigned long long)a->io.len,
             (unsigned long long)a->io.offset);
    }
    io->seq = a->io.seq;
    io->asked_ms = node_now(n);
    io->offset = a->io.offset;
    io->len = a->io.len;
    io->write = a->io.op != JOURNAL_WITNESS_READ;
    io->ok = sim.now >= n->witness_lost_until && (sim.healed || !chance(2));
    if (a->io.op == JOURNAL_WITNESS_WRITE) {
        memcpy(io->data, a->io.data, (size_t)io->len);
        note_set(n);
    } else if (a->io.op == JOURNAL_WITNESS_COPY) {
        const struct journal_load *s = &n->disk.now;

        io->ok = io->ok && s->snapshot.index == a->io.snapshot && s->snapshot.size <= io->len;
        if (io->ok) {
            memcpy(io->data, s->blob, (size_t)s->snapshot.size);
        }
    }
    if (sim.now < n->witness_hung_until) {
        delay += n->witness_hung_until - sim.now;
    }
    apply_chosen_faults(n, io);
    delay += io->write ? sim.witness_write_ms : sim.witness_read_ms;
    sim.stats.witness_io++;
    item.io = io;
    item.life = n->witness_life;
    item.at = sim.now + delay;
    push(item);
}

/* What the node thinks of it, when that has changed. */
static void trace_witness_state(struct node *n)
{
    const struct journal_member *m = jvoters_find(journal_members(n->j), JOURNAL_WITNESS_ID);
    struct journal_witness_status s;
    char now[sizeof n->witness_is];

    journal_witness_status(n->j, &s);
    (void)snprintf(now, sizeof now, "%s, %s%s%s%s",
                   m == NULL  ? "no member"
                   : m->votes ? "votes"
                              : "no vote",
                   s.here ? "here" : "not here", journal_witness_favours(n->j) ? ", favours" : "",
                   s.why[0] != '\0' ? ": " : "", s.why);
    if (strcmp(now, n->witness_is) != 0) {
        trace("node %u: witness: %s", n->id, now);
        memcpy(n->witness_is, now, sizeof now);
    }
}

/* As in the shell, a failure closes the disk, and it is opened again later. */
static void answer(struct node *n, const struct wio *io)
{
    struct journal_event done = {.type = JOURNAL_EV_WITNESS_DONE, .done = {.seq = io->seq, .data = io->data}};
    struct journal_event closed = {.type = JOURNAL_EV_WITNESS};
    uint64_t last = jlog_last(&n->j->log), term = jlog_last_term(&n->j->log),
             took_ms = node_now(n) - io->asked_ms;

    n->witness_slowest_ms = took_ms > n->witness_slowest_ms ? took_ms : n->witness_slowest_ms;
    if (!io->ok) {
        push_node(n, ITEM_WITNESS_REOPEN, REOPEN_MS);
    }
    node_step(n, io->ok ? &done : &closed);
    if (!n->up) {
        return;
    }
    if (jlog_last_term(&n->j->log) != term ? jlog_last_term(&n->j->log) < term
                                           : jlog_last(&n->j->log) < last) {
        fail("a read from the witness has made the log of node %u older (A12)", n->id);
    }
    sim.stats.witness_taken += n->j->role != JOURNAL_LEADER && jlog_last(&n->j->log) > last;
    trace_witness_state(n);
    /* corosync hears of the witness's vote, and of the members in a loaded copy (A9). */
    if (journal_witness_favours(n->j) != n->witness_favours || (!n->quorate && n->j->members_index > last)) {
        net_deliver_view(n, true);
    }
}

static void postpone(struct item *item, uint64_t at)
{
    item->at = at;
    push(*item);
}

/* It reaches the disk, whatever has become of its host; then the host hears of it. */
void witness_item(struct item *item)
{
    struct node *n = &sim.nodes[item->node];
    struct wio *io = item->io;
    bool gone = !n->up || item->session != n->session;

    if (!gone && (item->landed ? n->witness_holds_answer : n->witness_holds_io)) {
        postpone(item, sim.now + 5);
        return;
    }
    if (io->is_late) {
        complete_io(n, io, false);
    } else if (!item->landed) {
        if (sim.witness && item->life == n->witness_life && (io->ok || chance(500)) &&
            (!gone || chance(500))) {
            complete_io(n, io, (gone || !io->ok) && io->write && chance(500));
        }
        item->landed = true;
        postpone(item, sim.now + draw(3));
        return;
    }
    if (!gone && node_stands(n)) { /* it hears of it when it goes on */
        postpone(item, (n->paused ? n->resume_at : n->stands_until) + 1);
        return;
    }
    if (!gone && item->life == n->witness_life) {
        answer(n, io);
    }
    free(io);
}

uint64_t witness_allowance_ms(const struct node *n)
{
    uint64_t io_ms = n->witness_slowest_ms < STALL_MS ? n->witness_slowest_ms : STALL_MS;

    return jvoters_has_vote(n->j, JOURNAL_WITNESS_ID) ? STALL_MS + 8 * io_ms : 0;
}

void witness_fault(struct node *n)
{
    switch (draw(4)) {
    case 0:
        n->witness_lost_until = sim.now + draw(5000);
        break;
    case 1:
        n->witness_hung_until = sim.now + draw(5000);
        break;
    case 2:
        for (unsigned i = 0; i < sim.n; i++) {
            sim.nodes[i].witness_lost_until = sim.now + 2000;
        }
        break;
    default:
        if (chance(200)) {
            witness_replace();
        }
        break;
    }
}

/* The vote that the journal counts it for: whatever the disk says, it is given once in a term (A3). */
void witness_check_vote(struct node *n, uint64_t term)
{
    const struct journal_member *m = jvoters_find(journal_members(n->j), JOURNAL_WITNESS_ID);
    const struct jprogress *p = m != NULL ? jrepl_progress(n->j, m->node, m->incarnation) : NULL;
    struct journal_promise *vote;

    if (p != NULL && p->granted) {
        vote = raft_vote(m->incarnation, term);
        if (vote->node != 0 && vote->node != n->id) {
            fail("the witness votes for nodes %u and %u in term %llu (A12)", vote->node, n->id,
                 (unsigned long long)term);
        }
        vote->node = n->id;
        sim.stats.witness_votes++;
    }
}

/* ---- two hosts are enough ---- */

static bool has_vote(void)
{
    const struct node *lead = node_coordinator();
    const struct journal_member *m =
        lead != NULL ? jvoters_find(journal_members(lead->j), JOURNAL_WITNESS_ID) : NULL;

    return m != NULL && m->votes > 0 && journal_members_settled(lead->j) &&
           jvoters_votes(journal_members(lead->j)) == 3;
}

static void await_vote(void)
{
    for (uint64_t end = sim.now + 15000; !has_vote() && !sim.failed;) {
        run_until(sim.now + 100);
        if (sim.now > end) {
            fail("the witness gets no vote (A12)");
        }
    }
}

static void dies(struct node *n)
{
    node_crash(n, true);
    net_reform(draw(500));
}

/* The two lose each other. One goes on with the witness, and dies within a moment: what it has committed last
 * is there, though its head does not say so yet. */
static void is_cut_off_and_dies(void)
{
    struct node *lead = node_coordinator();
    unsigned before = lead != NULL ? lead->component : 0;

    if (lead == NULL) {
        return;
    }
    lead->component = before + 1;
    net_reform(0);
    for (uint64_t end = sim.now + 50 + draw(400); sim.now < end && lead->up && !sim.failed;) {
        struct journal_event ev = {.type = JOURNAL_EV_PROPOSE, .propose = {"alone", 5}};

        if (journal_is_open(lead->j)) {
            node_step(lead, &ev);
        }
        run_until(sim.now + 1 + draw(10));
    }
    if (lead->up) {
        dies(lead);
    }
    lead->component = before;
}

static void boots(struct node *n)
{
    node_boot(n);
    net_reform(draw(100));
}

/* Erases one block of the node's journal copy. Damage beyond the end that the header states would look like a
 * torn write, so it cannot be detected. */
void witness_damage_copy(const struct node *n)
{
    struct jwitness layout = {0};
    struct wit_head head;
    uint64_t offset;

    if (!wit_decode_label(disk.bytes, &layout.label) ||
        wit_decode_slot(disk.bytes + wit_header_offset(n->id, 0), &layout.label, n->id, &head,
                        &(uint64_t){0}) != WIT_SLOT_KNOWN ||
        head.copy.end == 0) {
        return;
    }
    offset = chance(300) ? 0 : draw(head.copy.end / WIT_BLOCK) * WIT_BLOCK;
    trace("node %u: its copy on the witness is damaged at byte %llu", n->id, (unsigned long long)offset);
    sim.stats.witness_damaged++;
    memset(disk.bytes + wit_area_offset(&layout, n->id, head.copy.half, offset), 0, WIT_BLOCK);
}

void witness_damage_headers(uint32_t node)
{
    trace("node %u: its headers on the witness are damaged", node);
    sim.stats.witness_damaged++;
    for (uint64_t beat = 0; beat < 2; beat++) {
        disk.bytes[wit_header_offset(node, beat) + draw(WIT_BLOCK)]++;
    }
}

/* One node commits alone and crashes, and its copy is damaged. The other node must not be elected without
 * those entries. When both are back, they repair the witness, and one node is enough again. */
static bool survives_damaged_copy(void)
{
    struct node *outdated = &sim.nodes[draw(2)], *current = outdated == sim.nodes ? &sim.nodes[1] : sim.nodes;

    await_vote();
    dies(outdated);
    if (!go_on("one of two hosts has died")) {
        return false;
    }
    run_until(sim.now + draw(300));
    dies(current);
    witness_damage_copy(current);
    boots(outdated);
    run_until(sim.now + draw(4000));
    boots(current);
    if (!go_on("both hosts are back with a damaged witness")) {
        return false;
    }
    await_vote();
    run_until(sim.now + REPAIR_MS);
    dies(&sim.nodes[draw(2)]);
    return go_on("a host has died after the witness's repair");
}

/*
 * All is well, and one of two hosts dies: the other goes on. Then that one dies as well, and the first comes
 * back alone: it knows all that was committed without it (check_elected() sees to that), and goes on.
 */
bool witness_takes_turns(void)
{
    if (!sim.witness || sim.n != 2 || sim.nodes[0].gone || sim.nodes[1].gone) {
        return true;
    }
    for (unsigned round = 0; round < 4 && !sim.failed; round++) {
        struct node *first = &sim.nodes[draw(2)], *second = first == sim.nodes ? &sim.nodes[1] : sim.nodes;

        await_vote();
        if (chance(500)) {
            struct node *dead;

            is_cut_off_and_dies();
            dead = sim.nodes[0].up ? &sim.nodes[1] : &sim.nodes[0];
            if (!go_on("a host was cut off and has died") || dead->up) {
                return !sim.failed;
            }
            boots(dead);
            continue;
        }
        run_until(sim.now + draw(500));
        dies(first);
        if (!go_on("one of two hosts has died")) {
            return false;
        }
        run_until(sim.now + draw(1000));
        dies(second);
        run_until(sim.now + draw(1000));
        boots(first);
        if (!go_on("a host has come back alone")) {
            return false;
        }
        boots(second);
        if (!go_on("the other is back, too")) {
            return false;
        }
    }
    return !sim.failed && survives_damaged_copy();
}
