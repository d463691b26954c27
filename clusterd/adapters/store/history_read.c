/* history_read.c - queries the audit trail. */
#include "adapters/store/history_impl.h"

#include "common/rc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * An SQL condition that matches the few rows about a recovery from a failure (read by
 * cli/recoveries/recoveries.c). Two in-memory tables index these rows. Table `told` has their IDs: new
 * rows are added as they are inserted, and older rows in batches on demand. Table `listed` has one row ID,
 * above which `told` is complete. Column `failure` marks the rows with which a recovery can begin.
 */
/* clang-format off */
#define IS_RECOVERY_ROW(row) \
    "(" row "kind IN ('node-lost', 'node-fence', 'node-up', 'node-confirmed-down', 'vm-ended', 'vm-stop'," \
    " 'vm-remove', 'vm-guest', 'missing', 'shutdown-step') OR (" row "kind IN ('op-begin', 'op-end', 'job', 'job-result') AND" \
    " ifnull(instr(" row "fields, char(10) || 'action='), " OLD_ROW_HAS_ACTION(row) ")) OR " \
    HAS_FIELD(row, "off_by") " OR " HAS_FIELD(row, "vm_changes") ")"

#define IS_FAILURE_ROW(row) \
    "(" row "kind IN ('node-lost', 'node-fence', 'vm-ended', 'op-begin', 'missing') OR " \
    HAS_FIELD(row, "off_by") " OR " HAS_FIELD(row, "vms_down") ")"

#define HAS_FIELD(row, key) "ifnull(instr(" row "fields, char(10) || '" key "='), 0) > 0"

#define OLD_ROW_HAS_ACTION(row) \
    "substr(" row "text, 1, 6) IN ('start ', 'fence ') OR substr(" row "text, 1, 8) = 'restore ' OR" \
    " instr(" row "text, ' done: the VM is running') > 0 OR instr(" row "text, ' done: it runs') > 0"
/* clang-format on */

/* Older rows cannot explain a failure. This exceeds LATE_MS in cli/recoveries/impl.h, and clocks' errors. */
#define BEFORE_FAILURE_MS 7200000

#define SELECT_ROWS "SELECT id, " ROW_TIME ", term, idx, op, kind, node, vm, text, why, fields FROM "

enum column {
    COL_ID,
    COL_TIME,
    COL_TERM,
    COL_INDEX,
    COL_OP,
    COL_KIND,
    COL_NODE,
    COL_VM,
    COL_TEXT,
    COL_WHY,
    COL_FIELDS
};

/* One read. It searches the positions from `begin` to before `end`, unless the page is full earlier. */
struct search {
    const struct history_filter *filter;
    struct period period;
    int64_t begin, end;
    GArray *rows;     /* of struct placed_row, in the order of the search */
    unsigned size;    /* the rows and their VM changes */
    unsigned looks;   /* at rows that do not match */
    int64_t examined; /* the position of the last row */
};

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

/* ---- searching ---- */

static void read_row(sqlite3_stmt *stmt, struct history_row *row)
{
    *row = (struct history_row){.time_ms = sqlite3_column_int64(stmt, COL_TIME),
                                .term = (uint64_t)sqlite3_column_int64(stmt, COL_TERM),
                                .index = (uint64_t)sqlite3_column_int64(stmt, COL_INDEX),
                                .op = (uint64_t)sqlite3_column_int64(stmt, COL_OP)};
    history_copy_column(stmt, COL_KIND, row->kind, sizeof row->kind);
    history_copy_column(stmt, COL_NODE, row->node, sizeof row->node);
    history_copy_column(stmt, COL_VM, row->vm, sizeof row->vm);
    history_copy_column(stmt, COL_TEXT, row->text, sizeof row->text);
    history_copy_column(stmt, COL_WHY, row->why, sizeof row->why);
    history_copy_column(stmt, COL_FIELDS, row->fields, sizeof row->fields);
}

static bool row_contains_text(sqlite3_stmt *stmt, const char *text)
{
    for (int column = COL_KIND; column <= COL_WHY; column++) {
        const unsigned char *value = sqlite3_column_text(stmt, column);

        if (value && strcasestr((const char *)value, text)) {
            return true;
        }
    }
    return false;
}

static bool row_matches(const struct search *s, sqlite3_stmt *stmt)
{
    if (s->examined < s->period.first && sqlite3_column_int64(stmt, COL_TIME) < s->period.since_ms) {
        return false;
    }
    return s->filter->search == NULL || row_contains_text(stmt, s->filter->search);
}

static unsigned count_vm_changes(const struct search *s, const struct history_row *row)
{
    static const char key[] = "\nvm_changes=";
    const char *field = s->filter->recoveries ? strstr(row->fields, key) : NULL;

    return field != NULL ? (unsigned)strtoul(field + strlen(key), NULL, 10) : 0;
}

static bool page_is_full(const struct search *s)
{
    return s->size >= s->filter->limit || s->looks == HISTORY_LOOKS_MAX;
}

/* Only the requested conditions are added, so that SQLite can use an index. */
static int fill_page(struct history *h, struct search *s)
{
    const struct history_filter *f = s->filter;
    sqlite3_stmt *stmt = NULL;
    int code = history_prepare(
        h, &stmt, SELECT_ROWS "%s WHERE id >= %" PRId64 " AND id < %" PRId64 "%s%s ORDER BY id %s",
        f->recoveries ? "told CROSS JOIN history USING (id)" : "history", s->begin, s->end,
        f->vm ? " AND vm = ?1 AND vm <> ''" : "", f->node ? " AND node = ?2 AND node <> ''" : "",
        f->from_position ? "ASC" : "DESC");

    if (code == SQLITE_OK) {
        (void)sqlite3_bind_text(stmt, 1, f->vm, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(stmt, 2, f->node, -1, SQLITE_STATIC);
    }
    while (code == SQLITE_OK && !page_is_full(s) && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        struct placed_row found;

        code = SQLITE_OK;
        s->examined = found.position = sqlite3_column_int64(stmt, COL_ID);
        if (!row_matches(s, stmt)) {
            s->looks++;
            continue;
        }
        read_row(stmt, &found.row);
        g_array_append_val(s->rows, found);
        s->size += 1 + count_vm_changes(s, &found.row);
    }
    (void)sqlite3_finalize(stmt);
    return code == SQLITE_DONE ? SQLITE_OK : code;
}

/* Limits the search to the rows that the in-memory index has. If the index ends before the search begins, it
 * first gets the next batch of older rows, which takes a few milliseconds. */
static int limit_to_indexed_rows(struct history *h, struct search *s)
{
    int64_t listed = 0;
    int code = history_get_number(h, &listed, "SELECT id FROM listed");

    if (code == SQLITE_OK && s->end <= listed + 1) {
        code = history_exec(h,
                            "INSERT OR REPLACE INTO told SELECT id, %s FROM history WHERE id > %" PRId64
                            " AND id <= %" PRId64 " AND %s; UPDATE listed SET id = id - %d",
                            IS_FAILURE_ROW(""), listed - HISTORY_LOOKS_MAX, listed, IS_RECOVERY_ROW(""),
                            HISTORY_LOOKS_MAX);
        listed -= HISTORY_LOOKS_MAX;
    }
    s->begin = MAX(s->begin, MIN(listed + 1, s->end));
    return code;
}

/* Sets s->begin to 0 if no older row can be part of a recovery. That is known once the in-memory index is
 * complete. */
static int stop_before_first_failure(struct history *h, struct search *s)
{
    int64_t useless = 0;
    int code =
        history_get_number(h, &useless,
                           "SELECT (SELECT id FROM listed) < (SELECT min(id) FROM history) AND NOT EXISTS ("
                           "SELECT * FROM history AS page, history AS failure WHERE page.id = %" PRId64
                           " AND failure.id = (SELECT min(id) FROM told WHERE failure)"
                           " AND (failure.id < page.id OR failure.time_ms < page.time_ms + %d))",
                           s->begin, BEFORE_FAILURE_MS);

    s->begin = useless ? 0 : s->begin;
    return code;
}

static int search_forward(struct history *h, struct search *s)
{
    int code;

    s->begin = (int64_t)s->filter->from_position;
    code = fill_page(h, s);
    s->end = page_is_full(s) ? s->examined + 1 : s->end;
    return code;
}

/* Afterwards s->begin is 0 if no older row matches. */
static int search_backward(struct history *h, struct search *s)
{
    const struct history_filter *f = s->filter;
    int64_t floor = 0;
    int code = history_get_number(h, &floor, "SELECT min(id) FROM history");

    s->end = f->before_position != 0 ? MIN((int64_t)f->before_position, s->end) : s->end;
    if (f->since_ms != 0 && period_summarize_rows(h)) {
        s->begin = s->end; /* the next read continues that */
        return code;
    }
    if (code == SQLITE_OK && f->since_ms != 0) {
        code = period_find(h, f->since_ms, &s->period);
        floor = s->period.floor;
    }
    if (code == SQLITE_OK && f->since_ms != 0 && !f->recoveries) {
        code = period_skip_older_rows(h, &s->period, &s->end);
    }
    s->begin = floor;
    if (code == SQLITE_OK && f->recoveries) {
        code = limit_to_indexed_rows(h, s);
    }
    if (code == SQLITE_OK) {
        code = fill_page(h, s);
    }
    s->begin = page_is_full(s) ? s->examined : s->begin;
    s->begin = s->begin > floor ? s->begin : 0;
    return code == SQLITE_OK && f->recoveries && s->begin != 0 ? stop_before_first_failure(h, s) : code;
}

/* ---- delivering ---- */

struct receiver {
    void (*cb)(void *ctx, const struct history_row *row);
    void *ctx;
};

static int deliver_vm_changes(struct history *h, const struct history_row *entry, const struct receiver *to)
{
    struct history_row change = {.time_ms = entry->time_ms,
                                 .term = entry->term,
                                 .index = entry->index,
                                 .kind = HISTORY_KIND_VM_CHANGE};
    sqlite3_stmt *stmt = NULL;
    int code = history_prepare(h, &stmt,
                               "SELECT vm, node, fields FROM vm_changes WHERE idx = %" PRIu64
                               " AND term = %" PRIu64 " ORDER BY vm",
                               entry->index, entry->term);

    while (code == SQLITE_OK && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        history_copy_column(stmt, 0, change.vm, sizeof change.vm);
        history_copy_column(stmt, 1, change.node, sizeof change.node);
        history_copy_column(stmt, 2, change.fields, sizeof change.fields);
        to->cb(to->ctx, &change);
        code = SQLITE_OK;
    }
    (void)sqlite3_finalize(stmt);
    return code == SQLITE_DONE ? SQLITE_OK : code;
}

/* Delivers the gaps from number *next on, up to the position. */
static void deliver_gaps(const GArray *gaps, guint *next, int64_t position, const struct receiver *to)
{
    for (; *next < gaps->len && g_array_index(gaps, struct placed_row, *next).position <= position; ++*next) {
        to->cb(to->ctx, &g_array_index(gaps, struct placed_row, *next).row);
    }
}

static int deliver_page(struct history *h, const struct search *s, const struct receiver *to)
{
    const struct history_filter *f = s->filter;
    const int64_t end = f->from_position != 0     ? s->end
                        : f->before_position != 0 ? (int64_t)f->before_position
                                                  : INT64_MAX;
    g_autoptr(GArray) gaps = g_array_new(FALSE, FALSE, sizeof(struct placed_row));
    guint next_gap = 0;
    int code = gaps_read(h, &s->period, s->begin, end, gaps);

    for (guint i = 0; i < s->rows->len && code == SQLITE_OK; i++) {
        const struct placed_row *found =
            &g_array_index(s->rows, struct placed_row, f->from_position != 0 ? i : s->rows->len - 1 - i);

        deliver_gaps(gaps, &next_gap, found->position, to);
        to->cb(to->ctx, &found->row);
        code = count_vm_changes(s, &found->row) > 0 ? deliver_vm_changes(h, &found->row, to) : SQLITE_OK;
    }
    deliver_gaps(gaps, &next_gap, INT64_MAX, to);
    return code;
}

int history_read(struct history *h, const struct history_filter *f,
                 void (*cb)(void *ctx, const struct history_row *row), void *ctx, struct err *err)
{
    g_autoptr(GArray) rows = g_array_new(FALSE, FALSE, sizeof(struct placed_row));
    struct search s = {
        .filter = f, .period = {f->since_ms, f->since_ms != 0 ? INT64_MAX : 0, 0}, .rows = rows};
    int rc = history_flush(h, err), code;

    if (rc == RC_CORRUPT) { /* after other errors, such as a full disk, stored rows are still readable */
        return rc;
    }
    code = history_get_number(h, &s.end, "SELECT ifnull(max(id), 0) + 1 FROM history");
    if (code == SQLITE_OK) {
        code = f->from_position != 0 ? search_forward(h, &s) : search_backward(h, &s);
    }
    if (code == SQLITE_OK) {
        code = deliver_page(h, &s, &(struct receiver){cb, ctx});
    }
    if (f->more != NULL) {
        *f->more = (uint64_t)(f->from_position != 0 ? s.end : s.begin);
    }
    return code == SQLITE_OK ? 0 : db_fail(&h->db, code, "reading the audit trail", err);
}
