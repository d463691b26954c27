/*
 * live_switch.h - resumes a live-migrated VM on the target, as soon as the source can no longer resume (C5).
 *
 * If libvirt resumed the VM on arrival and the target then failed, libvirt would resume the source too, with
 * memory that is older than the disks. So the VM arrives paused. Once libvirt has confirmed the arrival, this
 * module kills the source's QEMU and resumes the target. It does not wait for the killed QEMU to exit, which
 * takes long for a large VM: that QEMU has closed its disks for writing, and the image locks prove it.
 */
#ifndef CLUSTERD_AGENTS_LIVE_SWITCH_H
#define CLUSTERD_AGENTS_LIVE_SWITCH_H

#include "common/err.h"

/* Call this before the migration of the agent's VM. Connects to the target, so that the guest need not wait
 * for that. */
int live_switch_prepare(const char *target_uri, struct err *e);
/* Call this when libvirt's migration has succeeded. Waits until the VM runs on the target, and fails if that
 * is not known. */
int live_switch_finish(struct err *e);
/* Ends what live_switch_prepare() has begun, if anything is left of it. */
void live_switch_abandon(void);

#endif
