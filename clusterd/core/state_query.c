/* state_query.c - derives facts about nodes, VMs and volumes from the state. */
#include "core/state.h"

#include <string.h>

#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/volume/storage_driver.h"

const struct node *state_measured(const struct state *s, uint32_t id)
{
    for (uint32_t i = 1; i <= NODES_MAX && s->node[id].pace.line_kib_s == 0; i++) {
        if (s->node[i].id != 0 && s->node[i].pace.line_kib_s != 0) {
            return &s->node[i];
        }
    }
    return &s->node[id];
}

bool node_is_awaited(const struct node *n)
{
    return n->boot[0] == '\0';
}

const struct node *state_unlisted(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].unlisted) {
            return &s->node[id];
        }
    }
    return NULL;
}

const struct node *node_barred_by(const struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->jobs && n->state == NODE_JOINING && n->inventory_term == s->term; i++) {
        if (job_row(s->job[i].kind)->bars_node && s->job[i].to == n->id) {
            return &s->node[s->job[i].node];
        }
    }
    return NULL;
}

bool node_has_come(const struct state *s, const struct node *n)
{
    return n->inventory_term >= (LEGACY_BELOW(s, 2) ? s->term : s->cold.term);
}

unsigned state_fences_of(const struct state *s, uint32_t node)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->fences; i++) {
        n += (s->fence[i]->nodes & NODE_BIT(node)) != 0;
    }
    return n;
}

bool node_may_come(const struct state *s, const struct node *n)
{
    return !LEGACY_BELOW(s, 2) && s->startup &&
           (n->state == NODE_ONLINE
                ? !node_has_come(s, n)
                : (n->state == NODE_UNCLEAN || n->stopped) && n->loss < s->cold.index && !n->fence_wanted);
}

bool node_is_leaving(const struct state *s, const struct node *n)
{
    const struct op *o = n->op != 0 ? state_op(s, n->op) : NULL;

    return o != NULL && o->kind == OP_NODE_REMOVE && o->state < OPS_DONE;
}

node_set state_leaving(const struct state *s)
{
    node_set leaving = 0;

    for (uint32_t id = 1; id <= NODES_MAX && s->node_ops > 0; id++) {
        leaving |= s->node[id].id != 0 && node_is_leaving(s, &s->node[id]) ? NODE_BIT(id) : 0;
    }
    return leaving;
}

bool op_is_refuted(const struct op *o)
{
    return (o->phase & CONFIRM_OFF) == 0 && (o->recovery || (o->phase & CONFIRM_ON) != 0) &&
           (o->flags & EVF_FORCE) == 0;
}

const struct node *state_absent(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && n->state != NODE_JOINING && (n->state != NODE_ONLINE || node_may_come(s, n))) {
            return n;
        }
    }
    return NULL;
}

bool volume_is_tried(const struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_LOCK_TRY && strcmp(s->job[i].subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

bool vm_is_saved(const struct vm *vm)
{
    return vm->saved.tag != 0 && !vm->saved.consumed;
}

node_set vm_claim_set(const struct vm *vm)
{
    node_set set = 0;

    for (unsigned i = 0; i < vm->claims; i++) {
        set |= NODE_BIT(vm->claim[i].node);
    }
    return set;
}

bool node_holds_vms(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_claim(s->vm[i], node) != NULL) {
            return true;
        }
    }
    return false;
}

bool node_holds_mounts(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((s->volume[i]->held & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

uint64_t vm_move_waits(const struct state *s, const struct vm *vm)
{
    const struct op *o = !LEGACY_BELOW(s, 2) && vm->op ? state_op(s, vm->op) : NULL;

    return o != NULL && o->state == OPS_QUEUED && op_row(o->kind)->moves ? o->id : 0;
}

bool vm_is_found_paused(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->op ? state_op(s, vm->op) : NULL;

    return vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED && !vm->claim[0].ran &&
           (o == NULL || o->kind == OP_START);
}

bool vm_is_halted(const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED && vm->claim[0].halted && !vm->claim[0].half;
}

bool path_is_below(const char *path, const char *dir)
{
    size_t n = strlen(dir);

    return strncmp(path, dir, n) == 0 && path[n] == '/';
}

const struct volume *vm_volume(const struct state *s, const char *disk)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (path_is_below(disk, s->volume[i]->path)) {
            return s->volume[i];
        }
    }
    return NULL;
}

bool volume_has_files(const struct volume *v)
{
    return storage_has_capabilities(v, STORAGE_FILES);
}

const char *volume_has(const struct volume *v)
{
    return storage_driver_for_volume(v)->holds;
}

bool volume_is_exclusive(const struct volume *v)
{
    return storage_has_capabilities(v, STORAGE_HAND_OVER);
}

const char *vm_device(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && !volume_has_files(v)) {
            return vm->disk[i];
        }
    }
    return NULL;
}

const struct volume *vm_home_volume(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v == NULL || volume_has_files(v)) {
            return v;
        }
    }
    for (unsigned i = 0; i < s->volumes && vm->disks > 0; i++) {
        if (volume_has_files(s->volume[i]) && !volume_is_exclusive(s->volume[i]) && !s->volume[i]->removing) {
            return s->volume[i];
        }
    }
    return NULL;
}

uint64_t volume_low_bytes(uint64_t size)
{
    uint64_t few = UINT64_C(10) << 30, part = size / 1024; /* many VMs write to a huge one */

    few = part > few ? part : few;
    return size / 20 < few ? size / 20 : few;
}

const char *vm_missing_disk(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks && vm->disk_only_on != node; i++) {
        if (vm_volume(s, vm->disk[i]) == NULL) {
            return vm->disk[i];
        }
    }
    return NULL;
}

/* The state lists these files among the disks, so only libvirt's naming tells them apart. */
static const char *firmware_kind(const char *path)
{
    const char *suffix = strrchr(path, '.');

    if (strstr(path, "/libvirt/swtpm/") != NULL) {
        return "TPM state";
    }
    return strstr(path, "/qemu/nvram/") != NULL || (suffix != NULL && strcmp(suffix, ".fd") == 0)
               ? "UEFI variables file"
               : NULL;
}

bool path_is_firmware_state(const char *path)
{
    return firmware_kind(path) != NULL;
}

const char *path_kind(const char *path)
{
    return path_is_firmware_state(path) ? firmware_kind(path) : "disk";
}

bool disks_have(char (*disk)[PATH_SIZE], unsigned disks, const char *path)
{
    for (unsigned i = 0; i < disks; i++) {
        if (strcmp(disk[i], path) == 0) {
            return true;
        }
    }
    return false;
}

bool vm_savable(const struct state *s, const struct vm *vm)
{
    return vm->fixed[0] == '\0' && vm->shared == 0 && vm_home_volume(s, vm) != NULL;
}

bool vm_has_generation_id(const struct vm *vm)
{
    return strstr(vm->xml, "<genid") != NULL;
}

/* libvirt renews the generation ID at each restore, which the guest takes for a rollback. */
bool vm_prefers_quick_migration(const struct state *s, const struct vm *vm)
{
    return order_priority(vm) <= s->opt.quick_priority && !vm_has_generation_id(vm);
}

bool job_reports_suspension(const struct state *s, enum job_kind kind)
{
    return !LEGACY_BELOW(s, 9) && (kind == JOB_CHANGE_DISKS || kind == JOB_UPDATE);
}

bool vm_moves_saved(const struct state *s, const struct vm *vm)
{
    return vm_savable(s, vm) && (LEGACY_BELOW(s, 2) || vm->unseen == 0) && !member_must_not_pause(vm);
}

bool vm_uses_page_cache(const struct vm *vm)
{
    return vm->stuck_live || vm->set.host_cache != 0;
}

const char *vm_stuck_live(const struct vm *vm)
{
    return vm->stuck_live ? vm->restart
           : vm->set.host_cache != 0
               ? "its disks may write through their host's page cache (host_cache=accept)"
               : NULL;
}

bool vm_locks_proven(const struct state *s, const struct vm *vm, uint32_t x, uint32_t y)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v == NULL || (v->proven[x] & NODE_BIT(y)) == 0 || (v->proven[y] & NODE_BIT(x)) == 0) {
            return false;
        }
    }
    return vm->disks > 0 && vm->shared == 0; /* QEMU does not lock a shared disk */
}

/*
 * A node that joins under a fence agent (N1) may fence others meanwhile: when each waits for an agent of the
 * other's, or of one that is lost, somebody has to begin. What it runs itself does not matter for that (C3),
 * and with a libvirt that is dead it never says so.
 */
bool node_may_fence(const struct state *s, uint32_t node, uint32_t target)
{
    const struct node *n = state_node(s, node);

    return n != NULL && node != target && (LEGACY_BELOW(s, 2) || !node_is_leaving(s, n)) &&
           (n->state == NODE_ONLINE ||
            (n->state == NODE_JOINING && (!LEGACY_BELOW(s, 2) || n->inventory_term == s->term)));
}

uint32_t vm_where(const struct state *s, const struct vm *vm)
{
    const struct job *j = vm->job ? state_job(s, vm->job) : NULL;

    if (j != NULL && j->kind == JOB_MIGRATE) {
        return j->node;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].obs == OBS_RUNNING) {
            return vm->claim[i].node;
        }
    }
    return vm->claims ? vm->claim[0].node : 0;
}
