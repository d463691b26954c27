/*
 * store_seed.c - fills a new replica from offline copies of the disks, called seeds. The first replication
 * compares a seed with the VM's disk and sends only the differences.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/qemu_img.h"
#include "replica/delta/disk.h"
#include "replica/store/store_impl.h"

/* Detects the format. Refuses a backing file or external data file, which could name any file on this host
 * (H3). */
static int detect_standalone_image_format(const char *file, const char **format, struct err *e)
{
    struct image_backing below;
    struct qcow2 q;

    *format = qcow2_read_header(file, &q, NULL) == RC_OK ? "qcow2" : "raw";
    if (strcmp(*format, "qcow2") == 0 &&
        (image_read_backing_info(file, *format, &below) != 0 || !below.whole)) {
        (void)err_set(e, RC_REFUSED, "image '%s' depends on a backing file or an external data file", file);
        err_hint(e, "on the system that the image came from, merge the files with qemu-img convert -O qcow2");
        return RC_REFUSED;
    }
    return RC_OK;
}

static int get_image_format_and_allocated_size(const char *file, const char **format, uint64_t *bytes,
                                               struct err *e)
{
    struct stat st;
    int rc = detect_standalone_image_format(file, format, e);

    if (rc == RC_OK && stat(file, &st) < 0) {
        rc = err_set(e, RC_NOT_FOUND, "'%s': %s", file, strerror(errno));
    }
    *bytes = rc == RC_OK ? (uint64_t)st.st_blocks * 512 : 0;
    return rc;
}

static int get_seed_size(const char *source_path, const char *format, uint64_t *bytes, struct err *e)
{
    bool known;
    int rc = image_virtual_size(source_path, format, bytes, &known, e);

    return rc == RC_OK && (!known || *bytes == 0)
               ? err_set(e, RC_FAILED, "qemu-img did not report the size of disk '%s'", source_path)
               : rc;
}

/* Creates the image `to` from the seed, and sets its size. */
static int convert_seed_to_qcow2(const struct store *s, const char *source_path, const char *format,
                                 struct layer_disk *to, struct err *e)
{
    char path[STORE_PATH];
    uint64_t bytes = 0;
    struct qcow2 q = {.size = 0};
    int rc = format == NULL ? get_image_format_and_allocated_size(source_path, &format, &bytes, e)
                            : get_seed_size(source_path, format, &bytes, e);
    const struct qemu_img_convert convert = {
        .source = source_path, .source_format = format, .target = path, .target_format = "qcow2"};

    if (rc != RC_OK) {
        return rc;
    }
    rc = store_check_quota_and_space(s, bytes, e);
    if (rc != RC_OK) {
        return rc;
    }
    store_image_path(s, to, path);
    rc = qemu_img_convert(&convert, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = qcow2_read_header(path, &q, e);
    to->size = q.size;
    return rc;
}

static int copy_seed_to_device(struct store *s, const char *source_path, const char *format,
                               struct layer_disk *to, struct err *e)
{
    int rc = format == NULL ? detect_standalone_image_format(source_path, &format, e) : RC_OK;

    rc = rc == RC_OK ? get_seed_size(source_path, format, &to->size, e) : rc;
    return rc == RC_OK ? store_copy_to_device(s, to, source_path, format, e) : rc;
}

/* Returns the top layer of images if its point is still incomplete, and otherwise adds a new top layer. */
static struct layer *ensure_unfinished_layer(const struct store *s)
{
    struct layer *l = store_unfinished_layer(s);

    if (l == NULL && (l = calloc(1, sizeof *l)) != NULL) {
        s->has->layer[s->has->layers++] = l;
    }
    return l;
}

static int register_precopied_disk_image(struct store *s, const struct layer_disk *image, struct err *e)
{
    struct layer *l = ensure_unfinished_layer(s);
    unsigned i = 0;

    while (l != NULL && i < l->disks && strcmp(l->disk[i].name, image->name) != 0) {
        i++;
    }
    if (l == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (i == DELTA_DISKS_MAX) {
        return err_set(e, RC_NO_MEMORY,
                       "cannot add a disk: the replica already has the maximum number of disks");
    }
    l->disks += i == l->disks;
    l->disk[i] = *image;
    l->coming++; /* a new point number, so that a transfer begun before the seeding is refused */
    l->parts = 1;
    return store_save_index(s, e);
}

bool store_has_disk(const struct store *s, const char *disk)
{
    return layer_find_disk(store_unfinished_layer(s), disk) != NULL ||
           layer_find_disk(store_find_layer_for_point(s, 0), disk) != NULL;
}

int store_seed_disk_from_file(struct store *s, const char *disk, const char *file, struct err *e)
{
    return store_seed_disk_from_trusted_file(s, disk, file, NULL, e);
}

int store_seed_disk_from_trusted_file(struct store *s, const char *disk, const char *file, const char *format,
                                      struct err *e)
{
    struct layer_disk to = {.size = 0};
    int rc = store_check_writable(s, e);

    if (rc == RC_OK && s->newest != 0) {
        rc = err_set(e, RC_REFUSED,
                     "the replica of VM '%s' is already complete, so it does not need an initial copy (seed) "
                     "of the disks",
                     s->name);
    }
    if (rc == RC_OK && (!store_is_valid_disk_name(disk) || strlen(disk) >= sizeof to.name)) {
        rc = err_set(e, RC_BAD_INPUT, "'%.40s' is not a valid disk name (for example vda)", disk);
    }
    rc = rc == RC_OK ? store_flush(s, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    to.image = s->has->image++;
    (void)snprintf(to.name, sizeof to.name, "%s", disk);
    to.device = store_disk_needs_device(s, disk);
    rc = to.device ? copy_seed_to_device(s, file, format, &to, e)
                   : convert_seed_to_qcow2(s, file, format, &to, e);
    rc = rc == RC_OK ? register_precopied_disk_image(s, &to, e) : rc;
    if (rc != RC_OK) {
        store_reload_index(s);
    }
    store_rebuild_recovery_point_list(s);
    store_delete_unused_files(s);
    return rc;
}
