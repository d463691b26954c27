/*
 * message.h - encodes, parses and validates the messages between sites (docs/dev/data-formats.md). Does no
 * I/O.
 *
 * Received data is untrusted until it is validated here, because names and UUIDs become parts of paths.
 * Unknown members are ignored, because a newer version may have sent them.
 */
#ifndef CLUSTERD_REPLICA_MESSAGE_H
#define CLUSTERD_REPLICA_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"
#include "common/json_access.h"
#include "common/name.h"

#define MESSAGE_HEAD     4             /* size of the length prefix */
#define MESSAGE_MAX      65536         /* maximum size of the JSON */
#define MESSAGE_DATA_MAX (1024 * 1024) /* maximum size of the binary payload after the JSON */

/* Returns {"type": TYPE}, owned by the caller, or NULL if out of memory. */
struct json_object *message_new(const char *type);
void message_put_number(struct json_object *m, const char *key, uint64_t value);
/* Convert an error to a message and back. message_extract_error() returns RC_OK if `m` is not an error
 * message. */
struct json_object *message_from_error(const struct err *e);
int message_extract_error(struct json_object *m, struct err *e);

/* These return "", 0 or false if the member is missing or has another type. */
const char *message_get_text(struct json_object *m, const char *key);
uint64_t message_get_number(struct json_object *m, const char *key);
bool message_get_bool(struct json_object *m, const char *key);
bool message_has_type(struct json_object *m, const char *type);

/* Decodes a length prefix. Returns RC_BAD_INPUT if the length is invalid. */
int message_decode_length_prefix(const uint8_t length_prefix[MESSAGE_HEAD], size_t *len, struct err *e);
/* Parses a message's JSON into *m, owned by the caller. *payload_len gets the size of the binary payload that
 * follows the JSON. */
int message_parse(const void *text, size_t len, struct json_object **m, size_t *payload_len, struct err *e);

/* The requests that the primary site sends to the replica site. */
enum request_kind {
    REQUEST_HELLO,
    REQUEST_STATE,
    REQUEST_OFFER,
    REQUEST_DATA,
    REQUEST_SUMS,
    REQUEST_WISHES,     /* polls for failover requests (H1) */
    REQUEST_GIVE,       /* reports the progress of a failover */
    REQUEST_MEMORY,     /* offers the VM's saved memory */
    REQUEST_COME,       /* asks to migrate the VM, for an operator at the primary site */
    REQUEST_COME_LIVE,  /* the same, but the memory is sent while the VM runs */
    REQUEST_MEMORY_PART /* offers the memory saved so far, while the VM runs */
};

struct request {
    enum request_kind kind;
    char vm[40], name[NAME_SIZE], disk[32];
    char secret[40];                   /* a libvirt secret that a failover would need, or "" */
    char known_as[NAME_SIZE];          /* the name to show for the replica; empty: it does not change */
    uint64_t point, base, size, first; /* `first` is the first block whose checksum is requested */
    uint32_t part, points, count;
    /* The VM's priority and replication settings at the primary site. */
    char priority[16];
    uint32_t every_ms;
    uint64_t limit;
    /* The primary site's report on a planned failover (H1):
     * - `wish`: the number of the failover request;
     * - `whole`: all data is sent, and the primary site will not start the VM again;
     * - `refused`: the VM stays at the primary site;
     * - `ran`: the VM was running before the request.
     * `text` has the reason for a refusal, and otherwise describes the progress. */
    uint64_t wish;
    bool whole, refused, ran;
    bool no_quorum;     /* the polling node is running, but cannot hand over VMs (K4) */
    bool memory;        /* the VM is to resume from the memory that was sent */
    char sum[33];       /* checksum of the VM's saved memory, in hex */
    int64_t still_ms;   /* how long the VM has been paused */
    bool dry;           /* only check whether the VM could migrate */
    char networks[400]; /* "OLD=NEW,…": replacements for the VM's networks */
    char text[400];
    int64_t pending;                  /* bytes of disk changes still to be sent; -1 if unknown */
    char address[GUEST_ADDRESS_SIZE]; /* the guest's IP address at the replica site */
};

/* Validates a message and fills `r`. Returns RC_BAD_INPUT if it is malformed, or RC_USAGE for an unknown
 * request type, which may come from a newer version. */
int request_parse_from_message(struct json_object *m, struct request *r, struct err *e);

#endif
