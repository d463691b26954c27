#include "core/guest/guest.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/state.h"

#include "core/volume/storage_driver.h"

#include <stdlib.h>
#include <string.h>

#include "core/state_edit.h"

struct state *state_new(void)
{
    struct state *s = calloc(1, sizeof *s);

    if (s != NULL) {
        s->level = 1;
        s->look_all = true;
        s->room = 1;
        options_init(&s->opt);
        s->opt.startup_grace_ms = STARTUP_GRACE_1_MS; /* until level_raise() */
    }
    return s;
}

void next_free(struct vm_next *d)
{
    if (d != NULL) {
        free(d->xml);
        free(d->disk);
        free(d->network);
        free(d);
    }
}

void copy_free(struct vm_copy *c)
{
    if (c != NULL) {
        free(c->file);
        free(c);
    }
}

void vm_free(struct vm *vm)
{
    if (vm != NULL) {
        next_free(vm->next);
        copy_free(vm->copy);
        free(vm->away);
        free(vm->replica);
        free(vm->files);
        for (uint32_t id = 1; id <= NODES_MAX && vm->lacks_why != NULL; id++) {
            free(vm->lacks_why[id]);
        }
        free(vm->lacks_why);
        free(vm->images.record);
        free(vm->xml);
        free(vm->disk);
        free(vm->network);
        free(vm->rule);
        free(vm);
    }
}

void fence_free(struct fence_device *f)
{
    if (f == NULL) {
        return;
    }
    for (unsigned i = 0; i < f->params; i++) {
        free(f->param[i].key);
        free(f->param[i].value);
    }
    free(f->param);
    free(f);
}

void alert_free(struct alert *al)
{
    if (al == NULL) {
        return;
    }
    for (unsigned i = 0; i < al->params; i++) {
        free(al->param[i].key);
        free(al->param[i].value);
    }
    free(al->param);
    free(al);
}

void rule_free(struct rule *r)
{
    if (r != NULL) {
        free(r->vm);
        free(r);
    }
}

void state_free(struct state *s)
{
    if (s == NULL) {
        return;
    }
    for (unsigned i = 0; i < s->rules; i++) {
        rule_free(s->rule[i]);
    }
    free(s->rule);
    free(s->touched);
    free(s->look);
    for (unsigned i = 0; i < VM_SUBSETS; i++) {
        free(s->subset[i].vm);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        free(s->on[id].vm);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        vm_free(s->vm[i]);
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        free(s->volume[i]);
    }
    for (unsigned i = 0; i < s->fences; i++) {
        fence_free(s->fence[i]);
    }
    for (unsigned i = 0; i < s->alerts; i++) {
        alert_free(s->alert[i]);
    }
    for (unsigned i = 0; i < s->notices; i++) {
        free(s->notice[i]);
    }
    for (unsigned i = 0; i < s->sites; i++) {
        free(s->site[i]);
    }
    for (unsigned i = 0; i < s->networks; i++) {
        free(s->network[i]);
    }
    processors_free(s);
    images_free_removed(s);
    free(s->alert);
    free(s->notice);
    free(s->site);
    free(s->network);
    free(s->vm);
    free(s->by_uuid);
    free(s->volume);
    free(s->fence);
    free(s->op_store);
    free(s->job);
    free(s);
}

/* ---- finding ---- */

unsigned list_position(void *const *objects, unsigned n, size_t offset, const char *name, bool *found)
{
    unsigned lo = 0, hi = n;

    *found = false;
    if (n > 0 && strcmp((const char *)objects[n - 1] + offset, name) < 0) {
        return n; /* lists are often filled in their order */
    }
    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;
        int c = strcmp((const char *)objects[mid] + offset, name);

        if (c == 0) {
            *found = true;
            return mid;
        }
        if (c < 0) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return lo;
}

static void *find(void *const *objects, unsigned n, size_t offset, const char *name)
{
    bool found;
    unsigned at = list_position(objects, n, offset, name, &found);

    return found ? objects[at] : NULL;
}

const struct node *state_measured(const struct state *s, uint32_t id)
{
    for (uint32_t i = 1; i <= NODES_MAX && s->node[id].pace.line_kib_s == 0; i++) {
        if (s->node[i].id != 0 && s->node[i].pace.line_kib_s != 0) {
            return &s->node[i];
        }
    }
    return &s->node[id];
}

struct node *state_node(const struct state *s, uint32_t id)
{
    if (id == 0 || id > NODES_MAX || s->node[id].id == 0) {
        return NULL;
    }
    return (struct node *)(uintptr_t)&s->node[id];
}

struct node *state_node_by_name(const struct state *s, const char *name)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        struct node *n = state_node(s, id);

        if (n != NULL && strcmp(n->name, name) == 0) {
            return n;
        }
    }
    return NULL;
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
        if (s->job[i].kind == JOB_FENCE && s->job[i].to == n->id) {
            return &s->node[s->job[i].node];
        }
    }
    return NULL;
}

bool node_has_come(const struct state *s, const struct node *n)
{
    return n->inventory_term >= (s->level >= 2 ? s->cold.term : s->term);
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
    return s->level >= 2 && s->startup &&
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

struct vm *state_vm(const struct state *s, const char *name)
{
    return find((void *const *)s->vm, s->vms, offsetof(struct vm, name), name);
}

struct vm *state_vm_by_uuid(const struct state *s, const char *uuid)
{
    return find((void *const *)s->by_uuid, s->vms, offsetof(struct vm, uuid), uuid);
}

struct volume *state_volume(const struct state *s, const char *name)
{
    return find((void *const *)s->volume, s->volumes, offsetof(struct volume, name), name);
}

struct fence_device *state_fence(const struct state *s, const char *name)
{
    return find((void *const *)s->fence, s->fences, offsetof(struct fence_device, name), name);
}

struct site *state_site(const struct state *s, const char *name)
{
    return find((void *const *)s->site, s->sites, offsetof(struct site, name), name);
}

struct network *state_network(const struct state *s, const char *name)
{
    return find((void *const *)s->network, s->networks, offsetof(struct network, name), name);
}

struct alert *state_alert(const struct state *s, const char *name)
{
    return find((void *const *)s->alert, s->alerts, offsetof(struct alert, name), name);
}

const struct fence_device *state_fence_next(const struct state *s, uint32_t node, uint32_t level,
                                            const char *after)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if (f->level == level && (f->nodes & NODE_BIT(node)) != 0 && strcmp(f->name, after) > 0) {
            return f;
        }
    }
    return NULL;
}

bool op_is_refuted(const struct op *o)
{
    return (o->phase & CONFIRM_OFF) == 0 && (o->recovery || (o->phase & CONFIRM_ON) != 0) &&
           (o->flags & EVF_FORCE) == 0;
}

struct op *state_op(const struct state *s, uint64_t id)
{
    unsigned lo = 0, hi = s->ops;

    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;

        if (s->op[mid].id == id) {
            return &s->op[mid];
        }
        if (s->op[mid].id < id) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return NULL;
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

struct job *state_job(const struct state *s, uint64_t id)
{
    unsigned lo = 0, hi = s->jobs; /* ids are indexes of entries, so they grow */

    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;

        if (s->job[mid].id == id) {
            return &s->job[mid];
        }
        if (s->job[mid].id < id) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return NULL;
}

struct rule *state_rule(const struct state *s, uint64_t id)
{
    for (unsigned i = 0; i < s->rules; i++) {
        if (s->rule[i]->id == id) {
            return s->rule[i];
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

struct claim *vm_claim(const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node == node) {
            return (struct claim *)(uintptr_t)&vm->claim[i];
        }
    }
    return NULL;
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
    const struct op *o = s->level >= 2 && vm->op ? state_op(s, vm->op) : NULL;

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

/* ---- derived ---- */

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
    return storage_can(v, STORAGE_FILES);
}

const char *volume_has(const struct volume *v)
{
    return storage_driver(v)->holds;
}

bool volume_is_exclusive(const struct volume *v)
{
    return storage_can(v, STORAGE_HAND_OVER);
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

bool vm_moves_saved(const struct state *s, const struct vm *vm)
{
    return vm_savable(s, vm) && (s->level < 2 || vm->unseen == 0) && !member_must_run(vm);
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

    return n != NULL && node != target && (s->level < 2 || !node_is_leaving(s, n)) &&
           (n->state == NODE_ONLINE ||
            (n->state == NODE_JOINING && (s->level >= 2 || n->inventory_term == s->term)));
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
