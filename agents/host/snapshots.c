/* snapshots.c - the actions `snapshots` and `size`. Snapshots are listed from the metadata on the VM's volume
 * and in Ceph. */
#include "host/host.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "disk/rbd_image.h"
#include "domain/snapshot.h"
#include "domain/xml_read.h"
#include "move/disk_size.h"
#include "vm/rbd_snapshots.h"
#include "vm/snapshot_file.h"

#define INPUT_MAX (1u << 20)

static void put_printable(struct json_object *o, const char *key, char *text)
{
    xml_printable(text);
    put_json(o, key, text[0] != '\0' ? json_object_new_string(text) : NULL);
}

static int append_snapshot(struct json_object *list, const struct snapshot_list_item *item, struct err *err)
{
    CLEANUP(snapshot_fini) struct snapshot s = {.tree = NULL};
    int rc = snapshot_parse(item->xml, &s, err);
    struct json_object *o;

    if (rc != RC_OK) {
        return rc;
    }
    o = json_object_new_object();
    put_printable(o, "name", s.name);
    put_int(o, "time_ms", s.time_ms);
    put_text(o, "kind", s.is_external ? "external" : "internal");
    put_bool(o, "memory", s.has_memory);
    put_bool(o, "current", item->current);
    if (item->in_ceph) {
        put_bool(o, "ceph", true);
    }
    put_printable(o, "parent", s.parent);
    put_printable(o, "description", s.description);
    append_json(list, o);
    return RC_OK;
}

/* A host can run VMs on Ceph without being able to run `rbd`. The list is then incomplete. */
static int add_snapshots_in_ceph(const struct domain *d, struct snapshot_list *all,
                                 struct json_object *result, struct err *err)
{
    char warning[2 * sizeof err->msg + 64];
    int rc = rbd_snapshots_read_metadata(d, all, err);

    if (!rbd_host_lacks_access(rc)) {
        return rc;
    }
    (void)snprintf(warning, sizeof warning, "cannot list the snapshots in Ceph: %s; %s", err->msg, err->hint);
    put_printable(result, "warning", warning);
    *err = (struct err)ERR_INIT;
    return RC_OK;
}

int list_vm_snapshots(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *xml = get_text(request, "xml"), *volume_dir = get_text(request, "volume_dir");
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(snapshot_list_fini) struct snapshot_list all = {.n = 0};
    struct json_object *list = json_object_new_array();
    char path[PATH_MAX];
    int rc;

    put_json(result, "snapshots", list);
    if (xml == NULL || volume_dir == NULL) {
        return err_set(err, RC_BAD_INPUT, "the request lacks the VM's definition or the volume directory");
    }
    rc = domain_parse(xml, strlen(xml), "the VM's definition", &d, err);
    if (rc == RC_OK && snapshots_find_file(&d, volume_dir, SEARCH_ALL_VOLUMES, path)) {
        snapshots_refresh_file(path);
        rc = snapshots_read_metadata(path, &d, &all, err);
    }
    if (rc == RC_OK) {
        rc = add_snapshots_in_ceph(&d, &all, result, err);
    }
    for (size_t i = 0; i < all.n && rc == RC_OK; i++) {
        rc = all.item[i].kind == KIND_SNAPSHOT ? append_snapshot(list, &all.item[i], err) : RC_OK;
    }
    return rc;
}

static int sum_disk_sizes(const char *xml, uint64_t *total, struct err *err)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = domain_parse(xml, strlen(xml), "the VM's definition", &d, err);

    for (size_t i = 0; i < d.n_disks && rc == RC_OK; i++) {
        if (disk_is_writable_image(&d.disks[i])) {
            const uint64_t bytes = disk_size_read(&d.disks[i]).bytes;

            rc = bytes != 0 ? RC_OK
                            : err_set(err, RC_FAILED, "cannot read the size of disk %s", d.disks[i].target);
            *total += bytes;
        }
    }
    return rc;
}

int print_vm_size(void)
{
    AUTO_JSON struct json_object *request = json_object_new_object(), *result = json_object_new_object();
    CLEANUP(buf_fini) struct buf input = BUF_INIT;
    char *xml = file_read_bounded(STDIN_FILENO, INPUT_MAX, &input) ? strchr((char *)input.data, '\n') : NULL;
    struct err err = ERR_INIT;
    uint64_t bytes = 0;

    if (xml != NULL) {
        *xml++ = '\0';
        put_text(request, "volume_dir", (const char *)input.data);
        put_text(request, "xml", xml);
    }
    if (list_vm_snapshots(request, result, &err) != RC_OK ||
        sum_disk_sizes(get_text(request, "xml"), &bytes, &err) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "%s", err.msg);
    }
    if (get_json(result, "warning") != NULL) { /* the list is incomplete */
        return ocf_fail(OCF_ERR_GENERIC, "%s", get_text(result, "warning"));
    }
    ocf_say("disk_bytes: %" PRIu64, bytes);
    ocf_say("snapshots: %zu", list_length(get_json(result, "snapshots")));
    return 0;
}
