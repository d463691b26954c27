/*
 * unpack.h - turns compressed or split files of an import into files that QEMU can read.
 *
 * An unpacked file is a scratch file (scratch.h) that stays open until this process exits.
 */
#ifndef CLUSTERD_AGENTS_UNPACK_H
#define CLUSTERD_AGENTS_UNPACK_H

#include "import/foreign_vm.h"

/* Finds the image of a disk. Sets *is_short if the file is smaller than the OVF states. */
int unpack_disk(const struct untrusted_files *files, const struct foreign_disk *disk,
                struct untrusted_file *out, bool *is_short, struct err *e);
/* Replaces a compressed file with its contents, of at most `limit` bytes. Leaves other files unchanged. */
int unpack_decompress(struct untrusted_file *file, uint64_t limit, struct err *e);
/* Replaces a block device, or a member that is stored in its archive, with a copy. */
int unpack_to_own_file(struct untrusted_file *file, struct err *e);

#endif
