/*
 * Tests the witness, a shared disk that has a tie-breaking vote and stores a copy of the journal (the
 * replicated log). The copy must remain usable if the node that writes it crashes at any point. A node with
 * an outdated journal must never get the witness's vote. See rule A12 in docs/dev/rules.md.
 */
#include "tests/unit/journal_kit.h"

#define ENTRIES 12
#define BYTES   60000 /* of each: several writes for a copy */

struct bench {
    struct kit k;
    uint8_t *disk;
    uint64_t io_ms;       /* that each takes */
    uint64_t seq;         /* of the last I/O that was answered */
    struct wit_head head; /* as others would read it now */
};

static void read_head(struct bench *b)
{
    struct wit_label l;

    if (wit_decode_label(b->disk, &l)) {
        (void)wit_decode_slot(b->disk + wit_header_offset(1, 0), &l, 1, &b->head, &(uint64_t){0});
    }
}

/* One I/O reaches the disk, and the journal hears of it. False: none is under way. */
static bool complete_io(struct bench *b)
{
    struct journal_event ev = {.type = JOURNAL_EV_WITNESS_DONE};
    const struct journal_action *a = &b->k.io;
    uint8_t *place = b->disk + a->io.offset;

    if (a->io.seq == b->seq) {
        return false;
    }
    assert_true(a->io.op != JOURNAL_WITNESS_COPY); /* there is no snapshot yet */
    if (a->io.op == JOURNAL_WITNESS_WRITE) {
        memcpy(place, a->io.data, a->io.len);
        read_head(b);
    }
    b->seq = a->io.seq;
    ev.done.seq = b->seq;
    ev.done.data = place;
    assert_int_equal(kit_step(&b->k, &ev), RC_OK);
    return true;
}

/* Time passes, in which node 2 answers, and the disk once. */
static void go_on(struct bench *b)
{
    struct kit *k = &b->k;

    kit_wait(k, b->io_ms);
    kit_ack(k, 2, k->j->promise.term, jlog_last(&k->j->log));
    kit_forget(k);
    (void)complete_io(b);
}

/* The same without any other node. */
static void go_on_alone(struct bench *b)
{
    kit_wait(&b->k, b->io_ms);
    kit_forget(&b->k);
    (void)complete_io(b);
}

/* Repeats the step, and returns whether the goal was reached. */
static bool run_until(struct bench *b, void (*step)(struct bench *), bool (*goal)(const struct bench *))
{
    for (unsigned i = 0; i < 500 && !goal(b); i++) {
        step(b);
    }
    return goal(b);
}

static bool witness_votes(const struct bench *b)
{
    return jvoters_has_vote(b->k.j, JOURNAL_WITNESS_ID);
}

static bool term_is_open(const struct bench *b)
{
    return journal_is_open(b->k.j);
}

static bool writes_entries(const struct bench *b)
{
    return b->k.j->wit.busy && b->k.j->wit.doing == WIT_ENTRIES;
}

static bool loads_copy(const struct bench *b)
{
    return b->k.j->wit.busy && b->k.j->wit.attempt.reader.extent == WIT_READ_ENTRIES;
}

static void open_disk(struct bench *b)
{
    struct journal_event ev = {.type = JOURNAL_EV_WITNESS, .witness = {JOURNAL_WITNESS_MIN}};

    assert_int_equal(kit_step(&b->k, &ev), RC_OK);
}

static bool copy_is_whole(const struct bench *b)
{
    return b->head.session == b->k.config.session && b->head.copy.last == jlog_last(&b->k.j->log);
}

static void begin(struct bench *b, uint64_t io_ms, size_t bytes)
{
    char text[BYTES + 1];

    memset(b, 0, sizeof *b);
    b->io_ms = io_ms;
    b->disk = calloc(1, JOURNAL_WITNESS_MIN);
    assert_non_null(b->disk);
    memset(text, 'x', BYTES);
    text[bytes] = '\0';
    kit_begin(&b->k, 1, 2);
    kit_elect(&b->k, true);
    open_disk(b);
    assert_int_equal(kit_change(&b->k, JOURNAL_EV_MEMBER_ADD, JOURNAL_WITNESS_ID), RC_OK);
    for (unsigned i = 0; i < ENTRIES; i++) {
        assert_int_equal(kit_propose(&b->k, text), RC_OK);
        go_on(b);
    }
    assert_true(run_until(b, go_on, copy_is_whole));
}

static void end(struct bench *b)
{
    kit_end(&b->k);
    free(b->disk);
}

/* A12 */
static void a_new_journal_copy_on_the_witness_replaces_the_old_only_when_complete(void **unused)
{
    struct bench b;
    uint64_t last;
    unsigned heads = 0;

    (void)unused;
    begin(&b, 60, BYTES);
    last = b.head.copy.last;
    kit_restart(&b.k); /* the next daemon writes a copy of its own */
    open_disk(&b);
    kit_elect(&b.k, true);
    for (unsigned i = 0; i < 100 && !copy_is_whole(&b); i++) {
        uint64_t beat = b.head.beat;

        go_on(&b);
        heads += b.head.beat != beat;
        assert_true(b.head.copy.last >= last); /* were this host gone now, nothing would be lost */
    }
    assert_true(copy_is_whole(&b));
    assert_true(heads > 2); /* it went on saying that it lives */
    end(&b);
}

/* A12: header writes and reads are always due there, and must not starve the copy. */
static void copying_the_journal_to_a_slow_witness_disk_completes(void **unused)
{
    struct bench b;

    (void)unused;
    begin(&b, 150, BYTES);
    end(&b);
}

/* A12: another node may have read the batch, and would then look for later entries only after its end. */
static void entries_that_reached_the_witness_despite_a_write_error_are_not_overwritten(void **unused)
{
    uint8_t batch[WIT_BLOCK];
    uint8_t *place;
    struct bench b;

    (void)unused;
    begin(&b, 60, 1);
    assert_int_equal(kit_propose(&b.k, "first"), RC_OK);
    assert_true(run_until(&b, go_on, writes_entries));
    place = b.disk + b.k.io.io.offset;
    memcpy(place, b.k.io.io.data, b.k.io.io.len);
    open_disk(&b); /* the write reports an error, although it has reached the disk */
    memcpy(batch, place, sizeof batch);

    assert_int_equal(kit_propose(&b.k, "second"), RC_OK);
    assert_true(run_until(&b, go_on, copy_is_whole));
    assert_memory_equal(place, batch, sizeof batch);
    end(&b);
}

/* A12: both hosts reach the disk, so each seems to have a majority. */
static void the_losing_partition_reports_that_it_lacks_the_witness_vote(void **unused)
{
    struct journal_status s;
    struct bench b;

    (void)unused;
    begin(&b, 60, BYTES);
    assert_true(run_until(&b, go_on, witness_votes));
    kit_view(&b.k, false, 1, 1u);
    for (unsigned i = 0; i < 100; i++) {
        go_on_alone(&b);
    }
    journal_status(b.k.j, &s);
    assert_string_equal(s.why, "corosync has no quorum because the witness has not voted for this partition");
    end(&b);
}

/* Node 1 leads, and the witness has a vote. Node 2 follows, and has not opened the disk yet. */
static void begin_both_nodes(struct bench *one, struct bench *two)
{
    begin(one, 60, 1);
    assert_true(run_until(one, go_on, witness_votes));
    go_on(one);
    *two = (struct bench){.io_ms = one->io_ms, .disk = one->disk};
    kit_begin(&two->k, 2, 2);
    kit_follow(&two->k, 1, one->k.j->promise.term, &one->k.j->log, one->k.j->commit);
    assert_int_equal(jvoters_votes(&two->k.j->members), 3);
}

/*
 * A12, A9, A10: node 2's removal has reached the witness alone, then node 1 loses its journal. Node 2 cannot
 * know that the removal was never committed, so it must not continue by the old set: a majority is lost.
 */
static void a_node_is_not_elected_if_the_witness_records_its_removal_from_the_cluster(void **unused)
{
    struct bench one, two;

    (void)unused;
    begin_both_nodes(&one, &two);
    one.k.hold = true; /* its own disk hangs */
    assert_int_equal(kit_change(&one.k, JOURNAL_EV_MEMBER_REMOVE, 2), RC_OK);
    assert_true(run_until(&one, go_on_alone, copy_is_whole) && !journal_members_settled(one.k.j));

    open_disk(&two);
    for (unsigned i = 0; i < 200; i++) {
        kit_hello_empty(&two.k, 1, 555);
        go_on_alone(&two);
        assert_false(journal_is_coordinator(two.k.j));
    }
    assert_int_equal(jlog_last(&two.k.j->log), jlog_last(&one.k.j->log));
    assert_null(kit_member(&two.k, 2));
    kit_end(&two.k);
    end(&one);
}

/*
 * A12: node 2 and the witness would have to commit node 1's removal, but only a member writes to the witness.
 */
static void a_coordinator_steps_down_before_it_is_removed_from_the_cluster(void **unused)
{
    struct bench one, two;

    (void)unused;
    begin_both_nodes(&one, &two);
    assert_int_equal(kit_change(&one.k, JOURNAL_EV_MEMBER_REMOVE, 1), RC_BUSY);
    assert_false(journal_is_coordinator(one.k.j));
    assert_non_null(kit_member(&one.k, 1));
    kit_end(&two.k);
    end(&one);
}

/* Opens the disk, and returns whether the node commits in a term of its own with only the witness. */
static bool is_elected_alone(struct bench *b)
{
    open_disk(b);
    kit_view(&b->k, true, 1, (unsigned)b->k.config.node);
    return run_until(b, go_on_alone, term_is_open) && journal_is_coordinator(b->k.j);
}

/* A12: node 1 crashes when only its own disk has node 2's removal. Node 2 continues, and fails later. */
static void an_uncommitted_node_removal_is_undone_if_that_node_was_elected_meanwhile(void **unused)
{
    struct bench one, two;

    (void)unused;
    begin_both_nodes(&one, &two);
    assert_int_equal(kit_change(&one.k, JOURNAL_EV_MEMBER_REMOVE, 2), RC_OK);
    kit_restart(&one.k);
    assert_null(kit_member(&one.k, 2));
    assert_true(is_elected_alone(&two));

    assert_true(is_elected_alone(&one));
    assert_true(one.k.j->promise.term > two.k.j->promise.term);
    assert_non_null(kit_member(&one.k, 2));
    kit_end(&two.k);
    end(&one);
}

/* A12: the disk has more areas than the first read covers, and an unknown node uses the last one. */
static void an_election_reads_the_header_of_every_node_slot_on_a_large_witness(void **unused)
{
    struct wit_head head = {.node = WIT_NODES, .session = 1, .beat = 2, .promise = 50};
    struct buf block = BUF_INIT;
    struct bench one, two;
    struct wit_label label;

    (void)unused;
    begin_both_nodes(&one, &two);
    assert_true(wit_decode_label(one.disk, &label));
    label.half = (JOURNAL_WITNESS_MIN - WIT_AREAS) / WIT_NODES / 2 / WIT_BLOCK * WIT_BLOCK;
    label.slots = WIT_NODES;
    memset(one.disk, 0, WIT_AREAS);
    wit_encode_label(&block, &label);
    memcpy(one.disk, block.data, block.len);
    head.incarnation = label.incarnation;
    wit_encode_header(&block, &head);
    memcpy(one.disk + wit_header_offset(WIT_NODES, head.beat), block.data, block.len);

    assert_true(is_elected_alone(&two));
    assert_true(two.k.j->promise.term > head.promise);
    buf_fini(&block);
    kit_end(&two.k);
    end(&one);
}

/* A12: node 1 is frozen, along with its clock, while the witness elects node 2. */
static void an_old_coordinator_commits_nothing_after_the_witness_elects_another_node(void **unused)
{
    struct bench one, two;
    uint64_t commit;

    (void)unused;
    begin_both_nodes(&one, &two);
    assert_true(is_elected_alone(&two));

    commit = one.k.j->commit;
    one.io_ms = 1;
    assert_int_equal(kit_propose(&one.k, "late"), RC_OK);
    for (unsigned i = 0; i < 30; i++) {
        go_on_alone(&one);
    }
    assert_int_equal(one.k.j->commit, commit);
    assert_false(journal_is_coordinator(one.k.j));
    kit_end(&two.k);
    end(&one);
}

/* Appends an entry to node 1's log, and writes all that its header lacks directly after the header's end. */
static void overwrite_last_batch(struct bench *one, const char *text)
{
    const struct wit_copy *copy = &one->head.copy;
    struct buf batch = BUF_INIT;

    assert_int_equal(kit_propose(&one->k, text), RC_OK);
    (void)wit_encode_entry_batch(&batch, copy, &one->k.j->log);
    memcpy(one->disk + wit_area_offset(&one->k.j->wit, 1, copy->half, copy->end), batch.data, batch.len);
    buf_fini(&batch);
}

static void expect_to_load_log(struct bench *two, const struct jlog *log)
{
    for (unsigned i = 0; i < 500 && jlog_last(&two->k.j->log) < jlog_last(log); i++) {
        go_on_alone(two);
    }
    assert_true(hash_eq(jlog_last_chain(&two->k.j->log), jlog_last_chain(log)));
}

/* A12: node 1 behaves like version 0.1.0 after a failed write. */
static void a_node_rereads_journal_entries_that_its_peer_rewrote_on_the_witness(void **unused)
{
    struct bench one, two;

    (void)unused;
    begin_both_nodes(&one, &two);
    open_disk(&two);
    kit_view(&two.k, true, 1, 2U);
    overwrite_last_batch(&one, "first");
    expect_to_load_log(&two, &one.k.j->log);
    overwrite_last_batch(&one, "second");
    expect_to_load_log(&two, &one.k.j->log);
    kit_end(&two.k);
    end(&one);
}

/* A12: while node 2's read hangs, it acknowledges an entry of a later term, which may be committed. */
static void a_delayed_witness_read_does_not_overwrite_newer_local_journal_entries(void **unused)
{
    struct bench one, two;
    struct jlog *log;
    uint64_t term;

    (void)unused;
    begin_both_nodes(&one, &two);
    open_disk(&two);
    kit_view(&two.k, true, 1, 2U);
    overwrite_last_batch(&one, "never committed");
    assert_true(run_until(&two, go_on_alone, loads_copy));

    log = &one.k.j->log;
    term = two.k.j->promise.term + 1;
    jlog_cut(log, jlog_last(log));
    kit_write(log, term, JOURNAL_OPEN, "");
    kit_view(&two.k, true, 2, 1U, 2U);
    kit_follow(&two.k, 1, term, log, two.k.j->commit);
    assert_int_equal(jlog_last_term(&two.k.j->log), term);

    kit_view(&two.k, false, 1, 2U);
    assert_true(wit_may_load_copy(two.k.j));
    assert_true(complete_io(&two));
    assert_int_equal(jlog_last_term(&two.k.j->log), term);
    kit_end(&two.k);
    end(&one);
}

/* The witness counts as failed and says why, so that an operator can force quorum. */
static void expect_no_vote_from_damaged_copy(struct bench *two)
{
    static const uint32_t evicted[] = {1, JOURNAL_WITNESS_ID};
    struct journal_event force = {.type = JOURNAL_EV_FORCE, .force = {.given = evicted, .n = 2}};
    struct journal_witness_status status;

    assert_false(is_elected_alone(two));
    journal_witness_status(two->k.j, &status);
    assert_false(status.here);
    assert_non_null(strstr(status.why, "that node 1 wrote to the witness disk is unusable"));
    assert_int_equal(kit_step(&two->k, &force), RC_OK);
    assert_true(journal_is_coordinator(two->k.j));
}

/* A12: node 1's header describes a newer snapshot, but the disk has other bytes there. */
static void a_witness_with_a_corrupt_journal_snapshot_does_not_grant_its_vote(void **unused)
{
    struct buf block = BUF_INIT;
    struct bench one, two;
    struct wit_copy *copy = &one.head.copy;

    (void)unused;
    begin_both_nodes(&one, &two);
    copy->gen++;
    copy->snapshot.index = copy->last = jlog_last(&two.k.j->log) + 1;
    copy->snapshot.term = copy->last_term;
    copy->snapshot.size = copy->end = WIT_BLOCK;
    one.head.beat++;
    wit_encode_header(&block, &one.head);
    memcpy(one.disk + wit_header_offset(1, one.head.beat), block.data, block.len);

    expect_no_vote_from_damaged_copy(&two);
    buf_fini(&block);
    kit_end(&two.k);
    end(&one);
}

/* A12 */
static void a_witness_with_corrupt_journal_entries_does_not_grant_its_vote(void **unused)
{
    struct bench one, two;
    const struct wit_copy *copy = &one.head.copy;

    (void)unused;
    begin_both_nodes(&one, &two);
    assert_int_equal(kit_propose(&one.k, "node 2 lacks this"), RC_OK);
    assert_true(run_until(&one, go_on, copy_is_whole));
    memset(one.disk + wit_area_offset(&one.k.j->wit, 1, copy->half, copy->end - WIT_BLOCK), 0, WIT_BLOCK);

    expect_no_vote_from_damaged_copy(&two);
    kit_end(&two.k);
    end(&one);
}

/* A12: the command is the first event after the disk has hung for a minute. */
static void a_witness_that_has_timed_out_does_not_block_a_forced_quorum(void **unused)
{
    static const uint32_t evicted[] = {1, JOURNAL_WITNESS_ID};
    struct journal_event force = {.type = JOURNAL_EV_FORCE, .force = {.given = evicted, .n = 2}};
    struct bench one, two;

    (void)unused;
    begin_both_nodes(&one, &two);
    open_disk(&two);
    kit_view(&two.k, false, 1, 2U);
    go_on_alone(&two);
    assert_int_equal(kit_step(&two.k, &force), RC_REFUSED);
    two.k.now += 60000;
    assert_int_equal(kit_step(&two.k, &force), RC_OK);
    kit_end(&two.k);
    end(&one);
}

/* A12: node 1 requests term 5, and its log ends with entry 10 of term 3. */
static void the_witness_votes_only_for_a_node_with_a_new_term_and_an_up_to_date_log(void **unused)
{
    static const struct {
        struct wit_slot second, third;
        struct wit_decision expected;
    } cases[] = {
        {{0}, {0}, {WIT_GRANT, 0}},
        {{WIT_SLOT_KNOWN, 4, {3, 10}}, {WIT_SLOT_KNOWN, 2, {2, 99}}, {WIT_GRANT, 0}},
        {{WIT_SLOT_KNOWN, 5, {3, 10}}, {0}, {WIT_REFUSE, 2}},
        {{WIT_SLOT_KNOWN, 4, {3, 10}}, {WIT_SLOT_UNKNOWN, 0, {0, 0}}, {WIT_REFUSE, 3}},
        {{WIT_SLOT_KNOWN, 3, {3, 11}}, {WIT_SLOT_UNKNOWN, 4, {4, 12}}, {WIT_LOAD, 2}},
        {{WIT_SLOT_KNOWN, 4, {4, 9}}, {WIT_SLOT_KNOWN, 3, {3, 11}}, {WIT_LOAD, 2}},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct wit_facts facts = {
            1, 5, {3, 10}, {[1] = {WIT_SLOT_KNOWN, 5, {3, 10}}, cases[i].second, cases[i].third}};
        struct wit_decision d = wit_decide(&facts);

        assert_int_equal(d.verdict, cases[i].expected.verdict);
        assert_int_equal(d.node, cases[i].expected.node);
    }
}

/* ---- the witness stands in for a node (A17) ---- */

/* Time passes, in which all nodes in the view answer. */
static void nodes_answer(struct bench *b)
{
    struct kit *k = &b->k;

    kit_wait(k, b->io_ms);
    for (uint32_t node = 2; node <= k->n; node++) {
        if (journal_in_view(k->j, node)) {
            kit_ack(k, node, k->j->promise.term, jlog_last(&k->j->log));
        }
    }
    kit_forget(k);
}

static void all_answer(struct bench *b)
{
    nodes_answer(b);
    (void)complete_io(b);
}

static bool node_3_is_suspended(const struct bench *b)
{
    return kit_member(&b->k, 3)->rests;
}

static bool node_4_is_suspended(const struct bench *b)
{
    return kit_member(&b->k, 4)->rests;
}

static void begin_with_nodes(struct bench *b, unsigned nodes, struct journal_stand_in stand_in)
{
    *b = (struct bench){.io_ms = 20, .disk = calloc(1, JOURNAL_WITNESS_MIN)};
    assert_non_null(b->disk);
    kit_begin(&b->k, 1, nodes);
    kit_elect(&b->k, true);
    open_disk(b);
    assert_int_equal(kit_change(&b->k, JOURNAL_EV_MEMBER_ADD, JOURNAL_WITNESS_ID), RC_OK);
    journal_set_stand_in(b->k.j, stand_in);
    for (unsigned i = 0; i < 100; i++) {
        all_answer(b);
    }
    assert_true(copy_is_whole(b));
    assert_int_equal(witness_votes(b), nodes % 2 == 0);
}

static void a_node_leaves_only_after_the_witness_has_taken_its_vote(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_nodes(&b, 3, (struct journal_stand_in){.allowed = true});
    for (unsigned i = 0; kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 3) == RC_BUSY; i++) {
        assert_true(i < 100);
        assert_true(jvoters_votes(&b.k.j->members) >= 3); /* never only nodes 1 and 2 */
        all_answer(&b);
    }
    assert_true(witness_votes(&b) && node_3_is_suspended(&b) && journal_members_settled(b.k.j));
    end(&b);
}

/* With a usable witness, a cold start must not need node 1. */
static void two_nodes_that_leave_at_once_wait_only_for_a_witness_that_answers(void **unused)
{
    (void)unused;
    for (int answers = 0; answers <= 1; answers++) {
        struct bench b;

        begin_with_nodes(&b, 3, (struct journal_stand_in){.allowed = true});
        assert_int_equal(kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
        for (unsigned i = 0; kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 3) == RC_BUSY; i++) {
            assert_true(i < 200);
            nodes_answer(&b);
            if (answers && i > 10) {
                (void)complete_io(&b);
            }
        }
        assert_int_equal(jvoters_votes(&b.k.j->members), answers ? 3 : 1);
        assert_int_equal(witness_votes(&b), answers);
        end(&b);
    }
}

static void an_absent_node_keeps_its_vote_unless_it_is_off_and_the_level_allows_it(void **unused)
{
    static const struct {
        struct journal_stand_in stand_in;
        bool is_suspended;
    } cases[] = {{{.allowed = true, .off = 1 << 2}, true},
                 {{.allowed = true, .off = 1 << 1}, false},
                 {{.off = 1 << 2}, false}};

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;

        begin_with_nodes(&b, 3, cases[i].stand_in);
        kit_view(&b.k, true, 2, 1U, 2U);
        assert_int_equal(run_until(&b, all_answer, node_3_is_suspended), cases[i].is_suspended);
        assert_int_equal(witness_votes(&b), cases[i].is_suspended);
        end(&b);
    }
}

/* Nodes 1 and 2 would otherwise lose quorum, with two of four votes. */
static void a_witness_that_has_just_failed_gets_no_vote(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_nodes(&b, 3, (struct journal_stand_in){.allowed = true, .off = 1 << 2});
    kit_view(&b.k, true, 2, 1U, 2U);
    assert_false(run_until(&b, nodes_answer, witness_votes));
    assert_true(journal_is_open(b.k.j) && !node_3_is_suspended(&b));
    end(&b);
}

static void a_vote_is_not_restored_between_two_suspensions(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_nodes(&b, 4, (struct journal_stand_in){.allowed = true, .off = 3 << 2});
    kit_view(&b.k, true, 2, 1U, 2U);
    assert_true(run_until(&b, all_answer, node_3_is_suspended));
    for (unsigned i = 0; !node_4_is_suspended(&b); i++) {
        assert_true(i < 100 && witness_votes(&b));
        assert_int_not_equal(kit_change(&b.k, JOURNAL_EV_MEMBER_WAKE, 3), RC_OK);
        all_answer(&b);
    }
    end(&b);
}

/* Node 1 leaves just as node 3 returns, while node 2 is off. */
static void the_witness_never_becomes_the_only_voter(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_nodes(&b, 3, (struct journal_stand_in){.allowed = true, .off = 3 << 1});
    kit_view(&b.k, true, 2, 1U, 2U);
    assert_true(run_until(&b, all_answer, node_3_is_suspended));
    all_answer(&b);
    kit_view(&b.k, true, 2, 1U, 3U);
    for (unsigned i = 0; i < 50; i++) {
        kit_hello(&b.k, 3, b.k.j->promise.term, 0, 0);
        (void)kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 1);
        go_on_alone(&b);
    }
    assert_true(jvoters_self(b.k.j) && jvoters_has_vote(b.k.j, 2) && witness_votes(&b));
    end(&b);
}

static bool node_1_is_suspended(const struct bench *b)
{
    return kit_member(&b->k, 1)->rests && journal_members_settled(b->k.j);
}

/* A16: both voting nodes are destroyed during node 1's maintenance. */
static void a_node_whose_vote_the_witness_took_can_force_quorum(void **unused)
{
    static const uint32_t evicted[] = {2, 3};
    struct journal_event force = {.type = JOURNAL_EV_FORCE, .force = {.given = evicted, .n = 2}};
    struct bench b;

    (void)unused;
    begin_with_nodes(&b, 3, (struct journal_stand_in){.allowed = true});
    assert_int_equal(kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    assert_true(run_until(&b, all_answer, node_1_is_suspended));
    kit_view(&b.k, true, 1, 1U);
    assert_false(run_until(&b, go_on_alone, term_is_open));
    assert_int_equal(kit_step(&b.k, &force), RC_OK);
    assert_true(run_until(&b, go_on_alone, term_is_open));
    assert_true(jvoters_self(b.k.j));
    end(&b);
}

/* ---- the witness stands in for a slow node (A18) ---- */

static void report_slow_node_3(struct bench *b)
{
    struct jmsg m = kit_from(&b->k, 3, JMSG_HELLO, 0, b->k.j->promise.term);

    m.hello.flags = 6 << 3; /* a write takes 3 s */
    kit_hear(&b->k, &m);
}

static void all_answer_and_node_3_is_slow(struct bench *b)
{
    report_slow_node_3(b);
    all_answer(b);
}

static void only_nodes_answer_and_node_3_is_slow(struct bench *b)
{
    report_slow_node_3(b);
    nodes_answer(b);
}

static bool node_3_votes(const struct bench *b)
{
    return jvoters_has_vote(b->k.j, 3);
}

static void begin_with_slow_node_3(struct bench *b)
{
    begin_with_nodes(b, 3, (struct journal_stand_in){.allowed = true, .for_slow_disks = true});
    assert_true(run_until(b, all_answer_and_node_3_is_slow, node_3_is_suspended));
    assert_true(witness_votes(b));
    assert_false(run_until(b, all_answer_and_node_3_is_slow, node_3_votes));
}

static void a_slow_node_has_no_vote_even_after_a_crash_until_it_recovers(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_slow_node_3(&b);
    kit_view(&b.k, true, 2, 1U, 3U);
    journal_set_stand_in(b.k.j,
                         (struct journal_stand_in){.allowed = true, .for_slow_disks = true, .off = 1 << 1});
    assert_false(run_until(&b, all_answer_and_node_3_is_slow, node_3_votes));
    assert_true(run_until(&b, all_answer, node_3_votes));
    end(&b);
}

static void a_slow_node_votes_again_if_the_witness_fails_or_a_quick_node_leaves(void **unused)
{
    struct bench b;

    (void)unused;
    begin_with_slow_node_3(&b);
    assert_true(run_until(&b, only_nodes_answer_and_node_3_is_slow, node_3_votes));
    end(&b);
    begin_with_slow_node_3(&b);
    for (unsigned i = 0; kit_change(&b.k, JOURNAL_EV_MEMBER_LEAVES, 2) == RC_BUSY; i++) {
        assert_true(i < 100);
        all_answer_and_node_3_is_slow(&b);
    }
    assert_true(node_3_votes(&b) && witness_votes(&b) && kit_member(&b.k, 2)->rests);
    end(&b);
}

/* Polls a node's header every 100 ms for this long, and returns whether the node still counts as running. */
static bool poll_header(struct journal *j, struct wit_peer *p, uint64_t beat, uint64_t for_ms)
{
    const struct wit_head head = {.node = 2, .session = 1, .beat = beat};

    for (uint64_t end_ms = j->now_ms + for_ms; j->now_ms < end_ms;) {
        j->wit.asked_ms = j->now_ms += 100;
        wit_track_heartbeat(j, p, &head);
        p->head = head;
    }
    return p->writing;
}

static void a_nodes_own_pause_does_not_make_it_wait_longer_for_a_dead_peer(void **unused)
{
    struct wit_peer peer = {0};
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 2);
    assert_false(poll_header(k.j, &peer, 1, 8000));
    assert_true(poll_header(k.j, &peer, 2, 8000)); /* the peer's path to the disk is slow */
    assert_true(poll_header(k.j, &peer, 3, 100));
    k.j->now_ms += 8000;
    assert_false(poll_header(k.j, &peer, 60, 2000));
    kit_end(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_journal_copy_on_the_witness_replaces_the_old_only_when_complete),
        cmocka_unit_test(copying_the_journal_to_a_slow_witness_disk_completes),
        cmocka_unit_test(entries_that_reached_the_witness_despite_a_write_error_are_not_overwritten),
        cmocka_unit_test(a_nodes_own_pause_does_not_make_it_wait_longer_for_a_dead_peer),
        cmocka_unit_test(the_losing_partition_reports_that_it_lacks_the_witness_vote),
        cmocka_unit_test(a_node_is_not_elected_if_the_witness_records_its_removal_from_the_cluster),
        cmocka_unit_test(a_coordinator_steps_down_before_it_is_removed_from_the_cluster),
        cmocka_unit_test(an_uncommitted_node_removal_is_undone_if_that_node_was_elected_meanwhile),
        cmocka_unit_test(an_election_reads_the_header_of_every_node_slot_on_a_large_witness),
        cmocka_unit_test(an_old_coordinator_commits_nothing_after_the_witness_elects_another_node),
        cmocka_unit_test(a_node_rereads_journal_entries_that_its_peer_rewrote_on_the_witness),
        cmocka_unit_test(a_delayed_witness_read_does_not_overwrite_newer_local_journal_entries),
        cmocka_unit_test(a_witness_with_a_corrupt_journal_snapshot_does_not_grant_its_vote),
        cmocka_unit_test(a_witness_with_corrupt_journal_entries_does_not_grant_its_vote),
        cmocka_unit_test(a_witness_that_has_timed_out_does_not_block_a_forced_quorum),
        cmocka_unit_test(the_witness_votes_only_for_a_node_with_a_new_term_and_an_up_to_date_log),
        cmocka_unit_test(a_node_leaves_only_after_the_witness_has_taken_its_vote),
        cmocka_unit_test(two_nodes_that_leave_at_once_wait_only_for_a_witness_that_answers),
        cmocka_unit_test(an_absent_node_keeps_its_vote_unless_it_is_off_and_the_level_allows_it),
        cmocka_unit_test(a_witness_that_has_just_failed_gets_no_vote),
        cmocka_unit_test(a_vote_is_not_restored_between_two_suspensions),
        cmocka_unit_test(the_witness_never_becomes_the_only_voter),
        cmocka_unit_test(a_node_whose_vote_the_witness_took_can_force_quorum),
        cmocka_unit_test(a_slow_node_has_no_vote_even_after_a_crash_until_it_recovers),
        cmocka_unit_test(a_slow_node_votes_again_if_the_witness_fails_or_a_quick_node_leaves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
