/*
 * verify.h - reads a backup's recovery points, and checks them against their checksums (store_sums.h).
 *
 * RC_CORRUPT always means that the backup is damaged, and its message names the file.
 */
#ifndef CLUSTERD_BACKUP_VERIFY_H
#define CLUSTERD_BACKUP_VERIFY_H

#include "replica/store/store_impl.h"

/* Each callback may be NULL. An error from one stops the reading. */
struct backup_reader {
    /* Gets the data in order, without the blocks of zeros, and may overwrite it. */
    int (*on_data)(void *ctx, uint64_t offset, void *data, uint32_t len, struct err *e);
    /* If set, reading continues after damage. An unknown range is reported as the whole disk. What can be
     * read of a damaged range still goes to on_data(). */
    void (*on_damage)(void *ctx, uint64_t offset, uint64_t len, const char *cause);
    int (*on_progress)(double fraction, struct err *e);
    void *ctx;
};

/* LEGACY: false if 1.0.0 or earlier made the point. Then only the structure of its images can be checked. */
bool backup_has_checksums(const struct layer *l);
/* Reads one disk of a complete point. */
int backup_read_disk(const struct store *s, const struct layer *l, const struct layer_disk *d,
                     const struct backup_reader *reader, struct err *e);
/* Finds missing and truncated files, without reading disk data. */
int backup_check_files(const struct store *s, struct err *e);
/* Reads all points, but data that they share only once. `damaged` gets an entry for each layer, and `e`
 * describes the first damage. */
int backup_verify_points(const struct store *s, int (*on_progress)(double fraction, struct err *e),
                         bool damaged[STORE_LAYERS_MAX], struct err *e);

#endif
