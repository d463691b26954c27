/*
 * base.h - what all shell modules share: settings, ports, the current time, logging, and stopping after a
 * fatal error.
 */
#ifndef CLUSTERD_SHELL_BASE_H
#define CLUSTERD_SHELL_BASE_H

#include "common/rc.h"
#include "ports/ports.h"
#include "shell/base/settings.h"

#define NEVER    UINT64_MAX
#define LEAVE_MS 10000 /* normal time limit for a clean shutdown */

struct base {
    struct shell_config cfg;
    struct ports p;
    uint64_t now;      /* monotonic time of the current call into the shell */
    uint64_t awake_ms; /* when this daemon last resumed after a stall */
    bool failed;       /* a fatal error occurred, so the shell takes no further action */
    bool outdated;     /* the shell failed because the cluster needs a newer clusterd (A13) */
    bool leaving;      /* this daemon was asked to shut down */
    uint64_t leave_ms; /* when this daemon exits even if its clean shutdown is unfinished */
};

void base_log(struct base *b, enum log_level level, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Logs a fatal error, and stops the shell from taking any further action. */
void base_fail_fatally(struct base *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Like base_fail_fatally(), for unreadable data. RC_REFUSED in err means that a newer version wrote the data
 * (A13). */
void base_fail_on_unreadable_journal(struct base *b, const char *item_kind, uint64_t index,
                                     const struct err *err);
/* Updates b->now from the clock. A jump of STALL_MS or more means that this daemon was stalled, and sets
 * b->awake_ms, because the other nodes' silence during that time proves nothing. */
void base_update_time(struct base *b);
/* Sets err to report data written at a feature level that this daemon does not support (A13). */
void base_refuse_newer_feature_level(const struct base *b, unsigned level, struct err *err);
/* Adds a key and a formatted value to an event. Calls base_fail_fatally() if memory runs out, so the field
 * is never silently missing. */
void base_add_event_field(struct base *b, struct event *e, const char *key, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#endif
