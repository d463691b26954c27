#include "adapters/ticker.h"

#include <glib.h>

#define WAIT_MAX_MS 3600000

struct ticker {
    GSource source; /* must be first, because GLib passes a pointer to it */
    const struct clock_port *clock;
    uint64_t (*next_ms)(void *ctx);
    void (*tick)(void *ctx);
    void *ctx;
};

static gint ms_until_next_tick(const struct ticker *t)
{
    uint64_t now = t->clock->now_ms(t->clock->ctx), next = t->next_ms(t->ctx);

    return next <= now ? 0 : next - now > WAIT_MAX_MS ? WAIT_MAX_MS : (gint)(next - now);
}

static gboolean prepare_ticker_poll_timeout(GSource *source, gint *timeout)
{
    *timeout = ms_until_next_tick((struct ticker *)source);
    return *timeout == 0;
}

static gboolean ticker_is_due(GSource *source)
{
    return ms_until_next_tick((struct ticker *)source) == 0;
}

static gboolean dispatch_tick_callback(GSource *source, GSourceFunc callback, gpointer data)
{
    struct ticker *t = (struct ticker *)source;

    (void)callback;
    (void)data;
    t->tick(t->ctx);
    return G_SOURCE_CONTINUE;
}

struct ticker *ticker_new(const struct clock_port *clock, uint64_t (*next_ms)(void *ctx),
                          void (*tick)(void *ctx), void *ctx)
{
    static GSourceFuncs funcs = {
        .prepare = prepare_ticker_poll_timeout, .check = ticker_is_due, .dispatch = dispatch_tick_callback};
    struct ticker *t = (struct ticker *)g_source_new(&funcs, sizeof *t);

    t->clock = clock;
    t->next_ms = next_ms;
    t->tick = tick;
    t->ctx = ctx;
    (void)g_source_attach(&t->source, NULL);
    return t;
}

void ticker_free(struct ticker *t)
{
    if (t) {
        g_source_destroy(&t->source);
        g_source_unref(&t->source);
    }
}
