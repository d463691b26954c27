/*
 * storage.c - begins a storage migration, which moves a VM's disks to other volumes (D2, D3).
 *
 * The operation copies the disks, switches the VM's definition to the copies, and deletes the old files.
 * If the VM must also change nodes, an ordinary live migration follows. storage_next.c decides the steps.
 */
#include "common/units.h"
#include "core/storage_move/copy.h"
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/op/storage_firmware.h"
#include "core/volume/storage_driver.h"
#include "core/vm/template.h"
#include "core/vm/xml_facts.h"
#include "core/vm/last_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the command ---- */

/* Returns the target volume that the command gives for this file, or NULL if the file stays. In `volume=V
 * disk=A disk=B volume=W`, each listed disk goes to the preceding volume, and all other disks go to the
 * volume that lists none. */
static const char *requested_volume_for_file(const struct event *e, const char *path)
{
    const char *volume = NULL, *all = NULL;
    bool named = true;

    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, "volume") == 0) {
            all = named ? all : volume;
            volume = e->kv[i].value;
            named = false;
        } else if (strcmp(e->kv[i].key, "disk") == 0) {
            named = true;
            if (strcmp(e->kv[i].value, path) == 0) {
                return volume;
            }
        }
    }
    return named ? all : volume;
}

/* The event's key=value pair kv[i] names a target volume. If the next pair has the key "target", returns
 * its value: an existing disk on that volume to copy into. Otherwise returns NULL. */
static const char *target_disk_after_volume_arg(const struct apply *a, unsigned volume_pair_index)
{
    const struct event *e = a->e;

    return !LEGACY_BELOW(a->s, 7) && volume_pair_index + 1 < e->kvs &&
                   strcmp(e->kv[volume_pair_index + 1].key, "target") == 0
               ? e->kv[volume_pair_index + 1].value
               : NULL;
}

/* Returns the existing disk into which the command asks to copy this file, or NULL. A disk's backing files
 * have the same target as the disk. */
static const char *requested_target_disk_for_file(const struct apply *a, const char *path)
{
    const char *target = NULL;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        if (strcmp(a->e->kv[i].key, "volume") == 0) {
            target = target_disk_after_volume_arg(a, i);
        } else if (strcmp(a->e->kv[i].key, "disk") == 0 && strcmp(a->e->kv[i].value, path) == 0) {
            return target;
        }
    }
    return NULL;
}

static int check_target_volume(struct apply *a, const struct vm *vm, const char *volume_name,
                               const char *target_disk)
{
    const struct volume *v = state_volume(a->s, volume_name);
    uint32_t node = vm->claims ? vm->claim[0].node : 0;

    if (v == NULL) {
        (void)reject(a, RC_NOT_FOUND, WORDING(a->s, "volume '%s' does not exist", "there is no volume '%s'"),
                     volume_name);
        advise(a, "list the volumes: clusterctl volume list");
        return RC_NOT_FOUND;
    }
    if ((target_disk != NULL ? check_named_target(a, vm, v, target_disk) : check_takes_disks(a, v)) != 0) {
        return a->out->rc;
    }
    if (v->removing || v->drains_to[0] != '\0') {
        (void)reject(a, RC_REFUSED, "volume '%s' is being %s", volume_name,
                     v->removing ? "removed" : WORDING(a->s, "drained", "emptied"));
        advise(a, "choose another volume, or find that operation (clusterctl ops list) and cancel it: "
                  "clusterctl ops cancel ID");
        return RC_REFUSED;
    }
    if (node != 0 && (v->online & NODE_BIT(node)) == 0) {
        const char *error = volume_error_on(v, NODE_BIT(node));

        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "volume '%s' is not online on node '%s', which hosts VM '%s'%s%.300s",
                             "volume '%s' is not online on node '%s', where VM '%s' is%s%.300s"),
                     volume_name, a->s->node[node].name, vm->name, error[0] ? ": " : "", error);
        advise(a,
               "migrate the VM to a node where the volume is online (clusterctl vm migrate %s), or check the "
               "volume: clusterctl volume show %s",
               vm->name, volume_name);
        return RC_REFUSED;
    }
    if (a->e->to != 0 && a->e->to <= NODES_MAX && (v->online & NODE_BIT(a->e->to)) == 0) {
        return reject(a, RC_REFUSED, "volume '%s' is not online on node '%s'", volume_name,
                      a->s->node[a->e->to].name);
    }
    return 0;
}

bool storage_is_pending_disk(const struct state *s, const struct vm *vm, const char *path)
{
    return !LEGACY_BELOW(s, 9) && vm_disk_is_only_pending(vm, path) && !copy_vm_has_file(s, vm, path);
}

/* Checks that the volumes and disks in the command exist, and that each volume has enough free space. In
 * the event, a `bytes=N` after a `volume=V` gives the amount of data to be copied to V. */
static int check_requested_targets(struct apply *a, const struct vm *vm)
{
    const struct event *e = a->e;
    const struct volume *v = NULL;

    for (unsigned i = 0; i < e->kvs; i++) {
        const char *value = e->kv[i].value;

        if (strcmp(e->kv[i].key, "volume") == 0) {
            if (check_target_volume(a, vm, value, target_disk_after_volume_arg(a, i)) != 0) {
                return a->out->rc;
            }
            v = state_volume(a->s, value);
        } else if (strcmp(e->kv[i].key, "disk") == 0 && !copy_vm_has_file(a->s, vm, value) &&
                   !storage_is_pending_disk(a->s, vm, value)) {
            return reject(a, RC_NOT_FOUND, "VM '%s' has no disk '%.200s'", vm->name, value);
        } else if (strcmp(e->kv[i].key, "bytes") == 0 && v != NULL && v->size_bytes != 0 &&
                   number_of(value, 0) > v->free_bytes) {
            (void)reject(a, RC_REFUSED, "volume '%s' has only %s free, but VM '%s' needs %s", v->name,
                         size_text(v->free_bytes).text, vm->name, size_text(number_of(value, 0)).text);
            advise(a, "free up space on the volume, or choose another one: clusterctl volume list");
            return RC_REFUSED;
        }
    }
    return v != NULL ? 0 : reject(a, RC_USAGE, "no target volume is specified for the disks");
}

/* Checks that the VM is in a state in which its disks can be moved. */
static int check_vm_disks_can_move(struct apply *a, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];

    if (vm->abroad != ABROAD_NO) {
        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "VM '%s' may be on external host '%s' (H1)", "H1: VM '%s' may be at '%s'"),
                     vm->name, vm->abroad_uri);
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->claims > 1 || (vm->claims == 1 && c->obs != OBS_RUNNING && c->obs != OBS_PAUSED)) {
        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "VM '%s' is %s, so its disks cannot be moved now",
                             "VM '%s' is %s: its disks cannot move now"),
                     vm->name, WORDING(a->s, vm_state_text(a->s, vm), vm_state_key(a->s, vm)));
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->claims == 0 && vm->wanted == WANT_RUNNING) {
        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "VM '%s' should be running but is down, so its disks cannot be moved now",
                             "VM '%s' is down, and wanted running: its disks cannot move now"),
                     vm->name);
        advise(a, "try again when the VM is running, or stop it first: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->job != 0) {
        (void)reject(
            a, RC_REFUSED,
            WORDING(a->s, "VM '%s' is busy: action '%s' is in progress", "VM '%s' is busy: %s is in flight"),
            vm->name, job_row(state_job(a->s, vm->job)->kind)->word);
        advise(a, "try again in a moment");
        return RC_REFUSED;
    }
    if (vm->copy != NULL && (vm->copy->unsettled || vm->copy->agent_on != 0)) {
        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "the previous storage migration of VM '%s' has not finished: %s",
                             "VM '%s' is not through with its last move: %s"),
                     vm->name,
                     vm->copy->unsettled
                         ? WORDING(a->s,
                                   "it is not yet known whether the VM uses its old or its new disk files",
                                   "which files it has is not known yet")
                         : WORDING(a->s, "a lost node may still be modifying the VM's disk files",
                                   "a node that is lost may still be at work on its files"));
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    return 0;
}

/* Checks that at least one node has confirmed the identity (WWID or UUID) of the VM's block devices, so
 * that this node can copy them (D1). */
static int check_block_devices_identified(struct apply *a, const struct vm *vm)
{
    char why[TEXT_SIZE] = "";

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (state_node(a->s, id) != NULL && copy_vm_block_devices_are_identified(a->s, vm, id)) {
            return 0;
        }
        if (state_node(a->s, id) != NULL && why[0] == '\0') {
            (void)vm_host_lacks(a->s, vm, id, why);
        }
    }
    (void)reject(
        a, RC_REFUSED,
        WORDING(a->s,
                "no node has%s confirmed the identity (WWID or UUID) of disk '%.200s' of VM '%s'%s%.250s",
                "it is not known%s which disk '%.200s' of VM '%s' is%s%.250s"),
        why[0] != '\0' ? "" : " yet", vm_device(a->s, vm), vm->name, why[0] != '\0' ? ": " : "", why);
    advise(a, "see what each node reports: clusterctl explain vm %s", vm->name);
    return RC_REFUSED;
}

static int check_move_to_target_node(struct apply *a, const struct vm *vm)
{
    if (a->e->to == 0 || (vm->claims != 0 && vm->claim[0].node == a->e->to)) {
        return 0;
    }
    if (vm->claims != 0 && (vm->fixed[0] != '\0' || vm_stuck_live(vm) != NULL || vm->suspended ||
                            vm->set.migration == MIG_NONE)) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated to another node: %.250s", vm->name,
                     vm->fixed[0] != '\0'        ? vm->fixed
                     : vm_stuck_live(vm) != NULL ? vm_stuck_live(vm)
                     : vm->suspended             ? "the VM was suspended manually"
                                                 : "migration=none");
        advise(a, "to move only the disks, repeat the command without --to");
        return RC_REFUSED;
    }
    return check_vm_target_node(a, vm, a->e->to);
}

/* ---- choosing the files to move ---- */

/* Writes the path of the VM's firmware directory, or "" if it has none. Returns the volume of
 * the VM's first disk. */
static const struct volume *find_firmware_dir_and_first_disk_volume(const struct state *s,
                                                                    const struct vm *vm,
                                                                    char firmware_dir[PATH_SIZE])
{
    const struct volume *first = NULL;

    memset(firmware_dir, 0, PATH_SIZE);
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);
        char path[PATH_SIZE];

        if (v != NULL && copy_build_firmware_dir_path(vm, v->path, path) &&
            path_is_below(vm->disk[i], path)) {
            text_copy(firmware_dir, PATH_SIZE, path);
        } else if (first == NULL) {
            first = v;
        }
    }
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        /* Use the firmware directory whose move an earlier migration postponed. An open CD-ROM image is
         * postponed in the same way, so skip entries that are among the VM's disks. */
        if (vm->copy->file[i].is == COPIED_LATER &&
            (LEGACY_BELOW(s, 7) || !disks_have(vm->disk, vm->disks, vm->copy->file[i].from))) {
            text_copy(firmware_dir, PATH_SIZE, vm->copy->file[i].from);
        }
    }
    if (firmware_dir[0] == '\0' && first != NULL && volume_has_files(first)) {
        (void)copy_build_firmware_dir_path(vm, first->path, firmware_dir);
    }
    return first;
}

static struct vm_copied *add_file_to_copy_plan(struct vm_copy *c, const char *from)
{
    struct vm_copied *f = c->files < COPIES_MAX ? &c->file[c->files++] : NULL;

    if (f != NULL) {
        memset(f, 0, sizeof *f);
        text_copy(f->from, sizeof f->from, from);
    }
    return f;
}

/* Adds the old files that an earlier storage migration has not deleted yet to the plan c, so that this one
 * deletes them. */
static void carry_over_undeleted_files(const struct state *s, const struct vm *vm, struct vm_copy *c)
{
    struct buf b = BUF_INIT;
    char *path, *end;

    (void)copy_list_deletable(s, vm, &b);
    buf_u8(&b, 0);
    path = b.failed ? NULL : (char *)b.data;
    for (; path != NULL && (end = strchr(path, '\n')) != NULL; path = end + 1) {
        struct vm_copied *f;

        *end = '\0';
        f = add_file_to_copy_plan(c, path);
        if (f != NULL) {
            f->is = COPIED_WASTE;
        }
    }
    buf_fini(&b);
}

/* Builds the path of a disk's copy if the source or the target is not a file. The name derives from the
 * VM's name, because a device's name may be meaningless or unsuitable for a file. The prefix "vm-" avoids
 * names that LVM reserves, such as "snapshot…". If the storage cannot record a disk's owner in a tag, as
 * LVM can, the name includes the VM's UUID instead (D3). */
static bool generate_disk_copy_name(const struct vm *vm, const struct volume *to, const char *migration_tag,
                                    char out[PATH_SIZE])
{
    bool file = storage_has_capabilities(to, STORAGE_FILES),
         uuid = !file && !storage_has_capabilities(to, STORAGE_ACTIVATE);
    int n = snprintf(out, PATH_SIZE, "%s/%s%s%s%s.m%s%s", to->path, file ? "" : "vm-", vm->name,
                     uuid ? "-" : "", uuid ? vm->uuid : "", migration_tag, file ? ".img" : "");

    return n > 0 && n < PATH_SIZE;
}

/* Gives the copy a name that no VM and no other file of this migration uses. Returns false if the name is
 * too long. */
static bool assign_unique_copy_name(const struct state *s, const struct vm *vm, const struct vm_copy *c,
                                    struct vm_copied *f, const struct volume *from, const struct volume *to)
{
    bool bare = !volume_has_files(to) || (from != NULL && !volume_has_files(from));

    for (unsigned again = 0; again <= COPIES_MAX; again++) {
        char tag[COPY_TAG_SIZE];
        bool taken;

        copy_format_migration_tag(s->term, c->tag, again, tag);
        if (bare ? !generate_disk_copy_name(vm, to, tag, f->to)
                 : !copy_build_target_path(f->from, from != NULL ? from->path : "", to->path, tag, f->to)) {
            return false;
        }
        taken = copy_path_is_in_use(s, f->to);
        for (unsigned i = 0; i < c->files; i++) {
            taken = taken || (&c->file[i] != f && strcmp(c->file[i].to, f->to) == 0);
        }
        if (!taken) {
            return true;
        }
    }
    return false;
}

static int reject_path_too_long(struct apply *a, const char *file_description, const struct volume *to)
{
    (void)reject(a, RC_REFUSED, "the path of %.250s would be too long on volume '%s'", file_description,
                 to->name);
    advise(a, "choose a volume with a shorter path: clusterctl volume list");
    return RC_REFUSED;
}

static bool event_has_pair(const struct event *e, const char *key, const char *value)
{
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, key) == 0 && strcmp(e->kv[i].value, value) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_removable_medium(const struct state *s, const struct event *e, const char *path)
{
    return !LEGACY_BELOW(s, 8) && event_has_pair(e, "medium", path);
}

static bool file_is_sent_to_other_volume(const struct state *s, const struct event *e, const char *path)
{
    const char *to = requested_volume_for_file(e, path);
    const struct volume *from = vm_volume(s, path);

    return to != NULL && (from == NULL || strcmp(from->name, to) != 0);
}

bool storage_leaves_file(const struct state *s, const struct event *e, const struct vm *vm, const char *path,
                         char why[TEXT_SIZE])
{
    const struct vm *other = copy_find_other_vm_using_disk(s, vm, path);
    char above[PATH_SIZE];

    if (!file_is_sent_to_other_volume(s, e, path)) {
        return false;
    }
    if (storage_is_pending_disk(s, vm, path)) {
        text_format(
            why, TEXT_SIZE,
            "'%.200s' is not moved, because only a pending change adds it; stop and start the VM first",
            path);
        return true;
    }
    if (other != NULL) {
        text_format(why, TEXT_SIZE,
                    "'%.200s' is not moved, because VM '%s' also uses it; copy it manually, then update each "
                    "definition: clusterctl vm edit VM",
                    path, other->name);
        return true;
    }
    if (copy_find_image_naming_backing_file(s, vm, path, above) &&
        (!file_is_sent_to_other_volume(s, e, above) || storage_leaves_file(s, e, vm, above, why))) {
        text_format(why, TEXT_SIZE,
                    "'%.200s' is not moved, because it is the backing file of an image that stays; merge it "
                    "into the disk with virsh blockpull",
                    path);
        return true;
    }
    if (!is_removable_medium(s, e, path)) {
        return false;
    }
    if (vm->claims != 0 || vm_is_saved(vm)) { /* the guest would see a media change */
        text_format(why, TEXT_SIZE,
                    "'%.200s' is not moved, because it is a removable medium in use; eject it, or shut down "
                    "the VM and copy it with --disk or a volume drain",
                    path);
        return true;
    }
    if (!event_has_pair(e, "disk", path)) {
        text_format(why, TEXT_SIZE,
                    "'%.200s' is not moved, because it is a removable medium; to use a copy, name its drive "
                    "with --disk",
                    path);
        return true;
    }
    return false;
}

static bool plan_leaves_any_file(const struct apply *a, const struct vm *vm, char why[TEXT_SIZE])
{
    struct vm_files files;

    copy_list_vm_files(a->s, vm, &files);
    for (unsigned i = 0; !LEGACY_BELOW(a->s, 8) && i < files.n; i++) {
        if (storage_leaves_file(a->s, a->e, vm, files.path[i], why)) {
            return true;
        }
    }
    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        if (storage_is_pending_disk(a->s, vm, vm->next->disk[i]) &&
            storage_leaves_file(a->s, a->e, vm, vm->next->disk[i], why)) {
            return true;
        }
    }
    return false;
}

static int add_disk_to_copy_plan(struct apply *a, const struct vm *vm, struct vm_copy *c, const char *path)
{
    const struct volume *from = vm_volume(a->s, path);
    const char *name = requested_volume_for_file(a->e, path);
    const struct volume *to = name != NULL ? state_volume(a->s, name) : NULL;
    const struct vm *other = copy_find_other_vm_using_disk(a->s, vm, path);
    const char *target = requested_target_disk_for_file(a, path);
    bool medium = is_removable_medium(a->s, a->e, path);
    char why[TEXT_SIZE];
    struct vm_copied *f;

    if (to == NULL || (from == to && (target == NULL || medium))) {
        return 0;
    }
    if ((medium || !disks_have(vm->disk, vm->disks, path)) &&
        storage_leaves_file(a->s, a->e, vm, path, why)) {
        return 0;
    }
    if (vm_shares_disk(vm, path)) { /* the copy would miss the other VMs' writes (D2) */
        (void)reject(a, RC_REFUSED, "disk '%.200s' of VM '%s' is shared, so it cannot be moved", path,
                     vm->name);
        advise(a,
               "move the other disks with --disk. To move this one, stop all its VMs, copy it, then update "
               "each definition: clusterctl vm edit VM");
        return RC_REFUSED;
    }
    if (other != NULL && xml_has_shareable_disk(vm->xml, vm->parse_xml)) {
        (void)reject(a, RC_REFUSED, "VM '%s' shares disk '%.200s' with VM '%s'", vm->name, path, other->name);
        advise(a,
               "stop both VMs, copy the file manually, then update each definition: clusterctl vm edit VM");
        return RC_REFUSED;
    }
    if (other != NULL) {
        return 0; /* an image that other VMs use stays, as the copy's backing file */
    }
    f = add_file_to_copy_plan(c, path);
    if (f != NULL && target != NULL) {
        text_copy(f->to, sizeof f->to, target);
    } else if (f == NULL || !assign_unique_copy_name(a->s, vm, c, f, from, to)) {
        return reject_path_too_long(a, path, to);
    }
    f->keep = medium;
    return 0;
}

/* Adds the VM's firmware directory and saved state to the plan c. They move to the same volume as its
 * first disk (D4, C6). */
static int add_firmware_and_saved_state_to_plan(struct apply *a, const struct vm *vm, struct vm_copy *c,
                                                const struct volume *to, const char *firmware_dir)
{
    const struct volume *from = vm_volume(a->s, vm->saved.path);
    struct vm_copied *f;

    if (vm_is_saved(vm) && from != NULL) { /* always copied: it holds the disks' paths */
        f = add_file_to_copy_plan(c, vm->saved.path);
        if (f == NULL || !assign_unique_copy_name(a->s, vm, c, f, from, to)) {
            return reject_path_too_long(a, WORDING(a->s, "the VM's saved state", "its saved state"), to);
        }
    }
    if (firmware_dir[0] != '\0' && !path_is_below(firmware_dir, to->path)) {
        f = add_file_to_copy_plan(c, firmware_dir);
        if (f == NULL || !copy_build_firmware_dir_path(vm, to->path, f->to)) {
            return reject_path_too_long(
                a, WORDING(a->s, "the VM's firmware directory", "the folder of its firmware"), to);
        }
    }
    return 0;
}

/* Whether the migration copies from or to a block device or network disk. */
static bool moves_non_file_disk(const struct state *s, const struct vm_copy *c)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (!volume_has_files(s->volume[i]) && copy_involves_volume(c, s->volume[i])) {
            return true;
        }
    }
    return false;
}

static int refuse_vm_with_saved_state(struct apply *a, const struct vm *vm)
{
    (void)reject(a, RC_REFUSED,
                 WORDING(a->s,
                         "VM '%s' has a saved state, which cannot be restored after its block devices or "
                         "network disks change (C6)",
                         "C6: VM '%s' is saved, and its memory goes on only with the disks that it has"),
                 vm->name);
    advise(a, "start the VM, then move its disks while it is running: clusterctl vm start %s", vm->name);
    return RC_REFUSED;
}

/* Rejects a copy between exclusive volumes on different nodes. One node must have all the volumes, and a
 * storage migration does not move a mount (D5). */
static int check_volumes_mounted_on_one_node(struct apply *a, const struct vm_copy *c)
{
    const struct volume *first = NULL;

    for (unsigned i = 0; !LEGACY_BELOW(a->s, 7) && i < a->s->volumes; i++) {
        const struct volume *v = a->s->volume[i];

        if (!storage_has_capabilities(v, STORAGE_HAND_OVER) || v->online == 0 ||
            !copy_involves_volume(c, v)) {
            continue;
        }
        if (first != NULL && (first->online & v->online) == 0) {
            (void)reject(
                a, RC_REFUSED,
                "exclusive volumes '%s' and '%s' are mounted on different nodes, so no node can copy "
                "between them (D5)",
                first->name, v->name);
            advise(a, "move the disks to a shared volume first: clusterctl vm migrate %s --storage VOLUME",
                   a->e->subject);
            return RC_REFUSED;
        }
        first = v;
    }
    return 0;
}

/* Whether an earlier storage migration left the firmware directory behind, on a volume other than `to`
 * (D4). */
static bool firmware_left_behind(const struct state *s, const struct vm *vm, const char *firmware_dir,
                                 const struct volume *to)
{
    return !LEGACY_BELOW(s, 7) && to != NULL && volume_has_files(to) && firmware_dir[0] != '\0' &&
           disks_contain_path(vm->disk, vm->disks, firmware_dir) && !path_is_below(firmware_dir, to->path);
}

static int refuse_nothing_to_move(struct apply *a, const struct vm *vm)
{
    char why[TEXT_SIZE];

    if (plan_leaves_any_file(a, vm, why)) {
        return reject(a, RC_REFUSED, "%s", why);
    }
    (void)reject(a, RC_REFUSED,
                 WORDING(a->s, "all movable disks of VM '%s' are already on the target volume",
                         "all disks of VM '%s' that can move are there already"),
                 vm->name);
    advise(a, "list the VM's disks: clusterctl vm show %s", vm->name);
    return RC_REFUSED;
}

static int choose_files_to_copy(struct apply *a, const struct vm *vm, struct vm_copy *c)
{
    char folder[PATH_SIZE];
    const struct volume *first = find_firmware_dir_and_first_disk_volume(a->s, vm, folder), *to = NULL;
    struct vm_files files;
    unsigned before;

    copy_list_vm_files(a->s, vm, &files);
    carry_over_undeleted_files(a->s, vm, c);
    before = c->files;
    for (unsigned i = 0; i < files.n; i++) {
        if (folder[0] != '\0' && path_is_below(files.path[i], folder)) {
            continue;
        }
        if (add_disk_to_copy_plan(a, vm, c, files.path[i]) != 0) {
            return a->out->rc;
        }
        if (to == NULL && first != NULL && vm_volume(a->s, files.path[i]) == first) {
            const char *name = requested_volume_for_file(a->e, files.path[i]);

            to = name != NULL ? state_volume(a->s, name) : first;
        }
    }
    if (c->files == before && !firmware_left_behind(a->s, vm, folder, to)) {
        return refuse_nothing_to_move(a, vm);
    }
    if (vm_is_saved(vm) && moves_non_file_disk(a->s, c)) {
        return refuse_vm_with_saved_state(a, vm);
    }
    return to != NULL && volume_has_files(to) ? add_firmware_and_saved_state_to_plan(a, vm, c, to, folder)
                                              : 0;
}

static struct vm_copy *create_copy_plan(struct apply *a, const struct vm *vm)
{
    struct vm_copy *c = calloc(1, sizeof *c);
    const char *mode = event_get(a->e, "mode");

    if (c != NULL) {
        c->file = calloc(COPIES_MAX, sizeof *c->file);
    }
    if (c == NULL || c->file == NULL) {
        copy_free(c);
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    c->tag = a->index;
    c->keep = event_get(a->e, "keep") != NULL;
    c->reuse = a->s->level >= REUSE_LEVEL && event_get(a->e, "reuse") != NULL;
    c->quick = mode != NULL ? strcmp(mode, "quick") == 0
                            : vm->set.migration == MIG_QUICK && vm_guests_rule(vm) == NULL;
    c->limit = event_get_u64(a->e, "limit", 0);
    if ((c->quick && member_check_pause_allowed(a, vm, "paused to copy its disks") != 0) ||
        choose_files_to_copy(a, vm, c) != 0 || check_volumes_mounted_on_one_node(a, c) != 0) {
        copy_free(c);
        return NULL;
    }
    return c;
}

static struct op *begin_storage_migration(struct apply *a)
{
    struct vm *vm = require_vm(a);
    char why[TEXT_SIZE];
    struct vm_copy *c;
    struct op *o;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0 || check_vm_disks_can_move(a, vm) != 0 ||
        template_check_no_linked_clones(a, vm) != 0 || check_block_devices_identified(a, vm) != 0 ||
        check_requested_targets(a, vm) != 0 || check_move_to_target_node(a, vm) != 0) {
        return NULL;
    }
    c = create_copy_plan(a, vm);
    if (c == NULL) {
        return NULL;
    }
    o = vm_begin_op(a, vm, OP_STORAGE);
    if (o == NULL) {
        copy_free(c);
        return NULL;
    }
    copy_free(vm->copy);
    vm->copy = c;
    o->from = vm->claims ? vm->claim[0].node : vm->owner;
    o->to = a->e->to;
    o->phase |= plan_leaves_any_file(a, vm, why) ? STORAGE_PARTIAL : 0;
    o->limit = LEGACY_BELOW(a->s, 6) ? 0 : event_get_u64(a->e, "limit", 0);
    return o;
}

static int begin_requested_storage_migration(struct apply *a)
{
    return begin_storage_migration(a) != NULL ? 0 : a->out->rc;
}

/*
 * Begins a storage migration for a volume drain. The event has the same key=value pairs as the operator's
 * command, but no target node and no `bytes`. A refusal is stored in vm->error, which must be identical on
 * all versions, so every message that begin_storage_migration() can produce here must use the WORDING()
 * macro (A13).
 */
static int begin_storage_migration_for_drain(struct apply *a)
{
    const struct op *parent = state_op(a->s, a->e->id);
    struct op *o;

    if (parent == NULL || parent->state >= OPS_DONE) {
        return reject(a, RC_REFUSED, "the parent operation has already finished");
    }
    o = begin_storage_migration(a);
    if (o == NULL) {
        return volume_drain_record_vm_refusal(a);
    }
    o->parent = a->e->id;
    return 0;
}

const struct op_driver op_storage = {.command = EV_CMD_VM_STORAGE,
                                     .begin = begin_requested_storage_migration,
                                     .decided = begin_storage_migration_for_drain,
                                     .ended = storage_firmware_handle_op_end,
                                     .next_of_vm = storage_decide_migration_step};
