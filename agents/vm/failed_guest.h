/*
 * failed_guest.h - detects and stops a guest that cannot continue: after a panic, a pause by its watchdog, or
 * a KVM internal error.
 *
 * libvirt shows the last as paused for an unknown reason, so only QEMU's monitor can identify it. The listing
 * of a host's VMs never queries the monitor, because one hung QEMU would then block the whole list.
 */
#ifndef CLUSTERD_AGENTS_FAILED_GUEST_H
#define CLUSTERD_AGENTS_FAILED_GUEST_H

#include "base/pause.h"

/* Asks QEMU for the guest's run state, which needs a read-write connection. Never returns NULL. If QEMU
 * does not reply, the returned state is not `fatal`. */
const struct run_state *guest_run_state(virDomainPtr dom);
/* Whether a panic or the guest's watchdog has halted the guest, and libvirt is not dumping its memory. */
bool guest_is_halted_by_failure(virDomainPtr dom);
/* Returns false if the guest's QEMU may have the only copy of an image (D11). */
bool failed_guest_may_stop(virDomainPtr dom);
/* Returns true if the guest can never continue. Asks QEMU only if libvirt cannot explain why the VM is
 * paused. */
bool guest_has_failed(virDomainPtr dom);
/* Stops the QEMU of a failed guest, so that the cluster restarts the VM. Always returns an OCF error code,
 * with which the calling action must fail. */
int failed_guest_stop(virDomainPtr dom);

#endif
