/* outbox.h - messages to the shells of the other nodes, which come back to this one as well. */
#ifndef CLUSTERD_SHELL_OUTBOX_H
#define CLUSTERD_SHELL_OUTBOX_H

#include "shell/base/base.h"

/* The journal has 0 to 63. */
enum shell_message_type {
    SHELL_PROPOSE = 64, /* u8 format, u32 to (the coordinator), blob event */
    SHELL_PROGRESS,     /* u8 format, u64 op, u32 millionths */
    SHELL_DIGEST,       /* u8 format, u64 term, u64 index, hash of the state after that entry (A14) */
    SHELL_OBSERVE,      /* u8 format: this node's daemon only observes (A15) */
    SHELL_AILS,         /* u8 format, u8 bits of enum ailment: what this node cannot do now */
    SHELL_BYTES,   /* u8 format, u64 op, u64 remaining, u64 total: how much it copies; older nodes drop it */
    SHELL_ASK,     /* u8 format, u32 to, u64 id, u32 ms, str action, str request (remote.h); as that one */
    SHELL_TELL,    /* u8 format, u32 to, u64 id, u8 enum remote_word, u32 number, blob */
    SHELL_STORAGE, /* u8 format, str volume: its storage has come here, so that a start may work now; as those
                    */
    SHELL_PULSE,   /* u8 format, u64 session, u64 time, u8 leads, u64 hash of the members, then for each node
                      that   is answered u32 id, u64 session, u64 time (pulse.h); as those */
    SHELL_PASS,    /* u8 format, u64 op, u64 dirty, u32 pass: of a live migration (progress.h); as those */
    SHELL_LOAD,    /* u8 format, struct node_sample (core/load/load.h): four u32, then for each VM u64 and six
                      u32 */
};
#define SHELL_MESSAGE_FORMAT 1

#define OUTGOING_MAX      1024 /* messages that wait for flow control */
#define OUTGOING_RETRY_MS 5
#define IN_FLIGHT_MAX     256 /* of more messages, only the newest are tracked */

struct outbox {
    struct base *base;
    struct outgoing *first, **end; /* messages that wait for flow control */
    unsigned n;
    uint64_t retry_ms;
    struct in_flight { /* sent, and not back yet; a ring buffer, oldest first */
        uint64_t hash, sent_ms;
    } in_flight[IN_FLIGHT_MAX];
    unsigned oldest, in_flights;
    uint64_t transit_ms; /* of the last message that came back */
};

void outbox_init(struct outbox *out, struct base *base);
void outbox_fini(struct outbox *out);
/* Flow control: what cannot be sent now waits in order. Past the bound, and where corosync is gone, it is
 * dropped; everything that we send is repeated by whoever needs it. */
void outbox_send(struct outbox *out, const void *data, size_t len);
/* For messages that are sent again and again. Nothing is sent while an identical message has not come back:
 * all nodes have yet to receive that one, and copies would only lengthen the queue of a slow cluster. */
void outbox_repeat(struct outbox *out, const void *data, size_t len);
void outbox_flush(struct outbox *out);
/* A message of this node has come back. Returns how long that took, or 0 if the message was not tracked. */
uint64_t outbox_returned(struct outbox *out, const void *data, size_t len);
/* corosync's ring has changed: messages in flight may be lost, or have waited for a dead host. */
void outbox_forget(struct outbox *out);

#endif
