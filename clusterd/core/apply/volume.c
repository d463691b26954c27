/* volume.c - an operator's commands about shared volumes, and what nodes see of them. */
#include "core/fence/lock_release.h"
#include "core/storage_move/copy.h"
#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"
#include "core/volume/lock_test.h"

#include <stdlib.h>
#include <string.h>

int check_has_files(struct apply *a, const struct volume *v)
{
    a->out->rc = volume_check_can_store_files(v, &a->out->err);
    return a->out->rc;
}

int check_shared(struct apply *a, const struct volume *v)
{
    if (!volume_is_exclusive(v)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 "volume '%s' is exclusive (mounted on one node at a time), but a volume that all nodes can "
                 "access is required",
                 v->name);
    advise(a, "choose a volume of type directory: clusterctl volume list");
    return RC_REFUSED;
}

void volume_set_error_node(const struct state *s, struct volume *v, uint32_t node)
{
    v->error_node = LEGACY_BELOW(s, 8) ? 0 : node;
}

bool volume_may_linger(const struct state *s, const struct volume *v)
{
    return !LEGACY_BELOW(s, 2) && !volume_is_new(s, v);
}

void volume_forget(struct volume *v, uint32_t node)
{
    node_set others = ~NODE_BIT(node);

    v->online &= others;
    v->busy &= others;
    v->wait &= others;
    v->failed &= others;
    v->unproven &= others;
    v->refused &= others;
    v->granted &= others;
    v->proven[node] = 0;
    identity_clear_node(v, node);
    for (uint32_t i = 1; i <= NODES_MAX; i++) {
        v->proven[i] &= others;
    }
    if (v->prover == node) {
        v->prover = 0;
        v->holding = false;
    }
}

/* D7 */
static void note_luns(struct apply *a, struct volume *v, uint32_t node)
{
    const char *luns = volume_reported_luns(a->s, a->e);

    if (!LEGACY_BELOW(a->s, 6) && volume_luns_differ(v, node, luns)) {
        volume_record_luns(v, node, luns);
        state_touch(a->s, NULL);
    }
}

/*
 * It works, with so much room; or what was mounted there has died, and a start is to mend it. VMs that use it
 * are left alone: it may come back under them.
 */
static void note_latency(struct apply *a, struct volume *v)
{
    uint64_t ms = event_get_u64(a->e, "latency_ms", UINT64_MAX);

    if (ms <= UINT32_MAX) {
        order_apply_latency(a, v, (uint32_t)ms);
    }
}

int apply_volume_seen(struct apply *a)
{
    const struct event *e = a->e;
    struct volume *v = state_volume(a->s, e->subject);

    if (v == NULL || v->removing || e->node != e->origin || (v->online & ~v->busy & NODE_BIT(e->node)) == 0) {
        return reject(a, RC_REFUSED,
                      "the status report is ignored, because volume '%s' is busy or not online on node %u",
                      e->subject, e->node);
    }
    if (e->num == 0) {
        v->size_bytes = event_get_u64(e, "size_bytes", v->size_bytes);
        v->free_bytes = event_get_u64(e, "free_bytes", v->free_bytes);
        note_luns(a, v, e->node);
        volume_record_client(a, v, e->node);
        note_latency(a, v);
        identity_record_report(a, v);
        v->written |= v->lost != 0 ? NODE_BIT(e->node) : 0;
        return 0;
    }
    if (!LEGACY_BELOW(a->s, 7) && event_get(e, "different") != NULL) {
        identity_mark_different(a, v, e->node);
        return 0;
    }
    state_touch(a->s, NULL);
    volume_forget(v, e->node);
    volume_mark_lost(a, v, e->node);
    text_format(v->error, sizeof v->error,
                WORDING(a->s, "the volume failed on node '%s': %s", "it has failed on node '%s': %s"),
                a->s->node[e->node].name, e->text ? e->text : "no reason given");
    volume_set_error_node(a->s, v, e->node);
    return 0;
}

/* ---- what came of its jobs ---- */

static bool is_lock(enum job_kind kind)
{
    return kind == JOB_LOCK_HOLD || kind == JOB_LOCK_TRY;
}

/* D8: while its clusterd was away the node has lost a volume that VMs use there. */
static void start_failed(struct apply *a, struct volume *v, const struct job *j)
{
    for (unsigned i = 0; i < a->s->vms && j->kind == JOB_VOLUME_START; i++) {
        if (vm_claim(a->s->vm[i], j->node) != NULL && vm_uses_volume(a->s->vm[i], v)) {
            volume_mark_lost(a, v, j->node);
            return;
        }
    }
}

static void result_volume(struct apply *a, struct volume *v, const struct job *j)
{
    node_set bit = NODE_BIT(j->node);

    if (volume_is_exclusive(v)) {
        exclusive_apply_job_result(a, v, j);
        return;
    }
    if (a->e->num != 0 && j->kind == JOB_VOLUME_STOP && !v->removing) {
        return; /* the removal was cancelled: it is mounted, as it should be */
    }
    if (a->e->num != 0) {
        v->wait |= bit;
        v->failed |= j->kind == JOB_VOLUME_START && !LEGACY_BELOW(a->s, 2) ? bit : 0;
        v->online |= v->removing && volume_may_linger(a->s, v) ? bit : 0;
        text_format(v->error, sizeof v->error, "%s on node '%s': %s", job_error_name(a->s, j),
                    a->s->node[j->node].name, a->e->text ? a->e->text : "no reason given");
        volume_set_error_node(a->s, v, j->node);
        if (event_get(a->e, "dead") != NULL && !LEGACY_BELOW(a->s, 6)) {
            volume_mark_stale_mount(a, v, j->node);
        } else if (LEGACY_BELOW(a->s, 7) || !identity_event_shows_other_storage(a->e)) {
            start_failed(a, v, j);
        }
        if (j->kind == JOB_VOLUME_STOP) {
            volume_record_unmount_failure(a, v, j->node);
        }
        return;
    }
    if ((v->wait & ~bit) == 0) {
        v->error[0] = '\0'; /* else another node's */
    }
    if (v->online == 0 && !LEGACY_BELOW(a->s, 2)) {
        v->wait = v->failed = 0; /* the storage is there again: for the others too */
    }
    if (j->kind == JOB_VOLUME_START && (v->failed & bit) != 0 && !LEGACY_BELOW(a->s, 8)) {
        v->wait &= ~v->failed; /* the other nodes probably failed for the same reason, so they retry now */
    }
    v->failed &= ~bit;
    if (j->kind == JOB_VOLUME_START) {
        note_luns(a, v, j->node);
        volume_record_client(a, v, j->node);
    }
    v->online = j->kind == JOB_VOLUME_START ? v->online | bit : v->online & ~bit;
    volume_mark_regained(a, v, j->node);
}

void volume_result(struct apply *a, const struct job *j)
{
    struct volume *v = state_volume(a->s, j->subject);

    if (v != NULL && is_lock(j->kind)) {
        lock_test_apply_result(a, v, j);
    } else if (v != NULL) {
        bool first = volume_is_new(a->s, v);

        v->busy &= ~NODE_BIT(j->node);
        v->size_bytes = event_get_u64(a->e, "size_bytes", v->size_bytes);
        v->free_bytes = event_get_u64(a->e, "free_bytes", v->free_bytes);
        result_volume(a, v, j);
        identity_record_volume_job_result(a, v, j, first);
    }
    volumes_finish_removals(a);
}

void volume_job_overdue(struct apply *a, const struct job *j)
{
    struct volume *v = state_volume(a->s, j->subject);

    if (v != NULL && volume_is_exclusive(v)) {
        v->busy &= ~NODE_BIT(j->node);
        exclusive_apply_job_result(a, v, j);
    } else if (v != NULL) {
        v->busy &= ~NODE_BIT(j->node);
        v->wait |= NODE_BIT(j->node);
        v->failed |= j->kind == JOB_VOLUME_START && !LEGACY_BELOW(a->s, 2) ? NODE_BIT(j->node) : 0;
        text_format(v->error, sizeof v->error, "%s on node '%s': %s", job_error_name(a->s, j),
                    a->s->node[j->node].name, JOB_SILENT(a->s));
        volume_set_error_node(a->s, v, j->node);
        start_failed(a, v, j);
        if (j->kind == JOB_VOLUME_STOP) {
            volume_record_unmount_failure(a, v, j->node);
        }
        if (is_lock(j->kind)) {
            v->unproven |= NODE_BIT(j->node);
            v->holding = v->holding && j->kind != JOB_LOCK_HOLD;
        }
    }
    volumes_finish_removals(a);
}
