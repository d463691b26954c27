/* vm.c - checks that several `vm` commands share, and helpers that begin an operation on a VM. */
#include "core/exclusive/exclusive.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/volume/volume_identity.h"
#include "core/vm/processor.h"
#include "core/vm/template.h"
#include "core/volume/luns.h"

struct vm *require_vm(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (vm == NULL) {
        (void)reject(a, RC_NOT_FOUND, "VM '%s' does not exist", a->e->subject);
        advise(a, "list the VMs: clusterctl vm list");
    }
    return vm;
}

int check_vm_not_busy(struct apply *a, const struct vm *vm)
{
    const struct op *o = state_op(a->s, vm->op);

    if (o != NULL) {
        /* volume_drain_record_vm_refusal() stores this text in the state, hence WORDING(). */
        (void)reject(a, RC_REFUSED,
                     WORDING(a->s, "VM '%s' is busy with a '%s' operation (ID %llu)",
                             "VM '%s' is busy: %s since operation %llu"),
                     vm->name, op_row(o->kind)->word, (unsigned long long)o->id);
        advise(a,
               "wait for the operation (clusterctl ops wait %llu), or cancel it: clusterctl ops cancel %llu",
               (unsigned long long)o->id, (unsigned long long)o->id);
        return RC_REFUSED;
    }
    return 0;
}

/* LEGACY: the memory in use on each node, without what queued operations have reserved. */
static void compute_usage_as_feature_level_1(const struct state *s, struct usage *u)
{
    *u = s->used;
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];
        const struct op *o = state_op(s, vm->op);

        if (o != NULL && o->state == OPS_QUEUED && o->to != 0 &&
            (vm->reserved_on & ~vm_claim_set(vm) & NODE_BIT(o->to)) != 0) {
            u->mib[o->to] -= vm->reserved_mib;
        }
    }
}

void advise_sharing(struct apply *a, const struct vm *vm, const char *path)
{
    if (path_is_firmware_state(path)) {
        advise(a,
               "a restart moves it to the VM's volume: clusterctl vm stop %s; then: clusterctl vm start %s",
               vm->name, vm->name);
    } else {
        advise(a, "move the disk to a shared volume while the VM is running (virsh blockcopy --pivot), or "
                  "merge it if it is a snapshot overlay (virsh blockcommit --pivot)");
    }
}

int check_has_disks(struct apply *a, const struct vm *vm, uint32_t node)
{
    const char *disk = vm_missing_disk(a->s, vm, node);
    char why[TEXT_SIZE];

    if (vm_host_lacks(a->s, vm, node, why)) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name,
                     a->s->node[node].name, why);
        advise(a, "see which nodes can run the VM: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (vm_machine_type_missing_on_node(a->s, vm, node, why)) {
        return reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name,
                      a->s->node[node].name, why);
    }
    if (vm_cpu_is_incompatible_with_node(a->s, vm, node, why)) { /* CPU compatibility (REQ-L9) */
        (void)reject(a, RC_REFUSED, "VM '%s' is not compatible with the CPU of node '%s': %s", vm->name,
                     a->s->node[node].name, why);
        advise(a,
               "choose another node, or select a CPU model that all nodes support and then restart the VM: "
               "clusterctl vm set %s cpu=cluster",
               vm->name);
        return RC_REFUSED;
    }
    if (disk != NULL) {
        (void)reject(a, RC_REFUSED,
                     "%s '%.200s' of VM '%s' is not on a shared volume, so node '%s' cannot access it",
                     path_kind(disk), disk, vm->name, a->s->node[node].name);
        advise_sharing(a, vm, disk);
        return RC_REFUSED;
    }
    return 0;
}

/* Only the node that has mounted an exclusive volume can run its VMs (D5). */
int refuse_vm_bound_to_exclusive_volume(struct apply *a, const struct vm *vm, const struct volume *v)
{
    const char *on = v->online != 0 ? a->s->node[__builtin_ctzll(v->online) + 1].name : NULL;
    const struct vm *user;

    if (on == NULL) {
        return reject(a, RC_REFUSED, "volume '%s' of VM '%s' is not mounted%s%.300s", v->name, vm->name,
                      v->error[0] ? ": " : "", v->error);
    }
    (void)reject(a, RC_REFUSED,
                 "VM '%s' is stored on exclusive volume '%s', which is mounted only on node '%s'", vm->name,
                 v->name, on);
    user = exclusive_find_vm_using_volume(a->s, v, node_set_first(v->online));
    if (!LEGACY_BELOW(a->s, 7) && user != NULL && user->claims != 0) {
        advise(
            a,
            "to move the volume and all its VMs, migrate a running one: clusterctl vm migrate %s --to NODE",
            user->name);
    } else {
        advise(a, "to move the volume and all its VMs to another node: clusterctl node drain %s", on);
    }
    return RC_REFUSED;
}

int check_node_accepts_vms(struct apply *a, uint32_t id)
{
    const struct node *n = the_node(a, id);

    if (n == NULL) {
        return a->out->rc;
    }
    if (n->state != NODE_ONLINE) {
        return reject(a, RC_REFUSED, "node '%s' is %s", n->name, node_state_text(a->s, n));
    }
    if (n->mode != MODE_ACTIVE) {
        (void)reject(a, RC_REFUSED, "node '%s' is %s", n->name, node_mode_key(n->mode));
        advise(a, "let the node accept VMs again: clusterctl node resume %s", n->name);
        return RC_REFUSED;
    }
    return 0;
}

int check_vm_target_node(struct apply *a, const struct vm *vm, uint32_t id)
{
    struct usage u = a->s->used;
    enum place_bar bar;
    char why[TEXT_SIZE];

    if (check_node_accepts_vms(a, id) != 0) {
        return a->out->rc;
    }
    const struct node *n = &a->s->node[id];

    if (LEGACY_BELOW(a->s, 2)) {
        compute_usage_as_feature_level_1(a->s, &u);
    }
    bar = place_barred(a->s, &u, vm, id, why);
    if (bar != BAR_NONE) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name, n->name, why);
        advise(a, "%s",
               bar == BAR_ROOM ? "choose another node, or migrate other VMs off this node to free capacity"
                               : "find the rule that blocks the VM (clusterctl rule list), and remove it if "
                                 "it is not needed: clusterctl rule remove RULE");
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(a->s, vm->disk[i]);

        if (v != NULL && volume_is_exclusive(v) && exclusive_event_moves_volume_with_vm(a, vm)) {
            continue;
        }
        if (v != NULL && (v->online & NODE_BIT(id)) == 0 && volume_is_exclusive(v)) {
            return refuse_vm_bound_to_exclusive_volume(a, vm, v);
        }
        if (v != NULL && (v->online & NODE_BIT(id)) == 0) {
            const char *error = volume_error_on(v, NODE_BIT(id));

            return reject(a, RC_REFUSED, "volume '%s' is not online on node '%s'%s%.300s", v->name, n->name,
                          error[0] ? ": " : "", error);
        }
        if (v != NULL && (volume_usable_nodes(v) & NODE_BIT(id)) == 0 &&
            !volume_unavailability_is_temporary(v, id, why)) {
            return reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name, n->name, why);
        }
    }
    if (lun_excludes_node(vm, id, why)) {
        return reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name, n->name, why);
    }
    return check_has_disks(a, vm, id);
}

bool vm_might_exist_elsewhere(const struct vm *vm)
{
    return vm->unseen != 0 || vm->abroad != ABROAD_NO || vm_may_be_at_site(vm);
}

struct op *vm_begin_op(struct apply *a, struct vm *vm, enum op_kind kind)
{
    struct op *o = op_new(a, kind, vm->name);

    if (o != NULL) {
        vm->op = o->id;
        vm->changed = a->index;
    }
    return o;
}

void vm_set_wanted_running(struct vm *vm)
{
    /* A template that is found running is stopped (D10), and only a start undoes a power-off (G4). */
    if (vm_is_template(vm) || vm->stop.forced) {
        return;
    }
    vm->wanted = WANT_RUNNING;
    vm->stop = (struct vm_stop){.time_ms = 0};
}

void vm_reset_failures(struct vm *vm)
{
    vm->wait = false;
    vm->tries = 0;
    vm->error[0] = '\0';
}
