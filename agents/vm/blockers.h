/* blockers.h - what prevents the live migration and the saving of a running VM. */
#ifndef CLUSTERD_AGENTS_BLOCKERS_H
#define CLUSTERD_AGENTS_BLOCKERS_H

#include <libvirt/libvirt.h>

#include "domain/domain.h"

/* Fails the action if the running VM's XML or a disk job prevents both live migration and saving. The
 * cluster might have ordered the action before learning that. */
int vm_check_no_migration_blockers(const struct domain *live_domain);
/* Prints a "blocker:" line if something prevents the VM's migration, or an "again:" line, which asks for a
 * retry, if that cannot be determined now. Prints a "disk_job:" line for a block job or backup. */
void vm_report_migration_blocker(virDomainPtr dom);
/* Call this after a migration or save has failed with libvirt's `error`. If QEMU blocked the operation,
 * the next vm_report_migration_blocker() reports that blocker. */
void vm_recheck_blockers_after_failed_move(virDomainPtr dom, const char *error);

#endif
