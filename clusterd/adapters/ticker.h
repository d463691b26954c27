/*
 * ticker.h - a GLib main loop source that asks for its next deadline before each wait, and calls a
 * function at that deadline.
 */
#ifndef CLUSTERD_ADAPTERS_TICKER_H
#define CLUSTERD_ADAPTERS_TICKER_H

#include "ports/ports.h"

struct ticker;

/* next_ms() returns the time on `clock` (borrowed) at which to call tick(). A time in the past means
 * immediately. */
struct ticker *ticker_new(const struct clock_port *clock, uint64_t (*next_ms)(void *ctx),
                          void (*tick)(void *ctx), void *ctx);
void ticker_free(struct ticker *t);

#endif
