/*
 * wire.h - what two sites say to each other: messages over TLS.
 *
 * A message is a length (4 bytes, the most significant first), a JSON object of that length, and as many
 * bytes of data as its member "bytes" says (message.h). The source's site asks, the other one answers.
 *
 * Each host shows the certificate that libvirt has of it. A site is known by its authority's: no host of
 * another cluster is root here for that, and none but a site that was accepted gets past the first message.
 */
#ifndef CLUSTERD_REPLICA_WIRE_H
#define CLUSTERD_REPLICA_WIRE_H

#include <gnutls/gnutls.h>
#include <json-c/json.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/rc.h"
#include "pki/pki.h"
#include "replica/protocol/message.h"

#define WIRE_VERSION     1 /* of what this version says */
#define WIRE_OLDEST      1 /* … and the oldest that it understands */
#define WIRE_PORT        5414
#define WIRE_SILENT_MS   20000 /* nothing heard for so long: the line is dead */
#define WIRE_FINGERPRINT PKI_FINGERPRINT

struct wire;

/* Whether the code reports a failure of the connection, rather than of a request. */
static inline bool wire_is_down(int rc)
{
    return rc == RC_UNREACHABLE || rc == RC_TIMED_OUT;
}

/*
 * Connects to "HOST", "HOST:PORT", "[IPV6]:PORT" or a bare IPv6 address, as the host whose ca.pem, host.pem
 * and host.key lie in `pki`. peer: the authority that the other side must have, whatever its address.
 * RC_UNREACHABLE, or RC_DENIED: another site answers there, or its certificate is no good.
 */
int wire_connect(struct wire **out, const char *pki, const char *address, const char peer[WIRE_FINGERPRINT],
                 long ms, struct err *e);
/* The other side of an accepted connection, which is taken over. peer: gets the authority of whoever is
 * there; whether it may do anything is the caller's to say. */
int wire_accept(struct wire **out, const char *pki, int fd, char peer[WIRE_FINGERPRINT], long ms,
                struct err *e);
void wire_close(struct wire *w);

/* message is taken over. data: as many bytes as its member "bytes" says. */
int wire_send(struct wire *w, struct json_object *message, const void *data, struct err *e);
/*
 * *message is owned by the caller; data gets what belongs to it, and needs MESSAGE_DATA_MAX bytes; NULL: none
 * is taken, and len may be NULL. RC_TIMED_OUT: it has been silent for ms; RC_UNREACHABLE: the line is dead,
 * or the other side has closed it.
 */
int wire_receive(struct wire *w, struct json_object **message, void *data, size_t *len, long ms,
                 struct err *e);

/* Something has come that wire_receive() would return, or begin to. */
bool wire_heard(struct wire *w);

/* Says every few seconds that an answer is still being worked on; nothing else may use w until wire_idle().
 * wire_receive() at the other side goes on waiting. */
int wire_busy(struct wire *w, struct err *e);
void wire_idle(struct wire *w);

#endif
