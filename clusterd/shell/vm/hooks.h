/*
 * hooks.h - makes the calls of hooks that the state asks of this node's VMs, and reports their outcomes (G5).
 *
 * `before` is called at most once. `after` is repeated until the program is known to have started.
 */
#ifndef CLUSTERD_SHELL_HOOKS_H
#define CLUSTERD_SHELL_HOOKS_H

#include <glib.h>

#include "shell/host/probe.h"

struct hooks {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    GHashTable *calls; /* by the VM's UUID; NULL until the first call */
    uint64_t seen;     /* the last applied entry when the VMs were examined */
    uint64_t next_ms;  /* of the next repetition */
};

extern const struct probe hooks_probe;

#endif
