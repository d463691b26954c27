/*
 * migrate.h - what live and quick migration both do before a VM leaves this host.
 */
#ifndef CLUSTERD_AGENTS_MIGRATE_H
#define CLUSTERD_AGENTS_MIGRATE_H

#include <libvirt/libvirt.h>

/* Marks media that are on no shared volume as optional: a target that lacks one leaves the drive empty. */
void migrate_make_media_optional(virDomainPtr dom);

#endif
