/*
 * spool.h - holds a VM's deltas until they are sent, as VOLUME/.clusterd/replica/UUID/POINT.PART.delta, or
 * as backup.POINT.PART.delta for a backup. A large delta is split into numbered files, called parts.
 *
 * The spool is disposable. If a file is lost or damaged, the changed blocks are just read again, because
 * QEMU keeps their dirty bitmaps until the other site has the point. The files are therefore never synced.
 */
#ifndef CLUSTERD_REPLICA_SPOOL_H
#define CLUSTERD_REPLICA_SPOOL_H

#include "replica/delta/delta.h"

#define SPOOL_PART (64ull << 20) /* a delta continues in a new file at this size */

struct spool {
    char folder[4096];
    bool backup;   /* the caller sets it to use the backup.* files instead of the replica's */
    uint64_t part; /* the maximum size of one delta file; normally SPOOL_PART */
    /* A second size limit for the open file, derived from the volume's free space. */
    uint64_t fits;
    struct delta_head head;   /* the header of the point that is being written */
    struct delta_writer *out; /* NULL if no file is open */
    int fd;
    /* Totals for the files that were closed since spool_begin_delta(): `stored` is their size, and
     * `changed` the bytes of non-zero disk data that they represent. */
    uint64_t stored, changed;
};

/* Opens a VM's spool on the volume at the path `volume_path`, and creates its directory. */
int spool_open(struct spool *s, const char *volume_path, const char *uuid, struct err *e);
void spool_close(struct spool *s);

/* Returns the free space of the spool's volume, or UINT64_MAX if unknown. */
uint64_t spool_free_bytes(const struct spool *s);

/* Starts writing the delta with this header. Its first file gets the part number head->part. */
void spool_begin_delta(struct spool *s, const struct delta_head *head);
/* Appends a range of a disk to the delta; `data` is NULL for zeros. If the open file is full, first closes
 * it and starts the delta's next file. */
int spool_write_disk_range(struct spool *s, unsigned disk_index, uint64_t offset, const void *data,
                           uint64_t len, struct err *e);
/* True if the open file has reached its size limit. */
bool spool_current_part_is_full(const struct spool *s);
/* Closes the open file, or writes an empty one if none is open. `is_last_part` marks the point's last part.
 */
int spool_finish_delta_part(struct spool *s, bool is_last_part, struct err *e);

/* Opens the next file to send and reads its header. The caller must close *fd. Returns RC_NOT_FOUND,
 * without setting e, if the spool is empty. */
int spool_open_oldest_delta(const struct spool *s, struct delta_head *head, int *fd, struct err *e);
/* Deletes a file that the other site has stored. */
void spool_remove_sent_delta(const struct spool *s, const struct delta_head *head);
/* Deletes all spooled files. */
void spool_delete_all_deltas(const struct spool *s);
/* Returns the total size of the spooled files. */
uint64_t spool_pending_bytes(const struct spool *s);

#endif
