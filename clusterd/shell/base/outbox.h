/* outbox.h - multicasts messages to the shells of all nodes, including this one. */
#ifndef CLUSTERD_SHELL_OUTBOX_H
#define CLUSTERD_SHELL_OUTBOX_H

#include "shell/base/base.h"

/* The shell's message types and their fields. The journal uses types 0 to 63. Older versions ignore
 * SHELL_BYTES and the types after it. */
enum shell_message_type {
    SHELL_PROPOSE = 64, /* u8 format, u32 to (the coordinator), blob event */
    SHELL_PROGRESS,     /* u8 format, u64 op, u32 fraction of the operation done, in millionths */
    SHELL_DIGEST,       /* u8 format, u64 term, u64 index, hash of the state after that entry (A14) */
    SHELL_OBSERVE,      /* u8 format: the sender is in observer mode (A15) */
    SHELL_AILS,         /* u8 format, u8 bits of enum health_problem: the sender's health problems */
    SHELL_BYTES,        /* u8 format, u64 op, u64 remaining, u64 total: bytes to copy */
    SHELL_ASK,          /* u8 format, u32 to, u64 id, u32 timeout ms, str action, str request (remote.h) */
    SHELL_TELL,    /* reply to SHELL_ASK: u8 format, u32 to, u64 id, u8 remote_reply_kind, u32 number, blob */
    SHELL_STORAGE, /* u8 format, str volume: the sender can reach its storage again, so retry the mount */
    SHELL_PULSE, /* heartbeat (pulse.h): u8 format, u64 session, u64 send time, u8 sender is coordinator, u64
                    hash of the members, then for each answered heartbeat u32 node, u64 session, u64 send time
                  */
    SHELL_PASS,  /* u8 format, u64 op, u64 dirty bytes per second, u32 memory pass of a live migration */
    SHELL_LOAD,  /* u8 format, struct node_sample (core/load/load.h): four u32, then for each VM u64 and six
                    u32 */
    SHELL_WITNESS, /* level 9: u8 format, u64 incarnation, u64 header number, u8 repair needed (A12) */
    SHELL_DETAILS, /* level 9: u8 format, then for each VM its UUID and lines as strings (vm/details.h) */
    SHELL_SHUTDOWN_ORDER,  /* level 11: u8 format, struct shutdown_order (cluster/shutdown_messages.h) */
    SHELL_SHUTDOWN_REPORT, /* level 11: u8 format, struct shutdown_report */
};
#define SHELL_MESSAGE_FORMAT 1

#define OUTGOING_MAX      1024 /* limit of messages queued by flow control */
#define OUTGOING_RETRY_MS 5
#define IN_FLIGHT_MAX     256 /* maximum number of sent messages that are tracked until delivery */

struct outbox {
    struct base *base;
    struct outgoing *first, **end; /* messages queued by flow control */
    unsigned n;
    uint64_t retry_ms;
    /* corosync also delivers each message to its sender. This ring buffer has the messages that this node has
     * sent but not yet received, oldest first. */
    struct in_flight {
        uint64_t hash, sent_ms;
    } in_flight[IN_FLIGHT_MAX];
    unsigned oldest, in_flights;
    uint64_t transit_ms; /* how long this node's last delivered message took to come back to it */
};

void outbox_init(struct outbox *out, struct base *base);
void outbox_fini(struct outbox *out);
/* Sends a message, or queues it in order if corosync applies flow control. The message is dropped if the
 * queue is full or corosync is gone, which is safe because callers repeat important messages. */
void outbox_send(struct outbox *out, const void *data, size_t len);
/* Sends a periodic message, unless an identical one is still in flight. All nodes will still receive the
 * message in flight, and duplicates would only lengthen the queue in a slow cluster. */
void outbox_send_unless_in_flight(struct outbox *out, const void *data, size_t len);
void outbox_flush(struct outbox *out);
/* Records the delivery of this node's own message. Returns the round trip time, or 0 if the message was
 * not tracked. */
uint64_t outbox_note_delivered(struct outbox *out, const void *data, size_t len);
/* Forgets the messages that were sent but not yet delivered, so that they can be sent again. Call it after
 * a membership change, because they might have been lost, or delayed by a dead host. */
void outbox_reset_tracking(struct outbox *out);

#endif
