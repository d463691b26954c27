/*
 * network.h - queries this host's addresses in the cluster's networks, and the state of its VM networks.
 * Each function may be NULL, which disables that check.
 */
#ifndef CLUSTERD_PORTS_NETWORK_H
#define CLUSTERD_PORTS_NETWORK_H

#include <stdint.h>

#include "common/subnet.h"
#include "common/wiring.h"

#define BRIDGE_NAME_SIZE 16 /* IF_NAMESIZE */

enum uplink { UPLINK_NONE, UPLINK_DOWN, UPLINK_UP };

struct network_port {
    void *ctx;
    /* Sets `address` to the host's address in a subnet ("10.9.0.0/24"), or to "" if it has none, and *up
     * to the link's state. If the host has several addresses there, prefers the one that `address` holds
     * on entry. Returns false if the lookup failed. */
    bool (*find)(void *ctx, const char *subnet, char address[SUBNET_ADDRESS], bool *up);
    /* Returns true if a VM network ("bridge:br0" or "network:default") exists on this host and is active. */
    bool (*has)(void *ctx, const char *name);
    /* Returns UPLINK_NONE if the network's bridge has no uplink (a port that is not a VM's), UPLINK_UP if
     * an uplink has a carrier, and otherwise UPLINK_DOWN. */
    enum uplink (*uplink)(void *ctx, const char *name);
    /* Finds the bridge of a VM network. Returns false if it has none. */
    bool (*bridge)(void *ctx, const char *name, char bridge[BRIDGE_NAME_SIZE]);
    /* Returns how long a VM that arrives on the network is unreachable because of STP. May be NULL. */
    uint32_t (*stp_delay_ms)(void *ctx, const char *name);
    /* Returns the MTU of a VM network or of a macvtap parent ("device:eth0"), or 0 if it is unknown or has
     * no uplink. */
    uint32_t (*mtu)(void *ctx, const char *name);
    /* `link_addresses` are this host's own, separated by commas. */
    struct wiring (*wiring)(void *ctx, const char *link_addresses, const char *witness_path);
};

#endif
