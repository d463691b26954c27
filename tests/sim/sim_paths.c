/*
 * The paths to the LUN of sim_san.c (D20). During the faults, paths lose their registration. A repair finds
 * the key when it begins, and registers a path when it ends, so a fence can land between the two.
 */
#include <string.h>

#include "sim_action.h"
#include "sim_lease.h"

void paths_check(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    h->path_lacks_key = h->path_lacks_key || (chaos() && chance(300));
    if (h->path_lacks_key || !h->has_key) {
        agent_say(a, "unregistered: path sdb is not registered\n");
    }
}

void paths_begin_repair(struct agent *a)
{
    a->found_key = sim.hosts[a->host].has_key;
    if (chaos() && chance(300)) {
        a->effect_us = between(SECOND, 10 * SECOND);
    }
}

static bool is_fenced(const struct state *st, const struct host *h)
{
    const struct fence_device *f = state_fence(st, "san");

    return f != NULL && (f->cut & NODE_BIT(h->id + 1)) != 0 && strcmp(st->node[h->id + 1].boot, h->boot) == 0;
}

void paths_repair(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    if (!a->found_key) {
        agent_say(a, "unregistered: the key is gone\nunwritable: the key is gone\n");
        return;
    }
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sh != NULL && is_fenced(sim.hosts[i].sh->replica.st, h)) {
            fail("D20: %s registers a path after it was fenced", h->name);
        }
    }
    h->has_key = true;
    h->path_lacks_key = false;
}
