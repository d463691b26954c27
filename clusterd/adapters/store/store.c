#include "adapters/store/store_impl.h"

#include "common/rc.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* ---- opening ---- */

static void flush_mark(struct store *st)
{
    struct err err = ERR_INIT;
    bool fsync_failed = false;

    if (!st->mark_waits) {
        return;
    }
    st->mark_waits = false;
    if (mark_write(&st->mark, &st->mark_due, &fsync_failed, &err) != 0) {
        st->sync_lost = st->sync_lost || fsync_failed;
        store_say(st, err.msg);
    }
}

static void drop_blob(struct store *st)
{
    free(st->blob);
    st->blob = NULL;
}

static void close_db(struct store *st)
{
    drop_blob(st);
    flush_mark(st);
    rows_close(&st->rows);
    mark_close(&st->mark);
}

static int open_db(struct store *st, struct err *err)
{
    char path[PATH_MAX];
    int rc;

    (void)snprintf(path, sizeof path, "%.4000s/" STORE_DB, st->dir);
    rc = rows_open(&st->rows, path, err);
    if (rc == 0) {
        rc = db_sync_dir(st->dir, err);
    }
    return rc;
}

/* A damaged mark beside a good store: the store is whole, only the proof of it is gone. */
static int open_mark(struct store *st, struct err *err)
{
    static const char *const files[] = {MARK_FILE};
    struct err why = ERR_INIT;
    char where[PATH_MAX], text[PATH_MAX];
    int rc = mark_open(&st->mark, st->dir, &why);

    if (rc == RC_CORRUPT) {
        rc = db_set_aside(st->dir, files, 1, why.msg, where, err);
        if (rc == 0) {
            (void)snprintf(text, sizeof text, "moved the corrupt file clusterd.mark aside to '%.3000s': %s",
                           where, why.msg);
            store_say(st, text);
            rc = mark_open(&st->mark, st->dir, err);
        }
    } else if (rc) {
        *err = why;
    }
    return rc;
}

static int load_all(struct store *st, struct journal_load *out, struct err *err)
{
    int rc = open_db(st, err);

    if (rc == 0) {
        rc = store_read(st, out, err);
    }
    if (rc == 0) {
        rc = open_mark(st, err);
    }
    if (rc == 0) {
        out->mark = st->mark.last;
    }
    return rc;
}

/* True when a journal of this node lies in aside/: nothing is created in its place without an operator (A10).
 */
static bool was_set_aside(const struct store *st)
{
    char pattern[PATH_MAX];
    glob_t g = {0};
    bool found;

    (void)snprintf(pattern, sizeof pattern, "%.4000s/aside/*/clusterd.*", st->dir);
    found = glob(pattern, GLOB_NOSORT, NULL, &g) == 0;
    globfree(&g);
    return found;
}

static int draw_fresh(struct journal_load *out, struct err *err)
{
    uint64_t r[3];

    do {
        if (getrandom(r, sizeof r, 0) != (ssize_t)sizeof r) {
            return err_set(err, RC_FAILED, "cannot get random numbers: %s", strerror(errno));
        }
    } while (!r[0] || !(r[1] | r[2]));
    out->fresh.incarnation = r[0];
    out->fresh.cluster.lo = r[1];
    out->fresh.cluster.hi = r[2];
    return 0;
}

static int store_set_aside(void *ctx, const char *why, struct err *err)
{
    /* The database first: without it the rest means nothing, whenever we are interrupted. */
    static const char *const files[] = {STORE_DB, STORE_DB "-wal", STORE_DB "-journal", MARK_FILE};
    struct store *st = ctx;
    char where[PATH_MAX], text[PATH_MAX + 600];
    int rc;

    close_db(st);
    rc = db_set_aside(st->dir, files, sizeof files / sizeof files[0], why, where, err);
    if (rc == 0) {
        st->sync_lost = false; /* that mark is gone as well */
        (void)snprintf(text, sizeof text, "moved the journal aside to '%s': %.500s", where, why);
        store_say(st, text);
    }
    return rc;
}

static int store_load(void *ctx, struct journal_load *out, struct err *err)
{
    struct store *st = ctx;
    struct err why = ERR_INIT;
    int rc;

    *out = (struct journal_load){0};
    close_db(st);
    rc = store_history_open(st, &why);
    if (rc == RC_IO) { /* somebody reads it with another tool, say: it is not the journal */
        store_say(st, why.msg);
        rc = 0;
    }
    if (rc == 0) {
        rc = load_all(st, out, &why);
    }
    if (rc == RC_CORRUPT) {
        journal_load_fini(out);
        rc = store_set_aside(st, why.msg, &why);
        if (rc == 0) {
            rc = load_all(st, out, &why);
        }
    }
    if (rc == 0) {
        store_history_follows(st);
        out->lost = was_set_aside(st);
        rc = draw_fresh(out, &why);
    }
    if (rc) {
        journal_load_fini(out);
        close_db(st);
        if (err) {
            *err = why;
        }
        return rc == RC_REFUSED || rc == RC_NO_MEMORY ? rc : RC_IO;
    }
    return 0;
}

/* ---- persisting ---- */

/* A transaction that is being made: what the store will be when it has been committed. */
struct change {
    struct rows_meta meta;
    uint64_t last, snapshot;
    struct hash digest;
};

static int do_snapshot(struct store *st, struct change *c, const struct journal_snapshot *s,
                       const uint8_t *blob)
{
    struct buf b = BUF_INIT;
    int code = rows_run(&st->rows, SQL_BLOB_CLEAR);
    sqlite3_stmt *put = code == SQLITE_OK && s->index ? rows_get(&st->rows, SQL_BLOB_PUT, &code) : NULL;

    drop_blob(st);
    if (put) {
        (void)sqlite3_bind_int64(put, 1, (int64_t)s->index);
        (void)sqlite3_bind_blob64(put, 2, s->size ? (const void *)blob : "", s->size, SQLITE_STATIC);
        code = db_run(put);
        (void)sqlite3_clear_bindings(put);
    }
    if (code == SQLITE_OK) {
        rows_snapshot_encode(s, &b);
        code = rows_record_put(&st->rows, "snapshot", &b);
        c->snapshot = s->index;
        c->digest = s->digest;
    }
    buf_fini(&b);
    return code;
}

static int do_install(struct store *st, struct change *c, const struct journal_persist *p)
{
    int code = rows_run(&st->rows, SQL_ENTRY_CLEAR);

    if (code != SQLITE_OK) {
        return code;
    }
    c->last = c->meta.prev_index = p->install->index;
    c->meta.prev_term = p->install->term;
    c->meta.prev_chain = p->install->chain;
    return do_snapshot(st, c, p->install, p->blob);
}

/* Where the entries of a write are: in the journal, or else in an array that begins with the first of them.
 */
struct entries {
    const struct journal *j;
    const struct journal_entry *copy;
};

static int do_append(struct store *st, struct change *c, struct entries from, const struct journal_persist *p)
{
    int code = SQLITE_OK;

    for (uint64_t i = p->first; i <= p->last && code == SQLITE_OK; i++) {
        const struct journal_entry *e = from.j ? journal_entry_at(from.j, i) : &from.copy[i - p->first];

        if (!e || i != c->last + 1) {
            return SQLITE_MISUSE; /* A4: the store refuses gaps */
        }
        code = rows_entry_put(&st->rows, e);
        c->last = i;
    }
    return code;
}

static int do_trim(struct store *st, struct change *c, uint64_t to)
{
    int code;
    sqlite3_stmt *s = rows_get(&st->rows, SQL_ENTRY_GET, &code);

    if (!s) {
        return code;
    }
    (void)sqlite3_bind_int64(s, 1, (int64_t)to);
    code = sqlite3_step(s);
    if (code != SQLITE_ROW) {
        return code == SQLITE_DONE ? SQLITE_MISUSE : code;
    }
    c->meta.prev_index = to;
    c->meta.prev_term = (uint64_t)sqlite3_column_int64(s, 0);
    code = rows_column_hash(s, 1, &c->meta.prev_chain);
    (void)sqlite3_reset(s);
    return code != SQLITE_OK ? code : rows_run_index(&st->rows, SQL_ENTRY_TRIM, to);
}

static int do_persist(struct store *st, struct change *c, struct entries from,
                      const struct journal_persist *p)
{
    struct buf b = BUF_INIT;
    int code = SQLITE_OK;

    c->meta.incarnation = p->incarnation;
    c->meta.cluster = p->cluster;
    c->meta.promise = p->promise;
    c->meta.commit = p->commit;
    if (p->install) {
        code = do_install(st, c, p);
    }
    if (code == SQLITE_OK && p->truncate_from && p->truncate_from <= c->last) {
        code = p->truncate_from > c->meta.prev_index
                   ? rows_run_index(&st->rows, SQL_ENTRY_CUT, p->truncate_from)
                   : SQLITE_MISUSE;
        c->last = p->truncate_from - 1;
    }
    if (code == SQLITE_OK && p->first) {
        code = do_append(st, c, from, p);
    }
    if (code == SQLITE_OK && p->trim_to > c->meta.prev_index) {
        code = do_trim(st, c, p->trim_to);
    }
    if (code == SQLITE_OK) {
        rows_meta_encode(&c->meta, &b);
        code = rows_record_put(&st->rows, "meta", &b);
    }
    buf_fini(&b);
    return code;
}

/* Commits what was done, or takes it back. A failed commit leaves the store's view of itself in doubt: the
 * caller loads again (A4). */
static int finish(struct store *st, const struct change *c, int code, bool *fsync_failed, struct err *err)
{
    if (code == SQLITE_OK) {
        code = rows_run(&st->rows, SQL_COMMIT);
    }
    if (code != SQLITE_OK) {
        int rc;

        *fsync_failed = db_is_fsync(code);
        rc = code == SQLITE_MISUSE ? err_set(err, RC_IO,
                                             "cannot append to the cluster database '%s': the new entries "
                                             "are out of sequence with the stored ones",
                                             st->rows.db.path)
                                   : db_fail(&st->rows.db, code, "writing", err);
        if (!sqlite3_get_autocommit(st->rows.db.h)) {
            (void)rows_run(&st->rows, SQL_ROLLBACK);
        }
        return rc == RC_CORRUPT ? RC_IO : rc;
    }
    st->meta = c->meta;
    st->last = c->last;
    st->snapshot = c->snapshot;
    st->digest = c->digest;
    /* Only a failed fsync matters here: what was committed is durable in the write-ahead log. */
    code = db_checkpoint(&st->rows.db);
    if (db_is_fsync(code)) {
        *fsync_failed = true;
        return db_fail(&st->rows.db, code, "checkpointing", err);
    }
    return 0;
}

static int begin(struct store *st, struct change *c, struct err *err)
{
    if (!st->rows.db.h) {
        return err_set(err, RC_IO, "the journal database is closed");
    }
    *c = (struct change){.meta = st->meta, .last = st->last, .snapshot = st->snapshot, .digest = st->digest};
    return 0;
}

/*
 * The mark is written after the transaction: a crash in between leaves a store ahead of its mark, which is
 * harmless (A10). A new promise is in it before anybody hears of it. An index that has only grown follows
 * within half a second: what a shortened store has lost is told by the peers as well, who remember what was
 * acknowledged to them, and a second fsync would stand in the way of every command.
 */
static int note_mark(struct store *st, const struct journal_mark *m, bool *fsync_failed, struct err *err)
{
    const struct journal_mark *last = &st->mark.last;
    bool grown = last->incarnation == m->incarnation && last->term == m->term &&
                 memcmp(&last->cluster, &m->cluster, sizeof m->cluster) == 0 && m->index >= last->index;

    if (!grown || !st->pending) {
        st->mark_waits = false;
        return mark_write(&st->mark, m, fsync_failed, err);
    }
    st->mark_due = *m;
    if (!st->mark_waits && m->index > last->index) {
        st->mark_waits = true;
        st->pending(st->ctx);
    }
    return 0;
}

static int write_change(struct store *st, struct entries from, const struct journal_persist *p,
                        bool *fsync_failed, struct err *err)
{
    struct change c;
    int rc = begin(st, &c, err), code;

    *fsync_failed = false;
    if (rc == 0 && st->sync_lost) {
        st->sync_lost = false;
        *fsync_failed = true;
        rc = err_set(err, RC_IO,
                     "an fsync of clusterd.mark (the file used to detect lost cluster state changes) failed");
    }
    if (rc) {
        return rc;
    }
    code = rows_run(&st->rows, SQL_BEGIN);
    if (code == SQLITE_OK) {
        code = do_persist(st, &c, from, p);
    }
    rc = finish(st, &c, code, fsync_failed, err);
    if (rc) {
        return rc;
    }
    store_history_follows(st);
    return note_mark(st, &p->mark, fsync_failed, err);
}

static int store_persist(void *ctx, const struct journal *j, const struct journal_persist *p,
                         bool *fsync_failed, struct err *err)
{
    return write_change(ctx, (struct entries){.j = j}, p, fsync_failed, err);
}

int store_persist_copy(struct store *st, const struct journal_entry *entries, const struct journal_persist *p,
                       bool *fsync_failed, struct err *err)
{
    return write_change(st, (struct entries){.copy = entries}, p, fsync_failed, err);
}

static int store_snapshot(void *ctx, const struct journal_snapshot *s, const uint8_t *blob,
                          bool *fsync_failed, struct err *err)
{
    struct store *st = ctx;
    struct change c;
    int rc = begin(st, &c, err), code;

    *fsync_failed = false;
    if (rc) {
        return rc;
    }
    if (st->history_open) {
        /* A trail that cannot be written must not stop the journal. */
        (void)history_sync(&st->history, s->index, NULL);
    }
    code = rows_run(&st->rows, SQL_BEGIN);
    if (code == SQLITE_OK) {
        code = do_snapshot(st, &c, s, blob);
    }
    return finish(st, &c, code, fsync_failed, err);
}

/*
 * The blob as a whole: SQLite finds a place in it by walking there from its beginning, so that one read for
 * each piece would take a time that grows with the square of its size. Is it still what was stored? Who got
 * something else would find out, and ask for it again for ever.
 */
static int hold_blob(struct store *st)
{
    sqlite3_blob *b = NULL;
    int code = sqlite3_blob_open(st->rows.db.h, "main", "blob", "data", (sqlite3_int64)st->snapshot, 0, &b);

    drop_blob(st);
    if (code == SQLITE_OK) {
        st->blob_len = (size_t)sqlite3_blob_bytes(b);
        st->blob = malloc(st->blob_len + 1);
        code = st->blob ? sqlite3_blob_read(b, st->blob, (int)st->blob_len, 0) : SQLITE_NOMEM;
    }
    (void)sqlite3_blob_close(b);
    if (code == SQLITE_OK && !hash_eq(hash_bytes((struct hash){0, 0}, st->blob, st->blob_len), st->digest)) {
        code = SQLITE_CORRUPT;
    }
    if (code != SQLITE_OK) {
        drop_blob(st);
    }
    return code;
}

static int store_snapshot_read(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len)
{
    struct store *st = ctx;
    int code = SQLITE_OK;

    if (!st->rows.db.h || !index || index != st->snapshot) {
        return RC_NOT_FOUND;
    }
    if (offset == 0 || !st->blob) { /* a reader begins; or another one's end took it away */
        code = hold_blob(st);
    }
    if (code != SQLITE_OK) {
        return db_fail(&st->rows.db, code, "reading", NULL);
    }
    if (offset > st->blob_len || len > st->blob_len - offset) {
        return RC_USAGE;
    }
    memcpy(out, st->blob + offset, len);
    if (offset + len == st->blob_len) {
        drop_blob(st);
    }
    return 0;
}

void store_say(struct store *st, const char *text)
{
    if (st->say && text[0]) {
        st->say(st->ctx, text);
    }
}

bool store_flush(struct store *st)
{
    flush_mark(st);
    return store_history_flush(st);
}

/* ---- the whole ---- */

struct store *store_new(const char *dir, void (*say_fn)(void *ctx, const char *text),
                        void (*pending)(void *ctx), void *ctx)
{
    struct store *st = calloc(1, sizeof *st);

    if (st) {
        (void)snprintf(st->dir, sizeof st->dir, "%s", dir);
        st->mark.fd = -1;
        st->say = say_fn;
        st->pending = pending;
        st->ctx = ctx;
    }
    return st;
}

void store_free(struct store *st)
{
    if (!st) {
        return;
    }
    close_db(st);
    if (st->history_open) {
        history_close(&st->history);
    }
    free(st);
}

void store_port(struct store *st, struct store_port *out)
{
    *out = (struct store_port){
        .ctx = st,
        .persist = store_persist,
        .load = store_load,
        .set_aside = store_set_aside,
        .snapshot = store_snapshot,
        .snapshot_read = store_snapshot_read,
        .history_add = store_history_add,
        .history_trim = store_history_trim,
        .history_read = store_history_read,
        .history_error = store_history_error,
        .availability_add = store_availability_add,
        .availability_read = store_availability_read,
    };
}
