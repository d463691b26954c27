/* A replica site (H2). While all hosts are without power, its operator may start a replica. The VM must then
 * not run in this cluster until it has been failed back. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim.h"

void site_dark(void)
{
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].on) {
            return;
        }
    }
    for (int i = 0; i < sim.vms && !sim.forced; i++) {
        struct vm_world *w = &sim.vm[i];

        if (w->replicated && !w->at_site && chance(700)) {
            trace("the other site takes %s over", w->name);
            sim.stats.site_takeovers++;
            w->at_site = true;
            w->wish = 0;
        }
    }
}

void site_state(struct vm_world *w, const struct vm *vm)
{
    w->replicated = vm != NULL && vm->replica != NULL && !w->unreplicated;
    w->unreplicated = w->unreplicated && vm != NULL && vm->replica != NULL;
    w->at_site = w->at_site && vm != NULL; /* who adds it here again has brought it home */
}

/* It runs there from now on, so nowhere here. */
static void site_takes(struct vm_world *w)
{
    trace("the other site takes %s over, as it was agreed", w->name);
    sim.stats.site_takeovers++;
    w->at_site = true;
    w->wish = 0;
    if (w->saved != 0) { /* its memory went along, and runs there */
        w->used = realloc(w->used, (w->n_used + 1) * sizeof *w->used);
        w->used[w->n_used++] = w->saved;
    }
    for (int i = 0; i < sim.n; i++) {
        check_qemu((int)(w - sim.vm), i);
    }
}

/*
 * H1: a node asks the site what becomes of a VM that it wants, and says whether the VM is off, as that node
 * sees it. Once it was, the site may take it at any time, whatever happens here since. False: it has not
 * decided yet.
 */
static bool site_decides(struct vm_world *w, const struct vm *vm)
{
    bool off =
        vm->claims == 0 && vm->unseen == 0 && vm->op == 0 && vm->job == 0 && vm->wanted != WANT_RUNNING;

    if (w->at_site || w->wish != vm->replica->wish) {
        return true;
    }
    w->given = off ? w->wish : w->given;
    if (w->given == w->wish && !w->unreplicated && !sim.forced && chance(300)) {
        site_takes(w);
        return true;
    }
    /* Its operator cancels the request. On a path, that happens only after the shutdown has failed. */
    w->wish = (sim.phase == PHASE_PATH ? !off && vm->op == 0 : chance(100)) ? 0 : w->wish;
    return w->wish == 0;
}

bool site_answers(struct event *e, const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (vm != NULL && vm->replica != NULL && vm->replica->asked != 0 &&
            (vm->replica->wish == 0 || site_decides(&sim.vm[i], vm))) {
            e->kind = EV_CMD_REPLICA_REPORT;
            e->id = vm->replica->asked;
            snprintf(e->subject, sizeof e->subject, "%s", vm->name);
            event_put(e, "taken_over", sim.vm[i].at_site ? "1" : "0");
            return true;
        }
    }
    return false;
}

/* It comes home: it has ended there, and the operator says so. */
static bool comes_home(struct event *e, const struct vm *vm, struct vm_world *w)
{
    if (!vm->replica->taken_over || !w->at_site || vm->claims != 0 || vm->op != 0) {
        return false;
    }
    trace("%s has ended at the other site", w->name);
    w->at_site = false;
    w->wish = 0;
    e->kind = EV_CMD_VM_START;
    e->flags = EVF_FORCE;
    return true;
}

/* A third site sends replicas of its own here. */
static void wish_received(struct event *e)
{
    static const enum event_kind kinds[] = {EV_CMD_SITE_ACCEPT, EV_CMD_SITE_PAIR, EV_CMD_SITE_REMOVE,
                                            EV_CMD_SITE_REPORT};

    e->kind = kinds[draw(4)];
    snprintf(e->subject, sizeof e->subject, "rome");
    if (e->kind == EV_CMD_SITE_ACCEPT) {
        event_put(e, "volume", "vol0");
        event_putf(e, "param.hash", "%064d", 2);
        event_put(e, "prove", "1");
    } else if (e->kind == EV_CMD_SITE_PAIR) {
        event_putf(e, "peer", "%064d", 3);
    }
}

bool site_wish(struct event *e, const struct state *st)
{
    struct vm_world *w = &sim.vm[draw((uint64_t)sim.vms)];
    const struct vm *vm = state_vm(st, w->name);

    if (vm == NULL) {
        return false;
    }
    if (chance(100)) {
        wish_received(e);
        return true;
    }
    if (state_site(st, "berlin") == NULL) {
        e->kind = EV_CMD_SITE_ADD;
        snprintf(e->subject, sizeof e->subject, "berlin");
        event_put(e, "addresses", "other");
        event_putf(e, "peer", "%064d", 1);
        return true;
    }
    snprintf(e->subject, sizeof e->subject, "%s", w->name);
    if (vm->replica == NULL) {
        e->kind = EV_CMD_REPLICA_ADD;
        event_put(e, "site", "berlin");
    } else if (comes_home(e, vm, w)) {
        ; /* that is it */
    } else if (chance(400) && !w->at_site && !w->unreplicated) {
        w->wish = ++sim.wishes;
        e->kind = EV_CMD_REPLICA_GIVE;
        e->id = w->wish;
        e->flags = w->wish % 3 == 0 ? EVF_SAVE : 0;  /* it goes with its memory */
        e->flags |= w->wish % 6 == 0 ? EVF_WARM : 0; /* ... which is sent while it runs */
        event_put(e, "site", "berlin");
    } else if (chance(200)) {
        e->kind = EV_CMD_REPLICA_REMOVE;
        w->unreplicated = true; /* from now on nobody there starts it */
        w->replicated = false;
    } else {
        e->kind = EV_CMD_REPLICA_SET;
        event_put(e, "every_ms", "30000");
    }
    return true;
}
