/*
 * firmware_kept.h - protects the firmware directory that a migration with --keep leaves behind (D3).
 *
 * A kept disk may be useless without its TPM state. Unlike a disk's copy, the firmware directory gets its old
 * name again when the VM moves back, so a marker file tells the kept state from a partial copy.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_KEPT_H
#define CLUSTERD_AGENTS_FIRMWARE_KEPT_H

#include "common/err.h"

/* Sets or clears the marker of the directory that the VM is about to leave. It need not exist. */
int firmware_kept_mark(const char *dir, bool is_kept, struct err *e);
/* Also true if that is unknown. False for the directory that the VM uses, where a failed migration may have
 * left the marker. */
bool firmware_is_kept(const char *dir);
/* Moves kept state to DIR.kept-TIME, so that `dir` can be written. Snapshot metadata stays. */
int firmware_kept_set_aside(const char *dir, struct err *e);

#endif
