#include "volume/mounts.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <libmount/libmount.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/mount_table.h"
#include "common/rc.h"

#define NAMED_MAX 8

void mounts_resolve(const char *path, char *out, size_t size)
{
    const char *name = strrchr(path, '/');
    char folder[PATH_MAX], real[PATH_MAX];

    if (name == NULL || name == path ||
        snprintf(folder, sizeof folder, "%.*s", (int)(name - path), path) >= (int)sizeof folder ||
        realpath(folder, real) == NULL ||
        snprintf(out, size, "%s%s", strcmp(real, "/") == 0 ? "" : real, name) >= (int)size) {
        (void)snprintf(out, size, "%s", path);
    }
}

int mounts_at(const char *path)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    const struct mount_entry *m;

    if (mount_table_read(&table, MOUNTINFO) != RC_OK) {
        return RC_IO;
    }
    m = mount_table_find_containing(&table, path);
    return m != NULL && strcmp(m->point, path) == 0;
}

static bool link_below(int dir, const char *name, const char *path)
{
    char to[PATH_MAX];
    ssize_t n = readlinkat(dir, name, to, sizeof to - 1);

    to[n > 0 ? n : 0] = '\0';
    return n > 0 && path_below_directory(to, path) != NULL;
}

static bool any_link_below(int dir, const char *folder, const char *path)
{
    int fd = openat(dir, folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    AUTO_CLOSEDIR DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    struct dirent *de;
    bool hit = false;

    while (d && !hit && (de = readdir(d))) {
        hit = de->d_name[0] != '.' && link_below(fd, de->d_name, path);
    }
    return hit;
}

static bool uses(int dir, const char *path)
{
    return link_below(dir, "cwd", path) || link_below(dir, "root", path) || link_below(dir, "exe", path) ||
           any_link_below(dir, "fd", path) || any_link_below(dir, "map_files", path);
}

static void process_name(int dir, char *out, size_t size)
{
    AUTO_CLOSE int fd = openat(dir, "comm", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, out, size - 1) : 0;

    out[n > 0 ? n : 0] = '\0';
    out[strcspn(out, "\n")] = '\0';
}

size_t mounts_users(const char *path, char *out, size_t size)
{
    return mounts_users_except(path, NULL, NULL, out, size);
}

size_t mounts_users_except(const char *path, bool (*skip)(pid_t pid, void *arg), void *arg, char *out,
                           size_t size)
{
    AUTO_CLOSEDIR DIR *proc = opendir("/proc");
    size_t n = 0, named = 0, at = 0;
    struct dirent *de;
    char name[64], entry[96];

    *out = '\0';
    while (proc && (de = readdir(proc))) {
        AUTO_CLOSE int dir = isdigit((unsigned char)de->d_name[0])
                                 ? openat(dirfd(proc), de->d_name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                                 : -1;

        if (dir >= 0 && (skip == NULL || !skip((pid_t)strtol(de->d_name, NULL, 10), arg)) &&
            uses(dir, path) && n++ < NAMED_MAX) {
            process_name(dir, name, sizeof name);
            (void)snprintf(entry, sizeof entry, "%s%s (%.16s)", at ? ", " : "", name, de->d_name);
            if (at + strlen(entry) + sizeof ", and 999 more" <= size) { /* half a PID names another process */
                at += (size_t)snprintf(out + at, size - at, "%s", entry);
                named++;
            }
        }
    }
    if (n > named) {
        (void)snprintf(out + at, size - at, ", and %zu more", n - named);
    }
    return n;
}

/* ---- network file systems ---- */

#define FSTAB   "/etc/fstab"
#define MOUNT_S 15

bool netmount_is(const char *type)
{
    static const char *const types[] = {
        "nfs",  "nfs4", "ceph",  "fuse.ceph",    "fuse.ceph-fuse", "glusterfs", "fuse.glusterfs",
        "gfs2", "gpfs", "ocfs2", "fuse.moosefs", "lustre",         "cifs",      "smb3"};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (strcmp(type, types[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* How much of path is the mount point; 0: it lies elsewhere. */
static size_t covers(const char *point, const char *path)
{
    size_t n = strlen(point);

    return n > 1 && path_below_directory(path, point) != NULL ? n : 0;
}

static bool needs_network(const struct mntent *m)
{
    return netmount_is(m->mnt_type) || hasmntopt(m, "_netdev") != NULL;
}

static bool is_ours(const struct mntent *m)
{
    return netmount_is(m->mnt_type) && !hasmntopt(m, "noauto") && !hasmntopt(m, "bg") &&
           !hasmntopt(m, "x-systemd.automount");
}

/* libmount would skip a line that has a comment in place of its last two fields. */
static bool find_fstab_entry(const char *fstab, const char *path, bool with_local, struct netmount *out)
{
    FILE *in = setmntent(fstab, "re");
    struct mntent *m;
    size_t most = 0;
    bool found = false;

    while (in != NULL && (m = getmntent(in)) != NULL) {
        size_t n = strlen(m->mnt_dir);

        while (n > 1 && m->mnt_dir[n - 1] == '/') {
            m->mnt_dir[--n] = '\0';
        }
        n = covers(m->mnt_dir, path);
        if (n > most && n < sizeof out->point) {
            most = n;
            found = with_local || needs_network(m);
            out->is_ours = is_ours(m);
            out->is_nfs = strncmp(m->mnt_type, "nfs", 3) == 0;
            (void)snprintf(out->point, sizeof out->point, "%s", m->mnt_dir);
        }
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
    return found;
}

bool netmount_find(const char *fstab, const char *path, struct netmount *out)
{
    return find_fstab_entry(fstab, path, false, out);
}

/* Resolves the links in as much of the path as exists. Below a bare mount point, the rest is missing. */
static void resolve_existing_part(const char *path, char out[PATH_MAX])
{
    char head[PATH_MAX], real[PATH_MAX];
    char *slash;

    (void)snprintf(head, sizeof head, "%s", path);
    while (realpath(head, real) == NULL) {
        slash = strrchr(head, '/');
        if (slash == NULL || slash == head) {
            (void)snprintf(out, PATH_MAX, "%s", path);
            return;
        }
        *slash = '\0';
    }
    if (snprintf(out, PATH_MAX, "%s%s", real, path + strlen(head)) >= PATH_MAX) {
        (void)snprintf(out, PATH_MAX, "%s", path);
    }
}

/* Whether something is mounted at `point`, or between it and `path`. Also true if that is unknown. */
static bool is_mounted_from(const char *point, const char *path)
{
    char part[PATH_MAX];

    (void)snprintf(part, sizeof part, "%s", covers(point, path) > 0 ? path : point);
    while (strlen(part) > strlen(point)) {
        if (mounts_at(part) != 0) {
            return true;
        }
        *strrchr(part, '/') = '\0';
    }
    return mounts_at(point) != 0;
}

/* Finds the file system that should hold `path`, but is not mounted. */
static bool find_missing_mount(const char *path, bool with_local, struct netmount *m)
{
    char real_path[PATH_MAX], real_point[PATH_MAX];

    resolve_existing_part(path, real_path);
    if (!find_fstab_entry(FSTAB, real_path, with_local, m) && !find_fstab_entry(FSTAB, path, with_local, m)) {
        return false;
    }
    resolve_existing_part(m->point, real_point);
    return !is_mounted_from(real_point, real_path);
}

static int check_mounted(const char *path, bool with_local, struct err *e)
{
    struct netmount m;

    if (!find_missing_mount(path, with_local, &m)) {
        return RC_OK;
    }
    (void)err_set(e, RC_NOT_FOUND, "the %sfile system at '%.200s' in " FSTAB " is not mounted",
                  with_local ? "" : "network ", m.point);
    err_hint(e, "mount it on this host: mount %.200s", m.point);
    return RC_NOT_FOUND;
}

int netmount_check(const char *path, struct err *e)
{
    return check_mounted(path, false, e);
}

int mounts_check_fstab(const char *path, struct err *e)
{
    return check_mounted(path, true, e);
}

int netmount_try(const char *path, struct err *e)
{
    struct netmount m;
    const char *const nfs[] = {"mount", m.point, "-oretry=0", NULL}; /* or it retries for two minutes */
    const char *const other[] = {"mount", m.point, NULL};

    if (!find_missing_mount(path, false, &m) || !m.is_ours) {
        return RC_OK;
    }
    if (program_run_with_timeout(m.is_nfs ? nfs : other, MOUNT_S, e) != RC_OK) {
        err_wrap(e, "cannot mount the storage from " FSTAB);
        return e->rc;
    }
    return RC_OK;
}

long netmount_lease(const char *path)
{
    AUTO_FCLOSE FILE *in = fopen("/proc/self/mountstats", "re");
    char line[8192], at[PATH_MAX];
    size_t most = 0, n = 0;
    const char *word;
    long lease = 0;

    while (in != NULL && fgets(line, sizeof line, in) != NULL) {
        if (sscanf(line, "device %*s mounted on %4095s with", at) == 1) {
            AUTO_FREE char *point = mnt_unmangle(at);

            n = point != NULL ? covers(point, path) : 0;
            if (n > most) {
                most = n;
                lease = 0;
            }
        } else if (n > 0 && n == most && (word = strstr(line, "lease_time=")) != NULL) {
            lease = strtol(word + strlen("lease_time="), NULL, 10);
        }
    }
    return lease;
}
