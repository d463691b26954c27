/*
 * SCSI reservations in one seed of seven (D7). All volumes are on one LUN. The BMCs cut no power during the
 * faults, so a lost host keeps its power and must stop its VMs itself.
 */
#include <stdio.h>
#include <string.h>

#include "sim_action.h"
#include "sim_lease.h"

#define DEVICE "san"

void san_setup(struct event *e)
{
    char nodes[4 * NODES_MAX];
    size_t len = 0;

    for (int i = 1; i <= sim.n0; i++) {
        len += (size_t)snprintf(nodes + len, sizeof nodes - len, "%s%d", i > 1 ? "," : "", i);
    }
    e->kind = EV_CMD_FENCE_ADD;
    e->num = 2; /* the level after the BMCs and PDUs */
    (void)snprintf(e->subject, sizeof e->subject, DEVICE);
    event_put(e, "agent", "fence_scsi");
    event_put(e, "nodes", nodes);
    event_put(e, "param.devices", "/dev/disk/by-id/wwn-0x600a");
}

/* Returns the isolated host, or else one that runs a VM. */
static struct host *choose_victim(void)
{
    struct host *victim = &sim.hosts[0];

    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].component != 0) {
            return &sim.hosts[i];
        }
        for (int vm = 0; vm < sim.vms; vm++) {
            victim = sim.vm[vm].q[i] == Q_RUNNING ? &sim.hosts[i] : victim;
        }
    }
    return victim;
}

/* Random faults rarely last as long as a takeover. So before they begin, one host is isolated, and its daemon
 * is restarted up to three times. */
void san_look(void)
{
    struct host *h;

    if (!sim.has_san || sim.phase != PHASE_CHAOS || sim.now < sim.san_due_at) {
        return;
    }
    h = choose_victim();
    sim.san_due_at = sim.now + (2 + sim.seed % 5) * SECOND;
    if (sim.san_step == 0) {
        sim.san_due_at = drive_plan_long_partition();
    } else if (sim.san_step == 1) {
        trace("%s: is isolated", h->name);
        h->component = 1;
        drive_begin_long_partition();
    } else if (sim.san_step <= 1 + sim.seed % 4) {
        daemon_kill(h);
    }
    sim.san_step++;
}

bool san_act(struct agent *a)
{
    struct host *t;

    if (sim.has_san && (a->act == ACT_MOUNT || a->act == ACT_WATCH) && a->volume < VOLUMES_MAX) {
        agent_say(a, "luns: 600a\n");
    }
    if (strcmp(a->serial, DEVICE) != 0) {
        return false;
    }
    t = &sim.hosts[a->target];
    if (a->act == ACT_STATUS) {
        a->code = t->has_key ? 0 : 2;
        agent_say(a, "Status: %s\n", t->has_key ? "ON" : "OFF");
    } else {
        t->has_key = a->act == ACT_ON;
        trace("%s: its reservation key is %s", t->name, t->has_key ? "registered" : "removed");
    }
    return true;
}

static bool has_agent(const struct host *h, int vm)
{
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->host == h->id && a->vm == vm) {
            return true;
        }
    }
    return false;
}

static void check_takeover(const struct host *h, int vm, bool is_due)
{
    struct vm_world *w = &sim.vm[vm];

    sim.stats.san_takeovers++;
    trace("%s: %s is taken over after a disk fence", h->name, w->name);
    w->lost &= ~NODE_BIT(h->id + 1);
    w->in_kernel &= ~NODE_BIT(h->id + 1);
    if (is_due && !w->lied && luns_escape_fence(w, h->id)) {
        fail("D7: %s is taken from %s, which can still write to one of its LUNs", w->name, h->name);
    }
    if (w->lied || (w->q[h->id] == Q_NONE && !has_agent(h, vm))) {
        return;
    }
    if (h->has_key) {
        fail("D7: %s is taken from %s, which can still write", w->name, h->name);
    } else if (w->q[h->id] != Q_NONE && check_could_stop(h, vm)) {
        fail("D7: %s is taken from %s, where it is still %s", w->name, h->name, q_name(w->q[h->id]));
    }
    /* A stated limit: without a working clusterd, the old copy runs on, but cannot write. */
    w->lied = true;
}

void san_check_takeovers(const struct state *st)
{
    const struct fence_device *f = state_fence(st, DEVICE);

    for (int i = 0; i < sim.vms && f != NULL; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);
        node_set released = vm != NULL ? sim.vm[i].claims & ~vm_claim_set(vm) & f->cut : 0;

        for (; released != 0; released &= released - 1) {
            uint32_t node = node_set_first(released);

            if (st->node[node].state == NODE_UNCLEAN) {
                check_takeover(&sim.hosts[node - 1], i, st->node[node].ended);
            }
        }
    }
}

bool san_repair(const struct state *st)
{
    const struct fence_device *f = state_fence(st, DEVICE);

    for (int i = 0; i < sim.n && f != NULL; i++) {
        if (sim.hosts[i].on && (f->cut & NODE_BIT(i + 1)) != 0 &&
            strcmp(st->node[i + 1].boot, sim.hosts[i].boot) == 0) {
            host_crash(&sim.hosts[i]);
            return true;
        }
    }
    return false;
}
