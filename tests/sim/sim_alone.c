/* An exclusive volume: a file system on a shared disk, which only one host may mount at a time (D5). Its
 * agents fail, hang, outlive their daemons and finish late like all others. Mounting it twice destroys it. */
#include <stdio.h>

#include "core/exclusive/exclusive.h"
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

static bool is_on_it(const struct vm_world *w, int host)
{
    for (unsigned d = 0; d < w->disks; d++) {
        if (w->files[w->image[host].of[d]].volume == VOLUME_ALONE) {
            return true;
        }
    }
    return false;
}

bool alone_target_fits(const struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->vm];
    struct host *t = &sim.hosts[a->target];
    bool mounted = t->mounted[VOLUME_ALONE], fits;

    t->mounted[VOLUME_ALONE] = mounted != a->brings_volume; /* placeholders need an empty mount point */
    fits = images_mounted(w, w->image[a->host], t);
    t->mounted[VOLUME_ALONE] = mounted;
    return fits;
}

/* The real agent refuses some of this too. Here only the core stands in the way. */
void alone_before(const struct agent *a)
{
    struct vm_world *w = a->vm >= 0 ? &sim.vm[a->vm] : NULL;
    const struct host *h = &sim.hosts[a->host];
    bool excused = w == NULL || w->lied || sim.forced;

    if (a->act == ACT_MIGRATE && a->brings_volume && !a->arrives_paused) {
        fail("D13: %s is to run on placeholders as soon as it arrives", sim.vm[a->vm].name);
    }
    if (w == NULL || w->q[a->host] != Q_PAUSED || (w->placeholders & NODE_BIT(a->host + 1)) == 0) {
        return;
    }
    if (a->act == ACT_RESUME && !a->stays_paused) {
        if (!h->mounted[VOLUME_ALONE] && !excused) {
            fail("D13: %s resumes on placeholders on %s", w->name, h->name);
        }
        w->placeholders &= ~NODE_BIT(a->host + 1);
        sim.stats.placeholders_replaced++;
    } else if (a->act == ACT_SAVE && !excused) {
        fail("D13: QEMU aborts, because %s is saved while it is on placeholders on %s", w->name, h->name);
    }
}

node_set alone_unmounting(const struct state *st)
{
    const struct volume *v = state_volume(st, "vol5");

    return v != NULL ? v->unsure : 0;
}

static void check_unused(const struct host *h)
{
    for (int vm = 0; vm < sim.vms && has_it(h) && !sim.forced; vm++) {
        const struct vm_world *w = &sim.vm[vm];

        if (w->q[h->id] == Q_RUNNING && is_on_it(w, h->id) && !w->lied &&
            ((w->by_hand | w->in_unmount) & NODE_BIT(h->id + 1)) == 0) {
            fail("D5: %s unmounts the file system that %s runs on", h->name, w->name);
        }
    }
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
        check_unused(&sim.hosts[a->host]);
        *mounted = false;
    } else if (!*mounted) {
        agent_failed(a, "nothing is mounted there");
        a->code = VOLUME_ABSENT;
    }
    if (*mounted) {
        stale_advertise(a);
    }
}

bool alone_migrates(struct event *e, const struct state *st)
{
    for (unsigned i = 0; i < st->vms; i++) {
        if (st->vm[i]->claims == 1 && vm_exclusive(st, st->vm[i]) != NULL) {
            e->kind = EV_CMD_VM_MIGRATE;
            e->to = chance(300) ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
            snprintf(e->subject, sizeof e->subject, "%s", st->vm[i]->name);
            if (chance(250)) {
                event_put(e, "mode", "quick");
            }
            return true;
        }
    }
    return false;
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
