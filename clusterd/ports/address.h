/*
 * address.h - assigns the cluster's floating address to this host.
 */
#ifndef CLUSTERD_PORTS_ADDRESS_H
#define CLUSTERD_PORTS_ADDRESS_H

#include "common/cluster_address.h"

enum address_state { ADDRESS_PENDING, ADDRESS_HELD, ADDRESS_FAILED };

/* The functions are NULL if the environment has no network to configure. */
struct address_port {
    void *ctx;
    /* Asks, without blocking, to assign the address to this host in place of any earlier floating address.
     * The address expires unless this call is repeated. Returns the result of the last completed attempt
     * for this address. After ADDRESS_FAILED, err says why. */
    enum address_state (*hold)(void *ctx, const char *address, struct err *err);
    void (*release)(void *ctx);
    /* Returns 0 if the address is in one of this host's subnets, so that it could be assigned here. */
    int (*check)(void *ctx, const char *address, struct err *err);
};

#endif
