/*
 * disk.h - reads and writes the guest-visible contents of a qcow2 image through a private qemu-nbd, so
 * that this code need not parse the format.
 *
 * An image or backing file can also be a raw device, which is named in QEMU's "json:" syntax.
 */
#ifndef CLUSTERD_REPLICA_DISK_H
#define CLUSTERD_REPLICA_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "disk/luks.h"

struct disk;
struct nbd_handle;

int disk_open(struct disk **out, const char *path, bool writable, struct err *e);
int disk_open_as(struct disk **out, const char *path, const char *format, bool writable, struct err *e);
/* Turns an existing image into an empty LUKS image, and opens it for writing. A "qcow2" file gets the virtual
 * size `size`. A "raw" image keeps its length, and reads as random data. */
int disk_create_encrypted(struct disk **out, const char *image, const char *format, uint64_t size,
                          const struct passphrase *p, struct err *e);
int disk_write(struct disk *d, uint64_t offset, const void *data, uint32_t len, struct err *e);
/* Like disk_write(), but does not wait. The next call, disk_sync() or disk_close() reports a failure. Until
 * then, the range must not be read or written. */
int disk_begin_write(struct disk *d, uint64_t offset, const void *data, uint32_t len, struct err *e);
int disk_write_zeros(struct disk *d, uint64_t offset, uint64_t len, struct err *e);
int disk_read(struct disk *d, uint64_t offset, void *data, uint32_t len, struct err *e);
#define DISK_AHEAD_MAX (2u << 20)
/* Begins to read the range that the next disk_read() will probably ask for. Only for a read-only disk. */
void disk_read_ahead(struct disk *d, uint64_t offset, uint32_t len);
uint64_t disk_size(const struct disk *d);
/* Gets the length of the extent at `offset`. *reads_as_zeros is true if the extent reads as zeros. */
int disk_query_extent(struct disk *d, uint64_t offset, uint64_t *len, bool *reads_as_zeros, struct err *e);
/* True if all of this range is known to come from a backing file. */
bool disk_is_inherited(struct disk *d, uint64_t offset, uint32_t len);
/* After an error, false if qemu-nbd has exited, so that the error says nothing about the image. */
bool disk_is_connected(struct disk *d);
int disk_sync(struct disk *d, struct err *e);
/* Syncs the image and frees d, even after an error. Accepts NULL. */
int disk_close(struct disk *d, struct err *e);

/* ---- operations on whole images; each is safe to repeat ---- */

int image_sync(const char *path, struct err *e);
/* Creates an empty image. `backing_file` is its backing file, or NULL. */
int image_create(const char *path, uint64_t size, const char *backing_file, struct err *e);
int image_resize(const char *path, uint64_t size, struct err *e);
/* Commits the image's data into its backing file. An interruption is harmless, because the image keeps its
 * data, so reads through it never see the partly updated blocks of the backing file. */
int image_commit_to_backing_file(const char *path, struct err *e);
/* Changes the image's backing file to `new_backing_file`, which must have the same contents as the old one.
 */
int image_rebase(const char *path, const char *new_backing_file, struct err *e);
/* Makes `bottom_image`, from the image's backing chain, its backing file. Copies the data of the images in
 * between. */
int image_absorb_backing_files(const char *path, const char *bottom_image, struct err *e);

/* Waits for one asynchronous command of libnbd. Returns 0, or -1 with libnbd's error set. */
int disk_await_command(struct nbd_handle *nbd, int64_t cookie);

#endif
