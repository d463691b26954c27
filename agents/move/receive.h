/*
 * receive.h - the other half of warm.h: the VM comes into being at its target while its memory is still being
 * written, and stands paused there.
 *
 * It gets the end of its memory only once all of it is known to be good, and its source has ended (C4): so it
 * cannot open its disks before. It never runs on its own: `restore` takes it as the saved state that it is
 * (C6), or it is ended (C5).
 */
#ifndef CLUSTERD_AGENTS_RECEIVE_H
#define CLUSTERD_AGENTS_RECEIVE_H

#include <stdbool.h>

#include "disk/state.h"

/* Whether the QEMU that the VM has here got all of that state, and has not run. Else says why nothing was
 * received, if that is known. The caller knows that it stands paused. */
bool receive_took(const struct state *st);

#endif
