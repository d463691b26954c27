/* unpack.h - finds the image of a disk in an import. One that is compressed or split is unpacked first. */
#ifndef CLUSTERD_AGENTS_UNPACK_H
#define CLUSTERD_AGENTS_UNPACK_H

#include "import/foreign_vm.h"

/* An unpacked image is a scratch file (scratch.h) that stays open until this process exits. */
int unpack_disk(const struct untrusted_files *files, const struct foreign_disk *disk,
                struct untrusted_file *out, struct err *e);

#endif
