/*
 * volume.h - a path on a volume, which is mounted at VOLUME_DIR/NAME (the parameter volume_dir).
 */
#ifndef CLUSTERD_AGENTS_VOLUME_H
#define CLUSTERD_AGENTS_VOLUME_H

#include <limits.h>
#include <stdbool.h>

#include "common/err.h"

/* What a save or a copy leaves free for the VMs that write there: a full volume pauses them all. */
#define VOLUME_RESERVE (64ull << 20)

/* The volume's path that `path` lies below; false: it is on none. */
bool volume_of(const char *path, char out[PATH_MAX]);
/* Else what is below its path is the host's own. */
bool volume_is_mounted(const char *volume);
/* Makes the folders that a new file needs, durably. */
int volume_make_folders(const char *path, struct err *e);
/*
 * A file has gone: so do the folder that it was in, and those above, where they are empty. Neither a volume's
 * root nor clusterd's own folders on it ever do.
 */
void volume_drop_folders(const char *path);

#endif
