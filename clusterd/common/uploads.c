#include "common/uploads.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"

void uploads_unlink(int directory, const char *name, int fd)
{
    struct stat own, named;

    if (fstat(fd, &own) == 0 && fstatat(directory, name, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
        own.st_ino == named.st_ino) {
        (void)unlinkat(directory, name, 0);
    }
}

static void delete_if_abandoned(int directory, const char *name, time_t idle_s)
{
    AUTO_CLOSE int fd = openat(directory, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct stat st;

    if (fd >= 0 && fstat(fd, &st) == 0 && (idle_s == 0 || time(NULL) - st.st_mtime > idle_s) &&
        flock(fd, LOCK_EX | LOCK_NB) == 0) {
        uploads_unlink(directory, name, fd);
    }
}

void uploads_delete_abandoned(const char *volume, time_t idle_s)
{
    AUTO_CLOSEDIR DIR *entries = NULL;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/" IMAGES_DIRECTORY, volume);
    entries = opendir(path);
    for (const struct dirent *f; entries != NULL && (f = readdir(entries)) != NULL;) {
        if (strncmp(f->d_name, UPLOAD_PARTIAL, strlen(UPLOAD_PARTIAL)) == 0) {
            delete_if_abandoned(dirfd(entries), f->d_name, idle_s);
        }
    }
}
