/* Tests how a node finds out that its disk is slow, and what it does then. See rule A18 in docs/dev/rules.md.
 */
#include "tests/unit/journal_kit.h"

#define SLOW_FLAGS (6 << 3) /* in a HELLO: a write takes 3 s */

static struct journal_disk own_disk(const struct kit *k)
{
    return journal_disk_of(k->j, k->config.node);
}

/* Time passes, in which the other nodes acknowledge the entries up to `index`. */
static void pass_with_acks(struct kit *k, uint64_t ms, uint64_t index)
{
    for (uint64_t end = k->now + ms; k->now < end; kit_forget(k)) {
        kit_wait(k, 100);
        for (uint32_t node = 2; node <= k->n; node++) {
            kit_ack(k, node, k->j->promise.term, index);
        }
    }
}

/* The next write, whatever causes it, takes this long. */
static void write_takes(struct kit *k, uint64_t ms)
{
    k->hold = true;
    for (int i = 0; k->pending == 0; i++) {
        assert_true(i < 200);
        pass_with_acks(k, 100, k->commit);
    }
    pass_with_acks(k, ms, k->commit);
    kit_persisted(k, JOURNAL_PERSIST_OK);
}

static void hear_slow(struct kit *k, uint32_t from, uint8_t flags)
{
    struct jmsg m = kit_from(k, from, JMSG_HELLO, 0, k->j->promise.term);

    m.hello.flags = flags | SLOW_FLAGS;
    kit_hear(k, &m);
}

static void lead(struct kit *k, unsigned nodes)
{
    kit_begin(k, 1, nodes);
    kit_elect(k, true);
}

static void one_stall_or_a_pause_of_the_daemon_does_not_make_a_disk_slow(void **unused)
{
    struct kit k;

    (void)unused;
    lead(&k, 1);
    for (int i = 0; i < 5; i++) {
        write_takes(&k, 3000);
        for (int quick = 0; quick < 4; quick++) {
            write_takes(&k, 0);
        }
    }
    assert_int_equal(kit_propose(&k, "x"), RC_OK);
    k.now += 60000;
    kit_persisted(&k, JOURNAL_PERSIST_OK);
    assert_int_equal(own_disk(&k).write_ms, 0);
    kit_end(&k);
}

static void an_idle_node_finds_its_slow_disk_and_trusts_it_again_after_a_minute(void **unused)
{
    struct kit k;
    uint64_t begin;

    (void)unused;
    lead(&k, 1);
    begin = k.now;
    write_takes(&k, 3000);
    write_takes(&k, 3000);
    assert_in_range(k.now - begin, 6000, 18000);
    assert_int_equal(own_disk(&k).write_ms, 3000);
    k.hold = false;
    pass_with_acks(&k, 59000, 0);
    assert_int_not_equal(own_disk(&k).write_ms, 0);
    pass_with_acks(&k, 2000, 0);
    assert_int_equal(own_disk(&k).write_ms, 0);
    kit_end(&k);
}

static void a_slow_coordinator_hands_over_once_a_quick_voter_has_all_entries(void **unused)
{
    struct kit k;
    uint64_t before;

    (void)unused;
    lead(&k, 2);
    write_takes(&k, 3000);
    before = k.commit;
    assert_int_equal(kit_propose(&k, "x"), RC_OK);
    pass_with_acks(&k, 2500, before);
    assert_true(journal_is_coordinator(k.j));
    assert_int_equal(kit_propose(&k, "y"), RC_BUSY);
    kit_ack(&k, 2, k.j->promise.term, before + 1);
    assert_false(journal_is_coordinator(k.j));
    kit_end(&k);
}

static void a_slow_coordinator_stays_if_the_others_are_slow_too(void **unused)
{
    struct kit k;

    (void)unused;
    lead(&k, 2);
    k.hold = true;
    for (int i = 0; i < 10; i++) {
        hear_slow(&k, 2, 0);
        assert_int_equal(kit_propose(&k, "x"), RC_OK);
        write_takes(&k, 1500);
        kit_ack(&k, 2, k.j->promise.term, jlog_last(&k.j->log));
    }
    assert_true(own_disk(&k).write_ms != 0 && journal_is_coordinator(k.j));
    kit_end(&k);
}

static void a_quick_node_does_not_wait_for_a_slow_one_to_stand(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 2, 2);
    hear_slow(&k, 1, HELLO_SEARCHING | HELLO_WILLING);
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    kit_end(&k);
}

static void a_slow_node_stands_only_if_no_quick_one_does(void **unused)
{
    struct kit k;
    uint64_t begin;

    (void)unused;
    lead(&k, 2);
    write_takes(&k, 6000);
    assert_int_equal(k.j->role, JOURNAL_SEARCH);
    for (begin = k.now; k.j->role == JOURNAL_SEARCH; kit_forget(&k)) {
        assert_true(k.now < begin + 20000);
        kit_wait(&k, 100);
        kit_hello(&k, 2, k.j->promise.term, jlog_last_term(&k.j->log), jlog_last(&k.j->log));
    }
    assert_true(k.now > begin + 2000);
    kit_end(&k);
}

static void a_coordinator_waits_for_a_slow_disk_only_if_it_needs_it(void **unused)
{
    (void)unused;
    for (unsigned nodes = 2; nodes <= 3; nodes++) {
        struct kit k;

        lead(&k, nodes);
        hear_slow(&k, 2, 0);
        assert_int_equal(kit_propose(&k, "x"), RC_OK);
        pass_with_acks(&k, 4000, k.commit);
        assert_int_equal(journal_is_coordinator(k.j), nodes == 2);
        kit_end(&k);
    }
}

static void a_report_outlasts_a_silence_but_not_the_nodes_other_messages(void **unused)
{
    struct kit k;

    (void)unused;
    lead(&k, 3);
    hear_slow(&k, 2, 0);
    k.now += 20000;
    kit_ack(&k, 2, k.j->promise.term, k.commit);
    assert_int_equal(journal_disk_of(k.j, 2).write_ms, 3000);
    pass_with_acks(&k, 5000, k.commit);
    assert_int_equal(journal_disk_of(k.j, 2).write_ms, 0);
    kit_end(&k);
}

static void a_hung_follower_answers_heartbeats_but_acknowledges_and_collects_nothing(void **unused)
{
    struct kit k;
    struct jlog l;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "open");
    kit_follow(&k, 2, 1, &l, 1);
    k.hold = true;
    for (uint64_t last = 2; last < 300; last++) {
        kit_wait(&k, 100);
        kit_write(&l, 1, JOURNAL_DATA, "x");
        kit_append(&k, 2, 1, &l, last - 1, last, last - 1);
        kit_forget(&k);
        kit_append(&k, 2, 1, &l, last, last, last);
        assert_true(kit_sent(&k, JMSG_ACK, &m) && m.ack.ok);
        assert_true(m.ack.index == 1 && m.ack.stamp == k.now);
    }
    assert_true(own_disk(&k).is_hung);
    assert_in_range(jlog_last(&k.j->log), 2, 102);
    jlog_fini(&l);
    kit_end(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_stall_or_a_pause_of_the_daemon_does_not_make_a_disk_slow),
        cmocka_unit_test(an_idle_node_finds_its_slow_disk_and_trusts_it_again_after_a_minute),
        cmocka_unit_test(a_slow_coordinator_hands_over_once_a_quick_voter_has_all_entries),
        cmocka_unit_test(a_slow_coordinator_stays_if_the_others_are_slow_too),
        cmocka_unit_test(a_quick_node_does_not_wait_for_a_slow_one_to_stand),
        cmocka_unit_test(a_slow_node_stands_only_if_no_quick_one_does),
        cmocka_unit_test(a_coordinator_waits_for_a_slow_disk_only_if_it_needs_it),
        cmocka_unit_test(a_report_outlasts_a_silence_but_not_the_nodes_other_messages),
        cmocka_unit_test(a_hung_follower_answers_heartbeats_but_acknowledges_and_collects_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
