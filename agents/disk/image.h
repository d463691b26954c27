/*
 * image.h - the header of a disk image: the backing and data files that it names, which QEMU also opens, and
 * its qcow2 options.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_H
#define CLUSTERD_AGENTS_IMAGE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

struct image_below {
    char backing[PATH_MAX]; /* absolute; "": none, or one that is no file */
    char format[32];        /* the backing image's; "": not said */
    char data[PATH_MAX];    /* the file that has the image's data; "": itself */
    bool whole;             /* it is a qcow2 image with nothing below it */
    bool by_path;           /* … or with another one, of which it says no more than its path and format */
};

/*
 * Reads the header of the image at path, which may be a symbolic link: a relative name counts from the folder
 * that path names, as for QEMU. format: as the definition says it; only a qcow2 image leads on, and of a raw
 * one the content is the guest's and not looked at. 0, or RC_IO.
 */
int image_read(const char *path, const char *format, struct image_below *out);
/*
 * The qcow2 image at path, which nobody uses, gets another name for what lies below it: an absolute path.
 * Where it has nothing below, or that name already, nothing changes. RC_OK, RC_REFUSED (its header has no
 * room), or RC_IO.
 */
int image_put_below(const char *path, const char *below, struct err *e);

/*
 * Asks qemu-img for the size that a guest sees. `source` is a path or a URL, and may be in use. Returns like
 * program_read(); with RC_OK, *known is false if the output has no size.
 */
int image_virtual_size(const char *source, const char *format, uint64_t *bytes, bool *known, struct err *e);

/* ---- the options of a qcow2 image, which a copy of it keeps ---- */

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
