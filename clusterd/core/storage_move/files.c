/* files.c - lists the files that a storage migration or a volume drain has to move for a VM. */
#include "core/storage_move/copy.h"

#include <string.h>

#include "common/image_list.h"
#include "core/op/op.h"
#include "core/vm/images.h"

static bool has_recorded_backing_files(const struct state *s, const struct vm *vm)
{
    return !LEGACY_BELOW(s, 8) && images_record_has_backing_files(vm);
}

static void add_file_once(struct vm_files *files, const char *path)
{
    if (files->n < DISKS_MAX && strlen(path) < PATH_SIZE && !disks_have(files->path, files->n, path)) {
        text_copy(files->path[files->n++], PATH_SIZE, path);
    }
}

void copy_list_vm_files(const struct state *s, const struct vm *vm, struct vm_files *out)
{
    const char *at = has_recorded_backing_files(s, vm) ? vm->images.record : NULL;
    struct image_entry entry;
    bool current = false; /* the VM still has the disk that the following backing files belong to */

    out->n = 0;
    for (unsigned i = 0; i < vm->disks; i++) {
        if (!LEGACY_BELOW(s, 8)) {
            add_file_once(out, vm->disk[i]);
        } else {
            text_copy(out->path[out->n++], PATH_SIZE, vm->disk[i]);
        }
    }
    while (image_list_parse_next_entry(&at, &entry)) {
        if (entry.kind != IMAGE_BACKING) {
            current = entry.kind == IMAGE_DISK && disks_have(vm->disk, vm->disks, entry.path);
        } else if (current && vm_volume(s, entry.path) != NULL) {
            add_file_once(out, entry.path);
        }
    }
}

bool copy_find_image_naming_backing_file(const struct state *s, const struct vm *vm, const char *path,
                                         char image[PATH_SIZE])
{
    const char *at = has_recorded_backing_files(s, vm) ? vm->images.record : NULL;
    struct image_entry entry;

    image[0] = '\0';
    if (disks_have(vm->disk, vm->disks, path)) {
        return false;
    }
    while (image_list_parse_next_entry(&at, &entry)) {
        if (strcmp(entry.path, path) == 0) {
            return entry.kind == IMAGE_BACKING;
        }
        text_copy(image, PATH_SIZE, entry.path);
    }
    return false;
}

bool copy_vm_has_file(const struct state *s, const struct vm *vm, const char *path)
{
    struct vm_files files;

    if (!has_recorded_backing_files(s, vm)) {
        return disks_have(vm->disk, vm->disks, path);
    }
    copy_list_vm_files(s, vm, &files);
    return disks_have(files.path, files.n, path);
}

bool copy_vm_has_files_on_volume(const struct state *s, const struct vm *vm, const struct volume *v)
{
    struct vm_files files;

    if (vm_uses_volume(vm, v)) {
        return true;
    }
    if (!has_recorded_backing_files(s, vm)) {
        return false;
    }
    copy_list_vm_files(s, vm, &files);
    return disks_contain_path(files.path, files.n, v->path);
}
