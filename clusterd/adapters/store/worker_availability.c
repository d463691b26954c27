/* worker_availability.c - the availability record's jobs: batches of notes, and reading. */
#include "adapters/store/worker_impl.h"

#include "common/rc.h"

#define BATCH_NOTES 256   /* a larger batch would delay the commit behind it */
#define NOTES_MAX   65536 /* that may wait */

/* ---- adding notes ---- */

struct notes_job {
    struct disk_job job;
    GArray *notes;
};

static void run_notes(struct disk_side *disk, struct disk_job *job)
{
    const GArray *notes = ((struct notes_job *)job)->notes;

    job->result.rc = disk->port.availability_add(disk->store, (const void *)notes->data, notes->len);
}

static void finish_notes(struct store_worker *w, struct disk_job *job)
{
    w->availability.waiting -= ((struct notes_job *)job)->notes->len;
    w->availability.rc = job->result.rc;
}

static void clear_notes(struct disk_job *job)
{
    g_array_unref(((struct notes_job *)job)->notes);
}

void worker_submit_notes(struct store_worker *w)
{
    static const struct disk_job_type type = {sizeof(struct notes_job), run_notes, finish_notes, clear_notes};
    struct notes_job *batch;

    if (w->availability.notes != NULL) {
        batch = worker_new_job(&type);
        batch->notes = g_steal_pointer(&w->availability.notes);
        worker_submit(w, &batch->job);
    }
}

/* The error of an earlier batch is returned here, until a baseline follows. */
static int add_notes(void *ctx, const struct availability_note *notes, size_t count)
{
    struct store_worker *w = ctx;
    struct worker_availability *a = &w->availability;

    if (notes[0].kind == NOTE_BASELINE) {
        a->rc = 0;
    }
    if (a->rc != 0 || a->waiting >= NOTES_MAX) {
        return RC_IO;
    }
    if (a->notes == NULL) {
        a->notes = g_array_new(FALSE, FALSE, sizeof *notes);
    }
    g_array_append_vals(a->notes, notes, (guint)count);
    a->waiting += count;
    if (a->notes->len >= BATCH_NOTES) {
        worker_submit_notes(w);
    }
    worker_schedule_flush(w);
    return 0;
}

/* ---- reading ---- */

struct page_job {
    struct waited_job waited;
    struct availability_query query;
    struct availability_page page;
};

static void run_page(struct disk_side *disk, struct disk_job *job)
{
    struct page_job *p = (struct page_job *)job;

    job->result.rc = store_availability_get_page(disk->store, &p->query, &p->page);
}

static void answer_page(struct waited_job *waited, int rc)
{
    const struct page_job *p = (struct page_job *)waited;

    p->query.done(p->query.ctx, rc, rc == 0 ? &p->page : NULL);
}

static void finish_page(struct store_worker *w G_GNUC_UNUSED, struct disk_job *job)
{
    worker_answer((struct waited_job *)job, job->result.rc);
}

static void clear_page(struct disk_job *job)
{
    availability_page_clear(&((struct page_job *)job)->page);
}

static void read_page(void *ctx, const struct availability_query *query)
{
    static const struct disk_job_type type = {sizeof(struct page_job), run_page, finish_page, clear_page};
    struct page_job *p = worker_new_job(&type);

    p->query = *query;
    worker_submit_waited(ctx, &p->waited, answer_page);
}

void worker_availability_port(struct store_port *out)
{
    out->availability_add = add_notes;
    out->availability_read = read_page;
}
