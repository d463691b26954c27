/*
 * image.h - what an image's own header says lies below it: QEMU opens that, too.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_H
#define CLUSTERD_AGENTS_IMAGE_H

#include <limits.h>
#include <stdbool.h>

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

#endif
