/* trial.c - `replica test`: boots a test copy of a replica, by default without any network (H3). */
#include <stdio.h>
#include <string.h>

#include "replica/arrival.h"
#include "request/client.h"
#include "common/name.h"
#include "output/output.h"
#include "request/query.h"
#include "replica/devices.h"
#include "replica/received.h"

#define COPY_MS 172800000 /* to create a test copy; encrypted disks are copied in full */

/* Writes the path of the test copy's directory to `out`: VOLUME/replica-tests/NAME, on the replica's
 * volume. */
static void format_test_copy_directory(struct json_object *replica, const char *name, char *out, size_t size)
{
    const char *folder = out_text(replica, "folder"), *end = folder + strlen(folder);

    /* The path is VOLUME/replicas/SITE/VM. The volume and the site may be named "replicas" too. */
    for (int i = 0; i < 3 && end != NULL; i++) {
        end = memrchr(folder, '/', (size_t)(end - folder));
    }
    (void)snprintf(out, size, "%.*s/replica-tests/%s", end != NULL ? (int)(end - folder) : 0, folder, name);
}

/* An ordinary VM can have a name that ends with "-test", too. */
static bool is_test_copy(struct json_object *vm, const char *name)
{
    const struct cli_text directory = cli_format("/replica-tests/%.63s/", name);
    struct json_object *disks = out_get(vm, "disks");

    for (size_t i = 0; i < out_length(disks); i++) {
        if (strstr(text_at(disks, i), directory.text) != NULL) {
            return true;
        }
    }
    return false;
}

static int remove_replica_test_vm(struct cli *c, const char *name, struct json_object *replica,
                                  struct json_object *replica_request)
{
    struct json_object *there = arrival_fetch_cluster_vm(c, name), *result = NULL;
    struct err err = ERR_INIT;
    bool was = there != NULL;
    int rc = 0;

    if (was && !is_test_copy(there, name) && !replica_devices_are_used_by_vm(replica, there)) {
        rc = cli_refuse(c, RC_REFUSED, cli_format("to see its disks: clusterctl vm show %.63s", name).text,
                        "VM '%s' is not a test copy of the replica, so it was left alone", name);
    } else if (was) {
        rc = strcmp(out_text(there, "state"), "stopped") == 0
                 ? 0
                 : arrival_start_or_stop_vm_and_wait(c, "vm stop", "stop VM", name, true);
        rc = rc != 0
                 ? rc
                 : query_get(c, "vm remove", client_args("vm", name, NULL), &result, "remove the test VM");
    }
    put_json(replica_request, "disks", json_object_get(out_get(there, "disks")));
    json_object_put(there);
    json_object_put(result);
    result = NULL;
    if (rc == 0 && replicas_run_local_action("test-end", replica_request, COPY_MS, &result, &err) != 0) {
        rc = cli_fail(c, &err, "cannot delete the disks of the test VM");
    }
    if (rc == 0) {
        cli_note(c, was ? "%s: the test VM and its data were deleted" : "%s: no such test VM exists", name);
    }
    json_object_put(result);
    return rc;
}

static int start_replica_test_vm(struct cli *c, const char *name, struct json_object *replica_request)
{
    AUTO_JSON struct json_object *answer = NULL, *settings = client_args("priority", "none", NULL);
    AUTO_JSON struct json_object *options = NULL;
    struct err err = ERR_INIT;
    int rc = 0;

    if (client_call(c, "option list", NULL, &options, &err) == 0) {
        const char *schedule = get_text(out_find(out_get(options, "options"), "key", "backup"), "value");

        if (schedule != NULL && strcmp(schedule, "none") != 0) { /* a test copy needs no backups */
            put_text(settings, "backup", "none");
        }
    }
    if (cli_value(c, "network") != NULL) {
        put_text(replica_request, "network", cli_value(c, "network"));
    }
    if (replicas_run_local_action("test", replica_request, COPY_MS, &answer, &err) != 0) {
        rc = cli_fail(c, &err, "cannot create a test copy of VM '%s'", c->arg[0]);
    }
    rc = rc != 0 ? rc : arrival_add_vm_to_cluster(c, name, answer, settings);
    rc = rc != 0 ? rc : arrival_start_or_stop_vm_and_wait(c, "vm start", "start VM", name, false);
    if (rc == 0) {
        cli_note(c,
                 "%s: test VM started; open its console (clusterctl vm console %s), and delete it when you "
                 "are done: clusterctl replica test --end %s",
                 name, name, c->arg[0]);
    }
    return rc;
}

static int run_replica_test(struct cli *c)
{
    struct json_object *replica, *point, *args;
    char name[NAME_SIZE], folder[4200];
    int rc = arrival_find_replica_and_point(c, c->arg[0], &replica, &point);

    if (rc != 0) {
        return rc;
    }
    (void)snprintf(name, sizeof name, "%.58s-test", out_text(replica, "vm"));
    format_test_copy_directory(replica, name, folder, sizeof folder);
    args = arrival_build_recovery_point_request(replica, point);
    if (cli_value(c, "point") == NULL) {
        put_int(args, "point", 0); /* the newest; the next replication may replace the one that was listed */
    }
    put_text(args, "copy", folder);
    rc = cli_flag(c, "end") ? remove_replica_test_vm(c, name, replica, args)
                            : start_replica_test_vm(c, name, args);
    json_object_put(args);
    json_object_put(replica);
    return rc;
}

const struct cli_handler cmd_trial[] = {
    {"replica test", run_replica_test},
    {NULL, NULL},
};
