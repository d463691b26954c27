/*
 * history_gaps.c - records which journal entries this node has no rows of.
 *
 * A missing index proves nothing, because routine entries get no row. So table `gaps` lists the gaps, and
 * table `marks` has two indexes: `complete` is that of this node's last own snapshot, and `pruned` is the
 * highest that was deleted.
 */
#include "adapters/store/history_impl.h"

#include <stdio.h>
#include <string.h>

#define FIRST_ROW_MAX 10 /* a cluster's first entries may have no rows */

#define NOT_WRITTEN  "not-written"
#define BEGINS_LATER "begins-later"
#define PRUNED       "pruned"

static const char *describe_cause(const char *cause)
{
    static const char *const texts[][2] = {
        {"snapshot", "it was offline or lagged behind, and received only their result"},
        {NOT_WRITTEN, "it could not write them"},
        {BEGINS_LATER, "it joined the cluster later, or its history file was replaced"},
        {PRUNED, "it has deleted them (options history_max_days and history_max_mib)"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        if (strcmp(texts[i][0], cause) == 0) {
            return texts[i][1];
        }
    }
    return cause;
}

void history_extend_gap(struct history_gap *gap, const struct history_row *row)
{
    bool is_gap = row->gap.last != 0;

    if (gap->range.last == 0) {
        gap->range = (struct history_range){.first = is_gap ? row->gap.first : row->index,
                                            .from_ms = is_gap ? row->gap.from_ms : row->time_ms,
                                            .cause = NOT_WRITTEN};
    }
    gap->range.last = is_gap ? row->gap.last : row->index;
    gap->range.until_ms = is_gap ? row->gap.until_ms : row->time_ms;
    gap->term = row->term;
}

void history_describe_gap(const struct history_gap *gap, const char *why, struct history_row *row)
{
    *row = (struct history_row){.term = gap->term, .kind = HISTORY_KIND_GAP, .gap = gap->range};
    (void)g_strlcpy(row->why, why, sizeof row->why);
}

static int get_mark(struct history *h, const char *name, int64_t *index)
{
    return history_get_number(h, index, "SELECT idx FROM marks WHERE name = '%s'", name);
}

int gaps_create_tables(struct history *h)
{
    /* A replay stores all entries from its first one on, and so closes the rest of a gap. */
    int code = db_exec(
        &h->db,
        "CREATE TABLE IF NOT EXISTS marks (name TEXT PRIMARY KEY, idx INTEGER NOT NULL) WITHOUT ROWID;"
        "CREATE TABLE IF NOT EXISTS gaps (position INTEGER NOT NULL, term INTEGER NOT NULL,"
        " first_idx INTEGER NOT NULL, last_idx INTEGER PRIMARY KEY, from_ms INTEGER NOT NULL,"
        " until_ms INTEGER NOT NULL, cause TEXT NOT NULL, detail TEXT NOT NULL);"
        "CREATE TEMP TRIGGER refill AFTER INSERT ON main.history BEGIN"
        " DELETE FROM gaps WHERE last_idx >= new.idx AND first_idx = new.idx AND term >= new.term;"
        " UPDATE OR REPLACE gaps SET last_idx = new.idx - 1, until_ms = new.time_ms"
        " WHERE last_idx >= new.idx AND first_idx < new.idx AND term >= new.term; END");

    return code == SQLITE_OK ? get_mark(h, PRUNED, &h->pruned) : code;
}

/* Begins the range after the last entry that the trail knows. It is empty if the trail knows all of them. */
static int find_beginning(struct history *h, uint64_t term, struct history_range *range)
{
    const int64_t last = (int64_t)range->last;
    int64_t known = 0;
    int code = history_get_number(
        h, &known,
        "SELECT max(idx) FROM (SELECT idx FROM marks UNION ALL SELECT max(last_idx) FROM gaps"
        " UNION ALL SELECT max(idx) FROM history WHERE idx > 0 AND idx < %" PRId64
        " UNION ALL SELECT min(idx) FROM history WHERE idx > 0 AND idx >= %" PRId64 " AND term >= %" PRIu64
        ")",
        last, last, term);

    range->first = (uint64_t)known + 1;
    if (known == 0) {
        (void)g_strlcpy(range->cause, BEGINS_LATER, sizeof range->cause);
    }
    if (code != SQLITE_OK) {
        return code;
    }
    return history_get_number(
        h, &range->from_ms,
        "SELECT time_ms FROM history WHERE idx > 0 AND idx <= %" PRId64 " ORDER BY idx DESC LIMIT 1", known);
}

int gaps_insert(struct history *h, const struct history_row *row)
{
    struct history_range range = row->gap;
    sqlite3_stmt *stmt = NULL;
    int code = range.first == 0 ? find_beginning(h, row->term, &range) : SQLITE_OK;

    if (code != SQLITE_OK || range.first > range.last) {
        return code;
    }
    code = history_prepare(h, &stmt,
                           "INSERT OR IGNORE INTO gaps SELECT ifnull(max(id), 0) + 1, %" PRIu64 ", %" PRIu64
                           ", %" PRIu64 ", %" PRId64 ", %" PRId64 ", ?1, ?2 FROM history",
                           row->term, range.first, range.last, range.from_ms, range.until_ms);
    if (code == SQLITE_OK) {
        (void)sqlite3_bind_text(stmt, 1, range.cause, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(stmt, 2, row->why, -1, SQLITE_STATIC);
        code = db_run(stmt);
    }
    (void)sqlite3_finalize(stmt);
    return code;
}

int gaps_mark_complete(struct history *h, uint64_t index)
{
    return history_exec(h, "INSERT OR REPLACE INTO marks VALUES ('complete', %" PRIu64 ")", index);
}

int gaps_mark_pruned(struct history *h, int64_t position)
{
    int64_t highest = 0;
    int code =
        history_get_number(h, &highest, "SELECT max(+idx) FROM history WHERE id <= %" PRId64, position);

    if (code != SQLITE_OK) {
        return code;
    }
    h->pruned = MAX(h->pruned, highest);
    return history_exec(h,
                        "INSERT OR REPLACE INTO marks VALUES ('" PRUNED "', %" PRId64 ");"
                        "DELETE FROM gaps WHERE last_idx <= %" PRId64,
                        h->pruned, h->pruned);
}

/* ---- reading ---- */

static void append_gap(GArray *out, struct placed_row *gap, const char *detail)
{
    struct history_row *row = &gap->row;

    row->index = row->gap.first;
    row->time_ms = row->gap.until_ms;
    (void)g_strlcpy(row->kind, HISTORY_KIND_GAP, sizeof row->kind);
    (void)snprintf(row->text, sizeof row->text,
                   "events %" PRIu64 " to %" PRIu64 " are missing on this node, because %s%s%s",
                   row->gap.first, row->gap.last, describe_cause(row->gap.cause),
                   detail[0] != '\0' ? ": " : "", detail);
    (void)g_strlcpy(row->why, "another node may have these events; ask there", sizeof row->why);
    g_array_append_val(out, *gap);
}

/* Appends the gap before the oldest row, unless table `gaps` has it. */
static int read_gap_before_oldest_row(struct history *h, const struct period *p, GArray *out)
{
    struct placed_row gap = {.row.gap.first = 1};
    struct history_range *range = &gap.row.gap;
    int64_t oldest = 0;
    int code = history_get_number(h, &oldest,
                                  "SELECT min(idx) FROM (SELECT min(first_idx) AS idx FROM gaps UNION ALL"
                                  " SELECT min(idx) FROM history WHERE idx > 0 AND idx > %" PRId64 ")",
                                  h->pruned);

    if (code != SQLITE_OK || (h->pruned == 0 && oldest <= FIRST_ROW_MAX)) {
        return code;
    }
    range->last = (uint64_t)MAX(oldest - 1, h->pruned);
    (void)g_strlcpy(range->cause, h->pruned != 0 ? PRUNED : BEGINS_LATER, sizeof range->cause);
    code = history_get_number(h, &range->until_ms,
                              "SELECT " ROW_TIME " FROM history WHERE idx > 0 AND idx > %" PRIu64
                              " ORDER BY idx LIMIT 1",
                              range->last);
    if (code == SQLITE_OK && range->until_ms >= p->since_ms) {
        append_gap(out, &gap, "");
    }
    return code;
}

int gaps_read(struct history *h, const struct period *p, int64_t begin, int64_t end, GArray *out)
{
    sqlite3_stmt *stmt = NULL;
    int code = begin == 0 ? read_gap_before_oldest_row(h, p, out) : SQLITE_OK;

    if (code == SQLITE_OK) {
        code = history_prepare(h, &stmt,
                               "SELECT position, term, first_idx, last_idx, from_ms, until_ms, cause, detail"
                               " FROM gaps WHERE position >= %" PRId64 " AND position < %" PRId64
                               " AND (position > %" PRId64 " OR until_ms >= %" PRId64 ")"
                               " ORDER BY position, last_idx",
                               begin, end, p->first, p->since_ms);
    }
    while (code == SQLITE_OK && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        struct placed_row gap = {.position = sqlite3_column_int64(stmt, 0),
                                 .row.term = (uint64_t)sqlite3_column_int64(stmt, 1),
                                 .row.gap = {.first = (uint64_t)sqlite3_column_int64(stmt, 2),
                                             .last = (uint64_t)sqlite3_column_int64(stmt, 3),
                                             .from_ms = sqlite3_column_int64(stmt, 4),
                                             .until_ms = sqlite3_column_int64(stmt, 5)}};
        char detail[TEXT_SIZE];

        history_copy_column(stmt, 6, gap.row.gap.cause, sizeof gap.row.gap.cause);
        history_copy_column(stmt, 7, detail, sizeof detail);
        append_gap(out, &gap, detail);
        code = SQLITE_OK;
    }
    (void)sqlite3_finalize(stmt);
    return code == SQLITE_DONE ? SQLITE_OK : code;
}
