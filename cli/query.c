#include "query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client.h"
#include "common/rate.h"
#include "output/output.h"

#define MS_MAX (INT64_C(1) << 40)

int query_get(struct cli *c, const char *command, struct json_object *args, struct json_object **result,
              const char *what)
{
    struct err err = ERR_INIT;
    char text[200];
    int rc = client_call(c, command, args, result, &err);

    (void)snprintf(text, sizeof text, "cannot %s", what);
    return rc == 0 ? 0 : cli_fail_all(c, &err, *result, text);
}

int query_change(struct cli *c, const char *command, struct json_object *args, const char *member,
                 const char *what, const char *text)
{
    int object = (int)strcspn(command, " ");
    struct json_object *result, *document;
    char made[128];
    int rc;

    (void)snprintf(made, sizeof made, "%s %.*s '%.64s'", command + object + 1, object, command, c->arg[0]);
    rc = query_get(c, command, args, &result, what != NULL ? what : made);
    json_object_put(result);
    if (rc == 0) {
        document = client_args(member, c->arg[0], NULL);
        if (!output_document(c, document, NULL)) {
            printf("%s: %s\n", c->arg[0], text);
        }
        json_object_put(document);
    }
    return rc;
}

int query_print(struct cli *c, const char *command, struct json_object *args, const char *element,
                void (*text)(struct json_object *document), const char *what)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, command, args, &result, what);

    if (rc == 0 && !output_document(c, result, element)) {
        text(result);
    }
    return rc;
}

struct json_object *query_words(const struct cli *c, unsigned from)
{
    struct json_object *words = json_object_new_array();

    for (unsigned i = from; i < c->args; i++) {
        append_text(words, c->arg[i]);
    }
    return words;
}

struct json_object *query_pairs(struct cli *c, unsigned from)
{
    struct json_object *pairs = json_object_new_object();

    for (unsigned i = from; i < c->args; i++) {
        const char *value = strchr(c->arg[i], '=');
        char key[128];

        if (value == NULL || value == c->arg[i] || (size_t)(value - c->arg[i]) >= sizeof key) {
            json_object_put(pairs);
            (void)cli_refuse(c, RC_USAGE, "use the form KEY=VALUE", "'%.100s' is not a KEY=VALUE pair",
                             c->arg[i]);
            return NULL;
        }
        (void)snprintf(key, sizeof key, "%.*s", (int)(value - c->arg[i]), c->arg[i]);
        put_text(pairs, key, value + 1);
    }
    return pairs;
}

int query_option_pairs(struct cli *c, const char *option, const char *key, const char *form,
                       struct json_object *args)
{
    const char *text = cli_value(c, option);
    struct json_object *pairs, *list;
    int rc = 0;

    if (text == NULL) {
        return 0;
    }
    pairs = json_object_new_object();
    list = query_split(text);
    for (size_t i = 0; i < out_length(list) && rc == 0; i++) {
        const char *pair = text_at(list, i);
        const char *value = strchr(pair, '=');
        char name[128];

        if (value == NULL || value == pair || value[1] == '\0' || (size_t)(value - pair) >= sizeof name) {
            rc = cli_refuse(c, RC_USAGE, form, "'%.100s' is not a valid value for --%s", pair, option);
            break;
        }
        (void)snprintf(name, sizeof name, "%.*s", (int)(value - pair), pair);
        if (out_get(pairs, name) != NULL) {
            rc = cli_refuse(c, RC_USAGE, NULL, "--%s lists '%.64s' more than once", option, name);
        }
        put_text(pairs, name, value + 1);
    }
    json_object_put(list);
    put_json(args, key, pairs);
    return rc;
}

int query_rate(struct cli *c, const char *option, const char *key, struct json_object *args)
{
    const char *text = cli_value(c, option);
    uint64_t rate;

    if (text == NULL) {
        return 0;
    }
    if (!rate_parse(text, &rate)) {
        return cli_refuse(c, RC_USAGE, RATE_HELP, "'%.64s' is not a valid rate for --%s", text, option);
    }
    put_int(args, key, (int64_t)rate);
    return 0;
}

/* "90s", "30m", "1h30m", "2d": milliseconds; 0 when it is no duration, or none. */
static int64_t duration_ms(const char *text)
{
    static const struct {
        char unit;
        int64_t ms;
    } units[] = {{'s', 1000}, {'m', 60000}, {'h', 3600000}, {'d', 86400000}};
    int64_t sum = 0;

    while (*text != '\0') {
        int64_t n = 0, ms = 0;
        const char *digits = text;

        for (; *text >= '0' && *text <= '9' && n < MS_MAX; text++) {
            n = n * 10 + (*text - '0');
        }
        for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
            ms = *text == units[i].unit ? units[i].ms : ms;
        }
        if (text == digits || ms == 0 || n >= MS_MAX / ms || sum + n * ms >= MS_MAX) {
            return 0;
        }
        sum += n * ms;
        text++;
    }
    return sum;
}

int query_duration(struct cli *c, const char *option, const char *key, struct json_object *args)
{
    const char *text = cli_value(c, option);
    int64_t ms = text != NULL ? duration_ms(text) : 0;

    if (text != NULL && ms == 0) {
        return cli_refuse(c, RC_USAGE, "use a duration such as 90s, 30m, 1h30m or 2d",
                          "'%.64s' is not a valid duration", text);
    }
    if (ms != 0) {
        put_int(args, key, ms);
    }
    return 0;
}

static int query_option(struct cli *c, const struct command_arg *a, struct json_object *args)
{
    const char *text = cli_value(c, a->option);

    if (a->type == ARG_RATE) {
        return query_rate(c, a->option, a->key, args);
    }
    if (a->type == ARG_DURATION) {
        return query_duration(c, a->option, a->key, args);
    }
    if (text != NULL) {
        put_json(args, a->key,
                 a->type == ARG_FLAG    ? json_object_new_boolean(true)
                 : a->type == ARG_NODES ? query_split(text)
                                        : json_object_new_string(text));
    }
    return 0;
}

int query_fields(struct cli *c, const struct object_type *type, struct json_object *args)
{
    int rc = 0;

    EACH_FIELD(type, f)
    {
        if (rc == 0 && f->arg.option != NULL && f->arg.key != NULL &&
            field_is_argument(type, f, c->command->name)) {
            rc = query_option(c, &f->arg, args);
        }
    }
    return rc;
}

bool query_time(const char *text, int64_t *ms)
{
    static const struct {
        char unit;
        int64_t ms;
    } units[] = {{'s', 1000}, {'m', 60000}, {'h', 3600000}, {'d', 86400000}};
    static const char *const formats[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M",
                                          "%Y-%m-%d %H:%M", "%Y-%m-%d"};
    char *end;
    unsigned long n = strtoul(text, &end, 10);

    for (size_t i = 0; i < 4; i++) {
        if (end != text && end[0] == units[i].unit && end[1] == '\0' && n < 1000000 && text[0] != '-') {
            *ms = (int64_t)time(NULL) * 1000 - (int64_t)n * units[i].ms;
            return true;
        }
    }
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct tm tm = {.tm_isdst = -1};

        end = strptime(text, formats[i], &tm);
        if (end != NULL && *end == '.') {
            end += 1 + strspn(end + 1, "0123456789");
        }
        if (end != NULL && (*end == '\0' || strcmp(end, "Z") == 0)) {
            *ms = (int64_t)(*end == 'Z' ? timegm(&tm) : mktime(&tm)) * 1000;
            return *ms >= 0;
        }
    }
    return false;
}

struct json_object *query_split(const char *text)
{
    struct json_object *list = json_object_new_array();

    while (*text != '\0') {
        size_t n = strcspn(text, ",");

        append_json(list, json_object_new_string_len(text, (int)n));
        text += n + (text[n] == ',');
    }
    return list;
}
