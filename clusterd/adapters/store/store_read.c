#include "adapters/store/store_impl.h"

#include "common/rc.h"

#include <stdlib.h>
#include <string.h>

#define STORE_ENTRIES_MAX 1000000 /* in one load; the journal snapshots long before */

static int load_meta(struct store *st, struct journal_load *out, int *found, struct err *err)
{
    struct rd r;
    int rc = rows_record_get(&st->rows, "meta", &r, err);

    st->meta = (struct rows_meta){0};
    if (rc == RC_NOT_FOUND) {
        return 0; /* new */
    }
    *found += rc == 0;
    if (rc == 0 && !rows_meta_decode(&st->meta, &r)) {
        rc = err_set(err, RC_CORRUPT, "'%s' is corrupt: cannot decode record 'meta'", st->rows.db.path);
    }
    rows_record_done(&st->rows);
    out->incarnation = st->meta.incarnation;
    out->cluster = st->meta.cluster;
    out->promise = st->meta.promise;
    out->commit = st->meta.commit;
    out->prev.index = st->meta.prev_index;
    out->prev.term = st->meta.prev_term;
    out->prev.chain = st->meta.prev_chain;
    return rc;
}

static int load_blob(struct store *st, struct journal_load *out, struct err *err)
{
    int code;
    sqlite3_stmt *s = rows_get(&st->rows, SQL_BLOB_GET, &code);
    const void *data = NULL;
    size_t len = 0;
    bool found = false;

    if (s) {
        (void)sqlite3_bind_int64(s, 1, (int64_t)out->snapshot.index);
        code = sqlite3_step(s);
        found = code == SQLITE_ROW;
    }
    if (found) {
        code = rows_column_bytes(s, 0, &data, &len);
    }
    if (code != SQLITE_OK && code != SQLITE_DONE) {
        return db_fail(&st->rows.db, code, "reading", err);
    }
    if (!found || len != out->snapshot.size ||
        !hash_eq(hash_bytes((struct hash){0, 0}, data, out->snapshot.size), out->snapshot.digest)) {
        return err_set(err, RC_CORRUPT,
                       "'%s' is corrupt: the snapshot of the cluster state (at change %llu) is missing or "
                       "fails its checksum",
                       st->rows.db.path, (unsigned long long)out->snapshot.index);
    }
    out->blob = malloc(out->snapshot.size + 1);
    if (!out->blob) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (data) {
        memcpy(out->blob, data, out->snapshot.size);
    }
    (void)sqlite3_reset(s); /* SQLite's copy goes now */
    st->snapshot = out->snapshot.index;
    st->digest = out->snapshot.digest;
    return 0;
}

static int load_snapshot(struct store *st, struct journal_load *out, int *found, struct err *err)
{
    struct rd r;
    int rc = rows_record_get(&st->rows, "snapshot", &r, err);

    st->snapshot = 0;
    if (rc == RC_NOT_FOUND) {
        return 0;
    }
    *found += rc == 0;
    if (rc == 0 && !rows_snapshot_decode(&out->snapshot, &r)) {
        rc = err_set(err, RC_CORRUPT, "'%s' is corrupt: cannot decode record 'snapshot'", st->rows.db.path);
    }
    rows_record_done(&st->rows);
    return rc || !out->snapshot.index ? rc : load_blob(st, out, err);
}

/* Records have checksums, but a damaged name makes one look as if it had never been there. */
static int check_records(struct store *st, int found, struct err *err)
{
    int code, n = 0;
    sqlite3_stmt *s = rows_get(&st->rows, SQL_RECORD_COUNT, &code);

    if (s) {
        code = sqlite3_step(s);
        n = code == SQLITE_ROW ? sqlite3_column_int(s, 0) : 0;
        (void)sqlite3_reset(s);
    }
    if (code != SQLITE_ROW) {
        return db_fail(&st->rows.db, code, "reading", err);
    }
    return n == found ? 0
                      : err_set(err, RC_CORRUPT,
                                "'%s' is corrupt: it has %d records, but only %d of them can be read",
                                st->rows.db.path, n, found);
}

static int append_entry(struct store *st, sqlite3_stmt *s, struct journal_load *out, size_t *cap,
                        struct err *err)
{
    int rc;

    if (out->n_entries == *cap) {
        size_t more = *cap ? *cap * 2 : 256;
        struct journal_entry *grown = reallocarray(out->entries, more, sizeof *grown);

        if (!grown) {
            return err_set(err, RC_NO_MEMORY, "out of memory");
        }
        out->entries = grown;
        *cap = more;
    }
    rc = rows_entry_get(&st->rows, s, &out->entries[out->n_entries], err);
    if (rc) {
        return rc;
    }
    if (out->entries[out->n_entries].index != st->last + 1 || out->n_entries >= STORE_ENTRIES_MAX) {
        rc = err_set(
            err, RC_CORRUPT,
            "'%s' is corrupt: in the log of cluster state changes, entry %llu directly follows entry %llu",
            st->rows.db.path, (unsigned long long)out->entries[out->n_entries].index,
            (unsigned long long)st->last);
    }
    st->last = out->entries[out->n_entries++].index;
    return rc;
}

static int load_entries(struct store *st, struct journal_load *out, struct err *err)
{
    size_t cap = 0;
    int rc = 0, code;
    sqlite3_stmt *s = rows_get(&st->rows, SQL_ENTRY_ALL, &code);

    st->last = st->meta.prev_index;
    if (!s) {
        return db_fail(&st->rows.db, code, "reading", err);
    }
    while (rc == 0 && (code = sqlite3_step(s)) == SQLITE_ROW) {
        rc = append_entry(st, s, out, &cap, err);
    }
    if (rc == 0 && code != SQLITE_DONE) {
        rc = db_fail(&st->rows.db, code, "reading", err);
    }
    (void)sqlite3_reset(s);
    return rc;
}

int store_read(struct store *st, struct journal_load *out, struct err *err)
{
    int found = 0, rc = load_meta(st, out, &found, err);

    if (rc == 0) {
        rc = load_snapshot(st, out, &found, err);
    }
    if (rc == 0) {
        rc = check_records(st, found, err);
    }
    return rc != 0 ? rc : load_entries(st, out, err);
}
