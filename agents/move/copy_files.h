/*
 * copy_files.h - the files of a VM that is off, and their copies: opened and locked, copied, or taken back.
 *
 * While they are copied the originals are locked as QEMU locks images, so that nobody starts the VM from them
 * unseen; what lies below an image may be in use by other VMs, which read it. So are the copies, so that
 * nobody deletes or opens half of one. The locks are a second wall (C7): the VM has no claim anywhere.
 */
#ifndef CLUSTERD_AGENTS_COPY_FILES_H
#define CLUSTERD_AGENTS_COPY_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "common/err.h"
#include "disk/copy_data.h"
#include "domain/domain.h"

struct copy_file {
    const char *from, *to; /* borrowed */
    int in, out;           /* open files; -1 */
    struct stat st;        /* of the original */
    bool folder;           /* it is that of the VM's firmware */
    bool below;            /* it lies below an image: others may read it, too */
    bool made;             /* the copy is ours */
    bool bare;             /* it is no file, or becomes none: copy_disk.h */
    char format[32];       /* … then its own; "": it lies below a disk, whose copy has it in it */
    char leads_to[4096];   /* a qcow2 image's: what is to lie below the copy; "": nothing */
};

struct copy_files {
    struct copy_file *v; /* owned */
    size_t n;
    struct copy_pace pace;
};

/*
 * names: FROM and TO in turns, n in all; d: the VM's definition, which says what kind of image each is. All
 * originals are there and locked, no copy is, and the volumes are mounted: RC_OK. Else RC_NOT_FOUND,
 * RC_REFUSED, RC_BUSY, RC_IO, RC_NO_MEMORY. copy_files_fini() in any case.
 */
int copy_files_open(struct copy_files *c, const char *const *names, size_t n, const struct domain *d,
                    struct err *e);
/* Makes the copies, whole and synced. On error those that it has made are left to copy_files_drop(). */
int copy_files_run(struct copy_files *c, struct err *e);
/* Removes the copies that it has made, and the folders that it has made for them. */
void copy_files_drop(struct copy_files *c);
/* Closes all, which ends the locks. */
void copy_files_fini(struct copy_files *c);

#endif
