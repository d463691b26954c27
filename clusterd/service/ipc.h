/*
 * ipc.h - clusterctl's door: a libqb IPC server on the GLib loop. It moves bytes; what they mean is
 * request.c's.
 *
 * Root may connect, and members of one group, who may only look. Everything is bounded: clients, requests in
 * flight and answers that a client does not fetch (then it is dropped). Answers may come later; a client that
 * went away meanwhile is nobody's concern.
 */
#ifndef CLUSTERD_SERVICE_IPC_H
#define CLUSTERD_SERVICE_IPC_H

#include "common/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct ipc;

struct ipc_config {
    const char *name; /* of the service: IPC_NAME, or a test's own */
    gid_t lookers;    /* the group whose members may connect, too; 0: none */
    /* A request (not terminated). Its answer comes by ipc_answer(), from inside this call or later. looks:
     * who asks is not root, and may only look. */
    void (*handle)(void *ctx, const char *data, size_t len, uint64_t request, bool looks);
    void *ctx;
};

struct ipc *ipc_new(const struct ipc_config *c, struct err *err);
void ipc_free(struct ipc *ipc);
/* Who sent this unanswered request (login.h); empty for a read-only client. Borrowed. */
const char *ipc_user(const struct ipc *ipc, uint64_t request);
/* The user ID of the client that sent this unanswered request. */
uid_t ipc_uid(const struct ipc *ipc, uint64_t request);
/* Answers a request; one that nobody waits for any more is ignored. text is borrowed. */
void ipc_answer(struct ipc *ipc, uint64_t request, const char *text);

#endif
