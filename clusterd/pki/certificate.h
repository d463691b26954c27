/* certificate.h - the steps of making a certificate, for the files of pki/. They return GnuTLS's codes. */
#ifndef CLUSTERD_PKI_CERTIFICATE_H
#define CLUSTERD_PKI_CERTIFICATE_H

#include <gnutls/x509.h>

#include "pki/pki.h"

#define SERIAL_BYTES 16

struct cert_and_key {
    gnutls_x509_privkey_t key;
    gnutls_x509_crt_t cert;
};

void cert_and_key_fini(struct cert_and_key *m);
/* Creates a certificate for out->key, with the fields that all certificates share: a random serial number,
 * the subject and the validity period. */
int init_certificate(struct cert_and_key *out, const char *org, const char *common_name, time_t from,
                     time_t until);
int generate_key_and_init_certificate(struct cert_and_key *out, const char *org, const char *common_name,
                                      long valid_days);
/* Loads into m the libvirt or the QEMU certificate, as `part` selects, from the PEM text `cert`. Also
 * loads its private key unless `key` is NULL. */
int load_libvirt_or_qemu_cert_and_key(const char *cert, const char *key, enum pki_part part,
                                      struct cert_and_key *m);
/* Reads the cluster's name from the CA's subject. */
int read_cluster_name(gnutls_x509_crt_t ca, char *out, size_t size);
/* Adds an IP address or a DNS name. */
int add_subject_alt_name(gnutls_x509_crt_t cert, const char *name);
/* Sets the key identifiers, which are needed to build a chain when two CAs have the same name. */
int set_key_identifiers(gnutls_x509_crt_t cert, gnutls_x509_crt_t issuer);
/* Appends the certificate and the key to those in `out`. */
int export_pem(const struct cert_and_key *m, struct pki_pair *out);
/* This one returns a code of rc.h. */
int set_creation_error(struct err *err, const char *object_name, int gnutls_rc);

#endif
