/* The VMs' disks: their files, volumes and contents. w->disk_gen counts the writes that were acknowledged to
 * a guest, and each file records how many of them it holds (D2). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"
#include "sim.h"

#define VOLUMES "/var/lib/clusterd/volumes/vol"

unsigned image_volume(const char *path)
{
    if (path[0] != '/' || strncmp(path, "/dev/mapper/", 12) == 0) {
        return VOLUME_SERVED;
    }
    return strncmp(path, VOLUMES, strlen(VOLUMES)) == 0 ? (unsigned)strtoul(path + strlen(VOLUMES), NULL, 10)
                                                        : VOLUMES_MAX; /* which is nowhere mounted */
}

unsigned image_new(int vm, unsigned disk, const char *path)
{
    struct vm_world *w = &sim.vm[vm];
    struct image *i;

    w->files = realloc(w->files, (w->n_files + 1) * sizeof *w->files);
    i = &w->files[w->n_files];
    memset(i, 0, sizeof *i);
    snprintf(i->path, sizeof i->path, "%s", path);
    i->disk = disk;
    i->volume = image_volume(path);
    return w->n_files++;
}

void images_init(int vm, unsigned first_volume, unsigned second_volume, unsigned disks)
{
    static const char *const names[DISKS_OF_VM] = {"img", "data"};
    struct vm_world *w = &sim.vm[vm];
    char path[PATH_SIZE];

    w->disks = disks;
    for (unsigned d = 0; d < disks && d < DISKS_OF_VM; d++) {
        snprintf(path, sizeof path, VOLUMES "%u/%s.%s", d == 0 ? first_volume : second_volume, w->name,
                 names[d]);
        w->last.of[d] = image_new(vm, d, path);
    }
}

struct images images_defined(const char *xml)
{
    const char *image = strstr(xml, "image='");
    struct images set = {{0}};

    for (unsigned d = 0; d < DISKS_OF_VM; d++) {
        image = image != NULL ? strpbrk(image, d == 0 ? "'" : ",") : NULL;
        set.of[d] = image != NULL ? (unsigned)strtoul(++image, NULL, 10) : d;
    }
    return set;
}

void images_define(char *xml, size_t size, struct images set, uint64_t memory)
{
    snprintf(xml, size, "<domain image='%u,%u' memory='%llu' agent='org.qemu.guest_agent.0'/>", set.of[0],
             set.of[1], (unsigned long long)memory);
}

bool images_same(const struct vm_world *w, struct images a, struct images b)
{
    return memcmp(a.of, b.of, w->disks * sizeof a.of[0]) == 0;
}

uint64_t images_rev(const struct vm_world *w, int host)
{
    return 1 + w->image[host].of[0] + (uint64_t)w->image[host].of[1] * 1000000;
}

unsigned images_volume(const struct vm_world *w)
{
    return w->files[w->last.of[0]].volume;
}

bool images_have_volumes(const struct vm_world *w, struct images set, const struct host *h)
{
    for (unsigned d = 0; d < w->disks; d++) {
        if (!h->mounted[w->files[set.of[d]].volume]) {
            return false;
        }
    }
    return true;
}

bool images_mounted(const struct vm_world *w, struct images set, const struct host *h)
{
    bool there = images_have_volumes(w, set, h);

    for (unsigned d = 0; d < w->disks; d++) {
        there = there && !w->files[set.of[d]].gone;
    }
    return there;
}

void images_write_to(struct vm_world *w, const struct images *set)
{
    w->disk_gen++;
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[set->of[d]].gen = w->disk_gen;
    }
    w->last = *set;
}

void images_write(struct vm_world *w, int host)
{
    images_write_to(w, &w->image[host]);
}

void images_move(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];
    unsigned disk = (unsigned)draw(w->disks), was = w->image[host].of[disk];
    char path[PATH_SIZE];

    if (w->files[was].volume == VOLUME_SERVED) {
        return;
    }
    images_write(w, host); /* until now */
    snprintf(path, sizeof path, VOLUMES "%u/%s.%u", w->files[was].volume, w->name, w->n_files);
    w->image[host].of[disk] = image_new(vm, disk, path);
    w->files[w->image[host].of[disk]].by_hand = true;
    /* The cluster cannot tell any more which of the disk's older files an interrupted move has left. */
    for (unsigned i = 0; i < w->n_files; i++) {
        w->files[i].left |= w->files[i].disk == disk && i != w->image[host].of[disk];
    }
    w->files[was].unmarked_on = NODE_BIT(host + 1);
    w->files[was].copy = w->files[was].moved = false; /* what is left of it is his */
    images_write(w, host);
    sim.stats.images_moved++;
    trace("%s: disk %u of %s moves to %s", sim.hosts[host].name, disk, w->name, path);
}

/* What has to be in any file that the disk is said to lie in. Where an operator has moved it, and its host
 * has died before anybody knew, nobody can tell. */
static uint64_t known_writes(const struct vm_world *w, unsigned disk)
{
    uint64_t gen = 0;

    for (unsigned i = 0; i < w->n_files; i++) {
        const struct image *f = &w->files[i];

        gen = f->disk == disk && !f->by_hand && f->gen > gen ? f->gen : gen;
    }
    return gen;
}

void check_images(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];

    for (unsigned d = 0; d < w->disks && !w->lied && !sim.forced; d++) {
        const struct image *f = &w->files[w->image[host].of[d]];

        if (f->half) {
            fail("D2: %s starts on %s from %s, which is half a copy", w->name, sim.hosts[host].name, f->path);
        }
        sim.stats.images_missed += f->gen < w->files[w->last.of[d]].gen;
        if (f->gen < known_writes(w, d)) {
            fail("D2: %s starts on %s from %s, which lacks what its guest was told to be written", w->name,
                 sim.hosts[host].name, f->path);
        }
    }
}

void check_abroad_runs(int vm, bool was_paused)
{
    const struct vm_world *w = &sim.vm[vm];

    for (int i = 0; i < sim.n; i++) {
        if (w->q[i] == Q_RUNNING && !w->lied) {
            fail("S1: %s runs on %s and at the other host", w->name, sim.hosts[i].name);
        }
    }
    if (w->known && w->abroad == ABROAD_NO && !w->lied && !sim.forced) {
        fail("H1: %s runs at the other host, and the cluster may start it", w->name);
    }
    if (was_paused && w->out.memory_gen != w->disk_gen && !w->lied) {
        fail("S6: %s goes on at the other host though its disks were written since", w->name);
    }
    for (unsigned d = 0; d < w->disks && !w->lied; d++) {
        const struct image *f = &w->files[w->out.image.of[d]];

        if (f->half || f->gone || f->gen < known_writes(w, d)) {
            fail("D2: %s runs at the other host from %s, which is not whole", w->name, f->path);
        }
    }
}

bool images_switch_is_unrecorded(const struct vm_world *w, int host, unsigned disk)
{
    return w->files[w->image[host].of[disk]].copy && w->defined.of[disk] < w->image[host].of[disk];
}

void check_followed(int vm, int host)
{
    const struct vm_world *w = &sim.vm[vm];

    /* After a manual resume, check_images() and copy_destroy() check that no write is lost. */
    for (unsigned d = 0; d < w->disks && !w->lied && !sim.forced && w->known && !w->virsh_resumes; d++) {
        if (images_switch_is_unrecorded(w, host, d)) {
            fail("D2: %s goes on at %s with %s, and its definition names %s", w->name, sim.hosts[host].name,
                 w->files[w->image[host].of[d]].path, w->files[w->defined.of[d]].path);
        }
    }
}

void images_left(struct vm_world *w)
{
    for (unsigned i = 0; i < w->n_files; i++) {
        w->files[i].left = true;
    }
}

bool images_tidy(const struct vm_world *w, char *why, size_t size)
{
    if (marks_have_newer_image(w, w->defined)) {
        return true; /* both images stay until an operator chooses one */
    }
    for (unsigned i = 0; i < w->n_files; i++) {
        const struct image *f = &w->files[i];

        if (!f->gone && !f->left && w->defined.of[f->disk] != i && (f->copy || f->moved) &&
            !disk_is_user_named_device_or_network(f->path)) {
            snprintf(why, size, "D3: %s is left over of %s", f->path, w->name);
            return false;
        }
    }
    return true;
}

/* S6: nothing brings an older disk back, whenever it takes effect. After a forced quorum some may be lost,
 * and where a fence device has lied the VM may run on at its old host, with its old disks. */
void check_definition(struct vm_world *w, const struct vm *vm)
{
    struct images set = vm != NULL ? images_defined(vm->xml) : (struct images){{0}};

    for (unsigned d = 0; vm != NULL && d < w->disks; d++) {
        bool is_new = vm->abroad == ABROAD_COMES && w->files[set.of[d]].gone; /* a late `vm add` names it */

        if (set.of[d] < w->defined.of[d] && !is_new && !sim.forced && !w->lied) {
            fail("S6: the definition of %s goes back from %s to %s", w->name, w->files[w->defined.of[d]].path,
                 w->files[set.of[d]].path);
        }
        w->keeps = vm->copy != NULL ? vm->copy->keep : w->keeps;
        if (set.of[d] != w->defined.of[d] && w->keeps) { /* the operator's now */
            w->files[w->defined.of[d]].copy = w->files[w->defined.of[d]].moved = false;
        }
        w->files[set.of[d]].left = false;
        w->files[set.of[d]].by_hand = false; /* and everybody knows it */
        if (w->files[set.of[d]].gen == w->files[w->last.of[d]].gen) {
            w->last.of[d] = set.of[d]; /* copied while it was off */
        }
    }
    w->defined = set;
}
