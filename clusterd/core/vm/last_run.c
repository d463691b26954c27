#include "core/vm/last_run.h"

#include <stdlib.h>
#include <string.h>

#include "core/apply/result.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/storage_move/copy.h"
#include "core/vm/lock_wait.h"
#include "core/vm/template.h"

const struct vm_next *vm_restart_definition(const struct vm *vm)
{
    if (!vm_next_counts(vm) || vm->next->after != AFTER_NOTHING) {
        return NULL;
    }
    return vm->pending.ends_install ? vm->next : NULL;
}

/* ---- keeping the definition ---- */

static void *copy_array(const void *array, size_t n, size_t size)
{
    void *copy = calloc(n + 1, size);

    return copy != NULL && n > 0 ? memcpy(copy, array, n * size) : copy;
}

static struct vm_next *copy_current_definition(const struct vm *vm)
{
    struct vm_next *d = malloc(sizeof *d);

    if (d == NULL) {
        return NULL;
    }
    *d = (struct vm_next){.xml = strdup(vm->xml),
                          .xml_hash = vm->xml_hash,
                          .memory_mib = vm->memory_mib,
                          .cpus = vm->cpus,
                          .disks = vm->disks,
                          .networks = vm->networks,
                          .disk = copy_array(vm->disk, vm->disks, sizeof *vm->disk),
                          .network = copy_array(vm->network, vm->networks, sizeof *vm->network),
                          .shared = vm->shared,
                          .reserved = vm->reserved};
    if (d->xml == NULL || d->disk == NULL || d->network == NULL) {
        next_free(d);
        return NULL;
    }
    return d;
}

static void drop_last_run(struct vm *vm, enum last_run_drop why)
{
    next_free(vm->last_run.definition);
    vm->last_run = (struct vm_last_run){.dropped = why};
}

/* Whether the guest may have used a part of the pending definition: a hot-plug of disks has no result. */
static bool disk_update_was_interrupted(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);
    bool same = vm->disks == vm->next->disks;

    for (unsigned i = 0; i < vm->disks && same; i++) {
        same = disks_have(vm->next->disk, vm->next->disks, vm->disk[i]);
    }
    return !same && o != NULL && o->kind == OP_UPDATE && o->state != OPS_QUEUED;
}

void last_run_keep(const struct state *s, struct vm *vm)
{
    struct vm_last_run *last = &vm->last_run;

    if (LEGACY_BELOW(s, 9) || vm->pending.ends_install) { /* an installer would erase the disks */
        return;
    }
    if (vm->files_ran == FILE_DELETED) {
        drop_last_run(vm, DROPPED_DISKS_CHANGED);
        return;
    }
    if (disk_update_was_interrupted(s, vm)) {
        drop_last_run(vm, DROPPED_MAY_HAVE_RUN);
        return;
    }
    next_free(last->definition);
    *last = (struct vm_last_run){.definition = copy_current_definition(vm),
                                 .files_ran = vm->files_ran,
                                 .owner = vm->owner,
                                 .disk_only_on = vm->disk_only_on,
                                 .lost = vm->wanted == WANT_RUNNING};
    if (last->definition == NULL) {
        return;
    }
    last->definition->based_on = vm->next->xml_hash;
    text_copy(last->definition->left, TEXT_SIZE, vm->next->left);
    for (unsigned i = 0; i < vm->disks; i++) {
        if (disk_change_find_other_user(s, vm, vm->disk[i]) == NULL) {
            last->own_disks |= UINT64_C(1) << i;
        }
    }
}

void last_run_add_edit(struct vm *vm)
{
    struct vm_next *last = vm->last_run.definition;
    char earlier[TEXT_SIZE];

    if (last == NULL || hash_eq(last->xml_hash, vm->next->xml_hash)) {
        drop_last_run(vm, DROPPED_NOT);
        return;
    }
    last->based_on = vm->next->xml_hash;
    text_copy(earlier, sizeof earlier, last->left);
    text_format(last->left, sizeof last->left, "%s; %s", earlier, vm->next->left);
}

/* ---- dropping it when it is no longer safe (D16) ---- */

static bool is_released_disk(const struct vm *vm, unsigned i)
{
    return (vm->last_run.own_disks & UINT64_C(1) << i) != 0 &&
           !disks_have(vm->disk, vm->disks, vm->last_run.definition->disk[i]);
}

bool last_run_has_released_disk(const struct vm *vm)
{
    for (unsigned i = 0; vm->last_run.definition != NULL && i < vm->last_run.definition->disks; i++) {
        if (is_released_disk(vm, i)) {
            return true;
        }
    }
    return false;
}

static bool uses_or_will_use(const struct state *s, const struct vm *vm, const char *path)
{
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        if (strcmp(vm->copy->file[i].to, path) == 0) {
            return true;
        }
    }
    return copy_vm_has_file(s, vm, path) ||
           (vm->next != NULL && disks_have(vm->next->disk, vm->next->disks, path));
}

static bool disk_is_taken(const struct state *s, const struct vm *vm, const char *path)
{
    struct vm *const *changed = s->touched_all ? s->vm : s->touched;
    const unsigned n = s->touched_all ? s->vms : s->touches;
    const struct volume *v = vm_volume(s, path);

    for (unsigned i = 0; i < n; i++) {
        if (changed[i] != vm && uses_or_will_use(s, changed[i], path)) {
            return true;
        }
    }
    return v != NULL ? v->removing : vm->last_run.disk_only_on == 0;
}

void last_run_check_released_disks(struct state *s)
{
    unsigned listed;
    struct vm *const *vm = state_subset(s, VMS_RELEASED, &listed);

    for (unsigned i = 0; i < listed; i++) {
        const struct vm_next *last = vm[i]->last_run.definition;

        for (unsigned k = 0; last != NULL && k < last->disks; k++) {
            if (is_released_disk(vm[i], k) && disk_is_taken(s, vm[i], last->disk[k])) {
                drop_last_run(vm[i], DROPPED_DISKS_CHANGED);
                state_touch(s, vm[i]);
                break;
            }
        }
    }
}

/* Every claim counts as a run, except that of a start which is in progress or has provably failed. */
static bool may_have_run(const struct state *s, const struct vm *vm)
{
    const struct vm_last_run *last = &vm->last_run;

    if (vm->abroad != ABROAD_NO || (vm->replica != NULL && vm->replica->taken_over)) {
        return true;
    }
    if (last->start != 0 && !last->start_failed && state_job(s, last->start) == NULL) {
        return true;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].index != last->start || vm->claim[i].obs != OBS_UNKNOWN) {
            return true;
        }
    }
    return false;
}

static void drop_if_outdated(const struct state *s, struct vm *vm)
{
    struct vm_last_run *last = &vm->last_run;
    const struct job *j = state_job(s, vm->job);
    /* A storage migration may delete a disk that the current definition does not have. */
    bool disks_change =
        (j != NULL && j->kind == JOB_CHANGE_DISKS) || (vm->copy != NULL && last_run_has_released_disk(vm));

    if (j != NULL && j->kind == JOB_START) {
        last->start = j->id;
        last->start_failed = false;
    }
    last->lost = last->lost && vm->wanted == WANT_RUNNING;
    if (disks_change || !hash_eq(last->definition->based_on, vm->xml_hash)) {
        drop_last_run(vm, DROPPED_DISKS_CHANGED);
    } else if (may_have_run(s, vm)) {
        drop_last_run(vm, DROPPED_MAY_HAVE_RUN);
    }
}

void last_run_settle(const struct state *s, struct vm *vm)
{
    bool runs = vm->claims > 0 && vm->claim[0].ran;

    if (LEGACY_BELOW(s, 9)) {
        return;
    }
    if (runs) {
        drop_last_run(vm, DROPPED_NOT);
    } else if (vm->last_run.definition != NULL) {
        drop_if_outdated(s, vm);
    }
    if (vm->next == NULL) {
        memset(&vm->pending, 0, sizeof vm->pending);
        return;
    }
    vm->pending.ends_install = vm->pending.ends_install || vm->next->after != AFTER_NOTHING;
    if (vm->op == 0 && (runs || vm->pending.fallback == FALLBACK_FAILED)) {
        vm->pending.fallback = FALLBACK_NONE;
    }
}

const char *last_run_why_dropped(const struct vm *vm)
{
    static const char *const reasons[DROP_REASONS] = {
        [DROPPED_MAY_HAVE_RUN] = "the VM may have run with its new definition (D16)",
        [DROPPED_DISKS_CHANGED] = "one of its disks was moved, changed, deleted or given to another VM (D16)",
    };

    return reasons[vm->last_run.dropped];
}

void last_run_record_job_result(const struct apply *a, struct vm *vm, const struct job *j)
{
    if (j->kind != JOB_START || a->e->num == 0) {
        return;
    }
    if (vm->last_run.start == j->id) {
        vm->last_run.start_failed = result_says_no(a->e, "begun") || result_says_no(a->e, "ran");
    }
    if (vm->pending.fallback == FALLBACK_DUE) {
        vm->pending.fallback = FALLBACK_FAILED;
    }
}

/* ---- returning to it ---- */

bool last_run_stays_current(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);
    bool is_requested = o != NULL && op_row(o->kind)->starts && !op_is_automatic(o);

    if (vm->wanted != WANT_RUNNING || is_requested) {
        return false;
    }
    return vm_next_counts(vm) && (vm->pending.unconfirmed || vm->pending.fallback != FALLBACK_NONE);
}

bool vm_may_fall_back(const struct state *s, const struct vm *vm)
{
    const struct op *o;

    if (vm->last_run.definition == NULL || !vm->last_run.lost || vm->claims != 0 || vm->job != 0) {
        return false;
    }
    o = state_op(s, vm->op);
    /* C7: the holder may be writing. */
    if (vm_waits_for_lock(vm) && (o != NULL || vm->wait) && !vm_lock_is_on_new_disk(s, vm)) {
        return false;
    }
    return o == NULL || (o->kind == OP_START && op_is_automatic(o));
}

static void restore_last_run(const struct state *s, struct vm *vm)
{
    const struct vm_last_run last = vm->last_run;

    memset(&vm->last_run, 0, sizeof vm->last_run);
    definition_take(vm, last.definition);
    definition_forget_missing_resources(s, vm);
    memset(vm->images.refusal, 0, sizeof vm->images.refusal);
    vm->disk_only_on = last.disk_only_on;
    /* D1: the node of a failed start does not decide which host files are the right ones. */
    vm->files_ran = last.files_ran;
    if (last.files_ran != 0 && state_node(s, last.owner) != NULL) {
        vm->owner = last.owner;
    }
    vm->changed = s->index;
}

int apply_vm_fallback(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);
    struct op *o;

    if (vm == NULL || !vm_may_fall_back(a->s, vm) || a->e->num != vm->xml_hash.lo) {
        return reject(a, RC_REFUSED, "VM '%s' cannot fall back to its previous definition (D16)",
                      a->e->subject);
    }
    vm->next = copy_current_definition(vm);
    if (vm->next == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (vm_lock_is_on_new_disk(a->s, vm)) {
        vm->lock.met_on = 0;
    }
    vm->next->based_on = vm->last_run.definition->xml_hash;
    text_copy(vm->next->left, sizeof vm->next->left, vm->last_run.definition->left);
    restore_last_run(a->s, vm);
    vm->pending.fallback = FALLBACK_DUE;
    text_copy(vm->pending.failure, sizeof vm->pending.failure, a->e->why);
    o = state_op(a->s, vm->op);
    if (o != NULL) { /* every node gets a try with this definition */
        o->tried = o->tries = o->to = 0;
        memset(o->error, 0, sizeof o->error);
    }
    return 0;
}

static int discard_pending_definition(struct apply *a, struct vm *vm)
{
    if (vm->pending.ends_install) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' is being installed; without its pending definition, it would run the "
                     "installer at every start",
                     vm->name);
        advise(a, "to change that definition: clusterctl vm edit %s", vm->name);
        return RC_REFUSED;
    }
    next_free(vm->next);
    vm->next = NULL;
    return 0;
}

int cmd_vm_discard(struct apply *a)
{
    struct vm *vm = require_vm(a);
    const struct vm_next *last;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm->next != NULL) {
        return discard_pending_definition(a, vm);
    }
    if (last_run_why_dropped(vm) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot return to its previous definition, because %s", vm->name,
                     last_run_why_dropped(vm));
        advise(a, "undo the changes in the XML: clusterctl vm edit %s", vm->name);
        return RC_REFUSED;
    }
    last = vm->last_run.definition;
    if (last == NULL) {
        return 0;
    }
    if (vm->claims != 0 || vm->job != 0) {
        return reject(a, RC_REFUSED, "another action on VM '%s' is already in progress", vm->name);
    }
    if (definition_check(a, last) != 0 || template_check_definition(a, vm, last) != 0) {
        return a->out->rc;
    }
    restore_last_run(a->s, vm);
    vm_reset_failures(vm);
    return 0;
}
