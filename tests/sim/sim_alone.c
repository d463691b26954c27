/*
 * A file system on a disk that all hosts reach, and that one mounts at a time (D5). Its agents fail, hang,
 * outlive their daemons and come late like all others; mounted twice, the file system is lost.
 */
#include <stdio.h>

#include "sim.h"

bool alone_is(const struct agent *a)
{
    return a->act >= ACT_MOUNT && a->act != ACT_VERIFY && a->volume == VOLUME_ALONE;
}

/* Another agent has its lock on that host. */
static bool is_locked(const struct agent *a)
{
    for (const struct agent *b = sim.agents; b != NULL; b = b->next) {
        if (b != a && b->host == a->host && alone_is(b) &&
            (b->phase == AP_BEGUN || b->phase == AP_ACTED || b->phase == AP_LEFT)) {
            return true;
        }
    }
    return false;
}

bool alone_begins(struct agent *a)
{
    if (is_locked(a)) {
        agent_failed(a, "another agent is at work on it");
        return false;
    }
    return true;
}

/* S3: whoever says that a host is off has that to answer for. */
static bool has_it(const struct host *h)
{
    return h->on && h->mounted[VOLUME_ALONE] && !h->belied;
}

void alone_act(struct agent *a)
{
    bool *mounted = &sim.hosts[a->host].mounted[VOLUME_ALONE];

    for (int i = 0; i < sim.n && a->act == ACT_MOUNT && !sim.hosts[a->host].belied; i++) {
        if (i != a->host && has_it(&sim.hosts[i])) {
            fail("D5: %s mounts a file system that %s has mounted", sim.hosts[a->host].name,
                 sim.hosts[i].name);
        }
    }
    if (a->act == ACT_MOUNT) {
        sim.stats.mounts_alone++;
        *mounted = true;
    } else if (a->act == ACT_UNMOUNT) {
        *mounted = false;
    } else if (!*mounted) {
        agent_failed(a, "nothing is mounted there");
        a->code = VOLUME_ABSENT;
    }
    if (*mounted) {
        stale_advertise(a);
    }
}

bool alone_settled(const struct state *st, char *why, size_t size)
{
    const struct volume *v = state_volume(st, "vol5");
    int mounted = 0, able = 0;

    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sick == SICK_DISK) {
            return true; /* it may have it mounted, and cannot say */
        }
        if (sim.hosts[i].belied && sim.hosts[i].mounted[VOLUME_ALONE]) {
            return true; /* S3: it was falsely confirmed to be off just after the last fault */
        }
        mounted += sim.hosts[i].on && sim.hosts[i].mounted[VOLUME_ALONE];
        able += member_expected(&sim.hosts[i]) && sim.hosts[i].sick == SICK_NOT;
    }
    if (able == 0 && mounted == 0) {
        return true; /* no host can run a VM, so none is asked to mount it */
    }
    if (v != NULL && (mounted != 1 || __builtin_popcountll(v->online) != 1)) {
        snprintf(why, size, "D5: %s is mounted on %d hosts, and counts as online on %d", v->name, mounted,
                 __builtin_popcountll(v->online));
        return false;
    }
    return true;
}
