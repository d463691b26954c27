/*
 * A planned reboot once all is well (A9): a node is drained, its daemon ends in order, its host goes off.
 * Those who stay have the quorum and end no VMs, however few they are; also where another one is rebooted at
 * the same time, dies in that moment, or has a full disk. Then it comes back, sometimes after the others have
 * lost their power as well. Where the witness stands in for it, another host may crash meanwhile (A17).
 */
#include "journal/internal.h"
#include "shell/cluster/members.h"
#include "sim.h"

#define DRAIN_US  (60 * SECOND) /* what cannot leave keeps it; that is no matter here */
#define OPEN_US   (5 * SECOND) /* after the new ring: corosync is told after a moment whose votes to expect */
#define ORDERS_US (12 * SECOND) /* its daemon ends within; … */
#define LONGER_US (47 * SECOND) /* … where corosync forms a ring meanwhile */
#define SHORT_US                                                                                             \
    (3 * SECOND) /* two that take longer to form, one after the other, outlast no_quorum_timeout_ms */
#define SEEN_US (3 * SECOND) /* by then it is known of a daemon that hangs */

static bool stays(const struct host *h)
{
    return member_expected(h) && h->on && h->sick == SICK_NOT && h->id != sim.reboot.host &&
           h->id != sim.reboot.other;
}

/* What happens to another one in the same moment; those who are left can still let votes rest. */
static void draw_beside(int there)
{
    const struct shell *sh = sim.hosts[sim.reboot.host].sh;
    bool may =
        there > 2 && sh != NULL && 2 * ((unsigned)there - 1) > jvoters_votes(journal_members(sh->replica.j));

    sim.reboot.beside = !may || !chance(400)                     ? BESIDE_NOTHING
                        : chance(500) && sim.ring_us <= SHORT_US ? BESIDE_LEAVES
                                                                 : BESIDE_DIES;
    for (int i = 0; i < sim.n && sim.reboot.beside != BESIDE_NOTHING && sim.reboot.other < 0; i++) {
        sim.reboot.other = stays(&sim.hosts[i]) ? i : -1;
    }
    sim.reboot.beside = sim.reboot.other < 0 ? BESIDE_NOTHING : sim.reboot.beside; /* all others are sick */
    sim.stats.reboots_of_two += sim.reboot.beside == BESIDE_LEAVES;
    sim.stats.reboots_beside_deaths += sim.reboot.beside == BESIDE_DIES;
}

static void goes_off(struct host *h)
{
    h->away = true;
    h->power = false;
    h->comes_at = UINT64_MAX;
    host_crash(h);
}

/* Its daemon is asked to end. */
static void is_asked(struct host *h)
{
    trace("%s: its daemon is asked to end", h->name);
    shell_leave(h->sh);
    daemon_left(h);
}

static bool has_ended(const struct host *h)
{
    return h->sh == NULL || !h->sh->base.leaving;
}

/* A node that was fenced during its drain must have rejoined, or the others never counted on it. */
static bool is_drained(const struct host *h)
{
    const struct node *n = h->sh != NULL ? state_node(h->sh->replica.st, (uint32_t)h->id + 1) : NULL;

    return n != NULL && n->mode == MODE_DRAINED && n->op == 0 && n->state != NODE_OFFLINE;
}

/* One of those that are there; in a small cluster as a rule, where its vote is missed. */
bool reboot_begins(void)
{
    int found = -1, there = 0, sick = 0;

    if (sim.reboot.step != REBOOT_NOT || sim.flipped || !chance(sim.n0 <= 4 ? 700 : 100)) {
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (member_expected(h) && h->on && h->sick != SICK_DISK) {
            found = draw((uint64_t)++there) == 0 ? i : found;
        }
        sick += h->on && h->sick == SICK_DISK;
    }
    if (there < 2) {
        return false;
    }
    sim.stats.reboots++;
    sim.stats.reboots_of_few += there == 2;
    sim.stats.reboots_beside_sick_disks += sick > 0;
    sim.reboot.host = found;
    sim.reboot.other = -1;
    draw_beside(there);
    sim.reboot.step = REBOOT_DRAINS;
    sim.reboot.until = sim.now + DRAIN_US;
    sim.phase = PHASE_REBOOT;
    trace("%s: is to be rebooted; %d of %d are there", sim.hosts[found].name, there, sim.n0);
    operator_drains((uint32_t)found + 1);
    if (sim.reboot.beside == BESIDE_LEAVES) {
        operator_drains((uint32_t)sim.reboot.other + 1);
    }
    return true;
}

/* D3: without libvirt it cannot report that an agent of a lost job has ended. */
static bool may_still_copy(const struct host *h)
{
    const struct state *st = h->sh->replica.st;

    for (unsigned i = 0; i < st->vms && !h->libvirt; i++) {
        if (st->vm[i]->copy != NULL && st->vm[i]->copy->agent_on == (uint32_t)h->id + 1) {
            return true;
        }
    }
    return false;
}

/* W1: a host's lease ran out in an earlier fault, so its watchdog is about to add a failure. */
static bool awaits_reset(void)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (h->on && h->dog.armed && host_clock_ms(h) >= h->dog.until_ms) {
            return true;
        }
    }
    return false;
}

static void drains(struct host *h)
{
    struct host *other = sim.reboot.other >= 0 ? &sim.hosts[sim.reboot.other] : NULL;

    if (sim.now < sim.healed_at + SEEN_US) {
        return;
    }
    if (awaits_reset()) {
        sim.phase = PHASE_DONE;
    } else if (is_drained(h) && (sim.reboot.beside != BESIDE_LEAVES || is_drained(other)) &&
               daemon_enter(h)) {
        sim.reboot.step = REBOOT_LEAVES;
        sim.reboot.until = sim.now + (other != NULL ? LONGER_US : ORDERS_US);
        sim.reboot.other_at = sim.reboot.beside == BESIDE_LEAVES ? sim.now + between(0, 400 * MS) : 0;
        if (sim.reboot.beside == BESIDE_DIES) {
            goes_off(other);
        }
        sim.reboot.blind = inventory_has_unseen_vms(&h->sh->inventory) || may_still_copy(h);
        is_asked(h);
    } else if (sim.now > sim.reboot.until) {
        sim.phase = PHASE_DONE;
    }
}

static void leaves(struct host *h)
{
    struct host *other = sim.reboot.other >= 0 ? &sim.hosts[sim.reboot.other] : h;

    if (sim.reboot.other_at != 0 && sim.now >= sim.reboot.other_at && daemon_enter(other)) {
        sim.reboot.other_at = 0;
        is_asked(other);
    }
    if (h->on && has_ended(h)) {
        goes_off(h);
    }
    if (other->on && sim.reboot.other_at == 0 && has_ended(other)) {
        goes_off(other);
    }
    if (h->on || other->on) {
        if (sim.now > sim.reboot.until) {
            fail("A9: the daemon of %s does not end", h->on ? h->name : other->name);
        }
        return;
    }
    sim.reboot.step = REBOOT_AWAY;
    sim.reboot.left_at = sim.now;
    sim.reboot.until = sim.now + sim.ring_us + between(14 * SECOND, 40 * SECOND);
}

static void comes_back(struct host *h)
{
    bool dark = chance(300);

    trace("%s: comes back%s", h->name, dark ? ", and all others have lost their power" : "");
    for (int i = 0; i < sim.n && dark; i++) {
        if (stays(&sim.hosts[i])) {
            host_crash(&sim.hosts[i]);
        }
    }
    site_dark();
    sim.reboot.step = REBOOT_OVER;
    sim.phase = PHASE_LIVENESS;
    sim.healed_at = sim.now;
    h->comes_at = sim.now;
    if (sim.reboot.other >= 0) {
        sim.hosts[sim.reboot.other].comes_at = sim.now;
    }
}

static bool is_lost(const struct host *by, const struct host *h)
{
    const struct node *n = state_node(by->sh->replica.st, (uint32_t)h->id + 1);

    return n != NULL && n->state == NODE_UNCLEAN;
}

/* Returns the coordinator if only the rebooting host is missing, and all others reach the witness. */
static const struct host *healthy_coordinator_with_witness(void)
{
    const struct host *lead = NULL;
    int staying = 0;

    for (const struct host *s = sim.hosts; s < sim.hosts + sim.n; s++) {
        if (s->id == sim.reboot.host || !member_expected(s)) {
            continue;
        }
        if (!stays(s) || s->sh == NULL || !journal_witness_favours(s->sh->replica.j)) {
            return NULL;
        }
        lead = local_state_is_coordinator(&s->sh->replica) ? s : lead;
        staying++;
    }
    if (lead == NULL || staying < 2 || state_awaits_upgrade(lead->sh->replica.st)) {
        return NULL;
    }
    return (lead->sh->presence.group | NODE_BIT(sim.reboot.host + 1)) == sim.members ? lead : NULL;
}

/* A17: returns true if another host has crashed. away() then checks that the rest keep their quorum. */
static bool another_crashes(void)
{
    const struct host *lead = healthy_coordinator_with_witness();
    struct host *victim;
    unsigned all, present;

    if (lead == NULL || sim.reboot.blind) {
        return false;
    }
    present = local_state_count_votes(&lead->sh->replica, lead->sh->presence.group, &all);
    if (2 * (present - 1) <= all) {
        fail("A17: %s was rebooted as planned, and %u of %u votes leave none to spare",
             sim.hosts[sim.reboot.host].name, present, all);
    }
    if (chance(300)) {
        return false;
    }
    do {
        victim = &sim.hosts[draw((uint64_t)sim.n)];
    } while (!stays(victim));
    sim.reboot.other = victim->id;
    sim.reboot.beside = BESIDE_DIES;
    sim.reboot.left_at = sim.now;
    sim.reboot.until = sim.now + sim.ring_us + between(14 * SECOND, 40 * SECOND);
    sim.stats.reboots_with_later_crash++;
    goes_off(victim);
    return true;
}

static void away(struct host *h)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *s = &sim.hosts[i];

        if (!stays(s) || s->sh == NULL) {
            continue;
        }
        if (is_lost(s, h) && !sim.reboot.blind) {
            fail("N2: %s was empty and rebooted as planned, and counts as lost", h->name);
        } else if (s->sh->self_stop.begun) {
            fail("A9: %s was rebooted as planned, and %s ends its VMs", h->name, s->name);
        } else if (sim.now > sim.reboot.left_at + sim.ring_us + OPEN_US &&
                   sim.now > s->net.told_at + OPEN_US && /* who could not write may have been fenced since */
                   s->net.ring != NULL && !s->net.ring->broken && !journal_is_open(s->sh->replica.j)) {
            fail("A9: %s was rebooted as planned, and %s has no quorum", h->name, s->name);
        }
    }
    if (sim.now > sim.reboot.until && !another_crashes()) {
        comes_back(h);
    }
}

void reboot_look(void)
{
    struct host *h = &sim.hosts[sim.reboot.host];

    switch (sim.reboot.step) {
    case REBOOT_DRAINS:
        drains(h);
        break;
    case REBOOT_LEAVES:
        leaves(h);
        break;
    case REBOOT_AWAY:
        away(h);
        break;
    case REBOOT_NOT:
    case REBOOT_OVER:
        break;
    }
}
