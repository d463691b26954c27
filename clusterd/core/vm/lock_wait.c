#include "core/vm/lock_wait.h"

#include <string.h>

/* L2: if the test cannot see the lock that refuses QEMU, the VM must not be started every two seconds. */
#define FALSE_REPORTS_MAX 3

bool vm_lock_is_on_new_disk(const struct state *s, const struct vm *vm)
{
    const struct vm_next *last = vm->last_run.definition;

    return !LEGACY_BELOW(s, 10) && vm->lock.met_on != 0 && last != NULL &&
           disks_have(vm->disk, vm->disks, vm->lock.disk) &&
           !disks_have(last->disk, last->disks, vm->lock.disk);
}

void lock_wait_record_lost_node(const struct state *s, struct vm *vm, uint32_t node)
{
    if (!LEGACY_BELOW(s, 9) && vm->claims == 0 && vm->wanted == WANT_RUNNING) {
        vm->lock = (struct vm_lock){.lost_node = node};
    }
}

/* `conflict` is the kind of lock, followed by the disk if the agent knows it. */
static void record_conflict(struct apply *a, struct vm *vm, const struct job *j, const char *conflict)
{
    const char *space = strchr(conflict, ' '), *disk = space != NULL ? space + 1 : "";
    struct node *lost = state_node(a->s, vm->lock.lost_node);

    if (strncmp(disk, vm->lock.disk, sizeof vm->lock.disk - 1) != 0) {
        vm->lock.reports = 0;
    }
    vm->lock.met_on = j->node;
    text_copy(vm->lock.disk, sizeof vm->lock.disk, disk);
    if (lost != NULL && lost->locks.state != RELEASE_DUE && !vm_lock_is_on_new_disk(a->s, vm)) {
        lost->locks.delayed_vm = true;
    }
}

void lock_wait_record_job_result(struct apply *a, struct vm *vm, const struct job *j)
{
    const char *conflict = event_get(a->e, "conflict");

    if (LEGACY_BELOW(a->s, 9) || !job_row(j->kind)->brings_up) {
        return;
    }
    if (a->e->num == 0) {
        memset(&vm->lock, 0, sizeof vm->lock);
    } else if (conflict != NULL && strcmp(conflict, "io-error") != 0) {
        record_conflict(a, vm, j, conflict);
    } else {
        vm->lock.met_on = 0;
    }
}

bool vm_waits_for_lock(const struct vm *vm)
{
    return vm->lock.met_on != 0 && vm->wanted == WANT_RUNNING &&
           (vm->claims == 0 || vm->claim[0].obs != OBS_RUNNING);
}

bool vm_lock_is_watched_by(const struct vm *vm, uint32_t node)
{
    return vm->wait && vm_waits_for_lock(vm) && vm->lock.met_on == node &&
           vm->lock.reports < FALSE_REPORTS_MAX;
}

int apply_vm_unlocked(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (vm == NULL || !vm_lock_is_watched_by(vm, a->e->origin) || vm->changed > a->e->index) {
        return reject(a, RC_REFUSED, "the report is obsolete, because the VM is not waiting for that lock");
    }
    vm->lock.reports++;
    vm->lock.met_on = 0;
    vm->wait = false;
    return 0;
}

const struct node *vm_lock_holder(const struct state *s, const struct vm *vm)
{
    return vm_lock_is_on_new_disk(s, vm) ? NULL : state_node(s, vm->lock.lost_node);
}
