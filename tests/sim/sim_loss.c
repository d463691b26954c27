/* One host or all hosts lose access to a volume, briefly or for long (D8). QEMU pauses its VM on an I/O
 * error, or hangs in the kernel, and its writes may reach the storage after it has exited. A QEMU may lose
 * its NFS locks meanwhile: its open files then fail until it exits. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/volume/lost_path.h"
#include "core/fence/verify.h"
#include "sim.h"
#include "sim_lease.h"

#define SEEN_US     (60 * SECOND)   /* a node notices by then that it cannot write either */
#define FOR_GOOD_US (1000 * SECOND) /* the run is over by then */

static bool is_lost(const struct host *h, unsigned volume)
{
    return h->path[volume].until > sim.now;
}

/* One of the files that its QEMU has open there lies on such a volume. */
static bool vm_is_lost(const struct vm_world *w, int host, bool *hangs)
{
    const struct host *h = &sim.hosts[host];
    bool lost = false;

    *hangs = false;
    for (unsigned d = 0; d < w->disks; d++) {
        unsigned v = w->files[w->image[host].of[d]].volume;

        lost = lost || is_lost(h, v);
        *hangs = *hangs || (is_lost(h, v) && h->path[v].hangs);
    }
    return lost;
}

static void lose(struct host *h, unsigned volume, uint64_t until, bool hangs)
{
    bool stuck;

    if (!h->on || is_lost(h, volume)) {
        return;
    }
    sim.stats.paths_lost++;
    trace("%s: its way to vol%u %s for %llu ms", h->name, volume, hangs ? "hangs" : "fails",
          (unsigned long long)((until - sim.now) / MS));
    h->path[volume].until = until;
    h->path[volume].since = sim.now;
    h->path[volume].hangs = hangs;
    for (int vm = 0; vm < sim.vms && !hangs && !h->paused; vm++) {
        struct vm_world *w = &sim.vm[vm];

        if (w->q[h->id] == Q_RUNNING && vm_is_lost(w, h->id, &stuck) && !copy_is_mirrored(w)) {
            world_set(vm, h->id, Q_PAUSED);
            w->io_error |= NODE_BIT(h->id + 1);
            if (chaos() && chance(300)) {
                trace("%s: the QEMU of %s loses its locks", h->name, w->name);
                w->lockless = w->life[h->id];
                w->crashes++; /* its restart counts as one */
            }
        }
    }
    if (chance(900) && daemon_enter(h)) { /* libvirt tells */
        shell_look(h->sh);
        daemon_left(h);
    }
}

void loss_fault(void)
{
    int one = (int)draw((uint64_t)sim.n);
    unsigned volume = (unsigned)draw((uint64_t)sim.volumes);
    uint64_t until = sim.now + (chance(400)   ? between(10 * MS, 2 * SECOND)
                                : chance(700) ? between(2 * SECOND, 15 * SECOND)
                                              : between(15 * SECOND, 90 * SECOND));
    bool all = chance(200), hangs = chance(400);

    if (luns_are_played() && chance(600)) {
        volume = VOLUME_SERVED;
    }
    for (int i = 0; i < sim.n; i++) {
        if (all || i == one) {
            lose(&sim.hosts[i], volume, until, hangs);
        }
    }
}

void loss_of_all_volumes(struct host *h, uint64_t until, bool hangs)
{
    for (unsigned v = 0; v <= VOLUME_SERVED; v++) {
        if (v < (unsigned)sim.volumes || v >= VOLUME_ALONE) {
            lose(h, v, until, hangs);
        }
    }
}

bool loss_hides_images(const struct vm_world *w, const struct images *set, const struct host *h)
{
    for (unsigned d = 0; d < w->disks; d++) {
        if (is_lost(h, w->files[set->of[d]].volume)) {
            return true;
        }
    }
    return false;
}

static bool has_lost_path(const struct agent *a, bool hanging)
{
    const struct host *h = &sim.hosts[a->host];

    for (unsigned i = 0; i < a->paths; i++) {
        unsigned v = image_volume(a->path[i]);

        if (is_lost(h, v) && (!hanging || h->path[v].hangs)) {
            return true;
        }
    }
    return false;
}

bool loss_fails_copy(const struct agent *a)
{
    return has_lost_path(a, false);
}

bool loss_stalls_copy(const struct agent *a)
{
    return has_lost_path(a, true);
}

/* The agent opens files that the host cannot reach. */
static bool cannot_open(const struct agent *a, const struct vm_world *w)
{
    if (a->act == ACT_START || a->act == ACT_RESTORE) {
        return w->q[a->host] == Q_NONE && loss_hides_images(w, &a->defined, &sim.hosts[a->host]);
    }
    return (a->act == ACT_COPY || a->act == ACT_DELETE || a->act == ACT_MAKE_DISKS) && loss_fails_copy(a);
}

void loss_heal(void)
{
    for (int i = 0; i < sim.n; i++) {
        memset(sim.hosts[i].path, 0, sizeof sim.hosts[i].path);
    }
    for (int i = 0; i < sim.vms; i++) { /* else one that may not restart would stay paused */
        sim.vm[i].lockless = 0;
    }
}

/* Its QEMU there has ended: what it wrote last may be in the kernel yet, and the cluster knows that it may.
 */
void loss_ended(int vm, int host)
{
    const struct shell *sh = sim.hosts[host].sh;
    const struct vm *known = sh != NULL ? state_vm(shell_state(sh), sim.vm[vm].name) : NULL;
    bool hangs;

    if (vm_is_lost(&sim.vm[vm], host, &hangs) && hangs && known != NULL &&
        vm_find_volume_lost_on_node(shell_state(sh), known, (uint32_t)host + 1) != NULL) {
        sim.vm[vm].in_kernel |= NODE_BIT(host + 1);
    }
}

void loss_started(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];
    bool hangs;

    for (int i = 0; i < sim.n; i++) {
        if ((w->in_kernel & NODE_BIT(i + 1)) == 0 || i == host) {
            continue;
        }
        if (sim.hosts[i].on && vm_is_lost(w, i, &hangs) && !w->lied) {
            fail("D8: %s runs on %s while what it wrote may be in the kernel of %s", w->name,
                 sim.hosts[host].name, sim.hosts[i].name);
        }
    }
    w->in_kernel = 0;
}

void loss_sync(struct agent *a)
{
    bool hangs;

    if (vm_is_lost(&sim.vm[a->about], a->host, &hangs)) {
        agent_failed(a, "its disk does not answer");
    } else {
        sim.vm[a->about].in_kernel &= ~NODE_BIT(a->host + 1);
    }
}

bool loss_hinders(struct agent *a)
{
    struct vm_world *w = a->vm >= 0 ? &sim.vm[a->vm] : NULL;
    bool hangs = false, lost = w != NULL && w->q[a->host] != Q_NONE && vm_is_lost(w, a->host, &hangs);

    if (a->act >= ACT_MOUNT) {
        lost = is_lost(&sim.hosts[a->host], a->volume) && !(a->volume == VOLUME_SERVED && luns_are_played());
    }
    if (a->act == ACT_RESUME && w != NULL && !a->stays_paused && w->q[a->host] == Q_PAUSED &&
        (lost || w->lockless == w->life[a->host])) {
        agent_say(a, "conflict: io-error\n%s", lost ? "" : "dead: files\n");
    } else if (w != NULL && cannot_open(a, w)) {
        agent_unbegun(a);
    } else if (!lost || !((a->act == ACT_SAVE) || (a->act == ACT_STOP && hangs && chance(500)) ||
                          (a->act >= ACT_MOUNT && a->act != ACT_UNMOUNT))) {
        return false;
    }
    sim.stats.paths_missed++;
    world_excuse_stop_if(a, a->act == ACT_STOP); /* S2: like any other stop that fails */
    agent_failed(a, "its disk does not answer");
    return true;
}

bool loss_may_move(const struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->vm];
    bool paused = w->q[a->host] == Q_PAUSED && (w->io_error & NODE_BIT(a->host + 1)) != 0;

    return w->q[a->host] == Q_RUNNING || (paused && a->arrives_paused);
}

bool loss_holds(int vm, int host)
{
    bool hangs;

    return vm_is_lost(&sim.vm[vm], host, &hangs) && hangs;
}

/* ---- for good, once all is well ---- */

static bool uses(const struct vm_world *w, int host, unsigned volume)
{
    bool some = false;

    for (unsigned d = 0; d < w->disks && w->q[host] != Q_NONE; d++) {
        some = some || w->files[w->image[host].of[d]].volume == volume;
    }
    return some;
}

/* Nothing keeps the VM on its node: no rule, no wish of its owner, nor that it starts nowhere. */
static bool is_free(const struct state *st, const struct vm *vm)
{
    return vm->rules == 0 && vm->fixed[0] == '\0' && vm->set.migration != MIG_NONE && !vm->suspended &&
           vm_comes_back(vm) && vm_storage_loss_policy(st, vm) == LOSS_MOVE;
}

/* Another node alone has room for all that is on this one. */
static bool has_refuge(const struct state *st, uint32_t node)
{
    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && id != node && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE && !n->no_live &&
            node_memory_used_mib(st, id) + node_memory_used_mib(st, node) <= node_memory_mib(st, n) &&
            node_vcpus_used(st, id) + node_vcpus_used(st, node) <= node_vcpus(st, n)) {
            return true;
        }
    }
    return false;
}

static bool all_well(const struct state *st)
{
    int there = 0;

    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);

        if (n != NULL && (n->state != NODE_ONLINE || sim.hosts[i].sick != SICK_NOT || sim.hosts[i].broken)) {
            return false;
        }
        there += n != NULL;
    }
    return there >= 3 && !sim.flipped && !sim.forced && !sim.witness.wanted && sim.dog_ms == 0;
}

/* VMs there use the volume, and all that are there can leave. */
static bool can_be_left(const struct state *st, const struct host *h, unsigned volume)
{
    uint32_t node = (uint32_t)h->id + 1;
    bool some = false;

    if (state_node(st, node) == NULL || h->bmc_dead || !fence_node_has_verified_level(st, node) ||
        !has_refuge(st, node)) {
        return false;
    }
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (sim.vm[i].q[h->id] != Q_NONE && (sim.vm[i].fails >= 0 || vm == NULL || !is_free(st, vm))) {
            return false;
        }
        if (uses(&sim.vm[i], h->id, VOLUME_ALONE)) {
            return false; /* D8: a VM may be tied to a stalled one by their exclusive volume */
        }
        some = some || uses(&sim.vm[i], h->id, volume);
    }
    return some;
}

bool loss_begins(const struct state *st)
{
    unsigned volume = luns_are_played() ? VOLUME_SERVED : (unsigned)draw((uint64_t)sim.volumes);

    for (int i = 0; i < sim.n && all_well(st); i++) {
        if (can_be_left(st, &sim.hosts[i], volume)) {
            sim.loss_last = true;
            sim.healed_at = sim.now;
            sim.stats.paths_gone++;
            lose(&sim.hosts[i], volume, sim.now + FOR_GOOD_US, chance(600));
            return true;
        }
    }
    return false;
}

bool loss_lasts(const struct host *h, unsigned volume)
{
    return sim.loss_last && is_lost(h, volume);
}

/* All VMs run where their volume works: loss_begins() has seen to it that they can. */
bool loss_settled(char *why, size_t size)
{
    bool hangs;

    for (int i = 0; i < sim.n * sim.vms && sim.loss_last; i++) {
        const struct vm_world *w = &sim.vm[i / sim.n];
        int host = i % sim.n;

        if (w->q[host] != Q_NONE && vm_is_lost(w, host, &hangs)) {
            snprintf(why, size, "D8: %s is still on %s, which has lost its volume", w->name,
                     sim.hosts[host].name);
            return false;
        }
    }
    return true;
}

/* ---- what the cluster does about it ---- */

static bool can_write(const struct host *h, unsigned volume, uint64_t since)
{
    return h->on && (!is_lost(h, volume) || h->path[volume].since > since);
}

/* It is to be fenced, for VMs on it stand still. */
void loss_fences(const struct state *st, uint32_t node)
{
    const struct node *before = state_node(st, sim.loss_fenced);
    bool some = false, lacks_lun = false;

    sim.stats.paths_fenced++;
    if (sim.loss_fenced != node && before != NULL &&
        (before->state == NODE_UNCLEAN || (before->state == NODE_OFFLINE && before->fenced))) {
        fail("D8: %s is fenced for a lost volume while %s is not back from that", sim.hosts[node - 1].name,
             before->name);
    }
    sim.loss_fenced = node;
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if (vm_claim(vm, node) != NULL && (vm_find_volume_lost_on_node(st, vm, node) == NULL ||
                                           vm_storage_loss_policy(st, vm) != LOSS_MOVE)) {
            fail("D8: %s is fenced for a lost volume, and %s is there, which needs no fence",
                 sim.hosts[node - 1].name, vm->name);
        }
        lacks_lun = lacks_lun || vm->luns.loss.node == node;
    }
    for (int i = 0; i < sim.n; i++) {
        for (unsigned v = 0; v <= VOLUME_SERVED && i + 1 != (int)node; v++) {
            const struct volume *lost = NULL;

            for (unsigned k = 0; k < st->volumes; k++) {
                lost = strtoul(st->volume[k]->name + strlen("vol"), NULL, 10) == v ? st->volume[k] : lost;
            }
            some = some || (lost != NULL &&
                            ((lost->lost & NODE_BIT(node)) != 0 || (lacks_lun && v == VOLUME_SERVED)) &&
                            can_write(&sim.hosts[i], v, sim.now > SEEN_US ? sim.now - SEEN_US : 0));
        }
    }
    if (!some) {
        fail("D8: %s is fenced for a volume that nobody can write to", sim.hosts[node - 1].name);
    }
}
