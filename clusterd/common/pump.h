/* pump.h - copies data in both directions between two streams, with one fixed buffer for each direction. */
#ifndef CLUSTERD_COMMON_PUMP_H
#define CLUSTERD_COMMON_PUMP_H

#include <stddef.h>
#include <sys/types.h>

#define PUMP_LINGER_MS 5000

struct pump_end {
    int in, out; /* may be the same; a write to a blocking descriptor delays the other direction */
    /* Optional replacements for read(2) and write(2), with the same results. After EAGAIN, write is called
     * again with the same data. */
    ssize_t (*read)(const struct pump_end *end, void *data, size_t size);
    ssize_t (*write)(const struct pump_end *end, const void *data, size_t size);
    /* Optional: true if read has a result although `in` is not readable. */
    bool (*has_input)(const struct pump_end *end);
    void *ctx;
};

/*
 * Runs until one end closes or fails, and returns that end. What it sent before is delivered first, unless
 * the other end accepts nothing for PUMP_LINGER_MS. The caller must ignore SIGPIPE.
 */
const struct pump_end *pump_run(const struct pump_end *a, const struct pump_end *b);

#endif
