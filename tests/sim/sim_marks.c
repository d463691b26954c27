/* The marker files beside images (agents/vm/image_marks.h), and the operator who meets them (D2, D15). */
#include <stdio.h>
#include <string.h>

#include "core/vm/images.h"
#include "sim.h"

void marks_read_params(struct agent *a, const char *image_marks, const char *image_check)
{
    const struct shell *sh = sim.hosts[a->host].sh;

    a->marks = strcmp(image_marks, "1") == 0;
    a->checks_images = image_check[0] != '\0';
    a->confirmed = strcmp(image_check, "confirmed") == 0;
    if ((a->act == ACT_MIRROR || a->reverts) && !a->marks && shell_state(sh)->level >= IMAGE_MARKS_LEVEL) {
        fail("D2, D15: %s does not have its agent mark the images", sim.hosts[a->host].name);
    }
}

bool marks_have_newer_image(const struct vm_world *w, struct images set)
{
    for (unsigned d = 0; d < w->disks; d++) {
        const struct image *old = &w->files[set.of[d]], *next = &w->files[old->successor];

        if (old->successor != 0 && !next->gone && next->gen != old->gen) {
            return true;
        }
    }
    return false;
}

void marks_remove_successors(struct vm_world *w, struct images set)
{
    for (unsigned d = 0; d < w->disks; d++) {
        w->files[set.of[d]].successor = 0;
    }
}

static void accept_images(struct vm_world *w, struct images set)
{
    for (unsigned d = 0; d < w->disks; d++) {
        const struct image *old = &w->files[set.of[d]];

        if (old->successor != 0) {
            w->files[old->successor].gen = old->gen; /* the operator gives up the later writes */
        }
    }
    w->half_reverted = false;
}

bool marks_refuse_start(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!a->checks_images) {
        return false;
    }
    if (a->confirmed) {
        accept_images(w, a->defined);
    } else if ((w->half_reverted && w->revert_marked) || marks_have_newer_image(w, a->defined)) {
        sim.stats.marked_starts_refused++;
        agent_say(a, "begun: no\n");
        agent_failed(a, "an image has a marker" IMAGE_RULE);
        return true;
    }
    marks_remove_successors(w, a->defined);
    return false;
}

bool marks_confirm_start(struct event *e, const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (vm != NULL && vm->images.refusal[0] != '\0' && vm->wanted == WANT_RUNNING && vm->claims == 0 &&
            chance(500)) {
            e->kind = EV_CMD_VM_START;
            snprintf(e->subject, sizeof e->subject, "%s", vm->name);
            event_put(e, "confirm_images", "1");
            return true;
        }
    }
    return false;
}

bool marks_resume_by_hand(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];

    for (unsigned d = 0; d < w->disks; d++) {
        if (images_switch_is_unrecorded(w, host, d) && w->files[w->image[host].of[d]].unannounced) {
            return false;
        }
    }
    sim.stats.resumed_by_hand++;
    w->virsh_resumes = true;
    world_set(vm, host, Q_RUNNING);
    w->virsh_resumes = false;
    w->came[host] = sim.now; /* S2: a node without quorum needs time to notice it */
    return true;
}
