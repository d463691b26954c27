/*
 * hotplug_disk.h - locks (C7) and activates (D6) a block device or network disk for a running VM. libvirt's
 * hook does that at a start, but libvirt calls no hook for a hot-plug.
 */
#ifndef CLUSTERD_AGENTS_HOTPLUG_DISK_H
#define CLUSTERD_AGENTS_HOTPLUG_DISK_H

#include <libvirt/libvirt.h>

#include "domain/domain.h"

/* Both do nothing if `disk` is NULL or a file. */

/* Call this before attaching the disk. Returns RC_OK, or sets e. */
int hotplug_disk_acquire(virDomainPtr dom, const struct domain_disk *disk, struct err *e);
/* Call this after the disk was detached, or could not be attached. */
void hotplug_disk_release(virDomainPtr dom, const struct domain_disk *disk);

#endif
