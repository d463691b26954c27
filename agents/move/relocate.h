/*
 * relocate.h - moves the disks of a VM that libvirt manages without the cluster.
 */
#ifndef CLUSTERD_AGENTS_RELOCATE_H
#define CLUSTERD_AGENTS_RELOCATE_H

#include "vm/action.h"

/* Fails, and sets a->error, if the active VM's persistent definition names other disk files than the VM
 * uses now. */
int relocate_check_live_disks_persistent(struct action *a);
/* Runs copy_disks_fn(), which leaves the VM paused on its new disks, and resumes the VM if it was running.
 * Returns the same codes as the `run` callback of struct action_row. */
int relocate_active_vm_disks(struct action *a, int (*copy_disks_fn)(struct action *a));

#endif
