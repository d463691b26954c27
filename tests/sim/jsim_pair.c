/* The steps and checks that runs with two nodes and a witness share. */
#include "tests/sim/jsim_pair.h"

#include <string.h>

#include "journal/internal.h"

#define POLL_MS 10

void pair_run(uint64_t ms)
{
    run_until(sim.now + ms);
}

struct node *pair_other(const struct node *n)
{
    return &sim.nodes[n == sim.nodes];
}

bool pair_leads(const struct node *n)
{
    return n->up && journal_is_coordinator(n->j) && journal_is_open(n->j);
}

static bool counts_three_votes(const struct node *n)
{
    return n->up && journal_is_open(n->j) && journal_members_settled(n->j) &&
           jvoters_votes(journal_members(n->j)) == 3;
}

static void add_missing_members(struct node *n)
{
    const uint32_t ids[] = {pair_other(n)->id, JOURNAL_WITNESS_ID};

    for (size_t i = 0; i < 2 && pair_leads(n); i++) {
        if (jvoters_find(journal_members(n->j), ids[i]) == NULL) {
            node_step(n, &(struct journal_event){.type = JOURNAL_EV_MEMBER_ADD, .member = {ids[i]}});
        }
    }
}

struct node *pair_await_three_votes(void)
{
    for (uint64_t end = sim.now + 30000 + 30 * sim.witness_write_ms; sim.now < end && !sim.failed;
         pair_run(POLL_MS)) {
        struct node *n = &sim.nodes[pair_leads(&sim.nodes[1])];

        if (pair_leads(n) && counts_three_votes(n) && counts_three_votes(pair_other(n))) {
            return n;
        }
        add_missing_members(n);
    }
    fail("two nodes and the witness do not get three votes (A12)");
    return sim.nodes;
}

void pair_begin(uint64_t seed, uint32_t snapshot_entries)
{
    run_reset(seed);
    sim.n = 2;
    sim.healed = true; /* no faults other than the chosen ones */
    sim.snapshot_entries = snapshot_entries;
    sim.witness_ms = sim.write_ms_max = 2;
    witness_create();
    check_begin();
    for (unsigned i = 0; i < sim.n; i++) {
        sim.nodes[i].id = i + 1;
        sim.nodes[i].clock_base = 1000;
        sim.nodes[i].clock_ppm = 1000000;
    }
    node_boot(&sim.nodes[0]);
    node_boot(&sim.nodes[1]);
    (void)pair_await_three_votes();
}

void pair_propose(struct node *n, size_t len)
{
    static uint8_t payload[JOURNAL_PAYLOAD_MAX];

    sim.proposals++;
    memcpy(payload, &sim.proposals, sizeof sim.proposals);
    if (pair_leads(n) && !sim.failed) {
        node_step(n, &(struct journal_event){.type = JOURNAL_EV_PROPOSE, .propose = {payload, len}});
    }
}

void pair_work(unsigned entries, size_t len, uint64_t gap_ms)
{
    for (unsigned i = 0; i < entries; i++) {
        pair_propose(&sim.nodes[0], len);
        pair_propose(&sim.nodes[1], len);
        pair_run(gap_ms);
    }
}

void pair_crash(struct node *n, uint64_t detection_ms)
{
    node_crash(n, true);
    n->witness_holds_io = n->witness_holds_answer = false;
    n->disk.hung_until = 0;
    net_reform(detection_ms);
}

void pair_boot(struct node *n)
{
    node_boot(n);
    net_reform(0);
}

bool pair_is_split(void)
{
    return sim.nodes[1].component != 0;
}

void pair_set_split(bool split)
{
    trace("the network is %s", split ? "split" : "whole");
    sim.nodes[1].component = split;
    net_reform(0);
}

static void expect_commit(struct node *n)
{
    uint64_t index = jlog_last(&n->j->log) + 1, end = sim.now + 1000 + 15 * sim.witness_write_ms;

    pair_propose(n, 8);
    while (!sim.failed && sim.truth.n < index) {
        pair_run(POLL_MS);
        if (sim.now > end || !pair_leads(n)) {
            fail("node %u cannot commit with the witness (A12)", n->id);
        } else if (!journal_heard_lately(n->j, node_now(n))) {
            fail("node %u commits with the witness, but may not start jobs (C2)", n->id);
        }
    }
}

void pair_expect_takeover(struct node *n, uint64_t limit_ms)
{
    for (uint64_t end = sim.now + limit_ms; !sim.failed && !pair_leads(n); pair_run(POLL_MS)) {
        if (sim.now > end) {
            fail("node %u has no open term after %llu ms; its witness: %s (A12)", n->id,
                 (unsigned long long)limit_ms, n->witness_is);
        }
    }
    pair_run(DETECTION_MS + 100);
    expect_commit(n);
    expect_commit(n);
}

bool pair_loss_is_called_survivable(const struct node *lost)
{
    for (unsigned i = 0; i < sim.n; i++) {
        struct journal_witness_status witness;
        struct journal_status status;

        journal_status(sim.nodes[i].j, &status);
        journal_witness_status(sim.nodes[i].j, &witness);
        if (status.open && status.present_votes > status.quorum && witness.writing[pair_other(lost)->id]) {
            return true;
        }
    }
    return false;
}

void pair_check_forecast(struct node *lost)
{
    bool survivable = pair_loss_is_called_survivable(lost);

    pair_crash(lost, DETECTION_MS);
    if (survivable) {
        sim.stats.forecasts++;
        pair_expect_takeover(pair_other(lost), DETECTION_MS + 3000 + 20 * sim.witness_write_ms);
    }
}
