/*
 * request.h - between a client's JSON and the shell.
 *
 * A request names a command and its arguments. They are checked (request_check.c), and the command's handler
 * (serve_*.c) answers a query at once from this node's applied state (view.h), or makes an event (kind C),
 * which goes to shell_command(). What passes the check is within the bounds of event.h.
 */
#ifndef CLUSTERD_SERVICE_REQUEST_H
#define CLUSTERD_SERVICE_REQUEST_H

#include "common/err.h"
#include "ports/console.h"
#include "ports/ports.h"
#include "shell/shell.h"

#include <json-c/json.h>
#include <sys/types.h>

struct request_ctx {
    struct shell *shell;            /* borrowed */
    const struct store_port *store; /* borrowed; the audit trail */
    const char *volume_dir;         /* borrowed; /var/lib/clusterd/volumes */
    unsigned replica_port;          /* where this cluster's nodes take replicas */
    /* Sends the answer to a query that waited for the store. NULL if the store always answers at once. */
    void (*answer)(void *ctx, uint64_t request_id, struct json_object *answer);
    void *answer_ctx;
    /* The client; the server sets these before each call (identity.h). */
    char by[NAME_SIZE]; /* "root@node1" */
    uid_t uid;
    const char *const *groups;   /* borrowed; unless uid is 0, its groups that grant something, and NULL */
    struct json_object *adapted; /* {request id: what `vm add` has changed}, until its answer; NULL: none */
    struct json_object *sights;  /* {request id: its sight (sight.h)}, likewise */
    /* How libvirt is reached, borrowed: the program that asks it, its URI here, and with %s for a name the
     * other nodes'; NULL: it cannot be. */
    const char *vm_agent, *hypervisor, *migration_uri;
    const char *api_failure;     /* borrowed; why this node does not serve the API, or NULL */
    struct console_port console; /* zero in a simulated cluster */
    bool runs_workers;           /* false in a simulated cluster (docs/dev/creation.md) */
};

#define REQUEST_DEFERRED 1
#define REPLICA_PORT     5414

/* serve_storage.c: adds "medium=PATH" to the event for each image in a CD-ROM or floppy drive of the domain.
 * Returns 0 or RC_NO_MEMORY. */
int storage_add_media_to_event(struct event *e, const char *xml);

/* The bytes of a request as an object (owned by the caller), or NULL and err: no JSON, not an object, nested
 * too deeply, something behind it. */
struct json_object *request_parse(const void *data, size_t len, struct err *err);

/* Carries a request out. 0: *answer is ready (owned by the caller). REQUEST_DEFERRED: it was handed to the
 * shell, and comes later through client_port.answer under request_id (perhaps before this call returns); or
 * it waits for the store, and comes through ctx->answer. */
int request_handle(struct request_ctx *ctx, struct json_object *request, uint64_t request_id,
                   struct json_object **answer);

/* The JSON answer to a deferred command, made from what client_port.answer was told. Owned by the caller. */
struct json_object *request_answer(struct request_ctx *ctx, uint64_t request_id, int rc,
                                   const struct err *err, uint64_t op);

/* For a handler that returned REQUEST_DEFERRED: sends `result` (taken over), or c->err if rc is not 0. */
struct call;
void request_answer_deferred_query(const struct call *c, int rc, struct json_object *result);

/* {"rc": …, "error": {…}}; owned by the caller. */
struct json_object *request_error(int rc, const struct err *err);
/* The same of one or more: the message has them all, and "causes" each by itself. */
struct json_object *request_errors(const struct errs *all);

#endif
