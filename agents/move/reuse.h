/*
 * reuse.h - when a disk moves back to its old volume, starts from the file that --keep left there
 * (common/origin.h) instead of copying everything.
 *
 * The copy begins as a reflink of the kept file, which stays as it is. With the parameter `reuse`, the kept
 * file itself is renamed to the copy's new name. That destroys its old contents, so it is done only if
 * deleting the file would be safe too (D3). If the file cannot be reused, the action's exit reason says why.
 */
#ifndef CLUSTERD_AGENTS_REUSE_H
#define CLUSTERD_AGENTS_REUSE_H

#include <stdint.h>

#include "common/err.h"

/* Looks on the volume of `destination_path` for an old copy of the image `source_image` that --keep left
 * behind, and registers it as a candidate for reuse. Returns false if there is no usable one. */
bool reuse_add_candidate_file(const char *source_image, const char *destination_path);
void reuse_drop_candidate_file(const char *source_image, const char *reason);
/* Gives up reusing all kept files if any of them is the backing file of another image. Call this after all
 * reuse_add_candidate_file() calls and before reuse_kept_file_or_create_target(). */
void reuse_none_if_any_is_a_backing_file(void);
/* Returns the space that the copy of this image saves by overwriting its kept file. */
uint64_t reuse_kept_file_allocated_bytes(const char *source_image);
/* Creates `to` from the kept file, or else as an empty file. Returns its descriptor, or a negative
 * error code. */
int reuse_kept_file_or_create_target(const char *from, const char *to, bool *reused, struct err *e);
/* If the parameter `keep` is set, records `old_image` as the kept file of `new_image`. From then on,
 * `old_image` must not be written. */
void reuse_record_kept_file(const char *old_image, const char *new_image);
/* Deletes the file next to `image` that records which old copy --keep left behind (common/origin.h). */
void reuse_delete_kept_file_record(const char *image);

#endif
