#include "adapters/corosync/recheck.h"

#include "common/rc.h"

#define WAIT_US 500000

struct reading {
    struct recheck *owner; /* not used by the thread */
    struct corosync_info info;
    struct err refusal;
    int rc;
};

static void read_settings(struct reading *reading)
{
    reading->rc = corosync_read_info(&reading->info, &reading->refusal);
}

static gboolean on_thread_done(gpointer ctx)
{
    g_autofree struct reading *reading = ctx;

    reading->owner->running = false;
    if (reading->owner->repeat) {
        recheck_start(reading->owner);
    } else {
        reading->owner->done(reading->owner->ctx, reading->rc, &reading->info, &reading->refusal);
    }
    return G_SOURCE_REMOVE;
}

static gpointer run_thread(gpointer ctx)
{
    read_settings(ctx);
    (void)g_idle_add(on_thread_done, ctx);
    return NULL;
}

void recheck_start(struct recheck *r)
{
    struct reading *reading;
    GThread *thread;

    r->repeat = r->running;
    if (r->running) {
        return;
    }
    reading = g_new0(struct reading, 1);
    reading->owner = r;
    thread = g_thread_try_new("recheck", run_thread, reading, NULL);
    if (thread == NULL) {
        g_free(reading);
        return;
    }
    r->running = true;
    g_thread_unref(thread);
}

static gpointer read_into_queue(gpointer queue)
{
    struct reading *reading = g_new0(struct reading, 1);

    read_settings(reading);
    g_async_queue_push(queue, reading);
    g_async_queue_unref(queue);
    return NULL;
}

static GAsyncQueue *start_reading_into_queue(void)
{
    GAsyncQueue *queue = g_async_queue_new_full(g_free);
    GThread *thread = g_thread_try_new("recheck", read_into_queue, g_async_queue_ref(queue), NULL);

    if (thread != NULL) {
        g_thread_unref(thread);
    } else {
        (void)read_into_queue(queue);
    }
    return queue;
}

int recheck_read(struct recheck *r, struct corosync_info *out, struct err *err)
{
    g_autofree struct reading *reading = NULL;

    if (r->late != NULL) {
        reading = g_async_queue_try_pop(r->late);
    } else {
        r->late = start_reading_into_queue();
        reading = g_async_queue_timeout_pop(r->late, WAIT_US);
    }
    if (reading == NULL) {
        (void)err_set(err, RC_UNREACHABLE, "corosync is not responding on this host");
        err_hint(err, "check its log: journalctl -b -u corosync");
        return RC_UNREACHABLE;
    }
    g_async_queue_unref(r->late);
    r->late = NULL;
    *out = reading->info;
    *err = reading->refusal;
    return reading->rc;
}
