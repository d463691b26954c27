/* explain.c - why a VM or a node is as it is. */
#include "cli.h"
#include "cmd/make_room.h"
#include "cmd/zone.h"
#include "request/client.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"
#include "recoveries/recoveries.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What clusterd says, and as the last line how its last recovery went. */
static int run(struct cli *c, const char *command, const char *node, const char *vm, const char *what)
{
    AUTO_JSON struct json_object *document = NULL;
    char *last = NULL, *text;
    int rc;

    rc = query_get(c, command, client_args("vm", vm, "node", node, NULL), &document, what);
    last = rc == 0 ? recoveries_fetch_latest_summary(c, node, vm) : NULL;
    if (last != NULL && asprintf(&text, "%s%s\n", get_text(document, "text"), last) >= 0) {
        put_text(document, "text", text);
        free(text);
    }
    free(last);
    if (rc == 0 && !output_document(c, document, NULL)) {
        printf("%s", out_text(document, "text"));
    }
    return rc;
}

static struct table *table_with(const char *const *titles, unsigned n)
{
    struct table *t = table_new(n);

    for (unsigned i = 0; i < n; i++) {
        table_cell(t, "%s", titles[i]);
    }
    return t;
}

static void number_cell(struct table *t, struct json_object *o, const char *key, const char *unit)
{
    table_cell(t, "%s%s", out_text(o, key), out_is_null(o, key) ? "" : unit);
}

static void print_ranking(struct json_object *document)
{
    static const char *const titles[] = {"RANK",        "NODE",          "CPU LOAD", "STARTS AHEAD",
                                         "FREE MEMORY", "MAY THEN FAIL", ""};
    struct json_object *list = out_get(document, "ranking");
    struct table *t = table_with(titles, sizeof titles / sizeof *titles);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        number_cell(t, o, "rank", "");
        table_cell(t, "%s", out_text(o, "node"));
        number_cell(t, o, "cpu_percent", " %");
        number_cell(t, o, "starts", "");
        table_cell(t, "%s", mib_text((uint64_t)out_int(o, "free_mib")).text);
        number_cell(t, o, "spare_nodes", out_int(o, "spare_nodes") == 1 ? " node" : " nodes");
        table_cell(t, "%s", out_is_null(o, "remark") ? "" : out_text(o, "remark"));
    }
    table_print(t, 0);
}

static void print_room_steps(struct json_object *document, bool need_approval, const char *title)
{
    struct json_object *all = out_get(document, "room_steps");
    AUTO_JSON struct json_object *steps = json_object_new_array();

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *step = json_object_array_get_idx(all, i);

        if (out_bool(step, "needs_approval") == need_approval) {
            append_json(steps, json_object_get(step));
        }
    }
    if (out_length(steps) > 0) {
        printf("\n%s:\n", title);
        make_room_print_steps(steps);
    }
}

static void print_outlook(struct json_object *document)
{
    if (!out_is_null(document, "outlook")) {
        printf("%s\n", out_text(document, "outlook"));
        return;
    }
    printf("detecting the loss takes %s, and fencing about %s\n",
           duration_text(out_int(document, "detection_ms")).text,
           duration_text(out_int(document, "fence_ms")).text);
    if (!out_is_null(document, "drill_passed")) {
        printf("the times are measured: the node last passed a drill at %s\n",
               out_when(out_text(document, "drill_passed")));
    }
}

static void add_ready_cell(struct table *t, struct json_object *failover)
{
    if (out_is_null(failover, "ready_ms")) {
        table_cell(t, "-");
    } else if (!g_str_has_prefix(out_text(failover, "boot"), "measured")) {
        table_cell(t, "not measured");
    } else {
        table_cell(t, "%s%s", out_is_null(failover, "unmeasured") ? "" : "over ",
                   duration_text(out_int(failover, "ready_ms")).text);
    }
}

static void add_reason_cell(struct table *t, struct json_object *failover)
{
    if (out_is_null(failover, "waits_for")) {
        table_cell(t, "%s", out_text(failover, "why"));
    } else {
        table_cell(t, "waits for %s%s; %s", out_text(failover, "waits_for"),
                   out_bool(failover, "wait_times_out") ? " until start_after_timeout_ms" : "",
                   out_text(failover, "why"));
    }
}

static void print_tags(struct json_object *tags)
{
    for (size_t i = 0; i < out_length(tags); i++) {
        struct json_object *tag = json_object_array_get_idx(tags, i);

        printf("%stag %s: %s\n", i == 0 ? "\n" : "", out_text(tag, "tag"), out_text(tag, "text"));
    }
}

static void print_failovers(struct json_object *document)
{
    static const char *const titles[] = {"VM", "RESTARTS ON", "RUNS AFTER", "READY AFTER", "REASON"};
    struct json_object *list = out_get(document, "failovers");
    struct table *t;

    print_outlook(document);
    if (out_length(list) == 0) {
        printf(out_bool(document, "quorate") ? "no VM runs on the node\n"
                                             : "no VM is known to run on the node\n");
        return;
    }
    t = table_with(titles, sizeof titles / sizeof *titles);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);
        bool known = !out_is_null(o, "down_ms");

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", out_text(o, "to"));
        table_cell(t, "%s%s", known ? duration_text(out_int(o, "down_ms")).text : "-",
                   known && !out_bool(o, "measured") ? " (guess)" : "");
        add_ready_cell(t, o);
        add_reason_cell(t, o);
    }
    table_print(t, 0);
    print_tags(out_get(document, "tags"));
    print_room_steps(document, false, "the cluster would make room automatically");
    print_room_steps(document, true, "`clusterctl make-room` would then start more VMs");
}

static int run_vm(struct cli *c)
{
    char what[128];

    (void)snprintf(what, sizeof what, "explain VM '%.64s'", c->arg[0]);
    if (cli_flag(c, "where")) {
        return query_print(c, "explain where", client_args("vm", c->arg[0], NULL), NULL, print_ranking, what);
    }
    return run(c, "explain vm", NULL, c->arg[0], what);
}

static int explain_loss(struct cli *c, struct json_object *nodes, const char *what)
{
    struct json_object *args = client_args("node", text_at(nodes, 0), "zone", cli_value(c, "zone"), NULL);

    if (out_length(nodes) > 1) {
        put_json(args, "nodes", json_object_get(nodes));
    }
    return query_print(c, "explain loss", args, NULL, print_failovers, what);
}

static int run_node(struct cli *c)
{
    AUTO_JSON struct json_object *nodes = NULL;
    int rc = zone_select_nodes(c, NULL, "", &nodes);
    char what[128];

    if (rc != 0) {
        return rc;
    }
    (void)snprintf(what, sizeof what, "explain node '%.64s'", text_at(nodes, 0));
    if (cli_flag(c, "if-lost")) {
        return explain_loss(c, nodes, what);
    }
    if (c->args != 1) {
        return cli_refuse(c, RC_USAGE, NULL, "several nodes or a zone can be named only with --if-lost");
    }
    return run(c, "explain node", c->arg[0], NULL, what);
}

const struct cli_handler cmd_explain[] = {
    {"explain vm", run_vm},
    {"explain node", run_node},
    {NULL, NULL},
};
