/*
 * api_server.h - runs clusterd-api (api/main.c) while the cluster option `api` is set, and keeps its
 * certificate current. The daemon itself handles neither TLS nor HTTP.
 */
#ifndef CLUSTERD_ADAPTERS_API_SERVER_H
#define CLUSTERD_ADAPTERS_API_SERVER_H

#include "core/options.h"
#include "ports/ports.h"

struct api_server;

/* All members are borrowed. */
struct api_server_config {
    const char *program, *node;
    const struct clock_port *clock;
    const struct options *(*options)(void *ctx);
    void *ctx;
};

struct api_server *api_server_new(const struct api_server_config *c);
/* Why the server or its certificate has last failed, or NULL. Valid until the main loop runs again. */
const char *api_server_failure(const struct api_server *a);
/* The server exits too. NULL is legal. */
void api_server_free(struct api_server *a);

#endif
