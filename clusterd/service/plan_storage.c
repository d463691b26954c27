/*
 * plan_storage.c - the dry run of a storage migration: each file's source and target, and the targets'
 * free space.
 *
 * The client measures the file sizes, because a hung volume would block the daemon's main loop.
 */
#include "service/plan.h"

#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"
#include "core/storage_move/copy.h"
#include "core/op/storage_firmware.h"
#include "core/state_edit.h"
#include "core/volume/storage_driver.h"
#include "domain/slice.h"
#include "service/view_impl.h"

static const char *describe_copy_mode(const struct vm *vm)
{
    if (vm->claims == 0) {
        return "the VM is off, so its files are simply copied";
    }
    return vm->copy->quick ? "the VM keeps running while most of its data is copied, then is paused until "
                             "the copy is complete"
                           : "the VM keeps running while its disks are copied, then switches to all new "
                             "disks at the same time";
}

/* A source disk that the cluster did not create is not deleted after the move. Returns how the operator
 * can remove it, or NULL if no manual removal is needed. */
static const char *how_to_remove_source_disk_manually(const struct vm *vm, const struct volume *from,
                                                      const char *path, char out[PATH_SIZE + 16])
{
    char ours[NAME_SIZE + 8];

    (void)snprintf(ours, sizeof ours, "/vm-%s.m", vm->name);
    if (from == NULL || volume_has_files(from) || vm->copy->keep) {
        return NULL;
    }
    if (storage_has_capabilities(from, STORAGE_CREATE) && disk_name_is_cluster_generated(path) &&
        strstr(path, vm->uuid) != NULL) {
        return NULL;
    }
    if (!storage_has_capabilities(from, STORAGE_ACTIVATE)) {
        return "use your storage system's management tools";
    }
    (void)snprintf(out, PATH_SIZE + 16, "lvremove %s", path + sizeof "/dev/" - 1);
    return strncmp(path + strlen(from->path), ours, strlen(ours)) == 0 ? NULL : out;
}

/* Describes how the target disk is created, and why. Returns NULL for a plain file-to-file copy. */
static const char *describe_target_disk_creation(const struct vm_copied *f, const struct volume *to,
                                                 char out[TEXT_SIZE + PATH_SIZE])
{
    if (to == NULL || (!disk_is_device_or_network(f->from) && !disk_is_device_or_network(f->to))) {
        return NULL;
    }
    if (disk_is_user_named_device_or_network(f->to)) {
        (void)snprintf(
            out, TEXT_SIZE + PATH_SIZE,
            "raw copy into the existing disk '%s', because the command names it; the migration first "
            "checks that this disk is unused, empty and large enough, and the guest's disk keeps "
            "its size",
            f->to);
    } else {
        (void)snprintf(
            out, TEXT_SIZE + PATH_SIZE, "%s, because volume '%s' (%s) %s",
            storage_has_capabilities(to, STORAGE_FILES) ? "copy into a new file" : "raw copy into a new disk",
            to->name, storage_driver_for_volume(to)->name,
            storage_has_capabilities(to, STORAGE_FILES) ? "stores files" : "can create disks, but not files");
    }
    return out;
}

/* Describes how and when a running VM's firmware directory moves. It cannot be copied like a disk, because
 * QEMU keeps its files open (D4). Returns NULL if `f` is not such a directory. */
static const char *describe_firmware_move_method(const struct plan *p, const struct vm *vm,
                                                 const struct op *o, const struct vm_copied *f,
                                                 char out[TEXT_SIZE])
{
    char inside[PATH_SIZE + 1];
    struct decide d;

    (void)snprintf(inside, sizeof inside, "%s/", f->from);
    if (vm->claims == 0 || f->is != COPIED_NOT || disk_is_device_or_network(f->from) ||
        strstr(vm->xml, inside) == NULL) {
        return NULL;
    }
    if (o->to != 0 && o->to != vm->claim[0].node) {
        return "the UEFI variables and TPM state move with the live migration, because QEMU keeps them open";
    }
    decide_init(&d, p->s, &p->world, NULL);
    storage_firmware_explain_method(&d, vm, out);
    decide_fini(&d);
    return out;
}

/* Only a disk's <slice> is copied, so its size limits the "data_bytes" that the client measures. */
static void put_slice_size(struct json_object *file, const struct domain *domain, const char *path)
{
    for (size_t i = 0; i < domain->n_disks; i++) {
        struct slice part = disk_slice_range(&domain->disks[i]);

        if (part.size != 0 && strcmp(domain->disks[i].source, path) == 0) {
            view_put_int(file, "data_bytes", part.size);
        }
    }
}

static struct json_object *list_files_to_copy(const struct plan *p, const struct vm *vm, const struct op *op)
{
    const struct state *s = p->s;
    const struct vm_copy *c = vm->copy;
    struct json_object *list = json_object_new_array();
    struct err err = ERR_INIT;
    struct domain domain;
    bool has_slices = strstr(vm->xml, "<slices") != NULL &&
                      domain_load(vm->xml, strlen(vm->xml), vm->name, &domain, &err) == 0;

    for (unsigned i = 0; i < c->files; i++) {
        const struct volume *from = vm_volume(s, c->file[i].from), *to = vm_volume(s, c->file[i].to);
        struct json_object *o = json_object_new_object();
        char how_to[PATH_SIZE + 16], text[TEXT_SIZE + PATH_SIZE];
        const char *firmware = describe_firmware_move_method(p, vm, op, &c->file[i], text);

        view_put_text(o, "path", c->file[i].from);
        view_put_text(o, "from", from != NULL ? from->name : NULL);
        view_put_text(o, "to", to != NULL ? to->name : NULL);
        view_put_text(o, "stays", how_to_remove_source_disk_manually(vm, from, c->file[i].from, how_to));
        view_put_text(o, "method",
                      firmware != NULL ? firmware : describe_target_disk_creation(&c->file[i], to, text));
        if (has_slices) {
            put_slice_size(o, &domain, c->file[i].from);
        }
        append_json(list, o);
    }
    if (has_slices) {
        domain_fini(&domain);
    }
    return list;
}

/* Explains each file that the command leaves where it is, and each original that it keeps. */
static struct json_object *list_notes_on_files(const struct plan *p, const struct event *command,
                                               const struct vm *vm)
{
    struct json_object *list = json_object_new_array();
    struct vm_files files;
    char text[TEXT_SIZE];

    copy_list_vm_files(p->s, vm, &files);
    for (unsigned i = 0; i < files.n; i++) {
        if (storage_leaves_file(p->s, command, vm, files.path[i], text)) {
            append_json(list, json_object_new_string(text));
        }
    }
    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        if (storage_is_pending_disk(p->s, vm, vm->next->disk[i]) &&
            storage_leaves_file(p->s, command, vm, vm->next->disk[i], text)) {
            append_json(list, json_object_new_string(text));
        }
    }
    for (unsigned i = 0; i < vm->copy->files; i++) {
        if (vm->copy->file[i].keep) {
            text_format(text, sizeof text, "'%s' is copied but not deleted, because it is a removable medium",
                        vm->copy->file[i].from);
            append_json(list, json_object_new_string(text));
        }
    }
    return list;
}

void plan_storage(struct plan *p, const struct event *command)
{
    const char *name = command->subject;
    const struct vm *vm = state_vm(p->s, name);
    const struct op *o = vm != NULL ? state_op(p->s, vm->op) : NULL;
    struct json_object *row = json_object_new_object();
    uint32_t from = 0;

    if (vm == NULL || vm->copy == NULL || o == NULL) {
        json_object_put(row);
        return;
    }
    from = vm->claims != 0 ? vm->claim[0].node : vm->owner;
    view_put_text(row, "vm", name);
    view_put_text(row, "from", state_node(p->s, from) != NULL ? p->s->node[from].name : NULL);
    view_put_text(row, "to", state_node(p->s, o->to) != NULL ? p->s->node[o->to].name : NULL);
    view_put_text(row, "how", op_row(o->kind)->word);
    view_put_text(row, "why", describe_copy_mode(vm));
    view_put_bool(row, "refused", false);
    view_put_text(row, "hint", NULL);
    view_put_int(row, "limit", copy_bandwidth_limit(p->s, vm->copy));
    view_put(row, "files", list_files_to_copy(p, vm, o));
    view_put(row, "notes", list_notes_on_files(p, command, vm));
    append_json(p->rows, row);
}

/* Lists each target volume with its free space and the rate of the last copy to it. Omits existing disks
 * named as targets, which use no free space, and network storage, whose free space only an agent can
 * query. */
struct json_object *plan_room(const struct plan *p)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < p->s->volumes; i++) {
        const struct volume *v = p->s->volume[i];
        bool target = false;

        for (unsigned k = 0; k < p->s->vms; k++) {
            const struct vm_copy *c = p->s->vm[k]->copy;

            for (unsigned f = 0; c != NULL && f < c->files; f++) {
                target = target || (path_is_below(c->file[f].to, v->path) && v->path[0] == '/' &&
                                    !disk_is_user_named_device_or_network(c->file[f].to));
            }
        }
        if (target) {
            struct json_object *o = json_object_new_object();

            view_put_text(o, "volume", v->name);
            view_put_int(o, "free_bytes", v->free_bytes);
            view_put_int(o, "size_bytes", v->size_bytes);
            view_put_int(o, "copy_rate", v->copy_rate);
            append_json(list, o);
        }
    }
    return list;
}
