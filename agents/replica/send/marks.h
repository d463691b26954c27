/*
 * marks.h - change tracking with QEMU's dirty bitmaps. A "mark" is a set of bitmaps, one per disk, that
 * record the blocks written since one point.
 *
 * A mark has the number of the point at which it was created. Its bitmaps are named clusterd-NUMBER-DISK,
 * or clusterd-backup-NUMBER-DISK for backups. Bitmaps of qcow2 images are stored in the image, and so
 * follow the VM wherever it moves. Other bitmaps live only as long as the QEMU process.
 *
 * One rule ensures that no change is lost: a point's bitmaps are kept until the replica site has durably
 * stored a later point. After any failure, marks_merge_dirty_bitmaps() merges all later bitmaps into them.
 * Too many blocks might then be sent, but never too few.
 */
#ifndef CLUSTERD_REPLICA_MARKS_H
#define CLUSTERD_REPLICA_MARKS_H

#include "replica/delta/cipher.h"
#include "replica/delta/delta.h"
#include "base/qmp.h"

#define MARKS_MAX 16 /* the most marks that clusterd ever creates on one disk */

struct mark {
    uint64_t number;
    uint64_t dirty; /* bytes written since the mark, in whole blocks */
    /* The bitmap is consistent. It can become inconsistent if QEMU is killed. */
    bool sound;
    bool counts;   /* still recording writes */
    char node[64]; /* the block node with the bitmap: the top image or a backing file */
};

struct mark_disk {
    char name[32];   /* the disk's <target dev> name, such as vda */
    char device[64]; /* the disk's alias in the domain XML, such as virtio-disk0 */
    bool backup;     /* use the backup marks, which are separate from replication's */
    bool no_file;    /* a block device or network disk; its bitmaps are not stored in it */
    /* The disk is read-only. Its stored bitmaps are ignored, because QEMU cannot change them. */
    bool read_only;
    bool is_encrypted;
    struct disk_secret secret;
    const struct cipher *cipher; /* encrypts the blocks that a capture reads; NULL leaves them plain */
    /* Set by marks_query_dirty_bitmaps(). */
    char node[64]; /* QEMU's node name of the top image */
    uint64_t size;
    bool keeps; /* bitmaps are saved in the image when QEMU exits */
    struct mark mark[MARKS_MAX];
    unsigned marks;
};

struct mark_disks {
    struct mark_disk disk[DELTA_DISKS_MAX];
    unsigned disks;
};

/* Queries QEMU for each disk's node, size and marks. Returns RC_NOT_FOUND if the VM lacks one of the
 * disks, and RC_BUSY if another capture hides its node. */
int marks_query_dirty_bitmaps(const struct qmp *q, struct mark_disks *d, struct err *e);
/* Returns the number of the newest mark on any disk, or 0 if there is none. */
uint64_t marks_newest_bitmap_number(const struct mark_disks *d);
/* Returns the total size of the disks. */
uint64_t marks_total_disk_size(const struct mark_disks *d);
/* Returns the bytes written since mark `since_mark`, including those that later marks recorded. A block that
 * is in several bitmaps counts once for each, until marks_merge_dirty_bitmaps() has merged them. */
uint64_t marks_dirty_bytes(const struct mark_disks *d, uint64_t since_mark);
/*
 * Merges all later marks into the mark `mark_to_keep`, makes that one record again, and removes all others.
 * If `mark_to_keep` is 0, removes all marks. Returns RC_NOT_FOUND and changes nothing if a disk has no valid
 * bitmap for `mark_to_keep`; the caller must then compare all blocks with the replica. After RC_OK, `d` is up
 * to date, including the dirty bytes of `mark_to_keep`.
 */
int marks_merge_dirty_bitmaps(const struct qmp *q, struct mark_disks *d, uint64_t mark_to_keep,
                              struct err *e);

/* True if, according to `d`, `into_mark` is the newest mark and is recording. Only then is it safe to create
 * the next mark. */
bool marks_bitmaps_are_merged(const struct mark_disks *d, uint64_t into_mark);

/* Builds the name of a mark's bitmap on one disk. */
void mark_format_bitmap_name(char out[80], uint64_t number, const struct mark_disk *disk);
/* Appends the transaction actions that create mark `new_mark` and stop the recording of mark `previous_mark`
 * (0 for none). */
void marks_add_bitmap_create_actions(const struct mark_disks *d, uint64_t previous_mark, uint64_t new_mark,
                                     struct json_object *steps);

#endif
