#include "base/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <linux/magic.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"

bool files_same(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

int files_mkdirs(const char *path, mode_t mode, struct err *e)
{
    char p[PATH_MAX];
    size_t n = strlen(path);

    if (n == 0 || n >= sizeof p) {
        return err_set(e, RC_BAD_INPUT, "'%.100s' is not a valid directory name", path);
    }
    memcpy(p, path, n + 1);
    for (size_t i = 1; i <= n; i++) {
        if (p[i] != '/' && p[i] != '\0') {
            continue;
        }
        p[i] = '\0';
        if (mkdir(p, mode) < 0 && errno != EEXIST) {
            return err_set(e, RC_IO, "cannot create directory '%s': %s", p, strerror(errno));
        }
        p[i] = path[i];
    }
    return RC_OK;
}

void files_look_anew(const char *path)
{
    g_autofree char *dir = g_path_get_dirname(path);
    struct statx st;

    (void)statx(AT_FDCWD, dir, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, &st);
}

int files_open_shared(const char *path, int flags, mode_t mode)
{
    g_autofree char *dir = g_path_get_dirname(path);
    struct statfs fs;
    int fd;

    if ((flags & O_DIRECT) != 0 || statfs(dir, &fs) < 0 || fs.f_type != NFS_SUPER_MAGIC) {
        return open(path, flags, mode);
    }
    fd = open(path, flags | O_DIRECT, mode); /* the kernel then asks for no delegation */
    if (fd < 0) {
        return errno == EINVAL ? open(path, flags, mode) : -1;
    }
    (void)fcntl(fd, F_SETFL, flags); /* reads and writes use the cache as usual */
    return fd;
}

int files_open(const char *path, int flags)
{
    int fd = files_open_shared(path, flags, 0);

    if (fd < 0 && errno == ENOENT) {
        files_look_anew(path);
        fd = files_open_shared(path, flags, 0);
    }
    return fd;
}

int files_read(const char *path, size_t max, struct buf *out, struct err *e)
{
    /* O_NONBLOCK: a FIFO of that name must not hang us. */
    AUTO_CLOSE int fd = files_open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;

    buf_reset(out);
    if (fd < 0) {
        return err_set(e,
                       errno == ENOENT   ? RC_NOT_FOUND
                       : errno == EACCES ? RC_DENIED
                                         : RC_IO,
                       "cannot open '%s': %s", path, strerror(errno));
    }
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a regular file", path);
    }
    if ((unsigned long long)st.st_size > max) {
        return err_set(e, RC_BAD_INPUT, "'%s' is too large (%lld bytes; the limit is %s)", path,
                       (long long)st.st_size, size_text(max).text);
    }
    if (!file_read_bounded(fd, max, out)) {
        return err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    if (out->len > max) {
        return err_set(e, RC_BAD_INPUT, "'%s' grew beyond the limit of %s while it was being read", path,
                       size_text(max).text);
    }
    return RC_OK;
}

size_t read_start_of_file(const char *directory, const char *name, char *out, size_t size)
{
    g_autofree char *path = g_strconcat(directory, directory[0] != '\0' ? "/" : "", name, NULL);
    AUTO_FCLOSE FILE *f = fopen(path, "re");
    size_t len = f != NULL ? fread(out, 1, size - 1, f) : 0;

    out[len] = '\0';
    return len;
}

bool read_first_line_of_file(const char *path, char *out, size_t size)
{
    size_t len = read_start_of_file("", path, out, size);

    out[strcspn(out, "\n")] = '\0';
    return len > 0;
}

void files_remove_directory(const char *path)
{
    AUTO_CLOSEDIR DIR *dir = opendir(path);
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        (void)unlinkat(dirfd(dir), entry->d_name, 0);
    }
    (void)rmdir(path);
}

int files_sync_folder(const char *path, struct err *e)
{
    g_autofree char *dir = g_path_get_dirname(path);
    AUTO_CLOSE int fd = -1;

    fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) < 0) {
        return err_set(e, RC_IO, "cannot sync directory '%s': %s", dir, strerror(errno));
    }
    return RC_OK;
}

/* The first block is allocated, as by qemu-img. QEMU reads it to find the alignment for O_DIRECT. At a hole
 * it assumes 4 KiB, and then refuses an image whose size is not a multiple of that. */
bool files_init_raw_image(int fd, uint64_t bytes)
{
    return pwrite(fd, "", 1, 0) == 1 && ftruncate(fd, (off_t)bytes) == 0;
}

int files_replace(const char *path, const void *data, size_t len, mode_t mode, struct err *e)
{
    char tmp[PATH_MAX];
    int fd, rc = RC_OK;

    if (snprintf(tmp, sizeof tmp, "%s.tmp", path) >= (int)sizeof tmp) {
        return err_set(e, RC_BAD_INPUT, "path '%.100s…' is too long", path);
    }
    fd = files_open_shared(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", tmp, strerror(errno));
    }
    if (!file_write_all(fd, data, len) || fsync(fd) < 0) {
        rc = err_set(e, RC_IO, "cannot write '%s': %s", tmp, strerror(errno));
    }
    if (close(fd) < 0 && rc == RC_OK) {
        rc = err_set(e, RC_IO, "cannot close '%s': %s", tmp, strerror(errno));
    }
    if (rc == RC_OK && rename(tmp, path) < 0) {
        rc = err_set(e, RC_IO, "cannot rename '%s' to '%s': %s", tmp, path, strerror(errno));
    }
    if (rc != RC_OK) {
        (void)unlink(tmp);
        return rc;
    }
    return files_sync_folder(path, e);
}

int files_copy(const char *from, const char *to, size_t max, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct stat st;
    int rc = files_read(from, max, &b, e);

    if (rc == RC_OK) {
        rc = stat(from, &st) == 0 ? files_replace(to, b.data, b.len, 0600, e)
                                  : err_set(e, RC_IO, "'%s': %s", from, strerror(errno));
    }
    if (rc == RC_OK) {
        const struct timespec times[2] = {st.st_atim, st.st_mtim};

        (void)utimensat(AT_FDCWD, to, times, 0);
    }
    return rc;
}

/* ---- locks ---- */

#define NOTE_SIZE 160
#define POLL_MS   20

static struct flock whole(short type)
{
    struct flock l;

    memset(&l, 0, sizeof l); /* OFD locks want l_pid to be zero */
    l.l_type = type;
    l.l_whence = SEEK_SET;
    return l;
}

/* Copies the holder from a lock's note. Returns the uptime at which it was written, or -1. */
static long long read_note(int fd, char *holder, size_t size)
{
    char note[NOTE_SIZE] = "";
    long long uptime_s;

    if (pread(fd, note, sizeof note - 1, 0) < 0) {
        note[0] = '\0';
    }
    (void)snprintf(holder, size, "%.*s", (int)strcspn(note, "\n"), note);
    return sscanf(note, "%*[^\n] %lld", &uptime_s) == 1 ? uptime_s : -1;
}

static int wait_for(int fd, const char *path, long wait_ms, struct err *e)
{
    long until = monotonic_ms() + wait_ms;
    struct flock l = whole(F_WRLCK);
    char who[128];

    while (fcntl(fd, F_OFD_SETLK, &l) < 0) {
        if (errno != EAGAIN && errno != EACCES && errno != EINTR) {
            return err_set(e, RC_IO, "cannot lock '%s': %s", path, strerror(errno));
        }
        if (monotonic_ms() >= until) {
            (void)read_note(fd, who, sizeof who);
            (void)err_set(e, RC_BUSY, "another agent action is in progress: lock file '%s' is held by %s%s",
                          path, *who ? "process " : "an unknown process", who);
            err_hint(e, "wait for that process to exit, or terminate it");
            return RC_BUSY;
        }
        ocf_sleep_ms(POLL_MS);
    }
    return RC_OK;
}

int lock_take(const char *dir, const char *name, long wait_ms, struct err *e)
{
    char path[4096];
    int fd, rc;

    if (snprintf(path, sizeof path, "%s/%s.lock", dir, name) >= (int)sizeof path) {
        return err_set(e, RC_BAD_INPUT, "the path of the lock directory is too long");
    }
    rc = files_mkdirs(dir, 0700, e);
    if (rc != RC_OK) {
        return rc;
    }
    fd = files_open_shared(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open lock file '%s': %s", path, strerror(errno));
    }
    rc = wait_for(fd, path, wait_ms, e);
    if (rc != RC_OK) {
        (void)close(fd);
        return rc;
    }
    return fd;
}

void lock_note(int fd, const char *what)
{
    char text[NOTE_SIZE];
    int n = snprintf(text, sizeof text, "%d (%s)\n%lld\n", (int)getpid(), what,
                     (long long)(clock_ms(CLOCK_BOOTTIME) / 1000));

    if (ftruncate(fd, 0) < 0 || pwrite(fd, text, (size_t)n, 0) < 0) {
        return; /* the lock stands without it */
    }
}

bool lock_last(const char *dir, const char *name, char *what, size_t size, struct lock_time *when)
{
    g_autofree char *path = g_strdup_printf("%s/%s.lock", dir, name);
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    long long uptime_s;
    struct stat st;

    *what = '\0';
    if (fd < 0 || fstat(fd, &st) != 0) {
        return false;
    }
    uptime_s = read_note(fd, what, size);
    if (when != NULL) {
        when->modified = st.st_mtime;
        when->corrected = uptime_s < 0 ? st.st_mtime /* LEGACY: 1.2.0 noted no uptime */
                                       : time(NULL) - (time_t)(clock_ms(CLOCK_BOOTTIME) / 1000 - uptime_s);
    }
    return true;
}

int lock_held(const char *dir, const char *name)
{
    struct flock l = whole(F_WRLCK);
    char path[4096];
    AUTO_CLOSE int fd = -1;

    if (snprintf(path, sizeof path, "%s/%s.lock", dir, name) >= (int)sizeof path) {
        return RC_IO;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return errno == ENOENT ? 0 : RC_IO;
    }
    return fcntl(fd, F_OFD_GETLK, &l) < 0 ? RC_IO : l.l_type != F_UNLCK;
}

/* ---- lists of paths ---- */

#define TEXT_MAX (PATHS_MAX * OCF_VALUE_MAX)

static int add(struct paths *p, const char *line, const char *list, struct err *e)
{
    struct net_disk served;

    if (*line != '/' && !net_disk_parse_name(line, &served)) {
        return err_set(e, RC_BAD_INPUT, "'%s', line %zu: '%.100s' is not an absolute path", list, p->n + 1,
                       line);
    }
    if (p->n == PATHS_MAX) {
        return err_set(e, RC_BAD_INPUT, "'%s' lists more than %d paths", list, PATHS_MAX);
    }
    p->v[p->n++] = line;
    return RC_OK;
}

int paths_read(struct paths *p, bool pairs, struct err *e)
{
    const char *list = ocf_get("paths");
    char *save = NULL;
    int rc;

    memset(p, 0, sizeof *p);
    if (*list == '\0') {
        return err_set(e, RC_BAD_INPUT,
                       "required parameter 'paths' is not set: expected a file with one path per line");
    }
    rc = files_read(list, TEXT_MAX, &p->text, e);
    for (char *line = rc == RC_OK ? strtok_r((char *)p->text.data, "\n", &save) : NULL;
         line != NULL && rc == RC_OK; line = strtok_r(NULL, "\n", &save)) {
        rc = add(p, line, list, e);
    }
    if (rc == RC_OK && (p->n == 0 || (pairs && p->n % 2 != 0))) {
        rc = err_set(e, RC_BAD_INPUT, "'%s' lists %zu paths; expected %s", list, p->n,
                     pairs ? "pairs of source and destination, one path per line"
                           : "at least one path, one per line");
    }
    return rc;
}

void paths_fini(struct paths *p)
{
    buf_fini(&p->text);
    p->n = 0;
}
