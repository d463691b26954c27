/* new_disk.c - measures, creates and fills one new disk. */
#include "create/new_disks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/units.h"
#include "create/cloud_init.h"
#include "create/progress.h"
#include "disk/image.h"
#include "move/target.h"
#include "volume/lvm.h"

#define SECTOR     512
#define MIB        (UINT64_C(1) << 20)
#define COPY_STEP  (16 * MIB)
#define SMALL_FILE MIB /* the space to allow for a qcow2 header or a cloud-init image */

/* ---- measuring ---- */

/* Gets the size of the source if it were converted to this format. Unlike `qemu-img info`, this accepts
 * every "json:" name. */
static int measure_as(const struct new_disk *d, const char *format, uint64_t *bytes, struct err *e)
{
    const char *const args[] = {
        "qemu-img", "measure", "--output=json", "--force-share", "-f", d->source_format, "-O", format, "--",
        d->source,  NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    AUTO_JSON struct json_object *answer = NULL;
    int rc = program_capture_output(args, &out, e);

    buf_u8(&out, 0);
    if (rc != RC_OK) {
        err_wrap(e, "cannot read the image for disk %s", d->target);
        return rc;
    }
    answer = out.failed ? NULL : json_tokener_parse((const char *)out.data);
    *bytes = json_object_get_uint64(get_json(answer, "required"));
    return *bytes > 0 ? RC_OK : err_set(e, RC_BAD_INPUT, "the image for disk %s is empty", d->target);
}

/* A copy of the file itself must not depend on other files, or bring along the original's snapshots. */
static bool is_plain_image_file(const struct new_disk *d)
{
    struct image_backing backing;
    struct qcow2 header;

    if (strcmp(d->source_format, "qcow2") != 0) {
        return strcmp(d->source_format, "raw") == 0;
    }
    return image_read_backing_info(d->source, "qcow2", &backing) == RC_OK && backing.whole &&
           qcow2_read_header(d->source, &header, NULL) == RC_OK && header.snapshots == 0 && !header.data_file;
}

static int measure_image(struct new_disk *d, struct err *e)
{
    int rc = measure_as(d, "raw", &d->source_size, e);

    if (rc != RC_OK || d->kind == NEW_LINKED) {
        return rc;
    }
    d->may_reflink = !d->is_device && get_bool(d->request, "of_vm") && is_plain_image_file(d);
    d->format = d->may_reflink ? d->source_format : d->format;
    return measure_as(d, "qcow2", &d->data, e);
}

static int measure_file(struct new_disk *d, struct err *e)
{
    struct stat st;

    if (stat(d->source, &st) < 0) {
        return err_set(e, RC_NOT_FOUND, "cannot read '%s': %s", d->source, strerror(errno));
    }
    d->source_size = d->data = (uint64_t)st.st_size;
    d->may_reflink = true;
    return S_ISREG(st.st_mode) ? RC_OK : err_set(e, RC_BAD_INPUT, "'%s' is not a regular file", d->source);
}

static int measure_source(struct new_disk *d, struct err *e)
{
    d->data = SMALL_FILE;
    if (d->kind == NEW_STREAM) {
        d->source_size = json_object_get_uint64(get_json(d->request, "source_size"));
        d->data = json_object_get_uint64(get_json(d->request, "data"));
    }
    if (d->kind == NEW_IMAGE || d->kind == NEW_LINKED) {
        return measure_image(d, e);
    }
    return d->kind == NEW_FILE ? measure_file(d, e) : RC_OK;
}

static int choose_size(struct new_disk *d, struct err *e)
{
    uint64_t wanted = json_object_get_uint64(get_json(d->request, "size"));

    if (wanted != 0 && wanted < d->source_size) {
        (void)err_set(e, RC_REFUSED, "disk %s cannot have %s, because its image has %s", d->target,
                      size_text(wanted).text, size_text(d->source_size).text);
        err_hint(e, "choose a size of at least %" PRIu64 "M, or leave the size out",
                 (d->source_size + MIB - 1) / MIB);
        return RC_REFUSED;
    }
    d->size = wanted > d->source_size ? (wanted + MIB - 1) / MIB * MIB : d->source_size;
    return RC_OK;
}

int new_disk_init(struct new_disk *d, struct json_object *request, bool on_devices, struct err *e)
{
    static const char *const kinds[NEW_KINDS] = {"empty", "image", "linked", "file", "cloud-init", "stream"};
    const char *kind = get_text(request, "kind"), *source = get_text(request, "source");
    bool is_disk;
    int rc;

    *d = (struct new_disk){.request = request,
                           .target = get_text(request, "target"),
                           .source = strdup(source != NULL ? source : ""),
                           .source_format = get_text(request, "format")};
    while (kind != NULL && d->kind < NEW_KINDS && strcmp(kinds[d->kind], kind) != 0) {
        d->kind++;
    }
    if (kind == NULL || d->kind == NEW_KINDS || d->target == NULL || d->source == NULL) {
        return err_set(e, RC_USAGE, "the request has a disk without a valid kind or target");
    }
    if (d->kind == NEW_LINKED && on_devices) {
        return err_set(e, RC_REFUSED, "a linked disk needs a volume that stores files");
    }
    is_disk = d->kind != NEW_FILE && d->kind != NEW_CLOUD_INIT;
    d->is_device = is_disk && on_devices;
    d->format = is_disk && !on_devices ? "qcow2" : "raw";
    d->source_format = d->source_format != NULL ? d->source_format : "raw";
    rc = measure_source(d, e);
    return rc == RC_OK ? choose_size(d, e) : rc;
}

void new_disk_fini(struct new_disk *d)
{
    if (d->was_activated) {
        (void)lvm_volume_activate(d->path, false, NULL);
    }
    d->was_activated = false;
    free(STEAL(d->source));
}

/* ---- files ---- */

static int fail_io(const char *verb, const char *path, struct err *e)
{
    return err_set(e, RC_IO, "cannot %s '%s': %s", verb, path, strerror(errno));
}

/* Returns the descriptor of the new, empty file, or an error code. */
static int create_file(const char *path, struct err *e)
{
    char dir[NET_DISK_SIZE];
    int rc, fd;

    (void)snprintf(dir, sizeof dir, "%.*s", (int)(strrchr(path, '/') - path), path);
    rc = files_mkdirs(dir, 0711, e);
    rc = rc == RC_OK ? files_sync_folder(dir, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    return fd >= 0 ? fd : fail_io("create", path, e);
}

int new_disk_try_reflink(struct new_disk *d, struct err *e)
{
    AUTO_CLOSE int from = open(d->source, O_RDONLY | O_CLOEXEC);
    AUTO_CLOSE int to = from >= 0 ? create_file(d->path, e) : fail_io("read", d->source, e);

    if (to < 0) {
        return to;
    }
    d->is_reflinked = ioctl(to, FICLONE, from) == 0;
    if (!d->is_reflinked) {
        return unlink(d->path) == 0 ? RC_OK : fail_io("delete", d->path, e);
    }
    d->data = 0;
    return d->size > d->source_size ? qemu_img_resize(d->path, d->format, d->size, false, e) : RC_OK;
}

static int allocate_file(const struct new_disk *d, struct err *e)
{
    const struct qcow2 options = {.size = d->size, .version = 3, .cluster_bits = 16, .refcount_bits = 16};
    AUTO_CLOSE int fd = create_file(d->path, e);

    if (fd < 0) {
        return fd;
    }
    if (strcmp(d->format, "qcow2") == 0) {
        return qcow2_create_image(d->path, &options, d->kind == NEW_LINKED ? d->source : NULL,
                                  d->source_format, e);
    }
    return files_init_raw_image(fd, d->size) ? RC_OK : fail_io("enlarge", d->path, e);
}

static int copy_file(const struct new_disk *d, struct err *e)
{
    AUTO_CLOSE int from = open(d->source, O_RDONLY | O_CLOEXEC);
    AUTO_CLOSE int to = from >= 0 ? open(d->path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    off_t at = 0;
    ssize_t n = to >= 0 ? 1 : -1;
    int rc = RC_OK;

    if (d->size > COPY_STEP) {
        progress_begin_step("copying '%s' (%s)", d->source, size_text(d->size).text);
    }
    while (rc == RC_OK && n > 0) {
        n = sendfile(to, from, &at, COPY_STEP);
        if (n > 0 && d->size > COPY_STEP) {
            progress_show((double)at / (double)d->size);
            rc = progress_check(e);
        }
    }
    return n < 0 ? fail_io("copy", d->source, e) : rc;
}

/* ---- devices ---- */

static int show_clearing_progress(uint64_t done, uint64_t total, struct err *e)
{
    progress_show((double)done / (double)total);
    return progress_check(e);
}

static int zero_rest_of_logical_volume(const struct new_disk *d, struct err *e)
{
    const uint64_t from = d->source_size / MIB * MIB;

    if (d->size > from + LVM_CLEAR_STEP) {
        progress_begin_step("clearing disk %s (%s)", d->target, size_text(d->size - from).text);
    }
    return lvm_volume_clear(d->path, from, show_clearing_progress, e);
}

static int allocate_device(struct new_disk *d, const char *vm_uuid, struct err *e)
{
    uint64_t size = (d->size + SECTOR - 1) / SECTOR * SECTOR;
    int rc = target_find_driver_for_disk(d->path)->create(d->path, vm_uuid, size, d->data, e);

    if (rc != RC_OK || !lvm_is_volume_path(d->path)) {
        return rc;
    }
    rc = target_activate_logical_volume(d->path, &d->was_activated, e);
    return rc == RC_OK ? zero_rest_of_logical_volume(d, e) : rc;
}

/* ---- all kinds ---- */

int new_disk_allocate(struct new_disk *d, const char *vm_uuid, struct err *e)
{
    if (d->is_reflinked) {
        return RC_OK;
    }
    return d->is_device ? allocate_device(d, vm_uuid, e) : allocate_file(d, e);
}

static int convert_image(const struct new_disk *d, struct err *e)
{
    /* A slice selects the "json:" syntax, which alone can name the Ceph user. */
    AUTO_FREE char *target =
        target_build_qemu_filename(d->path, (struct slice){0, d->is_device ? d->source_size : 0}, e);
    const struct qemu_img_convert convert = {
        .source = d->source,
        .source_format = d->source_format,
        .target = target,
        .target_format = d->format,
        .target_cache = "none",
        .target_exists = true,
        .target_is_zero = !lvm_is_volume_path(d->path),
        .out_of_order = true,
        .force_share =
            get_bool(d->request, "of_vm"), /* the copy gives way to a start, and does not delay it */
    };

    if (target == NULL) {
        return e->rc;
    }
    progress_begin_step("copying disk %s (%s of data)", d->target,
                        size_text(d->data < d->source_size ? d->data : d->source_size).text);
    return progress_convert_image(convert, e);
}

int new_disk_fill(const struct new_disk *d, struct err *e)
{
    if (d->is_reflinked) {
        return RC_OK;
    }
    if (d->kind == NEW_CLOUD_INIT) {
        return cloud_init_write_image(d->request, d->path, e);
    }
    if (d->kind == NEW_FILE) {
        return copy_file(d, e);
    }
    return d->kind == NEW_IMAGE ? convert_image(d, e) : RC_OK;
}

int new_disk_sync(const struct new_disk *d, struct err *e)
{
    AUTO_CLOSE int fd = -1;

    if (d->path[0] != '/') {
        return RC_OK; /* QEMU has flushed a Ceph image when it closed it */
    }
    fd = open(d->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) < 0) {
        return fail_io("sync", d->path, e);
    }
    return d->is_device ? RC_OK : files_sync_folder(d->path, e);
}
