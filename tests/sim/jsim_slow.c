/*
 * Slow and hung disks (A18). Once all faults have ended, one node's disk becomes slow or hangs, and another
 * host crashes. Or all disks become slow.
 */
#include "tests/sim/jsim.h"

#include "journal/internal.h"

#define NOTICE_MS  20000 /* until all know of a slow disk, and the votes have changed */
#define WRITES_MAX 12    /* on a slow disk, for an election and a commit */
#define HANG_MS    1000000

/* Runs for a while. In half of the seeds the cluster is idle, so that only its tests find the slow disk. */
static void work_for(uint64_t ms)
{
    for (uint64_t end = sim.now + ms; sim.now < end && !sim.failed; run_until(sim.now + 100 + draw(900))) {
        struct node *lead = node_coordinator();

        if (lead != NULL && sim.seed % 2 == 0) {
            (void)node_step(lead,
                            &(struct journal_event){.type = JOURNAL_EV_PROPOSE, .propose = {"work", 4}});
        }
    }
}

static void check_all_know_of(const struct node *slow)
{
    for (const struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        struct journal_disk disk = journal_disk_of(n->j, slow->id);

        if (disk.write_ms == 0 || disk.is_hung != (slow->disk.write_ms == HANG_MS)) {
            fail("node %u does not know the state of node %u's disk (A18)", n->id, slow->id);
        }
    }
}

static void check_does_not_coordinate(const struct node *slow)
{
    if (journal_is_coordinator(slow->j)) {
        fail("node %u coordinates with a slow disk, although another node could (A18)", slow->id);
    }
}

static void check_is_steady(uint64_t ms)
{
    uint64_t elections = sim.stats.elections;
    struct hash members = members_digest(&sim.members);

    for (uint64_t end = sim.now + ms; sim.now < end && !sim.failed;) {
        work_for(1);
        if (sim.stats.elections != elections || !hash_eq(members, members_digest(&sim.members))) {
            fail("the coordinator or the votes keep changing because of a slow disk (A18)");
        }
    }
}

static void await_slow_commit(uint64_t write_ms)
{
    uint64_t before = sim.truth.n, end = sim.now + NOTICE_MS + WRITES_MAX * write_ms;

    for (; !sim.failed && sim.truth.n < before + 3; run_until(sim.now + 500)) {
        struct node *lead = node_coordinator();

        if (lead != NULL) {
            (void)node_step(lead,
                            &(struct journal_event){.type = JOURNAL_EV_PROPOSE, .propose = {"slow", 4}});
        }
        if (sim.now > end) {
            fail("a majority with slow disks commits nothing (A18)");
        }
    }
}

static void crash_another_host(struct node *slow)
{
    bool has_quick_majority =
        sim.n >= 5 || stand_in_as_told_by_shell().for_slow_disks || (sim.n == 4 && sim.witness);
    struct node *n = chance(500) ? node_coordinator() : anyone(true, slow);

    if (sim.failed || sim.n < 3 || (!has_quick_majority && slow->disk.write_ms == HANG_MS)) {
        return;
    }
    n = n != NULL ? n : anyone(true, slow);
    node_crash(n, true);
    net_reform(draw(500));
    sim.off |= chance(500) ? UINT64_C(1) << (n->id - 1) : 0;
    if (has_quick_majority) {
        slow->disk.write_ms = HANG_MS; /* so that any wait for it fails */
        sim.stats.slow_failovers++;
        (void)go_on("a node has crashed while another one's disk was slow (A18)");
        work_for(NOTICE_MS / 4);
        (void)go_on("a crashed node is off while another one's disk hangs (A18)");
    } else {
        await_slow_commit(slow->disk.write_ms);
        work_for(WRITES_MAX * slow->disk.write_ms);
        check_is_steady(NOTICE_MS);
    }
    check_does_not_coordinate(slow);
}

static void one_disk_is_slow(void)
{
    struct node *slow = chance(500) ? node_coordinator() : NULL;

    slow = slow != NULL ? slow : anyone(true, NULL);
    slow->disk.write_ms = chance(300) ? HANG_MS : 1200 + draw(2500);
    trace("node %u: each write takes %llu ms", slow->id, (unsigned long long)slow->disk.write_ms);
    work_for(NOTICE_MS +
             (sim.n == 2 && slow->disk.write_ms != HANG_MS ? WRITES_MAX * slow->disk.write_ms : 0));
    check_all_know_of(slow);
    check_does_not_coordinate(slow);
    if (sim.n > 2 || sim.witness || slow->disk.write_ms != HANG_MS) {
        check_is_steady(NOTICE_MS / 2);
    }
    crash_another_host(slow);
}

static void all_disks_are_slow(void)
{
    uint64_t write_ms = 1200 + draw(2500);

    trace("each write takes %llu ms on all nodes", (unsigned long long)write_ms);
    for (struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        n->disk.write_ms = write_ms;
    }
    work_for(NOTICE_MS + WRITES_MAX * write_ms);
    await_slow_commit(write_ms);
    if (sim.n > 2 && !sim.failed && node_coordinator() != NULL) {
        node_crash(node_coordinator(), true);
        net_reform(draw(500));
        await_slow_commit(write_ms);
    }
    check_is_steady(NOTICE_MS);
}

static void repair_disks_and_hosts(void)
{
    trace("all disks are quick again");
    sim.off = 0;
    for (struct item *item = sim.heap; item < sim.heap + sim.n_heap; item++) {
        item->at = item->type == ITEM_WRITTEN ? sim.now : item->at;
    }
    reorder();
    for (struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        n->disk.write_ms = 0;
        if (!n->up) {
            node_boot(n);
        }
    }
    net_reform(draw(100));
}

bool slow_disks_cost_only_their_hosts(void)
{
    if (anyone(false, NULL) != NULL || sim.force_begun) {
        return true;
    }
    sim.stats.slow_disks++;
    chance(200) ? all_disks_are_slow() : one_disk_is_slow();
    repair_disks_and_hosts();
    return !sim.failed && go_on("all disks are quick again (A18)");
}
