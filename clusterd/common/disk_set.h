/*
 * disk_set.h - the ID of a VM's set of disks, which is part of the name of its firmware directory.
 *
 * A restore gives a VM new disks, while the old ones remain with their UEFI variables, TPM state and snapshot
 * list. It therefore writes a new ID into the <metadata> of the domain XML. So does a repeated import.
 * Other VMs have no ID. A renamed VM keeps its directory, so the same element records its earlier name.
 */
#ifndef CLUSTERD_COMMON_DISK_SET_H
#define CLUSTERD_COMMON_DISK_SET_H

#include <stddef.h>

#include "common/name.h"

#define DISK_SET_ID_SIZE 9 /* eight hexadecimal digits */
#define DISK_SET_PREFIX  "clusterd-disks"
#define DISK_SET_URI     "https://clusterd.invalid/xml/disks/1" /* an XML namespace, never fetched */

/* Gets the ID, or "". `xml` may be NULL. */
void disk_set_read_id(const char *xml, char id[DISK_SET_ID_SIZE]);
/* Gets the name that a renamed VM's directory has, or "". */
void disk_set_read_name(const char *xml, char name[NAME_SIZE]);
/* Writes VOLUME/firmware/NAME-UUID, or NAME-ID-UUID if `xml` has an ID. Returns the length, like snprintf().
 */
int disk_set_format_firmware_dir(char *out, size_t size, const char *volume_path, const char *xml,
                                 const char *vm_name, const char *uuid);

#endif
