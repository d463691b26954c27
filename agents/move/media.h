/*
 * media.h - a removable medium that only this host has, such as an ISO image, must not prevent a migration.
 */
#ifndef CLUSTERD_AGENTS_MEDIA_H
#define CLUSTERD_AGENTS_MEDIA_H

#include <libvirt/libvirt.h>

/* Marks media that are on no volume, or were deleted, as optional: a target that lacks one empties the drive.
 */
void media_make_optional(virDomainPtr dom);

#endif
