#include "import/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/rc.h"
#include "common/units.h"

#define RESERVE_MAX (UINT64_C(1) << 30) /* the journal may be on the same file system */

static const char *directory(void)
{
    const char *chosen = getenv("TMPDIR");

    return chosen != NULL && *chosen != '\0' ? chosen : "/var/tmp";
}

int scratch_create(char path[PATH_MAX], struct err *e)
{
    int fd = open(directory(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    if (fd < 0 && errno == EOPNOTSUPP) { /* as on NFS */
        (void)snprintf(path, PATH_MAX, "%s/clusterd-import-XXXXXX", directory());
        fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0) {
            (void)unlink(path);
        }
    }
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create a temporary file in '%s': %s", directory(), strerror(errno));
    }
    (void)snprintf(path, PATH_MAX, "/proc/%d/fd/%d", (int)getpid(), fd);
    return fd;
}

int scratch_check_space(int fd, uint64_t bytes, struct err *e)
{
    struct statvfs status;
    uint64_t available, reserve;

    if (fstatvfs(fd, &status) != 0) {
        return err_set(e, RC_IO, "cannot read the free space of '%s': %s", directory(), strerror(errno));
    }
    available = (uint64_t)status.f_bavail * status.f_frsize;
    reserve = (uint64_t)status.f_blocks * status.f_frsize / 10;
    if (available < bytes + (reserve < RESERVE_MAX ? reserve : RESERVE_MAX)) {
        (void)err_set(e, RC_REFUSED, "'%s' has only %s free for temporary files", directory(),
                      size_text(available).text);
        err_hint(e, "set TMPDIR to a directory with more free space");
        return RC_REFUSED;
    }
    return RC_OK;
}

int scratch_write(int fd, uint64_t at, const uint8_t *data, size_t len, struct err *e)
{
    int rc;

    if (len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0)) {
        return RC_OK;
    }
    rc = scratch_check_space(fd, len, e);
    if (rc == RC_OK && pwrite(fd, data, len, (off_t)at) != (ssize_t)len) {
        return err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
    }
    return rc;
}
