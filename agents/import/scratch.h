/*
 * scratch.h - temporary files in $TMPDIR or /var/tmp. They have no name, so they vanish with this process,
 * even if its host crashes. Other processes open them through /proc.
 */
#ifndef CLUSTERD_AGENTS_SCRATCH_H
#define CLUSTERD_AGENTS_SCRATCH_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "disk/untrusted_files.h"

/* Returns the descriptor of a new file and writes its path, or returns RC_IO. */
int scratch_create(char path[PATH_MAX], struct err *e);
/* Returns RC_REFUSED unless `bytes` can be written while a reserve stays free for the host: 1 GiB, or a
 * tenth of a smaller file system. */
int scratch_check_space(int fd, uint64_t bytes, struct err *e);
/* Also true if `len` is 0. */
bool scratch_is_zero(const uint8_t *data, size_t len);
/* Checks the space, and writes to a part of the file that is still empty. Zeros stay a hole, so the caller
 * must set the file's final size. */
int scratch_write(int fd, uint64_t at, const uint8_t *data, size_t len, struct err *e);

/* ---- a file of the import, which stays open until this process exits ---- */

/* Returns the descriptor of a new, empty file and describes it in `out`, or returns RC_IO. */
int scratch_begin_file(const char *name, struct untrusted_file *out, struct err *e);
/* Like scratch_write(), at file->size, which it advances. */
int scratch_append(int fd, struct untrusted_file *file, const void *data, size_t len, struct err *e);
int scratch_finish_file(int fd, const struct untrusted_file *file, struct err *e);
/* Frees the space, if `file` is a whole scratch file. Later reads fail. */
void scratch_discard(const struct untrusted_file *file);
void scratch_describe_as_member(const struct untrusted_file *file, struct archive_member *out);

#endif
