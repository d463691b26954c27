#include "vm/cluster_backup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/progress_line.h"
#include "common/units.h"
#include "output/output.h"
#include "replica/arrival.h"
#include "request/client.h"
#include "request/query.h"
#include "request/timestamp.h"

#define POLL_MS 500

struct backup_wait {
    struct cli *c;
    struct json_object *plan;
    char id[32];      /* of the request */
    int64_t until_ms; /* deadline for the backup to begin, or to continue on another node */
    struct progress_line line;
};

static struct json_object *build_cancellation(struct cli *c)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);

    put_bool(args, "cancel", true);
    return args;
}

int cluster_backup_cancel(struct cli *c)
{
    return query_change(c, "vm backup", build_cancellation(c), "cancelled", "cancel the backup",
                        "the backup was cancelled");
}

static void print_recovery_points(struct json_object *document)
{
    struct json_object *points = out_get(document, "points");
    struct table *t;

    if (out_length(points) == 0) {
        printf("no recovery points are known; each backup to backup_to updates this list\n");
        return;
    }
    t = table_new(3);
    table_cell(t, "RECOVERY POINT");
    table_cell(t, "QUIESCED");
    table_cell(t, "KIND");
    for (size_t i = 0; i < out_length(points); i++) {
        struct json_object *p = json_object_array_get_idx(points, i);

        table_cell(t, "%s", arrival_format_recovery_point(document, p).text);
        table_cell(t, "%s", out_bool(p, "quiesced") ? "yes" : "no");
        table_cell(t, "%s", out_bool(p, "by_operator") ? "operator" : "regular");
    }
    table_print(t, 0);
}

int cluster_backup_list(struct cli *c)
{
    return query_print(c, "vm backup points", client_args("vm", c->arg[0], NULL), NULL, print_recovery_points,
                       "list the recovery points");
}

static const char *when_or(struct json_object *o, const char *key, const char *otherwise)
{
    return out_is_null(o, key) ? otherwise : out_when(out_text(o, key));
}

static void print_vm_states(struct json_object *vms)
{
    static const char *const heads[] = {"VM", "STATE", "LAST BACKUP", "IN", "NEXT", "REASON"};
    struct table *t = table_new(sizeof heads / sizeof *heads);

    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i), *backup = out_get(vm, "backup");

        table_cell(t, "%s", out_text(vm, "name"));
        table_cell(t, "%s", out_text(backup, "state"));
        table_cell(t, "%s", when_or(backup, "newest", "-"));
        table_cell(t, "%s", out_text(backup, "newest_in"));
        table_cell(t, "%s", when_or(backup, "next", "-"));
        table_cell(t, "%s", out_text(backup, "reason"));
    }
    table_print(t, 0);
}

static void print_directories(struct json_object *directories)
{
    struct table *t = table_new(4);

    table_cell(t, "DIRECTORY");
    table_cell(t, "VMS");
    table_cell(t, "LAST BACKUP");
    table_cell(t, "WRITTEN BY");
    for (size_t i = 0; i < out_length(directories); i++) {
        struct json_object *d = json_object_array_get_idx(directories, i);

        table_cell(t, "%s", out_text(d, "path"));
        table_cell(t, "%lld", (long long)out_int(d, "vms"));
        table_cell(t, "%s", when_or(d, "newest", "-"));
        table_cell(t, "%s", out_join(out_get(d, "nodes")));
    }
    table_print(t, 0);
}

static void print_overview(struct json_object *document)
{
    if (out_length(out_get(document, "vms")) > 0) {
        print_vm_states(out_get(document, "vms"));
        printf("\n");
    }
    if (out_length(out_get(document, "directories")) == 0) {
        printf("no directory with backups is known\n");
        return;
    }
    print_directories(out_get(document, "directories"));
    printf("to list a directory, including the backups of removed VMs: clusterctl vm restore DIR --list\n");
}

int cluster_backup_list_all(struct cli *c)
{
    return query_print(c, "vm backup overview", NULL, "backup_overview", print_overview, "list the backups");
}

/* The node writes its progress to a file on a shared volume, because the journal is not meant for that. */
static void print_progress(struct backup_wait *w, struct json_object *vm)
{
    AUTO_JSON struct json_object *stats = NULL;
    char path[PATH_MAX];

    if (w->c->json || w->c->xml || !progress_line_is_due(&w->line)) {
        return;
    }
    (void)snprintf(path, sizeof path, "%s/.clusterd/replica/%s/backup.json", out_text(w->plan, "scratch"),
                   out_text(vm, "uuid"));
    stats = json_object_from_file(path);
    if (out_int(stats, "copy_bytes") > 0) {
        progress_line_show(&w->line, "%s: read %s of %s from the disks", w->c->arg[0],
                           size_text((uint64_t)out_int(stats, "copied_bytes")).text,
                           size_text((uint64_t)out_int(stats, "copy_bytes")).text);
    }
}

static int cancel_and_fail(struct backup_wait *w, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct err ignored = ERR_INIT;

    (void)client_call(w->c, "vm backup", build_cancellation(w->c), &answer, &ignored);
    (void)err_set(err, RC_BUSY, "timed out waiting for node '%s' to begin the backup",
                  out_text(w->plan, "node"));
    err_hint(err,
             "check that clusterd-replica.service runs there, and see what the VM is doing: clusterctl "
             "explain vm %s",
             w->c->arg[0]);
    return RC_BUSY;
}

static struct json_object *copy_result(struct json_object *request, const char *node)
{
    static const char *const members[] = {"folder", "time_ms",    "quiesced",    "copied",
                                          "points", "deleted_ms", "shortcomings"};
    struct json_object *result = json_object_new_object();

    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        put_json(result, members[i], json_object_get(out_get(request, members[i])));
    }
    put_text(result, "warning", get_text(request, "warning"));
    put_text(result, "hint", get_text(request, "hint"));
    put_text(result, "node", node);
    return result;
}

/* Returns 0 and sets *result once the backup has succeeded, and returns 0 while it is in progress. */
static int poll_backup(struct backup_wait *w, int64_t begin_ms, struct json_object **result, struct err *err)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct json_object *args = client_args("vm", w->c->arg[0], NULL), *backup, *request;
    int rc;

    put_bool(args, "brief", true);
    rc = client_call(w->c, "vm show", args, &vm, err);
    if (rc != 0) {
        return rc;
    }
    backup = out_get(vm, "backup");
    request = out_get(backup, "request");
    if (w->id[0] == '\0') {
        (void)snprintf(w->id, sizeof w->id, "%s", out_text(request, "id"));
    }
    if (strcmp(w->id, out_text(request, "id")) != 0) {
        return err_set(err, RC_FAILED,
                       "the result is unknown, because another backup was requested meanwhile");
    }
    if (out_bool(request, "finished") && !out_is_null(request, "error")) {
        return err_set(err, RC_FAILED, "%s", out_text(request, "error"));
    }
    if (out_bool(request, "finished")) {
        *result = copy_result(request, out_text(w->plan, "node"));
        return 0;
    }
    if (!out_is_null(backup, "node")) {
        put_text(w->plan, "node", out_text(backup, "node")); /* the VM may have moved */
        w->until_ms = monotonic_ms() + begin_ms;
        print_progress(w, vm);
    }
    return monotonic_ms() > w->until_ms ? cancel_and_fail(w, err) : 0;
}

static int wait_for_backup(struct cli *c, struct json_object *plan, int64_t begin_ms,
                           struct json_object **result)
{
    struct backup_wait w = {.c = c, .plan = plan, .until_ms = monotonic_ms() + begin_ms};
    struct err err = ERR_INIT;
    int rc;

    while ((rc = poll_backup(&w, begin_ms, result, &err)) == 0 && *result == NULL) {
        client_pause(c, POLL_MS);
    }
    progress_line_erase(&w.line);
    return rc != 0 ? cli_fail(c, &err, "cannot back up VM '%s'", c->arg[0]) : 0;
}

int cluster_backup_run(struct cli *c, struct json_object *plan, int64_t begin_ms, struct json_object **result)
{
    const char *to = cli_flag(c, "to") ? get_text(plan, "to") : NULL; /* operators may not send it */
    struct json_object *args = client_args("vm", c->arg[0], "to", to, "keep", cli_value(c, "keep"), NULL);
    struct cli_text what = cli_format("back up VM '%.64s'", c->arg[0]);
    AUTO_JSON struct json_object *answer = NULL;
    int rc;

    *result = NULL;
    query_option(c, "force", args);
    if (c->no_wait) {
        return query_change(
            c, "vm backup", args, "requested", what.text,
            cli_format("backup requested; to see its result: clusterctl vm show %s", c->arg[0]).text);
    }
    rc = query_get(c, "vm backup", args, &answer, what.text);
    return rc != 0 ? rc : wait_for_backup(c, plan, begin_ms, result);
}

static void print_summary(struct json_object *backup)
{
    struct json_object *operation = out_get(backup, "operation");

    printf("  backup       last %s", when_or(backup, "newest", "never"));
    if (operation != NULL && strcmp(out_text(operation, "state"), "running") == 0) {
        printf(", in progress on node %s", out_text(operation, "node"));
    } else if (operation != NULL) {
        printf(", queued");
    } else if (!out_is_null(backup, "next")) {
        printf(", next %s", out_when(out_text(backup, "next")));
    }
    if (!out_is_null(backup, "to")) {
        printf(", keeps at least %d", (int)out_int(backup, "keep_at_least"));
    }
    printf("%s", out_bool(backup, "overdue") ? " (overdue)" : "");
    if (strcmp(out_text(backup, "state"), "failed") == 0) {
        printf("; failed: %s", out_text(backup, "reason"));
    }
    printf("\n");
}

static void print_directory_result(struct json_object *backup, struct json_object *d)
{
    printf("  backup       %s: %s %s", out_text(d, "path"), out_text(d, "result"), when_or(d, "ended", ""));
    if (strcmp(out_text(d, "result"), "done") != 0 && !out_is_null(d, "newest")) {
        printf(", newest recovery point %s", out_when(out_text(d, "newest")));
    }
    if (!out_is_null(d, "error") && strcmp(out_text(d, "error"), out_text(backup, "reason")) != 0) {
        printf("; %s", out_text(d, "error"));
    }
    printf("\n");
}

void cluster_backup_print_status(struct json_object *backup)
{
    struct json_object *directories = out_get(backup, "directories");
    struct json_object *shortcomings = out_get(backup, "shortcomings");

    if (backup == NULL) {
        return;
    }
    print_summary(backup);
    for (size_t i = 0; i < out_length(directories); i++) {
        print_directory_result(backup, json_object_array_get_idx(directories, i));
    }
    if (!out_is_null(backup, "damage")) {
        printf("  backup       %s\n", out_text(backup, "damage"));
    }
    for (size_t i = 0; i < out_length(shortcomings); i++) {
        printf("  backup       %s\n", out_text(json_object_array_get_idx(shortcomings, i), "text"));
    }
}
