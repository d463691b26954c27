/*
 * observer.h - observer mode (A15), which keeps a host from being fenced when its daemon crashes
 * repeatedly or cannot read the journal. An observer has no journal and no vote, makes no decisions and
 * runs no jobs. It announces every second that it is alive.
 */
#ifndef CLUSTERD_OBSERVER_H
#define CLUSTERD_OBSERVER_H

#include "adapters/conf.h"
#include "adapters/crashes.h"
#include "ports/ports.h"

#include <glib.h>
#include <limits.h>

struct observer {
    const struct ports *ports; /* borrowed */
    void (*over)(void *ctx);   /* called when observer mode ends */
    void *ctx;
    struct crashes crashes;
    char crashes_path[PATH_MAX];
    /* Why the journal is unreadable. Its rc is 0 if observer mode was entered because of crashes instead. */
    struct err unread;
    uint32_t self;    /* this node's ID */
    uint64_t session; /* this daemon process's random ID */
    uint64_t until_ms;
    guint timer; /* 0 outside observer mode */
};

/* Records this daemon start; `ports`, `over` and `ctx` must already be set. Returns true if the daemon
 * enters observer mode because of recent crashes. */
bool observer_init(struct observer *o, const struct conf *conf, const char *boot_id);
/* Handles a cluster message. The coordinator's reply to a heartbeat extends the watchdog's lease (W1). */
void observer_renew_watchdog_on_pulse(struct observer *o, const void *message, size_t len);
/* Enters observer mode because the journal is unreadable, until it is time to retry. */
void observer_wait_for_disk(struct observer *o, const struct err *journal_error);
/* Ends that wait early, because the disk has answered. */
void observer_retry_soon(struct observer *o);
/* Sets err to the reason for observer mode, as reported to clients. */
void observer_describe_reason(const struct observer *o, struct err *err);
/* Records a clean exit of the daemon. */
void observer_fini(struct observer *o);

#endif
