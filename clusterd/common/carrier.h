/*
 * carrier.h - finds out whether the cable below a bridge, bond or VLAN is connected. It reads sysfs, so it is
 * not part of libcommon.a.
 */
#ifndef CLUSTERD_COMMON_CARRIER_H
#define CLUSTERD_COMMON_CARRIER_H

#define CARRIER_SYSFS "/sys/class/net"

enum carrier {
    CARRIER_UNWATCHED, /* no device below it reflects a cable */
    CARRIER_DOWN,
    CARRIER_UP
};

/* Judges the devices below `interface`, and not its own state: a bridge keeps its carrier while any VM is
 * attached. `sysfs` is CARRIER_SYSFS, except in tests. */
enum carrier carrier_below(const char *sysfs, const char *interface);

#endif
