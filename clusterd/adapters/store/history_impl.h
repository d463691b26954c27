/* history_impl.h - what the files of the audit trail's database share. Functions return SQLite's code. */
#ifndef CLUSTERD_ADAPTERS_HISTORY_IMPL_H
#define CLUSTERD_ADAPTERS_HISTORY_IMPL_H

#include "adapters/store/history.h"

#include <glib.h>
#include <inttypes.h>

/* The time of a row of table `history`, in SQL. A cluster's first entry has none, and gets the next one's. */
#define ROW_TIME                                                                                             \
    "(CASE history.time_ms WHEN 0 THEN ifnull((SELECT next.time_ms FROM history AS next WHERE next.idx > 0"  \
    " AND next.idx > history.idx AND next.time_ms <> 0 ORDER BY next.idx LIMIT 1), 0)"                       \
    " ELSE history.time_ms END)"

/* A row and its position, which is its ID. A gap has the position of the row that follows it. */
struct placed_row {
    int64_t position;
    struct history_row row;
};

/* ---- history.c ---- */

/* Like db_exec(), db_get_number() and sqlite3_prepare_v2(), for SQL with numbers in it. */
int history_exec(struct history *h, const char *format, ...) G_GNUC_PRINTF(2, 3);
int history_get_number(struct history *h, int64_t *out, const char *format, ...) G_GNUC_PRINTF(3, 4);
int history_prepare(struct history *h, sqlite3_stmt **stmt, const char *format, ...) G_GNUC_PRINTF(3, 4);
void history_copy_column(sqlite3_stmt *stmt, int column, char *out, size_t size);

/* ---- history_since.c ---- */

/* The rows of a period. They are those with a time in it, and all rows from position `first` on, whose
 * earlier times can only come from a wrong clock. */
struct period {
    int64_t since_ms;
    int64_t first; /* INT64_MAX: no row was recorded in the period */
    int64_t floor; /* no row of the period has a lower position */
};

int period_create_table(struct history *h);
/* Summarizes the times of some more rows. Returns true if it should be called again. */
bool period_summarize_rows(struct history *h);
/* Is fast once period_summarize_rows() has returned false. */
int period_find(struct history *h, int64_t since_ms, struct period *p);
/* Lowers the position *end, before which a search continues, past rows that are not in the period. */
int period_skip_older_rows(struct history *h, const struct period *p, int64_t *end);
int period_forget_deleted_rows(struct history *h);

/* ---- history_gaps.c ---- */

int gaps_create_tables(struct history *h);
int gaps_insert(struct history *h, const struct history_row *row);
/* Records that all entries up to this one have their rows, or are in a gap. */
int gaps_mark_complete(struct history *h, uint64_t index);
/* Records that the rows up to this position are about to be deleted. */
int gaps_mark_pruned(struct history *h, int64_t position);
/* Appends the gaps of the period with positions from `begin` to before `end`, in order, as struct placed_row.
 * The entries before the oldest row have position 0. */
int gaps_read(struct history *h, const struct period *p, int64_t begin, int64_t end, GArray *out);

#endif
