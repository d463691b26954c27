/*
 * probe.h - the interface of a module that checks something on this host periodically, and reports changes
 * to the cluster.
 *
 * The table in shell.c lists the probes in the order in which they are called.
 */
#ifndef CLUSTERD_SHELL_PROBE_H
#define CLUSTERD_SHELL_PROBE_H

#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

/* A probe's settings and callbacks. `module` points to the probe's own data. Of the callbacks, only
 * consider and next_ms are required. */
struct probe {
    enum run_purpose purpose; /* identifies the probe's programs (runs.h); used only if `done` is set */
    bool one_at_a_time;       /* the probe is not called while one of its programs runs */

    /* consider() does the work that is due, and next_ms() returns when more is due. Both are called only
     * if probe_may_run(). */
    void (*consider)(void *module);
    uint64_t (*next_ms)(const void *module);
    void (*applied)(void *module, const struct event *e);
    /* Handles the result of one of the probe's programs, and frees r. */
    void (*done)(void *module, struct run *r, const struct run_result *res);
    void (*fini)(void *module);
};

/* Returns true if this node has joined and its state is current, so that the probe's reports would be
 * accepted. */
bool probe_may_run(const struct probe *p, const struct runs *rs);
/* Calls p->consider if probe_may_run() is true. Cancels the probe's programs if this daemon is stopping. */
void probe_run_if_allowed(const struct probe *p, struct runs *rs, void *module);

#endif
