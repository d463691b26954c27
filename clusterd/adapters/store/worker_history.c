/* worker_history.c - the audit trail's jobs: batches of rows, flushing, trimming and reading. */
#include "adapters/store/worker_impl.h"

#include "common/rc.h"

#define FLUSH_MS 500
#define TOO_SLOW "the system disk is slow or hung"

/* ---- adding rows ---- */

struct rows_job {
    struct disk_job job;
    GArray *rows;
};

static void run_rows(struct disk_side *disk, struct disk_job *job)
{
    const GArray *rows = ((struct rows_job *)job)->rows;

    for (guint i = 0; i < rows->len; i++) {
        (void)disk->port.history_add(disk->store, &g_array_index(rows, struct history_row, i));
    }
}

static void append_row(struct store_worker *w, const struct history_row *row)
{
    struct worker_history *h = &w->history;

    if (h->rows == NULL) {
        h->rows = g_array_sized_new(FALSE, FALSE, sizeof *row, HISTORY_PENDING_MAX);
    }
    g_array_append_vals(h->rows, row, 1);
    h->waiting++;
    worker_schedule_flush(w);
}

static void finish_rows(struct store_worker *w, struct disk_job *job)
{
    struct worker_history *h = &w->history;
    struct history_row row;

    h->waiting -= ((struct rows_job *)job)->rows->len;
    if (h->gap.range.last != 0 && !w->is_closing) {
        history_describe_gap(&h->gap, TOO_SLOW, &row);
        h->gap.range.last = 0;
        append_row(w, &row);
    }
}

static void clear_rows(struct disk_job *job)
{
    g_array_unref(((struct rows_job *)job)->rows);
}

void worker_submit_rows(struct store_worker *w)
{
    static const struct disk_job_type type = {sizeof(struct rows_job), run_rows, finish_rows, clear_rows};
    struct rows_job *batch;

    if (w->history.rows != NULL) {
        batch = worker_new_job(&type);
        batch->rows = g_steal_pointer(&w->history.rows);
        worker_submit(w, &batch->job);
    }
    worker_submit_notes(w);
}

static int add_row(void *ctx, const struct history_row *row)
{
    struct store_worker *w = ctx;

    if (w->history.waiting >= STORE_WORKER_ROWS_MAX) {
        history_extend_gap(&w->history.gap, row);
        return RC_IO;
    }
    append_row(w, row);
    if (w->history.rows->len == HISTORY_PENDING_MAX) {
        worker_submit_rows(w); /* a larger batch would delay the commit behind it */
    }
    return 0;
}

static const char *get_error(void *ctx)
{
    const struct store_worker *w = ctx;

    return w->history.gap.range.last != 0 ? TOO_SLOW : w->history.error;
}

/* ---- flushing the rows and the mark ---- */

static void run_flush(struct disk_side *disk, struct disk_job *job)
{
    job->needs_flush = store_flush(disk->store);
}

static void finish_flush(struct store_worker *w, struct disk_job *job G_GNUC_UNUSED)
{
    w->history.is_flushing = false;
}

static gboolean on_flush_timer(gpointer ctx)
{
    static const struct disk_job_type type = {sizeof(struct disk_job), run_flush, finish_flush, NULL};
    struct store_worker *w = ctx;

    if (w->history.is_flushing) {
        return G_SOURCE_CONTINUE;
    }
    w->history.is_flushing = true;
    w->history.flush_timer = 0;
    worker_submit_rows(w);
    worker_submit(w, worker_new_job(&type));
    return G_SOURCE_REMOVE;
}

void worker_schedule_flush(struct store_worker *w)
{
    if (w->history.flush_timer == 0 && !w->is_closing) {
        w->history.flush_timer = g_timeout_add(FLUSH_MS, on_flush_timer, w);
    }
}

/* ---- trimming ---- */

struct trim_job {
    struct disk_job job;
    uint32_t max_days, max_mib;
    int64_t now_ms;
    bool more;
};

static void run_trim(struct disk_side *disk, struct disk_job *job)
{
    struct trim_job *t = (struct trim_job *)job;

    t->more = disk->port.history_trim(disk->store, t->max_days, t->max_mib, t->now_ms);
}

static void finish_trim(struct store_worker *w, struct disk_job *job)
{
    w->history.trim = ((struct trim_job *)job)->more ? TRIM_IDLE : TRIM_COMPLETE;
}

/* Asks to be called again until a job has found that nothing more is to be dropped. */
static bool trim(void *ctx, uint32_t max_days, uint32_t max_mib, int64_t now_ms)
{
    static const struct disk_job_type type = {sizeof(struct trim_job), run_trim, finish_trim, NULL};
    struct store_worker *w = ctx;

    if (w->history.trim == TRIM_COMPLETE) {
        w->history.trim = TRIM_IDLE;
        return false;
    }
    if (w->history.trim == TRIM_IDLE) {
        struct trim_job *t = worker_new_job(&type);

        t->max_days = max_days;
        t->max_mib = max_mib;
        t->now_ms = now_ms;
        w->history.trim = TRIM_RUNS;
        worker_submit(w, &t->job);
    }
    return true;
}

/* ---- jobs for which a client waits ---- */

void worker_answer(struct waited_job *job, int rc)
{
    struct worker_history *h = &job->worker->history;

    if (job->timer != 0) {
        g_clear_handle_id(&job->timer, g_source_remove);
        h->reads = g_list_remove(h->reads, job);
        job->answer(job, rc);
    }
}

/* The job leaves the queue, which therefore holds no more reads than there are waiting callers. */
static void abandon_read(struct waited_job *job, int rc)
{
    worker_answer(job, rc);
    if (g_async_queue_remove(job->worker->todo, job)) {
        worker_free_job(&job->job);
    }
}

static gboolean on_read_deadline(gpointer job)
{
    abandon_read(job, RC_TIMED_OUT);
    return G_SOURCE_REMOVE;
}

void worker_submit_waited(struct store_worker *w, struct waited_job *job,
                          void (*answer)(struct waited_job *job, int rc))
{
    job->worker = w;
    job->answer = answer;
    job->timer = g_timeout_add(w->config.read_wait_ms, on_read_deadline, job);
    w->history.reads = g_list_prepend(w->history.reads, job);
    worker_submit_rows(w);
    worker_submit(w, &job->job);
}

/* ---- reading ---- */

struct read_job {
    struct waited_job waited;
    struct history_filter filter; /* with its own texts */
    uint64_t more;
    GArray *rows;
    struct { /* only for the main thread */
        const struct history_filter *filter;
        void (*cb)(void *ctx, const struct history_row *row);
        void *ctx;
    } caller;
};

static void collect_row(void *rows, const struct history_row *row)
{
    g_array_append_vals(rows, row, 1);
}

static void run_read(struct disk_side *disk, struct disk_job *job)
{
    struct read_job *r = (struct read_job *)job;

    job->result.rc = disk->port.history_read(disk->store, &r->filter, collect_row, r->rows);
}

static void answer_read(struct waited_job *job, int rc)
{
    const struct read_job *r = (struct read_job *)job;

    r->caller.filter->done(r->caller.ctx, rc);
}

static void finish_read(struct store_worker *w G_GNUC_UNUSED, struct disk_job *job)
{
    struct read_job *r = (struct read_job *)job;

    if (r->waited.timer == 0) {
        return;
    }
    for (guint i = 0; i < r->rows->len; i++) {
        r->caller.cb(r->caller.ctx, &g_array_index(r->rows, struct history_row, i));
    }
    if (r->caller.filter->more != NULL) {
        *r->caller.filter->more = r->more;
    }
    worker_answer(&r->waited, job->result.rc);
}

static void clear_read(struct disk_job *job)
{
    struct read_job *r = (struct read_job *)job;

    g_free((void *)(uintptr_t)r->filter.vm);
    g_free((void *)(uintptr_t)r->filter.node);
    g_free((void *)(uintptr_t)r->filter.search);
    g_array_unref(r->rows);
}

static int read_rows(void *ctx, const struct history_filter *f,
                     void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    static const struct disk_job_type type = {sizeof(struct read_job), run_read, finish_read, clear_read};
    struct store_worker *w = ctx;
    struct read_job *r;

    if (f->done == NULL) {
        return RC_USAGE;
    }
    r = worker_new_job(&type);
    r->filter = *f;
    r->filter.vm = g_strdup(f->vm);
    r->filter.node = g_strdup(f->node);
    r->filter.search = g_strdup(f->search);
    r->filter.more = &r->more;
    r->rows = g_array_new(FALSE, FALSE, sizeof(struct history_row));
    r->caller.filter = f;
    r->caller.cb = cb;
    r->caller.ctx = cb_ctx;
    worker_submit_waited(w, &r->waited, answer_read);
    return STORE_LATER;
}

/* ---- the whole ---- */

void worker_history_port(struct store_port *out)
{
    out->history_add = add_row;
    out->history_trim = trim;
    out->history_read = read_rows;
    out->history_error = get_error;
}

void worker_history_stop(struct store_worker *w)
{
    g_clear_handle_id(&w->history.flush_timer, g_source_remove);
    while (w->history.reads != NULL) {
        abandon_read(w->history.reads->data, RC_UNREACHABLE);
    }
    worker_submit_rows(w);
}
