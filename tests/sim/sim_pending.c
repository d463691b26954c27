#include "sim_pending.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/op/op.h"
#include "sim_operator.h"

#define FLAW "<!-- flaw "

void pending_add_flaw(char *xml, size_t size)
{
    size_t len = strlen(xml);

    snprintf(xml + len, size - len, FLAW "%llu -->", (unsigned long long)sim.stats.edits + 1);
}

uint64_t pending_flaw(const char *xml)
{
    const char *at = xml != NULL ? strstr(xml, FLAW) : NULL;

    return at != NULL ? strtoull(at + strlen(FLAW), NULL, 10) : 0;
}

bool pending_fail_start(struct agent *a)
{
    if (a->flaw == 0) {
        return false;
    }
    if (chaos() && chance(900)) {
        agent_say(a, "ran: no\n");
    } else {
        sim.vm[a->vm].flaw_that_ran = a->flaw; /* if only for a moment */
    }
    if (chaos()) {
        agent_failed(a, "its definition has a flaw");
    }
    return chaos();
}

static bool has_flawed_edit(const struct vm *vm)
{
    return vm->next != NULL && pending_flaw(vm->next->xml) != 0;
}

/* Returns a running VM without an operation, if possible one with a flawed edit, or -1. */
static int choose_running_vm(const struct state *st)
{
    int chosen = -1;

    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (vm != NULL && vm->claims == 1 && vm->op == 0 && sim.vm[i].q[vm->claim[0].node - 1] == Q_RUNNING &&
            (chosen < 0 || has_flawed_edit(vm))) {
            chosen = i;
        }
    }
    return chosen;
}

/* Random commands and faults almost never hit the same VM in this order. */
void pending_draw_command(void)
{
    struct host *h = sim.seed % 4 == 1 ? operator_host() : NULL;
    int chosen = h != NULL ? choose_running_vm(shell_state(h->sh)) : -1;
    const struct vm *vm;
    struct host *owner;
    struct event e;

    if (chosen < 0) {
        return;
    }
    vm = state_vm(shell_state(h->sh), sim.vm[chosen].name);
    owner = &sim.hosts[vm->claim[0].node - 1];
    if (has_flawed_edit(vm) && !owner->paused) {
        drive_end_guest(owner, chosen);
    } else {
        event_init(&e, EV_NONE);
        text_copy(e.subject, sizeof e.subject, vm->name);
        commands_edit(&e, vm);
        operator_asks(h, &e);
    }
}

/* Applies the event as the coordinator's, and frees it. */
static bool try_event(struct state *s, struct event *e, const char *subject)
{
    struct applied out;

    snprintf(e->subject, sizeof e->subject, "%s", subject);
    e->origin = s->coordinator;
    e->session = s->node[s->coordinator].session;
    e->seq = s->node[s->coordinator].seq + 1;
    core_apply(s, e, s->term, s->index + 1, &out);
    event_fini(e);
    return out.rc == 0;
}

static struct event definition_event(enum event_kind kind, const char *uuid)
{
    struct event e;

    event_init(&e, kind);
    event_set_text(&e, "<domain/>");
    event_put(&e, "uuid", uuid);
    event_put(&e, "memory_mib", "256");
    return e;
}

/* Detaches the VM's disks, and gives one to another VM, which is then removed. */
static bool give_disk_away(struct state *s, const struct vm *vm, const char *disk)
{
    struct event e = definition_event(EV_CMD_VM_EDIT, vm->uuid);
    char was[33];

    hash_hex(vm->xml_hash, was);
    event_put(&e, "was", was);
    if (!try_event(s, &e, vm->name)) {
        return false;
    }
    e = definition_event(EV_CMD_VM_ADD, "ffffffff-ffff-ffff-ffff-ffffffffffff");
    event_put(&e, "disk", disk);
    if (!try_event(s, &e, "taker")) {
        return false;
    }
    (void)try_event(s, &(struct event){.kind = EV_CMD_VM_REMOVE}, "taker");
    return true;
}

/* A simulated file belongs to one VM for good, so this plays on a copy of the state. */
static void check_disk_given_away(const struct state *st, const struct vm *original)
{
    const char *disk = original->last_run.definition->disk[0];
    struct buf b = BUF_INIT;
    const struct vm *vm;
    struct state *s;

    state_encode(st, &b);
    s = state_decode(b.data, b.len, NULL);
    buf_fini(&b);
    vm = state_vm(s, original->name);
    if (give_disk_away(s, vm, disk)) {
        sim.stats.disks_given_away++;
        (void)try_event(s, &(struct event){.kind = EV_VM_FALLBACK, .num = vm->xml_hash.lo}, vm->name);
        (void)try_event(s, &(struct event){.kind = EV_CMD_VM_DISCARD}, vm->name);
        if (disks_have(vm->disk, vm->disks, disk)) {
            fail("D16: %s would get %s back after another VM has had it", vm->name, disk);
        }
    }
    state_free(s);
}

/* Each definition that a VM could return to must be safe, whether or not this run returns to it. */
static void check_kept_definition(const struct vm_world *w, const struct vm *vm)
{
    if (!images_same(w, images_defined(vm->last_run.definition->xml), w->defined)) {
        fail("D16: %s could return to a disk that has moved", vm->name);
    }
    if (vm->claims == 0 && w->flaw_that_ran != 0 && pending_flaw(vm->xml) == w->flaw_that_ran) {
        fail("D16: %s could return to its old definition, although the new one has run", vm->name);
    }
}

void pending_check(const struct state *st, struct vm_world *w, const struct vm *vm)
{
    if (vm == NULL || sim.forced || w->lied) {
        return;
    }
    if (vm->last_run.definition != NULL) {
        check_kept_definition(w, vm);
    }
    /* Linked clones use a template's disks by right. */
    if (vm->last_run.definition != NULL && (vm->last_run.own_disks & 1) != 0 && vm->op == 0 &&
        vm->claims == 0 && vm->changed == st->index) {
        check_disk_given_away(st, vm);
    }
    if (vm->pending.fallback != FALLBACK_NONE && w->flaw_that_ran != 0 &&
        pending_flaw(vm->next->xml) == w->flaw_that_ran) {
        fail("D16: %s has fallen back, although its pending definition has run", vm->name);
    }
}
