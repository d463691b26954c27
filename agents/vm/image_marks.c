#include "vm/image_marks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "disk/rbd_image.h"
#include "domain/snapshot.h"
#include "vm/left_images.h"
#include "volume/volume.h"

#define REVERT_KEY "clusterd.revert" /* in the metadata of an RBD image */

#define MARK_MAX       8192
#define CLOSE_WAIT_MS  20000
#define CLOSE_POLL_MS  100
#define COMPARE_MS     10000 /* for all disks together */
#define EMPTY_CLUSTERS 4 /* of a new qcow2 image: the header, two for reference counts, and the L1 table */

/* The exit statuses of `timeout qemu-img compare`. */
enum { COMPARE_SAME = 0, COMPARE_DIFFERENT = 1, COMPARE_TIMED_OUT = 124 };

static bool build_mark_path(const char *image, const char *mark, char out[PATH_MAX])
{
    return image[0] == '/' && !disk_is_device_or_network(image) &&
           strlen(strrchr(image, '/')) + strlen(mark) + strlen(".tmp") <= NAME_MAX &&
           snprintf(out, PATH_MAX, "%s%s", image, mark) < PATH_MAX;
}

/* Leaves `text` empty if there is no such marker. */
static int read_mark(const char *image, const char *mark, struct buf *text, struct err *e)
{
    struct err why = ERR_INIT;
    char path[PATH_MAX];
    int rc = build_mark_path(image, mark, path) ? files_read(path, MARK_MAX, text, &why) : RC_OK;

    return rc == RC_OK || rc == RC_NOT_FOUND ? RC_OK : err_set(e, rc, "%s", why.msg);
}

static int write_mark(const char *image, const char *mark, const char *text, struct err *e)
{
    char path[PATH_MAX];

    if (!build_mark_path(image, mark, path)) {
        return err_set(e, RC_REFUSED, "cannot create a marker file beside '%s'", image);
    }
    return files_replace(path, text, strlen(text), 0644, e);
}

bool image_mark_exists(const char *image, const char *mark)
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd =
        build_mark_path(image, mark, path) ? files_open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

    return fd >= 0;
}

void image_mark_wait_until_closed(const char *image)
{
    long until = monotonic_ms() + CLOSE_WAIT_MS;

    while (image_mark_exists(image, IMAGE_OPEN_MARK) && monotonic_ms() < until && !bounded_cancelled()) {
        ocf_sleep_ms(CLOSE_POLL_MS);
    }
}

int image_mark_remove(const char *image, const char *mark, struct err *e)
{
    char path[PATH_MAX];

    if (!build_mark_path(image, mark, path) || !image_mark_exists(image, mark)) {
        return RC_OK;
    }
    if (unlink(path) < 0 && errno != ENOENT) {
        return err_set(e, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
    }
    return files_sync_folder(path, e);
}

int image_marks_remove(const struct domain *d, const char *mark, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        if (disk_is_writable_image(&d->disks[i])) {
            rc = image_mark_remove(d->disks[i].source, mark, e);
        }
    }
    return rc;
}

/* ---- an unfinished revert (D15) ---- */

/* A host that lacks `rbd` or its key finds no marker. It cannot revert either. */
static int read_rbd_revert_mark(const struct domain_disk *disk, struct buf *name, struct err *e)
{
    AUTO_JSON struct json_object *metadata = NULL;
    struct err why = ERR_INIT;
    int rc = rbd_image_read_metadata(disk, &metadata, &why);
    const char *text;

    if (rc != RC_OK && !rbd_host_lacks_access(rc)) {
        return err_set(e, rc, "%s", why.msg);
    }
    text = get_text(metadata, REVERT_KEY);
    if (text != NULL) {
        buf_raw(name, text, strlen(text) + 1);
    }
    return name->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

/* Gets the snapshot's name, or leaves `name` empty. */
static int read_revert_mark(const struct domain_disk *disk, struct buf *name, struct err *e)
{
    if (disk_takes_rbd_snapshots(disk)) {
        return read_rbd_revert_mark(disk, name, e);
    }
    return disk_is_writable_image(disk) ? read_mark(disk->source, MARK_REVERT, name, e) : RC_OK;
}

int image_mark_revert(const struct domain_disk *disk, const char *snapshot, struct err *e)
{
    return disk_is_rbd(disk) ? rbd_image_set_metadata(disk, REVERT_KEY, snapshot, e)
                             : write_mark(disk->source, MARK_REVERT, snapshot, e);
}

int image_unmark_revert(const struct domain_disk *disk, const char *snapshot, struct err *e)
{
    CLEANUP(buf_fini) struct buf name = BUF_INIT;

    if (snapshot == NULL && !disk_is_rbd(disk)) { /* even if the file is unreadable */
        return image_mark_remove(disk->source, MARK_REVERT, e);
    }
    if (read_revert_mark(disk, &name, e) != RC_OK) {
        return e->rc;
    }
    if (name.len == 0 || (snapshot != NULL && strcmp((const char *)name.data, snapshot) != 0)) {
        return RC_OK;
    }
    return disk_is_rbd(disk) ? rbd_image_set_metadata(disk, REVERT_KEY, NULL, e)
                             : image_mark_remove(disk->source, MARK_REVERT, e);
}

int image_marks_remove_revert(const struct domain *d, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_is_writable_image(&d->disks[i]) && image_unmark_revert(&d->disks[i], NULL, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

int image_mark_copy_revert(const char *from, const char *to, struct err *e)
{
    CLEANUP(buf_fini) struct buf name = BUF_INIT;
    int rc = read_mark(from, MARK_REVERT, &name, e);

    return rc == RC_OK && name.len > 0 ? write_mark(to, MARK_REVERT, (const char *)name.data, e) : rc;
}

int image_marks_check_revert(const struct domain *d, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        CLEANUP(buf_fini) struct buf name = BUF_INIT;
        struct err why = ERR_INIT;
        int rc = read_revert_mark(&d->disks[i], &name, &why);

        /* A host on which `rbd` fails must still start VMs; the journal also records the revert. After a
         * timeout, QEMU would have to wait for Ceph as well. */
        if (rc != RC_OK && (rc == RC_TIMED_OUT || !disk_is_rbd(&d->disks[i]))) {
            return err_set(e, rc, "%s", why.msg);
        }
        if (rc != RC_OK) {
            ocf_say("note: cannot check for an unfinished revert: %s", why.msg);
        }
        if (name.len > 0) {
            return err_set(e, RC_REFUSED,
                           "the revert to snapshot '%.64s' did not finish, so the VM's disks may not match "
                           "each other; repeat it with clusterctl vm snapshot revert",
                           (const char *)name.data);
        }
    }
    return RC_OK;
}

/* ---- a switch to another image (D2) ---- */

/* The marker is an image list, newest first, with each image's format in place of the disk's name. */
int image_mark_successor(const char *image, const char *successor, const char *format, struct err *e)
{
    CLEANUP(buf_fini) struct buf earlier = BUF_INIT;
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct image_file file = {.entry.kind = IMAGE_DISK};

    if (snprintf(file.entry.path, IMAGE_PATH_SIZE, "%s", successor) >= IMAGE_PATH_SIZE) {
        return err_set(e, RC_REFUSED, "the path '%s' is too long", successor);
    }
    if (read_mark(image, MARK_MOVED, &earlier, e) != RC_OK) {
        return e->rc;
    }
    (void)snprintf(file.entry.target, sizeof file.entry.target, "%s", format);
    if (image_read_inode_and_mtime(&file) == ENOENT) {
        file.entry.kind = IMAGE_OVERLAY; /* libvirt is about to create it */
    }
    image_list_add(&list, &file.entry);
    buf_raw(&list, image_list_text(&earlier), earlier.len + 1);
    return list.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                       : write_mark(image, MARK_MOVED, image_list_text(&list), e);
}

/* Ignores image locks, because a file server can keep those of a crashed host for a while. */
static int compare_contents(const struct domain_disk *disk, const struct image_entry *successor,
                            long deadline_ms, struct err *e)
{
    long left_s = (deadline_ms - monotonic_ms()) / 1000;
    char limit[24];
    const char *const args[] = {
        "timeout",         limit,        "qemu-img",      "compare", "-U", "-f", image_format(disk), "-F",
        successor->target, disk->source, successor->path, NULL};

    (void)snprintf(limit, sizeof limit, "%ld", left_s > 1 ? left_s : 1);
    return program_run_for_exit_status(args, environ, e);
}

static bool is_on_mounted_volume(const char *path)
{
    char volume[PATH_MAX];

    return volume_root_below(volume_dir_or_default(), path, volume) && volume_is_mounted(volume);
}

/* A crash can also leave an overlay that is not yet a valid image. */
static bool overlay_is_unwritten(const char *path)
{
    struct qcow2 header;
    struct stat st;
    int rc = qcow2_read_header(path, &header, NULL);

    return rc == RC_BAD_INPUT || (rc == RC_OK && header.cluster_bits < 32 && stat(path, &st) == 0 &&
                                  st.st_size <= (off_t)EMPTY_CLUSTERS << header.cluster_bits);
}

static int fail_comparison(const struct domain_disk *disk, const struct image_entry *successor,
                           const char *why, struct err *e)
{
    return err_set(e, RC_REFUSED,
                   "an interrupted storage migration switched disk %s to '%s', which is newer if the VM was "
                   "resumed with virsh; cannot compare the images: %s",
                   disk->target, successor->path, why);
}

static int check_successor(const struct domain_disk *disk, const struct image_entry *successor,
                           long deadline_ms, struct err *e)
{
    struct image_file now = {.entry = *successor};
    struct err why = ERR_INIT;
    int status;

    if (!is_on_mounted_volume(successor->path)) {
        return fail_comparison(disk, successor, "its volume is not mounted", e);
    }
    if (image_read_inode_and_mtime(&now) == ENOENT ||
        (successor->kind == IMAGE_OVERLAY && overlay_is_unwritten(successor->path))) {
        return RC_OK;
    }
    status = compare_contents(disk, successor, deadline_ms, &why);
    if (status == COMPARE_SAME) {
        return RC_OK;
    }
    /* The modification time is only the second choice, because a crash can lose its last update. */
    if (status == COMPARE_TIMED_OUT && successor->mtime_ns != 0 &&
        now.entry.mtime_ns == successor->mtime_ns) {
        return RC_OK;
    }
    if (status == COMPARE_DIFFERENT) {
        return err_set(e, RC_REFUSED,
                       "the VM was resumed while a storage migration switched disk %s to '%s'; the old image "
                       "may lack the latest writes",
                       disk->target, successor->path);
    }
    return fail_comparison(disk, successor, status == COMPARE_TIMED_OUT ? "timed out" : why.msg, e);
}

static int check_successors_of_disk(const struct domain_disk *disk, long deadline_ms, struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct image_entry successor;
    int rc = read_mark(disk->source, MARK_MOVED, &list, e);
    const char *at = image_list_text(&list);

    if (rc == RC_OK && !image_list_is_valid(at)) {
        return err_set(e, RC_REFUSED, "the marker file '%s" MARK_MOVED "' is damaged", disk->source);
    }
    while (rc == RC_OK && image_list_parse_next_entry(&at, &successor)) {
        rc = check_successor(disk, &successor, deadline_ms, e);
    }
    return rc;
}

int image_marks_check_successors(const struct domain *d, struct err *e)
{
    long deadline_ms = monotonic_ms() + COMPARE_MS;
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        if (disk_is_writable_image(&d->disks[i])) {
            rc = check_successors_of_disk(&d->disks[i], deadline_ms, e);
        }
    }
    return rc;
}

int image_marks_check_before_copy(const char *definition, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (domain_load(definition, strlen(definition), "the VM's definition", &d, e) != RC_OK ||
        image_marks_check_revert(&d, e) != RC_OK) {
        return e->rc;
    }
    if (image_marks_check_successors(&d, e) != RC_OK || left_images_check(&d, e) != RC_OK) {
        err_hint(e, "first decide which image the VM uses; a start shows the choices: clusterctl vm start %s",
                 d.name);
        return e->rc;
    }
    return RC_OK;
}
