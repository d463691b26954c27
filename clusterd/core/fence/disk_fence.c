/* disk_fence.c - determines which volumes and VMs are covered by fencing that blocks disk access (D7). */
#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/op/op.h"
#include "core/volume/luns.h"

#include <string.h>

/* ---- the devices ---- */

bool fence_blocks_disks(const struct state *s, const struct fence_device *f)
{
    return !LEGACY_BELOW(s, 6) && fence_kind(f->agent) != FENCE_POWER;
}

bool fence_has_keys(const struct state *s, const struct fence_device *f)
{
    return !LEGACY_BELOW(s, 6) && fence_kind(f->agent) == FENCE_KEYS;
}

unsigned count_power_fences(const struct state *s, uint32_t node)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->fences; i++) {
        n += (s->fence[i]->nodes & NODE_BIT(node)) != 0 && !fence_blocks_disks(s, s->fence[i]);
    }
    return n;
}

bool node_has_disk_fence(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->nodes & NODE_BIT(node)) != 0 && fence_blocks_disks(s, s->fence[i])) {
            return true;
        }
    }
    return false;
}

const struct fence_device *fence_next_power_device(const struct state *s, uint32_t node, uint32_t fence_level,
                                                   const char *previous_name)
{
    const struct fence_device *f = state_fence_next(s, node, fence_level, previous_name);

    while (f != NULL && fence_blocks_disks(s, f)) {
        f = state_fence_next(s, node, fence_level, f->name);
    }
    return f;
}

node_set fence_nodes_able_to_run_agents(const struct state *s, const struct fence_device *f, uint32_t target)
{
    node_set hands = ~(node_set)0;

    for (f = state_fence_next(s, target, f->level, ""); f != NULL;
         f = state_fence_next(s, target, f->level, f->name)) {
        hands &= fence_has_keys(s, f) ? f->nodes : ~(node_set)0;
    }
    return hands;
}

bool fence_level_has_blocked_disk_access(const struct state *s, uint32_t node, uint32_t level)
{
    const struct fence_device *f = state_fence_next(s, node, level, "");

    while (f != NULL && (f->cut & NODE_BIT(node)) != 0) {
        f = state_fence_next(s, node, level, f->name);
    }
    return f == NULL;
}

bool node_is_disk_fenced(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->cut & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

/* ---- LUNs, identified by world wide names, which are the same on all hosts ---- */

/* Whether the device's `devices` parameter for this node lists the LUN. */
static bool fence_covers_lun(const struct state *s, const struct fence_device *f, uint32_t node,
                             const char *lun, size_t len)
{
    const char *list = fence_own(f->param, f->params, "devices", strlen("devices"), s->node[node].name);

    for (unsigned i = 0; i < f->params && list == NULL; i++) {
        list = strcmp(f->param[i].key, "devices") == 0 ? f->param[i].value : NULL;
    }
    while (list != NULL && *list != '\0') {
        size_t n = strcspn(list, ","), name_len;
        const char *name = fence_disk_name(list, n, &name_len);

        if (name != NULL && name_len == len && strncmp(name, lun, len) == 0) {
            return true;
        }
        list += n + (list[n] == ',');
    }
    return false;
}

/* Returns the next LUN of a space-separated list and its length, or NULL at the end. */
static const char *next_lun(const char **at, size_t *len)
{
    const char *lun = *at;

    *len = strcspn(lun, " ");
    *at = lun + *len + (lun[*len] == ' ');
    return *len > 0 ? lun : NULL;
}

static bool fence_covers_some_lun(const struct state *s, const struct fence_device *f, const char *names,
                                  uint32_t node)
{
    const char *at = names, *lun;
    size_t len;

    while ((lun = next_lun(&at, &len)) != NULL) {
        if (fence_covers_lun(s, f, node, lun, len)) {
            return true;
        }
    }
    return false;
}

/* Returns the LUNs that the VM's disk is known to be on, or else those of its volume. `vm` may be NULL. */
static const char *likely_luns_of_disk(const struct state *s, const struct vm *vm, const char *path)
{
    const struct vm_lun *lun = vm != NULL ? vm_lun(vm, path) : NULL;
    const struct volume *v = vm_volume(s, path);

    if (lun != NULL && lun->names != NULL) {
        return lun->names;
    }
    return v != NULL ? v->luns : "";
}

static const struct vm *find_vm_with_lun(const struct state *s, const char *path)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_lun(s->vm[i], path) != NULL) {
            return s->vm[i];
        }
    }
    return NULL;
}

bool fence_covers_disk(const struct state *s, const struct fence_device *f, const char *path)
{
    const char *names = likely_luns_of_disk(s, find_vm_with_lun(s, path), path);
    size_t len = 0;
    const char *lun = fence_disk_name(path, strlen(path), &len);

    for (node_set left = fence_has_keys(s, f) ? f->nodes : 0; left != 0; left &= left - 1) {
        uint32_t node = node_set_first(left);

        if (lun != NULL ? fence_covers_lun(s, f, node, lun, len) : fence_covers_some_lun(s, f, names, node)) {
            return true;
        }
    }
    return false;
}

/* Whether some fence device has blocked the node's access to the LUN. If `only_check_if_possible` is set,
 * returns instead whether a device that uses reservation keys would be able to block it. */
static bool lun_is_fenced(const struct state *s, uint32_t node, const char *lun, size_t len,
                          bool only_check_if_possible)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];
        node_set nodes = !only_check_if_possible ? f->cut : fence_has_keys(s, f) ? f->nodes : 0;

        if ((nodes & NODE_BIT(node)) != 0 && fence_covers_lun(s, f, node, lun, len)) {
            return true;
        }
    }
    return false;
}

static bool all_luns_are_fenced(const struct state *s, const char *names, uint32_t node,
                                bool only_check_if_possible)
{
    const char *at = names, *lun;
    size_t len;

    while ((lun = next_lun(&at, &len)) != NULL) {
        if (!lun_is_fenced(s, node, lun, len, only_check_if_possible)) {
            return false;
        }
    }
    return true;
}

bool volume_is_disk_fenced(const struct state *s, const struct volume *v, uint32_t node,
                           bool only_check_if_possible)
{
    if (v->luns[0] == '\0' || (v->on_luns & NODE_BIT(node)) == 0) {
        return false; /* the node has not reported this volume's LUNs; NFS has none */
    }
    return all_luns_are_fenced(s, v->luns, node, only_check_if_possible);
}

bool disk_is_fenced(const struct state *s, const struct vm *vm, const char *path, uint32_t node,
                    bool only_check_if_possible)
{
    const struct volume *v = vm_volume(s, path);
    const struct vm_lun *lun = vm_lun(vm, path);

    if (!disk_is_lun(s, path)) {
        return v != NULL && volume_is_disk_fenced(s, v, node, only_check_if_possible);
    }
    if (lun == NULL || lun->names == NULL || (lun->on.named & NODE_BIT(node)) == 0) {
        return false; /* the path may lead to any disk on that node */
    }
    return all_luns_are_fenced(s, lun->names, node, only_check_if_possible);
}

bool disk_fence_would_cover_vms(const struct state *s, uint32_t node)
{
    unsigned count;
    struct vm *const *vms = state_on(s, node, &count);

    for (unsigned i = 0; i < count; i++) {
        for (unsigned k = 0; k < vms[i]->disks; k++) {
            const char *path = vms[i]->disk[k];

            if (vm_volume(s, path) != NULL && !disk_is_fenced(s, vms[i], path, node, true)) {
                return false;
            }
        }
    }
    return true;
}

bool vm_is_disk_fenced(const struct state *s, const struct vm *vm, uint32_t node)
{
    if (!node_is_disk_fenced(s, node) || vm->copy != NULL || vm->disks == 0) {
        return false; /* a storage migration spreads the files over more volumes */
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        if (!disk_is_fenced(s, vm, vm->disk[i], node, false)) {
            return false;
        }
    }
    return true;
}

/* ---- the LUNs that nodes report for a volume ---- */

const char *volume_reported_luns(const struct state *s, const struct event *e)
{
    const char *luns = event_get(e, "luns");

    return luns != NULL && strlen(luns) < (s->level >= LUNS_LEVEL ? LUN_NAMES_SIZE : PATH_SIZE) ? luns : NULL;
}

bool volume_luns_differ(const struct volume *v, uint32_t node, const char *luns)
{
    bool same = luns != NULL && luns[0] != '\0' && strcmp(luns, v->luns) == 0;
    bool known = (v->on_luns & NODE_BIT(node)) != 0;
    bool first = luns != NULL && luns[0] != '\0' && (v->on_luns & ~NODE_BIT(node)) == 0;

    return same != known || (first && !same);
}

/* The first node that reports LUNs sets the volume's list. A node that reports other LUNs, or none, is not
 * covered by disk fencing, because it might reach the same files through another host. */
void volume_record_luns(struct volume *v, uint32_t node, const char *luns)
{
    bool some = luns != NULL && luns[0] != '\0';

    v->on_luns &= ~NODE_BIT(node);
    if (some && v->on_luns == 0) {
        text_copy(v->luns, sizeof v->luns, luns);
    }
    v->on_luns |= some && strcmp(luns, v->luns) == 0 ? NODE_BIT(node) : 0;
}

/* ---- reservation keys ---- */

node_set fence_nodes_awaiting_key(const struct state *s, const struct fence_device *f)
{
    return fence_has_keys(s, f) ? f->nodes & ~(f->keyed | f->failed | f->cut) : 0;
}

bool node_awaits_key_registration(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if ((fence_nodes_awaiting_key(s, s->fence[i]) & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

bool vm_uses_lun_covered_by_fence_device(const struct state *s, const struct vm *vm,
                                         const struct fence_device *f, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (fence_covers_some_lun(s, f, likely_luns_of_disk(s, vm, vm->disk[i]), node)) {
            return true;
        }
    }
    return false;
}

const struct fence_device *vm_find_fence_lacking_node_key(const struct state *s, const struct vm *vm,
                                                          uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if (fence_has_keys(s, f) && (f->nodes & ~f->keyed & NODE_BIT(node)) != 0 &&
            ((fence_nodes_awaiting_key(s, f) & NODE_BIT(node)) != 0 ||
             vm_uses_lun_covered_by_fence_device(s, vm, f, node))) {
            return f;
        }
    }
    return NULL;
}

node_set vm_nodes_lacking_fence_key(const struct state *s, const struct vm *vm)
{
    node_set open = 0, keyless = 0;

    for (unsigned i = 0; i < s->fences; i++) {
        open |= fence_has_keys(s, s->fence[i]) ? s->fence[i]->nodes & ~s->fence[i]->keyed : 0;
    }
    for (; open != 0; open &= open - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(open) + 1;

        keyless |=
            s->node[id].id != 0 && vm_find_fence_lacking_node_key(s, vm, id) != NULL ? NODE_BIT(id) : 0;
    }
    return keyless;
}
