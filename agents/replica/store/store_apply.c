/*
 * store_apply.c - applies pending deltas to the images, in batches.
 *
 * A crash at any moment loses nothing. A delta is deleted only after replica.json records that the images
 * contain it, and applying it again is harmless. Nothing reads the topmost images, which the deltas are
 * written to, until replica.json has been updated.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "replica/delta/disk.h"
#include "replica/store/store_impl.h"
#include "replica/store/store_sums.h"

struct layer_writer {
    struct store *s;
    struct layer *on;
    struct disk *disk[DELTA_DISKS_MAX];        /* the layer's disks; opened on the first write */
    struct sums_writer *sums[DELTA_DISKS_MAX]; /* likewise, for those that have checksums */
};

static int close_disks(struct layer_writer *w, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < DELTA_DISKS_MAX; i++) {
        int one = disk_close(w->disk[i], rc == RC_OK ? e : NULL);

        rc = rc == RC_OK ? one : rc;
        w->disk[i] = NULL;
        if (sums_close_writer(STEAL(w->sums[i]), e) != RC_OK) {
            rc = RC_IO;
        }
    }
    return rc;
}

/* ---- choosing the layer for a delta ---- */

/* True if the layer (one image per disk) must not be written, because it is a recovery point or a test
 * copy uses it as its backing files. */
static bool is_layer_immutable(const struct store *s, const struct layer *l)
{
    for (unsigned i = 0; i < s->tests; i++) {
        if (s->has->test[i].point == l->at.point) {
            return true;
        }
    }
    return l->at.kept;
}

static int add_layer(struct layer_writer *w, struct err *e)
{
    struct store_index *h = w->s->has;
    struct layer *l;

    if (h->layers >= STORE_LAYERS_MAX) {
        return err_set(
            e, RC_NO_MEMORY,
            "cannot add a recovery point: the replica already has the maximum number of recovery points");
    }
    l = calloc(1, sizeof *l);
    if (l == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    h->layer[h->layers++] = l;
    w->on = l;
    return RC_OK;
}

/* Drops the top layer of images if it holds a point that the sender did not finish. */
static int drop_unfinished_layer(struct layer_writer *w, struct err *e)
{
    int rc = close_disks(w, e);

    if (store_unfinished_layer(w->s) != NULL) {
        store_drop_layer(w->s, w->s->has->layers - 1);
    }
    w->on = NULL;
    return rc;
}

static int choose_layer_for_delta(struct layer_writer *w, const struct delta_head *d, struct err *e)
{
    struct layer *unfinished = store_unfinished_layer(w->s), *newest;
    int rc;

    if (unfinished != NULL && (d->part > 0 || (d->base != 0 && d->base == unfinished->coming))) {
        w->on = unfinished;
        return RC_OK;
    }
    rc = unfinished != NULL ? drop_unfinished_layer(w, e) : RC_OK;
    newest = store_find_layer_for_point(w->s, 0);
    if (rc != RC_OK || (newest != NULL && d->base != 0 && d->last && !is_layer_immutable(w->s, newest))) {
        w->on = newest;
        return rc;
    }
    rc = close_disks(w, e);
    return rc == RC_OK ? add_layer(w, e) : rc;
}

/* ---- matching the layer's disks to the delta ---- */

static bool layer_has_same_disks_as_delta(const struct layer *l, const struct delta_head *d)
{
    bool same = l->disks == d->disks;

    for (unsigned i = 0; same && i < d->disks; i++) {
        same = strcmp(l->disk[i].name, d->disk[i].name) == 0 && l->disk[i].size == d->disk[i].size;
    }
    return same;
}

static int resize_image(struct store *s, struct layer_disk *d, uint64_t size, struct err *e)
{
    uint64_t old_size = d->size;
    char path[STORE_PATH];

    d->size = size;
    if (d->device) {
        return store_extend_device(s, d, old_size, e);
    }
    store_image_path(s, d, path);
    return size == old_size ? RC_OK : image_resize(path, size, e);
}

/* A disk that the layer already has keeps its image, resized if needed. A new disk gets an empty image,
 * backed by the lower layer's image if that layer has the disk. */
static int prepare_disk_image(struct store *s, const struct layer *l, const struct layer *lower_layer,
                              const struct delta_disk *d, struct layer_disk *out, struct err *e)
{
    const struct layer_disk *own = layer_find_disk(l, d->name),
                            *under = layer_find_disk(lower_layer, d->name);
    const struct layer_disk *before = own != NULL ? own : under;
    const struct layer_disk *device = before != NULL ? store_find_device_below(s, l, d->name) : NULL;
    char path[STORE_PATH], base[STORE_PATH];
    /* An overlay is merged into its device by a failover at the latest, which must not fail for space. */
    int rc = device != NULL && d->size > before->size ? store_reserve_device(s, device, d->size, e) : RC_OK;

    if (rc != RC_OK) {
        return rc;
    }
    if (own != NULL) {
        *out = *own;
        return resize_image(s, out, d->size, e);
    }
    *out = (struct layer_disk){.size = d->size, .image = s->has->image++, .below = under != NULL};
    memcpy(out->name, d->name, sizeof out->name);
    out->device = under == NULL && store_disk_needs_device(s, d->name);
    if (out->device) {
        return store_extend_device(s, out, 0, e);
    }
    store_image_path(s, out, path);
    if (under != NULL) {
        store_backing_name(s, under, base);
    }
    return image_create(path, d->size, under != NULL ? base : NULL, e);
}

/* Call this after prepare_disk_image(), with the same layers. */
static int prepare_disk_sums(const struct store *s, const struct layer *l, const struct layer *lower_layer,
                             struct layer_disk *d, struct err *e)
{
    const struct layer_disk *own = layer_find_disk(l, d->name);

    if (own != NULL) {
        return d->sums.exist ? sums_resize(s, d, e) : RC_OK;
    }
    return s->each && !store_is_on_devices(s) ? sums_create(s, d, layer_find_disk(lower_layer, d->name), e)
                                              : RC_OK;
}

static int prepare_disk_images(struct layer_writer *w, const struct delta_head *d, struct err *e)
{
    struct store_index *h = w->s->has;
    struct layer_disk disk[DELTA_DISKS_MAX];
    bool is_new = w->on->disks == 0 && d->base != 0 && h->layers > 1;
    const struct layer *below = is_new ? h->layer[h->layers - 2] : NULL;
    int rc;

    if (layer_has_same_disks_as_delta(w->on, d)) {
        return RC_OK;
    }
    rc = close_disks(w, e);
    for (unsigned i = 0; i < d->disks && rc == RC_OK; i++) {
        rc = prepare_disk_image(w->s, w->on, below, &d->disk[i], &disk[i], e);
        if (rc == RC_OK) {
            rc = prepare_disk_sums(w->s, w->on, below, &disk[i], e);
        }
    }
    if (rc == RC_OK) {
        memcpy(w->on->disk, disk, d->disks * sizeof *disk);
        w->on->disks = d->disks;
    }
    return rc;
}

/* ---- writing the blocks ---- */

static int write_extent_sums(struct layer_writer *w, const struct delta_extent *x, struct err *e)
{
    struct sums_writer **sums = &w->sums[x->disk];
    int rc = *sums == NULL ? sums_open_writer(sums, w->s, &w->on->disk[x->disk], e) : RC_OK;

    return rc != RC_OK ? rc : sums_write_extent(*sums, x, e);
}

static int seal_layer_sums(struct layer_writer *w, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < w->on->disks && rc == RC_OK; i++) {
        if (!w->on->disk[i].sums.exist) {
            continue;
        }
        rc = close_disks(w, e);
        if (rc == RC_OK) {
            rc = sums_seal(w->s, &w->on->disk[i], e);
        }
    }
    return rc;
}

static int write_extent(struct layer_writer *w, const struct delta_extent *x, struct err *e)
{
    struct disk **d = &w->disk[x->disk];
    char path[STORE_PATH];
    int rc = RC_OK;

    if (*d == NULL) {
        store_image_path(w->s, &w->on->disk[x->disk], path);
        rc = disk_open(d, path, true, e);
    }
    if (rc == RC_OK && w->on->disk[x->disk].sums.exist) {
        rc = write_extent_sums(w, x, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return x->zero ? disk_write_zeros(*d, x->offset, x->len, e)
                   : disk_write(*d, x->offset, x->data, x->len, e);
}

/* Updates the layer's metadata after a delta file was applied: the layer now holds the delta's point if
 * this was its last file, and otherwise one more part of that point. */
static int record_applied_delta(struct store *s, struct layer *l, const struct delta_head *d, struct err *e)
{
    const char *xml = store_domain_xml_for_layer(s, l);
    const struct layer *before = NULL;

    for (unsigned i = 0; i < s->has->layers; i++) {
        before = s->has->layer[i]->at.kept ? s->has->layer[i] : before;
    }
    if (d->xml[0] != '\0' && (xml == NULL || strcmp(xml, d->xml) != 0)) {
        free(l->xml);
        l->xml = strdup(d->xml);
        if (l->xml == NULL) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
    }
    l->coming = d->last ? 0 : d->point;
    l->parts = d->last ? 0 : d->part + 1;
    if (d->last) {
        l->at = (struct store_point){d->point, d->time_ms, d->quiesced, false};
        l->by_operator = d->point == s->has->operator_point;
        l->at.kept = s->keep > 0 && (before == NULL || s->each ||
                                     store_times_in_different_hours(before->at.time_ms, d->time_ms));
    }
    return RC_OK;
}

static int apply_delta_file(struct layer_writer *w, int fd, struct err *e)
{
    static struct delta_head head;
    AUTO_DELTA struct delta_reader *r = NULL;
    struct delta_extent x;
    int rc = delta_open_reader(&r, fd, &head, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = choose_layer_for_delta(w, &head, e);
    rc = rc == RC_OK ? prepare_disk_images(w, &head, e) : rc;
    while (rc == RC_OK && (rc = delta_read_next_extent(r, &x, e)) > 0) {
        rc = write_extent(w, &x, e);
    }
    if (rc == RC_OK && head.last) {
        rc = seal_layer_sums(w, e);
    }
    return rc == RC_OK ? record_applied_delta(w->s, w->on, &head, e) : rc;
}

/* ---- applying all pending deltas ---- */

void store_pending_delta_path(const struct store *s, const struct pending_delta *w, char path[STORE_PATH])
{
    store_format_file_path(s, path, "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".delta", w->point, w->part, w->bytes);
}

int store_check_pending_deltas(const struct store *s, struct err *e)
{
    static struct delta_head head;
    char path[STORE_PATH];

    for (unsigned i = 0; i < s->has->waitings; i++) {
        AUTO_CLOSE int fd = -1;

        store_pending_delta_path(s, &s->has->waiting[i], path);
        fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        if (fd >= 0 && delta_verify_file(fd, &head, NULL) == RC_BAD_INPUT) {
            return err_set(e, RC_CORRUPT, "'%s' is damaged", path);
        }
    }
    return RC_OK;
}

static int apply_pending_delta(struct layer_writer *w, const struct pending_delta *delta, struct err *e)
{
    char path[STORE_PATH];
    int rc;
    AUTO_CLOSE int fd = -1;

    store_pending_delta_path(w->s, delta, path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    rc = apply_delta_file(w, fd, e);
    if (rc != RC_OK) {
        err_wrap(e, "cannot apply the disk changes in '%s' to the replica", path);
    }
    return rc;
}

int store_flush(struct store *s, struct err *e)
{
    struct store_index *h = s->has;
    struct layer_writer w = {.s = s};
    uint64_t bytes = 0;
    int rc, closed;

    if (h->waitings == 0) {
        return RC_OK;
    }
    for (unsigned i = 0; i < h->waitings; i++) {
        bytes += h->waiting[i].bytes;
    }
    rc = store_check_volume_space(s, bytes, e); /* no quota check: that was done on arrival */
    rc = rc == RC_OK ? store_activate_devices(s, e) : rc;
    for (unsigned i = 0; i < h->waitings && rc == RC_OK; i++) {
        rc = apply_pending_delta(&w, &h->waiting[i], e);
    }
    closed = close_disks(&w, rc == RC_OK ? e : NULL);
    rc = rc == RC_OK ? closed : rc;
    rc = rc == RC_OK ? store_save_index(s, e) : rc;
    if (rc != RC_OK) {
        store_reload_index(s);
        return rc;
    }
    h->waitings = 0;
    store_rebuild_recovery_point_list(s);
    store_delete_unused_files(s);
    return RC_OK;
}

/* ---- expired recovery points ---- */

/*
 * When a recovery point expires, its layer of images is merged with the layer above. The upper blocks are
 * committed into the lower images, which hold most of the data. During the merge, reads still get those
 * blocks from the upper images, so every retained point stays readable, and each step is safe to repeat.
 */

static unsigned count_recovery_points(const struct store *s)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->has->layers; i++) {
        n += s->has->layer[i]->at.kept;
    }
    return n;
}

/* Returns the index of the lowest layer that is above all layers that back a test copy. */
static unsigned first_layer_above_test_copies(const struct store *s)
{
    for (unsigned i = s->has->layers; i > 0; i--) {
        for (unsigned k = 0; k < s->tests; k++) {
            if (s->has->test[k].point == s->has->layer[i - 1]->at.point) {
                return i;
            }
        }
    }
    return 0;
}

/* Returns the index of the lowest layer that is no longer needed and can be merged with the one above, or
 * the number of layers if there is none. */
static unsigned next_layer_to_merge(const struct store *s)
{
    const struct store_index *h = s->has;

    for (unsigned i = first_layer_above_test_copies(s); i + 1 < h->layers; i++) {
        if (!h->layer[i]->at.kept && h->layer[i + 1]->at.point != 0) {
            return i;
        }
    }
    return h->layers;
}

static int rebase_overlay(const struct store *s, const struct layer_disk *overlay,
                          const struct layer_disk *backing, struct err *e)
{
    char path[STORE_PATH], name[STORE_PATH];

    store_image_path(s, overlay, path);
    store_backing_name(s, backing, name);
    return image_rebase(path, name, e);
}

/* A commit cannot grow a device. The new size is saved, so that a repeated merge zeroes nothing that has
 * been committed. */
static int grow_devices_for_merge(struct store *s, struct layer *lower, const struct layer *upper,
                                  struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < lower->disks && rc == RC_OK; i++) {
        struct layer_disk *device = &lower->disk[i];
        const struct layer_disk *overlay = layer_find_disk(upper, device->name);

        if (device->device && overlay != NULL && overlay->below && overlay->size > device->size) {
            rc = resize_image(s, device, overlay->size, e);
            rc = rc == RC_OK ? rebase_overlay(s, overlay, device, e) : rc;
            rc = rc == RC_OK ? store_save_index(s, e) : rc;
        }
    }
    return rc;
}

/* A qcow2 image that ends within a cluster can have old data in the rest of it, which appears when a commit
 * grows the image. So the overlay gets its own copy of that cluster. */
static int cover_end_of_lower_image(const char *overlay, uint64_t lower_size, struct err *e)
{
    static char data[512];
    struct disk *d = NULL;

    if (disk_open(&d, overlay, true, e) != RC_OK || disk_read(d, lower_size, data, sizeof data, e) != RC_OK ||
        disk_write(d, lower_size, data, sizeof data, e) != RC_OK) {
        (void)disk_close(d, NULL);
        return RC_IO;
    }
    return disk_close(d, e);
}

static int merge_overlay_into_lower_image(struct store *s, const struct layer_disk *upper,
                                          const struct layer_disk *lower,
                                          const struct layer_disk *overlay_of_upper, struct err *e)
{
    struct layer_disk merged = *lower;
    char path[STORE_PATH];
    int rc;

    store_image_path(s, upper, path);
    if (upper->size > lower->size && lower->size % DELTA_BLOCK != 0 &&
        cover_end_of_lower_image(path, lower->size, e) != RC_OK) {
        return RC_IO;
    }
    rc = image_commit_to_backing_file(path, e);
    if (rc == RC_OK && upper->size < lower->size) { /* a commit grows the image, but never shrinks it */
        rc = resize_image(s, &merged, upper->size, e);
    }
    if (rc == RC_OK && overlay_of_upper != NULL && overlay_of_upper->below) {
        rc = rebase_overlay(s, overlay_of_upper, &merged, e);
    }
    return rc;
}

static int merge_layer_with_next_above(struct store *s, unsigned layer_index, struct err *e)
{
    struct layer *lower = s->has->layer[layer_index], *upper = s->has->layer[layer_index + 1];
    const struct layer *above = layer_index + 2 < s->has->layers ? s->has->layer[layer_index + 2] : NULL;
    int rc = store_activate_devices(s, e);

    rc = rc == RC_OK ? grow_devices_for_merge(s, lower, upper, e) : rc;
    for (unsigned d = 0; d < upper->disks && rc == RC_OK; d++) {
        struct layer_disk *k = &upper->disk[d];

        rc = k->below ? merge_overlay_into_lower_image(s, k, layer_find_disk(lower, k->name),
                                                       layer_find_disk(above, k->name), e)
                      : RC_OK;
    }
    if (rc != RC_OK) {
        return rc;
    }
    for (unsigned d = 0; d < upper->disks; d++) {
        struct layer_disk *k = &upper->disk[d];

        if (k->below) {
            k->image = layer_find_disk(lower, k->name)->image;
            k->device = layer_find_disk(lower, k->name)->device;
            k->below = layer_find_disk(lower, k->name)->below;
        }
    }
    if (upper->xml == NULL) {
        upper->xml = lower->xml;
        lower->xml = NULL;
    }
    store_drop_layer(s, layer_index);
    return store_save_index(s, e);
}

/* Expires the oldest recovery points until only s->keep remain. Saves that in replica.json before their
 * images change. */
static int expire_recovery_points(struct store *s, struct err *e)
{
    unsigned n = count_recovery_points(s), keep = s->keep < STORE_KEEP_MAX ? s->keep : STORE_KEEP_MAX;

    if (n <= keep) {
        return RC_OK;
    }
    for (unsigned i = 0; n > keep; i++) {
        n -= s->has->layer[i]->at.kept;
        s->has->layer[i]->at.kept = false;
    }
    return store_save_index(s, e);
}

int store_merge_unneeded_layers(struct store *s, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i; rc == RC_OK && (i = next_layer_to_merge(s)) < s->has->layers;) {
        rc = merge_layer_with_next_above(s, i, e);
    }
    if (rc != RC_OK) {
        store_reload_index(s);
        return rc;
    }
    store_rebuild_recovery_point_list(s);
    store_delete_unused_files(s);
    return RC_OK;
}

/* ---- checksums ---- */

/* If the primary site has lost track of which blocks have changed, it compares these checksums with those
 * of the VM's disks to find them. */

struct block_sum compute_block_checksum(const void *data, size_t len)
{
    const char *p = data;
    XXH128_hash_t h;

    if (len == 0 || (p[0] == 0 && memcmp(p, p + 1, len - 1) == 0)) {
        return (struct block_sum){0, 0};
    }
    h = XXH3_128bits(data, len);
    return (struct block_sum){h.low64, h.high64};
}

static int checksum_disk_block(struct disk *d, uint64_t offset, char *scratch, struct block_sum *sum,
                               struct err *e)
{
    uint64_t left = disk_size(d) - offset, zeros;
    uint32_t len = left < DELTA_BLOCK ? (uint32_t)left : DELTA_BLOCK;
    bool zero;
    int rc = disk_query_extent(d, offset, &zeros, &zero, e);

    *sum = (struct block_sum){0, 0};
    if (rc != RC_OK || (zero && zeros >= len)) {
        return rc;
    }
    rc = disk_read(d, offset, scratch, len, e);
    *sum = rc == RC_OK ? compute_block_checksum(scratch, len) : *sum;
    return rc;
}

static int checksum_disk_blocks(struct disk *d, uint64_t first_block, size_t n, struct block_sum *out,
                                struct err *e)
{
    char *data = malloc(DELTA_BLOCK);
    int rc = RC_OK;

    if (data == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < n && rc == RC_OK && first_block + i < disk_size(d) / DELTA_BLOCK + 1; i++) {
        uint64_t at = (first_block + i) * DELTA_BLOCK;

        rc = at < disk_size(d) ? checksum_disk_block(d, at, data, &out[i], e) : RC_OK;
    }
    free(data);
    return rc;
}

int store_compute_block_checksums(struct store *s, const char *disk, uint64_t first_block, size_t n,
                                  struct block_sum *out, struct err *e)
{
    int rc = store_check_writable(s, e);
    const struct layer_disk *k;
    char path[STORE_PATH];
    struct disk *d;

    memset(out, 0, n * sizeof *out);
    rc = rc == RC_OK ? store_flush(s, e) : rc;
    rc = rc == RC_OK ? store_activate_devices(s, e) : rc;
    k = s->has->layers > 0 ? layer_find_disk(s->has->layer[s->has->layers - 1], disk) : NULL;
    if (rc != RC_OK || k == NULL) {
        return rc;
    }
    store_image_path(s, k, path);
    rc = disk_open(&d, path, false, e);
    if (rc == RC_OK) {
        rc = checksum_disk_blocks(d, first_block, n, out, e);
        (void)disk_close(d, NULL);
    }
    return rc;
}

/* ---- applying and expiring ---- */

int store_apply_deltas_and_prune(struct store *s, struct err *e)
{
    int rc = store_check_writable(s, e);

    rc = rc == RC_OK ? store_flush(s, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    rc = expire_recovery_points(s, e);
    if (rc != RC_OK) {
        store_reload_index(s);
        return rc;
    }
    return store_merge_unneeded_layers(s, e);
}
