#include "core/op/replace.h"

#include <string.h>

#include "core/op/create.h"
#include "core/site/site.h"
#include "core/vm/template.h"

/* D17: memory, of a running or a saved VM, does not match the restored disks. */
static int check_vm_is_off(const struct state *s, const struct vm *vm, struct err *err)
{
    if (vm->saved.tag != 0 || vm->open_save.job != 0) {
        (void)err_set(err, RC_REFUSED,
                      "VM '%s' has a saved state, which is valid only with unchanged disks (S7)", vm->name);
        err_hint(err, "discard the saved state: clusterctl vm stop --force %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->claims != 0 || vm->job != 0 || vm->wanted == WANT_RUNNING) {
        (void)err_set(err, RC_REFUSED, "VM '%s' is %s", vm->name, vm_state_text(s, vm));
        err_hint(err, "stop the VM first: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->unseen != 0) {
        return err_set(err, RC_REFUSED, "a node has not yet reported whether it runs the VM (C1)");
    }
    if (vm->abroad != ABROAD_NO || vm_may_be_at_site(vm)) {
        (void)err_set(err, RC_REFUSED, "VM '%s' may be running outside this cluster (H1, H2)", vm->name);
        err_hint(err, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    return 0;
}

int replace_check_vm(const struct state *s, const struct vm *vm, struct err *err)
{
    if (check_vm_is_off(s, vm, err) != 0) {
        return RC_REFUSED;
    }
    if (vm->copy != NULL) {
        (void)err_set(err, RC_REFUSED, "the last storage migration of VM '%s' is still being cleaned up (D2)",
                      vm->name);
        err_hint(err, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < s->vms && vm_is_template(vm); i++) {
        if (vm_is_linked_clone_of(s->vm[i], vm)) {
            (void)err_set(err, RC_REFUSED, "VM '%s' is a linked clone of template '%s' (D10)", s->vm[i]->name,
                          vm->name);
            err_hint(err, "restore the backup as another VM, with --name NAME instead of --replace");
            return RC_REFUSED;
        }
    }
    return 0;
}

static int check_vm(struct apply *a, const struct vm *vm)
{
    a->out->rc = replace_check_vm(a->s, vm, &a->out->err);
    return a->out->rc;
}

static int begin_holding_vm(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o;

    if (vm == NULL || require_running_creation(a) == NULL || check_vm_not_busy(a, vm) != 0 ||
        check_vm(a, vm) != 0) {
        return a->out->rc;
    }
    o = vm_begin_op(a, vm, OP_REPLACE);
    if (o == NULL) {
        return a->out->rc;
    }
    o->parent = a->e->id;
    op_become(a, o, OPS_RUNNING);
    return 0;
}

/* What the cluster knows about the old disks does not apply to the new ones (D10, D15). */
static void forget_old_disks(const struct apply *a, struct vm *vm)
{
    if (vm->images.record != NULL) {
        vm->images.record[0] = '\0';
    }
    vm->images.changed = a->index;
    vm->images.sealed = false;
    memset(vm->images.refusal, 0, sizeof vm->images.refusal);
    memset(vm->reverting, 0, sizeof vm->reverting);
    vm_reset_failures(vm);
    vm->restarts = 0;
}

int cmd_vm_replace(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o = vm != NULL ? state_op(a->s, vm->op) : NULL;
    struct vm_next *d;

    if (vm == NULL || check_vm(a, vm) != 0) {
        return a->out->rc;
    }
    if (o == NULL || o->kind != OP_REPLACE || o->parent != a->e->id) {
        return reject(a, RC_REFUSED, "VM '%s' may have run or changed during the restore (D17)", vm->name);
    }
    if (!definition_is_whole(a->e) || strcmp(event_get(a->e, "uuid"), vm->uuid) != 0) {
        return reject(a, RC_BAD_INPUT, "the definition of VM '%s' is incomplete", vm->name);
    }
    d = definition_read(a);
    if (d == NULL || definition_check(a, d) != 0) {
        next_free(d);
        return a->out->rc;
    }
    definition_replace(a->s, vm, d);
    forget_old_disks(a, vm);
    a->out->op = o->id;
    op_finish(a, o, OPS_DONE, NULL);
    return 0;
}

void replace_end_with_creation(struct apply *a, const struct op *creation)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *o = &a->s->op[i];

        if (o->kind == OP_REPLACE && o->parent == creation->id && o->state < OPS_DONE) {
            op_finish(a, o, creation->state == OPS_CANCELLED ? OPS_CANCELLED : OPS_FAILED,
                      "the restore did not finish, so the VM is unchanged");
        }
    }
}

static int cancel_creation_too(struct apply *a, struct op *o)
{
    struct op *creation = state_op(a->s, o->parent);

    if (creation != NULL) {
        a->out->op = o->id;
        creation->cancel = true;
        op_finish(a, creation, OPS_CANCELLED, "cancelled by the operator");
    }
    return 0;
}

static void decide_while_holding_vm(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->claims != 0) {
        decide_op_end(d, o, OPS_FAILED, "the VM was started outside the cluster during the restore (D17)");
    } else {
        decide_note(d, "operation %llu is restoring the VM's disks", (unsigned long long)o->parent);
    }
}

const struct op_driver op_replace = {.command = EV_CMD_VM_HOLD,
                                     .begin = begin_holding_vm,
                                     .cancel = cancel_creation_too,
                                     .next_of_vm = decide_while_holding_vm};
