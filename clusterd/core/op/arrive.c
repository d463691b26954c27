/*
 * arrive.c - migrates a VM into the cluster from an external host (H1). EV_CMD_VM_ADD with `from_uri`
 * begins the operation.
 *
 * From that entry on, the VM belongs to the cluster, but its state ABROAD_COMES prevents any start. A
 * node's agent migrates the VM in, paused, and reports the outcome. Either the external host has undefined
 * the VM (ABROAD_NO), or it still has the VM (ABROAD_STAYS), and the cluster then removes its own record.
 * If the outcome is unknown, the job is repeated until it is known.
 */
#include "core/op/op.h"

#include <string.h>

/* Whether no node has been given a job to fetch the VM yet. */
static bool import_has_not_started(const struct vm *vm)
{
    return vm->owner == 0 && vm->claims == 0 && vm->job == 0;
}

int vm_begin_import(struct apply *a, struct vm *vm)
{
    struct op *o = vm_begin_op(a, vm, OP_ARRIVE);

    if (o == NULL) {
        return a->out->rc;
    }
    o->to = a->e->to;
    external_record_unencrypted(a, o);
    vm->abroad = ABROAD_COMES;
    text_copy(vm->abroad_uri, sizeof vm->abroad_uri, event_get(a->e, "from_uri"));
    vm->abroad_limit = event_get_u64(a->e, "limit", 0);
    vm->wanted = event_get(a->e, "off") != NULL ? WANT_STOPPED : WANT_RUNNING;
    return 0;
}

bool vm_abandon_import(struct apply *a, struct vm *vm)
{
    if (vm->abroad != ABROAD_COMES || vm->op == 0 || vm->job != 0 || import_has_not_started(vm)) {
        return false;
    }
    vm->abroad = ABROAD_STAYS;
    vm->changed = a->index;
    vm->wait = false;
    return true;
}

/* Allows JOB_TAKE_OVER only for an incoming VM that might still be on the external host (H1). */
int check_vm_import_job(struct apply *a, const struct vm *vm)
{
    return vm->abroad == ABROAD_COMES
               ? 0
               : reject(a, RC_REFUSED, "VM '%s' is not being migrated into the cluster from an outside host",
                        vm->name);
}

void apply_vm_import_result(struct apply *a, struct vm *vm)
{
    const char *word = event_get(a->e, "abroad");
    struct op *o = state_op(a->s, vm->op);

    external_record_encryption(a, o);
    if (vm->abroad != ABROAD_COMES || word == NULL) {
        return;
    }
    if (strcmp(word, "no") == 0) {
        vm->abroad = ABROAD_NO;
        vm->abroad_limit = 0;
        memset(vm->abroad_uri, 0, sizeof vm->abroad_uri);
        memset(vm->abroad_text, 0, sizeof vm->abroad_text);
        vm_reset_failures(vm); /* forget the failed attempts to fetch the VM */
        if (!LEGACY_BELOW(a->s, 7)) {
            /* Schedule deletion of the agent's list of images (D3). */
            external_schedule_old_file_deletion(a, vm);
        }
        if (o != NULL && o->kind == OP_ARRIVE) {
            o->tries = 0;
            o->tried = 0;
            memset(o->error, 0, sizeof o->error);
        }
    } else if (strcmp(word, "there") == 0) {
        vm->abroad = ABROAD_STAYS;
    }
}

/* Refuses to cancel while the VM's location is unknown, because only this operation queries the external
 * host. */
static int check_import_cancellable(struct apply *a, struct op *o)
{
    const struct vm *vm = state_vm(a->s, o->subject);

    if (vm == NULL || vm->op != o->id || vm->abroad != ABROAD_COMES || vm->job != 0 ||
        import_has_not_started(vm)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 "it is not yet known whether VM '%s' is still on host '%s' outside the cluster; the cluster "
                 "keeps checking (H1)",
                 vm->name, vm->abroad_uri);
    advise(a, "to leave the VM on that host: clusterctl vm remove %s", vm->name);
    return RC_REFUSED;
}

/* Removes the VM from the cluster if it has stayed on the external host. */
static void handle_import_end(struct apply *a, const struct op *o)
{
    struct vm *vm = state_vm(a->s, o->subject);

    if (vm != NULL && vm->claims == 0 && vm->op == 0 &&
        (vm->abroad == ABROAD_STAYS || (vm->abroad == ABROAD_COMES && import_has_not_started(vm)))) {
        state_remove_vm(a->s, vm);
    } else if (vm != NULL && vm->abroad == ABROAD_COMES && vm->claims == 1 &&
               vm->claim[0].obs == OBS_RUNNING) {
        vm->abroad = ABROAD_NO; /* the source host turned out to be a node of this cluster */
    }
}

/* If no node has capacity for the VM any more, schedules a job that only finds out where the VM is (H1).
 * Returns false if no node can run that job. */
static bool emit_job_to_locate_incoming_vm(struct decide *d, const struct vm *vm)
{
    const struct place p = {.prefer = vm->owner};
    char why[TEXT_SIZE];
    bool soon = false;
    uint32_t node = place_choose(d, vm, &p, &soon, why);
    struct event *e =
        node != 0 ? decide_emit_job(d, vm, JOB_TAKE_OVER, node,
                                    "no node has capacity for the incoming VM any more; if the VM is still "
                                    "on its source host outside the cluster, it stays there (H1)")
                  : NULL;

    if (e != NULL) {
        e->flags = EVF_STAYS;
    }
    return node != 0;
}

static void emit_import_job(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct place p = {.prefer = o->to,
                            .only = o->to != 0 && o->state == OPS_QUEUED ? NODE_BIT(o->to) : 0,
                            .need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    bool soon = false;
    uint32_t node = vm->claims != 0 ? vm->claim[0].node : place_choose(d, vm, &p, &soon, why);

    if (vm->claims != 0) {
        text_format(why, sizeof why,
                    "the VM may have arrived on the node, but it may also still be on the source host "
                    "outside the cluster (H1)");
    }
    if (node != 0) {
        place_take(d, vm, node);
        text_format(text, sizeof text, "migrating the VM from external host '%.200s'; %.250s", vm->abroad_uri,
                    why);
        (void)decide_emit_job(d, vm, JOB_TAKE_OVER, node, text);
    } else if (!soon && import_has_not_started(vm)) {
        decide_op_failed(d, o, why);
    } else if (soon || !emit_job_to_locate_incoming_vm(d, vm)) {
        decide_note(d, "%s", why);
    }
}

static void decide_import_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->abroad == ABROAD_STAYS && vm->claims != 0) {
        struct event *e = decide_emit_job(
            d, vm, JOB_STOP, vm->claim[0].node,
            "the VM stays on the external host; removing the incomplete copy, which never ran (H1)");

        if (e != NULL) {
            e->flags = EVF_FORCE;
        }
    } else if (vm->abroad == ABROAD_STAYS) {
        decide_op_failed(d, o, "the VM remains on its source host outside the cluster");
    } else if (vm->abroad == ABROAD_COMES && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING) {
        decide_op_end(d, o, OPS_FAILED, "the VM is already running on a node of this cluster");
    } else if (vm->abroad == ABROAD_COMES && vm->unseen != 0) {
        decide_note(d, "node '%s' has not yet reported whether it is already running the VM (C1)",
                    decide_node_name(d, (uint32_t)__builtin_ctzll(vm->unseen) + 1));
    } else if (vm->abroad == ABROAD_COMES && vm->wait) {
        decide_note(d, "%s", vm->error);
    } else if (vm->abroad == ABROAD_COMES) {
        emit_import_job(d, vm, o);
    } else if (vm->wanted == WANT_STOPPED && vm->claims == 0) {
        decide_op_end(d, o, OPS_DONE, "the VM is now in the cluster and remains stopped");
    } else {
        decide_step_to_get_vm_running(d, vm, o);
    }
}

const struct op_driver op_arrive = {
    .cancel = check_import_cancellable, .ended = handle_import_end, .next_of_vm = decide_import_step};
