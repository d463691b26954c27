#include "shell/cluster/arbiter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/node/isolation.h"
#include "shell/job/fencing.h"

#define CHECK_INTERVAL_MS 200   /* long enough to learn the peers' journal positions, or for an election */
#define TURN_MS           3000  /* delay between the tie-break attempts of successive nodes of one half */
#define AGAIN_MS          10000 /* delay before all devices are retried after they all failed */
#define AGAIN_MAX_MS      60000 /* AGAIN_MS doubles with each failed round, up to this limit */

static node_set voting_nodes(const struct arbiter *ar)
{
    const struct journal_members *m = journal_members(ar->local->j);
    node_set found = 0;

    for (size_t i = 0; i < m->n; i++) {
        found |= m->v[i].votes > 0 && m->v[i].node <= NODES_MAX ? NODE_BIT(m->v[i].node) : 0;
    }
    return found;
}

/* ---- whether this node is allowed to break the tie ---- */

/* Returns true if this partition has exactly half of the journal's votes, and corosync has quorum through
 * qnetd. */
static bool partition_won_tie_break(const struct arbiter *ar)
{
    unsigned votes, here = local_state_count_votes(ar->local, ar->presence->group, &votes);

    return ar->base->cfg.arbiter && ar->presence->quorate && !journal_is_open(ar->local->j) && here > 0 &&
           2 * here == votes && !ar->base->leaving;
}

static const char *why_tie_break_is_blocked(const struct arbiter *ar)
{
    if (!journal_halves_count(ar->local->j)) {
        return "the quorum device cannot break the tie: a change of the voting nodes was in progress, so the "
               "unreachable nodes may have quorum without this node";
    }
    /* Once the state records this daemon's start, the other half cannot have continued without this node
     * (A11). */
    if (local_state_self(ar->local) == NULL) {
        return "the quorum device cannot break the tie: this node has just started, and the absent nodes may "
               "have newer cluster state";
    }
    if (ar->digest->disputed || ar->persist->error[0] != '\0') {
        return "the quorum device cannot break the tie: this node's copy of the cluster state differs from "
               "another node's, or could not be written to disk";
    }
    if ((ar->absent & ar->presence->ring) != 0) {
        return "an absent node is not down: it is still a corosync member, but its clusterd is not running; "
               "waiting for that clusterd to start";
    }
    return ar->local->st->disarm.index != 0
               ? "the absent nodes cannot be fenced because high availability is paused (N4)"
               : NULL;
}

/* Returns true if another node of this half has a newer journal. Quorum must then be forced by that node
 * instead of this one. */
static bool peer_has_newer_journal(const struct arbiter *ar)
{
    struct journal_status *status = malloc(sizeof *status);
    bool behind = status == NULL;

    if (status != NULL) {
        journal_status(ar->local->j, status);
        for (size_t i = 0; i < status->n_peers; i++) {
            behind = behind || (status->peers[i].present && status->peers[i].ahead);
        }
    }
    free(status);
    return behind;
}

/* Returns when this node is allowed to start the tie-break. The nodes of a half start one after another,
 * by node ID. */
static uint64_t own_tie_break_start_ms(const struct arbiter *ar)
{
    node_set before = voting_nodes(ar) & ar->presence->group & (NODE_BIT(ar->base->cfg.self) - 1);

    return ar->presence->formed_ms + (uint64_t)__builtin_popcountll(before) * TURN_MS;
}

/* ---- powering off the absent nodes ---- */

/* Returns the time until which fence devices are only asked for the power state, instead of powering nodes
 * off. If several nodes are absent, a failed network switch is more likely than several dead hosts.
 * Returns 0 for a single absent node, which is powered off immediately. */
static uint64_t earliest_power_off_ms(const struct arbiter *ar)
{
    return __builtin_popcountll(ar->absent) > 1 ? ar->presence->formed_ms + ar->local->st->opt.outage_grace_ms
                                                : 0;
}

static bool is_being_fenced(const struct arbiter *ar, uint32_t node)
{
    for (const struct run *r = ar->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_ARBITER && r->job.to == node) {
            return true;
        }
    }
    return false;
}

/* Moves on to the next fencing level after a failure. After the last level, starts again from the first
 * after a delay. */
static void handle_fence_level_failure(struct arbiter *ar, uint32_t node, const char *device, const char *why)
{
    const struct state *st = ar->local->st;
    const struct fence_device *f = state_fence(st, device);
    uint64_t pause = (uint64_t)AGAIN_MS << (ar->target[node].tries < 3 ? ar->target[node].tries : 3);

    (void)snprintf(ar->why, sizeof ar->why, "fence device '%s' cannot power off node '%s': %.200s", device,
                   local_state_node_name(ar->local, node), why);
    base_log(ar->base, LOG_L_ERROR, "%s", ar->why);
    for (f = f != NULL ? fence_next_power_device(st, node, f->level, "") : NULL; f != NULL;
         f = fence_next_power_device(st, node, f->level, f->name)) {
        ar->target[node].device++;
    }
    if (fence_device_after(st, node, ar->target[node].device) == NULL) {
        ar->target[node].device = 0;
        ar->target[node].tries++;
        ar->target[node].next_ms = ar->base->now + (pause < AGAIN_MAX_MS ? pause : AGAIN_MAX_MS);
    }
}

/* Runs the fence agent of device f. Returns false, and frees r, if the agent cannot be started. */
static bool run_fence_device_agent(struct arbiter *ar, struct run *r, const struct fence_device *f)
{
    int rc;

    (void)snprintf(r->device, sizeof r->device, "%s", f->name);
    rc = fencing_run_agent_action(ar->jobs, r, r->status_only ? "status" : "off");
    if (rc != 0) {
        handle_fence_level_failure(ar, r->job.to, r->device, job_why_not_started(rc));
        run_free(ar->runs, r);
    }
    return rc == 0;
}

static void start_power_off(struct arbiter *ar, uint32_t node)
{
    const struct fence_device *f = fence_device_after(ar->local->st, node, ar->target[node].device);
    const struct fence_device *unverified;
    struct run *r;

    if (f == NULL) {
        (void)snprintf(ar->why, sizeof ar->why, "no fence device can power off node '%s'",
                       local_state_node_name(ar->local, node));
        return;
    }
    unverified = fence_find_unverified_in_level(ar->local->st, node, f->level);
    if (unverified != NULL) {
        handle_fence_level_failure(
            ar, node, unverified->name,
            "the device is not used for fencing until it has reported power ON for that node while "
            "the node was running (N5)");
        return;
    }
    r = run_new(ar->runs, RUN_ARBITER);
    if (r != NULL) {
        r->status_only = ar->base->now < earliest_power_off_ms(ar);
        r->job.kind = r->status_only ? JOB_FENCE_STATUS : JOB_FENCE;
        r->job.to = node;
        r->job.timeout_ms = ar->local->st->opt.fence_timeout_ms;
        base_log(ar->base, LOG_L_WARNING,
                 "this partition has half of the votes and the quorum device's vote: %s node '%s' (A11)",
                 r->status_only ? "checking the power state of" : "powering off",
                 local_state_node_name(ar->local, node));
        (void)run_fence_device_agent(ar, r, f);
    }
}

/* Repeats a failed `off` action once, in case the device was only slow; after that, the fencing level has
 * failed. Even if the device then reports OFF, that does not prove that the node is off (N5). */
static void handle_power_off_failure(struct arbiter *ar, struct run *r, const struct fence_device *f,
                                     const struct run_result *res)
{
    if (!r->off_repeated) {
        r->off_repeated = true;
        (void)run_fence_device_agent(ar, r, f);
        return;
    }
    handle_fence_level_failure(ar, r->job.to, f->name, res->reason);
    run_free(ar->runs, r);
}

/* Continues powering off an absent node after a fence agent has exited. The node counts as off only if all
 * devices of a fencing level report OFF after the last one has cut the power (S3). Disk fencing is not
 * used here, because it leaves the node's daemon running (D7). */
void arbiter_on_fence_agent_done(struct arbiter *ar, struct run *r, const struct run_result *res)
{
    const struct state *st = ar->local->st;
    const struct fence_device *f = state_fence(st, r->device), *next;
    uint32_t node = r->job.to;

    if (r->cancelled || (ar->absent & NODE_BIT(node)) == 0 || f == NULL) {
        run_free(ar->runs, r);
        return;
    }
    if (r->status_only && !(res->started && !res->timed_out && fencing_reports_off(res))) {
        if (r->job.kind == JOB_FENCE_STATUS) {
            ar->target[node].next_ms = earliest_power_off_ms(ar);
            run_free(ar->runs, r);
            return;
        }
        handle_fence_level_failure(ar, node, r->device, fencing_status_error(res));
        run_free(ar->runs, r);
        return;
    }
    if (!r->status_only && (!res->started || res->timed_out || res->code != 0)) {
        handle_power_off_failure(ar, r, f, res);
        return;
    }
    r->off_repeated = false;
    next = fence_next_power_device(st, node, f->level, f->name);
    if (next == NULL && !r->status_only) {
        r->status_only = true;
        next = fence_next_power_device(st, node, f->level, "");
    }
    if (next != NULL) {
        (void)run_fence_device_agent(ar, r, next);
        return;
    }
    ar->off |= NODE_BIT(node);
    ar->look_ms = ar->base->now; /* continue immediately */
    run_free(ar->runs, r);
}

/* ---- forcing quorum ---- */

static void reset_tie_break(struct arbiter *ar)
{
    if (ar->absent != 0) {
        runs_cancel_by_purpose(ar->runs, RUN_ARBITER);
        ar->absent = ar->off = 0;
        memset(ar->target, 0, sizeof ar->target);
    }
    ar->why[0] = '\0';
}

static void force_quorum(struct arbiter *ar)
{
    struct err err = ERR_INIT;

    if (members_force_quorum(ar->members, ar->absent, 0, "the quorum device", true, &err) != 0) {
        (void)snprintf(ar->why, sizeof ar->why, "%.200s", err.msg);
    }
}

/* Returns true if an absent node has not rejoined since an outage, and keeps its VMs running (K8). */
static bool awaits_keeping_straggler(const struct arbiter *ar)
{
    for (node_set left = ar->absent; left != 0; left &= left - 1) {
        const struct node *n = state_node(ar->local->st, node_set_first(left));

        if (n != NULL && node_is_keeping_straggler(ar->local->st, &ar->presence->world, n)) {
            return true;
        }
    }
    return false;
}

static void advance_tie_break(struct arbiter *ar)
{
    const char *why = why_tie_break_is_blocked(ar);

    if (why != NULL) {
        (void)snprintf(ar->why, sizeof ar->why, "%s", why);
        return;
    }
    /* A node that disappeared when quorum was lost might just be slower to reconnect, so it gets a grace
     * period. */
    if (ar->base->now < own_tie_break_start_ms(ar) || peer_has_newer_journal(ar) ||
        (ar->presence->world.coming & ar->absent) != 0 || awaits_keeping_straggler(ar)) {
        return;
    }
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        if ((ar->absent & ~ar->off & NODE_BIT(node)) != 0 && ar->base->now >= ar->target[node].next_ms &&
            !is_being_fenced(ar, node)) {
            start_power_off(ar, node);
        }
    }
    if (ar->off == ar->absent) {
        force_quorum(ar);
    }
}

void arbiter_advance_tie_break(struct arbiter *ar)
{
    node_set absent = voting_nodes(ar) & ~ar->presence->group;

    if (!partition_won_tie_break(ar)) {
        reset_tie_break(ar);
    } else if (absent != ar->absent) {
        reset_tie_break(ar);
        ar->absent = absent;
        ar->look_ms = ar->base->now;
    }
    if (ar->absent != 0 && ar->base->now >= ar->look_ms) {
        ar->look_ms = ar->base->now + CHECK_INTERVAL_MS;
        advance_tie_break(ar);
    }
    (void)snprintf(ar->status->arbiter, sizeof ar->status->arbiter, "%s", ar->why);
}

uint64_t arbiter_next_wakeup_ms(const struct arbiter *ar)
{
    return ar->absent != 0 ? ar->look_ms : NEVER;
}
