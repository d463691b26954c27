#include "devices.h"

#include <string.h>

#include "arrival.h"
#include "output/output.h"
#include "received.h"
#include "request/client.h"

#define DELETE_MS 60000

bool replica_is_on_devices(struct json_object *replica)
{
    return !out_is_null(replica, "storage");
}

bool replica_devices_are_used_by_vm(struct json_object *replica, struct json_object *vm)
{
    struct json_object *devices = out_get(replica, "devices");

    for (size_t i = 0; i < out_length(devices); i++) {
        if (list_has(out_get(vm, "disks"), text_at(devices, i))) {
            return true;
        }
    }
    return false;
}

/* Errors are ignored: the boot test might be removing the VM too, and `take-over` refuses while it runs. */
static void remove_test_vm(struct cli *c, struct json_object *replica, const char *name)
{
    AUTO_JSON struct json_object *vm = arrival_fetch_cluster_vm(c, name), *removed = NULL, *deleted = NULL;
    AUTO_JSON struct json_object *request = client_args("folder", out_text(replica, "folder"), NULL);
    struct err err = ERR_INIT;

    if (!replica_devices_are_used_by_vm(replica, vm)) {
        return;
    }
    cli_note(c, "%s: removing this test VM, because the failover needs the replica's disks", name);
    if (strcmp(out_text(vm, "state"), "stopped") != 0) {
        (void)arrival_start_or_stop_vm_and_wait(c, "vm stop", "stop VM", name, true);
    }
    if (client_call(c, "vm remove", client_args("vm", name, NULL), &removed, &err) == 0) {
        put_json(request, "disks", json_object_get(out_get(vm, "disks"))); /* for its firmware state */
        (void)replicas_run_local_action("test-end", request, DELETE_MS, &deleted, &err);
    }
}

/* Adds the path of the first directory volume, which stores the saved state of a VM without files. */
static void put_home_volume(struct cli *c, struct json_object *request)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *volumes;
    struct err err = ERR_INIT;

    (void)client_call(c, "volume list", NULL, &result, &err);
    volumes = out_get(result, "volumes");
    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i);

        if (strcmp(out_text(v, "type"), "directory") == 0 && strcmp(out_text(v, "state"), "removing") != 0) {
            put_text(request, "home", out_text(v, "path"));
            return;
        }
    }
}

void replica_devices_prepare_failover(struct cli *c, struct json_object *replica, struct json_object *request)
{
    if (replica_is_on_devices(replica)) {
        remove_test_vm(c, replica, cli_format("%.58s-test", out_text(replica, "vm")).text);
        remove_test_vm(c, replica, cli_format("%.57s-proof", out_text(replica, "vm")).text);
        put_home_volume(c, request);
    }
}

static bool changes_setting(struct json_object *site, struct json_object *args, const char *key)
{
    return !out_is_null(args, key) && strcmp(out_text(args, key), out_text(site, key)) != 0;
}

bool replica_devices_site_volumes_change(struct json_object *site, struct json_object *args)
{
    return changes_setting(site, args, "volume") || changes_setting(site, args, "index_volume");
}

int replica_devices_check_site_has_none(struct json_object *site, struct err *err)
{
    AUTO_JSON struct json_object *sites = json_object_new_array(), *received = NULL;

    append_json(sites, json_object_get(site));
    received = replicas_read_state_from_volumes(NULL, sites);
    for (size_t i = 0; i < out_length(received); i++) {
        struct json_object *replica = json_object_array_get_idx(received, i);
        const char *vm = out_text(replica, "vm");

        if (replica_is_on_devices(replica) && strcmp(out_text(replica, "state"), "taken-over") != 0) {
            (void)err_set(err, RC_REFUSED, "site '%s' still has a replica of VM '%s' on volume '%s'",
                          out_text(site, "name"), vm, out_text(site, "volume"));
            err_hint(err,
                     "pause or remove the replication at that site, then delete the "
                     "replica here: clusterctl replica delete %s",
                     vm);
            return RC_REFUSED;
        }
    }
    return 0;
}
