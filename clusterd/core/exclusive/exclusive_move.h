/*
 * exclusive_move.h - an exclusive volume moves to another node with its VMs (D5, D13).
 *
 * Each VM leaves the source by its own operation: it is saved, or it migrates live and arrives paused, with
 * placeholder files in place of its images. When no VM uses the volume on the source, it is unmounted there
 * and mounted on the target. The VMs are then restored, or reopen their images and resume.
 *
 * QEMU can neither save nor migrate a VM that is on placeholders. So once one VM has arrived, the others
 * must follow, by quick migration if necessary.
 *
 * The move has no state of its own. It is derived from the VMs' operations and claims.
 */
#ifndef CLUSTERD_CORE_EXCLUSIVE_MOVE_H
#define CLUSTERD_CORE_EXCLUSIVE_MOVE_H

#include "core/exclusive/exclusive.h"

#define EXCLUSIVE_MOVE_LEVEL 7
#define VOLUME_GROUP_MAX     64

/* ---- exclusive_group.c ---- */

/* Exclusive volumes that must be on one node, because VMs have disks on several of them. */
struct volume_group {
    const struct volume *volume[VOLUME_GROUP_MAX];
    unsigned volumes;
};

/* v may be NULL: the group is empty then. */
void volume_group_of(const struct state *s, const struct volume *v, struct volume_group *g);
bool volume_group_has(const struct volume_group *g, const struct vm *vm);
/* A volume of the group that is not mounted on the node; NULL: all are. */
const struct volume *volume_group_missing(const struct volume_group *g, uint32_t node);
/* The VM first, then all that share an exclusive volume or a 'together' rule with it, transitively. */
unsigned exclusive_companions(const struct state *s, struct vm *vm, struct vm *out[RULE_VMS_MAX]);
/* The VM's unfinished live or quick migration; NULL: it has none. */
const struct op *vm_migration(const struct state *s, const struct vm *vm);
/* A VM of the group that exists on the node and is not migrating away from it; NULL: there is none. */
const struct vm *volume_group_stayer(const struct state *s, const struct volume_group *g, uint32_t node);
/* D13: its only copy has arrived by live migration, and has not been seen running on its real images. */
bool vm_is_on_placeholders(const struct vm *vm);
/* Whether the VM's exclusive volume cannot move by live migration. why may be NULL. */
bool exclusive_bars_live(const struct state *s, const struct vm *vm, enum migration_mode mode, char *why);
/* The VM's live migration should be aborted: another VM stays behind, and none has arrived yet. */
bool exclusive_move_is_futile(const struct state *s, const struct vm *vm, uint32_t source);

/* ---- apply/exclusive_move.c ---- */

/* Rejects `vm migrate` for a running VM whose exclusive volume cannot move as requested. */
int exclusive_check_command(struct apply *a, const struct vm *vm, enum migration_mode mode);
/* The event is a command or a job that takes the VM's exclusive volumes along to its target. */
bool exclusive_comes_along(const struct apply *a, const struct vm *vm);
/* D13: rejects a job that would run a VM on placeholders, or leave it there without a way out. */
int placeholders_check_job(struct apply *a, const struct vm *vm, enum job_kind kind);
void placeholders_job_begins(const struct apply *a, struct vm *vm, enum job_kind kind);
/* The op_driver's `cancel` of a live migration. */
int placeholders_refuse_cancel(struct apply *a, struct op *o);
/* Records a failed mount in the migrations that wait for it. */
void exclusive_mount_failed(struct apply *a, const struct volume *v, uint32_t node);

/* ---- decide/exclusive_move.c: where the volume goes ---- */

/* Some VM is migrating, or is on placeholders. */
bool exclusive_may_be_moving(const struct state *s);
/* The node where VMs on placeholders wait for the group; 0: none, or they wait in vain. */
uint32_t exclusive_awaited_on(const struct decide *d, const struct volume_group *g);
/* The node that the volume is moving to; 0: none. */
uint32_t exclusive_destination(const struct decide *d, const struct volume *v);
/* The nodes where the VM can take the volume, apart from the one that has it. Not for drains. */
node_set exclusive_targets(const struct decide *d, const struct vm *vm, const struct volume *v);
/* The VM still uses a volume that another VM waits for, so it is to be saved. */
bool exclusive_must_follow(const struct decide *d, const struct vm *vm);
/* Begins the quick migration of such VMs. */
void decide_followers(struct decide *d, const struct volume *v);

enum placeholder_step {
    PLACEHOLDERS_PROCEED, /* decide as for any VM */
    PLACEHOLDERS_HANDLED,
    PLACEHOLDERS_ABANDON /* its volume will not come: stop it, for the reason in `why` */
};
/* The next step of a VM whose claims are clear. o may be NULL. */
enum placeholder_step decide_placeholders(struct decide *d, const struct vm *vm, const struct op *o,
                                          char why[TEXT_SIZE]);

/* ---- op/exclusive_start.c: how its VMs leave ---- */

/* move_target() for the live migration of a VM on an exclusive volume. */
uint32_t exclusive_live_target(struct decide *d, const struct vm *vm, const struct op *o,
                               char why[TEXT_SIZE]);
/* The same for a quick migration. */
uint32_t exclusive_quick_target(struct decide *d, const struct vm *vm, const struct op *o,
                                char why[TEXT_SIZE]);
/* In a drain, all running VMs of the VM's exclusive volume migrate live (REQ-F5). */
bool exclusive_drains_live(const struct decide *d, const struct vm *vm);

#endif
