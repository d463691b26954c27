/*
 * uplinks.h - reports which VM networks have lost their uplink on this host, and their STP delays and
 * MTUs.
 *
 * A bridge has lost its uplink if none of its physical ports has a carrier, or if its last physical port
 * was removed. A bridge that never had a physical port is assumed to be host-only.
 */
#ifndef CLUSTERD_SHELL_UPLINKS_H
#define CLUSTERD_SHELL_UPLINKS_H

#include "shell/host/probe.h"

struct uplinks {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    uint64_t next_ms;
    uint64_t *had; /* owned; name hashes of the networks that have had an uplink */
    unsigned hads;
};

extern const struct probe uplinks_probe;

/* Returns true if a network of a VM on this node has no carrier now. This needs no quorum (K9). */
bool uplinks_local_vm_has_lost_one(const struct base *base, const struct state *st);
/* Like uplinks_local_vm_has_lost_one(), but for the VMs on all nodes (K10). */
bool uplinks_one_in_use_is_down(const struct base *base, const struct state *st);

#endif
