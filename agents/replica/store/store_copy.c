/*
 * store_copy.c - creates overlays on a replica's images for a test (H3) or a failover (H2). Also fills a
 * new replica from offline copies of the disks (seeding), and moves a replica to another volume.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "replica/delta/disk.h"
#include "replica/store/store_impl.h"
#include "volume/imagelock.h"
#include "volume/volume.h"

/* ---- the images of a point ---- */

/* Finds the layer (one image per disk) that holds a recovery point; 0 means the newest. A test (H3) or a
 * failover (H2) creates overlays on it, so the point itself stays unchanged. */

static int find_recovery_point_layer(const struct store *s, uint64_t point, struct layer **l, struct err *e)
{
    char have[300] = "";
    size_t n = 0;

    *l = store_find_layer_for_point(s, point);
    if (*l != NULL && (point == 0 || (*l)->at.kept || point == s->newest)) {
        return RC_OK;
    }
    if (s->points == 0) {
        return err_set(e, RC_NOT_FOUND, "the replica of VM '%s' has no complete recovery point yet", s->name);
    }
    for (unsigned i = s->points; i-- > 0 && n < sizeof have - 24;) {
        n += (size_t)snprintf(have + n, sizeof have - n, " %" PRIu64, s->point[i].point);
    }
    (void)err_set(e, RC_NOT_FOUND, "the replica of VM '%s' has no recovery point %" PRIu64, s->name, point);
    err_hint(e, "available recovery points:%.200s", have);
    return RC_NOT_FOUND;
}

/* Returns the layer whose images the VM uses after a failover, or NULL before. */
static struct layer *layer_of_running_vm(const struct store *s)
{
    return s->has->own != NULL && store_is_on_devices(s) ? s->has->layer[s->has->layers - 1] : s->has->own;
}

int store_get_recovery_point_images(struct store *s, uint64_t point, struct placed_disk *images,
                                    unsigned *image_count, const char **xml, struct err *e)
{
    struct layer *l = layer_of_running_vm(s);
    int rc = RC_OK;

    if (l == NULL && s->lock < 0 && s->has->waitings > 0) {
        return err_set(e, RC_REFUSED,
                       "the replica is open read-only, so the disk changes that were last received cannot be "
                       "applied to it");
    }
    if (l == NULL) {
        rc = store_flush(s, e);
        rc = rc == RC_OK ? find_recovery_point_layer(s, point, &l, e) : rc;
    }
    if (rc != RC_OK) {
        return rc;
    }
    for (unsigned i = 0; i < l->disks; i++) {
        images[i].name = l->disk[i].name;
        store_image_path(s, &l->disk[i], images[i].path);
    }
    *image_count = l->disks;
    *xml = l == s->has->own ? l->xml : store_domain_xml_for_layer(s, l);
    return *xml != NULL ? RC_OK : err_set(e, RC_NOT_FOUND, "the recovery point contains no VM definition");
}

/* ---- test copies ---- */

static void test_image_path(const char *folder, const char *disk, char path[STORE_PATH])
{
    (void)snprintf(path, STORE_PATH, "%s/%s.qcow2", folder, disk);
}

/* A test copy's definition must list the whole backing chain down to a device, and can list only a few
 * images. The overlay therefore gets a copy of the data in the replica's overlays. */
static int put_overlay_directly_on_device(struct store *s, const struct layer *l, const struct layer_disk *d,
                                          const char *overlay, struct err *e)
{
    const struct layer_disk *device = store_find_device_below(s, l, d->name);
    char path[STORE_PATH];
    uint64_t bytes = 0;
    struct stat st;
    int rc;

    if (device == NULL || device == d) {
        return RC_OK;
    }
    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer_disk *k = layer_find_disk(s->has->layer[i], d->name);

        if (k != NULL && k->below) {
            store_image_path(s, k, path);
            bytes += stat(path, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
        }
    }
    store_image_path(s, device, path);
    rc = store_check_volume_space(s, bytes < d->size ? bytes : d->size, e);
    rc = rc == RC_OK ? store_activate_devices(s, e) : rc;
    return rc == RC_OK ? image_absorb_backing_files(overlay, path, e) : rc;
}

static int create_test_overlays(struct store *s, const struct layer *l, const char *folder, char **out_xml,
                                struct err *e)
{
    struct placed_disk *to = calloc(DELTA_DISKS_MAX, sizeof *to);
    const char *from = store_domain_xml_for_layer(s, l);
    char below[STORE_PATH];
    int rc;

    if (to == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = files_mkdirs(folder, STORE_FOLDER_MODE, e);
    for (unsigned i = 0; i < l->disks && rc == RC_OK; i++) {
        to[i].name = l->disk[i].name;
        test_image_path(folder, to[i].name, to[i].path);
        store_image_path(s, &l->disk[i], below);
        rc = image_create(to[i].path, l->disk[i].size, below, e);
        rc = rc == RC_OK ? put_overlay_directly_on_device(s, l, &l->disk[i], to[i].path, e) : rc;
    }
    rc = rc == RC_OK ? store_sanitize_definition(from, to, l->disks, out_xml, e) : rc;
    if (rc == RC_OK && store_is_on_devices(s)) {
        rc = store_put_devices_in_definition(s, l, true, out_xml, e);
    }
    free(to);
    return rc;
}

static int find_test_copy_index(const struct store *s, const char *folder)
{
    for (unsigned i = 0; i < s->tests; i++) {
        if (strcmp(s->has->test[i].folder, folder) == 0) {
            return (int)i;
        }
    }
    return -1;
}

int store_create_test_copy(struct store *s, uint64_t point, const char *folder, char **xml, struct err *e)
{
    struct test_copy *t = &s->has->test[s->tests];
    int rc = store_check_writable(s, e);
    struct layer *l = NULL;

    rc = rc == RC_OK ? store_flush(s, e) : rc;
    rc = rc == RC_OK ? find_recovery_point_layer(s, point, &l, e) : rc;
    if (rc == RC_OK && (folder[0] != '/' || strlen(folder) >= STORE_PATH - 64)) {
        rc = err_set(e, RC_BAD_INPUT, "'%.200s' is not a valid directory for a test copy", folder);
    }
    if (rc == RC_OK && store_is_on_devices(s) && s->wanted != WANTED_NOT) { /* it needs the devices */
        rc = err_set(e, RC_BUSY, "a planned failover of VM '%s' to this site is in progress (H1)", s->name);
    }
    if (rc == RC_OK && (s->tests == STORE_TESTS_MAX || find_test_copy_index(s, folder) >= 0)) {
        rc = err_set(e, RC_REFUSED,
                     find_test_copy_index(s, folder) >= 0
                         ? "a test of this replica is already running"
                         : "this replica already has the maximum number of test copies running");
        err_hint(e, "stop the running test first: clusterctl replica test --end %s", s->name);
    }
    if (rc != RC_OK) {
        return rc;
    }
    /* Record the test before creating its overlays, so that their backing images are already protected
     * from changes. */
    t->point = l->at.point;
    memcpy(t->folder, folder, strlen(folder) + 1);
    s->tests++;
    rc = store_save_index(s, e);
    rc = rc == RC_OK ? create_test_overlays(s, l, folder, xml, e) : rc;
    if (rc != RC_OK) {
        (void)store_delete_test_copy(s, folder, NULL);
    }
    return rc;
}

static int remove_test_overlays(const struct layer *l, const char *folder, struct err *e)
{
    char path[STORE_PATH];

    for (unsigned i = 0; i < l->disks; i++) {
        test_image_path(folder, l->disk[i].name, path);
        if (imagelock_is_written(path) == 1) {
            (void)err_set(e, RC_BUSY, "the test VM is still running and has '%s' open for writing", path);
            err_hint(e, "stop the test VM first");
            return RC_BUSY;
        }
    }
    for (unsigned i = 0; i < l->disks; i++) {
        test_image_path(folder, l->disk[i].name, path);
        if (unlink(path) < 0 && errno != ENOENT) {
            return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
        }
    }
    (void)rmdir(folder); /* fails if other files are in it */
    return RC_OK;
}

int store_delete_test_copy(struct store *s, const char *folder, struct err *e)
{
    int i = find_test_copy_index(s, folder), rc;
    struct test_copy *t = s->has->test + (i >= 0 ? i : 0);
    const struct layer *l = i >= 0 ? store_find_layer_for_point(s, t->point) : NULL;

    if (s->lock < 0) {
        return store_check_writable(s, e);
    }
    rc = l != NULL ? remove_test_overlays(l, folder, e) : RC_OK;
    if (rc != RC_OK || i < 0) {
        return rc;
    }
    s->tests--;
    memmove(t, t + 1, (s->tests - (unsigned)i) * sizeof *t);
    return store_save_index(s, e);
}

/* ---- failover ---- */

static int create_failover_overlays(struct store *s, const struct layer *base_layer, struct layer *own,
                                    struct err *e)
{
    char path[STORE_PATH], below[STORE_PATH];
    int rc = RC_OK;

    own->disks = base_layer->disks;
    for (unsigned i = 0; i < base_layer->disks && rc == RC_OK; i++) {
        own->disk[i] = base_layer->disk[i];
        own->disk[i].below = true;
        own->disk[i].image = s->has->image++;
        store_image_path(s, &own->disk[i], path);
        store_backing_name(s, &base_layer->disk[i], below);
        rc = image_create(path, base_layer->disk[i].size, below, e);
    }
    return rc;
}

/* The VM will write to the devices, which ends all test copies and all other points. The layers that remain
 * are merged after the failover has been recorded. */
static int release_devices_for_vm(struct store *s, const struct layer *base_layer, struct layer *own,
                                  struct err *e)
{
    struct store_index *h = s->has;
    int rc = RC_OK;

    while (s->tests > 0 && rc == RC_OK) {
        struct test_copy t = h->test[0];

        rc = store_delete_test_copy(s, t.folder, e);
    }
    /* A device that cannot be used must stop the failover while it can still be cancelled. */
    rc = rc == RC_OK ? store_activate_devices(s, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    store_delete_unused_files(s); /* deltas of the dropped points would count as pending */
    own->coming = s->newest > s->coming ? s->newest : s->coming;
    while (h->layer[h->layers - 1] != base_layer) {
        store_drop_layer(s, h->layers - 1);
    }
    for (unsigned i = 0; i < h->layers; i++) {
        h->layer[i]->at.kept = false;
    }
    return RC_OK;
}

static int create_failover_layer(struct store *s, const struct layer *base_layer, struct err *e)
{
    struct layer *own = calloc(1, sizeof *own);
    const char *xml = store_domain_xml_for_layer(s, base_layer);
    int rc;

    if (own == NULL || (xml != NULL && (own->xml = strdup(xml)) == NULL)) {
        layer_free(own);
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    own->at = base_layer->at;
    rc = store_is_on_devices(s) ? release_devices_for_vm(s, base_layer, own, e)
                                : create_failover_overlays(s, base_layer, own, e);
    if (rc != RC_OK) {
        layer_free(own);
        return rc;
    }
    if (store_unfinished_layer(s) != NULL) { /* an incomplete point will never be completed */
        store_drop_layer(s, s->has->layers - 1);
    }
    s->has->own = own;
    s->state = STORE_TAKEN_OVER;
    s->wanted = WANTED_NOT;
    return store_save_index(s, e); /* from now on, nothing is received (H2) */
}

static int build_failover_definition(const struct store *s, char **xml, struct err *e)
{
    const struct layer *own = layer_of_running_vm(s);
    struct placed_disk *to = calloc(DELTA_DISKS_MAX, sizeof *to);
    int rc;

    if (to == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (unsigned i = 0; i < own->disks; i++) {
        to[i].name = own->disk[i].name;
        store_image_path(s, &own->disk[i], to[i].path);
    }
    rc = store_sanitize_definition(s->has->own->xml, to, own->disks, xml, e);
    free(to);
    return rc == RC_OK && store_is_on_devices(s) ? store_put_devices_in_definition(s, own, false, xml, e)
                                                 : rc;
}

/* No VM gets the definition before the merge is complete, so a repeated call never overwrites its data. */
static int finish_failover(struct store *s, char **xml, struct err *e)
{
    int rc = store_is_on_devices(s) ? store_merge_unneeded_layers(s, e) : RC_OK;

    return rc == RC_OK ? build_failover_definition(s, xml, e) : rc;
}

int store_fail_over_to_point(struct store *s, uint64_t point, char **xml, struct err *e)
{
    struct layer *l = NULL;
    int rc = s->lock >= 0 && !s->has->lost ? RC_OK : store_check_writable(s, e);

    if (rc == RC_OK && s->has->own != NULL) {
        if (point != 0 && point != s->has->own->at.point) {
            return err_set(e, RC_REFUSED, "VM '%s' was already failed over to recovery point %" PRIu64,
                           s->name, s->has->own->at.point);
        }
        return finish_failover(s, xml, e);
    }
    rc = rc == RC_OK ? store_flush(s, e) : rc;
    rc = rc == RC_OK ? find_recovery_point_layer(s, point, &l, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    rc = create_failover_layer(s, l, e);
    if (rc != RC_OK) {
        store_reload_index(s);
        return rc;
    }
    store_rebuild_recovery_point_list(s);
    store_delete_unused_files(s);
    return finish_failover(s, xml, e);
}

static int check_images_unused(const struct store *s, const struct layer *failover_layer, struct err *e)
{
    char path[STORE_PATH];

    for (unsigned i = 0; i < failover_layer->disks; i++) {
        store_image_path(s, &failover_layer->disk[i], path);
        if (imagelock_is_written(path) == 1) {
            (void)err_set(e, RC_BUSY, "VM '%s' is still running at this site and has '%s' open for writing",
                          s->name, path);
            err_hint(e, "stop the VM and remove it from this cluster");
            return RC_BUSY;
        }
    }
    return RC_OK;
}

/* A storage migration takes the backing files along, unless the cluster is below feature level 8. */
static bool recovery_point_images_are_missing(const struct store *s)
{
    char path[STORE_PATH];

    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer *l = s->has->layer[i];

        for (unsigned k = 0; k < l->disks; k++) {
            store_image_path(s, &l->disk[k], path);
            if (access(path, F_OK) < 0 && errno == ENOENT) {
                return true;
            }
        }
    }
    return false;
}

/* Recreates overlays that a storage migration has deleted. Their backing recovery point is still here. */
static int recreate_missing_overlays(const struct store *s, const struct layer *failover_layer, struct err *e)
{
    const struct layer *l = store_find_layer_for_point(s, failover_layer->at.point);
    char path[STORE_PATH], below[STORE_PATH];
    int rc = RC_OK;

    for (unsigned i = 0; i < failover_layer->disks && rc == RC_OK; i++) {
        const struct layer_disk *base = layer_find_disk(l, failover_layer->disk[i].name);

        store_image_path(s, &failover_layer->disk[i], path);
        if (base != NULL && access(path, F_OK) < 0 && errno == ENOENT) {
            store_backing_name(s, base, below);
            rc = image_create(path, failover_layer->disk[i].size, below, e);
        }
    }
    return rc;
}

/* The overlays that the VM wrote to after the failover are kept as an incomplete point, which the next
 * replication completes. Points newer than the one that the VM failed over to are dropped. If images of the
 * points are missing, the incomplete point starts empty, and all others are dropped. */
static int revert_overlays(struct store *s, struct err *e)
{
    struct store_index *h = s->has;
    struct layer *own = h->own;
    uint64_t highest = 0;
    bool starts_empty = recovery_point_images_are_missing(s);
    int rc = check_images_unused(s, own, e);

    rc = rc == RC_OK && !starts_empty ? recreate_missing_overlays(s, own, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    own->disks = starts_empty ? 0 : own->disks;
    for (; h->layers > 0 && (starts_empty || h->layer[h->layers - 1]->at.point != own->at.point);
         store_drop_layer(s, h->layers - 1)) {
        highest = highest > 0 ? highest : h->layer[h->layers - 1]->at.point;
    }
    own->coming = (highest > 0 ? highest : own->at.point) + 1; /* point numbers are never reused */
    own->parts = 1;
    own->at = (struct store_point){.point = 0};
    h->layer[h->layers++] = own;
    h->own = NULL;
    return RC_OK;
}

/* Keeps those of the layer's disks whose images still exist: a storage migration deletes the devices. */
static int drop_deleted_devices(const struct store *s, struct layer *l, struct err *e)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->disks; i++) {
        uint64_t bytes = l->disk[i].size;
        int rc = l->disk[i].device ? store_get_device_size(s, &l->disk[i], &bytes, e) : RC_OK;

        if (rc == RC_OK && l->disk[i].device && bytes > 0) {
            rc = store_check_device_unused(s, &l->disk[i], e);
        }
        if (rc != RC_OK) {
            return rc;
        }
        if (bytes >= l->disk[i].size) {
            l->disk[kept++] = l->disk[i];
        }
    }
    l->disks = kept;
    return RC_OK;
}

/* The devices that the VM wrote to become an incomplete point. No complete point remains. */
static int revert_devices(struct store *s, struct err *e)
{
    struct store_index *h = s->has;
    int rc = store_merge_unneeded_layers(s, e); /* in case the failover was interrupted */

    rc = rc == RC_OK ? drop_deleted_devices(s, h->layer[0], e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    h->layer[0]->at = (struct store_point){.point = 0};
    h->layer[0]->coming = h->own->coming + 1; /* point numbers are never reused */
    h->layer[0]->parts = 1;
    layer_free(h->own);
    h->own = NULL;
    return RC_OK;
}

int store_revert_to_replica(struct store *s, struct err *e)
{
    int rc;

    if (s->has->own == NULL || s->lock < 0 || s->has->lost) {
        return store_check_writable(s, e);
    }
    rc = store_is_on_devices(s) ? revert_devices(s, e) : revert_overlays(s, e);
    if (rc == RC_OK) {
        s->state = STORE_RECEIVING;
        rc = store_save_index(s, e);
    }
    if (rc != RC_OK) {
        store_reload_index(s);
        return rc;
    }
    store_rebuild_recovery_point_list(s);
    store_delete_unused_files(s);
    return RC_OK;
}

/* ---- seeding ---- */

/* A seed is an offline copy of a disk that fills a new replica. The first replication compares it with the
 * VM's disk and sends only the differences. */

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
    const char *const args[] = {"qemu-img", "convert", "-q",        "-f", format,
                                "-O",       "qcow2",   source_path, path, NULL};

    store_image_path(s, to, path);
    rc = rc == RC_OK ? store_check_quota_and_space(s, bytes, e) : rc;
    rc = rc == RC_OK ? program_run(args, e) : rc;
    rc = rc == RC_OK ? qcow2_read_header(path, &q, e) : rc;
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

/* ---- moving to another volume ---- */

/*
 * A move copies the replica's directory to the other volume. The old directory keeps only a file named
 * `moved`, which holds the new path. Lookups, which start on the volume configured for the site's
 * replicas, thus still find every replica. A directory that contains `moved` is not a replica.
 */

#define MOVED  "moved"
#define LOCK   "store.lock" /* not deleted by a move, because a process might be waiting for it */
#define WISHES ".wishes"    /* the directory of failover requests (failover_request.h) */

bool store_find_moved_dir(const char *old_dir, char new_dir[STORE_PATH])
{
    char path[STORE_PATH + 16];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    bool moved;

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, old_dir);
    moved = files_read(path, STORE_PATH - 1, &b, NULL) == RC_OK && b.len > 0 && b.data[0] == '/';
    (void)snprintf(new_dir, STORE_PATH, "%.*s", moved ? (int)b.len : 0, moved ? (const char *)b.data : "");
    return moved;
}

static int write_new_location_file(const char *old_dir, const char *new_dir, struct err *e)
{
    char path[STORE_PATH + 16];

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, old_dir);
    return files_replace(path, new_dir, strlen(new_dir), 0600, e);
}

/* Makes the failover request directory on the new volume a symlink to the one on the volume configured for
 * the site's replicas. The failover command writes its request next to the replica, but the replication
 * daemon polls only the configured volume. */
static int link_failover_requests_dir(const char *configured_replica_dir, const char *new_replica_dir,
                                      struct err *e)
{
    char site[STORE_PATH], there[STORE_PATH + 16], here[STORE_PATH + 16];
    int rc;

    store_site_dir(configured_replica_dir, site);
    (void)snprintf(there, sizeof there, "%s/" WISHES, site);
    store_site_dir(new_replica_dir, site);
    (void)snprintf(here, sizeof here, "%s/" WISHES, site);
    if (strcmp(there, here) == 0) {
        return RC_OK;
    }
    rc = files_mkdirs(there, 0700, e);
    if (rc == RC_OK && unlink(here) < 0 && errno != ENOENT) {
        (void)rmdir(here); /* it is a real directory if replicas were once configured here */
    }
    return rc == RC_OK && symlink(there, here) < 0
               ? err_set(e, RC_IO, "cannot create '%s': %s", here, strerror(errno))
               : rc;
}

static int check_replica_can_move(const struct store *s, const char *volume, const char *new_replica_dir,
                                  struct err *e)
{
    int rc = store_check_writable(s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (store_is_on_devices(s)) {
        return err_set(e, RC_REFUSED, "a replica on LVM or Ceph cannot be moved");
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_REFUSED, "no directory volume is mounted at '%.200s' on this host", volume);
    }
    if (strcmp(s->folder, new_replica_dir) == 0) {
        return err_set(e, RC_REFUSED, "the replica of VM '%s' is already on the target volume", s->name);
    }
    return store_check_not_in_use(s, e);
}

static int copy_replica_directory(const struct store *s, const char *to, struct err *e)
{
    struct store there = *s;
    char all[STORE_PATH + 8];
    int rc = files_mkdirs(to, STORE_FOLDER_MODE, e);

    (void)snprintf(there.folder, sizeof there.folder, "%s", to);
    (void)snprintf(all, sizeof all, "%s/.", s->folder);
    /* Until the copy is complete, a `moved` file in `to` redirects to the old directory. */
    rc = rc == RC_OK ? write_new_location_file(to, s->folder, e) : rc;
    rc = rc == RC_OK ? store_check_volume_space(&there, store_dir_bytes(s->folder), e) : rc;
    rc =
        rc == RC_OK ? program_run((const char *const[]){"cp", "-a", "--reflink=auto", all, to, NULL}, e) : rc;
    return rc == RC_OK ? program_run((const char *const[]){"sync", "-f", to, NULL}, e) : rc;
}

static void delete_replica_data_files(const char *folder)
{
    AUTO_CLOSEDIR DIR *d = opendir(folder);
    char path[STORE_PATH + 300];
    const struct dirent *f;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (strcmp(f->d_name, MOVED) != 0 && strcmp(f->d_name, LOCK) != 0) {
            (void)snprintf(path, sizeof path, "%s/%s", folder, f->d_name);
            (void)unlink(path);
        }
    }
}

static void remove_emptied_replica_dir(const char *dir)
{
    static const char *const left[] = {LOCK, MOVED};
    char path[STORE_PATH + 16];

    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, left[i]);
        (void)unlink(path);
    }
    (void)rmdir(dir);
}

int store_move_to_volume(struct store *s, const char *volume_path, const char *configured_replica_dir,
                         struct err *e)
{
    char to[STORE_PATH], path[STORE_PATH + 16];
    int rc;

    if (snprintf(to, sizeof to, "%s/replicas/%s/%s", volume_path, s->site, strrchr(s->folder, '/') + 1) >=
        (int)sizeof s->folder - 256) {
        return err_set(e, RC_BAD_INPUT, "volume path '%.200s…' is too long to hold replicas", volume_path);
    }
    rc = check_replica_can_move(s, volume_path, to, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = copy_replica_directory(s, to, e);
    rc = rc == RC_OK ? link_failover_requests_dir(configured_replica_dir, to, e) : rc;
    if (rc != RC_OK) {
        delete_replica_data_files(to);
        if (strcmp(to, configured_replica_dir) !=
            0) { /* lookups start in `configured_replica_dir`, so its `moved` file must stay */
            remove_emptied_replica_dir(to);
        }
        return rc;
    }
    /* Activate the new directory, then redirect the processes that open the old one or wait for its lock. */
    (void)snprintf(path, sizeof path, "%s/" MOVED, to);
    if (unlink(path) < 0) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    rc = write_new_location_file(s->folder, to, e);
    if (rc == RC_OK && strcmp(configured_replica_dir, to) != 0) {
        rc = write_new_location_file(configured_replica_dir, to, e);
    }
    if (rc == RC_OK) {
        delete_replica_data_files(s->folder);
    }
    return rc;
}
