/* `clusterctl validate` compares the timeouts of corosync, fencing, watchdogs and storage. It warns if a
 * timeout is too short or too long in relation to the others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "judged.h"

#define OPTION(key, value) "{'key': '" key "', 'value': '" value "'}"
#define OPTIONS(quorum, grace, fence)                                                                        \
    "'options': [" OPTION("no_quorum_timeout_ms", quorum) ", " OPTION(                                       \
        "restart_grace_ms", grace) ", " OPTION("fence_timeout_ms", fence) "]"
#define FENCE                                                                                                \
    "'fences': [{'name': 'bmc', 'nodes': ['node1', 'node2'], 'parameters': {'power_wait': '4'}, 'test': "    \
    "{'started': '2026-01-01T00:00:00.000Z', 'ended': '2026-01-01T00:00:02.000Z'}}]"

static void test_validate_passes_consistent_corosync_and_fencing_timeouts(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'timing': {'token_ms': 1000, 'consensus_ms': 1200}}, 'node2': {}}",
                "{" OPTIONS("30000", "15000", "60000") ", " FENCE ", 'stops': {'web1': 90000}}",
                judge_timing);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "a dead host is out of the ring"),
                        "2.2 s (token + consensus): corosync needs this long to remove a failed host from "
                        "the membership; the cluster makes no decisions until then");
    assert_non_null(strstr(judged_seen(&j, PASSED, NULL, "no_quorum_timeout_ms"), "at least 8.4 s"));
    assert_non_null(strstr(judged_seen(&j, PASSED, NULL, "'bmc' switches off"), "7 s (measured)"));
    assert_null(judged_seen(&j, PASSED, NULL, "stop_timeout_ms of web1")); /* it has what all have */
    judged_fini(&j);
}

static void test_inconsistent_timeouts_get_warnings_with_remedies(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'timing': {'token_ms': 9000, 'consensus_ms': 9000, 'election_ms': '3000', "
                "'commit_ms': '2000'}}}",
                "{" OPTIONS("30000", "0", "10000") ", " FENCE ", 'stops': {'db1': 600000}}", judge_timing);
    assert_string_equal(judged_remedy(&j, WARNING, NULL, "token"),
                        "remove the consensus setting from corosync.conf");
    assert_non_null(judged_seen(&j, WARNING, NULL, "election_ms"));
    assert_string_equal(judged_remedy(&j, WARNING, NULL, "no_quorum_timeout_ms"),
                        "clusterctl option set no_quorum_timeout_ms=72000");
    assert_non_null(judged_seen(&j, WARNING, NULL, "restart_grace_ms"));
    assert_string_equal(judged_remedy(&j, WARNING, NULL, "'bmc' switches off"),
                        "clusterctl option set fence_timeout_ms=14000");
    assert_string_equal(judged_remedy(&j, WARNING, NULL, "stop_timeout_ms of db1"),
                        "clusterctl option set no_quorum_timeout_ms=1714285");
    judged_fini(&j);
}

/* The takeover delay is based on the timeout that the node reported earlier. */
static void test_validate_warns_if_a_watchdog_timeout_exceeds_the_failover_delay(void **state)
{
    static const char cluster[] = "{" OPTIONS("30000", "15000", "60000") ", 'nodes': [{'name': 'node1', "
                                                                         "'takeover_ms': 41000}, {'name': "
                                                                         "'node2', 'takeover_ms': null}]}";
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': {'timing': {'watchdog': '/dev/watchdog'}, 'watchdog': {'devices': [{'timeout': '10'}]}}}",
        cluster, judge_timing);
    assert_non_null(judged_seen(&j, PASSED, NULL, "takeover from node1 without a fence"));
    judged_fini(&j);
    judged_init(
        &j,
        "{'node1': {'timing': {'watchdog': '/dev/watchdog'}, 'watchdog': {'devices': [{'timeout': '60'}]}}}",
        cluster, judge_timing);
    assert_non_null(strstr(judged_seen(&j, WARNING, NULL, "takeover from node1 without a fence"), "90 s"));
    judged_fini(&j);
}

static void test_validate_warns_of_a_long_lock_lease_on_a_file_server(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': {'volumes': {'mounts': [{'path': '/a', 'lease_s': 90}, {'path': '/b', 'lease_s': 900}]}}, "
        "'node2': {'volumes': {'mounts': [{'path': '/a', 'lease_s': 90}, {'path': '/c'}]}}}",
        NULL, judge_timing);
    assert_int_equal(j.f.count[PASSED], 1);
    assert_int_equal(j.f.count[WARNING], 1);
    assert_non_null(judged_seen(&j, WARNING, NULL, "lease of /b"));
    judged_fini(&j);
}

/* Only the device in clusterd.conf counts, and iTCO_wdt resets after twice its timeout. */
static void test_validate_warns_if_failover_could_start_before_an_itco_watchdog_resets(void **state)
{
    static const char cluster[] =
        "{" OPTIONS("30000", "15000", "60000") ", 'nodes': [{'name': 'node1', 'takeover_ms': 42900}]}";
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'timing': {'watchdog': '/dev/watchdog1'}, 'watchdog': {'devices': ["
                "{'device': 'watchdog', 'identity': 'IPMI', 'timeout': '10'}, "
                "{'device': 'watchdog1', 'identity': 'iTCO_wdt', 'timeout': '10'}]}}}",
                cluster, judge_timing);
    assert_non_null(
        strstr(judged_seen(&j, WARNING, NULL, "takeover from node1 without a fence"), "more than 50 s"));
    judged_fini(&j);
}

static void test_validate_warns_if_the_knet_ping_timeout_exceeds_the_token_timeout(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'timing': {'token_ms': 1000, 'link_timeout_ms': 2000}}}", NULL, judge_timing);
    assert_non_null(strstr(judged_remedy(&j, WARNING, NULL, "knet_ping_timeout"), "knet_ping_timeout: 400 "));
    judged_fini(&j);
    judged_init(&j, "{'node1': {'timing': {'token_ms': 3000, 'link_timeout_ms': 1500}}}", NULL, judge_timing);
    assert_non_null(judged_seen(&j, PASSED, NULL, "knet_ping_timeout")); /* corosync's defaults */
    judged_fini(&j);
}

static void test_validate_warns_if_corosync_reuses_a_recovered_link_too_soon(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'timing': {'link_restore_ms': 6000}}}", NULL, judge_timing);
    assert_non_null(strstr(judged_remedy(&j, WARNING, NULL, "link restore delay"), "knet_pong_count: 45 "));
    judged_fini(&j);
    judged_init(&j, "{'node1': {'timing': {'link_restore_ms': 9000}}}", NULL, judge_timing);
    assert_non_null(judged_seen(&j, PASSED, NULL, "link restore delay"));
    judged_fini(&j);
    judged_init(&j,
                "{'node1': {'timing': {'link_restore_ms': 9000}}, 'node2': {'timing': {'token_ms': 3000}},"
                " 'node3': {'timing': {'link_restore_ms': 6000}}}",
                NULL, judge_timing);
    assert_non_null(judged_seen(&j, WARNING, NULL, "link restore delay"));
    judged_fini(&j);
}

static void judge_ring(struct judged *j, unsigned nodes, unsigned round_trip_us, const char *timing,
                       void (*fn)(const struct inspection *in, struct findings *f))
{
    char hosts[1024], list[512] = "";

    for (unsigned i = 0; i < nodes; i++) {
        (void)snprintf(list + strlen(list), sizeof list - strlen(list), "%s{}", i > 0 ? "," : "");
    }
    (void)snprintf(hosts, sizeof hosts,
                   "{'node1': {'system': {'root': true}, 'membership': {'corosync': {'nodes': [%s]}}, "
                   "'network': {'links': [{'connected': true, 'latency_us': %u}]}, 'timing': {%s}}}",
                   list, round_trip_us, timing);
    judged_init(j, hosts, NULL, fn);
}

static void test_validate_checks_the_token_timeout_against_node_count_and_latency(void **state)
{
    struct judged j;

    (void)state;
    judge_ring(&j, 16, 200, "'token_ms': 1000, 'join_ms': 50", judge_timing);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
    judge_ring(&j, 16, 50000, "'token_ms': 1000", judge_timing);
    assert_non_null(strstr(judged_remedy(&j, WARNING, NULL, "token for this network"),
                           "token: 1250 and token_coefficient: 140 "));
    judged_fini(&j);
    judge_ring(&j, 16, 50000, "'token_ms': 3210", judge_system);
    assert_null(judged_seen(&j, WARNING, "node1", "token"));
    judged_fini(&j);
    judge_ring(&j, 16, 200, "'token_ms': 3210", judge_system);
    assert_non_null(
        strstr(judged_remedy(&j, WARNING, "node1", "token"), "token: 1000 and token_coefficient: 20 "));
    judged_fini(&j);
}

static void test_validate_warns_if_a_large_cluster_lacks_corosyncs_send_join_setting(void **state)
{
    struct judged j;

    (void)state;
    judge_ring(&j, 64, 200, "'token_ms': 2240, 'join_ms': 50, 'send_join_ms': 0", judge_timing);
    assert_int_equal(j.f.count[WARNING], 1);
    assert_non_null(strstr(judged_remedy(&j, WARNING, NULL, "send_join"), "join: 130 and send_join: 40 "));
    judged_fini(&j);
    judge_ring(&j, 64, 200, "'token_ms': 2240, 'join_ms': 130, 'send_join_ms': 40", judge_timing);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_passes_consistent_corosync_and_fencing_timeouts),
        cmocka_unit_test(test_inconsistent_timeouts_get_warnings_with_remedies),
        cmocka_unit_test(test_validate_warns_if_a_watchdog_timeout_exceeds_the_failover_delay),
        cmocka_unit_test(test_validate_warns_if_failover_could_start_before_an_itco_watchdog_resets),
        cmocka_unit_test(test_validate_warns_if_the_knet_ping_timeout_exceeds_the_token_timeout),
        cmocka_unit_test(test_validate_warns_if_corosync_reuses_a_recovered_link_too_soon),
        cmocka_unit_test(test_validate_checks_the_token_timeout_against_node_count_and_latency),
        cmocka_unit_test(test_validate_warns_if_a_large_cluster_lacks_corosyncs_send_join_setting),
        cmocka_unit_test(test_validate_warns_of_a_long_lock_lease_on_a_file_server),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
