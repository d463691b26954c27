/*
 * describe.h - an opened package as JSON, for cli/vm/import_devices.h.
 *
 *   "format", "name", "os", "single_image", "legacy", "tpm", "cdrom"
 *   "guest"                linux, windows or other; null if unknown, like the next three
 *   "firmware"             bios, uefi or secure-boot
 *   "clock"                utc or localtime
 *   "uuid"
 *   "cpus", "cores", "threads", "memory_mib"   0 if unknown
 *   "notes"                texts for the operator
 *   "disks"                "bus" (ide, scsi, sata, nvme, virtio or virtio-scsi), "pvscsi", "boots", "size",
 *                          and unless the disk is empty, the checked "source" and its "format"
 *   "media"                "name", and the path "source" if the package has that ISO image
 *   "nics"                 the members of struct foreign_nic
 *   "ovf_environment"      the text of ovf-env.xml, or null. It may contain passwords.
 */
#ifndef CLUSTERD_AGENTS_IMPORT_DESCRIBE_H
#define CLUSTERD_AGENTS_IMPORT_DESCRIBE_H

#include "common/json_access.h"
#include "import/package.h"

/* The caller owns the result. */
struct json_object *describe_package(const struct package *p);

#endif
