/*
 * guest_failures.h - reports the watchdog expiries and panics of this node's guests to the cluster. A guest
 * can fail in a loop, so after the first few reports of a series, one report sums up many failures.
 */
#ifndef CLUSTERD_SHELL_GUEST_FAILURES_H
#define CLUSTERD_SHELL_GUEST_FAILURES_H

#include "shell/host/probe.h"

#define GUEST_FAILURE_PROMPT_REPORTS 3
#define GUEST_FAILURE_REPORT_MS      600000 /* the interval between later reports */

struct guest_failures {
    struct proposals *proposals;
    struct failing_guest *guest; /* owned; one for each VM with a current series */
    unsigned n;
};

/* Takes a GUEST_FAILURE_LINE. Ignores other lines, and VMs that the cluster does not have. */
void guest_failures_add_line(struct guest_failures *f, const char *line);

extern const struct probe guest_failures_probe;

#endif
