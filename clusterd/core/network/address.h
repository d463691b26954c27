/*
 * address.h - the cluster's floating address (the option `address`), and the coordinator's report about it.
 */
#ifndef CLUSTERD_CORE_ADDRESS_H
#define CLUSTERD_CORE_ADDRESS_H

#include "core/apply/apply.h"

/* Rejects a new value of the option that is a node's own address. Otherwise discards the old report. */
int address_prepare_cluster_ip_change(struct apply *a, const char *address);
/* Whether a comma-separated list of addresses and host names contains `address`, which must be canonical. */
bool address_is_listed(const char *list, const char *address);
int apply_cluster_address_report(struct apply *a);
/* Returns the current coordinator's report, or NULL if it has not reported yet. */
const struct address_report *address_current_report(const struct state *s);

#endif
