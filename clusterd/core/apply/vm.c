/* vm.c - VMs are added, removed and set. */
#include "core/storage_move/copy.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/vm/backup.h"
#include "core/vm/images.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/vm/template.h"
#include "core/vm/pending_definition.h"

#include <stdlib.h>
#include <string.h>

int settings_take(struct apply *a, struct vm_settings *set)
{
    const struct event *e = a->e;

    for (unsigned i = 0; i < e->kvs; i++) {
        if (!definition_has_key(e->kv[i].key) && strcmp(e->kv[i].key, "start") != 0 &&
            (LEGACY_BELOW(a->s, 7) || strcmp(e->kv[i].key, "images") != 0) &&
            (LEGACY_BELOW(a->s, 9) || e->kind != EV_CMD_VM_EDIT ||
             strcmp(e->kv[i].key, "unconfirmed") != 0) &&
            (LEGACY_BELOW(a->s, 7) || e->kind != EV_CMD_VM_ADD || strcmp(e->kv[i].key, "lacks") != 0) &&
            (LEGACY_BELOW(a->s, 8) || e->kind != EV_CMD_VM_ADD || strcmp(e->kv[i].key, "linked_to") != 0) &&
            (a->s->level < UNENCRYPTED_LEVEL || e->kind != EV_CMD_VM_ADD ||
             strcmp(e->kv[i].key, "unencrypted") != 0) &&
            strcmp(e->kv[i].key, "wanted") != 0) {
            int rc = vm_settings_set(set, a->s->level, e->kv[i].key, e->kv[i].value, &a->out->err);

            if (rc != 0) {
                return a->out->rc = rc;
            }
        }
    }
    return backup_check_settings(a, set);
}

void settings_put(const struct apply *a, struct vm *vm, const struct vm_settings *set)
{
    backup_note_settings(a, vm, set);
    if (strcmp(set->check, vm->set.check) != 0) { /* G3: the new check must pass before it can act */
        memset(&vm->check, 0, sizeof vm->check);
    }
    vm->set = *set;
    hook_handle_new_settings(vm);
}

/* A new VM from the event; NULL: rejected. */
static struct vm *vm_read(struct apply *a)
{
    struct vm *vm = calloc(1, sizeof *vm);
    struct vm_next *d = vm != NULL ? definition_read(a) : NULL;

    if (vm == NULL) {
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    vm_settings_init(&vm->set);
    if (d == NULL || settings_take(a, &vm->set) != 0 ||
        order_check_start_after_list(a, a->e->subject, vm->set.start_after) != 0 ||
        definition_check(a, d) != 0) {
        next_free(d);
        vm_free(vm);
        return NULL;
    }
    text_copy(vm->name, sizeof vm->name, a->e->subject);
    text_copy(vm->uuid, sizeof vm->uuid, event_get(a->e, "uuid"));
    definition_take(vm, d);
    backup_note_new_vm(a, vm);
    if (pending_definition_read_from_event(a, vm) != 0 || images_init_record_of_added_vm(a, vm) != 0 ||
        vm_host_added(a, vm) != 0 || template_check_new_vm(a, vm) != 0) {
        vm_free(vm);
        return NULL;
    }
    return vm;
}

int cmd_vm_add(struct apply *a)
{
    const struct event *e = a->e;
    const char *uuid = event_get(e, "uuid"), *start = event_get(e, "start");
    const struct vm *other;
    struct vm *vm;

    if (!definition_is_whole(e)) {
        return reject(a, RC_BAD_INPUT, "the definition of VM '%s' is incomplete or invalid", e->subject);
    }
    if (event_get(e, "from_uri") != NULL && LEGACY_BELOW(a->s, 4)) {
        a->out->rc =
            refuse_level(&a->out->err, op_row(OP_ARRIVE)->word, op_row(OP_ARRIVE)->since, a->s->level);
        return a->out->rc;
    }
    if (state_vm(a->s, e->subject) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' already exists", e->subject);
        advise(a, "choose a different name with --name");
        return RC_REFUSED;
    }
    other = state_vm_by_uuid(a->s, uuid);
    if (other != NULL) {
        (void)reject(a, RC_REFUSED, "UUID %s already belongs to VM '%s'", uuid, other->name);
        advise(a, "remove the <uuid> element from the domain XML to generate a new UUID");
        return RC_REFUSED;
    }
    for (node_set left = state_leaving(a->s); left != 0; left &= left - 1) {
        const struct node *n = state_node(a->s, (uint32_t)__builtin_ctzll(left) + 1);

        if (n->state != NODE_OFFLINE) { /* C1: it could not be asked any more whether it runs there */
            (void)reject(a, RC_REFUSED, "node '%s' is being removed", n->name);
            advise(a, "try again when the node has been removed");
            return RC_REFUSED;
        }
    }
    vm = vm_read(a);
    if (vm == NULL) {
        return a->out->rc;
    }
    if (start != NULL && strcmp(start, "1") == 0 && shared_disk_check_vm_start(a, vm) != 0) {
        vm_free(vm);
        return a->out->rc;
    }
    if (state_add_vm(a->s, vm) != 0) {
        vm_free(vm);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    vm->changed = a->index;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (a->s->node[id].id != 0 && a->s->node[id].state != NODE_OFFLINE) {
            vm->unseen |= NODE_BIT(id); /* REQ-F7: it may run there already */
        }
    }
    state_touch(a->s, vm);
    if (event_get(e, "from_uri") != NULL) {
        return vm_begin_import(a, vm);
    }
    if (event_get_u64(e, "saved", 0) != 0 && vm->disks > 0) { /* H1: its memory has come along */
        vm->saved.tag = event_get_u64(e, "saved", 0);
        vm_saved_path(a->s, vm, vm->saved.path);
        vm->wanted = WANT_SAVED;
    }
    if (start != NULL && strcmp(start, "1") == 0) {
        return vm_begin_start_op(a, vm, 0);
    }
    return 0;
}

/* Operations name their VM, so a new VM of the same name would inherit these failures. */
void vm_clear_failed_nodes(struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < s->ops && !LEGACY_BELOW(s, 7); i++) {
        if (op_row(s->op[i].kind)->subject == OF_VM && strcmp(s->op[i].subject, vm->name) == 0) {
            s->op[i].tried = 0;
        }
    }
}

int check_vm_can_be_removed(struct apply *a, const struct vm *vm)
{
    if (vm->claims == 0 && vm->copy != NULL && !vm->copy->wait &&
        copy_list_deletable(a->s, vm, NULL) > 0) { /* else nobody would know */
        (void)reject(a, RC_REFUSED, "old disk files of VM '%s' are still waiting to be deleted", vm->name);
        advise(a, "try again in a moment");
        return RC_REFUSED;
    }
    if (vm->claims != 0 || vm->job != 0) {
        (void)reject(a, RC_REFUSED, "VM '%s' is %s", vm->name, vm_state_text(a->s, vm));
        advise(a, "stop the VM first: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->replica != NULL && !vm->replica->taken_over) {
        (void)reject(a, RC_REFUSED, "VM '%s' is still replicated to site '%s'", vm->name, vm->replica->site);
        advise(a, "remove the replica first: clusterctl replica remove %s", vm->name);
        return RC_REFUSED;
    }
    if (template_check_no_linked_clones(a, vm) != 0) {
        return RC_REFUSED;
    }
    if (vm->saved.tag != 0) {
        (void)reject(a, RC_REFUSED, "VM '%s' has a saved state, which would be lost", vm->name);
        advise(a, "start the VM, or discard its saved state: clusterctl vm stop --force %s", vm->name);
        return RC_REFUSED;
    }
    return 0;
}

void vm_remove_from_cluster(struct state *s, struct vm *vm)
{
    vm_clear_failed_nodes(s, vm);
    images_keep_record_of_removed_vm(s, vm);
    state_remove_vm(s, vm);
}

int cmd_vm_remove(struct apply *a)
{
    struct vm *vm = require_vm(a);

    if (vm != NULL && vm_abandon_import(a, vm)) {
        return 0;
    }
    if (vm != NULL) {
        external_cancel_op_for_removed_vm(a, vm);
    }
    if (vm == NULL || check_vm_not_busy(a, vm) != 0 || check_vm_can_be_removed(a, vm) != 0) {
        return a->out->rc;
    }
    vm_remove_from_cluster(a->s, vm);
    return 0;
}

int cmd_vm_set(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct vm_settings set;

    if (vm == NULL) {
        return a->out->rc;
    }
    set = vm->set;
    for (unsigned i = 0; i < a->e->kvs; i++) {
        int rc = vm_settings_set(&set, a->s->level, a->e->kv[i].key, a->e->kv[i].value, &a->out->err);

        if (rc != 0) {
            return a->out->rc = rc;
        }
    }
    if (set.host_cache == 0 && vm->set.host_cache != 0 && vm->claims != 0) {
        (void)reject(a, RC_REFUSED,
                     "host_cache cannot be changed to refuse while VM '%s' is active, because it may be "
                     "using the host's page cache (C4)",
                     vm->name);
        advise(a, "stop the VM before you set host_cache=refuse: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (template_check_settings(a, vm, &set) != 0) {
        return RC_REFUSED;
    }
    if (strcmp(set.start_after, vm->set.start_after) != 0 &&
        order_check_start_after_list(a, vm->name, set.start_after) != 0) {
        return a->out->rc;
    }
    if (backup_check_settings(a, &set) != 0) {
        return a->out->rc;
    }
    settings_put(a, vm, &set);
    return 0;
}

/* ---- decided, without an agent ---- */

int apply_consume(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);
    const struct op *o = vm ? state_op(a->s, vm->op) : NULL;

    /* C6, S7: committed before it may run; from here on the file is never restored again. What is to stop
     * does not run any more, and stays saved. */
    if (vm == NULL || !vm_is_saved(vm) || vm->claims != 1 || vm->job != 0 || vm->claim[0].obs != OBS_PAUSED ||
        vm->claim[0].half || (o != NULL && o->kind == OP_STOP)) {
        return reject(a, RC_REFUSED,
                      "the saved state of VM '%s' cannot be marked as used, because the VM is not waiting to "
                      "resume after a restore",
                      a->e->subject);
    }
    vm->saved.consumed = true;
    vm->changed = a->index;
    return 0;
}

int apply_void(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);
    struct op *o = vm ? state_op(a->s, vm->op) : NULL;
    bool word = o != NULL && o->kind == OP_STOP && (o->flags & EVF_FORCE) != 0;

    /* S7: a saved state is discarded only when the VM has crashed since it was consumed, or on an operator's
     * explicit word. */
    if (vm == NULL || vm->saved.tag == 0 || vm->claims != 0 || vm->job != 0 ||
        (!vm->saved.consumed && !word)) {
        return reject(a, RC_REFUSED,
                      "the saved state of VM '%s' cannot be discarded: there is none, the VM is not stopped "
                      "and idle, or it has not been restored yet and --force was not given",
                      a->e->subject);
    }
    vm->saved.tag = 0;
    vm->saved.consumed = false;
    if (LEGACY_BELOW(a->s, 2)) {
        vm->saved.path[0] = '\0'; /* else whoever starts it deletes the file */
    }
    vm->changed = a->index;
    return 0;
}

int apply_assign(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);
    struct op *o, *parent = state_op(a->s, a->e->id);

    if (vm == NULL || vm->claims != 0 || vm->job != 0 || state_node(a->s, a->e->to) == NULL) {
        return reject(a, RC_REFUSED,
                      "cannot change the owner node of VM '%s': the VM must exist and be stopped",
                      a->e->subject);
    }
    if (parent != NULL && parent->kind == OP_DRAIN) {
        vm->home = home_of(a->s, vm, parent->node);
    } else if (parent != NULL && parent->kind == OP_RESUME) {
        failback_give_up_vm(a->s, vm, parent);
    }
    vm->owner = a->e->to;
    vm->changed = a->index;
    if (vm->home == vm->owner) {
        vm->home = 0;
    }
    o = state_op(a->s, vm->op);
    if (o != NULL && o->kind == OP_MOVE) {
        o->to = a->e->to;
        op_finish(a, o, OPS_DONE, NULL);
    }
    return 0;
}
