/* Rolling updates (N8) and scheduled drains, in a quarter of the seeds. */
#include "sim_update.h"

#include <string.h>

#include "core/rolling/rolling.h"

#define BOOT_TIMEOUT_MS 40000

bool update_is_played(void)
{
    return sim.seed % 4 == 3;
}

/* ---- the operator ---- */

/* He names the VMs that may not migrate, as the plan would. */
static void begins_update(struct event *e, const struct state *st)
{
    static const char *const blocked[] = {"wait", "quick", "shutdown", "shutdown"};
    static const char *const reboot[] = {"auto", "auto", "always", "never"};

    e->kind = EV_CMD_ROLLING_UPDATE;
    event_put(e, "blocked", blocked[draw(4)]);
    event_put(e, "reboot", reboot[draw(4)]);
    event_putf(e, "settle_ms", "%u", (unsigned)between(0, 2000));
    event_putf(e, "boot_ms", "%u", BOOT_TIMEOUT_MS);
    if (chance(400)) {
        event_putf(e, "nodes", "%u", 1 + (unsigned)draw((uint64_t)sim.n));
    }
    if (chance(100)) {
        event_putf(e, "at_ms", "%lld", (long long)st->time_ms + 3000);
    }
    if (chance(100)) {
        event_putf(e, "until_ms", "%lld", (long long)st->time_ms + (long long)between(590000, 620000));
    }
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        if (vm != NULL && (vm->set.migration == MIG_NONE || vm->rules > 0 || chance(100))) {
            event_put(e, "vm", vm->name);
            sim.vm[i].may_stop_for_update = true;
        }
    }
}

bool update_wish(struct event *e, const struct host *h)
{
    const struct state *st = shell_state(h->sh);
    const struct op *o = rolling_unfinished_op(st);

    if (!update_is_played() || st->level < ROLLING_LEVEL) {
        return false;
    }
    if (o == NULL && chance(sim.now < sim.calm_until ? 800 : 150)) {
        begins_update(e, st);
    } else if (o != NULL && chance(st->rolling.paused ? 500 : 30)) {
        e->kind = st->rolling.paused ? EV_CMD_OP_RESUME : EV_CMD_OP_PAUSE;
        e->id = o->id;
    } else if (o != NULL && st->rolling.node != 0 && chance(50)) {
        e->kind = EV_CMD_NODE_RESUME;
        e->node = st->rolling.node;
    } else if (chance(10)) {
        e->kind = EV_CMD_NODE_DRAIN;
        e->node = 1 + (uint32_t)draw((uint64_t)sim.n);
        event_putf(e, "at_ms", "%lld", (long long)st->time_ms + (long long)between(100, 10000));
    }
    return e->kind != EV_NONE;
}

bool update_repair(struct event *e, const struct state *st)
{
    const struct op *o = rolling_running_op(st);
    bool waits_long = st->rolling.step == ROLLING_BLOCKED;

    for (int i = 0; i < sim.n; i++) {
        waits_long = waits_long || (sim.hosts[i].broken && st->node[i + 1].sleep.state == SLEEP_WAKING);
    }
    if (o != NULL && (st->rolling.paused || (waits_long && !o->cancel))) {
        e->kind = st->rolling.paused ? EV_CMD_OP_RESUME : EV_CMD_OP_CANCEL;
        e->id = o->id;
    }
    for (unsigned i = 0; i < st->ops; i++) { /* it was scheduled by a clock that is far ahead */
        if (op_is_scheduled(&st->op[i]) && st->op[i].at_ms > st->time_ms + 30000) {
            e->kind = EV_CMD_OP_CANCEL;
            e->id = st->op[i].id;
        }
    }
    return e->kind != EV_NONE;
}

/* ---- the hosts ---- */

void update_prepare(struct agent *a)
{
    if (chance(100)) {
        agent_say(a, "update: none\n");
    }
}

/* Sometimes the update is one of clusterd, which restarts. */
void update_install(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    sim.stats.hosts_updated++;
    if (chance(600)) {
        agent_say(a, "update: reboot\n");
    }
    h->upgrades = chaos() && chance(200);
}

void update_reboot(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    if (h->shutdown_at == 0) {
        h->shutdown_at = sim.now + between(10 * MS, SECOND);
        h->reboots = true;
    }
}

void update_check(struct agent *a)
{
    if (chance(30)) {
        agent_failed(a, "simulated failure");
    }
}

/* ---- N8 ---- */

static void check_stops(const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);
        const struct op *o = vm != NULL ? state_op(st, vm->op) : NULL;
        const struct op *drain = o != NULL ? state_op(st, o->parent) : NULL;

        if (drain != NULL && o->kind == OP_STOP && drain->parent == st->rolling.op &&
            !sim.vm[i].may_stop_for_update) {
            fail("N8: an update shuts %s down, which was meant to migrate", vm->name);
        }
    }
}

bool update_has_begun(const struct host *h)
{
    const struct state *st = h->sh != NULL ? h->sh->replica.st : NULL;

    return st != NULL && rolling_running_op(st) != NULL && st->rolling.node == (uint32_t)h->id + 1 &&
           st->rolling.step >= ROLLING_INSTALL;
}

static void check_empty(const struct host *h)
{
    for (int i = 0; i < sim.vms; i++) {
        struct vm_world *w = &sim.vm[i];

        w->in_update |= w->by_hand & NODE_BIT(h->id + 1);
        if (w->q[h->id] == Q_RUNNING && w->known && !w->lied &&
            ((w->in_update | w->unmarked | w->stray) & NODE_BIT(h->id + 1)) == 0) {
            fail("N8: %s runs %s while it is being updated", h->name, w->name);
        }
    }
}

void update_look(void)
{
    for (int i = 0; i < sim.n && update_is_played(); i++) {
        struct host *h = &sim.hosts[i];
        const struct state *st =
            h->sh != NULL && local_state_is_current(&h->sh->replica) ? h->sh->replica.st : NULL;

        if (st != NULL && rolling_running_op(st) != NULL && st->rolling.node == (uint32_t)i + 1) {
            check_stops(st);
            if (st->rolling.step >= ROLLING_INSTALL && st->node[i + 1].update.changed) {
                check_empty(h);
            }
        }
        if (h->upgrades && !h->paused) {
            h->upgrades = false;
            if (h->sh != NULL && !h->sh->base.leaving && daemon_enter(h)) {
                trace("%s: its daemon is restarted by the update", h->name);
                shell_leave(h->sh);
                daemon_left(h);
            }
        }
    }
}
