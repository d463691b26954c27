#include "shell/job/fence_prestart.h"

#include "core/decide/decide.h"

#define QUIET_MS    200 /* shortest silence that raises suspicion: two default heartbeat intervals */
#define PROOF_MS    50  /* extra time to read messages that queued while this daemon was busy */
#define AGENTS_EACH 2   /* one for "off", one for "status" (fencing.c) */

/* Returns how long no messages must arrive until nodes are suspected: two heartbeat intervals, which
 * clusterd.conf can lengthen, and what the coordinator has added to one of them. */
static uint64_t silence_threshold_ms(const struct fence_prestart *d)
{
    uint64_t two = 2 * (uint64_t)d->base->cfg.heartbeat_ms;

    return (two > QUIET_MS ? two : QUIET_MS) + journal_quiet_ms(d->local->j);
}

/* Returns true if messages have stopped arriving, even this node's own, although a coordinator was active
 * just before. */
static bool cluster_is_silent(struct fence_prestart *d)
{
    uint64_t now = d->base->now;

    if (now < d->presence->word_ms + silence_threshold_ms(d)) {
        d->quiet_ms = 0;
        return false;
    }
    d->quiet_ms = d->quiet_ms != 0 ? d->quiet_ms : now;
    return now >= d->quiet_ms + PROOF_MS && (d->about != 0 || local_state_has_coordinator(d->local));
}

/* Returns the nodes that might have failed and would then be fenced. */
static node_set suspected_nodes(const struct fence_prestart *d, bool all_are_silent)
{
    const struct state *s = d->local->st;
    node_set found = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];
        bool runs =
            n->state == NODE_ONLINE || n->state == NODE_UNCLEAN || (n->state == NODE_GRACE && !n->stopped);
        bool gone = (d->presence->group & NODE_BIT(id)) == 0;

        if (runs && (gone || all_are_silent) && id != d->base->cfg.self && !fence_runs(s, id)) {
            found |= NODE_BIT(id);
        }
    }
    return found;
}

/* Returns true if this node would run the fencing: it is the coordinator, or the likely successor of a
 * suspected coordinator (the lowest node ID, A3). */
static bool would_run_fencing(const struct fence_prestart *d, node_set suspects)
{
    uint32_t first = d->local->coordinator;
    node_set others;

    if (first == 0 || first == d->base->cfg.self) {
        return first != 0;
    }
    others = d->presence->group & ~NODE_BIT(first);
    return (suspects & NODE_BIT(first)) != 0 && (others & -others) == NODE_BIT(d->base->cfg.self);
}

static void prestart_agents(const struct fence_prestart *d, node_set nodes)
{
    const struct runner_port *run = &d->base->p.run;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct fence_device *f =
            (nodes & NODE_BIT(id)) != 0 ? fence_device_after(d->local->st, id, 0) : NULL;

        if (f != NULL) {
            run->prepare(run->ctx, f->agent, AGENTS_EACH);
        }
    }
}

void fence_prestart_for_suspect_nodes(struct fence_prestart *d)
{
    const struct state *s = d->local->st;
    node_set now = suspected_nodes(d, cluster_is_silent(d));

    if (s->disarm.index != 0 || d->base->leaving) { /* no fencing while disarmed (N4) */
        if (d->about != 0) {
            d->base->p.run.prepare(d->base->p.run.ctx, NULL, 0);
        }
        now = 0;
    }
    if (now != 0 && (local_state_self(d->local) == NULL || !would_run_fencing(d, now))) {
        now = 0;
    }
    if ((now & ~d->about) != 0) {
        base_log(d->base, LOG_L_INFO, "%s: preloading fence agents in case fencing is needed",
                 d->quiet_ms != 0 ? "this node is receiving no heartbeats from any node"
                                  : "a node may have failed");
    }
    prestart_agents(d, now & ~d->about);
    d->about = now;
}

uint64_t fence_prestart_next_wakeup_ms(const struct fence_prestart *d)
{
    uint64_t next =
        d->quiet_ms != 0 ? d->quiet_ms + PROOF_MS : d->presence->word_ms + silence_threshold_ms(d);

    return next > d->base->now ? next : NEVER; /* the next message restarts the timer */
}
