/*
 * Tests how nodes whose journal (the replicated log) is empty create a new cluster. Creation is automatic
 * only if all configured nodes are present and none has belonged to a cluster; otherwise it needs an
 * operator's command. A node with an empty journal never votes. See rule A10 in docs/dev/rules.md.
 */
#include "tests/unit/journal_kit.h"

static void automatic_cluster_creation_needs_all_nodes_present_with_empty_journals(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin_empty(&k, 1, 3);
    kit_hello_empty(&k, 2, 102);
    kit_wait(&k, 300);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    kit_hello_empty(&k, 2, 102);
    k.hold = true;
    kit_hello_empty(&k, 3, 103);
    assert_non_null(k.persist.install);
    assert_int_equal(kit_count(&k, JMSG_BOOTSTRAP), 0); /* first the own disk */
    kit_persisted(&k, JOURNAL_PERSIST_OK);
    assert_true(kit_sent(&k, JMSG_BOOTSTRAP, &m));
    assert_int_equal(m.bootstrap.n, 3);
    assert_int_equal(m.bootstrap.v[2].incarnation, 103);
    assert_int_equal(m.bootstrap.v[2].votes, 1);
    k.hold = false;
    kit_restart(&k); /* it repeats it, out of its store */
    kit_forget(&k);
    kit_hello_empty(&k, 3, 103);
    assert_true(kit_sent(&k, JMSG_BOOTSTRAP, &m));
    assert_int_equal(m.to, 3);
    kit_end(&k);

    kit_begin_empty(&k, 1, 3); /* one that is not empty stops it: there is a cluster */
    kit_hello_empty(&k, 2, 102);
    kit_hello(&k, 3, 4, 4, 4);
    kit_hello_empty(&k, 2, 102);
    kit_wait(&k, 300);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    kit_end(&k);

    kit_begin_empty(&k, 2, 3); /* and only the lowest does it */
    kit_hello_empty(&k, 1, 101);
    kit_hello_empty(&k, 3, 103);
    kit_wait(&k, 300);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    kit_end(&k);
}

/* Node 2 is in the membership but hangs, so it may have joined another cluster meanwhile. */
static void cluster_creation_needs_a_recent_message_from_every_node(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin_empty(&k, 1, 3);
    kit_hello_empty(&k, 2, 102);
    kit_wait(&k, k.j->config.election_ms + 1);
    kit_hello_empty(&k, 3, 103);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    kit_hello_empty(&k, 2, 102);
    assert_int_equal(k.said[JOURNAL_CREATED], 1);
    kit_end(&k);
}

/* A10: that node's cluster may still be running somewhere. */
static void cluster_creation_needs_an_operator_if_a_node_has_lost_its_journal(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin_empty(&k, 1, 3);
    m = kit_from(&k, 2, JMSG_HELLO, 0, 0);
    m.cluster = (struct journal_uuid){0, 0};
    m.hello.flags = HELLO_LOST;
    kit_hear(&k, &m);
    kit_hello_empty(&k, 3, 103);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    assert_int_equal(kit_step(&k, &ev), RC_OK);
    assert_int_equal(k.said[JOURNAL_CREATED], 1);
    kit_end(&k);
}

static void a_node_ignores_a_cluster_creation_message_that_lists_it_with_a_wrong_id(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin_empty(&k, 2, 3);
    m = kit_from(&k, 1, JMSG_BOOTSTRAP, 0, 0);
    m.bootstrap.n = 3;
    for (uint32_t i = 0; i < 3; i++) {
        m.bootstrap.v[i] = (struct journal_member){i + 1, 101 + i, 1, JOURNAL_NODE, false};
    }
    m.bootstrap.v[1].incarnation = 4711;
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    m.bootstrap.v[1].incarnation = 102;
    m.bootstrap.v[2].incarnation = 1; /* damaged: no log would ever continue this base */
    kit_hear(&k, &m);
    m.bootstrap.v[2].incarnation = 103;
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_CREATED], 0);
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_CREATED], 1);
    assert_true(jvoters_self(k.j));
    assert_true(journal_uuid_eq(k.j->cluster, m.cluster));
    kit_end(&k);
}

static void a_node_with_an_empty_journal_never_votes(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin_empty(&k, 2, 3);
    kit_forget(&k);
    m = kit_from(&k, 1, JMSG_STAND, 0, 1);
    kit_hear(&k, &m);
    assert_int_equal(k.n_sent, 0);
    kit_end(&k);
}

static void a_new_node_sends_no_message_until_its_incarnation_id_is_on_disk(void **unused)
{
    struct journal_config c = {.node = 1, .session = 5};
    struct journal_load load = {.fresh = {77, {1, 1}}};
    struct journal_event start = {.type = JOURNAL_EV_START, .now_ms = 1};
    struct journal_event tick = {.type = JOURNAL_EV_TICK, .now_ms = 5000};
    struct journal_event done = {.type = JOURNAL_EV_PERSISTED, .now_ms = 5000};
    struct journal *j = journal_new(&c);
    struct journal_actions out;

    (void)unused;
    assert_int_equal(journal_step(j, &start, &out), RC_USAGE); /* nothing loaded */
    assert_int_equal(journal_load(j, &load), RC_OK);
    assert_int_equal(journal_step(j, &start, &out), RC_OK);
    assert_int_equal(out.n, 1);
    assert_int_equal(out.v[0].type, JOURNAL_PERSIST);
    assert_int_equal(out.v[0].persist.incarnation, 77);
    assert_int_equal(out.v[0].persist.mark.incarnation, 77);
    done.persisted.seq = out.v[0].persist.seq;
    assert_int_equal(journal_step(j, &tick, &out), RC_OK);
    assert_int_equal(out.n, 0);
    assert_int_equal(journal_step(j, &done, &out), RC_OK);
    assert_int_equal(out.n, 1);
    assert_int_equal(out.v[0].type, JOURNAL_SEND);
    journal_free(j);
}

static void an_operator_may_create_a_cluster_with_nodes_missing(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    struct kit k;

    (void)unused;
    kit_begin_empty(&k, 1, 3);
    kit_view(&k, false, 2, 1U, 2U);
    kit_hello_empty(&k, 2, 102);
    assert_int_equal(kit_step(&k, &ev), RC_NO_QUORUM); /* another part could do the same */
    kit_view(&k, true, 1, 1U);
    kit_view(&k, true, 2, 1U, 2U);
    assert_int_equal(kit_step(&k, &ev), RC_BUSY); /* node 2 has not said what it has */
    kit_hello_empty(&k, 2, 102);
    assert_int_equal(kit_step(&k, &ev), RC_OK);
    assert_int_equal(kit_member(&k, 2)->votes, 1);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    assert_int_equal(kit_member(&k, 3)->incarnation, 0);
    assert_int_equal(kit_step(&k, &ev), RC_REFUSED);
    kit_end(&k);

    kit_begin_empty(&k, 1, 3);
    kit_hello(&k, 2, 4, 4, 4);
    kit_hello(&k, 3, 4, 4, 4);
    assert_int_equal(kit_step(&k, &ev), RC_REFUSED); /* there is a cluster */
    kit_end(&k);
}

/* A10: node 1 creates the cluster as soon as the same messages reach it. */
static void manual_cluster_creation_is_refused_while_automatic_creation_is_imminent(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    struct kit k;

    (void)unused;
    kit_begin_empty(&k, 2, 3);
    kit_hello_empty(&k, 1, 101);
    kit_hello_empty(&k, 3, 103);
    assert_int_equal(kit_step(&k, &ev), RC_BUSY);
    kit_view(&k, true, 2, 2U, 3U);
    assert_int_equal(kit_step(&k, &ev), RC_OK);
    kit_end(&k);
}

/* A16: waiting for a lost vote is pointless, and the operator must know that. */
static void the_status_distinguishes_a_node_that_lost_its_journal_from_a_silent_node(void **unused)
{
    struct journal_status st;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_hello_empty(&k, 3, 555);
    journal_status(k.j, &st);
    assert_true(st.peers[1].present && !st.peers[1].counted && !st.peers[1].anew);
    assert_true(st.peers[2].present && !st.peers[2].counted && st.peers[2].anew);
    assert_int_equal(st.present_votes, 2);
    kit_end(&k);
}

/* Node 3 was powered off before storing the initial state, and returns after all others have compacted it. */
static void a_node_that_missed_cluster_creation_cannot_vote_once_the_log_is_compacted(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_SNAPSHOT_TAKEN};
    struct journal_status st;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_hello_empty(&k, 3, 103);
    journal_status(k.j, &st);
    assert_false(st.peers[2].anew); /* it gets the base, and has its vote */
    ev.taken.index = k.commit;
    assert_int_equal(kit_step(&k, &ev), RC_OK);
    kit_view(&k, false, 2, 1U, 3U);
    kit_wait(&k, 3000); /* a coordinator would have taken it in */
    kit_hello_empty(&k, 3, 103);
    journal_status(k.j, &st);
    assert_int_equal(k.j->role, JOURNAL_SEARCH);
    assert_true(st.peers[2].present && !st.peers[2].counted && st.peers[2].anew);
    assert_int_equal(st.present_votes, 1);
    kit_end(&k);
}

static void the_journal_status_names_the_nodes_that_are_missing_for_quorum(void **unused)
{
    struct journal_status s;
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_view(&k, true, 1, 1U);
    journal_status(k.j, &s);
    assert_false(s.open);
    assert_string_equal(s.why, "only 1 of 3 votes available, 2 needed; waiting for node 2, 3");
    kit_end(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(automatic_cluster_creation_needs_all_nodes_present_with_empty_journals),
        cmocka_unit_test(cluster_creation_needs_a_recent_message_from_every_node),
        cmocka_unit_test(cluster_creation_needs_an_operator_if_a_node_has_lost_its_journal),
        cmocka_unit_test(a_node_ignores_a_cluster_creation_message_that_lists_it_with_a_wrong_id),
        cmocka_unit_test(a_node_with_an_empty_journal_never_votes),
        cmocka_unit_test(a_new_node_sends_no_message_until_its_incarnation_id_is_on_disk),
        cmocka_unit_test(an_operator_may_create_a_cluster_with_nodes_missing),
        cmocka_unit_test(manual_cluster_creation_is_refused_while_automatic_creation_is_imminent),
        cmocka_unit_test(the_status_distinguishes_a_node_that_lost_its_journal_from_a_silent_node),
        cmocka_unit_test(a_node_that_missed_cluster_creation_cannot_vote_once_the_log_is_compacted),
        cmocka_unit_test(the_journal_status_names_the_nodes_that_are_missing_for_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
