/*
 * carrier.h - finds out whether the cable below a bridge, bond or VLAN is connected, and how fast it is.
 * It reads sysfs, so it is not part of libcommon.a.
 */
#ifndef CLUSTERD_COMMON_CARRIER_H
#define CLUSTERD_COMMON_CARRIER_H

#include <net/if.h>

#define CARRIER_SYSFS "/sys/class/net"

enum carrier {
    CARRIER_UNWATCHED, /* no device below it reflects a cable */
    CARRIER_DOWN,
    CARRIER_UP
};

/* Judges the devices below `interface`, and not its own state: a bridge keeps its carrier while any VM is
 * attached. `sysfs` is CARRIER_SYSFS, except in tests. */
enum carrier carrier_below(const char *sysfs, const char *interface);

/* Returns the link speed in Mbit/s, or -1 if it is unknown. The kernel's own figure for a bridge includes the
 * nominal speed of the VMs' ports. */
long carrier_speed(const char *sysfs, const char *interface);

/* Returns the smallest MTU of the interface and the devices below it, or 0 if it does not exist. A host-only
 * bridge has 0 too, because its MTU follows its guests. */
long carrier_mtu(const char *sysfs, const char *interface);

/* Returns how long the slowest bond at or below the interface needs to drop a port whose cable has failed.
 * Returns 0 without a bond, and -1 if a bond does not monitor its ports. */
long carrier_bond_delay_ms(const char *sysfs, const char *interface);

/* Returns "slow" or "fast" for an LACP bond, or a bridge or VLAN above one. Otherwise returns NULL. */
const char *carrier_lacp_rate(const char *sysfs, const char *interface);

/* Returns how long a new port of the bridge carries no traffic because of STP. Returns 0 if the kernel does
 * not run STP there, and for a host-only bridge, whose guests lose their connections in any migration. */
long carrier_stp_delay_ms(const char *sysfs, const char *bridge);

/* The remedy for such a delay. */
#define CARRIER_STP_HINT                                                                                     \
    "turn STP off in the bridge's configuration (bridge_stp off, or nmcli connection modify NAME "           \
    "bridge.stp no), "                                                                                       \
    "and now: ip link set BRIDGE type bridge stp_state 0"

/* Whether the interface is a bridge whose ports all belong to VMs and containers. */
bool carrier_is_host_only_bridge(const char *sysfs, const char *interface);

#define CARRIER_PORTS_MAX 8

/* The lowest devices below an interface, without those of guests. All zero: nothing is known. */
struct carrier_ports {
    char name[CARRIER_PORTS_MAX][IF_NAMESIZE];
    unsigned n;
    unsigned connected; /* how many have a carrier */
    bool complete;      /* each has its own cable, unlike a tunnel or a port of Open vSwitch */
};

struct carrier_ports carrier_list_ports(const char *sysfs, const char *interface);

#endif
