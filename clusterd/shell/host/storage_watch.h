/* storage_watch.h - runs `host storage` periodically, and whenever an update or drill asks (N10). */
#ifndef CLUSTERD_SHELL_STORAGE_WATCH_H
#define CLUSTERD_SHELL_STORAGE_WATCH_H

#include "shell/host/probe.h"

#define STORAGE_FIRST_MS 10000 /* a daemon has more urgent work when it starts */

struct storage_watch {
    struct proposals *proposals;
    struct runs *runs;
    uint64_t due_ms;
    /* Of the last check. */
    uint64_t index;
    unsigned circumstances;
};

extern const struct probe storage_watch_probe;

#endif
