#include "volume/imagelock.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define USED     100
#define UNSHARED 200
/* Of QEMU's permissions "write" matters here: a writer uses it and shares it with nobody. */
#define READ  0
#define WRITE 1

static int byte(int fd, int cmd, short type, off_t at, struct flock *l)
{
    memset(l, 0, sizeof *l);
    l->l_type = type;
    l->l_whence = SEEK_SET;
    l->l_start = at;
    l->l_len = 1;
    return fcntl(fd, cmd, l);
}

/* Whether somebody else holds the byte: -1 with errno when that cannot be asked. */
static int held(int fd, off_t at)
{
    struct flock l;

    return byte(fd, F_OFD_GETLK, F_WRLCK, at, &l) < 0 ? -1 : l.l_type != F_UNLCK;
}

int imagelock_drop(int fd)
{
    struct flock l;
    int rc = byte(fd, F_OFD_SETLK, F_UNLCK, USED + WRITE, &l);

    return byte(fd, F_OFD_SETLK, F_UNLCK, UNSHARED + WRITE, &l) < 0 ? -1 : rc;
}

int imagelock_take(int fd)
{
    struct flock l;
    int writes, forbids;

    /* First lock, then look, as QEMU does: of two at the same moment at least one sees the other. */
    if (byte(fd, F_OFD_SETLK, F_RDLCK, USED + WRITE, &l) < 0 ||
        byte(fd, F_OFD_SETLK, F_RDLCK, UNSHARED + WRITE, &l) < 0) {
        return -1;
    }
    forbids = held(fd, UNSHARED + WRITE);
    writes = forbids == 0 ? held(fd, USED + WRITE) : 0;
    if (forbids == 0 && writes == 0) {
        return 1;
    }
    if (forbids >= 0 && writes >= 0) {
        return imagelock_drop(fd) < 0 ? -1 : 0;
    }
    return -1;
}

int imagelock_take_to_read(int fd)
{
    struct flock l;
    int writes;

    if (byte(fd, F_OFD_SETLK, F_RDLCK, USED + READ, &l) < 0 ||
        byte(fd, F_OFD_SETLK, F_RDLCK, UNSHARED + WRITE, &l) < 0) {
        return -1;
    }
    writes = held(fd, USED + WRITE);
    return writes < 0 ? -1 : writes == 0;
}

int imagelock_is_used(const char *path)
{
    struct flock l = {.l_type = F_WRLCK, .l_whence = SEEK_SET}; /* whatever byte is locked */
    /* D3: an NFS 4 client that only reads may get a delegation, and then does not ask the server for the
     * locks of other readers. Opening for writing ends all read delegations. */
    AUTO_CLOSE int fd = files_open_shared(path, O_RDWR | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW, 0);

    if (fd < 0) {
        return errno == ENOENT ? 0 : -1;
    }
    return fcntl(fd, F_OFD_GETLK, &l) < 0 ? -1 : l.l_type != F_UNLCK;
}

/* Read-only is enough to find writers: NFS grants no read delegation while the file is open for writing. */
static int probe(const char *path, off_t at)
{
    AUTO_CLOSE int fd = files_open_shared(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK, 0);

    if (fd < 0) {
        return -1;
    }
    return held(fd, at);
}

int imagelock_is_written(const char *path)
{
    return probe(path, USED + WRITE);
}

bool imagelock_admits_writer(const char *path)
{
    return probe(path, USED + WRITE) == 0 && probe(path, UNSHARED + WRITE) == 0;
}

bool imagelock_conflicts(const char *path)
{
    return probe(path, USED + WRITE) == 1 && probe(path, UNSHARED + WRITE) == 0;
}

int imagelock_wait_until_unused(const char *path, struct err *e)
{
    enum { WAIT_MS = 20000, POLL_MS = 100 };
    struct stat st;

    for (int waited = 0; stat(path, &st) == 0 && S_ISREG(st.st_mode) && imagelock_is_used(path) == 1;
         waited += POLL_MS) {
        if (waited >= WAIT_MS) {
            return err_set(e, RC_BUSY, "image '%s' is open in a QEMU process, qemu-img or qemu-nbd (C7)",
                           path);
        }
        (void)usleep(POLL_MS * 1000);
    }
    return RC_OK;
}
