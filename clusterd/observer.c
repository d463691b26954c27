#include "observer.h"

#include "adapters/log.h"
#include "common/rc.h"
#include "common/units.h"
#include "shell/shell.h"

#include <stdio.h>
#include <systemd/sd-daemon.h>

#define OBSERVE_MS     1000
#define STORE_RETRY_MS 30000

static uint64_t now_ms(const struct observer *o)
{
    return o->ports->clock.now_ms(o->ports->clock.ctx);
}

void observer_describe_reason(const struct observer *o, struct err *err)
{
    if (o->unread.rc != 0) {
        (void)err_set(
            err, RC_REFUSED,
            "clusterd on this node cannot read its copy of the cluster state (journal): %s. It is in "
            "observer mode: VMs on this node keep running, but clusterd does not start, migrate or stop them",
            o->unread.msg);
        err_hint(err, "repair this host's disk; clusterd retries every %u s", STORE_RETRY_MS / 1000);
        return;
    }
    (void)err_set(err, RC_REFUSED,
                  "clusterd on this node is in observer mode because it crashed %u times within %s. VMs on "
                  "this node keep running, but clusterd does not start, migrate or stop them",
                  o->crashes.n, duration_text(o->crashes.window_ms).text);
    err_hint(err,
             "clusterd retries automatically in %s; to retry sooner, fix the cause shown in its log, then "
             "run: systemctl restart clusterd",
             duration_text((int64_t)(o->until_ms - now_ms(o))).text);
}

static gboolean on_observer_heartbeat_timer(gpointer ctx)
{
    struct observer *o = ctx;
    uint8_t text[8], pulse[SHELL_OBSERVER_PULSE];

    if (now_ms(o) < o->until_ms) {
        (void)o->ports->msg.send(o->ports->msg.ctx, text, shell_observe_message(text));
        if (o->ports->watchdog.span_ms != 0) {
            (void)o->ports->msg.send(o->ports->msg.ctx, pulse,
                                     shell_observer_pulse(pulse, o->session, now_ms(o)));
        }
        return G_SOURCE_CONTINUE;
    }
    o->timer = 0;
    if (o->unread.rc == 0) {
        log_notice("resuming VM management (leaving observer mode): the waiting period after clusterd's "
                   "repeated crashes has expired");
    }
    o->over(o->ctx); /* this callback might enter observer mode again */
    return G_SOURCE_REMOVE;
}

void observer_renew_watchdog_on_pulse(struct observer *o, const void *message, size_t len)
{
    const struct watchdog_port *w = &o->ports->watchdog;
    uint64_t sent =
        o->timer != 0 && w->lease != NULL ? shell_observer_answer(o->self, o->session, message, len) : 0;

    if (sent != 0 && sent <= now_ms(o) && w->span_ms != 0 && w->span_ms != UINT64_MAX) {
        w->lease(w->ctx, sent + w->span_ms, w->span_ms);
    }
}

static void enter_observer_mode(struct observer *o, uint64_t duration_ms)
{
    struct err err = ERR_INIT;

    o->until_ms = now_ms(o) + duration_ms;
    o->timer = g_timeout_add(OBSERVE_MS, on_observer_heartbeat_timer, o);
    observer_describe_reason(o, &err);
    log_error("alarm: %s; %s", err.msg, err.hint);
    (void)sd_notify(0, "READY=1\nSTATUS=observer mode: see the log\n");
}

bool observer_init(struct observer *o, const struct conf *conf, const char *boot_id)
{
    uint64_t wait;

    o->crashes.limit = conf->crash_limit ? conf->crash_limit : CRASHES_LIMIT;
    o->crashes.window_ms = conf->crash_window_ms ? conf->crash_window_ms : CRASHES_WINDOW_MS;
    (void)snprintf(o->crashes_path, sizeof o->crashes_path, "%s/" CRASHES_FILE, conf->run_dir);
    wait = crashes_begin(&o->crashes, o->crashes_path, boot_id, now_ms(o));
    if (wait) {
        enter_observer_mode(o, wait);
    }
    return wait != 0;
}

void observer_wait_for_disk(struct observer *o, const struct err *journal_error)
{
    o->unread = *journal_error;
    enter_observer_mode(o, STORE_RETRY_MS);
}

void observer_retry_soon(struct observer *o)
{
    o->until_ms = now_ms(o);
}

void observer_fini(struct observer *o)
{
    if (o->crashes_path[0]) {
        /* Only an operator stops an observer, so forget the past crashes. */
        crashes_end(o->crashes_path, o->timer != 0);
    }
}
