#include "shell/consensus/persist.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shell/consensus/snapshot_codec.h"

#define RELOAD_MS     1000
#define RELOAD_MAX_MS 10000
#define HEAR_MS       3000 /* minimum delay of a reload after a hang, so the lease can be renewed (S2) */

void persist_io_result_fini(struct journal_event *ev)
{
    if (ev->type == JOURNAL_EV_SNAPSHOT_DATA) {
        free((void *)(uintptr_t)ev->data.data);
    }
}

void persist_fini(struct persist *ps)
{
    for (unsigned i = 0; i < ps->answers; i++) {
        persist_io_result_fini(&ps->answer[i]);
    }
    free(ps->answer);
    for (unsigned i = 0; i < ps->calls; i++) {
        state_free(ps->call[i].installed);
    }
}

static void queue_io_result_for_journal(struct persist *ps, const struct journal_event *ev)
{
    if (ps->answers == ps->answers_cap) {
        unsigned cap = ps->answers_cap ? 2 * ps->answers_cap : 8;
        struct journal_event *more = realloc(ps->answer, cap * sizeof *more);

        if (more == NULL) {
            base_fail_fatally(ps->base, "out of memory");
            return;
        }
        ps->answer = more;
        ps->answers_cap = cap;
    }
    ps->answer[ps->answers++] = *ev;
}

static void await_result(struct persist *ps, const struct store_call *call)
{
    assert(ps->calls < STORE_CALLS_MAX);
    ps->call[ps->calls++] = *call;
}

/* Returns true if a call other than a write is unanswered. */
static bool awaits_more_than_a_write(const struct persist *ps)
{
    return ps->calls > 1 || (ps->calls == 1 && ps->call[0].kind != STORE_WRITE);
}

/* ---- writing ---- */

/* Decodes a snapshot. On failure, calls base_fail_on_unreadable_journal() and returns NULL. */
static struct state *decode_snapshot(struct persist *ps, const struct journal_snapshot *s,
                                     const uint8_t *blob)
{
    struct err err = ERR_INIT;
    struct state *st = s->index == 0 ? state_new() : snapshot_decode(blob, s->size, &err);

    if (st != NULL && st->level > ps->base->cfg.feature_level) {
        base_refuse_newer_feature_level(ps->base, st->level, &err);
        state_free(st);
        st = NULL;
    }
    if (st == NULL) {
        base_fail_on_unreadable_journal(ps->base, "the journal snapshot at entry", s->index, &err);
    }
    return st;
}

/* A6: only here does the journal learn that entries or a vote are stored, and may acknowledge them. */
static void finish_write(struct persist *ps, struct store_call *call, const struct store_result *r)
{
    ps->error[0] = '\0';
    if (r->rc != 0) {
        snprintf(ps->error, sizeof ps->error, "the journal cannot be written: %s%s%s", r->err.msg,
                 r->err.hint[0] ? "; " : "", r->err.hint);
        base_log(ps->base, LOG_L_ERROR, "%s", ps->error);
    }
    if (r->fsync_failed) {
        lease_remember_members(ps->lease);
    }
    call->ev.persisted.result = r->rc == 0        ? JOURNAL_PERSIST_OK
                                : r->fsync_failed ? JOURNAL_FSYNC_FAILED
                                                  : JOURNAL_PERSIST_FAILED;
    if (r->rc == 0 && call->installed != NULL) {
        (void)local_state_replace(ps->local, call->installed, call->installed_index);
    } else {
        state_free(call->installed);
    }
    queue_io_result_for_journal(ps, &call->ev);
}

static void finish_write_to_void_store(struct persist *ps, struct store_call *call)
{
    struct store_result r = {.fsync_failed = true};

    r.rc = err_set(&r.err, RC_IO, "an earlier fsync failed");
    finish_write(ps, call, &r);
}

void persist_write_journal(struct persist *ps, const struct journal_persist *p)
{
    const struct store_port *store = &ps->base->p.store;
    struct store_call call = {.kind = STORE_WRITE,
                              .ev = {.type = JOURNAL_EV_PERSISTED, .persisted = {.seq = p->seq}}};
    struct store_result r = {0};

    if (p->install != NULL) {
        call.installed = decode_snapshot(ps, p->install, p->blob);
        call.installed_index = p->install->index;
        if (call.installed == NULL) {
            return; /* an unreadable snapshot is not stored */
        }
    }
    if (ps->is_void) {
        finish_write_to_void_store(ps, &call);
        return;
    }
    r.rc = store->persist(store->ctx, ps->local->j, p, &r.fsync_failed, &r.err);
    if (r.rc == STORE_LATER) {
        await_result(ps, &call);
    } else {
        finish_write(ps, &call, &r);
    }
}

static void finish_snapshot(struct persist *ps, const struct store_call *call, const struct store_result *r)
{
    if (r->rc != 0) {
        base_log(ps->base, LOG_L_ERROR, "cannot write the journal snapshot: %s", r->err.msg);
        ps->is_void = ps->is_void || r->fsync_failed;
    } else {
        queue_io_result_for_journal(ps, &call->ev);
    }
}

static void store_snapshot(struct persist *ps, struct journal_snapshot *s, const struct buf *blob,
                           bool renew_witness)
{
    const struct store_port *store = &ps->base->p.store;
    struct store_call call = {.kind = STORE_SNAPSHOT, .ev = {.type = JOURNAL_EV_SNAPSHOT_TAKEN}};
    struct store_result r = {0};

    s->size = blob->len;
    s->digest = hash_bytes((struct hash){0, 0}, blob->data, blob->len);
    call.ev.taken.index = s->index;
    call.ev.taken.size = s->size;
    call.ev.taken.digest = s->digest;
    call.ev.taken.renew_witness = renew_witness;
    r.rc = store->snapshot(store->ctx, s, blob->data, &r.fsync_failed, &r.err);
    base_update_time(ps->base); /* this took time, so the last contact may be stale (C2) */
    if (r.rc == STORE_LATER) {
        await_result(ps, &call);
    } else {
        finish_snapshot(ps, &call, &r);
    }
}

void persist_take_snapshot(struct persist *ps, bool renew_witness)
{
    struct journal_snapshot s;
    struct buf blob = BUF_INIT;

    if (awaits_more_than_a_write(ps)) { /* the journal asks again if it still needs one */
        ps->renewal_waits = ps->renewal_waits || renew_witness;
        return;
    }
    if (ps->is_void || ps->local->rebuild ||
        !journal_snapshot_describe(ps->local->j, ps->local->applied, &s)) {
        return;
    }
    snapshot_encode(ps->local->st, &blob);
    if (blob.failed || blob.len > JOURNAL_SNAPSHOT_MAX) {
        base_log(ps->base, LOG_L_ERROR, "cannot take a journal snapshot: %s",
                 blob.failed ? "out of memory" : "the cluster state is too large");
    } else {
        store_snapshot(ps, &s, &blob, renew_witness);
    }
    buf_fini(&blob);
}

int persist_read_snapshot_part(struct persist *ps, uint64_t index, uint64_t offset, void *out, size_t len)
{
    int rc = ps->base->p.store.snapshot_read(ps->base->p.store.ctx, index, offset, out, len);

    if (rc == RC_CORRUPT) {
        /* A corrupt snapshot cannot bring other nodes up to date. This node's memory is intact and its
         * vote may be needed, so it only replaces the snapshot. Other damage is detected at the next
         * start. */
        base_log(ps->base, LOG_L_ERROR,
                 "alarm: the snapshot of the cluster state (at change %llu) is corrupt on disk; taking a new "
                 "snapshot; check this host's disk",
                 (unsigned long long)index);
        persist_take_snapshot(ps, false);
    }
    return rc;
}

void persist_queue_snapshot_part(struct persist *ps, uint64_t index, uint64_t offset, size_t len)
{
    struct journal_event ev = {.type = JOURNAL_EV_SNAPSHOT_DATA, .data = {.index = index, .offset = offset}};
    uint8_t *piece = malloc(len ? len : 1);

    if (piece != NULL && persist_read_snapshot_part(ps, index, offset, piece, len) == 0) {
        ev.data.data = piece; /* freed by persist_io_result_fini() */
        ev.data.len = len;
    } else {
        free(piece);
    }
    queue_io_result_for_journal(ps, &ev);
}

/* ---- reading ---- */

void persist_schedule_reload(struct persist *ps, uint64_t delay_ms)
{
    base_update_time(ps->base); /* count from the end of the last attempt */
    ps->reload_ms =
        ps->base->now + (lease_daemon_was_hung(ps->lease) && delay_ms < HEAR_MS ? HEAR_MS : delay_ms);
}

/* Loads the store's contents into the journal. The state is replaced too if the store is empty or has a
 * newer snapshot. */
static int load_into_journal(struct persist *ps, const struct journal_load *load)
{
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct state *fresh = NULL;
    uint64_t applied = ps->local->rebuild ? 0 : ps->local->applied; /* 0 if the state is obsolete */
    int rc = journal_load(ps->local->j, load);

    if (rc != 0) {
        return rc;
    }
    if (load->incarnation == 0) {
        ps->local->rebuild = true; /* the state will be copied from the other nodes (A10) */
    } else if (load->snapshot.index > applied) {
        fresh = decode_snapshot(ps, &load->snapshot, load->blob);
        if (fresh == NULL) {
            return ps->base->outdated ? RC_REFUSED : RC_CORRUPT;
        }
        (void)local_state_replace(ps->local, fresh, load->snapshot.index);
    }
    queue_io_result_for_journal(ps, &ev);
    return 0;
}

int persist_load_journal_at_startup(struct persist *ps, const struct journal_load *load, struct err *err)
{
    int rc = load_into_journal(ps, load);

    ps->local->replayed = load->commit;
    if (rc == RC_REFUSED) {
        (void)refuse_newer(err, "the stored log of cluster changes (journal) was written by a newer version "
                                "of clusterd; this version has not modified it");
    } else if (rc != 0) {
        err_set(err, rc, "cannot use this node's copy of the cluster database (journal): %s", rc_key(rc));
    }
    return rc;
}

/* Schedules a retry after the disk disappeared or became read-only. Exiting would get the host fenced and
 * kill its VMs, so the daemon keeps running and reports the problem. */
static void schedule_retry_after_disk_error(struct persist *ps, const char *failed_action,
                                            const struct err *err)
{
    char text[sizeof ps->error];

    snprintf(text, sizeof text, "the journal cannot be %s: %s", failed_action, err->msg);
    if (strcmp(text, ps->error) != 0) {
        memcpy(ps->error, text, sizeof text);
        base_log(ps->base, LOG_L_ERROR, "alarm: %s; check this host's disk", text);
    }
    ps->reload_pause_ms = ps->reload_pause_ms == 0                  ? RELOAD_MS
                          : 2 * ps->reload_pause_ms < RELOAD_MAX_MS ? 2 * ps->reload_pause_ms
                                                                    : RELOAD_MAX_MS;
    persist_schedule_reload(ps, ps->reload_pause_ms);
}

/* Remembers the term of the journal's last forced quorum, which would be lost when the journal is set
 * aside (A16). */
static void remember_term_of_forced_quorum(struct persist *ps)
{
    uint64_t forced = journal_members(ps->local->j)->forced;

    ps->forced_term = forced > ps->forced_term ? forced : ps->forced_term;
}

static void finish_set_aside(struct persist *ps, const struct store_result *r)
{
    if (r->rc != 0) {
        schedule_retry_after_disk_error(ps, "moved aside", &r->err);
        return;
    }
    ps->aside_why[0] = '\0';
    ps->is_void = false;
    ps->local->rebuild = true;
    ps->reload_ms = ps->base->now;
}

static void start_set_aside(struct persist *ps)
{
    const struct store_port *store = &ps->base->p.store;
    struct store_result r = {0};

    remember_term_of_forced_quorum(ps);
    base_log(ps->base, LOG_L_ERROR, "alarm: moving the journal aside and starting with an empty one: %s",
             ps->aside_why);
    r.rc = store->set_aside(store->ctx, ps->aside_why, &r.err);
    if (r.rc == STORE_LATER) {
        await_result(ps, &(struct store_call){.kind = STORE_SET_ASIDE});
    } else {
        finish_set_aside(ps, &r);
    }
}

void persist_move_journal_aside(struct persist *ps, const char *why)
{
    snprintf(ps->aside_why, sizeof ps->aside_why, "%s", why);
    ps->reload_ms = ps->base->now;
    if (ps->calls == 0) {
        start_set_aside(ps);
    }
}

static void finish_load(struct persist *ps, const struct store_result *r)
{
    int rc;

    if (ps->aside_why[0] != '\0') {
        return; /* A14: the journal was discarded while it was being read */
    }
    if (r->rc == RC_IO) {
        schedule_retry_after_disk_error(ps, "read", &r->err);
    } else if (r->rc != 0) {
        base_fail_fatally(ps->base, "the journal cannot be read: %s", r->err.msg);
    } else if ((rc = load_into_journal(ps, &r->load)) != 0) {
        base_fail_fatally(ps->base, "the journal cannot be used: %s", rc_key(rc));
    } else if (ps->reload_pause_ms != 0) {
        ps->reload_pause_ms = 0;
        ps->error[0] = '\0'; /* reading works again; the next write reports any write error */
    }
}

static void start_load(struct persist *ps)
{
    const struct store_port *store = &ps->base->p.store;
    struct store_result r = {0};

    ps->reload_ms = NEVER;
    remember_term_of_forced_quorum(ps); /* loading may set a damaged store aside */
    r.rc = store->load(store->ctx, &r.load, &r.err);
    if (r.rc == STORE_LATER) {
        await_result(ps, &(struct store_call){.kind = STORE_LOAD});
    } else {
        finish_load(ps, &r);
        journal_load_fini(&r.load);
    }
}

uint64_t persist_next_wakeup_ms(const struct persist *ps)
{
    return ps->calls == 0 ? ps->reload_ms : NEVER;
}

void persist_reload_journal_if_due(struct persist *ps)
{
    if (ps->base->now < persist_next_wakeup_ms(ps)) {
        return;
    }
    if (ps->aside_why[0] != '\0') {
        start_set_aside(ps);
    } else if (ps->is_void) { /* A4: reading it could show data that never reached the disk */
        lease_remember_members(ps->lease);
        persist_move_journal_aside(ps, "the fsync of a snapshot failed");
    }
    if (ps->aside_why[0] == '\0') {
        start_load(ps);
    }
}

/* ---- late results ---- */

void persist_on_store_result(struct persist *ps, const struct store_result *r)
{
    struct store_call call = ps->call[0];

    assert(ps->calls > 0);
    memmove(ps->call, ps->call + 1, --ps->calls * sizeof call);
    switch (call.kind) {
    case STORE_WRITE:
        if (ps->is_void) {
            finish_write_to_void_store(ps, &call); /* A4: it waited behind a snapshot whose fsync failed */
        } else {
            finish_write(ps, &call, r);
        }
        break;
    case STORE_SNAPSHOT:
        finish_snapshot(ps, &call, r);
        break;
    case STORE_SET_ASIDE:
        finish_set_aside(ps, r);
        break;
    case STORE_LOAD:
        finish_load(ps, r);
        break;
    }
    if (ps->renewal_waits) {
        ps->renewal_waits = false;
        persist_take_snapshot(ps, true);
    }
}
