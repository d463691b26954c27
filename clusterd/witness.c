/*
 * witness.c - the helper program that does the daemon's direct I/O on the witness disk.
 * adapters/witness_disk.h explains why it is a separate process.
 *
 * It does not interpret the witness's data, but refuses to overwrite a device that holds anything else.
 */
#include "adapters/witness_disk.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define SOCKET_FD 0
#define MEMORY_FD 1
#define BLOCK     4096
#define SIZE_MOST (UINT64_C(1) << 30) /* maximum size of a witness file */
#define FLAGS     (O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC)
#define TAKE_MS   1000 /* time to wait for the previous helper process to exit and release its lock */

struct disk {
    const char *path;
    uint64_t size;
    int fd;
    struct stat file; /* the file's identity when it was opened */
};

static int set_disk_error_from_errno(const struct disk *d, const char *failed_action, struct err *err)
{
    int rc = errno == ENOENT || errno == ENXIO ? RC_NOT_FOUND : RC_IO;

    return err_set(err, rc, "cannot %s '%s': %s", failed_action, d->path, strerror(errno));
}

/* ---- one helper per disk on each host ---- */

/*
 * Ensures that only one helper on this host uses the disk. The lock is an abstract socket address, which
 * stays bound until the process exits, even if its I/O hangs. A file lock is not used, because on a shared
 * volume it would also exclude the other nodes.
 */
static int lock_disk_on_this_host(const struct disk *d, const struct stat *st, struct err *err)
{
    const struct timespec pause = {.tv_nsec = 10000000};
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), len, rc;
    dev_t dev = S_ISBLK(st->st_mode) ? st->st_rdev : st->st_dev;

    if (fd < 0) {
        return set_disk_error_from_errno(d, "hold", err);
    }
    len = snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "clusterd-witness/%u:%u/%llu", major(dev),
                   minor(dev), S_ISBLK(st->st_mode) ? 0 : (unsigned long long)st->st_ino);
    for (int ms = 0; (rc = bind(fd, (const struct sockaddr *)&name,
                                (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len))) < 0 &&
                     ms < TAKE_MS;
         ms += 10) {
        (void)nanosleep(&pause, NULL);
    }
    if (rc < 0) {
        (void)err_set(err, RC_BUSY, "an earlier read or write of '%s' is still blocked on this host",
                      d->path);
        err_hint(err, "check the storage and this host's connection to it");
        return RC_BUSY;
    }
    return 0; /* fd stays open, to hold the lock until exit */
}

/* ---- devices ---- */

/* Signatures of common data at the start of a disk. */
static const struct {
    size_t at;
    const char *magic, *what;
} known[] = {
    {512, "EFI PART", "a partition table (GPT)"},
    {0, "XFSB", "an XFS file system"},
    {1080, "\x53\xef", "an ext2, ext3 or ext4 file system"},
    {512, "LABELONE", "an LVM physical volume"},
    {0, "LUKS\xba\xbe", "an encrypted volume (LUKS)"},
    {4096, "\xfc\x4e\x2b\xa9", "a software RAID member (md)"},
    {0, "SBD_SBD_", "an SBD header (Pacemaker fencing)"},
    {65536 + 64, "_BHRfS_M", "a Btrfs file system"},
    {65536, "\x01\x16\x19\x70", "a GFS2 file system"},
    {8192, "OCFSV2", "an OCFS2 file system"},
    {4086, "SWAPSPACE2", "swap space"},
    {3, "NTFS", "an NTFS file system"},
    {510, "\x55\xaa", "a partition table or a FAT file system"},
};

/* Returns true if the block is all zeros or begins with the witness's magic number. */
static bool block_is_empty_or_witness_data(const uint8_t *block)
{
    static const uint8_t zeros[BLOCK];

    return memcmp(block, "cwit", 4) == 0 || memcmp(block, zeros, BLOCK) == 0;
}

static int refuse_disk_with_foreign_data(const struct disk *d, const uint8_t *disk_start, struct err *err)
{
    const char *what = "unrecognized data";

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (memcmp(disk_start + known[i].at, known[i].magic, strlen(known[i].magic)) == 0) {
            what = known[i].what;
            break;
        }
    }
    (void)err_set(err, RC_REFUSED, "'%s' contains %s, so clusterd does not overwrite it", d->path, what);
    err_hint(err,
             "choose another device, or, if its data is no longer needed, erase it: dd if=/dev/zero "
             "of=%.100s bs=1M count=1 oflag=direct",
             d->path);
    return RC_REFUSED;
}

static int check_disk_has_no_foreign_data(const struct disk *d, uint8_t *read_buffer, struct err *err)
{
    if (pread(d->fd, read_buffer, WITNESS_PIECE, 0) != WITNESS_PIECE) {
        return set_disk_error_from_errno(d, "read", err);
    }
    for (size_t at = 0; at < WITNESS_PIECE; at += BLOCK) {
        if (!block_is_empty_or_witness_data(read_buffer + at)) {
            return refuse_disk_with_foreign_data(d, read_buffer, err);
        }
    }
    return 0;
}

static int refuse_too_small_disk(const struct disk *d, struct err *err)
{
    return err_set(err, RC_REFUSED, "'%s' has only %llu MiB available, but a witness needs %llu MiB", d->path,
                   (unsigned long long)d->size >> 20, (unsigned long long)JOURNAL_WITNESS_MIN >> 20);
}

static int open_device(struct disk *d, uint8_t *read_buffer, struct err *err)
{
    struct stat st;
    int block = 0;

    if (stat(d->path, &st) < 0) {
        return set_disk_error_from_errno(d, "find", err);
    }
    if (!S_ISBLK(st.st_mode)) {
        return err_set(err, RC_REFUSED, "'%s' is not a block device", d->path);
    }
    if (lock_disk_on_this_host(d, &st, err) != 0) {
        return err->rc;
    }
    d->fd = open(d->path, FLAGS | O_EXCL); /* fails if the device is mounted or otherwise in use */
    if (d->fd < 0 && errno == EBUSY) {
        return err_set(err, RC_REFUSED,
                       "'%s' is in use on this host: it is mounted, or used by LVM, RAID or multipath",
                       d->path);
    }
    if (d->fd < 0 || ioctl(d->fd, BLKSSZGET, &block) < 0 || ioctl(d->fd, BLKGETSIZE64, &d->size) < 0) {
        return set_disk_error_from_errno(d, "open", err);
    }
    if (block > BLOCK) {
        return err_set(err, RC_REFUSED,
                       "'%s' has a block size of %d bytes, but a witness supports at most %d", d->path, block,
                       BLOCK);
    }
    return d->size < JOURNAL_WITNESS_MIN ? refuse_too_small_disk(d, err)
                                         : check_disk_has_no_foreign_data(d, read_buffer, err);
}

/* ---- files ---- */

/* Opens the witness file's directory, and checks that the volume is mounted there: it must contain the
 * .clusterd directory that a volume's first start creates. In an empty mount point, each host would create
 * its own witness file and get a vote from it. */
static int open_volume_dir(const struct disk *d, struct err *err)
{
    char path[PATH_MAX];
    struct stat st;
    int dir;

    (void)snprintf(path, sizeof path, "%s", d->path);
    dir = open(dirname(path), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0 || fstatat(dir, ".clusterd", &st, AT_SYMLINK_NOFOLLOW) < 0) {
        (void)set_disk_error_from_errno(d, "find the volume that holds", err);
        err_hint(err, "check that the volume's storage is mounted on this host");
        return -1;
    }
    return dir;
}

/* Sizes a new witness file to the largest power of two, up to SIZE_MOST, that fits in the volume's free
 * space. Two nodes that create the file simultaneously thus choose the same size. */
static int set_new_witness_file_size(struct disk *d, struct err *err)
{
    struct statvfs fs;

    if (fstatvfs(d->fd, &fs) < 0) {
        return set_disk_error_from_errno(d, "get the status of", err);
    }
    for (d->size = SIZE_MOST; d->size > (uint64_t)fs.f_bavail * fs.f_frsize; d->size /= 2) {
    }
    if (d->size < JOURNAL_WITNESS_MIN) {
        return refuse_too_small_disk(d, err);
    }
    return ftruncate(d->fd, (off_t)d->size) < 0 || fsync(d->fd) < 0
               ? set_disk_error_from_errno(d, "allocate space for", err)
               : 0;
}

static int open_file(struct disk *d, struct err *err)
{
    int dir = open_volume_dir(d, err), flags = FLAGS | O_CREAT | O_NOFOLLOW;
    struct statfs fs;
    struct stat st;

    if (dir < 0) {
        return err->rc;
    }
    /* Some kernels accept O_DIRECT on a tmpfs, but cache the data anyway. */
    if (fstatfs(dir, &fs) == 0 && fs.f_type == TMPFS_MAGIC) {
        errno = EINVAL;
    } else {
        d->fd = openat(dir, strrchr(d->path, '/') + 1, flags, 0600);
    }
    if (d->fd < 0 && errno == EINVAL) {
        (void)err_set(
            err, RC_REFUSED,
            "the file system of '%s' does not support direct I/O (O_DIRECT), which a witness requires",
            d->path);
        err_hint(err, "put the witness on another volume or on a block device");
        return RC_REFUSED;
    }
    if (d->fd < 0 || fstat(d->fd, &st) < 0) {
        return set_disk_error_from_errno(d, "open", err);
    }
    if (!S_ISREG(st.st_mode)) {
        return err_set(err, RC_REFUSED, "'%s' is not a regular file", d->path);
    }
    if (lock_disk_on_this_host(d, &st, err) != 0 || fstat(d->fd, &d->file) < 0) {
        return err->rc ? err->rc : set_disk_error_from_errno(d, "get the status of", err);
    }
    d->size = (uint64_t)d->file.st_size / BLOCK * BLOCK;
    return d->size == 0                    ? set_new_witness_file_size(d, err)
           : d->size < JOURNAL_WITNESS_MIN ? refuse_too_small_disk(d, err)
                                           : 0;
}

/* ---- reads and writes ---- */

/* Checks that the path still leads to the open file. If the file was deleted, replaced or hidden by a
 * mount, other nodes would use a different witness than this one. */
static int check_file_was_not_replaced(const struct disk *d, struct err *err)
{
    struct stat st;

    if (d->file.st_ino == 0) { /* a block device */
        return 0;
    }
    if (stat(d->path, &st) < 0) {
        return set_disk_error_from_errno(d, "find", err);
    }
    return st.st_ino == d->file.st_ino && st.st_dev == d->file.st_dev
               ? 0
               : err_set(err, RC_IO, "the witness file '%s' was replaced while it was in use", d->path);
}

static int do_io_request(const struct disk *d, const struct witness_io_request *a, uint8_t *data,
                         struct err *err)
{
    if (check_file_was_not_replaced(d, err) != 0) {
        return err->rc;
    }
    for (size_t at = 0; at < a->len;) {
        off_t offset = (off_t)(a->offset + at);
        ssize_t n = a->write ? pwrite(d->fd, data + at, a->len - at, offset)
                             : pread(d->fd, data + at, a->len - at, offset);

        if (n <= 0) {
            errno = n == 0 ? ENXIO : errno; /* the disk has shrunk */
            return set_disk_error_from_errno(d, a->write ? "write" : "read", err);
        }
        at += (size_t)n;
    }
    return 0;
}

int main(int argc, char **argv)
{
    struct disk d = {.path = argc == 4 ? argv[3] : "", .fd = -1};
    uint8_t *data = mmap(NULL, WITNESS_PIECE, PROT_READ | PROT_WRITE, MAP_SHARED, MEMORY_FD, 0);
    struct witness_reply r;
    struct witness_io_request a;
    int rc;

    if (argc != 4 || strcmp(argv[1], WITNESS_PROTOCOL) != 0 || d.path[0] != '/' || data == MAP_FAILED) {
        (void)fprintf(stderr, "witness: this is an internal helper of clusterd; do not run it directly\n");
        return 2;
    }
    do {
        memset(&r, 0, sizeof r);
        if (d.fd < 0) {
            rc = strcmp(argv[2], "device") == 0 ? open_device(&d, data, &r.err) : open_file(&d, &r.err);
        } else {
            rc = do_io_request(&d, &a, data, &r.err);
        }
        r.size = d.size;
    } while (send(SOCKET_FD, &r, sizeof r, MSG_NOSIGNAL) == sizeof r && rc == 0 &&
             recv(SOCKET_FD, &a, sizeof a, 0) == sizeof a && a.len <= WITNESS_PIECE);
    return 0;
}
