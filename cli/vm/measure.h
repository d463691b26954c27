/*
 * measure.h - measures the data in files, and free space. A child process does the work, because accessing
 * a volume whose server is unreachable can hang.
 */
#ifndef CLI_MEASURE_H
#define CLI_MEASURE_H

#include <stddef.h>
#include <stdint.h>

#define MEASURE_UNKNOWN (-1) /* unreadable on this host, or timed out */
#define MEASURE_ABSENT  (-2) /* the file is missing, or its volume is not mounted here */

/* Measures the bytes that a copy of each of the n files must read and write, which excludes the holes of
 * sparse files. A directory counts as the sum of its files, and a block device with its full size. */
void measure_file_data_sizes(const char *const *path, size_t n, int64_t *bytes);
/* Returns a volume's free bytes, or MEASURE_UNKNOWN if it is not mounted on this host. */
int64_t measure_free_space(const char *mount_point);

#endif
