#include "core/quota.h"

#include <string.h>

#include "common/units.h"
#include "core/apply/apply.h"
#include "core/op/create.h"
#include "core/op/disk_change.h"

#define MIB (UINT64_C(1) << 20)

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t read_disk_mib(const struct event *e)
{
    const uint64_t bytes = event_get_u64(e, "disk_bytes", 0);

    return bytes / MIB + (bytes % MIB != 0);
}

static bool is_counted_for(const struct role *r, const char *vm)
{
    return r->level == ROLE_LEVEL_OWN && role_covers_vm(r, vm);
}

/* ---- the use ---- */

/* How often each of the VM's disks counts. `vm` may be NULL. */
static uint64_t count_copies(const struct vm *vm)
{
    return vm != NULL ? UINT64_C(1) + vm->size.snapshots : 1;
}

static struct resources use_of_vm(const struct vm *vm)
{
    return (struct resources){.memory_mib =
                                  larger(vm->memory_mib, vm->next != NULL ? vm->next->memory_mib : 0),
                              .cpus = larger(vm->cpus, vm->next != NULL ? vm->next->cpus : 0),
                              .disk_mib = vm->size.disk_mib * count_copies(vm)};
}

static bool is_uncommitted_creation(const struct op *o)
{
    return o->kind == OP_CREATE && o->state < OPS_DONE && o->phase != CREATE_COMMITTED;
}

/* A name has at most one. */
static const struct op *find_creation(const struct state *s, const char *vm)
{
    for (unsigned i = 0; i < s->ops; i++) {
        if (is_uncommitted_creation(&s->op[i]) && strcmp(s->op[i].subject, vm) == 0) {
            return &s->op[i];
        }
    }
    return NULL;
}

static void add_use(struct resources *sum, struct resources part, uint64_t copies)
{
    sum->memory_mib += part.memory_mib;
    sum->cpus += part.cpus;
    sum->disk_mib += part.disk_mib * copies;
}

struct resources quota_use(const struct state *s, const struct role *r)
{
    struct resources sum = {};

    for (unsigned i = 0; i < s->vms; i++) {
        if (is_counted_for(r, s->vm[i]->name)) {
            add_use(&sum, use_of_vm(s->vm[i]), 1);
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        if (is_uncommitted_creation(o) && is_counted_for(r, o->subject)) {
            add_use(&sum, o->adds, count_copies(state_vm(s, o->subject)));
        }
    }
    return sum;
}

/* ---- the quotas ---- */

/* A use above the quota, as after the quota was lowered, prevents only further growth of the same kind. */
static bool exceeds(uint64_t quota, uint64_t used, uint64_t added)
{
    return quota != 0 && added > excess(quota, used);
}

static int reject_size(struct apply *a, const struct role *r, const char *kind, uint64_t quota, uint64_t used,
                       uint64_t added)
{
    return reject(a, RC_REFUSED, "role '%s' uses %s of its %s quota of %s, and this needs %s more", r->name,
                  size_text(used).text, kind, size_text(quota).text, size_text(added).text);
}

static int check_role(struct apply *a, const struct role *r, struct resources added)
{
    const struct resources used = quota_use(a->s, r);

    if (exceeds(r->memory, used.memory_mib * MIB, added.memory_mib * MIB)) {
        (void)reject_size(a, r, "memory", r->memory, used.memory_mib * MIB, added.memory_mib * MIB);
    } else if (exceeds(r->disk, used.disk_mib * MIB, added.disk_mib * MIB)) {
        (void)reject_size(a, r, "disk", r->disk, used.disk_mib * MIB, added.disk_mib * MIB);
    } else if (exceeds(r->cpus, used.cpus, added.cpus)) {
        (void)reject(a, RC_REFUSED, "role '%s' uses %llu of its quota of %u vCPUs, and this needs %llu more",
                     r->name, (unsigned long long)used.cpus, r->cpus, (unsigned long long)added.cpus);
    } else {
        return 0;
    }
    advise(a, "remove VMs or snapshots, or ask an administrator for a larger quota; stopped VMs count too: "
              "clusterctl role mine");
    return RC_REFUSED;
}

/* Checks the roles that cover `name`, except those that already count it under `old_name` (may be NULL). */
static int check_roles(struct apply *a, const char *name, const char *old_name, struct resources added)
{
    for (unsigned i = 0; i < a->s->roles; i++) {
        const struct role *r = a->s->role[i];

        if (is_counted_for(r, name) && (old_name == NULL || !role_covers_vm(r, old_name)) &&
            check_role(a, r, added) != 0) {
            return RC_REFUSED;
        }
    }
    return 0;
}

/* ---- commands ---- */

static struct resources read_creation(const struct event *e)
{
    return (struct resources){.memory_mib = event_get_u64(e, "memory_mib", 0),
                              .cpus = event_get_u64(e, "cpus", 0),
                              .disk_mib = read_disk_mib(e)};
}

/* Only the worker learns the size of the disks. It reports them with its operation's ID before it copies. */
static int check_creation(struct apply *a, const struct vm *vm)
{
    const struct op *o = find_creation(a->s, a->e->subject);
    struct resources added = read_creation(a->e);

    if (a->e->id != 0 && o != NULL && (o->flags & EVF_OWNER) != 0) {
        added = (struct resources){.disk_mib = excess(added.disk_mib, o->adds.disk_mib)};
    } else if ((a->e->flags & EVF_OWNER) == 0 || o != NULL ||
               (vm != NULL && event_get(a->e, "template") != NULL)) {
        return 0; /* a taken name is refused, unless the command is a repetition, which adds nothing */
    }
    added.disk_mib *= count_copies(vm);
    return check_roles(a, a->e->subject, NULL, added);
}

static int check_edit(struct apply *a, const struct vm *vm)
{
    const struct resources used = use_of_vm(vm);
    const struct resources added = {.memory_mib =
                                        excess(event_get_u64(a->e, "memory_mib", 0), used.memory_mib),
                                    .cpus = excess(event_get_u64(a->e, "cpus", 0), used.cpus)};

    return check_roles(a, vm->name, NULL, added);
}

static bool has_disk_quota(const struct state *s, const char *vm)
{
    for (unsigned i = 0; i < s->roles; i++) {
        if (s->role[i]->disk != 0 && is_counted_for(s->role[i], vm)) {
            return true;
        }
    }
    return false;
}

static int check_snapshot(struct apply *a, const struct vm *vm)
{
    const struct op *creation = find_creation(a->s, vm->name);
    const uint64_t disk_mib = vm->size.disk_mib + (creation != NULL ? creation->adds.disk_mib : 0);

    if (vm->size.disk_mib == 0 && vm->size.measured == 0 && has_disk_quota(a->s, vm->name)) {
        (void)reject(a, RC_BUSY, "no node has measured the disks of VM '%s' for the quota yet", vm->name);
        advise(a, "try again in a moment");
        return RC_BUSY;
    }
    return check_roles(a, vm->name, NULL, (struct resources){.disk_mib = disk_mib});
}

static bool adds_snapshot(const struct event *e)
{
    return e->kind == EV_CMD_VM_DISK_CHANGE && disk_action_from_key(event_get(e, "action")) == SNAPSHOT_ADD;
}

static int check_command(struct apply *a)
{
    const struct vm *vm = state_vm(a->s, a->e->subject);

    if (a->e->kind == EV_CMD_CREATE) {
        return check_creation(a, vm);
    }
    if ((a->e->flags & EVF_OWNER) == 0 || vm == NULL) {
        return 0;
    }
    if (a->e->kind == EV_CMD_VM_RENAME && event_get(a->e, "to") != NULL) {
        return check_roles(a, event_get(a->e, "to"), vm->name, use_of_vm(vm));
    }
    if (a->e->kind == EV_CMD_VM_EDIT) {
        return check_edit(a, vm);
    }
    return adds_snapshot(a->e) ? check_snapshot(a, vm) : 0;
}

static void count_creation(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id != 0 ? a->e->id : a->index);

    if (o != NULL && a->e->id != 0) {
        o->adds.disk_mib = larger(o->adds.disk_mib, read_disk_mib(a->e));
    } else if (o != NULL) {
        o->adds = read_creation(a->e);
        o->flags |= a->e->flags & EVF_OWNER;
    }
}

static void forget_measurement(const struct apply *a, struct vm *vm)
{
    vm->size.measured = 0;
    vm->size.changed = a->index;
}

static void count_command(struct apply *a)
{
    const struct op *creation = create_is_commit(a->e->kind) ? state_op(a->s, a->e->id) : NULL;
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (a->e->kind == EV_CMD_CREATE) {
        count_creation(a);
    } else if (vm != NULL && creation != NULL) {
        vm->size.disk_mib += creation->adds.disk_mib;
        forget_measurement(a, vm);
    } else if (vm != NULL && a->e->kind == EV_CMD_VM_DISK_CHANGE) {
        vm->size.snapshots += adds_snapshot(a->e);
        forget_measurement(a, vm);
    }
}

int quota_apply_command(struct apply *a, int (*command)(struct apply *a))
{
    int rc;

    if (a->s->level < OWN_LEVEL) {
        return command(a);
    }
    rc = check_command(a);
    rc = rc != 0 ? rc : command(a);
    if (rc == 0) {
        count_command(a);
    }
    return rc;
}

void quota_release_snapshot(const struct state *s, struct vm *vm)
{
    vm->size.snapshots -= s->level >= OWN_LEVEL && vm->size.snapshots > 0;
}

/* ---- measurements ---- */

static struct hash hash_paths(struct hash h, char (*path)[PATH_SIZE], unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        h = hash_bytes(h, path[i], strlen(path[i]) + 1);
    }
    return h;
}

uint64_t quota_hash_disks(const struct vm *vm)
{
    const struct hash h = hash_paths((struct hash){}, vm->disk, vm->disks);

    return (vm_next_counts(vm) ? hash_paths(h, vm->next->disk, vm->next->disks) : h).lo | 1;
}

static bool disks_are_changing(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    return o != NULL && o->kind == OP_DISK_CHANGE;
}

bool quota_awaits_measurement(const struct state *s, const struct vm *vm)
{
    bool is_counted = false;

    for (unsigned i = 0; i < s->roles && !is_counted; i++) {
        is_counted = is_counted_for(s->role[i], vm->name);
    }
    return is_counted && vm->size.measured != quota_hash_disks(vm) && !disks_are_changing(s, vm);
}

int apply_vm_size(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);

    a->out->routine = true;
    if (vm == NULL || a->e->index < vm->size.changed || a->e->num != quota_hash_disks(vm) ||
        disks_are_changing(a->s, vm)) {
        return 0; /* out of date; the next measurement follows */
    }
    vm->size.disk_mib = read_disk_mib(a->e);
    vm->size.snapshots = (uint32_t)event_get_u64(a->e, "snapshots", 0);
    vm->size.measured = a->e->num;
    return 0;
}
