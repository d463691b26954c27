/*
 * pki.h - creates and checks the cluster's certificates, as PEM text.
 *
 * A cluster has two certificate authorities (CAs): one trusted by libvirt and one trusted by QEMU. Each
 * host has one certificate from each CA, used as both server and client certificate. A libvirt certificate
 * gives root access to all hosts. QEMU reads its own key and could be compromised by a guest, so its
 * certificate gives access only to live migration ports.
 *
 * Every PEM text in this interface has two parts: libvirt's first, then QEMU's.
 */
#ifndef CLUSTERD_PKI_PKI_H
#define CLUSTERD_PKI_PKI_H

#include "common/err.h"

/* On a cluster member, holds ca.pem, ca.key, host.pem and host.key. */
#define PKI_DIR "/etc/clusterd/pki"
/* File in PKI_DIR with a second trusted CA, while the cluster's CA is being replaced. */
#define PKI_OTHER_CA "other-ca.pem"

enum pki_part { PKI_LIBVIRT, PKI_QEMU, PKI_PARTS };

/* Certificates and their private keys. Both strings are owned, and NULL if absent. */
struct pki_pair {
    char *cert, *key;
};

/* Creates both CAs of a cluster. */
int pki_make_ca(const char *cluster, struct pki_pair *ca, struct err *err);
/*
 * Issues the certificates for the host `host_name` (its `uname -n`). `alt_names` lists n further names and IP
 * addresses of the host. The cluster's name is taken from the CAs.
 */
int pki_issue_host_certificate(const struct pki_pair *ca, const char *host_name, const char *const *alt_names,
                               unsigned alt_name_count, struct pki_pair *host, struct err *err);
/* Frees the pair, and overwrites the keys first. */
void pki_fini(struct pki_pair *pair);

/* Returns the public Diffie-Hellman parameters of a standard group (RFC 7919). Without them, QEMU would
 * spend seconds generating parameters for each migration. The caller frees the result; NULL if out of
 * memory. */
char *pki_dh_params(void);

/* Returns a copy of the libvirt or the QEMU block of a two-block PEM text, or NULL if that block is
 * missing. The caller frees it. */
char *pki_extract_libvirt_or_qemu_pem(const char *pem, enum pki_part part);
/* Checks that both of a host's certificates were issued by the CAs in `ca`, are valid by this host's
 * clock, and match their private keys. Returns RC_BAD_INPUT with the reason otherwise. */
int pki_verify_host_certificate(const char *ca, const struct pki_pair *host, struct err *err);
/* Copies the certificate's i-th subject alternative name or IP address. Returns false, with `out` empty,
 * if there is none. */
bool pki_subject_alt_name(const char *cert, unsigned i, char out[256]);
/* Returns the percentage of the certificate's validity period that remains; 0 if it is expired or
 * unreadable. */
int pki_validity_left_percent(const char *cert);
/* pki_fingerprint() writes the SHA-256 of the text's first certificate in hexadecimal. Sites identify each
 * other's CA by this fingerprint. Returns false, with `out` empty, if the text has no certificate. */
#define PKI_FINGERPRINT 65
bool pki_fingerprint(const char *pem, char out[PKI_FINGERPRINT]);
/* Returns true if the text's first certificate was issued by clusterd, for any cluster. */
bool pki_issued_by_clusterd(const char *pem);

#endif
