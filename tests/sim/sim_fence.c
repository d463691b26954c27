/* Fence devices, and the operator's confirmation that a host is off. */
#include <stdlib.h>
#include <string.h>

#include "sim_action.h"
#include "sim_load.h"

static bool bmc_answers(const struct agent *a)
{
    const struct host *h = &sim.hosts[a->host], *t = &sim.hosts[a->target];

    if (sim.has_san && chaos() && a->act == ACT_OFF) {
        return false;
    }
    return !dog_alone() && !h->blind && !t->cord && !(sim.bmc_cut && h->component != t->component) &&
           (strncmp(a->serial, "bmc", 3) != 0 || !t->bmc_dead);
}

/* Its VMs may run twice from now on: the fence is what S1 rests on. */
void world_lied(struct host *t)
{
    sim.stats.fences_lied++; /* or an operator */
    trace("%s: it is said to be off, and runs", t->name);
    t->belied = true;
    for (int vm = 0; vm < sim.vms; vm++) {
        sim.vm[vm].lied = sim.vm[vm].lied || (sim.vm[vm].claims & NODE_BIT(t->id + 1)) != 0;
    }
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->host == t->id && a->act == ACT_COPY) { /* D3: it may write its files after they were deleted */
            sim.vm[a->vm].lied = true;
        }
    }
}

/* The outlet of a PDU; 0: it is the BMC. */
static uint64_t outlet(const char *device)
{
    return strncmp(device, "pdu", 3) == 0 ? NODE_BIT(strtoul(device + 3, NULL, 10)) : 0;
}

/* Each PDU that reaches a host feeds a power supply of its own. */
static bool has_power(const struct agent *a)
{
    const struct host *h = &sim.hosts[a->host], *t = &sim.hosts[a->target];

    for (int i = 0; h->sh == NULL && i < sim.n; i++) {
        h = &sim.hosts[i];
    }
    for (unsigned i = 0; h->sh != NULL && i < h->sh->replica.st->fences; i++) {
        const struct fence_device *f = h->sh->replica.st->fence[i];

        if ((f->nodes & NODE_BIT(t->id + 1)) != 0 && (outlet(f->name) & ~t->cut) != 0) {
            return true;
        }
    }
    return false;
}

/* False: it has power still. */
static bool cut_outlet(struct agent *a)
{
    struct host *t = &sim.hosts[a->target];

    if (t->cut != 0 && chaos() && chance(300)) {
        trace("%s: somebody switches its other supply on again", t->name);
        t->cut = 0;
    }
    t->cut |= outlet(a->serial);
    return !has_power(a);
}

void fence_off(struct agent *a)
{
    struct host *t = &sim.hosts[a->target];

    if (!bmc_answers(a)) {
        sim.stats.fences_failed++;
        agent_failed(a, "the BMC does not answer");
        return;
    }
    if (a->mistyped) {
        return; /* N5: worse than fence_virt, whose `off` fails for a name that it does not know */
    }
    if (t->on && a->fault == AF_LIE && chaos()) {
        t->spared = true; /* its status says so, too */
        world_lied(t);
        return;
    }
    if (t->on && chaos() && chance(30)) { /* said to be done; only its status is believed (S3) */
        sim.stats.fences_void++;
        trace("%s: its BMC takes the order, and does not carry it out", t->name);
        return;
    }
    if (outlet(a->serial) != 0 && !cut_outlet(a)) {
        sim.stats.fences_by_half++;
        return;
    }
    sim.stats.fences++;
    sim.stats.fences_unreported += a->fault == AF_FAIL_AFTER;
    trace("%s: power off by %s", t->name, sim.hosts[a->host].name);
    effect_power_off(a);
    t->power = false;
    host_crash(t);
}

void fence_on(struct agent *a)
{
    if (!bmc_answers(a)) {
        agent_failed(a, "the BMC does not answer");
    } else if (!a->mistyped) {
        load_power_on(&sim.hosts[a->target]);
    }
}

/* The operator's word is believed where nothing says otherwise. Where it was not true, and nobody could have
 * known (N3), the consequences are his. */
void world_confirmed(const struct host *by, const char *node)
{
    for (int i = 0; i < sim.n; i++) {
        struct host *t = &sim.hosts[i];

        if (strcmp(t->name, node) != 0) {
            continue;
        }
        if (!t->on) {
            world_returned(t);
        } else if ((by->net.members & NODE_BIT(i + 1)) == 0) {
            world_lied(t);
        }
    }
}

void fence_status(struct agent *a)
{
    struct host *t = &sim.hosts[a->target];
    uint64_t bit = outlet(a->serial);
    bool on = bit != 0 ? (t->cut & bit) == 0 : t->power;

    a->code = !bmc_answers(a) ? 1 : on && !t->spared && !a->mistyped ? 0 : 2;
    if (a->code != 2) {
        return;
    }
    agent_say(a, "Status: OFF\n");
    if (a->mistyped) {
        sim.stats.plugs_mistyped++;
        return; /* N5: this lie excuses nothing */
    }
    if ((t->cut & bit) != 0 && has_power(a)) {
        return; /* true, and no proof: another one gives it power */
    }
    if (t->on) {
        world_lied(t); /* still: of what it runs by now, too */
    }
    t->off_at = sim.now;
    world_returned(t);
}
