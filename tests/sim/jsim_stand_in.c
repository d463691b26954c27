/*
 * The witness votes in place of nodes that are off (A17). Once all faults have ended, three or more nodes go
 * through maintenance, crashes and power failures. A cold start always lacks one host.
 */
#include "tests/sim/jsim.h"

#include "journal/internal.h"

#define ROUNDS    4
#define SETTLE_MS 15000
#define CHANGE_MS 250 /* the changes of one departure or return take about this long */

static uint64_t bit_of(const struct node *n)
{
    return UINT64_C(1) << (n->id - 1);
}

/* One seed in eight stays below the feature level. */
static bool is_allowed(void)
{
    return sim.witness && sim.seed % 8 != 0;
}

struct journal_stand_in stand_in_as_told_by_shell(void)
{
    struct journal_stand_in stand_in = {
        .allowed = is_allowed(), .for_slow_disks = is_allowed(), .off = sim.off};

    /* While faults happen, every host that is down counts as fenced. */
    for (unsigned i = 0; i < sim.n && !sim.planned; i++) {
        stand_in.off |= sim.nodes[i].host_down ? bit_of(&sim.nodes[i]) : 0;
    }
    return stand_in;
}

static unsigned count_up(void)
{
    unsigned up = 0;

    for (unsigned i = 0; i < sim.n; i++) {
        up += sim.nodes[i].up;
    }
    return up;
}

/* Every running node votes, the total is odd, and the cluster can lose any one of the present votes. */
static bool has_spare_vote(void)
{
    const struct node *lead = node_coordinator();
    const struct journal_members *m;
    unsigned present = 0;

    if (lead == NULL || !journal_is_open(lead->j) || !journal_members_settled(lead->j)) {
        return false;
    }
    m = journal_members(lead->j);
    for (const struct journal_member *v = m->v; v < m->v + m->n; v++) {
        if (v->kind == JOURNAL_NODE && v->votes == 0 && member_node(v->node)->up) {
            return false;
        }
        present += member_node(v->node)->up ? v->votes : 0;
    }
    return jvoters_find(m, JOURNAL_WITNESS_ID) != NULL && wit_disk_is_current_member(lead->j) &&
           jvoters_votes(m) % 2 == 1 && present > jvoters_majority(m);
}

static void await_spare_vote(void)
{
    for (uint64_t end = sim.now + SETTLE_MS; !sim.failed && !has_spare_vote(); run_until(sim.now + 50)) {
        if (sim.now > end) {
            fail("%u nodes and the witness have no spare vote (A17)", count_up());
        }
    }
}

/* Returns true if the node has left by the deadline. */
static bool leaves_by(struct node *n, uint64_t deadline)
{
    (void)node_step(n, &(struct journal_event){.type = JOURNAL_EV_ENDS});
    while (!may_leave(n)) {
        if (sim.failed || sim.now >= deadline) {
            return false;
        }
        run_until(sim.now + 1 + draw(20));
    }
    sim.off |= bit_of(n);
    ends_in_order(n);
    return true;
}

static void one_leaves(void)
{
    if (!leaves_by(anyone(true, NULL), sim.now + SETTLE_MS)) {
        fail("a node waits in vain until the others can do without its vote (A17)");
    }
}

static void crashes(struct node *n)
{
    node_crash(n, true);
    net_reform(draw(500));
}

static void boot_all_but(const struct node *missing)
{
    for (struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        if (!n->up && n != missing) {
            sim.off &= ~bit_of(n);
            node_boot(n);
        }
    }
    net_reform(draw(100));
}

static void cold_start(void)
{
    trace("all power is lost");
    for (struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        if (n->up) {
            node_crash(n, true);
        }
        n->host_down = true;
    }
    run_until(sim.now + draw(1000));
    boot_all_but(&sim.nodes[draw(sim.n)]);
    sim.stats.cold_starts++;
    (void)go_on("all hosts but one have booted (A17)");
}

/* Nodes leave, or crash and are fenced, until two are left. Then one of these crashes. */
static void crash_during_maintenance(void)
{
    while (count_up() > 2 && !sim.failed) {
        if (chance(300)) {
            struct node *n = anyone(true, NULL);

            crashes(n);
            sim.off |= bit_of(n);
        } else {
            one_leaves();
        }
        await_spare_vote();
    }
    if (!sim.failed) {
        crashes(anyone(true, NULL));
        sim.stats.stand_ins++;
        (void)go_on("a node has crashed while the others were off (A17)");
    }
}

static void shut_down_one_by_one(void)
{
    while (count_up() > 0 && !sim.failed) {
        one_leaves();
        run_until(sim.now + draw(chance(500) ? 50 : 2000));
    }
    cold_start();
}

/* At some step of its departure, a node restarts or the power fails. */
static void interrupt_departure(void)
{
    struct node *n = anyone(true, NULL);
    uint64_t at = sim.now + draw(CHANGE_MS);

    if (!leaves_by(n, at) && n->up) {
        node_crash(n, false);
        net_announce_views(draw(50));
    }
    if (chance(700)) {
        cold_start();
    }
}

static void interrupt_return(void)
{
    one_leaves();
    await_spare_vote();
    boot_all_but(NULL);
    run_until(sim.now + draw(2 * CHANGE_MS));
    cold_start();
}

bool stand_in_goes_through_maintenance(void)
{
    static void (*const plays[])(void) = {crash_during_maintenance, shut_down_one_by_one, interrupt_departure,
                                          interrupt_return};

    if (!is_allowed() || sim.n < 3 || count_up() < sim.n) {
        return true;
    }
    await_spare_vote();
    for (unsigned round = 0; round < ROUNDS && !sim.failed; round++) {
        plays[draw(sizeof plays / sizeof *plays)]();
        boot_all_but(NULL);
        (void)go_on("all nodes are back (A17)");
        await_spare_vote();
    }
    return !sim.failed;
}
