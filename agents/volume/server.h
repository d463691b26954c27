/* server.h - whether a server answers this host, within a bounded time. */
#ifndef CLUSTERD_AGENTS_SERVER_H
#define CLUSTERD_AGENTS_SERVER_H

#include <stdbool.h>

/*
 * Connects by TCP, within ms, and hangs up. greeting: what such a server says first; NULL: nothing. False,
 * and why has the reason: it does not answer, or says something else.
 */
bool server_answers(const char *host, const char *port, const char *greeting, long ms, char why[256]);

#endif
