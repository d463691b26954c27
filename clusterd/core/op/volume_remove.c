/* volume_remove.c - unmounts a volume on all nodes, and removes it from the cluster. */
#include "core/op/op.h"
#include "core/storage_move/copy.h"
#include "core/site/site.h"

#include <string.h>

static int check_no_vm_uses_volume(struct apply *a, const struct volume *v)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (copy_vm_has_files_on_volume(a->s, a->s->vm[i], v)) {
            (void)reject(a, RC_REFUSED, "volume '%s' still holds a disk of VM '%s'", v->name,
                         a->s->vm[i]->name);
            advise(a, "move all disks to another volume first: clusterctl volume drain %s --to VOLUME",
                   v->name);
            return RC_REFUSED;
        }
    }
    /* A volume can hold a VM's saved state without its disks, if the VM has only block devices. */
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if (vm_is_saved(vm) && path_is_below(vm->saved.path, v->path)) {
            (void)reject(a, RC_REFUSED, "volume '%s' still holds the saved state of VM '%s'", v->name,
                         vm->name);
            advise(a, "restore the VM first: clusterctl vm start %s", vm->name);
            return RC_REFUSED;
        }
    }
    for (unsigned i = 0; !LEGACY_BELOW(a->s, 8) && i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if (copy_definition_has_path(vm, v->path)) { /* such as a kernel, which no drain moves (L1) */
            (void)reject(a, RC_REFUSED, "the definition of VM '%s' still names a file on volume '%s'",
                         vm->name, v->name);
            advise(a, "copy that file to another volume, then change its path: clusterctl vm edit %s",
                   vm->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

static int volume_remove_begin(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    struct op *o;

    if (v == NULL) {
        return reject(a, RC_NOT_FOUND, "volume '%s' does not exist", a->e->subject);
    }
    if (check_no_vm_uses_volume(a, v) != 0) {
        return RC_REFUSED;
    }
    if (strcmp(a->s->witness.volume, v->name) == 0) { /* the cluster needs the witness (A12) */
        (void)reject(a, RC_REFUSED, "the witness is on volume '%s'", v->name);
        advise(a, "remove the witness first (clusterctl quorum witness remove), then add it elsewhere: "
                  "clusterctl quorum witness add VOLUME");
        return RC_REFUSED;
    }
    if (site_storing_replicas_on_volume(a->s, v->name) != NULL) {
        const char *site = site_storing_replicas_on_volume(a->s, v->name)->name;

        (void)reject(a, RC_REFUSED, "volume '%s' stores the replicas from site '%s'", v->name, site);
        advise(a, "choose another volume for the replicas first: clusterctl site accept %s --volume VOLUME",
               site);
        return RC_REFUSED;
    }
    if (v->removing) {
        return reject(a, RC_REFUSED, "volume '%s' is already being removed", v->name);
    }
    for (unsigned i = 0; i < a->s->volumes; i++) {
        if (strcmp(a->s->volume[i]->drains_to, v->name) == 0) {
            (void)reject(a, RC_REFUSED, "volume '%s' is being drained to volume '%s'", a->s->volume[i]->name,
                         v->name);
            advise(a, "find the drain operation (clusterctl ops list), then wait for it or cancel it: "
                      "clusterctl ops cancel ID");
            return RC_REFUSED;
        }
    }
    v->online |= volume_may_linger(a->s, v) ? v->wait : 0;
    if ((v->online | v->busy | v->held) == 0) {
        state_remove_volume(a->s, v);
        return 0;
    }
    o = op_new(a, OP_VOLUME_REMOVE, v->name);
    if (o == NULL) {
        return a->out->rc;
    }
    op_become(a, o, OPS_RUNNING);
    v->removing = true;
    v->wait = 0;
    return 0;
}

static struct op *find_removal_op(const struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->ops; i++) {
        struct op *o = &s->op[i];

        if (o->kind == OP_VOLUME_REMOVE && strcmp(o->subject, v->name) == 0 && o->state < OPS_DONE) {
            return o;
        }
    }
    return NULL;
}

void volume_record_unmount_failure(struct apply *a, const struct volume *v, uint32_t node)
{
    struct op *o = find_removal_op(a->s, v);
    node_set bit = NODE_BIT(node);

    if (o != NULL) {
        /* Count a new attempt only for the first failure, or when a node fails again, so that one failure
         * on each of several nodes counts once. */
        o->tries += o->tried == 0 || (o->tried & bit) != 0;
        o->tried = (o->tried & bit) != 0 ? bit : o->tried | bit;
    }
}

static void finish_removal(struct apply *a, const struct volume *v, enum op_state st, const char *why)
{
    struct op *o = find_removal_op(a->s, v);

    if (o != NULL) {
        op_finish(a, o, st, why);
    }
}

/* Abandons the removal, so that the volume is mounted again where it was unmounted. */
static void abandon_removal(struct volume *v)
{
    v->removing = false;
    v->wait &= ~v->online;
    v->error[0] = '\0';
}

void volume_fail_removal(struct apply *a, struct volume *v, const char *why)
{
    abandon_removal(v);
    state_touch(a->s, NULL);
    finish_removal(a, v, OPS_FAILED, why);
}

/* Checks all volumes, because a mount or job can also disappear without an unmount, as when its node is
 * fenced. */
void volumes_finish_removals(struct apply *a)
{
    for (unsigned i = 0; i < a->s->volumes;) {
        struct volume *v = a->s->volume[i];

        if (v->removing && (v->online | v->busy | v->held) == 0) {
            finish_removal(a, v, OPS_DONE, NULL);
            state_remove_volume(a->s, v);
        } else {
            i++;
        }
    }
}

static void handle_volume_remove_end(struct apply *a, const struct op *o)
{
    struct volume *v = state_volume(a->s, o->subject);

    if (v != NULL) {
        abandon_removal(v); /* harmless after a success: the volume is deleted next */
    }
}

static void decide_volume_remove_step(struct decide *d, const struct op *o)
{
    const struct volume *v = state_volume(d->s, o->subject);
    char why[TEXT_SIZE];

    for (uint32_t id = 1; id <= NODES_MAX && v != NULL; id++) {
        const char *ails = core_ailment(d->w, id);

        if ((v->online & NODE_BIT(id)) != 0 && !decide_ready(d, id) && ails != NULL) {
            text_format(why, sizeof why, "node '%s' cannot unmount the volume: %s", decide_node_name(d, id),
                        ails);
            decide_op_end(d, o, OPS_FAILED, why);
            return;
        }
    }
    if (v != NULL && op_is_spent(o)) { /* fail, so that the other nodes mount it again (L2) */
        decide_op_end(d, o, OPS_FAILED, v->error);
    }
}

const struct op_driver op_volume_remove = {.command = EV_CMD_VOLUME_REMOVE,
                                           .begin = volume_remove_begin,
                                           .ended = handle_volume_remove_end,
                                           .next = decide_volume_remove_step};
