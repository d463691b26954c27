/* The actions of the volume agent: mounts and lock tests. */
#include "sim_action.h"

void mount_volume(struct agent *a)
{
    if (!stale_mounts(a)) {
        return;
    }
    sim.hosts[a->host].mounted[a->volume] = true;
    agent_say(a, "size_bytes: 1000000\nfree_bytes: 500000\n");
    locks_report_client(a);
}

void unmount_volume(struct agent *a)
{
    sim.hosts[a->host].mounted[a->volume] = false;
}

void watch_volume(struct agent *a)
{
    uint64_t written = sim.now / SECOND % 400 * 1000;

    if (sim.hosts[a->host].mounted[a->volume]) {
        agent_say(a, "size_bytes: 1000000\nfree_bytes: %llu\n", 500000 - (unsigned long long)written);
        stale_advertise(a);
        locks_report_client(a);
    } else {
        agent_failed(a, "what was mounted there has died");
    }
}

/* Its storage is always there; what fails is the agent. */
void seek_volume(struct agent *a)
{
    (void)a;
}

/* C5's proof: one holds the lock of a file for a while, others try to get it. */
bool world_lock_taken(const struct agent *a)
{
    for (const struct agent *b = sim.agents; b != NULL; b = b->next) {
        if (b != a && b->act == ACT_HOLD && b->phase == AP_BEGUN && b->volume == a->volume &&
            b->tag == a->tag && (b->host == a->host || world_locks_hold(a->volume, a->host, b->host))) {
            return true;
        }
    }
    return false;
}

void lock_hold(struct agent *a)
{
    agent_say(a, "lock: held\n");
}

void lock_try(struct agent *a)
{
    agent_say(a, "lock: %s\n", world_lock_taken(a) ? "refused" : "granted");
}
