/* events.c - the audit trail. */
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "recoveries/recoveries.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FOLLOW_MS  500
#define PAGE       500 /* rows that are shown when no time is given */
#define EVENTS_MAX 100000

static void print_event(const struct cli *c, struct json_object *e)
{
    if (c->json) {
        printf("%s\n",
               json_object_to_json_string_ext(e, JSON_C_TO_STRING_SPACED | JSON_C_TO_STRING_NOSLASHESCAPE));
        return;
    }
    printf("%-8s  %6" PRId64 "  %-20s  %s\n", out_when(out_text(e, "time")), out_int(e, "index"),
           out_text(e, "kind"), out_is_null(e, "text") ? "" : out_text(e, "text"));
    if (!out_is_null(e, "why") && strstr(out_text(e, "text"), out_text(e, "why")) == NULL) {
        printf("%40swhy: %s\n", "", out_text(e, "why"));
    }
}

static int64_t index_at(struct json_object *list, size_t i)
{
    return out_int(json_object_array_get_idx(list, i), "index");
}

/* One page; NULL with *rc set and the error printed. *more: where the next one goes on, or 0. */
static struct json_object *ask(struct cli *c, struct json_object *args, const char *key, int64_t index,
                               int64_t *more, int *rc)
{
    struct json_object *result, *list = NULL;

    put_int(args, key, index);
    *rc = query_get(c, "events", json_object_get(args), &result, "read the events");
    if (*rc == 0) {
        list = json_object_get(out_get(result, "events"));
        *more = out_int(result, "more");
    }
    json_object_put(result);
    json_object_object_del(args, key);
    return list;
}

/* The newest PAGE that match, or all of them, in order. An answer may have fewer: clusterd looks at a bounded
 * number of rows each time. NULL: *rc says why, printed. */
static struct json_object *collect(struct cli *c, struct json_object *args, bool all, int *rc)
{
    struct json_object *newest_first = json_object_new_array(), *list = json_object_new_array(), *page;
    int64_t more = 0;
    size_t n = 0;

    do {
        page = ask(c, args, "before_index", more, &more, rc);
        for (size_t i = out_length(page); i-- > 0 && (all || n < PAGE); n++) {
            append_json(newest_first, json_object_get(json_object_array_get_idx(page, i)));
        }
        json_object_put(page);
    } while (*rc == 0 && more > 1 && n < (all ? EVENTS_MAX : PAGE));
    if (more > 1) {
        cli_note(c, "older events are not shown%s", all ? "" : "; use --since TIME to see more");
    }
    while (n-- > 0) {
        append_json(list, json_object_get(json_object_array_get_idx(newest_first, n)));
    }
    json_object_put(newest_first);
    if (*rc != 0) {
        json_object_put(list);
        list = NULL;
    }
    return list;
}

static int print_events(struct cli *c, struct json_object *list, int64_t *after)
{
    client_rest(c);
    if (c->xml) {
        AUTO_JSON struct json_object *document = json_object_new_object();

        put_json(document, "events", json_object_get(list));
        (void)output_document(c, document, NULL);
    }
    for (size_t i = 0; i < out_length(list); i++) {
        *after = index_at(list, i) > *after ? index_at(list, i) : *after;
        if (!c->xml) {
            print_event(c, json_object_array_get_idx(list, i));
        }
    }
    return fflush(stdout) == 0 ? 0 : RC_IO;
}

static int follow(struct cli *c, struct json_object *args, int64_t after)
{
    int64_t more = 0;
    int rc = 0;

    while (rc == 0) {
        struct json_object *list = ask(c, args, "after_index", after, &more, &rc);

        if (list == NULL) {
            return rc;
        }
        rc = print_events(c, list, &after);
        after = more > after ? more : after; /* so far it was searched */
        json_object_put(list);
        client_pause(c, more != 0 ? 0 : FOLLOW_MS);
    }
    return rc;
}

/* The newest entry of the trail: who follows need not be told of older ones, whichever match. */
static int newest(struct cli *c, int64_t *index)
{
    AUTO_JSON struct json_object *args = json_object_new_object(), *list = NULL;
    int64_t more;
    int rc;

    put_json(args, "limit", json_object_new_int(1));
    list = ask(c, args, "before_index", 0, &more, &rc);
    *index = out_length(list) > 0 ? index_at(list, 0) : 0;
    return rc;
}

static int run_recoveries(struct cli *c, int64_t since)
{
    struct json_object *document;
    int rc;

    if (cli_flag(c, "follow") || cli_flag(c, "search")) {
        return cli_refuse(c, RC_USAGE, "to filter the output of --recoveries, use --since, --node or --vm",
                          "--recoveries cannot be combined with --follow or --search");
    }
    document = recoveries_fetch(c, since, cli_value(c, "node"), cli_value(c, "vm"), &rc);
    if (document != NULL && !output_document(c, document, NULL)) {
        recoveries_print(document);
    }
    json_object_put(document);
    return rc;
}

/* A removed VM still has its events, and --follow may wait for a VM that is yet to be added. */
static int check_vm(struct cli *c)
{
    const char *name = cli_value(c, "vm");
    AUTO_JSON struct json_object *args = client_args("vm", name, NULL), *vm = NULL, *list = NULL;
    struct err err = ERR_INIT;
    int64_t more = 0;
    int rc = 0;

    if (name == NULL || client_call(c, "vm show", json_object_get(args), &vm, &err) != RC_NOT_FOUND) {
        return 0;
    }
    do {
        json_object_put(list);
        list = ask(c, args, "before_index", more, &more, &rc);
    } while (rc == 0 && more > 1 && out_length(list) == 0);
    if (rc != 0 || out_length(list) > 0) {
        return rc;
    }
    if (cli_flag(c, "follow")) {
        cli_note(c, "warning: %s\nhint: %s", err.msg, err.hint);
        return 0;
    }
    return cli_fail(c, &err, "cannot read the events");
}

static int run_events(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("vm", cli_value(c, "vm"), "node", cli_value(c, "node"),
                                                     "search", cli_value(c, "search"), NULL);
    const char *since = cli_value(c, "since");
    struct json_object *list = NULL;
    int64_t ms = cli_number(c, "since"), after = 0;
    int rc = 0;

    if (c->xml && cli_flag(c, "follow")) {
        return cli_refuse(c, RC_USAGE, "use --json, which prints one object per line",
                          "--xml cannot be combined with --follow");
    }
    put_int(args, "since_ms", ms);
    rc = check_vm(c);
    if (rc != 0 || cli_flag(c, "recoveries")) {
        return rc != 0 ? rc : run_recoveries(c, ms);
    }
    rc = cli_flag(c, "follow") ? newest(c, &after) : 0;
    list = rc == 0 ? collect(c, args, since != NULL, &rc) : NULL;
    rc = list ? print_events(c, list, &after) : rc;
    json_object_put(list);
    if (rc == 0 && cli_flag(c, "follow")) {
        rc = follow(c, args, after);
    }
    return rc;
}

const struct cli_handler cmd_events[] = {
    {"events", run_events},
    {NULL, NULL},
};
