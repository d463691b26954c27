/* reboot.c - `vm reboot`: shuts the guest down and starts the VM again, which applies its pending changes. */
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/placement/impl.h"
#include "core/vm/images.h"
#include "core/vm/readiness.h"

static int check_vm_could_start_again(struct apply *a, const struct vm *vm)
{
    const char *missing = readiness_finding(a->s, vm, FINDING_MISSING_FILE);

    if (last_copy_reject_if_held_by_vm(a, vm) != 0 || disk_change_check_vm_may_start(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm_might_exist_elsewhere(vm)) { /* L1 */
        (void)reject(a, RC_REFUSED,
                     "VM '%s' could not start again until another node, host or site has reported that it "
                     "does not run the VM",
                     vm->name);
    } else if (missing != NULL && !vm_next_counts(vm)) { /* a pending change may remove that file */
        (void)reject(a, RC_REFUSED, "VM '%s' could not start again: %s", vm->name, missing);
    } else {
        return 0;
    }
    advise(a, "for details: clusterctl explain vm %s", vm->name);
    return RC_REFUSED;
}

static int begin_vm_reboot(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING || vm->wanted != WANT_RUNNING) {
        (void)reject(a, RC_REFUSED, "VM '%s' is %s; only a running VM can be rebooted", vm->name,
                     vm_state_text(a->s, vm));
        advise(a, "start it instead: clusterctl vm start %s", vm->name);
        return RC_REFUSED;
    }
    if (check_vm_could_start_again(a, vm) != 0) {
        return a->out->rc;
    }
    o = vm_begin_op(a, vm, OP_REBOOT);
    if (o == NULL) {
        return a->out->rc;
    }
    o->from = o->to = vm->claim[0].node; /* `to` keeps its capacity reserved while it is off */
    return 0;
}

/* Whether the QEMU process that ran when the operation began is gone. */
static bool has_shut_down(const struct vm *vm, const struct op *o)
{
    return vm->claims == 0 || vm->claim[0].index > o->id;
}

/* Whether a node could start the VM with its pending changes, once it has released its capacity. */
static bool placement_allows_start(const struct decide *d, const struct vm *vm, const struct op *o,
                                   char why[TEXT_SIZE])
{
    const struct place p = {.prefer = o->from, .need_room = true};
    struct decide after = *d;
    struct vm stopped = *vm;
    bool soon = false;

    after.used.mib[o->from] -= place_need_mib(d->s, vm);
    after.used.huge_mib[o->from] -= vm->reserved_huge_mib;
    after.used.cpus[o->from] -= vm->cpus;
    after.used.vms[o->from]--;
    stopped.claims = 0;
    stopped.reserved_on = 0;
    stopped.shared = 0; /* the copy would conflict with the running VM itself */
    if (vm_next_counts(vm)) {
        stopped.memory_mib = vm->next->memory_mib;
        stopped.cpus = vm->next->cpus;
        stopped.lacks = 0; /* the nodes report only on the current definition */
    }
    if (place_choose(&after, &stopped, &p, &soon, why) != 0 ||
        place_back(&after, &stopped, o->from, 0) != 0) {
        return true;
    }
    stopped.rules = 0; /* likewise; on its own node, the VM already obeys them */
    return place_fits(&after, &stopped, o->from, &p, &soon, why);
}

static void decide_vm_reboot_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE], text[TEXT_SIZE];

    if (vm->wanted != WANT_RUNNING) {
        decide_op_failed(d, o, "the VM's desired state is no longer 'running'");
    } else if (has_shut_down(vm, o)) {
        decide_step_to_get_vm_running(d, vm, o); /* starts only once the old claim is gone (S1) */
    } else if (op_is_spent(o) || vm->claim[0].obs != OBS_RUNNING) {
        decide_op_failed(d, o, "the VM is paused, so its guest cannot shut down");
    } else if (!placement_allows_start(d, vm, o, why)) {
        text_format(text, sizeof text, "the VM was not shut down, because it could not start again: %.300s",
                    why);
        decide_op_failed(d, o, text);
    } else {
        (void)stop_wait_decide_shutdown(d, vm, o, o->from, "a reboot of the VM was requested");
    }
}

const struct op_driver op_reboot = {
    .command = EV_CMD_VM_REBOOT, .begin = begin_vm_reboot, .next_of_vm = decide_vm_reboot_step};
