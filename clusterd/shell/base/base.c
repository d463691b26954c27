#include "shell/base/base.h"

#include <stdarg.h>
#include <stdio.h>

#define STALL_MS 5000 /* a gap this long between clock readings means that this daemon was stalled */

void base_log(struct base *b, enum log_level level, const char *fmt, ...)
{
    char text[1024];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    b->p.client.log(b->p.client.ctx, level, text);
}

void base_fail_fatally(struct base *b, const char *fmt, ...)
{
    char text[1024];
    va_list ap;

    if (b->failed) {
        return;
    }
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    b->failed = true;
    base_log(b, LOG_L_ERROR, "alarm: clusterd is exiting: %s", text);
}

void base_fail_on_unreadable_journal(struct base *b, const char *item_kind, uint64_t index,
                                     const struct err *err)
{
    if (err->rc != RC_REFUSED) {
        base_fail_fatally(b, "cannot read %s %llu: %s", item_kind, (unsigned long long)index, err->msg);
        return;
    }
    b->outdated = !b->failed;
    base_fail_fatally(
        b, "cannot use %s %llu: %s; %s; nothing was changed on this node, and its VMs keep running",
        item_kind, (unsigned long long)index, err->msg, err->hint);
}

void base_update_time(struct base *b)
{
    uint64_t now = b->p.clock.now_ms(b->p.clock.ctx);

    if (now >= b->now + STALL_MS) {
        b->awake_ms = now;
    }
    b->now = now > b->now ? now : b->now;
}

void base_refuse_newer_feature_level(const struct base *b, unsigned level, struct err *err)
{
    (void)refuse_newer(err,
                       "it was written by a newer clusterd and requires feature level %u, but this clusterd "
                       "supports only level %u",
                       level, b->cfg.feature_level);
}

void base_add_event_field(struct base *b, struct event *e, const char *key, const char *fmt, ...)
{
    char value[EVENT_VALUE_MAX + 1];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(value, sizeof value, fmt, ap);
    va_end(ap);
    if (event_put(e, key, value) != 0) {
        base_fail_fatally(b, "out of memory");
    }
}
