#include "shell/consensus/quiet.h"

#include <sys/param.h>

#define QUIET_LEVEL 11

/* A missing heartbeat preloads the fence agents, which must be ready when corosync reports the crash. */
#define INTERVALS_PER_RING 3

/* The timers of a loss wait for a majority's answer to a heartbeat (N2). */
static bool any_node_is_missing(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].state == NODE_GRACE || s->node[id].state == NODE_UNCLEAN) {
            return true;
        }
    }
    return false;
}

uint32_t quiet_allowed_ms(const struct lease *l)
{
    uint64_t interval_ms, spare_ms;

    if (!local_state_is_coordinator(l->local) || l->local->st->level < QUIET_LEVEL) {
        return 0;
    }
    if (l->base->cfg.heartbeat_ms != 0 || l->base->leaving || any_node_is_missing(l->local->st)) {
        return 0;
    }
    interval_ms = l->base->p.msg.ring_ms(l->base->p.msg.ctx) / INTERVALS_PER_RING;
    interval_ms = MAX(interval_ms, JOURNAL_HEARTBEAT_MS);
    /* S2: a lease counts from the last heartbeat, which can now be this much older when a host crashes. */
    spare_ms = lease_spare_ms(l);
    return (uint32_t)MIN(MIN(interval_ms - JOURNAL_HEARTBEAT_MS, JOURNAL_QUIET_MAX_MS), spare_ms);
}
