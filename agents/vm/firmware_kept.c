#include "vm/firmware_kept.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "vm/firmware.h"
#include "vm/vm.h"

#define MARKER "kept"

/* Opens the marker, because that makes NFS refresh its attributes. Returns 1, 0 if there is none, or -1. */
static int find_marker(const char *dir, struct stat *st)
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd = -1;

    (void)snprintf(path, sizeof path, "%.2000s/" MARKER, dir);
    files_look_anew(path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return errno == ENOENT ? 0 : -1;
    }
    return fstat(fd, st) == 0 ? 1 : -1;
}

int firmware_kept_mark(const char *dir, bool is_kept, struct err *e)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.2000s/" MARKER, dir);
    if (is_kept && access(dir, F_OK) == 0) {
        return files_replace(path, "", 0, 0600, e);
    }
    if (unlink(path) == 0) {
        return files_sync_folder(path, e);
    }
    return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
}

bool firmware_is_kept(const char *dir)
{
    char current[FIRMWARE_PATH_SIZE];
    struct stat st;

    return find_marker(dir, &st) != 0 && !(firmware_dir_of(&vm.domain, current) && strcmp(current, dir) == 0);
}

static bool is_state(const char *name)
{
    return name[0] != '.' && strcmp(name, MARKER) != 0 &&
           strncmp(name, "snapshots", strlen("snapshots")) != 0;
}

static int move_state(const char *dir, const char *aside, struct err *e)
{
    AUTO_CLOSEDIR DIR *d = opendir(dir);
    char to[PATH_MAX];

    if (d == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", dir, strerror(errno));
    }
    for (const struct dirent *f = readdir(d); f != NULL; f = readdir(d)) {
        if (!is_state(f->d_name)) {
            continue;
        }
        (void)snprintf(to, sizeof to, "%.2100s/%s", aside, f->d_name);
        if (renameat(dirfd(d), f->d_name, AT_FDCWD, to) != 0) {
            return err_set(e, RC_IO, "cannot move the kept firmware state to '%s': %s", to, strerror(errno));
        }
        if (files_sync_folder(to, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

/* The name comes from the marker, which is removed last, so that a repetition completes the same directory.
 */
int firmware_kept_set_aside(const char *dir, struct err *e)
{
    char aside[PATH_MAX];
    struct stat st;
    int found = find_marker(dir, &st);

    if (found <= 0) {
        return found == 0 ? RC_OK : err_set(e, RC_IO, "cannot read '%s': %s", dir, strerror(errno));
    }
    (void)snprintf(aside, sizeof aside, "%.2000s.kept-%lld", dir,
                   st.st_mtim.tv_sec * 1000LL + st.st_mtim.tv_nsec / 1000000);
    if (files_mkdirs(aside, 0700, e) != RC_OK || move_state(dir, aside, e) != RC_OK) {
        return e->rc;
    }
    return firmware_kept_mark(dir, false, e);
}
