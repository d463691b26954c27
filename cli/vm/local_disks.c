#include "local_disks.h"

#include <inttypes.h>
#include <libxml/tree.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "host/ask.h"
#include "request/client.h"
#include "config/model.h"
#include "domain/admit.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/query.h"

#define X(text) ((const xmlChar *)(text))

struct plan {
    struct json_object *volumes; /* the reply to `volume list`; owned */
    struct admission in;         /* input for domain_admit(); the plan owns `in.volume` */
    struct domain before;        /* the domain as libvirt has it now */
    struct domain after;         /* the domain with the disks' new paths */
    struct json_object *paths;   /* old and new path of each disk that moves; owned */
};

static bool from_option_is_node_name(const struct cli *c)
{
    return cli_flag(c, "from") && !libvirt_is_uri(cli_value(c, "from"));
}

bool local_disks_move_is_requested(const struct cli *c)
{
    return from_option_is_node_name(c) && cli_flag(c, "storage");
}

static void plan_fini(struct plan *p)
{
    json_object_put(p->volumes);
    json_object_put(p->paths);
    free((void *)(uintptr_t)p->in.volume);
    domain_fini(&p->before);
    domain_fini(&p->after);
}

static int check_target_volume(struct cli *c)
{
    const char *name = cli_value(c, "storage"), *node = cli_value(c, "from");
    AUTO_JSON struct json_object *v = NULL;
    int rc = query_get(c, "volume show", client_args("volume", name, NULL), &v, "find the target volume");
    const char *type = out_text(v, "type");

    if (rc != 0) {
        return rc;
    }
    if ((strcmp(type, "directory") != 0 && strcmp(type, "exclusive") != 0) || !out_is_null(v, "drains_to")) {
        return cli_refuse(c, RC_REFUSED, "choose a directory volume: clusterctl volume list",
                          "volume '%s' does not accept new image files", name);
    }
    if (!list_has(out_get(v, "nodes"), node)) {
        return cli_refuse(c, RC_REFUSED, cli_format("see why: clusterctl volume show %s", name).text,
                          "volume '%s' is not online on node '%s'", name, node);
    }
    return 0;
}

static int fetch_cluster_volumes(struct cli *c, struct plan *p)
{
    int rc = query_get(c, "volume list", NULL, &p->volumes, "list the volumes");
    struct json_object *all = out_get(p->volumes, "volumes");
    struct domain_volume *volume = calloc(out_length(all) + 1, sizeof *volume);

    if (volume == NULL) {
        abort();
    }
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *v = json_object_array_get_idx(all, i);
        const char *type = out_text(v, "type");

        volume[i] = (struct domain_volume){out_text(v, "name"), out_text(v, "source"),
                                           strcmp(type, "device") == 0 || strcmp(type, "network") == 0};
    }
    p->in = (struct admission){.name = cli_value(c, "name"),
                               .volume_dir = VOLUME_DIR,
                               .volume = volume,
                               .volumes = (unsigned)out_length(all),
                               .host_cache = cli_flag(c, "host-cache"),
                               .draft = true};
    return rc;
}

static bool disk_is_host_local(const struct plan *p, const struct domain_disk *k)
{
    return k->below == 0 && k->writable && !k->shareable && (k->file[0] == '/' || k->dev[0] == '/') &&
           strncmp(k->source, VOLUME_DIR "/", strlen(VOLUME_DIR "/")) != 0 &&
           adapt_find_volume_of_block_device(k->source, p->in.volume, p->in.volumes) == NULL;
}

static const char *planned_vm_name(const struct plan *p)
{
    return p->in.name != NULL ? p->in.name : p->before.name;
}

/* Chooses a disk's new path. The timestamp in the name avoids the leftovers of an interrupted attempt. */
static void choose_new_disk_path(const struct cli *c, struct plan *p, const struct domain_disk *k)
{
    struct cli_text to =
        cli_format(VOLUME_DIR "/%s/%s/%s-%08" PRIx32 ".%s", cli_value(c, "storage"), planned_vm_name(p),
                   k->target, (uint32_t)time(NULL), strcmp(k->format, "qcow2") == 0 ? "qcow2" : "raw");

    append_text(p->paths, domain_disk(&p->before, k->target)->source);
    append_text(p->paths, to.text);
    (void)xmlSetProp(k->node, X("type"), X("file"));
    (void)xmlUnsetProp(k->source_node, X("dev"));
    (void)xmlSetProp(k->source_node, X("file"), X(to.text));
    for (xmlNode *n = k->node->children; n != NULL; n = n->next) {
        if (xmlStrEqual(n->name, X("backingStore"))) {
            xmlUnlinkNode(n);
            xmlFreeNode(n);
            break;
        }
    }
}

static void rewrite_disk_paths_to_volumes(struct plan *p)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;

    adapt_map_disk_paths_to_volumes(&p->after, VOLUME_DIR, p->in.volume, p->in.volumes, &said);
    if (domain_renew(&p->after) != 0) {
        abort();
    }
}

static int plan_local_disk_moves(struct cli *c, struct plan *p, const char *xml, size_t len)
{
    struct err err = ERR_INIT;

    if (domain_parse(xml, len, "the domain XML", &p->before, &err) != 0 ||
        domain_parse(xml, len, "the domain XML", &p->after, &err) != 0) {
        return cli_fail(c, &err, "cannot add VM '%s'", c->arg[0]);
    }
    rewrite_disk_paths_to_volumes(p);
    for (size_t i = 0; i < p->after.n_disks; i++) {
        if (disk_is_host_local(p, &p->after.disks[i])) {
            choose_new_disk_path(c, p, &p->after.disks[i]);
        }
    }
    if (domain_renew(&p->after) != 0) {
        abort();
    }
    return 0;
}

/* The member "vm" of the result names the cluster's VM with this UUID, if there is one. */
static int find_vm_by_uuid(struct cli *c, const char *uuid, struct json_object **result)
{
    struct json_object *args = client_args("uuid", uuid, NULL);

    put_bool(args, "own", true);
    return query_get(c, "vm images", args, result, "compare the VM with the cluster's VMs");
}

/* Refuses a VM whose UUID or name is already in the cluster. Compares all UUIDs, because a leftover
 * libvirt definition of a cluster VM may have another name. */
static int check_vm_not_in_cluster(struct cli *c, const struct plan *p)
{
    AUTO_JSON struct json_object *list = NULL, *same_uuid = NULL;
    int rc = query_get(c, "vm list", NULL, &list, "list the VMs");
    struct json_object *vms = out_get(list, "vms");

    rc = rc != 0 ? rc : find_vm_by_uuid(c, p->before.uuid, &same_uuid);
    for (size_t i = 0; i < out_length(vms) && rc == 0; i++) {
        const char *name = get_text(json_object_array_get_idx(vms, i), "name");

        if (!out_is_null(same_uuid, "vm") && strcmp(name, get_text(same_uuid, "vm")) == 0) {
            rc = cli_refuse(c, RC_REFUSED,
                            cli_format("to move its disks: clusterctl vm migrate %s --storage %s", name,
                                       cli_value(c, "storage"))
                                .text,
                            "cannot add VM '%s': it is already in the cluster as VM '%s'", c->arg[0], name);
        } else if (strcmp(name, planned_vm_name(p)) == 0) {
            rc = cli_refuse(c, RC_REFUSED, "choose a different name with --name",
                            "cannot add VM '%s': the cluster has another VM named '%s'", c->arg[0], name);
        }
    }
    return rc;
}

/* Checks for the usual reasons to refuse the VM before starting the copy, which may take hours. */
static int check_cluster_would_accept_vm(struct cli *c, const struct plan *p)
{
    struct domain_vm *d = calloc(1, sizeof *d);
    struct errs all = {.n = 0};

    if (d == NULL) {
        abort();
    }
    if (domain_admit(d, p->after.xml, strlen(p->after.xml), &p->in, &all) == 0) {
        (void)domain_check_devices(&d->domain, &all);
        (void)domain_check_volumes(d, &p->in, &all);
    }
    domain_vm_fini(d);
    free(d);
    return all.n > 0 ? cli_fail_errs(c, &all, "cannot add VM '%s'", c->arg[0]) : 0;
}

static int check_is_on_source_node(struct cli *c)
{
    const char *node = cli_value(c, "from");

    if (!ask_is_local_host(node)) {
        return cli_refuse(c, RC_USAGE, cli_format("run the same command on %s", node).text,
                          "cannot move the disks of VM '%s' from here, because they are local to node '%s'",
                          c->arg[0], node);
    }
    return 0;
}

static int copy_disks(struct cli *c, const struct plan *p, const char *xml)
{
    AUTO_JSON struct json_object *options = json_object_new_object();
    int rc;

    query_option(c, "limit", options);
    for (size_t i = 0; i < out_length(p->paths); i += 2) {
        cli_note(c, "%s: copying '%s' to '%s'", c->arg[0], out_clean(text_at(p->paths, i)),
                 out_clean(text_at(p->paths, i + 1)));
    }
    rc = libvirt_move_disks_of_unmanaged_vm(c, xml, p->paths, out_int(options, "limit"));
    for (size_t i = 0; i < out_length(p->paths) && rc == 0; i += 2) {
        cli_note(c, "%s: the VM now uses the copy of '%s'; the original is outdated, and you can delete it",
                 c->arg[0], out_clean(text_at(p->paths, i)));
    }
    return rc;
}

int local_disks_move_to_volume(struct cli *c, char **xml, size_t *len)
{
    CLEANUP(plan_fini) struct plan p = {.paths = json_object_new_array()};
    int rc = check_target_volume(c);

    rc = rc != 0 ? rc : fetch_cluster_volumes(c, &p);
    rc = rc != 0 ? rc : plan_local_disk_moves(c, &p, *xml, *len);
    rc = rc != 0 ? rc : check_vm_not_in_cluster(c, &p);
    rc = rc != 0 ? rc : check_cluster_would_accept_vm(c, &p);
    if (rc != 0 || out_length(p.paths) == 0) {
        return rc;
    }
    rc = check_is_on_source_node(c);
    rc = rc != 0 ? rc : copy_disks(c, &p, *xml);
    if (rc != 0) {
        return rc;
    }
    free(*xml);
    *xml = NULL;
    return libvirt_dump_domain_xml(c, cli_value(c, "from"), p.before.uuid, ADMIT_XML_MAX, xml, len);
}

static bool has_local_disks(struct plan *p, const char *xml, size_t len)
{
    bool found = false;

    if (domain_parse(xml, len, "the domain XML", &p->after, NULL) == 0) {
        rewrite_disk_paths_to_volumes(p);
    }
    for (size_t i = 0; i < p->after.n_disks; i++) {
        found = found || disk_is_host_local(p, &p->after.disks[i]);
    }
    return found;
}

void local_disks_print_move_hint(struct cli *c, const char *xml, size_t len)
{
    struct plan p = {.paths = NULL};
    const char *node = cli_value(c, "from");

    if (from_option_is_node_name(c) && !cli_flag(c, "storage") && !c->json && !c->xml &&
        fetch_cluster_volumes(c, &p) == 0 && has_local_disks(&p, xml, len)) {
        cli_note(
            c,
            "hint: to move the VM's local disks too, run on %s: clusterctl vm add --from %s %s --storage %s",
            node, node, c->arg[0], p.in.volumes == 1 ? p.in.volume[0].name : "VOLUME");
    }
    plan_fini(&p);
}
