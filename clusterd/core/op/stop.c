/* stop.c - `vm stop`: shuts a VM down. With --save, it begins a save operation instead (save.c). */
#include "core/vm/condition.h"
#include "core/op/stop_order.h"
#include "core/vm/images.h"
#include "core/vm/power.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/op/storage_firmware.h"
#include "core/room/room.h"
#include "core/shutdown/shutdown.h"

/* Whether the VM was restored from its saved state but has not resumed. That state is already marked so
 * that it is never restored again (S7). */
static bool is_restored_but_paused(const struct vm *vm)
{
    return vm->saved.tag != 0 && vm->saved.consumed && vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED;
}

static int check_vm_stop_allowed(struct apply *a, const struct vm *vm)
{
    if ((a->e->flags & EVF_FORCE) == 0 && is_restored_but_paused(vm)) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' was restored but is still paused, so its guest cannot shut down; stopping it "
                     "now would lose its memory state",
                     vm->name);
        advise(a,
               "wait until the VM is running (clusterctl explain vm %s), or accept the loss: clusterctl vm "
               "stop --force %s",
               vm->name, vm->name);
        return RC_REFUSED;
    }
    return 0;
}

/* Whether this stop command cancels start operation `o`, whose job is running. That job finishes first, so
 * that the cluster knows whether there is a VM to stop (C1). */
static bool stop_cancels_running_start(const struct apply *a, const struct vm *vm, const struct op *o)
{
    return !LEGACY_BELOW(a->s, 3) && o->kind == OP_START && vm->job != 0 && (a->e->flags & EVF_SAVE) == 0;
}

/* Whether this stop cancels a storage migration, which could take hours. The copy is aborted first, and
 * then the VM stops. */
static bool stop_cancels_storage_migration(const struct apply *a, const struct vm *vm, const struct op *o)
{
    const struct job *j = state_job(a->s, vm->job);

    return o->kind == OP_STORAGE && vm->claims == 1 && (j == NULL || j->kind != JOB_MIGRATE) &&
           (o->phase & FIRMWARE_SAVED) == 0 && (a->e->flags & EVF_SAVE) == 0;
}

/* Whether this forced stop replaces operation `o`, which is stuck on a frozen QEMU. Operations that share the
 * VM with an external host or move its firmware or volume must be cancelled instead, so that they can clean
 * up (H1, D4, D13). */
static bool stop_kills_frozen_vm(const struct apply *a, const struct vm *vm, const struct op *o)
{
    if (!vm_is_frozen(vm) || (a->e->flags & (EVF_FORCE | EVF_SAVE)) != EVF_FORCE ||
        frozen_vm_must_be_killed(a->s, vm)) {
        return false;
    }
    return o->kind != OP_STORAGE && vm->abroad == ABROAD_NO && vm->claim[0].placeholders == PLACEHOLDERS_NONE;
}

static bool is_power_off(const struct apply *a)
{
    return a->s->level >= POWER_OFF_LEVEL && a->e->kind == EV_CMD_VM_STOP &&
           (a->e->flags & (EVF_FORCE | EVF_SAVE)) == EVF_FORCE;
}

/* G4: a power-off replaces any operation, as a crash of the host would. The exceptions are operations that
 * share the VM with an external host (H1), and work on the disks of a VM that stays stopped anyway. */
static bool power_off_replaces_op(const struct apply *a, const struct vm *vm, const struct op *o)
{
    const struct job *j = state_job(a->s, vm->job);
    bool has_no_qemu = vm->claims == 0 || (j != NULL && disk_change_job_is_offline(vm, j));

    if (!is_power_off(a) || o->kind == OP_LEAVE || o->kind == OP_ARRIVE || o->kind == OP_REPLACE) {
        return false;
    }
    return o->kind == OP_STOP || !has_no_qemu || vm->wanted != WANT_STOPPED || vm->saved.tag != 0;
}

/* A fence agent repeats its request, which must not cancel the earlier one. */
static bool power_off_joins_op(const struct apply *a, const struct vm *vm, const struct op *o)
{
    return is_power_off(a) && vm->stop.forced && o->kind == OP_STOP && (o->flags & EVF_FORCE) != 0 &&
           !o->cancel && !op_is_automatic(o);
}

static bool stop_replaces_op(const struct apply *a, const struct vm *vm, const struct op *o)
{
    /* Asking the operator to cancel a migration that a drain or failback has queued would not help, because
     * the drain or failback would begin it again. */
    bool queued_by_parent = o->parent != 0 && vm_move_waits(a->s, vm) != 0;

    return (vm->job == 0 && (o->kind == OP_START || queued_by_parent)) ||
           stop_cancels_running_start(a, vm, o) || stop_cancels_storage_migration(a, vm, o) ||
           stop_kills_frozen_vm(a, vm, o) || power_off_replaces_op(a, vm, o);
}

static int refuse_to_shut_down_frozen_vm(struct apply *a, const struct vm *vm)
{
    char hint[TEXT_SIZE];

    (void)reject(a, RC_REFUSED, "VM '%s' cannot be shut down or saved: %s", vm->name,
                 condition_text(vm->condition));
    condition_freeze_hint(a->s, vm, hint);
    advise(a, "%s", hint);
    return RC_REFUSED;
}

static int begin_vm_stop(struct apply *a)
{
    struct vm *vm = require_vm(a);
    bool save = (a->e->flags & EVF_SAVE) != 0, force = (a->e->flags & EVF_FORCE) != 0;
    enum op_kind kind = save ? OP_SAVE : OP_STOP;
    struct op *o, *old;
    bool usable;

    if (vm == NULL) {
        return a->out->rc;
    }
    usable = vm_is_saved(vm);
    old = state_op(a->s, vm->op);
    if (vm_is_frozen(vm) && (!force || save)) {
        return refuse_to_shut_down_frozen_vm(a, vm);
    }
    if (old != NULL && power_off_joins_op(a, vm, old)) {
        a->out->op = old->id;
        return 0;
    }
    if (power_off_is_unfinished(vm) && !is_power_off(a)) {
        return reject(a, RC_REFUSED, "VM '%s' is already being powered off (G4)", vm->name);
    }
    if (old != NULL && !stop_replaces_op(a, vm, old)) {
        return check_vm_not_busy(a, vm);
    }
    if (usable && !force && vm->wanted != WANT_RUNNING) {
        (void)reject(a, RC_REFUSED, "VM '%s' is saved and not running, so there is nothing to stop",
                     vm->name);
        advise(a,
               "restore the VM (clusterctl vm start %s), or discard its saved state: clusterctl vm stop "
               "--force %s",
               vm->name, vm->name);
        return RC_REFUSED;
    }
    if ((!force && last_copy_reject_if_held_by_vm(a, vm) != 0) || op_row(kind)->driver->check(a, vm) != 0) {
        return a->out->rc;
    }
    if (old != NULL) {
        old->cancel = old->cancel || is_power_off(a); /* so that its node interrupts the job */
        op_finish(a, old, OPS_CANCELLED, "the VM was stopped");
    }
    o = vm_begin_op(a, vm, kind);
    if (o == NULL) {
        return a->out->rc;
    }
    o->from = vm->claims ? vm->claim[0].node : 0;
    if (!LEGACY_BELOW(a->s, 7) && (vm->claims != 0 || vm->wanted != WANT_STOPPED)) {
        text_copy(vm->stop.by, sizeof vm->stop.by, a->e->by);
        vm->stop.time_ms = a->e->time_ms;
    }
    /* A saved VM that could not be restored stays saved: only --force discards the saved state (S7). */
    vm->wanted = save || (usable && !force) ? WANT_SAVED : WANT_STOPPED;
    vm->stop.forced = vm->stop.forced || is_power_off(a);
    vm_reset_failures(vm);
    stop_order_record_request(a, vm, o);
    return 0;
}

static void revert_wanted_state_after_stop(struct vm *vm, bool cancelled)
{
    if (cancelled && vm->claims != 0) {
        vm_set_wanted_running(vm);
        stop_wait_clear(vm);
    }
}

/* The agent announces a kill before it knows that QEMU has exited. */
static void handle_vm_stop_end(struct apply *a, const struct op *o)
{
    struct vm *vm = state_vm(a->s, o->subject);

    if (o->state != OPS_DONE) {
        state_op(a->s, o->id)->warning[0] = '\0';
    } else if (vm != NULL) {
        stop_wait_clear(vm);
    }
}

static const char *stop_job_reason(const struct state *s, const struct op *o)
{
    const struct op *parent = state_op(s, o->parent);

    if ((o->flags & EVF_CHECK) != 0 || shutdown_owns_op(s, o) || room_owns_op(s, o)) {
        return o->why;
    }
    return parent != NULL && parent->kind == OP_DRAIN
               ? "shutting down the VM, because its node is being drained"
               : "a stop of the VM was requested";
}

/* A failed attempt does not show that the guest is idle, unless its agent has announced a kill. */
static bool failure_leads_to_force(const struct state *s, const struct vm *vm, const struct op *o)
{
    return o->tries != 0 && (o->warning[0] != '\0' || !stop_wait_applies(s, vm, o));
}

static void decide_forced_stop(struct decide *d, const struct vm *vm, const char *why)
{
    struct event *e = decide_emit_job(d, vm, JOB_STOP, vm->claim[0].node, why);

    if (e != NULL) {
        e->flags = EVF_FORCE;
    }
}

static void decide_vm_stop_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->claims == 0) {
        if (vm->saved.tag != 0 && (vm->saved.consumed || (o->flags & EVF_FORCE) != 0)) {
            decide_emit_vm(d, vm, EV_VOID,
                           vm->saved.consumed ? "the saved state is outdated: the VM was already restored "
                                                "from it and has since stopped (C6)"
                                              : "an operator requested that the saved state be discarded");
        } else {
            decide_op_end(d, o, OPS_DONE, "the VM is stopped");
        }
    } else if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
    } else if (failure_leads_to_force(d->s, vm, o)) {
        decide_forced_stop(d, vm, "the previous stop attempt failed; forcing the VM off");
    } else if ((o->flags & EVF_FORCE) != 0) {
        decide_forced_stop(d, vm, stop_job_reason(d->s, o));
    } else if (!stop_order_delays_op(d, vm, o)) {
        (void)stop_wait_decide_shutdown(d, vm, o, vm->claim[0].node, stop_job_reason(d->s, o));
    }
}

const struct op_driver op_stop = {.command = EV_CMD_VM_STOP,
                                  .begin = begin_vm_stop,
                                  .check = check_vm_stop_allowed,
                                  .undone = revert_wanted_state_after_stop,
                                  .ended = handle_vm_stop_end,
                                  .next_of_vm = decide_vm_stop_step};
