#include "measure.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/net_disk.h"

#define ANSWER_MS  5000  /* for each file */
#define PIECES_MAX 65536 /* max. extents to sum; beyond that, st_blocks gives the size */
#define DEPTH_MAX  3     /* directory nesting; a TPM's state has one subdirectory */

/* Returns the size of a file's data extents. Holes and merely preallocated space do not count. */
static int64_t file_data_bytes(int fd, const struct stat *st)
{
    int64_t allocated = (int64_t)st->st_blocks * 512, sum = 0;
    off_t at = 0;

    for (unsigned i = 0; i < PIECES_MAX; i++) {
        off_t begin = lseek(fd, at, SEEK_DATA), end;

        if (begin < 0) {
            return errno == ENXIO && sum < allocated ? sum : allocated;
        }
        end = lseek(fd, begin, SEEK_HOLE);
        if (end < 0) {
            break;
        }
        sum += end - begin;
        at = end;
    }
    return allocated;
}

static int64_t directory_entry_data_bytes(int dir_fd, const char *name, unsigned depth);

static int64_t directory_data_bytes(int fd, unsigned depth)
{
    DIR *dir = fdopendir(fd);
    const struct dirent *e;
    int64_t sum = 0;

    if (dir == NULL) {
        (void)close(fd);
        return MEASURE_UNKNOWN;
    }
    while (depth < DEPTH_MAX && (e = readdir(dir)) != NULL) {
        int64_t n = e->d_name[0] != '.' ? directory_entry_data_bytes(dirfd(dir), e->d_name, depth + 1) : 0;

        sum += n > 0 ? n : 0;
    }
    (void)closedir(dir);
    return sum;
}

static int64_t directory_entry_data_bytes(int dir_fd, const char *name, unsigned depth)
{
    int fd = openat(dir_fd, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct stat st = {0};
    int64_t n = MEASURE_UNKNOWN;

    if (fd < 0) {
        return errno == ENOENT ? MEASURE_ABSENT : MEASURE_UNKNOWN;
    }
    if (fstat(fd, &st) == 0 && S_ISDIR(st.st_mode)) {
        return directory_data_bytes(fd, depth);
    }
    if (S_ISREG(st.st_mode)) {
        n = file_data_bytes(fd, &st);
    } else if (S_ISBLK(st.st_mode)) {
        n = lseek(fd, 0, SEEK_END);
    }
    (void)close(fd);
    return n;
}

static int64_t path_data_bytes(const char *path)
{
    int64_t bytes = directory_entry_data_bytes(AT_FDCWD, path, 0);

    /* The size is unknown rather than absent: a missing block device might be active on another host, and
     * a network disk is on a server. */
    return bytes == MEASURE_ABSENT && disk_is_device_or_network(path) ? MEASURE_UNKNOWN : bytes;
}

/* Returns MEASURE_UNKNOWN unless a file system is mounted at `path`, because statvfs() would otherwise
 * report the free space of the host's own disk. */
static int64_t mounted_filesystem_free_bytes(const char *path)
{
    struct statvfs fs;
    struct statx st;

    return statx(AT_FDCWD, path, 0, 0, &st) == 0 && (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 &&
                   statvfs(path, &fs) == 0
               ? (int64_t)(fs.f_bavail * fs.f_frsize)
               : MEASURE_UNKNOWN;
}

/* Runs in the child process: writes one result per path to `out_fd`, then exits. */
static void write_measurements(int64_t (*measure)(const char *path), const char *const *path, size_t n,
                               int out_fd)
{
    for (size_t i = 0; i < n; i++) {
        int64_t bytes = measure(path[i]);

        if (write(out_fd, &bytes, sizeof bytes) != (ssize_t)sizeof bytes) {
            _exit(1);
        }
    }
    _exit(0);
}

static void measure_paths_in_child_process(int64_t (*measure)(const char *path), const char *const *path,
                                           size_t n, int64_t *bytes)
{
    struct pollfd p = {.events = POLLIN};
    int ends[2];
    pid_t child;
    size_t i = 0;

    for (size_t k = 0; k < n; k++) {
        bytes[k] = MEASURE_UNKNOWN;
    }
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    (void)fflush(NULL);
    child = fork();
    if (child == 0) {
        write_measurements(measure, path, n, ends[1]);
    }
    (void)close(ends[1]);
    p.fd = ends[0];
    while (child > 0 && i < n && poll(&p, 1, ANSWER_MS) == 1 &&
           read(ends[0], &bytes[i], sizeof bytes[i]) == (ssize_t)sizeof bytes[i]) {
        i++;
    }
    (void)close(ends[0]);
    if (child > 0) {
        (void)kill(child, SIGKILL);
        (void)waitpid(child, NULL, i == n ? 0 : WNOHANG); /* do not wait for a child that hangs */
    }
}

void measure_file_data_sizes(const char *const *path, size_t n, int64_t *bytes)
{
    measure_paths_in_child_process(path_data_bytes, path, n, bytes);
}

int64_t measure_free_space(const char *mount_point)
{
    int64_t bytes;

    measure_paths_in_child_process(mounted_filesystem_free_bytes, &mount_point, 1, &bytes);
    return bytes;
}
