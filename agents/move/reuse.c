#include "move/reuse.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/cleanup.h"
#include "common/origin.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/ocf.h"
#include "volume/imagelock.h"
#include "volume/volume.h"
#include "disk/copy_data.h"
#include "disk/image_set.h"

#define OFFERS_MAX  128
#define USERS_MAX   (16u << 20)
#define PROBE_BYTES (4 << 20) /* a multiple of every file system's block size */

static struct offer {
    const char *from;
    struct origin kept;
} offers[OFFERS_MAX];
static size_t n_offers;

static struct offer *find_reuse_candidate(const char *source_image)
{
    for (size_t i = 0; i < n_offers; i++) {
        if (strcmp(offers[i].from, source_image) == 0) {
            return &offers[i];
        }
    }
    return NULL;
}

/* Reports why an old image that --keep left behind (a "kept file") is not reused. Only the first reason is
 * reported, because later ones might be its consequences. */
static void report_kept_file_not_reused(const struct origin *kept, const char *obstacle, const char *detail)
{
    static bool reported;

    if (!reported) {
        (void)ocf_fail(OCF_SUCCESS, "a full copy was needed, because the kept file '%.150s' %s%.150s",
                       kept->path, obstacle, detail);
    }
    reported = true;
}

/* Returns true if the cluster's list of images in use (the parameter `disk_users`) names the kept file, or
 * if that list is unavailable. File locks alone would not reveal that a stopped VM uses the file. */
static bool kept_file_is_possibly_in_use(const struct origin *kept)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct err e = ERR_INIT;
    char *rest, *user;

    if (*ocf_get("disk_users") == '\0' || files_read(ocf_get("disk_users"), USERS_MAX, &list, &e) != RC_OK) {
        report_kept_file_not_reused(kept, "may be in use by another VM", "");
        return true;
    }
    for (rest = (char *)list.data; (user = strsep(&rest, "\n")) != NULL;) {
        const char *path = strsep(&user, "\t");

        if (user != NULL && files_same(path, kept->path)) {
            report_kept_file_not_reused(kept, "is in use by ", user);
            return true;
        }
    }
    return false;
}

static bool can_be_reflinked(const struct origin *kept)
{
    AUTO_CLOSE int from = open(kept->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    AUTO_CLOSE int to = -1;
    const struct file_clone_range start = {
        .src_fd = from, .src_length = kept->st.st_size > PROBE_BYTES ? PROBE_BYTES : 0}; /* 0: all */
    char probe[PATH_MAX + 16];

    (void)snprintf(probe, sizeof probe, "%s.XXXXXX", kept->path);
    to = from >= 0 ? mkostemp(probe, O_CLOEXEC) : -1;
    return to >= 0 && unlink(probe) == 0 && ioctl(to, FICLONERANGE, &start) == 0;
}

bool reuse_add_candidate_file(const char *source_image, const char *destination_path)
{
    char volume[PATH_MAX];
    struct origin kept;

    if (n_offers == OFFERS_MAX || !volume_root_of_path(destination_path, volume) ||
        !origin_find_kept_file(source_image, volume, &kept)) {
        return false;
    }
    if (!ocf_bool("reuse") && (kept.obstacle != NULL || !can_be_reflinked(&kept))) {
        return false;
    }
    if (kept.obstacle == NULL && imagelock_is_used(kept.path) != 0) {
        kept.obstacle = "is open in another process";
    }
    if (kept.obstacle != NULL) {
        report_kept_file_not_reused(&kept, kept.obstacle, "");
        return false;
    }
    if (kept_file_is_possibly_in_use(&kept)) {
        return false;
    }
    offers[n_offers++] = (struct offer){source_image, kept};
    return true;
}

void reuse_drop_candidate_file(const char *source_image, const char *reason)
{
    struct offer *o = find_reuse_candidate(source_image);

    if (o != NULL) {
        report_kept_file_not_reused(&o->kept, "cannot be updated: ", reason);
        *o = offers[--n_offers];
    }
}

/* If one kept file cannot be reused, none is, because one of them might be the backing file of another. */
void reuse_none_if_any_is_a_backing_file(void)
{
    static struct base_image bases[OFFERS_MAX];
    struct err e = ERR_INIT;

    for (size_t i = 0; i < n_offers; i++) {
        bases[i] = (struct base_image){.dev = offers[i].kept.st.st_dev, .ino = offers[i].kept.st.st_ino};
    }
    if (n_offers > 0 &&
        image_scan_volumes_for_overlays(bases, n_offers, ocf_get("volume_dir"), &e) != RC_OK) {
        report_kept_file_not_reused(&offers[0].kept, "may be the backing file of another image: ", e.msg);
        n_offers = 0;
    }
    for (size_t i = 0; i < n_offers; i++) {
        if (bases[i].above[0] != '\0') {
            report_kept_file_not_reused(&offers[i].kept, "is the backing file of ", bases[i].above);
            n_offers = 0;
        }
    }
}

uint64_t reuse_kept_file_allocated_bytes(const char *source_image)
{
    const struct offer *o = find_reuse_candidate(source_image);

    return o != NULL && ocf_bool("reuse") ? copy_estimate_bytes_for_file(&o->kept.st) : 0;
}

/* Locks the file that an earlier migration kept, and renames it to `to`. Returns its descriptor, or -1.
 * Fails if the file has changed since it was chosen, because copying the VM's other disks might have taken
 * hours. */
static int lock_and_rename_kept_file(const struct offer *o, const char *to)
{
    const char *path = o->kept.path;
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    char before[ORIGIN_SIZE], now[ORIGIN_SIZE] = "";
    struct stat st;

    origin_format_record(path, &o->kept.st, before);
    if (fd >= 0 && imagelock_take(fd) == 1 && fstat(fd, &st) == 0) {
        origin_format_record(path, &st, now);
    }
    if (strcmp(before, now) == 0 && access(to, F_OK) < 0 && rename(path, to) == 0) {
        reuse_delete_kept_file_record(path);
        reuse_delete_kept_file_record(o->from);
        return fd;
    }
    report_kept_file_not_reused(&o->kept, "is in use, or cannot be renamed", "");
    n_offers = 0; /* reuse none: the other kept files might be this one's backing files */
    if (fd >= 0) {
        (void)close(fd);
    }
    return -1;
}

static bool reflink_kept_file(const struct offer *o, int to)
{
    AUTO_CLOSE int from = open(o->kept.path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);

    if (from >= 0 && ioctl(to, FICLONE, from) == 0) {
        return true;
    }
    report_kept_file_not_reused(&o->kept, "cannot be reflinked: ", strerror(errno));
    return false;
}

int reuse_kept_file_or_create_target(const char *from, const char *to, bool *reused, struct err *e)
{
    const struct offer *o = find_reuse_candidate(from);
    int fd = o != NULL && ocf_bool("reuse") ? lock_and_rename_kept_file(o, to) : -1;

    *reused = fd >= 0;
    if (*reused) {
        return fd;
    }
    fd = open(to, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", to, strerror(errno));
    }
    if (o != NULL && !ocf_bool("reuse")) {
        /* A failed reflink may leave some blocks, which a plain copy would not overwrite with holes. */
        *reused = reflink_kept_file(o, fd) || ftruncate(fd, 0) != 0;
    }
    return fd;
}

static bool path_of_kept_file_record(const char *image, char out[PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s" ORIGIN_SUFFIX, image) < PATH_MAX;
}

void reuse_record_kept_file(const char *old_image, const char *new_image)
{
    AUTO_CLOSE int fd = ocf_bool("keep") ? open(old_image, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    char path[PATH_MAX], record[ORIGIN_SIZE];
    struct err e = ERR_INIT;
    struct stat st;

    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && path_of_kept_file_record(new_image, path)) {
        origin_format_record(old_image, &st, record);
        if (files_replace(path, record, strlen(record), 0644, &e) != RC_OK) {
            ocf_say("note: a move back to '%s' will need a full copy: %s", old_image, e.msg);
        }
    }
}

void reuse_delete_kept_file_record(const char *image)
{
    char path[PATH_MAX];

    if (path_of_kept_file_record(image, path)) {
        (void)unlink(path);
    }
}
