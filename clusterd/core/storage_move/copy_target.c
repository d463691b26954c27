/*
 * copy_target.c - existing disks that an operator names as the target of a storage migration (D12).
 *
 * The core refuses a target if a VM, volume, witness or fence device uses the same path. The node's agent
 * gets the same list of disks in use. It also detects the same disk under another path, and checks the
 * target's size and contents.
 */
#include "core/storage_move/copy.h"
#include "core/fence/disk_fence.h"
#include "core/op/op.h"
#include "core/volume/storage_driver.h"

#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"

/* ---- finding the users of each disk ---- */

struct user_search {
    disk_user_fn *visit;
    void *ctx;
    const struct state *s;
    const struct vm_copy *copy; /* may be NULL */
};

static bool is_on_volume_of_storage_migration(const struct user_search *w, const char *file)
{
    const struct volume *v = w->copy != NULL ? vm_volume(w->s, file) : NULL;

    return v != NULL && copy_involves_volume(w->copy, v);
}

static void visit_disk_user(const struct user_search *w, const char *path, const char *user_kind,
                            const char *user_name)
{
    char user[NAME_SIZE + 40];

    if (path[0] != '\0' && (disk_is_device_or_network(path) || is_on_volume_of_storage_migration(w, path))) {
        (void)snprintf(user, sizeof user, user_name != NULL ? "%s '%s'" : "%s", user_kind, user_name);
        w->visit(w->ctx, path, user);
    }
}

static void visit_disks_used_by_vm(const struct user_search *w, const struct vm *vm,
                                   bool include_storage_migration)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        visit_disk_user(w, vm->disk[i], "VM", vm->name);
    }
    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        visit_disk_user(w, vm->next->disk[i], "the pending definition of VM", vm->name);
    }
    for (unsigned i = 0; include_storage_migration && vm->copy != NULL && i < vm->copy->files; i++) {
        visit_disk_user(w, vm->copy->file[i].from, "a storage migration of VM", vm->name);
        visit_disk_user(w, vm->copy->file[i].to, "a storage migration of VM", vm->name);
    }
}

/* Visits each /dev path in the fence device's parameters. One parameter can list several paths. */
static void visit_fence_device_disks(const struct user_search *w, const struct fence_device *f)
{
    for (unsigned i = 0; i < f->params; i++) {
        for (const char *at = f->param[i].value; (at = strstr(at, "/dev/")) != NULL;) {
            size_t len = strcspn(at, ",; \t\n");
            char path[PATH_SIZE];

            (void)snprintf(path, sizeof path, "%.*s", (int)len, at);
            visit_disk_user(w, path, "fence device", f->name);
            at += len;
        }
    }
}

void copy_for_each_disk_user(const struct state *s, const struct vm *vm, disk_user_fn *visit, void *ctx)
{
    const struct user_search w = {visit, ctx, s, vm->copy};

    for (unsigned i = 0; i < s->vms; i++) {
        visit_disks_used_by_vm(&w, s->vm[i], s->vm[i] != vm);
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        visit_disk_user(&w, s->volume[i]->source, "volume", s->volume[i]->name);
    }
    visit_disk_user(&w, s->witness.path, "the quorum witness", NULL);
    for (unsigned i = 0; i < s->fences; i++) {
        /* A fence device that blocks disk access lists the disks that it protects. That does not count as
         * using them (D7). */
        if (!fence_blocks_disks(s, s->fence[i])) {
            visit_fence_device_disks(&w, s->fence[i]);
        }
    }
}

struct conflict {
    const char *path;
    char user[TEXT_SIZE];
};

static void record_user_if_path_matches(void *ctx, const char *path, const char *user)
{
    struct conflict *c = ctx;

    if (c->user[0] == '\0' && strcmp(c->path, path) == 0) {
        text_copy(c->user, sizeof c->user, user);
    }
}

static bool target_disk_is_in_use(const struct state *s, const struct vm *vm, const char *path,
                                  char why[TEXT_SIZE])
{
    struct conflict c = {.path = path};

    copy_for_each_disk_user(s, vm, record_user_if_path_matches, &c);
    text_format(why, TEXT_SIZE, "target disk '%.200s' is in use by %.150s (D12)", path, c.user);
    return c.user[0] != '\0';
}

bool copy_named_target_disk_is_in_use(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    for (unsigned i = 0; !LEGACY_BELOW(s, 7) && i < vm->copy->files; i++) {
        const struct vm_copied *f = &vm->copy->file[i];

        if (f->is == COPIED_NOT && disk_is_user_named_device_or_network(f->to) &&
            target_disk_is_in_use(s, vm, f->to, why)) {
            return true;
        }
    }
    return false;
}

int check_not_a_target(struct apply *a, const struct vm *vm, const char *path)
{
    for (unsigned i = 0;
         !LEGACY_BELOW(a->s, 7) && disk_is_user_named_device_or_network(path) && i < a->s->vms; i++) {
        const struct vm *other = a->s->vm[i];

        for (unsigned k = 0; other != vm && other->copy != NULL && k < other->copy->files; k++) {
            if (other->copy->file[k].is == COPIED_NOT && strcmp(other->copy->file[k].to, path) == 0) {
                (void)reject(a, RC_REFUSED,
                             "disk '%.200s' is the target of a storage migration of VM '%s' (D12)", path,
                             other->name);
                advise(a, "use another disk, or see the migration: clusterctl explain vm %s", other->name);
                return RC_REFUSED;
            }
        }
    }
    return 0;
}

/* ---- the command ---- */

/* Whether the path is in canonical form. Other spellings could hide that two names are the same disk. */
static bool is_canonical_path(const char *path, const struct volume *v)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+-:/";
    const char *name = path_is_below(path, v->path) ? path + strlen(v->path) : "/";

    return strlen(path) < PATH_SIZE && name[strspn(name, allowed)] == '\0' && name[strlen(name) - 1] != '/' &&
           strstr(name, "//") == NULL && strstr(name, "/.") == NULL;
}

static int check_target_disk_count_and_uniqueness(struct apply *a, const char *path)
{
    unsigned same = 0, all = 0;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        if (strcmp(a->e->kv[i].key, "target") == 0) {
            all++;
            same += strcmp(a->e->kv[i].value, path) == 0;
        }
    }
    if (same > 1) {
        return reject(a, RC_USAGE, "'%.200s' is named as the target of more than one disk", path);
    }
    return all > TARGETS_MAX
               ? reject(a, RC_USAGE, "one command can name at most %d target disks", TARGETS_MAX)
               : 0;
}

int check_named_target(struct apply *a, const struct vm *vm, const struct volume *v, const char *path)
{
    char why[TEXT_SIZE];

    if (!storage_has_capabilities(v, STORAGE_COPY_INTO) && storage_has_capabilities(v, STORAGE_CREATE)) {
        (void)reject(a, RC_USAGE, "volume '%s' holds %s, so the cluster creates the target disk itself",
                     v->name, volume_has(v));
        advise(a, "name only the volume: clusterctl vm migrate %s --disk DISK=%s", vm->name, v->name);
        return RC_USAGE;
    }
    if (!storage_has_capabilities(v, STORAGE_COPY_INTO)) {
        return check_takes_disks(a, v);
    }
    if (!is_canonical_path(path, v)) {
        (void)reject(a, RC_USAGE, "'%.200s' is not a valid name for a disk of volume '%s'", path, v->name);
        advise(a, "give the part of the disk's name that follows '%.200s/'", v->path);
        return RC_USAGE;
    }
    if (!disk_is_user_named_device_or_network(
            path)) { /* the cluster would delete a disk with such a name after a failure (D3) */
        (void)reject(a, RC_REFUSED, "'%.200s' cannot be a target, because the cluster generates such names",
                     path);
        advise(a, "rename the disk, or name another one");
        return RC_REFUSED;
    }
    if (target_disk_is_in_use(a->s, vm, path, why)) {
        (void)reject(a, RC_REFUSED, "%s", why);
        advise(a, "name an unused disk: clusterctl vm migrate %s --disk DISK=VOLUME:DEVICE", vm->name);
        return RC_REFUSED;
    }
    return check_target_disk_count_and_uniqueness(a, path);
}

/* ---- targets that might hold a partial copy ---- */

static uint64_t hash_target_path(const char *path)
{
    return hash_bytes((struct hash){0, 0}, path, strlen(path)).lo;
}

bool copy_forbid_overwriting_target_disk(struct vm *vm, const char *path)
{
    uint64_t key = vm->targets > 0 ? hash_target_path(path) : 0;

    for (unsigned i = 0; i < vm->targets; i++) {
        if (vm->target[i].path == key) {
            vm->targets--;
            memmove(&vm->target[i], &vm->target[i + 1], (vm->targets - i) * sizeof vm->target[0]);
            return true;
        }
    }
    return false;
}

static void record_overwritable_target(struct state *s, struct vm *vm, const char *path,
                                       uint64_t disk_identity_hash)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (copy_forbid_overwriting_target_disk(s->vm[i], path)) {
            state_touch(s, s->vm[i]);
        }
    }
    if (vm->targets == TARGETS_MAX) {
        vm->targets--;
        memmove(&vm->target[0], &vm->target[1], vm->targets * sizeof vm->target[0]);
    }
    vm->target[vm->targets++] = (struct vm_target){.path = hash_target_path(path), .id = disk_identity_hash};
}

void copy_remember_targets(struct apply *a, struct vm *vm)
{
    for (unsigned i = 0; !LEGACY_BELOW(a->s, 7) && i < a->e->kvs; i++) {
        const char *value = a->e->kv[i].value, *colon = strchr(value, ':');
        char id[24];

        if (strcmp(a->e->kv[i].key, "checked") == 0 && colon != NULL) {
            (void)snprintf(id, sizeof id, "%.*s", (int)(colon - value), value);
            record_overwritable_target(a->s, vm, colon + 1, number_of(id, 0));
        }
    }
}
