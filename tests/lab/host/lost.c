/*
 * lost.c - preloaded into a host's bindfs, which represents its storage client. While /run/lost exists, reads
 * and writes fail. Flushes still succeed, unless that file contains "flush".
 *
 * Each byte appended to /run/leases is an expired NFS lease: files that were in use before it fail until they
 * are closed, as with Linux's NFS_LOCK_LOST. Files that are opened afterwards work.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

ssize_t pread64(int fd, void *to, size_t len, off_t at);
ssize_t pwrite64(int fd, const void *from, size_t len, off_t at);

#define FDS 1024

static _Atomic off_t lease_of[FDS]; /* the lease under which a descriptor was first used; 0: not used yet */

static bool has_lost_locks(int fd)
{
    struct stat st;
    off_t lease = stat("/run/leases", &st) == 0 ? st.st_size + 1 : 1;

    if (fd < 0 || fd >= FDS) {
        return false;
    }
    if (lease_of[fd] == 0) {
        lease_of[fd] = lease;
    }
    errno = EIO;
    return lease_of[fd] != lease;
}

int close(int fd)
{
    if (fd >= 0 && fd < FDS) {
        lease_of[fd] = 0;
    }
    return (int)syscall(SYS_close, fd);
}

static bool is_lost(bool flush)
{
    int fd = (int)syscall(SYS_openat, AT_FDCWD, "/run/lost", O_RDONLY | O_CLOEXEC, 0);
    char first = '\0';
    bool there = fd >= 0;

    if (there) {
        (void)syscall(SYS_read, fd, &first, (size_t)1);
        (void)close(fd);
    }
    errno = EIO;
    return there && (!flush || first == 'f');
}

ssize_t pread64(int fd, void *to, size_t len, off_t at)
{
    return is_lost(false) || has_lost_locks(fd) ? -1 : syscall(SYS_pread64, fd, to, len, at);
}

ssize_t pwrite64(int fd, const void *from, size_t len, off_t at)
{
    return is_lost(false) || has_lost_locks(fd) ? -1 : syscall(SYS_pwrite64, fd, from, len, at);
}

int fsync(int fd)
{
    return is_lost(true) ? -1 : (int)syscall(SYS_fsync, fd);
}
