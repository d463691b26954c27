/*
 * certificate.h - the certificate status that each node reports, and the list of revoked certificates
 * (feature level 6). The hosts create the certificates themselves, in agents/host/certificates.c.
 */
#ifndef CLUSTERD_CORE_CERTIFICATE_H
#define CLUSTERD_CORE_CERTIFICATE_H

#include "core/apply/apply.h"

int apply_node_certificate(struct apply *a);
/* Revokes the node's current certificates, because the node is removed or has replaced them. */
void certificate_revoke(struct state *s, const struct node *n);

#endif
