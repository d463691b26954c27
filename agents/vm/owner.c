#include "vm/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/qemu.h"

/* As that user, whose rights may come from the server alone. */
static bool can_write(const char *path, uid_t uid, gid_t gid)
{
    int fd, why;

    (void)setfsgid(gid);
    (void)setfsuid(uid);
    fd = open(path, O_RDWR | O_CLOEXEC);
    why = errno;
    (void)setfsuid(geteuid());
    (void)setfsgid(getegid());
    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0 || (why != EACCES && why != EPERM);
}

int owner_give(const char *path, pid_t qemu, struct err *e)
{
    uid_t uid;
    gid_t gid;

    if (qemu_user(qemu, &uid, &gid) != RC_OK || can_write(path, uid, gid) || chown(path, uid, gid) == 0) {
        return RC_OK;
    }
    return err_set(e, RC_DENIED, "QEMU's user cannot write to '%s', nor be given it: %s", path,
                   strerror(errno));
}
