/* mirror_files.c - the new files of disks that move: as empty as can be, with the old ones' options. */
#include "move/mirror.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "base/files.h"
#include "volume/imagelock.h"
#include "volume/lvm.h"
#include "base/ocf.h"
#include "disk/image.h"
#include "base/virt.h"
#include "volume/volume.h"

#define FULL (1ull << 20)

static void folder_of(const char *path, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%.*s", (int)(strrchr(path, '/') - path), path);
}

/* ---- what is refused ---- */

static int check_qcow2(const struct mirror *v, const struct qcow2 *q, struct err *e)
{
    const char *has = q->snapshots > 0 ? "internal snapshots, which a running VM's copy would lose"
                      : q->encrypted   ? "encrypted contents, which cannot be copied while it runs"
                      : q->data_file   ? "its contents in another file, which cannot be copied while it runs"
                                       : NULL;

    if (has == NULL) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "disk %s (%s) has %s", v->disk, v->from, has);
    err_hint(e, q->snapshots > 0
                    ? "delete them (virsh snapshot-delete), or stop the VM: then they move as well"
                    : "stop the VM first: then it moves as it is");
    return RC_REFUSED;
}

/* What an image takes on its volume, in bytes. */
static unsigned long long taken(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? (unsigned long long)st.st_blocks * 512 : 0;
}

unsigned long long mirrors_written(const struct mirrors *m)
{
    unsigned long long sum = 0;

    for (size_t i = 0; i < m->n; i++) {
        sum += m->v[i].made ? taken(m->v[i].to) : m->v[i].device ? m->v[i].done : 0;
    }
    return sum;
}

static bool is_same_volume(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev;
}

/* What the guest sees of it, in bytes; 0: libvirt does not tell. */
static unsigned long long size_of(const struct mirrors *m, const struct mirror *v)
{
    virDomainBlockInfo info;

    return virDomainGetBlockInfo(m->dom, v->disk, &info, 0) == 0 ? info.capacity : 0;
}

/* A device does not tell what of it is data: all of it is copied. */
static unsigned long long needed(const struct mirrors *m, const struct mirror *v)
{
    struct stat st;

    return stat(v->from, &st) == 0 && S_ISREG(st.st_mode) ? (unsigned long long)st.st_blocks * 512
                                                          : size_of(m, v);
}

/* A full volume would pause every VM that writes there. */
static int check_room(const struct mirrors *m, const struct mirror *first, struct err *e)
{
    char folder[PATH_MAX], other[PATH_MAX];
    unsigned long long need = 0, room;
    struct statvfs fs;

    folder_of(first->to, folder);
    for (size_t i = 0; i < m->n; i++) {
        folder_of(m->v[i].to, other);
        need += !m->v[i].switched && is_same_volume(folder, other) ? needed(m, &m->v[i]) : 0;
    }
    if (statvfs(folder, &fs) < 0) {
        return err_set(e, RC_IO, "'%s': %s", folder, strerror(errno));
    }
    room = (unsigned long long)fs.f_bavail * fs.f_frsize;
    return room >= need + VOLUME_RESERVE
               ? RC_OK
               : err_set(
                     e, RC_REFUSED,
                     "its disks take %llu MiB, and in '%s' %llu MiB are free, of which %llu stay for the VMs "
                     "there; make room first",
                     need >> 20, folder, room >> 20, VOLUME_RESERVE >> 20);
}

/* ---- making them ---- */

static int fill_raw(const struct mirrors *m, const struct mirror *v, int fd, struct err *e)
{
    unsigned long long size = size_of(m, v);

    if (size == 0) {
        return err_set(e, RC_FAILED, "libvirt does not tell the size of disk %s: %s", v->disk, virt_why());
    }
    return ftruncate(fd, (off_t)size) == 0 ? RC_OK
                                           : err_set(e, RC_IO, "cannot make '%s' as large as disk %s: %s",
                                                     v->to, v->disk, strerror(errno));
}

static int fill_qcow2(const struct mirror *v, struct err *e)
{
    struct qcow2 q = {0};
    int rc = qcow2_read(v->from, &q, e);

    rc = rc == RC_OK ? check_qcow2(v, &q, e) : rc;
    return rc == RC_OK ? qcow2_make(v->to, &q, v->below, v->below_format, e) : rc;
}

/* It was made by a job of its own (D6), and is active nowhere yet. */
static int wake(const struct mirror *v, struct err *e)
{
    struct qcow2 q = {0};
    int rc = strcmp(v->old_format, "qcow2") == 0 ? qcow2_read(v->from, &q, e) : RC_OK;

    rc = rc == RC_OK && strcmp(v->old_format, "qcow2") == 0 ? check_qcow2(v, &q, e) : rc;
    return rc == RC_OK ? lvm_volume_activate(v->to, true, e) : rc;
}

/* D3: the name was never used before. */
static int make(struct mirrors *m, struct mirror *v, struct err *e)
{
    struct stat st;
    int fd, rc;

    if (strcmp(v->format, "raw") != 0 && strcmp(v->format, "qcow2") != 0) {
        return err_set(e, RC_REFUSED, "disk %s (%s) is a %s image: only raw and qcow2 move while a VM runs",
                       v->disk, v->from, v->format);
    }
    fd = open(v->to, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot make '%s': %s", v->to, strerror(errno));
    }
    v->made = true;
    if (stat(v->from, &st) == 0 && S_ISREG(st.st_mode)) {
        (void)fchmod(fd, st.st_mode & 0777); /* libvirt hands it over to QEMU's user */
    }
    rc = strcmp(v->format, "raw") == 0 ? fill_raw(m, v, fd, e) : fill_qcow2(v, e);
    (void)close(fd);
    return rc == RC_OK ? files_sync_folder(v->to, e) : rc;
}

int mirrors_make_files(struct mirrors *m, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].device ? RC_OK : volume_make_folders(m->v[i].to, e);
        rc = rc == RC_OK && !m->v[i].device ? check_room(m, &m->v[i], e) : rc;
    }
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].switched ? RC_OK : m->v[i].device ? wake(&m->v[i], e) : make(m, &m->v[i], e);
    }
    if (rc != RC_OK) {
        mirrors_drop_files(m);
    }
    return rc;
}

static void sync_file(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

    if (fd >= 0) {
        (void)fdatasync(fd); /* QEMU does it again, and hears of errors */
        (void)close(fd);
    }
}

static const struct mirrors *synced;

static int sync_all(void)
{
    for (size_t i = 0; i < synced->n; i++) {
        if (!synced->v[i].switched) {
            sync_file(synced->v[i].from);
            sync_file(synced->v[i].to);
        }
    }
    return OCF_SUCCESS;
}

void mirrors_sync(const struct mirrors *m)
{
    struct buf said = BUF_INIT;

    synced = m;
    (void)bounded_ask(sync_all, ocf_int("stall_ms"), &said);
    buf_fini(&said);
}

bool mirror_is_full(const struct mirror *v)
{
    struct statvfs fs;

    return !v->device && statvfs(v->to, &fs) == 0 && (unsigned long long)fs.f_bavail * fs.f_frsize < FULL;
}

void mirrors_drop_files(struct mirrors *m)
{
    for (size_t i = 0; i < m->n; i++) {
        struct mirror *v = &m->v[i];

        /* D3: no job has it, the VM does not, and nobody writes it. */
        if (v->made && !v->switched && v->state == MIRROR_NONE && imagelock_is_written(v->to) != 1) {
            v->made = unlink(v->to) < 0;
        }
    }
}
