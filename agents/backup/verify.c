#include "backup/verify.h"

#include <inttypes.h>
#include <string.h>

#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/image_length.h"
#include "replica/delta/disk.h"
#include "replica/store/store_sums.h"

#define READ_BLOCKS 32

/* One image of a disk's backing chain. Below the last one, `disk` is NULL. */
struct image {
    const struct store *store;
    unsigned layer;
    const struct layer_disk *disk;
};

static struct image backing_image(struct image i)
{
    if (!i.disk->below || i.layer == 0) {
        return (struct image){.store = i.store};
    }
    return (struct image){i.store, i.layer - 1,
                          layer_find_disk(i.store->has->layer[i.layer - 1], i.disk->name)};
}

/* False for a layer that is incomplete, or that has expired and may be partly merged. */
static bool is_recovery_point(const struct store *s, unsigned layer)
{
    return s->has->layer[layer]->at.kept || s->has->layer[layer] == store_find_layer_for_point(s, 0);
}

bool backup_has_checksums(const struct layer *l)
{
    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        if (!l->disk[i].sums.exist) {
            return false;
        }
    }
    return l != NULL;
}

/* ---- files ---- */

/* During a merge, an image already names the backing file of its backing file. */
static bool has_right_backing_file(struct image i, const struct image_backing *header)
{
    const char *name = strrchr(header->backing, '/');
    char expected[STORE_PATH];

    for (struct image b = backing_image(i); b.disk != NULL && name != NULL; b = backing_image(b)) {
        store_backing_name(b.store, b.disk, expected);
        if (strcmp(name + 1, expected) == 0) {
            return b.layer + 1 == i.layer || !is_recovery_point(b.store, b.layer);
        }
    }
    return !i.disk->below && header->whole;
}

static int check_image_file(struct image i, struct err *e)
{
    struct untrusted_files directory;
    struct untrusted_file file;
    struct image_backing header;
    char path[STORE_PATH];
    int rc;

    store_image_path(i.store, i.disk, path);
    rc = untrusted_files_begin(path, &directory, &file, e);
    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? err_set(e, RC_CORRUPT, "'%s' is missing", path) : rc;
    }
    if (is_recovery_point(i.store, i.layer) &&
        (!i.disk->sums.exist || file.size != i.disk->sums.image_bytes)) {
        rc = image_length_check_qcow2(&file, &file, e);
    }
    if (rc != RC_OK) {
        return rc == RC_BAD_INPUT ? err_set(e, RC_CORRUPT, "'%s' is truncated or damaged", path) : rc;
    }
    if (image_read_backing_info(path, "qcow2", &header) != RC_OK) {
        return err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    return has_right_backing_file(i, &header) ? RC_OK
                                              : err_set(e, RC_CORRUPT, "'%s' has a damaged header", path);
}

/* The next point inherits the newest checksums, so only those are read completely. */
static int check_sums_file(struct image i, struct err *e)
{
    uint64_t last;

    if (i.store->has->layer[i.layer] == store_find_layer_for_point(i.store, 0)) {
        return sums_check(i.store, i.disk, e);
    }
    return sums_read(i.store, i.disk, (i.disk->size - 1) / DELTA_BLOCK, 1, &last, e);
}

int backup_check_files(const struct store *s, struct err *e)
{
    int rc = store_check_pending_deltas(s, e);

    for (unsigned layer = 0; layer < s->has->layers; layer++) {
        for (unsigned k = 0; k < s->has->layer[layer]->disks && rc == RC_OK; k++) {
            struct image i = {s, layer, &s->has->layer[layer]->disk[k]};

            rc = check_image_file(i, e);
            if (rc == RC_OK && i.disk->sums.exist) {
                rc = check_sums_file(i, e);
            }
        }
    }
    return rc;
}

/* ---- finding the damaged file of a chain ---- */

static uint32_t length_within(const struct layer_disk *d, uint64_t at, uint32_t len)
{
    return d->size - at < len ? (uint32_t)(d->size - at) : len;
}

struct block_probe {
    enum { CANNOT_OPEN, CANNOT_READ, WAS_READ } outcome;
    uint64_t sum, expected;
};

static struct block_probe probe_block(struct image i, uint64_t at)
{
    static char data[DELTA_BLOCK];
    struct block_probe p = {.outcome = WAS_READ};
    struct disk *d = NULL;
    char path[STORE_PATH];

    store_image_path(i.store, i.disk, path);
    if (disk_open(&d, path, false, NULL) != RC_OK) {
        p.outcome = CANNOT_OPEN;
    } else if (disk_read(d, at, data, length_within(i.disk, at, DELTA_BLOCK), NULL) != RC_OK) {
        p.outcome = CANNOT_READ;
    } else {
        p.sum = sums_of_block(data, length_within(i.disk, at, DELTA_BLOCK));
    }
    (void)disk_close(d, NULL);
    if (i.disk->sums.exist) {
        (void)sums_read(i.store, i.disk, at / DELTA_BLOCK, 1, &p.expected, NULL);
    }
    return p;
}

/* Names the lowest image that has the same fault at this offset. */
static int describe_damage(struct image i, uint64_t at, struct err *e)
{
    const struct block_probe fault = probe_block(i, at);
    char path[STORE_PATH];

    for (struct image b = backing_image(i); b.disk != NULL && at < b.disk->size; b = backing_image(b)) {
        struct block_probe p = probe_block(b, at);

        if (p.outcome != fault.outcome || p.sum != fault.sum ||
            (p.outcome == WAS_READ && b.disk->sums.exist && p.sum == p.expected)) {
            break;
        }
        i = b;
    }
    store_image_path(i.store, i.disk, path);
    if (fault.outcome == CANNOT_OPEN) {
        return err_set(e, RC_CORRUPT, "QEMU cannot open '%s'", path);
    }
    return err_set(e, RC_CORRUPT, "'%s' has %s data at byte %" PRIu64 " of the disk", path,
                   fault.outcome == WAS_READ ? "wrong" : "unreadable", at);
}

/* ---- reading a disk ---- */

struct scan {
    struct image image;
    const struct backup_reader *reader;
    struct disk *disk;
    bool has_sums;
    bool skips_inherited; /* the backing image has been verified */
    double progress_from, progress_share;
    struct err damage;                                 /* the first */
    uint64_t sum[SUMS_BATCH], backing_sum[SUMS_BATCH]; /* all 0 without checksums */
    uint8_t data[READ_BLOCKS * DELTA_BLOCK];
};

static int report_progress(const struct scan *s, uint64_t at, struct err *e)
{
    if (s->reader->on_progress == NULL) {
        return RC_OK;
    }
    return s->reader->on_progress(
        s->progress_from + s->progress_share * (double)at / (double)s->image.disk->size, e);
}

/* Passes s->damage to the reader if that continues after damage, and otherwise fails with it. */
static int report_damage(struct scan *s, uint64_t at, uint64_t len, struct err *e)
{
    int rc = report_progress(s, at, e); /* Ctrl-C also stops qemu-nbd, which is not damage */

    if (rc != RC_OK) {
        return rc;
    }
    if (s->damage.rc == RC_OK) {
        (void)describe_damage(s->image, at, &s->damage);
    }
    if (s->reader->on_damage == NULL) {
        return err_set(e, RC_CORRUPT, "%s", s->damage.msg);
    }
    s->reader->on_damage(s->reader->ctx, at, len, s->damage.msg);
    return RC_OK;
}

static bool must_read_block(struct scan *s, uint64_t at)
{
    size_t i = at / DELTA_BLOCK % SUMS_BATCH;
    uint32_t len = length_within(s->image.disk, at, DELTA_BLOCK);
    uint64_t run;
    bool is_zero;

    if (s->sum[i] == 0 && disk_query_extent(s->disk, at, &run, &is_zero, NULL) == RC_OK && is_zero &&
        run >= len) {
        return false;
    }
    return !s->skips_inherited || s->sum[i] != s->backing_sum[i] || !disk_is_inherited(s->disk, at, len);
}

/* With `must_read`, the block is not in `data` yet. */
static int check_block(struct scan *s, uint64_t at, uint8_t *data, bool must_read, struct err *e)
{
    uint32_t len = length_within(s->image.disk, at, DELTA_BLOCK);

    if (must_read && disk_read(s->disk, at, data, len, e) != RC_OK) {
        memset(data, 0, len);
        return disk_is_connected(s->disk) ? report_damage(s, at, len, e) : RC_IO;
    }
    if (s->has_sums && sums_of_block(data, len) != s->sum[at / DELTA_BLOCK % SUMS_BATCH]) {
        return report_damage(s, at, len, e);
    }
    return RC_OK;
}

static int read_blocks(struct scan *s, uint64_t at, uint32_t len, struct err *e)
{
    bool has_failed = disk_read(s->disk, at, s->data, len, NULL) != RC_OK;
    int rc = report_progress(s, at, e);

    if (!has_failed && len == sizeof s->data) {
        disk_read_ahead(s->disk, at + len, len);
    }
    for (uint32_t done = 0; done < len && rc == RC_OK; done += DELTA_BLOCK) {
        rc = check_block(s, at + done, s->data + done, has_failed, e);
    }
    if (rc != RC_OK || s->reader->on_data == NULL) {
        return rc;
    }
    return s->reader->on_data(s->reader->ctx, at, s->data, len, e);
}

/* Reads the part of the disk that one batch of checksums covers. */
static int read_batch(struct scan *s, uint64_t at, struct err *e)
{
    const struct image i = s->image;
    uint64_t end = at + length_within(i.disk, at, SUMS_BATCH * DELTA_BLOCK);
    int rc = report_progress(s, at, e);

    if (rc == RC_OK && s->has_sums) {
        rc = sums_read(i.store, i.disk, at / DELTA_BLOCK, SUMS_BATCH, s->sum, e);
    }
    if (rc == RC_OK && s->has_sums && s->skips_inherited) {
        rc = sums_read(i.store, backing_image(i).disk, at / DELTA_BLOCK, SUMS_BATCH, s->backing_sum, e);
    }
    while (rc == RC_OK && at < end) {
        uint32_t len = 0;

        while (at + len < end && len < sizeof s->data && must_read_block(s, at + len)) {
            len += DELTA_BLOCK;
        }
        if (len == 0) {
            at += DELTA_BLOCK;
            continue;
        }
        rc = read_blocks(s, at, length_within(i.disk, at, len), e);
        at += len;
    }
    return rc;
}

/* With sound checksums, a damaged image matters only if this point needs the damaged part. */
static int check_files_of_disk(struct scan *s, struct err *e)
{
    int rc = s->image.disk->sums.exist ? sums_check(s->image.store, s->image.disk, &s->damage) : RC_OK;

    s->has_sums = s->image.disk->sums.exist && rc == RC_OK;
    for (struct image i = s->image; i.disk != NULL && rc == RC_OK; i = backing_image(i)) {
        rc = check_image_file(i, &s->damage);
        if (s->skips_inherited) {
            break;
        }
    }
    if (rc == RC_CORRUPT) {
        return s->has_sums ? RC_OK : report_damage(s, 0, s->image.disk->size, e);
    }
    return rc == RC_OK ? RC_OK : err_set(e, rc, "%s", s->damage.msg);
}

/* Returns QEMU's options for the image on top of `backing`, whatever its header names. */
static struct json_object *build_qemu_options(struct image i, struct json_object *backing)
{
    struct json_object *options = json_object_new_object();
    char path[STORE_PATH];

    store_image_path(i.store, i.disk, path);
    put_text(options, "driver", "qcow2");
    put_text(options, "file.filename", path);
    put_json(options, "backing", json_object_get(backing));
    return options;
}

/* Opens the chain without the images that QEMU rejects. Returns its options, which the caller owns. */
static struct json_object *open_remaining_images(struct image i, struct disk **out)
{
    AUTO_JSON struct json_object *backing = NULL, *options = NULL;
    AUTO_FREE char *name = NULL;
    struct disk *d = NULL;

    if (i.disk == NULL) {
        return NULL;
    }
    backing = open_remaining_images(backing_image(i), out);
    options = build_qemu_options(i, backing);
    if (asprintf(&name, "json:%s", json_object_to_json_string(options)) < 0) {
        name = NULL;
    }
    if (name == NULL || disk_open_as(&d, name, "qcow2", false, NULL) != RC_OK) {
        return STEAL(backing);
    }
    (void)disk_close(*out, NULL);
    *out = d;
    return STEAL(options);
}

/* Leaves s->disk NULL if the reader continues after damage, and nothing is readable. */
static int open_disk(struct scan *s, struct err *e)
{
    char path[STORE_PATH];

    store_image_path(s->image.store, s->image.disk, path);
    if (disk_open(&s->disk, path, false, e) == RC_OK) {
        return RC_OK;
    }
    if (program_run((const char *const[]){"qemu-nbd", "--version", NULL}, NULL) != RC_OK) {
        return RC_IO;
    }
    if (s->reader->on_damage != NULL) {
        json_object_put(open_remaining_images(s->image, &s->disk));
    }
    if (s->disk == NULL) {
        return report_damage(s, 0, s->image.disk->size, e);
    }
    return s->has_sums ? RC_OK : report_damage(s, 0, s->image.disk->size, e);
}

static int scan_disk(struct scan *s, struct err *e)
{
    int rc = check_files_of_disk(s, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = open_disk(s, e);
    for (uint64_t at = 0; rc == RC_OK && s->disk != NULL && at < s->image.disk->size;
         at += (uint64_t)SUMS_BATCH * DELTA_BLOCK) {
        rc = read_batch(s, at, e);
    }
    (void)disk_close(s->disk, NULL);
    return rc;
}

int backup_read_disk(const struct store *s, const struct layer *l, const struct layer_disk *d,
                     const struct backup_reader *reader, struct err *e)
{
    AUTO_FREE struct scan *scan = calloc(1, sizeof *scan);

    if (scan == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    scan->image = (struct image){s, 0, d};
    while (s->has->layer[scan->image.layer] != l) {
        scan->image.layer++;
    }
    scan->reader = reader;
    scan->progress_share = 1;
    return scan_disk(scan, e);
}

/* ---- verifying all points ---- */

static int verify_layer(const struct store *s, unsigned layer, bool is_lower_sound,
                        const struct backup_reader *reader, struct err *e)
{
    const struct layer *l = s->has->layer[layer];
    int rc = RC_OK;

    for (unsigned k = 0; k < l->disks && rc == RC_OK; k++) {
        const struct image image = {s, layer, &l->disk[k]}, backing = backing_image(image);
        AUTO_FREE struct scan *scan = calloc(1, sizeof *scan);

        if (scan == NULL) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
        scan->image = image;
        scan->reader = reader;
        scan->skips_inherited = is_lower_sound && backing.disk != NULL &&
                                backing.disk->sums.exist == image.disk->sums.exist &&
                                check_image_file(image, NULL) == RC_OK;
        scan->progress_share = 1.0 / s->has->layers / l->disks;
        scan->progress_from = (layer * l->disks + k) * scan->progress_share;
        rc = scan_disk(scan, e);
    }
    return rc;
}

int backup_verify_points(const struct store *s, int (*on_progress)(double fraction, struct err *e),
                         bool damaged[STORE_LAYERS_MAX], struct err *e)
{
    const struct backup_reader reader = {.on_progress = on_progress};
    bool is_lower_sound = false;
    int result = RC_OK;

    for (unsigned layer = 0; layer < s->has->layers; layer++) {
        struct err found = ERR_INIT;
        int rc =
            is_recovery_point(s, layer) ? verify_layer(s, layer, is_lower_sound, &reader, &found) : RC_OK;

        if (rc != RC_OK && rc != RC_CORRUPT) {
            *e = found;
            return rc;
        }
        if (rc == RC_CORRUPT && result == RC_OK) {
            *e = found;
            result = rc;
        }
        damaged[layer] = rc == RC_CORRUPT;
        is_lower_sound = rc == RC_OK && is_recovery_point(s, layer);
    }
    return result != RC_OK ? result : backup_check_files(s, e);
}
