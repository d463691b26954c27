/*
 * switches.h - runs the agent that marks the disk images that this host's VMs have left (D19).
 *
 * This is not a probe (probe.h), because it matters most while the node cannot report to the cluster.
 */
#ifndef CLUSTERD_SHELL_SWITCHES_H
#define CLUSTERD_SHELL_SWITCHES_H

#include "shell/run/runs.h"

struct switches {
    struct runs *runs;
    bool is_requested;
    bool has_failed;   /* the last run */
    uint64_t begun_ms; /* when that began */
};

/* Call this when a VM on this host may have changed. */
void switches_request_check(struct switches *s);
void switches_check_if_due(struct switches *s);
uint64_t switches_next_wakeup_ms(const struct switches *s);
void switches_on_agent_done(struct switches *s, struct run *r, const struct run_result *res);

#endif
