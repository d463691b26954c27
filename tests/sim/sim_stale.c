/*
 * Hosts that mount a copy of a volume instead of the volume (D9): an old one, or one made a moment ago that
 * still has the current nonce. No VM may ever open its disks there.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/volume/volume_identity.h"
#include "sim.h"

static bool has_copy(const struct host *h, unsigned volume)
{
    return volume < VOLUMES_MAX && h->stale[volume].mounted;
}

static uint64_t *nonce_at(struct host *h, unsigned volume)
{
    return has_copy(h, volume) ? &h->stale[volume].nonce : &sim.nonce[volume];
}

void stale_params(struct agent *a, const char *current, const char *write, const char *cluster)
{
    a->verifies = cluster[0] != '\0';
    a->nonce = strtoull(current, NULL, 10);
    a->write_nonce = strtoull(write, NULL, 10);
}

static bool is_in_use(const struct host *h)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        if (sim.vm[vm].q[h->id] != Q_NONE) {
            return true;
        }
    }
    return false;
}

/* The operator corrects the mount after a while. */
static void heal_if_due(struct host *h, unsigned volume)
{
    if (has_copy(h, volume) && (!chaos() || sim.now >= h->stale[volume].until)) {
        trace("%s: has the real vol%u again", h->name, volume);
        h->stale[volume].mounted = false;
    }
    if (volume < VOLUMES_MAX && !chaos() && sim.nonce[volume] < sim.restored_from[volume]) {
        sim.nonce[volume] = sim.restored_from[volume];
    }
}

/* Only the nonce goes back: what an accepted copy lacks is the operator's decision, and is not checked. */
static void restore_now_and_then(const struct agent *a)
{
    if (a->volume < VOLUMES_MAX && sim.nonce[a->volume] != 0 && chaos() && chance(3)) {
        trace("vol%u is restored from a backup", a->volume);
        sim.stats.volumes_restored++;
        sim.restored_from[a->volume] = sim.nonce[a->volume];
        sim.nonce[a->volume] = 0;
    }
}

bool stale_accept(struct event *e, const struct state *st)
{
    for (unsigned i = 0; i < st->volumes; i++) {
        const struct volume *v = st->volume[i];
        unsigned number = (unsigned)strtoul(v->name + strlen("vol"), NULL, 10);
        node_set nodes = chaos()          ? (v->online == 0 ? v->id.different : 0)
                         : v->id.disputed ? v->online & ~v->id.unknown
                                          : 0;

        if (number < VOLUMES_MAX && nodes != 0) {
            e->kind = EV_CMD_VOLUME_ACCEPT;
            e->node = 0;
            e->to = (uint32_t)__builtin_ctzll(nodes) + 1;
            (void)snprintf(e->subject, sizeof e->subject, "%s", v->name);
            return true;
        }
    }
    return false;
}

bool stale_mounts(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    heal_if_due(h, a->volume);
    if (a->volume < VOLUMES_MAX && a->nonce != 0 && !h->mounted[a->volume] && !has_copy(h, a->volume) &&
        !is_in_use(h) && chaos() && chance(200)) {
        sim.stats.stale_mounts++;
        h->stale[a->volume].mounted = true;
        h->stale[a->volume].until = sim.now + between(SECOND, 60 * SECOND);
        h->stale[a->volume].nonce = chance(500) ? sim.nonce[a->volume] : a->nonce - 1;
        trace("%s: mounts a copy of vol%u with nonce %llu", h->name, a->volume,
              (unsigned long long)h->stale[a->volume].nonce);
    }
    if (has_copy(h, a->volume) && a->nonce == 0) {
        h->stale[a->volume].mounted = false; /* the operator accepts only the real storage */
    }
    if (has_copy(h, a->volume) && h->stale[a->volume].nonce < a->nonce) {
        agent_say(a, "different: yes\n");
        agent_failed(a, "it is an older copy");
        return false;
    }
    if (a->volume < VOLUMES_MAX) {
        h->arrivals[a->volume].held = a->holds_arrivals;
        h->arrivals[a->volume].nonce = *nonce_at(h, a->volume);
    }
    stale_advertise(a);
    return true;
}

void stale_advertise(struct agent *a)
{
    if (a->verifies && a->volume != VOLUME_SERVED) {
        agent_say(a, "has_nonce: yes\n");
    }
}

/* A copy with the current nonce cannot be recognised while no node is verified. That is a stated limit, so
 * the simulator does not go there. */
static void avoid_limit(struct host *h, const struct agent *a)
{
    char name[NAME_SIZE];
    const struct volume *v;

    (void)snprintf(name, sizeof name, "vol%u", a->volume);
    v = h->sh != NULL ? state_volume(shell_state(h->sh), name) : NULL;
    if (has_copy(h, a->volume) && v != NULL && volume_verified_nodes(v) == 0 &&
        h->stale[a->volume].nonce >= a->nonce) {
        h->stale[a->volume].mounted = false;
    }
}

void stale_verify(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];
    uint64_t *nonce;

    if (!h->mounted[a->volume]) {
        agent_failed(a, "nothing is mounted there");
        return;
    }
    restore_now_and_then(a);
    avoid_limit(h, a);
    heal_if_due(h, a->volume);
    nonce = nonce_at(h, a->volume);
    if (a->write_nonce > *nonce && *nonce >= a->nonce) {
        *nonce = a->write_nonce;
    }
    agent_say(a, "nonce: %llu\n", (unsigned long long)*nonce);
}

bool stale_has(const struct vm_world *w, const struct images *set, const struct host *h)
{
    for (unsigned d = 0; d < w->disks; d++) {
        unsigned volume = w->files[set->of[d]].volume;

        if (has_copy(h, volume) && h->mounted[volume]) {
            return true;
        }
    }
    return false;
}

bool stale_refuses_arrival(const struct vm_world *w, const struct images *set, const struct host *h)
{
    for (unsigned d = 0; d < w->disks; d++) {
        unsigned volume = w->files[set->of[d]].volume;

        if (volume < VOLUMES_MAX && h->arrivals[volume].held &&
            *nonce_at(&sim.hosts[h->id], volume) <= h->arrivals[volume].nonce) {
            return true;
        }
    }
    return false;
}

void stale_check(int vm, int host)
{
    if (stale_has(&sim.vm[vm], &sim.vm[vm].image[host], &sim.hosts[host])) {
        fail("D9: %s runs on %s, which has mounted a copy of its volume", sim.vm[vm].name,
             sim.hosts[host].name);
    }
}
