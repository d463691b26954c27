/* An external libvirt host that sends and receives VMs (H1). It knows nothing of the journal, and its
 * administrator may reboot it at any time. The simulated agents follow agents/external/hand_over.c and
 * take_over.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim.h"

/* ---- the VMs there ---- */

static void set(int vm, enum q q)
{
    struct vm_world *w = &sim.vm[vm];
    struct abroad_vm *o = &w->out;

    if (q == o->q) {
        return;
    }
    trace("the other host: QEMU of %s: %s -> %s", w->name, q_name(o->q), q_name(q));
    if (q == Q_RUNNING) {
        check_abroad_runs(vm, o->q == Q_PAUSED);
    }
    if (q == Q_RUNNING || o->q == Q_RUNNING) {
        images_write_to(w, &o->image);
    }
    o->memory_gen = q == Q_PAUSED ? w->disk_gen : o->memory_gen;
    o->q = q;
}

bool abroad_has(const struct vm_world *w)
{
    return w->out.q != Q_NONE || w->out.defined;
}

/* Its disks are copied to files there, which are whole once its memory has come. */
static void make_files(int vm, bool whole)
{
    struct vm_world *w = &sim.vm[vm];
    char path[PATH_SIZE];

    for (unsigned d = 0; d < w->disks; d++) {
        struct image *f;

        snprintf(path, sizeof path, "/abroad/%s.%u", w->name, w->n_files);
        w->out.image.of[d] = image_new(vm, d, path);
        f = &w->files[w->out.image.of[d]];
        f->half = !whole;
        f->gen = whole ? w->files[w->last.of[d]].gen : 0;
    }
}

static void fill_files(struct vm_world *w, const struct images *from, const struct images *to)
{
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[to->of[d]].gen = w->files[from->of[d]].gen;
        w->files[to->of[d]].by_hand = w->files[from->of[d]].by_hand; /* no more known than the original */
        w->files[to->of[d]].half = false;
    }
}

static void drop_files(struct vm_world *w, const struct images *set_)
{
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[set_->of[d]].gone = true;
    }
}

/* One that was left behind may still do something about it, too. */
static bool has_agent(int vm)
{
    const struct agent *a = sim.agents;

    while (a != NULL && a->vm != vm) {
        a = a->next;
    }
    return a != NULL;
}

bool abroad_begin(int vm)
{
    struct vm_world *w = &sim.vm[vm];

    for (int i = 0; i < sim.n; i++) {
        if (w->q[i] != Q_NONE) {
            return false;
        }
    }
    if (has_agent(vm)) {
        return false;
    }
    if (!abroad_has(w)) {
        make_files(vm, true);
        w->lost = 0;
        w->out.defined = true;
        set(vm, Q_RUNNING);
    }
    return true;
}

bool abroad_wish(struct event *e, const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (vm != NULL && vm->abroad == ABROAD_GOES && vm->job == 0 && !abroad_has(&sim.vm[i]) &&
            !has_agent(i) && chance(700)) {
            e->kind = EV_CMD_VM_RECLAIM;
            snprintf(e->subject, sizeof e->subject, "%s", vm->name);
            return true;
        }
    }
    return false;
}

void abroad_boots(void)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        if (sim.vm[vm].out.q == Q_PAUSED && !sim.vm[vm].out.defined) {
            return; /* its memory would be lost, and only an operator could say what is to become of it */
        }
    }
    trace("the other host boots");
    sim.stats.abroad_boots++;
    for (int vm = 0; vm < sim.vms; vm++) {
        struct abroad_vm *o = &sim.vm[vm].out;

        set(vm, Q_NONE);
        if (o->defined && !o->off) {
            o->moved = false; /* nobody knows any more */
            set(vm, Q_RUNNING);
        }
    }
}

static bool answers(void)
{
    return sim.now >= sim.transfer_cut_until && (!chaos() || chance(900));
}

static const char *state_there(const struct abroad_vm *o)
{
    return o->q == Q_NONE && o->defined ? "off" : q_name(o->q);
}

/* ---- there ---- */

/* What a move has left there has never run, and ends. */
static void end_half(int vm)
{
    if (sim.vm[vm].out.q == Q_PAUSED || sim.vm[vm].out.q == Q_INCOMING) {
        set(vm, Q_NONE);
        drop_files(&sim.vm[vm], &sim.vm[vm].out.image);
    }
}

static void move_failed(struct agent *a, const char *why)
{
    struct vm_world *w = &sim.vm[a->vm];
    bool heard = answers();

    agent_failed(a, why);
    if (heard) {
        end_half(a->vm);
    }
    agent_say(a, "there: %s\n", heard ? state_there(&w->out) : "unknown");
    if (w->q[a->host] != Q_NONE) {
        agent_say(a, "switched: no\n");
    }
}

static bool move_begins(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] != Q_RUNNING || copy_is_mirrored(w) || abroad_has(w) || !answers()) {
        agent_failed(a, "it cannot go there");
        agent_say(a, "there: absent\nbegun: no\n");
        return false;
    }
    make_files(a->vm, false);
    w->out.tag = a->tag;
    set(a->vm, Q_INCOMING);
    return true;
}

/* All of its memory is there. */
static void arrives_there(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    world_set(a->vm, a->host, Q_PAUSED);
    fill_files(w, &w->image[a->host], &w->out.image);
    set(a->vm, Q_PAUSED);
}

static void move_ends(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] != Q_RUNNING || w->out.q != Q_INCOMING || w->out.tag != a->tag || a->signalled ||
        sim.now < sim.transfer_cut_until || loss_hides_images(w, &w->image[a->host], &sim.hosts[a->host]) ||
        (chaos() && chance(100))) {
        move_failed(a, "the move broke off");
        return;
    }
    arrives_there(a);
    if (sim.loses_last_answer || (chaos() && chance(100))) {
        sim.loses_last_answer = false;
        sim.stats.handed_torn++;
        if (chance(500)) {
            world_set(a->vm, a->host, Q_RUNNING);
        }
        move_failed(a, "the other host does not answer");
        return;
    }
    sim.stats.handed_over++;
    for (unsigned d = 0; d < w->disks; d++) {
        agent_say(a, "behind: %s\n", w->files[w->image[a->host].of[d]].path);
    }
    world_set(a->vm, a->host, Q_NONE);
    agent_say(a, "there: %s\n", answers() ? state_there(&w->out) : "unknown");
}

/* Its host dies in the moment in which all is there. */
void abroad_host_died(const struct agent *a)
{
    const struct vm_world *w;

    if (a->act != ACT_HAND_OVER || a->stage != 1) { /* others may be about no VM */
        return;
    }
    w = &sim.vm[a->vm];
    if (w->out.q == Q_INCOMING && w->out.tag == a->tag && w->q[a->host] == Q_RUNNING && chance(300)) {
        struct agent copy = *a;

        arrives_there(&copy);
    }
}

void abroad_ask(struct agent *a)
{
    if (!answers()) {
        agent_failed(a, "libvirt there cannot tell");
        agent_say(a, "there: unknown\n");
        return;
    }
    if (a->force && sim.vm[a->about].out.tag == a->tag) { /* what that very move has brought */
        end_half(a->about);
    }
    agent_say(a, "there: %s\n", state_there(&sim.vm[a->about].out));
}

void abroad_release(struct agent *a)
{
    struct abroad_vm *o = &sim.vm[a->about].out;

    if (!answers() || (o->q == Q_NONE && !o->defined)) {
        agent_failed(a, "it is not to be found there");
        return;
    }
    o->defined = true;
    o->off = false;
    if (o->q == Q_PAUSED) {
        set(a->about, Q_RUNNING);
    }
    agent_say(a, "there: %s\n", state_there(o));
}

/* ---- here ---- */

static void come_failed(struct agent *a, const char *why)
{
    agent_failed(a, why);
    agent_say(a, "abroad: there\nstate: absent\n");
}

/* It has stayed there. */
static void leave_there(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    world_set(a->vm, a->host, Q_NONE);
    if (w->out.moved) {
        w->out.moved = false;
        if (w->out.q == Q_PAUSED) {
            set(a->vm, Q_RUNNING);
        }
    }
    if (w->coming) {
        drop_files(w, &a->defined);
        w->coming = false;
    }
    come_failed(a, "it has stayed there");
}

/* That host forgets it, and then it is ours. */
static void take_over_vm(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (a->off) {
        world_set(a->vm, a->host, Q_NONE);
    }
    set(a->vm, Q_NONE);
    w->out.defined = w->out.moved = false;
    w->coming = false;
    sim.stats.taken_over++;
    agent_say(a, "state: %s\nabroad: no\n", q_name(w->q[a->host]));
}

/* Looks at both ends, and brings it to one of them; true: it lives there, and nothing was tried yet. */
static bool resolve_migration(struct agent *a, bool may_begin)
{
    struct vm_world *w = &sim.vm[a->vm];
    bool lives = !w->out.moved && abroad_has(w), arrived = w->q[a->host] == Q_PAUSED;
    bool whole = !w->coming && !w->files[a->defined.of[0]].gone && !w->files[a->defined.of[0]].half;

    if (!answers()) {
        agent_failed(a, "whether it is still there is not known");
    } else if (w->q[a->host] == Q_RUNNING) {
        agent_failed(a, "it runs on this host already");
    } else if (may_begin && lives && w->q[a->host] == Q_NONE && !w->coming) {
        return true;
    } else if (lives || (w->out.moved && !arrived)) {
        leave_there(a);
    } else if (arrived || whole) {
        take_over_vm(a);
    } else {
        agent_failed(a, "that host has forgotten it, and its copy here is not whole");
    }
    return false;
}

static bool come_begins(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!images_have_volumes(w, a->defined, &sim.hosts[a->host])) {
        come_failed(a, "the volume is not there");
        return false;
    }
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[a->defined.of[d]].gone = false;
    }
    w->coming = true;
    w->image[a->host] = a->defined;
    world_set(a->vm, a->host, Q_INCOMING);
    return true;
}

static void come_ends(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] != Q_INCOMING || !abroad_has(w) || w->out.q == Q_PAUSED || a->signalled ||
        sim.now < sim.transfer_cut_until || loss_hides_images(w, &a->defined, &sim.hosts[a->host]) ||
        (chaos() && chance(150))) {
        world_set(a->vm, a->host, Q_NONE);
        return;
    }
    set(a->vm, Q_PAUSED);
    fill_files(w, &w->out.image, &w->image[a->host]);
    world_set(a->vm, a->host, Q_PAUSED);
    w->out.moved = true;
    if (chance(500)) {
        set(a->vm, Q_NONE);
    }
}

bool abroad_goes_on(struct agent *a)
{
    unsigned stage = a->stage++;

    if (!sim.hosts[a->host].libvirt) {
        agent_failed(a, "libvirtd does not answer");
        return false;
    }
    if (a->act == ACT_HAND_OVER) {
        if (stage == 0) {
            return move_begins(a);
        }
        move_ends(a);
        return false;
    }
    if (stage == 0) {
        return resolve_migration(a, !a->stays) && come_begins(a);
    }
    if (stage == 1) {
        come_ends(a);
        return true;
    }
    (void)resolve_migration(a, false);
    return false;
}

void abroad_ended(struct agent *a)
{
    (void)a; /* all of it was done in steps */
}
