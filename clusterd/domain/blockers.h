/*
 * blockers.h - settings in a domain XML that prevent both live migration and saving.
 *
 * Host devices and image formats do so too; see needs.h.
 */
#ifndef CLUSTERD_DOMAIN_BLOCKERS_H
#define CLUSTERD_DOMAIN_BLOCKERS_H

#include "domain/domain.h"

/* Returns a description of the first setting that prevents live migration and saving, with its remedy, or
 * NULL if there is none. The text is static, and can follow the word "because" in a message. */
const char *domain_find_migration_blocker(const struct domain *d);

/* Whether the domain has a device or a QEMU argument that might make QEMU block migration. */
bool domain_qemu_might_block_migration(const struct domain *d);

#endif
