/*
 * untrusted_image.h - checks a stranger's disk image before QEMU opens it.
 *
 * An image can name any file or server as its backing file, data file, extent or parent. QEMU opens them with
 * our rights, some even for `qemu-img info`, and would copy their contents into the guest's disk. So the
 * check reads the headers itself, and accepts only files of the import (untrusted_files.h).
 *
 * The result is a QEMU "json:" name that states each layer's format and file. With it, QEMU probes no format
 * and follows no name in a header. A VMDK descriptor is replaced with one of ours, which exists until this
 * process exits. The check does not protect against a local user who can change the files during the import.
 */
#ifndef CLUSTERD_AGENTS_UNTRUSTED_IMAGE_H
#define CLUSTERD_AGENTS_UNTRUSTED_IMAGE_H

#include <stdint.h>

#include "common/err.h"
#include "disk/untrusted_files.h"

#define UNTRUSTED_IMAGE_NO_DISK                                                                              \
    "the file has no partition table or boot sector, so it may not be a disk image"

struct untrusted_image {
    const char *format;          /* static: "raw", "qcow2", "vmdk", "vhdx", "vdi" or "vpc" */
    char *source;                /* owned. Give QEMU this name, never the file's path. */
    struct json_object *options; /* owned; the contents of `source` */
    unsigned layers;             /* 1, plus the number of backing files */
    bool may_be_no_disk;         /* it passes as raw only because it has no known header, nor a boot sector */
    bool is_fixed_vhd;           /* its format is "raw" */
};

/*
 * Checks an image, which may refer to other files of the import. Starts no program. Returns
 * RC_OK, RC_REFUSED, RC_BAD_INPUT, RC_NOT_FOUND, RC_IO or RC_NO_MEMORY. untrusted_image_fini() is safe after
 * any result.
 */
int untrusted_image_check_file(const struct untrusted_files *files, const struct untrusted_file *file,
                               struct untrusted_image *out, struct err *e);
/* Returns RC_BAD_INPUT, with the next step, if the name is that of a hypervisor's backup or configuration. */
int untrusted_image_check_name(const char *name, struct err *e);
/* Tells the type of a file or device by its first and last bytes. *what is a phrase such as "a VHDX image".
 * *format is "raw" or "qcow2", or NULL for any other type. Both are static. */
int untrusted_image_identify(const char *path, const char **format, const char **what, struct err *e);
/* Has qemu-img check the consistency of each layer, and report the size that a guest sees. Returns RC_OK or
 * RC_BAD_INPUT. */
int untrusted_image_examine(const struct untrusted_image *image, uint64_t *virtual_size, struct err *e);
void untrusted_image_fini(struct untrusted_image *image);

#endif
