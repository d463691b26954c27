/* volumes.c - the folders that VMs' disks lie in become volumes: what Pacemaker mounts for them, what this
 * host has mounted there, or the folder itself. */
#include "import.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "config/model.h"
#include "output/output.h"

static bool is_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);

    return len > 1 && strncmp(path, folder, len) == 0 && path[len] == '/';
}

static bool is_file_system(struct json_object *r)
{
    return import_is(r, "class", "ocf") && import_is(r, "type", "Filesystem");
}

/* The resources that mount something; owned by the caller. */
static struct json_object *list_mounts(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources"), *mounts = json_object_new_array();

    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i);

        if (is_file_system(r) && get_text(out_get(r, "parameters"), "directory") != NULL) {
            append_json(mounts, json_object_get(r));
        }
    }
    return mounts;
}

/* The one that mounts what the path lies on; NULL: none does. */
static struct json_object *find_mount(struct json_object *mounts, const char *path)
{
    struct json_object *nearest = NULL;
    size_t longest = 0;

    for (size_t i = 0; i < out_length(mounts); i++) {
        struct json_object *r = json_object_array_get_idx(mounts, i);
        const char *folder = get_text(out_get(r, "parameters"), "directory");

        if (is_below(path, folder) && strlen(folder) > longest) {
            nearest = r;
            longest = strlen(folder);
        }
    }
    return nearest;
}

/* Such a file system is for one host at a time: on all of them it would be destroyed. */
static bool is_exclusive(struct json_object *parameters)
{
    static const char *const local[] = {"ext2",     "ext3", "ext4", "xfs", "btrfs",
                                        "reiserfs", "jfs",  "vfat", "zfs"};

    for (size_t i = 0; i < sizeof local / sizeof *local; i++) {
        if (import_is(parameters, "fstype", local[i])) {
            return true;
        }
    }
    return false;
}

/* Where the file system begins that this host has at the path; false: it is the host's own. */
static bool mount_point(const char *path, char out[PATH_MAX])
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

static void put_volume(struct import *im, const char *folder)
{
    struct json_object *volumes = out_get(im->model, "volumes"), *o;
    const char *base = strrchr(folder, '/');
    char name[64];

    if (!import_plain(folder) || folder[0] != '/' || strlen(folder) > 255) {
        return; /* its VMs say that their disks lie on no volume */
    }
    JSON_EACH(volumes, it)
    {
        if (strcmp(out_text(json_object_iter_peek_value(&it), "source"), folder) == 0) {
            return;
        }
    }
    import_name(base != NULL && base[1] != '\0' ? base + 1 : folder, volumes, name);
    o = json_object_new_object();
    put_text(o, "type", "directory");
    put_text(o, "source", folder);
    put_json(volumes, name, o);
}

/* What Pacemaker mounts, each host has to mount by itself from now on. */
static void say_mount(struct import *im, struct json_object *r)
{
    struct json_object *p = out_get(r, "parameters");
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
    import_say(im, REMARK_TO_DO, get_text(r, "id"), remedy,
               "Pacemaker mounts '%s', which holds VM disks; clusterd will not mount it, so each host must "
               "mount it at boot",
               out_text(p, "directory"));
}

static void place(struct import *im, struct json_object *mounts, const char *path, const char *id,
                  struct json_object *folders)
{
    struct json_object *mount = find_mount(mounts, path), *p = out_get(mount, "parameters");
    char folder[PATH_MAX];

    if (is_below(path, VOLUME_DIR)) {
        (void)snprintf(folder, sizeof folder, "%s", path + strlen(VOLUME_DIR) + 1);
        folder[strcspn(folder, "/")] = '\0';
        import_say(
            im, REMARK_LEFT_OUT, id,
            "add the volume to the imported configuration, and set its source to the directory where the "
            "storage is mounted",
            "the VM's disk is on clusterd volume '%s', which the Pacemaker configuration does not describe",
            folder);
        return;
    }
    if (mount != NULL) {
        put_json(im->vm_of, get_text(mount, "id"), NULL);
    }
    if (mount != NULL && is_exclusive(p)) {
        import_say(im, REMARK_LEFT_OUT, id,
                   "move the disk to storage that all hosts can mount, such as NFS, GFS2 or OCFS2",
                   "the VM's disk is on '%s' (%s), which only one host can mount at a time",
                   out_text(p, "directory"), out_text(p, "fstype"));
        return;
    }
    if (mount != NULL) {
        say_mount(im, mount);
        put_volume(im, out_text(p, "directory"));
        return;
    }
    if (im->root[0] != '\0' || !mount_point(path, folder)) {
        (void)snprintf(folder, sizeof folder, "%s", path);
        *strrchr(folder, '/') = '\0';
    }
    if (folder[0] != '\0') {
        put_json(folders, folder, NULL);
    }
}

/* One folder below another is on the same volume. */
static bool has_upper(struct json_object *folders, const char *folder)
{
    JSON_EACH(folders, it)
    {
        if (is_below(folder, json_object_iter_peek_name(&it))) {
            return true;
        }
    }
    return false;
}

void import_volumes(struct import *im, struct json_object *disks)
{
    AUTO_JSON struct json_object *folders = json_object_new_object(), *mounts = list_mounts(im);

    JSON_EACH(disks, it)
    {
        place(im, mounts, json_object_iter_peek_name(&it),
              json_object_get_string(json_object_iter_peek_value(&it)), folders);
    }
    JSON_EACH(folders, it)
    {
        const char *folder = json_object_iter_peek_name(&it);

        if (!has_upper(folders, folder)) {
            import_say(im, REMARK_TO_DO, folder, "mount the directory on all hosts; see docs/storage.md",
                       "this directory holds VM disks, so every host must mount the same shared storage at "
                       "this path");
            put_volume(im, folder);
        }
    }
}
