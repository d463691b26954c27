/*
 * restart.c - migration by restart: shuts down a VM that can be neither live-migrated nor saved, and
 * starts it on another node (REQ-Q3). migrate.c begins the operation.
 */
#include "common/ipc.h"
#include "core/vm/images.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"

/* Rejects the command unless the operator has confirmed the restart with --restart. This runs after all
 * other checks, so the operator is asked to confirm only a restart that can happen. */
static int check_restart_confirmed(struct apply *a, const struct vm *vm)
{
    const struct node *to = state_node(a->s, a->e->to);

    if (last_copy_reject_if_held_by_vm(a, vm) != 0 || event_get(a->e, "restart") != NULL) {
        return a->out->rc;
    }
    (void)reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
    advise(a, IPC_RESTART_HINT "clusterctl vm migrate %s%s%s --restart", vm->name, to != NULL ? " --to " : "",
           to != NULL ? to->name : "");
    return RC_REFUSED;
}

static void emit_shutdown_job(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE], text[TEXT_SIZE];
    uint32_t to = choose_migration_target(d, vm, o, o->from, why);
    struct event *e;

    if (to == 0) {
        return;
    }
    text_format(text, sizeof text, "shutting down the VM to start it on another node; %.300s", why);
    e = stop_wait_decide_shutdown(d, vm, o, o->from, text);
    if (e != NULL) {
        e->to = to; /* reserves the capacity */
    }
}

static void decide_restart_migration_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct claim *c = &vm->claim[0];
    bool came_back = o->to == o->from;
    char why[TEXT_SIZE];

    if (vm->wanted != WANT_RUNNING) {
        decide_op_failed(d, o, "the VM's desired state is no longer 'running'");
    } else if (vm->claims == 0 || c->node != o->from || (came_back && c->obs != OBS_RUNNING)) {
        decide_step_to_get_vm_running(d, vm, o); /* starts only once the source's claim is gone (S1) */
    } else if (came_back) {
        text_format(why, sizeof why, "the VM was shut down, and started again on its source node: %.300s",
                    o->error[0] != '\0' ? o->error : "no other node could take it");
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, why);
    } else if (op_is_spent(o) || c->obs != OBS_RUNNING) {
        decide_op_failed(d, o, "the VM is paused, so its guest cannot shut down");
    } else if (vm_might_exist_elsewhere(vm)) {
        decide_op_failed(d, o,
                         "the VM was not shut down, because it cannot start until another node, host or site "
                         "has reported that it does not run the VM");
    } else {
        emit_shutdown_job(d, vm, o);
    }
}

const struct op_driver op_restart = {.check = check_restart_confirmed,
                                     .next_of_vm = decide_restart_migration_step};
