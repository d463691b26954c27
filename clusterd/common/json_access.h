/*
 * json_access.h - short forms of the json-c calls that build and read objects and arrays.
 *
 * The readers accept NULL and values of any type. What they return is borrowed.
 */
#ifndef CLUSTERD_COMMON_JSON_ACCESS_H
#define CLUSTERD_COMMON_JSON_ACCESS_H

#include <stdint.h>
#include <string.h>

#include "common/json.h"

/* Takes ownership of the value. NULL is written as null. */
static inline void put_json(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add(o, key, value);
}

/* Adds nothing if the text is NULL. */
static inline void put_text(struct json_object *o, const char *key, const char *text)
{
    if (text != NULL) {
        put_json(o, key, json_object_new_string(text));
    }
}

static inline void put_int(struct json_object *o, const char *key, int64_t n)
{
    put_json(o, key, json_object_new_int64(n));
}

static inline void put_bool(struct json_object *o, const char *key, bool b)
{
    put_json(o, key, json_object_new_boolean(b));
}

/* Adds an empty array, and returns it. */
static inline struct json_object *put_list(struct json_object *o, const char *key)
{
    struct json_object *list = json_object_new_array();

    put_json(o, key, list);
    return list;
}

/* Takes ownership of the value. */
static inline void append_json(struct json_object *list, struct json_object *value)
{
    (void)json_object_array_add(list, value);
}

static inline void append_text(struct json_object *list, const char *text)
{
    append_json(list, json_object_new_string(text));
}

static inline struct json_object *get_json(struct json_object *o, const char *key)
{
    return json_object_object_get(o, key);
}

/* NULL if the member is missing or has another type. */
static inline struct json_object *get_typed(struct json_object *o, const char *key, enum json_type type)
{
    struct json_object *value = get_json(o, key);

    return json_object_is_type(value, type) ? value : NULL;
}

/* These getters convert a member of another JSON type to a string or bool, as json-c does. They return
 * NULL or false if the member is missing. */
static inline const char *get_text(struct json_object *o, const char *key)
{
    return json_object_get_string(get_json(o, key));
}

static inline bool get_bool(struct json_object *o, const char *key)
{
    return json_object_get_boolean(get_json(o, key));
}

/* Returns 0 if `list` is not an array. */
static inline size_t list_length(struct json_object *list)
{
    return json_object_is_type(list, json_type_array) ? json_object_array_length(list) : 0;
}

/* i must be less than list_length(). NULL if the element is null. */
static inline const char *text_at(struct json_object *list, size_t i)
{
    return json_object_get_string(json_object_array_get_idx(list, i));
}

/* Whether one of the list's elements is this text. */
static inline bool list_has(struct json_object *list, const char *text)
{
    for (size_t i = 0; i < list_length(list); i++) {
        const char *one = text_at(list, i);

        if (one != NULL && strcmp(one, text) == 0) {
            return true;
        }
    }
    return false;
}

#endif
