/* volumes.c - creates volumes for the storage that holds the imported VMs' disks. */
#include "import.h"

#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/net_disk.h"
#include "config/model.h"
#include "output/output.h"
#include "stack.h"

#define DRBD_BY_RES "/dev/drbd/by-res/"
#define BIND_DEPTH  8

static bool path_is_inside_directory(const char *path, const char *folder)
{
    size_t len = strlen(folder);

    return len > 1 && strncmp(path, folder, len) == 0 && path[len] == '/';
}

/* Removes repeated and trailing slashes. */
static void squeeze_slashes(char *path)
{
    char *to = path;

    for (; *path != '\0'; path++) {
        if (path[0] != '/' || (path[1] != '/' && path[1] != '\0')) {
            *to++ = *path;
        }
    }
    *to = '\0';
}

bool import_source_path_is_valid(const char *path)
{
    char text[260];

    return path[0] == '/' && import_text_is_valid(path) && snprintf(text, sizeof text, "%s/", path) <= 256 &&
           strstr(text, "//") == NULL && strstr(text, "/./") == NULL && strstr(text, "/../") == NULL;
}

static void exclude_vm_from_import_with_remark(struct import *im, const char *vm_resource_id,
                                               const char *remedy, const char *why)
{
    import_add_remark(im, REMARK_LEFT_OUT, vm_resource_id, remedy[0] != '\0' ? remedy : NULL, "%s", why);
    put_bool(im->refused, vm_resource_id, true);
}

/* Returns the name of the volume with this source, or NULL. */
static const char *find_volume_name_by_source(struct import *im, const char *source)
{
    JSON_EACH(out_get(im->model, "volumes"), it)
    {
        if (strcmp(out_text(json_object_iter_peek_value(&it), "source"), source) == 0) {
            return json_object_iter_peek_name(&it);
        }
    }
    return NULL;
}

/* Adds a volume to the configuration, named after the last path component of `path_to_name_after`, and
 * returns it. Returns NULL if the source already has a volume. */
static struct json_object *add_volume_if_new(struct import *im, const char *type, const char *source,
                                             const char *path_to_name_after)
{
    struct json_object *volumes = out_get(im->model, "volumes"), *o;
    const char *base = strrchr(path_to_name_after, '/');
    char name[64];

    if (find_volume_name_by_source(im, source) != NULL) {
        return NULL;
    }
    import_make_unique_name(base != NULL ? base + 1 : path_to_name_after, volumes, name);
    o = json_object_new_object();
    put_text(o, "type", type);
    put_text(o, "source", source);
    put_json(volumes, name, o);
    return o;
}

/* Marks a Pacemaker storage resource as replaced by a clusterd volume. `config apply` checks that
 * Pacemaker no longer manages it. */
static void mark_storage_taken_over(struct import *im, struct json_object *resource)
{
    put_json(im->vm_of, out_text(resource, "id"), NULL);
    put_bool(im->storage, out_text(resource, "id"), true);
}

/* ---- network disks ---- */

/* Adds the volume for a network disk, such as a Ceph RBD image. If the disk's address is unusable, adds
 * nothing; the later check of the VM's domain XML reports that disk. */
static void import_network_disk(struct import *im, struct json_object *disk)
{
    char text[NET_DISK_SIZE], source[NET_DISK_SIZE];
    struct json_object *o;

    if (!net_disk_derive_volume_source(out_text(disk, "path"), text) ||
        net_source_normalize(text, source) != NULL || !import_text_is_valid(source) || strlen(source) > 240) {
        return;
    }
    o = add_volume_if_new(im, "network", source, strchr(source, ':') + 1);
    if (o != NULL) {
        put_text(o, "secret", get_text(disk, "secret"));
    }
    if (strncmp(source, "rbd:", 4) == 0) {
        import_add_remark(
            im, REMARK_TO_DO, source, "prepare each host as described in docs/ceph.md",
            "every host needs ceph.conf, the Ceph keyring and the libvirt secret for this pool");
    }
}

/* ---- block devices ---- */

static void add_remark_about_lvm_setup(struct import *im, struct json_object *lvm_resource)
{
    struct json_object *p = out_get(lvm_resource, "parameters");
    const char *group = stack_volume_group_name(lvm_resource);
    char remedy[600];

    if (import_json_member_equals(p, "vg_access_mode", "lvmlockd") ||
        import_json_member_equals(p, "vg_access_mode", "clvmd") || get_text(lvm_resource, "clone") != NULL) {
        (void)snprintf(remedy, sizeof remedy,
                       "if the group uses lvmlockd, shut its VMs down before corosync stops, and start dlm, "
                       "lvmlockd and lvmlocks at boot on each host");
    } else if (import_json_member_equals(p, "vg_access_mode", "system_id")) {
        (void)snprintf(remedy, sizeof remedy,
                       "after Pacemaker has stopped, run on the host that owns the group: vgchange "
                       "--setautoactivation n %.128s && vgchange --systemid '' %.128s",
                       group, group);
    } else {
        (void)snprintf(remedy, sizeof remedy,
                       "after Pacemaker has stopped, run: vgchange --setautoactivation n %.128s; then allow "
                       "the group in volume_list in /etc/lvm/lvm.conf on each host",
                       group);
    }
    import_add_remark(
        im, REMARK_TO_DO, out_text(lvm_resource, "id"), remedy,
        "clusterd activates each logical volume of group '%s' on its VM's host, so every host needs "
        "access to the group",
        group);
}

static void take_over_drbd_resource_with_remark(struct import *im, const char *device_path)
{
    struct json_object *all = out_get(im->facts, "resources");
    char name[128];

    device_path += strlen(DRBD_BY_RES);
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(device_path, "/"), device_path);
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *r = json_object_array_get_idx(all, i);

        if (import_json_member_equals(r, "type", "drbd") &&
            import_json_member_equals(out_get(r, "parameters"), "drbd_resource", name)) {
            mark_storage_taken_over(im, r);
        }
    }
    import_add_remark(
        im, REMARK_TO_DO, name,
        "after Pacemaker has stopped, replace its handlers (crm-fence-peer) with the DRBD settings in "
        "docs/drbd.md; then run on each host: drbdadm adjust all && systemctl enable drbd",
        "clusterd promotes this DRBD resource, but the resource must start at boot and use clusterd's "
        "fence-peer handler; otherwise a VM could start from outdated data");
}

/* Returns the length of the directory part of a device path, such as /dev/mapper, that becomes the
 * volume's source. Returns 0, and sets *remedy to advice for the operator, if the path cannot be imported. */
static size_t device_directory_length(const char *path, const char **remedy)
{
    const char *slash = strchr(path + (strncmp(path, "/dev/disk/", 10) == 0 ? 10 : 5), '/');

    if (g_str_has_prefix(path, DRBD_BY_RES)) {
        return strlen(DRBD_BY_RES) - 1;
    }
    if (strncmp(path, "/dev/drbd", 9) == 0) {
        *remedy = "use /dev/drbd/by-res/RESOURCE/0 in the domain XML, then repeat the import";
    } else if (strncmp(path, "/dev/rbd", 8) == 0) {
        *remedy = "change the disk to <disk type='network'> as in docs/ceph.md, then repeat the import";
    } else if (strncmp(path, "/dev/zvol/", 10) == 0 || strncmp(path, "/dev/shm/", 9) == 0) {
        *remedy = "move the disk to shared storage; see docs/storage.md";
    } else if (slash == NULL || !import_source_path_is_valid(path)) {
        *remedy =
            "use the disk's path in /dev/disk/by-id or /dev/mapper in the domain XML, then repeat the import";
    } else {
        return (size_t)(slash - path);
    }
    return 0;
}

/* Refuses a DRBD resource with disks of several VMs. DRBD promotes all volumes of a resource together, but
 * clusterd places each VM separately. */
static int check_drbd_resource_has_only_one_vm(const char *path, const char *vm_resource_id,
                                               struct json_object *all_vm_disks, struct err *err)
{
    const size_t start = strlen(DRBD_BY_RES);
    size_t len = strncmp(path, DRBD_BY_RES, start) == 0 ? start + strcspn(path + start, "/") : 0;

    for (size_t i = 0; len > 0 && i < out_length(all_vm_disks); i++) {
        struct json_object *d = json_object_array_get_idx(all_vm_disks, i);
        const char *other = out_text(d, "path");

        if (strncmp(other, path, len) == 0 && (other[len] == '/' || other[len] == '\0') &&
            strcmp(out_text(d, "vm"), vm_resource_id) != 0) {
            (void)err_set(err, RC_REFUSED,
                          "DRBD resource '%.*s' holds the disks of several VMs, which clusterd could start "
                          "on different hosts",
                          (int)(len - start), path + start);
            err_hint(err, "give each VM its own DRBD resource; see docs/drbd.md");
            return RC_REFUSED;
        }
    }
    return 0;
}

static void import_block_disk(struct import *im, const char *path, const char *vm_resource_id,
                              struct json_object *all_vm_disks)
{
    struct json_object *lvm = stack_find_lvm_resource(im, path);
    struct err err = ERR_INIT;
    const char *remedy = NULL;
    char source[STACK_PATH_SIZE];
    size_t len = device_directory_length(path, &remedy);

    if (len == 0) {
        (void)err_set(&err, RC_REFUSED, "the path '%s' may not lead to the same disk on every host", path);
        err_hint(&err, "%s", remedy);
    }
    if (len == 0 || stack_check_device_importable(im, path, vm_resource_id, &err) != 0 ||
        check_drbd_resource_has_only_one_vm(path, vm_resource_id, all_vm_disks, &err) != 0) {
        exclude_vm_from_import_with_remark(im, vm_resource_id, err.hint, err.msg);
        return;
    }
    (void)snprintf(source, sizeof source, "%.*s", (int)len, path);
    if (strcmp(source, "/dev/drbd/by-res") == 0) {
        (void)add_volume_if_new(im, "device", source, "drbd");
        take_over_drbd_resource_with_remark(im, path);
        return;
    }
    (void)add_volume_if_new(im, "device", source, source);
    if (lvm != NULL) {
        mark_storage_taken_over(im, lvm);
        add_remark_about_lvm_setup(im, lvm);
    } else {
        import_add_remark(
            im, REMARK_TO_DO, source, "see \"Block devices\" in docs/storage.md",
            "these block devices hold VM disks, so every host must reach the same devices at the same paths");
    }
}

/* ---- files ---- */

/* Returns the Filesystem resource whose mount point is the closest parent of `path`, or NULL, and writes that
 * mount point to `mount_point_out`. If a second resource has the same mount point, sets
 * *same_mount_point_resource to it. */
static struct json_object *find_filesystem_resource_for_path(struct import *im, const char *path,
                                                             char mount_point_out[PATH_MAX],
                                                             struct json_object **same_mount_point_resource)
{
    struct json_object *all = out_get(im->facts, "resources"), *nearest = NULL;
    char directory[PATH_MAX];

    mount_point_out[0] = '\0';
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *r = json_object_array_get_idx(all, i);

        if (!stack_is_filesystem_resource(r)) {
            continue;
        }
        (void)snprintf(directory, sizeof directory, "%s", out_text(out_get(r, "parameters"), "directory"));
        squeeze_slashes(directory);
        if (path_is_inside_directory(path, directory) && strlen(directory) >= strlen(mount_point_out)) {
            *same_mount_point_resource = strcmp(directory, mount_point_out) == 0 ? nearest : NULL;
            nearest = r;
            (void)snprintf(mount_point_out, PATH_MAX, "%s", directory);
        }
    }
    return nearest;
}

/* Whether it is safe for all hosts to mount the file system simultaneously. An unknown type on a block
 * device or in an image file counts as shared only if Pacemaker clones the resource. */
static bool mount_has_shared_fs_type(struct json_object *filesystem_resource)
{
    static const char *const local[] = {"ext2", "ext3", "ext4", "xfs",   "btrfs", "reiserfs",
                                        "jfs",  "vfat", "zfs",  "tmpfs", NULL};
    static const char *const clustered[] = {"gfs2", "ocfs2", "gpfs", "cvfs", NULL};
    static const char *const guessed[] = {"", "auto", NULL};
    struct json_object *p = out_get(filesystem_resource, "parameters");
    const char *options = out_text(p, "options"), *given = out_text(p, "device");
    bool is_path = given[0] == '/' && given[1] != '/' && strstr(options, "bind") == NULL;
    bool is_image =
        strstr(options, "loop") != NULL ||
        (is_path && (get_text(p, "fstype") == NULL || import_json_member_equals_any(p, "fstype", guessed)));
    char device[STACK_PATH_SIZE];

    if (import_json_member_equals_any(p, "fstype", local) || strstr(options, "lock_nolock") != NULL) {
        return false;
    }
    /* A clone proves that the file system is shared, because Pacemaker's Filesystem agent refuses to clone
     * a single-node file system, unless force_clones is set. */
    return import_json_member_equals_any(p, "fstype", clustered) ||
           (!stack_get_mount_device_path(filesystem_resource, device) && !is_image) ||
           (get_text(filesystem_resource, "clone") != NULL &&
            !import_parse_boolean_member(p, "force_clones", false));
}

/* Whether all hosts can safely mount the file system simultaneously. Unlike mount_has_shared_fs_type(),
 * follows bind mounts, which are safe only if the underlying file system is. */
static bool is_safe_to_mount_on_all_hosts(struct import *im, struct json_object *filesystem_resource)
{
    char path[PATH_MAX], above[PATH_MAX];

    for (unsigned depth = 0; depth < BIND_DEPTH && mount_has_shared_fs_type(filesystem_resource); depth++) {
        struct json_object *rival = NULL, *origin;

        (void)snprintf(path, sizeof path, "%s/",
                       out_text(out_get(filesystem_resource, "parameters"), "device"));
        origin = find_filesystem_resource_for_path(im, path, above, &rival);
        if (origin == NULL || origin == filesystem_resource) {
            return true;
        }
        filesystem_resource = origin;
    }
    return false;
}

static void import_mount_as_exclusive_volume(struct import *im, struct json_object *filesystem_resource,
                                             const char *mount_point, struct json_object *all_vm_disks,
                                             const char *vm_resource_id)
{
    AUTO_JSON struct json_object *chain = json_object_new_array(), *words = json_object_new_array();
    struct json_object *o;
    struct err err = ERR_INIT;
    char device[STACK_PATH_SIZE];

    if (stack_build_exclusive_volume_agents(im, filesystem_resource, all_vm_disks, chain, words, &err) != 0) {
        err_wrap(&err, "the VM's disk is on the single-node file system '%s', which cannot become a volume",
                 mount_point);
        exclude_vm_from_import_with_remark(im, vm_resource_id, err.hint, err.msg);
        return;
    }
    (void)stack_get_mount_device_path(filesystem_resource, device);
    o = add_volume_if_new(im, "exclusive", device, mount_point);
    if (o == NULL) {
        return;
    }
    put_json(o, "agents", json_object_get(words));
    put_text(im->mounted_at, find_volume_name_by_source(im, device), mount_point);
    for (size_t i = 0; i < out_length(chain); i++) {
        mark_storage_taken_over(im, json_object_array_get_idx(chain, i));
    }
    import_add_remark(
        im, REMARK_TO_DO, out_text(filesystem_resource, "id"),
        "before you enable maintenance mode, stop this resource and its VMs in Pacemaker; never add the "
        "file system to /etc/fstab",
        "clusterd will mount '%s' at " VOLUME_DIR "/%s instead, on one node at a time; until it is "
        "unmounted on every host, its VMs cannot be taken over",
        mount_point, find_volume_name_by_source(im, device));
}

/* Finds the mount point that contains the path on this host. Returns false if the path is missing or on
 * the root file system. */
static bool find_local_mount_point(const char *path, char out[PATH_MAX])
{
    char at[PATH_MAX], *slash;
    struct stat here, above;

    (void)snprintf(at, sizeof at, "%s", path);
    if (stat(at, &here) != 0) {
        return false;
    }
    while ((slash = strrchr(at, '/')) != NULL && slash != at) {
        (void)snprintf(out, PATH_MAX, "%s", at);
        *slash = '\0';
        if (stat(at, &above) == 0 && above.st_dev != here.st_dev) {
            return true;
        }
    }
    return false;
}

/* Adds a volume of type `directory`. If the path is not a valid source, adds nothing; the later check of
 * each VM's domain XML reports the disks in that directory. */
static void add_directory_volume(struct import *im, const char *directory)
{
    if (import_source_path_is_valid(directory)) {
        (void)add_volume_if_new(im, "directory", directory, directory);
    }
}

/* Adds a remark that each host must now mount this file system at boot, because Pacemaker no longer does. */
static void remark_on_needed_fstab_entry(struct import *im, struct json_object *filesystem_resource)
{
    struct json_object *p = out_get(filesystem_resource, "parameters");
    const char *options = get_text(p, "options"), *type = get_text(p, "fstype");
    char remedy[1024];

    type = type != NULL && type[0] != '\0' ? type : "auto";
    (void)snprintf(remedy, sizeof remedy,
                   "add this line to /etc/fstab on each host: %s %s %s "
                   "%s%s_netdev,x-systemd.before=clusterd-drain.service 0 0%s",
                   out_text(p, "device"), out_text(p, "directory"), type, options != NULL ? options : "",
                   options != NULL && options[0] != '\0' ? "," : "",
                   strcasecmp(type, "gfs2") == 0 || strcasecmp(type, "ocfs2") == 0
                       ? "; the file system's lock manager (DLM) must also start at boot, and VMs must be "
                         "stopped while corosync restarts"
                       : "");
    import_add_remark(
        im, REMARK_TO_DO, get_text(filesystem_resource, "id"), remedy,
        "Pacemaker mounts '%s', which holds VM disks; clusterd will not mount it, so each host must "
        "mount it at boot",
        out_text(p, "directory"));
    if (stack_is_mount_on_drbd(im, filesystem_resource)) {
        import_add_remark(
            im, REMARK_TO_DO, get_text(filesystem_resource, "id"),
            "promote DRBD at boot on both hosts, and replace its handlers (crm-fence-peer) with the "
            "DRBD settings in docs/drbd.md; or give each VM its own DRBD resource",
            "'%s' is on dual-primary DRBD, which clusterd does not promote; without a working "
            "fence-peer handler, the two copies could diverge",
            out_text(p, "directory"));
    }
}

static void import_filesystem_resource_as_volume(struct import *im, struct json_object *filesystem_resource,
                                                 const char *mount_point, struct json_object *all_vm_disks,
                                                 const char *vm_resource_id)
{
    put_json(im->vm_of, get_text(filesystem_resource, "id"), NULL);
    if (is_safe_to_mount_on_all_hosts(im, filesystem_resource)) {
        remark_on_needed_fstab_entry(im, filesystem_resource);
        add_directory_volume(im, mount_point);
    } else {
        import_mount_as_exclusive_volume(im, filesystem_resource, mount_point, all_vm_disks, vm_resource_id);
    }
}

static void import_storage_of_image_file(struct import *im, const char *image_path,
                                         const char *vm_resource_id, struct json_object *all_vm_disks,
                                         struct json_object *directories_needing_volume)
{
    struct json_object *mount, *rival = NULL;
    char folder[PATH_MAX], path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s", image_path);
    squeeze_slashes(path);
    if (path_is_inside_directory(path, VOLUME_DIR)) {
        (void)snprintf(folder, sizeof folder, "%s", path + strlen(VOLUME_DIR) + 1);
        folder[strcspn(folder, "/")] = '\0';
        import_add_remark(
            im, REMARK_LEFT_OUT, vm_resource_id,
            "add the volume to the imported configuration, and set its source to the directory where the "
            "storage is mounted",
            "the VM's disk is on clusterd volume '%s', which the Pacemaker configuration does not describe",
            folder);
        return;
    }
    mount = find_filesystem_resource_for_path(im, path, folder, &rival);
    if (rival != NULL &&
        !(is_safe_to_mount_on_all_hosts(im, mount) && is_safe_to_mount_on_all_hosts(im, rival))) {
        exclude_vm_from_import_with_remark(
            im, vm_resource_id, "give each file system its own directory, then repeat the import",
            "several Filesystem resources mount the directory of the VM's disk, so the disk's storage "
            "is unknown");
        return;
    }
    if (mount != NULL) {
        import_filesystem_resource_as_volume(im, mount, folder, all_vm_disks, vm_resource_id);
        return;
    }
    if (im->root[0] != '\0' || !find_local_mount_point(path, folder)) {
        (void)snprintf(folder, sizeof folder, "%s", path);
        folder[path[0] != '\0' ? strrchr(path, '/') - path : 0] = '\0';
    }
    if (folder[0] != '\0') {
        put_json(directories_needing_volume, folder, NULL);
    }
}

/* Whether `folders` contains a parent directory of `folder`. The parent's volume then covers `folder` too. */
static bool parent_directory_is_listed(struct json_object *folders, const char *folder)
{
    JSON_EACH(folders, it)
    {
        if (path_is_inside_directory(folder, json_object_iter_peek_name(&it))) {
            return true;
        }
    }
    return false;
}

void import_volumes(struct import *im, struct json_object *disks)
{
    AUTO_JSON struct json_object *folders = json_object_new_object();

    /* Two passes: first block devices and network disks, then image files. The file system of an image
     * file can become an exclusive volume, and order matters: once /dev/mapper/lun7 is an exclusive
     * volume, the cluster refuses to add /dev/mapper as a device volume. */
    for (int files = 0; files <= 1; files++) {
        for (size_t i = 0; i < out_length(disks); i++) {
            struct json_object *disk = json_object_array_get_idx(disks, i);
            const char *path = out_text(disk, "path"), *vm = out_text(disk, "vm");

            if (files && !disk_is_device_or_network(path)) {
                import_storage_of_image_file(im, path, vm, disks, folders);
            } else if (!files && path[0] != '/') {
                import_network_disk(im, disk);
            } else if (!files && disk_is_device_or_network(path)) {
                import_block_disk(im, path, vm, disks);
            }
        }
    }
    JSON_EACH(folders, it)
    {
        const char *folder = json_object_iter_peek_name(&it);

        if (!parent_directory_is_listed(folders, folder)) {
            import_add_remark(
                im, REMARK_TO_DO, folder,
                "mount the directory on all hosts, but never mount a single-node file system (ext4, "
                "XFS) twice; see docs/storage.md",
                "this directory holds VM disks, so every host must mount the same shared storage at "
                "this path");
            add_directory_volume(im, folder);
        }
    }
}
