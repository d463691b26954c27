/*
 * route.h - what the handler of a route sees of a request, and how it replies.
 *
 * A handler runs in the thread of its connection, and may block. It decides nothing about rights: api_run()
 * runs clusterctl with the caller's token, and clusterd checks each request.
 */
#ifndef CLUSTERD_API_ROUTE_H
#define CLUSTERD_API_ROUTE_H

#include "common/err.h"
#include "common/json_access.h"

struct api_caller;

struct api_request {
    const struct api_route *route;
    const char *name;            /* the part of the path at the route's {…}, or NULL */
    struct json_object *query;   /* an object of texts */
    struct json_object *body;    /* an object; empty if the request has no body */
    const char *idempotency_key; /* or NULL */
    unsigned wait_s;             /* how long api_run() waits for operations; 0: it does not */
    struct api_caller *caller;   /* NULL for a public route */
};

/* The server frees the members. */
struct api_reply {
    unsigned status;
    struct json_object *body;
    char *text;     /* instead of `body` */
    char *location; /* the header, or NULL */
};

struct api_route {
    const char *method;
    const char *path; /* such as "/v1/vms/{name}"; a request's path may end with an additional '/' */
    void (*handle)(struct api_request *request, struct api_reply *reply);
    /* Writes the reply to a failure, also to the server's own. NULL: as clusterctl prints it. */
    void (*fail)(struct api_reply *reply, unsigned status, const struct err *err);
    bool is_public;     /* it needs no token, and cannot call api_run() */
    bool accepts_basic; /* also Basic authentication, with the token's name and the token */
    /* The rest is for the OpenAPI document, which omits a route without a summary. */
    const char *summary;
};

/* Each list ends with a NULL path. */
extern const struct api_route v1_routes[], redfish_routes[];

/*
 * Runs `clusterctl --json COMMAND` with the caller's token. It takes ownership of `arguments`, an object like
 * the body of POST /v1/commands/…, or NULL. Returns 0 or a code of rc.h. *output is the document that
 * clusterctl printed, or NULL; the caller owns it. `output` may be NULL.
 */
int api_run(const struct api_request *request, const char *command, struct json_object *arguments,
            struct json_object **output, struct err *err);

/* Takes ownership of the body, which may be NULL. */
void api_reply(struct api_reply *reply, unsigned status, struct json_object *body);
/* Replies with the HTTP status that err->rc stands for, in the route's format. */
void api_fail(const struct api_request *request, struct api_reply *reply, const struct err *err);

#endif
