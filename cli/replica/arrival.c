#include "arrival.h"

#include <stdio.h>
#include <string.h>

#include "common/ipc.h"
#include "core/options.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "received.h"
#include "request/timestamp.h"
#include "request/wait.h"

/* ---- selecting the replica and recovery point ---- */

static int refuse_unknown_replica(struct cli *c, const char *name)
{
    struct json_object *vm = arrival_fetch_cluster_vm(c, name), *sent = out_get(vm, "replica");
    char hint[400] = "to list the replicas, run this command on a node that has their volume mounted: "
                     "clusterctl replica list";

    if (strcmp(out_text(sent, "state"), "taken-over") ==
        0) { /* this site's VM was failed over, so the user is trying to fail back */
        (void)snprintf(hint, sizeof hint,
                       "the VM was failed over to site '%s', which must first replicate it back here; at "
                       "that site, run: clusterctl replica add %s --to THIS_SITE",
                       out_text(sent, "site"), name);
    }
    json_object_put(vm);
    return cli_refuse(c, RC_NOT_FOUND, hint, "this site has no replica of VM '%s'", name);
}

/* Finds the replica of the VM `vm_name` in `received_replicas`. If several sites replicate a VM of that name,
 * --from must select one. Returns 0 and sets *found (borrowed), or returns the code of the printed error. */
static int choose_replica(struct cli *c, const char *vm_name, struct json_object *received_replicas,
                          struct json_object **found)
{
    const char *from = cli_value(c, "from");

    *found = NULL;
    for (size_t i = 0; i < out_length(received_replicas); i++) {
        struct json_object *o = json_object_array_get_idx(received_replicas, i);

        if (!replica_is_selected(received_replicas, o, vm_name) ||
            (from != NULL && strcmp(out_text(o, "site"), from) != 0)) {
            continue;
        }
        if (*found != NULL) {
            return cli_refuse(c, RC_USAGE, "choose the site with --from SITE",
                              "sites '%s' and '%s' both replicate a VM named '%s' to this site",
                              out_text(*found, "site"), out_text(o, "site"), vm_name);
        }
        *found = o;
    }
    if (*found != NULL && replica_shares_name(received_replicas, *found)) {
        cli_note(c, "%s: several replicas have this name; using the one with UUID %s", out_text(*found, "vm"),
                 out_text(*found, "uuid"));
    }
    return *found != NULL ? 0 : refuse_unknown_replica(c, vm_name);
}

int arrival_select_recovery_point(struct cli *c, struct json_object *replica_or_backup,
                                  const char *noun_for_error, const char *hint_for_error,
                                  struct json_object **point)
{
    struct json_object *points = out_get(replica_or_backup, "points");
    const char *when = cli_value(c, "point");
    int64_t limit = when != NULL ? cli_number(c, "point") + timestamp_last_millisecond(when) : 0;

    *point = NULL;
    for (size_t i = 0; i < out_length(points);
         i++) { /* after a clock was set back, the times are not in order */
        struct json_object *p = json_object_array_get_idx(points, i);

        if (when == NULL ||
            (out_int(p, "time_ms") <= limit && out_int(p, "time_ms") >= out_int(*point, "time_ms"))) {
            *point = p;
        }
    }
    if (*point != NULL) {
        return 0;
    }
    return cli_refuse(c, RC_NOT_FOUND, hint_for_error, "the %s of VM '%s' has no complete recovery point%s%s",
                      noun_for_error, out_text(replica_or_backup, "vm"), when != NULL ? " before " : " yet",
                      when != NULL ? when : "");
}

struct timestamp_text arrival_format_recovery_point(struct json_object *replica_or_backup,
                                                    struct json_object *point)
{
    struct json_object *points = out_get(replica_or_backup, "points");
    int64_t ms = out_int(point, "time_ms");
    unsigned in_this_second = 0;

    for (size_t i = 0; i < out_length(points); i++) {
        in_this_second += out_int(json_object_array_get_idx(points, i), "time_ms") / 1000 == ms / 1000;
    }
    return timestamp_format(ms, in_this_second > 1);
}

int arrival_find_replica_and_point(struct cli *c, const char *name, struct json_object **replica,
                                   struct json_object **point)
{
    AUTO_JSON struct json_object *sites = NULL, *received = NULL;
    int rc = query_get(c, "site list", NULL, &sites, "list the sites");

    *replica = *point = NULL;
    if (rc == 0) {
        received = replicas_read_state_from_volumes(NULL, out_get(sites, "sites"));
        rc = choose_replica(c, name, received, replica);
    }
    if (rc == 0) {
        rc = arrival_select_recovery_point(c, *replica, "replica",
                                           "list the recovery points: clusterctl --json replica list", point);
    }
    *replica = rc == 0 ? json_object_get(*replica) : NULL;
    return rc;
}

/* ---- the VM in this cluster ---- */

struct json_object *arrival_fetch_cluster_vm(struct cli *c, const char *name)
{
    struct json_object *vm = NULL;
    struct err err = ERR_INIT;

    (void)client_call(c, "vm show", client_args("vm", name, NULL), &vm, &err);
    return vm;
}

static bool is_default_setting(const char *key, const char *value)
{
    struct vm_settings defaults;
    char text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = vm_setting_rows(&n);

    vm_settings_init(&defaults);
    for (unsigned i = 0; i < n; i++) {
        option_text(&rows[i], &defaults, text, sizeof text);
        if (strcmp(rows[i].key, key) == 0) {
            return strcmp(text, value) == 0;
        }
    }
    return false;
}

/* Returns a copy of the settings, owned by the caller. Leaves out the defaults, because a cluster at a lower
 * feature level refuses a newer setting. */
static struct json_object *copy_changed_settings(struct json_object *settings)
{
    struct json_object *set = json_object_new_object();

    JSON_EACH(settings, it)
    {
        struct json_object *value = json_object_iter_peek_value(&it);

        if (value != NULL &&
            !is_default_setting(json_object_iter_peek_name(&it), json_object_get_string(value))) {
            put_json(set, json_object_iter_peek_name(&it), json_object_get(value));
        }
    }
    return set;
}

int arrival_add_vm_to_cluster(struct cli *c, const char *name, struct json_object *definition_reply,
                              struct json_object *settings)
{
    struct json_object *args = client_args("name", name, "xml", get_text(definition_reply, "xml"), NULL);
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int rc;

    put_json(args, "set", copy_changed_settings(settings));
    if (out_get(definition_reply, "saved") != NULL) { /* the VM resumes from saved memory */
        put_json(args, "saved", json_object_get(out_get(definition_reply, "saved")));
    } else {
        /* "saved" being present tells the daemon that the VM comes from a replica or backup. */
        put_int(args, "saved", 0);
    }
    rc = client_call(c, "vm add", args, &result, &err);
    if (rc != 0) {
        return cli_fail_all(c, &err, result, "cannot add the VM to this cluster");
    }
    for (size_t i = 0; i < out_length(out_get(result, "warnings")); i++) {
        struct json_object *warning = json_object_array_get_idx(out_get(result, "warnings"), i);

        if (strcmp(out_text(warning, "code"), IPC_WARNING_HOSTS_LACK) == 0) {
            cli_note(c, "%s: %s", name, out_text(warning, "message"));
        }
    }
    return 0;
}

int arrival_start_or_stop_vm_and_wait(struct cli *c, const char *command, const char *verb_for_errors,
                                      const char *vm_name, bool force)
{
    struct json_object *args = client_args("vm", vm_name, NULL);
    struct batch b;
    int rc;

    if (force) {
        put_bool(args, "force", true);
    }
    batch_init(&b, c, verb_for_errors);
    (void)batch_send(&b, command, vm_name, args);
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

struct json_object *arrival_build_recovery_point_request(struct json_object *replica,
                                                         struct json_object *point)
{
    struct json_object *o = client_args("folder", out_text(replica, "folder"), NULL);

    put_int(o, "point", out_int(point, "point"));
    return o;
}
