/*
 * Load, balancing and power saving (N7). In some seeds, mostly with five or more nodes, the cluster balances
 * and powers hosts off on its own. The load follows from the time alone, so it costs no random number.
 */
#include "sim_load.h"

#include <stdio.h>

#include "core/load/optimize.h"

#define BUSY_US     (20 * SECOND) /* other programs overload every second host for so long, then the rest */
#define SHUTDOWN_US (50 * SECOND) /* after which systemd kills the daemon */
#define PATIENCE_US (60 * SECOND) /* after which the operator presses the power button */

bool load_is_played(void)
{
    return sim.seed % (sim.n0 >= 5 ? 2 : 8) == 1 && options.split_ms == 0;
}

bool load_is_calm(void)
{
    return sim.phase == PHASE_CHAOS && sim.now < sim.calm_until;
}

void load_options(struct event *e)
{
    if (load_is_played()) {
        event_put(e, "balance", "auto");
        event_put(e, "power_saving", sim.seed % 3 != 0 ? "auto" : "ask");
        event_put(e, "balance_window_ms", "10000");
    }
}

/* Each VM wants two CPUs. On a busy host it gets a quarter of that. */
void load_counters(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];
    bool busy = chaos() && (sim.now / BUSY_US + (uint64_t)h->id) % 2 == 0;
    uint64_t us = sim.now - h->load_at;

    h->load_at = sim.now;
    h->cpu_us += busy ? HOST_CPUS * us : 0;
    for (int i = 0; i < sim.vms; i++) {
        struct vm_world *w = &sim.vm[i];

        if (w->q[a->host] == Q_RUNNING) {
            w->cpu_us += busy ? us / 2 : 2 * us;
            w->ready_us += busy ? 3 * us / 2 : 0;
        }
        if (w->q[a->host] != Q_NONE) {
            agent_say(a, "vm %s %llu %llu %llu 0 0 0 0\n", w->uuid, (unsigned long long)w->life[a->host],
                      (unsigned long long)w->cpu_us, (unsigned long long)w->ready_us);
        }
    }
    agent_say(a, "host %llu %llu 0 %llu\n", (unsigned long long)sim.now, (unsigned long long)h->cpu_us,
              (unsigned long long)sim.host_memory_mib * 1024);
}

/* ---- power ---- */

/* N7. An operator who puts the node into maintenance, or a fence, ends the sleep and this promise. */
static void check_empty(const struct host *h)
{
    const struct node *n = h->sh != NULL ? state_node(h->sh->replica.st, (uint32_t)h->id + 1) : NULL;

    for (int i = 0; n != NULL && n->sleep.state != SLEEP_AWAKE && i < sim.vms; i++) {
        const struct vm_world *w = &sim.vm[i];

        if (w->q[h->id] == Q_RUNNING && w->known && !w->lied &&
            ((w->by_hand | w->in_shutdown | w->unmarked | w->stray) & NODE_BIT(h->id + 1)) == 0) {
            fail("N7: %s shuts down to save power while it runs %s", h->name, w->name);
        }
    }
}

void load_power_off(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    check_empty(h);
    if (h->shutdown_at == 0) {
        h->shutdown_at = sim.now + between(10 * MS, chance(300) ? 20 * SECOND : SECOND);
    }
}

void load_power_on(struct host *h)
{
    if (h->asleep) {
        sim.stats.hosts_woken++;
        h->asleep = false;
        host_on(h);
    }
}

static void shut_down(struct host *h)
{
    if (!h->shuts_down && daemon_enter(h)) {
        check_empty(h);
        h->shuts_down = true;
        shell_leave(h->sh);
        daemon_left(h);
    } else if (h->sh == NULL || (h->shuts_down && !h->sh->base.leaving) ||
               sim.now > h->shutdown_at + SHUTDOWN_US) {
        trace("%s: %s", h->name,
              h->reboots ? "is shut down, and will boot again" : "is powered off to save power");
        sim.stats.hosts_slept += !h->reboots;
        h->asleep = !h->reboots;
        h->power = false;
        host_crash(h);
    }
}

/* N7: its shutdown has failed, so the node stays drained until it boots, or for 15 minutes. */
static bool failed_to_shut_down(const struct host *h)
{
    const struct node *n = h->sh != NULL ? local_state_self(&h->sh->replica) : NULL;

    return n != NULL && h->shutdown_at == 0 &&
           (n->sleep.state == SLEEP_OFF || n->sleep.state == SLEEP_WAKING);
}

void load_look(void)
{
    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[i];
        bool impatient = sim.phase == PHASE_LIVENESS && sim.now > sim.healed_at + PATIENCE_US;

        if (h->shutdown_at != 0 && sim.now >= h->shutdown_at && !h->paused) {
            shut_down(h);
        } else if (h->asleep && impatient) {
            trace("%s: the operator presses its power button", h->name);
            h->asleep = false;
            host_on(h);
        } else if (impatient && failed_to_shut_down(h)) {
            trace("%s: the operator shuts it down", h->name);
            h->shutdown_at = sim.now;
        }
    }
}

bool load_settled(const struct state *st, char *why, size_t size)
{
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].shutdown_at != 0) {
            snprintf(why, size, "%s is shutting down", sim.hosts[i].name);
            return false;
        }
    }
    snprintf(why, size, "power saving is still on");
    return st->opt.power_saving == OPTIMIZE_OFF;
}

/* ---- the operator ---- */

static bool asks_to_balance(struct event *e, const struct host *h)
{
    struct advice advice;
    struct world w;

    shell_world(h->sh, &w);
    balance_recommend_migration(shell_state(h->sh), &w, true, &advice);
    if (advice.kind != ADVICE_MIGRATE) {
        return false;
    }
    e->kind = EV_CMD_VM_MIGRATE;
    return balance_fill_migration_event(&advice, e) == 0;
}

bool load_wish(struct event *e, const struct host *h)
{
    const struct state *st = shell_state(h->sh);
    uint32_t sleeps = 0;

    if (!load_is_played()) {
        return false;
    }
    if (asks_to_balance(e, h)) {
        return true;
    }
    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) {
        sleeps = st->node[id].sleep.state != SLEEP_AWAKE ? id : sleeps;
    }
    if (!chance(sleeps == 0 && sim.n0 >= 5 ? 400 : 60)) {
        return false;
    }
    if (sleeps != 0 && chance(700)) {
        e->kind = chance(600) ? EV_CMD_NODE_WAKE : EV_CMD_NODE_RESUME;
        e->node = sleeps;
    } else {
        e->kind = EV_CMD_NODE_DRAIN;
        e->node = 1 + (uint32_t)draw((uint64_t)sim.n);
        e->flags = EVF_SLEEP;
    }
    return true;
}

bool load_repair(struct event *e, const struct state *st)
{
    if (st->opt.power_saving == OPTIMIZE_OFF) {
        return false;
    }
    e->kind = EV_CMD_OPTION_SET;
    event_put(e, "power_saving", "off");
    return true;
}
