/* recheck.h - judges corosync's settings again after it has reloaded corosync.conf. */
#ifndef CLUSTERD_ADAPTERS_RECHECK_H
#define CLUSTERD_ADAPTERS_RECHECK_H

#include <stdbool.h>

#include "common/err.h"

struct recheck {
    /* Called from the main loop. problem->rc is 0 if the settings are safe. */
    void (*done)(void *ctx, const struct err *problem);
    void *ctx;
    bool running, repeat;
};

/* Reads the settings in a thread, because corosync can hang during a reload, and the daemon must not (S2).
 * `r` must stay valid while the main loop runs. */
void recheck_start(struct recheck *r);
/* The same without a thread, for a corosync that has just answered. */
void recheck_now(struct recheck *r);

#endif
