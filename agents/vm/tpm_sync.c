/*
 * tpm_sync.c - a library that is preloaded into swtpm, and makes its state files survive a crash.
 *
 * swtpm writes a temporary file and renames it over the state, without syncing either. A crash could leave an
 * empty or older state. With this library, the guest's TPM command completes only when the new state is
 * stored. Unlike an attribute of the directory, that works on every file system.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Returns 0, or -1 with errno set. EINVAL means that the file system has nothing to sync. */
static int sync_path(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC), error;

    if (fd < 0) {
        return -1;
    }
    error = fsync(fd) == 0 || errno == EINVAL ? 0 : errno;
    (void)close(fd);
    errno = error;
    return error == 0 ? 0 : -1;
}

int rename(const char *from, const char *to)
{
    char directory[PATH_MAX];

    if (sync_path(from) < 0 || renameat(AT_FDCWD, from, AT_FDCWD, to) < 0) {
        return -1;
    }
    (void)snprintf(directory, sizeof directory, "%s", to);
    return sync_path(dirname(directory));
}
