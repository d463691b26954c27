/* relay.h - the TLS connection that carries one console between two nodes of a cluster. */
#ifndef CLUSTERD_AGENTS_CONSOLE_RELAY_H
#define CLUSTERD_AGENTS_CONSOLE_RELAY_H

#include "common/console.h"
#include "common/pump.h"
#include "pki/tls.h"

struct relay_target {
    const char *node;
    const char *addresses; /* separated by commas; tried in turn */
    unsigned port;
};

/* Connects to the VM's node, verifies that it is a member of this cluster, and sends the request. Every
 * failure is RC_UNREACHABLE. Call tls_close() in any case. */
int relay_connect(struct tls *t, const char *pki_dir, const struct relay_target *to,
                  const struct console_request *r, struct err *e);
/*
 * Takes ownership of an accepted socket, and receives the request of a member of this cluster. Returns
 * RC_DENIED for any other host. That host, or one with an invalid request, has then been sent the reason.
 * Call tls_close() in any case.
 */
int relay_accept(struct tls *t, const char *pki_dir, int fd, struct console_request *r, struct err *e);
int relay_send_reply(struct tls *t, const struct err *result);
/* Borrows `t`. */
struct pump_end relay_pump_end(struct tls *t);

#endif
