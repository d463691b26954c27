/* Lasting faults of the witness's storage: it is slow, small, copied, rolled back or damaged, and is never
 * healed. */
#include "tests/sim/jsim_pair.h"

#include <stdio.h>
#include <string.h>

#include "journal/internal.h"

#define NOTICE_MS 3000  /* for connected nodes to notice a fault of a fast disk, and to repair it */
#define VERIFY_MS 75000 /* for a node to read its copy back */
#define BOOT_MS   3000  /* for a node that boots alone to open its term */

static struct node *any_node(void)
{
    return &sim.nodes[draw(2)];
}

static struct journal_witness_status status_of(const struct node *n)
{
    struct journal_witness_status s;

    journal_witness_status(n->j, &s);
    return s;
}

static void expect(bool holds, const char *what)
{
    if (!holds) {
        fail("expected that %s (A12)", what);
    }
}

static void set_latency(uint64_t ms)
{
    sim.witness_write_ms = ms;
    sim.witness_read_ms = chance(700) ? ms : 0;
    trace("the witness takes %llu ms to write, and %llu ms to read", (unsigned long long)ms,
          (unsigned long long)sim.witness_read_ms);
}

/* The author commits alone and crashes. The other node then boots alone, and needs the author's copy. */
static void expect_copy_to_serve(struct node *author)
{
    struct node *reader = pair_other(author);

    expect(pair_loss_is_called_survivable(reader), "the witness is usable");
    pair_check_forecast(reader);
    pair_crash(author, 0);
    pair_boot(reader);
    pair_expect_takeover(reader, BOOT_MS + 40 * sim.witness_write_ms);
}

/* ---- slow ---- */

static void fast(struct node *lead)
{
    pair_crash(lead, 0);
    pair_expect_takeover(pair_other(lead), 700);
}

static void slow(struct node *lead)
{
    /* Frequent snapshots can outrun the survivor's copy. It then writes a new one before its first commit. */
    uint64_t new_copy_ios = sim.snapshot_entries < 20 ? 3 : 0;

    set_latency(chance(500) ? 2000 : 500 + draw(1500));
    pair_work(20, 100, 1000);
    pair_run(draw(6000));
    expect(status_of(lead).slow_ms != 0, "a slow witness is reported");
    if (chance(500)) {
        expect_copy_to_serve(any_node());
        return;
    }
    pair_crash(lead, DETECTION_MS);
    pair_expect_takeover(pair_other(lead), (13 + new_copy_ios) * sim.witness_write_ms + 500);
}

/* Both nodes boot without a network, and compete for the vote. */
static void slow_rivals(struct node *lead)
{
    uint64_t elections;

    pair_crash(lead, 0);
    pair_crash(pair_other(lead), 0);
    set_latency(200 + draw(1800));
    pair_set_split(true);
    pair_boot(lead);
    pair_run(draw(2) * draw(6 * sim.witness_write_ms));
    pair_boot(pair_other(lead));
    pair_run(BOOT_MS + 50 * sim.witness_write_ms);
    elections = sim.stats.elections;
    pair_work(20, 100, sim.witness_write_ms);
    expect(pair_leads(lead) != pair_leads(pair_other(lead)) && sim.stats.elections == elections,
           "one node wins, and stays the coordinator");
}

static void stalls(struct node *lead)
{
    uint64_t elections = sim.stats.elections;

    if (chance(500)) {
        pair_set_split(true);
    } else {
        pair_crash(pair_other(lead), DETECTION_MS);
    }
    for (unsigned i = 0; i < 3; i++) {
        sim.nodes[0].witness_hung_until = sim.nodes[1].witness_hung_until = sim.now + 3000;
        pair_work(5, 100, 1000 + draw(100));
    }
    expect(pair_leads(lead) && sim.stats.elections == elections, "a stall of 3 s ends no term");
}

/* ---- copied ---- */

static void expect_one_coordinator_at_most(void)
{
    pair_work(6, 100, 500);
    expect(!pair_leads(&sim.nodes[0]) || !pair_leads(&sim.nodes[1]), "a copy of the witness has no vote");
}

/* A connected node switches to a copy: while it runs, or while it is off. */
static void copied(struct node *lead)
{
    struct node *n = chance(500) ? lead : pair_other(lead);

    if (chance(700)) {
        pair_crash(n, 0);
    }
    witness_take_snapshot();
    pair_work((unsigned)draw(3), 100, 1000);
    n->witness_uses_snapshot = true;
    if (!n->up) {
        pair_boot(n);
    }
    pair_run(NOTICE_MS);
    if (chance(300)) {
        pair_check_forecast(any_node());
        return;
    }
    pair_set_split(true);
    if (chance(500)) {
        pair_crash(n, 0);
        pair_boot(n);
    }
    expect_one_coordinator_at_most();
    expect(pair_leads(n) || pair_leads(pair_other(n)), "one of the two disks has a vote");
}

/* Only the follower can notice this copy, and it has no journal write to remember that by. */
static void copied_while_idle(struct node *lead)
{
    struct node *n = pair_other(lead);

    witness_take_snapshot();
    pair_run(500);
    n->witness_uses_snapshot = true;
    witness_open(n);
    pair_run(NOTICE_MS);
    pair_set_split(true);
    pair_crash(n, 0);
    pair_boot(n);
    expect_one_coordinator_at_most();
}

/* A node boots without a network, on a copy that predates its last journal write. */
static void copied_at_boot(struct node *lead)
{
    struct node *n = chance(500) ? lead : pair_other(lead);

    witness_take_snapshot();
    pair_work(3, 100, 500);
    pair_crash(n, 0);
    pair_set_split(true);
    n->witness_uses_snapshot = true;
    pair_boot(n);
    expect_one_coordinator_at_most();
    expect(status_of(n).why[0] != '\0', "an outdated copy is reported");
    pair_crash(pair_other(n), 0);
    n->witness_uses_snapshot = false;
    witness_open(n);
    pair_expect_takeover(n, BOOT_MS);
}

/* ---- damaged ---- */

static void rolled_back(struct node *lead)
{
    witness_take_snapshot();
    pair_work(5, 100, 500 + draw(100));
    witness_restore_snapshot();
    lead->witness_fails_once = pair_other(lead)->witness_fails_once = chance(300);
    pair_work(3, 100, NOTICE_MS / 3);
    expect_copy_to_serve(any_node());
}

static void late_write(struct node *lead)
{
    struct node *n = chance(500) ? lead : pair_other(lead);

    n->witness_delays_write_ms = 800 + draw(1000);
    sim.witness_read_ms = 100; /* it then often lands between a header and the next poll */
    pair_work(4, 100, 500);
    sim.witness_read_ms = 0;
    pair_run(NOTICE_MS);
    expect_copy_to_serve(any_node());
}

static void damaged_copy(struct node *lead)
{
    struct node *n = chance(500) ? lead : pair_other(lead);

    witness_damage_copy(n);
    pair_run(VERIFY_MS);
    expect_copy_to_serve(n);
}

static void damaged_headers(struct node *lead)
{
    struct node *outdated = pair_other(lead);

    pair_check_forecast(outdated);
    pair_crash(lead, 0);
    pair_run(10);
    witness_damage_headers(lead->id);
    pair_boot(outdated);
    pair_run(BOOT_MS);
    expect(!pair_leads(outdated) && status_of(outdated).why[0] != '\0', "damaged headers prevent the vote");
    pair_boot(lead);
    pair_run(NOTICE_MS);
    expect_copy_to_serve(any_node());
}

/* No node ever overwrites these headers. */
static void damaged_spare_headers(struct node *lead)
{
    witness_damage_headers(3 + (uint32_t)draw(6));
    pair_run(NOTICE_MS);
    expect_copy_to_serve(lead);
}

/* ---- small: a copy has 3.9 MiB ---- */

static void long_log(struct node *lead)
{
    pair_work(90, 50000, 20);
    pair_run(NOTICE_MS);
    expect_copy_to_serve(lead);
}

static void many_batches(struct node *lead)
{
    uint64_t reads;

    pair_work(800, 8, 1000);
    reads = sim.stats.copy_reads;
    expect_copy_to_serve(lead);
    /* Up to two elections also read the ends of both copies. */
    expect(sim.stats.copy_reads <= reads + 4 + 1, "a small log is loaded with one read");
}

static void large_state(struct node *lead)
{
    sim.state_bytes = 5 << 19;
    pair_work(50, 50000, 20);
    expect(status_of(lead).here && status_of(lead).warning[0] != '\0', "a warning precedes a full witness");
    sim.state_bytes = 5 << 20;
    pair_work(90, 50000, 20);
    pair_run(NOTICE_MS);
    expect(strstr(status_of(lead).why, "too small") != NULL, "a full witness is reported");
    pair_check_forecast(lead);
}

/* ---- without a vote ---- */

/* A node leaves during an outage of the witness, so the coordinator gets the only vote. The witness returns,
 * and then the coordinator is lost for good. */
static void only_voter_lost(struct node *lead)
{
    struct node *other = pair_other(lead);
    struct journal_event force = {.type = JOURNAL_EV_FORCE, .force = {.given = &lead->id, .n = 1}};
    uint64_t committed;

    lead->witness_lost_until = other->witness_lost_until = sim.now + 20000;
    pair_run(15000);
    for (unsigned i = 0; i < 50 && jvoters_votes(journal_members(lead->j)) > 1; i++) {
        node_step(lead, &(struct journal_event){.type = JOURNAL_EV_MEMBER_LEAVES, .member = {other->id}});
        pair_run(100);
    }
    expect(jvoters_votes(journal_members(lead->j)) == 1, "the coordinator has the only vote");
    pair_run(500);
    pair_crash(other, 0);
    pair_work(30, 100, 500);
    pair_run(NOTICE_MS);
    committed = sim.truth.n;
    pair_crash(lead, 0);
    lead->gone = true;
    pair_boot(other);
    pair_run(2 * BOOT_MS);
    expect(node_step(other, &force) == 0, "the operator can force quorum");
    pair_run(BOOT_MS);
    expect(pair_leads(other) && sim.truth.n > committed && sim.stats.lost_committed == 0,
           "the forced cluster has all entries");
}

/* ---- running them ---- */

static const struct {
    const char *name;
    void (*play)(struct node *coordinator);
    bool is_costly; /* played only once, and never after random faults */
} faults[] = {
    {"fast", fast, false},
    {"slow", slow, false},
    {"slow-rivals", slow_rivals, false},
    {"stalls", stalls, false},
    {"copied", copied, false},
    {"copied-while-idle", copied_while_idle, false},
    {"copied-at-boot", copied_at_boot, false},
    {"rolled-back", rolled_back, false},
    {"late-write", late_write, false},
    {"damaged-copy", damaged_copy, false},
    {"damaged-headers", damaged_headers, false},
    {"damaged-spare-headers", damaged_spare_headers, false},
    {"only-voter-lost", only_voter_lost, true},
    {"long-log", long_log, true},
    {"many-batches", many_batches, true},
    {"large-state", large_state, true},
};
#define FAULTS (sizeof faults / sizeof faults[0])

static void play(size_t fault)
{
    struct node *lead;

    (void)pair_await_three_votes();
    pair_work(4, 100, 500);
    lead = pair_await_three_votes();
    if (!sim.failed) {
        trace("storage fault: %s", faults[fault].name);
        faults[fault].play(lead);
    }
}

void pair_play_any_storage_fault(void)
{
    size_t fault = draw(FAULTS);

    while (faults[fault].is_costly) {
        fault = draw(FAULTS);
    }
    play(fault);
}

static bool run_fault(size_t fault)
{
    for (uint64_t seed = 1; seed <= (faults[fault].is_costly ? 1 : 12); seed++) {
        pair_begin(seed, 4096);
        play(fault);
        run_end();
        if (sim.failed) {
            printf("%s\n  replay: jsim --storage %s --trace\n", sim.failure, faults[fault].name);
            return false;
        }
    }
    return true;
}

bool pair_run_storage_faults(const char *name)
{
    unsigned played = 0, failed = 0;

    for (size_t i = 0; i < FAULTS; i++) {
        if (strcmp(name, "all") == 0 || strcmp(name, faults[i].name) == 0) {
            played++;
            failed += !run_fault(i);
        }
    }
    printf("%u storage faults, %u failed\n", played, failed);
    return played > 0 && failed == 0;
}
