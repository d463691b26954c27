/*
 * netlink.h - reads and changes this host's IP addresses. It does I/O, so it is not part of libcommon.a.
 *
 * The cluster's floating address is a /32 or /128 with a preferred lifetime of 0 ("deprecated") and a
 * valid lifetime of a few seconds. The kernel does not choose such an address as a source, and these
 * properties distinguish it from the host's own addresses.
 */
#ifndef CLUSTERD_COMMON_NETLINK_H
#define CLUSTERD_COMMON_NETLINK_H

#include <ifaddrs.h>

#include "common/cluster_address.h"

struct netlink_dump {
    struct host_address *list; /* owned */
    unsigned n;
    bool interrupted;         /* the addresses changed during the dump, so some might be missing */
    unsigned route_interface; /* from the reply to a route query */
};

/* These return 0 or an errno value. */

/* Appends the addresses in one datagram to `out`, unless that is NULL. Sets *complete at the last message. */
int netlink_parse_reply(void *reply, size_t len, struct netlink_dump *out, bool *complete);
/* The caller frees *list, also after a failure. */
int netlink_list_host_addresses(struct host_address **list, unsigned *n);
/* Adds the floating address. If it already exists, the call restarts its lifetime if `renew` is set, and
 * fails otherwise. */
int netlink_add_floating_address(const char *address, unsigned interface, bool renew);
int netlink_remove_floating_address(const char *address, unsigned interface);

/* Returns the index of the interface that has this numeric address, or else leads to it. Returns 0 if there
 * is no route, or one with several next hops. */
unsigned netlink_route_interface(const char *address);

/* Whether an entry from getifaddrs(), which does not report lifetimes, is the floating address. */
bool netlink_is_floating_address(const struct ifaddrs *entry);

#endif
