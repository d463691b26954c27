/* What is on a host's disk: the store port. Whatever persist answered with 0 outlives every crash. */
#include <stdlib.h>
#include <string.h>

#include "sim_sick.h"

/* A call of the store port, with copies of its input. */
struct disk_call {
    struct disk_call *next;
    void (*run)(struct host *h, const struct disk_call *call, struct store_result *r);
    struct journal_persist p;
    struct journal_entry *entries; /* owned, payloads too */
    size_t n;
    struct journal_snapshot snapshot;
    uint8_t *blob; /* owned */
};

static void entries_drop(struct disk *d, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        free((void *)(uintptr_t)d->v[i].payload);
    }
}

static void disk_clear(struct disk *d)
{
    entries_drop(d, 0, d->n);
    free(d->v);
    free(d->blob);
    memset(d, 0, sizeof *d);
}

static void *copy(const void *data, size_t len)
{
    void *p = malloc(len ? len : 1);

    if (len > 0) {
        memcpy(p, data, len);
    }
    return p;
}

static void disk_append(struct disk *d, const struct journal_entry *e)
{
    if (d->n == d->cap) {
        d->cap = d->cap ? 2 * d->cap : 64;
        d->v = realloc(d->v, d->cap * sizeof *d->v);
    }
    if (e->index != d->prev_index + d->n + 1) {
        fail("A4: the journal stores entry %llu behind %llu", (unsigned long long)e->index,
             (unsigned long long)(d->prev_index + d->n));
        return;
    }
    d->v[d->n] = *e;
    d->v[d->n++].payload = copy(e->payload, e->len);
}

static void disk_truncate(struct disk *d, uint64_t from)
{
    size_t keep = from > d->prev_index ? from - d->prev_index - 1 : 0;

    if (keep < d->n) {
        entries_drop(d, keep, d->n);
        d->n = keep;
    }
}

static void disk_trim(struct disk *d, uint64_t to)
{
    size_t drop = to > d->prev_index ? to - d->prev_index : 0;

    if (drop == 0 || drop > d->n) {
        return;
    }
    d->prev_index = d->v[drop - 1].index;
    d->prev_term = d->v[drop - 1].term;
    d->prev_chain = d->v[drop - 1].chain;
    entries_drop(d, 0, drop);
    memmove(d->v, d->v + drop, (d->n - drop) * sizeof *d->v);
    d->n -= drop;
}

static void disk_transaction(struct disk *d, const struct disk_call *call)
{
    const struct journal_persist *p = &call->p;

    if (p->install != NULL) {
        entries_drop(d, 0, d->n);
        d->n = 0;
        free(d->blob);
        d->snapshot = *p->install;
        d->blob = copy(p->blob, p->install->size);
        d->prev_index = p->install->index;
        d->prev_term = p->install->term;
        d->prev_chain = p->install->chain;
        sim.stats.installs++;
    }
    d->incarnation = p->incarnation;
    d->cluster = p->cluster;
    d->promise = p->promise;
    if (p->truncate_from != 0) {
        disk_truncate(d, p->truncate_from);
    }
    for (size_t i = 0; i < call->n; i++) {
        disk_append(d, &call->entries[i]);
    }
    d->commit = p->commit;
    disk_trim(d, p->trim_to);
}

/* As adapters/store/store.c: an index that has only grown is written behind, within half a second. */
static void mark_flush(struct disk *d, bool now)
{
    if (d->mark_due_at != 0 && (now || sim.now >= d->mark_due_at)) {
        d->mark = d->mark_due;
        d->mark_due_at = 0;
    }
}

static void mark_note(struct disk *d, const struct journal_mark *m)
{
    bool grown = d->mark.incarnation == m->incarnation && d->mark.term == m->term &&
                 memcmp(&d->mark.cluster, &m->cluster, sizeof m->cluster) == 0 && m->index >= d->mark.index;

    mark_flush(d, false);
    if (!grown) {
        d->mark = *m;
        d->mark_due_at = 0;
        return;
    }
    d->mark_due = *m;
    d->mark_due_at = d->mark_due_at ? d->mark_due_at : sim.now + 500 * MS;
}

void disk_wipe(struct host *h)
{
    disk_clear(&h->disk);
    member_begins_anew(h);
}

/* The adapter sets aside what its checksums do not fit; a shortened journal and an old promise are the
 * journal's to notice, by the mark. */
void disk_tear(struct host *h)
{
    struct disk *d = &h->disk;
    uint64_t kind = draw(3);

    mark_flush(d, true);
    if (kind == 1 && d->mark.index > d->prev_index && d->mark.index <= d->prev_index + d->n) {
        disk_truncate(d, between(d->prev_index + 1, d->mark.index));
        sim.stats.tails_torn++;
    } else if (kind == 2 && d->promise.term > 1 && d->mark.term == d->promise.term) {
        d->promise.term--;
        sim.stats.tails_torn++;
    } else {
        disk_clear(d);
        d->lost = true;
    }
    trace("%s: its journal is damaged", h->name);
}

/* ---- what the calls do ---- */

static bool is_void(const struct host *h)
{
    return h->disk.void_session == h->session;
}

/* A4: its store is void from now on. A new daemon does not know. */
static bool fsync_fails(struct host *h, bool snapshot, struct store_result *r)
{
    if (!is_void(h)) {
        if (!h->fsync_fails || h->fsync_of_snapshot != snapshot || member_vote_rests() || member_leaves()) {
            return false; /* may_lose_a_store(): it may be this very write that lets one rest, or the next */
        }
        h->fsync_fails = false;
        h->disk.void_session = h->session;
        sim.stats.fsync_failed++;
    }
    r->fsync_failed = true;
    r->rc = err_set(&r->err, RC_IO, "simulated fsync failure");
    return true;
}

static void run_persist(struct host *h, const struct disk_call *call, struct store_result *r)
{
    bool was_dying = h->dying, happens = daemon_effect(h);

    sim.stats.crashes_in_commit += h->dying && !was_dying;
    if (!happens) {
        r->rc = err_set(&r->err, RC_IO, "dead");
        return;
    }
    if (fsync_fails(h, false, r)) {
        return;
    }
    if (h->disk.closed) {
        r->rc = err_set(&r->err, RC_IO, "the store is closed");
        return;
    }
    if (h->disk_bad_until > sim.now) {
        sim.stats.write_failed++;
        if (chance(250)) { /* one cannot know */
            disk_transaction(&h->disk, call);
        }
        r->rc = err_set(&r->err, RC_IO, "simulated disk full");
        return;
    }
    disk_transaction(&h->disk, call);
    raft_stored(h, call->entries, call->n);
    if (daemon_effect(h)) {
        mark_note(&h->disk, &call->p.mark);
    }
}

static void run_snapshot(struct host *h, const struct disk_call *call, struct store_result *r)
{
    if (!daemon_effect(h) || h->disk_bad_until > sim.now || h->disk.closed) {
        r->rc = err_set(&r->err, RC_IO, "simulated disk full");
    } else if (!fsync_fails(h, true, r)) {
        sim.stats.snapshots++;
        free(h->disk.blob);
        h->disk.snapshot = call->snapshot;
        h->disk.blob = copy(call->blob, call->snapshot.size);
    }
}

static int disk_snapshot_read(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len)
{
    const struct disk *d = &((struct host *)ctx)->disk;

    if (d->blob == NULL || d->snapshot.index != index || offset > d->snapshot.size ||
        len > d->snapshot.size - offset) {
        return RC_NOT_FOUND;
    }
    memcpy(out, d->blob + offset, len);
    return 0;
}

int disk_load(void *ctx, struct journal_load *out, struct err *err)
{
    struct host *h = ctx;
    struct disk *d = &h->disk;

    memset(out, 0, sizeof *out);
    if (h->sh != NULL && h->disk_bad_until > sim.now && chance(500)) {
        sim.stats.reads_failed++;
        d->closed = true;
        return err_set(err, RC_IO, "the file system is read-only");
    }
    mark_flush(d, true); /* the same daemon has closed it */
    d->closed = false;
    out->cluster = d->cluster;
    out->incarnation = d->incarnation;
    out->promise = d->promise;
    out->commit = d->commit;
    out->snapshot = d->snapshot;
    out->blob = d->blob != NULL ? copy(d->blob, d->snapshot.size) : NULL;
    out->prev.index = d->prev_index;
    out->prev.term = d->prev_term;
    out->prev.chain = d->prev_chain;
    out->n_entries = d->n;
    out->entries = d->n > 0 ? copy(d->v, d->n * sizeof *d->v) : NULL;
    for (size_t i = 0; i < d->n; i++) {
        out->entries[i].payload = copy(d->v[i].payload, d->v[i].len);
    }
    out->mark = d->mark;
    out->lost = d->lost;
    out->fresh.incarnation = draw(UINT64_MAX) | 1;
    out->fresh.cluster.lo = draw(UINT64_MAX) | 1;
    out->fresh.cluster.hi = draw(UINT64_MAX) | 1;
    return 0;
}

static void run_load(struct host *h, const struct disk_call *call, struct store_result *r)
{
    (void)call;
    r->rc = disk_load(h, &r->load, &r->err);
}

static void run_set_aside(struct host *h, const struct disk_call *call, struct store_result *r)
{
    (void)call, (void)r;
    if (daemon_effect(h)) {
        sim.stats.set_asides++;
        disk_clear(&h->disk);
        h->disk.lost = h->disk.closed = true;
        member_begins_anew(h);
    }
}

/* ---- when they do it ---- */

static struct disk_call *call_new(void (*run)(struct host *, const struct disk_call *, struct store_result *))
{
    struct disk_call *call = calloc(1, sizeof *call);

    call->run = run;
    return call;
}

static void call_free(struct disk_call *call)
{
    for (size_t i = 0; i < call->n; i++) {
        free((void *)(uintptr_t)call->entries[i].payload);
    }
    free(call->entries);
    free(call->blob);
    free(call);
}

/* How much longer than a healthy disk it takes for one call. */
static uint64_t delay_us(const struct host *h)
{
    uint64_t us = sick_fsync_us(h);

    if (sim.fsync_us > 0 && sim.phase != PHASE_SETUP) {
        sim.stats.slow_fsyncs++;
        us += between(sim.fsync_us / 2, sim.fsync_us * 3 / 2);
    }
    if (h->disk_slow_until > sim.now) {
        sim.stats.slow_fsyncs++;
        us += chance(50) ? between(150 * MS, chance(200) ? 30 * SECOND : 3 * SECOND) : between(MS, 150 * MS);
    }
    return us;
}

static void begin_oldest_call(struct host *h)
{
    uint64_t us = delay_us(h);

    h->disk_late_until = us > 0 ? sim.now + us : h->disk_late_until;
    if (us > SECOND) {
        trace("%s: its disk takes %llu ms", h->name, (unsigned long long)(us / MS));
    }
    at(sim.now + us + between(100, 2 * MS), ITEM_DISK, h->id, h->session, 0);
}

/* Takes the call over. The previous release waits for its disk in its only thread. */
static void submit(struct host *h, struct disk_call *call, struct store_result *r)
{
    struct disk_call **end = &h->disk_calls;

    if (h->sh == NULL || h->sh->base.cfg.feature_level < FEATURE_LEVEL) {
        h->stall_us += delay_us(h);
        call->run(h, call, r);
        call_free(call);
        return;
    }
    r->rc = STORE_LATER;
    if (h->dying) {
        call_free(call);
        return;
    }
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = call;
    if (h->disk_calls == call) {
        begin_oldest_call(h);
    }
}

void disk_answers(struct host *h, uint64_t session)
{
    struct disk_call *call = h->disk_calls;
    struct store_result r = {0};

    if (session != h->session || !daemon_enter(h)) {
        return;
    }
    h->disk_calls = call->next;
    call->run(h, call, &r);
    call_free(call);
    if (h->disk_calls != NULL) {
        begin_oldest_call(h);
    }
    if (!h->dying) {
        shell_store_done(h->sh, &r);
    }
    journal_load_fini(&r.load);
    daemon_left(h);
}

static void drop_calls(struct host *h)
{
    for (struct disk_call *call; (call = h->disk_calls) != NULL;) {
        h->disk_calls = call->next;
        call_free(call);
    }
}

void disk_daemon_died(struct host *h)
{
    drop_calls(h);
    h->disk_late_until = 0;
    mark_flush(&h->disk, false);
    sim.stats.marks_lost += h->disk.mark_due_at != 0;
    h->disk.mark_due_at = 0;
}

void disk_fini(struct host *h)
{
    drop_calls(h);
    disk_clear(&h->disk);
}

/* ---- the port ---- */

static int submit_write(struct host *h, struct disk_call *call, bool *fsync_failed, struct err *err)
{
    struct store_result r = {0};

    if (is_void(h) && !h->dying) {
        fail("A4: %s writes to its store after a failed fsync", h->name);
    }
    submit(h, call, &r);
    *fsync_failed = r.fsync_failed;
    *err = r.err;
    return r.rc;
}

static int disk_persist(void *ctx, const struct journal *j, const struct journal_persist *p,
                        bool *fsync_failed, struct err *err)
{
    struct disk_call *call = call_new(run_persist);

    call->p = *p;
    call->n = p->first != 0 && p->last >= p->first ? p->last - p->first + 1 : 0;
    call->entries = calloc(call->n + 1, sizeof *call->entries);
    for (size_t i = 0; i < call->n; i++) {
        call->entries[i] = *journal_entry_at(j, p->first + i);
        call->entries[i].payload = copy(call->entries[i].payload, call->entries[i].len);
    }
    if (p->install != NULL) {
        call->snapshot = *p->install;
        call->p.install = &call->snapshot;
        call->p.blob = call->blob = copy(p->blob, p->install->size);
    }
    return submit_write(ctx, call, fsync_failed, err);
}

static int disk_snapshot(void *ctx, const struct journal_snapshot *s, const uint8_t *blob, bool *fsync_failed,
                         struct err *err)
{
    struct disk_call *call = call_new(run_snapshot);

    call->snapshot = *s;
    call->blob = copy(blob, s->size);
    return submit_write(ctx, call, fsync_failed, err);
}

static int disk_reload(void *ctx, struct journal_load *out, struct err *err)
{
    struct store_result r = {0};

    submit(ctx, call_new(run_load), &r);
    *out = r.load;
    *err = r.err;
    return r.rc;
}

static int disk_set_aside(void *ctx, const char *why, struct err *err)
{
    struct host *h = ctx;
    struct store_result r = {0};

    (void)err;
    trace("%s: journal set aside: %s", h->name, why);
    submit(h, call_new(run_set_aside), &r);
    return r.rc;
}

static int disk_history_add(void *ctx, const struct history_row *row)
{
    if (daemon_effect(ctx) && row->index > sim.newest_index && !((struct host *)ctx)->old_line) {
        cover_row(row);
        if (strcmp(row->kind, event_key(EV_NODE_DOWN)) == 0 && strstr(row->text, "rejected") == NULL) {
            world_confirmed(ctx, row->node);
        }
    }
    return 0;
}

static bool disk_history_trim(void *ctx, uint32_t max_days, uint32_t max_mib, int64_t now_ms)
{
    (void)ctx, (void)max_days, (void)max_mib, (void)now_ms;
    return false;
}

static int disk_history_read(void *ctx, const struct history_filter *f,
                             void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    (void)ctx, (void)f, (void)cb, (void)cb_ctx;
    return 0;
}

struct store_port disk_port(struct host *h)
{
    return (struct store_port){.ctx = h,
                               .persist = disk_persist,
                               .snapshot = disk_snapshot,
                               .snapshot_read = disk_snapshot_read,
                               .load = disk_reload,
                               .set_aside = disk_set_aside,
                               .history_add = disk_history_add,
                               .history_trim = disk_history_trim,
                               .history_read = disk_history_read};
}
