/*
 * spool.h - the changes of a VM that wait to cross the line: VOLUME/.clusterd/replica/UUID/POINT.PART.delta,
 * and those that wait for a backup: backup.POINT.PART.delta.
 *
 * Nothing here is ever needed. What is lost or damaged costs another capture, for the marks in QEMU stay
 * until the other site has the point; so nothing waits for the volume's disks either (no fsync).
 */
#ifndef CLUSTERD_REPLICA_SPOOL_H
#define CLUSTERD_REPLICA_SPOOL_H

#include "replica/delta/delta.h"

#define SPOOL_PART (64ull << 20) /* a file is closed when it has so many bytes */

struct spool {
    char folder[4096];
    bool backup;              /* the caller may set it: those of backups, and no others, are seen */
    uint64_t part;            /* SPOOL_PART */
    uint64_t fits;            /* the open file may not grow beyond this either: free space is limited */
    struct delta_head head;   /* of the point that is being written */
    struct delta_writer *out; /* NULL: no file is open */
    int fd;
    uint64_t stored, changed; /* of the files that are closed, since spool_begin() */
};

/* The spool of a VM; makes the folder. volume: the path of one. */
int spool_open(struct spool *s, const char *volume, const char *uuid, struct err *e);
void spool_close(struct spool *s);

/* Free space of its volume; UINT64_MAX: not known. */
uint64_t spool_free_bytes(const struct spool *s);

/* A point begins, with part head->part. */
void spool_begin(struct spool *s, const struct delta_head *head);
/* data: NULL for zeros. A file that has become large is closed first, and the next part begins. */
int spool_put(struct spool *s, unsigned disk, uint64_t offset, const void *data, uint64_t len, struct err *e);
/* Whether the open file is as large as it may become. */
bool spool_is_full(const struct spool *s);
/* Closes the open file, and makes one where there is none. last: of the point's parts. */
int spool_finish(struct spool *s, bool last, struct err *e);

/* The file that is to be sent next: RC_OK, its head and its descriptor (the caller's); or RC_NOT_FOUND, which
 * is no error. */
int spool_next(const struct spool *s, struct delta_head *head, int *fd, struct err *e);
/* It is at the other site. */
void spool_sent(const struct spool *s, const struct delta_head *head);
/* Everything that waits goes. */
void spool_drop(const struct spool *s);
/* Bytes that wait. */
uint64_t spool_waits(const struct spool *s);

#endif
