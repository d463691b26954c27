/* replace.c - `vm restore --replace`: returns a stopped VM to a recovery point (clusterd/core/op/replace.h).
 */
#include "restore.h"

#include <stdio.h>

#include "output/output.h"
#include "replica/arrival.h"
#include "request/client.h"
#include "request/query.h"

#define WHAT "replace the VM"

/* Reads the definition only afterwards, when nobody can change it. */
static int hold_vm(struct new_disks *n, const char *name)
{
    AUTO_JSON struct json_object *held = NULL, *vm = NULL;
    struct json_object *args;
    int rc = query_get(n->c, "replace hold", client_args("vm", name, NULL), &held, WHAT);

    if (rc != 0) {
        return rc;
    }
    args = client_args("vm", name, NULL);
    put_bool(args, "xml", true);
    rc = query_get(n->c, "vm show", args, &vm, WHAT);
    /* With a pending definition, the current one may run an installer. */
    put_text(n->request, "replaces", get_text(vm, out_is_null(vm, "next_xml") ? "xml" : "next_xml"));
    return rc;
}

static int switch_to_new_disks(const struct new_disks *n, const char *name, const char *when)
{
    const struct cli_text why = cli_format("restored as of %s; '%s' names the old disks", when,
                                           out_text(n->result, "old_definition"));
    struct json_object *args =
        client_args("vm", name, "xml", get_text(n->result, "xml"), "why", why.text, NULL);
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;

    if (client_call(n->c, "replace commit", args, &result, &err) != 0) {
        return cli_fail_all(n->c, &err, result, "cannot " WHAT);
    }
    return 0;
}

static void print_old_files(const struct new_disks *n, const char *name)
{
    struct json_object *files = out_get(n->result, "old_files");

    if (out_bool(n->request, "quiet")) {
        return;
    }
    printf("%s: to undo the restore: clusterctl vm edit %s --file %s\n", name, name,
           out_text(n->result, "old_definition"));
    printf("%s: delete these when you no longer need them:\n", name);
    for (size_t i = 0; i < out_length(files); i++) {
        printf("    %s\n", out_clean(text_at(files, i)));
    }
}

static int replace_disks(struct new_disks *n, const char *name, struct json_object *backup,
                         struct json_object *point)
{
    int rc = hold_vm(n, name);

    if (rc != 0) {
        return rc;
    }
    rc = restore_create_disks(n, backup, point);
    if (rc != 0) {
        return rc;
    }
    rc = switch_to_new_disks(n, name, arrival_format_recovery_point(backup, point).text);
    if (rc == 0) {
        print_old_files(n, name);
        restore_report(n, backup, point);
    }
    return rc;
}

int restore_over_vm(struct cli *c, struct json_object *backup, struct json_object *point)
{
    CLEANUP(new_disks_fini) struct new_disks n = NEW_DISKS_INIT;
    AUTO_JSON struct json_object *found = NULL;
    const char *uuid = get_text(backup, "uuid"), *name;
    int rc;

    if (cli_flag(c, "name")) {
        return cli_refuse(c, RC_USAGE, "the backup's UUID selects the VM that is replaced",
                          "--replace cannot be combined with --name");
    }
    rc = query_get(c, "replace check", client_args("uuid", uuid, NULL), &found, WHAT);
    if (rc != 0) {
        return rc;
    }
    name = get_text(found, "vm");
    n.is_restore = true;
    rc = new_disks_init(&n, c, name, uuid, cli_value(c, "volume"), name);
    if (rc != 0) {
        return rc;
    }
    rc = cli_confirm(c,
                     "This returns VM '%s' to %s, with new disks on volume '%s'. Its present disks and their "
                     "snapshots are detached and kept.",
                     name, arrival_format_recovery_point(backup, point).text, out_text(n.place, "volume"));
    return rc != 0 ? rc : replace_disks(&n, name, backup, point);
}
