#include "shell/base/outbox.h"

#include <stdlib.h>
#include <string.h>

#include "common/hash.h"

#define LOST_MS 60000 /* a message undelivered this long no longer suppresses an identical one */

struct outgoing {
    struct outgoing *next;
    size_t len;
    uint8_t data[];
};

void outbox_init(struct outbox *out, struct base *base)
{
    *out = (struct outbox){.base = base, .end = &out->first, .retry_ms = NEVER};
}

void outbox_fini(struct outbox *out)
{
    while (out->first != NULL) {
        struct outgoing *o = out->first;

        out->first = o->next;
        free(o);
    }
}

/* Returns false if the message is dropped. */
static bool send_or_queue(struct outbox *out, const void *data, size_t len)
{
    struct message_port *msg = &out->base->p.msg;
    int rc = out->first == NULL ? msg->send(msg->ctx, data, len) : RC_BUSY;
    struct outgoing *o;

    if (rc != RC_BUSY) {
        return rc == 0;
    }
    if (out->n >= OUTGOING_MAX || (o = malloc(sizeof *o + len)) == NULL) {
        return false;
    }
    o->next = NULL;
    o->len = len;
    memcpy(o->data, data, len);
    *out->end = o;
    out->end = &o->next;
    out->n++;
    return true;
}

static uint64_t hash_message(const void *data, size_t len)
{
    return hash_bytes((struct hash){0, 0}, data, len).lo;
}

static struct in_flight *in_flight_message_at(struct outbox *out, unsigned i)
{
    return &out->in_flight[(out->oldest + i) % IN_FLIGHT_MAX];
}

static void drop_oldest_in_flight_records(struct outbox *out, unsigned count)
{
    out->oldest = (out->oldest + count) % IN_FLIGHT_MAX;
    out->in_flights -= count;
}

static void send_and_track_message(struct outbox *out, const void *data, size_t len, uint64_t hash)
{
    if (send_or_queue(out, data, len)) {
        drop_oldest_in_flight_records(out, out->in_flights == IN_FLIGHT_MAX ? 1 : 0);
        *in_flight_message_at(out, out->in_flights++) = (struct in_flight){hash, out->base->now};
    }
}

void outbox_send(struct outbox *out, const void *data, size_t len)
{
    send_and_track_message(out, data, len, hash_message(data, len));
}

void outbox_send_unless_in_flight(struct outbox *out, const void *data, size_t len)
{
    uint64_t hash = hash_message(data, len);

    for (unsigned i = 0; i < out->in_flights; i++) {
        const struct in_flight *f = in_flight_message_at(out, i);

        if (f->hash == hash && out->base->now < f->sent_ms + LOST_MS) {
            return;
        }
    }
    send_and_track_message(out, data, len, hash);
}

uint64_t outbox_note_delivered(struct outbox *out, const void *data, size_t len)
{
    uint64_t hash = hash_message(data, len);

    for (unsigned i = 0; i < out->in_flights; i++) {
        const struct in_flight *f = in_flight_message_at(out, i);

        if (f->hash == hash) {
            /* corosync delivers in order, so earlier messages were lost. */
            drop_oldest_in_flight_records(out, i + 1);
            out->transit_ms = out->base->now - f->sent_ms;
            return out->transit_ms;
        }
    }
    return 0;
}

void outbox_reset_tracking(struct outbox *out)
{
    out->in_flights = 0;
}

void outbox_flush(struct outbox *out)
{
    struct message_port *msg = &out->base->p.msg;

    while (out->first != NULL && msg->send(msg->ctx, out->first->data, out->first->len) != RC_BUSY) {
        struct outgoing *o = out->first;

        out->first = o->next;
        out->n--;
        free(o);
    }
    if (out->first == NULL) {
        out->end = &out->first;
    }
    out->retry_ms = out->first == NULL ? NEVER : out->base->now + OUTGOING_RETRY_MS;
}
