/* `clusterctl validate` passes healthy hosts, and reports problems with versions, CPUs, libvirt, memory and
 * certificates. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "judged.h"

/* This happens if libvirtd hangs. The host's other checks are still evaluated. */
static void test_validate_reports_a_host_check_that_timed_out_as_failed(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'system': {'error': 'it did not answer in time'}}}", NULL, judge_all_topics);
    assert_string_equal(judged_seen(&j, FAILED, "node1", "system"), "it did not answer in time");
    judged_fini(&j);
}

#define SYSTEM(extra)                                                                                        \
    "{'system': {'clusterd': '0.1.0', 'root': true, 'architecture': 'x86_64', 'distribution': 'Debian 12', " \
    "'corosync': '3.1.7', 'libvirt': '9.0.0', " extra "}}"

static void test_validate_passes_hosts_with_identical_software_versions(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " SYSTEM(
            "'kernel': '6.1.0', 'qemu': '7.2.22', 'machine_id': 'a'") ", "
                                                                      "'node2': " SYSTEM(
                                                                          "'kernel': '6.1.0', 'qemu': "
                                                                          "'7.2.22', 'machine_id': 'b'") "}",
        NULL, judge_system);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "qemu"), "7.2.22");
    judged_fini(&j);
}

static void test_validate_lists_differing_software_versions_with_their_hosts(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': " SYSTEM("'kernel': '6.1.0', 'qemu': '10.0.2'") ", "
                                                                           "'node2': " SYSTEM(
                                                                               "'kernel': '4.19.0', 'qemu': "
                                                                               "'10.0.2'") ", "
                                                                                           "'node3': " SYSTEM(
                                                                                               "'kernel': "
                                                                                               "'6.1.0'") "}",
                NULL, judge_system);
    assert_string_equal(judged_seen(&j, WARNING, NULL, "kernel"), "6.1.0 (node1, node3), 4.19.0 (node2)");
    assert_string_equal(judged_seen(&j, FAILED, "node2", "kernel"),
                        "version 4.19.0 is too old: 5.3 or later is required");
    assert_string_equal(judged_seen(&j, FAILED, "node3", "qemu"), "not installed");
    assert_null(judged_seen(&j, PASSED, NULL, "qemu"));
    judged_fini(&j);
}

static void test_validate_rejects_corosync_3_0_as_too_old(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {'system': {'corosync': '3.0.4'}}}", NULL, judge_system);
    assert_string_equal(judged_seen(&j, FAILED, "node1", "corosync"),
                        "version 3.0.4 is too old: 3.1 or later is required");
    judged_fini(&j);
}

static void test_validate_reports_no_duplicate_ids_among_64_hosts_with_unique_ids(void **state)
{
    char hosts[8192] = "{"; /* the rest is zeros */
    struct judged j;

    (void)state;
    for (unsigned i = 1; i <= 64; i++) {
        size_t len = strlen(hosts);

        (void)snprintf(hosts + len, sizeof hosts - len,
                       "%s'node%u': {'system': {'machine_id': 'm%u'}, 'libvirt': {'uuid': 'u%u'}}",
                       i > 1 ? ", " : "", i, i, i);
    }
    hosts[strlen(hosts)] = '}';
    judged_init(&j, hosts, NULL, judge_system);
    assert_null(judged_seen(&j, FAILED, NULL, "host UUID"));
    assert_null(judged_seen(&j, WARNING, NULL, "machine-id"));
    judged_fini(&j);
}

/* Under load, an installed program may answer too late. */
static void test_validate_only_warns_if_reading_a_programs_version_times_out(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'system': {'qemu': '7.2.22'}}, 'node2': {'system': {'qemu': ''}}, 'node3': "
                "{'system': {}}}",
                NULL, judge_system);
    assert_string_equal(judged_seen(&j, WARNING, "node2", "qemu"), "timed out reading the version");
    assert_string_equal(judged_seen(&j, FAILED, "node3", "qemu"), "not installed");
    assert_null(judged_seen(&j, WARNING, NULL, "qemu"));
    judged_fini(&j);
}

static void test_validate_warns_of_a_long_token_timeout_and_ignored_corosync_settings(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'slow': {'system': {'root': true}, 'membership': {'corosync': {'free': false, 'token_ms': 3650, "
        "'ignored': 'knet_ping_interval'}}}, "
        "'fresh': {'system': {'root': true}, 'membership': {'corosync': {'free': true, 'token_ms': 3000}}}}",
        NULL, judge_system);
    assert_string_equal(judged_seen(&j, WARNING, "slow", "token"),
                        "corosync needs 8 s to detect a failed host; 2.2 s is enough for this cluster");
    assert_non_null(strstr(judged_seen(&j, WARNING, "slow", "corosync.conf"), "knet_ping_interval"));
    assert_null(judged_seen(&j, WARNING, "fresh", "token"));
    judged_fini(&j);
}

/* Judges two nodes, of which node2 has its only corosync link on this bond. `text` is part of the
 * expected warning, or NULL if there should be none. */
static void expect_bond_warning(const char *bond, unsigned token_ms, const char *text)
{
    char conf[300], hosts[1000];
    struct judged j;

    (void)snprintf(conf, sizeof conf,
                   "'system': {}, 'membership': {'corosync': {'free': false, 'token_ms': %u, 'nodes': "
                   "[{'addresses': ['10.0.0.1']}, {'addresses': ['10.0.0.2']}]}}",
                   token_ms);
    (void)snprintf(hosts, sizeof hosts,
                   "{'node1': {%s}, 'node2': {%s, 'network': {'addresses': [{'address': '10.0.0.2', "
                   "%s}, {'address': '10.9.0.2', 'lacp_rate': 'slow'}]}}}",
                   conf, conf, bond);
    judged_init(&j, hosts, NULL, judge_system);
    assert_null(judged_seen(&j, WARNING, "node2", "bond"));
    assert_int_equal(judged_seen(&j, WARNING, NULL, "bond") != NULL, text != NULL);
    assert_true(text == NULL || strstr(judged_seen(&j, WARNING, NULL, "bond"), text) != NULL);
    judged_fini(&j);
}

static void test_validate_warns_once_if_bond_failover_is_slower_than_corosyncs_timeout(void **state)
{
    (void)state;
    expect_bond_warning("'lacp_rate': 'slow'", 3000, "needs 90 s");
    expect_bond_warning("'lacp_rate': 'fast'", 1000, "needs 3 s");
    expect_bond_warning("'lacp_rate': 'fast'", 3000, NULL);
    expect_bond_warning("'lacp_rate': 'fast', 'bond_delay_ms': 4000", 3000, "needs 4 s");
    expect_bond_warning("'bond_delay_ms': 300", 1000, NULL);
    expect_bond_warning("'bond_delay_ms': 2000", 2000, "needs 2 s");
    expect_bond_warning("'bond_delay_ms': 2000", 3000, NULL);
    expect_bond_warning("'bond_delay_ms': -1", 3000, "never drops");
}

static void judge_cluster_with_quorum(const struct inspection *in, struct findings *f)
{
    struct inspection with_quorum = *in;

    with_quorum.quorum = get_json(in->status, "quorum");
    judge_cluster(&with_quorum, f);
}

static void expect_outage_verdict(const char *links, const char *witness, enum verdict verdict)
{
    char status[400];
    struct judged j;

    (void)snprintf(status, sizeof status,
                   "{'cluster': {'quorate': true}, 'quorum': {'wiring': {'links': '%s', 'witness': '%s'}, "
                   "'network_outage': [{'nodes': ['node1'], 'action': 'takeover', 'text': 'it depends', "
                   "'hint': 'add a link'}]}}",
                   links, witness);
    judged_init(&j, "{'node1': {}}", status, judge_cluster_with_quorum);
    assert_non_null(judged_seen(&j, verdict, NULL, "network outage"));
    judged_fini(&j);
}

static void test_validate_warns_if_corosync_and_the_witness_depend_on_one_network(void **state)
{
    (void)state;
    expect_outage_verdict("shared", "unknown", WARNING);
    expect_outage_verdict("shared", "separate", PASSED);
    expect_outage_verdict("separate", "shared", PASSED);
}

/* libvirt compares its hosts' UUIDs, and refuses to move a VM to "the same host". */
static void test_validate_detects_hosts_with_the_same_machine_id_or_libvirt_uuid(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'system': {'machine_id': 'a'}, 'libvirt': {'uuid': 'u'}}, "
                "'node2': {'system': {'machine_id': 'a'}, 'libvirt': {'uuid': 'u'}}}",
                NULL, judge_system);
    assert_non_null(judged_seen(&j, WARNING, NULL, "machine-id"));
    assert_string_equal(
        judged_seen(&j, FAILED, NULL, "host UUID"),
        "node1 and node2 have the same libvirt host UUID, so libvirt refuses to migrate VMs between them");
    judged_fini(&j);

    judged_init(&j,
                "{'node1': {'libvirt': {'uuid': 'u'}}, 'node2': {'libvirt': {'uuid': 'u'}}, "
                "'node3': {'libvirt': {'uuid': 'u'}}}",
                NULL, judge_system);
    assert_non_null(strstr(json_object_to_json_string(j.f.topics), "node1 and node3 have the same"));
    judged_fini(&j);
}

#define GUESTS(features, models)                                                                             \
    "{'processors': {'vendor': 'GenuineIntel', 'model': 'Xeon', 'kvm': 'works', 'guests': "                  \
    "{'features': " features ", 'models': " models "}}}"

static void test_validate_names_the_newest_cpu_model_that_all_hosts_can_run(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " GUESTS(
            "['avx', 'avx512f', 'aes']",
            "{'Westmere': 30, 'Haswell': 50, 'Icelake': "
            "90}") ", 'node2': " GUESTS("['avx', 'aes']",
                                        "{'Haswell': 50, 'Westmere': 30, 'Broadwell': 60}") ", 'node3': "
                                                                                            "{'processors': "
                                                                                            "{'vendor': "
                                                                                            "'GenuineIntel', "
                                                                                            "'model': "
                                                                                            "'Xeon', 'kvm': "
                                                                                            "'works'}}}",
        NULL, judge_processors);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "newest common model"), "Haswell");
    assert_string_equal(judged_seen(&j, WARNING, "node2", "flags"),
                        "the CPU lacks flags that other hosts have: avx512f");
    assert_null(judged_seen(&j, WARNING, "node1", "flags"));
    assert_non_null(judged_seen(&j, PASSED, NULL, "KVM"));
    judged_fini(&j);
}

#define HASWELL_HOST GUESTS("['avx']", "{'Haswell': 50}")
#define EPYC_HOST(kvm)                                                                                       \
    "{'processors': {'vendor': 'AuthenticAMD', 'kvm': '" kvm "', 'virtualization': false, "                  \
    "'guests': {'features': ['avx'], 'models': {'EPYC': 60}}}}"

static void test_validate_fails_on_mixed_cpu_vendors_and_on_missing_kvm(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': " HASWELL_HOST ", 'node2': " EPYC_HOST("works") "}", NULL, judge_processors);
    assert_string_equal(judged_seen(&j, FAILED, NULL, "vendor"),
                        "GenuineIntel (node1), AuthenticAMD (node2)");
    assert_non_null(judged_seen(&j, FAILED, NULL, "newest common model"));
    judged_fini(&j);

    /* A host without KVM runs none of the other's VMs, so its models do not count. */
    judged_init(&j, "{'node1': " HASWELL_HOST ", 'node2': " EPYC_HOST("absent") "}", NULL, judge_processors);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "newest common model"), "Haswell");
    assert_string_equal(judged_seen(&j, FAILED, "node2", "KVM"),
                        "/dev/kvm does not exist; KVM guests cannot run");
    assert_non_null(strstr(judged_remedy(&j, FAILED, "node2", "KVM"), "firmware"));
    judged_fini(&j);
}

static void test_validate_reports_libvirt_settings_that_interfere_with_the_cluster(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': {'libvirt': {'units': {'libvirt-guests.service': {'enabled': 'enabled'}}, "
        "'autostart': ['web1', 'web2'], 'qemu': {'auto_shutdown_poweroff': 'all', "
        "'keepalive_interval': '-1'}, 'security': 'apparmor', 'uid': 64055, "
        "'rules_missing': ['/etc/apparmor.d/local/x: /run/y rw,']}}, "
        "'node2': {'libvirt': {'refuses': 'cannot connect', 'qemu': {'auto_shutdown_try_save': 'none'}, "
        "'security': 'none', 'uid': 107}}}",
        NULL, judge_libvirt);
    assert_non_null(judged_seen(&j, WARNING, "node1", "libvirt-guests"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "autostart"), "web1, web2"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "VMs at a shutdown"), "auto_shutdown_poweroff"));
    assert_null(judged_seen(&j, WARNING, "node2", "VMs at a shutdown"));
    assert_non_null(judged_seen(&j, WARNING, "node1", "keepalive"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "AppArmor"), "local/x: /run/y rw,"));
    assert_string_equal(judged_seen(&j, FAILED, "node2", "libvirt"), "cannot connect");
    assert_null(judged_seen(&j, PASSED, NULL, "autostart"));
    assert_string_equal(judged_seen(&j, FAILED, NULL, "security"),
                        "differs between the hosts: apparmor (node1), none (node2)");
    assert_string_equal(judged_seen(&j, WARNING, NULL, "QEMU's user"),
                        "differs between the hosts: 64055 (node1), 107 (node2)");
    judged_fini(&j);
}

/* Before `cluster setup`, a host has no certificate and needs no socket. */
static void test_validate_warns_of_an_inactive_libvirt_tls_socket(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'libvirt': {'certificate': true, 'units': {'libvirtd-tls.socket': {'active': "
                "'failed'}}}}, "
                "'node2': {'libvirt': {'certificate': true, 'units': {'libvirtd-tls.socket': {'active': "
                "'active'}}}}, "
                "'node3': {'libvirt': {'certificate': false, 'units': {'libvirtd-tls.socket': {'active': "
                "'inactive'}}}}}",
                NULL, judge_libvirt);
    assert_non_null(judged_seen(&j, WARNING, "node1", "TLS socket"));
    assert_null(judged_seen(&j, WARNING, "node2", "TLS socket"));
    assert_null(judged_seen(&j, WARNING, "node3", "TLS socket"));
    judged_fini(&j);
}

/* A port without authentication counts only while it is open. */
static void test_validate_fails_if_libvirt_listens_on_tcp_without_authentication(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'libvirt': {'daemon': {'auth_tcp': 'none'}, "
                "'units': {'libvirtd-tcp.socket': {'active': 'active'}}}}, "
                "'node2': {'libvirt': {'daemon': {'auth_tcp': 'none'}, "
                "'units': {'libvirtd-tcp.socket': {'active': 'inactive'}}}}}",
                NULL, judge_libvirt);
    assert_non_null(judged_seen(&j, FAILED, "node1", "access"));
    assert_null(judged_seen(&j, FAILED, "node2", "access"));
    judged_fini(&j);
}

static void test_validate_reports_host_memory_problems_and_low_resource_limits(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'good': {'memory': {'total': 68719476736, 'available': 64424509440, 'swap': 0, 'swap_free': 0, "
        "'aio_used': 0, 'aio_max': 65536, 'overcommit': 0, 'state_free': 8589934592, 'MemoryMax': "
        "'infinity', "
        "'hugepages': [{'pages': 4}]}}, "
        "'bad': {'memory': {'total': 68719476736, 'available': 1, 'swap': 2147483648, 'swap_free': 0, "
        "'aio_used': 65000, 'aio_max': 65536, 'overcommit': 2, 'state_free': 1048576, 'hugepages': [], "
        "'uncorrected': 1, "
        "'memory_mib': '131072', 'state_sync_us': 250000, 'MemoryMax': '1073741824'}}}",
        NULL, judge_memory);
    assert_string_equal(judged_seen(&j, PASSED, "good", "memory"), "64 GiB total, 60 GiB available");
    assert_non_null(judged_seen(&j, WARNING, "bad", "swap"));
    assert_non_null(judged_seen(&j, WARNING, "bad", "overcommit"));
    assert_non_null(judged_seen(&j, WARNING, "bad", "disk requests"));
    assert_non_null(judged_seen(&j, FAILED, "bad", "space"));
    assert_non_null(judged_seen(&j, WARNING, "bad", "huge pages"));
    assert_non_null(judged_seen(&j, FAILED, "bad", "memory errors"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "bad", "journal's disk"), "250 ms"));
    assert_non_null(judged_seen(&j, WARNING, "bad", "limit"));
    assert_non_null(judged_seen(&j, FAILED, "bad", "memory_mib"));
    judged_fini(&j);
}

/* The list comes from sysfs. A host without a watchdog passes too. */
static void test_validate_lists_the_watchdog_devices_of_each_host(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'node1': {'watchdog': {'devices': [{'identity': 'iTCO_wdt', 'timeout': '30', "
                "'state': 'inactive'}]}}, 'node2': {'watchdog': {'devices': []}}}",
                NULL, judge_watchdog);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "watchdog"),
                        "iTCO_wdt, 30 s, inactive (node1), none (node2); clusterd uses a watchdog only on "
                        "hosts where it is configured in clusterd.conf");
    judged_fini(&j);
}

#define CERTIFICATE(days, names, authority)                                                                  \
    "'certificates': {'certificates': [{'use': 'libvirt\\u0027s server certificate', 'file': 'c.pem', "      \
    "'days': " days ", 'names': " names ", 'authority': '" authority "'}]}"
#define LINKS                                                                                                \
    "'network': {'links': [{'here': true, 'address': '10.0.0.1'}, {'here': false, 'address': '10.0.0.2'}]}"

static void test_validate_passes_valid_host_certificates(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': {" LINKS ", " CERTIFICATE("400", "['node1', '10.0.0.1']", "a") "}}", NULL,
                judge_certificates);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "certificates"), "valid for 400 days");
    judged_fini(&j);
}

static void test_mismatched_or_expiring_certificates_are_reported(void **state)
{
    static const char use[] = "libvirt's server certificate";
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': {" LINKS ", " CERTIFICATE(
            "400", "['node1', '10.9.9.9']",
            "a") "}, "
                 "'node2': {" CERTIFICATE(
                     "3", "['node2']",
                     "b") "}, "
                          "'node3': {'membership': {'journal': '1'}, 'certificates': {'certificates': []}}, "
                          "'node4': {'certificates': {'certificates': []}}}",
        NULL, judge_certificates);
    assert_string_equal(judged_seen(&j, FAILED, "node1", use),
                        "certificate c.pem does not include the address 10.0.0.1, which the other hosts use "
                        "to reach this host");
    assert_string_equal(judged_seen(&j, WARNING, "node2", use), "certificate c.pem expires in 3 days");
    assert_non_null(judged_seen(&j, WARNING, "node3", "certificates"));
    assert_null(judged_seen(&j, WARNING, "node4", "certificates")); /* it is no member yet */
    assert_non_null(strstr(judged_seen(&j, FAILED, NULL, "authority"), "a (node1), b (node2)"));
    assert_null(judged_seen(&j, PASSED, NULL, "certificates"));
    judged_fini(&j);
}

static void test_validate_warns_of_a_missing_certificate_only_if_migrations_need_tls(void **state)
{
    static const char tls[] = "{'options': [{'key': 'migration_transport', 'value': 'tls'}]}";
    static const char none[] =
        "{'node1': {'membership': {'journal': '1'}, 'certificates': {'certificates': []}}}";
    struct judged j;

    (void)state;
    judged_init(&j, none, tls, judge_certificates);
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "certificates"), "migration_transport is tls"));
    assert_null(judged_seen(&j, PASSED, NULL, "certificates"));
    judged_fini(&j);
    judged_init(&j, none, "{'options': []}", judge_certificates);
    assert_non_null(judged_seen(&j, PASSED, NULL, "certificates"));
    judged_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_reports_a_host_check_that_timed_out_as_failed),
        cmocka_unit_test(test_validate_passes_hosts_with_identical_software_versions),
        cmocka_unit_test(test_validate_lists_differing_software_versions_with_their_hosts),
        cmocka_unit_test(test_validate_warns_of_a_long_token_timeout_and_ignored_corosync_settings),
        cmocka_unit_test(test_validate_warns_once_if_bond_failover_is_slower_than_corosyncs_timeout),
        cmocka_unit_test(test_validate_warns_if_corosync_and_the_witness_depend_on_one_network),
        cmocka_unit_test(test_validate_detects_hosts_with_the_same_machine_id_or_libvirt_uuid),
        cmocka_unit_test(test_validate_rejects_corosync_3_0_as_too_old),
        cmocka_unit_test(test_validate_reports_no_duplicate_ids_among_64_hosts_with_unique_ids),
        cmocka_unit_test(test_validate_only_warns_if_reading_a_programs_version_times_out),
        cmocka_unit_test(test_validate_names_the_newest_cpu_model_that_all_hosts_can_run),
        cmocka_unit_test(test_validate_fails_on_mixed_cpu_vendors_and_on_missing_kvm),
        cmocka_unit_test(test_validate_reports_libvirt_settings_that_interfere_with_the_cluster),
        cmocka_unit_test(test_validate_fails_if_libvirt_listens_on_tcp_without_authentication),
        cmocka_unit_test(test_validate_warns_of_an_inactive_libvirt_tls_socket),
        cmocka_unit_test(test_validate_reports_host_memory_problems_and_low_resource_limits),
        cmocka_unit_test(test_validate_lists_the_watchdog_devices_of_each_host),
        cmocka_unit_test(test_validate_passes_valid_host_certificates),
        cmocka_unit_test(test_mismatched_or_expiring_certificates_are_reported),
        cmocka_unit_test(test_validate_warns_of_a_missing_certificate_only_if_migrations_need_tls),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
