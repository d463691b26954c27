/* corosync-qnetd on its own host (A11). It votes for one ring that has at least half of the nodes, but stores
 * nothing: it can restart, switch to another ring, or be unreachable. A ring learns late that it has lost the
 * vote, so corosync may briefly report quorum in both halves. */
#include "sim.h"

/* One seed in six with an even number of hosts has one, and no draw of others changes by that. */
void qnetd_draw(void)
{
    sim.qnetd.there = (sim.n0 == 2 || sim.n0 == 4) && sim.seed % 6 == 3 && !options.forced_quorum;
    if (sim.qnetd.there) {
        sim.forces =
            false; /* whoever goes on by its word has lost nothing: no operator has to force anything */
    }
}

static unsigned members(const struct ring *r)
{
    return r == NULL || r->broken ? 0 : (unsigned)__builtin_popcountll(r->members);
}

/* The largest ring; of two halves either. */
static uint64_t choose(void)
{
    const struct ring *best = NULL;

    for (int first = (int)draw((uint64_t)sim.n), i = 0; i < sim.n; i++) {
        const struct ring *r = sim.hosts[(first + i) % sim.n].net.ring;

        best = members(r) > members(best) ? r : best;
    }
    return best != NULL && 2 * members(best) >= (unsigned)sim.n0 ? best->serial : 0;
}

static bool is_alive(uint64_t serial)
{
    for (int i = 0; i < sim.n; i++) {
        const struct ring *r = sim.hosts[i].net.ring;

        if (r != NULL && !r->broken && r->serial == serial) {
            return true;
        }
    }
    return false;
}

void qnetd_consider(void)
{
    uint64_t before = sim.qnetd.ring;

    if (!sim.qnetd.there) {
        return;
    }
    if (chaos() && sim.now >= sim.qnetd.until && chance(20)) { /* gone for a while, or begins anew */
        sim.qnetd.until = sim.now + (chance(500) ? between(SECOND, 20 * SECOND) : 0);
        sim.qnetd.ring = 0;
    }
    if (sim.now < sim.qnetd.until) {
        sim.qnetd.ring = 0;
    } else if (!is_alive(sim.qnetd.ring)) {
        sim.qnetd.ring = choose();
    }
    for (int i = 0; i < sim.n && sim.qnetd.ring != before; i++) {
        at(sim.now + between(MS, 500 * MS), ITEM_QUORUM, i, 0, 0);
    }
}

/* Random faults rarely last as long as a tie-break. So before they begin, the cluster is split in halves. */
static void split_in_halves(void)
{
    if (sim.qnetd.split_at == 0) {
        sim.qnetd.split_at = drive_plan_long_partition();
        return;
    }
    trace("the cluster is split in halves");
    for (int i = 0; i < sim.n; i++) {
        sim.hosts[i].component = i % 2;
    }
    sim.qnetd.split_at = UINT64_MAX;
    drive_begin_long_partition();
}

void qnetd_look(void)
{
    if (sim.qnetd.there && sim.phase == PHASE_CHAOS && sim.now >= sim.qnetd.split_at) {
        split_in_halves();
    }
    qnetd_consider();
}

bool qnetd_votes(const struct host *h)
{
    return sim.qnetd.there && !h->nodelist.witness && h->net.ring != NULL &&
           h->net.ring->serial == sim.qnetd.ring;
}
