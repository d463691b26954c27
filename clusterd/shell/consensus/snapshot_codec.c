#include "shell/consensus/snapshot_codec.h"

#include <stdlib.h>
#include <zstd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "core/event.h"
#include "journal/journal.h"

#define COMPRESS_FROM (1u << 20)
#define ZSTD_FASTEST  1

static void compress_snapshot(unsigned level, struct buf *snapshot)
{
    size_t size = ZSTD_compressBound(snapshot->len);
    AUTO_FREE uint8_t *frame = malloc(size);

    if (frame == NULL) {
        return; /* an uncompressed snapshot is valid too */
    }
    size = ZSTD_compress(frame, size, snapshot->data, snapshot->len, ZSTD_FASTEST);
    if (ZSTD_isError(size)) {
        return;
    }
    buf_reset(snapshot);
    buf_u32(snapshot, level); /* so that an older release refuses it as too new, and not as corrupt (A13) */
    buf_raw(snapshot, frame, size);
}

void snapshot_encode(const struct state *s, struct buf *out)
{
    state_encode(s, out);
    /* One above the maximum stays as it is, and the caller refuses it. */
    if (!out->failed && !LEGACY_BELOW(s, 9) && out->len >= COMPRESS_FROM &&
        out->len <= JOURNAL_SNAPSHOT_MAX) {
        compress_snapshot(s->level, out);
    }
}

static struct state *decode_frame(const uint8_t *frame, size_t len, struct err *err)
{
    unsigned long long size = ZSTD_getFrameContentSize(frame, len); /* its error codes are huge */
    AUTO_FREE uint8_t *plain = NULL;

    if (size > 0 && size <= JOURNAL_SNAPSHOT_MAX && (plain = malloc(size)) == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    if (plain == NULL || ZSTD_decompress(plain, size, frame, len) != size) {
        (void)err_set(err, RC_CORRUPT, "a compressed snapshot of the cluster state is corrupt (%zu bytes)",
                      len);
        return NULL;
    }
    return state_decode(plain, size, err);
}

struct state *snapshot_decode(const uint8_t *data, size_t len, struct err *err)
{
    struct rd r;
    uint32_t level;

    rd_init(&r, data, len);
    level = rd_u32(&r);
    /* An uncompressed snapshot has its election term here, which stays far below zstd's magic number. */
    if (level > FEATURE_LEVEL || rd_u32(&r) != ZSTD_MAGICNUMBER) {
        return state_decode(data, len, err);
    }
    return decode_frame(data + sizeof level, len - sizeof level, err);
}
