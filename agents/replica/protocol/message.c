#include "replica/protocol/message.h"

#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"

#define DEPTH_MAX 8 /* maximum JSON nesting */

/* ---- encoding ---- */

struct json_object *message_new(const char *type)
{
    struct json_object *m = json_object_new_object();

    put_text(m, "type", type);
    return m;
}

void message_put_number(struct json_object *m, const char *key, uint64_t value)
{
    put_int(m, key, (int64_t)value);
}

struct json_object *message_from_error(const struct err *e)
{
    struct json_object *m = message_new("error");

    put_text(m, "code", rc_key(e->rc));
    put_text(m, "message", e->msg);
    put_text(m, "hint", e->hint);
    return m;
}

int message_extract_error(struct json_object *m, struct err *e)
{
    int rc;

    if (!message_has_type(m, "error")) {
        return RC_OK;
    }
    rc = rc_from_key(message_get_text(m, "code"));
    (void)err_set(e, rc != RC_OK ? rc : RC_FAILED, "%s", message_get_text(m, "message"));
    err_hint(e, "%s", message_get_text(m, "hint"));
    return rc != RC_OK ? rc : RC_FAILED;
}

/* ---- decoding ---- */

const char *message_get_text(struct json_object *m, const char *key)
{
    struct json_object *value = get_typed(m, key, json_type_string);

    return value != NULL ? json_object_get_string(value) : "";
}

uint64_t message_get_number(struct json_object *m, const char *key)
{
    struct json_object *value = get_typed(m, key, json_type_int);
    int64_t n = value != NULL ? json_object_get_int64(value) : 0;

    return n > 0 ? (uint64_t)n : 0;
}

bool message_get_bool(struct json_object *m, const char *key)
{
    return json_object_get_boolean(get_typed(m, key, json_type_boolean));
}

bool message_has_type(struct json_object *m, const char *type)
{
    return strcmp(message_get_text(m, "type"), type) == 0;
}

int message_decode_length_prefix(const uint8_t length_prefix[MESSAGE_HEAD], size_t *len, struct err *e)
{
    *len = (size_t)length_prefix[0] << 24 | (size_t)length_prefix[1] << 16 | (size_t)length_prefix[2] << 8 |
           length_prefix[3];
    return *len > 0 && *len <= MESSAGE_MAX ? RC_OK
                                           : err_set(e, RC_BAD_INPUT,
                                                     "invalid message length (%zu bytes); check that the "
                                                     "remote address belongs to a clusterd site",
                                                     *len);
}

int message_parse(const void *text, size_t len, struct json_object **m, size_t *payload_len, struct err *e)
{
    struct json_tokener *tok = json_tokener_new_ex(DEPTH_MAX);
    uint64_t bytes;

    *m = NULL;
    *payload_len = 0;
    if (tok == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    json_tokener_set_flags(tok, json_strict_flags(text, len));
    *m = len <= MESSAGE_MAX ? json_tokener_parse_ex(tok, text, (int)len) : NULL;
    if (!json_object_is_type(*m, json_type_object) || json_tokener_get_parse_end(tok) != len) {
        json_object_put(*m);
        *m = NULL;
    }
    json_tokener_free(tok);
    bytes = message_get_number(*m, "bytes");
    if (*m == NULL || message_get_text(*m, "type")[0] == '\0' || bytes > MESSAGE_DATA_MAX) {
        json_object_put(*m);
        *m = NULL;
        return err_set(e, RC_BAD_INPUT, "cannot parse a message from the other site");
    }
    *payload_len = (size_t)bytes;
    return RC_OK;
}

/* ---- requests ---- */

static const struct kind_row {
    const char *type;
    bool vm, disk; /* whether the request must name a VM, and whether it must name a disk */
} kinds[] = {
    [REQUEST_HELLO] = {"hello", false, false},
    [REQUEST_STATE] = {"state", true, false},
    [REQUEST_OFFER] = {"offer", true, false},
    [REQUEST_DATA] = {"data", false, false},
    [REQUEST_SUMS] = {"sums", true, true},
    [REQUEST_WISHES] = {"wishes", false, false},
    [REQUEST_GIVE] = {"give", true, false},
    [REQUEST_MEMORY] = {"memory", true, false},
    [REQUEST_COME] = {"come", true, false},
    [REQUEST_COME_LIVE] = {"come-live", true, false},
    [REQUEST_MEMORY_PART] = {"memory-part", true, false},
};

/* Accepts only lower case, as libvirt writes UUIDs, so that each VM has exactly one directory name. */
static bool is_uuid(const char *text)
{
    return g_uuid_string_is_valid(text) && strpbrk(text, "ABCDEF") == NULL;
}

static bool is_valid_disk_name(const char *text)
{
    size_t len = strlen(text);

    return len > 0 && len < sizeof((struct request *)0)->disk &&
           strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789") == len;
}

static uint32_t message_get_uint32(struct json_object *m, const char *key)
{
    uint64_t n = message_get_number(m, key);

    return n <= UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

/* Truncation can split a UTF-8 character in r->text. That is harmless, because the text is only displayed. */
static void read_settings_and_failover_fields(struct json_object *m, struct request *r)
{
    (void)snprintf(r->priority, sizeof r->priority, "%s", message_get_text(m, "priority"));
    r->every_ms = message_get_uint32(m, "every_ms");
    r->limit = message_get_number(m, "limit");
    r->wish = message_get_number(m, "wish");
    r->whole = message_get_bool(m, "whole");
    r->refused = message_get_bool(m, "refused");
    r->ran = message_get_bool(m, "ran");
    r->no_quorum = message_get_bool(m, "no_quorum");
    r->memory = message_get_bool(m, "memory");
    r->still_ms = (int64_t)message_get_number(m, "still_ms");
    r->dry = message_get_bool(m, "dry");
    (void)snprintf(r->sum, sizeof r->sum, "%s", message_get_text(m, "sum"));
    (void)snprintf(r->text, sizeof r->text, "%s", message_get_text(m, "text"));
    (void)snprintf(r->networks, sizeof r->networks, "%s", message_get_text(m, "networks"));
}

int request_parse_from_message(struct json_object *m, struct request *r, struct err *e)
{
    const char *type = message_get_text(m, "type");
    unsigned k = 0;

    memset(r, 0, sizeof *r);
    while (k < sizeof kinds / sizeof kinds[0] && strcmp(kinds[k].type, type) != 0) {
        k++;
    }
    if (k == sizeof kinds / sizeof kinds[0]) {
        return err_set(e, RC_USAGE,
                       "the clusterd version at the replica site does not support request '%.40s'", type);
    }
    r->kind = (enum request_kind)k;
    if (kinds[k].vm && (!is_uuid(message_get_text(m, "vm")) || !name_valid(message_get_text(m, "name")))) {
        return err_set(e, RC_BAD_INPUT,
                       "protocol error: request '%s' from the other site has no valid VM name or UUID", type);
    }
    if (kinds[k].disk && !is_valid_disk_name(message_get_text(m, "disk"))) {
        return err_set(e, RC_BAD_INPUT,
                       "protocol error: request '%s' from the other site has no valid disk name", type);
    }
    (void)snprintf(r->vm, sizeof r->vm, "%s", kinds[k].vm ? message_get_text(m, "vm") : "");
    (void)snprintf(r->name, sizeof r->name, "%s", kinds[k].vm ? message_get_text(m, "name") : "");
    (void)snprintf(r->disk, sizeof r->disk, "%s", kinds[k].disk ? message_get_text(m, "disk") : "");
    r->point = message_get_number(m, "point");
    r->base = message_get_number(m, "base");
    r->size = message_get_number(m, "size");
    r->first = message_get_number(m, "first");
    r->part = message_get_uint32(m, "part");
    r->points = message_get_uint32(m, "points");
    r->count = message_get_uint32(m, "count");
    read_settings_and_failover_fields(m, r);
    r->pending =
        get_typed(m, "pending", json_type_int) != NULL ? (int64_t)message_get_number(m, "pending") : -1;
    (void)snprintf(r->secret, sizeof r->secret, "%s", message_get_text(m, "secret"));
    if (name_valid(message_get_text(m, "known_as"))) {
        (void)snprintf(r->known_as, sizeof r->known_as, "%s", message_get_text(m, "known_as"));
    }
    if (guest_address_list_is_valid(message_get_text(m, "address"))) {
        (void)snprintf(r->address, sizeof r->address, "%s", message_get_text(m, "address"));
    }
    return RC_OK;
}
