/* store_copy.c - creates overlays on a replica's images for a test (H3) or a failover (H2). */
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
#include "replica/delta/cipher.h"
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

/* Creates the image that a VM writes to: an overlay of `backing`, which names the image `d`, or for an
 * encrypted disk a full copy. */
static int create_image_for_vm(const struct store *s, const struct layer *l, const struct layer_disk *d,
                               const char *backing, const char *path, struct err *e)
{
    struct cipher_label label;

    if (cipher_find_label(store_domain_xml_for_layer(s, l), d->name, &label)) {
        return store_create_luks_copy(s, d, &label, path, e);
    }
    return image_create(path, d->size, backing, e);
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
        rc = create_image_for_vm(s, l, &l->disk[i], below, to[i].path, e);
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
    struct cipher_label label;
    int rc = RC_OK;

    own->disks = base_layer->disks;
    for (unsigned i = 0; i < base_layer->disks && rc == RC_OK; i++) {
        own->disk[i] = base_layer->disk[i];
        own->disk[i].below = !cipher_find_label(own->xml, own->disk[i].name, &label);
        own->disk[i].image = s->has->image++;
        store_image_path(s, &own->disk[i], path);
        store_backing_name(s, &base_layer->disk[i], below);
        rc = create_image_for_vm(s, base_layer, &base_layer->disk[i], below, path, e);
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

/* A storage migration takes the backing files along. */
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

/* Recreates overlays that a storage migration has deleted. LEGACY: those of 0.1.0 left the backing recovery
 * point here. A LUKS copy cannot take deltas, so an empty overlay replaces it too. */
static int recreate_missing_overlays(struct store *s, struct layer *failover_layer, struct err *e)
{
    const struct layer *l = store_find_layer_for_point(s, failover_layer->at.point);
    char path[STORE_PATH], below[STORE_PATH];
    int rc = RC_OK;

    for (unsigned i = 0; i < failover_layer->disks && rc == RC_OK; i++) {
        const struct layer_disk *base = layer_find_disk(l, failover_layer->disk[i].name);
        bool is_luks_copy = !failover_layer->disk[i].below;

        if (is_luks_copy) {
            failover_layer->disk[i].below = true;
            failover_layer->disk[i].image = s->has->image++;
        }
        store_image_path(s, &failover_layer->disk[i], path);
        if (base != NULL && (is_luks_copy || (access(path, F_OK) < 0 && errno == ENOENT))) {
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
