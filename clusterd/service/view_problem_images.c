/* view_problem_images.c - reports problems with a VM's disk images (D10, D11). */
#include "service/view_impl.h"

#include <stdio.h>
#include <string.h>

#include "core/op/disk_change.h"
#include "core/vm/images.h"

bool view_start_is_refused(const struct vm *vm)
{
    return vm->images.refusal[0] != '\0' && vm->wanted == WANT_RUNNING &&
           (vm->claims == 0 || vm->claim[0].obs == OBS_UNKNOWN);
}

/* Finds an image that was deleted while the VM ran, and that a node has since reported as missing. */
static bool find_deleted_image(const struct vm *vm, struct image_entry *entry)
{
    const char *at = vm->lacks != 0 ? vm->images.record : NULL;

    while (image_list_parse_next_entry(&at, entry)) {
        if (entry->kind == IMAGE_LOST && strstr(vm->lacks_what, entry->path) != NULL) {
            return true;
        }
    }
    return false;
}

bool view_image_is_deleted(const struct vm *vm)
{
    struct image_entry entry;

    return find_deleted_image(vm, &entry);
}

static void report_deleted_image(const struct vm *vm, struct problems *problems)
{
    char hint[2 * NAME_SIZE + 256];
    struct image_entry entry;

    if (vm->claims == 0 && find_deleted_image(vm, &entry)) {
        (void)snprintf(hint, sizeof hint,
                       "put the file back (a rescue might have saved it as %s-%s.rescued* on the volume), or "
                       "replace the VM with a "
                       "backup: clusterctl vm remove %s; then: clusterctl vm restore DIR",
                       vm->name, entry.target, vm->name);
        view_put_problem(problems, PROBLEM_VM_IMAGE_DELETED, vm->name, hint,
                         "VM '%s' cannot start: image '%s' of disk %s was deleted", vm->name, entry.path,
                         entry.target);
    }
}

static void report_vm_running_from_deleted_image(const struct view *v, const struct vm *vm,
                                                 struct problems *problems)
{
    char why[TEXT_SIZE], core_hint[TEXT_SIZE], hint[4 * TEXT_SIZE];
    struct image_entry lost;

    if (!vm_holds_last_copy_of_image(v->s, vm, &lost) ||
        !last_copy_describe_data_loss_risk(v->s, vm, why, core_hint)) {
        return;
    }
    (void)snprintf(
        hint, sizeof hint,
        "the disk is copied to a new file automatically if its volume has enough free space; if this problem "
        "stays, back up the VM on node '%s' to other storage: clusterctl vm backup %s --to DIR; then see why "
        "the copy fails: " CLUSTERD_RESCUE_PROGRAM " %s; or, to discard the data: "
        "clusterctl vm stop --force %s",
        v->s->node[vm->images.lost_on].name, vm->name, vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_HOLDS_LAST_COPY, vm->name, hint,
                     "VM '%s' will lose all data on disk %s when it stops: %s", vm->name, lost.target, why);
}

static const struct vm *vm_using_disk(const struct state *s, const char *path)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (disks_have(s->vm[i]->disk, s->vm[i]->disks, path)) {
            return s->vm[i];
        }
    }
    return NULL;
}

/* Reports an overlay image that is invalid because this VM writes to its backing file. Does so only while
 * the VM runs, because otherwise no node would notice when the operator deletes the overlay. */
static void report_invalid_overlay(const struct view *v, const struct vm *vm, struct problems *problems)
{
    const char *at = vm->claims != 0 ? vm->images.record : NULL;
    char hint[IMAGE_PATH_SIZE + 2 * NAME_SIZE + 100];
    struct image_entry entry;

    while (image_list_parse_next_entry(&at, &entry)) {
        const struct vm *clone = entry.kind == IMAGE_OVERLAY ? vm_using_disk(v->s, entry.path) : NULL;

        if (clone != NULL && clone != vm) {
            (void)snprintf(hint, sizeof hint,
                           "create that disk again, or remove the VM: clusterctl vm remove %s", clone->name);
            view_put_problem(problems, PROBLEM_OVERLAY_CORRUPT, clone->name, hint,
                             "disk '%s' of VM '%s' is probably corrupt, because VM '%s' writes to that "
                             "disk's backing file",
                             entry.path, clone->name, vm->name);
            return;
        }
        if (entry.kind == IMAGE_OVERLAY && clone == NULL) {
            (void)snprintf(
                hint, sizeof hint,
                "no VM in the cluster uses the overlay; if you do not need its data, delete it: rm '%s'",
                entry.path);
            view_put_problem(problems, PROBLEM_OVERLAY_LEFT_OVER, vm->name, hint,
                             "overlay image '%s' is no longer valid, because VM '%s' writes to the overlay's "
                             "backing file (the VM's disk %s)",
                             entry.path, vm->name, entry.target);
            return;
        }
    }
}

static void report_unfinished_revert(const struct vm *vm, struct problems *list)
{
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (vm->reverting[0] != '\0' && vm->op == 0) {
        disk_change_describe_open_revert(vm, why, hint);
        view_put_problem(list, PROBLEM_VM_REVERT_UNFINISHED, vm->name, hint, "VM '%s' cannot start: %s",
                         vm->name, why);
    }
}

void view_image_problems(const struct view *v, struct problems *list)
{
    size_t most = problems_count(list) + VM_PROBLEMS_MAX;
    char hint[2 * NAME_SIZE + 192];

    for (unsigned i = 0; i < v->s->vms; i++) {
        report_vm_running_from_deleted_image(v, v->s->vm[i], list);
        report_deleted_image(v->s->vm[i], list);
        report_unfinished_revert(v->s->vm[i], list);
    }
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (view_start_is_refused(vm)) {
            (void)snprintf(
                hint, sizeof hint,
                "restore the newest image to the disk's path, or change the path: clusterctl vm edit %s; to "
                "start from the possibly outdated image anyway: clusterctl --yes vm start %s",
                vm->name, vm->name);
            view_put_problem(list, PROBLEM_VM_IMAGE_OUTDATED, vm->name, hint,
                             "VM '%s' is not started automatically: %s", vm->name, vm->images.refusal);
        } else if (problems_count(list) < most) {
            report_invalid_overlay(v, vm, list);
        }
    }
}
