/*
 * reuse.h - a move back to the old volume overwrites the file that --keep has left there (common/origin.h).
 *
 * D3: the kept file gets the copy's new name first, and only if it could also be deleted. If it cannot be
 * reused, the action's exit reason says why.
 */
#ifndef CLUSTERD_AGENTS_REUSE_H
#define CLUSTERD_AGENTS_REUSE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* Considers the kept file of an image that will be copied. False if it has no usable one. */
bool reuse_offer(const char *from, const char *to);
void reuse_withdraw(const char *from, const char *reason);
/* After all offers, and before reuse_create(): withdraws them if another image needs a kept file. */
void reuse_confirm(void);
/* The space that the copy of this image does not need, because its kept file has it already. */
uint64_t reuse_bytes(const char *from);
/* Creates `to` from the kept file, or else empty. Returns its descriptor, or a negative code. */
int reuse_create(const char *from, const char *to, bool *reused, struct err *e);
/* With the parameter `keep`: records `from`, which nobody writes any more, as the kept file of `to`. */
void reuse_remember(const char *from, const char *to);
/* Deletes the record of an image. */
void reuse_forget(const char *image);

#endif
