/*
 * rescue.h - copies a running VM's deleted image to a new file, on which the VM continues (D11).
 *
 * QEMU copies the disk, because only it can do so while the guest writes. The agent holds the deleted file
 * open meanwhile, and copies that itself if QEMU exits. A file has the suffix RESCUE_PARTIAL for as long as
 * it lacks any of the guest's writes.
 */
#ifndef CLUSTERD_AGENTS_RESCUE_H
#define CLUSTERD_AGENTS_RESCUE_H

#include <limits.h>

#include "common/image_list.h"
#include "vm/action.h"

#define RESCUE_PARTIAL ".partial"

struct rescue {
    virDomainPtr dom;
    int qemu;                       /* its process ID */
    const struct image_entry *lost; /* the disk's image, or one of its backing files */
    int old;                        /* the deleted file if it is the disk's own image, or -1 */
    char directory[PATH_MAX - 512];
    char stem[PATH_MAX - 64]; /* DIRECTORY/VM-DISK.rescued, with which the path of every copy begins */
    char to[PATH_MAX - 32], partial[PATH_MAX];
    const char *format;        /* of the new file */
    unsigned long long margin; /* the copy ends if less than this is free, beside VOLUME_RESERVE */
    bool may_have_switched;    /* the new file might have newer data than the deleted one */
};

/* ---- rescue_job.c ---- */

/* Aborts the block copy that a killed agent has left, if any, and deletes its file. */
int rescue_abort_earlier_copy(const struct rescue *r, const struct domain_disk *disk, struct err *e);
/* Copies `disk` of the domain `live` to r->to, which must not exist, and switches the VM to it. After a
 * failure, the file is deleted unless the VM might use it. */
int rescue_copy_and_switch(struct rescue *r, const struct domain *live, const struct domain_disk *disk,
                           struct err *e);
/* Returns the <encryption> element of the disk or of a backing file, or NULL. */
struct _xmlNode *rescue_find_encryption(const struct domain *live, const struct domain_disk *disk);

#endif
