/*
 * origin.h - the record of the "kept file": the old image that a storage migration with --keep has left on
 * the old volume.
 *
 * The record is stored beside the new file. It only shows that nobody has changed the kept file, so that
 * --reuse may overwrite it. A later migration back to the old volume still compares every block to find
 * what it must write.
 */
#ifndef CLUSTERD_COMMON_ORIGIN_H
#define CLUSTERD_COMMON_ORIGIN_H

#include <limits.h>
#include <sys/stat.h>

#define ORIGIN_SUFFIX ".origin"
#define ORIGIN_SIZE   (PATH_MAX + 100)

struct origin {
    char path[PATH_MAX];
    struct stat st;
    /* Why the file cannot be reused, such as "has been modified". NULL if the file can be reused. */
    const char *obstacle;
};

/* Formats the record for a kept file. */
void origin_format_record(const char *path, const struct stat *st, char out[ORIGIN_SIZE]);
/* Looks for the kept file of `current_image` on the volume mounted at `volume_mount_point`. Returns false if
 * there is none. Blocks if the storage hangs. */
bool origin_find_kept_file(const char *current_image, const char *volume_mount_point, struct origin *out);

#endif
