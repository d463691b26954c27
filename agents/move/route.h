/* route.h - finds the URI at which this host reaches another node's libvirt. */
#ifndef CLUSTERD_AGENTS_ROUTE_H
#define CLUSTERD_AGENTS_ROUTE_H

#include "base/virt.h"
#include "move/channel.h"

/*
 * Finds a working route to a node's libvirt within `timeout_ms` milliseconds. `addresses` is the node's
 * comma-separated IP addresses, or "". Tries TLS to each address if this host has a certificate, and then
 * `fallback_uri`; `channel` (the migration_transport setting) can rule out either. A route is tested by
 * querying the state of this agent's VM on that node, which is stored in *vm_state_there.
 *
 * Returns RC_OK, RC_REFUSED if `channel` allows no route, or RC_UNREACHABLE with each route's error in err.
 */
int route_find_reachable(enum channel channel, const char *addresses, const char *fallback_uri,
                         long timeout_ms, struct route *route, enum virt_state *vm_state_there,
                         struct err *err);
/* Tells clusterd that route_find_reachable() has failed with this error. */
void route_say_closed(const struct err *why);

#endif
