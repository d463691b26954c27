/*
 * sim_create.c - creations and the cleanup of their disks (D14), in one seed of three.
 *
 * A worker writes a new disk, sends the edit that gives it to a VM, and exits without waiting for the reply.
 * Every node tries the cleanup after each step of its daemon. The disk exists only here: for a node, it is in
 * use once that node has applied the edit. Some workers hold the VM first, and replace its disks (D17).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/op/create.h"
#include "core/vm/new_disks.h"
#include "sim_action.h"
#include "sim_operator.h"

void create_draw_command(void)
{
    struct host *h = sim.seed % 3 == 2 ? operator_host() : NULL;
    struct event e;

    if (h == NULL) {
        return;
    }
    if (sim.new_disks > 0 && chance(250)) {
        event_init(&e, EV_CMD_OP_CANCEL);
        e.id = sim.new_disk[sim.new_disks - 1].op;
    } else {
        event_init(&e, EV_CMD_CREATE);
        e.node = chance(800) ? (uint32_t)h->id + 1 : (uint32_t)between(1, (uint64_t)sim.n);
        snprintf(e.subject, sizeof e.subject, "%s", sim.vm[draw((uint64_t)sim.vms)].name);
        event_put(&e, "order", "0000abcd");
        event_put(&e, "command", "vm disk add");
    }
    operator_asks(h, &e);
}

static bool replaces_disks(uint64_t creation)
{
    return creation % 3 != 0;
}

/* The record exists before the disk. */
void create_prepare(struct agent *a, const char *request)
{
    const struct state *st = shell_state(sim.hosts[a->host].sh);
    struct new_disk_world *d;

    a->tag = strtoull(strchr(request, ' '), NULL, 10);
    a->timeout_ms = 60000;
    a->launcher_dies = chaos() && chance(100) && kept(STREAM_AGENT, a->number);
    if (sim.new_disks == NEW_DISKS_KEPT) {
        memmove(sim.new_disk, sim.new_disk + 1, --sim.new_disks * sizeof *sim.new_disk);
    }
    d = &sim.new_disk[sim.new_disks++];
    *d = (struct new_disk_world){.op = a->tag, .index = st->index, .worker = a->uid, .host = a->host};
    text_copy(d->boot, sizeof d->boot, st->node[a->host + 1].boot);
    if (replaces_disks(a->tag)) {
        at(sim.now, ITEM_HOLD, a->host, a->tag, sim.hosts[a->host].session);
    }
}

void create_commit(struct agent *a)
{
    agent_failed(a, "the reply was lost");
    at(sim.now, ITEM_CREATE, a->host, a->tag, sim.hosts[a->host].session);
    for (unsigned i = 0; i < sim.new_disks; i++) {
        sim.new_disk[i].is_sending |= sim.new_disk[i].worker == a->uid;
    }
}

void create_send_hold(struct host *h, uint64_t op, uint64_t session)
{
    const struct op *o = h->sh != NULL && h->session == session ? state_op(shell_state(h->sh), op) : NULL;
    struct event e;

    if (o != NULL && sim.phase == PHASE_CHAOS) {
        event_init(&e, EV_CMD_VM_HOLD);
        text_copy(e.subject, sizeof e.subject, o->subject);
        e.id = op;
        operator_asks(h, &e);
    }
}

/* This is a step of its own, because the host may die of the request, and its agents with it. */
void create_send_edit(struct host *h, uint64_t op, uint64_t session)
{
    const struct op *o = h->sh != NULL && h->session == session ? state_op(shell_state(h->sh), op) : NULL;
    const struct vm *vm = o != NULL ? state_vm(shell_state(h->sh), o->subject) : NULL;
    struct event e;

    for (unsigned i = 0; i < sim.new_disks; i++) {
        sim.new_disk[i].is_sending &= sim.new_disk[i].op != op;
    }
    if (vm != NULL && sim.phase == PHASE_CHAOS) {
        event_init(&e, EV_NONE);
        text_copy(e.subject, sizeof e.subject, vm->name);
        commands_edit(&e, vm);
        if (replaces_disks(op) && (vm->op != 0 || chance(500))) { /* also if the hold was refused */
            e.kind = EV_CMD_VM_REPLACE;
        }
        e.id = op;
        operator_asks(h, &e);
    }
}

static bool worker_lives(const struct new_disk_world *d)
{
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->uid == d->worker) {
            return !a->acted || d->is_sending;
        }
    }
    return d->is_sending;
}

static void check_outcome(struct new_disk_world *d, const struct state *st)
{
    const struct op *o = state_op(st, d->op);

    if (o == NULL || o->phase != CREATE_COMMITTED) {
        return;
    }
    sim.stats.new_disks_used += d->used_since == 0;
    if (d->used_since == 0 || st->index < d->used_since) {
        d->used_since = st->index;
    }
    if (o->state > OPS_DONE) {
        fail("D14: creation %llu is %s, but has changed its VM", (unsigned long long)d->op,
             op_state_key(o->state));
    }
}

static void try_cleanup(struct new_disk_world *d, const struct host *h)
{
    const struct disk_creator creator = {(uint32_t)d->host + 1, d->boot, d->index};
    bool is_used = d->used_since != 0 && shell_state(h->sh)->index >= d->used_since;
    bool is_locked = d->host == h->id && worker_lives(d); /* only its own host sees the worker's lock */

    if (d->is_deleted || is_used || is_locked || !h->sh->presence.quorate ||
        !shell_knows_creator_has_ended(h->sh, &creator)) {
        return;
    }
    trace("%s: deletes the disk of creation %llu", h->name, (unsigned long long)d->op);
    d->is_deleted = true;
    sim.stats.new_disks_deleted++;
    /* A host that is fenced from its disks lives on. */
    if (worker_lives(d) && !sim.has_san && sim.stats.fences_lied == 0) {
        fail("D14: %s deletes the disk that creation %llu is still writing", h->name,
             (unsigned long long)d->op);
    }
}

/* An operator can start a held VM with virsh. That claim is younger than the hold, and has no start job. */
static void check_replaced_vm(const struct state *st, const struct op *hold)
{
    const struct vm *vm = state_vm(st, hold->subject);
    const struct job *j = vm != NULL ? state_job(st, vm->job) : NULL;

    if (vm == NULL || hold->state > OPS_DONE) {
        return;
    }
    if ((vm->claims != 0 && vm->claim[0].index < hold->id) || (vm->op == hold->id && vm_is_saved(vm))) {
        fail("D17: %s has memory from before the replacement of its disks", vm->name);
    }
    if (j != NULL && j->op == hold->id && (j->kind == JOB_START || j->kind == JOB_RESTORE)) {
        fail("D17: %s is started while its disks are being replaced", vm->name);
    }
    if (vm->op == hold->id && state_op(st, hold->parent)->state >= OPS_DONE) {
        fail("D17: %s is still held after its restore has ended", vm->name);
    }
}

/* D15, D17: an unfinished revert concerns only the old disks. */
static void note_replacement(const struct op *done)
{
    for (struct vm_world *w = sim.vm; w < sim.vm + sim.vms; w++) {
        if (strcmp(w->name, done->subject) == 0 && w->replaced_in < done->id) {
            w->replaced_in = done->id;
            w->half_reverted = false;
        }
    }
}

void create_check(const struct host *h)
{
    const struct state *st = shell_state(h->sh);

    for (unsigned i = 0; sim.new_disks > 0 && i < st->ops; i++) {
        if (st->op[i].kind != OP_REPLACE) {
            continue;
        }
        check_replaced_vm(st, &st->op[i]);
        if (st->op[i].state == OPS_DONE) {
            note_replacement(&st->op[i]);
        }
    }
    /* A16: after a forced quorum, the same IDs can name other operations. */
    for (unsigned i = 0; i < sim.new_disks && sim.gone == 0; i++) {
        struct new_disk_world *d = &sim.new_disk[i];

        check_outcome(d, shell_state(h->sh));
        try_cleanup(d, h);
        if (d->is_deleted && d->used_since != 0) {
            fail("D14: a VM has the deleted disk of creation %llu", (unsigned long long)d->op);
        }
    }
}
