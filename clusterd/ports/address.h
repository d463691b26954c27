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
    /* Assigns the address in the background, or renews it once, and releases any other. Returns the result of
     * the last completed attempt for this address. After ADDRESS_FAILED, err says why. */
    enum address_state (*hold)(void *ctx, const char *address, struct err *err);
    void (*release)(void *ctx);
    /* Returns 0 if the address fits this host's subnets. */
    int (*check)(void *ctx, const char *address, struct err *err);
};

#endif
