#include "volume/volume.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/buf.h"
#include "common/cleanup.h"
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

/* Terminates and unescapes the line's next field in place. Returns NULL after the last field. */
static char *next_mountinfo_field(char **at)
{
    char *begin = *at, *end = begin != NULL ? strpbrk(begin, " \n") : NULL;

    *at = end != NULL && *end == ' ' ? end + 1 : NULL;
    if (end != NULL) {
        *end = '\0';
        mounts_unescape(begin);
    }
    return end != NULL ? begin : NULL;
}

/* Parses one mountinfo line: "36 35 98:0 /root /point options ... - type ..." */
static bool parse_mountinfo_line(char *line, struct mount_table_entry *m)
{
    const char *id = next_mountinfo_field(&line), *parent = next_mountinfo_field(&line), *word;

    m->dev = next_mountinfo_field(&line);
    m->root = next_mountinfo_field(&line);
    m->point = next_mountinfo_field(&line);
    do { /* skip the optional fields, up to the "-" that ends them */
        word = next_mountinfo_field(&line);
    } while (word != NULL && strcmp(word, "-") != 0);
    word = next_mountinfo_field(&line);
    m->type = word != NULL ? word : "";
    m->id = id != NULL ? (int)strtol(id, NULL, 10) : 0;
    return parent != NULL && m->dev != NULL && m->root != NULL && m->point != NULL;
}

int mount_table_parse(struct mount_table *s, const char *mountinfo, const char *volume_dir)
{
    size_t lines = 1;

    *s = (struct mount_table){.text = strdup(mountinfo)};
    for (const char *p = mountinfo; *p; p++) {
        lines += *p == '\n';
    }
    s->mount = calloc(lines, sizeof *s->mount);
    if (s->text == NULL || s->mount == NULL) {
        return RC_NO_MEMORY;
    }
    for (char *line = s->text, *next; *line; line = next) {
        next = line + strcspn(line, "\n");
        next += *next == '\n';
        s->n += parse_mountinfo_line(line, &s->mount[s->n]);
    }
    if (realpath(volume_dir, s->volumes) == NULL) {
        (void)snprintf(s->volumes, sizeof s->volumes, "%s", volume_dir);
    }
    return RC_OK;
}

int mount_table_init(struct mount_table *s, int pid, const char *volume_dir)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[64];
    int rc;

    *s = (struct mount_table){.n = 0};
    (void)snprintf(path, sizeof path, pid > 0 ? "/proc/%d/mountinfo" : "/proc/self/mountinfo", pid);
    rc = mounts_read(path, &b);
    return rc == RC_OK ? mount_table_parse(s, (const char *)b.data, volume_dir) : rc;
}

void mount_table_fini(struct mount_table *s)
{
    free(s->text);
    free(s->mount);
    *s = (struct mount_table){.n = 0};
}

const struct mount_table_entry *mount_table_find_by_mount_point(const struct mount_table *s, const char *path)
{
    char real[PATH_MAX];

    mounts_resolve(path, real, sizeof real);
    for (size_t i = s->n; i-- > 0;) {
        if (strcmp(s->mount[i].point, real) == 0) {
            return &s->mount[i];
        }
    }
    return NULL;
}

const struct mount_table_entry *mount_table_find_same_device(const struct mount_table *s,
                                                             const struct mount_table_entry *m)
{
    for (size_t i = 0; i < s->n; i++) {
        if (strcmp(s->mount[i].dev, m->dev) == 0 && strcmp(s->mount[i].point, m->point) != 0) {
            return &s->mount[i];
        }
    }
    return NULL;
}

/* Returns the part of `path` below `folder`: "" if both are equal, NULL if the path is outside. */
static const char *path_relative_to_directory(const char *path, const char *folder)
{
    size_t n = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

    return strncmp(path, folder, n) == 0 && (path[n] == '/' || path[n] == '\0') ? path + n : NULL;
}

/* Returns the mount that contains a path: the one with the longest mount point, and among those the
 * topmost. */
static const struct mount_table_entry *find_mount_containing_path(const struct mount_table *s,
                                                                  const char *path)
{
    const struct mount_table_entry *found = NULL;

    for (size_t i = 0; i < s->n; i++) {
        if (path_relative_to_directory(path, s->mount[i].point) != NULL &&
            (found == NULL || strlen(s->mount[i].point) >= strlen(found->point))) {
            found = &s->mount[i];
        }
    }
    return found;
}

bool mount_table_map_path_to_volume(const struct mount_table *s, const char *path,
                                    char path_on_volume[PATH_MAX])
{
    const struct mount_table_entry *m = find_mount_containing_path(s, path);
    char inner[PATH_MAX];

    if (m == NULL || snprintf(inner, sizeof inner, "%s%s", strcmp(m->root, "/") == 0 ? "" : m->root,
                              path_relative_to_directory(path, m->point)) >= (int)sizeof inner) {
        return false;
    }
    for (size_t i = s->n; i-- > 0;) {
        const struct mount_table_entry *v = &s->mount[i];
        const char *name = path_relative_to_directory(v->point, s->volumes),
                   *below = path_relative_to_directory(inner, v->root);

        if (name != NULL && name[0] == '/' && strchr(name + 1, '/') == NULL && strcmp(v->dev, m->dev) == 0 &&
            below != NULL) {
            return path_on_volume == NULL ||
                   snprintf(path_on_volume, PATH_MAX, "%s%s", v->point, below) < PATH_MAX;
        }
    }
    return false;
}
