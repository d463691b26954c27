/* sim_network.h - networks for migrations, whose links fail. */
#ifndef SIM_NETWORK_H
#define SIM_NETWORK_H

#include "ports/address.h"
#include "ports/network.h"
#include "sim.h"

/* Where a host is: its number is part of its addresses. */
void network_port(struct network_port *out, struct host *h);
/* Holds the cluster address, unless a link is down. */
struct address_port address_port(struct host *h);
/* An operator adds or removes one. False: he has no such wish. */
bool network_wish(struct event *e, const struct state *st);

#endif
