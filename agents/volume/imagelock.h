/*
 * imagelock.h - QEMU's image lock, as its file driver takes it (block/file-posix.c): OFD read locks on single
 * bytes, one for each permission in use (100 + n) and one for each that others may not have (200 + n), and a
 * test of the counterparts.
 */
#ifndef CLUSTERD_AGENTS_IMAGELOCK_H
#define CLUSTERD_AGENTS_IMAGELOCK_H

#include "common/err.h"

/* Takes the lock of an image's writer on an open file. 1 granted, 0 refused (nothing is held), -1 with errno.
 */
int imagelock_take(int fd);
/* The same for one who reads and forbids others to write, as QEMU does with what lies below an image; it ends
 * with the file's last descriptor. */
int imagelock_take_to_read(int fd);
/* Whether a process on any host has locked the regular file, to write or to read: 1, 0, or -1 with errno. */
int imagelock_is_used(const char *path);
/* Waits up to 20 s until imagelock_is_used() is not 1 for a regular file. Returns RC_OK or RC_BUSY. */
int imagelock_wait_until_unused(const char *path, struct err *e);
/* Gives it back. 0, or -1 with errno. */
int imagelock_drop(int fd);

/*
 * What others (all QEMUs of all hosts, as far as the file system carries locks) hold on an image: 1, 0, or -1
 * when that cannot be asked. Needed because QEMU 7.2 itself does not refuse everything: one that was restored
 * and left paused has its images open for writing and shares them; so a second one is not refused, and a
 * conflict at its resumption is only logged.
 */
int imagelock_is_written(const char *path); /* somebody may write it */
/* True if nobody writes to the image or forbids that. False also if that is not known. */
bool imagelock_admits_writer(const char *path);
/*
 * Whether the image of a QEMU that runs on this or another host has a second writer: it is written, and
 * nobody forbids others to. Where there is no lock at all (GlusterFS loses them when its bricks restart), or
 * none can be asked for, nothing is known of a second one: false.
 */
bool imagelock_conflicts(const char *path);

#endif
