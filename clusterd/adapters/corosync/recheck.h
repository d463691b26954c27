/* recheck.h - reads corosync's settings in a thread, because corosync can hang, and the daemon must not (S2).
 */
#ifndef CLUSTERD_ADAPTERS_RECHECK_H
#define CLUSTERD_ADAPTERS_RECHECK_H

#include <glib.h>

#include "adapters/corosync/corosync.h"
#include "common/err.h"

struct recheck {
    /* Called from the main loop with the results of corosync_read_info(). */
    void (*done)(void *ctx, int rc, const struct corosync_info *info, const struct err *err);
    void *ctx;
    bool running, repeat;
    GAsyncQueue *late; /* will receive the result that recheck_read() has stopped waiting for */
};

/* Reads the settings and calls `done`. `r` must stay valid while the main loop runs. */
void recheck_start(struct recheck *r);
/* Like corosync_read_info(), but returns RC_UNREACHABLE after half a second. Further calls then return
 * immediately, with the result once it has arrived. */
int recheck_read(struct recheck *r, struct corosync_info *out, struct err *err);

#endif
