#include "core/op/storage_firmware.h"

#include <string.h>

#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/site/site.h"
#include "core/volume/volume_identity.h"

#define FIRMWARE "the UEFI variables and TPM state"

/* ---- choosing how to move the firmware state ---- */

struct firmware_method {
    enum { METHOD_NONE, METHOD_LIVE, METHOD_SAVE } kind;
    uint32_t to;
    bool soon; /* with METHOD_NONE: whether a method should become possible soon */
    char why[TEXT_SIZE];
};

/* Returns the entry of vm->copy for the VM's firmware directory if that still has to move, otherwise NULL. */
static const struct vm_copied *pending_firmware_dir(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        const struct vm_copied *f = &vm->copy->file[i];
        const struct volume *v = vm_volume(s, f->to);
        char folder[PATH_SIZE];

        if ((f->is == COPIED_NOT || f->is == COPIED_LATER) && v != NULL &&
            copy_build_firmware_dir_path(vm, v->path, folder) && strcmp(folder, f->to) == 0) {
            return f;
        }
    }
    return NULL;
}

/* Returns why the VM must not get a new QEMU process, by live migration or by save and restore. Returns
 * NULL if it can. */
static const char *why_vm_must_keep_qemu_process(const struct state *s, const struct vm *vm)
{
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    return vm->set.migration == MIG_NONE ? "the VM has migration=none"
           : vm->fixed[0] != '\0'        ? vm->fixed
           : vm->wanted != WANT_RUNNING  ? "the VM is about to stop"
           : last_copy_describe_data_loss_risk(s, vm, why, hint)
               ? "only the running VM has the data of a deleted image (D11)"
           : vm_may_be_at_site(vm) ? "the VM may be running at its replica site (H2)"
           : vm_find_volume_lost_on_node(s, vm, vm->claim[0].node) != NULL
               ? "its node has lost access to a volume (D8)"
               : NULL;
}

/* Returns why the VM cannot be live-migrated to any node, or NULL. */
static const char *why_live_migration_impossible(const struct decide *d, const struct vm *vm)
{
    const char *pinned = why_vm_must_keep_qemu_process(d->s, vm);

    for (unsigned i = 0; i < d->s->volumes && pinned == NULL; i++) {
        const struct volume *v = d->s->volume[i];

        if (volume_is_exclusive(v) && (vm_uses_volume(vm, v) || copy_involves_volume(vm->copy, v))) {
            return "the VM uses an exclusive volume";
        }
    }
    return pinned != NULL                    ? pinned
           : vm_stuck_live(vm) != NULL       ? vm_stuck_live(vm)
           : vm->claim[0].obs != OBS_RUNNING ? "the VM is suspended"
           : live_migration_has_no_target(d, vm->claim[0].node)
               ? "it is disabled on the VM's node or on all others"
               : NULL;
}

/* Whether the VM can be saved and then restored on its own node (L1). An open CD-ROM image prevents this:
 * it would be copied with the firmware state, but the saved state would still name the old file. */
static bool can_save_and_restore_in_place(const struct decide *d, const struct vm *vm,
                                          const struct vm_copied *firmware_dir)
{
    const struct place p = {.need_room = true};
    uint32_t at = vm->claim[0].node;
    char why[TEXT_SIZE];
    bool soon = false;

    for (unsigned i = 0; i < vm->copy->files; i++) {
        if (vm->copy->file[i].is == COPIED_LATER && &vm->copy->file[i] != firmware_dir) {
            return false;
        }
    }
    return why_vm_must_keep_qemu_process(d->s, vm) == NULL && vm_moves_saved(d->s, vm) &&
           vm->saved.tag == 0 && copy_find_unverified_volume(d->s, vm, at) == NULL &&
           place_fits(d, vm, at, &p, &soon, why);
}

/* Returns the target node for the live migration, or 0 with the reason in `why`. */
static uint32_t choose_live_migration_target(const struct decide *d, const struct vm *vm,
                                             bool *obstacle_is_temporary, char why[TEXT_SIZE])
{
    struct place p = {.avoid = NODE_BIT(vm->claim[0].node), .need_room = true};
    const char *never = why_live_migration_impossible(d, vm);
    const struct volume *missing = NULL;
    uint32_t to;

    if (never != NULL) {
        text_copy(why, TEXT_SIZE, never);
        return 0;
    }
    /* Placement checks only the volumes in the VM's definition, which in a dry run still names the old
     * ones. So skip nodes that have not verified the new volumes. */
    while ((to = place_choose(d, vm, &p, obstacle_is_temporary, why)) != 0 &&
           copy_find_unverified_volume(d->s, vm, to) != NULL) {
        missing = copy_find_unverified_volume(d->s, vm, to);
        *obstacle_is_temporary |= volume_unavailability_is_temporary(missing, to, why);
        p.avoid |= NODE_BIT(to);
    }
    if (to == 0 && missing != NULL) {
        text_format(why, TEXT_SIZE, "no other suitable node can access volume '%s'", missing->name);
    } else if (to == 0 && (d->open & ~p.avoid) == 0) {
        text_copy(why, TEXT_SIZE, "no other node is available");
    }
    return to;
}

/* Whether all of the VM's disks end up on volume `to`. Only then can a hint to the operator suggest
 * --storage, which moves all disks, instead of --disk. */
static bool all_disks_end_up_on_volume(const struct vm *vm, const struct volume *to)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        bool goes = path_is_below(vm->disk[i], to->path);

        for (unsigned k = 0; k < vm->copy->files && !goes; k++) {
            const struct vm_copied *f = &vm->copy->file[k];

            goes = path_is_below(f->to, to->path) && disks_contain_path(&vm->disk[i], 1, f->from);
        }
        if (!goes) {
            return false;
        }
    }
    return true;
}

static void choose_firmware_move_method(const struct decide *d, const struct vm *vm,
                                        const struct vm_copied *firmware_dir, struct firmware_method *m)
{
    static const char stay[] = FIRMWARE " stay on the old volume, because they are open and live migration "
                                        "is not possible: ";
    const char *at = decide_node_name(d, vm->claim[0].node);
    const struct volume *to = vm_volume(d->s, firmware_dir->to);
    bool savable = can_save_and_restore_in_place(d, vm, firmware_dir);
    char reason[TEXT_SIZE], remedy[2 * NAME_SIZE + 80];

    memset(m, 0, sizeof *m);
    if (vm->copy->quick && savable) {
        m->kind = METHOD_SAVE;
        text_format(m->why, TEXT_SIZE,
                    "QEMU keeps " FIRMWARE " open, so the VM is saved and restored on node '%s' to move "
                    "them; the VM is paused meanwhile (--quick or migration=quick)",
                    at);
        return;
    }
    m->to = choose_live_migration_target(d, vm, &m->soon, reason);
    if (m->to != 0) {
        m->kind = METHOD_LIVE;
        text_format(m->why, TEXT_SIZE,
                    "QEMU keeps " FIRMWARE " open, so they move with a live migration to node '%s'; the VM "
                    "then returns to node '%s'",
                    decide_node_name(d, m->to), at);
        return;
    }
    if (savable) {
        text_format(remedy, sizeof remedy, "save and restore the VM: clusterctl vm migrate %s %s%s --quick",
                    vm->name, all_disks_end_up_on_volume(vm, to) ? "--storage " : "--disk DISK=", to->name);
    } else {
        text_format(remedy, sizeof remedy, "stop the VM: clusterctl vm stop %s", vm->name);
    }
    /* Truncate a long reason, so that the suggested command at the end of the text is not cut off. */
    text_format(m->why, TEXT_SIZE, "%s%.*s; to move them, %s", stay,
                (int)(TEXT_SIZE - sizeof stay - sizeof "; to move them, " - strlen(remedy)), reason, remedy);
}

void storage_firmware_explain_method(const struct decide *d, const struct vm *vm, char why[TEXT_SIZE])
{
    const struct vm_copied *f = pending_firmware_dir(d->s, vm);
    struct firmware_method m = {.why = ""};

    if (f != NULL) {
        choose_firmware_move_method(d, vm, f, &m);
    }
    text_copy(why, TEXT_SIZE, m.why);
}

/* ---- the steps ---- */

/* Returns a copy of the operation with this source, target and reason. The copy names no operator, so the
 * migration code treats it as begun by the cluster. */
static struct op clone_op_as_automatic_migration(const struct op *o, uint32_t from, uint32_t to,
                                                 const char *why)
{
    struct op step = *o;

    step.from = from;
    step.to = to;
    step.by[0] = '\0';
    text_copy(step.why, sizeof step.why, why);
    return step;
}

static void decide_firmware_live_migration(struct decide *d, const struct vm *vm, const struct op *o,
                                           uint32_t to, const char *why)
{
    struct op step = clone_op_as_automatic_migration(o, vm->claim[0].node, to, why);

    step.tries = 0;
    op_row(OP_LIVE)->driver->next_of_vm(d, vm, &step);
}

static bool node_can_copy_vm_files(const struct decide *d, const struct vm *vm, uint32_t node)
{
    return decide_ready(d, node) && core_ailment(d->w, node) == NULL && vm->copy->agent_on == 0 &&
           copy_find_unverified_volume(d->s, vm, node) == NULL &&
           copy_vm_block_devices_are_identified(d->s, vm, node);
}

/* Copies the saved VM's firmware state, then restores the VM. The copy is skipped unless it can run
 * immediately, because the VM is down meanwhile. The restore uses the firmware directory that the
 * definition names, whether or not the copy has succeeded. */
bool storage_firmware_decide_step_while_saved(struct decide *d, const struct vm *vm, const struct op *o)
{
    struct op step;

    if ((o->phase & FIRMWARE_SAVED) == 0 || vm->saved.tag == 0) {
        return false;
    }
    if (vm->claims == 0 && vm_is_saved(vm) && (o->phase & FIRMWARE_COPIED) == 0 && !op_is_spent(o) &&
        pending_firmware_dir(d->s, vm) != NULL && node_can_copy_vm_files(d, vm, o->from)) {
        (void)decide_emit_job(d, vm, JOB_COPY, o->from,
                              "the VM is saved, so " FIRMWARE " can be copied (D4)");
        return true;
    }
    step = clone_op_as_automatic_migration(o, o->from, o->from,
                                           "the VM was saved on this node to move its firmware state (D4)");
    decide_step_to_get_vm_running(d, vm, &step);
    return true;
}

static void begin_firmware_move(struct decide *d, const struct vm *vm, const struct op *o,
                                const struct vm_copied *firmware_dir)
{
    uint32_t busy = vm->copy->agent_on;
    char why[TEXT_SIZE];
    struct firmware_method m;

    /* An agent on node `busy` might still be deleting an earlier migration's old files, which can include
     * the directory that the firmware state would move to. */
    if (busy != 0) {
        text_format(why, sizeof why,
                    FIRMWARE " cannot be moved while node '%s' may still be deleting the VM's old files (D3)",
                    decide_node_name(d, busy));
        if (decide_unheard(d, busy) == NULL) {
            decide_note(d, "%s", why);
        } else {
            decide_op_end(d, o, OPS_FAILED, why);
        }
        return;
    }
    choose_firmware_move_method(d, vm, firmware_dir, &m);
    if (m.kind == METHOD_LIVE) {
        decide_firmware_live_migration(d, vm, o, m.to, m.why);
    } else if (m.kind == METHOD_SAVE) {
        (void)decide_emit_job(d, vm, JOB_SAVE, vm->claim[0].node, m.why);
    } else if (m.soon) {
        decide_note(d, "waiting for a node to which the VM can be live-migrated to move " FIRMWARE " (D4)");
    } else { /* the firmware state stays; this is a failure only in a volume drain */
        decide_op_end(d, o, o->parent != 0 ? OPS_FAILED : OPS_DONE, m.why);
    }
}

static const char *op_failure_reason(const struct op *o)
{
    return o->cancel             ? "cancelled by the operator"
           : o->error[0] != '\0' ? o->error
                                 : "the step was interrupted";
}

/* Returns true if the VM is migrating back to its original node, or waiting to. Otherwise `why` says what
 * prevents the return. */
static bool decide_return_migration(struct decide *d, const struct vm *vm, const struct op *o,
                                    char why[TEXT_SIZE])
{
    const struct place p = {.need_room = true};
    const char *never = o->cancel || (o->phase & FIRMWARE_RETURNED) != 0 ? op_failure_reason(o)
                        : state_node(d->s, o->from) == NULL              ? "the node was removed"
                                                            : why_live_migration_impossible(d, vm);
    bool soon = false;

    if (never != NULL) {
        text_copy(why, TEXT_SIZE, never);
        return false;
    }
    if (place_fits(d, vm, o->from, &p, &soon, why)) {
        decide_firmware_live_migration(d, vm, o, o->from,
                                       "the VM left this node only to move its firmware state (D4)");
        return true;
    }
    if (soon) {
        decide_note(d, "the VM cannot return to node '%s' yet: %s", decide_node_name(d, o->from), why);
    }
    return soon;
}

static bool vm_is_off_original_node(const struct vm *vm, const struct op *o)
{
    return (o->phase & FIRMWARE_SENT) != 0 && vm->claims != 0 && vm->claim[0].node != o->from;
}

bool storage_firmware_decide_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct vm_copied *f = pending_firmware_dir(d->s, vm);
    bool begun = (o->phase & (FIRMWARE_SENT | FIRMWARE_SAVED)) != 0;
    char reason[TEXT_SIZE] = "", why[TEXT_SIZE];

    if (!begun && (f == NULL || vm->claims == 0 || (o->to != 0 && o->to != vm->claim[0].node))) {
        return false;
    }
    if (!begun && !op_is_spent(o)) {
        begin_firmware_move(d, vm, o, f);
    } else if (vm_is_off_original_node(vm, o) && decide_return_migration(d, vm, o, reason)) {
        return true;
    } else if (f != NULL) {
        text_format(why, sizeof why,
                    "the VM's disks have been moved, but " FIRMWARE
                    " have not (repeat the command to move them): %s",
                    op_failure_reason(o));
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, why);
    } else if (vm_is_off_original_node(vm, o)) {
        text_format(
            why, sizeof why,
            "all files have been moved, but the VM did not return from node '%s' to node '%s': %.300s",
            decide_node_name(d, vm->claim[0].node), decide_node_name(d, o->from), reason);
        decide_op_end(d, o, OPS_DONE, why);
    } else {
        decide_op_end(d, o, OPS_DONE, "the VM's disks and firmware state have been moved");
    }
    return true;
}

/* ---- events ---- */

static void set_op_note(struct op *o, const char *text)
{
    o->phase |= FIRMWARE_NOTED;
    text_copy(o->why, sizeof o->why, text);
}

bool storage_firmware_record_job_start(struct apply *a, struct vm *vm, struct op *o, enum job_kind kind)
{
    const struct vm_copied *f = pending_firmware_dir(a->s, vm);

    if (LEGACY_BELOW(a->s, 7)) {
        return false;
    }
    if (kind == JOB_COPY || (a->e->flags & EVF_FOLLOWS) != 0) {
        o->phase &= ~STORAGE_DELETED; /* run the deletion step again, for the old firmware directory */
    }
    if (kind == JOB_MIGRATE && (o->phase & FIRMWARE_SENT) != 0) {
        o->phase |= FIRMWARE_RETURNED;
    } else if (kind == JOB_MIGRATE && (o->to == 0 || o->to == a->e->node)) {
        o->phase |= FIRMWARE_SENT;
        o->limit = 0; /* the disks' rate limit might keep the memory from converging */
        set_op_note(o, a->e->why);
        /* Save to the new volume, because the old one might be full. */
    } else if (kind == JOB_SAVE && f != NULL) {
        o->phase |= FIRMWARE_SAVED;
        text_format(vm->saved.path, sizeof vm->saved.path, "%s/.clusterd/%s.save",
                    vm_volume(a->s, f->to)->path, vm->uuid);
        set_op_note(o, a->e->why);
    } else if (kind == JOB_COPY && (o->phase & FIRMWARE_SAVED) != 0) {
        o->phase |= FIRMWARE_COPIED;
    }
    return (o->phase & (FIRMWARE_SENT | FIRMWARE_SAVED)) != 0;
}

/* A successful operation has no error text, so the reason for an incomplete result is stored in op->why. */
void storage_firmware_handle_op_end(struct apply *a, const struct op *o)
{
    const struct vm *vm = state_vm(a->s, o->subject);

    if (!LEGACY_BELOW(a->s, 7) && o->state == OPS_DONE && vm != NULL && vm->claims != 0 &&
        (pending_firmware_dir(a->s, vm) != NULL || vm_is_off_original_node(vm, o))) {
        set_op_note(state_op(a->s, o->id), a->e->why);
    }
}
