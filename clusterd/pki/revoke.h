/* revoke.h - revokes, by serial number, the certificates of hosts that have left the cluster. */
#ifndef CLUSTERD_PKI_REVOKE_H
#define CLUSTERD_PKI_REVOKE_H

#include "pki/pki.h"

#include <gnutls/gnutls.h>

#define PKI_SERIAL_SIZE  33 /* hexadecimal digits, and a NUL or a space */
#define PKI_SERIALS_SIZE (PKI_PARTS * PKI_SERIAL_SIZE)

/* Writes the serial numbers of a host's two certificates, separated by a space. Returns false, with `out`
 * empty, if either certificate is missing. */
bool pki_format_certificate_serials(const char *cert, char out[PKI_SERIALS_SIZE]);
/* Returns true if either of the host's serial numbers is in the space-separated list. */
bool pki_is_revoked(const char *cert, const char *revoked_serials);
/* The same for one certificate as a TLS peer presents it. Also true if it cannot be parsed. */
bool pki_der_is_revoked(const gnutls_datum_t *der, const char *revoked_serials);
/*
 * Creates the certificate revocation lists (CRLs) for libvirt and QEMU, concatenated in that order. Skips
 * words in `revoked_serials` that are not serial numbers. The caller frees *crl.
 */
int pki_create_revocation_list(const struct pki_pair *ca, const char *revoked_serials, char **crl,
                               struct err *err);

#endif
