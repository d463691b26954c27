/*
 * wire.h - the TLS connection over which two sites exchange messages.
 *
 * A message is a 4-byte big-endian length, a JSON object of that length, and as many data bytes as its
 * member "bytes" specifies (message.h). The primary site sends requests, and the replica site replies.
 *
 * Each host presents its libvirt certificate, and a site is identified by its CA certificate. Accepting
 * that CA for replication does not give the other cluster's hosts access to libvirt here. The connection
 * is closed after the first message unless an operator has accepted the site.
 */
#ifndef CLUSTERD_REPLICA_WIRE_H
#define CLUSTERD_REPLICA_WIRE_H

#include <gnutls/gnutls.h>
#include <json-c/json.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/rc.h"
#include "pki/tls.h"
#include "replica/protocol/message.h"

#define WIRE_VERSION     1 /* the protocol version that this build speaks */
#define WIRE_OLDEST      1 /* the oldest protocol version that this build understands */
#define WIRE_PORT        5414
#define WIRE_SILENT_MS   TLS_SILENT_MS
#define WIRE_FINGERPRINT PKI_FINGERPRINT

struct wire;

/* True if the error code `rc` means that the connection failed, rather than just one request. */
static inline bool wire_is_down(int rc)
{
    return rc == RC_UNREACHABLE || rc == RC_TIMED_OUT;
}

/*
 * Connects to "HOST", "HOST:PORT", "[IPV6]:PORT" or a bare IPv6 address, using ca.pem, host.pem and
 * host.key from the directory `pki_dir`. `expected_ca_fingerprint` is the CA fingerprint that the other site
 * must have, whatever its address. Fails with RC_UNREACHABLE, or with RC_DENIED if a different site answers
 * or its certificate is invalid.
 */
int wire_connect(struct wire **out, const char *pki_dir, const char *address,
                 const char expected_ca_fingerprint[WIRE_FINGERPRINT], long timeout_ms, struct err *e);
/* Performs the server's handshake on an accepted socket, and takes ownership of `fd`. `peer_ca_fingerprint`
 * receives the client's CA fingerprint; the caller must decide whether that site is authorized. */
int wire_accept(struct wire **out, const char *pki_dir, int fd, char peer_ca_fingerprint[WIRE_FINGERPRINT],
                long timeout_ms, struct err *e);
void wire_close(struct wire *w);

/* Sends a message and takes ownership of it. `data` holds as many bytes as its member "bytes" specifies. */
int wire_send(struct wire *w, struct json_object *message, const void *data, struct err *e);
/*
 * Receives a message, owned by the caller. `data` receives its payload and must hold MESSAGE_DATA_MAX
 * bytes. If `data` is NULL, no payload is accepted and `len` may be NULL. Returns RC_TIMED_OUT if the peer
 * is silent for `timeout_ms`, or RC_UNREACHABLE if the connection is dead or closed.
 */
int wire_receive(struct wire *w, struct json_object **message, void *data, size_t *len, long timeout_ms,
                 struct err *e);

/* True if at least the beginning of a message is waiting for wire_receive(). */
bool wire_has_input(struct wire *w);

/* Starts a thread that sends "busy" every few seconds, so that the peer's wire_receive() keeps waiting for
 * the reply. The caller must not use `w` until wire_stop_keepalive(). */
int wire_start_keepalive(struct wire *w, struct err *e);
void wire_stop_keepalive(struct wire *w);

#endif
