/* sim_locks.c - a dead host's locks on a file server: their test (C7), and in one seed of four their release
 * (C8). */
#include <stdlib.h>
#include <string.h>

#include "sim_action.h"
#include "sim_effect.h"

#define CLIENT "nfs4.2 none 90 10.0.0.9 2049 Linux NFSv4.2 node"

bool locks_release_is_played(void)
{
    return sim.seed % 4 == 1;
}

void locks_report_client(struct agent *a)
{
    if (locks_release_is_played()) {
        agent_say(a, "storage_client: " CLIENT "%d\n", a->host + 1);
    }
}

/* Some attempts outlast the host's reboot, and the daemon that would cancel them. */
void locks_prepare_release(struct agent *a, const char *clients)
{
    a->target = (int)strtol(clients + strlen(CLIENT), NULL, 10) - 1;
    if (chaos() && chance(400) && kept(STREAM_AGENT, a->number)) {
        a->effect_us = between(2 * SECOND, 15 * SECOND);
        a->launcher_dies = chance(600);
    }
}

/* The server drops the locks of whichever boot has the name now. */
void locks_release(struct agent *a)
{
    const struct host *t = &sim.hosts[a->target];

    if (a->told) {
        return; /* its connection was reset when it was killed */
    }
    trace("%s: its locks are released by %s", t->name, sim.hosts[a->host].name);
    if (t->on && sim.effects->node[t->id + 1].state == NODE_ONLINE && sim.stats.fences_lied == 0) {
        fail("C8: the locks of %s are released, although it is online again", t->name);
    }
}

void locks_test(struct agent *a)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        if (sim.now >= sim.vm[vm].locked_until) {
            agent_say(a, "unlocked: %s\n", sim.vm[vm].name);
        }
    }
}
