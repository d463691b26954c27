#include "replica_storage.h"

#include <stdio.h>
#include <string.h>

#include "arrival.h"
#include "devices.h"
#include "request/client.h"
#include "output/output.h"
#include "request/permission.h"
#include "request/query.h"
#include "received.h"

/* Time limit for moving a replica: one day, enough for terabytes on a slow volume. */
#define MOVE_MS 86400000

/* Returns the reply to `site list` (owned by the caller), or NULL if the query fails. */
static struct json_object *list_sites(struct cli *c)
{
    struct json_object *result = NULL;
    struct err err = ERR_INIT;

    (void)client_call(c, "site list", NULL, &result, &err);
    return result;
}

bool replica_storage_move_is_requested(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL, *sites = NULL, *received = NULL;
    bool is = false;

    if (c->args != 1 || cli_value(c, "storage") == NULL) {
        return false;
    }
    vm = arrival_fetch_cluster_vm(c, c->arg[0]);
    sites = vm == NULL ? list_sites(c) : NULL;
    received = sites != NULL ? replicas_read_state_from_volumes(NULL, out_get(sites, "sites")) : NULL;
    for (size_t i = 0; i < out_length(received); i++) {
        is = is || replica_matches(json_object_array_get_idx(received, i), c->arg[0]);
    }
    return is;
}

/* Writes to `out` the directory where the replica is stored by default: on the volume that is configured
 * to receive the replicas of its primary site. */
static void default_replica_directory(struct cli *c, struct json_object *replica, char *out, size_t size)
{
    struct json_object *result = list_sites(c), *sites = out_get(result, "sites");
    const char *site = out_text(replica, "site"), *folder = out_text(replica, "folder");

    (void)snprintf(out, size, "%s", folder);
    for (size_t i = 0; i < out_length(sites); i++) {
        struct json_object *o = json_object_array_get_idx(sites, i);

        if (strcmp(out_text(o, "name"), site) == 0 && !out_is_null(o, "folder")) {
            (void)snprintf(out, size, "%s/replicas/%s%s", out_text(o, "folder"), site, strrchr(folder, '/'));
        }
    }
    json_object_put(result);
}

static int check_replica_and_volume_are_files(struct cli *c, struct json_object *replica,
                                              struct json_object *volume)
{
    const char *type = out_text(volume, "type");

    if (!replica_is_on_devices(replica) && strcmp(type, "device") != 0 && strcmp(type, "network") != 0) {
        return 0;
    }
    return cli_refuse(c, RC_REFUSED,
                      cli_format("pause the replication, delete the replica (clusterctl replica delete %s), "
                                 "and change the site's volume (clusterctl site accept %s --volume %s); "
                                 "resuming the replication then sends a full copy",
                                 out_text(replica, "vm"), out_text(replica, "site"), out_text(volume, "name"))
                          .text,
                      "cannot move the replica of VM '%s': replicas can move only between directory volumes",
                      out_text(replica, "vm"));
}

int replica_storage_move_to_volume(struct cli *c)
{
    const char *name = c->arg[0], *volume = cli_value(c, "storage");
    AUTO_JSON struct json_object *replica = NULL, *found = NULL, *args = NULL, *answer = NULL;
    struct json_object *point;
    struct err err = ERR_INIT;
    char home[4200];
    int rc = permission_require_root(c, "moving a replica");

    rc = rc != 0 ? rc : arrival_find_replica_and_point(c, name, &replica, &point);
    rc = rc != 0
             ? rc
             : query_get(c, "volume show", client_args("volume", volume, NULL), &found, "look up the volume");
    rc = rc != 0 ? rc : check_replica_and_volume_are_files(c, replica, found);
    if (rc == 0 && cli_flag(c, "dry-run")) {
        cli_note(c, "%s: the replica from site '%s' would be moved to volume '%s'", name,
                 out_text(replica, "site"), volume);
    } else if (rc == 0) {
        default_replica_directory(c, replica, home, sizeof home);
        args = client_args("folder", out_text(replica, "folder"), "volume", out_text(found, "path"), "home",
                           home, NULL);
        cli_note(c, "%s: moving the replica (received from site '%s') to volume '%s'", name,
                 out_text(replica, "site"), volume);
        rc = replicas_run_local_action("move", args, MOVE_MS, &answer, &err) == 0
                 ? 0
                 : cli_fail(c, &err, "cannot move the replica");
    }
    if (rc == 0 && !cli_flag(c, "dry-run")) {
        cli_note(c, "%s: replica moved; replication continues", name);
    }
    return rc;
}
