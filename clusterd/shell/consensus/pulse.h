/*
 * pulse.h - until when the others have counted on this node, by its own clock (W1).
 *
 * A node with a watchdog multicasts a heartbeat twice a second, with the time at which it does. Each voter
 * answers with the newest that it has heard, in its own next word; one that has stored that the node is lost
 * answers no more. So when that is committed no majority can have answered any later heartbeat, however late
 * the answers arrive: the time that counts here is the heartbeat's own.
 *
 * Two words weigh as much as a majority's: this node's own journal, while it is the coordinator, and the
 * answer of the coordinator to what it had heard before a majority answered itself. So a disk witness counts,
 * which hears nobody.
 */
#ifndef CLUSTERD_SHELL_PULSE_H
#define CLUSTERD_SHELL_PULSE_H

#include "shell/base/outbox.h"
#include "shell/base/local_state.h"

#define PULSE_MS      500
#define PULSE_LATE_MS 1500 /* the newest answered heartbeat is so old at most while all is well */

struct pulse {
    struct base *base;
    struct replica *replica;
    struct outbox *outbox;
    bool wanted;       /* this node has a watchdog */
    bool bound;        /* … and the others rely on it (watchdog.h) */
    uint64_t next_ms;  /* its next word */
    uint64_t asked_ms; /* when a node last wanted an answer; 0: never */
    uint64_t since_ms; /* this daemon's start */
    uint64_t held_ms;  /* the send time of its newest heartbeat that a majority has answered; 0: none */
    struct beat {
        uint64_t session, sent_ms; /* by that node's clock; 0: it wants no answer */
        uint64_t heard_ms;
    } heard[NODES_MAX + 1], answered[NODES_MAX + 1];
    struct {
        uint64_t members; /* the set of voters that it answers in */
        uint64_t sent_ms; /* the newest heartbeat of ours that it has answered */
    } voter[NODES_MAX + 1];
};

/* How each word begins. */
void pulse_head(struct buf *b, uint64_t session, uint64_t sent_ms, bool leads, uint64_t members);
/* The newest heartbeat of that session which a coordinator answers here; 0: none. */
uint64_t pulse_of_coordinator(struct rd *r, uint32_t self, uint64_t session);
/* Says what is due. */
void pulse_consider(struct pulse *p);
/* A SHELL_PULSE; false: it makes no sense. */
bool pulse_heard(struct pulse *p, uint32_t from, struct rd *r);
uint64_t pulse_next_ms(const struct pulse *p);

#endif
