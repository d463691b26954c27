#include "shell/cluster/arbiter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "shell/job/fencing.h"

#define LOOK_MS      200   /* what the others have is known by then, or an election is over */
#define TURN_MS      3000  /* of those who could go on one begins; should it not, the next */
#define AGAIN_MS     10000 /* no device could switch it off: all are tried again then, … */
#define AGAIN_MAX_MS 60000 /* … and later each time, up to this */

static node_set voters(const struct arbiter *ar)
{
    const struct journal_members *m = journal_members(ar->replica->j);
    node_set found = 0;

    for (size_t i = 0; i < m->n; i++) {
        found |= m->v[i].votes > 0 && m->v[i].node <= NODES_MAX ? NODE_BIT(m->v[i].node) : 0;
    }
    return found;
}

/* ---- may this node go on? ---- */

/* There is no quorum by votes that remember, and corosync has one by the device's word: for just one half. */
static bool is_half(const struct arbiter *ar)
{
    unsigned votes, here = replica_votes(ar->replica, ar->presence->group, &votes);

    return ar->base->cfg.arbiter && ar->presence->quorate && !journal_is_open(ar->replica->j) && here > 0 &&
           2 * here == votes && !ar->base->leaving;
}

static const char *why_not(const struct arbiter *ar)
{
    if (!journal_halves_count(ar->replica->j)) {
        return "the quorum device cannot break the tie: a change of the voting nodes was in progress, so the "
               "unreachable nodes may have quorum without this node";
    }
    /* A11: the coordinator has heard of this very daemon, and committed that, so nobody went on without it.
     */
    if (replica_self(ar->replica) == NULL) {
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
    return ar->replica->st->disarm.index != 0
               ? "the absent nodes cannot be fenced because high availability is paused (N4)"
               : NULL;
}

/* Somebody of this half has entries that this node lacks: it is for that one to go on. */
static bool is_behind(const struct arbiter *ar)
{
    struct journal_status *status = malloc(sizeof *status);
    bool behind = status == NULL;

    if (status != NULL) {
        journal_status(ar->replica->j, status);
        for (size_t i = 0; i < status->n_peers; i++) {
            behind = behind || (status->peers[i].present && status->peers[i].ahead);
        }
    }
    free(status);
    return behind;
}

/* Those of this half begin one after the other, if need be. */
static uint64_t turn_ms(const struct arbiter *ar)
{
    node_set before = voters(ar) & ar->presence->group & (NODE_BIT(ar->base->cfg.self) - 1);

    return ar->presence->formed_ms + (uint64_t)__builtin_popcountll(before) * TURN_MS;
}

/* ---- those who are missing are switched off ---- */

/* Several at once are rather a switch that has failed than so many dead hosts: until then their devices are
 * only asked. Of two hosts one is switched off at once. */
static uint64_t grace_ms(const struct arbiter *ar)
{
    return __builtin_popcountll(ar->absent) > 1
               ? ar->presence->formed_ms + ar->replica->st->opt.outage_grace_ms
               : 0;
}

static bool is_at_work(const struct arbiter *ar, uint32_t node)
{
    for (const struct run *r = ar->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_ARBITER && r->job.to == node) {
            return true;
        }
    }
    return false;
}

/* The level's devices could not do it: the next level's are tried, and after the last all once more. */
static void level_failed(struct arbiter *ar, uint32_t node, const char *device, const char *why)
{
    const struct state *st = ar->replica->st;
    const struct fence_device *f = state_fence(st, device);
    uint64_t pause = (uint64_t)AGAIN_MS << (ar->target[node].tries < 3 ? ar->target[node].tries : 3);

    (void)snprintf(ar->why, sizeof ar->why, "fence device '%s' cannot power off node '%s': %.200s", device,
                   replica_node_name(ar->replica, node), why);
    base_log(ar->base, LOG_L_ERROR, "%s", ar->why);
    for (f = f != NULL ? fence_power_next(st, node, f->level, "") : NULL; f != NULL;
         f = fence_power_next(st, node, f->level, f->name)) {
        ar->target[node].device++;
    }
    if (fence_device_after(st, node, ar->target[node].device) == NULL) {
        ar->target[node].device = 0;
        ar->target[node].tries++;
        ar->target[node].next_ms = ar->base->now + (pause < AGAIN_MAX_MS ? pause : AGAIN_MAX_MS);
    }
}

/* By r->device; false: r is gone. */
static bool run_device(struct arbiter *ar, struct run *r, const struct fence_device *f)
{
    int rc;

    (void)snprintf(r->device, sizeof r->device, "%s", f->name);
    rc = fencing_run(ar->jobs, r, r->status_only ? "status" : "off");
    if (rc != 0) {
        level_failed(ar, r->job.to, r->device, job_why_not_started(rc));
        run_free(ar->runs, r);
    }
    return rc == 0;
}

static void switch_off(struct arbiter *ar, uint32_t node)
{
    const struct fence_device *f = fence_device_after(ar->replica->st, node, ar->target[node].device);
    const struct fence_device *unverified;
    struct run *r;

    if (f == NULL) {
        (void)snprintf(ar->why, sizeof ar->why, "no fence device can power off node '%s'",
                       replica_node_name(ar->replica, node));
        return;
    }
    unverified = fence_level_unverified(ar->replica->st, node, f->level);
    if (unverified != NULL) {
        level_failed(ar, node, unverified->name,
                     "the device is not used for fencing until it has reported power ON for that node while "
                     "the node was running (N5)");
        return;
    }
    r = run_new(ar->runs, RUN_ARBITER);
    if (r != NULL) {
        r->status_only = ar->base->now < grace_ms(ar);
        r->job.kind = r->status_only ? JOB_FENCE_STATUS : JOB_FENCE;
        r->job.to = node;
        r->job.timeout_ms = ar->replica->st->opt.fence_timeout_ms;
        base_log(ar->base, LOG_L_WARNING,
                 "this partition has half of the votes and the quorum device's vote: %s node '%s' (A11)",
                 r->status_only ? "checking the power state of" : "powering off",
                 replica_node_name(ar->replica, node));
        (void)run_device(ar, r, f);
    }
}

/* N5: no OFF counts after an `off` that failed. If the device was only slow, a second `off` succeeds. */
static void off_failed(struct arbiter *ar, struct run *r, const struct fence_device *f,
                       const struct run_result *res)
{
    if (!r->off_repeated) {
        r->off_repeated = true;
        (void)run_device(ar, r, f);
        return;
    }
    level_failed(ar, r->job.to, f->name, res->reason);
    run_free(ar->runs, r);
}

/* S3: only their status proves it, of all devices of the level after the last of them was switched. One that
 * cuts off disks leaves the node's daemon alive (D7), and counts for nothing here. */
void arbiter_done(struct arbiter *ar, struct run *r, const struct run_result *res)
{
    const struct state *st = ar->replica->st;
    const struct fence_device *f = state_fence(st, r->device), *next;
    uint32_t node = r->job.to;

    if (r->cancelled || (ar->absent & NODE_BIT(node)) == 0 || f == NULL) {
        run_free(ar->runs, r);
        return;
    }
    if (r->status_only && !(res->started && !res->timed_out && fencing_says_off(res))) {
        if (r->job.kind == JOB_FENCE_STATUS) {
            ar->target[node].next_ms = grace_ms(ar);
            run_free(ar->runs, r);
            return;
        }
        level_failed(ar, node, r->device, fencing_why_unread(res));
        run_free(ar->runs, r);
        return;
    }
    if (!r->status_only && (!res->started || res->timed_out || res->code != 0)) {
        off_failed(ar, r, f, res);
        return;
    }
    r->off_repeated = false;
    next = fence_power_next(st, node, f->level, f->name);
    if (next == NULL && !r->status_only) {
        r->status_only = true;
        next = fence_power_next(st, node, f->level, "");
    }
    if (next != NULL) {
        (void)run_device(ar, r, next);
        return;
    }
    ar->off |= NODE_BIT(node);
    ar->look_ms = ar->base->now; /* at once */
    run_free(ar->runs, r);
}

/* ---- going on ---- */

static void forget(struct arbiter *ar)
{
    if (ar->absent != 0) {
        runs_cancel(ar->runs, RUN_ARBITER);
        ar->absent = ar->off = 0;
        memset(ar->target, 0, sizeof ar->target);
    }
    ar->why[0] = '\0';
}

static void go_on(struct arbiter *ar)
{
    struct err err = ERR_INIT;

    if (members_force(ar->members, ar->absent, 0, "the quorum device", true, &err) != 0) {
        (void)snprintf(ar->why, sizeof ar->why, "%.200s", err.msg);
    }
}

static void take_steps(struct arbiter *ar)
{
    const char *why = why_not(ar);

    if (why != NULL) {
        (void)snprintf(ar->why, sizeof ar->why, "%s", why);
        return;
    }
    /* Who was lost together with the quorum may only have a slower way back. */
    if (ar->base->now < turn_ms(ar) || is_behind(ar) || (ar->presence->world.coming & ar->absent) != 0) {
        return;
    }
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        if ((ar->absent & ~ar->off & NODE_BIT(node)) != 0 && ar->base->now >= ar->target[node].next_ms &&
            !is_at_work(ar, node)) {
            switch_off(ar, node);
        }
    }
    if (ar->off == ar->absent) {
        go_on(ar);
    }
}

void arbiter_consider(struct arbiter *ar)
{
    node_set absent = voters(ar) & ~ar->presence->group;

    if (!is_half(ar)) {
        forget(ar);
    } else if (absent != ar->absent) {
        forget(ar);
        ar->absent = absent;
        ar->look_ms = ar->base->now;
    }
    if (ar->absent != 0 && ar->base->now >= ar->look_ms) {
        ar->look_ms = ar->base->now + LOOK_MS;
        take_steps(ar);
    }
    (void)snprintf(ar->status->arbiter, sizeof ar->status->arbiter, "%s", ar->why);
}

uint64_t arbiter_next_ms(const struct arbiter *ar)
{
    return ar->absent != 0 ? ar->look_ms : NEVER;
}
