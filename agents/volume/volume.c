#include "volume/volume.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/rc.h"
#include "volume/mounts.h"

const char *volume_dir_or_default(void)
{
    return *ocf_get("volume_dir") != '\0' ? ocf_get("volume_dir") : "/var/lib/clusterd/volumes";
}

#define DIRECTORY_MODE 0711

/* Whether a relative path leads out of its starting directory. A ".." alone does not mean that: libvirt
 * writes "web1/../base" for an image whose backing file is "../base". */
static bool path_escapes_directory(const char *path)
{
    int depth = 0;

    for (const char *p = path; depth >= 0 && *p; p += strcspn(p, "/")) {
        p += strspn(p, "/");
        if (strncmp(p, "../", 3) == 0 || strcmp(p, "..") == 0) {
            depth--;
        } else if (strncmp(p, "./", 2) != 0) {
            depth++;
        }
    }
    return depth < 0;
}

bool volume_root_of_path(const char *path, char out[PATH_MAX])
{
    return volume_root_below(ocf_get("volume_dir"), path, out);
}

bool volume_root_below(const char *volumes, const char *path, char out[PATH_MAX])
{
    size_t len = strlen(volumes);
    const char *end =
        strncmp(path, volumes, len) == 0 && path[len] == '/' ? strchr(path + len + 1, '/') : NULL;

    return end != NULL && end > path + len + 1 && !path_escapes_directory(end) &&
           snprintf(out, PATH_MAX, "%.*s", (int)(end - path), path) < PATH_MAX;
}

bool volume_is_mounted(const char *volume)
{
    return mounts_at(volume) == 1;
}

int volume_check_space(const char *path, unsigned long long needed_bytes, unsigned long long *available)
{
    struct statvfs fs;

    if (statvfs(path, &fs) < 0) {
        return RC_IO;
    }
    *available = (unsigned long long)fs.f_bavail * fs.f_frsize;
    return *available >= needed_bytes + VOLUME_RESERVE ? RC_OK : RC_REFUSED;
}

int volume_make_parent_dirs(const char *path, struct err *e)
{
    char volume[PATH_MAX], folder[PATH_MAX];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    if (access(folder, F_OK) == 0) {
        return RC_OK;
    }
    rc = files_mkdirs(folder, DIRECTORY_MODE, e);
    while (rc == RC_OK && volume_root_of_path(folder, volume)) {
        rc = files_sync_folder(folder, e);
        *strrchr(folder, '/') = '\0';
    }
    return rc;
}

void volume_remove_empty_dirs(const char *path)
{
    char volume[PATH_MAX], folder[PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%s", path);
    do {
        *strrchr(folder, '/') = '\0';
        if (!volume_root_of_path(folder, volume) || strcmp(folder + strlen(volume), "/firmware") == 0 ||
            strcmp(folder + strlen(volume), "/.clusterd") == 0) {
            return;
        }
    } while (rmdir(folder) == 0);
}

/* ---- finding a file's volume through the mount table ---- */

const struct mount_entry *mount_table_find_by_mount_point(const struct mount_table *s, const char *path)
{
    const struct mount_entry *m;
    char real[PATH_MAX];

    mounts_resolve(path, real, sizeof real);
    m = mount_table_find_containing(s, real);
    return m != NULL && strcmp(m->point, real) == 0 ? m : NULL;
}

const struct mount_entry *mount_table_find_same_device(const struct mount_table *s,
                                                       const struct mount_entry *m)
{
    for (size_t i = 0; i < s->n; i++) {
        if (s->mount[i].dev == m->dev && strcmp(s->mount[i].point, m->point) != 0) {
            return &s->mount[i];
        }
    }
    return NULL;
}

int volume_mounts_read(struct volume_mounts *s, const char *volume_dir)
{
    if (realpath(volume_dir, s->volumes) == NULL) {
        (void)snprintf(s->volumes, sizeof s->volumes, "%s", volume_dir);
    }
    return mount_table_read(&s->table, MOUNTINFO);
}

void volume_mounts_fini(struct volume_mounts *s)
{
    mount_table_fini(&s->table);
}

bool mount_table_map_path_to_volume(const struct volume_mounts *s, const char *path,
                                    char path_on_volume[PATH_MAX])
{
    const struct mount_entry *m = mount_table_find_containing(&s->table, path);
    char inner[PATH_MAX];

    if (m == NULL || snprintf(inner, sizeof inner, "%s%s", strcmp(m->root, "/") == 0 ? "" : m->root,
                              path_below_directory(path, m->point)) >= (int)sizeof inner) {
        return false;
    }
    for (size_t i = s->table.n; i-- > 0;) {
        const struct mount_entry *v = &s->table.mount[i];
        const char *name = path_below_directory(v->point, s->volumes),
                   *below = path_below_directory(inner, v->root);

        if (name != NULL && name[0] == '/' && strchr(name + 1, '/') == NULL && v->dev == m->dev &&
            below != NULL) {
            return path_on_volume == NULL ||
                   snprintf(path_on_volume, PATH_MAX, "%s%s", v->point, below) < PATH_MAX;
        }
    }
    return false;
}

bool volume_mount_point_of(const char *volume_dir, const char *path, char mount_point[PATH_MAX])
{
    const size_t prefix = strlen(volume_dir);

    if (prefix == 0 || strncmp(path, volume_dir, prefix) != 0 || path[prefix] != '/') {
        return false;
    }
    (void)snprintf(mount_point, PATH_MAX, "%.*s", (int)(prefix + 1 + strcspn(path + prefix + 1, "/")), path);
    return true;
}
