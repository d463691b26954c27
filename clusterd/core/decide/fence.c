/*
 * fence.c - decides when to fence a lost node, with which devices, and which node runs the fence agent
 * (S3, N1, N3).
 */
#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/verify.h"
#include "core/node/isolation.h"
#include "core/node/losses.h"
#include "core/rolling/drill.h"

#include <stdio.h>

#include "common/units.h"

/* ---- choosing the fence device ---- */

/* Finds the node's lowest fence level, from `min_fence_level` upwards, that has not already blocked the
 * node's disk access. Returns that level's first device by name, or NULL. */
static const struct fence_device *first_device_of_unfinished_level(const struct state *s, uint32_t node,
                                                                   uint64_t min_fence_level)
{
    const struct fence_device *best = NULL;

    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((f->nodes & NODE_BIT(node)) != 0 && f->level >= min_fence_level &&
            (best == NULL || f->level < best->level) &&
            !fence_level_has_blocked_disk_access(s, node, f->level)) {
            best = f;
        }
    }
    return best;
}

/* D7, LEGACY: below feature level 6, any successful fence job counts as a power-off. */
static bool level_would_pass_for_power_off(const struct state *s, uint32_t node, uint32_t fence_level)
{
    const struct fence_device *f = state_fence_next(s, node, fence_level, "");

    while (f != NULL && fence_kind(f->agent) != FENCE_POWER) {
        f = state_fence_next(s, node, fence_level, f->name);
    }
    return f == NULL && LEGACY_BELOW(s, 6);
}

/* Like first_device_of_unfinished_level(), but skips such levels, and those with an unverified device, whose
 * plug might belong to another host (N5). */
static const struct fence_device *first_device_of_verified_level(const struct state *s, uint32_t node,
                                                                 uint64_t min_fence_level)
{
    const struct fence_device *f = first_device_of_unfinished_level(s, node, min_fence_level);

    while (f != NULL && (fence_find_unverified_in_level(s, node, f->level) != NULL ||
                         level_would_pass_for_power_off(s, node, f->level))) {
        f = first_device_of_unfinished_level(s, node, (uint64_t)f->level + 1);
    }
    return f;
}

static unsigned count_verified_levels(const struct state *s, uint32_t node)
{
    unsigned count = 0;

    for (const struct fence_device *f = first_device_of_verified_level(s, node, 0); f != NULL;
         f = first_device_of_verified_level(s, node, (uint64_t)f->level + 1)) {
        count++;
    }
    return count;
}

/* Returns the first device of the node's verified level at `position`, which counts from 0 and must be less
 * than count_verified_levels(). */
static const struct fence_device *first_device_of_level_at(const struct state *s, uint32_t node,
                                                           unsigned position)
{
    const struct fence_device *f = first_device_of_verified_level(s, node, 0);

    for (; position > 0; position--) {
        f = first_device_of_verified_level(s, node, (uint64_t)f->level + 1);
    }
    return f;
}

/* Lists f and the following devices of its level, as in "'pdu1' and 'pdu2'". */
static const char *format_device_names_of_fence_level(const struct state *s, uint32_t node,
                                                      const struct fence_device *f, char out[TEXT_SIZE])
{
    size_t len = 0;

    for (; f != NULL && len < TEXT_SIZE; f = state_fence_next(s, node, f->level, f->name)) {
        len += (size_t)snprintf(out + len, TEXT_SIZE - len, "%s'%s'", len ? " and " : "", f->name);
    }
    return out;
}

/*
 * Chooses the node that runs the fence agent, or returns 0. The coordinator tries first. The other nodes
 * then take turns, because the coordinator may be unable to reach the BMC. Joining nodes come last, but
 * are included because a node may stay joining until this target is fenced (N1).
 *
 * A node that cannot write its journal is skipped: it would not learn of the job, and a returning target
 * would have to wait for its result. Only a node with access to the disks can run a disk fence agent.
 */
uint32_t fence_executor(const struct decide *d, const struct fence_device *f, uint32_t target, uint32_t round)
{
    node_set able = d->w->present & ~d->w->unstored & fence_nodes_able_to_run_agents(d->s, f, target);
    uint32_t online[NODES_MAX], joining[NODES_MAX], n = 0, m = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((able & NODE_BIT(id)) == 0 || !node_may_fence(d->s, id, target)) {
            continue;
        }
        if (d->s->node[id].state != NODE_ONLINE) {
            if (d->s->node[id].inventory_term == d->s->term || core_ailment(d->w, id) != NULL) {
                joining[m++] = id; /* only if it has reported its VMs or is unhealthy */
            }
            continue;
        }
        online[n++] = id;
        if (id == d->w->self) {
            online[n - 1] = online[0];
            online[0] = id;
        }
    }
    if (n + m == 0) {
        return 0;
    }
    round = round % (n + m);
    return round < n ? online[round] : joining[round - n];
}

bool fence_runs(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_FENCE && s->job[i].to == node && !s->job[i].orphan) {
            return true;
        }
    }
    return false;
}

bool fence_is_spent(const struct state *s, const struct node *n)
{
    return n->fence_tries >= op_row(OP_FENCE)->tries * count_verified_levels(s, n->id);
}

/* ---- fencing a lost node ---- */

/* Explains that the node's watchdog will reset it, so no fence device is needed (W2). */
static void explain_watchdog_wait(struct decide *d, const struct node *n)
{
    char parts[TEXT_SIZE / 2];

    core_takeover_parts(d->s, n, parts, sizeof parts);
    decide_note(d,
                "the node is lost and its watchdog will reset it; its VMs will restart on other nodes once "
                "it has been lost for %s (%s)",
                duration_text(core_takeover_ms(d->s, n)).text, parts);
}

/* Whether the node gets a grace period before fencing, because it disappeared when the whole cluster lost
 * quorum or power. If so, records the reason for `explain`. */
static bool node_is_in_rejoin_grace_period(struct decide *d, const struct node *n)
{
    if (d->s->startup && n->loss < d->s->cold.index) {
        decide_note(d, "the node was already lost before the cluster restarted; it will be fenced unless it "
                       "joins within startup_grace_ms");
    } else if ((d->w->coming & NODE_BIT(n->id)) != 0) {
        decide_note(d, "the node has been absent since the cluster lost quorum; it will be fenced unless it "
                       "rejoins within restart_grace_ms");
    } else if (node_is_keeping_straggler(d->s, d->w, n)) {
        decide_note(d, "the node has been absent since the cluster lost quorum; it will be fenced unless it "
                       "rejoins within rejoin_grace_ms");
    } else {
        return false;
    }
    return true;
}

/* Explains what the node's VMs wait for when no fence device is left that can power the node off. */
static void explain_unfenceable_node(struct decide *d, const struct node *n)
{
    char why[TEXT_SIZE];

    if (n->armed_ms != 0) {
        explain_watchdog_wait(d, n);
    } else if (fence_why_device_unverified_for_node(d->s, n->id, why) != NULL) {
        decide_note(d, "%.250s; power off the host, then run: clusterctl node confirm-down %s", why, n->name);
    } else if (n->unattended && node_is_disk_fenced(d->s, n->id)) {
        decide_note(d,
                    "fencing blocked the node's access to the shared disks, but its clusterd was stopped, so "
                    "its VMs may still be on the network (D7); start clusterd there, or power the host off "
                    "and run: clusterctl node confirm-down %s",
                    n->name);
    } else if (node_is_disk_fenced(d->s, n->id)) {
        decide_note(d,
                    "fencing blocked the node's access to the shared disks, but no fence device can power it "
                    "off (D7); VMs that also use other storage cannot restart until the node reboots, or you "
                    "power it off and run: clusterctl node confirm-down %s",
                    n->name);
    } else {
        decide_note(d,
                    "the node is lost and has no fence device; bring it back online, or power it off and "
                    "then run: clusterctl node confirm-down %s",
                    n->name);
    }
}

/* Whether a new fence job must wait, because one is running or fencing is paused or delayed. */
static bool fence_must_wait(struct decide *d, const struct node *n)
{
    if (fence_runs(d->s, n->id)) {
        decide_note(d, "the node is being fenced");
        return true;
    }
    if (!n->fence_wanted && decide_paused(d)) {
        return true;
    }
    if (drill_forbids_fencing(d->s, n)) {
        decide_note(d,
                    "the node is not fenced: " DRILL_DEVICES_IN_DOUBT "; boot the host, or power it off and "
                    "run: clusterctl node confirm-down %s",
                    n->name);
        return true;
    }
    /* Wait during the delay after a failed attempt. Also wait if an operator's fence request has no
     * attempts left, because it is about to fail. */
    if (n->fence_wait || (n->fence_wanted && fence_is_spent(d->s, n))) {
        decide_note(d, "%s; will retry automatically", n->error);
        return true;
    }
    return losses_delay_fencing(d, n);
}

static void emit_fence_job(struct decide *d, const struct node *lost_node, const struct fence_device *f,
                           uint32_t executor_node)
{
    char names[TEXT_SIZE];
    struct event *e = decide_emit(d, EV_JOB,
                                  "node '%s' is lost, and its VMs cannot start elsewhere until it is fenced; "
                                  "fencing attempt %u uses device %s from node '%s' (S3)",
                                  lost_node->name, lost_node->fence_tries + 1,
                                  format_device_names_of_fence_level(d->s, lost_node->id, f, names),
                                  decide_node_name(d, executor_node));

    if (e != NULL) {
        e->num = JOB_FENCE;
        e->node = executor_node;
        e->to = lost_node->id;
        e->index = lost_node->loss;
        text_copy(e->subject, sizeof e->subject, f->name);
    }
}

/* Skips a level that no node can run, such as disk fencing if no remaining node has the disks. Waiting for
 * it would keep the other levels from being tried again (L1). */
static void fence_at_next_usable_level(struct decide *d, const struct node *n, unsigned levels)
{
    for (uint32_t attempt = n->fence_tries; attempt < n->fence_tries + levels; attempt++) {
        const struct fence_device *f = first_device_of_level_at(d->s, n->id, attempt % levels);
        uint32_t executor = fence_executor(d, f, n->id, attempt / levels);

        if (executor != 0) {
            emit_fence_job(d, n, f, executor);
            return;
        }
    }
    decide_note(d, "no other node is ready to run the fence agent yet");
}

void decide_fence(struct decide *d, const struct node *n)
{
    unsigned levels;

    if (n->state != NODE_UNCLEAN) {
        return;
    }
    levels = count_verified_levels(d->s, n->id);
    if (levels > 0 && !n->fence_wanted && node_is_in_rejoin_grace_period(d, n)) {
        return;
    }
    if ((d->w->present & ~d->w->late & NODE_BIT(n->id)) != 0 && !n->outcast && !n->fence_wanted) {
        decide_note(d, "the node is back; waiting for it to report which VMs it runs (N1)");
        return;
    }
    if (levels == 0) {
        explain_unfenceable_node(d, n);
        return;
    }
    if (fence_must_wait(d, n)) {
        return;
    }
    fence_at_next_usable_level(d, n, levels);
}

static const char fencing_paused[] = "the node is lost, and is not fenced while high availability is paused";

const char *decide_unheard(const struct decide *d, uint32_t node)
{
    const struct node *n = state_node(d->s, node);
    const char *ails = core_ailment(d->w, node);

    if (ails == NULL && n != NULL && n->left_running) {
        return "the node is isolated, and is left running because of on_split=keep";
    }
    if (ails == NULL && n != NULL && node_is_isolated(n) && n->patience == PATIENCE_OVER) {
        return "the node is isolated, and is not fenced while none of its VMs could restart elsewhere";
    }
    if (ails != NULL || n == NULL || n->state != NODE_UNCLEAN || node_may_come(d->s, n) ||
        (d->w->coming & NODE_BIT(node)) != 0) {
        return ails;
    }
    if (n->armed_ms != 0) {
        return NULL; /* the watchdog will reset the node in time (W2) */
    }
    if (drill_forbids_fencing(d->s, n)) {
        return "the node is lost, and " DRILL_DEVICES_IN_DOUBT;
    }
    if (state_fences_of(d->s, node) == 0) {
        return "the node is lost and has no fence device";
    }
    if (!fence_node_has_verified_level(d->s, node)) {
        return "the node is lost, and its fence devices are not known to work for it";
    }
    if (node_is_disk_fenced(d->s, node) &&
        (count_power_fences(d->s, node) == 0 || first_device_of_verified_level(d->s, node, 0) == NULL)) {
        return !disk_fence_timer_runs(d->s, n)
                   ? "fencing has blocked the node's access to the shared disks, but the node may still "
                     "be running"
                   : NULL;
    }
    if (d->s->disarm.index != 0 && !n->fence_wanted) {
        return fencing_paused;
    }
    return fence_is_spent(d->s, n) ? "the node is lost and fencing failed" : NULL;
}

const char *decide_unheard_text(const struct decide *d, uint32_t node, char text[TEXT_SIZE])
{
    const char *reason = decide_unheard(d, node);

    if (reason == NULL || reason == fencing_paused || core_ailment(d->w, node) != NULL) {
        return reason;
    }
    text_format(text, TEXT_SIZE, "%s (once it is powered off: clusterctl node confirm-down %s)", reason,
                decide_node_name(d, node));
    return text;
}

/* ---- querying the power status ---- */

bool op_has_job(const struct state *s, uint64_t op)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].op == op && !s->job[i].orphan) {
            return true;
        }
    }
    return false;
}

void fence_ask_status(struct decide *d, const struct op *o, const struct fence_device *f, uint32_t target)
{
    uint32_t executor = fence_executor(d, f, target, o->tries);
    struct event *e;

    if (executor == 0 && decide_ready(d, target)) {
        executor = target; /* no other node is available, so the target tests its own device */
    }
    if (executor == 0) {
        return; /* no node is ready yet */
    }
    e = decide_emit(d, EV_JOB,
                    fence_blocks_disks(d->s, f)
                        ? "checking with fence device '%s' whether the node can write to the shared disks"
                        : "checking with fence device '%s' whether the node is powered on",
                    f->name);
    if (e != NULL) {
        e->num = JOB_FENCE_STATUS;
        e->node = executor;
        e->to = target;
        e->id = o->id;
        text_copy(e->subject, sizeof e->subject, f->name);
    }
}

const struct fence_device *fence_device_after(const struct state *s, uint32_t node, uint32_t count)
{
    const struct fence_device *level = first_device_of_unfinished_level(s, node, 0), *f = NULL;

    while (level != NULL) {
        f = fence_next_power_device(s, node, level->level, f != NULL ? f->name : "");
        if (f == NULL) {
            level = first_device_of_unfinished_level(s, node, (uint64_t)level->level + 1);
        } else if (count-- == 0) {
            return f;
        }
    }
    return NULL;
}

/* ---- reservation keys (D7) ---- */

static void emit_key_job(struct decide *d, const struct node *n, const struct fence_device *f)
{
    bool is_repair = (f->keyed & NODE_BIT(n->id)) != 0;
    struct event *e;

    if (!is_repair) {
        e = decide_emit(d, EV_JOB,
                        "node '%s' must register its reservation key before it can write to the disks of "
                        "fence device '%s' (D7)",
                        n->name, f->name);
    } else if ((f->registering & NODE_BIT(n->id)) != 0) {
        e = decide_emit(
            d, EV_JOB,
            "fence device '%s' cannot fence node '%s' until a repair of its paths has finished (D20)",
            f->name, n->name);
    } else {
        e = decide_emit(
            d, EV_JOB, "node '%s' cannot write through a path that lacks its reservation key (D20)", n->name);
    }
    if (e != NULL) {
        e->num = JOB_KEY;
        e->flags = is_repair ? EVF_REPAIR : 0;
        e->node = e->to = n->id;
        text_copy(e->subject, sizeof e->subject, f->name);
    }
}

void decide_key_registration(struct decide *d, const struct node *n)
{
    for (unsigned i = 0; i < d->s->fences && decide_ready(d, n->id); i++) {
        const struct fence_device *f = d->s->fence[i];
        node_set due = f->nodes & (~f->keyed | f->repair_due | f->registering);

        if (fence_has_keys(d->s, f) && (due & ~(f->busy | f->wait | f->cut) & NODE_BIT(n->id)) != 0) {
            emit_key_job(d, n, f);
        }
    }
}
