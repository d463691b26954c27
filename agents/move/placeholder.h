/*
 * placeholder.h - live migration of a VM whose exclusive volume is still mounted on the source (D13).
 *
 * placeholder_plan.c runs on the source. placeholder_create.c runs on the target, called by libvirt's hook.
 * vm/reopen.h describes what the source sends, and completes the migration.
 */
#ifndef CLUSTERD_AGENTS_PLACEHOLDER_H
#define CLUSTERD_AGENTS_PLACEHOLDER_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"

#define DEVICE_LUNS_SIZE 240

/* What two nodes compare to see that a volume's device is the same disk. */
struct device_facts {
    unsigned long long bytes;
    char luns[DEVICE_LUNS_SIZE]; /* empty: unknown */
    bool read_only;
};

/* Reads from the device, bypassing the page cache. */
int placeholder_probe_device(const char *device, struct device_facts *out, struct err *e);
/*
 * Checks that the volumes in parameter `exclusive_volumes` can follow all their VMs, since a VM that has
 * arrived cannot return. *xml (owned by the caller) is the domain XML for the target; NULL without that
 * parameter.
 */
int placeholder_plan(virDomainPtr dom, char **xml, struct err *e);

#endif
