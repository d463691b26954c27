/*
 * store_bulk.h - writes a backup's large copies directly to the images of its incomplete point.
 *
 * Deltas would write the data three times. Without them, an interruption leaves any mix of old and new blocks
 * and checksums in that point. The next backup repairs this: it compares the same ranges with the VM, and
 * records all their checksums again.
 *
 * Blocks are collected in memory, because a capture must never wait for the backup storage (capture.h). A
 * thread writes one batch while the caller collects the next. The store is not locked, so restores can run.
 * QEMU's image lock keeps other writers out.
 */
#ifndef CLUSTERD_REPLICA_STORE_BULK_H
#define CLUSTERD_REPLICA_STORE_BULK_H

#include "replica/delta/delta.h"

struct store_bulk;

/* `point` must be the backup's incomplete point. With `compare`, blocks that it already has are not written.
 * Returns NULL if out of memory. */
struct store_bulk *store_bulk_new(const char *folder, uint64_t point, bool compare, size_t batch_bytes);
/* Does no I/O. Returns false if store_bulk_write() must be called first. */
bool store_bulk_add(struct store_bulk *b, const struct delta_extent *x);
/* Waits for the previous batch, and begins to write this one. */
int store_bulk_write(struct store_bulk *b, struct err *e);
/* Waits for the last batch and syncs it. Frees b, even after an error. */
int store_bulk_close(struct store_bulk *b, struct err *e);

#endif
