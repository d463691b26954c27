#include "adapters/slow_call.h"

#include <glib.h>
#include <string.h>

/* Reference counted, because either thread may be the last to use it. */
struct slow_call {
    void (*run)(void *data);
    void *data;
    GAsyncQueue *result; /* gets `data` when `run` has returned */
    bool has_returned;   /* only for the caller's thread */
};

static void clear_call(gpointer ctx)
{
    struct slow_call *c = ctx;

    g_async_queue_unref(c->result);
    g_free(c->data);
}

void slow_call_free(struct slow_call *c)
{
    if (c != NULL) {
        g_atomic_rc_box_release_full(c, clear_call);
    }
}

static gpointer run_call(gpointer ctx)
{
    struct slow_call *c = ctx;

    c->run(c->data);
    g_async_queue_push(c->result, c->data);
    slow_call_free(c);
    return NULL;
}

struct slow_call *slow_call_start(void (*run)(void *data), const void *data, size_t size)
{
    struct slow_call *c = g_atomic_rc_box_new0(struct slow_call);
    GThread *thread;

    c->run = run;
    c->data = memcpy(g_malloc(size), data, size);
    c->result = g_async_queue_new();
    thread = g_thread_try_new("slow call", run_call, g_atomic_rc_box_acquire(c), NULL);
    if (thread != NULL) {
        g_thread_unref(thread);
    } else {
        (void)run_call(c);
    }
    return c;
}

const void *slow_call_wait(struct slow_call *c, unsigned wait_ms)
{
    if (!c->has_returned) {
        c->has_returned = g_async_queue_timeout_pop(c->result, (guint64)wait_ms * 1000) != NULL;
    }
    return c->has_returned ? c->data : NULL;
}
