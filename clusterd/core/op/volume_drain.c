/*
 * volume_drain.c - moves all disks of a volume to another volume, with one storage migration per VM. The
 * volume accepts no new disks meanwhile.
 */
#include "core/storage_move/copy.h"
#include "core/op/op.h"
#include "core/op/storage_firmware.h"

#include <string.h>

static bool any_disk_on_volume(char (*disk)[PATH_SIZE], unsigned disks, const struct volume *v)
{
    for (unsigned i = 0; i < disks; i++) {
        if (path_is_below(disk[i], v->path)) {
            return true;
        }
    }
    return false;
}

bool vm_uses_volume(const struct vm *vm, const struct volume *v)
{
    return any_disk_on_volume(vm->disk, vm->disks, v) ||
           (vm->next != NULL && any_disk_on_volume(vm->next->disk, vm->next->disks, v));
}

/* ---- beginning and finishing the operation ---- */

static int check_volume_drain_allowed(struct apply *a, const struct volume *v, const struct volume *to)
{
    if (v->drains_to[0] != '\0') {
        (void)reject(a, RC_REFUSED, "volume '%s' is already being drained to volume '%s'", v->name,
                     v->drains_to);
        advise(a, "see the progress: clusterctl ops list");
        return RC_REFUSED;
    }
    if (check_takes_disks(a, to) != 0) {
        return a->out->rc;
    }
    if (v == to) {
        return reject(a, RC_REFUSED, "volume '%s' cannot be drained to itself", v->name);
    }
    if (v->removing || to->removing) {
        return reject(a, RC_REFUSED, "volume '%s' is being removed", v->removing ? v->name : to->name);
    }
    if (to->drains_to[0] != '\0') {
        return reject(a, RC_REFUSED, "target volume '%s' is itself being drained to volume '%s'", to->name,
                      to->drains_to);
    }
    if (to->online == 0) {
        return reject(a, RC_REFUSED, "volume '%s' is not online on any node%s%.300s", to->name,
                      to->error[0] ? ": " : "", to->error);
    }
    return 0;
}

static int volume_drain_begin(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    const char *name = event_get(a->e, "to");
    const struct volume *to = name != NULL ? state_volume(a->s, name) : NULL;
    struct op *o;

    if (v == NULL || to == NULL) {
        return reject(a, RC_NOT_FOUND, "volume '%.63s' does not exist",
                      v == NULL ? a->e->subject
                      : name    ? name
                                : "");
    }
    if (check_volume_drain_allowed(a, v, to) != 0) {
        return a->out->rc;
    }
    o = op_new(a, OP_VOLUME_DRAIN, v->name);
    if (o == NULL) {
        return a->out->rc;
    }
    op_become(a, o, OPS_RUNNING);
    text_copy(v->drains_to, sizeof v->drains_to, to->name);
    v->drain_limit = event_get_u64(a->e, "limit", 0);
    return 0;
}

/* Also cancels the drain's running storage migrations. */
static int volume_drain_cancel(struct apply *a, struct op *o)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *part = &a->s->op[i];

        if (part->parent == o->id && part->state == OPS_RUNNING) {
            part->cancel = true;
        }
    }
    return 0;
}

static void handle_volume_drain_end(struct apply *a, const struct op *o)
{
    struct volume *v = state_volume(a->s, o->subject);

    if (v != NULL) {
        memset(v->drains_to, 0, sizeof v->drains_to);
        v->drain_limit = 0;
    }
}

/* ---- moving each VM ---- */

/* Whether the VM's disks have moved, but its open firmware files need a separate live migration (D4). From
 * level 7 on, the storage migration moves them itself. */
static bool only_firmware_remains(const struct state *s, const struct vm *vm, const struct volume *v)
{
    bool later = false;

    for (unsigned i = 0; LEGACY_BELOW(s, 7) && vm->copy != NULL && i < vm->copy->files; i++) {
        later =
            later || (vm->copy->file[i].is == COPIED_LATER && path_is_below(vm->copy->file[i].from, v->path));
    }
    return later;
}

void volume_drain_handle_child_op_end(const struct state *s, struct vm *vm, const struct op *child_op,
                                      enum op_state st)
{
    const struct op *drain = state_op(s, child_op->parent);
    const struct volume *v =
        drain != NULL && drain->kind == OP_VOLUME_DRAIN ? state_volume(s, drain->subject) : NULL;
    bool goes_on = child_op->kind == OP_STORAGE && st == OPS_DONE && vm->claims != 0;

    if (child_op->kind == OP_STORAGE && st == OPS_DONE && (child_op->phase & STORAGE_PARTIAL) != 0) {
        return; /* the next attempt is refused, which records why the remaining file stays */
    }
    if (v != NULL && copy_vm_has_files_on_volume(s, vm, v) && !(goes_on && only_firmware_remains(s, vm, v))) {
        vm->stays = drain->id; /* skip the VM from now on: each is tried only once (L2) */
    }
}

int volume_drain_record_vm_refusal(struct apply *a)
{
    const struct op *drain = state_op(a->s, a->e->id);
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (a->out->rc == RC_NO_MEMORY || vm == NULL || drain == NULL || drain->kind != OP_VOLUME_DRAIN) {
        return a->out->rc;
    }
    vm->stays = drain->id;
    vm->changed = a->index;
    text_copy(vm->error, sizeof vm->error, a->out->err.msg);
    a->out->err = (struct err)ERR_INIT;
    a->out->rc = 0;
    return 0;
}

static void begin_moving_vm_off_volume(struct decide *d, const struct vm *vm, const struct volume *v,
                                       const struct op *drain)
{
    uint32_t from = vm->claims != 0 ? vm->claim[0].node : vm->owner;
    struct vm_files files;
    struct event *e;
    e = decide_emit_begin(d, vm, OP_STORAGE, drain->id, from, 0, "the VM's volume is being drained");
    if (e == NULL) {
        return;
    }
    if (event_put(e, "volume", v->drains_to) != 0 ||
        (v->drain_limit != 0 && event_putf(e, "limit", "%llu", (unsigned long long)v->drain_limit) != 0)) {
        d->rc = RC_NO_MEMORY;
    }
    copy_list_vm_files(d->s, vm, &files);
    for (unsigned i = 0; i < files.n && d->rc == 0; i++) {
        if (path_is_below(files.path[i], v->path) && event_put(e, "disk", files.path[i]) != 0) {
            d->rc = RC_NO_MEMORY;
        }
    }
    /* An event without any disk would move all disks, also those on other volumes. */
    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        const char *path = vm->next->disk[i];

        if (storage_is_pending_disk(d->s, vm, path) && path_is_below(path, v->path) &&
            event_put(e, "disk", path) != 0) {
            d->rc = RC_NO_MEMORY;
        }
    }
}

/* Whether the cleanup after a storage migration, which runs outside any operation, has yet to copy the
 * stopped VM's firmware state; see copy_cleanup_is_due() (D4). */
static bool firmware_copy_is_pending(const struct vm *vm)
{
    return vm->claims == 0 && vm->wanted == WANT_STOPPED && vm->saved.tag == 0 &&
           copy_has_postponed_files(vm->copy);
}

/* Whether the VM has a job from outside this drain, on a node that cannot report the job's result (L2). */
static bool has_other_job_on_unresponsive_node(const struct decide *d, const struct vm *vm,
                                               const struct op *drain)
{
    const struct op *part = state_op(d->s, vm->op);

    return vm_unheard_job(d, vm) != NULL && (part == NULL || part->parent != drain->id);
}

/* Whether an older, unfinished volume drain has given up on the VM. vm->stays records only one such drain,
 * so two drains would overwrite each other's record and retry forever. The newer one waits instead (L2). */
static bool awaits_older_drain(const struct state *s, const struct vm *vm, const struct op *drain)
{
    const struct op *other = state_op(s, vm->stays);

    return other != NULL && other->kind == OP_VOLUME_DRAIN && other->state < OPS_DONE &&
           other->id < drain->id;
}

/* Whether the VM's storage migration should wait for a temporary obstacle. For a lasting obstacle it
 * returns false, so that the migration is attempted and refused, and the drain does not wait forever (L2). */
static bool vm_is_temporarily_busy(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct claim *c = &vm->claim[0];

    if (vm->op != 0 || vm->job != 0) {
        return !has_other_job_on_unresponsive_node(d, vm, drain);
    }
    if (vm_unheard(d, vm) != 0 ||
        (vm->copy != NULL && vm->copy->agent_on != 0 && decide_unheard(d, vm->copy->agent_on) != NULL)) {
        return false;
    }
    if (vm->copy != NULL && vm->copy->tries < DRAIN_TRIES &&
        (vm->copy->unsettled || vm->copy->agent_on != 0 || firmware_copy_is_pending(vm))) {
        return true;
    }
    if (vm->claims == 0) {
        return vm->wanted == WANT_RUNNING && !vm_cannot_start_now(d, vm);
    }
    return (vm->claims > 1 || (c->obs != OBS_RUNNING && c->obs != OBS_PAUSED)) &&
           !vm_state_stays_unresolved(vm);
}

static unsigned count_unfinished_child_ops(const struct state *s, const struct op *o)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->ops; i++) {
        n += s->op[i].parent == o->id && s->op[i].state < OPS_DONE;
    }
    return n;
}

static void decide_volume_drain_step(struct decide *d, const struct op *o)
{
    const struct volume *v = state_volume(d->s, o->subject);
    unsigned moving = count_unfinished_child_ops(d->s, o), busy = 0, stay = 0;
    const struct vm *first = NULL;
    char why[TEXT_SIZE];

    for (unsigned i = 0; v != NULL && i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (!copy_vm_has_files_on_volume(d->s, vm, v)) {
            continue;
        }
        if (vm->stays == o->id) {
            first = first != NULL ? first : vm;
            stay++;
        } else if (vm_is_temporarily_busy(d, vm, o) || awaits_older_drain(d->s, vm, o)) {
            busy++;
        } else {
            busy++;
            if (moving < d->s->opt.storage_migrations) {
                moving++;
                begin_moving_vm_off_volume(d, vm, v, o);
            }
        }
    }
    if (busy != 0 || moving != 0) {
        return;
    }
    if (first != NULL) {
        text_format(why, sizeof why, "%u VM%s on volume '%s': %s%s", stay,
                    stay == 1 ? " remains" : "s remain", v->name, first->name, stay == 1 ? "" : ", …");
        decide_op_end(d, o, OPS_FAILED, why);
    } else {
        decide_op_end(d, o, OPS_DONE, "no VM disks remain on the volume");
    }
}

const struct op_driver op_volume_drain = {.command = EV_CMD_VOLUME_DRAIN,
                                          .begin = volume_drain_begin,
                                          .cancel = volume_drain_cancel,
                                          .ended = handle_volume_drain_end,
                                          .next = decide_volume_drain_step};
