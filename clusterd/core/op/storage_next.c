/* storage_next.c - decides the next step of a storage migration, and cleans up after one (D2, D3, D4). */
#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive.h"
#include "core/vm/images.h"
#include "core/op/op.h"
#include "core/op/storage_firmware.h"
#include "core/volume/volume_identity.h"
#include "core/vm/resume.h"

#include <string.h>

/* Whether a job copies a VM's disks and counts against a limit. If v is NULL, it counts if the node that
 * runs it (`job_node`) is `wanted_node`. Otherwise it counts if it copies from or to volume v. */
static bool is_matching_copy_job(const struct state *s, uint64_t job_kind, const char *vm_name,
                                 uint32_t job_node, uint32_t wanted_node, const struct volume *wanted_volume)
{
    const struct vm *vm = job_kind == JOB_MIRROR || job_kind == JOB_COPY ? state_vm(s, vm_name) : NULL;

    return vm != NULL &&
           (wanted_volume != NULL ? copy_involves_volume(vm->copy, wanted_volume) : job_node == wanted_node);
}

/* Counts the running disk copies on the node or, if v is set, on the volume. Includes this round's
 * decisions. */
static unsigned count_running_copies(const struct decide *d, uint32_t node, const struct volume *v)
{
    unsigned n = 0;

    for (unsigned i = 0; i < d->s->jobs; i++) {
        const struct job *j = &d->s->job[i];

        n += is_matching_copy_job(d->s, j->kind, j->subject, j->node, node, v);
    }
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        const struct event *e = &d->out->e[i];

        n += e->kind == EV_JOB && is_matching_copy_job(d->s, e->num, e->subject, e->node, node, v);
    }
    return n;
}

static bool is_below_storage_migration_limit(struct decide *d, const struct vm *vm, uint32_t node)
{
    uint32_t max = d->s->opt.storage_migrations;

    if (count_running_copies(d, node, NULL) >= max) {
        decide_note(d, "storage migration limit (storage_migrations=%u) reached on node '%s'", max,
                    decide_node_name(d, node));
        return false;
    }
    for (unsigned i = 0; i < d->s->volumes; i++) {
        const struct volume *v = d->s->volume[i];

        if (copy_involves_volume(vm->copy, v) && count_running_copies(d, node, v) >= max) {
            decide_note(d, "storage migration limit (storage_migrations=%u) reached on volume '%s'", max,
                        v->name);
            return false;
        }
    }
    return true;
}

/* Whether the VM's LVM volume groups are free: no running or newly decided job of another VM changes them
 * (D6). */
static bool lvm_volume_groups_are_free(struct decide *d, const struct vm *vm)
{
    char why[TEXT_SIZE];

    if (copy_lvm_volume_group_is_busy(d->s, vm, why)) {
        decide_note(d, "%s", why);
        return false;
    }
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        const struct event *e = &d->out->e[i];
        const struct vm *other = e->kind == EV_JOB && copy_job_modifies_volume_groups(job_kind_of(e->num))
                                     ? state_vm(d->s, e->subject)
                                     : NULL;

        if (other != NULL && copy_find_common_lvm_volume(d->s, vm, other) != NULL) {
            return false;
        }
    }
    return true;
}

/* Ranks a node for a copy job; higher is better. A drained node comes last, because a job would keep it
 * from leaving cleanly when it reboots (N2). */
static unsigned rank_copy_node(const struct decide *d, uint32_t node, uint32_t prefer)
{
    return (d->s->node[node].mode != MODE_DRAINED ? 2 : 0) + (node == prefer ? 1 : 0);
}

/* Chooses the node that copies or deletes the files of a storage migration, or returns 0. If LVM is
 * involved and the VM is running, only its own node qualifies, because its logical volumes are active only
 * there. The node must have confirmed the identity of the VM's block devices, unless it only deletes disks
 * outside LVM. */
uint32_t copy_choose_node(const struct decide *d, const struct vm *vm, bool for_deletion)
{
    uint32_t prefer = vm->claims ? vm->claim[0].node : vm->owner, best = 0;
    bool group = copy_uses_lvm(d->s, vm->copy), there = vm->claims != 0 && group;
    bool needs_devices = !for_deletion || group;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (!decide_ready(d, id) || core_ailment(d->w, id) != NULL || (there && id != prefer)) {
            continue;
        }
        if (needs_devices && !copy_vm_block_devices_are_identified(d->s, vm, id)) {
            continue;
        }
        if (copy_find_unverified_volume(d->s, vm, id) != NULL) {
            continue;
        }
        if (best == 0 || rank_copy_node(d, id, prefer) > rank_copy_node(d, best, prefer)) {
            best = id;
        }
    }
    return best;
}

/* Waits until the node reports whether it already runs the VM (C1). Fails the operation if the node cannot
 * report (L2). */
static void await_vm_report_from_node(struct decide *d, const struct op *o, uint32_t node)
{
    char why[TEXT_SIZE];

    if (decide_unheard(d, node) == NULL) {
        decide_note(d, "node '%s' has not yet reported whether it is already running the VM (C1)",
                    decide_node_name(d, node));
        return;
    }
    vm_why_unheard(d, node, why);
    decide_op_end(d, o, OPS_FAILED, why);
}

/* Whether the node has verified that it sees the volume's shared storage, or will shortly. Otherwise `why`
 * has the reason. */
static bool volume_is_or_will_be_ready_on_node(const struct decide *d, const struct volume *v, uint32_t node,
                                               char why[TEXT_SIZE])
{
    bool soon = false;

    if ((volume_verified_nodes(v) & NODE_BIT(node)) != 0) {
        return true;
    }
    if (!volume_is_exclusive(v) || (v->online & NODE_BIT(node)) != 0) {
        return volume_unavailability_is_temporary(v, node, why);
    }
    exclusive_why_unusable(d, v, node, &soon, why);
    return soon && (v->held & v->wait) == 0 && d->s->node[node].mode == MODE_ACTIVE;
}

/* Waits until the node has mounted and verified the volume (D9). Fails the operation if that will not
 * happen soon (L2). */
static void await_volume(struct decide *d, const struct op *o, const struct volume *v, uint32_t node)
{
    char why[TEXT_SIZE];

    if (volume_is_or_will_be_ready_on_node(d, v, node, why)) {
        decide_note(d, "%s", why);
    } else {
        decide_op_end(d, o, OPS_FAILED, why);
    }
}

/* Whether the node will be able to copy the stopped VM without an operator's help. Otherwise `why` has the
 * reason. */
static bool node_can_copy_vm_disks_soon(const struct decide *d, const struct vm *vm, const struct node *n,
                                        char why[TEXT_SIZE])
{
    const char *unheard = decide_unheard(d, n->id);

    if (unheard != NULL) {
        text_copy(why, TEXT_SIZE, unheard);
        return false;
    }
    if (n->state == NODE_OFFLINE || n->state == NODE_UNCLEAN || node_is_leaving(d->s, n)) {
        text_format(why, TEXT_SIZE, "the node is %s",
                    node_is_leaving(d->s, n) ? "being removed" : node_state_text(d->s, n));
        return false;
    }
    for (unsigned i = 0; i < d->s->volumes; i++) {
        if (copy_involves_volume(vm->copy, d->s->volume[i]) &&
            !volume_is_or_will_be_ready_on_node(d, d->s->volume[i], n->id, why)) {
            return false;
        }
    }
    return copy_vm_block_devices_are_identified(d->s, vm, n->id) || !vm_host_lacks(d->s, vm, n->id, why);
}

/* Called when no node can copy the VM's disks now. Waits if some node soon can, because it is starting up,
 * or mounting or verifying a volume. Otherwise fails the operation (L2). */
static void await_node_able_to_copy(struct decide *d, const struct vm *vm, const struct op *o)
{
    char text[TEXT_SIZE] = "no node can copy the VM's disks", why[TEXT_SIZE];
    const char *separator = ": ";

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(d->s, id);
        size_t used = strlen(text);

        if (n == NULL) {
            continue;
        }
        if (node_can_copy_vm_disks_soon(d, vm, n, why)) {
            decide_note(
                d, "no healthy, online node can access all the volumes that this storage migration needs");
            return;
        }
        text_format(text + used, sizeof text - used, "%s%s: %.150s", separator, n->name, why);
        separator = "; ";
    }
    decide_op_end(d, o, OPS_FAILED, text);
}

/* Whether an agent might still be changing one of the VM's volume groups on a node that cannot report (D6,
 * L2). */
static bool lvm_group_busy_on_unresponsive_node(const struct decide *d, const struct vm *vm,
                                                char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *other = d->s->vm[i];
        uint32_t node = other->copy != NULL ? other->copy->agent_on : 0;
        const struct volume *v = node != 0 ? copy_find_common_lvm_volume(d->s, vm, other) : NULL;

        if (v != NULL && decide_unheard(d, node) != NULL) {
            text_format(why, TEXT_SIZE,
                        "node '%s' may still be modifying the LVM volume group of volume '%s': %s (D6)",
                        decide_node_name(d, node), v->name, decide_unheard(d, node));
            return true;
        }
    }
    return false;
}

/* Fails an operation whose copy has ended without an error, but has not moved every file. A retry would need
 * new file names (D3). */
static void fail_incomplete_copy(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE] = "the storage migration was interrupted, because contact with clusterd on the "
                          "copying node was lost; start the migration again";

    if ((o->phase & STORAGE_REPORTED) != 0) {
        text_format(
            why, sizeof why,
            "the copying node reported success, but the VM still uses '%.250s'; start the migration again",
            copy_find_file_in_state(vm->copy, COPIED_NOT)->from);
    }
    decide_op_failed(d, o, why);
}

static void decide_disk_copy(struct decide *d, const struct vm *vm, const struct op *o)
{
    uint32_t node = vm->claims ? vm->claim[0].node : copy_choose_node(d, vm, false);
    const struct volume *unverified = node != 0 ? copy_find_unverified_volume(d->s, vm, node) : NULL;
    char why[TEXT_SIZE];

    if (op_is_spent(o)) {
        decide_op_failed(d, o, "");
    } else if (vm->claims == 0 && vm->wanted == WANT_RUNNING) {
        decide_op_failed(
            d, o, "the VM stopped while its disks were being copied; it will start from the old disks");
    } else if (vm->copy->begun && (o->phase & STORAGE_MADE) == 0) {
        fail_incomplete_copy(d, vm, o);
    } else if (copy_named_target_disk_is_in_use(d->s, vm, why)) {
        decide_op_end(d, o, OPS_FAILED, why);
    } else if (node == 0) {
        await_node_able_to_copy(d, vm, o);
    } else if (unverified != NULL) {
        await_volume(d, o, unverified, node);
    } else if (vm->claims == 0 && vm->unseen != 0) {
        await_vm_report_from_node(d, o, (uint32_t)__builtin_ctzll(vm->unseen) + 1);
    } else if (!is_below_storage_migration_limit(d, vm, node)) {
        return;
    } else if (copy_needs_non_file_target_disks(d->s, vm->copy) && (o->phase & STORAGE_MADE) == 0) {
        if (lvm_group_busy_on_unresponsive_node(d, vm, why)) {
            decide_op_end(d, o, OPS_FAILED, why);
        } else if (lvm_volume_groups_are_free(d, vm)) {
            (void)decide_emit_job(d, vm, JOB_MAKE_DISKS, node,
                                  "the target disks must be created or checked before the copy (D6, D12)");
        }
    } else {
        (void)decide_emit_job(d, vm, vm->claims ? JOB_MIRROR : JOB_COPY, node,
                              vm->claims ? "copying the VM's disks while it is running (D2)"
                                         : "copying the files of the stopped VM");
    }
}

/* Decides the steps after the copy: deletes the old files, moves the firmware state, and moves the VM
 * itself. */
static void decide_steps_after_disk_copy(struct decide *d, const struct vm *vm, const struct op *o)
{
    uint32_t at = vm->claims ? vm->claim[0].node : vm->owner;
    bool waste = vm->copy != NULL && (o->phase & STORAGE_DELETED) == 0 && vm->copy->agent_on == 0 &&
                 copy_list_deletable(d->s, vm, NULL) > 0;
    uint32_t node = waste ? copy_choose_node(d, vm, true) : 0;
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (node != 0 && lvm_volume_groups_are_free(d, vm)) {
        (void)decide_emit_job(
            d, vm, JOB_DELETE, node,
            "the VM's definition now uses the new disk files, so the old ones can be deleted (D3)");
    } else if (storage_firmware_decide_step(d, vm, o)) {
        return;
    } else if (o->to == 0 || o->to == at || o->cancel) {
        decide_op_end(d, o, OPS_DONE, "the VM's disks have been moved");
    } else if (last_copy_describe_data_loss_risk(d->s, vm, why, hint)) {
        decide_op_end(d, o, OPS_FAILED, why);
    } else if (vm->claims != 0) {
        op_row(OP_LIVE)->driver->next_of_vm(d, vm, o);
    } else if (state_node(d->s, o->to) == NULL) {
        decide_op_end(
            d, o, OPS_FAILED,
            "the VM's disks have been moved, but the VM itself was not, because the target node was removed");
    } else {
        decide_emit_assign(d, vm, o->to, 0, "an operator chose this node as the VM's new owner");
    }
}

void storage_decide_migration_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    bool moved = vm->copy == NULL || copy_is_done(vm->copy);

    if (storage_firmware_decide_step_while_saved(d, vm, o)) {
        return;
    }
    if (vm->claims != 0 && vm_is_saved(vm)) { /* only a start is allowed to resume it (S7) */
        decide_op_end(d, o, OPS_FAILED, "the VM is being restored; try again when it is running");
    } else if (vm->claims != 0 && vm->claim[0].obs == OBS_PAUSED && !vm->suspended) {
        /* The definition now names the files that the VM uses, so the VM is allowed to resume (D2). */
        if (o->tries >= DRAIN_TRIES) {
            decide_op_failed(d, o, "");
        } else {
            (void)decide_emit_job(
                d, vm, JOB_RESUME, vm->claim[0].node,
                moved ? "the VM's definition now uses the new disk files, so the VM can be resumed (D2)"
                : copy_find_file_in_state(vm->copy, COPIED) != NULL
                    ? "only some disks were moved, so the VM resumes on the files that its definition names "
                      "(D2)"
                    : "the disks were not moved, so the VM resumes on its old disks");
        }
    } else if (!moved) {
        decide_disk_copy(d, vm, o);
    } else {
        decide_steps_after_disk_copy(d, vm, o);
    }
}

/* ---- cleanup outside an operation ---- */

bool storage_decide_disks_in_use_check(struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);

    if (vm->copy == NULL || !vm->copy->unsettled || vm->claims != 1 || (o != NULL && o->kind == OP_STOP)) {
        return false;
    }
    if (vm->copy->wait) {
        decide_note(d, "it is not yet known whether the VM uses its old or its new disk files: %s (D2)",
                    vm->copy->error);
    } else {
        (void)decide_emit_job(d, vm, JOB_SETTLE, vm->claim[0].node,
                              "checking which disk files the VM uses after its storage migration (D2)");
    }
    return true;
}

bool storage_decide_cleanup(struct decide *d, const struct vm *vm)
{
    bool starts = vm->wanted == WANT_RUNNING && vm_comes_back(vm) && (vm->unit == 0 || vm->plan != 0);
    bool as_wanted =
        vm->claims == 0 ? !starts : vm->claim[0].obs == OBS_RUNNING && vm->wanted == WANT_RUNNING;
    bool stands = vm->wait || vm->suspended || resume_is_abandoned(vm); /* it will not start or resume now */
    bool later;
    uint32_t node;

    if (vm->copy != NULL && vm->copy->agent_on != 0) {
        decide_note(d, "node '%s' may still be modifying files from the VM's previous storage migration (D3)",
                    decide_node_name(d, vm->copy->agent_on));
    }
    if (vm->copy == NULL || vm->abroad != ABROAD_NO || (!as_wanted && !stands) ||
        !copy_cleanup_is_due(d->s, vm)) {
        return false;
    }
    later = vm->claims == 0 && copy_has_postponed_files(vm->copy);
    node = copy_choose_node(d, vm, !later);
    if (node == 0 || (!later && !lvm_volume_groups_are_free(d, vm))) {
        return false;
    }
    return decide_emit_job(d, vm, later ? JOB_COPY : JOB_DELETE, node,
                           later ? "the VM is stopped, so its firmware files can now be moved to the same "
                                   "volume as its disks (D4)"
                                 : "the leftover disk files can be deleted, because no VM definition uses "
                                   "them any more (D3)") != NULL;
}
