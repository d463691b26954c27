/*
 * networks.h - reports this host's address and link state in each of the cluster's networks.
 *
 * They are checked every few seconds, and changes are proposed. A link failure is reported immediately,
 * but a recovery only after the link has stayed up, so that a flapping link causes few journal entries.
 */
#ifndef CLUSTERD_SHELL_NETWORKS_H
#define CLUSTERD_SHELL_NETWORKS_H

#include "shell/host/probe.h"

struct networks {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    uint64_t look_ms;                     /* time of the next check */
    uint64_t up_ms[NETWORKS_KEPT];        /* since when a link reported as down has been up, or 0 */
    char up_of[NETWORKS_KEPT][NAME_SIZE]; /* the network that each up_ms slot belongs to */
};

extern const struct probe networks_probe;

#endif
