/*
 * lost_path_apply.c - records which nodes have lost which volumes, and checks what the cluster is allowed
 * to do about it (D8).
 */
#include "core/exclusive/exclusive_move.h"
#include "core/fence/verify.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/vm/resume.h"
#include "core/volume/luns.h"

#include <stdio.h>
#include <string.h>

#define STALE_RESUMES 2      /* two failures, as the first may predate the storage's recovery */
#define VMS_NAMED     3      /* VMs named in a message; the others are only counted */
#define RETRY_MAX_MS  600000 /* longest delay between two fence attempts for one loss */

/* ---- losing and regaining access ---- */

void loss_mark_claim(struct claim *c)
{
    c->unflushed = true;
    c->stale_resumes = 0;
}

void volume_mark_lost(struct apply *a, struct volume *v, uint32_t node)
{
    node_set bit = NODE_BIT(node);

    if (LEGACY_BELOW(a->s, 6) || volume_is_exclusive(v) || v->removing) {
        return;
    }
    if ((v->lost & bit) != 0) {
        return;
    }
    /* Forget which nodes have written to the volume. Only new writes show that the storage itself has not
     * failed. */
    v->written = 0;
    v->lost |= bit;
    v->lost_at[node] = a->index;
    v->lost_ms[node] = a->e->time_ms;
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct claim *c = vm_claim(a->s->vm[i], node);

        if (c != NULL && vm_uses_volume(a->s->vm[i], v)) {
            loss_mark_claim(c);
        }
    }
}

static void clear_loss(struct volume *v, uint32_t node)
{
    v->lost &= ~NODE_BIT(node);
    v->lost_long &= ~NODE_BIT(node);
    v->lost_at[node] = 0;
    v->lost_ms[node] = 0;
    v->dead &= ~NODE_BIT(node);
    v->written = v->lost != 0 ? v->written : 0;
}

void loss_cancel_retry_delay(struct apply *a, struct vm *vm)
{
    vm->wait = false;
    vm->tries = vm->conflicts = 0;
    resume_reset_failure_counts(vm);
    vm->changed = a->index;
    state_touch(a->s, vm);
}

/* Lets the node's VMs that use the volume retry immediately, and resets their failure counts. Without
 * `for_all_vms`, VMs with storage_loss=wait are left out. */
static void cancel_retry_delays(struct apply *a, const struct volume *v, uint32_t node, bool for_all_vms)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        if (vm_claim(vm, node) != NULL && vm_uses_volume(vm, v) &&
            (for_all_vms || vm_storage_loss_policy(a->s, vm) != LOSS_WAIT)) {
            loss_cancel_retry_delay(a, vm);
        }
    }
}

void volume_mark_regained(struct apply *a, struct volume *v, uint32_t node)
{
    if (((v->lost | v->dead) & NODE_BIT(node)) != 0) {
        clear_loss(v, node);
        cancel_retry_delays(a, v, node, true);
    }
}

static bool all_disks_on_volume(const struct state *s, const struct vm *vm, const struct volume *v)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (vm_volume(s, vm->disk[i]) != v) {
            return false;
        }
    }
    return true;
}

void volume_mark_stale_mount(struct apply *a, struct volume *v, uint32_t node)
{
    if ((v->dead & NODE_BIT(node)) != 0) {
        return;
    }
    volume_mark_regained(a, v, node);
    v->dead |= NODE_BIT(node);
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct claim *c = vm_claim(a->s->vm[i], node);

        if (c != NULL && all_disks_on_volume(a->s, a->s->vm[i], v)) {
            c->unflushed = false; /* the VM's unwritten data was discarded with the stale mount */
        }
    }
}

void loss_clear_for_down_node(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        clear_loss(s->volume[i], node);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        luns_forget_node(s->vm[i], node);
    }
}

unsigned loss_count_failed_fences(const struct state *s, uint64_t since, uint32_t node)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        n += o->kind == OP_FENCE && o->state == OPS_FAILED && o->node == node && (o->flags & EVF_LOSS) != 0 &&
             o->id >= since;
    }
    return n;
}

void loss_delay_next_fence(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        s->volume[i]->lost_long &= ~NODE_BIT(node);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->luns.loss.node == node) {
            s->vm[i]->luns.loss.long_at = 0;
            state_touch(s, s->vm[i]);
        }
    }
}

/* Returns the delay before VMs are moved: storage_loss_ms, doubled after each failed fence. */
static uint32_t loss_timeout_ms(const struct state *s, uint64_t since, uint32_t node)
{
    uint64_t ms = s->opt.storage_loss_ms;

    for (unsigned n = loss_count_failed_fences(s, since, node); n > 0 && ms < RETRY_MAX_MS; n--) {
        ms = 2 * ms < RETRY_MAX_MS ? 2 * ms : RETRY_MAX_MS;
    }
    return (uint32_t)ms;
}

void loss_for_each_deadline(const struct state *s, const struct volume *v,
                            void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    for (node_set left = v->lost & ~v->lost_long; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        cb(ctx, &(struct deadline){DL_LOSS, name_hash(v->name) ^ id, v->lost_at[id],
                                   loss_timeout_ms(s, v->lost_at[id], id)});
    }
}

/* Inverted, because a volume may have the VM's name. */
static uint64_t lun_deadline_id(const struct vm *vm)
{
    return ~name_hash(vm->name) ^ vm->luns.loss.node;
}

void loss_list_lun_deadline(const struct state *s, const struct vm *vm,
                            void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    const struct lun_loss *loss = &vm->luns.loss;

    if (loss->node != 0 && loss->long_at == 0) {
        cb(ctx, &(struct deadline){DL_LOSS, lun_deadline_id(vm), loss->index,
                                   loss_timeout_ms(s, loss->index, loss->node)});
    }
}

/* All running VMs may have to leave the node before it is fenced. Attempts that failed before this loss must
 * not prevent that (D8, L1). */
static void forget_failed_migrations(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->vms && !LEGACY_BELOW(a->s, 9); i++) {
        struct vm *vm = a->s->vm[i];

        if (vm->tries > 0 && vm->claims == 1 && vm->claim[0].node == node &&
            vm->claim[0].obs == OBS_RUNNING) {
            state_touch(a->s, vm);
            vm->tries = 0;
            vm->wait = false;
        }
    }
}

static bool mark_lun_loss_long(struct apply *a)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];
        struct lun_loss *loss = &vm->luns.loss;

        if (loss->node != 0 && loss->long_at == 0 && loss->index == a->e->index &&
            lun_deadline_id(vm) == a->e->id) {
            loss->long_at = a->index;
            if (vm_storage_loss_policy(a->s, vm) != LOSS_WAIT) {
                loss_cancel_retry_delay(a, vm);
            }
            forget_failed_migrations(a, loss->node);
            return true;
        }
    }
    return false;
}

int deadline_mark_storage_loss_long(struct apply *a)
{
    if (mark_lun_loss_long(a)) {
        return 0;
    }
    for (unsigned i = 0; i < a->s->volumes; i++) {
        struct volume *v = a->s->volume[i];

        for (node_set left = v->lost & ~v->lost_long; left != 0; left &= left - 1) {
            uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

            if ((name_hash(v->name) ^ id) == a->e->id && v->lost_at[id] == a->e->index) {
                v->lost_long |= NODE_BIT(id);
                v->written = 0; /* other nodes must write again to show that the storage works (D8) */
                cancel_retry_delays(a, v, id, false);
                forget_failed_migrations(a, id);
                return 0;
            }
        }
    }
    return reject(a, RC_REFUSED,
                  "the timer is obsolete, because the node has regained access to the volume or is down");
}

/* ---- VMs whose open files give I/O errors although the storage works ---- */

/* Counts one restart, unless that would exceed restart_limit within restart_window_ms (L2). */
static bool try_count_restart(struct apply *a, struct vm *vm)
{
    if (!vm_comes_back(vm)) {
        return false;
    }
    vm_count_restart(a, vm);
    if (vm->restarts > vm->set.restart_limit) {
        vm->restarts--; /* no restart: the VM stays paused, and might still resume */
        return false;
    }
    return true;
}

void loss_record_failed_resume(struct apply *a, struct vm *vm, uint32_t node)
{
    struct claim *c = vm_claim(vm, node);

    if (LEGACY_BELOW(a->s, 7) || c == NULL) {
        return;
    }
    if (event_get(a->e, "dead") == NULL || vm_find_volume_lost_on_node(a->s, vm, node) != NULL) {
        c->stale_resumes = 0;
    } else if (c->stale_resumes < STALE_RESUMES - 1) {
        c->stale_resumes++;
    } else if (c->stale_resumes < STALE_RESUMES && try_count_restart(a, vm)) {
        c->stale_resumes = STALE_RESUMES;
        vm->wait = false;
    }
}

bool vm_has_stale_files(const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED && vm->claim[0].stale_resumes >= STALE_RESUMES;
}

/* ---- consequences for a VM ---- */

static const struct volume *find_lost_volume(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((s->volume[i]->lost & NODE_BIT(node)) != 0 && vm_uses_volume(vm, s->volume[i])) {
            return s->volume[i];
        }
    }
    return NULL;
}

bool vm_find_lost_storage(const struct state *s, const struct vm *vm, uint32_t node, struct lost_storage *out)
{
    const struct volume *v = find_lost_volume(s, vm, node);
    const struct vm_lun *lun = vm_failed_lun(vm, node);
    const struct lun_loss *loss = &vm->luns.loss;

    if (v != NULL) {
        *out = (struct lost_storage){"volume", v->name, v->lost_at[node],
                                     (v->lost_long & NODE_BIT(node)) != 0, v->online & ~NODE_BIT(node)};
    } else if (lun != NULL) {
        *out = (struct lost_storage){"LUN", lun->disk, loss->index, loss->node == node && loss->long_at != 0,
                                     lun->on.reachable};
    }
    return v != NULL || lun != NULL;
}

const struct volume *vm_find_volume_lost_on_node(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct volume *v = find_lost_volume(s, vm, node);
    const struct vm_lun *lun = vm_failed_lun(vm, node);

    return v == NULL && lun != NULL ? vm_volume(s, lun->disk) : v;
}

enum obs_state loss_adjust_observation(const struct state *s, const struct vm *vm, uint32_t node,
                                       enum obs_state obs)
{
    return obs == OBS_ABSENT && vm_find_volume_lost_on_node(s, vm, node) != NULL ? OBS_UNKNOWN : obs;
}

enum storage_loss vm_storage_loss_policy(const struct state *s, const struct vm *vm)
{
    /* The setting has the option's choices, after "default". */
    return (enum storage_loss)(vm->set.storage_loss == VM_LOSS_DEFAULT ? s->opt.storage_loss
                                                                       : vm->set.storage_loss - 1);
}

static bool includes_online_node(const struct state *s, node_set nodes)
{
    for (node_set left = nodes; left != 0; left &= left - 1) {
        if (s->node[__builtin_ctzll(left) + 1].state == NODE_ONLINE) {
            return true;
        }
    }
    return false;
}

/* Whether another online node has written to the volume since storage_loss_ms expired. */
static bool other_node_can_write(const struct state *s, const struct volume *v, uint32_t node)
{
    return includes_online_node(s, v->written & v->online & ~NODE_BIT(node));
}

/* Whether another online node has read all of the VM's LUNs since storage_loss_ms expired for this node. */
static bool other_node_reaches_luns(const struct state *s, const struct vm *vm, uint32_t node)
{
    node_set nodes = vm->luns.loss.node == node ? ~(node_set)0 : 0;

    for (unsigned i = 0; i < vm->luns.n; i++) {
        nodes &= vm->luns.lun[i].on.confirmed;
    }
    return includes_online_node(s, nodes);
}

bool vm_should_migrate_after_loss(const struct state *s, const struct vm *vm, uint32_t node)
{
    bool leaves = vm_failed_lun(vm, node) != NULL;

    if (vm_holds_last_copy_of_image(s, vm, NULL)) {
        return false; /* only its QEMU has a deleted image's data, so it must not move or be fenced (D11) */
    }
    if (leaves && !other_node_reaches_luns(s, vm, node)) {
        return false;
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if ((v->lost & NODE_BIT(node)) == 0 || !vm_uses_volume(vm, v)) {
            continue;
        }
        leaves = (v->lost_long & NODE_BIT(node)) != 0 && other_node_can_write(s, v, node);
        if (!leaves) {
            return false;
        }
    }
    return leaves && vm_storage_loss_policy(s, vm) != LOSS_WAIT && !vm->suspended;
}

bool vm_must_leave_after_loss(const struct state *s, const struct vm *vm, uint32_t node)
{
    return vm_storage_loss_policy(s, vm) == LOSS_MOVE && vm_comes_back(vm) &&
           vm_should_migrate_after_loss(s, vm, node);
}

/* ---- consequences for the node ---- */

static bool node_is_failing(const struct state *s, const struct node *n)
{
    const struct op *o = state_op(s, n->op);

    if (n->state != NODE_ONLINE && n->state != NODE_OFFLINE) {
        return true;
    }
    if (n->state == NODE_OFFLINE && n->fenced) {
        return true;
    }
    return o != NULL && o->kind == OP_DRAIN && (o->flags & EVF_LOSS) != 0;
}

/* Returns another node that is lost, still offline after fencing, or being drained after storage loss.
 * Only one failing node is handled at a time. */
static const struct node *other_failing_node(const struct state *s, const struct node *n)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *m = state_node(s, id);

        if (m != NULL && m != n && node_is_failing(s, m)) {
            return m;
        }
    }
    return NULL;
}

/* Whether the other nodes and the witness are a majority without this node (S2). */
static bool quorum_survives_without_node(const struct state *s, const struct node *n)
{
    const struct volume *v = state_volume(s, s->witness.volume);
    unsigned all = s->witness.index != 0, left = all;

    if (v != NULL && (v->online & ~NODE_BIT(n->id)) == 0) {
        left = 0; /* no other node can reach the witness (A12) */
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        all += s->node[id].id != 0;
        left += s->node[id].id != 0 && id != n->id && s->node[id].state == NODE_ONLINE;
    }
    return 2 * left > all;
}

/* Whether this VM prevents draining and fencing its node after storage loss. It does if it must wait there
 * for its volume to return. If `for_fence_step` is set, so does a VM with working storage that has not left
 * yet. */
static bool vm_blocks_evacuation(const struct state *s, const struct vm *vm, const struct node *n,
                                 bool for_fence_step, char why[TEXT_SIZE])
{
    const struct volume *v = vm_claim(vm, n->id) != NULL ? vm_find_volume_lost_on_node(s, vm, n->id) : NULL;

    if (vm_claim(vm, n->id) == NULL || vm_must_leave_after_loss(s, vm, n->id) ||
        (v == NULL && !for_fence_step)) {
        return false;
    }
    text_format(
        why, TEXT_SIZE,
        v == NULL
            ? "VM '%s' is still on the node"
            : "fencing the node would also stop VM '%s', which is waiting there for its volume to return",
        vm->name);
    return true;
}

bool node_can_be_safely_fenced(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    const struct node *other = other_failing_node(s, n);

    if (state_fences_of(s, n->id) == 0) {
        text_format(why, TEXT_SIZE, "the node has no fence device");
    } else if (!fence_node_has_verified_level(s, n->id)) {
        (void)fence_why_device_unverified_for_node(s, n->id, why);
    } else if (other != NULL) {
        text_format(why, TEXT_SIZE, "VMs are moved off only one failing node at a time, and node '%s' is %s",
                    other->name,
                    other->state == NODE_ONLINE    ? "being drained"
                    : other->state == NODE_OFFLINE ? "still offline after fencing"
                                                   : node_state_text(s, other));
    } else if (!quorum_survives_without_node(s, n)) {
        text_format(why, TEXT_SIZE, "the other nodes would lose quorum if the node were fenced (S2)");
    } else {
        return true;
    }
    return false;
}

bool loss_allows_node_drain_or_fence(const struct state *s, const struct node *n, bool for_fence_step,
                                     char why[TEXT_SIZE])
{
    if (s->disarm.index != 0) {
        text_format(why, TEXT_SIZE, "high availability is paused (N4)");
    } else if (n->state != NODE_ONLINE) {
        text_format(why, TEXT_SIZE, "the node is %s", node_state_text(s, n));
    } else if (!node_can_be_safely_fenced(s, n, why)) {
        return false;
    } else if (for_fence_step && LEGACY_BELOW(s, 7) && node_holds_mounts(s, n->id)) {
        text_format(why, TEXT_SIZE, "an exclusive volume may be mounted on the node (D5)");
    } else {
        for (unsigned i = 0; i < s->vms; i++) {
            if (vm_blocks_evacuation(s, s->vm[i], n, for_fence_step, why)) {
                return false;
            }
        }
        return true;
    }
    return false;
}

/* ---- messages ---- */

void loss_describe_affected_vms(const struct state *s, const struct volume *v, uint32_t node,
                                char out[TEXT_SIZE])
{
    unsigned vms = 0, moving = 0, waiting = 0;
    char names[VMS_NAMED * (NAME_SIZE + 4) + 32] = "";
    size_t len = 0;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm_claim(vm, node) == NULL || !vm_uses_volume(vm, v)) {
            continue;
        }
        moving += vm_storage_loss_policy(s, vm) == LOSS_MOVE;
        waiting += vm_storage_loss_policy(s, vm) == LOSS_WAIT;
        if (vms++ < VMS_NAMED) {
            len += (size_t)snprintf(names + len, sizeof names - len, "%s'%s'", len ? ", " : "", vm->name);
        }
    }
    if (vms > VMS_NAMED) {
        (void)snprintf(names + len, sizeof names - len, " and %u more", vms - VMS_NAMED);
    }
    if (vms == 0) {
        text_format(out, TEXT_SIZE, "no VM on that node uses the volume");
        return;
    }
    text_format(out, TEXT_SIZE, "VM%s %s %s stalled on that node%s", vms == 1 ? "" : "s", names,
                vms == 1 ? "is" : "are",
                waiting == vms  ? " until the volume is available again (storage_loss=wait)"
                : moving == vms ? " and will be moved if other nodes keep access (storage_loss=move)"
                : waiting == 0
                    ? "; live migration is tried if other nodes keep access"
                    : "; live migration is tried if other nodes keep access, except with storage_loss=wait");
}
