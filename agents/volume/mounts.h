/*
 * mounts.h - what is mounted, and who uses it, from /proc alone: the mounted file system may hang and is not
 * touched.
 */
#ifndef CLUSTERD_AGENTS_MOUNTS_H
#define CLUSTERD_AGENTS_MOUNTS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/*
 * Writes path as mountinfo shows it: the folder that it lies in may be reached by a symbolic link. Its last
 * part is not looked at, for what is mounted there may hang. Unchanged when that folder is not there, or out
 * too small.
 */
void mounts_resolve(const char *path, char *out, size_t size);
/* Whether something is mounted at that very path, as mounts_resolve() writes it: 1, 0, or RC_IO. */
int mounts_at(const char *path);
/* The same for the text of a mountinfo file. */
bool mounts_find(const char *mountinfo, const char *path);
/* Undoes the kernel's escapes (\040 for a space) in place. */
void mounts_unescape(char *s);
/*
 * Names the processes that have a file, folder or mapping below path, as "NAME (PID), …"; how many there are.
 * They are those of this mount namespace's paths.
 */
size_t mounts_users(const char *path, char *out, size_t size);

#endif
