/*
 * route.h - finds the network ports through which this host reaches an address or its storage.
 *
 * It only asks the kernel: it sends no packet, resolves no name and never waits for storage. It does I/O, so
 * it is not part of libcommon.a.
 */
#ifndef CLUSTERD_COMMON_ROUTE_H
#define CLUSTERD_COMMON_ROUTE_H

#include "common/carrier.h"
#include "common/mount_table.h"
#include "common/wiring.h"

/* Takes a numeric address. For one of this host's own addresses, returns the ports of its interface. */
struct carrier_ports route_to_address(const char *address);
/* Returns the ports that lead to the server of the file system that contains `path`. They are unknown for a
 * block device, and if the mount shows no server address. `mounts` is MOUNTINFO, except in tests. */
struct carrier_ports route_to_storage(const char *mounts, const char *path);
enum route_sharing route_compare(const struct carrier_ports *a, const struct carrier_ports *b);

#endif
