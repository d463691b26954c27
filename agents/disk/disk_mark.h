/* disk_mark.h - whether somebody has written to a disk that is no file: it has no time of its last change. */
#ifndef CLUSTERD_AGENTS_DISK_MARK_H
#define CLUSTERD_AGENTS_DISK_MARK_H

#include <stdint.h>

#include "common/err.h"

/*
 * Its size, and a checksum of its beginning and of some blocks all over it: whoever mounts a file system
 * there, or partitions it, changes one of them. 0, or an errno.
 */
int disk_mark(const char *path, uint64_t *bytes, uint64_t *mark);
/*
 * The same of a disk at a server (net_disk.h), by QEMU's own programs. RC_OK; RC_IO: it cannot be read, as
 * where the server wants a secret.
 */
int disk_mark_served(const char *disk, uint64_t *bytes, uint64_t *mark, struct err *e);

#endif
