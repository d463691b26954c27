/* certificate.h - the server's certificate: root writes it to API_SERVER_FILE, and the server reads it. */
#ifndef CLUSTERD_API_CERTIFICATE_H
#define CLUSTERD_API_CERTIFICATE_H

#include <gnutls/abstract.h>
#include <sys/types.h>

#include "common/err.h"

/* Publishes the operator's certificate, or else issues one unless the present one is current. Only `group`
 * can read the key. After a failure, the previous certificate stays in use. */
int certificate_update(gid_t group, struct err *err);

/* GnuTLS calls this for each handshake, so a new certificate needs no restart. */
gnutls_certificate_retrieve_function3 certificate_retrieve;

#endif
