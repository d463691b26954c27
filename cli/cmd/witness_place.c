/*
 * witness_place.c - has each node inspect the storage chosen for the witness, and checks that no cluster
 * node provides that storage (A12).
 *
 * A node that does not answer is skipped. If such a node sees a different disk, the journal detects that
 * later, because it writes a mark on its witness disk.
 */
#include "host/ask.h"
#include "config/model.h"
#include "output/output.h"
#include "request/query.h"
#include "witness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS 20000

struct place {
    const char *where; /* the volume or device from the command line */
    struct asked *asked;
    unsigned n;
};

static struct json_object *witness_report_of_node(const struct asked *node_reply)
{
    return out_get(node_reply->result, "witness");
}

static int refuse_storage_that_depends_on_node(struct cli *c, const struct place *inspected_storage,
                                               const char *node, const char *why)
{
    return cli_refuse(
        c, RC_REFUSED, "use a volume or a small LUN on storage that is not hosted by a cluster node",
        "the witness storage must be independent of the cluster nodes, but '%s' is not: on node %s, %s (A12)",
        inspected_storage->where, node, why);
}

/* ---- a device ---- */

static bool is_host_local_device(const char *kernel_name)
{
    static const char *const kinds[] = {"loop", "ram", "zram", "drbd", "md"};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strncmp(kernel_name, kinds[i], strlen(kinds[i])) == 0) {
            return true;
        }
    }
    return false;
}

static int check_witness_device(struct cli *c, const struct place *inspected_storage)
{
    const struct asked *first = NULL;

    for (unsigned i = 0; i < inspected_storage->n; i++) {
        struct json_object *f = witness_report_of_node(&inspected_storage->asked[i]);
        char why[300];

        if (f == NULL) {
            continue;
        }
        if (!out_is_null(f, "missing")) {
            return cli_refuse(c, RC_REFUSED,
                              "use a path that is the same on all nodes, such as /dev/disk/by-id/…",
                              "disk '%s' was not found on node '%s': %s", inspected_storage->where,
                              inspected_storage->asked[i].host, out_text(f, "missing"));
        }
        if (is_host_local_device(out_text(f, "kernel_name"))) {
            (void)snprintf(why, sizeof why, "it is the host-local device %s", out_text(f, "kernel_name"));
            return refuse_storage_that_depends_on_node(c, inspected_storage, inspected_storage->asked[i].host,
                                                       why);
        }
        if (out_bool(f, "own")) {
            return refuse_storage_that_depends_on_node(c, inspected_storage, inspected_storage->asked[i].host,
                                                       "it is a disk that the node helps to serve");
        }
        if (first != NULL &&
            (out_int(f, "size") != out_int(witness_report_of_node(first), "size") ||
             strcmp(out_text(f, "id"), out_text(witness_report_of_node(first), "id")) != 0)) {
            (void)snprintf(why, sizeof why, "it is a different disk (%s) than on node %s (%s)",
                           out_text(f, "id"), first->host, out_text(witness_report_of_node(first), "id"));
            return refuse_storage_that_depends_on_node(c, inspected_storage, inspected_storage->asked[i].host,
                                                       why);
        }
        first = first != NULL ? first : &inspected_storage->asked[i];
    }
    return 0;
}

/* ---- a volume ---- */

static int check_witness_volume(struct cli *c, const struct place *inspected_storage)
{
    bool network = false;

    for (unsigned i = 0; i < inspected_storage->n; i++) {
        network = network || out_bool(witness_report_of_node(&inspected_storage->asked[i]), "network");
    }
    for (unsigned i = 0; i < inspected_storage->n; i++) {
        struct json_object *f = witness_report_of_node(&inspected_storage->asked[i]);

        if (f == NULL) {
            continue;
        }
        if (out_bool(f, "own")) {
            return refuse_storage_that_depends_on_node(c, inspected_storage, inspected_storage->asked[i].host,
                                                       "it is a file system that the node serves");
        }
        if (network && !out_bool(f, "network")) {
            return refuse_storage_that_depends_on_node(
                c, inspected_storage, inspected_storage->asked[i].host,
                "it is that node's own disk, which the other nodes access over the network");
        }
        if (i == 0 && strcmp(out_text(f, "type"), "fuse.glusterfs") == 0) {
            cli_warn(c,
                     "warning: volume '%s' is on GlusterFS; the witness helps only if no brick of the volume "
                     "is on a cluster node",
                     inspected_storage->where);
        }
    }
    return 0;
}

/* ---- querying all nodes ---- */

static struct json_object *build_witness_storage_query(const char *volume_or_device)
{
    struct json_object *request = json_object_new_object(), *topics = json_object_new_array();
    char path[600];

    (void)snprintf(path, sizeof path, "%s%s", volume_or_device[0] == '/' ? "" : VOLUME_DIR "/",
                   volume_or_device);
    append_text(topics, "witness");
    put_json(request, "topics", topics);
    put_text(request, "path", path);
    return request;
}

int witness_check_location(struct cli *c, const char *volume_or_device)
{
    struct json_object *list = NULL, *nodes, *request = build_witness_storage_query(volume_or_device);
    struct place p = {.where = volume_or_device};
    int rc = query_get(c, "node list", NULL, &list, "list the nodes");

    nodes = out_get(list, "nodes");
    p.asked = calloc(out_length(nodes) + 1, sizeof *p.asked);
    for (size_t i = 0; i < out_length(nodes) && p.asked != NULL; i++) {
        struct json_object *n = json_object_array_get_idx(nodes, i);
        const char *name = get_text(n, "name");

        if (strcmp(out_text(n, "state"), "online") == 0) {
            p.asked[p.n++] = (struct asked){.host = name, .way = ask_way_to_node(name), .request = request};
        }
    }
    if (rc == 0 && p.n > 0) {
        ask_hosts_in_parallel("inspect", p.asked, p.n, ASK_MS);
        rc = volume_or_device[0] == '/' ? check_witness_device(c, &p) : check_witness_volume(c, &p);
    }
    for (unsigned i = 0; i < p.n; i++) {
        json_object_put(p.asked[i].result);
    }
    free(p.asked);
    json_object_put(list);
    json_object_put(request);
    return rc;
}
