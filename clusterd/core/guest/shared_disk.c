/*
 * shared_disk.c - <shareable/> disks, the only images that two QEMU processes may open for writing (S8).
 * QEMU does not lock them, so the cluster lets several VMs run on one only if they are in the same
 * `guests` rule.
 */
#include "core/fence/disk_fence.h"
#include "core/guest/guest.h"

#include <string.h>

#define DISK_BIT(i) (UINT64_C(1) << (i))

static uint64_t disk_mask_for_path(char (*disk)[PATH_SIZE], unsigned disks, const char *path)
{
    for (unsigned i = 0; i < disks && i < DISKS_MAX; i++) {
        if (strcmp(disk[i], path) == 0) {
            return DISK_BIT(i);
        }
    }
    return 0;
}

void shared_disks_parse(const struct event *e, const char *key_prefix, struct vm_next *definition)
{
    size_t len = strlen(key_prefix);

    definition->shared = definition->reserved = 0;
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *key = strncmp(e->kv[i].key, key_prefix, len) == 0 ? e->kv[i].key + len : "";

        if (strcmp(key, "shared") == 0) {
            definition->shared |= disk_mask_for_path(definition->disk, definition->disks, e->kv[i].value);
        } else if (strcmp(key, "reserved") == 0) {
            definition->reserved |= disk_mask_for_path(definition->disk, definition->disks, e->kv[i].value);
        }
    }
}

bool vm_shares_disk(const struct vm *vm, const char *path)
{
    return vm->shared != 0 && (vm->shared & disk_mask_for_path(vm->disk, vm->disks, path)) != 0;
}

bool vm_shares_or_will_share_disk(const struct vm *vm, const char *path)
{
    const struct vm_next *next = vm->next;

    return vm_shares_disk(vm, path) ||
           (next != NULL && (next->shared & disk_mask_for_path(next->disk, next->disks, path)) != 0);
}

/* ---- conflicts between VMs ---- */

/* Of the paths in `disk` that the bit mask `disk_mask` selects, returns the first that `vm` also has as a
 * shared disk, now or after a pending edit. Returns NULL if there is none. */
static const char *first_common_disk(char (*disk)[PATH_SIZE], unsigned disks, uint64_t disk_mask,
                                     const struct vm *vm)
{
    for (unsigned i = 0; i < disks; i++) {
        if ((disk_mask & DISK_BIT(i)) != 0 && vm_shares_or_will_share_disk(vm, disk[i])) {
            return disk[i];
        }
    }
    return NULL;
}

static bool vm_is_active_or_wanted_running(const struct vm *vm)
{
    return vm->claims != 0 || vm->wanted == WANT_RUNNING;
}

struct disk_conflict {
    const struct vm *vm; /* NULL: no conflict */
    const char *disk;
};

/* Finds a VM outside the guest cluster of `vm` that might be running on one of these shared disks. With
 * `include_vms_to_start`, also finds a VM that should be running. */
static struct disk_conflict find_disk_conflict(const struct state *s, const struct vm *vm,
                                               char (*disk)[PATH_SIZE], unsigned disks, uint64_t shared_mask,
                                               bool include_vms_to_start)
{
    unsigned n = 0;
    struct vm *const *sharing = shared_mask != 0 ? state_subset(s, VMS_SHARING, &n) : NULL;

    for (unsigned i = 0; i < n; i++) {
        const struct vm *other = sharing[i];
        bool fellow =
            other == vm || (vm_guests_rule(vm) != NULL && vm_guests_rule(vm) == vm_guests_rule(other));
        const char *path =
            !fellow && (include_vms_to_start ? vm_is_active_or_wanted_running(other) : other->claims != 0)
                ? first_common_disk(disk, disks, shared_mask, other)
                : NULL;

        if (path != NULL) {
            return (struct disk_conflict){other, path};
        }
    }
    return (struct disk_conflict){NULL, NULL};
}

/* Whether a VM outside this VM's guest cluster might be running on one of its shared disks (S8). */
bool shared_disk_has_conflict(const struct state *s, const struct vm *vm, char *why)
{
    struct disk_conflict r = find_disk_conflict(s, vm, vm->disk, vm->disks, vm->shared, false);

    if (r.vm != NULL && why != NULL) {
        text_format(why, TEXT_SIZE,
                    "VM '%s' uses shared disk '%.150s', and no 'guests' rule contains both VMs (S8)",
                    r.vm->name, r.disk);
    }
    return r.vm != NULL;
}

bool rule_separates(const struct rule *r, const struct vm *vm, const struct vm *other)
{
    if (r->kind != RULE_GUESTS || other == vm) {
        return r->kind == RULE_APART && other != vm;
    }
    /* SCSI reservations identify only the host, so two VMs that reserve one LUN need different hosts (G2). */
    return first_common_disk(vm->disk, vm->disks, vm->reserved, other) != NULL ||
           first_common_disk(other->disk, other->disks, other->reserved, vm) != NULL;
}

/* ---- commands ---- */

static int refuse_disk_conflict(struct apply *a, const struct vm *vm, struct disk_conflict r)
{
    if (r.vm == NULL) {
        return 0;
    }
    (void)reject(
        a, RC_REFUSED,
        "VM '%s' cannot share disk '%.200s' with VM '%s', because no 'guests' rule contains both (S8)",
        vm->name, r.disk, r.vm->name);
    advise(a, "if the guests coordinate their writes, list all of them: clusterctl rule add guests %s %s",
           r.vm->name, vm->name);
    return RC_REFUSED;
}

int shared_disk_check_vm_start(struct apply *a, const struct vm *vm)
{
    return refuse_disk_conflict(a, vm, find_disk_conflict(a->s, vm, vm->disk, vm->disks, vm->shared, true));
}

/* Rejects a LUN that both the guests and fence device f use, because the guests' reservations would
 * replace the hosts' (G2). */
static int check_lun_reservation_conflict(struct apply *a, const char *vm_name, char (*disk)[PATH_SIZE],
                                          unsigned disks, uint64_t reserved_mask,
                                          const struct fence_device *f)
{
    for (unsigned i = 0; i < disks; i++) {
        if ((reserved_mask & DISK_BIT(i)) != 0 && fence_covers_disk(a->s, f, disk[i])) {
            (void)reject(a, RC_REFUSED,
                         "LUN '%.200s' cannot be used both for the SCSI reservations of VM '%s' and by fence "
                         "device '%s' (G2)",
                         disk[i], vm_name, f->name);
            advise(a, "give the guest cluster a LUN that no fence device lists");
            return RC_REFUSED;
        }
    }
    return 0;
}

/* Checks an edited definition of a VM that is running or should be running. Such a VM would get the new
 * shared disks immediately, so they must not conflict with other VMs (S8, G2). */
static int check_active_vm_edit(struct apply *a, const struct vm *vm, const struct vm_next *new_definition)
{
    const struct rule *r = vm_guests_rule(vm);

    for (unsigned i = 0; r != NULL && i < r->vms; i++) {
        const struct vm *other = r->vm[i];
        const char *lun = other != vm && (other->reserved_on & vm->reserved_on) != 0
                              ? first_common_disk(new_definition->disk, new_definition->disks,
                                                  new_definition->reserved, other)
                              : NULL;

        if (lun != NULL) {
            (void)reject(a, RC_REFUSED,
                         "VMs '%s' and '%s' run on one node, so they cannot both reserve LUN '%.200s' (G2)",
                         vm->name, other->name, lun);
            advise(a, "migrate one of them first: clusterctl vm migrate %s", vm->name);
            return RC_REFUSED;
        }
    }
    return refuse_disk_conflict(a, vm,
                                find_disk_conflict(a->s, vm, new_definition->disk, new_definition->disks,
                                                   new_definition->shared, true));
}

int shared_disk_check_vm_definition(struct apply *a, const struct vm *vm,
                                    const struct vm_next *new_definition)
{
    for (unsigned i = 0; i < a->s->fences && new_definition->reserved != 0; i++) {
        if (check_lun_reservation_conflict(a, a->e->subject, new_definition->disk, new_definition->disks,
                                           new_definition->reserved, a->s->fence[i]) != 0) {
            return a->out->rc;
        }
    }
    return vm != NULL && new_definition->shared != 0 && vm_is_active_or_wanted_running(vm)
               ? check_active_vm_edit(a, vm, new_definition)
               : 0;
}

int shared_disk_check_fence_device(struct apply *a, const struct fence_device *f)
{
    unsigned n;
    struct vm *const *sharing = state_subset(a->s, VMS_SHARING, &n);

    for (unsigned i = 0; i < n; i++) {
        const struct vm *vm = sharing[i];
        const struct vm_next *next = vm->next;

        if (check_lun_reservation_conflict(a, vm->name, vm->disk, vm->disks, vm->reserved, f) != 0 ||
            (next != NULL &&
             check_lun_reservation_conflict(a, vm->name, next->disk, next->disks, next->reserved, f) != 0)) {
            return a->out->rc;
        }
    }
    return 0;
}

int shared_disk_check_rule_removal(struct apply *a, const struct rule *r)
{
    for (unsigned i = 0; r->kind == RULE_GUESTS && i < r->vms; i++) {
        const struct vm *vm = r->vm[i];

        for (unsigned k = 0; k < r->vms && vm_is_active_or_wanted_running(vm); k++) {
            const struct vm *other = r->vm[k];
            const char *disk =
                other != vm && vm_is_active_or_wanted_running(other) && vm->next != NULL
                    ? first_common_disk(vm->next->disk, vm->next->disks, vm->next->shared, other)
                    : NULL;

            if (disk == NULL && other != vm && vm_is_active_or_wanted_running(other)) {
                disk = first_common_disk(vm->disk, vm->disks, vm->shared, other);
            }
            if (disk != NULL) {
                (void)reject(a, RC_REFUSED,
                             "rule %llu lets VMs '%s' and '%s' run on shared disk '%.200s' (S8)",
                             (unsigned long long)r->id, vm->name, other->name, disk);
                advise(a, "stop all but one of these VMs first. To add members or change the heartbeat, "
                          "repeat 'clusterctl rule add guests' instead");
                return RC_REFUSED;
            }
        }
    }
    return 0;
}
