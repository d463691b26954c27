/*
 * image_length.h - checks that an image file is as long as its own metadata requires.
 *
 * QEMU reads the missing end of a file as zeros. `qemu-img check` misses a cut in the last cluster or in a
 * table, and does not support every format. The input is untrusted. Each function returns RC_OK,
 * RC_BAD_INPUT, RC_IO or RC_NO_MEMORY.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_LENGTH_H
#define CLUSTERD_AGENTS_IMAGE_LENGTH_H

#include "disk/untrusted_files.h"

/* `data` is the external data file, or else `file`. */
int image_length_check_qcow2(const struct untrusted_file *file, const struct untrusted_file *data,
                             struct err *e);
/* Checks a sparse extent: hosted, stream-optimized, vmfsSparse or seSparse. */
int image_length_check_vmdk(const struct untrusted_file *file, struct err *e);
int image_length_check_vdi(const struct untrusted_file *file, struct err *e);
int image_length_check_vhd(const struct untrusted_file *file, struct err *e);
int image_length_check_vhdx(const struct untrusted_file *file, struct err *e);
/* Checks a raw backing file against the virtual size of its overlay. */
int image_length_check_raw_base(const struct untrusted_file *file, uint64_t overlay_size, struct err *e);

#endif
