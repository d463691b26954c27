/*
 * lock_watch.h - tests the locks that have refused a VM's start on this node, and reports when they are gone
 * (core/vm/lock_wait.h). One agent tests all of them. Until then, nothing is written to the journal.
 */
#ifndef CLUSTERD_SHELL_LOCK_WATCH_H
#define CLUSTERD_SHELL_LOCK_WATCH_H

#include "shell/host/probe.h"

struct lock_watch {
    struct proposals *proposals;
    struct runs *runs;
    uint64_t next_ms;
};

extern const struct probe lock_watch_probe;

#endif
