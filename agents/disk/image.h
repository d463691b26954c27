/*
 * image.h - reads and edits disk image headers: the backing file, the external data file and the qcow2
 * options.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_H
#define CLUSTERD_AGENTS_IMAGE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct image_backing {
    /* The absolute path of the backing file. It is "" if the image has no backing file, or if that is not
     * a plain file. */
    char backing[PATH_MAX];
    char format[32];     /* the backing file's format, or "" if the header names none */
    char data[PATH_MAX]; /* external data file; "" if none */
    bool whole;          /* true if the image is qcow2 and has no backing file */
    bool by_path;        /* the header names the backing file by a path, not as "json:{…}" */
};

/*
 * Reads the header of the image at path. As in QEMU, a relative name in the header is resolved against
 * path's directory, even if path is a symbolic link. format comes from the definition. Only qcow2 headers
 * are read, because the guest controls the contents of a raw image. Returns RC_OK or RC_IO.
 */
int image_read_backing_info(const char *path, const char *format, struct image_backing *out);
/*
 * Sets the backing file of a qcow2 image, which must not be in use, to the absolute path `new_backing_path`.
 * Does nothing if the image has no backing file or already has this one. Returns RC_OK, RC_REFUSED if the
 * name does not fit in the header, or RC_IO.
 */
int image_change_backing_file(const char *path, const char *new_backing_path, struct err *e);

/*
 * Asks qemu-img for the disk size that a guest sees. `source` is a path or a URL. Works even while the image
 * is in use. Returns the same codes as program_capture_output(). After RC_OK, *size_found is false if
 * qemu-img printed no size.
 */
int image_virtual_size(const char *source, const char *format, uint64_t *bytes, bool *size_found,
                       struct err *e);

/* ---- qcow2 options, which a copy of the image preserves ---- */

struct qcow2 {
    uint64_t size;    /* virtual size in bytes */
    unsigned version; /* 2: "compat 0.10"; 3: "compat 1.1" */
    unsigned cluster_bits, refcount_bits;
    unsigned snapshots; /* number of internal snapshots */
    bool lazy_refcounts, extended_l2, zstd;
    bool encrypted, data_file;
};

/* The file names in a qcow2 header, exactly as they are stored. */
struct qcow2_names {
    bool has_backing; /* even if `backing` is "" because the header is damaged */
    char backing[1024], format[32], data[1024];
};

/* Both parse the start of a qcow2 image, of which `header` holds at least QCOW2_HEADER_MIN bytes. */
#define QCOW2_HEADER_MIN 112
void qcow2_parse_options(const uint8_t *header, struct qcow2 *out);
void qcow2_parse_names(const uint8_t *header, size_t len, struct qcow2_names *out);

/* Reads the header of an image, even while it is in use. Returns RC_OK, RC_BAD_INPUT (not qcow2) or RC_IO. */
int qcow2_read_header(const char *path, struct qcow2 *out, struct err *e);
/*
 * Overwrites the existing file at path with an empty image that has the options in `image_options`. backing
 * is the backing file or NULL, and format is the backing file's format. Returns like program_run().
 */
int qcow2_create_image(const char *path, const struct qcow2 *image_options, const char *backing,
                       const char *backing_format, struct err *e);

#endif
