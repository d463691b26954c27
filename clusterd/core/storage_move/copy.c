#include "core/storage_move/copy.h"

#include <stdio.h>
#include <string.h>

#include "common/disk_set.h"
#include "common/net_disk.h"
#include "core/state_edit.h"
#include "core/volume/storage_driver.h"
#include "core/vm/xml_facts.h"

/* Returns the length of a file name without the suffix that an earlier storage migration added, such as
 * ".m4-123" or ".m4-123-5". */
static size_t length_without_migration_tag(const char *name, size_t len)
{
    size_t n = len;

    while (n > 0 && strchr("0123456789-", name[n - 1]) != NULL) {
        n--;
    }
    return n < len && n > 2 && name[n - 1] == 'm' && name[n - 2] == '.' ? n - 2 : len;
}

void copy_format_migration_tag(uint64_t term, uint64_t index, unsigned duplicate_number,
                               char out[COPY_TAG_SIZE])
{
    int n = snprintf(out, COPY_TAG_SIZE, "%llu-%llu", (unsigned long long)term, (unsigned long long)index);

    if (duplicate_number > 0) {
        (void)snprintf(out + n, COPY_TAG_SIZE - (size_t)n, "-%u", duplicate_number);
    }
}

bool copy_build_target_path(const char *from, const char *from_volume_path, const char *to_volume_path,
                            const char *tag, char out[PATH_SIZE])
{
    const char *inner =
        path_is_below(from, from_volume_path) ? from + strlen(from_volume_path) : strrchr(from, '/');
    const char *name = strrchr(inner, '/') + 1, *dot = strrchr(name, '.');
    size_t stem =
        length_without_migration_tag(name, dot != NULL && dot > name ? (size_t)(dot - name) : strlen(name));
    int n;

    if (dot != NULL && length_without_migration_tag(name, strlen(name)) <= stem) {
        dot = NULL; /* this dot begins the migration suffix, not an extension */
    }
    memset(out, 0, PATH_SIZE);
    n = snprintf(out, PATH_SIZE, "%s%.*s.m%s%s", to_volume_path, (int)(name - inner + (ptrdiff_t)stem), inner,
                 tag, dot != NULL && dot > name ? dot : "");
    return n > 0 && n < PATH_SIZE;
}

bool copy_build_firmware_dir_path(const struct vm *vm, const char *volume_path, char out[PATH_SIZE])
{
    int n;

    memset(out, 0, PATH_SIZE);
    n = disk_set_format_firmware_dir(out, PATH_SIZE, volume_path, vm->parse_xml ? vm->xml : NULL, vm->name,
                                     vm->uuid);
    return n > 0 && n < PATH_SIZE;
}

static void append_path_line(struct buf *b, const char *path)
{
    if (b != NULL) {
        buf_raw(b, path, strlen(path));
        buf_u8(b, '\n');
    }
}

void copy_list_path_pairs_for_job(const struct vm_copy *c, enum job_kind kind, struct buf *b)
{
    for (unsigned i = 0; i < c->files; i++) {
        if (c->file[i].is == COPIED_NOT ||
            (c->file[i].is == COPIED_LATER && kind != JOB_MIRROR && kind != JOB_MAKE_DISKS) ||
            (c->file[i].is == COPIED && (kind == JOB_SETTLE || kind == JOB_RESUME))) {
            append_path_line(b, c->file[i].from);
            append_path_line(b, c->file[i].to);
        }
    }
}

const struct vm_copied *copy_find_file_in_state(const struct vm_copy *c, enum copied state)
{
    for (unsigned i = 0; i < c->files; i++) {
        if (c->file[i].is == state) {
            return &c->file[i];
        }
    }
    return NULL;
}

bool copy_is_done(const struct vm_copy *c)
{
    return copy_find_file_in_state(c, COPIED_NOT) == NULL;
}

bool copy_has_postponed_files(const struct vm_copy *c)
{
    return copy_find_file_in_state(c, COPIED_LATER) != NULL;
}

const struct vm *copy_find_other_vm_using_disk(const struct state *s, const struct vm *vm, const char *path)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i] != vm && copy_vm_has_file(s, s->vm[i], path)) {
            return s->vm[i];
        }
    }
    return NULL;
}

bool disks_contain_path(char (*disk)[PATH_SIZE], unsigned disks, const char *path)
{
    for (unsigned i = 0; i < disks; i++) {
        if (strcmp(disk[i], path) == 0 || path_is_below(disk[i], path)) {
            return true;
        }
    }
    return false;
}

bool copy_path_is_in_use(const struct state *s, const char *path)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->abroad == ABROAD_GONE) {
            continue; /* the VM has left for an external host and no longer needs these files */
        }
        if (disks_contain_path(vm->disk, vm->disks, path) ||
            (vm_next_counts(vm) && disks_contain_path(vm->next->disk, vm->next->disks, path))) {
            return true;
        }
    }
    return false;
}

bool copy_path_is_deletable(const struct state *s, const char *path)
{
    const struct volume *v = vm_volume(s, path);

    if (v == NULL || !storage_has_capabilities(v, STORAGE_CREATE)) {
        return false;
    }
    return (storage_has_capabilities(v, STORAGE_FILES) || storage_has_capabilities(v, STORAGE_ACTIVATE) ||
            (!LEGACY_BELOW(s, 7) && disk_name_is_cluster_generated(path))) &&
           !copy_path_is_in_use(s, path);
}

bool copy_definition_has_path(const struct vm *vm, const char *path)
{
    return disks_contain_path(vm->disk, vm->disks, path) || xml_names_file_in(vm->xml, path, vm->parse_xml);
}

/* A QEMU process that is newer than the storage migration has opened only what the definition names. */
static bool might_have_postponed_file_open(const struct state *s, const struct vm *vm,
                                           const struct claim *claim)
{
    bool is_newer = !LEGACY_BELOW(s, 8) && claim->index > vm->copy->tag;

    for (unsigned i = 0; i < vm->copy->files; i++) {
        const struct vm_copied *f = &vm->copy->file[i];

        if (f->is == COPIED_LATER && (!is_newer || copy_definition_has_path(vm, f->from))) {
            return true;
        }
    }
    return false;
}

bool copy_might_have_files_open_on_volume(const struct state *s, const struct vm *vm, const struct volume *v,
                                          uint32_t node)
{
    const struct vm_copy *c = vm->copy;
    const struct claim *claim = vm_claim(vm, node);

    return !LEGACY_BELOW(s, 7) && copy_involves_volume(c, v) &&
           (c->agent_on == node ||
            (claim != NULL && (c->unsettled || might_have_postponed_file_open(s, vm, claim))));
}

const struct vm *copy_find_vm_with_agent_on(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->copy != NULL && s->vm[i]->copy->agent_on == node) {
            return s->vm[i];
        }
    }
    return NULL;
}

bool copy_vm_block_devices_are_identified(const struct state *s, const struct vm *vm, uint32_t node)
{
    return vm->claims != 0 || vm_device(s, vm) == NULL ||
           (vm_hosts(vm) & ~vm_hosts_silent(s, vm) & NODE_BIT(node)) != 0;
}

unsigned copy_list_deletable(const struct state *s, const struct vm *vm, struct buf *b)
{
    unsigned n = 0;

    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        const struct vm_copied *f = &vm->copy->file[i];
        const char *path = f->is == COPIED_NOT     ? f->to
                           : f->is == COPIED_WASTE ? f->from
                           : f->is == COPIED       ? f->from
                                                   : NULL;

        if ((f->is == COPIED && (vm->copy->keep || f->keep)) || path == NULL) {
            continue;
        }
        if (copy_path_is_deletable(s, path)) {
            append_path_line(b, path);
            n++;
        }
    }
    return n;
}

bool copy_cleanup_is_due(const struct state *s, const struct vm *vm)
{
    const struct vm_copy *c = vm->copy;

    if (c == NULL || c->wait || vm->job != 0) {
        return false;
    }
    if (c->unsettled) {
        return vm->claims == 1;
    }
    if (vm->op != 0) {
        return false;
    }
    if (copy_has_postponed_files(c) && vm->claims == 0 && vm->wanted == WANT_STOPPED && vm->saved.tag == 0 &&
        vm->unseen == 0) {
        return true;
    }
    return c->agent_on == 0 && copy_list_deletable(s, vm, NULL) > 0;
}

static uint64_t smaller_nonzero_limit(uint64_t a, uint64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

uint64_t copy_bandwidth_limit(const struct state *s, const struct vm_copy *c)
{
    uint64_t limit = 0;

    for (unsigned i = 0; i < c->files && c->limit == 0; i++) {
        const struct volume *v = vm_volume(s, c->file[i].to);

        limit = v != NULL ? smaller_nonzero_limit(limit, v->limit) : limit;
    }
    return c->limit != 0 ? c->limit : limit != 0 ? limit : s->opt.storage_limit;
}
