/* The simulated agents of storage migration (D2, D3): mirroring a running VM's disks, cleaning up after a
 * dead agent, copying a stopped VM's disks, and deleting the old files. */
#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"
#include "sim.h"

/* It exists. NULL: there is none of that name. */
static struct image *file_of(struct vm_world *w, const char *path, unsigned *number)
{
    for (unsigned i = w->n_files; i-- > 0;) {
        if (!w->files[i].gone && strcmp(w->files[i].path, path) == 0) {
            *number = i;
            return &w->files[i];
        }
    }
    return NULL;
}

/* Makes the file that `from` is copied to; 0: it cannot, and the agent has failed. */
static unsigned make_target(struct agent *a, unsigned disk, const char *path)
{
    struct vm_world *w = &sim.vm[a->vm];
    unsigned to;

    if (file_of(w, path, &to) != NULL) {
        agent_failed(a, "there is a file of that name already");
        return 0;
    }
    to = image_new(a->vm, disk, path);
    w->files[to].copy = w->files[to].half = true;
    if (!sim.hosts[a->host].mounted[w->files[to].volume]) {
        w->files[to].gone = true; /* it never was */
        agent_failed(a, "the volume is not there");
        return 0;
    }
    return to;
}

/* ---- of a running VM ---- */

bool copy_is_mirrored(const struct vm_world *w)
{
    return w->mirror[0] != 0 || w->mirror[1] != 0;
}

void copy_cancel(struct vm_world *w)
{
    memset(w->mirror, 0, sizeof w->mirror);
}

/* Whoever has made the new files deletes them, unless a disk is there now. Network disks stay. */
static void drop_targets(struct vm_world *w)
{
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[w->mirror[d]].gone |= w->mirror[d] != 0 && w->files[w->mirror[d]].volume != VOLUME_SERVED;
    }
    copy_cancel(w);
}

static void mirror_begins(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];
    unsigned from;

    if ((w->q[a->host] != Q_RUNNING && w->q[a->host] != Q_PAUSED) || copy_is_mirrored(w)) {
        agent_failed(a, "it does not run, or is being copied already");
        agent_say(a, "begun: no\n");
        a->refused = true;
        return;
    }
    w->mirrored_on = a->host;
    for (unsigned i = 0; i + 1 < a->paths && a->code == 0; i += 2) {
        const struct image *f = file_of(w, a->path[i], &from);
        unsigned disk = f != NULL ? f->disk : 0;

        if (f == NULL) {
            agent_say(a, "stays: %s\n", a->path[i]); /* D4: what QEMU has open of its firmware */
        } else if (w->image[a->host].of[disk] == from) {
            w->mirror[disk] = make_target(a, disk, a->path[i + 1]);
        } else if (strcmp(w->files[w->image[a->host].of[disk]].path, a->path[i + 1]) != 0) {
            agent_failed(a, "that disk lies elsewhere");
        } /* else an agent before this one has come so far */
    }
    if (a->code != 0) {
        drop_targets(w);
        agent_say(a, "begun: no\n");
        a->refused = true;
    }
}

/* What is left is little, so that the guest stands still for it. */
static void mirror_suspends(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] == Q_NONE) {
        agent_failed(a, "it has ended meanwhile");
    } else if (chaos() && chance(80)) {
        sim.stats.mirrors_full++;
        agent_failed(a, "the volume that it was copied to is full");
    } else if (w->q[a->host] == Q_RUNNING) {
        a->suspends = true;
        world_set(a->vm, a->host, Q_PAUSED);
    }
}

/* D2: an operator resumes the VM with virsh, and QEMU may crash before the agent can report the switch. */
static void disturb_switch(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!chaos() || !a->suspends || !chance(150) || !marks_resume_by_hand(a->vm, a->host) || chance(400)) {
        return;
    }
    world_set(a->vm, a->host, Q_NONE);
    w->crashed |= NODE_BIT(a->host + 1);
    w->crashes++;
    a->pivoted = false;
    agent_failed(a, "it has ended meanwhile");
}

/* One disk after the other takes its new file: old and new ones are the same. */
static void mirror_pivots(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    for (unsigned d = 0; d < w->disks && w->q[a->host] == Q_PAUSED; d++) {
        struct image *from = &w->files[w->image[a->host].of[d]], *to = &w->files[w->mirror[d]];

        if (w->mirror[d] != 0) {
            trace("%s: disk %u of %s is %s from now on", sim.hosts[a->host].name, d, w->name, to->path);
            to->gen = from->gen;
            to->half = false;
            to->unannounced = !a->marks || to->volume == VOLUME_SERVED || from->volume == VOLUME_SERVED;
            from->successor = to->unannounced ? 0 : w->mirror[d];
            from->moved = true;
            w->image[a->host].of[d] = w->mirror[d];
            w->mirror[d] = 0;
            a->pivoted = true;
            disturb_switch(a);
            return;
        }
    }
    if (w->q[a->host] != Q_PAUSED) {
        agent_failed(a, "it has ended meanwhile");
    }
}

bool copy_mirror(struct agent *a)
{
    static void (*const stages[])(struct agent * a) = {mirror_begins, mirror_suspends, mirror_pivots};
    const unsigned last = sizeof stages / sizeof stages[0] - 1;

    if (!sim.hosts[a->host].libvirt) {
        agent_failed(a, "libvirtd does not answer any more");
    } else if (a->stage > 0 && loss_fails_copy(a)) {
        agent_failed(a, "its disk does not answer");
    } else {
        stages[a->stage < last ? a->stage : last](a);
    }
    a->stage++;
    return a->code == 0 && (a->stage <= last || copy_is_mirrored(&sim.vm[a->vm]));
}

void copy_mirror_ends(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!sim.hosts[a->host].libvirt || a->refused || a->stage == 0) {
        return; /* what it has begun is left */
    }
    drop_targets(w);
    if (a->code == 0 || a->pivoted) {
        sim.stats.mirrors += a->code == 0;
        world_tell_images(a, a->vm, w->image[a->host]);
    } else if (a->suspends && w->q[a->host] == Q_PAUSED) {
        world_set(a->vm, a->host, Q_RUNNING);
    }
    agent_say(a, "settled: yes\n");
}

void copy_settle(struct agent *a)
{
    if (sim.vm[a->vm].q[a->host] == Q_NONE) {
        agent_failed(a, "it does not run on this host");
        return;
    }
    sim.stats.settled++;
    copy_cancel(&sim.vm[a->vm]);
    world_tell_images(a, a->vm, sim.vm[a->vm].image[a->host]);
    agent_say(a, "settled: yes\n");
}

/* ---- of one that is off ---- */

/* C6: its saved state goes on with the copies. */
static void copy_memory(struct vm_world *w, const struct agent *a, unsigned path, struct images set)
{
    for (unsigned m = 0; m < 2; m++) {
        if (strcmp(w->memory[m].path, a->path[path]) == 0) {
            w->memory[1 - m].image = set;
            snprintf(w->memory[1 - m].path, PATH_SIZE, "%s", a->path[path + 1]);
            return;
        }
    }
}

void copy_files(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];
    struct images set = a->defined;
    unsigned from, to;

    if (marks_have_newer_image(w, set) || marks_have_left_image(w, set)) {
        agent_failed(a, "an image has a marker");
        return;
    }
    for (unsigned i = 0; i + 1 < a->paths; i += 2) {
        const struct image *f = file_of(w, a->path[i], &from);

        if (f == NULL) {
            continue; /* its firmware's */
        }
        if (!sim.hosts[a->host].mounted[f->volume]) {
            agent_failed(a, "its disk is not there");
            return;
        }
        to = make_target(a, f->disk, a->path[i + 1]);
        if (to == 0) {
            return;
        }
        if (chaos() && chance(100)) {
            agent_failed(a, "nothing is free there");
            return;
        }
        w->files[to].gen = w->files[from].gen;
        w->files[to].half = false;
        w->files[from].moved = true;
        set.of[w->files[from].disk] = to;
    }
    for (unsigned i = 0; i + 1 < a->paths; i += 2) {
        copy_memory(w, a, i, set);
    }
    sim.stats.copies++;
    world_tell_images(a, a->vm, set);
}

/* ---- the old files ---- */

/* D3: some QEMU has it open. */
static bool is_open(const struct vm_world *w, unsigned file)
{
    for (int i = 0; i < sim.n; i++) {
        const struct image *f = &w->files[file];

        if (w->q[i] != Q_NONE &&
            (w->image[i].of[f->disk] == file || (file != 0 && w->mirror[f->disk] == file))) {
            return true;
        }
    }
    return false;
}

/* D3: no other file has what is in it. */
static bool is_the_only_one(const struct vm_world *w, unsigned file)
{
    const struct image *f = &w->files[file];

    for (unsigned i = 0; i < w->n_files && !f->half; i++) {
        const struct image *other = &w->files[i];

        if (i != file && other->disk == f->disk && !other->gone && !other->half && other->gen >= f->gen) {
            return false;
        }
    }
    return !f->half;
}

void copy_destroy(const struct agent *a, struct vm_world *w, unsigned number)
{
    struct image *f = &w->files[number];

    if (!w->lied && !sim.forced &&
        (is_open(w, number) || is_the_only_one(w, number) ||
         (w->defined.of[f->disk] == number && w->known && w->abroad != ABROAD_GONE))) {
        fail("D3: %s deletes %s, which %s", sim.hosts[a->host].name, f->path,
             is_open(w, number)           ? "a QEMU has open"
             : is_the_only_one(w, number) ? "alone has what its guest has written"
                                          : "its VM's definition names");
    }
    trace("%s: %s is deleted", sim.hosts[a->host].name, f->path);
    f->gone = true;
    sim.stats.files_deleted++;
}

void copy_delete(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];
    unsigned number;

    if (w->q[a->host] == Q_NONE && marks_have_newer_image(w, a->defined)) {
        agent_failed(a, "an image has a marker");
        return;
    }
    marks_remove_successors(w, a->defined);
    for (unsigned i = 0; i < a->paths; i++) {
        struct image *f = file_of(w, a->path[i], &number);

        if (f == NULL) {
            continue;
        }
        if (!sim.hosts[a->host].mounted[f->volume]) {
            agent_failed(a, "its volume is not there");
            continue;
        }
        if (disk_is_user_named_device_or_network(f->path)) {
            fail("D3: %s deletes %s, which the cluster has not created", sim.hosts[a->host].name, f->path);
        }
        copy_destroy(a, w, number);
    }
}
