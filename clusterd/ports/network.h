/*
 * network.h - where this host is in the cluster's networks, and whether it has those of VMs.
 */
#ifndef CLUSTERD_PORTS_NETWORK_H
#define CLUSTERD_PORTS_NETWORK_H

#include "common/subnet.h"

enum uplink { UPLINK_NONE, UPLINK_DOWN, UPLINK_UP };

struct network_port {
    void *ctx;
    /* The host's address in a subnet ("10.9.0.0/24"), empty: it has none there, and whether the link is up.
     * Of several it prefers the one that `address` has already. False: that cannot be seen now. NULL: nobody
     * looks. */
    bool (*find)(void *ctx, const char *subnet, char address[SUBNET_ADDRESS], bool *up);
    /* What a VM's card names, "bridge:br0" or "network:default", is here and on. NULL: nobody looks. */
    bool (*has)(void *ctx, const char *name);
    /* Whether its bridge has a port other than a VM's, and one with a carrier. NULL: this is not checked. */
    enum uplink (*uplink)(void *ctx, const char *name);
};

#endif
