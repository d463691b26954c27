/* remarks.c - collects the import's remarks, and parses Pacemaker's values. */
#include "import.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/name.h"
#include "config/model.h"
#include "core/event.h"
#include "output/output.h"

static const char *const kinds[REMARKS] = {"to do", "left out", "differs"};

void import_add_remark(struct import *im, enum remark kind, const char *object_name, const char *remedy,
                       const char *fmt, ...)
{
    char text[1024], key[1400];
    struct json_object *o, *names;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    (void)snprintf(key, sizeof key, "%d %s %.300s", (int)kind, text, remedy != NULL ? remedy : "");
    o = out_get(im->remark, key);
    if (o == NULL) {
        o = json_object_new_object();
        put_text(o, "kind", kinds[kind]);
        put_json(o, "names", json_object_new_array());
        put_text(o, "text", text);
        put_json(o, "remedy", remedy != NULL ? json_object_new_string(remedy) : NULL);
        put_json(im->remark, key, o);
    }
    names = out_get(o, "names");
    if (out_length(names) == 0 || strcmp(text_at(names, out_length(names) - 1), object_name) != 0) {
        append_text(names, object_name);
    }
}

struct json_object *import_list_remarks_by_kind(struct import *im)
{
    struct json_object *list = json_object_new_array();

    for (size_t kind = 0; kind < REMARKS; kind++) {
        JSON_EACH(im->remark, it)
        {
            struct json_object *o = json_object_iter_peek_value(&it);

            if (strcmp(out_text(o, "kind"), kinds[kind]) == 0) {
                append_json(list, json_object_get(o));
            }
        }
    }
    return list;
}

bool import_json_member_equals(struct json_object *o, const char *key, const char *value)
{
    const char *is = get_text(o, key);

    return is != NULL && strcasecmp(is, value) == 0;
}

bool import_json_member_equals_any(struct json_object *o, const char *key, const char *const *values)
{
    while (*values != NULL && !import_json_member_equals(o, key, *values)) {
        values++;
    }
    return *values != NULL;
}

bool import_parse_boolean_member(struct json_object *o, const char *key, bool otherwise)
{
    static const char *const words[] = {"true", "on", "yes", "y", "1", NULL};

    return get_text(o, key) == NULL ? otherwise : import_json_member_equals_any(o, key, words);
}

int64_t import_parse_duration_ms(const char *text)
{
    static const struct {
        const char *unit;
        int64_t ms;
    } units[] = {{"", 1000},   {"s", 1000},    {"sec", 1000},  {"ms", 1},      {"msec", 1},
                 {"m", 60000}, {"min", 60000}, {"h", 3600000}, {"hr", 3600000}};
    char *end = NULL;
    int64_t n = text != NULL ? strtoll(text, &end, 10) : -1;

    if (n < 0 || n > INT32_MAX || end == text) {
        return -1;
    }
    end += strspn(end, " ");
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcasecmp(end, units[i].unit) == 0) {
            return n * units[i].ms;
        }
    }
    return -1;
}

bool import_text_is_valid(const char *text)
{
    size_t n = 0;

    for (; text[n] != '\0'; n++) {
        unsigned char c = (unsigned char)text[n];

        if (c < 0x20 || c == 0x7f || (c == 0xc2 && (unsigned char)text[n + 1] < 0xa0)) {
            return false;
        }
    }
    return n < EVENT_VALUE_MAX;
}

const char *import_find_node(struct import *im, const char *name, size_t len)
{
    struct json_object *nodes = out_get(im->facts, "nodes");

    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *n = json_object_array_get_idx(nodes, i);
        const char *is = get_text(n, "name");

        if (is != NULL && strncasecmp(is, name, len) == 0 && is[len] == '\0' && !out_bool(n, "remote")) {
            return is;
        }
    }
    return NULL;
}

void import_make_unique_name(const char *text, struct json_object *used_names, char out[64])
{
    char base[56];
    size_t n = 0;

    for (; *text != '\0' && n < sizeof base - 1; text++) {
        base[n] = *text;
        base[n + 1] = '\0';
        if (!name_valid(base)) {
            base[n] = '-';
        }
        n += n > 0 || base[0] != '-';
    }
    base[n] = '\0';
    (void)snprintf(out, 64, "%s", n > 0 ? base : "unnamed");
    for (unsigned i = 2; out_get(used_names, out) != NULL; i++) {
        (void)snprintf(out, 64, "%s-%u", n > 0 ? base : "unnamed", i);
    }
}
