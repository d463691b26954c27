/*
 * Tests that the cluster keeps quorum when a node leaves for a planned reboot. If too few nodes would remain,
 * the coordinator first takes the votes away from leaving and offline nodes, so that a majority needs fewer
 * votes. A returning node regains its vote when its copy of the journal (the replicated log) has caught up.
 * See rule A9 in docs/dev/rules.md.
 */
#include "tests/unit/journal_kit.h"

/*
 * A9: of two nodes, node 2 reboots. Its vote is suspended before it leaves, and restored after it has caught
 * up.
 */
static void a_planned_reboot_of_one_of_two_nodes_preserves_quorum(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 2);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_REFUSED); /* no coordinator */
    kit_elect(&k, true);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    assert_int_equal(kit_member(&k, 2)->votes, 0);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK); /* node 1 commits alone */
    kit_ack(&k, 2, 1, k.commit);
    kit_wait(&k, 200);
    kit_ack(&k, 2, 1, k.commit);
    assert_int_equal(kit_member(&k, 2)->votes, 0); /* it is still there, and on its way */
    kit_view(&k, true, 1, 1U);
    kit_wait(&k, 5000);
    assert_true(journal_is_coordinator(k.j) && journal_is_open(k.j));
    kit_view(&k, true, 2, 1U, 2U);
    m = kit_returned(&k, 2);
    kit_hear(&k, &m);
    kit_wait(&k, 100);
    assert_int_equal(kit_member(&k, 2)->votes, 1);
    kit_end(&k);
}

/* A9: the others may be silent because a ring is forming, so the time for a departure does not run out. */
static void a_request_to_leave_does_not_time_out_while_cluster_messages_are_stalled(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 2);
    kit_elect(&k, true);
    kit_wait(&k, 10);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    k.j->now_ms += 6000;
    journal_peer(k.j, 2)->heard_ms = k.j->now_ms; /* it is heard, but has not answered yet */
    assert_int_equal(jvoters_leaves(k.j, 1), RC_BUSY);
    kit_end(&k);
}

/* A9: if all others counted as away, the coordinator would leave without suspending a vote. */
static void a_stall_within_the_extended_timeouts_does_not_release_a_leaving_node(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_wait(&k, 10);
    k.j->delay.ms = 1000;
    k.j->delay.confirmed_ms = k.now;
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    kit_wait(&k, 3000);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    kit_end(&k);
}

static bool leads_while_a_ring_forms(bool node2_leaves)
{
    struct kit k;
    bool leads;

    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_wait(&k, 10);
    if (node2_leaves) {
        assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    }
    for (uint64_t end = k.now + 2 * k.j->config.commit_ms; k.now < end;) {
        k.now += 50;
        kit_forget(&k);
        kit_step(&k, &(struct journal_event){.type = JOURNAL_EV_TICK, .tick.ring_ms = 8030});
    }
    leads = journal_is_coordinator(k.j);
    kit_end(&k);
    return leads;
}

/*
 * A9: while the term stays open, the leaving node's shutdown would time out, and it would take its vote
 * along.
 */
static void the_coordinator_steps_down_if_corosync_stalls_while_a_node_is_leaving(void **unused)
{
    (void)unused;
    assert_true(leads_while_a_ring_forms(false));
    assert_false(leads_while_a_ring_forms(true));
}

/* A9: it has no vote meanwhile. */
static void a_coordinator_that_gives_up_its_vote_before_a_reboot_remains_coordinator(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 2);
    kit_elect(&k, true);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    assert_int_equal(kit_member(&k, 1)->votes, 0);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY); /* node 2 has not got it */
    kit_ack(&k, 2, 1, 2);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_OK);
    assert_true(journal_is_coordinator(k.j) && journal_is_open(k.j));
    kit_end(&k);
}

/* A9: node 2 suspended its own vote as the previous coordinator, and is still answering. */
static void a_node_that_gave_up_its_vote_to_shut_down_regains_it_only_after_restart(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 2);
    kit_elect(&k, true);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    assert_int_equal(kit_member(&k, 2)->votes, 0);
    jvoters_stays(k.j, 2); /* as for a new coordinator, whom nobody has asked */
    for (int i = 0; i < 5; i++) {
        m = i < 4 ? kit_acked(&k, 2, 1, k.commit) : kit_returned(&k, 2);
        m.ends = i < 4 ? ENDS_NOW : 0;
        kit_hear(&k, &m);
        kit_wait(&k, 100);
        assert_int_equal(kit_member(&k, 2)->votes, i < 4 ? 0 : 1);
    }
    kit_end(&k);
}

/* Node 3 has died, which changes no votes; now node 2 is rebooted, and node 1 goes on alone. */
static void node_2_is_rebooted_without_node_3(bool snapshot)
{
    struct journal_event taken = {.type = JOURNAL_EV_SNAPSHOT_TAKEN};
    struct kit k;
    struct jmsg m;

    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_view(&k, true, 2, 1U, 2U);
    for (int i = 0; i < 20; i++) {
        kit_wait(&k, 100);
        kit_ack(&k, 2, 1, k.commit);
    }
    assert_int_equal(jvoters_votes(&k.j->members), 3);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    assert_int_equal(kit_member(&k, 2)->votes, 1); /* it is needed for this */
    kit_ack(&k, 2, 1, 2);
    kit_wait(&k, 100);
    assert_int_equal(kit_member(&k, 2)->votes, 0);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK);
    kit_view(&k, true, 1, 1U);
    assert_true(journal_is_coordinator(k.j));
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_WAKE, 3), RC_REFUSED); /* node 1 would need it */
    taken.taken.index = k.commit;
    assert_int_equal(snapshot ? kit_step(&k, &taken) : RC_OK, RC_OK);
    kit_view(&k, true, 2, 1U, 2U);
    m = kit_returned(&k, 2);
    kit_hear(&k, &m);
    kit_wait(&k, 100);
    assert_int_equal(kit_member(&k, 2)->votes, 1);
    m.ack.stamp = k.now;
    m.ack.index = m.ack.last = m.ack.commit = jlog_last(&k.j->log);
    m.ack.last_chain = m.ack.commit_chain = jlog_last_chain(&k.j->log);
    kit_hear(&k, &m);
    /* Two of two or two of three: should node 2 be lost later, node 3 can help. */
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_WAKE, 3), RC_OK);
    assert_int_equal(kit_member(&k, 3)->votes, 1);
    kit_end(&k);
}

/* A9 */
static void a_planned_reboot_removes_the_vote_of_an_offline_node_first(void **unused)
{
    (void)unused;
    node_2_is_rebooted_without_node_3(false);
    node_2_is_rebooted_without_node_3(true);
}

/* Node 1 leads, and node 2 has answered it until just now. */
static void begin_without_node_3(struct kit *k)
{
    kit_begin(k, 1, 3);
    kit_elect(k, true);
    kit_view(k, true, 2, 1U, 2U);
    for (int i = 0; i < 20; i++) {
        kit_wait(k, 100);
        kit_ack(k, 2, 1, k->commit);
    }
    kit_wait(k, 1);
}

/* A9: node 2 may have just died unnoticed. Node 3 could then still return and restore quorum. */
static void quorum_is_not_lowered_for_a_reboot_until_the_leaving_node_responds(void **unused)
{
    struct kit k;

    (void)unused;
    begin_without_node_3(&k);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    kit_wait(&k, 50);
    assert_int_equal(jvoters_votes(&k.j->members), 3);
    kit_ack(&k, 2, 1, k.commit); /* it is there after all */
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    kit_end(&k);
}

/* A9: node 2 answered for a departure that was cancelled, and may have died since. */
static void a_reply_to_a_cancelled_leave_attempt_is_not_reused_for_the_next_attempt(void **unused)
{
    struct kit k;

    (void)unused;
    begin_without_node_3(&k);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_STAYS, 2), RC_OK);
    kit_wait(&k, 100);
    kit_ack(&k, 2, 1, k.commit);
    kit_wait(&k, 1);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    kit_wait(&k, 50);
    assert_int_equal(jvoters_votes(&k.j->members), 3);
    kit_end(&k);
}

/* A9: node 3's daemon hangs while corosync still lists it. Node 2 reboots, and node 1 continues alone. */
static void quorum_survives_a_planned_reboot_while_another_node_is_hung(void **unused)
{
    int rc = RC_BUSY;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    for (int i = 0; i < 30; i++) {
        kit_wait(&k, 100);
        kit_ack(&k, 2, 1, k.commit);
    }
    for (int i = 0; i < 10 && rc == RC_BUSY; i++) {
        rc = kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2);
        kit_wait(&k, 100);
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
    }
    assert_int_equal(rc, RC_OK);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    kit_view(&k, true, 2, 1U, 3U);
    kit_wait(&k, 5000);
    assert_true(journal_is_coordinator(k.j) && journal_is_open(k.j));
    kit_end(&k);
}

/*
 * A9: node 3 answers, but has not stored this term's first entry, so nothing could be committed without node
 * 2.
 */
static void a_node_may_leave_only_after_the_remaining_journals_have_caught_up(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, false);
    kit_ack(&k, 2, 1, 1);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    kit_ack(&k, 3, 1, 0);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    kit_ack(&k, 3, 1, 1);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK);
    kit_end(&k);
}

/*
 * A9: node 3 reported a longer log, but this node has followed a coordinator since. That old report must not
 * stop VMs when the coordinator is lost.
 */
static void a_node_that_has_caught_up_ignores_an_old_report_that_its_log_is_behind(void **unused)
{
    struct kit k;
    struct jlog l;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    m = kit_from(&k, 3, JMSG_HELLO, 0, 1);
    m.hello.last_term = 1;
    m.hello.last_index = 5;
    m.hello.flags = HELLO_SEARCHING;
    kit_hear(&k, &m);
    assert_true(journal_others_went_on(k.j));
    kit_wait(&k, 1);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "2");
    kit_follow(&k, 2, 1, &l, 1);
    kit_view(&k, true, 2, 1U, 3U);
    assert_false(journal_others_went_on(k.j));
    kit_hear(&k, &m); /* it still waits */
    assert_true(journal_others_went_on(k.j));
    jlog_fini(&l);
    kit_end(&k);
}

/* A9: node 3 leaves again before it has caught up, so it would vote with an empty journal. */
static void a_node_that_lost_its_raft_log_gets_no_vote_while_it_is_offline(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_hello_empty(&k, 3, 555);
    kit_ack(&k, 2, 1, 2);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    kit_view(&k, true, 2, 1U, 2U);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_WAKE, 3), RC_REFUSED);
    kit_end(&k);
}

/*
 * A9: a present node gets its vote back by catching up. During a departure, the vote would only be suspended
 * again.
 */
static void an_absent_nodes_vote_is_restored_only_while_no_node_is_leaving(void **unused)
{
    static const struct {
        bool here, leaves;
        int rc;
    } row[] = {{true, false, RC_REFUSED}, {false, true, RC_REFUSED}, {false, false, RC_OK}};

    (void)unused;
    for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
        struct kit k;

        kit_begin(&k, 1, 3);
        kit_elect(&k, true);
        kit_view(&k, true, row[i].here ? 3 : 2, 1U, 2U, 3U);
        k.j->members.v[2].votes = 0;
        k.j->members.v[2].rests = true;
        k.j->leaves_ms = row[i].leaves ? k.now : 0;
        assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_WAKE, 3), row[i].rc);
        kit_end(&k);
    }
}

/* A9: any two of three nodes can then form quorum after a power failure. */
static void a_rebooting_node_keeps_its_quorum_vote_if_the_others_are_a_majority(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK);
    kit_wait(&k, 300);
    assert_int_equal(jvoters_votes(&k.j->members), 3);
    kit_end(&k);
    kit_begin(&k, 1, 2); /* both leave: nobody goes on */
    kit_elect(&k, true);
    k.j->leaves_ms = 1;
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK);
    assert_int_equal(jvoters_votes(&k.j->members), 2);
    kit_end(&k);
}

/* What node 3 says whose disk is full: each time that it has read its journal again it asks for the
 * coordinator, tells where it stands, and fails to store what it lacks. It says nothing more until the next
 * time. */
static void has_no_room(struct kit *k)
{
    struct jmsg m;

    kit_forget(k);
    kit_hello(k, 3, 1, 1, 1);
    m = kit_from(k, 3, JMSG_ACK, 1, 1);
    m.ack.stamp = k->now;
    m.ack.last = m.ack.commit = 1;
    m.ack.last_chain = m.ack.commit_chain = jlog_at(&k->j->log, 1)->chain;
    kit_hear(k, &m);
}

/* A9: node 2 reboots while node 3's disk is full. Node 1 continues alone, as if node 3 were off. */
static void quorum_survives_a_planned_reboot_while_another_node_has_a_full_disk(void **unused)
{
    int rc = RC_BUSY;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    for (int i = 0; i < 100; i++) { /* ten seconds of a cluster that works; node 3 begins anew each second */
        kit_propose(&k, "a");
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        if (i % 10 == 0) {
            has_no_room(&k);
        }
        kit_wait(&k, 100);
    }
    assert_true(k.commit > 90);
    for (int i = 0; i < 60 && rc == RC_BUSY; i++) { /* node 2 wants to go */
        rc = kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2);
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        if (i % 10 == 0) {
            has_no_room(&k);
        }
        kit_wait(&k, 100);
    }
    assert_int_equal(rc, RC_OK);
    kit_view(&k, true, 2, 1U, 3U);
    for (int i = 0; i < 10; i++) {
        kit_wait(&k, 1000);
        if (i % 3 == 0) {
            has_no_room(&k);
        }
    }
    assert_true(journal_is_coordinator(k.j) && journal_is_open(k.j));
    kit_end(&k);
}

/* A9: late messages have just extended the timeouts. Node 3 hangs, or its disk is full. */
static void node_2_is_rebooted_after_late_messages(bool node3_answers)
{
    int rc = RC_BUSY;
    struct kit k;

    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    k.j->delay.ms = 5000;
    k.j->delay.confirmed_ms = k.now;
    for (int i = 0; i < 70 && rc == RC_BUSY; i++) {
        kit_forget(&k);
        kit_propose(&k, "a");
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        if (node3_answers && i % 10 == 0) {
            has_no_room(&k);
        }
        if (i >= 5) { /* node 3 has fallen behind */
            rc = kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2);
        }
        kit_wait(&k, 100);
    }
    assert_int_equal(rc, RC_OK);
    assert_int_equal(jvoters_votes(&k.j->members), 1);
    assert_int_equal(kit_member(&k, 1)->votes, 1);
    kit_end(&k);
}

static void quorum_survives_a_planned_reboot_while_timeouts_are_extended(void **unused)
{
    (void)unused;
    node_2_is_rebooted_after_late_messages(false);
    node_2_is_rebooted_after_late_messages(true);
}

/* A9: node 3's disk has only just filled up. */
static void a_planned_reboot_waits_until_quorum_excludes_a_peer_with_a_full_disk(void **unused)
{
    int rc = RC_BUSY;
    uint64_t full;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    for (int i = 0; i < 20; i++) {
        kit_propose(&k, "a");
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        kit_ack(&k, 3, 1, jlog_last(&k.j->log));
        kit_wait(&k, 100);
    }
    full = jlog_last(&k.j->log);
    kit_propose(&k, "b");
    for (int i = 0; i < 60 && rc == RC_BUSY; i++) {
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        kit_ack(&k, 3, 1, full);
        kit_wait(&k, 100);
        rc = kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2);
    }
    assert_int_equal(rc, RC_OK);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    kit_end(&k);
}

/*
 * A9: node 3 has not yet shown that it can store entries, so the coordinator waits for that before it leaves.
 */
static void the_coordinator_delays_its_reboot_until_its_only_peer_can_hold_quorum_alone(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_view(&k, true, 2, 1U, 2U);
    for (int i = 0; i < 50; i++) {
        kit_forget(&k);
        kit_propose(&k, "a");
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        kit_wait(&k, 100);
    }
    kit_view(&k, true, 2, 1U, 3U);
    kit_ack(&k, 3, 1, jlog_last(&k.j->log));
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    for (int i = 0; i < 10; i++) {
        kit_ack(&k, 3, 1, jlog_last(&k.j->log));
        kit_wait(&k, 100);
    }
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_OK);
    assert_int_equal(jvoters_votes(&k.j->members), 1); /* node 3 goes on alone */
    assert_int_equal(kit_member(&k, 3)->votes, 1);
    kit_end(&k);
}

/* A9: node 3 has installed a snapshot, and still lacks the entries after it. */
static void a_leaving_node_waits_for_a_peer_that_is_catching_up_from_a_log_snapshot(void **unused)
{
    struct jprogress *p;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_view(&k, true, 2, 1U, 2U);
    for (int i = 0; i < 50; i++) {
        kit_forget(&k);
        kit_propose(&k, "a");
        kit_ack(&k, 2, 1, jlog_last(&k.j->log));
        kit_wait(&k, 100);
    }
    kit_view(&k, true, 2, 1U, 3U);
    p = jrepl_progress(k.j, 3, kit_member(&k, 3)->incarnation);
    p->feed = FEED_SNAPSHOT;
    p->snapshot = 40;
    kit_ack(&k, 3, 1, 40);
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 1), RC_BUSY);
    kit_end(&k);
}

/* A9: node 3 has just died unnoticed. If the coordinator left now, quorum would be lost. */
static void a_node_may_leave_only_after_the_remaining_nodes_confirm_they_are_alive(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 2, 3);
    kit_elect(&k, true);
    kit_wait(&k, 300); /* the last words of both are from before */
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_BUSY);
    kit_view(&k, true, 2, 1U, 2U);
    for (int i = 0; i < 10; i++) {
        kit_ack(&k, 1, 1, jlog_last(&k.j->log));
        kit_wait(&k, 100);
    }
    assert_int_equal(kit_change(&k, JOURNAL_EV_MEMBER_LEAVES, 2), RC_OK);
    assert_int_equal(jvoters_votes(&k.j->members), 1); /* node 1 goes on alone */
    assert_int_equal(kit_member(&k, 1)->votes, 1);
    kit_end(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_planned_reboot_of_one_of_two_nodes_preserves_quorum),
        cmocka_unit_test(a_request_to_leave_does_not_time_out_while_cluster_messages_are_stalled),
        cmocka_unit_test(a_stall_within_the_extended_timeouts_does_not_release_a_leaving_node),
        cmocka_unit_test(the_coordinator_steps_down_if_corosync_stalls_while_a_node_is_leaving),
        cmocka_unit_test(a_coordinator_that_gives_up_its_vote_before_a_reboot_remains_coordinator),
        cmocka_unit_test(a_node_that_gave_up_its_vote_to_shut_down_regains_it_only_after_restart),
        cmocka_unit_test(a_planned_reboot_removes_the_vote_of_an_offline_node_first),
        cmocka_unit_test(quorum_is_not_lowered_for_a_reboot_until_the_leaving_node_responds),
        cmocka_unit_test(a_reply_to_a_cancelled_leave_attempt_is_not_reused_for_the_next_attempt),
        cmocka_unit_test(quorum_survives_a_planned_reboot_while_another_node_is_hung),
        cmocka_unit_test(a_node_may_leave_only_after_the_remaining_journals_have_caught_up),
        cmocka_unit_test(a_node_that_has_caught_up_ignores_an_old_report_that_its_log_is_behind),
        cmocka_unit_test(quorum_survives_a_planned_reboot_while_another_node_has_a_full_disk),
        cmocka_unit_test(quorum_survives_a_planned_reboot_while_timeouts_are_extended),
        cmocka_unit_test(a_planned_reboot_waits_until_quorum_excludes_a_peer_with_a_full_disk),
        cmocka_unit_test(the_coordinator_delays_its_reboot_until_its_only_peer_can_hold_quorum_alone),
        cmocka_unit_test(a_leaving_node_waits_for_a_peer_that_is_catching_up_from_a_log_snapshot),
        cmocka_unit_test(a_node_may_leave_only_after_the_remaining_nodes_confirm_they_are_alive),
        cmocka_unit_test(a_node_that_lost_its_raft_log_gets_no_vote_while_it_is_offline),
        cmocka_unit_test(an_absent_nodes_vote_is_restored_only_while_no_node_is_leaving),
        cmocka_unit_test(a_rebooting_node_keeps_its_quorum_vote_if_the_others_are_a_majority),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
