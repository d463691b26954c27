#include "restore.h"

#include <stdio.h>
#include <string.h>

#include "common/name.h"
#include "output/output.h"
#include "replica/arrival.h"
#include "request/client.h"
#include "request/query.h"

/* Refuses a name that is in use. Sets *is_copy if a VM of this cluster has the backup's UUID. */
static int check_name_and_uuid(struct cli *c, const char *name, const char *uuid, bool *is_copy)
{
    AUTO_JSON struct json_object *same_name = arrival_fetch_cluster_vm(c, name), *same_uuid = NULL;
    struct json_object *args;
    int rc;

    if (same_name != NULL) {
        return cli_refuse(
            c, RC_REFUSED,
            "restore under another name with --name NAME, or return the VM to the backup with --replace",
            "VM '%s' already exists in this cluster", name);
    }
    if (!name_valid(name)) {
        return cli_refuse(c, RC_USAGE, "use --name with up to 63 letters, digits, '.', '_' and '-'",
                          "'%.100s' is not a valid VM name", out_clean(name));
    }
    args = client_args("uuid", uuid, NULL);
    put_bool(args, "own", true);
    rc = query_get(c, "vm images", args, &same_uuid, "look up the original VM");
    *is_copy = !out_is_null(same_uuid, "vm");
    return rc;
}

static int begin_new_vm(struct new_disks *n, struct cli *c, struct json_object *backup, const char *name)
{
    const char *uuid = out_text(backup, "uuid");
    bool is_copy = false;
    int rc = check_name_and_uuid(c, name, uuid, &is_copy);

    if (rc != 0) {
        return rc;
    }
    n->is_restore = true;
    n->near_disk = get_text(backup, "disk");
    return new_disks_init(n, c, name, is_copy ? NULL : uuid, cli_value(c, "volume"), NULL);
}

int restore_create_disks(struct new_disks *n, struct json_object *backup, struct json_object *point)
{
    struct json_object *notes;
    int rc;

    n->is_restore = true;
    put_text(n->request, "folder", out_text(backup, "folder"));
    put_int(n->request, "point", out_int(point, "point"));
    put_bool(n->request, "copy", strcmp(n->uuid, out_text(backup, "uuid")) != 0);
    put_bool(n->request, "force", cli_flag(n->c, "force"));
    put_bool(n->request, "unencrypted", cli_flag(n->c, "unencrypted"));
    rc = new_disks_create(n);
    notes = out_get(n->result, "said");
    for (size_t i = 0; i < out_length(notes) && !out_bool(n->request, "quiet"); i++) {
        printf("%s: %s\n", out_text(n->request, "vm"), text_at(notes, i));
    }
    return rc;
}

/* A copy gets default settings. The original keeps its own except start_after, which names VMs that might not
 * exist in this cluster. */
static int add_restored_vm(const struct new_disks *n)
{
    struct json_object *settings = out_bool(n->request, "copy") ? NULL : out_get(n->result, "settings");

    if (settings != NULL) {
        json_object_object_del(settings, "start_after");
    }
    /* Before accept_shortcomings existed, the default of freeze was written "yes". */
    if (settings != NULL && !json_object_object_get_ex(settings, "accept_shortcomings", NULL) &&
        strcmp(out_text(settings, "freeze"), "yes") == 0) {
        json_object_object_del(settings, "freeze");
    }
    return arrival_add_vm_to_cluster(n->c, out_text(n->request, "vm"), n->result, settings);
}

static void print_restore_result(const char *name, const char *when, bool original_exists,
                                 struct json_object *restore_result)
{
    struct json_object *damage = out_get(restore_result, "damage");

    for (size_t i = 0; i < out_length(damage); i++) {
        struct json_object *range = json_object_array_get_idx(damage, i);
        long long offset = out_int(range, "offset");

        printf("%s: disk %s may have wrong data in bytes %lld to %lld\n", name, out_text(range, "disk"),
               offset, offset + out_int(range, "length") - 1);
    }
    if (original_exists) {
        printf("%s: restored as a copy of an existing VM, with new MAC addresses and disconnected network "
               "interfaces; to connect them: clusterctl vm edit %s\n",
               name, name);
    }
    printf("%s: restored as of %s, not started; to start the VM: clusterctl vm start %s\n", name, when, name);
}

void restore_report(const struct new_disks *n, struct json_object *backup, struct json_object *point)
{
    const char *name = out_text(n->request, "vm");
    AUTO_JSON struct json_object *o = client_args("vm", name, NULL);

    put_int(o, "time_ms", out_int(point, "time_ms"));
    put_bool(o, "copy", out_bool(n->request, "copy"));
    put_json(o, "said", json_object_get(get_json(n->result, "said")));
    put_json(o, "files", new_disks_list_paths(n));
    put_json(o, "damage", json_object_get(get_json(n->result, "damage")));
    put_bool(o, "verified", out_bool(n->result, "verified"));
    if (!out_is_null(n->result, "old_files")) {
        put_text(o, "old_definition", get_text(n->result, "old_definition"));
        put_json(o, "old_files", json_object_get(get_json(n->result, "old_files")));
    }
    if (!output_document(n->c, o, "restored")) {
        print_restore_result(name, arrival_format_recovery_point(backup, point).text, out_bool(o, "copy"), o);
    }
}

int restore_backup(struct cli *c, struct json_object *backup)
{
    CLEANUP(new_disks_fini) struct new_disks n = NEW_DISKS_INIT;
    const char *name = cli_flag(c, "name") ? cli_value(c, "name") : out_text(backup, "vm");
    struct json_object *point = NULL;
    int rc = arrival_select_recovery_point(
        c, backup, "backup", "list the recovery points: clusterctl vm restore DIR --list", &point);

    if (rc != 0) {
        return rc;
    }
    if (cli_flag(c, "replace")) {
        return restore_over_vm(c, backup, point);
    }
    rc = begin_new_vm(&n, c, backup, name);
    if (rc != 0) {
        return rc;
    }
    rc = restore_create_disks(&n, backup, point);
    if (rc != 0) {
        return rc;
    }
    rc = add_restored_vm(&n);
    if (rc == 0) {
        restore_report(&n, backup, point);
    }
    return rc;
}
