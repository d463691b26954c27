/*
 * base.h - what every module of the shell has: its settings, its ports, the time of this call, the log, and
 * the end after a failure.
 */
#ifndef CLUSTERD_SHELL_BASE_H
#define CLUSTERD_SHELL_BASE_H

#include "common/rc.h"
#include "ports/ports.h"
#include "shell/base/settings.h"

#define NEVER    UINT64_MAX
#define LEAVE_MS 10000 /* an orderly end of this daemon takes no longer */

struct base {
    struct shell_config cfg;
    struct ports p;
    uint64_t now;      /* of this call; it never goes back */
    uint64_t awake_ms; /* until then this daemon stood still */
    bool failed;       /* fail-stop: nothing is done any more */
    bool outdated;     /* … because what the cluster has agreed on needs a newer version (A13) */
    bool leaving;      /* this daemon was asked to end, … */
    uint64_t leave_ms; /* … and does so by then */
};

void base_log(struct base *b, enum log_level level, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Nothing can be relied upon any more: says so and stops acting. */
void base_fail(struct base *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same, for something that could not be read: err says why, and whether a newer version wrote it (A13).
 */
void base_fail_read(struct base *b, const char *what, uint64_t index, const struct err *err);
/* Looks at the clock. */
void base_clock(struct base *b);
/* A13: something was written by a daemon that knows this feature level, and this one does not. */
void base_refuse_newer(const struct base *b, unsigned level, struct err *err);
/* Adds a pair that must not be missing: out of memory ends this daemon. */
void base_put(struct base *b, struct event *e, const char *key, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#endif
