/* Tests that the coordinator's heartbeats are rare only while all is well, and that the others wait for them.
 */
#include "tests/unit/journal_kit.h"

static void answer(struct kit *k, uint32_t node)
{
    struct jmsg m = kit_acked(k, node, k->j->promise.term, k->j->commit);

    m.ack.stamp = k->now;
    kit_hear(k, &m);
}

/* Nodes 2 to `last_node` answer. Returns the number of heartbeats in two seconds. */
static unsigned count_heartbeats(struct kit *k, uint32_t last_node)
{
    unsigned count = 0;

    for (int i = 0; i < 200; i++) {
        kit_forget(k);
        kit_wait(k, 10);
        if (kit_count(k, JMSG_APPEND) == 0) {
            continue;
        }
        count++;
        for (uint32_t node = 2; node <= last_node; node++) {
            answer(k, node);
        }
    }
    return count;
}

static void lead_quietly(struct kit *k)
{
    kit_begin(k, 1, 3);
    kit_elect(k, true);
    k->quiet_ms = 400;
    (void)count_heartbeats(k, 3);
}

static void heartbeats_are_rare_only_while_they_may_be(void **unused)
{
    struct kit k;

    (void)unused;
    lead_quietly(&k);
    assert_int_equal(count_heartbeats(&k, 3), 4);
    k.quiet_ms = 0;
    assert_int_equal(count_heartbeats(&k, 3), 20);
    kit_end(&k);
}

static void a_member_that_stops_answering_brings_the_heartbeats_back(void **unused)
{
    struct kit k;

    (void)unused;
    lead_quietly(&k);
    (void)count_heartbeats(&k, 2);
    assert_int_equal(count_heartbeats(&k, 2), 20);
    kit_view(&k, true, 2, 1, 2); /* its host is off now */
    (void)count_heartbeats(&k, 2);
    assert_int_equal(count_heartbeats(&k, 2), 4);
    kit_end(&k);
}

static void an_entry_that_is_not_committed_brings_the_heartbeats_back(void **unused)
{
    struct kit k;

    (void)unused;
    lead_quietly(&k);
    assert_int_equal(kit_propose(&k, "x"), RC_OK);
    kit_forget(&k);
    kit_wait(&k, 300);
    assert_in_range(kit_count(&k, JMSG_APPEND), 2, 3);
    kit_end(&k);
}

static void a_follower_waits_for_the_announced_time_and_no_longer(void **unused)
{
    struct journal_event heartbeat = {.type = JOURNAL_EV_MESSAGE, .message.from = 1};
    struct kit leader, k;

    (void)unused;
    lead_quietly(&leader);
    kit_forget(&leader);
    kit_wait(&leader, 500);
    kit_begin(&k, 2, 3);
    kit_follow(&k, 1, leader.j->promise.term, &leader.j->log, leader.j->commit);
    heartbeat.message.data = leader.sent[0];
    heartbeat.message.len = leader.sent_len[0];
    assert_int_equal(kit_step(&k, &heartbeat), RC_OK);

    kit_wait(&k, 800);
    assert_int_equal(k.j->role, JOURNAL_FOLLOWER);
    assert_true(journal_is_in_contact(k.j, k.now));
    assert_false(journal_heard_lately(k.j, k.now)); /* C2: it starts no job now */
    kit_wait(&k, 1);
    assert_int_equal(k.j->role, JOURNAL_SEARCH);
    kit_end(&k);
    kit_end(&leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(heartbeats_are_rare_only_while_they_may_be),
        cmocka_unit_test(a_member_that_stops_answering_brings_the_heartbeats_back),
        cmocka_unit_test(an_entry_that_is_not_committed_brings_the_heartbeats_back),
        cmocka_unit_test(a_follower_waits_for_the_announced_time_and_no_longer),
    };

    return cmocka_run_group_tests_name("journal quiet", tests, NULL, NULL);
}
