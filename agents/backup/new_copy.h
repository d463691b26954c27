/* new_copy.h - opens a new disk of the kind "stream" (create/new_disks.h), for a restore or clone. */
#ifndef CLUSTERD_BACKUP_NEW_COPY_H
#define CLUSTERD_BACKUP_NEW_COPY_H

#include "create/new_disks.h"
#include "replica/delta/disk.h"

/* Encrypts the disk unless `p` is NULL. *is_zero is false if the caller must also write the zeros in the
 * first `source_size` bytes. */
int new_copy_open(const struct new_disk *d, const struct passphrase *p, struct disk **out, bool *is_zero,
                  struct err *e);

#endif
