/*
 * cluster_address.h - which IP addresses can be the cluster's floating address (the option `address`).
 */
#ifndef CLUSTERD_COMMON_CLUSTER_ADDRESS_H
#define CLUSTERD_COMMON_CLUSTER_ADDRESS_H

#include "common/err.h"
#include "common/subnet.h"

#define CLUSTER_ADDRESS_LIFETIME_S 6 /* the kernel removes the address this long after its last renewal */

#define CLUSTER_ADDRESS_HINT                                                                                 \
    "choose an unused address in a subnet that all hosts share; to list the subnets: ip -brief address"

/* An address of one of a host's interfaces. */
struct host_address {
    char address[SUBNET_ADDRESS]; /* canonical, as inet_ntop() writes it */
    unsigned prefix;
    unsigned interface; /* the kernel's index */
    bool floating;      /* True if clusterd assigned this address as the cluster's floating address. */
};

/* Validates the text of a floating address, and writes its canonical form, which is empty for "none" and
 * "". Returns 0 or RC_USAGE. */
int cluster_address_parse(const char *text, char out[SUBNET_ADDRESS], struct err *err);
/* `host_addresses` has the host's n addresses. Returns the one with the smallest subnet that contains the
 * floating `address`, which must be canonical. Returns NULL and sets err if the host cannot hold the floating
 * address. */
const struct host_address *cluster_address_find_host_ip_in_subnet(const char *address, const char *host_name,
                                                                  const struct host_address *host_addresses,
                                                                  unsigned n, struct err *err);

#endif
