/*
 * uplinks.h - reports which networks of the cluster's VMs have lost their uplink on this host.
 *
 * A bridge has lost it if none of its physical ports has a carrier, or if its last such port was removed. A
 * bridge that never had one is taken to be host-only.
 */
#ifndef CLUSTERD_SHELL_UPLINKS_H
#define CLUSTERD_SHELL_UPLINKS_H

#include "shell/host/probe.h"

struct uplinks {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    uint64_t next_ms;
    uint64_t *had; /* owned: hashes of the networks that have had a port */
    unsigned hads;
};

extern const struct probe uplinks_probe;

#endif
