#include "to_site.h"

#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "common/clock.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"
#include "received.h"
#include "replica_runner.h"

#define POLL_MS    1000
#define OUTCOME_MS 120000
#define HANDOVER_S 5 /* seconds to send the last changes and start the VM at the other site */
/* Assumed bytes per second at which the other site loads the VM's saved memory. */
#define LOAD_RATE (500u << 20)
/* Returned by create_replica_or_check_if_ready() for a dry run on a VM that has no replica yet. */
#define NOTHING_TO_ASK 2

/* A VM that is being migrated to another site. */
struct site_move {
    struct cli *c;
    const char *name, *site;
    char uuid[40], said[100];
};

static struct json_object *fetch_vm(const struct site_move *l)
{
    struct json_object *vm = NULL;

    return query_get(l->c, "vm show", client_args("vm", l->name, NULL), &vm, "look up the VM") == 0 ? vm
                                                                                                    : NULL;
}

static int add_replica(const struct site_move *l)
{
    struct json_object *args = client_args("vm", l->name, "site", l->site, NULL), *result = NULL;
    int rc;

    query_option(l->c, "limit", args);
    rc = query_get(l->c, "replica add", args, &result, "replicate the VM");
    json_object_put(result);
    if (rc == 0) {
        cli_note(l->c,
                 "%s: the VM has no replica at site '%s' yet, so its disks are replicated first. If the "
                 "migration fails, stop the replication with: clusterctl replica remove %s",
                 l->name, l->site, l->name);
    }
    return rc;
}

/* Reads the replica's statistics into its member "figures", and returns that member (borrowed). */
static struct json_object *read_replica_statistics(struct json_object *replica)
{
    AUTO_JSON struct json_object *list = json_object_new_array();

    append_json(list, json_object_get(replica));
    json_object_put(replicas_read_state_from_volumes(list, NULL));
    return out_get(replica, "figures");
}

/* Prints the progress of the replica's initial disk copy, unless it is the same as last time. */
static void print_copy_progress(struct site_move *l, struct json_object *replica)
{
    struct json_object *figures = read_replica_statistics(replica);
    int64_t all = out_int(figures, "copy_bytes");
    char text[100] = "";

    if (all > 0) {
        (void)snprintf(text, sizeof text, "%s of ",
                       size_text((uint64_t)out_int(figures, "copied_bytes")).text);
        (void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s", size_text((uint64_t)all).text);
    }
    if (all > 0 && strcmp(text, l->said) != 0) {
        memcpy(l->said, text, sizeof text);
        cli_note(l->c, "%s: %s of disk data copied", l->name, text);
    }
}

static void print_live_downtime_estimate(const struct site_move *l, int64_t memory_bytes,
                                         int64_t link_bytes_per_s)
{
    cli_note(l->c,
             "%s: estimated downtime %.0f s: about %d s for the handover, and the rest for site '%s' to load "
             "up to "
             "%s of memory from its volume (assuming %s/s)",
             l->name, HANDOVER_S + (double)memory_bytes / LOAD_RATE, HANDOVER_S, l->site,
             size_text((uint64_t)memory_bytes).text, size_text(LOAD_RATE).text);
    if (link_bytes_per_s > 0) {
        cli_note(l->c,
                 "%s: before that, sending the memory once takes up to %s at the last measured bandwidth",
                 l->name, duration_text(memory_bytes / link_bytes_per_s * 1000 + 1000).text);
    }
}

/* Prints the estimated downtime. It depends on the VM's memory only, because the disks are already
 * replicated when the VM is paused. */
static void print_downtime_estimate(const struct site_move *l, struct json_object *vm)
{
    int64_t memory = out_int(vm, "memory_mib") << 20;
    int64_t rate = out_is_null(vm, "replica")
                       ? 0
                       : out_int(read_replica_statistics(out_get(vm, "replica")), "line_rate");

    if (out_is_null(vm, "node")) {
        return; /* the VM is not running */
    }
    cli_note(l->c, "%s: method: %s", l->name,
             cli_flag(l->c, "live") ? "live; the memory is sent while the VM runs"
                                    : "the VM is paused while its memory is sent; --live shortens the pause");
    if (cli_flag(l->c, "live")) {
        print_live_downtime_estimate(l, memory, rate);
    } else if (rate > 0) {
        cli_note(
            l->c,
            "%s: estimated downtime at most %.0f s, based on %s of memory and the last measured bandwidth",
            l->name, (double)memory / (double)rate + 2, size_text((uint64_t)memory).text);
    } else {
        cli_note(l->c,
                 "%s: cannot estimate the downtime, because the bandwidth has not been measured yet; a "
                 "migration pauses the VM while up to %s of memory is transferred",
                 l->name, size_text((uint64_t)memory).text);
    }
}

/* Checks whether the VM's replica is ready, and creates it if it is missing. Returns 0 if it is ready, 1
 * if not yet, NOTHING_TO_ASK, or the code of the printed error. */
static int create_replica_or_check_if_ready(struct site_move *l, struct json_object *vm)
{
    struct json_object *replica = out_get(vm, "replica");
    const char *state = out_text(replica, "state");

    (void)snprintf(l->uuid, sizeof l->uuid, "%s", out_text(vm, "uuid"));
    if (replica == NULL && cli_flag(l->c, "dry-run")) {
        cli_note(l->c,
                 "%s: no replica at site '%s' yet; the disks would be copied first while the VM runs. "
                 "Whether that site can run the VM is checked only after the copy",
                 l->name, l->site);
        print_downtime_estimate(l, vm);
        return NOTHING_TO_ASK;
    }
    if (replica == NULL) {
        return add_replica(l) == 0 ? 1 : RC_REFUSED;
    }
    if (strcmp(out_text(replica, "site"), l->site) != 0) {
        char hint[300];

        (void)snprintf(hint, sizeof hint, "stop that replication first: clusterctl replica remove %s",
                       l->name);
        return cli_refuse(l->c, RC_REFUSED, hint, "VM '%s' is already replicated to a different site, '%s'",
                          l->name, out_text(replica, "site"));
    }
    if (strcmp(state, "failed") == 0 || strcmp(state, "paused") == 0 || strcmp(state, "taken-over") == 0) {
        return cli_refuse(l->c, RC_REFUSED,
                          cli_format("for details: clusterctl replica show %s", l->name).text,
                          "the replica of VM '%s' at site '%s' is %s%s%s", l->name, l->site, state,
                          out_is_null(replica, "text") ? "" : ": ",
                          out_is_null(replica, "text") ? "" : out_text(replica, "text"));
    }
    if (strcmp(state, "new") == 0 || strcmp(state, "copying") == 0) {
        print_copy_progress(l, replica);
        return 1;
    }
    if (cli_flag(l->c, "dry-run")) {
        print_downtime_estimate(l, vm);
    }
    return 0;
}

static int wait_until_replica_ready(struct site_move *l)
{
    int rc = 1;

    while (rc == 1) {
        AUTO_JSON struct json_object *vm = fetch_vm(l);

        rc = vm != NULL ? create_replica_or_check_if_ready(l, vm) : RC_NOT_FOUND;
        if (rc == 1) {
            client_pause(l->c, POLL_MS);
        }
    }
    return rc;
}

/* Asks the daemon whether the VM's replica is in this state. Returns false if the query fails. */
static bool replica_state_is(const struct site_move *l, const char *state)
{
    AUTO_JSON struct json_object *replica = NULL;
    struct err err = ERR_INIT;

    return client_call(l->c, "replica show", client_args("vm", l->name, NULL), &replica, &err) == 0 &&
           strcmp(out_text(replica, "state"), state) == 0;
}

/*
 * After an interrupt or a lost connection, waits to learn whether the other site has taken the VM over.
 * Once the VM is handed over, that site finishes the migration without this command (H1). Returns 0 and
 * sets *result if the site took the VM over, and otherwise returns err->rc.
 */
static int await_site_migration_outcome(const struct site_move *l, struct json_object **result,
                                        struct err *err)
{
    int64_t until = monotonic_ms() + OUTCOME_MS;
    bool leaving;

    client_pause(l->c, POLL_MS);
    leaving = replica_state_is(l, "leaving");
    if (leaving) {
        cli_note(l->c, "%s: %s; waiting for site '%s' to report whether it has taken over the VM", l->name,
                 err->msg, l->site);
    }
    while (leaving && monotonic_ms() < until) {
        client_pause(l->c, POLL_MS);
        leaving = replica_state_is(l, "leaving");
    }
    if (leaving) {
        err_hint(err, "site '%s' may still take over the VM; to follow the outcome: clusterctl explain vm %s",
                 l->site, l->name);
    }
    if (!replica_state_is(l, "taken-over")) {
        return err->rc;
    }
    cli_note(l->c,
             "%s: the migration was not cancelled, because site '%s' had already taken over the VM; to check "
             "the VM, run at that site: clusterctl vm show %s",
             l->name, l->site, l->name);
    *result = json_object_new_object();
    put_json(*result, "said", json_object_new_array());
    return 0;
}

static int run_site_migration(struct site_move *l, struct json_object *results_out)
{
    struct json_object *request = client_args("vm", l->name, "uuid", l->uuid, "site", l->site, "networks",
                                              cli_value(l->c, "network"), NULL),
                       *work = NULL, *result = NULL;
    struct err err = ERR_INIT;
    int rc = query_get(l->c, "replica work", NULL, &work, "list the sites");

    put_json(request, "work", work);
    put_bool(request, "dry", cli_flag(l->c, "dry-run"));
    put_bool(request, "live", cli_flag(l->c, "live"));
    put_bool(request, "quiet", l->c->json || l->c->xml);
    if (rc == 0 && replica_runner_run_action(l->c, "go", request, NULL, &result, &err) != 0) {
        bool answered = cli_flag(l->c, "dry-run") || err.rc == RC_REFUSED || err.rc == RC_DENIED;

        if (answered || await_site_migration_outcome(l, &result, &err) != 0) {
            rc = cli_fail(l->c, &err, "cannot migrate VM '%s' to site '%s'", l->name, l->site);
        }
    }
    if (rc == 0) {
        put_text(result, "vm", l->name);
        put_text(result, "site", l->site);
        append_json(results_out, json_object_get(result));
    }
    json_object_put(result);
    json_object_put(request);
    return rc;
}

static int migrate_one_vm_to_site(struct cli *c, const char *name, struct json_object *results_out)
{
    struct site_move l = {.c = c, .name = name, .site = cli_value(c, "to-site")};
    AUTO_JSON struct json_object *checked = NULL;
    struct err err = ERR_INIT;
    int rc;

    if (cli_flag(c, "live") &&
        client_call(c, "replica live", client_args("vm", name, NULL), &checked, &err) != 0) {
        return cli_fail(c, &err, "cannot migrate VM '%s' to site '%s'", name, l.site);
    }
    rc = wait_until_replica_ready(&l);
    return rc == NOTHING_TO_ASK ? 0 : rc != 0 ? rc : run_site_migration(&l, results_out);
}

/* Refuses options that belong to other kinds of migration. */
static int refuse_incompatible_options(struct cli *c)
{
    static const char *const others[] = {"to",   "storage", "disk", "to-host",
                                         "pool", "quick",   "keep", "unencrypted"};
    char named[200] = "";

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        size_t used = strlen(named);

        if (cli_flag(c, others[i])) {
            (void)snprintf(named + used, sizeof named - used, "%s--%s", used > 0 ? ", " : "", others[i]);
        }
    }
    return named[0] == '\0'
               ? 0
               : cli_refuse(c, RC_USAGE,
                            "omit the options named above; --to-site always transfers the VM's memory, and "
                            "always uses the volume that the target site has configured",
                            "--to-site cannot be combined with %s", named);
}

int to_site_migrate_vms(struct cli *c)
{
    struct json_object *moved = json_object_new_array(), *document = json_object_new_object();
    int rc = refuse_incompatible_options(c), first = rc;

    for (unsigned i = 0; rc == 0 && i < c->args; i++) {
        int one = migrate_one_vm_to_site(c, c->arg[i], moved);

        first = first != 0 ? first : one;
    }
    put_json(document, cli_flag(c, "dry-run") ? "asked" : "moved", moved);
    if (first == 0) {
        (void)output_document(c, document, NULL);
    }
    json_object_put(document);
    return first;
}
