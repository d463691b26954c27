/*
 * `clusterctl quorum` predicts whether and when VMs are restarted or stopped if a host, cable, switch or
 * storage server fails. These tests check those predictions for different fencing, tie-breaker and network
 * configurations.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "core/explain/incident.h"

#define EXPECT(facts, incident, expected_effect, ms)                                                         \
    do {                                                                                                     \
        struct incident_outcome only[INCIDENT_OUTCOMES_MAX];                                                 \
        assert_int_equal(incident_forecast(&(facts), incident, only), 1);                                    \
        assert_int_equal(only[0].effect, expected_effect);                                                   \
        assert_int_equal(only[0].after_ms, ms);                                                              \
    } while (0)

/* With BMCs, watchdogs and a witness, all on one switch. */
static const struct incident_facts two_hosts = {.policy = NO_QUORUM_KEEP,
                                                .voters = 2,
                                                .present = 2,
                                                .quorum = 2,
                                                .witness_works = true,
                                                .witness_votes = true,
                                                .fate = {FATE_LOST, FATE_LOST, FATE_LOST, FATE_LOST},
                                                .timed = true,
                                                .detection_ms = 2000,
                                                .self_stop_ms = 15000,
                                                .reset_ms = 41000,
                                                .fence_ms = 500,
                                                .unpowered_fence_ms = INCIDENT_NEVER,
                                                .timeout_ms = 43000,
                                                .rejoin_grace_ms = 120000,
                                                .start_ms = 1000};

static void the_predicted_vm_restart_time_depends_on_fencing_and_storage_locks(void **unused)
{
    struct incident_facts f = two_hosts;

    (void)unused;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART, 3500);
    EXPECT(f, INCIDENT_POWER_LOSS, EFFECT_RESTART_AFTER_TIMEOUT, 46000);
    f.unpowered_fence_ms = 22000;
    EXPECT(f, INCIDENT_POWER_LOSS, EFFECT_RESTART, 25000);
    f.witness_ms = 3000;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART, 6500);
    f.lock_ms = 90000;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART_AFTER_LOCK, 91000);
    f.lock_time_unknown = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART_AFTER_UNKNOWN_LOCK, 6500);
    f.others_drained = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_DRAINED, 0);
    EXPECT(f, INCIDENT_CABLE, EFFECT_DOWN_DRAINED, 0);
    f.storage_needs_host = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_STORAGE_STOPS, 0);
    f.paused = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_PAUSED, 0);
}

static void no_restart_is_predicted_for_vms_that_no_surviving_node_can_run(void **unused)
{
    struct incident_outcome o[INCIDENT_OUTCOMES_MAX];
    struct incident_facts f = two_hosts;

    (void)unused;
    f.vms_down = 2;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_NO_NODE, 0);
    EXPECT(f, INCIDENT_POWER_LOSS, EFFECT_DOWN_NO_NODE, 0);
    f.vms_restarting = 1;
    assert_int_equal(incident_forecast(&f, INCIDENT_CRASH, o), 1);
    assert_true(o[0].effect == EFFECT_RESTART && o[0].vms_down == 2);
}

static void both_outcomes_are_predicted_if_a_switch_failure_might_cut_off_the_witness(void **unused)
{
    struct incident_outcome o[INCIDENT_OUTCOMES_MAX];
    struct incident_facts f = two_hosts;

    (void)unused;
    f.fate[LIFELINE_WITNESS] = FATE_UNKNOWN;
    assert_int_equal(incident_forecast(&f, INCIDENT_SWITCH, o), 2);
    assert_true(o[0].effect == EFFECT_STOP_TIMED && o[0].reset_ms == 41000 && o[0].surviving == 0);
    assert_true(o[1].effect == EFFECT_TAKEOVER && o[1].surviving == 1U << LIFELINE_WITNESS);
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART, 3500);
}

static void a_bond_is_predicted_to_survive_cable_loss_but_not_always_switch_loss(void **unused)
{
    struct incident_outcome o[INCIDENT_OUTCOMES_MAX];
    struct incident_facts f = two_hosts;

    (void)unused;
    f.has_spare_cable = true;
    f.fate[LIFELINE_PEERS] = FATE_UNKNOWN;
    EXPECT(f, INCIDENT_CABLE, EFFECT_NONE, 0);
    assert_int_equal(incident_forecast(&f, INCIDENT_SWITCH, o), 2);
    assert_true(o[0].effect == EFFECT_STOP_TIMED && o[1].effect == EFFECT_NONE);
}

static void a_witness_on_its_own_path_decides_each_network_failure(void **unused)
{
    struct incident_facts f = two_hosts;

    (void)unused;
    f.fate[LIFELINE_WITNESS] = FATE_SURVIVES;
    EXPECT(f, INCIDENT_CABLE, EFFECT_RESTART, 3500);
    EXPECT(f, INCIDENT_SWITCH, EFFECT_TAKEOVER, 122000);
    EXPECT(f, INCIDENT_NAS_WITH_HOST_OFF, EFFECT_KEEPS_WITHOUT_QUORUM, 0);
}

static void the_predicted_outcome_of_quorum_loss_depends_on_the_no_quorum_policy(void **unused)
{
    struct incident_facts f = two_hosts;

    (void)unused;
    f.policy = NO_QUORUM_RESET;
    EXPECT(f, INCIDENT_SWITCH, EFFECT_RESET, 15000);
    f.policy = NO_QUORUM_PAUSE;
    EXPECT(f, INCIDENT_SWITCH, EFFECT_STOP, 15000);
    f.timed = false;
    EXPECT(f, INCIDENT_SWITCH, EFFECT_PAUSE, 15000);
    f.policy = NO_QUORUM_STOP;
    EXPECT(f, INCIDENT_NAS, EFFECT_IO_WAITS, 0);
    EXPECT(f, INCIDENT_NAS_WITH_HOST_OFF, EFFECT_STOP, 15000);
}

/* A17: the third host is off, and the witness has its vote. */
static void three_hosts_in_maintenance_are_predicted_like_two_with_a_witness(void **unused)
{
    struct incident_facts f = two_hosts;

    (void)unused;
    f.vote_is_suspended = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART, 3500);
    EXPECT(f, INCIDENT_SWITCH, EFFECT_STOP_TIMED, 15000);
    EXPECT(f, INCIDENT_NAS_WITH_HOST_OFF, EFFECT_IO_WAITS, 0);
}

static void two_host_failover_is_predicted_only_with_a_working_witness_or_qnetd(void **unused)
{
    struct incident_facts f = two_hosts;

    (void)unused;
    f.witness_works = false;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_WITHOUT_QUORUM, 0);
    EXPECT(f, INCIDENT_CABLE, EFFECT_STOP_TIMED, 15000);
    f.witness_votes = false;
    f.has_qnetd = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART, 3500);
    EXPECT(f, INCIDENT_POWER_LOSS, EFFECT_DOWN_WITHOUT_QUORUM, 0);
    EXPECT(f, INCIDENT_NAS_WITH_HOST_OFF, EFFECT_IO_WAITS, 0);
}

/* Two rooms of two hosts, during a split. */
static void the_isolated_side_is_predicted_to_take_over_if_it_has_half_of_the_votes(void **unused)
{
    const struct group_facts room = {.voters = 2, .others_reach_witness = true};
    struct incident_facts f = two_hosts;

    (void)unused;
    f.voters = 4;
    f.quorum = 3;
    f.restart_grace_ms = 15000;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_WITHOUT_QUORUM, 0);
    f.isolated_side_takes_over = true;
    EXPECT(f, INCIDENT_CRASH, EFFECT_RESTART_ON_ISOLATED_SIDE, 18500);
    EXPECT(f, INCIDENT_POWER_LOSS, EFFECT_RESTART_ON_ISOLATED_SIDE, 61000);
    assert_true(incident_forecast_group(&f, &room).keeps_quorum);
    assert_false(incident_forecast_group(&f, &(struct group_facts){.voters = 2}).keeps_quorum);
    f.vms_down = 1;
    EXPECT(f, INCIDENT_CRASH, EFFECT_DOWN_NO_NODE, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_predicted_vm_restart_time_depends_on_fencing_and_storage_locks),
        cmocka_unit_test(no_restart_is_predicted_for_vms_that_no_surviving_node_can_run),
        cmocka_unit_test(both_outcomes_are_predicted_if_a_switch_failure_might_cut_off_the_witness),
        cmocka_unit_test(a_bond_is_predicted_to_survive_cable_loss_but_not_always_switch_loss),
        cmocka_unit_test(a_witness_on_its_own_path_decides_each_network_failure),
        cmocka_unit_test(the_predicted_outcome_of_quorum_loss_depends_on_the_no_quorum_policy),
        cmocka_unit_test(three_hosts_in_maintenance_are_predicted_like_two_with_a_witness),
        cmocka_unit_test(the_isolated_side_is_predicted_to_take_over_if_it_has_half_of_the_votes),
        cmocka_unit_test(two_host_failover_is_predicted_only_with_a_working_witness_or_qnetd)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
