#include "adapters/store/worker_impl.h"

#include "common/rc.h"

#include <string.h>

/* ---- jobs ---- */

void *worker_new_job(const struct disk_job_type *type)
{
    struct disk_job *job = g_malloc0(type->size);

    job->type = type;
    job->said = g_ptr_array_new_with_free_func(g_free);
    return job;
}

void worker_free_job(struct disk_job *job)
{
    if (job->type->clear != NULL) {
        job->type->clear(job);
    }
    journal_load_fini(&job->result.load);
    g_ptr_array_unref(job->said);
    g_free(job->history_error);
    g_free(job);
}

void worker_submit(struct store_worker *w, struct disk_job *job)
{
    g_async_queue_push(w->todo, job);
}

/* ---- the store's thread ---- */

static void on_store_says(void *ctx, const char *text)
{
    const struct disk_side *disk = ctx;

    g_ptr_array_add(disk->job->said, g_strdup(text));
}

static void on_store_needs_flush(void *ctx)
{
    const struct disk_side *disk = ctx;

    disk->job->needs_flush = true;
}

static gpointer run_jobs(gpointer ctx)
{
    struct store_worker *w = ctx;
    struct disk_side *disk = &w->disk;

    while (disk->store != NULL) {
        struct disk_job *job = g_async_queue_pop(w->todo);

        disk->job = job;
        job->type->run(disk, job);
        disk->is_void = disk->is_void || job->result.fsync_failed;
        job->history_error = disk->store != NULL ? g_strdup(disk->port.history_error(disk->store)) : NULL;
        g_async_queue_push(w->finished, job);
        g_main_context_wakeup(NULL);
    }
    return NULL;
}

/* ---- finished jobs ---- */

static void finish_job(struct store_worker *w, struct disk_job *job)
{
    for (guint i = 0; i < job->said->len; i++) {
        w->config.say(w->config.ctx, job->said->pdata[i]);
    }
    g_free(w->history.error);
    w->history.error = g_steal_pointer(&job->history_error);
    if (job->needs_flush) {
        worker_schedule_flush(w);
    }
    if (job->type->finish != NULL) {
        job->type->finish(w, job);
    }
    worker_free_job(job);
}

static gboolean has_finished_job(GSource *source)
{
    return g_async_queue_length(((struct store_worker *)source)->finished) > 0;
}

static gboolean prepare_source(GSource *source, gint *timeout)
{
    *timeout = -1;
    return has_finished_job(source);
}

/* Only the jobs that are there now, so that a fast disk cannot starve the other sources. */
static gboolean dispatch_finished_jobs(GSource *source, GSourceFunc callback, gpointer data)
{
    struct store_worker *w = (struct store_worker *)source;

    (void)callback;
    (void)data;
    for (gint n = g_async_queue_length(w->finished); n > 0; n--) {
        finish_job(w, g_async_queue_pop(w->finished));
    }
    return G_SOURCE_CONTINUE;
}

/* Waits for one job outside the main loop. Returns false at the deadline, a monotonic time. */
static bool finish_next_job(struct store_worker *w, gint64 deadline)
{
    gint64 left = deadline - g_get_monotonic_time();
    struct disk_job *job = g_async_queue_timeout_pop(w->finished, (guint64)MAX(left, 0));

    if (job != NULL) {
        finish_job(w, job);
    }
    return job != NULL;
}

static gint64 deadline_in(unsigned ms)
{
    return g_get_monotonic_time() + ms * G_TIME_SPAN_MILLISECOND;
}

static void answer(struct store_worker *w, const struct disk_job *job)
{
    if (!w->is_closing) {
        w->config.done(w->config.ctx, &job->result);
    }
}

/* ---- the copy of the snapshot ---- */

/* Takes over `bytes`, which may be NULL. */
static void keep_snapshot(struct store_worker *w, uint64_t index, GBytes *bytes)
{
    g_bytes_unref(w->snapshot.bytes);
    w->snapshot.index = index;
    w->snapshot.bytes = bytes;
    w->snapshot.is_damaged = false;
}

struct check_job {
    struct disk_job job;
    uint64_t index, size;
};

static void run_check(struct disk_side *disk, struct disk_job *job)
{
    const struct check_job *check = (struct check_job *)job;
    uint8_t none;

    /* The store verifies the whole snapshot for any read, and keeps nothing after a read at its end. */
    job->result.rc = disk->port.snapshot_read(disk->store, check->index, check->size, &none, 0);
}

static void finish_check(struct store_worker *w, struct disk_job *job)
{
    w->snapshot.is_being_checked = false;
    w->snapshot.is_damaged =
        job->result.rc == RC_CORRUPT && ((struct check_job *)job)->index == w->snapshot.index;
}

/* Damage that is found now is repaired from memory. At the next start, it would cost the node its journal. */
static void check_stored_snapshot(struct store_worker *w)
{
    static const struct disk_job_type type = {sizeof(struct check_job), run_check, finish_check, NULL};
    struct check_job *check = worker_new_job(&type);

    check->index = w->snapshot.index;
    check->size = g_bytes_get_size(w->snapshot.bytes);
    w->snapshot.is_being_checked = true;
    worker_submit(w, &check->job);
}

static int read_snapshot(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len)
{
    struct store_worker *w = ctx;
    const uint8_t *data;
    gsize size;

    if (w->snapshot.bytes == NULL || index == 0 || index != w->snapshot.index) {
        return RC_NOT_FOUND;
    }
    if (w->snapshot.is_damaged) {
        w->snapshot.is_damaged = false;
        return RC_CORRUPT;
    }
    data = g_bytes_get_data(w->snapshot.bytes, &size);
    if (offset > size || len > size - offset) {
        return RC_USAGE;
    }
    if (offset == 0 && !w->snapshot.is_being_checked) {
        check_stored_snapshot(w);
    }
    if (len > 0) {
        memcpy(out, data + offset, len);
    }
    return 0;
}

/* ---- writing entries and snapshots ---- */

struct write_job {
    struct disk_job job;
    struct journal_persist p; /* unused if only a snapshot is written */
    GArray *entries;          /* with their payloads */
    struct journal_snapshot snapshot;
    GBytes *blob; /* NULL if there is no snapshot */
};

static bool fails_as_void(const struct disk_side *disk, struct store_result *r)
{
    if (disk->is_void) {
        r->fsync_failed = true;
        r->rc = err_set(&r->err, RC_IO, "an earlier fsync failed");
    }
    return disk->is_void;
}

static void run_persist(struct disk_side *disk, struct disk_job *job)
{
    const struct write_job *write = (struct write_job *)job;
    struct store_result *r = &job->result;

    if (!fails_as_void(disk, r)) {
        r->rc = store_persist_copy(disk->store, (const void *)write->entries->data, &write->p,
                                   &r->fsync_failed, &r->err);
    }
}

static void run_snapshot(struct disk_side *disk, struct disk_job *job)
{
    const struct write_job *write = (struct write_job *)job;
    struct store_result *r = &job->result;

    if (!fails_as_void(disk, r)) {
        r->rc = disk->port.snapshot(disk->store, &write->snapshot, g_bytes_get_data(write->blob, NULL),
                                    &r->fsync_failed, &r->err);
    }
}

static void finish_write(struct store_worker *w, struct disk_job *job)
{
    struct write_job *write = (struct write_job *)job;

    if (job->result.rc == 0 && write->blob != NULL) {
        keep_snapshot(w, write->snapshot.index, g_steal_pointer(&write->blob));
    }
    answer(w, job);
}

static void clear_write(struct disk_job *job)
{
    struct write_job *write = (struct write_job *)job;

    if (write->entries != NULL) {
        g_array_unref(write->entries);
    }
    g_bytes_unref(write->blob);
}

static void clear_entry(gpointer entry)
{
    g_free((void *)(uintptr_t)((struct journal_entry *)entry)->payload);
}

static GArray *copy_entries(const struct journal *j, const struct journal_persist *p)
{
    GArray *entries = g_array_new(FALSE, FALSE, sizeof(struct journal_entry));

    g_array_set_clear_func(entries, clear_entry);
    for (uint64_t i = p->first; i != 0 && i <= p->last; i++) {
        struct journal_entry e = *journal_entry_at(j, i);

        e.payload = e.len > 0 ? memcpy(g_malloc(e.len), e.payload, e.len) : NULL;
        g_array_append_val(entries, e);
    }
    return entries;
}

static int persist(void *ctx, const struct journal *j, const struct journal_persist *p,
                   bool *fsync_failed G_GNUC_UNUSED, struct err *err G_GNUC_UNUSED)
{
    static const struct disk_job_type type = {sizeof(struct write_job), run_persist, finish_write,
                                              clear_write};
    struct write_job *write = worker_new_job(&type);

    write->p = *p;
    write->entries = copy_entries(j, p);
    if (p->install != NULL) {
        write->snapshot = *p->install;
        write->blob = g_bytes_new(p->blob, p->install->size);
        write->p.install = &write->snapshot;
        write->p.blob = g_bytes_get_data(write->blob, NULL);
    }
    worker_submit(ctx, &write->job);
    return STORE_LATER;
}

static int snapshot(void *ctx, const struct journal_snapshot *s, const uint8_t *blob,
                    bool *fsync_failed G_GNUC_UNUSED, struct err *err G_GNUC_UNUSED)
{
    static const struct disk_job_type type = {sizeof(struct write_job), run_snapshot, finish_write,
                                              clear_write};
    struct write_job *write = worker_new_job(&type);

    write->snapshot = *s;
    write->blob = g_bytes_new(blob, s->size);
    worker_submit_rows(ctx); /* no replay will add them again */
    worker_submit(ctx, &write->job);
    return STORE_LATER;
}

/* ---- setting aside and loading ---- */

struct aside_job {
    struct disk_job job;
    char why[JOURNAL_TEXT_MAX];
};

static void run_set_aside(struct disk_side *disk, struct disk_job *job)
{
    job->result.rc = disk->port.set_aside(disk->store, ((struct aside_job *)job)->why, &job->result.err);
    disk->is_void = disk->is_void && job->result.rc != 0;
}

static void finish_set_aside(struct store_worker *w, struct disk_job *job)
{
    keep_snapshot(w, 0, NULL);
    answer(w, job);
}

static int set_aside(void *ctx, const char *why, struct err *err G_GNUC_UNUSED)
{
    static const struct disk_job_type type = {sizeof(struct aside_job), run_set_aside, finish_set_aside,
                                              NULL};
    struct aside_job *aside = worker_new_job(&type);

    (void)g_strlcpy(aside->why, why, sizeof aside->why);
    worker_submit_rows(ctx); /* the next journal may be that of another cluster */
    worker_submit(ctx, &aside->job);
    return STORE_LATER;
}

static void run_load(struct disk_side *disk, struct disk_job *job)
{
    job->result.rc = disk->port.load(disk->store, &job->result.load, &job->result.err);
}

static void keep_loaded_snapshot(struct store_worker *w, const struct journal_load *l)
{
    keep_snapshot(w, l->snapshot.index, l->blob != NULL ? g_bytes_new(l->blob, l->snapshot.size) : NULL);
}

static void finish_load(struct store_worker *w, struct disk_job *job)
{
    keep_loaded_snapshot(w, &job->result.load);
    answer(w, job);
}

static int load(void *ctx, struct journal_load *out G_GNUC_UNUSED, struct err *err G_GNUC_UNUSED)
{
    static const struct disk_job_type type = {sizeof(struct disk_job), run_load, finish_load, NULL};

    worker_submit_rows(ctx);
    worker_submit(ctx, worker_new_job(&type));
    return STORE_LATER;
}

static void finish_open(struct store_worker *w, struct disk_job *job)
{
    keep_loaded_snapshot(w, &job->result.load);
    w->open = OPEN_HAS_RESULT;
    w->open_result = job->result;
    job->result.load = (struct journal_load){0};
    if (!w->is_closing) {
        w->config.opened(w->config.ctx);
    }
}

int store_worker_open(struct store_worker *w, unsigned wait_ms, struct journal_load *out, struct err *err)
{
    static const struct disk_job_type type = {sizeof(struct disk_job), run_load, finish_open, NULL};

    if (w->open == OPEN_IDLE) {
        w->open = OPEN_RUNS;
        worker_submit(w, worker_new_job(&type));
    }
    for (gint64 deadline = deadline_in(wait_ms); w->open == OPEN_RUNS;) {
        if (!finish_next_job(w, deadline)) {
            return err_set(err, RC_IO, "the system disk is slow or hung");
        }
    }
    w->open = OPEN_IDLE;
    *out = w->open_result.load;
    w->open_result.load = (struct journal_load){0};
    if (w->open_result.rc != 0) {
        *err = w->open_result.err;
    }
    return w->open_result.rc;
}

/* ---- the whole ---- */

static void release(struct store_worker *w)
{
    g_async_queue_unref(w->todo);
    g_async_queue_unref(w->finished);
    g_bytes_unref(w->snapshot.bytes);
    journal_load_fini(&w->open_result.load);
    g_free(w->history.error);
    g_source_unref(&w->source);
}

struct store_worker *store_worker_new(const struct store_worker_config *config, struct err *err)
{
    static GSourceFuncs funcs = {
        .prepare = prepare_source, .check = has_finished_job, .dispatch = dispatch_finished_jobs};
    struct store_worker *w = (struct store_worker *)g_source_new(&funcs, sizeof *w);
    g_autoptr(GError) error = NULL;

    w->config = *config;
    w->todo = g_async_queue_new();
    w->finished = g_async_queue_new();
    w->disk.store = store_new(config->dir, on_store_says, on_store_needs_flush, &w->disk);
    if (w->disk.store != NULL) {
        store_port(w->disk.store, &w->disk.port);
        w->thread = g_thread_try_new("store", run_jobs, w, &error);
    }
    if (w->thread == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "cannot start the thread that writes the journal: %s",
                      error != NULL ? error->message : "out of memory");
        store_free(w->disk.store);
        release(w);
        return NULL;
    }
    (void)g_source_attach(&w->source, NULL);
    return w;
}

void store_worker_port(struct store_worker *w, struct store_port *out)
{
    *out = (struct store_port){.ctx = w,
                               .persist = persist,
                               .snapshot = snapshot,
                               .snapshot_read = read_snapshot,
                               .load = load,
                               .set_aside = set_aside};
    worker_history_port(out);
    worker_availability_port(out);
}

static void run_close(struct disk_side *disk, struct disk_job *job G_GNUC_UNUSED)
{
    store_free(g_steal_pointer(&disk->store));
}

static void finish_close(struct store_worker *w, struct disk_job *job G_GNUC_UNUSED)
{
    w->is_closed = true;
}

void store_worker_stop(struct store_worker *w)
{
    static const struct disk_job_type type = {sizeof(struct disk_job), run_close, finish_close, NULL};

    if (w != NULL) {
        w->is_closing = true;
        g_source_destroy(&w->source);
        worker_history_stop(w);
        worker_submit(w, worker_new_job(&type));
    }
}

bool store_worker_free(struct store_worker *w, unsigned wait_ms)
{
    if (w == NULL) {
        return true;
    }
    for (gint64 deadline = deadline_in(wait_ms); !w->is_closed;) {
        if (!finish_next_job(w, deadline)) {
            g_thread_unref(w->thread); /* it still needs w */
            return false;
        }
    }
    (void)g_thread_join(w->thread);
    release(w);
    return true;
}
