/*
 * certificate.h - what each host has told of its certificates, and those that the hosts refuse since their
 * node was removed. Level 6. The hosts make all of them themselves: agents/host/certificates.c.
 */
#ifndef CLUSTERD_CORE_CERTIFICATE_H
#define CLUSTERD_CORE_CERTIFICATE_H

#include "core/apply/apply.h"

int apply_node_certificate(struct apply *a);
/* The node is removed: from now on the others refuse what it has. */
void certificate_revoke(struct state *s, const struct node *n);

#endif
