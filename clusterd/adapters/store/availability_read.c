/* availability_read.c - reads the availability record of a period, a few VMs at a time. */
#include "adapters/store/availability_impl.h"

#include "adapters/store/history_impl.h"

#define PAGE_VMS   64
#define PAGE_SPANS 2000 /* a page ends after the VM that reaches this number */

#define IN_PERIOD " FROM availability_spans WHERE vm = ?1 AND track = ?2 AND end_ms > ?3 AND begin_ms < ?4"

static void clear_span(gpointer data)
{
    const struct availability_span *span = data;

    g_free(span->name);
    g_free(span->text);
}

void availability_page_clear(struct availability_page *page)
{
    g_clear_pointer(&page->vms, g_array_unref);
    g_clear_pointer(&page->spans, g_array_unref);
    g_clear_pointer(&page->gaps, g_array_unref);
}

static void read_gaps(struct availability *a, const struct availability_query *q, GArray *gaps)
{
    sqlite3_stmt *stmt = availability_prepare(a,
                                              "SELECT begin_ms, end_ms, cause FROM availability_gaps"
                                              " WHERE end_ms > ?1 AND begin_ms < ?2 ORDER BY 1, 2 DESC",
                                              NUMBERS(q->since_ms, q->until_ms));

    while (availability_step(a, stmt)) {
        const struct availability_gap gap = {sqlite3_column_int64(stmt, 0), sqlite3_column_int64(stmt, 1),
                                             (enum record_gap)sqlite3_column_int(stmt, 2)};

        g_array_append_val(gaps, gap);
    }
}

static char *copy_column(sqlite3_stmt *stmt, int column)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);

    return g_utf8_make_valid(text != NULL ? text : "", -1);
}

static void read_spans(struct availability *a, const struct availability_query *q, int64_t vm,
                       enum availability_track track, GArray *spans)
{
    sqlite3_stmt *stmt = availability_prepare(
        a,
        "SELECT begin_ms, end_ms, state, cause, name, text, count, ms, longest_ms" IN_PERIOD
        " ORDER BY end_ms",
        NUMBERS(vm, track, q->since_ms, q->until_ms));

    while (availability_step(a, stmt)) {
        const struct availability_span span = {
            .track = track,
            .begin_ms = sqlite3_column_int64(stmt, SPAN_BEGIN),
            .end_ms = sqlite3_column_int64(stmt, SPAN_END),
            .state = (enum availability_state)sqlite3_column_int(stmt, SPAN_STATE),
            .cause = (enum downtime_cause)sqlite3_column_int(stmt, SPAN_CAUSE),
            .name = copy_column(stmt, SPAN_NAME),
            .text = copy_column(stmt, SPAN_TEXT),
            .count = sqlite3_column_int64(stmt, SPAN_COUNT),
            .ms = sqlite3_column_int64(stmt, SPAN_MS),
            .longest_ms = sqlite3_column_int64(stmt, SPAN_LONGEST)};

        g_array_append_val(spans, span);
    }
}

static int64_t read_greatest_age(struct availability *a, const struct availability_query *q, int64_t vm,
                                 enum availability_track track)
{
    int64_t ms = -1;

    (void)availability_get(a, "SELECT max(ms + state * (min(end_ms, ?4) - begin_ms))" IN_PERIOD,
                           NUMBERS(vm, track, q->since_ms, q->until_ms), &ms);
    return ms;
}

static void read_vm(struct availability *a, const struct availability_query *q, sqlite3_stmt *row,
                    struct availability_page *page)
{
    const int64_t id = sqlite3_column_int64(row, 0);
    const guint first = page->spans->len;
    struct availability_vm vm = {.is_removed = sqlite3_column_int(row, 3) != 0};

    read_spans(a, q, id, TRACK_NAME, page->spans);
    if (page->spans->len == first) {
        return; /* it did not exist in the period */
    }
    read_spans(a, q, id, TRACK_STATE, page->spans);
    vm.spans = page->spans->len - first;
    history_copy_column(row, 1, vm.uuid, sizeof vm.uuid);
    history_copy_column(row, 2, vm.name, sizeof vm.name);
    vm.backup_age_ms = read_greatest_age(a, q, id, TRACK_BACKUP);
    vm.replica_age_ms = read_greatest_age(a, q, id, TRACK_REPLICA);
    g_array_append_val(page->vms, vm);
}

static void read_vms(struct availability *a, const struct availability_query *q,
                     struct availability_page *page)
{
    sqlite3_stmt *stmt = availability_prepare(
        a,
        "SELECT id, uuid, name, NOT EXISTS (SELECT 1 FROM availability_spans WHERE vm = id AND track = ?2"
        " AND end_ms = ?3) FROM availability_vms WHERE id > ?1 ORDER BY id",
        NUMBERS((int64_t)q->after, TRACK_NAME, AVAILABILITY_OPEN));

    for (unsigned count = 1; page->more == 0 && availability_step(a, stmt); count++) {
        read_vm(a, q, stmt, page);
        if (count == PAGE_VMS || page->spans->len >= PAGE_SPANS) {
            page->more = (uint64_t)sqlite3_column_int64(stmt, 0);
        }
    }
    (void)sqlite3_reset(stmt);
}

int availability_read(struct availability *a, const struct availability_query *q,
                      struct availability_page *page, struct err *err)
{
    struct availability_mark mark;

    page->vms = g_array_new(FALSE, FALSE, sizeof(struct availability_vm));
    page->spans = g_array_new(FALSE, FALSE, sizeof(struct availability_span));
    page->gaps = g_array_new(FALSE, FALSE, sizeof(struct availability_gap));
    g_array_set_clear_func(page->spans, clear_span);
    a->code = SQLITE_OK;
    mark = availability_get_mark(a);
    page->known_ms = MAX(mark.time_ms, mark.current_ms);
    page->is_written = a->has_baseline;
    if (q->after == 0) {
        read_gaps(a, q, page->gaps);
    }
    read_vms(a, q, page);
    return a->code == SQLITE_OK ? 0 : db_fail(a->db, a->code, "reading the availability record", err);
}
