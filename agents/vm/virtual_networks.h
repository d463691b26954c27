/*
 * virtual_networks.h - whether this host's libvirt has the networks that a VM's cards name (REQ-L10).
 */
#ifndef CLUSTERD_AGENTS_VIRTUAL_NETWORKS_H
#define CLUSTERD_AGENTS_VIRTUAL_NETWORKS_H

#include "common/err.h"
#include "domain/needs.h"

/* why: the first that is missing or off here, with what to do; "": none. RC_OK, or e says why it cannot be
 * told. */
int virtual_networks_look(const struct domain_needs *needs, char why[512], struct err *e);

#endif
