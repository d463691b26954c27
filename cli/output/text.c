/* text.c - reads members of JSON documents, and formats them as text. */
#include "output/output.h"

#include "common/clock.h"
#include "common/rate.h"
#include "common/units.h"

#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define RING 32

struct json_object *out_get(struct json_object *o, const char *key)
{
    struct json_object *value = NULL;

    (void)json_object_object_get_ex(o, key, &value);
    return value;
}

bool out_is_null(struct json_object *o, const char *key)
{
    return out_get(o, key) == NULL;
}

const char *out_text(struct json_object *o, const char *key)
{
    struct json_object *value = out_get(o, key);

    return value ? out_clean(json_object_get_string(value)) : "-";
}

int64_t out_int(struct json_object *o, const char *key)
{
    return json_object_get_int64(out_get(o, key));
}

bool out_bool(struct json_object *o, const char *key)
{
    return json_object_get_boolean(out_get(o, key));
}

size_t out_length(struct json_object *list)
{
    return json_object_is_type(list, json_type_array) ? json_object_array_length(list) : 0;
}

struct json_object *out_find(struct json_object *list, const char *key, const char *text)
{
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);
        const char *one = get_text(o, key);

        if (one != NULL && strcmp(one, text) == 0) {
            return o;
        }
    }
    return NULL;
}

static char *allocate_temporary_string(size_t size)
{
    static char *slot[RING];
    static unsigned next;
    char **s = &slot[next++ % (RING)];

    free(*s);
    *s = calloc(1, size);
    if (*s == NULL) {
        abort();
    }
    return *s;
}

/* Whether a control character begins here, including C1 controls in UTF-8. These could manipulate a
 * terminal. */
static bool starts_with_control_char(const char *at)
{
    unsigned char c = (unsigned char)at[0];

    return (c < 0x20 && c != '\n' && c != '\t') || c == 0x7f || (c == 0xc2 && (unsigned char)at[1] < 0xa0);
}

const char *out_clean(const char *text)
{
    const char *at = text;
    char *out;

    while (*at != '\0' && !starts_with_control_char(at)) {
        at++;
    }
    if (*at == '\0') {
        return text;
    }
    out = allocate_temporary_string(strlen(text) + 1);
    memcpy(out, text, strlen(text) + 1);
    for (char *p = out + (at - text); *p != '\0'; p++) {
        if (starts_with_control_char(p)) {
            bool two = (unsigned char)*p == 0xc2 && p[1] != '\0';

            *p = '?';
            p += two;
            *p = '?';
        }
    }
    return out;
}

/* Returns the length of the UTF-8 character here, or 0 if it is invalid in UTF-8 or XML. */
static size_t measure_character(const char *at)
{
    const gunichar code = g_utf8_get_char_validated(at, -1);

    return g_unichar_validate(code) && (code | 1) != 0xffff ? (size_t)g_unichar_to_utf8(code, NULL) : 0;
}

const char *out_utf8(const char *text)
{
    char *copy = NULL;

    for (size_t i = 0; text[i] != '\0';) {
        const size_t length = measure_character(text + i);

        if (length == 0 && copy == NULL) {
            copy = memcpy(allocate_temporary_string(strlen(text) + 1), text, strlen(text) + 1);
        }
        if (length == 0) {
            copy[i++] = '?';
        }
        i += length;
    }
    return copy != NULL ? copy : text;
}

const char *out_join(struct json_object *list)
{
    size_t n = out_length(list), size = 2;
    char *out;

    for (size_t i = 0; i < n; i++) {
        size += strlen(text_at(list, i)) + 2;
    }
    out = allocate_temporary_string(size);
    if (n == 0) {
        return "-";
    }
    for (size_t i = 0, at = 0; i < n; i++) {
        at += (size_t)snprintf(out + at, size - at, "%s%s", i ? ", " : "", text_at(list, i));
    }
    return out_clean(out);
}

const char *out_setting(const char *key, const char *value)
{
    char *end, *out;
    long long n = strtoll(value, &end, 10);
    struct unit_text t;

    if (*end != '\0' || n <= 0 || n > UINT32_MAX) {
        return value;
    }
    if (g_str_has_suffix(key, "_ms") && n >= 1000) {
        t = duration_text(n);
    } else if (g_str_has_suffix(key, "_mib") && n >= 1024) {
        t = mib_text((uint64_t)n);
    } else if (strcmp(key, "storage_limit") == 0) {
        rate_text((uint64_t)n, t.text, sizeof t.text);
    } else {
        return value;
    }
    out = allocate_temporary_string(64);
    (void)snprintf(out, 64, "%s (%lld)", t.text, n);
    return out;
}

int64_t out_time_ms(const char *time)
{
    struct tm tm = {0};
    int ms = 0;

    if (sscanf(time, "%4d-%2d-%2dT%2d:%2d:%2d.%3dZ", &tm.tm_year, &tm.tm_mon, &tm.tm_mday, &tm.tm_hour,
               &tm.tm_min, &tm.tm_sec, &ms) < 6) {
        return 0;
    }
    tm.tm_year -= 1900;
    tm.tm_mon -= 1;
    return (int64_t)timegm(&tm) * 1000 + ms;
}

const char *out_when(const char *text)
{
    time_t then = (time_t)(out_time_ms(text) / 1000), now = time(NULL);
    struct tm a, b;
    char *out = allocate_temporary_string(32);

    if (then == 0 || localtime_r(&then, &a) == NULL || localtime_r(&now, &b) == NULL) {
        return "-";
    }
    (void)strftime(out, 32,
                   a.tm_yday == b.tm_yday && a.tm_year == b.tm_year ? "%H:%M:%S" : "%Y-%m-%d %H:%M:%S", &a);
    return out;
}

const char *out_lasted(const char *from, const char *to)
{
    int64_t ms = (to ? out_time_ms(to) : realtime_ms()) - out_time_ms(from);
    char *out = allocate_temporary_string(40);

    if (ms < 0 || out_time_ms(from) == 0) {
        return "-";
    }
    if (ms < 60000) {
        (void)snprintf(out, 40, "%.1f s", (double)ms / 1000);
    } else {
        (void)snprintf(out, 40, "%s", duration_text(ms).text);
    }
    return out;
}
