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

#define API_COMMANDS_PATH "/v1/commands/"

struct api_caller;

struct api_request {
    const struct api_route *route;
    const char *name;            /* the part of the path at the route's {…}, or NULL */
    struct json_object *query;   /* an object of texts, without `wait` */
    struct json_object *body;    /* an object; empty if the request has no body */
    const char *idempotency_key; /* or NULL */
    unsigned wait_s;             /* how long api_run() waits for operations; 0: it does not */
    struct api_caller *caller;   /* NULL for a public route */
};

/* The server frees the members. */
struct api_reply {
    unsigned status;
    struct json_object *body;
    char *text;             /* instead of `body` */
    const char *constant;   /* instead of `body`: JSON that is never freed */
    char *location, *allow; /* these headers, or NULL */
    bool offers_basic;
};

struct api_route {
    const char *method;
    const char *path; /* such as "/v1/vms/{name}"; a request's path may end with an additional '/' */
    void (*handle)(struct api_request *request, struct api_reply *reply);
    /* Writes the reply to a failure, also to the server's own. NULL: as clusterctl prints it. */
    void (*fail)(struct api_reply *reply, unsigned status, const struct err *err);
    bool is_public;          /* it needs no token, and cannot call api_run() */
    bool accepts_basic;      /* also Basic authentication, with the token's name and the token */
    unsigned wait_s;         /* unless the query has `wait` */
    const char *command;     /* whose options the query may have, and whose output is the reply */
    const char *name_member; /* the command's argument for {name} */
    const char *flags;       /* without a command: the flags that the query may have, with commas */
    /* For the OpenAPI document, which omits a route without an ID. `body` and `result` name schemas. */
    const char *id, *summary, *body, *result;
};

/* Each list ends with a NULL path. */
extern const struct api_route v1_routes[], redfish_routes[];

/*
 * Runs `clusterctl --json COMMAND` with the caller's token. It takes ownership of `arguments`, an object like
 * the body of POST /v1/commands/…, or NULL. Returns 0 or a code of rc.h. *output is the document that
 * clusterctl printed, which may be empty or NULL after a failure; the caller owns it. `output` may be NULL.
 */
int api_run(const struct api_request *request, const char *command, struct json_object *arguments,
            struct json_object **output, struct err *err);

/* Takes ownership of the body, which may be NULL. */
void api_reply(struct api_reply *reply, unsigned status, struct json_object *body);
/* Replies with the HTTP status that err->rc stands for, in the route's format. An earlier body is kept. */
void api_fail(const struct api_request *request, struct api_reply *reply, const struct err *err);
/* Replies with a command's output, of which it takes ownership: 200, 202 or the failure in `err`. */
void api_reply_outcome(const struct api_request *request, struct api_reply *reply, struct json_object *output,
                       const struct err *err);

#endif
