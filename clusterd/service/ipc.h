/*
 * ipc.h - clusterctl's door: a libqb IPC server on the GLib loop. It moves bytes; what they mean is
 * request.c's.
 *
 * Root may connect, and the users that `admit` accepts. Everything is bounded: clients, requests in flight
 * and answers that a client does not fetch (then it is dropped). Answers may come later; a client that went
 * away meanwhile is nobody's concern.
 *
 * Root has connections of its own. When the connections run out, idle clients and those that do not fetch
 * their answer are evicted. A client that waits for the daemon never is.
 *
 * The HTTPS API's user has connections of its own too. Its requests are handled one at a time, and get at
 * most a quarter of the daemon's time, so that no number of them delays a failover by more than a third.
 */
#ifndef CLUSTERD_SERVICE_IPC_H
#define CLUSTERD_SERVICE_IPC_H

#include "common/err.h"
#include "service/login.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct ipc;

/* A client's credentials, which the kernel recorded when it connected. The client cannot forge them. */
struct ipc_peer {
    uid_t uid;
    gid_t *group; /* the primary and the supplementary groups */
    size_t groups;
    char login[LOGIN_SIZE]; /* only for root: who has logged in */
};

struct ipc_config {
    const char *name; /* of the service: IPC_NAME, or a test's own */
    /* Decides about a user other than root: 0, or a negative errno. After -EAGAIN, the client retries. */
    int (*admit)(void *ctx, const struct ipc_peer *peer);
    /* A request (not terminated). Its answer comes by ipc_answer(), from inside this call or later. */
    void (*handle)(void *ctx, const char *data, size_t len, uint64_t request, const struct ipc_peer *peer);
    void *ctx;
    uid_t api_user; /* 0: none */
};

struct ipc *ipc_new(const struct ipc_config *c, struct err *err);
void ipc_free(struct ipc *ipc);
/* Answers a request; one that nobody waits for any more is ignored. text is borrowed. */
void ipc_answer(struct ipc *ipc, uint64_t request, const char *text);

#endif
