/* vlan.c - the `network vlan` commands. */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "cli.h"
#include "core/network/vlan.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define READY_WAIT_MS 30000
#define POLL_MS       200

static void print_vlans(struct json_object *document)
{
    static const char *const titles[] = {"VLAN", "ID", "PARENT", "NODES", "MISSING ON"};
    struct json_object *list = out_get(document, "vlans");
    struct table *t = table_new(sizeof titles / sizeof *titles);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        table_cell(t, "%s", titles[i]);
    }
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_text(o, "id"));
        table_cell(t, "%s", out_text(o, "parent"));
        table_cell(t, "%s", out_join(out_get(o, "nodes")));
        table_cell(t, "%s", out_join(out_get(o, "missing_on")));
    }
    table_print(t, 0);
}

static int run_list(struct cli *c)
{
    return query_print(c, "network vlan list", NULL, NULL, print_vlans, "list the VLANs");
}

static struct json_object *build_request(struct cli *c, const char *node_to_check)
{
    struct json_object *args = client_args("vlan", c->arg[0], "check", node_to_check, NULL);

    query_fields(c, &vlan_type, args);
    if (cli_flag(c, "force")) { /* 1.2.0 does not know this argument */
        put_bool(args, "force", true);
    }
    return args;
}

static void check_node(struct cli *c, const char *node, struct errs *all)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(c, "network vlan add", build_request(c, node), &answer, &err);

    if (rc != 0) {
        *errs_next(all) = err;
        (void)errs_keep(all, rc);
    } else if (!out_is_null(answer, "obstacle")) {
        (void)errs_keep(
            all, err_set(errs_next(all), RC_REFUSED, "on node '%s', %s", node, out_text(answer, "obstacle")));
    }
}

static int check_online_nodes(struct cli *c)
{
    AUTO_JSON struct json_object *list = NULL;
    struct errs all = {.n = 0};
    int rc = query_get(c, "node list", NULL, &list, "list the nodes");

    /* Only an obstacle differs between the nodes. Any other error would be repeated. */
    for (size_t i = 0; i < out_length(out_get(list, "nodes")) && (all.n == 0 || all.v[0].rc == RC_REFUSED);
         i++) {
        struct json_object *node = json_object_array_get_idx(out_get(list, "nodes"), i);

        if (strcmp(out_text(node, "state"), "online") == 0) {
            check_node(c, out_text(node, "name"), &all);
        }
    }
    return all.n > 0 ? cli_fail_errs(c, &all, "cannot add VLAN '%s'", c->arg[0]) : rc;
}

/* Returns the VLAN's row, which the caller owns, once all nodes have the bridge, one has failed, or the time
 * is up. Returns NULL after an error. */
static struct json_object *wait_for_bridges(struct cli *c, struct err *err)
{
    const int64_t until_ms = monotonic_ms() + (c->timeout_ms >= 0 ? c->timeout_ms : READY_WAIT_MS);

    for (;; client_pause(c, POLL_MS)) {
        AUTO_JSON struct json_object *list = NULL;
        struct json_object *vlan;

        if (client_call(c, "network vlan list", NULL, &list, err) != 0) {
            return NULL;
        }
        vlan = out_find(out_get(list, "vlans"), "name", c->arg[0]);
        if (vlan == NULL) {
            (void)err_set(err, RC_FAILED, "it was removed again");
            return NULL;
        }
        if (c->no_wait || out_length(out_get(vlan, "missing_on")) == 0 || !out_is_null(vlan, "error") ||
            monotonic_ms() >= until_ms) {
            return json_object_get(vlan);
        }
    }
}

static int run_add(struct cli *c)
{
    AUTO_JSON struct json_object *answer = NULL, *vlan = NULL;
    struct err err = ERR_INIT;
    int rc = check_online_nodes(c);

    if (rc != 0) {
        return rc;
    }
    if (client_call(c, "network vlan add", build_request(c, NULL), &answer, &err) != 0) {
        return cli_fail(c, &err, "cannot add VLAN '%s'", c->arg[0]);
    }
    vlan = wait_for_bridges(c, &err);
    if (vlan == NULL) {
        return cli_fail(c, &err, "VLAN '%s' was added, but its state is unknown", c->arg[0]);
    }
    if (!c->no_wait && out_length(out_get(vlan, "missing_on")) > 0) {
        return cli_refuse(
            c, out_is_null(vlan, "error") ? RC_TIMED_OUT : RC_FAILED,
            cli_format("the nodes keep trying; to stop that: clusterctl network vlan remove %s", c->arg[0])
                .text,
            "VLAN '%s' was added, but has no bridge on %s: %s", c->arg[0],
            out_join(out_get(vlan, "missing_on")),
            out_is_null(vlan, "error") ? "timed out" : out_text(vlan, "error"));
    }
    if (!output_document(c, vlan, "vlan")) {
        printf("%s: added; VMs can use it with --network %s\n", c->arg[0], c->arg[0]);
    }
    return 0;
}

static int run_remove(struct cli *c)
{
    return query_change(c, "network vlan remove", client_args("vlan", c->arg[0], NULL), "removed",
                        "remove the VLAN", "removed");
}

const struct cli_handler cmd_vlan[] = {
    {"network vlan list", run_list},
    {"network vlan add", run_add},
    {"network vlan remove", run_remove},
    {NULL, NULL},
};
