/* replica.c - the `replica` commands that list and configure the replication of VMs to another site. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "replica/arrival.h"
#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "core/site/site.h"
#include "common/clock.h"
#include "common/guest_address.h"
#include "common/rate_hours.h"
#include "domain/domain.h"
#include "output/output.h"
#include "request/query.h"
#include "replica/replica_runner.h"
#include "replica/received.h"
#include "common/units.h"

/* ---- list and show ---- */

/* Formats the time elapsed since `moment_ms` (milliseconds since 1970). Returns "-" if that is 0. */
static struct unit_text age_text(int64_t moment_ms)
{
    int64_t ms = realtime_ms() - moment_ms;

    return moment_ms > 0 ? duration_text(ms > 0 ? ms : 0) : (struct unit_text){"-"};
}

/* Whether the replica's initial copy is scheduled for a later time. */
static bool initial_copy_is_scheduled(struct json_object *replica)
{
    return !out_is_null(replica, "begins") &&
           out_time_ms(out_text(replica, "begins")) > (int64_t)time(NULL) * 1000;
}

static void print_outgoing_replicas(struct json_object *list)
{
    struct table *t = table_new(8);

    table_cell(t, "VM");
    table_cell(t, "TO SITE");
    table_cell(t, "STATE");
    table_cell(t, "AGE");
    table_cell(t, "LAST VERIFIED");
    table_cell(t, "INTERVAL");
    table_cell(t, "PENDING");
    table_cell(t, "DETAILS");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i), *figures = out_get(o, "figures");
        const char *state = out_text(o, "state"); /* "new": the unsent bytes are not measured yet */
        bool sends = figures != NULL && strcmp(state, "taken-over") != 0 && strcmp(state, "new") != 0;

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", out_text(o, "site"));
        table_cell(t, "%s", state);
        table_cell(t, "%s", age_text(out_int(figures, "point_ms")).text);
        table_cell(t, "%s", age_text(out_time_ms(out_text(o, "proven"))).text);
        table_cell(t, "%s", duration_text(out_int(o, "every_ms")).text);
        table_cell(t, "%s", sends ? size_text((uint64_t)out_int(figures, "pending_bytes")).text : "-");
        if (initial_copy_is_scheduled(o)) {
            table_cell(t, "initial copy starts at %s", out_when(out_text(o, "begins")));
        } else {
            table_cell(t, "%s", out_text(o, "text"));
        }
    }
    table_print(t, 0);
}

/* Returns the time of the newest recovery point, or 0 if there is none. */

/* Returns why the replica's last boot test failed or could not run, or "". */
static const char *boot_test_problem(struct json_object *replica)
{
    struct json_object *proof = out_get(replica, "proof");

    return out_text(proof, "error")[0] != '\0' ? out_text(proof, "error") : out_text(proof, "waits");
}

static void print_incoming_replicas(struct json_object *list)
{
    struct table *t = table_new(7);

    table_cell(t, "VM");
    table_cell(t, "FROM SITE");
    table_cell(t, "STATE");
    table_cell(t, "AGE");
    table_cell(t, "LAST VERIFIED");
    table_cell(t, "POINTS");
    table_cell(t, "DETAILS");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", out_text(o, "site"));
        table_cell(t, "%s", out_text(o, "state"));
        table_cell(t, "%s", age_text(replica_newest_point_ms(o)).text);
        table_cell(t, "%s", age_text(out_int(out_get(o, "proof"), "proven_ms")).text);
        table_cell(t, "%zu", out_length(out_get(o, "points")));
        if (replica_shares_name(list, o)) {
            table_cell(t, "%s VM of this name, UUID %s%s%s",
                       replica_find_current(list, o) == o ? "current" : "earlier", out_text(o, "uuid"),
                       boot_test_problem(o)[0] != '\0' ? "; " : "", boot_test_problem(o));
        } else {
            table_cell(t, "%s", boot_test_problem(o)[0] != '\0' ? boot_test_problem(o) : "-");
        }
    }
    table_print(t, 0);
}

static void print_replica_list(struct json_object *document)
{
    struct json_object *sent = out_get(document, "replicas"), *received = out_get(document, "received");

    if (out_length(sent) > 0 || out_length(received) == 0) {
        print_outgoing_replicas(sent);
    }
    if (out_length(received) > 0) {
        printf("%s", out_length(sent) > 0 ? "\n" : "");
        print_incoming_replicas(received);
    }
}

static int run_replica_list(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL, *sites = NULL;
    int rc = query_get(c, "replica list", NULL, &result, "list the replicas");

    rc = rc != 0 ? rc : query_get(c, "site list", NULL, &sites, "list the sites");
    if (rc == 0) {
        put_json(result, "received",
                 replicas_read_state_from_volumes(out_get(result, "replicas"), out_get(sites, "sites")));
        if (!output_document(c, result, NULL)) {
            print_replica_list(result);
        }
    }
    return rc;
}

static void print_replication_statistics(struct json_object *statistics)
{
    if (statistics == NULL) {
        printf("  statistics   none yet, or the VM's volume is not responding\n");
        return;
    }
    printf("  newest point %s old\n", age_text(out_int(statistics, "point_ms")).text);
    printf("  updates      %lld done, %lld missed\n", (long long)out_int(statistics, "cycles_done"),
           (long long)out_int(statistics, "cycles_missed"));
    printf("  last update  %s in %s\n", size_text((uint64_t)out_int(statistics, "last_bytes")).text,
           duration_text(out_int(statistics, "last_ms")).text);
    printf("  avg update   %s in %s\n", size_text((uint64_t)out_int(statistics, "mean_bytes")).text,
           duration_text(out_int(statistics, "mean_ms")).text);
    printf("  not yet sent %s\n", size_text((uint64_t)out_int(statistics, "pending_bytes")).text);
}

static void print_outgoing_replica_details(struct json_object *replica)
{
    const char *hours = out_is_null(replica, "hours") ? "" : out_text(replica, "hours");
    bool limited = out_int(replica, "limit") > 0 || hours[0] != '\0';
    char rate[300];

    rate_hours_format((uint64_t)out_int(replica, "limit"), hours, rate, sizeof rate);
    printf("VM '%s' is replicated to site '%s': %s%s%s\n", out_text(replica, "vm"), out_text(replica, "site"),
           out_text(replica, "state"), out_is_null(replica, "text") ? "" : ": ",
           out_is_null(replica, "text") ? "" : out_text(replica, "text"));
    printf("  since        %s\n", out_when(out_text(replica, "since")));
    printf("  interval     %s, %lld recovery points, bandwidth limit %s\n",
           duration_text(out_int(replica, "every_ms")).text, (long long)out_int(replica, "points"),
           limited ? rate : "none");
    printf("  disks        %s\n", out_is_null(replica, "disks") ? "all disks" : out_text(replica, "disks"));
    if (initial_copy_is_scheduled(replica)) {
        printf("  starts at    %s\n", out_when(out_text(replica, "begins")));
    }
    if (!out_is_null(replica, "address")) {
        printf("  guest IP     %s at the replica site\n", out_text(replica, "address"));
    }
    printf("  verified     %s\n",
           out_is_null(replica, "proven") ? "never" : out_when(out_text(replica, "proven")));
    print_replication_statistics(out_get(replica, "figures"));
}

/* Prints `replica show` for a replica that this site receives. */
static void print_incoming_replica_details(struct json_object *replica)
{
    struct json_object *proof = out_get(replica, "proof"), *points = out_get(replica, "points");
    const char *address = out_text(out_get(replica, "last_word"), "address");

    printf("VM '%s' is replicated from site '%s': %s\n", out_text(replica, "vm"), out_text(replica, "site"),
           out_text(replica, "state"));
    printf("  newest point %s old (recovery points: %zu)\n", age_text(replica_newest_point_ms(replica)).text,
           out_length(points));
    if (out_int(proof, "proven_ms") > 0) {
        printf("  verified     %s ago: the test copy booted in %s, detected by %s\n",
               age_text(out_int(proof, "proven_ms")).text, duration_text(out_int(proof, "took_ms")).text,
               out_text(proof, "by"));
    } else {
        printf("  verified     never\n");
    }
    if (boot_test_problem(replica)[0] != '\0') {
        printf("  last attempt %s ago: %s\n", age_text(out_int(proof, "tried_ms")).text,
               boot_test_problem(replica));
    }
    printf("  guest IP     %s\n",
           address[0] != '\0' && address[0] != '-' ? address : "unchanged after a failover");
    printf("  directory    %s\n", out_text(replica, "folder"));
    for (size_t i = 0; i < out_length(out_get(replica, "devices")); i++) {
        printf("  disk         %s\n", text_at(out_get(replica, "devices"), i));
    }
}

/* Shows the named VM's received replica. Returns 0, or RC_NOT_FOUND without printing anything. */
static int show_incoming_replica(struct cli *c)
{
    struct json_object *sites = NULL, *received, *found = NULL;
    struct err err = ERR_INIT;

    if (client_call(c, "site list", NULL, &sites, &err) != 0) {
        return RC_NOT_FOUND;
    }
    received = replicas_read_state_from_volumes(NULL, out_get(sites, "sites"));
    for (size_t i = 0; i < out_length(received) && found == NULL; i++) {
        struct json_object *o = json_object_array_get_idx(received, i);

        found = replica_is_selected(received, o, c->arg[0]) ? o : NULL;
    }
    if (found != NULL && !output_document(c, found, "received")) {
        print_incoming_replica_details(found);
    }
    json_object_put(received);
    json_object_put(sites);
    return found != NULL ? 0 : RC_NOT_FOUND;
}

static int run_replica_show(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL, *list = json_object_new_array();
    struct err err = ERR_INIT;
    int rc = client_call(c, "replica show", client_args("vm", c->arg[0], NULL), &result, &err);

    if (rc == RC_NOT_FOUND && show_incoming_replica(c) == 0) {
        return 0;
    }
    rc = rc == 0 ? 0 : cli_fail(c, &err, "cannot show the replica");

    if (rc == 0) {
        append_json(list, json_object_get(result));
        json_object_put(replicas_read_state_from_volumes(list, NULL));
        if (!output_document(c, result, "replica")) {
            print_outgoing_replica_details(result);
        }
    }
    return rc;
}

/* ---- commands that change a replica ---- */

static int send_replica_change_command(struct cli *c, const char *command, struct json_object *args,
                                       const char *action_for_error, const char *success_message)
{
    return query_change(c, command, args, "replica", action_for_error, success_message);
}

static int put_guest_address_option(struct cli *c, struct json_object *args)
{
    const char *text = cli_value(c, "address");
    struct err err = ERR_INIT;

    if (text == NULL) {
        return 0;
    }
    if (strcmp(text, "none") != 0 && guest_address_check_list(text, &err) != 0) {
        return cli_refuse(c, RC_USAGE, err.hint[0] != '\0' ? err.hint : GUEST_ADDRESS_HELP, "%s", err.msg);
    }
    put_text(args, "address", strcmp(text, "none") != 0 ? text : "");
    return 0;
}

/* Adds the replication options from the command line to `args`. Returns 0, or the code of the printed
 * error. */
static int put_replication_options(struct cli *c, struct json_object *args)
{
    char hours[RATE_HOURS_SIZE];
    uint64_t rate;

    query_option(c, "every", args);
    query_option(c, "points", args);
    if (out_int(args, "points") > REPLICA_POINTS_MAX) {
        return cli_refuse(c, RC_USAGE, NULL, "--points is too large: " POINTS_LIMIT_TEXT, POINTS_KEPT_MAX);
    }
    if (out_int(args, "points") > POINTS_KEPT_MAX) {
        cli_warn(c, "warning: " POINTS_REDUCED_TEXT, POINTS_KEPT_MAX);
        put_int(args, "points", POINTS_KEPT_MAX);
        c->number[command_arg_index(c->command, cli_option(c, "points"))] = POINTS_KEPT_MAX; /* as printed */
    }
    query_option(c, "limit", args);
    query_option(c, "at", args);
    if (cli_flag(c, "limit") && rate_hours_parse(cli_value(c, "limit"), &rate, hours)) {
        put_text(args, "hours", hours);
    }
    return put_guest_address_option(c, args);
}

static bool definition_has_no_disks(struct json_object *vm)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    const char *xml = out_text(vm, "xml");

    if (domain_load(xml, strlen(xml), "the definition", &d, NULL) != 0) {
        return false;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        if (!domain_disk_is_removable(&d.disks[i])) {
            return false;
        }
    }
    return true;
}

static struct cli_text describe_initial_copy(struct cli *c, const char *vm_state)
{
    if (strcmp(vm_state, "paused") == 0 || strcmp(vm_state, "saved") == 0) {
        return cli_format("the VM is %s, so the initial copy waits until it runs: clusterctl vm start %s",
                          vm_state, c->arg[0]);
    }
    if (cli_value(c, "at") != NULL) {
        return cli_format("initial copy scheduled; to start it now: clusterctl replica sync %s", c->arg[0]);
    }
    return cli_format("initial copy started; to see its progress: clusterctl replica list");
}

static int run_replica_add(struct cli *c)
{
    AUTO_JSON struct json_object *args =
        client_args("vm", c->arg[0], "site", cli_value(c, "to"), "disks", cli_value(c, "disks"), NULL);
    AUTO_JSON struct json_object *query = client_args("vm", c->arg[0], NULL), *vm = NULL;
    struct err err = ERR_INIT;
    int rc = put_replication_options(c, args);

    if (rc != 0) {
        return rc;
    }
    put_bool(query, "xml", true);
    if (client_call(c, "vm show", STEAL(query), &vm, &err) == 0) { /* else `replica add` reports the error */
        if (definition_has_no_disks(vm)) {
            return cli_refuse(c, RC_REFUSED,
                              "add its definition at the other site instead: clusterctl vm add FILE",
                              "cannot replicate VM '%s': it has no disk", c->arg[0]);
        }
        advice_print_uncopied_files(c, vm);
        advice_print_pending_changes(c, vm, "the replica");
    }
    return send_replica_change_command(c, "replica add", STEAL(args), "replicate the VM",
                                       describe_initial_copy(c, out_text(vm, "state")).text);
}

static int run_replica_set(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("vm", c->arg[0], NULL);
    int rc = put_replication_options(c, args);

    if (rc == 0 && json_object_object_length(args) == 1) {
        rc = cli_refuse(c, RC_USAGE, "specify --every, --points, --limit or --address",
                        "no setting to change was given");
    }
    if (rc != 0) {
        return rc;
    }
    return send_replica_change_command(c, "replica set", STEAL(args), "change the replica", "changed");
}

static bool is_replication_paused(struct cli *c)
{
    AUTO_JSON struct json_object *vm = arrival_fetch_cluster_vm(c, c->arg[0]);
    bool paused = strcmp(out_text(out_get(vm, "replica"), "state"), "paused") == 0;

    return paused;
}

static int run_replica_sync(struct cli *c)
{
    return send_replica_change_command(
        c, "replica sync", client_args("vm", c->arg[0], NULL), "synchronize the replica",
        is_replication_paused(c)
            ? cli_format("replication is paused, so the replica is not updated; to resume "
                         "it: clusterctl replica resume %s",
                         c->arg[0])
                  .text
            : "replica update started");
}

static int run_replica_pause(struct cli *c)
{
    return send_replica_change_command(
        c, "replica pause", client_args("vm", c->arg[0], NULL), "pause the replica",
        cli_format("replication paused; to resume it: clusterctl replica resume %s", c->arg[0]).text);
}

static int run_replica_resume(struct cli *c)
{
    return send_replica_change_command(c, "replica resume", client_args("vm", c->arg[0], NULL),
                                       "resume the replica", "replication resumed");
}

static int run_replica_remove(struct cli *c)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);

    if (cli_flag(c, "force")) {
        put_bool(args, "force", true);
    }
    return send_replica_change_command(c, "replica remove", args, "stop the replication",
                                       "replication stopped; the replica's files remain at the other site");
}

const struct cli_handler cmd_replica[] = {
    {"replica list", run_replica_list},
    {"replica show", run_replica_show},
    {"replica add", run_replica_add},
    {"replica set", run_replica_set},
    {"replica sync", run_replica_sync},
    {"replica pause", run_replica_pause},
    {"replica resume", run_replica_resume},
    {"replica remove", run_replica_remove},
    {NULL, NULL},
};
