/* drill.c - plans and begins a drill, and shows its report. */
#include <stdio.h>

#include "cli.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "request/wait.h"
#include "view/drill_report.h"
#include "view/plan_text.h"

/* Returns the members that the plan and the drill have in common. The caller owns the result. */
static struct json_object *build_request_args(const struct cli *c)
{
    struct json_object *args = json_object_new_object();

    if (c->args > 0) {
        put_json(args, "nodes", plan_names(c));
    }
    query_option(c, "volume", args);
    query_option(c, "settle", args);
    query_option(c, "ignore-storage", args);
    return args;
}

static int report(struct cli *c, struct json_object *op)
{
    if (!c->json && !c->xml) {
        drill_print_report(op);
    }
    return cli_flag(c, "html") ? drill_write_html_report(c, op, cli_value(c, "html")) : 0;
}

static int report_last_drill(struct cli *c)
{
    AUTO_JSON struct json_object *document = NULL;
    int rc = query_get(c, "drill report", json_object_new_object(), &document, "show the last drill");
    struct json_object *op = out_get(document, "operation");

    if (rc != 0) {
        return rc;
    }
    if (!output_document(c, document, NULL)) {
        printf("drill %lld, begun %s: %s%s%s\n", (long long)out_int(op, "id"),
               out_when(out_text(op, "started")), out_text(op, "state"), out_is_null(op, "error") ? "" : ": ",
               out_is_null(op, "error") ? "" : out_text(op, "error"));
    }
    return report(c, op);
}

/* A scheduled drill checks the cluster's health only when it starts. */
static int check_plan_can_run(struct cli *c, struct json_object *plan)
{
    struct json_object *moves = out_get(plan, "moves");

    if (!out_is_null(plan, "obstacle") && !cli_flag(c, "at")) {
        return cli_refuse(c, RC_REFUSED, "clusterctl status", "cannot run the drill: %s",
                          out_text(plan, "obstacle"));
    }
    if (!out_is_null(plan, "obstacle")) {
        cli_note(c, "warning: the drill could not start now: %s", out_text(plan, "obstacle"));
    }
    for (size_t i = 0; i < out_length(moves); i++) {
        struct json_object *o = json_object_array_get_idx(moves, i);

        if (out_bool(o, "refused")) {
            return cli_refuse(c, RC_REFUSED, "remove the obstacle, move or stop the VM, or name other nodes",
                              "cannot run the drill: VM '%s' cannot leave node '%s' by live migration: %s",
                              out_text(o, "vm"), out_text(o, "from"), out_text(o, "why"));
        }
    }
    return 0;
}

static int confirm(struct cli *c, struct json_object *plan)
{
    AUTO_JSON struct json_object *names = json_object_new_array();
    struct json_object *hosts = out_get(plan, "hosts");

    for (size_t i = 0; i < out_length(hosts); i++) {
        append_text(names, out_text(json_object_array_get_idx(hosts, i), "node"));
    }
    if (out_bool(plan, "includes_this_host") && !cli_flag(c, "at")) {
        cli_note(c,
                 "the drill continues when it shuts this host down, but this command does not; for the "
                 "report, run afterwards: clusterctl drill --report%s",
                 cli_flag(c, "html") ? " --html FILE" : "");
    }
    return cli_confirm(c, "This drains, shuts down, crashes and fences these hosts, one at a time: %s.",
                       out_join(names));
}

static int start_drill(struct cli *c, int64_t until_ms)
{
    struct json_object *args = build_request_args(c), *op;
    struct batch b;
    int rc, report_rc = 0;

    query_option(c, "boot-timeout", args);
    query_option(c, "at", args);
    if (until_ms != 0) {
        put_int(args, "until_ms", until_ms);
    }
    c->no_wait = c->no_wait || cli_flag(c, "at");
    batch_init(&b, c, "complete the drill");
    (void)batch_send(&b, "drill", NULL, args);
    rc = batch_finish(&b, false, NULL);
    op = json_object_array_get_idx(b.ops, 0);
    if (!out_is_null(op, "ended") && !out_is_null(op, "drill")) {
        report_rc = report(c, op);
    }
    batch_fini(&b);
    return rc != 0 ? rc : report_rc;
}

static int check_options(struct cli *c, int64_t *until_ms)
{
    int64_t start_ms;

    if (cli_flag(c, "html") && (cli_flag(c, "at") || cli_flag(c, "dry-run") || c->no_wait)) {
        return cli_refuse(c, RC_USAGE, "write the report afterwards: clusterctl drill --report --html FILE",
                          "--html needs the drill's results, but this command does not wait for them");
    }
    return query_window(c, &start_ms, until_ms);
}

static int run_drill(struct cli *c)
{
    AUTO_JSON struct json_object *document = NULL;
    struct json_object *plan;
    int64_t until_ms = 0;
    int rc;

    if (cli_flag(c, "report")) {
        return report_last_drill(c);
    }
    rc = check_options(c, &until_ms);
    rc = rc != 0 ? rc : query_get(c, "drill plan", build_request_args(c), &document, "run the drill");
    if (rc != 0) {
        return rc;
    }
    plan = out_get(document, "drill_plan");
    if (!c->json && !c->xml) {
        drill_print_plan(plan);
    }
    rc = check_plan_can_run(c, plan);
    if (rc == 0 && cli_flag(c, "dry-run")) {
        (void)output_document(c, document, NULL);
        return 0;
    }
    rc = rc != 0 ? rc : confirm(c, plan);
    return rc != 0 ? rc : start_drill(c, until_ms);
}

const struct cli_handler cmd_drill[] = {
    {"drill", run_drill},
    {NULL, NULL},
};
