/*
 * address.h - the cluster's floating address (the option `address`): which node should hold it, and that
 * node's report of whether it does.
 */
#ifndef CLUSTERD_CORE_ADDRESS_H
#define CLUSTERD_CORE_ADDRESS_H

#include "core/apply/apply.h"

/* Call this before the option `address` changes. Rejects an address that a node already has as its own.
 * Otherwise discards the report about the old address. */
int address_prepare_cluster_ip_change(struct apply *a, const char *address);
/* Whether a comma-separated list of addresses and host names contains `address`, which must be canonical. */
bool address_is_listed(const char *list, const char *address);
int apply_cluster_address_report(struct apply *a);
/* Returns the coordinator, or if that is draining or drained, the first active node among those `present`, if
 * there is one. Nodes can briefly disagree; the port never takes an address that another host answers for. */
uint32_t address_choose_holder(const struct state *s, node_set present);
/* Returns the report that `holder` has made in this term, or NULL. */
const struct address_report *address_current_report(const struct state *s, uint32_t holder);

#endif
