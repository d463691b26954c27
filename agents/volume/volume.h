/* volume.h - paths on volumes, which are mounted at VOLUME_DIR/NAME (the parameter volume_dir). */
#ifndef CLUSTERD_AGENTS_VOLUME_H
#define CLUSTERD_AGENTS_VOLUME_H

#include <limits.h>
#include <stddef.h>

#include "common/err.h"
#include "common/mount_table.h"

/* Space that a save or a copy must leave free, because a full volume pauses all VMs that write to it. */
#define VOLUME_RESERVE (64ull << 20)

/* VOLUME_DIR, also for a helper program, which has no agent parameters. */
const char *volume_dir_or_default(void);
/* Writes the mount point of the volume that contains `path`. Returns false if the path is on no volume. */
bool volume_root_of_path(const char *path, char out[PATH_MAX]);
/* The same, with `volumes` as VOLUME_DIR. */
bool volume_root_below(const char *volumes, const char *path, char out[PATH_MAX]);
/* True if something is mounted at the path `volume`. Otherwise files below that path are on the host's own
 * file system. */
bool volume_is_mounted(const char *volume);
/*
 * Checks that the file system of `path` can take `needed_bytes` bytes and still keep VOLUME_RESERVE. Returns
 * RC_OK or RC_REFUSED and sets *available to the free bytes, or returns RC_IO and sets errno.
 */
int volume_check_space(const char *path, unsigned long long needed_bytes, unsigned long long *available);
/* Durably creates the parent directories of a new file. */
int volume_make_parent_dirs(const char *path, struct err *e);
/*
 * After the file `path` was deleted, removes its empty parent directories. Never removes a volume's root
 * or clusterd's own directories.
 */
void volume_remove_empty_dirs(const char *path);

/* ---- finding a file's volume through the mount table ---- */

/*
 * Each volume is mounted at VOLUME_DIR/NAME, but its files can also be reached through the volume's
 * source, another mount or a symbolic link. These functions therefore identify a file by its file system
 * and its path within that file system.
 */

struct volume_mounts {
    struct mount_table table;
    char volumes[PATH_MAX]; /* VOLUME_DIR, without symbolic links */
};

/* Returns RC_OK or RC_IO. Always call volume_mounts_fini() afterwards. */
int volume_mounts_read(struct volume_mounts *s, const char *volume_dir);
void volume_mounts_fini(struct volume_mounts *s);
/* Returns the topmost mount at exactly this path, or NULL. */
const struct mount_entry *mount_table_find_by_mount_point(const struct mount_table *s, const char *path);
/* Returns a mount of the same file system as `m` at another path, or NULL. */
const struct mount_entry *mount_table_find_same_device(const struct mount_table *s,
                                                       const struct mount_entry *m);

/*
 * Whether the file is on a volume. `path` must not contain symbolic links. `path_on_volume`, if not NULL,
 * receives the file's path below VOLUME_DIR/NAME.
 */
bool mount_table_map_path_to_volume(const struct volume_mounts *s, const char *path,
                                    char path_on_volume[PATH_MAX]);
/* Writes VOLUME_DIR/NAME if the path begins with that, and otherwise returns false. Follows no links. */
bool volume_mount_point_of(const char *volume_dir, const char *path, char mount_point[PATH_MAX]);

#endif
