/*
 * apply.c - records whether a VM's guest OS responds, as seen from its host. A hung guest is reset if the
 * VM has on_hang=reset.
 */
#include "core/guest/guest.h"
#include "core/guest/boot.h"
#include "core/guest/crash.h"
#include "core/op/op.h"

void guest_forget(struct vm *vm)
{
    vm->guest = GUEST_UNKNOWN;
    vm->guest_at = 0;
    vm->guest_ms = 0;
    vm->check = (struct vm_check){.boot = vm->check.boot};
}

void guests_lost(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (vm_claim(a->s->vm[i], node) != NULL) {
            guest_forget(a->s->vm[i]);
            boot_record_node_loss(a, a->s->vm[i]);
        }
    }
}

int apply_vm_guest(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    const struct claim *c = vm != NULL ? vm_claim(vm, e->node) : NULL;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (e->node != e->origin || e->num >= GUESTS) {
        return reject(a, RC_BAD_INPUT,
                      "a report in the name of node %u about the guest of VM '%s' is ignored, because it "
                      "came from another node",
                      e->node, vm->name);
    }
    if (c == NULL || c->obs != OBS_RUNNING || e->index < c->index) {
        return reject(a, RC_REFUSED, "VM '%s' is no longer running on the reporting node", vm->name);
    }
    if (e->num == GUEST_HANGS && (vm->op != 0 || vm->job != 0 || e->index < vm->changed)) {
        return reject(a, RC_REFUSED,
                      "the report that VM '%s' is hung is ignored, because the VM is busy or its state has "
                      "changed since the check",
                      vm->name);
    }
    a->s->room += vm->guest != e->num; /* on a change, reconsider VMs that wait for this one to boot */
    vm->guest_ms = vm->guest == e->num ? vm->guest_ms : e->time_ms;
    vm->guest = (uint32_t)e->num;
    if (!vm->has_agent && e->num == GUEST_ANSWERS) {
        vm->has_agent = true;
        boot_record_first_agent_reply(vm);
    }
    if (a->s->level >= READY_LEVEL && e->num == GUEST_UNKNOWN && (e->flags & EVF_FORCE) != 0) {
        vm->has_agent = false; /* it was removed */
        vm->check.boot.started_ms = vm->set.check[0] != '\0' ? vm->check.boot.started_ms : 0;
        a->s->room++;
    }
    vm->guest_at = a->index;
    boot_record_progress(a, vm);
    return 0;
}

bool guest_hangs(const struct vm *vm)
{
    return vm->guest == GUEST_HANGS && vm->guest_at > vm->changed && vm->claims == 1 &&
           vm->claim[0].obs == OBS_RUNNING;
}

const char *guest_reset_reason(const struct vm *vm)
{
    if (failed_guest_was_resumed(vm)) {
        return "the guest was resumed after its watchdog had paused it, and counts as crashed";
    }
    if (guest_hangs(vm) && vm->set.on_hang == HANG_RESET) {
        return "the guest agent no longer responds and the guest shows no activity (on_hang=reset)";
    }
    return NULL;
}

bool guest_is_reset(const struct vm *vm)
{
    return guest_reset_reason(vm) != NULL && vm->wanted == WANT_RUNNING &&
           vm->restarts < vm->set.restart_limit;
}

int guest_reset(struct apply *a, struct vm *vm)
{
    if (!guest_is_reset(vm) || a->s->disarm.index != 0 || turn_find_member_delaying_reset(vm) != NULL) {
        return reject(a, RC_REFUSED,
                      "VM '%s' is not reset automatically: its guest is no longer hung, its settings no "
                      "longer allow a reset, or high availability is paused",
                      vm->name);
    }
    vm_count_restart(a, vm);
    member_take_turn(a, vm);
    return 0;
}
