/*
 * addresses.h - implements `struct network_port`: looks up this host's addresses in the cluster's
 * networks, and the state of its VM networks.
 */
#ifndef CLUSTERD_ADAPTERS_ADDRESSES_H
#define CLUSTERD_ADAPTERS_ADDRESSES_H

#include "ports/network.h"

void addresses_init_network_port(struct network_port *out);
struct wiring addresses_find_wiring(void *ctx, const char *link_addresses, const char *witness_path);

#endif
