/*
 * sim_zone.c - in one seed of four, the hosts are in two zones, which lose power or are split.
 *
 * With --split, the random faults follow one long split of a full cluster, in which no VM may stop (K5, K11).
 */
#include "sim_zone.h"

#include <string.h>
#include <sys/param.h>

#include "core/node/zone.h"
#include "sim_lease.h"

#define ZONES     2
#define SETTLE_US (40 * SECOND)
#define REJOIN_US (30 * SECOND)

static bool is_played(void)
{
    return sim.seed % 4 == 2 || options.split_ms != 0;
}

void zone_draw_character(void)
{
    if (options.split_ms == 0) {
        return;
    }
    sim.n = sim.seed % 2 == 0 ? 4 : 6;
    sim.vms = 4 * sim.n;
    sim.host_memory_mib = 6144;
    sim.dog_ms = MAX(sim.dog_ms, 4000);
    sim.agent_fault_permille = 0;
    sim.early_faults = sim.mixed_builds = false;
}

void zone_options(struct event *e)
{
    if (is_played() || sim.seed % 2 == 0) { /* others keep the default */
        event_put(e, "on_split", is_played() ? "keep" : "recover");
    }
}

bool zone_wish(struct event *e)
{
    static const char *const names[ZONES] = {"a", "b"};
    uint32_t node;

    if (!is_played() || !chance(200)) {
        return false;
    }
    node = 1 + (uint32_t)draw((uint64_t)sim.n);
    e->kind = EV_CMD_NODE_SET;
    e->node = node;
    event_put(e, "zone", names[chance(900) ? (node - 1) % ZONES : draw(ZONES)]); /* a label can be wrong */
    return true;
}

static void split_zones(bool cuts_bmcs)
{
    trace("the zones are split%s", cuts_bmcs ? ", with their BMCs" : "");
    sim.stats.zone_splits++;
    sim.bmc_cut = cuts_bmcs;
    for (int i = 0; i < sim.n; i++) {
        sim.hosts[i].component = (unsigned)i % ZONES;
    }
}

static void power_off_zone(int zone)
{
    trace("zone %d loses power", zone);
    sim.stats.zone_power_losses++;
    for (int i = zone; i < sim.n; i += ZONES) {
        sim.hosts[i].cord = true; /* its BMC does not answer */
        host_crash(&sim.hosts[i]);
    }
}

void zone_fault(void)
{
    if (!is_played() || !chance(120)) {
        return;
    }
    if (chance(400)) {
        power_off_zone((int)draw(ZONES));
        return;
    }
    split_zones(chance(700));
    at(sim.now + between(2 * SECOND, 25 * SECOND), ITEM_HEAL, 0, ++sim.partition, 0);
    net_changed();
}

/* ---- --split ---- */

bool zone_split_is_pending(void)
{
    return options.split_ms != 0 && sim.split.step != SPLIT_OVER;
}

/* Sums the start numbers of all running QEMUs, which changes if one stops, starts or moves. */
static uint64_t sum_running_qemus(void)
{
    uint64_t sum = 0;

    for (int i = 0; i < sim.vms; i++) {
        for (int k = 0; k < sim.n; k++) {
            sum +=
                sim.vm[i].q[k] == Q_RUNNING ? (sim.vm[i].life[k] + 1) * (uint64_t)(i * HOSTS_MAX + k + 1) : 0;
        }
    }
    return sum;
}

/* Whether the memory of the protected VMs exceeds that of one zone, and all leases can be renewed. */
static bool cluster_should_keep_vms(void)
{
    const struct state *st = sim.hosts[0].sh != NULL ? shell_state(sim.hosts[0].sh) : NULL;
    uint64_t mib = 0;

    if (st == NULL || st->witness.index == 0 || st->opt.no_quorum != NO_QUORUM_KEEP) {
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        if (st->node[i + 1].state != NODE_ONLINE || !host_is_bound(&sim.hosts[i])) {
            return false;
        }
    }
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if (vm->op != 0) {
            return false;
        }
        mib +=
            vm->claims != 0 && vm->set.priority != PRIO_NONE ? vm->memory_mib + st->opt.vm_overhead_mib : 0;
    }
    return mib > sim.host_memory_mib * (uint64_t)sim.n / ZONES;
}

static void begin_long_split(void)
{
    if (!cluster_should_keep_vms()) {
        sim.split.step = SPLIT_OVER;
        sim.chaos_us -= options.split_ms * MS;
        sim.calm_until = sim.now;
        return;
    }
    sim.split.step = SPLIT_RUNS;
    sim.split.qemus = sum_running_qemus();
    split_zones(sim.seed % 4 < 2);
    at(sim.now + options.split_ms * MS, ITEM_HEAL, 0, ++sim.partition, 0);
    net_changed();
}

void zone_look(void)
{
    if (!zone_split_is_pending() || sim.phase != PHASE_CHAOS) {
        return;
    }
    if (sim.split.step == SPLIT_UNPLANNED) {
        sim.split.step = SPLIT_PLANNED;
        sim.split.at = sim.now + SETTLE_US;
        sim.calm_until = sim.split.at + options.split_ms * MS + REJOIN_US;
        sim.chaos_us += sim.calm_until - sim.now;
    } else if (sim.split.step == SPLIT_PLANNED && sim.now >= sim.split.at) {
        begin_long_split();
    } else if (sim.split.step == SPLIT_RUNS && sum_running_qemus() != sim.split.qemus) {
        fail("K11: a VM has stopped or started %llu s after the split began",
             (unsigned long long)((sim.now - sim.split.at) / SECOND));
    } else if (sim.split.step == SPLIT_RUNS && sim.now >= sim.calm_until) {
        sim.split.step = SPLIT_OVER;
        sim.stats.long_splits_survived++;
    }
}
