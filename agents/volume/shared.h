/*
 * shared.h - whether a file lies on a volume of the cluster, however its name leads there.
 *
 * Each volume is mounted at VOLUME_DIR/NAME. The same file may be reached by other names: by the volume's
 * source, by another mount, by a symbolic link. What counts is the file system that it is in, and its place
 * there.
 */
#ifndef CLUSTERD_AGENTS_SHARED_H
#define CLUSTERD_AGENTS_SHARED_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

/* The mounts of a process, as its mountinfo shows them. */
struct shared {
    char *text; /* owned */
    struct shared_mount {
        int id;
        const char *dev, *root, *point; /* "8:1", the part of it that is mounted, and where */
    } * mount;                          /* owned; in the order in which they were mounted */
    size_t n;
    char volumes[PATH_MAX]; /* VOLUME_DIR, without symbolic links */
};

/* Reads /proc/PID/mountinfo; pid 0: this process. 0, or RC_IO, RC_NO_MEMORY; shared_fini() in any case. */
int shared_init(struct shared *s, int pid, const char *volume_dir);
/* The same for a text of that form. */
int shared_parse(struct shared *s, const char *mountinfo, const char *volume_dir);
void shared_fini(struct shared *s);

/*
 * Whether the file is on a volume: path has no symbolic links in it. place (may be NULL) gets its path there,
 * VOLUME_DIR/NAME/….
 */
bool shared_has(const struct shared *s, const char *path, char place[PATH_MAX]);

#endif
