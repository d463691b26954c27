/*
 * Rolling updates (N8) and scheduled drains, in a quarter of the seeds. Some of these seeds run drills
 * instead (N9). A simulated host cannot run the canary, so such a drill ends after the test of the power
 * devices.
 */
#include "sim_update.h"

#include <string.h>

#include "core/fence/verify.h"
#include "core/rolling/drill.h"

#define NOTICE_WITNESS_LOSS (5 * SECOND)
#define BOOT_TIMEOUT_MS     40000

bool update_is_played(void)
{
    return sim.seed % 4 == 3 && options.split_ms == 0;
}

bool update_plays_drills(void)
{
    return sim.seed % 16 == 15 && (sim.n0 >= 3 || sim.witness.wanted);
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

/* A drill refuses an unverified fence device, so he usually tests that first. */
static void begins_drill(struct event *e, const struct state *st)
{
    uint32_t node = 1 + (uint32_t)draw((uint64_t)sim.n0);

    for (unsigned i = 0; i < st->fences; i++) {
        if ((fence_unverified_nodes(st, st->fence[i]) & NODE_BIT(node)) != 0 && chance(900)) {
            e->kind = EV_CMD_FENCE_TEST;
            text_copy(e->subject, sizeof e->subject, st->fence[i]->name);
            return;
        }
    }
    e->kind = EV_CMD_DRILL;
    event_putf(e, "boot_ms", "%u", BOOT_TIMEOUT_MS);
    event_putf(e, "nodes", "%u", node);
}

bool update_wish(struct event *e, const struct host *h)
{
    const struct state *st = shell_state(h->sh);
    const struct op *o = rolling_unfinished_op(st);

    if (!update_is_played()) {
        return false;
    }
    if (o == NULL && chance(sim.now < sim.calm_until ? 800 : 150)) {
        if (update_plays_drills()) {
            begins_drill(e, st);
        } else {
            begins_update(e, st);
        }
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

void update_drill_create(struct agent *a)
{
    agent_failed(a, "simulated failure");
}

/* ---- N8, N9 ---- */

static void check_stops(const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);
        const struct op *o = vm != NULL ? state_op(st, vm->op) : NULL;
        const struct op *drain = o != NULL ? state_op(st, o->parent) : NULL;

        if (drain != NULL && drill_owns_op(st, drain) && o->kind != OP_LIVE && vm->claims != 0 &&
            o->kind != OP_START) {
            fail("N9: a drill's drain begins a %s of %s", op_row(o->kind)->word, vm->name);
        }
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
           st->rolling.step >= ROLLING_INSTALL && st->rolling.step != DRILL_INSPECT &&
           st->rolling.step != DRILL_POWER_ON_CHECK;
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

static bool has_long_lost_witness(const struct host *h)
{
    return sim.now < h->witness.away_until && sim.now > h->witness.reached_at + NOTICE_WITNESS_LOSS;
}

/* A fault that began moments ago cannot be known yet. */
static void check_third_vote(const struct host *h)
{
    const struct state *st = h->sh->replica.st;
    unsigned nodes = 0;
    bool has_witness = st->witness.index != 0;

    for (int i = 0; i < sim.n; i++) {
        if (state_node(st, (uint32_t)i + 1) != NULL) {
            nodes++;
            has_witness = has_witness && !has_long_lost_witness(&sim.hosts[i]);
        }
    }
    if (nodes + has_witness < 3) {
        fail("N9: a drill shuts %s down, although the others have no quorum without it", h->name);
    }
}

void update_drill_shutdown(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    if (update_has_begun(h)) {
        check_empty(h);
        check_third_vote(h);
    }
    if (h->shutdown_at == 0) { /* a slow shutdown gives faults time to strike before the node has left */
        h->shutdown_at = sim.now + between(10 * MS, chance(500) ? 15 * SECOND : SECOND);
    }
}

static void check_fencing(const struct state *st)
{
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];
        const struct node *n = &st->node[j->to];

        if (j->kind == JOB_FENCE && j->id == st->index && n->drill.devices_in_doubt && !n->fence_wanted &&
            !node_holds_vms(st, n->id) && !node_holds_mounts(st, n->id)) {
            fail("N9: %s is fenced by devices that were not seen to follow its shutdown", n->name);
        }
    }
}

void update_look(void)
{
    bool any_paused = false; /* such a host acts on what it knew before */

    for (int i = 0; i < sim.n && update_is_played(); i++) {
        any_paused = any_paused || sim.hosts[i].paused || sim.now < sim.hosts[i].daemon_resume_at;
    }
    for (int i = 0; i < sim.n && update_is_played(); i++) {
        struct host *h = &sim.hosts[i];
        const struct state *st =
            h->sh != NULL && local_state_is_current(&h->sh->replica) ? h->sh->replica.st : NULL;

        if (st != NULL && rolling_running_op(st) != NULL && st->rolling.node == (uint32_t)i + 1) {
            check_stops(st);
            if (update_has_begun(h) && st->node[i + 1].update.changed) {
                check_empty(h);
            }
        }
        if (sim.now >= h->witness.away_until || any_paused) {
            h->witness.reached_at = sim.now;
        }
        if (st != NULL) {
            check_fencing(st);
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
