#include "shell/consensus/persist.h"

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

void persist_write_journal(struct persist *ps, const struct journal_persist *p)
{
    struct journal_event ev = {.type = JOURNAL_EV_PERSISTED};
    struct err err = ERR_INIT;
    struct state *fresh = NULL;
    bool fsync_failed = false;
    int rc = RC_IO;

    if (p->install != NULL && (fresh = decode_snapshot(ps, p->install, p->blob)) == NULL) {
        return; /* an unreadable snapshot is not stored */
    }
    if (ps->is_void) {
        fsync_failed = true;
        err_set(&err, RC_IO, "an earlier fsync failed");
    } else {
        rc = ps->base->p.store.persist(ps->base->p.store.ctx, ps->local->j, p, &fsync_failed, &err);
    }
    ps->error[0] = '\0';
    if (rc != 0) {
        snprintf(ps->error, sizeof ps->error, "the journal cannot be written: %s%s%s", err.msg,
                 err.hint[0] ? "; " : "", err.hint);
        base_log(ps->base, LOG_L_ERROR, "%s", ps->error);
    }
    if (fsync_failed) {
        lease_remember_members(ps->lease);
    }
    ev.persisted.seq = p->seq;
    ev.persisted.result = rc == 0        ? JOURNAL_PERSIST_OK
                          : fsync_failed ? JOURNAL_FSYNC_FAILED
                                         : JOURNAL_PERSIST_FAILED;
    if (rc == 0 && fresh != NULL) {
        (void)local_state_replace(ps->local, fresh, p->install->index);
    } else {
        state_free(fresh);
    }
    queue_io_result_for_journal(ps, &ev);
}

void persist_take_snapshot(struct persist *ps, bool renew_witness)
{
    struct journal_event ev = {.type = JOURNAL_EV_SNAPSHOT_TAKEN};
    struct journal_snapshot s;
    struct buf blob = BUF_INIT;
    struct err err = ERR_INIT;
    bool fsync_failed = false;
    int rc;

    if (ps->local->rebuild || !journal_snapshot_describe(ps->local->j, ps->local->applied, &s)) {
        return;
    }
    snapshot_encode(ps->local->st, &blob);
    if (blob.failed || blob.len > JOURNAL_SNAPSHOT_MAX) {
        base_log(ps->base, LOG_L_ERROR, "cannot take a journal snapshot: %s",
                 blob.failed ? "out of memory" : "the cluster state is too large");
        goto out;
    }
    s.size = blob.len;
    s.digest = hash_bytes((struct hash){0, 0}, blob.data, blob.len);
    rc = ps->base->p.store.snapshot(ps->base->p.store.ctx, &s, blob.data, &fsync_failed, &err);
    base_update_time(ps->base); /* the write took time, so the last contact may be stale (C2) */
    if (rc != 0) {
        base_log(ps->base, LOG_L_ERROR, "cannot write the journal snapshot: %s", err.msg);
        ps->is_void = ps->is_void || fsync_failed;
        goto out;
    }
    ev.taken.index = s.index;
    ev.taken.size = s.size;
    ev.taken.digest = s.digest;
    ev.taken.renew_witness = renew_witness;
    queue_io_result_for_journal(ps, &ev);
out:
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
    ps->is_void = false;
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

bool persist_move_journal_aside(struct persist *ps, const char *why)
{
    struct err err = ERR_INIT;

    remember_term_of_forced_quorum(ps);
    base_log(ps->base, LOG_L_ERROR, "alarm: moving the journal aside and starting with an empty one: %s",
             why);
    if (ps->base->p.store.set_aside(ps->base->p.store.ctx, why, &err) != 0) {
        if (why != ps->aside_why) {
            snprintf(ps->aside_why, sizeof ps->aside_why, "%s", why);
        }
        schedule_retry_after_disk_error(ps, "moved aside", &err);
        return false;
    }
    ps->aside_why[0] = '\0';
    ps->local->rebuild = true;
    ps->reload_ms = ps->base->now;
    return true;
}

void persist_reload_journal_if_due(struct persist *ps)
{
    struct journal_load load;
    struct err err = ERR_INIT;
    int rc;

    if (ps->base->now < ps->reload_ms ||
        (ps->aside_why[0] != '\0' && !persist_move_journal_aside(ps, ps->aside_why))) {
        return;
    }
    ps->reload_ms = NEVER;
    remember_term_of_forced_quorum(ps); /* loading may set a damaged store aside */
    memset(&load, 0, sizeof load);
    rc = ps->base->p.store.load(ps->base->p.store.ctx, &load, &err);
    if (rc == RC_IO) {
        schedule_retry_after_disk_error(ps, "read", &err);
    } else if (rc != 0) {
        base_fail_fatally(ps->base, "the journal cannot be read: %s", err.msg);
    } else if ((rc = load_into_journal(ps, &load)) != 0) {
        base_fail_fatally(ps->base, "the journal cannot be used: %s", rc_key(rc));
    } else if (ps->reload_pause_ms != 0) {
        ps->reload_pause_ms = 0;
        ps->error[0] = '\0'; /* reading works again; the next write reports any write error */
    }
    journal_load_fini(&load);
}
