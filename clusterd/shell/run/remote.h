/*
 * remote.h - a node has another one run the program `host` (agents/host/host.h), for a client that asks here.
 *
 * The other one says at once that it has heard it, which an older clusterd does not, and hands back in pieces
 * what the program has printed. Nothing of it is kept or journalled, and it needs no quorum. Only what looks
 * at a host can be asked for.
 */
#ifndef CLUSTERD_SHELL_REMOTE_H
#define CLUSTERD_SHELL_REMOTE_H

#include "shell/base/presence.h"
#include "shell/run/runs.h"

#define REMOTE_HEARD_MS  5000             /* a clusterd that knows the message has answered by then */
#define REMOTE_TRAVEL_MS 4000             /* beyond the program's own time */
#define REMOTE_MAX_MS    (10 * 60 * 1000) /* a program gets no longer */
#define REMOTE_PIECE     (16 * 1024)
#define REMOTE_RUNS_MAX  16 /* programs at once for all that ask */

enum remote_word { REMOTE_HEARD, REMOTE_PART, REMOTE_FAILED };

struct remote {
    struct base *base;
    struct presence *presence;
    struct outbox *outbox;
    struct runs *runs;
    struct question *asked; /* owned: what clients here wait for */
    struct errand *errands; /* owned: what runs here, or travels back */
    uint64_t last_id;       /* of a question; 0: there was none yet */
};

void remote_fini(struct remote *rm);
/* text: the program's request, JSON, of at most EVENT_TEXT_MAX bytes. The answer comes by client_port.told;
 * or by .answer what was in the way, maybe at once. */
void remote_ask(struct remote *rm, uint64_t request, uint32_t node, const char *action, const char *text,
                uint32_t timeout_ms);
/* SHELL_ASK and SHELL_TELL; false: it makes no sense. */
bool remote_asked(struct remote *rm, uint32_t from, struct rd *r);
bool remote_told(struct remote *rm, uint32_t from, struct rd *r);
void remote_done(struct remote *rm, struct run *r, const struct run_result *res);
/* Ends what takes too long. */
void remote_consider(struct remote *rm);
uint64_t remote_next_ms(const struct remote *rm);

#endif
