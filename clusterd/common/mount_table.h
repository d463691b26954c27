/*
 * mount_table.h - the mounts of this host. Nothing here accesses a mounted file system, which may hang.
 */
#ifndef CLUSTERD_COMMON_MOUNT_TABLE_H
#define CLUSTERD_COMMON_MOUNT_TABLE_H

#include <stddef.h>
#include <sys/types.h>

#define MOUNTINFO "/proc/self/mountinfo"

/* The table owns the strings. */
struct mount_entry {
    dev_t dev;
    const char *root; /* the mounted subtree of the file system */
    const char *point, *type, *source, *options;
};

struct mount_table {
    struct mount_entry *mount; /* in mount order */
    size_t n;
    struct libmnt_table *parsed;
};

/* `mountinfo` is MOUNTINFO, except in tests. Returns RC_OK or RC_IO. Always call mount_table_fini(). */
int mount_table_read(struct mount_table *t, const char *mountinfo);
void mount_table_fini(struct mount_table *t);
/* Returns the topmost of the innermost mounts that contain `path`, or NULL. Follows no symbolic link. */
const struct mount_entry *mount_table_find_containing(const struct mount_table *t, const char *path);

/* Returns the part of `path` below `directory`: "" if both are equal, NULL if the path is outside. */
const char *path_below_directory(const char *path, const char *directory);

#endif
