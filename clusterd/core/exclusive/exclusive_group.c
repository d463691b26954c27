/* exclusive_group.c - which volumes and VMs move together, and whether they can do so live (D5, D13). */
#include "core/exclusive/exclusive_move.h"

#include "core/storage_move/copy.h"
#include "core/guest/guest.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/volume/storage_driver.h"
#include "core/vm/xml_facts.h"

#include <string.h>

/* ---- groups ---- */

static void add_volume_to_group(struct volume_group *g, const struct volume *v)
{
    for (unsigned i = 0; i < g->volumes; i++) {
        if (g->volume[i] == v) {
            return;
        }
    }
    if (v != NULL && storage_has_capabilities(v, STORAGE_HAND_OVER) && g->volumes < VOLUME_GROUP_MAX) {
        g->volume[g->volumes++] = v;
    }
}

void volume_group_collect(const struct state *s, const struct volume *v, struct volume_group *g)
{
    g->volumes = 0;
    add_volume_to_group(g, v);
    for (unsigned at = 0; at < g->volumes; at++) {
        for (unsigned i = 0; i < s->vms; i++) {
            const struct vm *vm = s->vm[i];
            unsigned disks = vm->disks > 1 && vm_uses_volume(vm, g->volume[at]) ? vm->disks : 0;

            for (unsigned k = 0; k < disks; k++) {
                add_volume_to_group(g, vm_volume(s, vm->disk[k]));
            }
        }
    }
}

bool volume_group_is_used_by_vm(const struct volume_group *g, const struct vm *vm)
{
    for (unsigned i = 0; i < g->volumes; i++) {
        if (vm_uses_volume(vm, g->volume[i])) {
            return true;
        }
    }
    return false;
}

const struct volume *volume_group_find_unmounted(const struct volume_group *g, uint32_t node)
{
    for (unsigned i = 0; i < g->volumes; i++) {
        if ((g->volume[i]->online & NODE_BIT(node)) == 0) {
            return g->volume[i];
        }
    }
    return NULL;
}

static unsigned add_vm_if_absent(struct vm **list, unsigned n, struct vm *vm)
{
    for (unsigned i = 0; i < n; i++) {
        if (list[i] == vm) {
            return n;
        }
    }
    if (n < RULE_VMS_MAX) {
        list[n++] = vm;
    }
    return n;
}

unsigned exclusive_list_vms_moving_with(const struct state *s, struct vm *vm, struct vm *out[RULE_VMS_MAX])
{
    struct volume_group g = {.volumes = 0};
    struct vm *ruled[RULE_VMS_MAX];
    unsigned n = add_vm_if_absent(out, 0, vm);

    for (unsigned at = 0; at < n; at++) {
        for (unsigned i = 1, count = place_group(out[at], ruled); i < count; i++) {
            n = add_vm_if_absent(out, n, ruled[i]);
        }
        if (vm_exclusive(s, out[at]) == NULL || volume_group_is_used_by_vm(&g, out[at])) {
            continue;
        }
        volume_group_collect(s, vm_exclusive(s, out[at]), &g);
        for (unsigned i = 0; i < s->vms; i++) {
            n = volume_group_is_used_by_vm(&g, s->vm[i]) ? add_vm_if_absent(out, n, s->vm[i]) : n;
        }
    }
    return n;
}

/* ---- the state of a move ---- */

const struct op *vm_current_migration_op(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->op != 0 ? state_op(s, vm->op) : NULL;

    return o != NULL && op_row(o->kind)->moves ? o : NULL;
}

/* Whether the VM has no disk on the group's volumes, but its storage migration keeps a file open on one: a
 * copy that is being written, or UEFI or TPM state that has not moved yet (D4). */
static bool has_only_copy_on_volume_group(const struct state *s, const struct volume_group *g,
                                          const struct vm *vm, uint32_t node)
{
    if (vm->copy == NULL || (copy_is_done(vm->copy) && !copy_has_postponed_files(vm->copy))) {
        return false;
    }
    for (unsigned i = 0; i < g->volumes; i++) {
        if (copy_might_have_files_open_on_volume(s, vm, g->volume[i], node)) {
            return !volume_group_is_used_by_vm(g, vm);
        }
    }
    return false;
}

const struct vm *volume_group_find_vm_with_open_copy(const struct state *s, const struct volume_group *g,
                                                     uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (has_only_copy_on_volume_group(s, g, s->vm[i], node)) {
            return s->vm[i];
        }
    }
    return NULL;
}

const struct vm *volume_group_find_vm_not_leaving_node(const struct state *s, const struct volume_group *g,
                                                       uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];
        const struct op *o = vm_current_migration_op(s, vm);

        if (vm_claim(vm, node) != NULL && volume_group_is_used_by_vm(g, vm) &&
            (o == NULL || o->from != node || op_is_spent(o))) {
            return vm;
        }
    }
    return volume_group_find_vm_with_open_copy(s, g, node);
}

bool vm_is_on_placeholders(const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].placeholders != PLACEHOLDERS_NONE && !vm->claim[0].half;
}

bool exclusive_move_is_blocked_by_other_vm(const struct state *s, const struct vm *vm, uint32_t source_node)
{
    struct volume_group g;

    volume_group_collect(s, vm_exclusive(s, vm), &g);
    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_is_on_placeholders(s->vm[i]) && volume_group_is_used_by_vm(&g, s->vm[i])) {
            return false;
        }
    }
    return volume_group_find_vm_not_leaving_node(s, &g, source_node) != NULL;
}

/* ---- what rules out live migration ---- */

/* Whether the VM stores UEFI variables or TPM state on an exclusive volume. That rules out live migration,
 * because the target would need the volume before it can be mounted there: QEMU writes the UEFI variables
 * as the VM arrives, and the TPM emulator locks its state even earlier. */
static bool has_firmware_on_exclusive_volume(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && !storage_has_capabilities(v, STORAGE_TWO_HOSTS) &&
            (path_is_firmware_state(vm->disk[i]) || strstr(vm->disk[i], "/firmware/") != NULL)) {
            return true;
        }
    }
    return false;
}

/* Whether the definition names a file such as a kernel or a log on one of the group's volumes. The target's
 * libvirt needs it when the VM arrives, and only disks have placeholders. */
static bool has_non_disk_file_on_volume_group(const struct volume_group *g, const struct vm *vm)
{
    for (unsigned i = 0; i < g->volumes; i++) {
        if (xml_names_non_disk_file_in(vm->xml, g->volume[i]->path, vm->parse_xml)) {
            return true;
        }
    }
    return false;
}

/* Returns why the VM cannot migrate live, as the end of the sentence "VM 'NAME' …", or NULL. */
static const char *live_migration_obstacle(const struct state *s, const struct volume_group *g,
                                           const struct vm *vm, enum migration_mode mode)
{
    if (has_firmware_on_exclusive_volume(s, vm)) {
        return "stores UEFI variables or TPM state on the volume, which both nodes would have to open";
    }
    if (!LEGACY_BELOW(s, 8) && has_non_disk_file_on_volume_group(g, vm)) {
        return "uses a file on the volume that is not a disk, such as a kernel or a log";
    }
    if (vm->claim[0].obs == OBS_PAUSED) {
        return "is paused";
    }
    if (vm_guests_rule(vm) != NULL) {
        return "is in a guest cluster, and would stay paused until the volume has followed";
    }
    if (vm_stuck_live(vm) != NULL) {
        return vm->stuck_live ? "cannot be live-migrated until it is restarted"
                              : "uses the host's page cache";
    }
    if (vm_find_volume_lost_on_node(s, vm, vm->claim[0].node) != NULL) {
        return "has lost access to another volume";
    }
    if (vm->copy != NULL && copy_has_postponed_files(vm->copy)) {
        return "has firmware state that is still to be moved to another volume";
    }
    return vm->set.migration == MIG_QUICK && mode != MIG_LIVE ? "has the setting migration=quick" : NULL;
}

bool exclusive_prevents_live_migration(const struct state *s, const struct vm *vm, enum migration_mode mode,
                                       char *why)
{
    struct volume_group g;

    volume_group_collect(s, vm_exclusive(s, vm), &g);
    for (unsigned i = 0; i < s->vms && g.volumes > 0; i++) {
        const struct vm *one = s->vm[i];
        const char *reason =
            one->claims != 0 && !vm_is_on_placeholders(one) && volume_group_is_used_by_vm(&g, one)
                ? live_migration_obstacle(s, &g, one, mode)
                : NULL;

        if (reason != NULL && why != NULL) {
            text_format(why, TEXT_SIZE, "VM '%s' %s", one->name, reason);
        }
        if (reason != NULL) {
            return true;
        }
    }
    return false;
}
