/*
 * pulse.h - tracks this node's newest heartbeat that a majority has answered, for the watchdog's lease
 * (W1).
 *
 * A node with a watchdog multicasts a heartbeat twice a second, with the send time on its own clock. Each
 * voter answers by echoing the newest heartbeat in its own next message, until it stores an entry that
 * declares the node lost. Once that entry is committed, no majority can answer a later heartbeat. The
 * lease counts from the heartbeat's send time, so delayed answers are harmless.
 *
 * The disk witness cannot answer heartbeats, but it does acknowledge the coordinator's journal. So that
 * its vote counts, two things are treated like a majority's answer:
 * - on the coordinator, a majority's acknowledgement of its journal messages;
 * - on other nodes, the coordinator's answer to a heartbeat that it received before such an
 *   acknowledgement.
 */
#ifndef CLUSTERD_SHELL_PULSE_H
#define CLUSTERD_SHELL_PULSE_H

#include "shell/base/outbox.h"
#include "shell/base/local_state.h"

#define PULSE_MS      500
#define PULSE_LATE_MS 1500 /* maximum age of the newest answered heartbeat in a healthy cluster */

struct pulse {
    struct base *base;
    struct local_state *local;
    struct outbox *outbox;
    bool wanted;             /* this node needs answers: it has a watchdog, or a disk fence (D7) */
    bool bound;              /* the other nodes rely on this node's watchdog (watchdog.h) */
    uint64_t next_ms;        /* when to send the next message */
    uint64_t asked_ms;       /* when a heartbeat that needs an answer last arrived from any node, or 0 */
    uint64_t coordinator_ms; /* when a coordinator's message last arrived, or 0 */
    uint64_t held_ms;        /* send time of the newest heartbeat that a majority has answered, or 0 */
    struct beat {
        /* `sent_ms` is the send time on the sender's clock, or 0 if the heartbeat needs no answer. */
        uint64_t session, sent_ms;
        uint64_t heard_ms;
    } heard[NODES_MAX + 1], answered[NODES_MAX + 1];
    /* An earlier heartbeat than `heard`. If a round trip takes longer than PULSE_MS, the newest one is always
     * too recent for the coordinator to answer (W1). */
    struct beat waiting[NODES_MAX + 1];
    struct {
        uint64_t members; /* hash of the member list that the voter answered with */
        uint64_t sent_ms; /* send time of this node's newest heartbeat that the voter has answered */
    } voter[NODES_MAX + 1];
};

/* Writes the header of a SHELL_PULSE message. */
void pulse_write_header(struct buf *b, uint64_t session, uint64_t sent_ms, bool is_coordinator,
                        uint64_t member_list_hash);
/* Parses a SHELL_PULSE message. If a coordinator sent it, returns the send time of the newest heartbeat of
 * node `self` and `session` that it answers; otherwise 0. */
uint64_t pulse_parse_coordinator_answer(struct rd *r, uint32_t self, uint64_t session);
/* Appends this node's SHELL_PULSE message, or nothing if no node needs heartbeats. */
void pulse_write_message(struct pulse *p, struct buf *b, bool with_answers);
/* Sends this node's heartbeat and answers when they are due. */
void pulse_send_heartbeat_if_due(struct pulse *p);
/* Handles a SHELL_PULSE message. Returns false if it is malformed. */
bool pulse_on_message(struct pulse *p, uint32_t from, struct rd *r);
uint64_t pulse_next_wakeup_ms(const struct pulse *p);

#endif
