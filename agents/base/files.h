/*
 * files.h - small files: read whole, written durably, used as locks, or holding a list of paths.
 */
#ifndef CLUSTERD_AGENTS_FILES_H
#define CLUSTERD_AGENTS_FILES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "common/buf.h"
#include "common/err.h"

/* Two paths lead to one file here (D1). */
bool files_same(const char *a, const char *b);
/* Makes a folder and its parents; existing ones are fine. */
int files_mkdirs(const char *path, mode_t mode, struct err *e);
/*
 * What other hosts have made in the folder of `path` is found from now on. NFS remembers for up to a minute
 * that a name was not there: of a file that this host has deleted, too.
 */
void files_look_anew(const char *path);
/*
 * open() of a file that other hosts use too. On NFS 4.1 and later it gets no delegation, which would outlive
 * a crash of this host and block their open() for a whole lease.
 */
int files_open_shared(const char *path, int flags, mode_t mode);
/* The same, of what another host may have made a moment ago. */
int files_open(const char *path, int flags);
/*
 * Reads a regular file of at most max bytes into out (emptied first); a NUL follows the bytes, not counted in
 * len. RC_NOT_FOUND, RC_DENIED, RC_BAD_INPUT (too large, not a regular file) or RC_IO.
 */
int files_read(const char *path, size_t max, struct buf *out, struct err *e);
/* For small local files, as in /proc and /sys. Reads what fits, adds a NUL, and returns the length, which is
 * 0 after an error. `directory` may be "". */
size_t read_start_of_file(const char *directory, const char *name, char *out, size_t size);
/* The same up to the first newline. Returns false if the file is empty or cannot be read. */
bool read_first_line_of_file(const char *path, char *out, size_t size);
/*
 * Replaces a file: PATH.tmp, fsync, rename, fsync of the folder. On error nothing is left. One writer at a
 * time (the callers hold a lock); the temporary name is fixed so that a writer that was killed leaves at most
 * one behind.
 */
int files_replace(const char *path, const void *data, size_t len, mode_t mode, struct err *e);
/* Copies a file of at most max bytes, with its times, by files_replace(). */
int files_copy(const char *from, const char *to, size_t max, struct err *e);
/* Removes a directory and the files in it, if it has no subdirectory. */
void files_remove_directory(const char *path);
/* fsync of the folder that `path` is in. */
int files_sync_folder(const char *path, struct err *e);
/* Makes a new file an empty raw image of this size. Returns false and sets errno on failure. */
bool files_init_raw_image(int fd, uint64_t bytes);

/*
 * ---- the lock of one VM (or volume) on this node: C3 ----
 *
 * An open file description lock (OFD) on DIR/NAME.lock. Children inherit it and it lasts as long as the last
 * of them, so an agent that outlived its clusterd is seen; and a look at it (lock_held) does not take it. The
 * file itself is never removed: two agents would then lock two files.
 */

/*
 * Takes the lock, waiting at most wait_ms; creates the folder. Returns its descriptor (the caller's; the lock
 * ends with its last copy), or RC_BUSY naming the holder, or RC_IO.
 */
int lock_take(const char *dir, const char *name, long wait_ms, struct err *e);
/* Writes who holds it ("PID (WHAT)") into the file. It stands there until the next one does: lock_last(). */
void lock_note(int fd, const char *what);
struct lock_time {
    time_t modified;  /* comparable with the times of other files */
    time_t corrected; /* for any step that the wall clock has made since, so comparable with time() */
};
/* What the last holder has noted, and when (unless NULL). False (and "") if no lock has that name. */
bool lock_last(const char *dir, const char *name, char *what, size_t size, struct lock_time *when);
/* 1 held by somebody, 0 free, RC_IO when that cannot be told. */
int lock_held(const char *dir, const char *name);

/* ---- the files that an action is about: parameter `paths` names a file with one path a line ---- */

#define PATHS_MAX 1024

struct paths {
    struct buf text;          /* owned */
    const char *v[PATHS_MAX]; /* absolute paths, in the order of their lines */
    size_t n;
};

/*
 * Reads the file that the parameter names. What is no file may be a server's disk (common/net_disk.h). pairs:
 * it has FROM and TO in turns. RC_OK, RC_BAD_INPUT (says what is wrong), RC_NOT_FOUND or RC_IO. paths_fini()
 * in any case; one of zeros is fine.
 */
int paths_read(struct paths *p, bool pairs, struct err *e);
void paths_fini(struct paths *p);

#endif
