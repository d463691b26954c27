/*
 * address.h - holds the cluster's floating address while this node is its holder (core/network/address.h) and
 * has quorum, and reports the result.
 *
 * This is not a probe (probe.h), because it must also act when quorum is lost.
 */
#ifndef CLUSTERD_SHELL_ADDRESS_H
#define CLUSTERD_SHELL_ADDRESS_H

#include "shell/base/presence.h"
#include "shell/consensus/proposals.h"

struct address {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct proposals *proposals;
    char wanted[SUBNET_ADDRESS]; /* the floating address that this node tries to hold, or "" */
    uint64_t renew_ms;
    uint64_t holder_ms; /* since when this node is the holder, or 0 */
    /* If this node has just lost quorum, it keeps the address until this time. The value is 0 at
     * all other times. */
    uint64_t gap_ends_ms;
};

void address_hold_or_release(struct address *a);
uint64_t address_next_wakeup_ms(const struct address *a);

#endif
