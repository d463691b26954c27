/* The truth: QEMU processes, memory files, disks, mounts, power. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_load.h"
#include "sim_guest.h"
#include "sim_update.h"

const char *q_name(enum q q)
{
    static const char *const names[] = {"absent", "running", "paused", "incoming"};

    return names[q];
}

bool world_locks_hold(unsigned volume, int a, int b)
{
    return sim.volume_locks[volume] && !sim.hosts[a].local_locks && !sim.hosts[b].local_locks;
}

void world_excuse_stop_if(const struct agent *a, bool is_unstoppable)
{
    if (is_unstoppable && a->vm >= 0) {
        sim.vm[a->vm].unstoppable |= NODE_BIT(a->host + 1);
    }
}

void world_set(int vm, int host, enum q q)
{
    struct vm_world *w = &sim.vm[vm];
    enum q old = w->q[host];

    if (q == old) {
        return;
    }
    trace("%s: QEMU of %s: %s -> %s", sim.hosts[host].name, w->name, q_name(old), q_name(q));
    if (q == Q_NONE) {
        loss_ended(vm, host);
        marks_bar_left_images(w, host); /* libvirt's hook */
    }
    if (old == Q_NONE) {
        w->life[host] = ++sim.uids;
        w->came[host] = q == Q_INCOMING ? sim.now : 0;
        w->restored[host] = 0;
        w->placeholders &= ~NODE_BIT(host + 1);
        w->shut_down &= ~NODE_BIT(host + 1);
        w->crashed &= ~NODE_BIT(host + 1);
    }
    w->suspended &= ~NODE_BIT(host + 1); /* whoever has changed it now */
    w->halted &= ~NODE_BIT(host + 1);
    w->io_error &= ~NODE_BIT(host + 1);
    w->q[host] = q;
    w->by_hand &= q == Q_NONE ? ~NODE_BIT(host + 1) : ~(node_set)0;
    w->in_shutdown &= q == Q_NONE ? ~NODE_BIT(host + 1) : ~(node_set)0;
    w->in_update &= q == Q_NONE ? ~NODE_BIT(host + 1) : ~(node_set)0;
    w->in_unmount &= q == Q_NONE ? ~NODE_BIT(host + 1) : ~(node_set)0;
    w->unmarked &= q == Q_NONE ? ~NODE_BIT(host + 1) : ~(node_set)0;
    if (q == Q_RUNNING) {
        if (old == Q_NONE || w->restored[host] != 0) {
            check_started(vm, host);
            loss_started(vm, host);
        }
        stale_check(vm, host);
        check_resumed(vm, host);
        check_memory(vm, host, old == Q_PAUSED);
        check_followed(vm, host);
        images_write(w, host); /* from now on */
    }
    if (old == Q_RUNNING) {
        images_write(w, host);
    }
    if (q == Q_PAUSED) {
        w->memory_gen[host] = w->disk_gen;
    }
    if (q == Q_NONE && w->mirrored_on == host) {
        copy_cancel(w);
    }
    check_qemu(vm, host);
}

/* Nobody needs to ask about this host any more: it was fenced, or he who pulled its plug has said so, or it
 * is back. */
void world_returned(const struct host *h)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        sim.vm[vm].lost &= ~NODE_BIT(h->id + 1);
    }
}

void world_host_died(struct host *h)
{
    /* The switch of a live migration may have been done just before its source died. */
    for (struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->host == h->id && a->act == ACT_MIGRATE && a->prepared && !a->acted && chance(250) &&
            sim.hosts[a->target].on && sim.vm[a->vm].q[a->target] == Q_INCOMING &&
            sim.vm[a->vm].life[a->target] == a->life) {
            sim.stats.migrations_torn++;
            sim.vm[a->vm].lost |= NODE_BIT(h->id + 1);
            world_set(a->vm, h->id, Q_NONE);
            world_set(a->vm, a->target,
                      a->arrives_paused || (a->resumes_late && chance(500)) ? Q_PAUSED : Q_RUNNING);
        }
    }
    agents_host_died(h);
    for (int vm = 0; vm < sim.vms; vm++) {
        if (sim.vm[vm].q[h->id] != Q_NONE) {
            if (sim.vm[vm].q[h->id] == Q_RUNNING &&
                world_locks_hold(images_volume(&sim.vm[vm]), h->id, h->id) && chaos() && chance(150)) {
                sim.stats.locks_left++;
                sim.vm[vm].locked_until = sim.now + between(2 * SECOND, 20 * SECOND);
            }
            if (sim.vm[vm].known) { /* else it was the operator's own */
                sim.vm[vm].lost |= NODE_BIT(h->id + 1);
            }
            world_set(vm, h->id, Q_NONE);
        }
        sim.vm[vm].in_kernel &= ~NODE_BIT(h->id + 1);
    }
    memset(h->mounted, 0, sizeof h->mounted);
}

void world_clean(struct host *h, int vm, uint64_t life)
{
    if (h->on && sim.vm[vm].q[h->id] == Q_INCOMING && sim.vm[vm].life[h->id] == life) {
        world_set(vm, h->id, Q_NONE);
    }
}

void world_libvirt(struct host *h, bool up)
{
    trace("%s: libvirt %s", h->name, up ? "is back" : "restarts");
    h->libvirt = up;
    check_excuse(h);
}

void world_fini(void)
{
    while (sim.agents != NULL) {
        struct agent *a = sim.agents;

        sim.agents = a->next;
        buf_fini(&a->out);
        free(a);
    }
    for (int i = 0; i < sim.vms; i++) {
        free(sim.vm[i].used);
        free(sim.vm[i].files);
    }
}

void world_start_by_hand(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];
    const struct host *h = &sim.hosts[host];

    for (int i = 0; i < sim.n; i++) {
        if (w->q[i] != Q_NONE) {
            return;
        }
    }
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->vm == vm) {
            return; /* one that was left behind may still do something about it */
        }
    }
    if (h->on && !h->paused && h->libvirt && images_mounted(w, w->last, h) && !w->known && !abroad_has(w) &&
        !w->at_site && !stale_has(w, &w->last, h)) {
        sim.stats.started_by_hand++;
        w->prepared_for[0] = '\0';
        w->by_hand |= NODE_BIT(host + 1);
        w->in_shutdown |= h->shutdown_at != 0 ? NODE_BIT(host + 1) : 0;
        w->in_update |= update_has_begun(h) ? NODE_BIT(host + 1) : 0;
        w->unmarked |= NODE_BIT(host + 1);
        w->lost = 0; /* he knows what he does */
        w->image[host] = w->last;
        world_set(vm, host, Q_RUNNING);
    }
}
