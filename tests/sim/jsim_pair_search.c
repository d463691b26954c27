/*
 * Two searches for faults that only matter at one moment of the witness's I/O, which faults at random times
 * rarely hit: random faults at the boundaries of I/Os, and all short sequences of failures with one delayed
 * read.
 */
#include "tests/sim/jsim_pair.h"

#include <stdio.h>

#include "journal/internal.h"

#define STEPS 60

/* ---- the faults ---- */

static void toggle_power(struct node *n)
{
    if (n->up) {
        pair_crash(n, 0);
    } else {
        pair_boot(n);
    }
}

static void restart(struct node *n)
{
    toggle_power(n);
    if (!n->up) {
        pair_boot(n);
    }
}

static void toggle_network(struct node *n)
{
    (void)n;
    pair_set_split(!pair_is_split());
}

/* The entry can reach the witness and the other node, but not its author's disk. */
static void crash_before_fsync(struct node *n)
{
    if (!pair_leads(n)) {
        return;
    }
    n->disk.hung_until = sim.now + 1000;
    pair_propose(n, 8);
    pair_run(20);
    write_fini(&n->write);
    pair_crash(n, 0);
}

static void hold_io(struct node *n)
{
    n->witness_holds_io = !n->witness_holds_io;
}

static void hold_next_copy_read(struct node *n)
{
    (void)n;
    sim.held_copy_read = sim.stats.copy_reads + 1;
}

static void release_io(struct node *n)
{
    n->witness_holds_io = n->witness_holds_answer = false;
}

static void fail_io(struct node *n)
{
    n->witness_fails_once = true;
}

static void propose(struct node *n)
{
    pair_propose(n, 8);
    pair_propose(pair_other(n), 5000);
}

static void resign(struct node *n)
{
    node_step(n, &(struct journal_event){.type = JOURNAL_EV_RESIGN});
}

static void toggle_member(struct node *n, uint32_t id)
{
    bool is_member = n->up && jvoters_find(journal_members(n->j), id) != NULL;

    node_step(n, &(struct journal_event){.type = is_member ? JOURNAL_EV_MEMBER_REMOVE : JOURNAL_EV_MEMBER_ADD,
                                         .member = {id}});
}

static void toggle_other_member(struct node *n)
{
    toggle_member(n, pair_other(n)->id);
}

static void toggle_witness_member(struct node *n)
{
    toggle_member(n, JOURNAL_WITNESS_ID);
}

static void damage(struct node *n)
{
    if (n->up || sim.removes_nodes) {
        return; /* after a node's removal, a damaged witness can be the loss of the majority */
    }
    if (chance(700)) {
        witness_damage_copy(n);
    } else {
        witness_damage_headers(n->id);
    }
}

/* ---- random faults at I/O boundaries ---- */

static void (*const faults[])(struct node *) = {
    toggle_power,
    restart,
    toggle_network,
    crash_before_fsync,
    hold_io,
    hold_next_copy_read,
    release_io,
    fail_io,
    propose,
    resign,
    toggle_other_member,
    toggle_witness_member,
    damage,
};
#define FAULTS (sizeof faults / sizeof faults[0])

static uint64_t boundaries_passed(void)
{
    return sim.stats.copy_reads + sim.stats.copy_writes + sim.stats.elections + sim.stats.resigned;
}

static void run_to_boundary(void)
{
    uint64_t kind = draw(6), end = sim.now + 500, boundary = boundaries_passed() + 1 + draw(3);

    if (kind == 0) {
        pair_run(draw(1200));
    }
    while (kind >= 3 && boundaries_passed() < boundary && run_next(end)) {
    }
    for (uint64_t items = kind % 2 * draw(8); items > 0 && run_next(end); items--) {
    }
}

static void end_passing_faults(void)
{
    sim.held_copy_read = 0;
    pair_set_split(false);
    for (struct node *n = sim.nodes; n < sim.nodes + sim.n; n++) {
        release_io(n);
        if (!n->up) {
            pair_boot(n);
        }
    }
    pair_run(3000);
}

bool pair_run_seed(uint64_t seed)
{
    void (*chosen[FAULTS])(struct node *) = {toggle_network, propose, toggle_power};
    size_t kinds;

    pair_begin(seed, seed % 2 ? 3 : 4096);
    kinds = 4 + draw(FAULTS - 3); /* with few kinds of faults, their combinations are frequent */
    for (size_t i = 3; i < kinds; i++) {
        chosen[i] = faults[draw(FAULTS)];
        sim.removes_nodes = sim.removes_nodes || chosen[i] == toggle_other_member;
    }
    for (unsigned i = 0; i < STEPS && !sim.failed; i++) {
        struct node *n = &sim.nodes[draw(2)];

        run_to_boundary();
        chosen[draw(kinds)](n);
    }
    end_passing_faults();
    pair_play_any_storage_fault();
    return !sim.failed;
}

/* ---- all short sequences ---- */

struct sequence {
    unsigned length;
    unsigned code;      /* one bit for the first coordinator, then two for each event */
    unsigned held_read; /* this read of a copy is answered only after the last event */
    unsigned messages;  /* if not 0, the last event follows the previous one after so many messages */
};

/* Returns false if the event is impossible. */
static bool play_event(unsigned event)
{
    struct node *n = event < 2 ? &sim.nodes[event] : node_coordinator();

    if (event < 2) {
        toggle_power(n);
    } else if (event == 2) {
        toggle_network(n);
    } else if (n != NULL) {
        crash_before_fsync(n);
    }
    return event != 3 || n != NULL;
}

/* Whether a node that waits for a read could now receive entries from the other. */
static bool read_races_with_messages(void)
{
    return sim.nodes[0].up && sim.nodes[1].up && !pair_is_split() &&
           (sim.nodes[0].witness_holds_answer || sim.nodes[1].witness_holds_answer);
}

/* Plays a sequence, and advances `s` to its next variant. Returns false if there is none. */
static bool play_variant(struct sequence *s)
{
    bool races = false, was_held;

    pair_begin(1, 4096);
    if (s->code % 2 != 0) {
        resign(pair_await_three_votes());
        pair_run(1300);
    }
    sim.held_copy_read = sim.stats.copy_reads + s->held_read;
    for (unsigned i = 0; i < s->length; i++) {
        uint64_t end = sim.now + 900, messages = UINT64_MAX;

        if (!play_event(s->code >> (1 + 2 * i) & 3)) {
            break;
        }
        if (i + 2 == s->length) {
            races = read_races_with_messages();
            messages = s->messages != 0 ? sim.stats.messages + s->messages : messages;
        }
        while (sim.stats.messages < messages && run_next(end)) {
        }
    }
    was_held = sim.stats.copy_reads >= sim.held_copy_read;
    release_io(&sim.nodes[0]);
    release_io(&sim.nodes[1]);
    pair_run(100);
    s->messages = races && s->messages < 16 ? s->messages + 1 : 0;
    s->held_read += s->messages == 0;
    return was_held;
}

bool pair_run_sequences(unsigned length)
{
    unsigned runs = 0;

    for (unsigned code = 0; code < 2U << (2 * length); code++) {
        struct sequence s = {.length = length, .code = code, .held_read = 1};

        for (bool more = true; more; runs++) {
            more = play_variant(&s);
            run_end();
            if (sim.failed) {
                printf("sequence %u: %s\n  replay: jsim --sequences %u --trace | tail -200\n", code,
                       sim.failure, length);
                return false;
            }
        }
    }
    printf("%u runs of %u events, 0 failed\n", runs, length);
    return true;
}
