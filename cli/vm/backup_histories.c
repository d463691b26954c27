#include "vm/backup_histories.h"

#include <glib.h>
#include <stdio.h>

#include "output/output.h"
#include "replica/arrival.h"
#include "replica/replica_runner.h"
#include "request/client.h"
#include "request/query.h"

/* ---- what the cluster knows ---- */

static void add_missing_names(struct json_object *list, struct json_object *names)
{
    for (size_t i = 0; i < out_length(names); i++) {
        if (!list_has(list, text_at(names, i))) {
            append_text(list, text_at(names, i));
        }
    }
}

/* Gives each of `backups`, which may be NULL, its "cluster_vm". Returns the other nodes that have made
 * backups in `dir` which this host does not see. Returns NULL if clusterd does not answer. */
static struct json_object *compare_with_cluster(struct cli *c, const char *dir, struct json_object *backups)
{
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    AUTO_JSON struct json_object *known = NULL;
    struct json_object *vms, *nodes;
    struct err ignored = ERR_INIT;

    if (client_call(c, "backup directory", client_args("to", dir, NULL), &known, &ignored) != 0) {
        return NULL;
    }
    vms = out_get(known, "vms");
    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);

        g_hash_table_insert(names, (void *)(uintptr_t)get_text(vm, "uuid"), vm);
    }
    for (size_t i = 0; i < out_length(backups); i++) {
        struct json_object *backup = json_object_array_get_idx(backups, i);
        struct json_object *vm = g_hash_table_lookup(names, out_text(backup, "uuid"));

        put_json(backup, "cluster_vm", json_object_get(out_get(vm, "name")));
        if (vm != NULL) {
            json_object_object_del(vm, "other_nodes");
        }
    }
    nodes = json_object_new_array();
    for (size_t i = 0; i < out_length(vms); i++) {
        add_missing_names(nodes, out_get(json_object_array_get_idx(vms, i), "other_nodes"));
    }
    if (out_length(backups) == 0) {
        add_missing_names(nodes, out_get(known, "other_nodes"));
    }
    return nodes;
}

int backup_histories_refuse_missing(struct cli *c, const char *dir, struct err *err)
{
    AUTO_JSON struct json_object *nodes = compare_with_cluster(c, dir, NULL);

    if (out_length(nodes) > 0) {
        err_hint(err,
                 "its backups were made on %s; run the command there, or mount the directory on this node",
                 out_join(nodes));
    }
    return cli_fail(c, err, NULL);
}

/* ---- the list ---- */

static const char *describe_integrity(struct json_object *backup, struct json_object *point)
{
    bool was_just_checked = !out_is_null(point, "damaged");

    if (out_bool(point, "damaged")) {
        return "damaged";
    }
    if (!was_just_checked && !out_is_null(backup, "damage")) {
        return "suspect";
    }
    if (!out_bool(point, "checksums")) {
        return "unverified";
    }
    return was_just_checked || out_int(backup, "verified_ms") >= out_int(point, "time_ms") ? "verified"
                                                                                           : "checksummed";
}

static void put_integrity(struct json_object *backup)
{
    struct json_object *points = out_get(backup, "points");

    for (size_t i = 0; i < out_length(points); i++) {
        struct json_object *point = json_object_array_get_idx(points, i);

        put_text(point, "integrity", describe_integrity(backup, point));
    }
}

static struct cli_text describe_vm(struct json_object *backup)
{
    const char *name = out_text(backup, "vm");

    if (!json_object_object_get_ex(backup, "cluster_vm", NULL) ||
        strcmp(name, out_text(backup, "cluster_vm")) == 0) {
        return cli_format("%s", name);
    }
    return out_is_null(backup, "cluster_vm")
               ? cli_format("%s (not in the cluster)", name)
               : cli_format("%s (now %s)", name, out_text(backup, "cluster_vm"));
}

static void print_points(struct json_object *backups)
{
    struct table *t = table_new(5);

    table_cell(t, "VM");
    table_cell(t, "RECOVERY POINT");
    table_cell(t, "QUIESCED");
    table_cell(t, "INTEGRITY");
    table_cell(t, "IMAGES");
    for (size_t i = 0; i < out_length(backups); i++) {
        struct json_object *o = json_object_array_get_idx(backups, i), *points = out_get(o, "points");

        for (size_t k = 0; k < out_length(points); k++) {
            struct json_object *p = json_object_array_get_idx(points, k);

            table_cell(t, "%s", describe_vm(o).text);
            table_cell(t, "%s", arrival_format_recovery_point(o, p).text);
            table_cell(t, "%s", out_bool(p, "quiesced") ? "yes" : "no");
            table_cell(t, "%s", out_text(p, "integrity"));
            table_cell(t, "%s", out_join(out_get(p, "images")));
        }
    }
    table_print(t, 0);
}

/* Returns the number of backups that are damaged or unreadable. */
static size_t print_backups(struct cli *c, struct json_object *found)
{
    struct json_object *backups = out_get(found, "backups");
    size_t faulty = 0;

    for (size_t i = 0; i < out_length(backups); i++) {
        put_integrity(json_object_array_get_idx(backups, i));
    }
    if (!output_document(c, found, NULL)) {
        print_points(backups);
        (void)fflush(stdout);
    }
    for (size_t i = 0; i < out_length(backups); i++) {
        struct json_object *o = json_object_array_get_idx(backups, i);
        bool is_readable = out_is_null(o, "error");

        if (!is_readable || !out_is_null(o, "damage")) {
            cli_note(c, "%s: the backup in '%s' %s: %s", out_text(o, "vm"), out_text(o, "folder"),
                     is_readable ? "is damaged" : "cannot be read",
                     out_text(o, is_readable ? "damage" : "error"));
            faulty++;
        }
    }
    return faulty;
}

static int compare_backups(const void *a, const void *b)
{
    return g_strcmp0(get_text(*(struct json_object *const *)a, "folder"),
                     get_text(*(struct json_object *const *)b, "folder"));
}

int backup_histories_list(struct cli *c, const char *dir, struct json_object *found)
{
    struct json_object *backups = out_get(found, "backups"), *nodes;
    size_t unreadable = 0;

    for (size_t i = 0; i < out_length(backups); i++) {
        unreadable += !out_is_null(json_object_array_get_idx(backups, i), "error");
    }
    if (unreadable > 0 && unreadable == out_length(backups)) {
        return cli_refuse(c, RC_IO, NULL, "cannot list the recovery points: %s",
                          out_text(json_object_array_get_idx(backups, 0), "error"));
    }
    json_object_array_sort(backups, compare_backups);
    nodes = compare_with_cluster(c, dir, backups);
    if (nodes != NULL) {
        put_json(found, "other_nodes", nodes);
    }
    (void)print_backups(c, found);
    if (out_length(nodes) > 0) {
        cli_note(c,
                 "note: backups that were made in '%s' on %s are missing here; to list them, run the command "
                 "there",
                 out_clean(dir), out_join(nodes));
    }
    return 0;
}

int backup_histories_verify(struct cli *c, struct json_object *found)
{
    struct json_object *backups = out_get(found, "backups");

    for (size_t i = 0; i < out_length(backups); i++) {
        struct json_object *o = json_object_array_get_idx(backups, i);
        AUTO_JSON struct json_object *request = client_args("folder", get_text(o, "folder"), NULL),
                                     *result = NULL;
        struct err err = ERR_INIT;
        int rc;

        put_bool(request, "quiet", c->json || c->xml);
        rc = replica_runner_run_action(c, "verify", request, NULL, &result, &err);
        if (rc == RC_FAILED) { /* as after Ctrl-C */
            return cli_fail(c, &err, "cannot verify '%s'", out_text(o, "folder"));
        }
        if (rc != 0) {
            put_text(o, "error", err.msg);
        } else {
            (void)json_object_array_put_idx(backups, i, json_object_get(out_get(result, "backup")));
        }
    }
    return print_backups(c, found) > 0 ? RC_CORRUPT : 0;
}

int backup_histories_hand_over(struct cli *c, struct json_object *backup, const char *vm_name)
{
    AUTO_JSON struct json_object *vm = NULL, *scratch = NULL, *request = NULL, *result = NULL;
    struct json_object *args = client_args("vm", vm_name, NULL);
    struct err err = ERR_INIT;
    int rc;

    put_bool(args, "xml", true);
    if (client_call(c, "vm show", args, &vm, &err) != 0 ||
        client_call(c, "replica scratch", client_args("vm", vm_name, NULL), &scratch, &err) != 0) {
        return cli_fail(c, &err, "cannot hand the backups over to VM '%s'", vm_name);
    }
    rc = cli_confirm(
        c, "The backups of VM '%s' will be added to '%s', and will gradually replace its recovery points.",
        vm_name, out_text(backup, "folder"));
    if (rc != 0) {
        return rc;
    }
    request = client_args("name", vm_name, "uuid", get_text(vm, "uuid"), "xml", get_text(vm, "xml"), "dir",
                          get_text(backup, "folder"), NULL);
    put_json(request, "writer", json_object_get(out_get(scratch, "writer")));
    if (replica_runner_run_action(c, "hand-over", request, NULL, &result, &err) != 0) {
        return cli_fail(c, &err, "cannot hand the backups over to VM '%s'", vm_name);
    }
    if (!output_document(c, result, "handed_over")) {
        printf("%s: its backups now continue '%s'\n", vm_name, out_text(backup, "folder"));
    }
    return 0;
}
