/*
 * mirror_undo.c - makes QEMU use the disk files that libvirt names, after a block copy was interrupted (D2).
 *
 * libvirtd records a pivot only after it has sent the command to QEMU. If it dies in between, the next
 * libvirtd takes the finished copy for an aborted one. It then names the old file, while the guest writes
 * to the new one, and the next start or migration would use an outdated disk. libvirt cannot be corrected,
 * so QEMU is switched back.
 */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/json.h"
#include "common/rc.h"
#include "domain/xml_read.h"
#include "base/ocf.h"
#include "base/qmp.h"
#include "base/virt.h"
#include "vm/definition.h"
#include "vm/ownership.h"
#include "vm/vm.h"
#include "move/block_node.h"
#include "move/mirror.h"

#define POLL_MS   10
#define SWITCH_MS 15000
#define NODE_SIZE 64

#define X(text) ((const xmlChar *)(text))

/* ---- QEMU's block nodes ---- */

/* Returns the uppermost block node of the image with that index, or NULL. */
static struct json_object *find_image_node(struct json_object *nodes, unsigned long index)
{
    struct json_object *found = NULL;

    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);

        if (block_node_index(node) == index &&
            (found == NULL || strstr(qmp_get_member_text(node, "node-name"), "-format") != NULL)) {
            found = node;
        }
    }
    return found;
}

/* Returns true if `path`, a QEMU device's ID or its path in QEMU's object tree, names the device `alias`. */
static bool is_device(const char *path, const char *alias)
{
    char component[NODE_SIZE + 2];

    (void)snprintf(component, sizeof component, "/%s/", alias);
    return strcmp(path, alias) == 0 || strstr(path, component) != NULL;
}

/* Returns the index of the image that QEMU has attached to the disk, or 0. `devices` is the result of
 * query-blockstats. */
static unsigned long index_used_by_qemu(struct json_object *devices, const struct domain_disk *disk)
{
    AUTO_XML_TEXT xmlChar *alias = xmlGetNoNsProp(xml_child(disk->node, "alias", false), X("name"));

    for (size_t i = 0; alias != NULL && i < json_object_array_length(devices); i++) {
        struct json_object *node = json_object_array_get_idx(devices, i);

        if (!is_device(qmp_get_member_text(node, "qdev"), (const char *)alias)) {
            continue;
        }
        while (node != NULL && block_node_index(node) == 0) { /* skips filters, such as copy-on-read */
            node = qmp_get_member(node, "parent");
        }
        return node != NULL ? block_node_index(node) : 0;
    }
    return 0;
}

/* Closes the image with that index, unless QEMU uses it. */
static void close_image(const struct qmp *q, unsigned long index)
{
    static const char *const layers[] = {"format", "slice-sto", "storage"};
    char name[BLOCK_NODE_NAME_SIZE];

    for (size_t i = 0; i < sizeof layers / sizeof *layers; i++) {
        block_node_name(name, index, layers[i]);
        block_node_delete_if_unused(q, name);
    }
}

/* ---- switching back ---- */

/* Sets *exists to whether QEMU has the job, and completes the job if it is ready. */
static int complete_job_if_ready(const struct qmp *q, const char *id, bool *exists, struct err *e)
{
    AUTO_JSON struct json_object *jobs = NULL;
    int rc = qmp_call(q, "query-jobs", NULL, &jobs, e);

    *exists = false;
    for (size_t i = 0; rc == RC_OK && i < json_object_array_length(jobs); i++) {
        struct json_object *job = json_object_array_get_idx(jobs, i);

        if (strcmp(qmp_get_member_text(job, "id"), id) != 0) {
            continue;
        }
        *exists = true;
        if (strcmp(qmp_get_member_text(job, "status"), "ready") == 0) {
            (void)qmp_call(q, "job-complete", qmp_build_object("id:s", id), NULL, NULL);
        }
    }
    return rc;
}

/* Runs a mirror job from one block node to the other. A job that outlasts SWITCH_MS continues, and the next
 * call completes it. */
static int switch_disk(const struct mirrors *m, const struct qmp *q, const struct mirror *v,
                       struct json_object *from, struct json_object *to, struct err *e)
{
    /* The files are equal while the VM stays paused for the switch, but somebody may have resumed it. */
    const char *sync = virt_state(m->dom) == VIRT_PAUSED ? "none" : "top";
    long until = monotonic_ms() + SWITCH_MS;
    char id[NODE_SIZE + 16];
    bool exists;
    int rc;

    (void)snprintf(id, sizeof id, "clusterd-undo-%s", v->disk);
    /* libvirt has given the file back to root. */
    ownership_repair_file(v->to, ownership_get_user(m->pace.qemu));
    rc = complete_job_if_ready(q, id, &exists, e);
    if (rc == RC_OK && !exists) {
        rc = qmp_call(q, "blockdev-mirror",
                      qmp_build_object("job-id:s device:s target:s sync:s", id,
                                       qmp_get_member_text(from, "node-name"),
                                       qmp_get_member_text(to, "node-name"), sync),
                      NULL, e);
    }
    for (exists = true; rc == RC_OK && exists && monotonic_ms() < until; ocf_sleep_ms(POLL_MS)) {
        rc = complete_job_if_ready(q, id, &exists, e);
    }
    return rc;
}

static int query_index_used_by_qemu(const struct qmp *q, const struct domain_disk *disk, unsigned long *index,
                                    struct err *e)
{
    AUTO_JSON struct json_object *devices = NULL;
    int rc = qmp_call(q, "query-blockstats", NULL, &devices, e);

    *index = rc == RC_OK ? index_used_by_qemu(devices, disk) : 0;
    return rc;
}

static int undo_unrecorded_pivot(const struct mirrors *m, const struct qmp *q, const struct mirror *v,
                                 const struct domain_disk *disk, struct json_object *nodes, struct err *e)
{
    unsigned long named = block_node_index_of_disk(disk), used, used_now;
    int rc = query_index_used_by_qemu(q, disk, &used, e);
    struct json_object *from = find_image_node(nodes, used), *to = find_image_node(nodes, named);

    /* A copy has a higher index than its source. So has an overlay, which exact_remove_overlays() handles. */
    if (rc != RC_OK || named == 0 || used <= named ||
        strstr(qmp_get_member_text(from, "file"), SWITCH_SUFFIX) != NULL) {
        return rc;
    }
    ocf_say("note: libvirt missed that disk %s has switched to its new file; switching it back", v->disk);
    rc = switch_disk(m, q, v, from, to, e);
    rc = rc == RC_OK ? query_index_used_by_qemu(q, disk, &used_now, e) : rc;
    if (rc == RC_OK && used_now != named) {
        return err_set(e, RC_BUSY, "QEMU still uses '%s' for disk %s, but libvirt names '%s'", v->to, v->disk,
                       disk->source);
    }
    if (rc == RC_OK) {
        close_image(q, used);
    }
    return rc;
}

/* Closes the new file if libvirtd died after it had made QEMU open it, but before the copy started. */
static void close_unused_target(const struct qmp *q, const struct mirror *v, struct json_object *nodes)
{
    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);

        if (block_node_index(node) != 0 && strcmp(qmp_get_member_text(node, "file"), v->to) == 0) {
            close_image(q, block_node_index(node));
        }
    }
}

int mirrors_undo_unrecorded_steps(const struct mirrors *m, struct err *e)
{
    CLEANUP(domain_fini) struct domain now = {.n_disks = 0};
    AUTO_JSON struct json_object *nodes = NULL;
    int rc = vm_load_live(m->dom, &now, e);
    struct qmp q;

    qmp_init_for_domain(&q, m->dom);
    rc = rc == RC_OK ? qmp_call(&q, "query-named-block-nodes", qmp_build_object("flat:b", true), &nodes, e)
                     : rc;
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        const struct mirror *v = &m->v[i];
        const struct domain_disk *disk = domain_disk(&now, v->disk);

        if (v->switched || disk == NULL) {
            continue;
        }
        rc = undo_unrecorded_pivot(m, &q, v, disk, nodes, e);
        if (rc == RC_OK) {
            close_unused_target(&q, v, nodes);
        }
    }
    return rc;
}
