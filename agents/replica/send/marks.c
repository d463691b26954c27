#include "replica/send/marks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"

#define PREFIX "clusterd-"
#define BACKUP "backup-"

void mark_format_bitmap_name(char out[80], uint64_t number, const struct mark_disk *disk)
{
    (void)snprintf(out, 80, PREFIX "%s%" PRIu64 "-%s", disk->backup ? BACKUP : "", number, disk->name);
}

/* ---- querying the bitmaps ---- */

/* QEMU does not name a filter's child, so it is found by its file and format. Returns NULL unless exactly one
 * node has these: a crash of libvirtd can leave a node for a deleted file of the same name. */
static struct json_object *find_node_below_filter(struct json_object *nodes, struct json_object *filter)
{
    const char *file = qmp_get_member_text(filter, "image.backing-image.filename");
    const char *format = qmp_get_member_text(filter, "image.backing-image.format");
    struct json_object *found = NULL;
    unsigned matches = 0;

    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);

        if (strcmp(qmp_get_member_text(node, "file"), file) == 0 &&
            strcmp(qmp_get_member_text(node, "drv"), format) == 0) {
            found = node;
            matches++;
        }
    }
    return matches == 1 ? found : NULL;
}

static int find_disk_block_node(struct json_object *blocks, struct json_object *nodes, struct mark_disk *d,
                                struct err *e)
{
    struct json_object *in = qmp_find_inserted_image(blocks, d->device);

    if (in == NULL) {
        return err_set(e, RC_NOT_FOUND, "the VM's QEMU process does not report a disk named %s", d->name);
    }
    /* While a backup, a replication or a clone reads the disk, QEMU has a temporary filter on top of it. */
    if (strcmp(qmp_get_member_text(in, "drv"), "copy-before-write") == 0) {
        in = find_node_below_filter(nodes, in);
    }
    if (in == NULL) {
        return err_set(e, RC_BUSY, "a backup, replication or clone is reading disk %s", d->name);
    }
    (void)snprintf(d->node, sizeof d->node, "%s", qmp_get_member_text(in, "node-name"));
    d->size = (uint64_t)json_object_get_int64(qmp_get_member(in, "image.virtual-size"));
    /* A version 2 qcow2 image cannot store bitmaps. */
    d->keeps = !d->no_file && !d->read_only && strcmp(qmp_get_member_text(in, "drv"), "qcow2") == 0 &&
               strcmp(qmp_get_member_text(in, "image.format-specific.data.compat"), "0.10") != 0;
    return RC_OK;
}

/* Parses a bitmap's name. Returns its disk and sets *mark_number, or returns NULL if the bitmap is not
 * ours. */
static struct mark_disk *disk_of_bitmap(struct mark_disks *d, const char *bitmap_name, uint64_t *mark_number)
{
    char name[32];
    bool backup = strncmp(bitmap_name, PREFIX BACKUP, sizeof PREFIX BACKUP - 1) == 0;

    if (sscanf(bitmap_name, backup ? PREFIX BACKUP "%" SCNu64 "-%31s" : PREFIX "%" SCNu64 "-%31s",
               mark_number, name) != 2) {
        return NULL;
    }
    for (unsigned i = 0; i < d->disks; i++) {
        if (d->disk[i].backup == backup && strcmp(d->disk[i].name, name) == 0) {
            return &d->disk[i];
        }
    }
    return NULL;
}

static int collect_node_dirty_bitmaps(struct mark_disks *d, struct json_object *node, struct err *e)
{
    struct json_object *list = qmp_get_member(node, "dirty-bitmaps");

    for (size_t i = 0; list != NULL && i < json_object_array_length(list); i++) {
        struct json_object *b = json_object_array_get_idx(list, i);
        uint64_t number;
        struct mark_disk *disk = disk_of_bitmap(d, qmp_get_member_text(b, "name"), &number);
        struct mark *m;

        if (disk == NULL || (disk->read_only && json_object_get_boolean(qmp_get_member(b, "persistent")))) {
            continue;
        }
        if (disk->marks == MARKS_MAX) {
            return err_set(
                e, RC_FAILED,
                "disk %s has too many dirty bitmaps for clusterd's change tracking (the limit is %u)",
                disk->name, MARKS_MAX);
        }
        m = &disk->mark[disk->marks++];
        m->number = number;
        m->dirty = (uint64_t)json_object_get_int64(qmp_get_member(b, "count"));
        m->sound = !json_object_get_boolean(qmp_get_member(b, "inconsistent"));
        m->counts = json_object_get_boolean(qmp_get_member(b, "recording"));
        (void)snprintf(m->node, sizeof m->node, "%s", qmp_get_member_text(node, "node-name"));
    }
    return RC_OK;
}

int marks_query_dirty_bitmaps(const struct qmp *q, struct mark_disks *d, struct err *e)
{
    AUTO_JSON struct json_object *blocks = NULL;
    AUTO_JSON struct json_object *nodes = NULL;
    int rc = qmp_call(q, "query-block", NULL, &blocks, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = qmp_call(q, "query-named-block-nodes", qmp_build_object("flat:b", true), &nodes, e);
    for (unsigned i = 0; i < d->disks && rc == RC_OK; i++) {
        d->disk[i].marks = 0;
        rc = find_disk_block_node(blocks, nodes, &d->disk[i], e);
    }
    for (size_t i = 0; rc == RC_OK && i < json_object_array_length(nodes); i++) {
        rc = collect_node_dirty_bitmaps(d, json_object_array_get_idx(nodes, i), e);
    }
    return rc;
}

uint64_t marks_newest_bitmap_number(const struct mark_disks *d)
{
    uint64_t newest = 0;

    for (unsigned i = 0; i < d->disks; i++) {
        for (unsigned k = 0; k < d->disk[i].marks; k++) {
            newest = d->disk[i].mark[k].number > newest ? d->disk[i].mark[k].number : newest;
        }
    }
    return newest;
}

uint64_t marks_total_disk_size(const struct mark_disks *d)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < d->disks; i++) {
        sum += d->disk[i].size;
    }
    return sum;
}

uint64_t marks_dirty_bytes(const struct mark_disks *d, uint64_t since_mark)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < d->disks; i++) {
        for (unsigned k = 0; k < d->disk[i].marks; k++) {
            sum += d->disk[i].mark[k].number >= since_mark ? d->disk[i].mark[k].dirty : 0;
        }
    }
    return sum;
}

/* ---- changing the bitmaps ---- */

static struct json_object *build_qmp_bitmap_reference(const char *node, uint64_t number,
                                                      const struct mark_disk *disk)
{
    char name[80];

    mark_format_bitmap_name(name, number, disk);
    return qmp_build_object("node:s name:s", node, name);
}

static void append_transaction_action(struct json_object *steps, const char *type, struct json_object *data)
{
    append_json(steps, qmp_build_transaction_action(type, data));
}

/* Returns the disk's mark with this number. Returns NULL if it is missing, or if some later writes might
 * not have been recorded. */
static const struct mark *find_valid_dirty_bitmap(const struct mark_disk *d, uint64_t number)
{
    const struct mark *found = NULL;
    bool counted = false;

    for (unsigned i = 0; i < d->marks; i++) {
        const struct mark *m = &d->mark[i];
        bool own = strcmp(m->node, d->node) == 0;

        if (m->number >= number && !m->sound) {
            return NULL;
        }
        found = own && m->number == number ? m : found;
        counted = counted || (own && m->number >= number && m->counts);
    }
    return counted ? found : NULL;
}

/* Appends a QMP transaction action that merges all later marks into `mark_to_keep`, and returns false if
 * there are none. Bitmaps of `mark_to_keep` in backing files are merged too, because a snapshot starts a new
 * top image with an empty bitmap. */
static bool add_bitmap_merge_action(const struct mark_disk *d, const struct mark *mark_to_keep,
                                    struct json_object *steps)
{
    struct json_object *from = json_object_new_array();
    char name[80];

    for (unsigned i = 0; i < d->marks; i++) {
        const struct mark *m = &d->mark[i];

        if (m != mark_to_keep && m->number >= mark_to_keep->number) {
            append_json(from, build_qmp_bitmap_reference(m->node, m->number, d));
        }
    }
    if (json_object_array_length(from) == 0) {
        (void)json_object_put(from);
        return false;
    }
    mark_format_bitmap_name(name, mark_to_keep->number, d);
    append_transaction_action(steps, "block-dirty-bitmap-merge",
                              qmp_build_object("node:s target:s bitmaps:o", d->node, name, from));
    return true;
}

/* Appends QMP transaction actions that remove our bitmaps, except `mark_to_keep`, from the top image. Backing
 * files are read-only, so they keep theirs. */
static void add_bitmap_remove_actions(const struct mark_disk *d, const struct mark *mark_to_keep,
                                      struct json_object *steps)
{
    for (unsigned i = 0; i < d->marks; i++) {
        const struct mark *m = &d->mark[i];

        if (m != mark_to_keep && strcmp(m->node, d->node) == 0) {
            append_transaction_action(steps, "block-dirty-bitmap-remove",
                                      build_qmp_bitmap_reference(m->node, m->number, d));
        }
    }
}

/* Updates the cached list of marks in `d` without querying QEMU, to say that only mark `mark_to_keep` remains
 * and that it is recording. */
static void forget_cached_marks_except(struct mark_disk *d, uint64_t mark_to_keep)
{
    const struct mark *m = mark_to_keep > 0 ? find_valid_dirty_bitmap(d, mark_to_keep) : NULL;

    if (m != NULL) {
        d->mark[0] = *m;
        d->mark[0].counts = true;
    }
    d->marks = m != NULL;
}

int marks_merge_dirty_bitmaps(const struct qmp *q, struct mark_disks *d, uint64_t mark_to_keep, struct err *e)
{
    struct json_object *steps = json_object_new_array();
    bool merged = false;
    int rc = RC_OK;

    for (unsigned i = 0; i < d->disks && rc == RC_OK; i++) {
        const struct mark_disk *disk = &d->disk[i];
        const struct mark *m = mark_to_keep > 0 ? find_valid_dirty_bitmap(disk, mark_to_keep) : NULL;

        if (mark_to_keep > 0 && m == NULL) {
            rc = err_set(e, RC_NOT_FOUND,
                         "disk %s: the changes since recovery point %" PRIu64
                         " are unknown, because the dirty bitmap is missing or incomplete",
                         disk->name, mark_to_keep);
        } else if (m != NULL) {
            merged = add_bitmap_merge_action(disk, m, steps) || merged;
            if (!m->counts) {
                append_transaction_action(steps, "block-dirty-bitmap-enable",
                                          build_qmp_bitmap_reference(disk->node, mark_to_keep, disk));
            }
        }
        add_bitmap_remove_actions(disk, m, steps);
    }
    if (rc != RC_OK || json_object_array_length(steps) == 0) {
        (void)json_object_put(steps);
        return rc;
    }
    rc = qmp_call(q, "transaction", qmp_build_object("actions:o", steps), NULL, e);
    for (unsigned i = 0; i < d->disks && rc == RC_OK && !merged; i++) {
        forget_cached_marks_except(&d->disk[i], mark_to_keep);
    }
    return rc == RC_OK && merged ? marks_query_dirty_bitmaps(q, d, e) : rc;
}

bool marks_bitmaps_are_merged(const struct mark_disks *d, uint64_t into_mark)
{
    for (unsigned i = 0; i < d->disks; i++) {
        const struct mark_disk *disk = &d->disk[i];
        const struct mark *m = find_valid_dirty_bitmap(disk, into_mark);

        /* Only the top image is checked: later bitmaps stay in the read-only backing files even after they
         * have been merged. */
        for (unsigned k = 0; k < disk->marks; k++) {
            if (disk->mark[k].number > into_mark && strcmp(disk->mark[k].node, disk->node) == 0) {
                return false;
            }
        }
        if (m == NULL || !m->counts) {
            return false;
        }
    }
    return true;
}

void marks_add_bitmap_create_actions(const struct mark_disks *d, uint64_t previous_mark, uint64_t new_mark,
                                     struct json_object *steps)
{
    for (unsigned i = 0; i < d->disks; i++) {
        const struct mark_disk *disk = &d->disk[i];
        struct json_object *new = build_qmp_bitmap_reference(disk->node, new_mark, disk);

        put_json(new, "granularity", json_object_new_int(DELTA_BLOCK));
        put_bool(new, "persistent", disk->keeps);
        append_transaction_action(steps, "block-dirty-bitmap-add", new);
        if (previous_mark > 0) {
            append_transaction_action(steps, "block-dirty-bitmap-disable",
                                      build_qmp_bitmap_reference(disk->node, previous_mark, disk));
        }
    }
}
