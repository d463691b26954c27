/* balloon.h - changes a running VM's memory size through its balloon, which needs the guest's cooperation. */
#ifndef CLUSTERD_AGENTS_BALLOON_H
#define CLUSTERD_AGENTS_BALLOON_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "common/err.h"

/* Returns RC_OK once the guest has the new size, or sets e. Waits at most until `deadline_ms`. A reduction
 * that the guest does not carry out is withdrawn, so that it cannot take effect unnoticed later. */
int balloon_resize(virDomainPtr dom, uint64_t old_mib, uint64_t new_mib, long deadline_ms, struct err *e);

#endif
