/* Fuzzes the contents of the disk witness, as a node reads them during an election (A12). The node never
 * crashes, and never loses a committed entry.
 *
 * The disk starts out valid: a label, node 2's header, and its journal copy. Each three bytes of input change
 * one byte of it: an offset (u16) and a value to xor. The checksums are then repaired, so that mutations
 * reach the parser. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "journal/internal.h"

#define ENTRIES 12
#define HALF    (UINT64_C(2) << 20)

static const struct journal_uuid cluster = {7, 70};
static uint8_t label[WIT_BLOCK], head[WIT_BLOCK], copy[4 * WIT_BLOCK];
static uint64_t now, commit_mark;

static void must(bool truth)
{
    if (!truth) {
        abort();
    }
}

static void put(uint8_t *at, struct hash h)
{
    for (size_t i = 0; i < 8; i++) {
        at[i] = (uint8_t)(h.lo >> (8 * i));
        at[8 + i] = (uint8_t)(h.hi >> (8 * i));
    }
}

/* The checksums fit again. */
static void close_disk(void)
{
    static const struct hash zero;
    uint32_t bytes;

    put(label + WIT_BLOCK - 16, hash_bytes(zero, label, WIT_BLOCK - 16));
    put(head + WIT_BLOCK - 16, hash_bytes(zero, head, WIT_BLOCK - 16));
    memcpy(&bytes, copy + 44, sizeof bytes);
    if (bytes <= sizeof copy - 64) {
        put(copy + 48, hash_bytes(hash_bytes(zero, copy, 48), copy + 64, bytes));
    }
}

static void members(struct journal_members *m)
{
    memset(m, 0, sizeof *m);
    m->v[m->n++] = (struct journal_member){1, 101, 1, JOURNAL_NODE, false};
    m->v[m->n++] = (struct journal_member){2, 102, 1, JOURNAL_NODE, false};
    m->v[m->n++] = (struct journal_member){JOURNAL_WITNESS_ID, 500, 1, JOURNAL_WITNESS, false};
}

static void make_disk(void)
{
    struct wit_label l = {cluster, 500, 8, HALF};
    struct wit_head h = {.incarnation = 500, .node = 2, .session = 1002, .beat = 2, .promise = 3};
    struct jlog log = {0};
    struct buf b = BUF_INIT;

    memset(copy, 0, sizeof copy);
    wit_encode_label(&b, &l);
    memcpy(label, b.data, WIT_BLOCK);
    members(&h.copy.snapshot.members);
    must(jsnap_base_chain(&h.copy.snapshot.chain, cluster, &h.copy.snapshot.members));
    h.copy.gen = 77;
    h.copy.last_chain = h.copy.snapshot.chain;
    jlog_reset(&log, 0, 0, h.copy.snapshot.chain);
    for (uint64_t i = 1; i <= ENTRIES; i++) {
        struct journal_entry e = {
            .term = 1 + i / 6, .index = i, .format = JOURNAL_FORMAT, .kind = JOURNAL_DATA};

        e.payload = (const uint8_t *)"a fact";
        e.len = 6;
        e.chain = jlog_chain(jlog_last_chain(&log), &e);
        must(jlog_append(&log, &e));
    }
    (void)wit_encode_entry_batch(&b, &h.copy, &log);
    must(b.len <= sizeof copy);
    memcpy(copy, b.data, b.len);
    h.copy.end = b.len;
    h.copy.last = jlog_last(&log);
    h.copy.last_term = jlog_last_term(&log);
    h.copy.last_chain = jlog_last_chain(&log);
    wit_encode_header(&b, &h);
    memcpy(head, b.data, WIT_BLOCK);
    jlog_fini(&log);
    buf_fini(&b);
}

static void patch(const uint8_t *data, size_t size)
{
    for (; size >= 3; size -= 3, data += 3) {
        size_t at = (size_t)(data[0] | data[1] << 8) % (2 * WIT_BLOCK + sizeof copy);

        if (at < WIT_BLOCK) {
            label[at] ^= data[2];
        } else if (at < 2 * WIT_BLOCK) {
            head[at - WIT_BLOCK] ^= data[2];
        } else {
            copy[at - 2 * WIT_BLOCK] ^= data[2];
        }
    }
    close_disk();
}

/* The overlap of what is read with what stands at `at`. */
static void take(uint8_t *out, uint64_t offset, uint64_t len, const uint8_t *from, uint64_t at, uint64_t size)
{
    for (uint64_t i = 0; i < size; i++) {
        if (at + i >= offset && at + i < offset + len) {
            out[at + i - offset] = from[i];
        }
    }
}

static void step(struct journal *j, struct journal_event *ev)
{
    static uint8_t data[8 * WIT_PIECE];
    struct journal_event done = *ev;
    struct journal_actions out;
    struct journal_status s;

    for (unsigned again = 1; again > 0;) {
        struct journal_event next = {0};

        done.now_ms = now;
        must(journal_step(j, &done, &out) == RC_OK);
        again = 0;
        for (size_t i = 0; i < out.n; i++) {
            const struct journal_action *a = &out.v[i];

            if (a->type == JOURNAL_PERSIST) {
                next.type = JOURNAL_EV_PERSISTED;
                next.persisted.seq = a->persist.seq;
                again++;
            } else if (a->type == JOURNAL_WITNESS_IO && again == 0) {
                must(a->io.len <= sizeof data || a->io.op != JOURNAL_WITNESS_READ);
                next.type = JOURNAL_EV_WITNESS_DONE;
                next.done.seq = a->io.seq;
                next.done.data = data;
                memset(data, 0, sizeof data);
                take(data, a->io.offset, a->io.len, label, 0, WIT_BLOCK);
                take(data, a->io.offset, a->io.len, head, wit_header_offset(2, 0), WIT_BLOCK);
                take(data, a->io.offset, a->io.len, copy, WIT_AREAS + 2 * HALF, sizeof copy);
                again++;
            }
        }
        done = next;
        now++;
    }
    journal_status(j, &s);
    must(s.last >= s.commit && s.commit >= commit_mark);
    commit_mark = s.commit;
}

static struct journal *make(void)
{
    static const uint32_t all[] = {1};
    struct journal_config c = {
        .node = 1, .session = 1001, .seed = 1, .configured = {1, 2}, .n_configured = 2};
    struct journal_load load = {.fresh = {101, {7, 70}}, .cluster = cluster, .incarnation = 101};
    struct journal_event start = {.type = JOURNAL_EV_START};
    struct journal_event view = {.type = JOURNAL_EV_VIEW, .view = {.nodes = all, .n = 1, .quorate = true}};
    struct journal *j = journal_new(&c);

    must(j != NULL);
    load.mark = (struct journal_mark){101, cluster, 0, 0, {0}};
    members(&load.snapshot.members);
    must(jsnap_base_chain(&load.snapshot.chain, cluster, &load.snapshot.members));
    load.prev.chain = load.snapshot.chain;
    must(journal_load(j, &load) == RC_OK);
    now = 1000;
    commit_mark = 0;
    step(j, &start);
    step(j, &view);
    return j;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct journal_event disk = {.type = JOURNAL_EV_WITNESS, .witness = {JOURNAL_WITNESS_MIN}};
    struct journal_event tick = {.type = JOURNAL_EV_TICK};
    struct journal *j;

    make_disk();
    patch(data, size);
    j = make();
    step(j, &disk);
    for (int i = 0; i < 30; i++) {
        now += 50;
        step(j, &tick);
    }
    must(size > 0 || jlog_last(&j->log) >= ENTRIES); /* unchanged, it is taken over */
    journal_free(j);
    return 0;
}
