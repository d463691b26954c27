#include "sim_hook.h"

#include <stdio.h>
#include <string.h>

#include "core/guest/hook.h"

#define TIMEOUT_MS 2000

static bool is_played(void)
{
    return sim.seed % 7 == 3 && options.split_ms == 0;
}

/* These hooks hang even after the faults have ended. */
static bool always_hangs(int vm)
{
    return vm % 4 == 3;
}

/* ---- the operator and the backups ---- */

static void put_settings(struct event *e, int vm)
{
    event_put(e, "hook", "agent:/hook");
    event_putf(e, "hook_timeout_ms", "%d", TIMEOUT_MS);
    event_put(e, "on_hook_failed", !always_hangs(vm) && chance(400) ? "refuse" : "continue");
}

/* In other seeds, the VMs may be added before the cluster has the feature level. */
void hook_set_up_vm(struct event *e, int vm)
{
    if (is_played() && !sim.mixed_builds && !sim.creates) {
        put_settings(e, vm);
    }
}

/* Many of these backups never report their capture, as if they had died. */
static void call_for_backup(struct event *e, const struct vm *vm)
{
    e->kind = EV_CMD_BACKUP_HOOK;
    e->id = 1;
    if (vm->hook.step != HOOK_IDLE) {
        event_put(e, "captured", "yes");
    }
}

bool hook_wish(struct event *e, const struct host *h)
{
    const struct state *st = shell_state(h->sh);
    const struct vm *vm;
    int i;

    if (!is_played() || st->level < HOOK_LEVEL || !chance(250)) {
        return false;
    }
    i = (int)draw((uint64_t)sim.vms);
    vm = state_vm(st, sim.vm[i].name);
    if (vm == NULL || vm->claims == 0) {
        return false;
    }
    text_copy(e->subject, sizeof e->subject, vm->name);
    if (vm->set.hook[0] == '\0') {
        e->kind = EV_CMD_VM_SET;
        put_settings(e, i);
    } else if (chance(vm->hook.work == HOOK_BACKUP && vm->hook.step != HOOK_IDLE ? 800 : 150)) {
        call_for_backup(e, vm);
    } else {
        e->kind = EV_CMD_VM_MIGRATE;
        e->flags = chance(150) ? EVF_OVERRIDE_HOOK : 0;
    }
    return true;
}

/* ---- the guests ---- */

void hook_read_call(struct agent *a, const char *command_line)
{
    (void)sscanf(command_line, "/hook %7s %7s", a->hook_call, a->hook_work);
}

/* The cluster may have lost the record of `before`, or the guest has been elsewhere since. */
static bool is_excused(const struct vm_world *w)
{
    return w->lied || w->at_site || sim.stats.quorums_forced > 0;
}

static void receive_call(struct vm_world *w, const struct agent *a)
{
    const bool is_before = strcmp(a->hook_call, "before") == 0;

    if (w->prepared_for[0] != '\0' && (is_before || strcmp(w->prepared_for, a->hook_work) != 0) &&
        !is_excused(w)) {
        fail("G5: %s gets '%s %s' while it awaits 'after %s'", w->name, a->hook_call, a->hook_work,
             w->prepared_for);
    }
    text_copy(w->prepared_for, sizeof w->prepared_for, is_before ? a->hook_work : "");
}

static void kill_coordinator(void)
{
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sh != NULL && local_state_is_coordinator(&sim.hosts[i].sh->replica)) {
            sim.stats.coordinators_died_in_hook++;
            daemon_kill(&sim.hosts[i]);
        }
    }
}

static void say_outcome(struct agent *a, enum hook_outcome outcome)
{
    agent_say(a, "hook_outcome: %s\nhook_failure: simulated failure\n", hook_outcome_key(outcome));
}

void hook_run(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->about];
    const bool has_faults = chaos() && kept(STREAM_AGENT, a->number);

    if (a->killed || a->session != sim.hosts[a->host].session || w->q[a->host] != Q_RUNNING ||
        (has_faults && chance(100))) {
        say_outcome(a, HOOK_NOT_STARTED);
        return;
    }
    receive_call(w, a);
    if (always_hangs(a->about) || (has_faults && chance(150))) {
        sim.stats.hooks_hung++;
        a->done_us = TIMEOUT_MS * MS;
        say_outcome(a, HOOK_FAILED);
    } else {
        say_outcome(a, has_faults && chance(200) ? HOOK_FAILED : HOOK_PASSED);
    }
    if (has_faults && w->prepared_for[0] != '\0' && chance(200)) {
        kill_coordinator();
    }
}

/* ---- what must be true ---- */

static bool is_urgent(const struct state *st, const struct op *o)
{
    const struct op *parent = state_op(st, o->parent);

    if (o->kind == OP_START || o->kind == OP_RESET || (o->flags & (EVF_FORCE | EVF_LOSS | EVF_CHECK)) != 0) {
        return true;
    }
    return parent != NULL && parent->kind == OP_DRAIN &&
           (parent->phase != DRAIN_HOST_STAYS || (parent->flags & EVF_LOSS) != 0);
}

void hook_check_ops(const struct state *st)
{
    for (unsigned i = 0; i < st->ops && is_played(); i++) {
        const struct op *o = &st->op[i];

        if ((o->hook == OP_HOOK_AWAITED || o->hook == OP_HOOK_FAILED) && is_urgent(st, o)) {
            fail("G5: the urgent operation %s on %s depends on its hook", op_row(o->kind)->word, o->subject);
        }
    }
}

bool hook_settled(const struct state *st, char *why, size_t size)
{
    for (int i = 0; i < sim.vms && is_played(); i++) {
        const struct vm_world *w = &sim.vm[i];
        const struct vm *vm = state_vm(st, w->name);

        if (vm != NULL && hook_guest_is_callable(vm) && w->prepared_for[0] != '\0' && !is_excused(w)) {
            (void)snprintf(why, size, "G5: %s has not had 'after %s'", w->name, w->prepared_for);
            return false;
        }
    }
    return true;
}
