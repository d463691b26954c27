/*
 * delta.h - reads and writes delta files. A delta holds the changes to all of a VM's disks between two
 * points.
 *
 * The same format is used in the source's spool, on the network, and at the target until the delta is
 * applied; docs/dev/data-formats.md describes it. Each record has a checksum, and the trailer has a checksum
 * of them all. Applying a delta twice is harmless.
 *
 * A large delta is split into several files, called parts. They must be applied in order, because a later
 * part may hold newer contents of the same block. The replica is consistent only after the last part.
 */
#ifndef CLUSTERD_REPLICA_DELTA_H
#define CLUSTERD_REPLICA_DELTA_H

#include <stddef.h>
#include <stdint.h>

#include "common/cleanup.h"
#include "common/err.h"

#define DELTA_BLOCK     65536
#define DELTA_DISKS_MAX 64
#define DELTA_XML_MAX   (64 * 1024)

struct delta_disk {
    /* The disk's name, such as vda. It has only letters, digits, '-', '_' and '.', and does not start with
     * '.'. */
    char name[32];
    uint64_t size; /* virtual size in bytes */
};

struct delta_head {
    uint64_t point; /* point numbers increase and are never reused */
    /* The point that this delta applies to, or 0 if it applies to disks that contain only zeros. */
    uint64_t base;
    int64_t time_ms;
    uint32_t part; /* 0, 1, … */
    bool last;     /* this file is the last part of its delta */
    bool quiesced; /* the guest's file systems were frozen */
    unsigned disks;
    struct delta_disk disk[DELTA_DISKS_MAX];
    char xml[DELTA_XML_MAX]; /* the VM's definition, or "" if unchanged since point `base` */
};

struct delta_extent {
    unsigned disk; /* index into delta_head.disk */
    uint64_t offset;
    uint32_t len; /* at most DELTA_BLOCK, unless `zero` is set */
    bool zero;
    const void *data; /* valid until the next delta_read_next_extent(); NULL if `zero` is set */
};

struct delta_writer;
struct delta_reader;

/* Starts a delta at the end of the file `fd`. The caller must sync the file afterwards. */
int delta_open_writer(struct delta_writer **out, int fd, const struct delta_head *head, struct err *e);
/*
 * Writes one extent of at most DELTA_BLOCK bytes. Zeros are detected and stored without data; other data
 * is compressed if that saves space. Extents must be sorted by disk and then by offset, and must not
 * overlap.
 */
int delta_write_block(struct delta_writer *w, unsigned disk_index, uint64_t offset, const void *data,
                      uint32_t len, struct err *e);
int delta_write_zero_range(struct delta_writer *w, unsigned disk_index, uint64_t offset, uint64_t len,
                           struct err *e);
/* Gets the size of the delta written so far (*file_bytes), and the uncompressed size of the non-zero disk
 * data in it (*disk_data_bytes). */
void delta_get_written_sizes(const struct delta_writer *w, uint64_t *file_bytes, uint64_t *disk_data_bytes);
/* Writes the trailer and the header. `is_last_part` is true if this file is the last part of its delta. Frees
 * w, even after an error. */
int delta_finish_writer(struct delta_writer *w, bool is_last_part, struct err *e);
void delta_discard_writer(struct delta_writer *w);

/* Opens a delta and validates its header. The input is untrusted: anything malformed gives RC_BAD_INPUT. */
int delta_open_reader(struct delta_reader **out, int fd, struct delta_head *head, struct err *e);
/* Returns 1 and the next extent in *x, 0 after a valid trailer, or a negative error code. */
int delta_read_next_extent(struct delta_reader *r, struct delta_extent *x, struct err *e);
void delta_close_reader(struct delta_reader *r);
DEFINE_CLEANUP(cleanup_delta, struct delta_reader *, delta_close_reader)
#define AUTO_DELTA CLEANUP(cleanup_delta)
/* Reads the whole delta to check that it is complete and undamaged. */
int delta_verify_file(int fd, struct delta_head *head, struct err *e);

#endif
