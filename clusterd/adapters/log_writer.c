#include "adapters/log_writer.h"

#include "common/file_io.h"

#include <glib.h>

struct log_writer {
    int fd;
    GThread *thread;
    GMutex lock; /* for the rest; never held during a write */
    GCond changed;
    GString *lines;
    unsigned dropped; /* lines that came after those */
    bool is_closing, has_ended;
};

/* Waits for lines. Returns NULL when there will be no more. */
static GString *take_lines(struct log_writer *w)
{
    GString *lines = NULL;

    g_mutex_lock(&w->lock);
    while (w->lines->len == 0 && !w->is_closing) {
        g_cond_wait(&w->changed, &w->lock);
    }
    if (w->lines->len == 0) {
        w->has_ended = true;
        g_cond_signal(&w->changed);
    } else {
        lines = w->lines;
        w->lines = g_string_new(NULL);
    }
    if (lines != NULL && w->dropped > 0) {
        g_string_append_printf(
            lines, "%u lines are missing here, because the log could not be written in time\n", w->dropped);
        w->dropped = 0;
    }
    g_mutex_unlock(&w->lock);
    return lines;
}

static gpointer write_lines(gpointer ctx)
{
    struct log_writer *w = ctx;
    GString *lines;

    while ((lines = take_lines(w)) != NULL) {
        (void)file_write_all(w->fd, lines->str, lines->len); /* after an error, the blackbox still has them */
        (void)g_string_free(lines, TRUE);
    }
    return NULL;
}

static void release(struct log_writer *w)
{
    (void)close(w->fd);
    (void)g_string_free(w->lines, TRUE);
    g_cond_clear(&w->changed);
    g_mutex_clear(&w->lock);
    g_free(w);
}

struct log_writer *log_writer_new(int fd)
{
    struct log_writer *w = g_new0(struct log_writer, 1);

    w->fd = fd;
    w->lines = g_string_new(NULL);
    g_mutex_init(&w->lock);
    g_cond_init(&w->changed);
    w->thread = g_thread_try_new("log", write_lines, w, NULL);
    if (w->thread == NULL) {
        release(w);
        return NULL;
    }
    return w;
}

void log_writer_add(struct log_writer *w, const char *line)
{
    g_mutex_lock(&w->lock);
    if (w->lines->len >= LOG_WRITER_BYTES_MAX) {
        w->dropped++;
    } else {
        g_string_append_printf(w->lines, "%s\n", line);
        g_cond_signal(&w->changed);
    }
    g_mutex_unlock(&w->lock);
}

static bool end_thread(struct log_writer *w, unsigned wait_ms)
{
    gint64 deadline = g_get_monotonic_time() + wait_ms * G_TIME_SPAN_MILLISECOND;
    bool has_ended;

    g_mutex_lock(&w->lock);
    w->is_closing = true;
    g_cond_signal(&w->changed);
    while (!w->has_ended && g_cond_wait_until(&w->changed, &w->lock, deadline)) {
    }
    has_ended = w->has_ended;
    g_mutex_unlock(&w->lock);
    return has_ended;
}

void log_writer_free(struct log_writer *w, unsigned wait_ms)
{
    if (w == NULL) {
        return;
    }
    if (end_thread(w, wait_ms)) {
        (void)g_thread_join(w->thread);
        release(w);
    } else {
        g_thread_unref(w->thread); /* it still needs w */
    }
}
