#include "adapters/corosync/conf_file.h"

#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX (1 << 20)

static char *read_with_status(const char *path, struct stat *st, struct err *err)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct buf text = BUF_INIT;
    bool is_read = fd >= 0 && fstat(fd, st) == 0 && file_read_bounded(fd, FILE_MAX, &text);

    if (!is_read || text.len >= FILE_MAX) {
        (void)err_set(err, RC_IO, "cannot read '%s': %s", path, strerror(is_read ? EFBIG : errno));
        buf_fini(&text);
    }
    return (char *)text.data;
}

char *conf_file_read(const char *path, struct err *err)
{
    struct stat st;

    return read_with_status(path, &st, err);
}

/* An operator may save the file while the new one waits for the disk. The operator's version then stays. */
static bool is_as_read(const char *path, const struct stat *st)
{
    struct stat now;

    return stat(path, &now) == 0 && now.st_ino == st->st_ino && now.st_size == st->st_size &&
           now.st_mtim.tv_sec == st->st_mtim.tv_sec && now.st_mtim.tv_nsec == st->st_mtim.tv_nsec;
}

/* A failure is harmless, because a lost change is repeated at the next start. */
static void sync_directory_of(const char *path)
{
    g_autofree char *dir = g_path_get_dirname(path);
    AUTO_CLOSE int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        (void)fsync(fd);
    }
}

/* Keeps the file's owner and mode. */
static int replace(const char *path, const struct stat *st, const struct buf *b, struct err *err)
{
    static GMutex one_writer; /* all threads use the same temporary file */
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locker = g_mutex_locker_new(&one_writer);
    g_autofree char *fresh = g_strconcat(path, ".clusterd", NULL);
    AUTO_CLOSE int fd =
        open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, st->st_mode & 0777);
    bool written = fd >= 0 && write(fd, b->data, b->len) == (ssize_t)b->len &&
                   fchmod(fd, st->st_mode & 0777) == 0 && fchown(fd, st->st_uid, st->st_gid) == 0 &&
                   fsync(fd) == 0;
    int rc;

    if (written && !is_as_read(path, st)) {
        rc = err_set(err, RC_BUSY, "cannot update '%s' because another program is modifying it", path);
    } else if (!written || rename(fresh, path) < 0) {
        rc = err_set(err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    } else {
        sync_directory_of(path);
        return 0;
    }
    (void)unlink(fresh);
    return rc;
}

int conf_file_edit(const char *path, conf_file_edit_fn *edit, const void *ctx, bool *changed, struct err *err)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct stat st = {0};
    AUTO_FREE char *text = read_with_status(path, &st, err);
    int rc = text != NULL ? edit(text, ctx, &b, err) : RC_IO;

    *changed = rc == 0 && (b.len != strlen(text) || memcmp(b.data, text, b.len) != 0);
    return *changed ? replace(path, &st, &b, err) : rc;
}
