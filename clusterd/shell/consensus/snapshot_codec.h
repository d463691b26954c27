/*
 * snapshot_codec.h - converts between the cluster state and the bytes of a journal snapshot.
 *
 * A snapshot is the output of state_encode(). From feature level 9, a large one is its feature level followed
 * by a zstd frame of that output. Every node stores each snapshot, and receives each part that is sent to a
 * lagging node, so its size determines how long a node takes to rejoin.
 */
#ifndef CLUSTERD_SHELL_SNAPSHOT_CODEC_H
#define CLUSTERD_SHELL_SNAPSHOT_CODEC_H

#include "core/state.h"

/* `out` must be empty. Sets out->failed if memory runs out. */
void snapshot_encode(const struct state *s, struct buf *out);
/* The caller frees the state. Returns NULL on failure. */
struct state *snapshot_decode(const uint8_t *data, size_t len, struct err *err);

#endif
