#include "adapters/store/history_impl.h"

#include "common/rc.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HISTORY_TRIM_ROWS 500 /* in one call: each costs a few pages of a disk that may be slow */
#define HISTORY_DAY_MS    86400000

static const struct db_kind history_kind = {
    .application_id = 0x636c7568, /* "cluh" */
    .format = 1,
    .durable = false,
    .schema = "CREATE TABLE history (id INTEGER PRIMARY KEY, time_ms INTEGER NOT NULL, term INTEGER NOT NULL,"
              " idx INTEGER NOT NULL, op INTEGER NOT NULL, kind TEXT NOT NULL, node TEXT NOT NULL, vm TEXT "
              "NOT NULL,"
              " text TEXT NOT NULL, why TEXT NOT NULL, fields TEXT);"
              "CREATE UNIQUE INDEX history_entry ON history (idx, term) WHERE idx > 0;"
              "CREATE INDEX history_vm ON history (vm) WHERE vm <> '';"
              "CREATE INDEX history_node ON history (node) WHERE node <> ''",
};

int history_exec(struct history *h, const char *format, ...)
{
    g_autofree char *sql = NULL;
    va_list numbers;

    va_start(numbers, format);
    sql = g_strdup_vprintf(format, numbers);
    va_end(numbers);
    return db_exec(&h->db, sql);
}

int history_get_number(struct history *h, int64_t *out, const char *format, ...)
{
    g_autofree char *sql = NULL;
    va_list numbers;

    va_start(numbers, format);
    sql = g_strdup_vprintf(format, numbers);
    va_end(numbers);
    return db_get_number(&h->db, sql, out);
}

int history_prepare(struct history *h, sqlite3_stmt **stmt, const char *format, ...)
{
    g_autofree char *sql = NULL;
    va_list numbers;

    va_start(numbers, format);
    sql = g_strdup_vprintf(format, numbers);
    va_end(numbers);
    return sqlite3_prepare_v2(h->db.h, sql, -1, stmt, NULL);
}

void history_copy_column(sqlite3_stmt *stmt, int column, char *out, size_t size)
{
    const unsigned char *text = sqlite3_column_text(stmt, column);

    (void)g_strlcpy(out, text != NULL ? (const char *)text : "", size);
}

/* Earlier releases ignore these tables, so the format number is the same. */
static int create_side_tables(struct history *h)
{
    int code =
        db_exec(&h->db, "BEGIN; CREATE TABLE IF NOT EXISTS vm_changes (idx INTEGER, term INTEGER, vm TEXT,"
                        " node TEXT NOT NULL, fields TEXT NOT NULL, PRIMARY KEY (idx, term, vm))"
                        " WITHOUT ROWID");

    if (code == SQLITE_OK) {
        code = gaps_create_tables(h);
    }
    if (code == SQLITE_OK) {
        code = period_create_table(h);
    }
    if (code == SQLITE_OK) {
        code = availability_open(&h->availability, &h->db);
    }
    return code == SQLITE_OK ? db_exec(&h->db, "COMMIT") : code;
}

/* LEGACY: files of 1.0.0 and earlier lack the column, but have the same format number. */
static int add_fields_column(struct history *h)
{
    int64_t exists = 0;
    int code = db_get_number(
        &h->db, "SELECT count(*) FROM pragma_table_info('history') WHERE name = 'fields'", &exists);

    if (code != SQLITE_OK || exists) {
        return code;
    }
    return db_exec(&h->db, "ALTER TABLE history ADD COLUMN fields TEXT");
}

static int open_file(struct history *h, struct err *err)
{
    char path[PATH_MAX];
    int rc, code;

    (void)snprintf(path, sizeof path, "%.4000s/" HISTORY_DB, h->dir);
    rc = db_open(&h->db, &history_kind, path, err);
    if (rc) {
        return rc;
    }
    code = add_fields_column(h);
    if (code == SQLITE_OK) {
        code = history_list(h);
    }
    if (code == SQLITE_OK) {
        code = create_side_tables(h);
    }
    if (code != SQLITE_OK) {
        rc = db_fail(&h->db, code, "opening", err);
        availability_close(&h->availability);
        db_close(&h->db);
    }
    return rc;
}

static void close_file(struct history *h)
{
    (void)sqlite3_finalize(h->insert);
    (void)sqlite3_finalize(h->insert_vm_change);
    h->insert = h->insert_vm_change = NULL;
    availability_close(&h->availability);
    db_close(&h->db);
}

int history_renew(struct history *h, char note[PATH_MAX], struct err *err)
{
    static const char *const files[] = {HISTORY_DB, HISTORY_DB "-wal"};
    struct err why = *err;
    char where[PATH_MAX];
    int rc;

    note[0] = '\0';
    close_file(h);
    rc = db_set_aside(h->dir, files, 2, why.msg, where, err);
    if (rc == 0) {
        (void)snprintf(note, PATH_MAX, "moved the unusable audit trail to '%.3000s': %s", where, why.msg);
        rc = open_file(h, err);
    }
    return rc;
}

int history_open(struct history *h, const char *dir, char note[PATH_MAX], struct err *err)
{
    int rc;

    *h = (struct history){0};
    note[0] = '\0';
    (void)snprintf(h->dir, sizeof h->dir, "%s", dir);
    h->pending = calloc(HISTORY_PENDING_MAX + 1, sizeof *h->pending); /* and one for a gap */
    if (!h->pending) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    rc = open_file(h, err);
    if (rc == RC_CORRUPT) { /* a newer one is refused: it is whole (A13) */
        rc = history_renew(h, note, err);
    }
    if (rc) {
        history_close(h);
    }
    return rc;
}

void history_close(struct history *h)
{
    if (h->db.h) {
        (void)history_flush(h, NULL);
    }
    close_file(h);
    free(h->pending);
    h->pending = NULL;
}

static int insert_event(struct history *h, const struct history_row *row)
{
    int code = db_prepare(&h->db, &h->insert,
                          "INSERT OR IGNORE INTO history (time_ms, term, idx, op, kind, node, vm, text, why,"
                          " fields) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, nullif(?10, ''))");

    if (code != SQLITE_OK) {
        return code;
    }
    (void)sqlite3_bind_int64(h->insert, 1, row->time_ms);
    (void)sqlite3_bind_int64(h->insert, 2, (int64_t)row->term);
    (void)sqlite3_bind_int64(h->insert, 3, (int64_t)row->index);
    (void)sqlite3_bind_int64(h->insert, 4, (int64_t)row->op);
    (void)sqlite3_bind_text(h->insert, 5, row->kind, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert, 6, row->node, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert, 7, row->vm, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert, 8, row->text, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert, 9, row->why, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert, 10, row->fields, -1, SQLITE_STATIC);
    return db_run(h->insert);
}

static int insert_vm_change(struct history *h, const struct history_row *row)
{
    int code = db_prepare(&h->db, &h->insert_vm_change,
                          "INSERT OR IGNORE INTO vm_changes VALUES (?1, ?2, ?3, ?4, ?5)");

    if (code != SQLITE_OK) {
        return code;
    }
    (void)sqlite3_bind_int64(h->insert_vm_change, 1, (int64_t)row->index);
    (void)sqlite3_bind_int64(h->insert_vm_change, 2, (int64_t)row->term);
    (void)sqlite3_bind_text(h->insert_vm_change, 3, row->vm, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert_vm_change, 4, row->node, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(h->insert_vm_change, 5, row->fields, -1, SQLITE_STATIC);
    return db_run(h->insert_vm_change);
}

static int insert(struct history *h, const struct history_row *row)
{
    if (row->gap.last != 0) {
        return gaps_insert(h, row);
    }
    if ((int64_t)row->index <= h->pruned) {
        return SQLITE_OK;
    }
    return strcmp(row->kind, HISTORY_KIND_VM_CHANGE) == 0 ? insert_vm_change(h, row) : insert_event(h, row);
}

static int insert_all(struct history *h)
{
    int code = db_exec(&h->db, "BEGIN IMMEDIATE");
    unsigned rows = h->pendings;

    if (h->gap.range.last != 0) { /* it came after them */
        history_describe_gap(&h->gap, h->error, &h->pending[rows++]);
    }
    for (unsigned i = 0; i < rows && code == SQLITE_OK; i++) {
        code = insert(h, &h->pending[i]);
    }
    if (code == SQLITE_OK) {
        code = db_exec(&h->db, "COMMIT");
    }
    if (code != SQLITE_OK) {
        (void)db_exec(&h->db, "ROLLBACK");
    }
    return code;
}

int history_flush(struct history *h, struct err *err)
{
    int code;

    if (h->pendings == 0 && h->gap.range.last == 0) {
        return 0;
    }
    code = insert_all(h);
    if (code != SQLITE_OK) {
        struct err why = ERR_INIT;
        int rc = db_fail(&h->db, code, "writing the audit trail", &why);

        (void)snprintf(h->error, sizeof h->error, "%.*s", (int)sizeof h->error - 1, why.msg);
        if (err) {
            *err = why;
        }
        return rc;
    }
    h->pendings = 0;
    h->gap.range.last = 0;
    h->error[0] = '\0';
    return 0;
}

int history_sync(struct history *h, uint64_t index, struct err *err)
{
    int rc = history_flush(h, err), code;

    if (rc) {
        return rc;
    }
    code = gaps_mark_complete(h, index);
    if (code == SQLITE_OK) {
        code = sqlite3_wal_checkpoint_v2(h->db.h, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
    }
    return code == SQLITE_OK ? 0 : db_fail(&h->db, code, "writing the audit trail", err);
}

int history_add(struct history *h, const struct history_row *row, struct err *err)
{
    int rc = 0;

    if (h->pendings == HISTORY_PENDING_MAX || h->gap.range.last != 0) {
        rc = history_flush(h, err);
        if (rc) {
            history_extend_gap(&h->gap, row);
            return rc;
        }
    }
    h->pending[h->pendings++] = *row;
    return rc;
}

int history_belongs(struct history *h, struct journal_uuid cluster, char note[PATH_MAX], struct err *err)
{
    int64_t lo = 0, hi = 0;
    char sql[160];
    int code, rc = 0;

    note[0] = '\0';
    if (memcmp(&h->cluster, &cluster, sizeof cluster) == 0) {
        return 0;
    }
    h->cluster = cluster;
    code = db_exec(&h->db, "CREATE TABLE IF NOT EXISTS cluster (lo INTEGER NOT NULL, hi INTEGER NOT NULL)");
    code = code == SQLITE_OK ? db_get_number(&h->db, "SELECT max(lo) FROM cluster", &lo) : code;
    code = code == SQLITE_OK ? db_get_number(&h->db, "SELECT max(hi) FROM cluster", &hi) : code;
    if (code == SQLITE_OK && (lo | hi) != 0) {
        if ((uint64_t)lo == cluster.lo && (uint64_t)hi == cluster.hi) {
            return 0;
        }
        (void)history_flush(h, NULL);
        (void)err_set(err, RC_OK, "the audit trail is from a cluster that this node previously belonged to");
        rc = history_renew(h, note, err);
        return rc ? rc : history_belongs(h, cluster, (char[PATH_MAX]){0}, err);
    }
    (void)snprintf(sql, sizeof sql, "INSERT INTO cluster VALUES (%lld, %lld)", (long long)cluster.lo,
                   (long long)cluster.hi);
    code = code == SQLITE_OK ? db_exec(&h->db, sql) : code;
    return code == SQLITE_OK ? 0 : db_fail(&h->db, code, "writing the audit trail", err);
}

#define OLDEST_ROWS                                                                                          \
    "(SELECT id, " ROW_TIME " AS ms FROM history ORDER BY id LIMIT " G_STRINGIFY(HISTORY_TRIM_ROWS) ")"

/* Finds the last of the oldest rows that has expired, or position 0. A row that follows an unexpired one is
 * younger, whatever its time. */
static int find_last_expired_row(struct history *h, uint32_t max_days, int64_t now_ms, int64_t *position)
{
    int64_t newest_ms = 0, expiry_ms;
    int code = db_get_number(&h->db, "SELECT time_ms FROM history ORDER BY id DESC LIMIT 1", &newest_ms);

    if (code != SQLITE_OK) {
        return code;
    }
    /* This host's clock may be wrong, until NTP has set it. */
    expiry_ms = MIN(now_ms, newest_ms + HISTORY_DAY_MS) - (int64_t)max_days * HISTORY_DAY_MS;
    return history_get_number(h, position,
                              "WITH oldest AS " OLDEST_ROWS " SELECT max(id) FROM oldest WHERE ms < %" PRId64
                              " AND id < (SELECT ifnull(min(id), %" PRId64 ") FROM oldest"
                              " WHERE ms BETWEEN %" PRId64 " AND %" PRId64 ")",
                              expiry_ms, INT64_MAX, expiry_ms, MAX(now_ms, newest_ms));
}

static int find_last_excess_row(struct history *h, uint32_t max_mib, int64_t *position)
{
    int64_t bytes = 0, other_bytes = 0;
    int code = db_get_used_bytes(&h->db, &bytes);

    if (code == SQLITE_OK) {
        code = availability_get_bytes(&h->availability, &other_bytes);
    }
    if (code != SQLITE_OK || bytes - other_bytes <= (int64_t)max_mib << 20) {
        return code;
    }
    return db_get_number(&h->db, "SELECT max(id) FROM " OLDEST_ROWS, position);
}

static int delete_rows_up_to(struct history *h, int64_t position, int *deleted)
{
    int code = db_exec(&h->db, "BEGIN IMMEDIATE");

    if (code == SQLITE_OK) {
        code = gaps_mark_pruned(h, position);
    }
    if (code == SQLITE_OK) {
        code = history_exec(h,
                            "DELETE FROM vm_changes WHERE (idx, term) IN"
                            " (SELECT idx, term FROM history WHERE id <= %" PRId64 ");"
                            "DELETE FROM history WHERE id <= %" PRId64,
                            position, position);
        *deleted = sqlite3_changes(h->db.h);
    }
    if (code == SQLITE_OK) {
        code = period_forget_deleted_rows(h);
    }
    if (code == SQLITE_OK) {
        code = db_exec(&h->db, "COMMIT");
    }
    if (code != SQLITE_OK) {
        (void)db_exec(&h->db, "ROLLBACK");
    }
    return code;
}

int history_trim(struct history *h, uint32_t max_days, uint32_t max_mib, int64_t now_ms, bool *more,
                 struct err *err)
{
    int64_t position = 0;
    int deleted = 0, code = find_last_expired_row(h, max_days, now_ms, &position);

    if (code == SQLITE_OK && position == 0) {
        code = find_last_excess_row(h, max_mib, &position);
    }
    if (code == SQLITE_OK && position != 0) {
        code = delete_rows_up_to(h, position, &deleted);
    }
    *more = code == SQLITE_OK && (deleted == HISTORY_TRIM_ROWS || period_summarize_rows(h));
    if (code == SQLITE_OK && !*more) {
        code = availability_trim(&h->availability, more);
        *more = *more && code == SQLITE_OK;
    }
    return code == SQLITE_OK ? 0 : db_fail(&h->db, code, "trimming the audit trail", err);
}
