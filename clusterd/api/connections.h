/*
 * connections.h - closes connections that are slow, idle or too many. All functions are thread-safe.
 *
 * A new connection is never refused. It displaces the oldest one whose request is not running, so a client
 * that holds connections open locks nobody out. admission.h limits the requests that run.
 */
#ifndef CLUSTERD_API_CONNECTIONS_H
#define CLUSTERD_API_CONNECTIONS_H

#include <sys/socket.h>

enum connection_phase { CONNECTION_RECEIVES, CONNECTION_RUNS, CONNECTION_SENDS };

struct connection;

struct connection *connection_new(int fd, const struct sockaddr *peer);
void connection_free(struct connection *c);
void connection_set_phase(struct connection *c, enum connection_phase phase);
/* The peer's IPv4 address, or its IPv6 network of 64 bits. */
const char *connection_address(const struct connection *c);
/* Call this every second. */
void connections_close_overdue(void);

#endif
