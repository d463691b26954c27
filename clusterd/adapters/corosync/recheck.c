#include "adapters/corosync/recheck.h"

#include <glib.h>

#include "adapters/corosync/corosync.h"
#include "common/rc.h"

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

static void report(const struct reading *reading)
{
    const struct recheck *r = reading->owner;
    struct err problem = ERR_INIT;

    if (reading->rc == RC_REFUSED) {
        (void)err_set(&problem, RC_REFUSED, "%.200s; clusterd will not start again with this configuration",
                      reading->refusal.msg);
        err_hint(&problem, "%s", reading->refusal.hint);
        r->done(r->ctx, &problem);
    } else if (reading->rc == 0) {
        r->done(r->ctx, &reading->info.odd_quorum);
    }
}

void recheck_now(struct recheck *r)
{
    struct reading reading = {.owner = r};

    read_settings(&reading);
    report(&reading);
}

static gboolean on_thread_done(gpointer ctx)
{
    g_autofree struct reading *reading = ctx;

    reading->owner->running = false;
    if (reading->owner->repeat) {
        recheck_start(reading->owner);
    } else {
        report(reading);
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
