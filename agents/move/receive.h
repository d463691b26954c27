/*
 * receive.h - the action `receive`, which loads a VM's memory into a paused QEMU while the source is still
 * writing the save file (warm.h).
 *
 * QEMU gets the last chunk of memory only after all of it is verified and the source's QEMU has exited
 * (C4), so it cannot open the disks earlier. The VM is never resumed here: either the action `restore`
 * later keeps it instead of loading the file again (C6), or it is destroyed (C5).
 */
#ifndef CLUSTERD_AGENTS_RECEIVE_H
#define CLUSTERD_AGENTS_RECEIVE_H

#include "disk/state.h"

/* Returns true if this host's QEMU process for the VM has loaded all of the saved state `st`. Otherwise
 * prints why the action `receive` failed, if that is known. The caller must check that the VM is paused. */
bool receive_has_loaded_state(const struct state *st);

#endif
