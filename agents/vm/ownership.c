#include "vm/ownership.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ocf.h"
#include "base/qemu.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "volume/volume.h"

/* Opens the file as that user, because only a file server may know the user's rights. */
static bool is_denied_to_user(const char *path, uid_t uid, gid_t gid)
{
    AUTO_CLOSE int fd = -1;
    int error;

    (void)setfsgid(gid);
    (void)setfsuid(uid);
    fd = open(path, O_RDWR | O_CLOEXEC);
    error = errno;
    (void)setfsuid(geteuid());
    (void)setfsgid(getegid());
    return fd < 0 && (error == EACCES || error == EPERM);
}

struct file_user ownership_get_user(pid_t qemu)
{
    struct file_user user = {.known = false};

    user.known = qemu_user(qemu, &user.uid, &user.gid) == RC_OK;
    return user;
}

void ownership_repair_file(const char *path, struct file_user user)
{
    if (*path == '/' && user.known && is_denied_to_user(path, user.uid, user.gid) &&
        chown(path, user.uid, user.gid) < 0) {
        ocf_say("note: the QEMU user cannot write to '%s', and changing the file's owner failed: %s", path,
                strerror(errno));
    }
}

/* Another owner's file stays as it is, because QEMU might depend on the permissions for others. */
static void deny_others(const char *path, struct file_user user)
{
    char volume[PATH_MAX];
    struct stat st;

    if (!user.known || !volume_root_of_path(path, volume) || stat(path, &st) < 0 || st.st_uid != user.uid) {
        return;
    }
    if ((st.st_mode & S_IRWXO) != 0 && chmod(path, st.st_mode & 07770) < 0) {
        ocf_say("note: all users can access '%s', and changing the file's mode failed: %s", path,
                strerror(errno));
    }
}

void ownership_repair(const struct domain *d, struct file_user user)
{
    const char *variables = *d->nvram.source != '\0' ? d->nvram.source : d->nvram_text;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *disk = &d->disks[i];

        /* libvirt leaves the owner of read-only and shared files alone when a QEMU exits. */
        if (!disk->writable || strcmp(disk->type, "file") != 0) {
            continue;
        }
        if (!disk->shareable) {
            ownership_repair_file(disk->source, user);
        }
        deny_others(disk->source, user);
    }
    ownership_repair_file(variables, user);
    deny_others(variables, user);
}
