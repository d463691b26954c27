/*
 * copy_state.h - the saved state of a VM whose files are copied: it can still be restored, with the copies
 * (C6, S7).
 *
 * The state itself is copied like a disk, byte for byte, so its checksum holds. What it belongs to stands in
 * the file beside it: that one is written anew, with the copies' fingerprints, and with the names that the
 * domain in the state has for them.
 */
#ifndef CLUSTERD_AGENTS_COPY_STATE_H
#define CLUSTERD_AGENTS_COPY_STATE_H

#include <limits.h>
#include <stddef.h>

#include "common/err.h"
#include "disk/state.h"

struct copy_state {
    struct state state;
    char to[PATH_MAX]; /* the new file beside the state's copy; "": the VM has no saved state */
};

/* names: FROM and TO in turns, n in all. Finds the saved state among them, and looks whether it still fits
 * the disks. RC_REFUSED: it does not. copy_state_fini() in any case. */
int copy_state_read(struct copy_state *s, const char *const *names, size_t n, struct err *e);
/* After all is copied. */
int copy_state_write(struct copy_state *s, const char *const *names, size_t n, struct err *e);
/* Takes back what copy_state_write() has written. */
void copy_state_drop(const struct copy_state *s);
void copy_state_fini(struct copy_state *s);

#endif
