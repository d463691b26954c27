/*
 * networks.h - where this host is in the cluster's networks: its address there, and whether the link is up.
 *
 * It looks every few seconds, and what is new becomes a fact. A link that goes down is said at once, one that
 * comes back only once it has stayed: so one that flaps costs little.
 */
#ifndef CLUSTERD_SHELL_NETWORKS_H
#define CLUSTERD_SHELL_NETWORKS_H

#include "shell/host/probe.h"

struct networks {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    uint64_t look_ms; /* the next look */
    uint64_t
        up_ms[NETWORKS_KEPT]; /* since when the link is up again that was said to be down; 0: it is not */
    char up_of[NETWORKS_KEPT][NAME_SIZE]; /* … of which network */
};

extern const struct probe networks_probe;

#endif
