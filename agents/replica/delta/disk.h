/*
 * disk.h - reads and writes a qcow2 image as the guest sees it, through a qemu-nbd of its own: no code of
 * ours knows what is inside of one.
 */
#ifndef CLUSTERD_REPLICA_DISK_H
#define CLUSTERD_REPLICA_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct disk;

int disk_open(struct disk **out, const char *path, bool write, struct err *e);
int disk_write(struct disk *d, uint64_t offset, const void *data, uint32_t len, struct err *e);
int disk_zero(struct disk *d, uint64_t offset, uint64_t len, struct err *e);
int disk_read(struct disk *d, uint64_t offset, void *data, uint32_t len, struct err *e);
uint64_t disk_size(const struct disk *d);
/* How far from there on all are zeros (*zero), or may be something else. */
int disk_extent(struct disk *d, uint64_t offset, uint64_t *len, bool *zero, struct err *e);
/* Makes it durable; frees d also after an error. NULL is fine. */
int disk_close(struct disk *d, struct err *e);

/* ---- whole images, by qemu-img. Each step may be repeated. ---- */

int image_sync(const char *path, struct err *e);
/* Makes an empty image; below: the image that it lies on, or NULL. */
int image_make(const char *path, uint64_t size, const char *below, struct err *e);
int image_resize(const char *path, uint64_t size, struct err *e);
/* What an image has goes into the one below it, which it hides meanwhile. */
int image_merge(const char *path, struct err *e);
/* It lies on another image with the same contents from now on. */
int image_put_on(const char *path, const char *below, struct err *e);

#endif
