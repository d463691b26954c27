/*
 * probe.h - a module that checks something on this host periodically, and proposes a fact when it has
 * changed.
 *
 * The table in shell.c lists the probes, and calls them in its order.
 */
#ifndef CLUSTERD_SHELL_PROBE_H
#define CLUSTERD_SHELL_PROBE_H

#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

/* `module` is the probe's own struct. Only consider and next_ms are required. */
struct probe {
    enum event_kind fact;     /* what it proposes: it waits until the cluster has that feature level (A13) */
    enum run_purpose purpose; /* of its programs, if it has `done` */
    bool one_at_a_time;       /* it waits while one of them runs */

    /* Does what is due, and says when more will be. These are called only if probe_may_run(). */
    void (*consider)(void *module);
    uint64_t (*next_ms)(const void *module);
    void (*applied)(void *module, const struct event *e);
    /* One of its programs has ended. This frees r. */
    void (*done)(void *module, struct run *r, const struct run_result *res);
    void (*fini)(void *module);
};

/* This node takes part in the cluster and has its current state, so a fact from the probe would count. */
bool probe_may_run(const struct probe *p, const struct runs *rs);
/* Calls p->consider if the probe may run. Cancels its programs if this daemon is stopping. */
void probe_consider(const struct probe *p, struct runs *rs, void *module);

#endif
