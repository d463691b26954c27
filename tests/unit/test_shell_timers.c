/* Tests when the coordinator's timers expire and restart, also after a stall or an election. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "journal/internal.h"
#include "shell/consensus/quiet.h"
#include "tests/unit/shell_peer.h"

/* A15, N2: the coordinator has hung; that the other one is back, and observes, waits unread. */
static void who_has_hung_listens_before_it_fences(void **state)
{
    const struct node *n;
    uint8_t text[8];
    size_t len = shell_observe_message(text);
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, 2000);
    assert_int_equal(n->state, NODE_GRACE);
    k.now += shell_state(k.sh)->opt.restart_grace_ms;
    shell_tick(k.sh);
    shell_view(k.sh, 3, 3, true, 4);
    shell_message(k.sh, 2, text, len);
    kit_pass(&k, 3000);
    assert_int_equal(n->state, NODE_GRACE);
    kit_close(&k);
}

/* N2, A15: the node might have come back, but cannot say so while the ring is stalled. */
static void no_grace_ends_while_no_majority_answers(void **state)
{
    const struct node *n;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, 2000);
    k.sh->replica.j->members.v[1].votes = 1; /* a majority now needs node 2, which answers nothing */
    k.sh->replica.j->progress[0].stamp_ms = k.now;
    for (unsigned i = 0; i < k.sh->deadlines.watches; i++) {
        k.sh->deadlines.watched[i].due_ms = k.now + 100;
    }
    kit_pass(&k, 200);
    assert_null(journal_entry_at(k.sh->replica.j, k.sh->replica.applied + 1));
    assert_int_equal(n->state, NODE_GRACE);
    k.sh->replica.j->members.v[1].votes = 0;
    kit_pass(&k, 200);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

/* A15: just before the grace ends, the coordinator reads the observer's message and then a late one of its
 * own. */
static void a_late_own_message_does_not_hide_an_observer(void **state)
{
    static const uint8_t own[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT, 0};
    const struct node *n;
    uint8_t text[8];
    size_t len = shell_observe_message(text);
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, 2000);
    assert_int_equal(n->state, NODE_GRACE);
    shell_view(k.sh, 3, 3, true, 4);
    for (unsigned i = 0; i < k.sh->deadlines.watches; i++) {
        k.sh->deadlines.watched[i].due_ms = k.now + 100;
    }
    k.sh->presence.peer[1].heard_ms = k.now - 2000;
    shell_message(k.sh, 2, text, len);
    shell_message(k.sh, 1, own, sizeof own);
    kit_pass(&k, 1000);
    assert_int_equal(n->state, NODE_GRACE);
    kit_close(&k);
}

/* N2: a slow disk holds the coordinator up again and again, while the others have much to say. The VMs of a
 * lost host would never start elsewhere. */
static void who_hangs_often_fences_all_the_same(void **state)
{
    const struct node *n;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    shell_view(k.sh, 1, 3, true, 3);
    for (uint32_t ms = 0; ms < shell_state(k.sh)->opt.restart_grace_ms + 6000; ms += 2000) {
        k.now += 2000;
        shell_tick(k.sh);
        assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    }
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

/* L2: the same with the end of a job. */
static void who_has_hung_listens_before_it_gives_up(void **state)
{
    const struct job *j;
    struct event e;
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "bmc", NULL, "agent", "fence_x", "nodes", "1", NULL),
                     0);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_TEST, "bmc", NULL, NULL), 0);
    j = shell_state(k.sh)->job;
    assert_int_equal(j->node, 2);
    event_init(&e, EV_JOB_RESULT);
    e.id = j->id;
    k.now += 600000;
    shell_tick(k.sh);
    tell_as(&k, 2, &e, 3);
    kit_pass(&k, 3000);
    assert_int_equal(state_op(shell_state(k.sh), k.answer_op)->state, OPS_DONE);
    kit_close(&k);
}

static void new_term(struct kit *k)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};

    assert_int_equal(driver_feed(&k->sh->driver, &resign, NULL), 0);
    kit_pass(k, 4000);
    assert_true(local_state_is_coordinator(&k->sh->replica));
}

/* W2, N2: a time begins whole in each term: what was said while there was none is still on its way. */
static void a_time_begins_anew_in_each_term(void **state)
{
    const struct node *n;
    uint32_t grace;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    grace = shell_state(k.sh)->opt.restart_grace_ms;
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, grace - 1000);
    assert_int_equal(n->state, NODE_GRACE);
    new_term(&k);
    assert_int_equal(n->state, NODE_GRACE);
    kit_pass(&k, grace + 1000);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

/* Node 2's retry delay is twice as long while node 1 also waits. */
static void a_volume_retry_is_sooner_once_other_nodes_stop_waiting(void **state)
{
    struct volume *v;
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    v = state_volume(k.sh->replica.st, "v");
    v->wait = NODE_BIT(1) | NODE_BIT(2);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "8", NULL), 0);
    kit_pass(&k, 1000);
    v->wait = NODE_BIT(2);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    kit_pass(&k, 8000);
    assert_int_equal(v->wait, NODE_BIT(2));
    kit_pass(&k, 4000);
    assert_int_equal(v->wait, 0);
    kit_close(&k);
}

/* L1: what was decided in an earlier term and cut is not waited for. */
static void what_was_decided_ends_with_its_term(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.sh->decider.decided = k.sh->replica.applied + 1000;
    new_term(&k);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_non_null(kit_find(&k, "start"));
    kit_close(&k);
}

/* Loses node 2, whose watchdog takes 20 s, and lets 15 s pass. */
static const struct node *lose_node_with_watchdog(struct kit *k)
{
    const struct node *n = two_nodes(k);

    k->sh->replica.st->node[2].armed_ms = 20000;
    shell_view(k->sh, 1, 1, true, 3);
    kit_pass(k, 15000);
    assert_int_equal(n->state, NODE_UNCLEAN);
    return n;
}

/* W2 */
static void the_self_fence_timer_survives_an_election(void **state)
{
    struct kit k;
    const struct node *n = lose_node_with_watchdog(&k);

    (void)state;
    new_term(&k);
    kit_pass(&k, 1500);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_pass(&k, 1500);
    assert_int_equal(n->state, NODE_OFFLINE);
    kit_close(&k);
}

/* W2: either might have undone the node's return. */
static void a_forced_quorum_or_a_new_state_restarts_the_self_fence_timer(void **state)
{
    (void)state;
    for (unsigned forced = 0; forced <= 1; forced++) {
        struct kit k;
        const struct node *n = lose_node_with_watchdog(&k);

        k.sh->deadlines.forced += forced;
        k.sh->replica.renewals += !forced;
        new_term(&k);
        kit_pass(&k, 15000);
        assert_int_equal(n->state, NODE_UNCLEAN);
        kit_pass(&k, 7000);
        assert_int_equal(n->state, NODE_OFFLINE);
        kit_close(&k);
    }
}

/* K8 */
static void the_time_to_rejoin_restarts_only_after_a_network_change(void **state)
{
    (void)state;
    for (node_set ring = 0; ring <= 1; ring++) {
        struct kit k;
        const struct node *n = two_nodes(&k);

        shell_view(k.sh, 1, 1, true, 3);
        kit_pass(&k, 100);
        k.sh->replica.st->node[2].patience = PATIENCE_RUNS;
        assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "outage_grace_ms", "20000", NULL), 0);
        kit_pass(&k, 15000);
        driver_resign_as_coordinator(&k.sh->driver);
        shell_view(k.sh, ring, ring, false, 4);
        shell_view(k.sh, 1, 1, true, 5);
        kit_pass(&k, 7000);
        assert_int_equal(n->patience, ring == 1 ? PATIENCE_OVER : PATIENCE_RUNS);
        kit_close(&k);
    }
}

static void heartbeats_slow_down_only_within_the_margin_of_the_lease(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.ring_ms = 2200;
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 0); /* heartbeat_ms is set */
    k.sh->base.cfg.heartbeat_ms = 0;
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 400);
    k.ring_ms = 660;
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 120);
    k.ring_ms = 12900; /* self-fencing begins after 15 s, and a new ring needs 2 s more */
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 100);
    k.ring_ms = 20000;
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 0);
    k.ring_ms = 2200;
    k.sh->replica.st->level = 10; /* 1.2.0 would depose the coordinator */
    assert_int_equal(quiet_allowed_ms(&k.sh->lease), 0);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_has_hung_listens_before_it_fences),
        cmocka_unit_test(no_grace_ends_while_no_majority_answers),
        cmocka_unit_test(a_late_own_message_does_not_hide_an_observer),
        cmocka_unit_test(heartbeats_slow_down_only_within_the_margin_of_the_lease),
        cmocka_unit_test(who_hangs_often_fences_all_the_same),
        cmocka_unit_test(who_has_hung_listens_before_it_gives_up),
        cmocka_unit_test(a_time_begins_anew_in_each_term),
        cmocka_unit_test(a_volume_retry_is_sooner_once_other_nodes_stop_waiting),
        cmocka_unit_test(what_was_decided_ends_with_its_term),
        cmocka_unit_test(the_self_fence_timer_survives_an_election),
        cmocka_unit_test(a_forced_quorum_or_a_new_state_restarts_the_self_fence_timer),
        cmocka_unit_test(the_time_to_rejoin_restarts_only_after_a_network_change),
    };

    return cmocka_run_group_tests_name("shell timers", tests, NULL, NULL);
}
