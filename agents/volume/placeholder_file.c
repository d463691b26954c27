#include "volume/placeholder_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "volume/mounts.h"

bool is_placeholder(const struct stat *st)
{
    return S_ISREG(st->st_mode) && (st->st_mode & ~(mode_t)(S_IFMT | S_IWUSR)) == (S_ISVTX | 0444);
}

bool placeholder_is_open(pid_t pid)
{
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *de;
    struct stat st;
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    dir = opendir(path);
    while (dir != NULL && (de = readdir(dir)) != NULL) {
        if (fstatat(dirfd(dir), de->d_name, &st, 0) == 0 && is_placeholder(&st)) {
            return true;
        }
    }
    return false;
}

int placeholder_open_dir_if_unmounted(const char *mount_point)
{
    int fd =
        mounts_at(mount_point) == 0 ? open(mount_point, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
    struct stat own, parent;

    /* The volume may have been mounted since mounts_at() checked. */
    if (fd >= 0 &&
        (fstat(fd, &own) < 0 || fstatat(fd, "..", &parent, 0) < 0 || own.st_dev != parent.st_dev)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Recursively deletes the placeholders in a directory, and closes `fd`. Returns whether there were any. */
static bool remove_placeholders_recursively(int fd)
{
    AUTO_CLOSEDIR DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *de;
    struct stat root, st;
    bool found = false;

    if (dir == NULL || fstat(fd, &root) < 0) {
        return false;
    }
    while ((de = readdir(dir)) != NULL) {
        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0 ||
            fstatat(fd, de->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
            continue;
        }
        if (is_placeholder(&st)) {
            (void)unlinkat(fd, de->d_name, 0);
            found = true;
        } else if (S_ISDIR(st.st_mode) && st.st_dev == root.st_dev) {
            found |= remove_placeholders_recursively(
                openat(fd, de->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
            if ((st.st_mode & S_ISVTX) != 0) {
                (void)unlinkat(fd, de->d_name, AT_REMOVEDIR);
            }
        }
    }
    return found;
}

bool placeholders_remove(const char *mount_point)
{
    return remove_placeholders_recursively(placeholder_open_dir_if_unmounted(mount_point));
}
