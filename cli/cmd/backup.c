/* backup.c - `vm backup` and `vm restore`: back up VMs to a directory, and restore them. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "replica/arrival.h"
#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "request/detach.h"
#include "output/output.h"
#include "request/query.h"
#include "request/tags.h"
#include "replica/received.h"
#include "replica/replica_runner.h"
#include "vm/backup_histories.h"
#include "vm/cluster_backup.h"
#include "vm/restore.h"

#define WAIT_MS         600000 /* default wait for other operations on the VM; see --timeout */
#define LIST_TIMEOUT_MS 30000
#define START_MS        120000 /* how long to wait for a starting VM to run */
#define POLL_MS         1000

/* ---- shared helpers ---- */

/* Resolves `dir` to the absolute path of an existing directory. */
static int resolve_directory(const char *dir, char out[PATH_MAX], struct err *err)
{
    struct stat st;

    if (realpath(dir, out) != NULL && stat(out, &st) == 0 && S_ISDIR(st.st_mode)) {
        return 0;
    }
    (void)err_set(err, RC_NOT_FOUND, "directory '%s' does not exist on this host", dir);
    err_hint(err,
             "check the path: the directory must already exist, and be mounted, on the node where you run "
             "this command");
    return RC_NOT_FOUND;
}

/* ---- vm backup ---- */

static int64_t busy_wait_ms(const struct cli *c)
{
    return c->timeout_ms >= 0 ? c->timeout_ms : WAIT_MS;
}

static int fetch_vm_with_xml(struct cli *c, struct json_object **vm)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);

    put_bool(args, "xml", true);
    return query_get(c, "vm show", args, vm, "look up the VM");
}

/* Whether the VM is stopped, is meant to stay stopped, and has no operation in progress. */
static bool is_vm_stopped_and_idle(struct json_object *vm)
{
    return out_is_null(vm, "node") && out_is_null(vm, "operation") && out_is_null(vm, "moving_files") &&
           out_is_null(vm, "abroad") && strcmp(out_text(vm, "wanted"), "running") != 0;
}

/* Polled during the backup of a stopped VM, which must release the disks as soon as somebody starts the
 * VM. If the daemon does not reply, the VM counts as stopped, because nothing can start it. */
static bool is_vm_still_stopped(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;
    bool off = client_call(c, "vm show", client_args("vm", c->arg[0], NULL), &vm, &err) != 0 ||
               is_vm_stopped_and_idle(vm);

    return off;
}

/* Tells the cluster of a backup that has failed before it began. */
static void report_refusal(struct cli *c, const char *dir, const char *reason)
{
    struct json_object *args =
        client_args("vm", c->arg[0], "state", "failed", "to", dir, "text", out_clean(reason), NULL);
    AUTO_JSON struct json_object *answer = NULL;
    struct err ignored = ERR_INIT;

    put_bool(args, "local", true);
    put_bool(args, "refused", true);
    (void)client_call(c, "backup report", args, &answer, &ignored);
}

/* Waits until the VM is either running or stopped, and returns its description in *vm. Refuses a saved VM. */
static int wait_until_vm_running_or_stopped(struct cli *c, const char *dir, struct json_object **vm)
{
    int64_t until = monotonic_ms() + START_MS;
    int rc = fetch_vm_with_xml(c, vm);

    while (rc == 0 && out_is_null(*vm, "node") && !is_vm_stopped_and_idle(*vm)) {
        if (monotonic_ms() > until) {
            report_refusal(c, dir, "timed out waiting for the VM to be either running or stopped");
            return cli_refuse(
                c, RC_BUSY,
                cli_format("see what the VM is waiting for: clusterctl explain vm %s", c->arg[0]).text,
                "cannot back up VM '%s': timed out waiting for the VM to be either running or stopped",
                c->arg[0]);
        }
        client_pause(c, POLL_MS);
        json_object_put(*vm);
        *vm = NULL;
        rc = fetch_vm_with_xml(c, vm);
    }
    if (rc == 0 && !out_is_null(*vm, "saved_state")) {
        report_refusal(c, dir,
                       "the VM is saved, and its disks are consistent only together with its saved memory");
        return cli_refuse(
            c, RC_REFUSED,
            cli_format("start the VM, then repeat the backup: clusterctl vm start %s", c->arg[0]).text,
            "cannot back up VM '%s' while it is saved: its disks are consistent only together with its saved "
            "memory",
            c->arg[0]);
    }
    return rc;
}

static struct json_object *build_backup_request(struct cli *c, struct json_object *vm, const char *backup_dir,
                                                struct json_object *scratch_volume_reply)
{
    const char *xml = get_text(vm, out_is_null(vm, "next_xml") ? "xml" : "next_xml"),
               *keep = cli_value(c, "keep");
    struct json_object *o = client_args("name", c->arg[0], "uuid", out_text(vm, "uuid"), "volume",
                                        out_text(scratch_volume_reply, "folder"), "dir", backup_dir,
                                        "definition", is_vm_stopped_and_idle(vm) ? xml : NULL, NULL);

    put_int(o, "keep", keep != NULL ? strtol(keep, NULL, 10) : 0);
    put_text(o, "xml", get_text(vm, "xml"));
    put_json(o, "writer", json_object_get(out_get(scratch_volume_reply, "writer")));
    put_int(o, "off_since", out_int(scratch_volume_reply, "off_since"));
    put_int(o, "wait_ms", busy_wait_ms(c));
    query_option(c, "force", o);
    put_bool(o, "quiet", c->json || c->xml);
    put_json(o, "settings", json_object_get(out_get(vm, "settings")));
    return o;
}

static void warn_about_system_disk(struct cli *c, const char *dir)
{
    struct stat at, root;

    if (stat(dir, &at) == 0 && stat("/", &root) == 0 && at.st_dev == root.st_dev) {
        cli_warn(c, "warning: '%s' is on this host's system disk; if that disk fails, the backup is lost",
                 dir);
    }
}

static int report_backup_failure(struct cli *c, struct json_object *vm, struct json_object *scratch,
                                 const char *dir, const struct err *err)
{
    char hint[PATH_MAX + 400];

    if (err->rc != RC_NOT_FOUND || out_is_null(vm, "node") || out_bool(scratch, "is_active_here")) {
        return cli_fail(c, err, "cannot back up VM '%s'", c->arg[0]);
    }
    (void)snprintf(hint, sizeof hint,
                   "mount the backup directory on %s and run there: clusterctl vm backup %s --to '%s'",
                   out_text(vm, "node"), c->arg[0], dir);
    return cli_refuse(c, RC_REFUSED, hint, "cannot back up VM '%s' from this node: the VM runs on node '%s'",
                      c->arg[0], out_text(vm, "node"));
}

static void print_backup_result(struct cli *c, struct json_object *result)
{
    struct json_object *deleted = out_get(result, "deleted_ms");

    for (size_t i = out_length(deleted); i-- > 0;) {
        printf("%s: deleted the recovery point of %s\n", c->arg[0],
               timestamp_format(json_object_get_int64(json_object_array_get_idx(deleted, i)), false).text);
    }
    if (!out_is_null(result, "warning")) {
        cli_warn(c, "%s: warning: %s", c->arg[0], out_text(result, "warning"));
    }
    if (!out_is_null(result, "damage")) {
        cli_warn(c, "%s: warning: %s", c->arg[0], out_text(result, "damage"));
    }
    if (!out_is_null(result, "hint")) {
        cli_warn(c, "hint: %s", out_text(result, "hint"));
    }
    printf("%s: backup as of %s %s%s; '%s' on %s holds %lld recovery point%s\n", c->arg[0],
           timestamp_format(out_int(result, "time_ms"), false).text,
           out_length(out_get(result, "shortcomings")) > 0 ? "made, with shortcomings" : "complete",
           out_bool(result, "quiesced") ? " (file systems quiesced)" : "", out_text(result, "folder"),
           out_is_null(result, "node") ? "this host" : cli_format("node %s", out_text(result, "node")).text,
           (long long)out_int(result, "points"), out_int(result, "points") == 1 ? "" : "s");
}

/* Makes one backup attempt. Sets *should_retry if the VM was started meanwhile, so the caller should
 * retry. */
static int try_backup(struct cli *c, const char *dir, bool *should_retry)
{
    AUTO_JSON struct json_object *vm = NULL, *scratch = NULL, *request = NULL, *result = NULL;
    struct err err = ERR_INIT;
    bool first = !*should_retry;
    int rc = wait_until_vm_running_or_stopped(c, dir, &vm);

    *should_retry = false;
    if (rc != 0) {
        return rc;
    }
    if (client_call(c, "replica scratch", client_args("vm", c->arg[0], NULL), &scratch, &err) != 0) {
        report_refusal(c, dir, err.msg);
        return cli_fail(c, &err, "cannot back up VM '%s'", c->arg[0]);
    }
    advice_print_pending_changes(c, vm, "a backup");
    if (first) {
        warn_about_system_disk(c, dir);
        advice_print_uncopied_files(c, vm);
    }
    request = build_backup_request(c, vm, dir, scratch);
    rc = replica_runner_run_action(c, "backup", request,
                                   is_vm_stopped_and_idle(vm) ? is_vm_still_stopped : NULL, &result, &err);
    *should_retry = rc == RC_BUSY && is_vm_stopped_and_idle(vm) && !is_vm_still_stopped(c);
    if (rc != 0 && !*should_retry) {
        rc = report_backup_failure(c, vm, scratch, dir, &err);
    } else if (rc == 0 && !output_document(c, result, "backup")) {
        print_backup_result(c, result);
    }
    return rc;
}

static int check_keep_option(struct cli *c)
{
    const char *keep = cli_value(c, "keep");
    char *end = NULL;
    long n = keep != NULL ? strtol(keep, &end, 10) : 1;

    return n >= 1 && n <= POINTS_KEPT_MAX && (end == NULL || *end == '\0')
               ? 0
               : cli_refuse(c, RC_USAGE, NULL, "--keep must be a number of recovery points from 1 to %d",
                            POINTS_KEPT_MAX);
}

static int back_up_on_this_host(struct cli *c)
{
    struct err err = ERR_INIT;
    char dir[PATH_MAX];
    bool again = false;
    int rc;

    if (resolve_directory(cli_value(c, "to"), dir, &err) != 0) {
        report_refusal(c, cli_value(c, "to"), err.msg);
        return cli_fail(c, &err, "cannot back up VM '%s'", c->arg[0]);
    }
    do {
        rc = try_backup(c, dir, &again);
        if (again) {
            cli_note(c, "%s: the VM is starting; the backup continues once it is running", c->arg[0]);
        }
    } while (again);
    return rc;
}

/* Asks which node makes the backup. */
static int plan_backup(struct cli *c, struct json_object **plan)
{
    const char *to = cli_value(c, "to");
    struct err err = ERR_INIT;
    char dir[PATH_MAX];
    int rc = to != NULL && to[0] != '/' ? resolve_directory(to, dir, &err) : 0;

    if (rc == 0) {
        rc = client_call(c, "vm backup plan",
                         client_args("vm", c->arg[0], "to", to != NULL && to[0] != '/' ? dir : to, NULL),
                         plan, &err);
    }
    return rc != 0 ? cli_fail(c, &err, "cannot back up VM '%s'", c->arg[0]) : 0;
}

static int print_backup_plan(struct cli *c, struct json_object *plan)
{
    json_object_object_del(plan, "scratch");
    if (!output_document(c, plan, "backup_plan")) {
        printf("%s: node %s would make the backup in '%s'\n", c->arg[0], out_text(plan, "node"),
               out_text(plan, "to"));
    }
    return 0;
}

static int back_up_one_vm(struct cli *c)
{
    AUTO_JSON struct json_object *plan = NULL, *result = NULL;
    int rc = check_keep_option(c);

    rc = rc != 0 ? rc : plan_backup(c, &plan);
    if (rc != 0 || cli_flag(c, "dry-run")) {
        return rc != 0 ? rc : print_backup_plan(c, plan);
    }
    if (out_bool(plan, "local")) {
        return back_up_on_this_host(c);
    }
    advice_print_backup_omissions(c, c->arg[0]);
    rc = cluster_backup_run(c, plan, busy_wait_ms(c), &result);
    if (result != NULL && !output_document(c, result, "backup")) {
        print_backup_result(c, result);
    }
    return rc;
}

/* ---- several VMs ---- */

static unsigned series_length; /* global, because tags_run_for_each() passes no context */

/* Returns when the VM's last backup was cancelled, or 0 if it was not. */
static int64_t time_of_cancellation(struct cli *c)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL), *directories, *last;
    AUTO_JSON struct json_object *vm = NULL;
    struct err ignored = ERR_INIT;

    put_bool(args, "brief", true);
    (void)client_call(c, "vm show", args, &vm, &ignored);
    directories = out_get(out_get(vm, "backup"), "directories");
    last = out_length(directories) > 0 ? json_object_array_get_idx(directories, 0) : NULL;
    return strcmp(out_text(last, "result"), "cancelled") == 0 ? out_time_ms(out_text(last, "ended")) : 0;
}

/* A cancellation ends the series, because its client may be gone. After RC_BUSY, it was our own timeout. */
static int back_up_next_vm(struct cli *c)
{
    int64_t cancelled_ms = time_of_cancellation(c);
    int rc = back_up_one_vm(c);

    (void)fflush(stdout);
    series_length++;
    if (rc != RC_BUSY && time_of_cancellation(c) > cancelled_ms) {
        cli_note(c, "any remaining VMs are skipped after the cancellation");
        detach_interrupt_self();
    }
    return rc;
}

static bool names_several_vms(const struct cli *c)
{
    return cli_flag(c, "tag") || cli_flag(c, "all") || c->args > 1;
}

/* One at a time, like scheduled backups on one node. */
static int back_up_selected_vms(struct cli *c)
{
    int rc =
        tags_run_for_each(c, 0, c->args, "backup", names_several_vms(c) ? back_up_next_vm : back_up_one_vm);

    if (rc == 0 && series_length > 0 && !c->json && !c->xml) { /* failures have their own summary */
        printf("%u VM%s %s\n", series_length, series_length == 1 ? "" : "s",
               cli_flag(c, "dry-run") || c->no_wait ? "to back up" : "backed up");
    }
    return rc;
}

static int run_backup(struct cli *c)
{
    const bool has_others = cli_flag(c, "to") || cli_flag(c, "keep") || cli_flag(c, "dry-run");

    if (!cli_flag(c, "cancel") && !cli_flag(c, "list")) {
        return cli_flag(c, "dry-run") ? back_up_selected_vms(c)
                                      : detach_run(c, back_up_selected_vms, "backup");
    }
    if (cli_flag(c, "cancel") + cli_flag(c, "list") + has_others > 1) {
        return cli_refuse(c, RC_USAGE, NULL, "--cancel and --list cannot be combined with other options");
    }
    if (names_several_vms(c) || (c->args == 0 && cli_flag(c, "cancel"))) {
        return cli_refuse(c, RC_USAGE, NULL, "--cancel and --list take one VM, and no other options");
    }
    if (cli_flag(c, "cancel")) {
        return cluster_backup_cancel(c);
    }
    return c->args == 0 ? cluster_backup_list_all(c) : cluster_backup_list(c);
}

/* ---- vm restore ---- */

/* Selects the directory's only backup. Returns 0 and sets *found (borrowed), or the code of the printed
 * error. */
static int select_only_backup_in_directory(struct cli *c, struct json_object *backups, const char *dir,
                                           struct json_object **found)
{
    char hint[2 * PATH_MAX + 200];

    *found = json_object_array_get_idx(backups, 0);
    if (out_length(backups) > 1) {
        (void)snprintf(
            hint, sizeof hint,
            "list them (clusterctl vm restore '%s' --list), and specify one subdirectory, for example: "
            "clusterctl vm restore '%s'",
            dir, out_text(*found, "folder"));
        return cli_refuse(c, RC_USAGE, hint, "'%s' contains %zu backup histories", dir, out_length(backups));
    }
    if (!out_is_null(*found, "error")) {
        return cli_refuse(c, RC_CORRUPT,
                          "if the index is lost, make a VM from a disk's image with the highest number, "
                          "without verification: clusterctl vm import FILE",
                          "cannot read the backup: %s", out_text(*found, "error"));
    }
    return 0;
}

static int act_on_backups(struct cli *c, const char *dir, struct json_object *found)
{
    struct json_object *backups = out_get(found, "backups"), *backup = NULL;
    int rc;

    if (cli_flag(c, "list")) {
        return backup_histories_list(c, dir, found);
    }
    if (out_length(backups) == 0) {
        struct err err = ERR_INIT;

        (void)err_set(&err, RC_NOT_FOUND, "no backup found in '%s'", dir);
        err_hint(&err,
                 "specify the backup directory (the value of --to when the backup was made), or one of its "
                 "subdirectories");
        return backup_histories_refuse_missing(c, dir, &err);
    }
    if (cli_flag(c, "verify")) {
        return backup_histories_verify(c, found);
    }
    rc = select_only_backup_in_directory(c, backups, dir, &backup);
    if (rc != 0) {
        return rc;
    }
    if (cli_flag(c, "hand-over")) {
        return backup_histories_hand_over(c, backup, cli_value(c, "hand-over"));
    }
    return restore_backup(c, backup);
}

static int run_restore(struct cli *c)
{
    AUTO_JSON struct json_object *request = NULL, *found = NULL;
    bool has_others = cli_flag(c, "list") || cli_flag(c, "name") || cli_flag(c, "point") ||
                      cli_flag(c, "volume") || cli_flag(c, "replace") || cli_flag(c, "force");
    struct err err = ERR_INIT;
    char dir[PATH_MAX];

    if (cli_flag(c, "verify") + cli_flag(c, "hand-over") + has_others > 1) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--verify and --hand-over cannot be combined with other options");
    }
    if (resolve_directory(c->arg[0], dir, &err) != 0) {
        return backup_histories_refuse_missing(c, c->arg[0], &err);
    }
    request = client_args("dir", dir, NULL);
    if (replicas_run_local_action("backups", request, LIST_TIMEOUT_MS, &found, &err) != 0) {
        return cli_fail(c, &err, "cannot search for backups");
    }
    return act_on_backups(c, dir, found);
}

const struct cli_handler cmd_backup[] = {
    {"vm backup", run_backup},
    {"vm restore", run_restore},
    {NULL, NULL},
};
