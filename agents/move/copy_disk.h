/*
 * copy_disk.h - a disk of a VM that is off, which is no file, or is to become none: a block device, a logical
 * volume, a server's disk. QEMU's own program copies it, and the copy is raw.
 *
 * Of a VM that is off no logical volume is active: those that are needed are, for as long as it takes.
 */
#ifndef CLUSTERD_AGENTS_COPY_DISK_H
#define CLUSTERD_AGENTS_COPY_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "disk/copy_data.h"

/* One of the two is no file of a volume. */
bool copy_disk_is_bare(const char *from, const char *to);
/* What its guest sees, in bytes. RC_REFUSED: a copy would lose something of it, such as its snapshots. */
int copy_disk_size(const char *path, const char *format, uint64_t *bytes, struct err *e);
/*
 * Copies all of it. `to` is a logical volume that is there, or a file that is new and empty. The program
 * itself takes QEMU's image locks. RC_OK, or as program_run(); RC_REFUSED: there is too little room.
 */
int copy_disk(struct copy_pace *p, const char *from, const char *format, const char *to, struct err *e);

#endif
