/*
 * measure.h - how much data files have. A program of its own looks, for a file on a volume whose server is
 * away may hang whoever touches it.
 */
#ifndef CLI_MEASURE_H
#define CLI_MEASURE_H

#include <stddef.h>
#include <stdint.h>

#define MEASURE_UNKNOWN (-1) /* it cannot be read here, or did not answer in time */
#define MEASURE_ABSENT  (-2) /* there is no such file, or its volume is not mounted here */

/* Bytes of data in each of n files, without the holes of sparse ones: what a copy has to read and write. A
 * folder has those of the files in it, a block device all that it has room for. */
void measure_files(const char *const *path, size_t n, int64_t *bytes);
/* The free bytes of a volume now; MEASURE_UNKNOWN if it is not mounted on this host. */
int64_t measure_free_space(const char *mount_point);

#endif
