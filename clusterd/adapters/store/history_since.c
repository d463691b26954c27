/*
 * history_since.c - finds the rows of a period, although their times need not be in order.
 *
 * Table `blocks` has the range of times in each full block of positions. It is filled from the oldest block
 * on, a piece at a time, so that a large trail of an earlier release delays no commit.
 */
#include "adapters/store/history_impl.h"

#define BLOCK          "1024"
#define BLOCKS_AT_ONCE 8

#define FIRST_UNSUMMARIZED "(SELECT ifnull((max(block) + 1) * " BLOCK ", 0) FROM blocks)"

int period_create_table(struct history *h)
{
    return db_exec(&h->db, "CREATE TABLE IF NOT EXISTS blocks (block INTEGER PRIMARY KEY,"
                           " oldest_ms INTEGER NOT NULL, newest_ms INTEGER NOT NULL)");
}

bool period_summarize_rows(struct history *h)
{
    int64_t next = 0, newest = 0;
    int code = history_get_number(h, &next,
                                  "SELECT min(id) / " BLOCK " FROM history WHERE id >= " FIRST_UNSUMMARIZED);

    if (code == SQLITE_OK) {
        code = history_get_number(h, &newest, "SELECT max(id) / " BLOCK " FROM history");
    }
    if (code != SQLITE_OK || next >= newest) {
        return false;
    }
    code = history_exec(h,
                        "INSERT INTO blocks SELECT id / " BLOCK ", min(" ROW_TIME "), max(" ROW_TIME ")"
                        " FROM history WHERE id >= %" PRId64 " * " BLOCK " AND id < %" PRId64 " * " BLOCK
                        " GROUP BY 1",
                        next, MIN(next + BLOCKS_AT_ONCE, newest));
    return code == SQLITE_OK && next + BLOCKS_AT_ONCE < newest; /* on a full disk, searches are only slower */
}

/* Finds the first row with a time in the range. Its position is 0 if there is none. */
static int find_first_row(struct history *h, int64_t from_ms, int64_t until_ms, int64_t *position)
{
    int code = history_get_number(h, position,
                                  "SELECT id FROM blocks CROSS JOIN history"
                                  " ON id >= block * " BLOCK " AND id < (block + 1) * " BLOCK
                                  " WHERE newest_ms >= %" PRId64 " AND oldest_ms <= %" PRId64 " AND " ROW_TIME
                                  " BETWEEN %" PRId64 " AND %" PRId64 " ORDER BY block, id LIMIT 1",
                                  from_ms, until_ms, from_ms, until_ms);

    if (code != SQLITE_OK || *position != 0) {
        return code;
    }
    return history_get_number(h, position,
                              "SELECT id FROM history WHERE id >= " FIRST_UNSUMMARIZED " AND " ROW_TIME
                              " BETWEEN %" PRId64 " AND %" PRId64 " ORDER BY id LIMIT 1",
                              from_ms, until_ms);
}

int period_find(struct history *h, int64_t since_ms, struct period *p)
{
    int64_t newest_ms = 0, first = 0, floor = 0;
    int code = history_get_number(h, &newest_ms, "SELECT time_ms FROM history ORDER BY id DESC LIMIT 1");

    if (code == SQLITE_OK) { /* a time in the future says nothing about the rows that follow */
        code = find_first_row(h, since_ms, MAX(newest_ms, g_get_real_time() / 1000), &first);
    }
    if (code == SQLITE_OK) {
        code = find_first_row(h, since_ms, INT64_MAX, &floor);
    }
    *p = (struct period){since_ms, first != 0 ? first : INT64_MAX, floor != 0 ? floor : INT64_MAX};
    return code;
}

int period_skip_older_rows(struct history *h, const struct period *p, int64_t *end)
{
    if (*end > p->first) {
        return SQLITE_OK;
    }
    return history_get_number(h, end,
                              "SELECT CASE WHEN given > " FIRST_UNSUMMARIZED " THEN given ELSE min(given,"
                              " (SELECT ifnull((max(block) + 1) * " BLOCK ", 0) FROM blocks"
                              " WHERE block * " BLOCK " < given AND newest_ms >= %" PRId64 ")) END"
                              " FROM (SELECT %" PRId64 " AS given)",
                              p->since_ms, *end);
}

int period_forget_deleted_rows(struct history *h)
{
    return db_exec(&h->db, "DELETE FROM blocks WHERE NOT EXISTS (SELECT * FROM history)"
                           " OR block < (SELECT min(id) / " BLOCK " FROM history)");
}
