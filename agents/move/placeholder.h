/*
 * placeholder.h - live migration of a VM whose exclusive volume is still mounted on the source (D13).
 *
 * placeholder_plan.c runs on the source. placeholder_create.c runs on the target, called by libvirt's hook.
 * vm/reopen.h describes what the source sends, and completes the migration.
 */
#ifndef CLUSTERD_AGENTS_PLACEHOLDER_H
#define CLUSTERD_AGENTS_PLACEHOLDER_H

#include <libvirt/libvirt.h>

#include "common/err.h"

#define DEVICE_LUNS_SIZE 240

/* The properties that two nodes compare to verify that a volume's device is the same disk. */
struct device_facts {
    unsigned long long bytes;
    char luns[DEVICE_LUNS_SIZE]; /* "" if unknown */
    bool read_only;
};

/* Gets the device's size, LUNs and read-only flag. Also tests that the device is readable, bypassing the
 * page cache. */
int placeholder_probe_device(const char *device, struct device_facts *out, struct err *e);
/*
 * Builds the domain XML for the target, with the list of placeholders to create. First checks that each
 * volume in the parameter `exclusive_volumes` can move with all of its VMs, because a VM that has reached
 * the target cannot migrate back. The caller frees *xml, which is NULL if the parameter is empty.
 */
int placeholder_build_migration_xml(virDomainPtr dom, char **xml, struct err *e);

#endif
