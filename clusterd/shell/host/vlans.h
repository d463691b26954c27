/* vlans.h - runs `host vlans`, which gives this host a bridge for each of the cluster's VLANs. */
#ifndef CLUSTERD_SHELL_VLANS_H
#define CLUSTERD_SHELL_VLANS_H

#include "shell/host/probe.h"

struct vlans {
    struct proposals *proposals;
    struct runs *runs;
    uint64_t due_ms;
    uint64_t applied_set; /* identifies the VLANs of the last run; 0: there were none */
};

extern const struct probe vlans_probe;

#endif
