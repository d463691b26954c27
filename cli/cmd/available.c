#include "available.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "request/client.h"
#include "common/buf.h"
#include "common/name.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"

#define INSPECT_MS 30000
#define PLAIN      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-"

static struct json_object *storage_reported_by_node(const struct asked *node)
{
    return out_get(out_get(node->result, "available"), "storage");
}

/* Suggests a volume name: the source's last path component if that name is free, else volN. `suggested_names`
 * maps each source seen so far to its suggested name. */
static const char *suggest_volume_name(const char *source, struct json_object *suggested_names,
                                       struct json_object *existing_volumes)
{
    const char *slash = strrchr(source, '/');
    struct cli_text name =
        cli_format("%s", strcmp(source, "/dev/mapper") == 0 || strcmp(source, "/dev/disk/by-id") == 0 ? "luns"
                         : slash != NULL ? slash + 1
                                         : "");

    for (unsigned n = 1; out_is_null(suggested_names, source); n++) {
        bool taken = !name_valid(name.text) || out_find(existing_volumes, "name", name.text) != NULL;

        JSON_EACH(suggested_names, it)
        {
            taken = taken || strcmp(json_object_get_string(json_object_iter_peek_value(&it)), name.text) == 0;
        }
        if (!taken) {
            put_text(suggested_names, source, name.text);
        }
        name = cli_format("vol%u", n);
    }
    return get_text(suggested_names, source);
}

static void put_volume_add_command(struct json_object *storage, struct json_object *suggested_names,
                                   struct json_object *existing_volumes)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct cli_text source = cli_format("%s", out_text(storage, "path")), words;
    char *slash = strrchr(source.text, '/');

    if (strcmp(out_text(storage, "kind"), "block-device") == 0 && slash != NULL) {
        *slash = '\0'; /* the volume is the directory that contains the block device */
    }
    words = cli_format("clusterctl volume add %s %s--source ",
                       suggest_volume_name(source.text, suggested_names, existing_volumes),
                       strcmp(out_text(storage, "kind"), "mount") == 0 ? "" : "--type device ");
    buf_raw(&b, words.text, strlen(words.text));
    for (const char *at = source.text; *at != '\0'; at++) {
        buf_raw(&b, "\\", strchr(PLAIN, *at) == NULL && (unsigned char)*at < 0x80);
        buf_raw(&b, at, 1);
    }
    buf_u8(&b, 0);
    put_text(storage, "command", b.failed ? NULL : (const char *)b.data);
}

static struct json_object *describe_storage(struct json_object *storage, const struct asked *nodes,
                                            unsigned n)
{
    struct json_object *o = json_object_new_object(), *seen = json_object_new_array(),
                       *missing = json_object_new_array();
    const struct cli_text id = cli_format("%s", out_text(storage, "id"));

    for (unsigned i = 0; i < n; i++) {
        if (storage_reported_by_node(&nodes[i]) != NULL) {
            append_text(out_find(storage_reported_by_node(&nodes[i]), "id", id.text) != NULL ? seen : missing,
                        nodes[i].host);
        }
    }
    put_text(o, "kind", out_text(storage, "kind"));
    put_text(o, "path", out_text(storage, "path"));
    put_text(o, "from", get_text(storage, "from"));
    put_int(o, "size_bytes", out_int(storage, "size"));
    put_json(o, "seen_on", seen);
    put_json(o, "missing_on", missing);
    return o;
}

struct json_object *available_merge_node_storage(const struct asked *nodes, unsigned n,
                                                 struct json_object *existing_volumes)
{
    AUTO_JSON struct json_object *names = json_object_new_object();
    struct json_object *all = json_object_new_array();

    for (unsigned i = 0; i < n; i++) {
        for (size_t k = 0; k < out_length(storage_reported_by_node(&nodes[i])); k++) {
            struct json_object *o =
                describe_storage(json_object_array_get_idx(storage_reported_by_node(&nodes[i]), k), nodes, n);
            /* A disk that only one of several nodes sees is a local disk. */
            bool local =
                strcmp(out_text(o, "kind"), "mount") != 0 && n > 1 && out_length(out_get(o, "seen_on")) < 2;

            if (local || out_find(all, "path", get_text(o, "path")) != NULL) {
                json_object_put(o);
            } else {
                put_volume_add_command(o, names, existing_volumes);
                append_json(all, o);
            }
        }
    }
    return all;
}

/* ---- unused storage that already belongs to the cluster ---- */

static struct json_object *luns_reported_by_node(const struct asked *node)
{
    return out_get(out_get(node->result, "available"), "luns");
}

static void add_unused(struct json_object *all, const char *kind, const char *path, const char *volume,
                       int64_t size)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "kind", kind);
    put_text(o, "path", path);
    put_text(o, "volume", volume);
    put_int(o, "size_bytes", size);
    append_json(all, o);
}

/* Adds the LUN unless a node that has replied uses it or does not see it. */
static void add_lun_if_unused_on_all_nodes(struct json_object *all, struct json_object *lun,
                                           const struct asked *nodes, unsigned n, struct json_object *volumes)
{
    const char *path = get_text(lun, "path"), *slash = path != NULL ? strrchr(path, '/') : NULL;
    struct json_object *volume =
        slash != NULL ? out_find(volumes, "source", cli_format("%.*s", (int)(slash - path), path).text)
                      : NULL;

    for (unsigned i = 0; i < n; i++) {
        if (luns_reported_by_node(&nodes[i]) != NULL &&
            out_find(luns_reported_by_node(&nodes[i]), "id", get_text(lun, "id")) == NULL) {
            return;
        }
    }
    if (volume != NULL && out_find(all, "path", path) == NULL) {
        add_unused(all, "block-device", path, get_text(volume, "name"), out_int(lun, "size"));
    }
}

struct json_object *available_find_unused_in_cluster(const struct asked *nodes, unsigned n,
                                                     struct json_object *use)
{
    struct json_object *all = json_object_new_array(), *volumes = out_get(use, "volumes");
    struct json_object *names = out_get(use, "unused_volumes");

    for (size_t i = 0; i < out_length(names); i++) {
        struct json_object *volume = out_find(volumes, "name", text_at(names, i));

        add_unused(all, "volume", get_text(volume, "source"), text_at(names, i),
                   out_int(volume, "size_bytes"));
    }
    for (unsigned i = 0; i < n; i++) {
        struct json_object *luns = luns_reported_by_node(&nodes[i]);

        for (size_t k = 0; k < out_length(luns); k++) {
            add_lun_if_unused_on_all_nodes(all, json_object_array_get_idx(luns, k), nodes, n, volumes);
        }
    }
    return all;
}

static void print_unused_in_cluster(struct json_object *all)
{
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *o = json_object_array_get_idx(all, i);
        const struct cli_text path = cli_format("%s", out_text(o, "path")),
                              volume = cli_format("%s", out_text(o, "volume"));

        if (strcmp(out_text(o, "kind"), "volume") == 0) {
            printf("\n%s: volume '%s', which no VM uses\n", path.text, volume.text);
            printf("  to release it: clusterctl volume remove %s\n", volume.text);
        } else {
            printf("\n%s: block device of volume '%s', %s, which no VM uses\n", path.text, volume.text,
                   size_text((uint64_t)out_int(o, "size_bytes")).text);
            printf("  if its data is no longer needed, zero its first and last 4 MiB; then to move a disk "
                   "there:\n"
                   "  clusterctl vm migrate VM --disk DISK=%s:%s\n",
                   volume.text, strrchr(path.text, '/') + 1);
        }
    }
}

/* ---- the command ---- */

static void print_available_storage(struct json_object *all)
{
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *o = json_object_array_get_idx(all, i);
        const char *kind = out_text(o, "kind");

        printf("%s%s: %s%s, %s, visible on %s\n", i > 0 ? "\n" : "", out_text(o, "path"),
               strcmp(kind, "mount") == 0          ? "mount of "
               : strcmp(kind, "volume-group") == 0 ? "LVM volume group"
                                                   : "block device",
               out_is_null(o, "from") ? "" : out_text(o, "from"),
               out_int(o, "size_bytes") > 0 ? size_text((uint64_t)out_int(o, "size_bytes")).text
                                            : "size unknown",
               out_join(out_get(o, "seen_on")));
        if (out_length(out_get(o, "missing_on")) > 0) {
            printf("  first make it available at the same path on %s\n", out_join(out_get(o, "missing_on")));
        }
        printf("  %s\n", out_text(o, "command"));
    }
    if (out_length(all) == 0) {
        printf("no new shared storage was found; mount a share, or connect a LUN, on all nodes\n");
    }
}

static struct json_object *build_storage_query(struct cli *c, struct json_object *volumes,
                                               struct json_object *used_disks)
{
    struct json_object *request = json_tokener_parse("{\"topics\": [\"available\"], \"used\": []}"),
                       *used = out_get(request, "used");
    AUTO_JSON struct json_object *quorum = NULL;

    for (size_t i = 0; i < out_length(volumes); i++) {
        append_text(used, out_text(json_object_array_get_idx(volumes, i), "source"));
    }
    for (size_t i = 0; i < out_length(used_disks); i++) {
        append_text(used, text_at(used_disks, i));
    }
    put_bool(request, "luns", used_disks != NULL);
    (void)client_call(c, "quorum", NULL, &quorum, NULL);
    append_text(used, out_text(out_get(quorum, "witness"), "device"));
    return request;
}

/* Warns about each node that did not list its storage. Fails only if no node replied. */
static int report_missing_replies(struct cli *c, const struct asked *nodes, unsigned n)
{
    unsigned silent = 0;

    for (unsigned i = 0; i < n; i++) {
        silent += nodes[i].result == NULL;
    }
    if (n > 0 && silent == n) {
        return cli_fail(c, &nodes[0].err, "cannot list the available storage");
    }
    for (unsigned i = 0; i < n; i++) {
        struct json_object *facts = out_get(nodes[i].result, "available");

        if (storage_reported_by_node(&nodes[i]) == NULL) {
            cli_warn(c, "warning: the storage of node '%s' is not listed: %s", nodes[i].host,
                     nodes[i].result == NULL ? out_clean(nodes[i].err.msg) : out_text(facts, "error"));
        }
    }
    return 0;
}

int available_list_unused_storage(struct cli *c)
{
    AUTO_JSON struct json_object *status = NULL, *use = NULL, *request = NULL,
                                 *document = json_object_new_object();
    int rc = query_get(c, "status", NULL, &status, "list the nodes and volumes");
    struct json_object *names = out_get(status, "nodes"), *volumes = out_get(status, "volumes");
    unsigned n = (unsigned)out_length(names);
    struct asked *nodes;

    if (rc != 0) {
        return rc;
    }
    (void)client_call(c, "volume list", json_tokener_parse("{\"available\": true}"), &use, NULL);
    request = build_storage_query(c, volumes, out_get(use, "used_disks"));
    nodes = calloc((size_t)n + 1, sizeof *nodes);
    if (nodes == NULL) {
        abort();
    }
    for (unsigned i = 0; i < n; i++) {
        nodes[i] = (struct asked){.host = get_text(json_object_array_get_idx(names, i), "name"),
                                  .way = ASK_CLUSTER,
                                  .request = request};
    }
    ask_hosts_in_parallel("inspect", nodes, n, INSPECT_MS);
    rc = report_missing_replies(c, nodes, n);
    put_json(document, "available", available_merge_node_storage(nodes, n, volumes));
    put_json(document, "unused", available_find_unused_in_cluster(nodes, n, use));
    if (rc == 0 && !output_document(c, document, NULL)) {
        print_available_storage(out_get(document, "available"));
        print_unused_in_cluster(out_get(document, "unused"));
    }
    for (unsigned i = 0; i < n; i++) {
        json_object_put(nodes[i].result);
    }
    free(nodes);
    return rc;
}
