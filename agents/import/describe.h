/*
 * describe.h - an opened package as JSON, for cli/vm/import_devices.h.
 *
 *   "format", "name", "os", "windows", "firmware" (bios, uefi or secure-boot), "tpm", "cdrom"
 *   "cpus", "memory_mib"   0 if unknown
 *   "notes"                texts for the operator
 *   "disks"                "bus" (ide, scsi, sata, nvme or virtio), "pvscsi", "boots", "size", and unless the
 *                          disk is empty, the checked "source" and its "format"
 *   "nics"                 "network", "model", "mac", "slot", "pci_device", "disconnected"
 */
#ifndef CLUSTERD_AGENTS_IMPORT_DESCRIBE_H
#define CLUSTERD_AGENTS_IMPORT_DESCRIBE_H

#include "common/json_access.h"
#include "import/package.h"

/* The caller owns the result. */
struct json_object *describe_package(const struct package *p);

#endif
