/*
 * image_neighbours.h - finds out from the files beside an image that it is only part of a disk.
 *
 * The base of a snapshot and a flat extent are valid images, so nothing in them shows that data is missing.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_NEIGHBOURS_H
#define CLUSTERD_AGENTS_IMAGE_NEIGHBOURS_H

#include "disk/untrusted_files.h"

/* In rising order of certainty that data is missing. */
enum image_part {
    IMAGE_WHOLE,
    IMAGE_QCOW2_BASE,    /* the backing file of an overlay */
    IMAGE_CHANGED_BASE,  /* the parent of a VMDK snapshot, but changed since, as by merging that snapshot */
    IMAGE_EXTENT,        /* one of several files of a VMDK */
    IMAGE_VMDK_BASE,     /* the parent of a VMDK snapshot */
    IMAGE_UNMERGED_BASE, /* the parent of a Hyper-V or VirtualBox snapshot, which QEMU cannot read */
    IMAGE_TRUNCATED,     /* a flat extent that is shorter than its descriptor states */
};

/* Unless the image is whole, sets `e` to a refusal that names the right file. Ignores unreadable files. */
enum image_part image_neighbours_examine(const struct untrusted_files *files,
                                         const struct untrusted_file *file, struct err *e);

#endif
