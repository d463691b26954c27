/* history_read.c - queries the audit trail. */
#include "adapters/store/history.h"

#include "common/rc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Allowance for timestamps that are out of order: rows are in journal order, but timed by different nodes'
 * clocks. */
#define HISTORY_SKEW_MS 3600000

/*
 * An SQL condition that matches the few rows about a recovery from a failure (read by
 * cli/recoveries/recoveries.c). Two in-memory tables index these rows. Table `told` has their IDs: new
 * rows are added as they are inserted, and older rows in batches on demand. Table `listed` has one row ID,
 * above which `told` is complete. Column `failure` marks the rows with which a recovery can begin.
 */
/* clang-format off */
#define IS_RECOVERY_ROW(row) \
    "(" row "kind IN ('node-lost', 'node-fence', 'node-up', 'node-confirmed-down', 'vm-ended', 'vm-stop'," \
    " 'vm-remove', 'vm-guest', 'missing') OR (" row "kind IN ('op-begin', 'op-end', 'job', 'job-result') AND" \
    " ifnull(instr(" row "fields, char(10) || 'action='), " OLD_ROW_HAS_ACTION(row) ")) OR " DECLARES_NODES_OFF(row) ")"

#define DECLARES_NODES_OFF(row) "ifnull(instr(" row "fields, char(10) || 'off_by='), 0) > 0"

#define OLD_ROW_HAS_ACTION(row) \
    "substr(" row "text, 1, 6) IN ('start ', 'fence ') OR substr(" row "text, 1, 8) = 'restore ' OR" \
    " instr(" row "text, ' done: the VM is running') > 0 OR instr(" row "text, ' done: it runs') > 0"
/* clang-format on */

#define IS_FAILURE_ROW(row)                                                                                  \
    "(" row "kind IN ('node-lost', 'node-fence', 'vm-ended', 'op-begin') OR " DECLARES_NODES_OFF(row) ")"

/* Older rows cannot explain a failure. This exceeds LATE_MS in cli/recoveries/recoveries.c. */
#define BEFORE_FAILURE_MS (2 * HISTORY_SKEW_MS)

int history_list(struct history *h)
{
    /* clang-format off */
    static const char sql[] =
        "PRAGMA temp_store = MEMORY;"
        "CREATE TEMP TABLE told (id INTEGER PRIMARY KEY, failure INTEGER);"
        "CREATE INDEX temp.failures ON told (id) WHERE failure;"
        "CREATE TEMP TABLE listed AS SELECT ifnull(max(id), 0) AS id FROM main.history;"
        "CREATE TEMP TRIGGER tell AFTER INSERT ON main.history WHEN " IS_RECOVERY_ROW("new.")
        " BEGIN INSERT OR REPLACE INTO told VALUES (new.id, " IS_FAILURE_ROW("new.") "); END;"
        "CREATE TEMP TRIGGER forget AFTER DELETE ON main.history"
        " BEGIN DELETE FROM told WHERE id = old.id; END;";
    /* clang-format on */

    return db_exec(&h->db, sql);
}

/* Adds to the in-memory index the next batch of older rows that describe a recovery, from row ID
 * `highest_unindexed_id` downwards. One batch takes a few milliseconds. */
static int index_older_recovery_rows(struct history *h, int64_t highest_unindexed_id)
{
    char sql[1536];

    (void)snprintf(
        sql, sizeof sql,
        "INSERT OR REPLACE INTO told SELECT id, " IS_FAILURE_ROW(
            "") " FROM history"
                " WHERE id > %lld AND id <= %lld AND " IS_RECOVERY_ROW("") "; UPDATE listed SET id = %lld",
        (long long)highest_unindexed_id - HISTORY_LOOKS_MAX, (long long)highest_unindexed_id,
        (long long)highest_unindexed_id - HISTORY_LOOKS_MAX);
    return db_exec(&h->db, sql);
}

static void copy_column_text(sqlite3_stmt *stmt, int column, char *out, size_t size)
{
    const unsigned char *text = sqlite3_column_text(stmt, column);

    (void)snprintf(out, size, "%s", text ? (const char *)text : "");
}

static void read_row(sqlite3_stmt *stmt, struct history_row *row)
{
    *row = (struct history_row){0};
    row->time_ms = sqlite3_column_int64(stmt, 0);
    row->term = (uint64_t)sqlite3_column_int64(stmt, 1);
    row->index = (uint64_t)sqlite3_column_int64(stmt, 2);
    row->op = (uint64_t)sqlite3_column_int64(stmt, 3);
    copy_column_text(stmt, 4, row->kind, sizeof row->kind);
    copy_column_text(stmt, 5, row->node, sizeof row->node);
    copy_column_text(stmt, 6, row->vm, sizeof row->vm);
    copy_column_text(stmt, 7, row->text, sizeof row->text);
    copy_column_text(stmt, 8, row->why, sizeof row->why);
    copy_column_text(stmt, 9, row->fields, sizeof row->fields);
}

/* Prepares a query that returns the newest rows first, or with `after_index` the rows after that entry,
 * oldest first. Only the requested conditions are added, so that SQLite can use an index and never scans
 * rows that it does not return. */
static int prepare_history_query(struct history *h, const struct history_filter *f, sqlite3_stmt **stmt)
{
    char sql[512];
    int code;

    (void)snprintf(
        sql, sizeof sql,
        "SELECT time_ms, term, idx, op, kind, node, vm, text, why, fields FROM history %s%s%s%s ORDER BY %s",
        f->after_index ? "INDEXED BY history_entry WHERE idx > 0 AND idx > ?1" : "WHERE id > 0",
        f->before_index
            ? " AND id <= (SELECT id FROM history WHERE idx > 0 AND idx < ?2 ORDER BY idx DESC LIMIT 1)"
            : "",
        f->vm ? " AND vm = ?3 AND vm <> ''" : "", f->node ? " AND node = ?4 AND node <> ''" : "",
        f->after_index ? "idx" : "id DESC");
    code = sqlite3_prepare_v2(h->db.h, sql, -1, stmt, NULL);
    if (code == SQLITE_OK) {
        (void)sqlite3_bind_int64(*stmt, 1, (int64_t)f->after_index);
        (void)sqlite3_bind_int64(*stmt, 2, (int64_t)f->before_index);
        (void)sqlite3_bind_text(*stmt, 3, f->vm, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(*stmt, 4, f->node, -1, SQLITE_STATIC);
    }
    return code;
}

/* Prepares a query for the rows that describe a recovery, newest first. It covers only the rows that are in
 * the in-memory index so far, and sets *above_row_id so that these are the rows with a higher ID. */
static int prepare_recovery_rows_query(struct history *h, const struct history_filter *f, sqlite3_stmt **stmt,
                                       int64_t *above_row_id)
{
    char sql[512] = "SELECT max(id) FROM history";
    int64_t newest = 0, listed = 0;
    int code;

    if (f->before_index) {
        (void)snprintf(sql, sizeof sql,
                       "SELECT id FROM history WHERE idx > 0 AND idx < %lld ORDER BY idx DESC LIMIT 1",
                       (long long)f->before_index);
    }
    code = db_get_number(&h->db, sql, &newest);
    code = code == SQLITE_OK ? db_get_number(&h->db, "SELECT id FROM listed", &listed) : code;
    if (code == SQLITE_OK && newest <= listed) {
        code = index_older_recovery_rows(h, listed);
        listed -= HISTORY_LOOKS_MAX;
    }
    if (code != SQLITE_OK) {
        return code;
    }
    *above_row_id = listed < newest ? listed : newest;
    (void)snprintf(sql, sizeof sql,
                   "SELECT time_ms, term, idx, op, kind, node, vm, text, why, fields"
                   " FROM told CROSS JOIN history USING (id)"
                   " WHERE told.id > %lld AND told.id <= %lld ORDER BY told.id DESC",
                   (long long)*above_row_id, (long long)newest);
    return sqlite3_prepare_v2(h->db.h, sql, -1, stmt, NULL);
}

/* Computes where the next, older page starts: sets *before_index to the filter value that selects the rows
 * with IDs up to `newest_row_id`, or to 0 if there are no such rows. */
static int find_start_of_older_page(struct history *h, int64_t newest_row_id, uint64_t *before_index)
{
    char sql[256];
    int64_t idx = 0;
    int code;

    (void)snprintf(
        sql, sizeof sql,
        "SELECT idx FROM history WHERE id > %lld AND EXISTS (SELECT * FROM history WHERE id <= %lld)"
        " ORDER BY id LIMIT 1",
        (long long)newest_row_id, (long long)newest_row_id);
    code = db_get_number(&h->db, sql, &idx);
    *before_index = (uint64_t)idx;
    return code;
}

/* Ends the search for recoveries, by setting *before_index to 0, if no older row can be part of one. That is
 * known once the in-memory index is complete. */
static int stop_paging_before_first_failure(struct history *h, uint64_t *before_index)
{
    char sql[512];
    int64_t useless = 0;
    int code;

    (void)snprintf(sql, sizeof sql,
                   "SELECT (SELECT id FROM listed) < (SELECT min(id) FROM history) AND NOT EXISTS ("
                   "SELECT * FROM history AS page, history AS failure WHERE page.idx > 0 AND page.idx = %lld"
                   " AND failure.id = (SELECT min(id) FROM told WHERE failure)"
                   " AND (failure.id < page.id OR failure.time_ms < page.time_ms + %d))",
                   (long long)*before_index, BEFORE_FAILURE_MS);
    code = db_get_number(&h->db, sql, &useless);
    *before_index = useless ? 0 : *before_index;
    return code;
}

struct page {
    struct history_row *row;
    size_t n, cap;
    unsigned looks;
    uint64_t last; /* journal index of the last row examined */
    bool more;     /* more rows might follow */
};

static bool row_contains_text(sqlite3_stmt *stmt, const char *text)
{
    for (int column = 4; column <= 8; column++) { /* the text columns: kind, node, vm, text, why */
        const unsigned char *value = sqlite3_column_text(stmt, column);

        if (value && strcasestr((const char *)value, text)) {
            return true;
        }
    }
    return false;
}

/* Examines the next row, and adds it to the page if it matches. Returns SQLITE_DONE at the end of the
 * page. */
static int add_next_row_to_page_if_matching(sqlite3_stmt *stmt, const struct history_filter *f,
                                            struct page *p)
{
    int code;

    p->more = p->n == f->limit || p->looks == HISTORY_LOOKS_MAX;
    code = p->more ? SQLITE_DONE : sqlite3_step(stmt);
    if (code != SQLITE_ROW) {
        return code;
    }
    p->last = (uint64_t)sqlite3_column_int64(stmt, 2);
    if (sqlite3_column_int64(stmt, 0) < f->since_ms) {
        return f->after_index || sqlite3_column_int64(stmt, 0) >= f->since_ms - HISTORY_SKEW_MS ? SQLITE_OK
                                                                                                : SQLITE_DONE;
    }
    if (f->search && !row_contains_text(stmt, f->search)) {
        p->looks++;
        return SQLITE_OK;
    }
    if (p->n == p->cap) {
        size_t cap = p->cap ? 2 * p->cap : 64;
        struct history_row *row = reallocarray(p->row, cap, sizeof *row);

        if (!row) {
            return SQLITE_NOMEM;
        }
        p->row = row;
        p->cap = cap;
    }
    read_row(stmt, &p->row[p->n++]);
    return SQLITE_OK;
}

int history_read(struct history *h, const struct history_filter *f,
                 void (*cb)(void *ctx, const struct history_row *row), void *ctx, struct err *err)
{
    sqlite3_stmt *stmt = NULL;
    struct page p = {0};
    int64_t from = 0;
    int rc = history_flush(h, err), code;

    if (rc == RC_CORRUPT) { /* after other errors, such as a full disk, stored rows are still readable */
        return rc;
    }
    code =
        f->recoveries ? prepare_recovery_rows_query(h, f, &stmt, &from) : prepare_history_query(h, f, &stmt);
    while (code == SQLITE_OK) {
        code = add_next_row_to_page_if_matching(stmt, f, &p);
    }
    (void)sqlite3_finalize(stmt);
    for (size_t i = 0; i < p.n && code == SQLITE_DONE; i++) {
        cb(ctx, &p.row[f->after_index ? i : p.n - 1 - i]);
    }
    free(p.row);
    if (f->more) {
        *f->more = p.more ? p.last : 0;
    }
    if (f->more && f->recoveries && !p.more && code == SQLITE_DONE) {
        int look = find_start_of_older_page(h, from, f->more);

        code = look == SQLITE_OK ? code : look;
    }
    if (f->more && *f->more != 0 && f->recoveries && code == SQLITE_DONE) {
        int look = stop_paging_before_first_failure(h, f->more);

        code = look == SQLITE_OK ? code : look;
    }
    return code == SQLITE_DONE ? 0 : db_fail(&h->db, code, "reading the audit trail", err);
}
