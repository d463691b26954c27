/* option.c - settings of the whole cluster. */
#include "cli.h"
#include "core/options.h"
#include "parse/key_groups.h"
#include "request/advice.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"

#include <stdio.h>
#include <string.h>

static struct table *new_option_table(const char *title)
{
    struct table *t = table_new(4);

    table_cell(t, "%s", title);
    table_cell(t, "VALUE");
    table_cell(t, "DEFAULT");
    table_cell(t, "DESCRIPTION");
    return t;
}

static void add_option_row(struct table *t, struct json_object *o)
{
    const char *key = out_text(o, "key");
    bool same = strcmp(out_text(o, "value"), out_text(o, "default")) == 0;

    table_cell(t, "%s", key);
    table_cell(t, "%s", out_setting(key, out_text(o, "value")));
    if (!out_is_null(o, "next_default")) {
        table_cell(t, "soon %s", out_setting(key, out_text(o, "next_default")));
    } else {
        table_cell(t, "%s", same ? "" : out_setting(key, out_text(o, "default")));
    }
    if (out_is_null(o, "choices")) {
        table_cell(t, "%s", out_text(o, "help"));
    } else {
        table_cell(t, "%s (%s)", out_text(o, "help"), out_text(o, "choices"));
    }
}

static void print_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "options");
    struct table *everyday = new_option_table("OPTION"), *tuning = new_option_table("TUNING OPTION");

    for (unsigned i = 0; everyday_option(i) != NULL; i++) {
        struct json_object *o = out_find(list, "key", everyday_option(i)->key);

        if (o != NULL) { /* an older daemon lacks some */
            add_option_row(everyday, o);
        }
    }
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (!option_is_everyday(out_text(o, "key"))) {
            add_option_row(tuning, o);
        }
    }
    table_print(everyday, 0);
    printf("\n");
    table_print(tuning, 0);
}

static int run_list(struct cli *c)
{
    return query_print(c, "option list", NULL, NULL, print_list, "list the options");
}

/* Whether a text names the option: no_quorum is not meant by no_quorum_timeout_ms. */
static bool is_named(const char *text, const char *option)
{
    size_t len = strlen(option);

    for (const char *at = strstr(text, option); at != NULL; at = strstr(at + len, option)) {
        if (at[len] != '_') {
            return true;
        }
    }
    return false;
}

/* What the status complains of from now on, because of what was set. */
static void note_problems(struct cli *c, struct json_object *pairs)
{
    struct json_object *status = NULL, *problems;
    struct err err = ERR_INIT;

    if (client_call(c, "status", NULL, &status, &err) != 0) {
        return;
    }
    problems = out_get(status, "problems");
    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);
        bool named = false;

        JSON_EACH(pairs, it)
        {
            named = named || is_named(out_text(p, "text"), json_object_iter_peek_name(&it)) ||
                    is_named(out_text(p, "hint"), json_object_iter_peek_name(&it));
        }
        if (named) {
            cli_note(c, "%s", out_text(p, "text"));
            cli_note(c, "hint: %s", out_text(p, "hint"));
        }
    }
    json_object_put(status);
}

static int run_set(struct cli *c)
{
    struct json_object *pairs = query_pairs(c, 0), *args, *result;
    int rc;

    if (pairs == NULL) {
        return RC_USAGE;
    }
    args = json_object_new_object();
    put_json(args, "set", json_object_get(pairs));
    if (cli_flag(c, "force")) {
        put_bool(args, "force", true);
    }
    rc = query_get(c, "option set", json_object_get(args), &result, "change the options");
    if (rc == 0) {
        advice_print(c, "option set", args);
    }
    json_object_put(args);
    json_object_put(result);
    if (rc == 0 && (c->json || c->xml)) {
        rc = run_list(c);
    } else if (rc == 0) {
        JSON_EACH(pairs, it)
        {
            const char *key = json_object_iter_peek_name(&it);

            printf("%s=%s\n", key, out_text(pairs, key));
        }
        note_problems(c, pairs);
    }
    json_object_put(pairs);
    return rc;
}

const struct cli_handler cmd_option[] = {
    {"option list", run_list},
    {"option set", run_set},
    {NULL, NULL},
};
