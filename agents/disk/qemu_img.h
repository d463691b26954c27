/* qemu_img.h - the qemu-img commands that several agents need. An image is a path or a "json:" name. */
#ifndef CLUSTERD_AGENTS_QEMU_IMG_H
#define CLUSTERD_AGENTS_QEMU_IMG_H

#include <stdint.h>

#include "common/err.h"

/* Is called twice a second with the part that is done, from 0 to 1, or with -1 if qemu-img has reported
 * nothing. Returning false terminates qemu-img. */
typedef bool qemu_img_progress_fn(double fraction);

struct qemu_img_convert {
    const char *source, *source_format; /* the format is NULL only if a "json:" name states it */
    const char *target, *target_format;
    const char *source_cache, *target_cache; /* QEMU's cache modes. By default, the target is not synced. */
    const char *backing;                     /* a qcow2 image that becomes the target's backing file */
    bool force_share;                        /* takes no lock on the source */
    bool target_exists;
    bool target_is_zero;
    bool out_of_order;
    uint64_t bytes_per_second; /* 0: no limit */
    qemu_img_progress_fn *on_progress;
};

/* These return the codes of program_run(). */
int qemu_img_convert(const struct qemu_img_convert *c, struct err *e);
int qemu_img_resize(const char *image, const char *format, uint64_t bytes, bool may_shrink, struct err *e);
/* Runs any other command line that reports progress. `on_progress` may be NULL. */
int qemu_img_run(const char *const *args, qemu_img_progress_fn *on_progress, struct err *e);

#endif
