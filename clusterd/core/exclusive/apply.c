/*
 * apply.c - checks and records the jobs of exclusive volumes, so that only one node mounts such a volume
 * at a time (D5, C1).
 */
#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"

#include <string.h>

void exclusive_assume_mounted_on_all_nodes(const struct state *s, struct volume *v)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        v->held |= s->node[id].id != 0 && s->node[id].state != NODE_OFFLINE ? NODE_BIT(id) : 0;
    }
}

static bool vm_might_be_using_disks_on_node(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct job *j = vm->job != 0 ? state_job(s, vm->job) : NULL;
    const struct claim *c = vm_claim(vm, node);

    if ((c != NULL && c->placeholders != PLACEHOLDERS_OPEN) || (vm->unseen & NODE_BIT(node)) != 0) {
        return true;
    }
    return (j != NULL && j->node == node) || (vm->copy != NULL && vm->copy->agent_on == node);
}

const struct vm *exclusive_find_vm_using_volume(const struct state *s, const struct volume *v, uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (copy_might_have_files_open_on_volume(s, vm, v, node) ||
            (vm_uses_volume(vm, v) && vm_might_be_using_disks_on_node(s, vm, node))) {
            return vm;
        }
    }
    return NULL;
}

const struct volume *vm_exclusive(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && volume_is_exclusive(v)) {
            return v;
        }
    }
    return NULL;
}

static int check_volume_can_be_mounted(struct apply *a, const struct volume *v)
{
    node_set bit = NODE_BIT(a->e->node), others = v->held & ~bit;

    if (others != 0) {
        return reject(a, RC_REFUSED, "exclusive volume '%s' may still be mounted on node '%s' (D5)", v->name,
                      a->s->node[__builtin_ctzll(others) + 1].name);
    }
    if ((v->unsure & bit) != 0) {
        return reject(a, RC_REFUSED, "exclusive volume '%s' must first be unmounted on node '%s' (D5)",
                      v->name, a->s->node[a->e->node].name);
    }
    return v->removing ? reject(a, RC_REFUSED, "volume '%s' is being removed", v->name) : 0;
}

static int check_volume_can_be_unmounted(struct apply *a, const struct volume *v)
{
    const struct vm *user = exclusive_find_vm_using_volume(a->s, v, a->e->node);
    const char *node = a->s->node[a->e->node].name;

    if (user != NULL) { /* unmounting might kill any process that has a file open on the volume */
        return reject(a, RC_REFUSED, "VM '%s' may still be using volume '%s' on node '%s' (D5)", user->name,
                      v->name, node);
    }
    /* Only holders retry a failed unmount. Any other node could never mount the volume again. */
    if (!LEGACY_BELOW(a->s, 10) && (v->held & NODE_BIT(a->e->node)) == 0) {
        return reject(a, RC_REFUSED, "exclusive volume '%s' is not mounted on node '%s'", v->name, node);
    }
    return 0;
}

int check_exclusive_job(struct apply *a, const struct volume *v)
{
    switch (a->e->num) {
    case JOB_VOLUME_START:
        return check_volume_can_be_mounted(a, v);
    case JOB_VOLUME_STOP:
        return check_volume_can_be_unmounted(a, v);
    case JOB_VOLUME_LOOK:
        return 0;
    default:
        return reject(a, RC_REFUSED,
                      "locking of disk images between nodes is not tested on volume '%s', because only one "
                      "node mounts it at a time (D5)",
                      v->name);
    }
}

bool exclusive_may_retry_stop(const struct state *s, const struct volume *v, uint32_t node)
{
    return !LEGACY_BELOW(s, 7) && v != NULL && (v->unsure & NODE_BIT(node)) != 0;
}

void exclusive_record_job_start(struct volume *v, enum job_kind kind, uint32_t node)
{
    node_set bit = NODE_BIT(node);

    if (kind == JOB_VOLUME_START) {
        v->held |= bit;
    } else if (kind == JOB_VOLUME_STOP) {
        v->online &= ~bit;
        v->unsure |= bit;
    }
}

static void record_mounted(struct apply *a, struct volume *v, uint32_t node)
{
    node_set bit = NODE_BIT(node), others = v->online & ~bit;

    if (others != 0) {
        alarm_raise(a,
                    "exclusive volume '%s' is mounted on both node '%s' and node '%s'; its file system may "
                    "be corrupted (D5)",
                    v->name, a->s->node[__builtin_ctzll(others) + 1].name, a->s->node[node].name);
    }
    v->held |= bit;
    v->online |= bit;
    v->wait = v->failed = 0;
    v->error[0] = '\0';
}

static void record_unmounted(struct volume *v, uint32_t node)
{
    node_set others = ~NODE_BIT(node);

    v->held &= others;
    v->unsure &= others;
    v->online &= others;
    v->wait &= others | v->failed; /* keep the retry delay only if the volume failed on this node */
}

/* Whether to repeat a check of the mount that timed out or did not finish. This is pointless if the volume
 * is being removed or the node is drained. */
static bool should_repeat_mount_check(const struct apply *a, const struct volume *v, const struct job *j)
{
    return !LEGACY_BELOW(a->s, 7) && j->kind == JOB_VOLUME_LOOK && !v->removing &&
           a->s->node[j->node].mode == MODE_ACTIVE &&
           (a->e->kind == EV_DEADLINE || event_get(a->e, "unfinished") != NULL);
}

void exclusive_apply_job_result(struct apply *a, struct volume *v, const struct job *j)
{
    node_set bit = NODE_BIT(j->node);
    const char *why = a->e->kind == EV_DEADLINE ? JOB_SILENT(a->s)
                      : a->e->text              ? a->e->text
                                                : "no reason given";
    uint64_t code = a->e->kind == EV_DEADLINE ? 1 : a->e->num;
    bool gone = j->kind == JOB_VOLUME_STOP
                    ? code == 0
                    : j->kind == JOB_VOLUME_LOOK && code == VOLUME_ABSENT && (v->unsure & bit) == 0;

    if (gone) {
        record_unmounted(v, j->node);
    } else if (code == 0) {
        record_mounted(a, v, j->node);
    } else {
        v->failed |= should_repeat_mount_check(a, v, j) ? 0 : bit; /* marking it failed causes an unmount */
        v->wait |= bit;
        text_format(v->error, sizeof v->error, "%s on node '%s': %s", job_error_name(a->s, j),
                    a->s->node[j->node].name, why);
        volume_set_error_node(a->s, v, j->node);
        if (j->kind == JOB_VOLUME_STOP) {
            volume_record_unmount_failure(a, v, j->node);
        } else if (j->kind == JOB_VOLUME_START) {
            exclusive_record_mount_failure(a, v, j->node);
        }
    }
}

int check_vm_volumes_mounted(struct apply *a, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks && !exclusive_event_moves_volume_with_vm(a, vm); i++) {
        const struct volume *v = vm_volume(a->s, vm->disk[i]);

        if (v != NULL && volume_is_exclusive(v) && (v->online & NODE_BIT(node)) == 0) {
            return reject(a, RC_REFUSED, "volume '%s' of VM '%s' is not mounted on node '%s' (D5)", v->name,
                          vm->name, a->s->node[node].name);
        }
    }
    return 0;
}

void exclusive_assume_held_by_node(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        s->volume[i]->held |= volume_is_exclusive(s->volume[i]) ? NODE_BIT(node) : 0;
    }
}

void exclusive_release_node_holds(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        s->volume[i]->held &= ~NODE_BIT(node);
        s->volume[i]->unsure &= ~NODE_BIT(node);
    }
}
