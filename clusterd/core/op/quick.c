/*
 * quick.c - quick migration: saves a VM's memory on the source node, and restores it on the target (C6).
 * migrate.c begins the operation.
 */
#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/vm/xml_facts.h"
#include "core/volume/lock_test.h"

static int check_quick_migration_allowed(struct apply *a, const struct vm *vm)
{
    if (check_savable(a, vm) != 0 || member_check_pause_allowed(a, vm, "moved by quick migration") != 0) {
        return a->out->rc;
    }
    if (stop_wait_left_vm_running(vm)) {
        (void)reject(a, RC_REFUSED, "VM '%s' should be stopped, so it would not be restored", vm->name);
        advise(a, "to keep it running: clusterctl vm start %s", vm->name);
        return RC_REFUSED;
    }
    return vm_moves_saved(a->s, vm)
               ? 0
               : reject(a, RC_REFUSED,
                        "node '%s' has not yet reported whether it is running VM '%s'; if the VM were saved "
                        "now, it could not be restored (C1)",
                        a->s->node[(uint32_t)__builtin_ctzll(vm->unseen) + 1].name, vm->name);
}

/* Whether the guest is paused for the whole save. */
static bool warm_save_disabled(const struct state *s)
{
    return s->opt.quick_method == QUICK_COLD || s->opt.quick_method == QUICK_SEQUENTIAL;
}

/* Whether the target node might read outdated disk data after a save during which the VM kept running.
 * With quick_method=auto, the target is trusted to see the source's writes immediately only if disk image
 * locks were shown to work between the two nodes (C5). */
static bool target_might_read_stale_data(const struct state *s, const struct vm *vm, uint32_t to)
{
    return s->opt.quick_method != QUICK_WARM && !vm_locks_proven(s, vm, vm->claim[0].node, to);
}

/* Returns why the VM's QEMU must exit before another one can load its state, or NULL. */
static const char *why_qemus_cannot_overlap(const struct state *s, const struct vm *vm)
{
    if (vm_exclusive(s, vm) != NULL) {
        return "only one node at a time can mount the VM's volume";
    }
    if (vm->claim[0].obs != OBS_RUNNING) {
        return "the VM was already paused";
    }
    if (vm_stuck_live(vm) != NULL) { /* its writes might stay in the host's page cache (C4) */
        return vm_stuck_live(vm);
    }
    if (vm_device(s, vm) != NULL) {
        return "the VM has a block device or network disk";
    }
    return xml_has_emulated_tpm(vm->xml) ? "only one node at a time can open the VM's TPM" : NULL;
}

/* Returns why no target could load the memory while it is being saved, or NULL. */
static const char *why_every_target_must_wait(const struct state *s, const struct vm *vm)
{
    return s->opt.quick_method == QUICK_SEQUENTIAL ? "quick_method=cold" : why_qemus_cannot_overlap(s, vm);
}

static const char *why_target_must_wait(const struct state *s, const struct vm *vm, uint32_t to)
{
    const char *why = why_every_target_must_wait(s, vm);

    if (why == NULL && target_might_read_stale_data(s, vm, to)) {
        return "disk image locks are not known to work between the two nodes, so the target node might read "
               "outdated disk data";
    }
    return why;
}

bool quick_can_overlap(const struct decide *d, const struct vm *vm)
{
    node_set to = vm->claims == 1 ? d->open & ~NODE_BIT(vm->claim[0].node) : 0;

    if (to == 0 || why_qemus_cannot_overlap(d->s, vm) != NULL) {
        return false;
    }
    for (; to != 0; to &= to - 1) {
        if (!target_might_read_stale_data(d->s, vm, node_set_first(to))) {
            return true;
        }
    }
    return lock_test_is_expected_to_pass(d->s, vm);
}

bool quick_can_save_while_running(const struct decide *d, const struct vm *vm)
{
    return !warm_save_disabled(d->s) && quick_can_overlap(d, vm);
}

/* Without the test, the source would have to give up the VM before the target has accepted it (C6). */
static bool waits_for_lock_test(struct decide *d, const struct vm *vm, uint32_t to)
{
    return lock_test_is_expected_to_pass(d->s, vm) && why_every_target_must_wait(d->s, vm) == NULL &&
           target_might_read_stale_data(d->s, vm, to) &&
           lock_test_delays_migration(d, vm, vm->claim[0].node, to);
}

/* Schedules the save. Where possible, the target node gets a claim and reads the save file while it is
 * being written (C1). */
static void emit_save_job(struct decide *d, const struct vm *vm, uint32_t to, const char *why)
{
    const char *cold = why_target_must_wait(d->s, vm, to);
    char text[TEXT_SIZE];
    struct event *e;

    if (warm_save_disabled(d->s) && cold == NULL) {
        text_format(text, sizeof text,
                    "%.300s; the VM is paused, and the target loads its memory during the save", why);
    } else if (warm_save_disabled(d->s) || vm_exclusive(d->s, vm) != NULL) {
        text_copy(text, sizeof text, why);
    } else {
        text_format(text, sizeof text, "%.300s; the VM %s%s", why,
                    cold == NULL ? "keeps running while its memory is saved"
                                 : "is paused while its memory is saved: ",
                    cold == NULL ? "" : cold);
    }
    e = decide_emit_job(d, vm, JOB_SAVE, vm->claim[0].node, text);
    if (e != NULL) {
        e->to = to;
        e->flags = cold == NULL ? EVF_WARM : 0;
    }
}

static void decide_quick_migration_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];
    struct event *e;
    uint32_t to;

    if (vm->claims != 0 && (claim_is_received(vm, c->node) || claim_may_be_received(d->s, vm, c->node))) {
        e = decide_emit_job(d, vm, JOB_RESTORE, c->node,
                            vm->saved.tag != 0
                                ? "the target node has already loaded the VM's memory, so the restore is "
                                  "completed on that node (C6)"
                                : "the VM disappeared from the source node during the save; trying to "
                                  "restore it on the target node, which may have all of its memory (S7)");
        if (e != NULL) {
            e->flags = EVF_WARM;
            d->starts[c->node]++; /* ignores starts_per_node, but counts towards it */
        }
        return;
    }
    if (vm->claims == 0 && vm->saved.tag == 0) {
        decide_op_failed(d, o, "the VM stopped while it was being saved or restored");
        return;
    }
    if (vm->claims == 0 || vm->saved.tag != 0 ||
        ((c->obs == OBS_RUNNING || vm->suspended) && c->node != o->from)) {
        decide_step_to_get_vm_running(d, vm, o);
        return;
    }
    if (o->to == o->from) { /* the VM is back on its source: no other node could restore it */
        decide_op_failed(d, o, "the VM was restored on its source node");
        return;
    }
    if (op_is_spent(o)) {
        if (c->obs == OBS_PAUSED && !vm->suspended && o->tries < DRAIN_TRIES) {
            (void)decide_emit_job(d, vm, JOB_RESUME, c->node,
                                  "the VM was not saved, so it resumes on its current node (S6)");
            return;
        }
        decide_op_failed(d, o, "");
        return;
    }
    if (vm->shared != 0 || (member_must_not_pause(vm) && vm_exclusive(d->s, vm) == NULL)) {
        decide_op_failed(d, o, "the VM is in a guest cluster now, so it is not saved");
        return;
    }
    to = vm_exclusive(d->s, vm) != NULL ? exclusive_quick_migration_target(d, vm, o, why)
                                        : choose_migration_target(d, vm, o, c->node, why);
    if (to != 0 && !waits_for_lock_test(d, vm, to)) {
        emit_save_job(d, vm, to, why);
    }
}

const struct op_driver op_quick = {.check = check_quick_migration_allowed,
                                   .next_of_vm = decide_quick_migration_step};
