/*
 * qcow2.h - the options of a qcow2 image, which a copy of it keeps.
 */
#ifndef CLUSTERD_AGENTS_QCOW2_H
#define CLUSTERD_AGENTS_QCOW2_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

struct qcow2 {
    uint64_t size;    /* of the disk that the guest sees, in bytes */
    unsigned version; /* 2: "compat 0.10"; 3: "compat 1.1" */
    unsigned cluster_bits, refcount_bits;
    unsigned snapshots; /* internal ones */
    bool lazy_refcounts, extended_l2, zstd;
    bool encrypted, data_file;
};

/* Reads the header of an image, which may be in use. RC_OK, RC_BAD_INPUT (it is no qcow2) or RC_IO. */
int qcow2_read(const char *path, struct qcow2 *out, struct err *e);
/*
 * Makes a new, empty image with these options over the file at path, which must exist. backing: the image
 * below it, with its format, or NULL. RC_OK, or what program_run() says.
 */
int qcow2_make(const char *path, const struct qcow2 *like, const char *backing, const char *format,
               struct err *e);

#endif
