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

#define END       (INT64_C(1) << 53) /* a position after all rows */
#define FOLLOW_MS 500
#define PAGE      500    /* rows that are shown when no time is given */
#define KEPT_MAX  100000 /* rows that are kept in memory while older ones are searched */

static void print_event(const struct cli *c, struct json_object *e)
{
    if (c->json) {
        printf("%s\n",
               json_object_to_json_string_ext(e, JSON_C_TO_STRING_SPACED | JSON_C_TO_STRING_NOSLASHESCAPE));
        return;
    }
    printf("%-8s  %6" PRId64 "  %-20s  %s\n", out_when(out_text(e, "time")), out_int(e, "index"),
           out_text(e, "kind"), out_is_null(e, "text") ? "" : out_text(e, "text"));
    if (!out_is_null(e, "gap")) {
        recoveries_print_gap_advice(e, 40);
    } else if (!out_is_null(e, "why") && strstr(out_text(e, "text"), out_text(e, "why")) == NULL) {
        printf("%40swhy: %s\n", "", out_text(e, "why"));
    }
}

static bool is_gap(struct json_object *list, size_t i)
{
    return !out_is_null(json_object_array_get_idx(list, i), "gap");
}

/* One page; NULL with *rc set and the error printed. *more: the position for the next one, or 0. */
static struct json_object *ask(struct cli *c, struct json_object *args, const char *key, int64_t position,
                               int64_t *more, int *rc)
{
    struct json_object *result, *list = NULL;

    put_int(args, key, position);
    *rc = query_get(c, "events", json_object_get(args), &result, "read the events");
    if (*rc == 0) {
        list = json_object_get(out_get(result, "events"));
        *more = out_int(result, "more");
    }
    json_object_put(result);
    json_object_object_del(args, key);
    return list;
}

/* An answer of clusterd, which looks at a bounded number of rows each time. */
struct page {
    int64_t before;             /* its position */
    struct json_object *events; /* owned; NULL if they are to be fetched again */
};

static void clear_page(void *page)
{
    json_object_put(((struct page *)page)->events);
}

/* Appends the pages, newest first, with all events before the position or with the newest PAGE of them. */
static int find_pages(struct cli *c, struct json_object *args, int64_t before, bool all, GArray *pages)
{
    size_t found = 0;
    int rc;

    do {
        struct page page = {.before = before};

        put_int(args, "limit", all ? PAGE : PAGE - (int64_t)found);
        page.events = ask(c, args, "before_index", before, &before, &rc);
        found += out_length(page.events);
        if (found > KEPT_MAX) {
            g_clear_pointer(&page.events, json_object_put);
        }
        g_array_append_val(pages, page);
    } while (rc == 0 && before != 0 && (all || found < PAGE));
    json_object_object_del(args, "limit");
    if (rc == 0 && before != 0) {
        cli_note(c, "older events are not shown; use --since TIME to see more");
    }
    return rc;
}

/* With --xml, the events are only added to `document`. */
static int print_events(struct cli *c, struct json_object *list, struct json_object *document)
{
    client_rest(c);
    for (size_t i = 0; i < out_length(list); i++) {
        if (c->xml) {
            append_json(out_get(document, "events"), json_object_get(json_object_array_get_idx(list, i)));
        } else {
            print_event(c, json_object_array_get_idx(list, i));
        }
    }
    return fflush(stdout) == 0 ? 0 : RC_IO;
}

static int print_stored_events(struct cli *c, struct json_object *args, int64_t before, bool all)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    g_autoptr(GArray) pages = g_array_new(FALSE, FALSE, sizeof(struct page));
    int64_t more;
    int rc;

    g_array_set_clear_func(pages, clear_page);
    (void)put_list(document, "events");
    rc = find_pages(c, args, before, all, pages);
    while (rc == 0 && pages->len > 0) {
        struct page *oldest = &g_array_index(pages, struct page, pages->len - 1);

        if (oldest->events == NULL) {
            oldest->events = ask(c, args, "before_index", oldest->before, &more, &rc);
        }
        rc = rc != 0 ? rc : print_events(c, oldest->events, document);
        g_array_remove_index(pages, pages->len - 1);
    }
    if (rc == 0 && c->xml) {
        (void)output_document(c, document, NULL);
    }
    return rc;
}

static int follow(struct cli *c, struct json_object *args, int64_t position)
{
    int rc = 0;

    if (cli_number(c, "since") <= g_get_real_time() / 1000) {
        json_object_object_del(args, "since_ms"); /* a new event is newer, whatever its time */
    }
    while (rc == 0) {
        int64_t next = 0;
        AUTO_JSON struct json_object *list = ask(c, args, "after_index", position, &next, &rc);

        rc = rc != 0 ? rc : print_events(c, list, NULL);
        client_pause(c, rc != 0 || next - position >= PAGE ? 0 : FOLLOW_MS);
        position = next;
    }
    return rc;
}

/* Finds the position at which new events begin. */
static int find_end(struct cli *c, int64_t *position)
{
    AUTO_JSON struct json_object *args = json_object_new_object(), *list = NULL;
    int rc;

    list = ask(c, args, "after_index", END, position, &rc);
    if (rc == 0 && *position == 0) {
        return cli_refuse(c, RC_REFUSED, "restart it: systemctl restart clusterd",
                          "cannot follow the events, because the running clusterd is older than clusterctl");
    }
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

/* Whether any event is about the VM or node of `args`. */
static bool has_events(struct cli *c, struct json_object *args, int *rc)
{
    int64_t before = END;

    while (*rc == 0 && before != 0) {
        AUTO_JSON struct json_object *list = ask(c, args, "before_index", before, &before, rc);

        for (size_t i = 0; i < out_length(list); i++) {
            if (!is_gap(list, i)) {
                return true;
            }
        }
    }
    return false;
}

/* Refuses an unknown name for --vm or --node. A removed one still has its events, and --follow may wait for
 * a VM that is yet to be added. */
static int check_name(struct cli *c, const char *option, const char *show_command)
{
    const char *name = cli_value(c, option);
    AUTO_JSON struct json_object *args = client_args(option, name, NULL), *found = NULL;
    struct err err = ERR_INIT;
    int rc = 0;

    if (name == NULL || client_call(c, show_command, json_object_get(args), &found, &err) != RC_NOT_FOUND) {
        return 0;
    }
    if (has_events(c, args, &rc) || rc != 0) {
        return rc;
    }
    if (cli_flag(c, "follow") && strcmp(option, "vm") == 0) {
        cli_note(c, "warning: %s\nhint: %s", err.msg, err.hint);
        return 0;
    }
    return cli_fail(c, &err, "cannot read the events");
}

static int run_events(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("vm", cli_value(c, "vm"), "node", cli_value(c, "node"),
                                                     "search", cli_value(c, "search"), NULL);
    int64_t ms = cli_number(c, "since"), end = END;
    int rc;

    if (c->xml && cli_flag(c, "follow")) {
        return cli_refuse(c, RC_USAGE, "use --json, which prints one object per line",
                          "--xml cannot be combined with --follow");
    }
    put_int(args, "since_ms", ms);
    rc = check_name(c, "vm", "vm show");
    if (rc != 0 || cli_flag(c, "recoveries")) {
        return rc != 0 ? rc : run_recoveries(c, ms);
    }
    rc = check_name(c, "node", "node show");
    if (rc == 0 && cli_flag(c, "follow")) {
        rc = find_end(c, &end);
    }
    if (rc == 0) {
        rc = print_stored_events(c, args, end, cli_value(c, "since") != NULL);
    }
    return rc == 0 && cli_flag(c, "follow") ? follow(c, args, end) : rc;
}

const struct cli_handler cmd_events[] = {
    {"events", run_events},
    {NULL, NULL},
};
