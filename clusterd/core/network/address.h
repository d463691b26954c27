/*
 * address.h - the cluster's floating address (the option `address`), and the coordinator's report of
 * whether it holds that address.
 */
#ifndef CLUSTERD_CORE_ADDRESS_H
#define CLUSTERD_CORE_ADDRESS_H

#include "core/apply/apply.h"

/* Call this before the option `address` changes. Rejects an address that a node already has as its own.
 * Otherwise discards the coordinator's report about the old address. */
int address_prepare_cluster_ip_change(struct apply *a, const char *address);
/* Whether a comma-separated list of addresses and host names contains `address`, which must be canonical. */
bool address_is_listed(const char *list, const char *address);
int apply_cluster_address_report(struct apply *a);
/* Returns the current coordinator's report of whether it holds the floating address, or NULL if it has not
 * reported yet. */
const struct address_report *address_current_report(const struct state *s);

#endif
