/*
 * proposals.h - numbers this node's reports and commands, and resends each to the coordinator until it is
 * committed (A1). The first proposal, EV_NODE_UP, announces this daemon.
 */
#ifndef CLUSTERD_SHELL_PROPOSALS_H
#define CLUSTERD_SHELL_PROPOSALS_H

#include "shell/consensus/intake.h"

#define QUEUE_MAX 256 /* commands are refused while this many proposals are queued */

/* A report or command of this node that is not yet known to be committed. */
struct proposal {
    struct proposal *next;
    uint64_t seq;
    enum event_kind kind;
    /* For a command, the ID of the client's request and the time when it was queued. For a report,
     * `request` is 0. */
    uint64_t request, asked_ms;
    size_t len;
    uint8_t *data; /* owned; the encoded event */
};

struct proposals {
    struct base *base;
    struct local_state *local;
    struct outbox *outbox;
    struct intake *intake;
    struct proposal *queue, **queue_end;
    unsigned queued;
    uint64_t seq;                 /* the last sequence number assigned */
    uint64_t sent_seq, sent_term; /* the last proposal sent, and the term in which it was sent */
    uint64_t sent_ms;             /* when a proposal was last sent or acknowledged */
    uint64_t up_ms;               /* earliest time to propose EV_NODE_UP again */
    unsigned up_refused;          /* consecutive rejections of EV_NODE_UP */
    uint64_t up_after;            /* the previous daemon's session, as given in the queued EV_NODE_UP (N1) */
    bool announced;               /* the state has recorded this daemon's session at least once */
};

void proposals_init(struct proposals *q, struct base *base, struct local_state *local, struct outbox *outbox,
                    struct intake *intake);
void proposals_fini(struct proposals *q);
/* Assigns e (borrowed) a sequence number and queues a copy. `client_request_id` identifies a client's
 * command, or is 0. */
int propose_event(struct proposals *q, struct event *e, uint64_t client_request_id);
/* Proposes a copy of `template_event` with this node's ID, the subject and the text (may be NULL).
 * `template_event` itself must have no text or key-value pairs. */
int propose_event_about_subject(struct proposals *q, const char *subject, const struct event *template_event,
                                const char *text);
/* Returns true if a proposal of this kind is still queued. */
bool proposal_waits(const struct proposals *q, enum event_kind kind);
/* Sends the proposals that are due, and announces this session if the state lacks it. Returns true if
 * anything was sent. */
bool proposals_flush(struct proposals *q);
/* Handles an applied entry: dequeues this node's committed proposals and answers their clients. */
void proposals_on_event_applied(struct proposals *q, const struct event *e, const struct applied *a);
/* Like proposals_on_event_applied(), after the state was replaced by a snapshot. */
void proposals_on_state_replaced(struct proposals *q);
uint64_t proposals_next_wakeup_ms(const struct proposals *q);

#endif
