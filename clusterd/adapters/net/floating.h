/*
 * floating.h - holds the cluster's floating address on this host.
 *
 * A thread does the work, because checking for a duplicate address takes time and a network driver can
 * block netlink requests. The address has a limited lifetime, and the thread renews it only when the main
 * loop asks. So it also expires if only the main loop hangs.
 */
#ifndef CLUSTERD_ADAPTERS_FLOATING_H
#define CLUSTERD_ADAPTERS_FLOATING_H

#include "ports/address.h"

struct floating;

/* host: this node's name, for messages; borrowed. */
struct floating *floating_new(const char *host);
void floating_init_address_port(struct floating *f, struct address_port *out);
/* Removes the address. f may be NULL. */
void floating_free(struct floating *f);

#endif
