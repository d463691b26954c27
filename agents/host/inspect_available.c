/*
 * inspect_available.c - finds storage that this host sees and the cluster does not use, for the command
 * `volume list --available`.
 *
 * The request's member "used" lists the paths that the volumes and the witness already use. The facts are
 * {"storage": [{"id", "kind", "path", "from", "size"}…]}. Hosts that report the same id see the same
 * storage.
 *
 * If the request has "luns": true, "used" also lists the disks of all VMs. The facts then have "luns" too:
 * the unused disks that belong to a volume, in the same form.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/files.h"
#include "common/mount_table.h"
#include "host/host.h"
#include "host/read.h"
#include "volume/mounts.h"

#define VOLUMES "/var/lib/clusterd/volumes/"
#define SIZE_MS 1000

struct search {
    struct json_object *used;   /* the paths that the cluster uses; borrowed from the request */
    struct json_object *groups; /* the rows of `vgs`, one for each physical volume */
    struct json_object *found, *luns;
};

static const char *text_or_empty(struct json_object *o, const char *key)
{
    return get_text(o, key) != NULL ? get_text(o, key) : "";
}

static struct json_object *add_available_storage_entry(struct json_object *list, const char *kind,
                                                       const char *path, const char *identity, int64_t size)
{
    struct json_object *o = json_object_new_object();
    char id[2 * PATH_MAX];

    (void)snprintf(id, sizeof id, "%s %s", path, identity);
    put_text(o, "id", id);
    put_text(o, "kind", kind);
    put_text(o, "path", path);
    put_int(o, "size", size);
    append_json(list, o);
    return o;
}

/* True if the cluster uses this path or, with `include_subpaths`, a path inside it. */
static bool is_used_by_cluster(const struct search *s, const char *path, bool include_subpaths)
{
    size_t len = strlen(path);

    for (size_t i = 0; i < list_length(s->used); i++) {
        const char *used = text_at(s->used, i);

        if (used == NULL) {
            continue;
        }
        if (strncmp(used, path, len) == 0 && (used[len] == '\0' || (include_subpaths && used[len] == '/'))) {
            return true;
        }
        if (!include_subpaths && strncmp(used, "/dev/", 5) == 0 && files_same(used, path)) {
            return true;
        }
    }
    return false;
}

/* ---- network file systems ---- */

static const char *measured;

static int print_filesystem_size(void)
{
    struct statvfs st;

    return statvfs(measured, &st) == 0
               ? print_and_release_json(json_object_new_int64((int64_t)(st.f_blocks * st.f_frsize)))
               : 1;
}

/* Returns the size of a file system, or 0 if its server does not respond. */
static int64_t filesystem_size(const char *path)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc;

    measured = path;
    rc = bounded_ask(print_filesystem_size, SIZE_MS, &out);
    buf_u8(&out, 0);
    return rc == 0 && !out.failed ? strtoll((const char *)out.data, NULL, 10) : 0;
}

static void find_unused_shared_mounts(struct search *s)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};

    (void)mount_table_read(&table, MOUNTINFO);
    for (size_t i = 0; i < table.n; i++) {
        const struct mount_entry *m = &table.mount[i];

        if (netmount_is(m->type) && strncmp(m->point, VOLUMES, strlen(VOLUMES)) != 0 &&
            !is_used_by_cluster(s, m->point, true)) {
            /* Identify a cluster file system by its type, because its device might have a different name
             * on each host. */
            const char *identity = m->source[0] == '/' ? m->type : m->source;

            put_text(
                add_available_storage_entry(s->found, "mount", m->point, identity, filesystem_size(m->point)),
                "from", m->source);
        }
    }
}

/* ---- block devices and volume groups ---- */

static struct json_object *read_program_output_as_json(const char *const *args)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;

    return read_program_output(args, &out) ? json_tokener_parse((const char *)out.data) : NULL;
}

/* True if a device in lsblk's tree, or any device built on it, is mounted or used by the cluster. */
static bool is_block_device_in_use(const struct search *s, struct json_object *device)
{
    struct json_object *children = get_json(device, "children");
    bool busy =
        get_text(device, "mountpoint") != NULL || is_used_by_cluster(s, text_or_empty(device, "name"), false);

    for (size_t i = 0; i < list_length(children); i++) {
        busy = busy || is_block_device_in_use(s, json_object_array_get_idx(children, i));
    }
    return busy;
}

/* Finds unused LVM volume groups. Cloned hosts have local groups with the same UUID, so the disk's WWN is
 * part of the identity. */
static void find_unused_volume_groups(struct search *s, struct json_object *device, const char *wwn)
{
    struct json_object *children = get_json(device, "children");

    for (size_t i = 0; i < list_length(s->groups); i++) {
        struct json_object *g = json_object_array_get_idx(s->groups, i);
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "/dev/%s", text_or_empty(g, "vg_name"));
        if (strcmp(text_or_empty(g, "pv_name"), text_or_empty(device, "name")) == 0 &&
            text_or_empty(g, "vg_systemid")[0] == '\0' && !is_used_by_cluster(s, path, true)) {
            (void)add_available_storage_entry(s->found, "volume-group", path, wwn,
                                              json_object_get_int64(get_json(g, "vg_size")));
        }
    }
    for (size_t i = 0; i < list_length(children); i++) {
        find_unused_volume_groups(s, json_object_array_get_idx(children, i), wwn);
    }
}

/* True if the host has built anything but partitions on the device, or if the cluster uses its volume group.
 */
static bool is_part_of_other_storage(const struct search *s, struct json_object *device)
{
    struct json_object *children = get_json(device, "children");
    const char *type = text_or_empty(device, "type");
    bool is = strcmp(type, "disk") != 0 && strcmp(type, "part") != 0 && strcmp(type, "mpath") != 0;

    for (size_t i = 0; i < list_length(s->groups); i++) {
        struct json_object *g = json_object_array_get_idx(s->groups, i);
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "/dev/%s", text_or_empty(g, "vg_name"));
        is = is || (strcmp(text_or_empty(g, "pv_name"), text_or_empty(device, "name")) == 0 &&
                    is_used_by_cluster(s, path, true));
    }
    for (size_t i = 0; i < list_length(children); i++) {
        is = is || is_part_of_other_storage(s, json_object_array_get_idx(children, i));
    }
    return is;
}

/* Lists a disk of a volume whatever a VM has left on it. Lists any other disk only if it has no partitions
 * and no known signature. */
static void add_unused_disk(struct search *s, struct json_object *disk, const char *wwn)
{
    struct json_object *children = get_json(disk, "children"),
                       *first = list_length(children) > 0 ? json_object_array_get_idx(children, 0) : NULL;
    bool multipath = strcmp(text_or_empty(first, "type"), "mpath") == 0;
    struct json_object *device = multipath ? first : disk, *list;
    const char *fstype = text_or_empty(device, "fstype");
    char path[PATH_MAX];

    if (is_used_by_cluster(s, multipath ? "/dev/mapper" : "/dev/disk/by-id", false)) {
        bool is_member = strstr(fstype, "_member") != NULL || strcmp(fstype, "drbd") == 0;

        list = is_member || is_part_of_other_storage(s, device) ? NULL : s->luns;
    } else {
        bool is_blank = list_length(get_json(device, "children")) == 0 && fstype[0] == '\0' &&
                        get_text(device, "pttype") == NULL;

        list = is_blank ? s->found : NULL;
    }
    (void)snprintf(path, sizeof path, "/dev/disk/by-id/%s-%s", strncmp(wwn, "0x", 2) == 0 ? "wwn" : "nvme",
                   wwn);
    if (list != NULL) {
        (void)add_available_storage_entry(list, "block-device",
                                          multipath ? text_or_empty(device, "name") : path, wwn,
                                          json_object_get_int64(get_json(device, "size")));
    }
}

void inspect_available_storage(struct json_object *request, struct json_object *facts)
{
    static const char *const lsblk[] = {
        "lsblk", "--json", "--bytes", "--paths", "-o", "NAME,TYPE,SIZE,WWN,FSTYPE,PTTYPE,MOUNTPOINT", NULL};
    static const char *const vgs[] = {
        "vgs",       "--readonly", "--reportformat=json",
        "--units=b", "--nosuffix", "--options=vg_name,vg_size,vg_systemid,pv_name",
        NULL};
    struct search s = {.used = get_json(request, "used")};
    AUTO_JSON struct json_object *tree = NULL, *lvm = NULL;
    struct json_object *disks, *reports;

    if (s.used == NULL) {
        return; /* no "used" list: validation requests all topics, but does not need this one */
    }
    s.found = json_object_new_array();
    s.luns = get_bool(request, "luns") ? json_object_new_array() : NULL;
    find_unused_shared_mounts(&s);
    tree = read_program_output_as_json(lsblk);
    lvm = read_program_output_as_json(vgs);
    disks = get_json(tree, "blockdevices");
    reports = get_json(lvm, "report");
    s.groups = list_length(reports) > 0 ? get_json(json_object_array_get_idx(reports, 0), "vg") : NULL;
    for (size_t i = 0; i < list_length(disks); i++) {
        struct json_object *disk = json_object_array_get_idx(disks, i);
        const char *wwn = text_or_empty(disk, "wwn");

        if (strcmp(text_or_empty(disk, "type"), "disk") == 0 && wwn[0] != '\0' &&
            !is_block_device_in_use(&s, disk)) {
            add_unused_disk(&s, disk, wwn);
            find_unused_volume_groups(&s, disk, wwn);
        }
    }
    put_json(facts, "storage", s.found);
    if (s.luns != NULL) {
        put_json(facts, "luns", s.luns);
    }
}
