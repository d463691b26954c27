#include "core/op/disk_change.h"

#include <string.h>

#include "core/apply/result.h"
#include "core/op/op.h"
#include "core/quota.h"
#include "core/site/site.h"
#include "core/storage_move/copy.h"
#include "core/vm/images.h"
#include "core/vm/template.h"
#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"

static const char *const action_keys[DISK_ACTIONS] = {"snapshot-add", "snapshot-revert", "snapshot-remove",
                                                      "resize", "delete"};

const char *disk_action_key(enum disk_action action)
{
    return action_keys[action];
}

enum disk_action disk_action_from_key(const char *key)
{
    unsigned action = 0;

    while (action < DISK_ACTIONS && (key == NULL || strcmp(key, action_keys[action]) != 0)) {
        action++;
    }
    return (enum disk_action)action;
}

const struct vm *disk_change_find_other_user(const struct state *s, const struct vm *vm, const char *path)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm_next *next = s->vm[i]->next;

        if (s->vm[i] != vm && next != NULL && disks_have(next->disk, next->disks, path)) {
            return s->vm[i];
        }
    }
    return copy_find_other_vm_using_disk(s, vm, path);
}

bool disk_change_involves_volume(const struct state *s, const struct vm *vm, const struct disk_change *change,
                                 const struct volume *v)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (disk_change_has_disk(change, i) && vm_volume(s, vm->disk[i]) == v) {
            return true;
        }
    }
    return false;
}

bool disk_change_job_is_offline(const struct vm *vm, const struct job *j)
{
    return j->kind == JOB_CHANGE_DISKS && vm->claims == 1 && vm->claim[0].index == j->id;
}

/* ---- an unfinished revert ---- */

void disk_change_describe_open_revert(const struct vm *vm, char why[TEXT_SIZE], char hint[TEXT_SIZE])
{
    text_format(
        why, TEXT_SIZE,
        "the revert to snapshot '%s' did not finish, so the VM's disks may not match each other (D15)",
        vm->reverting);
    text_format(hint, TEXT_SIZE, "repeat the revert: clusterctl vm snapshot revert %s %s", vm->name,
                vm->reverting);
}

int disk_change_check_vm_may_start(struct apply *a, const struct vm *vm)
{
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (vm->reverting[0] == '\0') {
        return 0;
    }
    disk_change_describe_open_revert(vm, why, hint);
    (void)reject(a, RC_REFUSED, "%s", why);
    advise(a, "%s", hint);
    return RC_REFUSED;
}

/* ---- the command ---- */

static bool mark_disk(const struct vm *vm, const char *path, uint64_t *disks)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (strcmp(vm->disk[i], path) == 0) {
            *disks |= UINT64_C(1) << i;
            return true;
        }
    }
    return false;
}

static int read_change(struct apply *a, const struct vm *vm, struct disk_change *change)
{
    const struct event *e = a->e;

    *change = (struct disk_change){.action = disk_action_from_key(event_get(e, "action")),
                                   .bytes = event_get_u64(e, "bytes", 0),
                                   .relative = event_get(e, "relative") != NULL};
    text_copy(change->name, sizeof change->name, event_get(e, "name"));
    text_copy(change->description, sizeof change->description, e->text);
    if (change->action == DISK_ACTIONS || (change->name[0] == '\0' && change->action != DISKS_DELETE)) {
        return reject(a, RC_BAD_INPUT, "the request does not say how to change the disks of VM '%s'",
                      vm->name);
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, "disk") == 0 && !mark_disk(vm, e->kv[i].value, &change->disks)) {
            (void)reject(a, RC_REFUSED, "VM '%s' no longer has disk '%.200s'", vm->name, e->kv[i].value);
            advise(a, "repeat the command");
            return RC_REFUSED;
        }
    }
    return 0;
}

/* D15: a change to an image would corrupt every overlay of it, and a guest cluster's shared disk. */
static int check_disks_are_own(struct apply *a, const struct vm *vm, const struct disk_change *change)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct vm *other =
            disk_change_has_disk(change, i) ? disk_change_find_other_user(a->s, vm, vm->disk[i]) : NULL;

        if (other != NULL) {
            return reject(a, RC_REFUSED, "VM '%s' also uses '%.200s', as a disk or as a backing file (D15)",
                          other->name, vm->disk[i]);
        }
    }
    return 0;
}

/* D6: only the file lock keeps this job from changing a volume group while another node does. */
static int check_volume_groups_can_be_locked(struct apply *a, const struct vm *vm,
                                             const struct disk_change *change)
{
    for (unsigned i = 0; i < a->s->volumes; i++) {
        const struct volume *v = a->s->volume[i];

        if (storage_has_capabilities(v, STORAGE_ACTIVATE) &&
            disk_change_involves_volume(a->s, vm, change, v) && lvm_lock_volume(a->s, v) == NULL) {
            return reject(a, RC_REFUSED,
                          "changing LVM volume '%s' needs a volume of type directory for its lock file (D6)",
                          v->name);
        }
    }
    return 0;
}

static int check_vm_allows_change(struct apply *a, const struct vm *vm, enum disk_action action)
{
    if (vm->abroad != ABROAD_NO || (vm_may_be_at_site(vm) && action != DISKS_DELETE)) {
        (void)reject(a, RC_REFUSED, "VM '%s' may be running outside this cluster (H1, H2)", vm->name);
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->copy != NULL && (vm->copy->unsettled || vm->copy->agent_on != 0)) {
        (void)reject(a, RC_REFUSED, "the last storage migration of VM '%s' is still being cleaned up (D2)",
                     vm->name);
        advise(a, "try again in a moment");
        return RC_REFUSED;
    }
    if (action == DISKS_DELETE) {
        return check_vm_can_be_removed(a, vm);
    }
    if (vm_is_template(vm)) { /* even without linked clones, because one may be about to be added */
        (void)reject(a, RC_REFUSED, "VM '%s' is a template, whose disks do not change (D10)", vm->name);
        advise(a, "make it a VM again first: clusterctl vm set %s template=no", vm->name);
        return RC_REFUSED;
    }
    if (vm->saved.tag != 0 || vm->open_save.job != 0) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' has a saved state, which is valid only with unchanged disks (S7)", vm->name);
        advise(a, "start the VM first: clusterctl vm start %s", vm->name);
        return RC_REFUSED;
    }
    if (action == SNAPSHOT_ADD && disk_change_check_vm_may_start(a, vm) != 0) {
        return a->out->rc;
    }
    return last_copy_reject_if_held_by_vm(a, vm);
}

static int begin_disk_change(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct disk_change change;
    struct op *o;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0 || read_change(a, vm, &change) != 0 ||
        check_vm_allows_change(a, vm, change.action) != 0 || check_disks_are_own(a, vm, &change) != 0 ||
        check_volume_groups_can_be_locked(a, vm, &change) != 0) {
        return a->out->rc;
    }
    o = vm_begin_op(a, vm, OP_DISK_CHANGE);
    if (o == NULL) {
        return a->out->rc;
    }
    o->change = change;
    o->phase = event_get(a->e, "confirm_images") != NULL ? START_CONFIRMED : 0;
    /* The operator gives up an unfinished revert by removing its snapshot, and accepts the disks as they are.
     */
    if (change.action == SNAPSHOT_REMOVE && strcmp(change.name, vm->reverting) == 0) {
        memset(vm->reverting, 0, sizeof vm->reverting);
    }
    if (change.action == DISKS_DELETE) {
        vm->wanted = WANT_STOPPED; /* if the deletion fails halfway, the VM must not start automatically */
    }
    return 0;
}

/* ---- the job ---- */

/* Whether the node is in service and sees the VM's volumes, and no copies of them (D9). */
static bool node_has_volumes(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && (volume_usable_nodes(v) & NODE_BIT(node)) == 0) {
            return false;
        }
    }
    return s->node[node].mode == MODE_ACTIVE && vm_missing_disk(s, vm, node) == NULL;
}

static bool node_can_change_stopped_vm(const struct state *s, const struct vm *vm, uint32_t node)
{
    return node_has_volumes(s, vm, node) && copy_vm_block_devices_are_identified(s, vm, node); /* D1 */
}

static bool is_active_and_whole(const struct claim *c)
{
    return (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) && !c->half &&
           c->placeholders == PLACEHOLDERS_NONE;
}

int disk_change_check_job(struct apply *a, const struct vm *vm)
{
    const struct op *o = state_op(a->s, vm->op);

    if (o == NULL || o->kind != OP_DISK_CHANGE || (o->phase & CHANGE_DONE) != 0) {
        return reject(a, RC_REFUSED, "the operation that requested this task has finished or was replaced");
    }
    if (vm->saved.tag != 0 ||
        (vm->claims != 0 && (o->change.action == DISKS_DELETE || !is_active_and_whole(&vm->claim[0])))) {
        return reject(a, RC_REFUSED, "the disks of VM '%s' cannot be changed while the VM is %s (D15)",
                      vm->name, vm_state_text(a->s, vm));
    }
    if (vm->claims == 0 && !node_can_change_stopped_vm(a->s, vm, a->e->node)) {
        return reject(a, RC_REFUSED, "node '%s' cannot change the disks of VM '%s' now (D1, D9)",
                      a->s->node[a->e->node].name, vm->name);
    }
    return check_disks_are_own(a, vm, &o->change);
}

void disk_change_record_job_start(struct apply *a, struct vm *vm)
{
    struct op *o = state_op(a->s, vm->op);

    o->phase &= ~(CHANGE_MARKED | CHANGE_FIRST);
    o->phase |= o->state == OPS_QUEUED ? CHANGE_FIRST : 0;
    if (o->change.action == SNAPSHOT_REVERT && vm->reverting[0] == '\0') {
        o->phase |= CHANGE_MARKED;
        text_copy(vm->reverting, sizeof vm->reverting, o->change.name);
    }
    if (vm->claim[0].index == a->index) { /* D10: the images change, as they would if the VM ran */
        vm->images.launches++;
        vm->images.changed = a->index;
    }
}

static void record_success(struct apply *a, struct vm *vm, struct op *o, uint32_t node)
{
    if (o->change.action == SNAPSHOT_REVERT) {
        memset(vm->reverting, 0, sizeof vm->reverting);
        vm_reset_failures(vm);
        vm->restarts = 0;
        o->phase |= CHANGE_DONE;
        o->to = vm->wanted == WANT_RUNNING ? node : 0;
        o->tries = 0;
        o->tried = 0;
        o->error[0] = '\0';
        return;
    }
    if (o->change.action == SNAPSHOT_REMOVE) {
        quota_release_snapshot(a->s, vm);
    }
    op_finish(a, o, OPS_DONE, NULL);
    if (o->change.action == DISKS_DELETE && vm->claims == 0) {
        vm_remove_from_cluster(a->s, vm);
    }
}

void disk_change_apply_job_result(struct apply *a, struct vm *vm, const struct job *j)
{
    struct op *o = state_op(a->s, j->op);
    const char *why = a->e->text != NULL ? a->e->text : NO_REASON(a->s);
    bool untouched = result_says_no(a->e, "begun");

    if (o == NULL || o->id != vm->op) {
        return;
    }
    if (a->e->num == 0) {
        record_success(a, vm, o, j->node);
        return;
    }
    if (untouched && vm->images.changed == j->id && vm->images.launches > 0) {
        vm->images.launches--;
    }
    if (untouched && (o->phase & CHANGE_MARKED) != 0) {
        memset(vm->reverting, 0, sizeof vm->reverting);
    }
    o->tries++;
    o->tried |= NODE_BIT(j->node);
    text_format(o->error, sizeof o->error,
                "%.280s; the revert is unfinished, so the VM stays off until it is repeated", why);
    if (o->change.action != SNAPSHOT_REVERT || vm->reverting[0] == '\0' ||
        (untouched && (o->phase & CHANGE_FIRST) != 0)) {
        op_finish(a, o, OPS_FAILED, why); /* the VM itself has not failed, so vm->error stays as it is */
    }
}

/* ---- decisions ---- */

/* Prefers a node where the change has not failed yet, and then the VM's owner. Returns 0 if none qualifies.
 */
static uint32_t choose_node_for_stopped_vm(const struct decide *d, const struct vm *vm, const struct op *o)
{
    node_set able = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (decide_ready(d, id) && core_ailment(d->w, id) == NULL &&
            node_can_change_stopped_vm(d->s, vm, id)) {
            able |= NODE_BIT(id);
        }
    }
    able = (able & ~o->tried) != 0 ? able & ~o->tried : able;
    return vm->owner != 0 && (able & NODE_BIT(vm->owner)) != 0 ? vm->owner : node_set_first(able);
}

/* After an edit, the nodes need a moment to report which block devices they see (D1). Returns 0 if no
 * suitable node has yet to report. */
static uint32_t find_node_yet_to_report(const struct decide *d, const struct vm *vm)
{
    node_set silent = vm_hosts_silent(d->s, vm);

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((silent & NODE_BIT(id)) != 0 && decide_ready(d, id) && core_ailment(d->w, id) == NULL &&
            node_has_volumes(d->s, vm, id)) {
            return id;
        }
    }
    return 0;
}

/* Returns why disk_change_check_job() would reject the job on any node, or NULL (L2). */
static const char *find_obstacle(const struct state *s, const struct vm *vm, const struct op *o)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (disk_change_has_disk(&o->change, i) && disk_change_find_other_user(s, vm, vm->disk[i]) != NULL) {
            return "another VM now uses one of the disks (D15)";
        }
    }
    if (vm->unseen != 0) {
        return "a node has not yet reported whether it runs the VM (C1)";
    }
    if (vm->saved.tag != 0 ||
        (vm->claims != 0 && (o->change.action == DISKS_DELETE || !is_active_and_whole(&vm->claim[0])))) {
        return "the state of the VM has changed";
    }
    return NULL;
}

static void decide_job(struct decide *d, const struct vm *vm, const struct op *o)
{
    uint32_t node = vm->claims != 0 ? vm->claim[0].node : choose_node_for_stopped_vm(d, vm, o);
    uint32_t awaited = node == 0 ? find_node_yet_to_report(d, vm) : 0;
    const char *obstacle = find_obstacle(d->s, vm, o);
    char why[TEXT_SIZE];

    if (vm->unseen != 0 && decide_ready(d, node_set_first(vm->unseen))) { /* the VM was added a moment ago */
        decide_note(d, "node '%s' has not yet reported whether it is already running the VM (C1)",
                    decide_node_name(d, node_set_first(vm->unseen)));
        return;
    }
    if (obstacle == NULL && awaited != 0) {
        decide_note(d, "node '%s' has not yet reported which block devices of the VM it sees (D1)",
                    decide_node_name(d, awaited));
        return;
    }
    if (obstacle != NULL || node == 0) {
        decide_op_failed(d, o,
                         obstacle != NULL ? obstacle : "no active node has access to all of the VM's disks");
        return;
    }
    text_format(why, sizeof why, "%s%s%s: %s", disk_action_key(o->change.action),
                o->change.name[0] != '\0' ? " " : "", o->change.name,
                o->state == OPS_QUEUED ? "requested by an operator" : "the previous attempt did not finish");
    (void)decide_emit_job(d, vm, JOB_CHANGE_DISKS, node, why);
}

static void decide_disk_change_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    bool repeats = o->change.action == SNAPSHOT_REVERT && vm->reverting[0] != '\0';

    if ((o->phase & CHANGE_DONE) != 0 && vm->wanted == WANT_RUNNING && !o->cancel) {
        decide_step_to_get_vm_running(d, vm, o);
    } else if ((o->phase & CHANGE_DONE) != 0) {
        decide_op_end(d, o, OPS_DONE, "the disks are reverted");
    } else if (op_is_spent(o) || (o->state != OPS_QUEUED && !repeats)) {
        decide_op_failed(d, o, "the node was lost before it reported whether the disks were changed");
    } else {
        decide_job(d, vm, o);
    }
}

const struct op_driver op_disk_change = {
    .command = EV_CMD_VM_DISK_CHANGE, .begin = begin_disk_change, .next_of_vm = decide_disk_change_step};
