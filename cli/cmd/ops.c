/* ops.c - operations in flight. */
#include "cli.h"
#include "request/client.h"
#include "view/lists.h"
#include "output/output.h"
#include "request/query.h"
#include "request/wait.h"

#include <stdio.h>
#include <string.h>

static void print_list(struct json_object *document)
{
    if (out_length(out_get(document, "operations")) == 0) {
        printf("no operations\n");
        return;
    }
    list_operations(document);
}

static int run_list(struct cli *c)
{
    struct json_object *args = json_object_new_object();

    put_bool(args, "all", cli_flag(c, "all"));
    return query_print(c, "ops list", args, NULL, print_list, "list the operations");
}

/* Those in flight that are no part of another one. */
static int add_all(struct cli *c, struct batch *b)
{
    struct json_object *result, *list;
    int rc = query_get(c, "ops list", NULL, &result, "list the operations");

    list = out_get(result, "operations");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *op = json_object_array_get_idx(list, i);

        if (out_is_null(op, "parent")) {
            batch_add(b, out_text(op, "id"), op);
        }
    }
    if (rc == 0 && out_length(b->ops) == 0) {
        cli_note(c, "no operations");
    }
    json_object_put(result);
    return rc;
}

static int run_wait(struct cli *c)
{
    struct batch b;
    bool all = cli_flag(c, "all");
    int rc;

    if (all == (c->args > 0)) {
        return cli_refuse(c, RC_USAGE, NULL, "'%s' requires either operation IDs or --all", c->command->name);
    }
    batch_init(&b, c, "wait for operation");
    rc = all ? add_all(c, &b) : 0;
    for (unsigned i = 0; i < c->args && rc == 0; i++) {
        AUTO_JSON struct json_object *op = NULL;
        char what[128];

        (void)snprintf(what, sizeof what, "wait for operation '%.32s'", c->arg[i]);
        rc = query_get(c, "ops show", client_args("op", c->arg[i], NULL), &op, what);
        if (rc == 0) {
            batch_add(&b, c->arg[i], op);
        }
    }
    if (rc == 0) {
        b.verb = "finish operation";
        rc = batch_finish(&b, all || c->args > 1, NULL);
    }
    batch_fini(&b);
    return rc;
}

static int run_cancel(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    char what[128];
    int rc;

    (void)snprintf(what, sizeof what, "cancel operation '%.32s'", c->arg[0]);
    rc = query_get(c, "ops cancel", client_args("op", c->arg[0], NULL), &result, what);
    if (rc != 0 || output_document(c, result, NULL)) {
        return rc;
    }
    if (out_is_null(result, "operation")) {
        printf("operation %s: cancelled, and no longer shown in the status\n", c->arg[0]);
    } else {
        printf("operation %s: cancellation requested; it stops as soon as that is safe (clusterctl ops wait "
               "%s)\n",
               c->arg[0], c->arg[0]);
        if (!out_is_null(out_get(result, "operation"), "cancelling")) {
            printf("operation %s: %s\n", c->arg[0], out_text(out_get(result, "operation"), "cancelling"));
        }
    }
    return rc;
}

static int run_pause(struct cli *c)
{
    bool pause = strcmp(c->command->name, "ops pause") == 0;
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, c->command->name, client_args("op", c->arg[0], NULL), &result,
                       cli_format("%s operation '%.32s'", pause ? "pause" : "resume", c->arg[0]).text);

    if (rc == 0 && !output_document(c, result, NULL)) {
        printf("operation %s: %s\n", c->arg[0], pause ? "pauses after its current step" : "continues");
    }
    return rc;
}

const struct cli_handler cmd_ops[] = {
    {"ops list", run_list},   {"ops wait", run_wait},    {"ops cancel", run_cancel},
    {"ops pause", run_pause}, {"ops resume", run_pause}, {NULL, NULL},
};
