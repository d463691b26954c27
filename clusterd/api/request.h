/* request.h - parses a request, finds its route and authenticates its caller. It knows no sockets. */
#ifndef CLUSTERD_API_REQUEST_H
#define CLUSTERD_API_REQUEST_H

#include "api/route.h"

#define REQUEST_BODY_KIB   64
#define REQUEST_WAIT_MAX_S 900

/* All members are borrowed. A missing header is NULL. */
struct http_request {
    const char *address; /* identifies the client for the limits */
    const char *method, *target;
    const char *authorization, *idempotency_key;
    const char *body;
    size_t body_size;
    bool is_too_large;
};

/* Fills the reply, which must be zeroed. Release it with request_reply_fini(). */
void request_handle(const struct http_request *http, struct api_reply *reply);
void request_reply_fini(struct api_reply *reply);

#endif
