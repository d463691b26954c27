/*
 * consoles.h - starts the program `console` (agents/console/console.c) for each console that a local user
 * opens, and for each connection to CONSOLE_PORT. The daemon itself handles neither TLS nor console data.
 */
#ifndef CLUSTERD_ADAPTERS_CONSOLES_H
#define CLUSTERD_ADAPTERS_CONSOLES_H

#include <stdint.h>

#include "ports/console.h"

/* Limits for simultaneous consoles on one node. Neither users nor other hosts can use up root's share. */
#define CONSOLES_PER_GROUP 64 /* for each of: root, all other users together, and other hosts */
#define CONSOLES_PER_USER  16

struct consoles;

/* Both texts are borrowed. If `tcp_port` is in use, logs a warning and keeps trying. */
struct consoles *consoles_new(const char *program, const char *hypervisor, uint16_t tcp_port);
/* Closes all consoles. NULL is legal. */
void consoles_free(struct consoles *c);
void consoles_init_port(struct consoles *c, struct console_port *port);

#endif
