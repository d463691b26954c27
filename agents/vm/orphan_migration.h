/*
 * orphan_migration.h - live migrations that libvirt continues after their agent was killed.
 *
 * Such a migration can still move the VM at any moment, so the VM's state on the source is not final (C1).
 * If the cluster stopped the target's copy instead, it might hit the switchover and lose both copies.
 */
#ifndef CLUSTERD_AGENTS_VM_ORPHAN_MIGRATION_H
#define CLUSTERD_AGENTS_VM_ORPHAN_MIGRATION_H

#include <stdbool.h>

/* Returns true if libvirt is migrating the VM away, and the last agent action on it was `migrate_to`. Reads
 * only local files. Call it only for a VM whose lock is free. */
bool orphan_migration_exists(const char *uuid, const char *name);
/* Asks libvirt to abort the migration, and waits at most `timeout_ms` for the answer. */
void orphan_migration_abort(const char *uuid, long timeout_ms);

#endif
