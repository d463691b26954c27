/*
 * failover.c - `replica failover` and `replica failback`: run another site's VMs here, from their
 * replicas.
 */
#include <glib.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "replica/arrival.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "replica/devices.h"
#include "replica/received.h"
#include "replica/switch.h"
#include "request/wait.h"
#include "common/clock.h"
#include "common/units.h"
#include "domain/firmware.h"

#define ALIVE_MS 600000 /* a site that sent data this recently might still be up */

static void format_local_time(int64_t ms, char *out, size_t size)
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;

    if (localtime_r(&seconds, &tm) == NULL || strftime(out, size, "%Y-%m-%d %H:%M:%S", &tm) == 0) {
        (void)snprintf(out, size, "?");
    }
}

/* Whether the VM's disks are this replica's images, which means that an earlier failover added the VM. */
static bool vm_runs_from_replica(struct json_object *vm, struct json_object *replica)
{
    struct json_object *disks = out_get(vm, "disks");
    const char *folder = out_text(replica, "folder");

    if (replica_is_on_devices(replica)) {
        return replica_devices_are_used_by_vm(replica, vm);
    }
    for (size_t i = 0; i < out_length(disks); i++) { /* the list begins with any firmware state */
        const char *disk = text_at(disks, i);

        if (g_str_has_prefix(disk, folder) && disk[strlen(folder)] == '/') {
            return true;
        }
    }
    return false;
}

/* ---- failover ---- */

/* The state of one failover command, for one VM or a whole site. */
struct failover {
    char name[NAME_SIZE]; /* of the VM that fail_over_vm() has selected */
    struct cli *c;
    bool all;
    bool vouched;                    /* the operator confirmed that the other site is off */
    struct json_object *back;        /* owned; the replica of a VM whose replication must be reversed */
    struct json_object *names, *ops; /* the VMs being started, and their operations */
    int64_t still_ms;                /* when the last VM was paused (see struct switch_handover) */
    int rc;                          /* the first failure */
};

/* Writes an estimate of the lost data, such as " (12.3 MiB …)", from the primary site's last report.
 * Writes "" unless the newest recovery point is used. */
static void format_data_loss(struct json_object *replica, int64_t chosen_point_ms, int64_t newest_point_ms,
                             char *out, size_t size)
{
    struct json_object *word = out_get(replica, "last_word");
    int64_t heard = out_int(word, "heard_ms"), since = out_int(word, "since_ms");
    int64_t pending = out_int(word, "pending_bytes");

    out[0] = '\0';
    if (word == NULL || out_is_null(word, "pending_bytes") || chosen_point_ms != newest_point_ms) {
        return;
    }
    if (since == chosen_point_ms) {
        (void)snprintf(out, size, " (%s unsent at the last contact, %s ago)",
                       size_text((uint64_t)pending).text, duration_text(realtime_ms() - heard).text);
    } else if (since > 0 && heard > since &&
               realtime_ms() >
                   chosen_point_ms) { /* the report predates the point: extrapolate its write rate */
        (void)snprintf(out, size, " (about %s, estimated from the VM's earlier write rate)",
                       size_text((uint64_t)((double)pending / (double)(heard - since) *
                                            (double)(realtime_ms() - chosen_point_ms)))
                           .text);
    }
}

/* Shows the data loss, and asks the operator to confirm that the VM is off at the other site. --unplanned
 * counts as that confirmation. */
static int confirm_data_loss(struct failover *f, struct json_object *replica, struct json_object *point)
{
    struct json_object *points = out_get(replica, "points");
    int64_t newest = out_int(json_object_array_get_idx(points, out_length(points) - 1), "time_ms");
    int64_t lost = realtime_ms() - out_int(point, "time_ms");
    char when[64], bytes[100], alive[100] = "", text[720];
    int rc;

    if (realtime_ms() - newest < ALIVE_MS) {
        (void)snprintf(alive, sizeof alive, " That site was still sending data %s ago and may be up.",
                       duration_text(realtime_ms() - newest).text);
    }
    format_local_time(out_int(point, "time_ms"), when, sizeof when);
    format_data_loss(replica, out_int(point, "time_ms"), newest, bytes, sizeof bytes);
    (void)snprintf(text, sizeof text,
                   "VM '%s' will be recovered at this site with its data as of %s. Data written in the last "
                   "%s is lost%s. The VM must be off at site '%s' and stay off: a site that is unreachable "
                   "can still run VMs.%s",
                   out_text(replica, "vm"), when, duration_text(lost).text, bytes, out_text(replica, "site"),
                   alive);
    if (replica_is_on_devices(replica) && out_length(points) > 1) {
        (void)snprintf(text + strlen(text), sizeof text - strlen(text),
                       " All other recovery points of the VM are deleted.");
    }
    if (f->vouched || cli_flag(f->c, "unplanned")) {
        cli_note(f->c, "%s", text);
        return 0;
    }
    rc =
        cli_confirm(f->c, "%s%s", text, f->all ? " The same applies to all remaining VMs of that site." : "");
    f->vouched = rc == 0;
    return rc;
}

/*
 * Asks the primary site to hand over the VM with all its writes (H1). If that site does not respond, or an
 * older recovery point was chosen, the operator must instead accept the data loss and confirm that the VM
 * is off there.
 */
static int request_handover_from_primary(struct failover *f, struct json_object *replica,
                                         struct json_object *point, struct switch_handover *handover)
{
    int rc;

    *handover = (struct switch_handover){0, true, 0};
    if (strcmp(out_text(replica, "state"), "taken-over") == 0) {
        return 0; /* an earlier attempt has already taken the VM over */
    }
    if (!f->vouched && !cli_flag(f->c, "unplanned") && cli_value(f->c, "point") == NULL) {
        rc = cli_flag(f->c, "live") ? switch_check_vm_can_resume_here(f->c, replica) : 0;
        if (rc != 0 || cli_flag(f->c, "dry-run")) {
            return rc;
        }
        rc = switch_request_vm_handover(f->c, replica, handover);
        if (rc != 0 || handover->wish != 0) {
            return rc;
        }
        cli_note(f->c, "%s: site '%s' is not responding", out_text(replica, "vm"), out_text(replica, "site"));
    }
    return confirm_data_loss(f, replica, point);
}

/* Omits the firmware state, because the failover has replaced it and the VM uses it again. */
static void report_old_disks(struct cli *c, const char *name, struct json_object *paths)
{
    AUTO_JSON struct json_object *disks = json_object_new_array();
    char folder[FIRMWARE_PATH_SIZE];

    for (size_t i = 0; i < out_length(paths); i++) {
        if (!firmware_dir_from_path(text_at(paths, i), folder)) {
            append_text(disks, text_at(paths, i));
        }
    }
    cli_note(c, "%s: the VM's old disks were kept; delete them after you have checked the VM: %s", name,
             out_join(disks));
}

/* Removes the VM's old definition, left from before another site took the VM over. Keeps the old disks. */
static int remove_old_definition(struct cli *c, const char *name, struct json_object *existing_vm)
{
    struct json_object *result = NULL;
    int rc;

    if (existing_vm == NULL) {
        return 0;
    }
    rc = query_get(c, "vm remove", client_args("vm", name, NULL), &result,
                   "remove the VM's old definition from this cluster");
    json_object_put(result);
    if (rc == 0) {
        report_old_disks(c, name, out_get(existing_vm, "disks"));
    }
    return rc;
}

/* Returns the VM's settings, owned by the caller: those from when it last ran here, else those from the
 * primary site, else only its priority. */
static struct json_object *choose_failover_vm_settings(struct json_object *replica,
                                                       struct json_object *takeover_reply,
                                                       struct json_object *existing_vm)
{
    struct json_object *known =
        existing_vm != NULL ? out_get(existing_vm, "settings") : out_get(takeover_reply, "settings");
    const char *priority = out_text(replica, "priority");

    return known != NULL ? json_object_get(known)
                         : client_args("priority", priority[0] != '\0' ? priority : NULL, NULL);
}

/* With `ignore`, ignores SIGINT, SIGTERM, SIGHUP and SIGPIPE; otherwise restores their defaults. An
 * interrupt during a failover would leave a VM that belongs to this site but runs nowhere. The later wait
 * for the VM's start installs its own Ctrl-C handler (wait.c). */
static void set_signals_ignored(bool ignore)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};

    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        (void)signal(signals[i], ignore ? SIG_IGN : SIG_DFL);
    }
}

/* Tells the operator that the VM's disks are now the replica's images. The block devices and storage
 * servers that it used at the other site are not valid here (H3). */
static void report_new_disk_location(struct cli *c, const char *name, struct json_object *replica)
{
    if (replica_is_on_devices(replica)) {
        cli_note(c, "%s: the VM's disks are now in '%s'", name, out_text(replica, "storage"));
        return;
    }
    cli_note(c,
             "%s: the VM's disks are now qcow2 files in '%s'; to move them to other storage: clusterctl vm "
             "migrate %s --storage VOLUME",
             name, out_text(replica, "folder"), name);
}

/* Fails the replica over to this site, and adds its VM to this cluster. `handover` is the primary site's
 * handover, if there was one. `existing_vm` is this cluster's existing VM of the same name, which is removed,
 * or NULL. */
static int take_over_vm_from_replica(struct cli *c, struct json_object *replica, struct json_object *point,
                                     const struct switch_handover *handover, struct json_object *existing_vm)
{
    AUTO_JSON struct json_object *args = arrival_build_recovery_point_request(
                                     replica, handover->wish != 0 ? NULL : point),
                                 *answer = NULL, *settings = NULL;
    const char *name = out_text(replica, "vm");
    struct err err = ERR_INIT;
    int rc = query_option_pairs(c, "network", "networks",
                                "use the form OLD=NEW, for example --network br0=lan", args);
    bool taken;

    if (rc == 0) {
        replica_devices_prepare_failover(c, replica, args);
    }
    set_signals_ignored(true);
    put_int(args, "wish", handover->wish);
    if (rc == 0 && switch_run_action_retry_if_busy(c, "take-over", args, &answer, &err) != 0) {
        rc = cli_fail(c, &err, "cannot take over VM '%s'", name);
    }
    taken = rc == 0;
    if (handover->wish != 0) {
        switch_notify_primary_of_outcome(c, replica, taken);
    }
    rc = rc != 0 ? rc : remove_old_definition(c, name, existing_vm);
    settings = choose_failover_vm_settings(replica, answer, existing_vm);
    rc = rc != 0 ? rc : arrival_add_vm_to_cluster(c, name, answer, settings);
    if (rc == 0) {
        report_new_disk_location(c, name, replica);
    }
    return rc;
}

/* Whether another site has taken this VM over. */
static bool was_vm_taken_over_by_other_site(struct json_object *vm)
{
    return strcmp(out_text(out_get(vm, "replica"), "state"), "taken-over") == 0;
}

/* Refuses if this cluster has a VM of that name, unless another site took that VM over. */
static int check_name_conflict(struct cli *c, const char *name, struct json_object *existing_vm)
{
    if (existing_vm == NULL || was_vm_taken_over_by_other_site(existing_vm)) {
        return 0;
    }
    return cli_refuse(
        c, RC_REFUSED,
        cli_format("remove the local VM first (clusterctl vm remove %s), or rename the VM at the other site",
                   name)
            .text,
        "this cluster already has a different VM named '%s'", name);
}

/* Fails over one VM, so that it belongs to this cluster. Sets *should_start if the caller should start the
 * VM. */
static int fail_over_vm(struct failover *f, const char *name_or_uuid, bool *should_start)
{
    const char *name = f->name;
    struct json_object *replica, *point, *old = NULL;
    struct switch_handover got = {0, true, 0};
    struct cli *c = f->c;
    int rc = arrival_find_replica_and_point(c, name_or_uuid, &replica, &point);

    (void)snprintf(f->name, sizeof f->name, "%s", out_text(replica, "vm"));
    set_signals_ignored(false);
    old = rc == 0 ? arrival_fetch_cluster_vm(c, name) : NULL;
    if (rc == 0 && vm_runs_from_replica(old, replica) && was_vm_taken_over_by_other_site(old)) {
        rc = cli_refuse(c, RC_REFUSED,
                        "wait until the replica's state is 'receiving': clusterctl replica list",
                        "site '%s' has taken over VM '%s' and is not replicating it back to this site yet",
                        out_text(replica, "site"), name);
    }
    if (rc == 0 && !vm_runs_from_replica(old, replica)) {
        rc = check_name_conflict(c, name, old);
        rc = rc != 0 ? rc : request_handover_from_primary(f, replica, point, &got);
        if (rc == 0 && cli_flag(c, "dry-run")) {
            cli_note(c, "%s: dry run passed; the VM can move to this site", name);
        } else {
            rc = rc != 0 ? rc : take_over_vm_from_replica(c, replica, point, &got, old);
        }
        f->still_ms = got.still_ms;
        f->back = rc == 0 && got.wish != 0 ? json_object_get(replica) : NULL;
    }
    *should_start = rc == 0 && !cli_flag(c, "no-start") && !cli_flag(c, "dry-run") &&
                    (got.ran || (!f->all && !cli_flag(c, "live")));
    if (rc == 0 && !got.ran && cli_flag(c, "live")) {
        cli_note(c,
                 "%s: not started, because the VM was not running at the other site; to start it: clusterctl "
                 "vm start %s",
                 name, name);
    }
    json_object_put(old);
    json_object_put(replica);
    return rc;
}

/* After a planned failover, starts replicating the VM back to the site that it came from. Call this after
 * starting the VM: while the VM is stopped, replication opens its disks itself. */
static void reverse_replication(struct failover *f)
{
    if (f->back != NULL) {
        switch_start_reverse_replication(f->c, f->back);
        json_object_put(f->back);
        f->back = NULL;
    }
}

/* ---- a whole site ---- */

/* Starts the VM without waiting, so that the next VM's failover can begin. */
static int start_vm_without_waiting(struct failover *f, const char *name)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(f->c, "vm start", client_args("vm", name, NULL), &result, &err);

    if (rc != 0) {
        rc = cli_fail(f->c, &err, "cannot start VM '%s'", name);
    } else {
        append_text(f->names, name);
        append_json(f->ops, json_object_get(out_get(result, "operation")));
    }
    return rc;
}

static int priority_rank(struct json_object *replica)
{
    static const char *const words[] = {"none", "low", "medium", "high"};
    const char *word = out_text(replica, "priority");

    for (int i = 0; i < 4; i++) {
        if (strcmp(words[i], word) == 0) {
            return i;
        }
    }
    return 2;
}

static int compare_replicas_by_priority(const void *a, const void *b)
{
    struct json_object *x = *(struct json_object *const *)a, *y = *(struct json_object *const *)b;
    int d = priority_rank(y) - priority_rank(x);

    return d != 0 ? d : strcmp(out_text(x, "vm"), out_text(y, "vm"));
}

/* Lists one site's replicas that have not failed over yet, highest priority first. The caller owns *list.
 * Returns 0, or the code of the printed error. */
static int list_site_replicas(struct cli *c, struct json_object **list)
{
    struct json_object *sites = NULL, *received;
    const char *from = cli_value(c, "from"), *site = NULL;
    int rc = query_get(c, "site list", NULL, &sites, "list the sites");

    *list = json_object_new_array();
    received = rc == 0 ? replicas_read_state_from_volumes(NULL, out_get(sites, "sites")) : NULL;
    for (size_t i = 0; rc == 0 && i < out_length(received); i++) {
        struct json_object *o = json_object_array_get_idx(received, i);

        if (strcmp(out_text(o, "state"), "taken-over") == 0 || replica_find_current(received, o) != o ||
            (from != NULL && strcmp(out_text(o, "site"), from) != 0)) {
            continue;
        }
        if (site != NULL && strcmp(site, out_text(o, "site")) != 0) {
            rc = cli_refuse(c, RC_USAGE, "choose the site with --from SITE",
                            "the site to fail over from is ambiguous: sites '%s' and '%s' both replicate VMs "
                            "to this site",
                            site, out_text(o, "site"));
        }
        site = out_text(o, "site");
        append_json(*list, json_object_get(o));
    }
    json_object_array_sort(*list, compare_replicas_by_priority);
    json_object_put(received);
    json_object_put(sites);
    return rc;
}

/* Fails over the VMs one at a time, highest priority first, so that each VM is down only during its own
 * failover. */
static int fail_over_site(struct failover *f)
{
    AUTO_JSON struct json_object *list = NULL;
    struct batch b;
    int rc = list_site_replicas(f->c, &list);

    for (size_t i = 0; rc == 0 && i < out_length(list); i++) {
        const char *name = out_text(json_object_array_get_idx(list, i), "vm");
        bool start = false;
        int one = fail_over_vm(f, name, &start);

        one = one == 0 && start ? start_vm_without_waiting(f, name) : one;
        reverse_replication(f);
        f->rc = f->rc != 0 ? f->rc : one;
    }
    if (rc == 0 && out_length(list) == 0) {
        cli_note(f->c, "this site has no replicas to fail over");
    }
    if (rc != 0) {
        return rc;
    }
    batch_init(&b, f->c, "start VM");
    for (size_t i = 0; i < out_length(f->names); i++) {
        batch_add(&b, text_at(f->names, i), json_object_array_get_idx(f->ops, i));
    }
    rc = batch_finish(&b, true, NULL);
    batch_fini(&b);
    return f->rc != 0 ? f->rc : rc;
}

/* Whether the VM failed to resume from its saved memory at this site: it still has the saved state, and
 * has an error. A VM that is only waiting for capacity has no error. */
static bool saved_state_restore_failed(struct cli *c, const char *name)
{
    AUTO_JSON struct json_object *vm = arrival_fetch_cluster_vm(c, name);
    bool unfit = !out_is_null(vm, "saved_state") && !out_is_null(vm, "error");

    return unfit;
}

static int start_failed_over_vm(struct failover *f, const char *name)
{
    struct cli *c = f->c;
    int rc = arrival_start_or_stop_vm_and_wait(c, "vm start", "start VM", name, false);

    if (f->still_ms == 0) {
        return rc;
    }
    if (rc == 0) {
        cli_note(c, "%s: resumed at this site with its memory; downtime %.1f s", name,
                 (double)(realtime_ms() - f->still_ms) / 1e3);
    } else if (saved_state_restore_failed(c, name)) {
        cli_note(c,
                 "%s: the saved state cannot be restored at this site, so the VM boots as it would after a "
                 "power failure",
                 name);
        rc = arrival_start_or_stop_vm_and_wait(c, "vm stop", "discard the saved state of VM", name, true);
        rc = rc != 0 ? rc : arrival_start_or_stop_vm_and_wait(c, "vm start", "start VM", name, false);
    }
    return rc;
}

static int run_failover(struct cli *c)
{
    struct failover f = {.c = c, .all = cli_flag(c, "all")};
    bool starts = false;
    int rc;

    if (cli_flag(c, "dry-run") && !cli_flag(c, "live")) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--dry-run works only with --live: it checks whether the running VM could be "
                          "resumed on this host");
    }
    if (cli_flag(c, "pre-copy") && !cli_flag(c, "live")) {
        return cli_refuse(c, RC_USAGE, NULL, "--pre-copy works only with --live");
    }
    if (f.all == (c->args > 0)) {
        return cli_refuse(c, RC_USAGE, NULL,
                          f.all ? "'%s' takes a VM name or --all, not both"
                                : "'%s' requires a VM name or --all",
                          c->command->name);
    }
    if (!f.all) {
        rc = fail_over_vm(&f, c->arg[0], &starts);
        if (rc == 0 && starts) {
            rc = start_failed_over_vm(&f, f.name);
        }
        reverse_replication(&f);
        return rc;
    }
    f.names = json_object_new_array();
    f.ops = json_object_new_array();
    rc = fail_over_site(&f);
    json_object_put(f.names);
    json_object_put(f.ops);
    return rc;
}

const struct cli_handler cmd_failover[] = {
    {"replica failover", run_failover},
    {"replica failback", run_failover},
    {NULL, NULL},
};
