/*
 * addresses.h - this host's addresses in the cluster's networks, and the networks of its VMs, as the kernel
 * has them.
 */
#ifndef CLUSTERD_ADAPTERS_ADDRESSES_H
#define CLUSTERD_ADAPTERS_ADDRESSES_H

#include "ports/network.h"

void addresses_port(struct network_port *out);

#endif
