/*
 * scratch.h - temporary files in $TMPDIR or /var/tmp. They have no name, so they vanish with this process,
 * even if its host crashes. Other processes open them through /proc.
 */
#ifndef CLUSTERD_AGENTS_SCRATCH_H
#define CLUSTERD_AGENTS_SCRATCH_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Returns the descriptor of a new file and writes its path, or returns RC_IO. */
int scratch_create(char path[PATH_MAX], struct err *e);
/* Returns RC_REFUSED unless `bytes` can be written while a reserve stays free for the host. */
int scratch_check_space(int fd, uint64_t bytes, struct err *e);
/* Checks the space, and writes to a part of the file that is still empty. Zeros stay a hole, so the caller
 * must set the file's final size. */
int scratch_write(int fd, uint64_t at, const uint8_t *data, size_t len, struct err *e);

#endif
