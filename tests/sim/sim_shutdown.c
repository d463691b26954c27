/* sim_shutdown.c - in one seed of eight, the cluster is shut down amid the faults. Its hosts boot again at
 * random times (N11). */
#include "sim_shutdown.h"

#include <string.h>

#include "core/shutdown/shutdown.h"
#include "sim_operator.h"

#define CONFIRM_MS 10000 /* a host waits at least this long for another one */

static bool is_played(void)
{
    return sim.seed % 8 == 6;
}

/* That host learns of the shutdown only by messages. */
static void fill_disk_of_another_host(const struct host *h)
{
    struct host *other = &sim.hosts[draw((uint64_t)sim.n)];
    uint64_t until = sim.now + between(5 * SECOND, 30 * SECOND);

    if (other != h && other->disk_bad_until < until) {
        trace("%s: its disk is full as the cluster shuts down", other->name);
        other->disk_bad_until = until;
    }
}

bool shutdown_wish(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    bool stopping = st->shutdown.phase == SHUTDOWN_STOPPING;
    struct event e;

    if (!is_played() || !local_state_is_current(&h->sh->replica) || !chance(stopping ? 150 : 200)) {
        return false;
    }
    if (stopping && chance(400)) {
        event_init(&e, EV_CMD_OP_CANCEL);
        e.id = st->shutdown.op;
    } else {
        event_init(&e, EV_CMD_SHUTDOWN);
        e.flags = chance(300) ? EVF_SAVE : 0;
        event_putf(&e, "by_ms", "%u", chance(600) ? (unsigned)between(SHUTDOWN_BY_MIN_MS, 40000) : 0);
        h->asked_to_shut_down = h->powers;
        if (!stopping && chance(700)) {
            fill_disk_of_another_host(h);
        }
    }
    operator_asks(h, &e);
    return true;
}

static bool runs_vm_that_counts_as_stopped(const struct host *h, const struct state *st,
                                           const struct vm_world *w)
{
    const struct vm *vm = state_vm(st, w->name);
    node_set unmanaged = w->by_hand | w->in_shutdown | w->unmarked | w->stray;

    return w->q[h->id] == Q_RUNNING && w->known && !w->lied && (unmanaged & NODE_BIT(h->id + 1)) == 0 &&
           vm != NULL && vm->claims == 0 && vm->unseen == 0;
}

/* For each host, the last boot that a committed shutdown has covered, and the last that was ordered off. */
static struct {
    char covered[sizeof sim.hosts[0].boot], ordered[sizeof sim.hosts[0].boot];
} committed[NODES_MAX];

static void record_committed_orders(const struct state *st)
{
    for (int i = 0; i < sim.n && shutdown_is_active(st); i++) {
        if ((st->shutdown.hosts & NODE_BIT(i + 1)) == 0) {
            continue;
        }
        text_copy(committed[i].covered, sizeof committed[i].covered, st->node[i + 1].boot);
        if (st->shutdown.phase == SHUTDOWN_POWER_OFF) {
            text_copy(committed[i].ordered, sizeof committed[i].ordered, st->node[i + 1].boot);
        }
    }
}

/* The host acts on a message, because its own state is behind. */
static void check_order_by_message(const struct host *h)
{
    if (strcmp(committed[h->id].covered, h->boot) != 0) {
        fail("N11: %s obeys a message, although no committed shutdown covers its present boot", h->name);
    }
    if (h->sh->power_off.own.ordered_ms != 0 && strcmp(committed[h->id].ordered, h->boot) != 0) {
        fail("N11: %s obeys an order to power off that is not committed", h->name);
    }
}

static void check_others_have_stopped_vms(const struct host *h)
{
    const struct power_off *p = &h->sh->power_off;
    uint64_t now = h->sh->base.now;

    if (p->own.ordered_ms == 0 || p->own.result_ms != 0 || p->own.report.stage != HOST_READY ||
        now >= p->own.ordered_ms + CONFIRM_MS || (p->own.deadline_ms != 0 && now >= p->own.deadline_ms)) {
        return;
    }
    for (int i = 0; i < sim.n; i++) {
        if ((p->own.order.hosts & NODE_BIT(i + 1)) != 0 && p->own.cleared_ms == now &&
            power_off_report_of(p, (uint32_t)i + 1)->stage == HOST_STOPS_VMS &&
            now < p->peer[i + 1].heard_ms + CONFIRM_MS) {
            fail("N11: %s powers off while %s still stops its VMs", h->name, sim.hosts[i].name);
        }
    }
}

void shutdown_check_power_off(const struct host *h)
{
    const struct state *st = h->sh->replica.st;
    const struct shutdown_order *order = &h->sh->power_off.own.order;
    const struct node *n = &st->node[h->id + 1];
    bool booted_since = strcmp(n->boot, h->boot) != 0 || n->booted > st->shutdown.since;

    check_others_have_stopped_vms(h);
    if (order->term != st->term || order->index != st->index) {
        check_order_by_message(h);
        return;
    }
    if (!shutdown_is_active(st) || (booted_since && h->asked_to_shut_down != h->powers)) {
        fail("N11: %s powers off, although no shutdown was ordered in its present boot", h->name);
    }
    for (int i = 0; i < sim.vms && st->shutdown.phase == SHUTDOWN_POWER_OFF; i++) {
        if (runs_vm_that_counts_as_stopped(h, st, &sim.vm[i]) && !sim.forced) {
            fail("N11: %s powers off while it runs %s, which counts as stopped", h->name, sim.vm[i].name);
        }
    }
}

/* It only takes time. */
void shutdown_prepare(struct agent *a)
{
    (void)a;
}

/* VMs that are still here end with the host. */
void shutdown_power_off(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    h->reboots = true;
    if (h->shutdown_at == 0) {
        h->shutdown_at = sim.now + between(10 * MS, chance(300) ? 20 * SECOND : SECOND);
    }
}

void shutdown_check_jobs(const struct state *st)
{
    record_committed_orders(st);
    for (unsigned i = 0; i < st->jobs && shutdown_is_active(st); i++) {
        const struct job *j = &st->job[i];

        if ((j->kind == JOB_START || j->kind == JOB_MIGRATE) && j->id > st->shutdown.op) {
            fail("N11: %s is started or migrated while the cluster shuts down", j->subject);
        }
    }
}
