/*
 * quota.h - counts what the VMs of a role with the level own use, and refuses an owner's command (EVF_OWNER)
 * that would exceed a quota. Commands of other levels count, but are not refused.
 *
 * Each VM counts for every such role that covers its name, whether it runs or not. A snapshot can grow to the
 * size of the disks, so it counts as another copy of them. A command counts from the moment that it is
 * accepted, and a node's measurement corrects the size afterwards (shell/vm/sizes.h).
 */
#ifndef CLUSTERD_CORE_QUOTA_H
#define CLUSTERD_CORE_QUOTA_H

#include "core/role.h"

struct apply;

struct resources quota_use(const struct state *s, const struct role *r);

/* Runs `command` unless it would exceed a quota, and then counts what it has added. */
int quota_apply_command(struct apply *a, int (*command)(struct apply *a));

/* Called when a snapshot has been removed, so that the next one need not wait for a measurement. */
void quota_release_snapshot(const struct state *s, struct vm *vm);

/* Whether the VM counts for a role, and a node can now measure its changed disks. */
bool quota_awaits_measurement(const struct state *s, const struct vm *vm);
/* Identifies the VM's current and pending disks. It is never 0. */
uint64_t quota_hash_disks(const struct vm *vm);
int apply_vm_size(struct apply *a);

#endif
