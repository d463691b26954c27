/* update.c - plans and begins a rolling update of the hosts. */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/clock.h"
#include "host/ask.h"
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "view/plan_text.h"
#include "request/query.h"
#include "view/update_text.h"
#include "request/wait.h"

#define ASK_MS    40000
#define LIST_MS   (15 * 60000) /* timeout for all hosts to refresh and list their packages */
#define HOSTS_MAX 64

struct update {
    struct cli *c;
    int64_t list;                 /* random ID under which the hosts store this update's package lists */
    int64_t start_ms, until_ms;   /* wall clock; until_ms is 0 without --until */
    struct json_object *plan;     /* owned */
    struct json_object *packages; /* owned; each host's reply, keyed by host name */
};

static void put_list_if_not_empty(struct json_object *args, const char *key, struct json_object *list)
{
    if (out_length(list) > 0) {
        put_json(args, key, json_object_get(list));
    }
    json_object_put(list);
}

/* Returns the hosts that an update would not change. */
static struct json_object *list_up_to_date_hosts(const struct update *u)
{
    const char *reboot = cli_flag(u->c, "reboot") ? cli_value(u->c, "reboot") : "auto";
    struct json_object *list = json_object_new_array();

    JSON_EACH(u->packages, it)
    {
        struct json_object *found = json_object_iter_peek_value(&it);

        if (!out_is_null(found, "packages") && out_length(out_get(found, "packages")) == 0 &&
            strcmp(reboot, "always") != 0 &&
            (!out_bool(found, "needs_reboot") || strcmp(reboot, "never") == 0)) {
            append_text(list, json_object_iter_peek_name(&it));
        }
    }
    return list;
}

static void add_totals_to_plan(const struct update *u)
{
    struct json_object *hosts = out_get(u->plan, "hosts"), *moves = out_get(u->plan, "moves");
    struct json_object *lists = json_object_new_array();
    int64_t ms = 0, migrations = 0, still_ms = 0;

    for (size_t i = 0; i < out_length(hosts); i++) {
        struct json_object *o = json_object_array_get_idx(hosts, i);

        ms += out_int(o, "duration_ms");
        migrations += out_int(o, "migrations");
        put_bool(o, "late", u->until_ms != 0 && u->start_ms + ms > u->until_ms);
    }
    for (size_t i = 0; i < out_length(moves); i++) {
        int64_t one_ms = out_int(json_object_array_get_idx(moves, i), "still_ms");

        still_ms = one_ms > still_ms ? one_ms : still_ms;
    }
    put_int(u->plan, "duration_ms", ms);
    put_int(u->plan, "migrations", migrations);
    put_int(u->plan, "longest_downtime_ms", still_ms);
    put_json(u->plan, "lists", lists);
    JSON_EACH(u->packages, it)
    {
        put_text(json_object_iter_peek_value(&it), "node", json_object_iter_peek_name(&it));
        append_json(lists, json_object_get(json_object_iter_peek_value(&it)));
    }
}

static int fetch_update_plan(struct update *u)
{
    struct json_object *args = json_object_new_object();
    int rc;

    put_list_if_not_empty(args, "nodes", plan_names(u->c));
    put_list_if_not_empty(args, "idle", list_up_to_date_hosts(u));
    query_option(u->c, "settle", args);
    query_option(u->c, "blocked", args);
    query_option(u->c, "reboot", args);
    query_option(u->c, "ignore-storage", args);
    json_object_put(STEAL(u->plan));
    rc = query_get(u->c, "update plan", args, &u->plan, "plan the update");
    if (rc == 0) {
        add_totals_to_plan(u);
    }
    return rc;
}

/* Wakes the sleeping hosts. The update would wake them too, but only a running host can list its packages. */
static int wake_hosts(const struct update *u)
{
    struct json_object *hosts = out_get(u->plan, "hosts");
    struct cli waiting = *u->c;
    struct batch b;
    int rc = 0;

    waiting.no_wait = waiting.json = waiting.xml = false;
    batch_init(&b, &waiting, "wake node");
    b.quiet = u->c->json || u->c->xml;
    for (size_t i = 0; i < out_length(hosts); i++) {
        struct json_object *o = json_object_array_get_idx(hosts, i);

        if (out_bool(o, "asleep")) {
            (void)batch_send(&b, "node wake", out_text(o, "node"),
                             client_args("node", out_text(o, "node"), NULL));
            put_bool(o, "asleep", false);
        }
    }
    if (out_length(b.ops) > 0 || b.rc != 0) {
        rc = batch_finish(&b, true, NULL);
    }
    batch_fini(&b);
    u->c->client = waiting.client;
    return rc;
}

/* Requests the package list from each host that has not delivered it. Returns how many hosts are still
 * working on it. */
static unsigned poll_package_lists(const struct update *u, struct errs *errors)
{
    struct json_object *hosts = out_get(u->plan, "hosts");
    struct asked asked[HOSTS_MAX];
    unsigned n = 0, pending = 0;

    for (size_t i = 0; i < out_length(hosts) && n < HOSTS_MAX; i++) {
        struct json_object *o = json_object_array_get_idx(hosts, i), *request;
        const char *name = get_text(o, "node");

        if (!out_bool(o, "asleep") && out_get(u->packages, name) == NULL) {
            request = client_args("program", cli_value(u->c, "run"), NULL);
            put_int(request, "list", u->list);
            put_bool(request, "dry_run", cli_flag(u->c, "dry-run"));
            /* Only the last host is asked to replay the journal with the old and the new clusterd and
             * compare their decisions, because one result is enough. */
            put_bool(request, "replay", i + 1 == out_length(hosts));
            asked[n++] = (struct asked){.host = name, .way = ASK_CLUSTER, .request = request};
        }
    }
    ask_hosts_in_parallel("packages", asked, n, ASK_MS);
    for (unsigned i = 0; i < n; i++) {
        if (asked[i].result == NULL) {
            *errs_next(errors) = asked[i].err;
            (void)errs_keep(errors, asked[i].err.rc);
        } else if (out_bool(asked[i].result, "pending")) {
            pending++;
        } else {
            put_json(u->packages, asked[i].host, json_object_get(asked[i].result));
        }
        json_object_put(asked[i].request);
        json_object_put(asked[i].result);
    }
    return pending;
}

static int collect_package_lists_from_hosts(const struct update *u)
{
    int64_t until_ms = monotonic_ms() + LIST_MS;
    struct errs all = {.n = 0};
    unsigned pending;

    while ((pending = poll_package_lists(u, &all)) > 0 && all.n == 0) {
        if (monotonic_ms() >= until_ms) {
            return cli_refuse(u->c, RC_TIMED_OUT, NULL,
                              "cannot plan the update: timed out listing the packages");
        }
        cli_note(u->c, "waiting for the list of packages from %u host%s", pending, pending == 1 ? "" : "s");
    }
    return all.n > 0 ? cli_fail_errs(u->c, &all, "cannot plan the update") : 0;
}

/* Returns the VMs whose entry in the plan has this flag. The caller owns the list. */
static struct json_object *list_planned_vms_with_flag(const struct update *u, const char *flag)
{
    struct json_object *moves = out_get(u->plan, "moves"), *list = json_object_new_array();

    for (size_t i = 0; i < out_length(moves); i++) {
        struct json_object *o = json_object_array_get_idx(moves, i);

        if (out_bool(o, flag)) {
            append_text(list, out_text(o, "vm"));
        }
    }
    return list;
}

/* Whether the cluster's state prevents the update. A scheduled update (--at) is checked only when it
 * starts. */
static bool is_update_blocked(const struct update *u)
{
    return !out_is_null(u->plan, "obstacle") && !cli_flag(u->c, "at");
}

/* Offers only the values of --blocked that would help all refused VMs. */
static const char *hint_for_refused_vms(const struct update *u, size_t refused)
{
    AUTO_JSON struct json_object *waiting = list_planned_vms_with_flag(u, "may_wait"),
                                 *stopping = list_planned_vms_with_flag(u, "may_shut_down");

    if (out_length(waiting) < refused) {
        return "remove the obstacles that the plan names, or stop these VMs";
    }
    return out_length(stopping) < refused
               ? "remove the obstacles that the plan names, stop these VMs, or use --blocked wait"
               : "remove the obstacles that the plan names, or add --blocked wait or --blocked shutdown";
}

static int check_update_plan_can_run(const struct update *u)
{
    AUTO_JSON struct json_object *refused = list_planned_vms_with_flag(u, "refused");

    if (is_update_blocked(u)) {
        return cli_refuse(u->c, RC_REFUSED, "clusterctl status", "cannot update the hosts: %s",
                          out_text(u->plan, "obstacle"));
    }
    if (out_length(refused) > 0) {
        return cli_refuse(u->c, RC_REFUSED, hint_for_refused_vms(u, out_length(refused)),
                          "cannot update the hosts: these VMs cannot leave their nodes: %s",
                          out_join(refused));
    }
    return 0;
}

static struct json_object *build_update_request_args(const struct update *u)
{
    static const char *const options[] = {"run",     "reboot", "settle",         "boot-timeout",
                                          "blocked", "at",     "ignore-storage", "force"};
    struct json_object *args = json_object_new_object(), *hosts = out_get(u->plan, "hosts");
    struct json_object *nodes = json_object_new_array();

    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        query_option(u->c, options[i], args);
    }
    for (size_t i = 0; i < out_length(hosts); i++) {
        append_text(nodes, out_text(json_object_array_get_idx(hosts, i), "node"));
    }
    put_list_if_not_empty(args, "nodes", nodes);
    put_list_if_not_empty(args, "vms", list_planned_vms_with_flag(u, "blocked"));
    if (u->until_ms != 0) {
        put_int(args, "until_ms", u->until_ms);
    }
    put_int(args, "list", u->list);
    put_int(args, "planned_ms", out_int(u->plan, "duration_ms"));
    put_int(args, "planned_moves", out_int(u->plan, "migrations"));
    put_int(args, "planned_still_ms", out_int(u->plan, "longest_downtime_ms"));
    return args;
}

static int start_update(const struct update *u)
{
    struct json_object *extra = json_object_new_object(), *op;
    struct batch b;
    int rc;

    put_json(extra, "update_plan", json_object_get(u->plan));
    u->c->no_wait = u->c->no_wait || cli_flag(u->c, "at");
    batch_init(&b, u->c, "update the hosts");
    (void)batch_send(&b, "update", NULL, build_update_request_args(u));
    rc = batch_finish(&b, false, extra);
    op = json_object_array_get_idx(b.ops, 0);
    if (!b.quiet && strcmp(out_text(op, "state"), "done") == 0 && !out_is_null(op, "update")) {
        update_print_outcome(op);
    }
    batch_fini(&b);
    return rc;
}

static int plan_and_run_update(struct update *u)
{
    struct cli *c = u->c;
    bool dry_run = cli_flag(c, "dry-run"), documents = c->json || c->xml;
    int rc = fetch_update_plan(u);

    rc = rc == 0 && is_update_blocked(u) ? check_update_plan_can_run(u) : rc;
    rc = rc != 0 || dry_run ? rc : wake_hosts(u);
    rc = rc != 0 ? rc : collect_package_lists_from_hosts(u);
    rc = rc != 0 ? rc : fetch_update_plan(u);
    if (rc != 0) {
        return rc;
    }
    put_json(u->plan, "obstacle", cli_flag(c, "at") ? json_object_get(out_get(u->plan, "obstacle")) : NULL);
    if (!documents) {
        update_print_plan(u->plan, u->packages);
    }
    if (!out_is_null(u->plan, "obstacle")) {
        cli_note(c, "warning: the update could not start now: %s", out_text(u->plan, "obstacle"));
    }
    if (documents && (dry_run || out_length(out_get(u->plan, "hosts")) == 0)) {
        AUTO_JSON struct json_object *document = json_object_new_object(),
                                     *refused = list_planned_vms_with_flag(u, "refused");

        put_json(document, "update_plan", json_object_get(u->plan));
        (void)output_document(c, document, NULL);
        return out_length(refused) > 0 ? RC_REFUSED : 0;
    }
    rc = check_update_plan_can_run(u);
    return rc != 0 || dry_run || out_length(out_get(u->plan, "hosts")) == 0 ? rc : start_update(u);
}

static int run_rolling_update(struct cli *c)
{
    const char *program = cli_value(c, "run");
    struct update u = {.c = c, .list = monotonic_ms(), .packages = json_object_new_object()};
    uint32_t random;
    int rc = query_window(c, &u.start_ms, &u.until_ms);

    if (rc == 0 && program != NULL && program[0] != '/') {
        rc = cli_refuse(c, RC_USAGE, NULL, "--run needs the absolute path that the program has on the hosts");
    }
    if (getrandom(&random, sizeof random, 0) == (ssize_t)sizeof random) {
        u.list = random;
    }
    rc = rc != 0 ? rc : plan_and_run_update(&u);
    json_object_put(u.plan);
    json_object_put(u.packages);
    return rc;
}

const struct cli_handler cmd_update[] = {
    {"update", run_rolling_update},
    {NULL, NULL},
};
