/* The marker files beside images (agents/vm/image_marks.h, left_images.h), and the operator who meets them
 * (D2, D15, D19). */
#include <stdio.h>
#include <string.h>

#include "core/vm/images.h"
#include "sim.h"

#define SWITCH_AGENT_MS 2000 /* for the daemon to run it */

void marks_read_params(struct agent *a, const char *image_marks, const char *image_check)
{
    if (a->act == ACT_SWITCHES) {
        sim.hosts[a->host].switch_seen.session = 0;
    }
    if (a->act == ACT_START && image_check[0] == '\0') {
        fail("D19: %s starts a VM without checking its images", sim.hosts[a->host].name);
    }
    a->marks = strcmp(image_marks, "1") == 0;
    a->checks_images = image_check[0] != '\0';
    a->confirmed = strcmp(image_check, "confirmed") == 0;
    if ((a->act == ACT_MIRROR || a->reverts) && !a->marks) {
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

bool marks_have_left_image(const struct vm_world *w, struct images set)
{
    for (unsigned d = 0; d < w->disks; d++) {
        if (w->files[set.of[d]].barred) {
            return true;
        }
    }
    return false;
}

void marks_bar_left_images(struct vm_world *w, int host)
{
    for (unsigned i = 0; i < w->n_files; i++) {
        if (w->files[i].unmarked_on == NODE_BIT(host + 1)) {
            w->files[i].unmarked_on = 0;
            w->files[i].barred = true;
        }
    }
}

void marks_find_switches(struct agent *a)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        marks_bar_left_images(&sim.vm[vm], a->host);
    }
}

void marks_expect_agent(struct host *h)
{
    if (!runs_any_with_purpose(&h->sh->runs, RUN_SWITCHES)) { /* else the next one waits for that one */
        h->switch_seen.session = h->session;
        h->switch_seen.ms = h->sh->base.p.clock.now_ms(h);
    }
}

/* Only a crash before the daemon could act is excluded (docs/limits.md). A lack of quorum is no excuse. */
void marks_host_died(struct host *h)
{
    if (h->sh != NULL && h->switch_seen.session == h->session && !h->sh->driver.unsettled &&
        h->sh->base.now > h->switch_seen.ms + SWITCH_AGENT_MS) {
        fail("D19: %s has not marked an image that a VM has left", h->name);
    }
    for (int vm = 0; vm < sim.vms; vm++) {
        for (unsigned i = 0; i < sim.vm[vm].n_files; i++) {
            sim.vm[vm].files[i].unmarked_on &= ~NODE_BIT(h->id + 1);
        }
    }
}

static void accept_images(struct vm_world *w, struct images set)
{
    for (unsigned d = 0; d < w->disks; d++) {
        struct image *old = &w->files[set.of[d]];

        old->barred = false;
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
    } else if ((w->half_reverted && w->revert_marked) || marks_have_newer_image(w, a->defined) ||
               marks_have_left_image(w, a->defined)) {
        sim.stats.left_starts_refused += marks_have_left_image(w, a->defined);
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
