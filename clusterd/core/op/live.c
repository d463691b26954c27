/* live.c - live migration: moves a VM to another node while the VM keeps running (C5). */
#include "common/units.h"
#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/volume/lost_path.h"
#include "core/network/network.h"
#include "core/op/op.h"
#include "core/volume/lock_test.h"

#include <string.h>

/*
 * Handles a VM whose node has lost its volume (D8). A paused VM would hang if it were resumed there, so it
 * migrates paused and resumes on the target. Returns false if the normal steps apply instead.
 */
static bool migrate_after_storage_loss(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];
    struct event *e;
    uint32_t to;

    if (c->node != o->from || vm->suspended) {
        return false;
    }
    if (vm_find_volume_lost_on_node(d->s, vm, c->node) == NULL) {
        if ((o->flags & EVF_LOSS) != 0) {
            decide_op_end(d, o, OPS_FAILED,
                          "the migration is no longer needed, because the node has regained access to the "
                          "VM's volume (D8)");
        }
        return (o->flags & EVF_LOSS) != 0;
    }
    if (c->obs != OBS_PAUSED) {
        return false;
    }
    if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
        return true;
    }
    if (vm_exclusive(d->s, vm) != NULL) {
        decide_op_failed(d, o, "a paused VM cannot take its exclusive volume to another node (D13)");
        return true;
    }
    to = choose_migration_target(d, vm, o, c->node, why);
    e = to != 0 ? decide_emit_job(d, vm, JOB_MIGRATE, c->node, why) : NULL;
    if (e != NULL) {
        e->to = to;
        e->flags = EVF_PAUSED | EVF_LOSS;
        network_choose_for_migration(d, e);
    }
    return true;
}

/* Emits the live migration of a VM whose exclusive volume moves to the target too. The VM arrives paused,
 * with empty placeholder files in place of its disk images until the volume is mounted there (D13). */
static void emit_migration_of_vm_and_its_volume(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE];
    uint32_t to = exclusive_live_migration_target(d, vm, o, why);
    struct event *e = to != 0 ? decide_emit_job(d, vm, JOB_MIGRATE, vm->claim[0].node, why) : NULL;

    if (e != NULL) {
        e->to = to;
        e->flags = EVF_PAUSED | EVF_VOLUME;
        drain_limit_migration_time(d, vm, o, e);
        network_choose_for_migration(d, e);
    }
}

static void emit_live_migration(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct rule *guests = vm_guests_rule(vm);
    /* If the VM's UEFI variables and TPM state move to another volume with this migration, the VM arrives
     * paused, so that its new definition is committed before it resumes (D4). */
    bool follows = vm->copy != NULL && copy_has_postponed_files(vm->copy), paused;
    bool direct = !follows && d->s->opt.live_arrival == ARRIVE_DIRECT;
    char why[TEXT_SIZE];
    uint32_t from = vm->claim[0].node, to = choose_migration_target(d, vm, o, from, why);
    struct event *e;

    if (to == 0) {
        return;
    }
    if (direct && lock_test_delays_migration(d, vm, from, to)) {
        return;
    }
    /* Unless disk image locks are known to work between the two nodes, the VM arrives paused. That applies
     * even to a guest cluster member (C5). */
    paused = !direct || !vm_locks_proven(d->s, vm, from, to);
    if (paused && (o->flags & EVF_LOSS) == 0 && member_paused_arrival_misses_heartbeat(d->s, vm, why)) {
        decide_op_failed(d, o, why);
        return;
    }
    if (guests != NULL) {
        text_format(why + strlen(why), sizeof why - strlen(why),
                    "; guest cluster rule %llu: one member at a time, downtime limit %s",
                    (unsigned long long)guests->id, duration_text(member_max_downtime_ms(guests)).text);
    }
    e = decide_emit_job(d, vm, JOB_MIGRATE, from, why);
    if (e != NULL) {
        e->to = to;
        e->flags = (paused ? EVF_PAUSED : 0) | (follows ? EVF_FOLLOWS : 0) | (o->flags & EVF_LOSS);
        drain_limit_migration_time(d, vm, o, e);
        network_choose_for_migration(d, e);
    }
}

static void decide_live_migration_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];

    if (vm->claims != 0 && migrate_after_storage_loss(d, vm, o)) {
        return;
    }
    if (vm->claims == 0) {
        decide_op_failed(d, o, "the VM stopped during the migration");
    } else if (c->obs == OBS_PAUSED && vm->suspended && c->node == o->from) {
        decide_op_failed(
            d, o, "the VM was suspended manually, so only quick migration (save and restore) can move it");
    } else if (c->obs == OBS_PAUSED) {
        /* The only copy is paused, on the target or the source (C5). */
        decide_step_to_get_vm_running(d, vm, o);
    } else if (c->node != o->from) {
        decide_op_end(d, o, OPS_DONE, "the VM is running on the target node");
    } else if (vm_stuck_live(vm) != NULL) { /* an obstacle found after the operation began */
        text_format(why, sizeof why, STUCK, WHY_STUCK(vm));
        decide_op_failed(d, o, why);
    } else if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
    } else if (drain_switch_method_for_deadline(d, vm, o)) {
        return;
    } else if (vm_exclusive(d->s, vm) != NULL) {
        emit_migration_of_vm_and_its_volume(d, vm, o);
    } else {
        emit_live_migration(d, vm, o);
    }
}

const struct op_driver op_live = {.command = EV_CMD_VM_MIGRATE,
                                  .begin = migrate_begin,
                                  .cancel = placeholders_reject_cancel_if_arrived,
                                  .next_of_vm = decide_live_migration_step};
