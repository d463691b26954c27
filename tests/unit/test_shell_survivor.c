/*
 * When two nodes lose contact, the vote of the witness (a shared tie-breaker disk) decides which node
 * continues. A node is degraded if it has lost its network uplink or a storage volume. These tests check that
 * a degraded coordinator (the elected leader) yields the witness's vote to a healthy peer. See rule K10 in
 * docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>

#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

#define PEER NODE_BIT(2)

static enum uplink own_uplink;

static enum uplink read_uplink(void *ctx, const char *name)
{
    (void)ctx, (void)name;
    return own_uplink;
}

/* The only VM runs on node 2, which writes to the witness. */
static void begin_split(struct kit *k, enum uplink uplink, node_set fit_nodes)
{
    struct journal *j;
    struct state *st;

    kit_add_vm(k);
    j = k->sh->replica.j;
    j->members.v[j->members.n++] = (struct journal_member){2, 5, 1, JOURNAL_NODE, false};
    j->members.v[j->members.n++] = (struct journal_member){JOURNAL_WITNESS_ID, 6, 1, JOURNAL_WITNESS, false};
    jrepl_members_changed(j);
    jrepl_progress(j, JOURNAL_WITNESS_ID, 6)->stamp_ms = j->wit.answered_ms = k->now;
    j->wit.peer = calloc(WIT_NODES + 1, sizeof *j->wit.peer);
    j->wit.label.incarnation = 6;
    j->wit.here = true;

    st = k->sh->replica.st;
    st->witness.index = 1;
    st->node[2] = (struct node){.id = 2, .name = "node2", .state = NODE_ONLINE};
    st->vm[0]->claim[0].node = 2;
    free(st->vm[0]->network);
    st->vm[0]->network = calloc(1, sizeof *st->vm[0]->network);
    (void)snprintf(st->vm[0]->network[st->vm[0]->networks++], NAME_SIZE, "bridge:br0");

    own_uplink = uplink;
    k->sh->base.cfg.networks.uplink = read_uplink;
    k->sh->presence.world.beating = PEER;
    k->sh->survivor.fit_nodes = fit_nodes;
}

static bool yields_after(struct kit *k, unsigned ms)
{
    k->sh->base.now += ms;
    survivor_yield_if_degraded(&k->sh->survivor);
    return !journal_is_coordinator(k->sh->replica.j) && k->sh->replica.j->hold_ms > k->sh->base.now;
}

static void in_a_split_a_node_without_uplink_or_storage_lets_a_healthy_peer_take_over(void **state)
{
    static const struct {
        enum uplink uplink;
        enum node_state peer;
        node_set lost_volume, fit;
        bool yields;
    } cases[] = {
        {UPLINK_DOWN, NODE_ONLINE, 0, PEER, true},   {UPLINK_UP, NODE_ONLINE, NODE_BIT(1), PEER, true},
        {UPLINK_UP, NODE_ONLINE, 0, PEER, false},    {UPLINK_DOWN, NODE_ONLINE, 0, 0, false},
        {UPLINK_DOWN, NODE_UNCLEAN, 0, PEER, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct kit k;

        begin_split(&k, cases[i].uplink, cases[i].fit);
        k.sh->replica.st->node[2].state = cases[i].peer;
        k.sh->replica.st->volume[0]->lost = cases[i].lost_volume;
        assert_int_equal(yields_after(&k, 0), cases[i].yields);
        kit_close(&k);
    }
}

static void a_coordinator_whose_network_link_is_down_takes_no_action_if_its_peer_may_be_up(void **state)
{
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_DOWN, 0);
    k.sh->presence.world.beating = 0;
    k.sh->presence.world.fading = PEER;
    decider_wake(&k.sh->decider);
    assert_false(yields_after(&k, 0));
    assert_false(decider_make_due_decisions(&k.sh->decider));
    k.sh->presence.world.fading = 0;
    assert_false(yields_after(&k, 0));
    assert_true(decider_make_due_decisions(&k.sh->decider));
    kit_close(&k);
}

static void a_node_that_conceded_a_split_does_not_compete_again_when_its_link_returns(void **state)
{
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_UP, PEER);
    assert_false(yields_after(&k, 0));
    assert_true(k.sh->survivor.split.fit);
    own_uplink = UPLINK_DOWN;
    assert_true(yields_after(&k, 1000));
    own_uplink = UPLINK_UP;
    assert_false(yields_after(&k, 2000));
    assert_false(k.sh->survivor.split.fit);
    kit_close(&k);
}

static void a_drained_node_does_not_offer_to_take_over_from_its_peer_in_a_split(void **state)
{
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_UP, 0);
    k.sh->replica.st->node[1].mode = MODE_DRAINED;
    assert_false(yields_after(&k, 0));
    assert_false(k.sh->survivor.split.fit);
    kit_close(&k);
}

static void a_degraded_node_reclaims_the_witness_vote_if_its_peer_is_not_elected(void **state)
{
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_DOWN, PEER);
    assert_true(yields_after(&k, 0));
    assert_true(yields_after(&k, 9000));
    assert_false(yields_after(&k, 9000));
    kit_close(&k);
}

static void if_both_nodes_lost_their_links_the_coordinator_waits_before_conceding_the_split(void **state)
{
    (void)state;
    for (int grace_ends = 0; grace_ends <= 1; grace_ends++) {
        struct kit k;

        begin_split(&k, UPLINK_DOWN, 0);
        k.sh->replica.st->node[2].patience = PATIENCE_RUNS;
        assert_false(yields_after(&k, 0));
        assert_true(k.sh->presence.degraded_too);
        k.sh->survivor.fit_nodes = PEER;
        assert_false(yields_after(&k, 20000));
        k.sh->replica.st->node[2].patience = grace_ends ? PATIENCE_OVER : PATIENCE_RUNS;
        assert_true(yields_after(&k, grace_ends ? 0 : 10000));
        kit_close(&k);
    }
}

/* The election can take longer than half of no_quorum_timeout_ms on a slow witness. */
static void in_a_split_a_node_that_expects_the_witness_vote_delays_stopping_its_vms(void **state)
{
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_UP, 0);
    assert_int_equal(lease_end_ms(&k.sh->lease) - lease_last_contact_ms(&k.sh->lease), 25500);
    k.sh->replica.j->wit.here = false;
    assert_int_equal(lease_end_ms(&k.sh->lease) - lease_last_contact_ms(&k.sh->lease), 15000);
    kit_close(&k);
}

/* K8: a crashed node gets a grace period only after an outage, not after the wait for the witness's vote. */
static void quorum_delayed_by_a_slow_witness_disk_is_not_treated_as_a_network_outage(void **state)
{
    static const struct {
        uint32_t latency_ms, ring_ms, without_quorum_ms;
        bool was_outage;
    } cases[] = {
        {0, 2200, 6000, true}, {1000, 2200, 8000, false}, {1000, 2200, 30000, true}, {0, 22000, 2100, false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct presence *p;
        struct kit k;

        begin_split(&k, UPLINK_UP, 0);
        p = &k.sh->presence;
        k.sh->replica.st->opt.no_quorum = NO_QUORUM_KEEP;
        k.sh->replica.j->wit.latency.sustained_ms = cases[i].latency_ms;
        k.ring_ms = cases[i].ring_ms;
        k.sh->base.now += k.sh->replica.st->opt.rejoin_grace_ms;
        presence_on_membership(p, NODE_BIT(1), NODE_BIT(1), false);
        (void)presence_refresh_if_due(p, 0);
        k.sh->base.now += cases[i].without_quorum_ms;
        presence_on_membership(p, NODE_BIT(1), NODE_BIT(1), true);
        (void)presence_refresh_if_due(p, 0);
        assert_int_equal((p->world.coming & PEER) != 0, cases[i].was_outage);
        assert_int_equal((p->world.straggling & PEER) != 0, cases[i].was_outage);
        kit_close(&k);
    }
}

/* After a switch reboot, the witness can answer before corosync has found the peer again. */
static void a_peer_gets_time_to_rejoin_after_an_outage_in_which_corosync_kept_quorum(void **state)
{
    struct presence *p;
    struct kit k;

    (void)state;
    begin_split(&k, UPLINK_UP, 0);
    p = &k.sh->presence;
    k.sh->base.now += k.sh->replica.st->opt.restart_grace_ms;
    k.sh->replica.j->wit.here = false;
    (void)presence_refresh_if_due(p, 0);
    k.sh->base.now += 10000;
    (void)presence_refresh_if_due(p, 0);
    assert_int_equal(p->world.coming & PEER, 0);

    k.sh->replica.j->wit.here = true;
    assert_true(presence_refresh_if_due(p, 0));
    assert_int_equal(p->world.coming & PEER, PEER);

    k.sh->base.now += k.sh->replica.st->opt.restart_grace_ms;
    (void)presence_refresh_if_due(p, 0);
    assert_int_equal(p->world.coming & PEER, 0);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quorum_delayed_by_a_slow_witness_disk_is_not_treated_as_a_network_outage),
        cmocka_unit_test(a_peer_gets_time_to_rejoin_after_an_outage_in_which_corosync_kept_quorum),
        cmocka_unit_test(in_a_split_a_node_without_uplink_or_storage_lets_a_healthy_peer_take_over),
        cmocka_unit_test(a_coordinator_whose_network_link_is_down_takes_no_action_if_its_peer_may_be_up),
        cmocka_unit_test(a_node_that_conceded_a_split_does_not_compete_again_when_its_link_returns),
        cmocka_unit_test(a_drained_node_does_not_offer_to_take_over_from_its_peer_in_a_split),
        cmocka_unit_test(a_degraded_node_reclaims_the_witness_vote_if_its_peer_is_not_elected),
        cmocka_unit_test(if_both_nodes_lost_their_links_the_coordinator_waits_before_conceding_the_split),
        cmocka_unit_test(in_a_split_a_node_that_expects_the_witness_vote_delays_stopping_its_vms),
    };

    return cmocka_run_group_tests_name("shell survivor", tests, NULL, NULL);
}
