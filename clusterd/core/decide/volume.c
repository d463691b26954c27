/* volume.c - a volume belongs on every node (REQ-C1), and its image locks are to be proven (C5). */
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"

/* L1: a node that cannot write its journal neither announces nor confirms a nonce. Others must not wait for
 * it. */
static void decide_unverified(struct decide *d, const struct volume *v)
{
    node_set silent = v->id.has_nonce ? v->online & d->w->unstored & ~v->id.different : 0;

    for (silent &= ~(v->id.unverified & v->id.unknown); silent != 0; silent &= silent - 1) {
        struct event *e = decide_emit(d, EV_VOLUME_UNVERIFIED, "the node cannot write its journal (D9)");

        if (e != NULL) {
            e->node = (uint32_t)__builtin_ctzll(silent) + 1;
            text_copy(e->subject, sizeof e->subject, v->name);
        }
    }
}

/* D5, D13: the exclusive volume is not where it should stay, or one of its VMs may take it elsewhere. */
static bool depends_on_vms(const struct state *s, const struct volume *v)
{
    if (v->online == 0 || v->held != v->online || v->removing ||
        s->node[node_set_first(v->online)].mode != MODE_ACTIVE) {
        return true;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if ((vm->claims > 1 || vm_is_on_placeholders(vm) || vm_current_migration_op(s, vm) != NULL) &&
            vm_uses_volume(vm, v)) {
            return true;
        }
    }
    return false;
}

/*
 * Only a volume's very first start may take an empty folder for it: what a host shows later where its storage
 * is not mounted has not what the first one has put there (the agent's `known`). So the others follow the
 * first.
 */
void decide_volume(struct decide *d, const struct volume *v)
{
    bool first = !v->removing && v->online == 0 && volume_is_new(d->s, v);
    bool under_way = v->busy != 0;

    decide_unverified(d, v);
    if (volume_is_exclusive(v)) {
        decide_exclusive_volume_jobs(d, v);
        d->nodes_wait = d->nodes_wait || depends_on_vms(d->s, v);
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_set bit = NODE_BIT(id);
        bool online = (v->online & bit) != 0;
        struct event *e;

        if (!decide_ready(d, id) || ((v->busy | v->wait) & bit) != 0 || online != v->removing ||
            (first && under_way) || (!v->removing && node_awaits_key_registration(d->s, id))) {
            continue;
        }
        if (!v->removing && volume_find_vm_opening_files(d->s, v, id) != NULL) {
            d->nodes_wait = true;
            continue; /* D9: that job would open files on a mount that is not verified */
        }
        under_way = true;
        e = decide_emit(d, EV_JOB,
                        v->removing ? "volume '%s' is being removed"
                                    : "volume '%s' should be online on every node",
                        v->name);
        if (e != NULL) {
            e->num = v->removing ? JOB_VOLUME_STOP : JOB_VOLUME_START;
            e->node = id;
            text_copy(e->subject, sizeof e->subject, v->name);
        }
    }
}

node_set volume_provable(const struct decide *d, const struct volume *v)
{
    node_set set = 0;

    /* A device's locks end at its host, and what one node mounts has nothing to prove. */
    for (uint32_t id = 1; id <= NODES_MAX && volume_has_files(v) && !volume_is_exclusive(v); id++) {
        if (decide_ready(d, id) && (volume_verified_nodes(v) & ~v->unproven & NODE_BIT(id)) != 0) {
            set |= NODE_BIT(id);
        }
    }
    /* n x n tries: in larger clusters a migrated VM arrives paused instead */
    return __builtin_popcountll(set) <= PROOF_NODES_MAX ? set : 0;
}

static struct event *emit_lock_job(struct decide *d, const struct volume *v, enum job_kind kind,
                                   uint32_t node, const char *why)
{
    struct event *e = decide_emit(d, EV_JOB, "%s", why);

    if (e != NULL) {
        e->num = kind;
        e->node = node;
        e->to = kind == JOB_LOCK_TRY ? v->prover : 0;
        e->flags = kind == JOB_LOCK_TRY && v->holding ? EVF_HELD : 0;
        text_copy(e->subject, sizeof e->subject, v->name);
    }
    return e;
}

/* A hold goes on after its node has lost the volume, and its result would end the next node's round. */
static bool is_held(const struct decide *d, const struct volume *v)
{
    for (unsigned i = 0; i < d->s->jobs; i++) {
        const struct job *j = &d->s->job[i];

        if (j->kind == JOB_LOCK_HOLD && strcmp(j->subject, v->name) == 0 && decide_ready(d, j->node)) {
            return true;
        }
    }
    return false;
}

/* C5: one node holds an image lock, all others must be refused; released, they must get it. Then the next. */
void decide_locks(struct decide *d, const struct volume *v)
{
    node_set set = v->removing ? 0 : volume_provable(d, v);
    bool tried = volume_is_tried(d->s, v), under_way = v->holding || tried || is_held(d, v);
    /* One tries at a time: two could refuse each other, which would prove nothing. */
    bool turn = v->prover != 0 && !tried;

    for (uint32_t b = 1; b <= NODES_MAX && v->prover != 0; b++) {
        node_set bit = NODE_BIT(b);

        if (b == v->prover || (set & bit) == 0 || (v->proven[v->prover] & bit) != 0) {
            continue;
        }
        if (!v->holding && (v->refused & bit) == 0) {
            continue; /* it came too late for this round */
        }
        under_way = under_way || (v->busy & bit) != 0 || !v->holding;
        if (turn && (v->busy & bit) == 0 && ((v->holding ? v->refused : v->granted) & bit) == 0) {
            (void)emit_lock_job(d, v, JOB_LOCK_TRY, b,
                                v->holding ? "testing disk image locks: another node holds the test lock, so "
                                             "this node should be refused the lock (C5)"
                                           : "testing disk image locks: the other node has unlocked the test "
                                             "file, so this node should now be able to lock it (C5)");
            turn = false;
        }
    }
    for (uint32_t a = 1; a <= NODES_MAX && !under_way; a++) {
        if ((set & NODE_BIT(a)) != 0 && (set & ~v->proven[a] & ~NODE_BIT(a)) != 0 &&
            (v->busy & NODE_BIT(a)) == 0) {
            (void)emit_lock_job(d, v, JOB_LOCK_HOLD, a,
                                "testing disk image locks: checking that a lock held by this node blocks the "
                                "other nodes (C5)");
            return;
        }
    }
}
