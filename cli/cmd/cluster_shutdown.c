/* cluster_shutdown.c - `cluster shutdown`: through the cluster if it has quorum, otherwise on this host
 * alone. */
#include "cmd/cluster_shutdown.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/process.h"
#include "common/shutdown_time.h"
#include "common/units.h"
#include "host/ask.h"
#include "output/output.h"
#include "request/client.h"
#include "request/outcome.h"
#include "request/query.h"
#include "request/wait.h"

#define WHAT        "shut down the cluster"
#define ELECTION_MS 10000 /* a cluster that has only lost its coordinator has another one by then */
#define RETRY_MS    500
#define POLL_MS     200

static struct json_object *request_args(const struct cli *c, int64_t by_ms)
{
    struct json_object *args = json_object_new_object();

    if (by_ms != 0) {
        put_int(args, "by_ms", by_ms);
    }
    query_option(c, "save", args);
    return args;
}

/* ---- --dry-run ---- */

static void print_stops(struct json_object *stops)
{
    static const char *const heads[] = {"STEP", "VM", "NODE", "HOW", "BEGINS AFTER", "TAKES"};
    struct table *t = table_new(sizeof heads / sizeof heads[0]);

    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(stops); i++) {
        struct json_object *stop = json_object_array_get_idx(stops, i);
        bool is_limit = !out_bool(stop, "measured") && strcmp(out_text(stop, "how"), "save") != 0;

        table_cell(t, "%s", out_text(stop, "step"));
        table_cell(t, "%s", out_text(stop, "vm"));
        table_cell(t, "%s", out_text(stop, "node"));
        table_cell(t, "%s", out_text(stop, "how"));
        table_cell(t, "%s", duration_text(out_int(stop, "begins_ms")).text);
        table_cell(t, "%s%s%s", is_limit ? "at most " : "", duration_text(out_int(stop, "takes_ms")).text,
                   out_bool(stop, "measured") ? "" : " (not measured)");
    }
    table_print(t, 0);
    for (size_t i = 0; i < out_length(stops); i++) {
        struct json_object *stop = json_object_array_get_idx(stops, i);

        if (!out_is_null(stop, "why")) {
            printf("%s: %s\n", out_text(stop, "vm"), out_text(stop, "why"));
        }
        if (!out_is_null(stop, "warning")) {
            printf("warning: VM '%s': %s\n", out_text(stop, "vm"), out_text(stop, "warning"));
        }
    }
}

static void print_plan(struct json_object *document)
{
    struct json_object *plan = out_get(document, "shutdown");
    int64_t vms_ms = out_int(plan, "vms_ms"), hosts_ms = out_int(plan, "hosts_ms");

    if (out_length(out_get(plan, "stops")) > 0) {
        print_stops(out_get(plan, "stops"));
    }
    printf("time needed: %s (%s for the VMs, and %s to power off %s)\n",
           duration_text(vms_ms + hosts_ms).text, duration_text(vms_ms).text, duration_text(hosts_ms).text,
           out_join(out_get(plan, "hosts")));
    if (!out_is_null(plan, "warning")) {
        printf("warning: %s\n", out_text(plan, "warning"));
    } else if (out_length(out_get(plan, "unreachable")) > 0) {
        printf("warning: these hosts cannot be reached: %s\n", out_join(out_get(plan, "unreachable")));
    }
    if (out_bool(plan, "stays_paused")) {
        printf("high availability is paused, so the VMs will start again only after: clusterctl arm\n");
    }
}

/* ---- without quorum ---- */

static bool cluster_is_out_of_reach(int rc)
{
    return rc == RC_NO_QUORUM || rc == RC_UNREACHABLE || rc == RC_TIMED_OUT;
}

/* stop_ms: the time that the VMs have, or 0 for their own timeouts. */
static int shut_down_this_host(struct cli *c, struct err *why, int64_t stop_ms)
{
    AUTO_JSON struct json_object *membership = geteuid() == 0 ? ask_own_membership() : NULL;
    const char *const argv[] = {CLUSTERD_HOST_PROGRAM, "shut-down", NULL};
    char request[32];
    AUTO_CLOSE int input = -1;

    if (membership == NULL) {
        err_hint(why, "to shut the hosts down separately, run this command as root on each of them");
        return cli_fail(c, why, "cannot " WHAT);
    }
    (void)fprintf(stderr,
                  "warning: %s\nonly this host shuts down%s; run the command on the other hosts too\n",
                  why->msg, cli_flag(c, "save") ? ", and its VMs are not saved" : "");
    (void)snprintf(request, sizeof request, "%lld\n", (long long)stop_ms);
    input = process_input_file(request, strlen(request));
    if (!process_succeeds(&(struct process){
            .argv = argv, .stdio = {input, STDERR_FILENO, STDERR_FILENO}, .new_session = true})) {
        return cli_refuse(c, RC_FAILED, "systemctl poweroff", "cannot power this host off");
    }
    (void)err_set(why, RC_NO_QUORUM,
                  "only this host is powering off, because the cluster could not be reached");
    return cli_fail(c, why, "cannot " WHAT);
}

/* A host that cannot write its journal takes no commands, but it follows a shutdown that began on another
 * host. It must then stay on like the others. Returns false if the host has to power off alone.
 * stop_ms is the monotonic time by which the VMs must have stopped, or 0. */
static bool await_running_shutdown(struct cli *c, int64_t stop_ms, int *rc)
{
    for (bool has_followed = false;; has_followed = true) {
        AUTO_JSON struct json_object *host = NULL;
        struct err err = ERR_INIT;
        int64_t left_ms = stop_ms - monotonic_ms();

        if (client_call(c, "cluster shutdown host", NULL, &host, &err) != 0) {
            return false;
        }
        if (!out_bool(host, "follows") && has_followed) {
            (void)cli_refuse(c, RC_FAILED, NULL, "cannot " WHAT ": the shutdown was cancelled");
            *rc = RC_SHUTDOWN_CANCELLED;
            return true;
        }
        if (!out_bool(host, "follows")) {
            return false;
        }
        if (out_bool(host, "ended")) {
            cli_note(c, "this host has followed the shutdown that was begun on another host");
            *rc = out_is_null(host, "error") ? 0
                                             : cli_refuse(c, RC_FAILED, POWER_OFF_HINT, "cannot " WHAT ": %s",
                                                          out_text(host, "error"));
            return true;
        }
        if (stop_ms != 0 && (left_ms <= 0 || out_is_null(host, "stop_in_ms") ||
                             out_int(host, "stop_in_ms") > left_ms + ELECTION_MS)) {
            return false;
        }
        client_pause(c, POLL_MS);
    }
}

/* ---- the command ---- */

/* Repeating the request is harmless, because it joins a shutdown that has begun. */
static int send_request(struct cli *c, int64_t began_ms, struct json_object **result, struct err *err)
{
    int64_t by_ms = cli_number(c, "by"), patience_ms = by_ms != 0 ? MIN(by_ms / 6, ELECTION_MS) : ELECTION_MS;
    int rc = client_call(c, "cluster shutdown", request_args(c, by_ms), result, err);

    while (cluster_is_out_of_reach(rc) && monotonic_ms() - began_ms < patience_ms) {
        int64_t left_ms = MAX(by_ms - (monotonic_ms() - began_ms) - RETRY_MS, SHUTDOWN_BY_MIN_MS);

        client_pause(c, RETRY_MS);
        *err = (struct err)ERR_INIT;
        rc = client_call(c, "cluster shutdown", request_args(c, by_ms != 0 ? left_ms : 0), result, err);
    }
    return rc;
}

/* While votes are suspended, not every majority of the hosts can start the cluster again (A17). */
static void warn_of_suspended_votes(struct cli *c)
{
    AUTO_JSON struct json_object *quorum = NULL;
    struct err ignored = ERR_INIT;

    if (client_call(c, "quorum", NULL, &quorum, &ignored) == 0 && !out_is_null(quorum, "cold_start")) {
        cli_warn(c, "warning: %s", out_text(quorum, "cold_start"));
    }
}

static int shut_down(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int64_t began_ms = monotonic_ms(), by_ms = cli_number(c, "by");
    int64_t stop_ms = began_ms + by_ms - (int64_t)shutdown_reserve_ms((uint64_t)by_ms);
    int rc = send_request(c, began_ms, &result, &err);
    struct batch b;

    if (rc == RC_NO_QUORUM && await_running_shutdown(c, by_ms != 0 ? stop_ms : 0, &rc)) {
        return rc;
    }
    if (cluster_is_out_of_reach(rc)) {
        return shut_down_this_host(c, &err, by_ms != 0 ? MAX(stop_ms - monotonic_ms(), 1) : 0);
    }
    if (rc != 0) {
        return cli_fail(c, &err, "cannot " WHAT);
    }
    warn_of_suspended_votes(c);
    batch_init(&b, c, WHAT);
    batch_add(&b, NULL, out_get(result, "operation"));
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

/* With --yes, the operation gives the same warning, and no time is lost on a daemon that does not answer. */
static int confirm(struct cli *c)
{
    AUTO_JSON struct json_object *document = NULL;
    struct err ignored = ERR_INIT;
    const char *warning;

    if (!c->yes) {
        (void)client_call(c, "cluster shutdown plan", request_args(c, 0), &document, &ignored);
    }
    warning = get_text(out_get(document, "shutdown"), "warning");
    if (warning != NULL) {
        return cli_confirm(c, "This stops all VMs and powers off all hosts, but %s.", warning);
    }
    return cli_confirm(c, "This stops all VMs and powers off all hosts.");
}

int run_cluster_shutdown(struct cli *c)
{
    int64_t by_ms = cli_number(c, "by");
    int rc;

    if (cli_flag(c, "by") && (by_ms < SHUTDOWN_BY_MIN_MS || by_ms > SHUTDOWN_BY_MAX_MS)) {
        return cli_refuse(c, RC_USAGE, NULL, "the deadline (--by) must be between %s and %s",
                          duration_text(SHUTDOWN_BY_MIN_MS).text, duration_text(SHUTDOWN_BY_MAX_MS).text);
    }
    if (cli_flag(c, "dry-run")) {
        warn_of_suspended_votes(c);
        return query_print(c, "cluster shutdown plan", request_args(c, by_ms), NULL, print_plan,
                           "plan the shutdown");
    }
    rc = confirm(c);
    return rc != 0 ? rc : shut_down(c);
}
