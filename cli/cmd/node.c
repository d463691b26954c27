/* node.c - nodes: looking at them, maintenance, fencing. */
#include "cli.h"
#include "cmd/zone.h"
#include "signs_of_life.h"
#include "request/client.h"
#include "view/lists.h"
#include "load.h"
#include "output/output.h"
#include "view/plan_text.h"
#include "request/query.h"
#include "request/timestamp.h"
#include "request/wait.h"
#include "common/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static int run_list(struct cli *c)
{
    return query_print(c, "node list", NULL, NULL, list_nodes, "list the nodes");
}

static void print_node(struct json_object *n)
{
    printf("node %s (id %" PRId64 ")\n", out_text(n, "name"), out_int(n, "id"));
    printf("  state        %s%s%s%s, %s\n", colour(state_colour(out_text(n, "state"))), out_text(n, "state"),
           colour(COLOUR_NONE), describe_last_known_state(n).text, out_text(n, "mode"));
    if (!out_is_null(n, "zone")) {
        printf("  zone         %s\n", out_text(n, "zone"));
    }
    printf("  memory       %s of %s used by VMs\n", mib_text((uint64_t)out_int(n, "memory_used_mib")).text,
           mib_text((uint64_t)out_int(n, "memory_mib")).text);
    printf("  CPUs         %" PRId64 "\n", out_int(n, "cpus"));
    load_print_current_and_long_term(n);
    printf("  VMs          %s\n", out_join(out_get(n, "vm_names")));
    printf("  fencing      %s\n", out_join(out_get(n, "fences")));
    if (!out_is_null(n, "operation")) {
        printf("  operation    %s\n", out_text(n, "operation"));
    }
    if (!out_is_null(n, "error")) {
        printf("  last error   %s\n", out_text(n, "error"));
    }
    if (!out_is_null(n, "why")) {
        printf("\n%s", out_text(n, "why"));
    }
}

static int run_show(struct cli *c)
{
    char what[128];

    (void)snprintf(what, sizeof what, "show node '%.64s'", c->arg[0]);
    return query_print(c, "node show", client_args("node", c->arg[0], NULL), "node", print_node, what);
}

static int exclusive(struct cli *c, const char *a, const char *b)
{
    if (cli_flag(c, a) && cli_flag(c, b)) {
        return cli_refuse(c, RC_USAGE, NULL, "--%s cannot be combined with --%s", a, b);
    }
    return 0;
}

static const char *mode(const struct cli *c)
{
    return cli_flag(c, "live") ? "live" : cli_flag(c, "quick") ? "quick" : NULL;
}

static struct json_object *drain_args(struct cli *c)
{
    struct json_object *args = client_args("mode", mode(c), "blocked", cli_value(c, "blocked"), NULL);

    query_option(c, "by", args);
    query_option(c, "force", args);
    query_option(c, "ignore-uplink", args);
    if (cli_flag(c, "until-boot")) {
        put_text(args, "until", "boot");
    }
    return args;
}

static struct json_object *plan_args(struct cli *c, struct json_object *nodes)
{
    struct json_object *args = drain_args(c);

    put_json(args, "nodes", json_object_get(nodes));
    return args;
}

/* Reads --until, which counts from the start of the drain. */
static int parse_end_of_window(struct cli *c, int64_t *until_ms)
{
    const char *until = cli_value(c, "until");
    int64_t start_ms = cli_flag(c, "at") ? cli_number(c, "at") : (int64_t)time(NULL) * 1000;

    if (until != NULL && (!timestamp_parse(until, (time_t)(start_ms / 1000), TENSE_FUTURE, until_ms) ||
                          *until_ms <= start_ms)) {
        return cli_refuse(c, RC_USAGE, "use a time such as 04:00, 'Sun 04:00' or 6h",
                          "--until '%.64s' is not a time after the start of the drain", until);
    }
    return exclusive(c, "until", "until-boot");
}

static void print_warnings(const struct batch *b)
{
    for (size_t i = 0; i < out_length(b->adapted); i++) {
        cli_warn(b->c, "warning: %s", text_at(b->adapted, i));
    }
}

static bool is_not_drained(const struct cli *c, struct json_object *list, struct json_object *node)
{
    (void)c;
    (void)list;
    return strcmp(out_text(node, "mode"), "drained") != 0;
}

static int drain_nodes(struct cli *c, struct json_object *nodes, int64_t until_ms)
{
    struct batch b;
    int rc;

    if (cli_flag(c, "by") && !c->json && !c->xml) {
        plan_announce(c, plan_args(c, nodes));
    }
    c->no_wait = c->no_wait || cli_flag(c, "at");
    batch_init(&b, c, "drain node");
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *args = drain_args(c);

        put_text(args, "node", text_at(nodes, i));
        query_option(c, "at", args);
        if (until_ms != 0) {
            put_int(args, "until_ms", until_ms);
        }
        if (cli_flag(c, "zone")) {
            put_json(args, "with", json_object_get(nodes));
        }
        (void)batch_send(&b, "node drain", text_at(nodes, i), args);
        print_warnings(&b);
    }
    rc = batch_finish(&b, c->args != 1, NULL);
    batch_fini(&b);
    return rc;
}

static int run_drain(struct cli *c)
{
    AUTO_JSON struct json_object *nodes = NULL;
    int64_t until_ms = 0;
    int rc;

    if ((rc = exclusive(c, "live", "quick")) != 0 || (rc = parse_end_of_window(c, &until_ms)) != 0 ||
        (rc = zone_select_nodes(c, is_not_drained, NULL, &nodes)) != 0) {
        return rc;
    }
    if (cli_flag(c, "dry-run")) {
        return plan_print(c, "node drain plan", plan_args(c, nodes), "plan the drain");
    }
    return drain_nodes(c, nodes, until_ms);
}

static bool can_be_resumed(const struct cli *c, struct json_object *list, struct json_object *node)
{
    return strcmp(out_text(node, "mode"), "active") != 0 ||
           (cli_flag(c, "failback") && list_has(out_get(list, "failback_nodes"), out_text(node, "name")));
}

static int run_resume(struct cli *c)
{
    AUTO_JSON struct json_object *nodes = NULL;
    struct batch b;
    int rc = zone_select_nodes(c, can_be_resumed, "already active", &nodes);

    if (rc != 0) {
        return rc;
    }
    batch_init(&b, c, "resume node");
    for (size_t i = 0; i < out_length(nodes); i++) {
        const char *name = text_at(nodes, i);
        struct json_object *args = client_args("node", name, "failback", cli_value(c, "failback"), NULL);

        query_option(c, "after-crash", args);
        query_option(c, "ignore-uplink", args);
        rc = batch_send(&b, "node resume", name, args);
        if (rc == 0 && !c->json && !c->xml) {
            printf("%s: active, accepts VMs again\n", name);
        }
    }
    rc = batch_finish(&b, c->args != 1, NULL);
    batch_fini(&b);
    return rc;
}

static int run_set(struct cli *c)
{
    struct json_object *pairs = query_pairs(c, 1), *args, *result;
    char what[128];
    int rc;

    if (pairs == NULL) {
        return RC_USAGE;
    }
    args = client_args("node", c->arg[0], NULL);
    put_json(args, "set", pairs);
    (void)snprintf(what, sizeof what, "change node '%.64s'", c->arg[0]);
    rc = query_get(c, "node set", args, &result, what);
    if (rc == 0 && !output_document(c, result, NULL)) {
        for (unsigned i = 1; i < c->args; i++) {
            printf("%s: %s\n", c->arg[0], c->arg[i]);
        }
    }
    json_object_put(result);
    return rc;
}

static int one(struct cli *c, const char *command, const char *verb, struct json_object *args)
{
    struct batch b;
    int rc;

    batch_init(&b, c, verb);
    (void)batch_send(&b, command, c->arg[0], args);
    print_warnings(&b);
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

static int run_add(struct cli *c)
{
    struct batch b;
    int rc;

    batch_init(&b, c, "add node");
    (void)batch_send(
        &b, "node add", c->arg[0],
        client_args("node", c->arg[0], "address", cli_value(c, "address"), "id", cli_value(c, "id"), NULL));
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    if (rc == 0) {
        cli_note(c,
                 "%s: next, copy /etc/corosync/corosync.conf and /etc/corosync/authkey from this node to the "
                 "new node, then restart corosync and start clusterd on the new node",
                 c->arg[0]);
    }
    return rc;
}

/* The removal may finish before the daemon answers, and the daemon then knows the node only as "node ID".
 * That is kept only if the user gave the ID, as for a node that never joined. */
static void restore_name(struct json_object *op, const char *given)
{
    if (op != NULL && strcmp(out_text(op, "node"), cli_format("node %s", given).text) != 0) {
        put_text(op, "node", given);
    }
}

static int run_remove(struct cli *c)
{
    struct batch b;
    int rc = cli_confirm(c, "This permanently removes node '%s' from the cluster.", c->arg[0]);

    if (rc != 0) {
        return rc;
    }
    batch_init(&b, c, "remove node");
    (void)batch_send(&b, "node remove", c->arg[0], client_args("node", c->arg[0], NULL));
    restore_name(json_object_array_get_idx(b.ops, 0), c->arg[0]);
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

static bool is_not_offline(const struct cli *c, struct json_object *list, struct json_object *node)
{
    (void)c;
    (void)list;
    return strcmp(out_text(node, "state"), "offline") != 0;
}

/* Begins the operations of all nodes before it waits for any. */
static int run_for_each_node(struct cli *c, const char *verb, struct json_object *nodes)
{
    struct batch b;
    int rc;

    batch_init(&b, c, verb);
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *args = client_args("node", text_at(nodes, i), NULL);

        if (strcmp(c->command->name, "node confirm-down") == 0) {
            put_bool(args, "force", cli_flag(c, "force"));
        }
        (void)batch_send(&b, c->command->name, text_at(nodes, i), args);
        print_warnings(&b);
    }
    rc = batch_finish(&b, c->args != 1, NULL);
    batch_fini(&b);
    return rc;
}

static struct cli_text name_nodes(const struct cli *c, struct json_object *nodes)
{
    return c->args == 1 ? cli_format("node '%s'", c->arg[0])
                        : cli_format("zone '%s' (%s)", cli_value(c, "zone"), out_join(nodes));
}

static int run_fence(struct cli *c)
{
    AUTO_JSON struct json_object *nodes = NULL;
    int rc = zone_select_nodes(c, is_not_offline, "already offline", &nodes);

    if (rc != 0) {
        return rc;
    }
    rc = cli_confirm(c, "This powers off %s immediately. Its VMs crash and are restarted on other nodes.",
                     name_nodes(c, nodes).text);
    return rc != 0 ? rc : run_for_each_node(c, "fence node", nodes);
}

/* K4: a node that keeps its VMs would go on writing to their disks after a wrong confirmation. */
static int refuse_if_nodes_show_life(struct cli *c, struct json_object *quorum, struct json_object *nodes)
{
    AUTO_JSON struct json_object *alive = json_object_new_array();
    struct life life = {.absent = nodes, .alive = alive};

    life_find_signs(c, quorum, c->args == 1 ? c->arg[0] : NULL, &life);
    if (out_length(alive) == 0) {
        return 0;
    }
    return cli_refuse(c, RC_REFUSED,
                      life.on_witness ? "repair the network, or power the host off and try again"
                                      : "repair the network, or power the host off and try again; if you are "
                                        "sure that it is already off, add --force",
                      "cannot confirm the power-off of %s: it may still be running: %s (K4)",
                      name_nodes(c, nodes).text, life.said);
}

/* A zone is never evidence (S3). If one of its nodes runs, the operator is wrong about all of them. */
static int refuse_if_zone_has_present_node(struct cli *c, struct json_object *quorum,
                                           struct json_object *nodes)
{
    for (size_t i = 0; i < out_length(nodes) && c->args == 0; i++) {
        if (out_bool(out_find(out_get(quorum, "members"), "name", text_at(nodes, i)), "present")) {
            return cli_refuse(c, RC_REFUSED,
                              "check each host, and confirm it: clusterctl node confirm-down NODE",
                              "cannot confirm the power-off of zone '%s': node '%s' is running",
                              cli_value(c, "zone"), text_at(nodes, i));
        }
    }
    return 0;
}

static int query_power(struct cli *c)
{
    struct json_object *args;

    if (c->args != 1 || cli_flag(c, "force")) {
        return cli_refuse(c, RC_USAGE, NULL, "--query needs one node, and cannot be combined with --force");
    }
    args = client_args("node", c->arg[0], NULL);
    query_option(c, "query", args);
    return one(c, "node confirm-down", "verify the power-off of node", args);
}

static int confirm_nodes(struct cli *c)
{
    AUTO_JSON struct json_object *quorum = NULL, *nodes = NULL;
    bool keeps_vms = false;
    int rc = zone_select_nodes(c, is_not_offline, "already offline", &nodes);

    if (rc != 0) {
        return rc;
    }
    (void)client_call(c, "quorum", NULL, &quorum, NULL);
    for (size_t i = 0; i < out_length(nodes); i++) {
        keeps_vms = keeps_vms || life_node_keeps_vms(quorum, text_at(nodes, i));
    }
    if ((rc = refuse_if_zone_has_present_node(c, quorum, nodes)) != 0 ||
        (keeps_vms && !cli_flag(c, "force") && (rc = refuse_if_nodes_show_life(c, quorum, nodes)) != 0)) {
        return rc;
    }
    rc = cli_confirm(c,
                     "You confirm that %s is powered off. Its VMs will then restart on other nodes. If "
                     "%s is still running, the VMs run twice and their disks are corrupted.%s",
                     name_nodes(c, nodes).text, c->args == 1 ? "the node" : "a node",
                     keeps_vms ? " This host keeps its VMs running while it is isolated." : "");
    return rc != 0 ? rc : run_for_each_node(c, "confirm the power-off of node", nodes);
}

static int run_confirm(struct cli *c)
{
    return cli_flag(c, "query") ? query_power(c) : confirm_nodes(c);
}

static int run_sleep(struct cli *c)
{
    struct json_object *args = client_args("node", c->arg[0], NULL);
    int rc;

    query_option(c, "ignore-storage", args);
    rc = one(c, "node sleep", "power off node", args);
    if (rc == 0 && !c->json && !c->xml) {
        printf("%s: powers off when it is empty; to wake it: clusterctl node wake %s\n", c->arg[0],
               c->arg[0]);
    }
    return rc;
}

static int run_wake(struct cli *c)
{
    return one(c, "node wake", "wake node", client_args("node", c->arg[0], NULL));
}

const struct cli_handler cmd_node[] = {
    {"node list", run_list},
    {"node show", run_show},
    {"node drain", run_drain},
    {"node resume", run_resume},
    {"node sleep", run_sleep},
    {"node wake", run_wake},
    {"node set", run_set},
    {"node add", run_add},
    {"node remove", run_remove},
    {"node fence", run_fence},
    {"node confirm-down", run_confirm},
    {NULL, NULL},
};
