/*
 * ipc.h - what clusterctl and clusterd agree on, below the JSON.
 *
 * A message is libqb's header (struct qb_ipc_request_header, struct qb_ipc_response_header) and, right behind
 * it, one JSON object in UTF-8 without a NUL; header.size counts both. An answer comes in pieces, since the
 * kernel takes no more at once than net.core.wmem_max allows: all but the last have IPC_MORE_ID.
 */
#ifndef CLUSTERD_COMMON_IPC_H
#define CLUSTERD_COMMON_IPC_H

#include <errno.h>

#define IPC_NAME           "clusterd"       /* libqb service, QB_IPC_SOCKET */
#define IPC_LOOKERS        "clusterd"       /* the group whose members have the level view */
#define IPC_API_USER       "clusterd-api"   /* may connect, but has no rights without a token */
#define IPC_TOKEN_VARIABLE "CLUSTERD_TOKEN" /* clients send its value as the "token" of each request */
#define IPC_VERSION        1                /* "v" of a request */
#define IPC_MESSAGE_MAX    (1024 * 1024)    /* bytes of a request, header included */
#define IPC_PIECE_MAX      (64 * 1024)      /* bytes of a piece, header included */
#define IPC_ANSWER_MAX     (64 * 1024 * 1024)
#define IPC_REQUEST_ID     1 /* header.id of a request */
#define IPC_MORE_ID        3 /* header.id of an answer's piece that others follow */
#define IPC_ANSWER_ID      2 /* header.id of an answer; header.error is 0, the JSON says what went wrong */

/* A client reconnects if its last request is older than IPC_REUSE_MS. So the daemon, when it runs out of
 * connections, can close those that have been idle for IPC_IDLE_MS without losing a request. */
#define IPC_REUSE_MS 1000
#define IPC_IDLE_MS  3000

/* The errno with which clusterd refuses a user while it has not read the cluster's roles. */
#define IPC_ROLES_UNKNOWN ENODATA

/* How the hint begins when `vm migrate` is refused only because the request lacks "restart". */
#define IPC_RESTART_HINT "to shut the VM down and start it on another node: "

/* A code in the "warnings" of a reply: some hosts lack a feature or the machine type of the VM. */
#define IPC_WARNING_HOSTS_LACK "hosts-lack-feature"

#endif
