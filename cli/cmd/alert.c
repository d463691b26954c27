/* alert.c - the `alert` commands, which manage notifications about cluster events. */
#include "common/clock.h"
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "parameters.h"
#include "request/query.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define TEST_MS 60000 /* longer than the 30 s that an alert program is allowed to run */
#define POLL_MS 200

static void print_alert_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "alerts");
    struct table *t = table_new(4);

    table_cell(t, "ALERT");
    table_cell(t, "TARGET");
    table_cell(t, "KINDS");
    table_cell(t, "STATE");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s",
                   out_is_null(o, "webhook") ? out_text(o, out_is_null(o, "mail") ? "program" : "mail")
                                             : "(webhook)");
        table_cell(t, "%s", out_join(out_get(o, "kinds")));
        table_cell(t, "%s%s%s", out_text(o, "state"), out_is_null(o, "error") ? "" : ": ",
                   out_is_null(o, "error") ? "" : out_text(o, "error"));
    }
    table_print(t, 0);
}

static int run_alert_list(struct cli *c)
{
    return query_print(c, "alert list", NULL, NULL, print_alert_list, "list the alerts");
}

static int run_alert_add(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("alert", c->arg[0], NULL), *pairs = NULL;
    const char *url = cli_value(c, "webhook");
    char text[160];
    int rc = parameters_read(c, &pairs);

    if (rc != 0) {
        return rc;
    }
    query_fields(c, &alert_type, args);
    if (url != NULL && strcmp(url, "-") == 0 && parameters_read_value(c, "webhook", "-", args) != 0) {
        return RC_BAD_INPUT;
    }
    put_json(args, "set", STEAL(pairs));
    put_bool(args, "replace", cli_flag(c, "replace"));
    (void)snprintf(text, sizeof text, "added; to test it: clusterctl alert test %.64s", c->arg[0]);
    return query_change(c, "alert add", STEAL(args), "alert", NULL, text);
}

static int run_alert_remove(struct cli *c)
{
    return query_change(c, "alert remove", client_args("alert", c->arg[0], NULL), "removed", NULL, "removed");
}

/* Returns the alert named on the command line (owned by the caller), or NULL. Prints the error if the
 * query fails. */
static struct json_object *fetch_alert(struct cli *c)
{
    struct json_object *document, *list, *found = NULL;

    if (query_get(c, "alert list", NULL, &document, "list the alerts") != 0) {
        return NULL;
    }
    list = out_get(document, "alerts");
    for (size_t i = 0; i < out_length(list) && found == NULL; i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        found = strcmp(out_text(o, "name"), c->arg[0]) == 0 ? json_object_get(o) : NULL;
    }
    json_object_put(document);
    return found;
}

/* `alert test`: queues a test event and waits until the alert's queue is empty. Events are sent in order,
 * so the test event has then been delivered. */
static int run_alert_test(struct cli *c)
{
    const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    int64_t until = monotonic_ms() + TEST_MS;
    AUTO_JSON struct json_object *result = NULL, *document = NULL;
    int rc = query_get(c, "alert test", client_args("alert", c->arg[0], NULL), &result, "test the alert");
    char what[128];

    while (rc == 0 && !c->no_wait) {
        AUTO_JSON struct json_object *o = fetch_alert(c);

        if (o == NULL) {
            return RC_FAILED;
        }
        if (out_int(o, "waiting") == 0) {
            break;
        }
        if (!out_is_null(o, "error") || monotonic_ms() > until) {
            (void)snprintf(what, sizeof what, "alert '%.64s' could not be delivered", c->arg[0]);
            rc = cli_refuse(c, RC_FAILED, "clusterd retries the delivery automatically", "%s: %s", what,
                            out_is_null(o, "error") ? "timed out waiting for the test event to be sent"
                                                    : out_text(o, "error"));
        }
        (void)nanosleep(&pause, NULL);
    }
    if (rc == 0) {
        document = client_args("tested", c->arg[0], NULL);
        if (!output_document(c, document, NULL)) {
            printf("%s: %s\n", c->arg[0], c->no_wait ? "test alert queued" : "test alert delivered");
        }
    }
    return rc;
}

const struct cli_handler cmd_alert[] = {
    {"alert list", run_alert_list},
    {"alert add", run_alert_add},
    {"alert remove", run_alert_remove},
    {"alert test", run_alert_test},
    {NULL, NULL},
};
