/*
 * tls.h - a TLS 1.3 connection between two hosts. Each presents its libvirt certificate and its CA's.
 *
 * The handshake accepts any peer. The caller must then authorize it with one of the tls_verify functions.
 */
#ifndef CLUSTERD_PKI_TLS_H
#define CLUSTERD_PKI_TLS_H

#include <gnutls/gnutls.h>
#include <stddef.h>
#include <stdint.h>

#include "pki/pki.h"

#define TLS_SILENT_MS 20000 /* a connection whose peer acknowledges nothing for this long counts as dead */

/* The caller sets the first three members, and leaves the others zero. */
struct tls {
    int fd; /* a connected socket, owned; -1 if there is none */
    bool is_server;
    const char *peer; /* for messages, such as "the other site"; borrowed */
    gnutls_certificate_credentials_t cred;
    gnutls_session_t session;
};

/* Returns a connected socket, or -1 with the reason in *why. The timeout does not apply to name resolution.
 */
int tls_connect_socket(const char *host, const char *port, long timeout_ms, const char **why);

/*
 * Makes the socket non-blocking, enables TCP keepalive, and performs the handshake with ca.pem, host.pem
 * and host.key from `pki_dir`. Returns RC_NOT_FOUND if one of them is missing. `deadline_ms` is a time of
 * monotonic_ms(). Call tls_close() even after a failure.
 */
int tls_handshake(struct tls *t, const char *pki_dir, int64_t deadline_ms, struct err *e);
void tls_close(struct tls *t);

/*
 * Verifies the peer's certificate, and gets the fingerprint of the CA certificate that came with it.
 * Returns RC_DENIED if the peer presented no certificate, if it is not valid by this host's clock, or if
 * that CA did not issue it.
 */
int tls_verify_peer_and_get_ca(const struct tls *t, char ca_fingerprint[PKI_FINGERPRINT], struct err *e);
/* Returns RC_DENIED unless this host's libvirt would accept the peer too: the certificate must be from this
 * cluster's libvirt CA, and not be revoked. */
int tls_verify_peer_is_member(const struct tls *t, const char *pki_dir, struct err *e);

/* Fails if the peer accepts nothing for TLS_SILENT_MS. */
int tls_send_all(struct tls *t, const void *from, size_t len, struct err *e);
/* Receives exactly `len` bytes. After the first byte, the peer may be silent for TLS_SILENT_MS at a time. */
int tls_receive_all(struct tls *t, void *to, size_t len, int64_t first_byte_timeout_ms, struct err *e);
bool tls_has_input(const struct tls *t);

#endif
