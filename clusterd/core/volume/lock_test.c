#include "core/volume/lock_test.h"

#include <string.h>

#include "core/exclusive/exclusive_move.h"
#include "core/volume/volume_identity.h"

#define SMALL_NODES_MAX 16

bool lock_test_is_large(const struct volume *v)
{
    return __builtin_popcountll(v->online) > SMALL_NODES_MAX;
}

bool lock_test_is_expected_to_pass(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v == NULL || (vm_claim_set(vm) & v->unproven) != 0) {
            return false;
        }
    }
    return true;
}

static bool needs_only_some_pairs(const struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (!volume_has_files(s->volume[i])) {
            return false;
        }
    }
    return lock_test_is_large(v);
}

static bool has_passed_once(const struct volume *v)
{
    for (node_set left = v->online; left != 0; left &= left - 1) {
        if (v->proven[node_set_first(left)] != 0) {
            return true;
        }
    }
    return false;
}

bool lock_test_is_on_demand(const struct state *s, const struct volume *v)
{
    return needs_only_some_pairs(s, v) && v->unproven == 0 && has_passed_once(v);
}

/* A device's locks work only within its host, and an exclusive volume is mounted on one node. */
static node_set testable_nodes(const struct decide *d, const struct volume *v)
{
    node_set set = 0;

    if (!volume_has_files(v) || volume_is_exclusive(v) || v->removing) {
        return 0;
    }
    for (node_set left = volume_verified_nodes(v) & ~v->unproven; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        set |= decide_ready(d, id) ? NODE_BIT(id) : 0;
    }
    return set;
}

/* ---- one round ---- */

/* A hold goes on after its node has lost the volume, and its result would end the next node's round. */
static const struct job *find_hold_job(const struct decide *d, const struct volume *v)
{
    for (unsigned i = 0; i < d->s->jobs; i++) {
        const struct job *j = &d->s->job[i];

        if (j->kind == JOB_LOCK_HOLD && strcmp(j->subject, v->name) == 0 && decide_ready(d, j->node)) {
            return j;
        }
    }
    return NULL;
}

struct round {
    bool in_progress;
    bool is_tried; /* a node is trying the lock */
    node_set left; /* the nodes that still have to try it in the current phase */
};

static struct round current_round(const struct decide *d, const struct volume *v)
{
    const struct job *hold = find_hold_job(d, v);
    struct round r = {.is_tried = volume_is_tried(d->s, v)};

    if (v->prover != 0) {
        r.left = testable_nodes(d, v) & ~NODE_BIT(v->prover) & ~v->proven[v->prover];
    }
    if (!v->holding) {
        r.left &= v->refused & ~v->granted; /* the others came too late for this round */
    } else {
        r.left &= ~v->refused & (hold != NULL && hold->to != 0 ? NODE_BIT(hold->to) : ~(node_set)0);
    }
    r.in_progress = v->holding || r.is_tried || hold != NULL || r.left != 0;
    return r;
}

static bool has_emitted_job(const struct decide *d, const struct volume *v)
{
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        const struct event *e = &d->out->e[i];

        if (e->kind == EV_JOB && e->num == JOB_LOCK_HOLD && strcmp(e->subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

/* `other`: for a try, the node that holds the lock; for a hold, the only node to test, or 0 for all. */
static void emit_job(struct decide *d, const struct volume *v, enum job_kind kind, uint32_t node,
                     uint32_t other, const char *why)
{
    struct event *e = decide_emit(d, EV_JOB, "testing disk image locks: %s (C5)", why);

    if (e != NULL) {
        e->num = kind;
        e->node = node;
        e->to = other;
        e->flags = kind == JOB_LOCK_TRY && v->holding ? EVF_HELD : 0;
        text_copy(e->subject, sizeof e->subject, v->name);
    }
}

/* C5: one node tries at a time. Two could refuse each other, which would prove nothing. */
static void emit_next_try(struct decide *d, const struct volume *v, const struct round *r)
{
    node_set idle = r->left & ~v->busy;

    if (idle == 0 || r->is_tried) {
        return;
    }
    emit_job(d, v, JOB_LOCK_TRY, node_set_first(idle), v->prover,
             v->holding
                 ? "another node holds the test lock, so this node should be refused the lock"
                 : "the other node has unlocked the test file, so this node should now be able to lock it");
}

/* ---- choosing the next round ---- */

static bool has_migration_without_job(const struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->op != 0 && s->vm[i]->job == 0 && vm_current_migration_op(s, s->vm[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static uint32_t next_holder(const struct decide *d, const struct volume *v)
{
    node_set set = testable_nodes(d, v);

    for (node_set left = set & ~v->busy; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        if ((set & ~v->proven[id] & ~NODE_BIT(id)) != 0) {
            return id;
        }
    }
    return 0;
}

static void begin_round_for_pair(struct decide *d, const struct volume *v, uint32_t holder, uint32_t other,
                                 const char *why)
{
    if ((v->proven[holder] & NODE_BIT(other)) != 0 || current_round(d, v).in_progress ||
        has_emitted_job(d, v) || (v->busy & (NODE_BIT(holder) | NODE_BIT(other))) != 0) {
        return;
    }
    emit_job(d, v, JOB_LOCK_HOLD, holder, other, why);
}

/* One round shows whether the file system has locks at all, before a migration depends on them. */
static void begin_first_round(struct decide *d, const struct volume *v)
{
    node_set idle = testable_nodes(d, v) & ~v->busy, others = idle & (idle - 1);

    if (others != 0 && v->unproven == 0 && !has_passed_once(v)) {
        begin_round_for_pair(d, v, node_set_first(idle), node_set_first(others),
                             "checking whether the file system has locks that work between nodes");
    }
}

void lock_test_decide(struct decide *d, const struct volume *v)
{
    const struct round r = current_round(d, v);
    uint32_t holder;

    if (r.in_progress) {
        emit_next_try(d, v, &r);
        return;
    }
    if (needs_only_some_pairs(d->s, v)) {
        begin_first_round(d, v);
        return;
    }
    holder = next_holder(d, v);
    if (holder == 0) {
        return;
    }
    if (lock_test_is_large(v) && has_migration_without_job(d->s)) {
        d->nodes_wait = true; /* the pairs that migrations need go first */
        return;
    }
    emit_job(d, v, JOB_LOCK_HOLD, holder, 0, "checking that a lock held by this node blocks the other nodes");
}

bool lock_test_delays_migration(struct decide *d, const struct vm *vm, uint32_t from, uint32_t to)
{
    node_set both = NODE_BIT(from) | NODE_BIT(to);

    if (vm->disks == 0 || vm->shared != 0 || vm_locks_proven(d->s, vm, from, to)) {
        return false;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(d->s, vm->disk[i]);

        if (v == NULL || (testable_nodes(d, v) & both) != both) {
            return false;
        }
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(d->s, vm->disk[i]);

        if (lock_test_is_large(v)) {
            const char *why = "a migration between these two nodes needs the result";

            begin_round_for_pair(d, v, from, to, why);
            begin_round_for_pair(d, v, to, from, why);
        }
    }
    decide_note(d, "still testing whether disk image locks work between nodes '%s' and '%s' (C5)",
                decide_node_name(d, from), decide_node_name(d, to));
    return true;
}

/* ---- results ---- */

/* The hold lasts a fixed time, so the last of many tries can come after it. That try is repeated in the next
 * round. A round's first try always counts, so the test ends also where locks do not work. */
static bool came_after_release(const struct state *s, const struct volume *v, const struct job *j)
{
    return !LEGACY_BELOW(s, 9) && (j->flags & EVF_HELD) != 0 && !v->holding && v->refused != 0;
}

static void mark_failed(struct apply *a, struct volume *v, uint32_t node)
{
    v->unproven |= NODE_BIT(node);
    state_touch(a->s, NULL);
}

/* C5: only both results together are evidence. A file system could refuse every lock, or none. */
void lock_test_apply_result(struct apply *a, struct volume *v, const struct job *j)
{
    const char *lock = a->e->num == 0 ? event_get(a->e, "lock") : NULL;
    bool is_held = (j->flags & EVF_HELD) != 0;
    node_set bit = NODE_BIT(j->node);

    v->busy &= ~bit;
    if (j->kind == JOB_LOCK_HOLD) {
        v->holding = false;
        if (lock == NULL || strcmp(lock, "held") != 0) {
            mark_failed(a, v, j->node);
            v->prover = 0;
        }
        return;
    }
    if (j->to != v->prover) {
        return;
    }
    if (lock == NULL || strcmp(lock, is_held ? "refused" : "granted") != 0) {
        if (lock == NULL || !came_after_release(a->s, v, j)) {
            mark_failed(a, v, j->node);
        }
        return;
    }
    if (is_held) {
        v->refused |= bit;
        return;
    }
    v->granted |= bit;
    v->proven[v->prover] |= v->refused & bit;
}
