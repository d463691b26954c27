/*
 * message.h - the messages that sites send each other, as bytes and as what they ask (docs/formats.md).
 *
 * Pure. What comes over the line is judged here and believed nowhere before: names and UUIDs become parts of
 * paths. Members that are not known are left alone, as a newer version may have sent them.
 */
#ifndef CLUSTERD_REPLICA_MESSAGE_H
#define CLUSTERD_REPLICA_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"
#include "common/json_access.h"
#include "common/name.h"

#define MESSAGE_HEAD     4             /* bytes of the length before it */
#define MESSAGE_MAX      65536         /* bytes of the JSON */
#define MESSAGE_DATA_MAX (1024 * 1024) /* bytes of the data behind it */

/* {"type": TYPE}, owned by the caller; NULL: no memory. */
struct json_object *message_new(const char *type);
void message_put_number(struct json_object *m, const char *key, uint64_t value);
/* An error as the other site reads it, and back: RC_OK when m is none. */
struct json_object *message_of_error(const struct err *e);
int message_error(struct json_object *m, struct err *e);

/* "", 0 or false where it is missing or of another type. */
const char *message_text(struct json_object *m, const char *key);
uint64_t message_number(struct json_object *m, const char *key);
bool message_flag(struct json_object *m, const char *key);
bool message_is(struct json_object *m, const char *type);

/* The length that a head says; RC_BAD_INPUT: none that a message has. */
int message_length(const uint8_t head[MESSAGE_HEAD], size_t *len, struct err *e);
/* *m is owned by the caller; *data: so many bytes follow it. */
int message_read(const void *text, size_t len, struct json_object **m, size_t *data, struct err *e);

/* What a site asks the one that has its replicas. */
enum request_kind {
    REQUEST_HELLO,
    REQUEST_STATE,
    REQUEST_OFFER,
    REQUEST_DATA,
    REQUEST_SUMS,
    REQUEST_WISHES,     /* H1: which of its VMs are wanted there? */
    REQUEST_GIVE,       /* … and what becomes of one */
    REQUEST_MEMORY,     /* what it had in memory goes there, too */
    REQUEST_COME,       /* an operator of its own site moves it there */
    REQUEST_COME_LIVE,  /* the same with pre-copy; a type of its own, so that an older site refuses it */
    REQUEST_MEMORY_PART /* the beginning of the memory of a VM that still runs */
};

struct request {
    enum request_kind kind;
    char vm[40], name[NAME_SIZE], disk[32];
    uint64_t point, base, size, first; /* first: a block's number */
    uint32_t part, points, count;
    /* how the VM is kept at its own site */
    char priority[16];
    uint32_t every_ms;
    uint64_t limit;
    /* H1: the wish that it is about; all is there, and the VM starts there no more; it does not come; why, or
     * what is being done; it ran before */
    uint64_t wish;
    bool whole, refused, ran;
    bool memory;        /* that has come, and counts */
    char sum[33];       /* its checksum */
    int64_t still_ms;   /* so long the VM stands still */
    bool dry;           /* it is only asked whether it could come */
    char networks[400]; /* "OLD=NEW,…": those there that take the place of the VM's */
    char text[400];
    int64_t pending;                  /* bytes that this site lacks; -1: not known */
    char address[GUEST_ADDRESS_SIZE]; /* that the guest is to have here */
};

/* RC_BAD_INPUT: it is not what that request has to be; RC_USAGE: a newer version may know it, we do not. */
int request_read(struct json_object *m, struct request *r, struct err *e);

#endif
