/* volume.h - paths on volumes, which are mounted at VOLUME_DIR/NAME (the parameter volume_dir). */
#ifndef CLUSTERD_AGENTS_VOLUME_H
#define CLUSTERD_AGENTS_VOLUME_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* What a save or a copy leaves free for the VMs that write there: a full volume pauses them all. */
#define VOLUME_RESERVE (64ull << 20)

/* The volume's path that `path` lies below; false: it is on none. */
bool volume_of(const char *path, char out[PATH_MAX]);
/* Else what is below its path is the host's own. */
bool volume_is_mounted(const char *volume);
/*
 * Checks that the file system of `path` can take `need` bytes and still keep VOLUME_RESERVE. Returns RC_OK or
 * RC_REFUSED and sets *available to the free bytes, or returns RC_IO and sets errno.
 */
int volume_check_space(const char *path, unsigned long long need, unsigned long long *available);
/* Makes the folders that a new file needs, durably. */
int volume_make_folders(const char *path, struct err *e);
/*
 * A file has gone: so do the folder that it was in, and those above, where they are empty. Neither a volume's
 * root nor clusterd's own folders on it ever do.
 */
void volume_drop_folders(const char *path);

/* ---- files that are reached by other paths ---- */

/*
 * Whether a file lies on a volume of the cluster, however its name leads there.
 *
 * Each volume is mounted at VOLUME_DIR/NAME. The same file may be reached by other names: by the volume's
 * source, by another mount, by a symbolic link. What counts is the file system that it is in, and its place
 * there.
 */

/* The mounts of a process, as its mountinfo shows them. */
struct shared {
    char *text; /* owned */
    struct shared_mount {
        int id;
        const char *dev, *root, *point; /* "8:1", the part of it that is mounted, and where */
        const char *type;               /* "ext4"; "" if unknown */
    } * mount;                          /* owned; in the order in which they were mounted */
    size_t n;
    char volumes[PATH_MAX]; /* VOLUME_DIR, without symbolic links */
};

/* Reads /proc/PID/mountinfo; pid 0: this process. 0, or RC_IO, RC_NO_MEMORY; shared_fini() in any case. */
int shared_init(struct shared *s, int pid, const char *volume_dir);
/* The same for a text of that form. */
int shared_parse(struct shared *s, const char *mountinfo, const char *volume_dir);
void shared_fini(struct shared *s);
/* The last mount at that very path; NULL: there is none. */
const struct shared_mount *shared_at(const struct shared *s, const char *path);
/* A mount of the same file system at another path; NULL: there is none. */
const struct shared_mount *shared_elsewhere(const struct shared *s, const struct shared_mount *m);

/*
 * Whether the file is on a volume: path has no symbolic links in it. place (may be NULL) gets its path there,
 * VOLUME_DIR/NAME/….
 */
bool shared_has(const struct shared *s, const char *path, char place[PATH_MAX]);

#endif
