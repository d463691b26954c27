/* volume.c - shared volumes. */
#include "available.h"
#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "common/rate.h"
#include "view/lists.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"
#include "request/value.h"
#include "volume.h"
#include "volume_agents.h"
#include "request/wait.h"

#include <stdio.h>
#include <string.h>

#define ONLINE_POLL_MS   300
#define ONLINE_MAX_MS    30000
#define ACCEPT_OTHERS_MS 5000 /* the other nodes may still see the old storage */

static int run_list(struct cli *c)
{
    if (cli_flag(c, "available")) {
        return available_list_unused_storage(c);
    }
    return query_print(c, "volume list", NULL, NULL, list_volumes, "list the volumes");
}

/* How fast disks move there, and whether its own move away. */
static void print_copies(struct json_object *v)
{
    char text[32];

    if (out_int(v, "limit") != 0) {
        rate_text((uint64_t)out_int(v, "limit"), text, sizeof text);
        printf("  limit        %s for storage migrations to this volume\n", text);
    }
    if (out_int(v, "copy_rate") != 0) {
        rate_text((uint64_t)out_int(v, "copy_rate"), text, sizeof text);
        printf("  copy rate    %s (last measured)\n", text);
    }
    if (!out_is_null(v, "drains_to")) {
        printf("  draining     disks are moving to %s; no new disks are accepted\n",
               out_text(v, "drains_to"));
    }
}

static void print_last(struct json_object *v)
{
    printf("  VMs          %s\n", out_join(out_get(v, "vm_names")));
    if (!out_is_null(v, "error")) {
        printf("  last error   %s\n", out_text(v, "error"));
    }
}

static void print_volume(struct json_object *v)
{
    printf("volume %s (%s)\n", out_text(v, "name"), out_text(v, "type"));
    printf("  state        %s%s%s\n", colour(state_colour(out_text(v, "state"))), out_text(v, "state"),
           colour(COLOUR_NONE));
    printf("  source       %s\n", out_text(v, "source"));
    printf("  path         %s\n", out_text(v, "path"));
    if (!out_is_null(v, "zone")) {
        printf("  zone         %s\n", out_text(v, "zone"));
    }
    if (!out_is_null(v, "secret")) {
        printf("  secret       %s\n", out_text(v, "secret"));
    }
    if (strcmp(out_text(v, "type"), "network") != 0) { /* there only its server knows */
        printf("  free         %s of %s\n", size_text((uint64_t)out_int(v, "free_bytes")).text,
               size_text((uint64_t)out_int(v, "size_bytes")).text);
    }
    printf("  online on    %s\n", out_join(out_get(v, "nodes")));
    if (out_length(out_get(v, "agents")) > 0) {
        printf("  claimed by   %s\n", out_join(out_get(v, "may_be_mounted_on")));
        printf("  mounted by   %s\n", out_join(out_get(v, "agents")));
        print_copies(v);
        print_last(v);
        return;
    }
    printf("  missing on   %s\n", out_join(out_get(v, "missing_on")));
    if (out_length(out_get(v, "different_on")) > 0) {
        printf("  mismatch     different storage on %s\n", out_join(out_get(v, "different_on")));
    }
    printf("  image locks  %s\n",
           out_length(out_get(v, "nodes")) < 2 ? "not tested: the volume is online on fewer than two nodes"
           : out_bool(v, "locks_on_demand")    ? "tested between two nodes before their first migration"
           : out_bool(v, "locks_proven")
               ? "verified between the nodes"
               : "not verified between the nodes, so only fencing prevents two nodes from writing to one "
                 "disk; live migration downtime is also slightly longer");
    if (!out_is_null(v, "disk_locks_proven") && out_length(out_get(v, "nodes")) >= 2) {
        printf("  disk locks   %s\n",
               out_bool(v, "disk_locks_proven")
                   ? "verified: a VM that runs on one node cannot also be started on another node"
                   : "not verified: virsh could start a second copy of a running VM on another node. Disk "
                     "locks need a directory volume whose file locks were shown to work between nodes");
    }
    print_copies(v);
    print_last(v);
}

static int run_show(struct cli *c)
{
    char what[128];

    (void)snprintf(what, sizeof what, "show volume '%.64s'", c->arg[0]);
    return query_print(c, "volume show", client_args("volume", c->arg[0], NULL), "volume", print_volume,
                       what);
}

/* How many of these nodes take VMs. */
static size_t count_active(struct cli *c, struct json_object *names)
{
    struct json_object *result = NULL;
    size_t n = 0;

    if (query_get(c, "node list", NULL, &result, "list the nodes") != 0) {
        return out_length(names);
    }
    for (size_t i = 0; i < out_length(out_get(result, "nodes")); i++) {
        struct json_object *node = json_object_array_get_idx(out_get(result, "nodes"), i);

        n += strcmp(out_text(node, "mode"), "active") == 0 && list_has(names, out_text(node, "name"));
    }
    json_object_put(result);
    return n;
}

/* D9: a refused volume is not left behind. It was mounted nowhere, so its removal takes a moment. */
static int refuse_owned(struct cli *c, const char *name, struct json_object *volume)
{
    AUTO_JSON struct json_object *result = NULL;
    char hint[1024];
    int rc = query_get(c, "volume remove", client_args("volume", name, NULL), &result, "remove the volume");

    (void)snprintf(hint, sizeof hint,
                   "remove the volume from that cluster first. If that cluster no longer exists, repeat the "
                   "command with --force: clusterctl volume add %s --force --type %s --source %s%s",
                   name, out_text(volume, "type"), out_text(volume, "source"),
                   out_length(out_get(volume, "agents")) > 0 ? " --agent …" : "");
    return rc != 0 ? rc
                   : cli_refuse(c, RC_REFUSED, hint, "cannot add volume '%s': '%s' belongs to cluster '%s'",
                                name, out_text(volume, "source"), out_text(volume, "owner_cluster"));
}

/* Each node mounts the volume by itself; waits until all have, or one says why it cannot. A drained host may
 * lack the storage, for it may be off its cables: it does not need it yet. */
int volume_wait_until_online(struct cli *c, const char *name, struct json_object **volume)
{
    long max = c->timeout_ms >= 0 ? c->timeout_ms : ONLINE_MAX_MS;
    size_t missing, active;
    bool tried;

    for (long waited = 0;; waited += ONLINE_POLL_MS) {
        int rc = query_get(c, "volume show", client_args("volume", name, NULL), volume, "show the volume");

        if (rc != 0 || c->no_wait || strcmp(out_text(*volume, "state"), "online") == 0) {
            return rc;
        }
        if (!out_is_null(*volume, "owner_cluster")) {
            return refuse_owned(c, name, *volume);
        }
        missing = out_length(out_get(*volume, "missing_on"));
        active = out_is_null(*volume, "error") ? missing : count_active(c, out_get(*volume, "missing_on"));
        if (missing > 0 && active == 0) {
            return RC_OK;
        }
        tried = active == missing && out_length(out_get(*volume, "may_be_mounted_on")) == 0; /* D5 */
        if (!out_is_null(*volume, "error") && (tried || waited >= max)) {
            return cli_refuse(
                c, RC_FAILED,
                cli_format(
                    "the nodes keep trying to bring the volume online (clusterctl volume show %s); if its "
                    "source is wrong, remove the volume and add it again: clusterctl volume remove %s",
                    name, name)
                    .text,
                "volume '%s' was added, but is %s%s: %s", name,
                missing > 0 ? "not online on " : "not mounted on any node",
                missing > 0 ? out_join(out_get(*volume, "missing_on")) : "", out_text(*volume, "error"));
        }
        if (waited >= max) {
            return cli_refuse(
                c, RC_TIMED_OUT, cli_format("check the volume's state: clusterctl volume show %s", name).text,
                "volume '%s' was added, but is not yet %s%s", name, missing > 0 ? "online on " : "mounted",
                missing > 0 ? out_join(out_get(*volume, "missing_on")) : "");
        }
        json_object_put(*volume);
        client_pause(c, ONLINE_POLL_MS);
    }
}

/* QEMU's own client of GlusterFS takes 10 s to close a disk, and gives one up that it could not flush. */
static void say_cost(const char *path)
{
    if (strncmp(path, "gluster:", 8) == 0) {
        printf(
            "note: VMs on this volume pause for 10 s in each live migration, and must be stopped and started "
            "after a server outage. To avoid both, mount the GlusterFS volume and use --type directory\n");
    }
}

static void say_missing(struct json_object *volume)
{
    if (out_length(out_get(volume, "missing_on")) > 0 && !out_is_null(volume, "error")) {
        printf("note: the volume is not online yet on the drained node(s) %s: %s\n",
               out_join(out_get(volume, "missing_on")), out_text(volume, "error"));
    }
}

static int run_add(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("volume", c->arg[0], NULL), *agents = query_words(c, 1);
    AUTO_JSON struct json_object *volume = NULL, *result = NULL, *document = NULL;
    char what[128];
    int rc = volume_agents_check_parameters(c, agents);

    (void)snprintf(what, sizeof what, "add volume '%.64s'", c->arg[0]);
    if (rc != 0) {
        return rc;
    }
    query_fields(c, &volume_type, args);
    if (c->args > 1) {
        put_json(args, "agents", STEAL(agents));
    }
    if (cli_flag(c, "force")) {
        put_bool(args, "force", true);
    }
    rc = query_get(c, "volume add", json_object_get(args), &result, what);
    if (rc != 0) {
        return rc;
    }
    advice_print(c, "volume add", args);
    rc = volume_wait_until_online(c, c->arg[0], &volume);
    if (rc == 0) {
        document = json_object_new_object();
        put_json(document, "volume", json_object_get(volume));
        if (!output_document(c, document, NULL)) {
            struct json_object *nodes = out_get(volume, "nodes");

            printf("%s: added, %s%s, path %s\n", c->arg[0],
                   out_length(nodes) > 0 ? "online on " : "not online yet",
                   out_length(nodes) > 0 ? out_join(nodes) : "", out_text(volume, "path"));
            say_missing(volume);
            say_cost(out_text(volume, "path"));
        }
    }
    return rc;
}

/* Waits until the accepted storage is verified on all nodes. */
static int wait_accepted(struct cli *c, const char *name, struct json_object **volume)
{
    long max = c->timeout_ms >= 0 ? c->timeout_ms : ONLINE_MAX_MS;

    for (long waited = 0;; waited += ONLINE_POLL_MS) {
        int rc = query_get(c, "volume show", client_args("volume", name, NULL), volume, "show the volume");

        if (rc != 0 || c->no_wait || strcmp(out_text(*volume, "state"), "online") == 0) {
            return rc;
        }
        if (waited >= max || (out_length(out_get(*volume, "nodes")) > 0 && waited >= ACCEPT_OTHERS_MS)) {
            return out_length(out_get(*volume, "nodes")) > 0
                       ? RC_OK
                       : cli_refuse(c, RC_TIMED_OUT, "see the cause: clusterctl status",
                                    "volume '%s' is not online yet: %s", name, out_text(*volume, "error"));
        }
        json_object_put(*volume);
        client_pause(c, ONLINE_POLL_MS);
    }
}

/* S7: a saved state is restored only onto the very files that the VM was saved with. */
static void warn_of_saved_vms(struct cli *c, const char *name)
{
    AUTO_JSON struct json_object *volume = NULL;

    (void)client_call(c, "volume show", client_args("volume", name, NULL), &volume, NULL);
    if (out_length(out_get(volume, "saved_vms")) > 0) {
        cli_warn(
            c,
            "warning: these saved VMs cannot resume if their disks were copied or have changed: %s. To "
            "boot such a VM without its saved memory: clusterctl vm stop --force VM; then: clusterctl vm "
            "start VM",
            out_join(out_get(volume, "saved_vms")));
    }
}

static int run_accept(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL, *volume = NULL;
    const char *name = c->arg[0];
    char what[128];
    int rc;

    warn_of_saved_vms(c, name);
    rc = cli_confirm(c,
                     "VMs on volume '%s' will start from the storage that is mounted now. If that storage is "
                     "an older snapshot or backup, everything that the VMs wrote since then is lost.",
                     name);
    (void)snprintf(what, sizeof what, "accept the storage of volume '%.64s'", name);
    if (rc == 0) {
        rc = query_get(c, "volume accept", client_args("volume", name, "node", cli_value(c, "node"), NULL),
                       &result, what);
    }
    rc = rc != 0 ? rc : wait_accepted(c, name, &volume);
    if (rc == 0 && (c->json || c->xml)) {
        rc = run_show(c);
    } else if (rc == 0) {
        printf("%s: accepted, online on %s\n", name, out_join(out_get(volume, "nodes")));
        if (out_length(out_get(volume, "missing_on")) > 0) {
            printf("note: the volume is not online on %s; to see why: clusterctl status\n",
                   out_join(out_get(volume, "missing_on")));
        }
    }
    return rc;
}

/* Whether `volume accept` can follow, or a node has failed and the others have had their time. */
static bool nodes_have_tried_source(struct json_object *volume, long waited)
{
    return out_length(out_get(volume, "different_on")) >= out_length(out_get(volume, "missing_on")) ||
           (!out_is_null(volume, "error") && waited >= ACCEPT_OTHERS_MS);
}

static int wait_for_new_source(struct cli *c, const char *name)
{
    long max = c->timeout_ms >= 0 ? c->timeout_ms : ONLINE_MAX_MS;

    for (long waited = 0;; waited += ONLINE_POLL_MS) {
        AUTO_JSON struct json_object *volume = NULL;
        int rc = query_get(c, "volume show", client_args("volume", name, NULL), &volume, "show the volume");
        bool tried = nodes_have_tried_source(volume, waited);

        if (rc != 0 || c->no_wait || strcmp(out_text(volume, "state"), "online") == 0) {
            return rc;
        }
        if (tried && out_length(out_get(volume, "different_on")) > 0) {
            cli_warn(c,
                     "warning: volume '%s' is offline until you confirm that '%s' has its latest data: "
                     "clusterctl volume accept %s",
                     name, out_text(volume, "source"), name);
            return 0;
        }
        if (tried || waited >= max) {
            return cli_refuse(c, tried ? RC_FAILED : RC_TIMED_OUT,
                              "mount the storage at that path on every host, or correct the source",
                              "the source of volume '%s' was changed, but the volume is not online: %s", name,
                              tried ? out_text(volume, "error") : "the nodes are still mounting it");
        }
        client_pause(c, ONLINE_POLL_MS);
    }
}

static int run_set(struct cli *c)
{
    struct json_object *pairs = query_pairs(c, 1), *args, *result;
    bool sets_source = !out_is_null(pairs, "source");
    char what[128];
    int rc;

    if (pairs == NULL || value_check_setting(c, "limit", out_text(pairs, "limit")) != 0) {
        json_object_put(pairs);
        return RC_USAGE;
    }
    args = client_args("volume", c->arg[0], NULL);
    put_json(args, "set", pairs);
    (void)snprintf(what, sizeof what, "change volume '%.64s'", c->arg[0]);
    rc = query_get(c, "volume set", args, &result, what);
    json_object_put(result);
    if (rc == 0 && sets_source) {
        rc = wait_for_new_source(c, c->arg[0]);
    }
    if (rc != 0) {
        return rc;
    }
    if (c->json || c->xml) {
        return run_show(c);
    }
    for (unsigned i = 1; i < c->args; i++) {
        printf("%s: %s\n", c->arg[0], c->arg[i]);
    }
    return 0;
}

static int run_drain(struct cli *c)
{
    struct json_object *args = client_args("volume", c->arg[0], "to", cli_value(c, "to"), NULL);
    struct batch b;
    int rc;

    query_option(c, "limit", args);
    batch_init(&b, c, "drain volume");
    (void)batch_send(&b, "volume drain", c->arg[0], args);
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

static int run_remove(struct cli *c)
{
    int rc = cli_confirm(
        c, "This unmounts volume '%s' on all nodes and removes it from the cluster. Its files are kept.",
        c->arg[0]);
    struct batch b;

    if (rc != 0) {
        return rc;
    }
    batch_init(&b, c, "remove volume");
    rc = batch_send(&b, "volume remove", c->arg[0], client_args("volume", c->arg[0], NULL));
    if (rc == 0 && out_length(b.ops) == 0 && !c->json && !c->xml) {
        printf("%s: removed\n", c->arg[0]);
    }
    rc = batch_finish(&b, false,
                      client_args("removed", rc == 0 && out_length(b.ops) == 0 ? c->arg[0] : NULL, NULL));
    batch_fini(&b);
    return rc;
}

const struct cli_handler cmd_volume[] = {
    {"volume list", run_list},     {"volume show", run_show},
    {"volume add", run_add},       {"volume accept", run_accept},
    {"volume set", run_set},       {"volume drain", run_drain},
    {"volume remove", run_remove}, {NULL, NULL},
};
