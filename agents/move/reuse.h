/*
 * reuse.h - when a disk moves back to its old volume, updates the file that --keep left there
 * (common/origin.h) instead of copying everything.
 *
 * The kept file is first renamed to the copy's new name, and only if it could also be deleted (D3). If it
 * cannot be reused, the action's exit reason says why.
 */
#ifndef CLUSTERD_AGENTS_REUSE_H
#define CLUSTERD_AGENTS_REUSE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* Registers the kept file of the image `from` as a candidate for reuse. Returns false if there is no
 * usable kept file. */
bool reuse_add_candidate_file(const char *from, const char *to);
void reuse_drop_candidate_file(const char *from, const char *reason);
/* Drops all candidates if another image uses one as its backing file. Call this after all
 * reuse_add_candidate_file() calls and before reuse_or_create_target_file(). */
void reuse_drop_all_if_backing_in_use(void);
/* Returns the space that the copy of this image saves by reusing its kept file. */
uint64_t reuse_candidate_data_bytes(const char *from);
/* Creates `to` by renaming the kept file, or else as an empty file. Returns its descriptor, or a negative
 * error code. */
int reuse_or_create_target_file(const char *from, const char *to, bool *reused, struct err *e);
/* If the parameter `keep` is set, records `from` as the kept file of `to`. From then on, `from` must not
 * be written. */
void reuse_record_kept_file(const char *from, const char *to);
/* Deletes the record of the image's kept file. */
void reuse_delete_origin_record(const char *image);

#endif
