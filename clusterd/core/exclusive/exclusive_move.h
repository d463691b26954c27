/*
 * exclusive_move.h - an exclusive volume moves to another node with its VMs (D5, D13).
 *
 * Each VM leaves the source by its own operation: it is saved, or it migrates live and arrives paused,
 * with empty placeholder files instead of its images ("on placeholders"). When no VM uses the volume on
 * the source, it is unmounted there and mounted on the target. The VMs are then restored, or reopen their
 * images and resume.
 *
 * QEMU can neither save nor migrate a VM that is on placeholders. So once one VM has arrived, the others
 * must follow, by quick migration if necessary.
 *
 * The move has no state of its own. It is derived from the VMs' operations and claims.
 */
#ifndef CLUSTERD_CORE_EXCLUSIVE_MOVE_H
#define CLUSTERD_CORE_EXCLUSIVE_MOVE_H

#include "core/exclusive/exclusive.h"

#define VOLUME_GROUP_MAX 64

/* ---- exclusive_group.c ---- */

/* Exclusive volumes that must be on one node, because VMs have disks on several of them. */
struct volume_group {
    const struct volume *volume[VOLUME_GROUP_MAX];
    unsigned volumes;
};

/* Fills g with v and all exclusive volumes that share a VM with it, transitively. NULL gives an empty
 * group. */
void volume_group_collect(const struct state *s, const struct volume *v, struct volume_group *g);
bool volume_group_is_used_by_vm(const struct volume_group *g, const struct vm *vm);
/* Returns a volume of the group that is not mounted on the node, or NULL. */
const struct volume *volume_group_find_unmounted(const struct volume_group *g, uint32_t node);
/* Lists the VM, then all VMs that share an exclusive volume or a 'together' rule with it, transitively.
 * Returns their number. */
unsigned exclusive_list_vms_moving_with(const struct state *s, struct vm *vm, struct vm *out[RULE_VMS_MAX]);
/* Returns the VM's unfinished migration, or NULL. */
const struct op *vm_current_migration_op(const struct state *s, const struct vm *vm);
/* Returns a VM that uses the group's volumes, exists on the node and is not migrating away, or NULL. */
const struct vm *volume_group_find_vm_not_leaving_node(const struct state *s, const struct volume_group *g,
                                                       uint32_t node);
/* Returns a VM without a disk on the group's volumes whose storage migration has a file open there. */
const struct vm *volume_group_find_vm_with_open_copy(const struct state *s, const struct volume_group *g,
                                                     uint32_t node);
/* Whether the VM's only copy arrived by live migration and has not yet run on its real images (D13). */
bool vm_is_on_placeholders(const struct vm *vm);
/* Returns true, with the reason in `why`, if the VM's exclusive volume cannot move by live migration.
 * `why` may be NULL. */
bool exclusive_prevents_live_migration(const struct state *s, const struct vm *vm, enum migration_mode mode,
                                       char *why);
/* Whether to abort the VM's live migration, because its exclusive volume cannot follow: another of the
 * volume's VMs stays on `source_node`. Always false once one of them has arrived on the target. */
bool exclusive_move_is_blocked_by_other_vm(const struct state *s, const struct vm *vm, uint32_t source_node);

/* ---- move_apply.c ---- */

/* Rejects `vm migrate` for a running VM whose exclusive volume cannot move as requested. */
int exclusive_check_migrate_command(struct apply *a, const struct vm *vm, enum migration_mode mode);
/* Whether the event is a command or job that moves the VM's exclusive volumes along with the VM. */
bool exclusive_event_moves_volume_with_vm(const struct apply *a, const struct vm *vm);
/* Rejects a job that would resume a VM while it has placeholder files instead of its images, or that would
 * leave it unable to get its images (D13). */
int placeholders_check_job(struct apply *a, const struct vm *vm, enum job_kind kind);
void placeholders_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind);
/* Rejects cancelling a live migration once the VM has arrived and waits for its exclusive volume. Used as
 * the op_driver's `cancel`. */
int placeholders_reject_cancel_if_arrived(struct apply *a, struct op *o);
/* Records a failed mount in the migrations that wait for it. */
void exclusive_record_mount_failure(struct apply *a, const struct volume *v, uint32_t node);

/* ---- move_decide.c: the volume's destination ---- */

/* Whether any VM with an exclusive volume is migrating, or has arrived and not yet resumed. */
bool exclusive_any_vm_is_in_transit(const struct state *s);
/* Returns the node where migrated VMs wait, paused, for the group's volumes. Returns 0 if none wait, or if
 * the volumes can no longer be mounted there. */
uint32_t exclusive_node_with_vms_awaiting_mount(const struct decide *d, const struct volume_group *g);
/* Returns the node that the volume is moving to, or 0. */
uint32_t exclusive_destination_node(const struct decide *d, const struct volume *v);
/* Returns the nodes to which the VM's migration can move the volume. Drains are handled separately. */
node_set exclusive_allowed_target_nodes(const struct decide *d, const struct vm *vm, const struct volume *v);
/* Whether the VM must leave by quick migration, because it still uses an exclusive volume that an already
 * migrated VM waits for. */
bool exclusive_vm_must_follow_volume(const struct decide *d, const struct vm *vm);
/* Begins a quick migration for each VM that must follow the volume. */
void decide_vms_following_volume(struct decide *d, const struct volume *v);

enum placeholder_step {
    PLACEHOLDERS_PROCEED, /* no special handling; continue with the usual decisions */
    PLACEHOLDERS_HANDLED,
    PLACEHOLDERS_ABANDON /* the volume will not arrive: stop the VM, for the reason in `why` */
};
/* Decides the next step of a VM that might be waiting for its exclusive volume after a live migration. The
 * VM must have no claim, or a single claim whose state is known. `o` is its operation, or NULL. */
enum placeholder_step decide_step_for_placeholder_vm(struct decide *d, const struct vm *vm,
                                                     const struct op *o, char why[TEXT_SIZE]);

/* ---- op/exclusive_start.c: starting the VMs' migrations ---- */

/* Like choose_migration_target(), for the live migration of a VM on an exclusive volume: returns the
 * target node if the migration can begin now, otherwise 0. */
uint32_t exclusive_live_migration_target(struct decide *d, const struct vm *vm, const struct op *o,
                                         char why[TEXT_SIZE]);
/* Like choose_migration_target(), for the quick migration of a VM on an exclusive volume: returns the
 * target node if the migration can begin now, otherwise 0. */
uint32_t exclusive_quick_migration_target(struct decide *d, const struct vm *vm, const struct op *o,
                                          char why[TEXT_SIZE]);
/* Whether a drain migrates all running VMs of this VM's exclusive volume live (REQ-F5). */
bool exclusive_drain_can_migrate_live(const struct decide *d, const struct vm *vm);

#endif
