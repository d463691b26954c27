/*
 * proposals.h - this node's facts and commands: each has a number, and is sent to the coordinator until it is
 * seen committed (A1). The first one announces this daemon.
 */
#ifndef CLUSTERD_SHELL_PROPOSALS_H
#define CLUSTERD_SHELL_PROPOSALS_H

#include "shell/consensus/intake.h"

#define QUEUE_MAX 256 /* proposals that wait; beyond it commands are refused */

/* A fact or command of this node that is not seen committed yet. */
struct proposal {
    struct proposal *next;
    uint64_t seq;
    enum event_kind kind;
    uint64_t request, asked_ms; /* a command that waits for its answer; request 0: none */
    size_t len;
    uint8_t *data; /* owned; the encoded event */
};

struct proposals {
    struct base *base;
    struct replica *replica;
    struct outbox *outbox;
    struct intake *intake;
    struct proposal *queue, **queue_end;
    unsigned queued;
    uint64_t seq;                 /* the last one given */
    uint64_t sent_seq, sent_term; /* sent up to here, to the coordinator of this term */
    uint64_t sent_ms;             /* the last time that something was sent or acknowledged */
    uint64_t up_ms;               /* EV_NODE_UP is not proposed before, … */
    unsigned up_refused;          /* … and was refused so often in a row */
    uint64_t up_after;            /* the session of ours that the one which waits names (N1) */
    bool announced;               /* the applied state has had this session */
};

void proposals_init(struct proposals *q, struct base *base, struct replica *replica, struct outbox *outbox,
                    struct intake *intake);
void proposals_fini(struct proposals *q);
/* Gives e (borrowed) its number and queues it. request: 0, or the command's. */
int propose(struct proposals *q, struct event *e, uint64_t request);
/* Proposes `fact` as this node's, with this subject and text (NULL: none). It must have no text or pairs. */
int propose_about(struct proposals *q, const char *subject, const struct event *fact, const char *text);
/* One of this kind is not seen committed yet. */
bool proposal_waits(const struct proposals *q, enum event_kind kind);
/* Sends what is due; announces this session when the state does not know it. True when something was done. */
bool proposals_flush(struct proposals *q);
/* The entry e was applied: what was ours is answered. */
void proposals_applied(struct proposals *q, const struct event *e, const struct applied *a);
/* The state came with a snapshot. */
void proposals_caught_up(struct proposals *q);
uint64_t proposals_next_ms(const struct proposals *q);

#endif
