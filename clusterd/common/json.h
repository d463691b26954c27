/*
 * json.h - what daemon and CLI share about json-c.
 *
 * Walking over an object without json-c's macro, which needs a GNU extension:
 *
 *     JSON_EACH(object, it) { json_object_iter_peek_name(&it), json_object_iter_peek_value(&it) }
 */
#ifndef CLUSTERD_COMMON_JSON_H
#define CLUSTERD_COMMON_JSON_H

#include "common/buf.h"
#include "common/cleanup.h"
#include "common/err.h"

#include <json-c/json.h>

DEFINE_CLEANUP(cleanup_json, struct json_object *, json_object_put)
#define AUTO_JSON CLEANUP(cleanup_json)

#define JSON_EACH(object, it)                                                                                \
    for (struct json_object_iterator it = json_begin(object), it##_end = json_end(object);                   \
         !json_object_iter_equal(&it, &it##_end); json_object_iter_next(&it))

/* json-c's iterators take objects alone; anything else has no members. */
static inline struct json_object_iterator json_begin(struct json_object *o)
{
    return json_object_is_type(o, json_type_object) ? json_object_iter_begin(o)
                                                    : json_object_iter_init_default();
}

static inline struct json_object_iterator json_end(struct json_object *o)
{
    return json_object_is_type(o, json_type_object) ? json_object_iter_end(o)
                                                    : json_object_iter_init_default();
}

/* The tokener flags for untrusted text. In strict mode, json-c 0.18 rejects every non-ASCII character. */
static inline int json_strict_flags(const void *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (((const unsigned char *)text)[i] >= 0x80) {
            return JSON_TOKENER_VALIDATE_UTF8;
        }
    }
    return JSON_TOKENER_STRICT;
}

/* The lines of a text, each of which ends with a line feed; owned by the caller. */
struct json_object *json_lines(const struct buf *text);
/* [{"code", "message", "hint"}…], owned by the caller. */
struct json_object *json_errors(const struct errs *all);
/* All of such a list in one text, "MESSAGE (HINT); …"; owned by the caller. */
struct json_object *json_errors_text(struct json_object *list);

#endif
