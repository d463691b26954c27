/* identity.h - turns a client's user and group IDs into the names that roles and events use. */
#ifndef CLUSTERD_SERVICE_IDENTITY_H
#define CLUSTERD_SERVICE_IDENTITY_H

#include "service/ipc.h"
#include "service/request.h"

struct identity;

/* Blocks while it looks up IPC_LOOKERS and IPC_API_USER, so call it before the main loop runs. */
struct identity *identity_new(void);
void identity_free(struct identity *id);
/* The user ID of IPC_API_USER, or 0 if that user does not exist. */
uid_t identity_api_user(const struct identity *id);
/* Implements ipc_config.admit. `sh` is NULL until the daemon has read the cluster's state. */
int identity_admit(struct identity *id, const struct shell *sh, const struct ipc_peer *peer);
/* Sets ctx->uid, ctx->groups and ctx->by, for one request that arrives on this node. */
void identity_fill_context(struct identity *id, const struct ipc_peer *peer, const char *node,
                           struct request_ctx *ctx);

#endif
