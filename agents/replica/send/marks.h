/*
 * marks.h - what QEMU counts for us: from a mark on, each disk has a bitmap of the blocks that were written.
 *
 * A mark has the number of the point at which it was made. Its bitmaps are called clusterd-NUMBER-DISK, those
 * of backups clusterd-backup-NUMBER-DISK. They live as long as QEMU does; those of qcow2 images outlive it,
 * and go with the VM wherever it moves.
 *
 * One rule makes that no change is ever forgotten: the bitmaps of a point stay until the other site has a
 * later point for good. Whatever failed in between, marks_settle() puts together what all later bitmaps have:
 * too many blocks are sent then, never too few.
 */
#ifndef CLUSTERD_REPLICA_MARKS_H
#define CLUSTERD_REPLICA_MARKS_H

#include "replica/delta/delta.h"
#include "base/qmp.h"

#define MARKS_MAX 16 /* of one disk; more are leftovers that nothing of ours makes */

struct mark {
    uint64_t number;
    uint64_t dirty; /* bytes that were written since, in whole blocks */
    bool sound;     /* QEMU was not killed while it counted */
    bool counts;    /* … still */
    char node[64];  /* where the bitmap is: that of the disk itself, or of an image below it */
};

struct mark_disk {
    char name[32];   /* the disk's target: vda */
    char device[64]; /* its alias in the domain XML: virtio-disk0 */
    bool backup;     /* its marks are those of backups, which a replica knows nothing of */
    bool no_file;    /* a block device or network disk: no bitmap is stored in it (STORAGE_TRACK) */
    bool read_only;  /* QEMU cannot change the bitmaps that are stored in it, so they are ignored */
    /* what marks_look() finds */
    char node[64]; /* QEMU's name of its uppermost image */
    uint64_t size;
    bool keeps; /* bitmaps are stored in the image when QEMU ends */
    struct mark mark[MARKS_MAX];
    unsigned marks;
};

struct mark_disks {
    struct mark_disk disk[DELTA_DISKS_MAX];
    unsigned disks;
};

/* Looks at all of them, by their name and device. RC_NOT_FOUND: the VM has no such disk (any more). */
int marks_look(const struct qmp *q, struct mark_disks *d, struct err *e);
/* The newest mark of any disk, 0: there is none. */
uint64_t marks_newest(const struct mark_disks *d);
/* The size of all disks together. */
uint64_t marks_size(const struct mark_disks *d);
/* Bytes that were written since a mark; before marks_settle() what later ones have counts twice. */
uint64_t marks_dirty(const struct mark_disks *d, uint64_t since);
/*
 * From here on the mark `keep` has all that was written since it was made, and goes on counting; all others
 * are gone. 0: all go. RC_NOT_FOUND: a disk has no sound bitmap of it, and nothing has changed: its blocks
 * have to be compared. After RC_OK d is as marks_look() would find it, the dirty bytes of `keep` included.
 */
int marks_settle(const struct qmp *q, struct mark_disks *d, uint64_t keep, struct err *e);

/* By what d has, that mark alone counts, whatever older ones there are: the next one may be made. */
bool marks_are_settled(const struct mark_disks *d, uint64_t keep);

/* The bitmap's name. */
void mark_name(char out[80], uint64_t number, const struct mark_disk *disk);
/* The steps of a transaction that make a mark, and let the one before (0: none) count no more. */
void marks_steps(const struct mark_disks *d, uint64_t since, uint64_t number, struct json_object *steps);

#endif
