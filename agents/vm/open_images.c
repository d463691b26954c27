#include "vm/open_images.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"

/* True if a file that QEMU has open is the image `file`. `st` is the open file's status, or nullptr if
 * unknown. `has_image_path` is true if the open file has the image's path. `recorded_inode` is the image's
 * inode in the cluster's record, or 0. */
static bool is_same_image(const struct stat *st, bool has_image_path, const struct image_file *file,
                          uint64_t recorded_inode)
{
    if (st == nullptr) {
        return has_image_path && file->entry.inode != 0 &&
               (recorded_inode == 0 || file->entry.inode == recorded_inode);
    }
    /* A remounted volume has a different device number, but the same inodes. */
    return st->st_ino == file->entry.inode &&
           (st->st_dev == file->dev || st->st_ino == recorded_inode || has_image_path);
}

static enum open_state image_open_state_of_fd(int proc_fd_dir, const char *fd_name,
                                              const struct image_file *file, const char *resolved_image_path,
                                              uint64_t recorded_inode)
{
    size_t len = strlen(resolved_image_path);
    char link[PATH_MAX];
    ssize_t n = readlinkat(proc_fd_dir, fd_name, link, sizeof link - 1);
    struct stat st, mode;
    bool known, named;

    link[n > 0 ? n : 0] = '\0';
    if (link[0] != '/' || strncmp(link, "/dev/", 5) == 0) {
        return NOT_OPEN;
    }
    named = strncmp(link, resolved_image_path, len) == 0 &&
            (link[len] == '\0' || strcmp(link + len, " (deleted)") == 0);
    known = fstatat(proc_fd_dir, fd_name, &st, 0) == 0 && S_ISREG(st.st_mode);
    if (is_same_image(known ? &st : nullptr, named, file, recorded_inode)) {
        return fstatat(proc_fd_dir, fd_name, &mode, AT_SYMLINK_NOFOLLOW) == 0 && (mode.st_mode & S_IWUSR) != 0
                   ? OPEN_WRITING
                   : OPEN_READING;
    }
    return named || (known && st.st_ino == recorded_inode) ? OPEN_UNNAMED : NOT_OPEN;
}

enum open_state image_open_state_in_qemu(int pid, const struct image_file *file,
                                         const struct image_entry *recorded)
{
    char path[64], real[PATH_MAX];
    enum open_state held = NOT_OPEN;
    const struct dirent *de;
    bool unnamed = false;
    AUTO_CLOSEDIR DIR *dir = nullptr;

    if (realpath(file->entry.path, real) == nullptr) {
        (void)snprintf(real, sizeof real, "%s", file->entry.path);
    }
    (void)snprintf(path, sizeof path, "/proc/%d/fd", pid);
    dir = opendir(path);
    while (dir != nullptr && (de = readdir(dir)) != nullptr) {
        enum open_state one = image_open_state_of_fd(dirfd(dir), de->d_name, file, real,
                                                     recorded != nullptr ? recorded->inode : 0);

        unnamed = unnamed || one == OPEN_UNNAMED;
        held = one != OPEN_UNNAMED && one > held ? one : held;
    }
    return held == NOT_OPEN && unnamed ? OPEN_UNNAMED : held;
}
