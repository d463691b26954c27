/*
 * Tests self-fencing by watchdog. The daemon arms a watchdog only if the device can be trusted to reset the
 * host. If the cluster stops answering the node's heartbeats, a deadline (the lease) expires and the daemon
 * stops feeding the watchdog. See rules W1 to W3 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "core/fence/policy.h"
#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

#define BITES_MS 3000

struct dog {
    uint64_t until_ms, span_ms;
    const struct kit *kit;
    bool released;
    uint32_t armed_then; /* what the cluster relied on when it was */
};

static void lease(void *ctx, uint64_t until_ms, uint64_t span_ms)
{
    ((struct dog *)ctx)->until_ms = until_ms;
    ((struct dog *)ctx)->span_ms = span_ms;
}

static void release(void *ctx)
{
    struct dog *d = ctx;

    d->released = true;
    d->armed_then = d->kit->sh->replica.st->node[1].armed_ms;
}

static void has_watchdog(struct kit *k, struct dog *d, bool trusted)
{
    *d = (struct dog){.kit = k};
    k->sh->base.p.watchdog = (struct watchdog_port){
        .ctx = d, .lease = lease, .release = release, .timeout_ms = BITES_MS, .trusted = trusted};
    kit_pass(k, 3000);
    kit_pass(k, 100);
}

static const struct node *self(const struct kit *k)
{
    return local_state_self(&k->sh->replica);
}

/* Node 2 asks whether it is still counted on. Returns the newest heartbeat of its that is answered. */
static uint64_t send_pulse_request(struct kit *k, uint64_t sent_ms)
{
    struct buf b = BUF_INIT;

    pulse_write_header(&b, 72, sent_ms, false, 0);
    shell_message(k->sh, 2, b.data, b.len);
    buf_fini(&b);
    for (int i = 0; i < 15; i++) {
        kit_pass(k, 100);
    }
    return k->sh->pulse.answered[2].sent_ms;
}

static void the_coordinator_does_not_answer_heartbeats_from_an_unclean_node(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    assert_int_equal(send_pulse_request(&k, 500), 500);
    k.sh->replica.st->node[2].state = NODE_GRACE; /* its clusterd may be back, and petted meanwhile */
    assert_int_equal(send_pulse_request(&k, 600), 600);
    k.sh->replica.st->node[2].state = NODE_UNCLEAN;
    assert_int_equal(send_pulse_request(&k, 700), 600);
    kit_close(&k);
}

/* K5: the witness can deliver an old heartbeat after a newer one. */
static void a_heartbeat_older_than_the_last_one_received_is_ignored(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    assert_int_equal(send_pulse_request(&k, 600), 600);
    assert_int_equal(send_pulse_request(&k, 500), 600);
    kit_close(&k);
}

/* K7: the other voters are no majority, so none of them could take over after the watchdog's time. */
static void no_quorum_keep_disarms_the_watchdog_if_no_other_node_could_take_over(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, true);
    assert_int_not_equal(self(&k)->armed_ms, 0);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "no_quorum", "keep", NULL), 0);
    kit_pass(&k, 1100);
    kit_pass(&k, 100);
    assert_int_equal(self(&k)->armed_ms, 0);
    assert_true(d.until_ms == UINT64_MAX);
    kit_close(&k);
}

/* K3: the others might commit the entry after this node has lost contact with them. */
static void a_node_assumes_peers_rely_on_its_watchdog_as_soon_as_it_asks_to_arm_it(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, false);
    assert_false(lease_is_relied_on(&k.sh->lease));
    k.sh->base.p.watchdog.trusted = true;
    watchdog_update_feed_deadline(&k.sh->watchdog);
    assert_true(proposal_waits(&k.sh->proposals, EV_NODE_ARMED));
    assert_int_equal(self(&k)->armed_ms, 0);
    assert_true(lease_is_relied_on(&k.sh->lease));
    kit_close(&k);
}

/* K7: after an outage, quorum can return before the next heartbeat is answered. */
static void the_watchdog_is_not_armed_until_a_recent_heartbeat_is_answered(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, false);
    kit_pass(&k, 60000);
    k.sh->base.p.watchdog.trusted = true;
    k.sh->pulse.held_ms = k.now - 60000;
    watchdog_update_feed_deadline(&k.sh->watchdog);
    assert_true(d.until_ms == UINT64_MAX);
    assert_false(lease_is_expired(&k.sh->lease));
    kit_pass(&k, 1100);
    kit_pass(&k, 100);
    assert_int_not_equal(self(&k)->armed_ms, 0);
    assert_true(d.until_ms > k.now);
    kit_close(&k);
}

/* K2 */
static void setting_no_quorum_policy_back_to_stop_lets_peers_assume_that_vms_will_stop(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "no_quorum", "keep", NULL), 0);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "no_quorum", "stop", NULL), 0);
    kit_pass(&k, 1000);
    assert_false(node_might_keep_vms(shell_state(k.sh), self(&k)));
    kit_close(&k);
}

static void the_watchdog_is_fed_until_lease_expiry_if_armed_and_forever_if_disarmed(void **state)
{
    struct dog d;
    struct kit k;
    uint32_t armed;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, true);
    armed = self(&k)->armed_ms;
    assert_int_equal(armed, lease_duration_ms(&k.sh->lease) + BITES_MS);
    assert_int_equal(self(&k)->watchdog_ms, BITES_MS);
    assert_true(d.until_ms > k.now && d.until_ms <= k.now + armed - BITES_MS);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, NULL, NULL, NULL), 0);
    kit_pass(&k, 1100);
    assert_int_equal(self(&k)->armed_ms, 0);
    assert_true(d.until_ms == UINT64_MAX && !d.released);
    assert_int_equal(kit_command(&k, EV_CMD_ARM, NULL, NULL, NULL), 0);
    kit_pass(&k, 1100);
    kit_pass(&k, 100);
    assert_int_equal(self(&k)->armed_ms, armed);
    kit_close(&k);
}

/* An operator has ordered it fenced. The others start its VMs when its watchdog time has passed. */
static void a_coordinator_marked_unclean_does_not_renew_its_own_watchdog_lease(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    has_watchdog(&k, &d, true);
    k.sh->pulse.held_ms = 1;
    k.sh->replica.st->node[1].state = NODE_UNCLEAN;
    pulse_send_heartbeat_if_due(&k.sh->pulse);
    assert_int_equal(k.sh->pulse.held_ms, 1);
    k.sh->replica.st->node[1].state = NODE_ONLINE;
    pulse_send_heartbeat_if_due(&k.sh->pulse);
    assert_true(k.sh->pulse.held_ms > 1);
    kit_close(&k);
}

static void a_watchdog_that_is_not_trusted_to_reset_the_host_is_not_armed(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    has_watchdog(&k, &d, false);
    assert_int_equal(self(&k)->armed_ms, 0);
    assert_true(d.until_ms == UINT64_MAX);
    kit_close(&k);
}

static void at_shutdown_the_watchdog_is_disabled_only_after_the_cluster_is_informed(void **state)
{
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, true);
    assert_int_not_equal(self(&k)->armed_ms, 0);
    shell_leave(k.sh);
    for (int i = 0; i < 20 && !shell_may_exit(k.sh); i++) {
        kit_pass(&k, 100);
    }
    assert_true(shell_may_exit(k.sh) && d.released);
    assert_int_equal(d.armed_then, 0);
    kit_close(&k);
}

/* Leaving causes another membership change, during which no heartbeat is answered. */
static void daemon_shutdown_is_delayed_briefly_after_a_membership_change(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    (void)send_pulse_request(&k, 500);
    shell_view(k.sh, 1, 3, true, 2);
    shell_leave(k.sh);
    kit_pass(&k, 1000);
    assert_false(shell_may_exit(k.sh));
    assert_int_equal(self(&k)->state, NODE_ONLINE);
    kit_pass(&k, 500);
    kit_pass(&k, 100);
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

/* The same when it had proposed its departure before the new ring formed. */
static void a_membership_change_delays_daemon_exit_even_if_the_node_is_marked_offline(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    kit_pass(&k, 2000);
    (void)send_pulse_request(&k, 500);
    shell_view(k.sh, 1, 3, true, 2);
    k.sh->departure.said_ms = k.now;
    k.sh->replica.st->node[1].state = NODE_OFFLINE;
    shell_leave(k.sh);
    kit_pass(&k, 1000);
    assert_false(shell_may_exit(k.sh));
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

/* K7: two nodes and a witness. */
static void the_watchdog_is_disarmed_once_all_hosts_are_shutting_down(void **state)
{
    struct node *peer;
    struct dog d;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    has_watchdog(&k, &d, true);
    peer = &k.sh->replica.st->node[2];
    *peer = (struct node){.id = 2, .state = NODE_ONLINE};
    k.sh->replica.st->node[1].mode = MODE_DRAINING;
    k.sh->replica.st->node[1].until_boot = true;
    watchdog_update_feed_deadline(&k.sh->watchdog);
    assert_int_not_equal(k.sh->watchdog.asked_ms, 0);
    peer->mode = MODE_DRAINING;
    peer->until_boot = true;
    watchdog_update_feed_deadline(&k.sh->watchdog);
    assert_int_equal(k.sh->watchdog.asked_ms, 0);
    assert_true(d.until_ms != UINT64_MAX && !d.released); /* W3: until the commit */
    kit_close(&k);
}

static void the_watchdog_is_armed_only_while_the_peer_could_take_over(void **state)
{
    static const struct {
        enum node_state peer;
        uint32_t peer_armed_ms;
        bool peer_stopped, arms;
    } cases[] = {
        {NODE_ONLINE, 0, false, true},     {NODE_JOINING, 0, false, true},  {NODE_GRACE, 0, false, true},
        {NODE_UNCLEAN, 9000, false, true}, {NODE_UNCLEAN, 0, false, false}, {NODE_GRACE, 0, true, false},
        {NODE_OFFLINE, 0, false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct journal *j;
        struct dog d;
        struct kit k;

        kit_open(&k);
        kit_use_no_quorum_stop(&k);
        has_watchdog(&k, &d, true);
        j = k.sh->replica.j;
        j->members.v[j->members.n++] = (struct journal_member){2, 5, 1, JOURNAL_NODE, false};
        j->members.v[j->members.n++] =
            (struct journal_member){JOURNAL_WITNESS_ID, 6, 1, JOURNAL_WITNESS, false};
        jrepl_members_changed(j);
        jrepl_progress(j, JOURNAL_WITNESS_ID, 6)->stamp_ms = k.now;
        k.sh->replica.st->opt.no_quorum = NO_QUORUM_KEEP;
        k.sh->replica.st->node[2] = (struct node){.id = 2,
                                                  .state = cases[i].peer,
                                                  .stopped = cases[i].peer_stopped,
                                                  .armed_ms = cases[i].peer_armed_ms};
        watchdog_update_feed_deadline(&k.sh->watchdog);
        assert_int_equal(k.sh->watchdog.asked_ms != 0, cases[i].arms);
        assert_true(lease_is_relied_on(&k.sh->lease)); /* W3: until the commit */
        kit_close(&k);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_coordinator_does_not_answer_heartbeats_from_an_unclean_node),
        cmocka_unit_test(a_heartbeat_older_than_the_last_one_received_is_ignored),
        cmocka_unit_test(no_quorum_keep_disarms_the_watchdog_if_no_other_node_could_take_over),
        cmocka_unit_test(a_node_assumes_peers_rely_on_its_watchdog_as_soon_as_it_asks_to_arm_it),
        cmocka_unit_test(the_watchdog_is_not_armed_until_a_recent_heartbeat_is_answered),
        cmocka_unit_test(setting_no_quorum_policy_back_to_stop_lets_peers_assume_that_vms_will_stop),
        cmocka_unit_test(the_watchdog_is_fed_until_lease_expiry_if_armed_and_forever_if_disarmed),
        cmocka_unit_test(a_coordinator_marked_unclean_does_not_renew_its_own_watchdog_lease),
        cmocka_unit_test(a_watchdog_that_is_not_trusted_to_reset_the_host_is_not_armed),
        cmocka_unit_test(at_shutdown_the_watchdog_is_disabled_only_after_the_cluster_is_informed),
        cmocka_unit_test(daemon_shutdown_is_delayed_briefly_after_a_membership_change),
        cmocka_unit_test(a_membership_change_delays_daemon_exit_even_if_the_node_is_marked_offline),
        cmocka_unit_test(the_watchdog_is_disarmed_once_all_hosts_are_shutting_down),
        cmocka_unit_test(the_watchdog_is_armed_only_while_the_peer_could_take_over),
    };

    return cmocka_run_group_tests_name("shell watchdog", tests, NULL, NULL);
}
