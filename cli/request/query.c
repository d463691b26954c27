#include "query.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client.h"
#include "output/output.h"
#include "request/timestamp.h"
#include "value.h"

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
            value_print_options(c, c->arg[0]);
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
        if (command_word(c->command, i)->type == ARG_PAIRS) {
            put_text(pairs, key, value + 1);
        } else if (value_check_setting(c, key, value + 1) == 0) {
            value_put_setting(c->command, pairs, key, value + 1);
        } else {
            json_object_put(pairs);
            return NULL;
        }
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

void query_option(const struct cli *c, const char *option, struct json_object *args)
{
    const struct command_arg *a = cli_option(c, option);
    const char *text = cli_value(c, option);
    const bool has_unit = a != NULL && value_is_number(a) && a->type != ARG_NUMBER;

    if (text != NULL) {
        put_json(args, a->key,
                 has_unit               ? json_object_new_int64(cli_number(c, option))
                 : a->type == ARG_FLAG  ? json_object_new_boolean(true)
                 : a->type == ARG_NODES ? query_split(text)
                                        : json_object_new_string(text));
    }
}

void query_fields(const struct cli *c, const struct object_type *type, struct json_object *args)
{
    EACH_FIELD(type, f)
    {
        if (f->arg.option != NULL && f->arg.key != NULL && field_is_argument(type, f, c->command->name)) {
            query_option(c, f->arg.option, args);
        }
    }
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

int query_window(struct cli *c, int64_t *start_ms, int64_t *until_ms)
{
    const char *until = cli_value(c, "until");

    *start_ms = cli_flag(c, "at") ? cli_number(c, "at") : (int64_t)time(NULL) * 1000;
    *until_ms = 0;
    if (until != NULL && (!timestamp_parse(until, (time_t)(*start_ms / 1000), TENSE_FUTURE, until_ms) ||
                          *until_ms <= *start_ms)) {
        return cli_refuse(c, RC_USAGE, "use a time such as 04:00, 'Sun 04:00' or 6h",
                          "--until '%.64s' is not a time after the start of the %s", until, c->command->name);
    }
    return 0;
}

bool query_role_covers(struct json_object *role, const char *vm)
{
    struct json_object *patterns = out_get(role, "vms");

    for (size_t i = 0; i < out_length(patterns); i++) {
        if (fnmatch(text_at(patterns, i), vm, 0) == 0) {
            return true;
        }
    }
    return patterns == NULL;
}
