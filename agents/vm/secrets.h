/* secrets.h - whether this host's libvirt has the secrets that a VM's disks name. */
#ifndef CLUSTERD_AGENTS_SECRETS_H
#define CLUSTERD_AGENTS_SECRETS_H

#include "common/err.h"
#include "domain/domain.h"

/*
 * RC_OK, and why ("" or in words) has the first that is missing; else it is not known. It asks by a
 * connection that may only read: their values are not to be had by it.
 */
int secrets_look(const struct domain *d, char why[512], struct err *e);

#endif
