/*
 * remote.h - runs the `host` program (agents/host/host.h) on another node, for a local client.
 *
 * The other node acknowledges the request immediately, and returns the program's output in pieces. Nothing is
 * stored in the journal, so no quorum is needed. Only actions that inspect a host, or talk to the worker of a
 * creation, are allowed.
 */
#ifndef CLUSTERD_SHELL_REMOTE_H
#define CLUSTERD_SHELL_REMOTE_H

#include "shell/base/presence.h"
#include "shell/run/runs.h"

#define REMOTE_HEARD_MS  5000             /* time for the other node to acknowledge a request */
#define REMOTE_TRAVEL_MS 4000             /* time allowed for the reply, on top of the program's timeout */
#define REMOTE_MAX_MS    (10 * 60 * 1000) /* upper limit of the program's timeout */
#define REMOTE_PIECE     (16 * 1024)
#define REMOTE_RUNS_MAX  16 /* simultaneous programs on one node, for all requesters */

enum remote_reply_kind { REMOTE_HEARD, REMOTE_PART, REMOTE_FAILED };

struct remote {
    struct base *base;
    struct presence *presence;
    struct outbox *outbox;
    struct runs *runs;
    struct outgoing_request *asked;   /* owned; requests from local clients that await a reply */
    struct incoming_request *errands; /* owned; requests that run here, or whose output is being sent */
    uint64_t last_id;                 /* the last request ID used; 0 before the first */
};

void remote_fini(struct remote *rm);
/* Sends a request to a node. `request_json` is the program's JSON request, of at most EVENT_TEXT_MAX bytes.
 * The reply arrives through client_port.told. An error arrives through client_port.answer, possibly before
 * this call returns. */
void remote_send_request(struct remote *rm, uint64_t client_request_id, uint32_t node, const char *action,
                         const char *request_json, uint32_t timeout_ms);
/* These handle SHELL_ASK and SHELL_TELL messages. They return false if the message is malformed. */
bool remote_on_request(struct remote *rm, uint32_t from, struct rd *r);
bool remote_on_reply(struct remote *rm, uint32_t from, struct rd *r);
void remote_on_program_done(struct remote *rm, struct run *r, const struct run_result *res);
/* Fails the requests that have timed out. */
void remote_expire_requests(struct remote *rm);
uint64_t remote_next_wakeup_ms(const struct remote *rm);

#endif
