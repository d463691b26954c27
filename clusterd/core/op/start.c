/* start.c - `vm start`: boots a VM, or restores its saved state. */
#include "core/guest/guest.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/vm/resume.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/vm/template.h"

#include <string.h>

#define START_ON_NODE_LEVEL 11

int vm_begin_start_op(struct apply *a, struct vm *vm, uint32_t to)
{
    struct op *o = vm_begin_op(a, vm, OP_START);

    if (o == NULL) {
        return a->out->rc;
    }
    o->to = to;
    if (!LEGACY_BELOW(a->s, 7)) {
        o->phase |= vm->wanted != WANT_RUNNING ? START_WAS_OFF : 0;
        o->phase |= event_get(a->e, "confirm_images") != NULL ? START_CONFIRMED : 0;
        memset(vm->images.refusal, 0, sizeof vm->images.refusal);
    }
    memset(vm->saved.refusal, 0, sizeof vm->saved.refusal);
    if (a->s->level >= START_ON_NODE_LEVEL && a->e->kind == EV_CMD_VM_START && a->e->to != 0) {
        o->phase |= START_ON_NODE;
    }
    vm_reset_failures(vm);
    vm->stop.forced = false;
    vm_set_wanted_running(vm);
    vm->suspended = false;
    vm->conflicts = 0;
    vm->room.plans = 0;
    vm->room.awaited_host = 0;
    resume_reset_failure_counts(vm);
    vm->restarts = vm->nodes_lost_in_start = 0;
    return 0;
}

/* Checks the node that the operator named. If a disk path refers to different devices on different nodes,
 * naming a node selects that node's device (D1). */
static int check_requested_node(struct apply *a, struct vm *vm, uint32_t to)
{
    uint64_t ran = vm->files_ran;
    node_set lacks = vm->lacks, lacks_feature = vm->lacks_feature;

    /* If no node reports having the host features that the VM needs, the reports might be wrong. Ignore
     * this node's report, and let libvirt decide. */
    if (vm_host_nowhere(a->s, vm)) {
        vm_host_doubt(vm, NODE_BIT(to));
    }
    if (ran == 0 && vm->claims == 0 && vm_device(a->s, vm) != NULL && vm->files != NULL &&
        vm->files[to] != 0) {
        vm_host_starts(vm, to);
    }
    if (check_vm_target_node(a, vm, to) != 0) {
        vm->files_ran = ran;
        vm->lacks = lacks;
        vm->lacks_feature = lacks_feature;
    }
    return a->out->rc;
}

static int begin_wake_or_refuse_start(struct apply *a, struct vm *vm)
{
    uint32_t node = vm->claim[0].node;
    char hint[TEXT_SIZE];

    if (vm->condition == CONDITION_SLEEPING && (a->e->to == 0 || a->e->to == node)) {
        return vm_begin_start_op(a, vm, node);
    }
    (void)reject(a, RC_REFUSED, "VM '%s' is already running on node '%s'", vm->name, a->s->node[node].name);
    if (vm_is_frozen(vm)) {
        condition_freeze_hint(a->s, vm, hint);
        advise(a, "%s; %.300s", condition_text(vm->condition), hint);
    }
    return RC_REFUSED;
}

static int begin_requested_vm_start(struct apply *a)
{
    struct vm *vm = require_vm(a);

    if (vm == NULL || check_vm_not_busy(a, vm) != 0 || template_check_vm_may_start(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && vm->wanted == WANT_RUNNING) {
        return begin_wake_or_refuse_start(a, vm);
    }
    if (vm->abroad != ABROAD_NO) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' may be on host '%s' outside the cluster; the cluster keeps checking whether it "
                     "is there (H1)",
                     vm->name, vm->abroad_uri);
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (replica_check_vm_may_start(a, vm) != 0 || disk_change_check_vm_may_start(a, vm) != 0 ||
        (vm->claims == 0 && shared_disk_check_vm_start(a, vm) != 0)) {
        return a->out->rc;
    }
    if (a->e->to != 0 && check_requested_node(a, vm, a->e->to) != 0) {
        return a->out->rc;
    }
    return vm_begin_start_op(a, vm, a->e->to);
}

static void revert_wanted_state_after_start(struct vm *vm, bool cancelled)
{
    if (cancelled && vm->claims == 0) {
        vm->wanted = vm_is_saved(vm) ? WANT_SAVED : WANT_STOPPED;
    }
}

bool start_has_named_node(const struct op *o)
{
    return o->kind == OP_START && (o->phase & START_ON_NODE) != 0;
}

void start_handle_lost_node(const struct state *s, const struct vm *vm)
{
    struct op *o = state_op(s, vm->op);

    if (o != NULL && start_has_named_node(o)) {
        o->phase &= ~START_ON_NODE;
    }
}

/* A VM that was off stays off if the named node could not start it. A recovery would start it elsewhere. */
static void handle_vm_start_end(struct apply *a, const struct op *o)
{
    const uint32_t both = START_ON_NODE | START_WAS_OFF;
    struct vm *vm = state_vm(a->s, o->subject);

    if (vm != NULL && o->state == OPS_FAILED && (o->phase & both) == both && vm->claims == 0) {
        revert_wanted_state_after_start(vm, true);
        vm->wait = false;
    }
}

static void decide_vm_start_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->condition != CONDITION_SLEEPING || vm->claim[0].obs != OBS_RUNNING || op_is_automatic(o)) {
        decide_step_to_get_vm_running(d, vm, o);
    } else if (o->cancel || o->tries > 0) {
        decide_op_failed(d, o, "");
    } else {
        (void)decide_emit_job(d, vm, JOB_WAKE, vm->claim[0].node, condition_text(vm->condition));
    }
}

const struct op_driver op_start = {.command = EV_CMD_VM_START,
                                   .begin = begin_requested_vm_start,
                                   .undone = revert_wanted_state_after_start,
                                   .ended = handle_vm_start_end,
                                   .next_of_vm = decide_vm_start_step};
