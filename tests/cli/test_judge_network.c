/* `clusterctl validate` reports unresolvable host names, clock skew, packet loss, closed ports and other
 * network problems. The tests use prepared measurements instead of real hosts. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "judged.h"

/* ---- clocks ---- */

static void test_validate_names_the_host_whose_clock_differs_from_the_other_two(void **state)
{
    /* it is the first one, from which the others are measured */
    static const char hosts[] =
        "{'node1': {'clocks': {'now_ms': 1000, 'synchronized': true, 'services': {}},"
        "           'probed': {'peers': [{'name': 'node2', 'clock_ahead_us': 7300000, 'clock_error_us': 90},"
        "                                {'name': 'node3', 'clock_ahead_us': 9900000, 'clock_error_us': 900},"
        "                                {'name': 'node3', 'clock_ahead_us': 7300400, 'clock_error_us': "
        "90}]}},"
        " 'node2': {'clocks': {'now_ms': 8300, 'synchronized': true, 'services': {}}},"
        " 'node3': {'clocks': {'now_ms': 8300, 'synchronized': false,"
        "                      'services': {'ntp.service': {'active': 'inactive'},"
        "                                   'chrony.service': {'active': 'active'}}}}}";
    struct judged j;

    (void)state;
    judged_init(&j, hosts, NULL, judge_clocks);
    assert_string_equal(judged_seen(&j, WARNING, "node1", "time"),
                        "the clock is 7.3 s behind the other hosts' clocks");
    assert_null(judged_seen(&j, WARNING, "node2", "time"));
    assert_null(judged_seen(&j, WARNING, "node3", "time"));
    assert_null(judged_seen(&j, PASSED, NULL, "time"));
    assert_non_null(judged_seen(&j, PASSED, "node2", "time service"));
    assert_string_equal(judged_seen(&j, WARNING, "node3", "time service"),
                        "chrony.service is running, but has not synchronized the clock yet");
    judged_fini(&j);
}

/* If the hosts cannot reach each other, only their own coarse time reports can be compared. */
static void test_the_fallback_clock_check_accepts_a_skew_of_seconds_but_not_of_hours(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'clocks': {'now_ms': 5000}}, 'node2': {'clocks': {'now_ms': 9000}}}", NULL,
                judge_clocks);
    assert_int_equal(j.f.count[FAILED], 0);
    judged_fini(&j);
    judged_init(&j, "{'node1': {'clocks': {'now_ms': 5000}}, 'node2': {'clocks': {'now_ms': 7205000}}}", NULL,
                judge_clocks);
    assert_string_equal(judged_seen(&j, FAILED, "node2", "time"), "the clock is 2 h ahead of node1's clock");
    judged_fini(&j);
}

/* ---- names ---- */

static void test_validate_rejects_localhost_and_duplicate_host_names(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'10.0.0.1': {'names': {'name': 'localhost'}}, '10.0.0.2': {'names': {'name': 'kvm'}},"
                " '10.0.0.3': {'names': {'name': 'kvm'}}}",
                NULL, judge_names);
    assert_non_null(judged_seen(&j, FAILED, "10.0.0.1", "name"));
    assert_null(judged_seen(&j, FAILED, "10.0.0.2", "name"));
    assert_string_equal(judged_seen(&j, FAILED, "10.0.0.3", "name"),
                        "10.0.0.2 has the same host name, 'kvm'");
    assert_null(judged_seen(&j, PASSED, NULL, "names"));
    judged_fini(&j);
}

#define KNOWS_NOBODY                                                                                         \
    "{'node1': {'names': {'name': 'node1', 'certificate': true},"                                            \
    "           'probed': {'names': [{'host': 'node2', 'name': 'node2', 'error': 'not known'}]}},"           \
    " 'node2': {'names': {'name': 'node2', 'certificate': false},"                                           \
    "           'network': {'addresses': [{'address': '192.168.122.1', 'inner': true},"                      \
    "                                     {'address': '10.0.0.2', 'inner': false}]}}}"

/* With a certificate, migrations use the IP address instead of the name. */
static void test_validate_fails_on_an_unresolvable_host_name_only_if_migrations_use_it(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, KNOWS_NOBODY, NULL, judge_names);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
    judged_init(&j, KNOWS_NOBODY, "{'nodes': []}", judge_names);
    assert_string_equal(judged_seen(&j, FAILED, "node2", "known"),
                        "node1 cannot resolve this host's name, and so cannot migrate VMs to this host");
    assert_string_equal(judged_remedy(&j, FAILED, "node2", "known"),
                        "add this entry to DNS, or to /etc/hosts on those hosts: 10.0.0.2 node2");
    judged_fini(&j);
}

/* ---- the network ---- */

#define OPEN_OLD "'corosync': 'open', 'libvirt': 'open', 'migration': 'open'"
#define OPEN     OPEN_OLD ", 'console': 'open'"
#define SHUT     "'corosync': 'silent', 'libvirt': 'silent', 'migration': 'open'"

/* Two hosts, with more about the network of each. Of node1's 40 packets to node2 `received` come back, and it
 * finds the ports there so. */
static void judge_two(struct judged *j, const char *more1, const char *more2, int received, const char *ports)
{
    static const char host[] =
        "'node%d': {'network': {%s 'addresses': [{'interface': 'eth0', 'address': '10.0.0.%d', "
        "                       'network': '10.0.0.0/24', 'speed': 10000, 'inner': false}]}, "
        "           'probed': {'peers': [{'name': 'node%d', 'address': '10.0.0.%d', 'mtu': 1500, 'sent': 40, "
        "                                 'received': %d, 'median_us': 200, 'worst_us': 900, "
        "                                 'full_sent': 5, 'full_received': 5, 'ports': {%s}}]}}";
    char one[2048], two[2048], both[4200];

    (void)snprintf(one, sizeof one, host, 1, more1, 1, 2, 2, received, ports);
    (void)snprintf(two, sizeof two, host, 2, more2, 2, 1, 1, 40, OPEN);
    (void)snprintf(both, sizeof both, "{%s, %s}", one, two);
    judged_init(j, both, NULL, judge_network);
}

static void test_validate_passes_a_healthy_network(void **state)
{
    struct judged j;

    (void)state;
    judge_two(&j, "", "", 40, OPEN);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    assert_string_equal(
        judged_seen(&j, PASSED, NULL, "10.0.0.0/24"),
        "2 hosts reach each other with a latency of 0.2 ms (at worst 0.9 ms), and can exchange packets of "
        "1500 bytes");
    judged_fini(&j);
}

static void test_packet_loss_and_missing_bridges_are_warnings(void **state)
{
    struct judged j;

    (void)state;
    judge_two(&j, "'bridges': ['br0', 'br1'],", "'bridges': ['br0'],", 38, OPEN);
    assert_string_equal(judged_seen(&j, WARNING, NULL, "10.0.0.0/24"),
                        "packet loss: 2 of 40 from node1 to node2");
    assert_string_equal(
        judged_seen(&j, WARNING, "node2", "bridges"),
        "bridge br1 exists on other hosts but not on this one, so VMs that use it cannot run on this host");
    judged_fini(&j);
}

/* `cluster setup` opens these firewalls itself, so they must not keep it from starting. */
static void test_closed_ports_are_only_a_warning_if_cluster_setup_will_open_them(void **state)
{
    struct judged j;

    (void)state;
    judge_two(&j, "", "'firewalls': ['ufw'],", 40, SHUT);
    assert_string_equal(judged_seen(&j, WARNING, "node2", "ports"),
                        "node1 cannot connect to these ports: UDP 5405 (corosync), TCP 16514 (libvirt); the "
                        "host's firewall is ufw");
    assert_int_equal(j.f.count[FAILED], 0);
    judged_fini(&j);
    judge_two(&j, "", "'corosync': true, 'firewalls': ['ufw'],", 40, SHUT);
    assert_non_null(strstr(judged_remedy(&j, FAILED, "node2", "ports"), "ufw allow"));
    judged_fini(&j);
}

/* The firewall of an upgraded cluster lacks the console port. */
static void test_a_closed_console_port_is_a_warning(void **state)
{
    struct judged j;

    (void)state;
    judge_two(&j, "", "'corosync': true, 'firewalls': ['ufw'],", 40, OPEN_OLD ", 'console': 'silent'");
    assert_string_equal(
        judged_seen(&j, WARNING, "node2", "ports"),
        "node1 cannot connect to these ports: TCP 5413 (VM consoles); the host's firewall is ufw");
    assert_non_null(strstr(judged_remedy(&j, WARNING, "node2", "ports"), "port 5413,"));
    assert_int_equal(j.f.count[FAILED], 0);
    judged_fini(&j);
}

/* An overloaded host does not report its addresses, so the others neither know it nor listen for it. */
static void test_validate_skips_dns_and_port_checks_that_need_an_unknown_host_address(void **state)
{
    static const char hosts[] =
        "{'node1': {'names': {'name': 'node1'}, 'network': {'error': 'timed out'},"
        "           'probed': {'peers': [{'name': 'node2', 'address': '10.0.0.2',"
        "                                 'ports': {'libvirt': 'open', 'migration': 'silent'}}]}},"
        " 'node2': {'names': {'name': 'node2'}, 'network': {'addresses': [{'address': '10.0.0.2'}]},"
        "           'probed': {'names': [{'host': 'node1', 'name': 'node1', 'addresses': ['10.0.0.1']}]}}}";
    struct judged j;

    (void)state;
    judged_init(&j, hosts, NULL, judge_names);
    assert_null(judged_seen(&j, WARNING, "node1", "known"));
    judged_fini(&j);
    judged_init(&j, hosts, NULL, judge_network);
    assert_null(judged_seen(&j, FAILED, "node2", "ports"));
    assert_null(judged_seen(&j, PASSED, NULL, "ports"));
    judged_fini(&j);
}

static void test_validate_fails_if_a_corosync_link_is_down(void **state)
{
    static const char links[] =
        "'links': [{'here': true, 'node': 'node1', 'link': 0, 'address': '10.0.0.1', 'connected': true},"
        "          {'here': false, 'node': 'node2', 'link': 0, 'address': '10.0.0.2', 'connected': true},"
        "          {'here': false, 'node': 'node2', 'link': 1, 'address': '10.1.0.2', 'connected': false}],";
    struct judged j;

    (void)state;
    judge_two(&j, links, "", 40, OPEN);
    assert_string_equal(judged_seen(&j, FAILED, "node1", "corosync"),
                        "corosync links are down: link 1 to node2 at 10.1.0.2");
    judged_fini(&j);
}

/* ---- roles ---- */

static const char role_hosts[] =
    "{'node1': {'network': {'addresses': [{'address': '10.0.0.1', 'interface': 'br0'},"
    "                                     {'address': '10.1.0.1', 'interface': 'eno2'},"
    "                                     {'address': '10.2.0.1', 'interface': 'eno3'}],"
    "                       'bridges': ['br0'],"
    "                       'links': [{'here': true, 'link': 0, 'address': '10.1.0.1'}]},"
    "           'volumes': {'mounts': [{'path': '/mnt/vol1', 'options': 'rw,clientaddr=10.2.0.1,hard'}]}}}";

static void test_validate_passes_if_each_network_carries_the_traffic_assigned_to_it(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, role_hosts,
                "{'cluster': {'address': '10.0.0.10'},"
                " 'networks': [{'subnet': '10.0.0.0/24', 'roles': ['clients', 'management']},"
                "              {'subnet': '10.1.0.0/24', 'roles': ['heartbeat']},"
                "              {'subnet': '10.2.0.0/24', 'roles': ['migration', 'storage']},"
                "              {'subnet': '10.3.0.0/24', 'roles': ['clients']}]}",
                judge_network_roles);
    assert_int_equal(j.f.count[WARNING], 0);
    assert_non_null(judged_seen(&j, PASSED, NULL, "roles"));
    judged_fini(&j);
}

static void test_validate_warns_if_a_network_is_not_used_for_its_configured_purpose(void **state)
{
    static const struct {
        const char *subnet, *roles, *host, *seen;
    } cases[] = {
        {"10.3.0.0/24", "'migration'", "node1", "the host has no address in 10.3.0.0/24 (migration)"},
        {"10.1.0.0/24", "'clients'", "node1", "interface eno2 on the client network 10.1.0.0/24 is not"},
        {"10.2.0.0/24", "'heartbeat'", "node1", "corosync has no link on a heartbeat network"},
        {"10.1.0.0/24", "'heartbeat'", "node1", "every heartbeat link also carries"},
        {"10.1.0.0/24", "'heartbeat', 'migration'", "node1", "every heartbeat link also carries"},
        {"10.0.0.0/24", "'storage'", "node1", "/mnt/vol1 is not mounted over a storage network"},
        {"10.1.0.0/24", "'management'", NULL, "the cluster address 10.0.0.10 is not on a management"},
    };
    char status[256];
    struct judged j;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        (void)snprintf(status, sizeof status,
                       "{'cluster': {'address': '10.0.0.10'}, 'networks': [{'subnet': '%s', 'roles': [%s]}]}",
                       cases[i].subnet, cases[i].roles);
        judged_init(&j, role_hosts, status, judge_network_roles);
        assert_int_equal(j.f.count[WARNING], 1);
        assert_non_null(strstr(judged_seen(&j, WARNING, cases[i].host, "roles"), cases[i].seen));
        judged_fini(&j);
    }
}

#define NEEDS_NAMES(name, hosts_file)                                                                        \
    "'" name "': {'names': {'name': '" name "', 'hosts_file': '" hosts_file                                  \
    "', 'ceph_monitors': ['mon', '10.0.0.9']},"                                                              \
    "'membership': {'corosync': {'qnetd': 'arbiter', 'nodes': [{'addresses': ['ring', 'fd00::1']}]}},"       \
    "'volumes': {'mounts': [{'path': '/v/1', 'from': 'nas:/vms'}, {'path': '/v/2', 'from': "                 \
    "'10.0.0.8:1,mds:1:/'},"                                                                                 \
    "{'path': '/v/3', 'from': '/dev/sdb'}, {'path': '/home', 'from': 'homes:/'}]}}"

static void test_validate_warns_if_a_name_needed_for_failover_is_not_in_etc_hosts(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j, "{" NEEDS_NAMES("node1", "bmc") "," NEEDS_NAMES("node2", "bmc2 ring arbiter nas mds san mon") "}",
        "{'fences': [{'parameters': {'ip.node2': 'BMC2', 'ip.node1': '10.0.1.1', 'username': 'admin'}}],"
        "'volumes': [{'path': '/v/1'}, {'path': '/v/2'}, {'path': '/v/3'}, {'source': 'nbd:san:10810'},"
        "{'source': 'rbd:vms'}]}",
        judge_names);
    assert_string_equal(
        strstr(judged_seen(&j, WARNING, "node1", "dns"), ": "),
        ": BMC2 (fence device), ring (corosync link), arbiter (corosync-qnetd), nas (storage), "
        "mds (storage), san (storage), mon (Ceph monitor)");
    assert_null(judged_seen(&j, WARNING, "node2", "dns"));
    judged_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_names_the_host_whose_clock_differs_from_the_other_two),
        cmocka_unit_test(test_the_fallback_clock_check_accepts_a_skew_of_seconds_but_not_of_hours),
        cmocka_unit_test(test_validate_rejects_localhost_and_duplicate_host_names),
        cmocka_unit_test(test_validate_fails_on_an_unresolvable_host_name_only_if_migrations_use_it),
        cmocka_unit_test(test_validate_warns_if_a_name_needed_for_failover_is_not_in_etc_hosts),
        cmocka_unit_test(test_validate_passes_a_healthy_network),
        cmocka_unit_test(test_packet_loss_and_missing_bridges_are_warnings),
        cmocka_unit_test(test_closed_ports_are_only_a_warning_if_cluster_setup_will_open_them),
        cmocka_unit_test(test_a_closed_console_port_is_a_warning),
        cmocka_unit_test(test_validate_skips_dns_and_port_checks_that_need_an_unknown_host_address),
        cmocka_unit_test(test_validate_fails_if_a_corosync_link_is_down),
        cmocka_unit_test(test_validate_passes_if_each_network_carries_the_traffic_assigned_to_it),
        cmocka_unit_test(test_validate_warns_if_a_network_is_not_used_for_its_configured_purpose),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
