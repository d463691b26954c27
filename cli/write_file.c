#include "write_file.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file_io.h"

static bool write_and_close(int fd, const void *data, size_t len)
{
    bool good = fd >= 0 && file_write_all(fd, data, len) && (fsync(fd) == 0 || errno == EINVAL);

    return fd >= 0 && close(fd) == 0 && good;
}

int write_private_file(struct cli *c, const char *path, const void *data, size_t len)
{
    struct stat st;
    bool file = lstat(path, &st) < 0 || S_ISREG(st.st_mode), good;
    char fresh[PATH_MAX] = "";

    if (!file) {
        good = write_and_close(open(path, O_WRONLY | O_TRUNC | O_CLOEXEC), data, len);
    } else if ((size_t)snprintf(fresh, sizeof fresh, "%s.XXXXXX", path) < sizeof fresh) {
        good = write_and_close(mkostemp(fresh, O_CLOEXEC), data, len) && rename(fresh, path) == 0;
    } else {
        fresh[0] = '\0';
        errno = ENAMETOOLONG;
        good = false;
    }
    if (!good) {
        (void)cli_refuse(c, RC_IO, NULL, "cannot write '%s': %s", path, strerror(errno));
        (void)(file && unlink(fresh));
    }
    return good ? 0 : RC_IO;
}
