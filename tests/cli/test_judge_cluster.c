/* `clusterctl validate` passes a healthy cluster. It reports missing quorum votes, nodes that cannot be
 * fenced, and VMs that could not fail over to any other node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "judged.h"

#define CLUSTER(quorate, here, all)                                                                          \
    "'cluster': {'name': 'prod', 'quorate': " quorate ", 'votes': " here ", 'expected_votes': " all          \
    ", 'quorum': 2, 'problem': 'it waits for node2'}"
#define NODE(name, state, mode) "{'name': '" name "', 'state': '" state "', 'mode': '" mode "'}"
#define HOSTS                   "{'node1': {}, 'node2': {}, 'node3': {}}"

static void test_validate_warns_of_having_only_two_hosts_or_a_host_of_another_cluster(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {}}", NULL, judge_cluster);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
    judged_init(&j, "{'node1': {}, 'node2': {}}", NULL, judge_cluster);
    assert_non_null(strstr(judged_seen(&j, WARNING, NULL, "size"), "if one fails, the other"));
    judged_fini(&j);
    judged_init(&j,
                "{'node1': {'membership': {'corosync': {'free': true}}}, "
                "'node2': {'membership': {'corosync': {'free': false, 'cluster': 'prod'}}}}",
                NULL, judge_cluster);
    assert_null(judged_seen(&j, WARNING, "node1", "membership"));
    assert_non_null(judged_seen(&j, WARNING, "node2", "membership"));
    judged_fini(&j);
    judged_init(&j, HOSTS, NULL, judge_cluster);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "size"),
                        "3 hosts: 1 can fail at the same time without loss of quorum");
    judged_fini(&j);
}

static void test_validate_passes_a_healthy_cluster(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, HOSTS,
                "{" CLUSTER("true", "3", "3") ", 'nodes': [" NODE("node1", "online", "active") ", " NODE(
                    "node2", "online", "active") "], "
                                                 "'fences': [{'name': 'bmc', 'nodes': ['node1', 'node2'], "
                                                 "'test': {'state': 'done'}}], 'problems': []}",
                judge_cluster);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "fence device"),
                        "'bmc' reports the power state of node1, node2");
    judged_fini(&j);
}

static void test_validate_accepts_a_watchdog_in_place_of_a_fence_device(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j, HOSTS,
        "{" CLUSTER("true", "2", "2") ", 'nodes': [{'name': 'node1', 'state': 'online', 'mode': 'active', "
                                      "'takeover_ms': 41000}, " NODE("node2", "online", "active") "]}",
        judge_cluster);
    assert_non_null(strstr(judged_seen(&j, PASSED, "node1", "fencing"), "within 41 s"));
    assert_non_null(judged_seen(&j, FAILED, "node2", "fencing"));
    judged_fini(&j);
}

static void test_every_problem_of_a_broken_cluster_is_reported(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j, HOSTS,
        "{" CLUSTER("false", "1", "3") ", 'nodes': [" NODE("node1", "online", "drained") ", " NODE(
            "node2", "unclean", "active") "], "
                                          "'fences': [{'name': 'bmc', 'nodes': ['node1'], "
                                          "'test': {'state': 'failed', 'error': 'wrong password'}}, "
                                          "{'name': 'pdu', 'nodes': ['node1'], 'untested': 'no quorum'}], "
                                          "'problems': [{'about': 'prod', 'code': 'no-quorum'}, {'about': "
                                          "'prod', 'code': 'no-fence-device'}, "
                                          "{'about': 'bmc', 'text': 'never tested'}, "
                                          "{'about': 'prod', 'text': 'it is paused', 'hint': 'arm'}]}",
        judge_cluster);
    assert_string_equal(judged_seen(&j, FAILED, NULL, "quorum"), "no quorum: it waits for node2");
    assert_string_equal(judged_seen(&j, FAILED, "node2", "node"), "the node is not online (state: unclean)");
    assert_string_equal(judged_seen(&j, WARNING, "node1", "node"), "the node is drained and accepts no VMs");
    assert_string_equal(judged_seen(&j, FAILED, NULL, "fence device"),
                        "'bmc' cannot report the status of node1: wrong password");
    assert_string_equal(judged_seen(&j, WARNING, NULL, "fence device"),
                        "'pdu' could not be tested: no quorum");
    assert_null(judged_seen(&j, FAILED, "node1", "fencing"));
    assert_non_null(judged_seen(&j, FAILED, "node2", "fencing"));
    assert_string_equal(judged_seen(&j, WARNING, NULL, "status"), "it is paused"); /* the first of them */
    assert_string_equal(judged_remedy(&j, WARNING, NULL, "status"), "arm");
    judged_fini(&j);
}

static void test_vms_that_no_other_node_could_run_are_reported(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, HOSTS,
                "{'nodes': [{}, {}], 'vms': ["
                "{'name': 'free', 'owner': 'node1'}, {'name': 'big', 'owner': 'node1'}, "
                "{'name': 'tied', 'owner': 'node2'}], "
                "'problems': [{'about': 'tied', 'code': 'vm-tied-to-host', "
                "'text': 'VM tied can run on node2 only', 'hint': 'move it'}], "
                "'plans': {'node1': [{'vm': 'free', 'refused': false}, "
                "{'vm': 'big', 'refused': true, 'why': 'no node has 64 GiB free'}], "
                "'node2': [{'vm': 'tied', 'refused': true, 'why': 'said already'}]}}",
                judge_vms);
    assert_int_equal(j.f.count[WARNING], 2);
    assert_string_equal(judged_seen(&j, WARNING, NULL, "VM"),
                        "VM 'big' would block a drain of node 'node1': no node has 64 GiB free");
    assert_string_equal(judged_seen(&j, PASSED, NULL, "VMs"), "1 of 3 VMs can run on another node");
    judged_fini(&j);
}

#define GUESTS(models, features)                                                                             \
    "{'processors': {'guests': {'models': {" models "}, 'features': [" features "]}}}"

static void test_validate_warns_of_a_vm_whose_cpu_model_a_host_lacks(void **state)
{
    static const char status[] =
        "{'vms': [], 'models': {'old': 'Nehalem', 'new': 'EPYC', 'own': 'host-passthrough'}}";
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " GUESTS("'Nehalem': 1, 'EPYC': 2", "'avx'") ", 'node2': " GUESTS("'Nehalem': 1", "") "}",
        status, judge_vms);
    assert_int_equal(j.f.count[WARNING], 2);
    assert_string_equal(
        judged_seen(&j, WARNING, NULL, "processor"),
        "VM 'new' uses CPU model EPYC and cannot run on node2, where that model is not supported");
    judged_fini(&j);
    judged_init(&j, "{'node1': " GUESTS("'Nehalem': 1, 'EPYC': 2", "'avx'") ", 'node2': {}}", status,
                judge_vms);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_warns_of_having_only_two_hosts_or_a_host_of_another_cluster),
        cmocka_unit_test(test_validate_passes_a_healthy_cluster),
        cmocka_unit_test(test_validate_accepts_a_watchdog_in_place_of_a_fence_device),
        cmocka_unit_test(test_every_problem_of_a_broken_cluster_is_reported),
        cmocka_unit_test(test_vms_that_no_other_node_could_run_are_reported),
        cmocka_unit_test(test_validate_warns_of_a_vm_whose_cpu_model_a_host_lacks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
