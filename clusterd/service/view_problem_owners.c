/* view_problem_owners.c - reports a VM that writes to an image of another VM, a backup or a replica (S8,
 * D10). LEGACY: no command assigns such an image, but releases before 1.2.0 did. */
#include "service/view_impl.h"

#include <string.h>

#include "common/image_list.h"
#include "common/json.h"
#include "common/store_path.h"
#include "core/guest/guest.h"
#include "core/vm/template.h"

/* `writers` maps the path of each image that was seen so far to the name of the VM that writes to it. */
static const char *other_writer(struct json_object *writers, const struct vm *vm, const char *path)
{
    const char *name = get_text(writers, path);

    return name != NULL && strcmp(name, vm->name) != 0 ? name : NULL;
}

static void put_problem(struct problems *list, const char *vm, const char *path, const char *what,
                        const char *other_vm)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "check the other data, and give the VM its own copy: clusterctl vm edit %s", vm);
    if (other_vm == NULL) {
        view_put_problem(list, PROBLEM_DISK_MISASSIGNED, vm, hint, "VM '%s' can write to '%s', %s", vm, path,
                         what);
    } else {
        view_put_problem(list, PROBLEM_DISK_MISASSIGNED, vm, hint, "VM '%s' can write to '%s', %s of VM '%s'",
                         vm, path, what, other_vm);
    }
}

static void check_written_images(const struct vm *vm, struct json_object *writers, struct problems *list)
{
    const char *at = vm_is_template(vm) ? NULL : vm->images.record;
    struct image_entry image;

    while (image_list_parse_next_entry(&at, &image)) {
        if (image.kind != IMAGE_DISK || vm_shares_disk(vm, image.path) ||
            !disks_have(vm->disk, vm->disks, image.path)) {
            continue;
        }
        if (store_path_is_forbidden(image.path, vm->uuid)) {
            put_problem(list, vm->name, image.path, "which belongs to a backup or replica", NULL);
        } else if (other_writer(writers, vm, image.path) != NULL) {
            put_problem(list, vm->name, image.path, "which is also a disk",
                        other_writer(writers, vm, image.path));
        } else {
            put_text(writers, image.path, vm->name);
        }
    }
}

/* A writer that runs, or whose start was refused, already has a problem (view_problem_images.c). */
static void check_backing_files(const struct state *s, const struct vm *vm, struct json_object *writers,
                                struct problems *list)
{
    const char *at = vm->has_backing_files ? vm->images.record : NULL;
    struct image_entry image;

    while (image_list_parse_next_entry(&at, &image)) {
        const char *name = image.kind == IMAGE_BACKING ? other_writer(writers, vm, image.path) : NULL;
        const struct vm *writer = name != NULL ? state_vm(s, name) : NULL;

        if (writer != NULL && writer->claims == 0 && !view_start_is_refused(writer)) {
            put_problem(list, name, image.path, "which is a backing file", vm->name);
            json_object_object_del(writers, image.path);
        }
    }
}

void view_disk_owner_problems(const struct view *v, struct problems *list)
{
    AUTO_JSON struct json_object *writers = json_object_new_object();
    size_t most = problems_count(list) + VM_PROBLEMS_MAX;

    for (unsigned i = 0; i < v->s->vms && problems_count(list) < most; i++) {
        check_written_images(v->s->vm[i], writers, list);
    }
    for (unsigned i = 0; i < v->s->vms && problems_count(list) < most; i++) {
        check_backing_files(v->s, v->s->vm[i], writers, list);
    }
}
