/* Live migration. */
#include "sim_action.h"
#include "sim_sick.h"

static bool target_ready(const struct agent *a)
{
    const struct host *s = &sim.hosts[a->host], *t = &sim.hosts[a->target];
    const struct vm_world *w = &sim.vm[a->vm];

    return t->on && !t->paused && t->libvirt && alone_target_fits(a) && sim.now >= sim.transfer_cut_until &&
           (a->brings_volume || !loss_hides_images(w, &w->image[a->host], t)) &&
           !sick_stalls_migration(s, t) && (sim.migration_apart || s->component == t->component);
}

bool world_migrate_begin(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!loss_may_move(a) || !target_ready(a) || w->q[a->target] != Q_NONE || copy_is_mirrored(w) ||
        stale_refuses_arrival(w, &w->image[a->host], &sim.hosts[a->target])) {
        return false; /* the switch says why */
    }
    w->image[a->target] = w->image[a->host];
    world_set(a->vm, a->target, Q_INCOMING);
    w->placeholders |= a->brings_volume ? NODE_BIT(a->target + 1) : 0;
    a->life = w->life[a->target];
    a->prepared = true;
    return true;
}

/* The moment at which the VM changes sides; what libvirt makes of a lost last answer is C5's case. */
void migrate_switch(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!a->prepared) {
        agent_failed(a, "the target cannot take it");
        if (w->q[a->host] == Q_PAUSED) {
            agent_unbegun(a);
        } else if (w->q[a->host] == Q_RUNNING) {
            agent_say(a, "stayed: yes\n");
        }
        return;
    }

    if (sim.live_fails || !loss_may_move(a) || loss_holds(a->vm, a->host) || !target_ready(a) ||
        w->q[a->target] != Q_INCOMING || w->life[a->target] != a->life) {
        sim.stats.migrations_failed++;
        agent_failed(a, "the migration broke off");
        agent_say(a, "switched: no\n");
        if (chance(400)) { /* as its VM was too busy */
            agent_say(a, "busy: yes\n");
        }
        if (chance(800)) {
            at(sim.now + between(10 * MS, 2 * SECOND), ITEM_CLEAN, a->target, (uint64_t)a->vm, a->life);
        }
        return;
    }
    if (sim.loses_last_answer || (chaos() && chance(a->session == sim.hosts[a->host].session ? 60 : 300))) {
        sim.loses_last_answer = false;
        sim.stats.migrations_torn++;
        agent_failed(a, "the target's last answer was lost");
        world_set(a->vm, a->host, Q_PAUSED);
        world_set(a->vm, a->target, a->arrives_paused || a->resumes_late ? Q_PAUSED : Q_RUNNING);
        if (a->resumes_late && chaos() && chance(300)) {
            return; /* the source's libvirtd has died, and leaves both paused */
        }
        if (a->arrives_paused || a->resumes_late ||
            (!world_locks_hold(a->volume, a->host, a->target) && a->powers == sim.hosts[a->target].powers)) {
            world_set(a->vm, a->host, Q_RUNNING); /* libvirt resumes the source */
            agent_say(a, "stayed: yes\n");
        }
        if (chaos() && chance(500)) { /* and where it runs it does so for a moment only */
            struct host *h = &sim.hosts[w->q[a->target] == Q_RUNNING ? a->target : a->host];

            h->countdown = (unsigned)between(1, 24);
            h->death = DEATH_HOST;
        }
        return;
    }
    sim.stats.migrations++;
    world_set(a->vm, a->host, Q_NONE);
    world_set(a->vm, a->target, a->arrives_paused ? Q_PAUSED : Q_RUNNING);
}
