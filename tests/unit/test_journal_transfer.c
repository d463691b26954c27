/*
 * Tests how lagging nodes catch up with the journal (the replicated log). The leader sends them the missing
 * entries, or a snapshot of the cluster state in chunks. Every node receives these messages, so data that
 * several nodes lack is sent only once. See rule A7 in docs/dev/rules.md.
 */
#include "journal_kit.h"

#define PIECE ((size_t)48 * 1024)

static uint8_t blob[3 * PIECE];

static struct hash digest(void)
{
    return hash_bytes((struct hash){0, 0}, blob, sizeof blob);
}

static void send_piece(struct kit *k, uint32_t to, size_t number)
{
    struct jmsg m = kit_from(k, 2, JMSG_SNAPSHOT, to, 5);

    m.snapshot.incarnation = kit_member(k, to)->incarnation;
    m.snapshot.meta = (struct journal_snapshot){.index = 50,
                                                .term = 4,
                                                .chain = {4, 4},
                                                .size = sizeof blob,
                                                .digest = digest(),
                                                .members = k->j->snapshot.members};
    m.snapshot.offset = number * PIECE;
    m.snapshot.data = blob + m.snapshot.offset;
    m.snapshot.len = PIECE;
    kit_forget(k);
    kit_hear(k, &m);
}

static void a_lagging_node_reuses_journal_snapshot_chunks_addressed_to_another_node(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    send_piece(&k, 1, 0);
    send_piece(&k, 3, 1);
    send_piece(&k, 3, 2);
    assert_int_equal(kit_count(&k, JMSG_SNAPSHOT_ACK), 0);
    assert_int_equal(k.j->snapshot.index, 0); /* only a piece that is addressed to it installs the snapshot */
    send_piece(&k, 1, 1);
    assert_int_equal(k.j->snapshot.index, 50);
    kit_end(&k);
}

/* Node 1 coordinates five nodes, and has sent nodes 4 and 5 the first piece. */
static void start_two_transfers(struct kit *k)
{
    struct journal_event taken = {.type = JOURNAL_EV_SNAPSHOT_TAKEN,
                                  .taken = {.index = 10, .size = sizeof blob, .digest = digest()}};

    kit_begin(k, 1, 5);
    k->j->config.tail_entries = 2;
    kit_elect(k, true);
    for (int i = 0; i < 9; i++) {
        assert_int_equal(kit_propose(k, "x"), RC_OK);
    }
    kit_ack(k, 2, 1, 10);
    kit_ack(k, 3, 1, 10);
    assert_int_equal(kit_step(k, &taken), RC_OK);
    for (uint32_t node = 4; node <= 5; node++) {
        struct jmsg hello = kit_from(k, node, JMSG_HELLO, 0, 0);

        hello.cluster = (struct journal_uuid){0, 0};
        kit_hear(k, &hello);
    }
}

/* Returns whether the coordinator reads another piece for that node. */
static bool acknowledge(struct kit *k, uint32_t node, size_t pieces)
{
    struct jmsg ack = kit_from(k, node, JMSG_SNAPSHOT_ACK, 1, 1);

    ack.snapshot_ack.index = 10;
    ack.snapshot_ack.offset = pieces * PIECE;
    kit_forget(k);
    kit_hear(k, &ack);
    return k->said[JOURNAL_READ_SNAPSHOT] > 0;
}

static void journal_snapshot_chunks_are_sent_to_one_lagging_node_at_a_time(void **unused)
{
    struct kit k;

    (void)unused;
    start_two_transfers(&k);
    assert_true(acknowledge(&k, 4, 1));
    assert_false(acknowledge(&k, 5, 1));
    assert_true(acknowledge(&k, 4, 2));
    (void)acknowledge(&k, 4, 3);
    assert_true(acknowledge(&k, 5, 2));
    kit_end(&k);
}

static void the_coordinator_sends_its_snapshot_to_the_next_node_if_the_first_stops_replying(void **unused)
{
    struct kit k;

    (void)unused;
    start_two_transfers(&k);
    assert_true(acknowledge(&k, 4, 1));
    assert_false(acknowledge(&k, 5, 1));
    kit_wait(&k, journal_allow_ms(k.j, k.j->config.election_ms));
    assert_true(acknowledge(&k, 5, 2));
    kit_end(&k);
}

/* Node 1 coordinates 16 nodes, and has committed ten entries without nodes 15 and 16. */
static void leave_two_behind(struct kit *k)
{
    kit_begin(k, 1, 16);
    kit_elect(k, false);
    for (uint64_t last = 1; last <= 10; last++) {
        assert_int_equal(last == 1 ? RC_OK : kit_propose(k, "x"), RC_OK);
        for (uint32_t node = 2; node <= 14; node++) {
            kit_forget(k);
            kit_ack(k, node, 1, last);
        }
    }
    assert_int_equal(k->j->commit, 10);
}

/* The node answers the message of that time with an empty log. Returns the number of entries sent in reply.
 */
static unsigned ask_for_entries(struct kit *k, uint32_t node, uint64_t stamp)
{
    struct jmsg ack = kit_from(k, node, JMSG_ACK, 1, 1), append;

    ack.ack.stamp = stamp;
    ack.ack.last_chain = ack.ack.commit_chain = k->j->log.prev_chain;
    kit_forget(k);
    kit_hear(k, &ack);
    if (!kit_sent(k, JMSG_APPEND, &append)) {
        return 0;
    }
    assert_int_equal(append.to, node);
    return append.append.n;
}

static void entries_that_two_members_lack_are_sent_only_once(void **unused)
{
    struct kit k;

    (void)unused;
    leave_two_behind(&k);
    assert_int_equal(ask_for_entries(&k, 15, k.now), 10);
    assert_int_equal(ask_for_entries(&k, 16, k.now), 0);
    kit_wait(&k, k.j->config.election_ms); /* but node 16 has missed them */
    assert_int_equal(ask_for_entries(&k, 16, k.now), 10);
    kit_end(&k);
}

static void entries_are_resent_to_a_node_that_joined_after_they_were_first_sent(void **unused)
{
    struct kit k;

    (void)unused;
    leave_two_behind(&k);
    assert_int_equal(ask_for_entries(&k, 15, k.now), 10);
    kit_wait(&k, 1);
    assert_int_equal(ask_for_entries(&k, 16, k.now), 10);
    kit_end(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lagging_node_reuses_journal_snapshot_chunks_addressed_to_another_node),
        cmocka_unit_test(journal_snapshot_chunks_are_sent_to_one_lagging_node_at_a_time),
        cmocka_unit_test(the_coordinator_sends_its_snapshot_to_the_next_node_if_the_first_stops_replying),
        cmocka_unit_test(entries_that_two_members_lack_are_sent_only_once),
        cmocka_unit_test(entries_are_resent_to_a_node_that_joined_after_they_were_first_sent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
