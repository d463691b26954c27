/* orphans.h - what is left in libvirt after an agent or libvirtd was killed in the middle of a job. */
#ifndef CLUSTERD_AGENTS_VM_ORPHANS_H
#define CLUSTERD_AGENTS_VM_ORPHANS_H

/*
 * Returns true if libvirt is migrating the VM away, and the last agent action on it was `migrate_to`. Call it
 * only if the VM's lock is free. Such a migration can still move the VM, so its state here is not final (C1).
 * If the cluster stopped the target's copy instead, it might hit the switchover and lose both copies.
 */
bool orphan_migration_exists(const char *uuid, const char *name);
/* Asks libvirt to abort the migration, and waits at most `timeout_ms` for the answer. */
void orphan_migration_abort(const char *uuid, long timeout_ms);
/*
 * Call this for a domain that libvirt lists as starting, and that has no QEMU process. Returns true if an
 * earlier libvirtd began that start, so that no QEMU can follow (C3). libvirt cannot destroy such a domain,
 * and reloads it from its status file. That file is renamed, so that the next libvirtd forgets the domain.
 */
bool orphan_start_discard(const char *name);

#endif
