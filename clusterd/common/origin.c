#include "common/origin.h"

#include <fcntl.h>
#include <string.h>

#include "common/cleanup.h"

void origin_format_record(const char *path, const struct stat *st, char out[ORIGIN_SIZE])
{
    (void)snprintf(out, ORIGIN_SIZE, "%.4095s\ninode=%llu size=%lld mtime=%lld.%09ld\n", path,
                   (unsigned long long)st->st_ino, (long long)st->st_size, (long long)st->st_mtim.tv_sec,
                   st->st_mtim.tv_nsec);
}

static bool read_origin_record(const char *image, char out[ORIGIN_SIZE])
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd = snprintf(path, sizeof path, "%s" ORIGIN_SUFFIX, image) < (int)sizeof path
                            ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
                            : -1;
    ssize_t n = fd >= 0 ? read(fd, out, ORIGIN_SIZE - 1) : -1;

    out[n > 0 ? n : 0] = '\0';
    return n > 0;
}

/* Returns why the old image left by --keep cannot be reused, or NULL if it still matches `record`. Opens
 * the file instead of using stat(), because that makes NFS refresh its attributes. */
static const char *why_kept_file_unusable(struct origin *o, const char *record)
{
    AUTO_CLOSE int fd = open(o->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    char now[ORIGIN_SIZE];

    if (fd < 0 || fstat(fd, &o->st) < 0) {
        return errno == ENOENT ? "no longer exists" : "cannot be read";
    }
    origin_format_record(o->path, &o->st, now);
    if (!S_ISREG(o->st.st_mode) || strcmp(now, record) != 0) {
        return "has been modified or replaced";
    }
    return o->st.st_nlink > 1 ? "has another hard link" : NULL;
}

bool origin_find_kept_file(const char *current_image, const char *volume_mount_point, struct origin *out)
{
    char record[ORIGIN_SIZE];
    size_t len = strlen(volume_mount_point);

    if (!read_origin_record(current_image, record) || strncmp(record, volume_mount_point, len) != 0 ||
        record[len] != '/' || strstr(record, "/../") != NULL) {
        return false;
    }
    (void)snprintf(out->path, sizeof out->path, "%.*s", (int)strcspn(record, "\n"), record);
    out->obstacle = why_kept_file_unusable(out, record);
    return true;
}
