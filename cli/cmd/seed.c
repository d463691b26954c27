/*
 * seed.c - `replica seed` and `replica receive`: base a replica's initial copy on disks that this site
 * already has. These are either images that the operator copied to this site, or the disks that the VM
 * used when it ran at this site. Also `replica delete`, which frees a received replica's space.
 */
#include <string.h>

#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "replica/received.h"
#include "replica/switch.h"

#define SEED_MS 172800000 /* two days, for copying large disks from slow media */

/* Finds the only replica with the given name or UUID. Returns 0 and sets `*replica` (owned by the
 * caller), or returns the code of the printed error. `hint` replaces the usual advice for a missing replica,
 * unless it is NULL. */
static int find_only_replica(struct cli *c, const char *hint, struct json_object **replica)
{
    struct json_object *sites = NULL, *received, *found = NULL;
    const char *from = cli_value(c, "from");
    int rc = query_get(c, "site list", NULL, &sites, "list the sites");
    unsigned n = 0;

    if (rc != 0) {
        return rc;
    }
    received = replicas_read_state_from_volumes(NULL, out_get(sites, "sites"));
    for (size_t i = 0; i < out_length(received); i++) {
        struct json_object *o = json_object_array_get_idx(received, i);

        if (replica_matches(o, c->arg[0]) && (from == NULL || strcmp(out_text(o, "site"), from) == 0)) {
            found = o;
            n++;
        }
    }
    *replica = n == 1 ? json_object_get(found) : NULL;
    json_object_put(received);
    json_object_put(sites);
    if (n == 0 && hint != NULL) {
        return cli_refuse(c, RC_NOT_FOUND, hint, "this site has no replica of VM '%s'", c->arg[0]);
    }
    if (n == 0) {
        return cli_refuse(
            c, RC_NOT_FOUND,
            cli_format("add the replica at the primary site first, then wait a minute: clusterctl replica "
                       "add %s --to SITE",
                       c->arg[0])
                .text,
            "this site has no replica of VM '%s' yet", c->arg[0]);
    }
    return n == 1 ? 0
                  : cli_refuse(c, RC_USAGE,
                               "choose the site with --from SITE, or give the UUID that this shows instead "
                               "of the name: clusterctl replica list",
                               "this site has %u replicas of VMs named '%s'", n, c->arg[0]);
}

static int seed_replica_disk_from_image(struct cli *c, struct json_object *replica, const char *disk,
                                        const char *file)
{
    AUTO_JSON struct json_object *args =
        client_args("folder", get_text(replica, "folder"), "disk", disk, "file", file, NULL);
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int rc = 0;

    cli_note(c, "%s: copying disk %s from '%s'; this can take a long time", c->arg[0], disk, file);
    if (replicas_run_local_action("seed", args, SEED_MS, &result, &err) != 0) {
        rc = cli_fail(c, &err, "cannot seed the replica of VM '%s' from that disk image", c->arg[0]);
    }
    return rc;
}

static int run_replica_seed(struct cli *c)
{
    AUTO_JSON struct json_object *replica = NULL, *args = json_object_new_object();
    int rc = query_option_pairs(c, "disk", "disks",
                                "use the form DISK=PATH, for example --disk vda=/mnt/web1.img", args);

    if (rc != 0) {
        return rc;
    }
    rc = find_only_replica(c, NULL, &replica);
    if (rc != 0) {
        return rc;
    }
    JSON_EACH(out_get(args, "disks"), it)
    {
        rc = seed_replica_disk_from_image(c, replica, json_object_iter_peek_name(&it),
                                          json_object_get_string(json_object_iter_peek_value(&it)));
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* Refuses if the VM still exists in this cluster. After a failover the VM runs from the replica's images,
 * so receiving new data into them would destroy both the VM's disks and the replica. */
static int check_vm_is_removed(struct cli *c, const char *name)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(c, "vm show", client_args("vm", name, NULL), &vm, &err);

    if (rc == 0) {
        return cli_refuse(
            c, RC_REFUSED,
            cli_format("once the VM runs at its primary site again, remove it from this cluster: "
                       "clusterctl vm remove %s",
                       name)
                .text,
            "VM '%s' still exists in this cluster, so this cluster cannot also receive a replica of it",
            name);
    }
    return err.rc == RC_NOT_FOUND ? 0
                                  : cli_fail(c, &err, "cannot check whether the VM exists in this cluster");
}

static int run_resume_receiving_replica(struct cli *c)
{
    struct json_object *replica = NULL, *args, *result = NULL;
    struct err err = ERR_INIT;
    int rc = check_vm_is_removed(c, c->arg[0]);

    if (rc != 0) {
        return rc;
    }
    rc = find_only_replica(c, NULL, &replica);
    if (rc == 0) { /* the argument may be a UUID */
        rc = check_vm_is_removed(c, out_text(replica, "vm"));
    }
    if (rc != 0) {
        json_object_put(replica);
        return rc;
    }
    args = client_args("folder", get_text(replica, "folder"), NULL);
    if (replicas_run_local_action("receive", args, SEED_MS, &result, &err) != 0) {
        rc = cli_fail(c, &err, "cannot resume receiving the replica of VM '%s'", c->arg[0]);
    } else {
        cli_note(c,
                 "%s: this site accepts updates to the VM's replica again; the next update transfers only "
                 "the differences",
                 c->arg[0]);
    }
    json_object_put(args);
    json_object_put(result);
    json_object_put(replica);
    return rc;
}

static int run_replica_delete(struct cli *c)
{
    AUTO_JSON struct json_object *replica = NULL, *args = NULL, *result = NULL;
    struct err err = ERR_INIT;
    int rc = find_only_replica(c, "to list the replicas: clusterctl replica list", &replica);

    rc = rc != 0
             ? rc
             : cli_confirm(c, "This deletes the replica of VM '%s' and all its recovery points.", c->arg[0]);
    if (rc != 0) {
        return rc;
    }
    args = client_args("folder", get_text(replica, "folder"), NULL);
    if (switch_run_action_retry_if_busy(c, "delete", args, &result, &err) != 0) {
        return cli_fail(c, &err, "cannot delete the replica of VM '%s'", c->arg[0]);
    }
    cli_note(c, "%s: replica deleted; if the primary site still replicates the VM, it sends a full copy",
             c->arg[0]);
    return 0;
}

const struct cli_handler cmd_seed[] = {
    {"replica seed", run_replica_seed},
    {"replica receive", run_resume_receiving_replica},
    {"replica delete", run_replica_delete},
    {NULL, NULL},
};
