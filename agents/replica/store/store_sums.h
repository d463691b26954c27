/*
 * store_sums.h - the checksums of a backup's disks, in one file for each disk of each recovery point.
 *
 * They are computed from the data as it is read from the VM, or from deltas, which have their own. A file
 * covers the whole disk, so merging images does not change it. Zeros have the checksum 0, and take no space.
 */
#ifndef CLUSTERD_REPLICA_STORE_SUMS_H
#define CLUSTERD_REPLICA_STORE_SUMS_H

#include "replica/store/store_impl.h"

#define SUMS_SUFFIX ".sums"
#define SUMS_BATCH  4096

bool sums_is_all_zeros(const void *data, size_t len);
/* Returns the checksum of a block, in the byte order of the file. A short block is padded with zeros. */
uint64_t sums_of_block(const void *data, size_t len);
void sums_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Reads the checksums of `n` blocks. Those beyond the end of the disk are 0. */
int sums_read(const struct store *s, const struct layer_disk *d, uint64_t first_block, size_t n,
              uint64_t *out, struct err *e);
/* Returns RC_CORRUPT if the file of a complete point is missing or has changed. */
int sums_check(const struct store *s, const struct layer_disk *d, struct err *e);

/* ---- writing; all is safe to repeat ---- */

/* Gives a new image the checksums of its backing image `lower`, which may be NULL. Sets d->sums.exist, unless
 * they are unknown. */
int sums_create(const struct store *s, struct layer_disk *d, const struct layer_disk *lower, struct err *e);
/* Call this after the image was resized. The backup then compares all blocks, and records their checksums. */
int sums_resize(const struct store *s, const struct layer_disk *d, struct err *e);
/* Records the digest of a complete file, and the length of its image. */
int sums_seal(const struct store *s, struct layer_disk *d, struct err *e);

struct sums_writer;
int sums_open_writer(struct sums_writer **out, const struct store *s, const struct layer_disk *d,
                     struct err *e);
int sums_write_extent(struct sums_writer *w, const struct delta_extent *x, struct err *e);
/* Syncs the file and frees w, even after an error. Accepts NULL. */
int sums_close_writer(struct sums_writer *w, struct err *e);

#endif
