/* `clusterctl validate` passes healthy shared storage. It reports a host that cannot reach the storage, hosts
 * that mount different storage at one path, and locks that are unverified or cannot be released. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "judged.h"

#define VOL1              "/var/lib/clusterd/volumes/vol1"
#define GOOD              "'size': 1000000000000, 'free': 500000000000, 'write_us': 400, 'write_worst_us': 900"
#define MOUNT(path, more) "{'path': '" path "', 'type': 'nfs4', 'from': 'nas:/srv', " more "}"
#define NFS_CLIENT(words) "'client': 'nfs4.2 " words " 10.0.0.9 2049 Linux NFSv4.2 one'"
#define HOST(mounts)      "{'volumes': {'mounts': [" mounts "], 'fstab': []}}"
#define FSTAB(options)                                                                                       \
    "{'volumes': {'mounts': [], 'fstab': [{'path': '/mnt', 'type': 'nfs4', 'options': '" options "'}]}}"

static void test_validate_reports_a_healthy_volume_as_a_single_passed_check(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " HOST(MOUNT(
            VOL1, GOOD
            ", 'lease_s': 10, 'options': 'rw,hard,local_lock=none', "
            "'stamps': {'node1': 1000, 'node2': 1010}")) ", 'node2': " HOST(MOUNT(VOL1, GOOD
                                                                                  ", 'options': 'rw', "
                                                                                  "'stamps': {'node1': 1060, "
                                                                                  "'node2': 1010}")) "}",
        "{'volumes': [{'name': 'vol1', 'path': '" VOL1
        "', 'nodes': ['node1', 'node2'], 'locks_proven': true}]}",
        judge_volumes);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    assert_int_equal(j.f.count[PASSED], 1);
    assert_string_equal(
        judged_seen(&j, PASSED, NULL, "vol1"),
        "mounted on all hosts; 465.7 GiB of 931.3 GiB free; a synchronous write takes 0.4 ms");
    judged_fini(&j);
}

/* With two servers or a copy, each node sees only its own heartbeat file advance. */
static void test_validate_fails_if_hosts_mount_different_storage_at_the_same_path(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " HOST(MOUNT(VOL1, GOOD ", 'stamps': {'node1': 5000, 'node2': 10}")) ", 'node2': " HOST(
            MOUNT(VOL1, GOOD ", 'stamps': {'node1': 12, 'node2': 5000}")) "}",
        NULL, judge_volumes);
    assert_non_null(
        strstr(judged_seen(&j, FAILED, "node2", "vol1"), "different storage on this host than on node1"));
    assert_null(judged_seen(&j, PASSED, NULL, "vol1"));
    judged_fini(&j);
}

static void test_every_storage_problem_is_reported_in_one_run(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'soft': " HOST(MOUNT(
            VOL1,
            GOOD ", 'options': 'rw,soft,local_lock=all', " NFS_CLIENT(
                "kerberos 90"))) ", "
                                 "'squashed': " HOST(MOUNT(
                                     VOL1,
                                     "'size': 100, 'free': 1, "
                                     "'write_error': 'Permission "
                                     "denied'")) ", "
                                                 "'slow': " HOST(MOUNT(
                                                     VOL1,
                                                     "'write_us': 30000, "
                                                     "'write_worst_us': "
                                                     "50000")) ", "
                                                               "'hangs':"
                                                               " " HOST(MOUNT(
                                                                   VOL1,
                                                                   "'erro"
                                                                   "r': "
                                                                   "'it "
                                                                   "does "
                                                                   "not "
                                                                   "answe"
                                                                   "r'")) ", "
                                                                          "'without': " HOST(
                                                                              "") ", 'silent': {'volumes': "
                                                                                  "{'error': 'it did not "
                                                                                  "answer in time'}}}",
        "{'volumes': [{'name': 'vol1', 'path': '" VOL1
        "', 'nodes': ['soft', 'slow'], 'locks_proven': false}, "
        "{'name': 'vol2', 'path': '/var/lib/clusterd/volumes/vol2', 'error': 'no such folder'}]}",
        judge_volumes);
    assert_non_null(strstr(judged_seen(&j, FAILED, "soft", "vol1"), "'soft'"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "soft", "vol1"), "90 s"));
    assert_non_null(strstr(judged_seen(&j, FAILED, "squashed", "vol1"), "Permission denied"));
    assert_non_null(strstr(judged_remedy(&j, FAILED, "squashed", "vol1"), "no_root_squash"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "squashed", "vol1"), "nearly full"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "slow", "vol1"), "30 ms (at worst 50 ms)"));
    assert_string_equal(judged_seen(&j, FAILED, "hangs", "vol1"), "it does not answer");
    assert_non_null(judged_seen(&j, FAILED, "without", "vol1"));
    assert_null(judged_seen(&j, FAILED, "silent", "vol1"));
    assert_non_null(strstr(judged_seen(&j, WARNING, NULL, "vol1"), "that file locks work"));
    assert_string_equal(judged_seen(&j, FAILED, NULL, "vol2"),
                        "the volume is not mounted on any host: no such folder");
    judged_fini(&j);
}

static void test_validate_warns_if_a_fenced_hosts_storage_locks_could_not_be_released(void **state)
{
    static const struct {
        const char *facts, *option, *warning;
    } cases[] = {
        {NFS_CLIENT("none 90"), "yes", NULL},
        {NFS_CLIENT("none 90"), "no",
         "90 s for its locks to expire, because the option release_locks is off"},
        {NFS_CLIENT("none 10"), "yes", "the NFS lease is only 10 s"},
        {NFS_CLIENT("kerberos 90"), "yes", "uses Kerberos"},
        {NFS_CLIENT("none 90") ", 'keytab': true", "yes", "Kerberos keytab"},
        {NFS_CLIENT("recovers-locks 90"), "no", "recover_lost_locks is on"},
        {"'type': 'nfs', 'options': 'rw,vers=3'", "yes", "NFS 3 is not supported"},
        {"'type': 'cifs'", "yes", "SMB"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char hosts[512], cluster[128];
        struct judged j;

        (void)snprintf(hosts, sizeof hosts, "{'one': " HOST("{'path': '/mnt', %s}") "}", cases[i].facts);
        (void)snprintf(cluster, sizeof cluster, "{'options': [{'key': 'release_locks', 'value': '%s'}]}",
                       cases[i].option);
        judged_init(&j, hosts, cluster, judge_volumes);
        assert_int_equal(j.f.count[WARNING], cases[i].warning != NULL);
        if (cases[i].warning != NULL) {
            assert_non_null(strstr(judged_seen(&j, WARNING, "one", "/mnt"), cases[i].warning));
        }
        judged_fini(&j);
    }
}

static void test_validate_fails_if_two_hosts_have_the_same_nfs_client_name(void **state)
{
#define TWIN HOST(MOUNT(VOL1, NFS_CLIENT("none 90")))
    struct judged j;

    (void)state;
    judged_init(&j, "{'one': " TWIN ", 'two': " TWIN "}", NULL, judge_volumes);
    assert_non_null(strstr(judged_seen(&j, FAILED, "two", "vol1"), "one has the same NFS client name"));
    judged_fini(&j);
}

static void test_validate_warns_before_setup_if_the_hosts_have_no_shared_storage(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': " HOST("") ", 'node2': " HOST("") "}", NULL, judge_volumes);
    assert_non_null(judged_seen(&j, WARNING, NULL, "shared storage"));
    judged_fini(&j);
    judged_init(&j, "{'node1': " HOST("") "}", NULL, judge_volumes);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
    judged_init(&j, "{'node1': " HOST("") ", 'node2': " HOST(MOUNT("/mnt/vms", GOOD)) "}", NULL,
                judge_volumes);
    assert_non_null(judged_seen(&j, WARNING, "node1", "/mnt/vms"));
    assert_null(judged_seen(&j, WARNING, NULL, "shared storage"));
    judged_fini(&j);
}

/* At shutdown, systemd unmounts early any file system that it did not wait for at boot. */
static void test_validate_warns_if_shutdown_would_unmount_storage_before_the_node_drains(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j,
                "{'defaults': " FSTAB("defaults") ", 'bg': " FSTAB("rw,bg") ", 'good': " FSTAB(
                    "bg,x-systemd.before=clusterd-drain.service") ", 'by hand': " FSTAB("noauto") "}",
                NULL, judge_volumes);
    assert_null(judged_seen(&j, WARNING, "defaults", "/mnt"));
    assert_non_null(strstr(judged_seen(&j, WARNING, "bg", "/mnt"), "shutdown"));
    assert_null(judged_seen(&j, WARNING, "good", "/mnt"));
    assert_null(judged_seen(&j, WARNING, "by hand", "/mnt"));
    judged_fini(&j);
}

static void test_validate_fails_if_some_hosts_cannot_reach_a_shared_block_device(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': " HOST("") ", 'node2': " HOST("") "}",
                "{'volumes': [{'name': 'san', 'type': 'device', 'path': '/dev/vg_san', 'state': 'online', "
                "'size_bytes': 1073741824}, {'name': 'luns', 'type': 'device', 'path': '/dev/mapper', "
                "'state': 'partial', 'error': 'it does not answer'}]}",
                judge_volumes);
    assert_string_equal(judged_seen(&j, PASSED, NULL, "san"),
                        "the block devices (1 GiB in total) are visible on all hosts");
    assert_string_equal(judged_seen(&j, FAILED, NULL, "luns"),
                        "some hosts cannot reach the volume's block devices: it does not answer");
    assert_int_equal(j.f.count[WARNING], 0);
    judged_fini(&j);
}

static void test_validate_warns_of_endless_queueing_only_if_a_volume_is_on_block_devices(void **state)
{
    static const char hosts[] = "{'node1': {'volumes': {'queueing_maps': ['3600a', '3600b']}}, "
                                "'node2': {'volumes': {'queueing_maps': []}}}";
    struct judged j;

    (void)state;
    judged_init(&j, hosts, "{'volumes': [{'name': 'san', 'type': 'device', 'state': 'online'}]}",
                judge_volumes);
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "multipath"),
                           "(no_path_retry queue) for '3600a' and 1 more"));
    assert_int_equal(j.f.count[WARNING], 1);
    judged_fini(&j);
    judged_init(&j, hosts, "{'volumes': [{'name': 'rbd', 'type': 'network', 'state': 'online'}]}",
                judge_volumes);
    assert_int_equal(j.f.count[WARNING], 0);
    judged_fini(&j);
}

/* C7: for example on OCFS2 with its default cluster stack. */
static void test_validate_warns_if_locking_of_shared_block_devices_has_not_been_verified(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{'node1': " HOST("") ", 'node2': " HOST("") "}",
                "{'volumes': [{'name': 'san', 'type': 'device', 'path': '/dev/vg_san', 'state': 'online', "
                "'nodes': ['node1', 'node2'], 'disk_locks_proven': false}]}",
                judge_volumes);
    assert_non_null(strstr(judged_seen(&j, WARNING, NULL, "san"),
                           "no directory volume has passed the test of file locking"));
    judged_fini(&j);
}

#define NODE1 "'node1': " HOST(MOUNT(VOL1, GOOD ", 'stamps': {'node1': 5000}"))
#define JOINING(facts)                                                                                       \
    "{" NODE1 ", 'new': {'volumes': {'sources': [{'name': 'vol1', 'path': '" VOL1 "', "                      \
    "'source': '/mnt/vol1', " facts "}]}}}"

static void test_validate_reports_shared_storage_that_a_joining_host_cannot_use(void **state)
{
    static const struct {
        const char *hosts;
        enum verdict verdict;
        const char *seen, *remedy;
    } cases[] = {
        {JOINING("'directory': true, 'stamps': {'node1': 5001}"), PASSED, NULL, NULL},
        {JOINING("'directory': true, 'missing': 'not mounted'"), FAILED, "'/mnt/vol1': not mounted",
         "mount -a"},
        {JOINING("'directory': true, 'stamps': {'node1': 10}"), FAILED, "different storage", "same storage"},
        {JOINING("'directory': true, 'options': 'rw,soft'"), FAILED, "'soft'", "remount"},
        {JOINING("'directory': true, 'write_error': 'denied'"), FAILED, "denied", "no_root_squash"},
        {JOINING("'directory': true, 'error': 'not responding'"), FAILED, "not responding", "network"},
        {JOINING("'directory': false, 'missing': 'no device'"), WARNING, "no device", "connect"},
    };
    struct judged j;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        judged_init(&j, cases[i].hosts, NULL, judge_volumes);
        assert_int_equal(findings_overall_verdict(&j.f), cases[i].verdict);
        if (cases[i].seen != NULL) {
            assert_non_null(strstr(judged_seen(&j, cases[i].verdict, "new", "vol1"), cases[i].seen));
            assert_non_null(strstr(judged_remedy(&j, cases[i].verdict, "new", "vol1"), cases[i].remedy));
        }
        judged_fini(&j);
    }
}

static void test_validate_does_not_require_a_single_host_volume_to_be_mounted_everywhere(void **state)
{
    struct judged j;

    (void)state;
    judged_init(&j, "{" NODE1 ", 'node2': " HOST("") "}",
                "{'volumes': [{'name': 'vol1', 'type': 'exclusive', 'path': '" VOL1 "'}]}", judge_volumes);
    assert_int_equal(findings_overall_verdict(&j.f), PASSED);
    judged_fini(&j);
}

/* REQ-C3 */
static void test_validate_warns_of_images_that_other_users_can_read(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': " HOST(MOUNT(VOL1, GOOD ", 'exposed': {'mode': {'files': 2, 'example': 'a.raw'}}")) "}",
        NULL, judge_volumes);
    assert_non_null(strstr(judged_seen(&j, WARNING, "node1", "vol1"), "2 files, such as 'a.raw'"));
    assert_non_null(strstr(judged_remedy(&j, WARNING, "node1", "vol1"), "chmod go="));
    judged_fini(&j);
}

static void test_validate_gives_the_setting_if_a_hosts_lvm_filter_is_in_the_way(void **state)
{
    struct judged j;

    (void)state;
    judged_init(
        &j,
        "{'node1': {'volumes': {'guest_luns': {'count': 2, 'problems': []}}}, 'node2': {'volumes': {}},"
        " 'node3': {'volumes': {'guest_luns': {'problems': [{'seen': 'own', 'remedy': 'set'}]}}}}",
        NULL, judge_volumes);
    assert_string_equal(judged_seen(&j, PASSED, "node1", "guest LUNs"),
                        "LUNs that are filtered from the host's LVM and RAID: 2");
    assert_null(judged_seen(&j, PASSED, "node2", "guest LUNs"));
    assert_null(judged_seen(&j, PASSED, "node3", "guest LUNs"));
    assert_string_equal(judged_remedy(&j, WARNING, "node3", "guest LUNs"), "set");
    judged_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_reports_a_healthy_volume_as_a_single_passed_check),
        cmocka_unit_test(test_validate_reports_shared_storage_that_a_joining_host_cannot_use),
        cmocka_unit_test(test_validate_does_not_require_a_single_host_volume_to_be_mounted_everywhere),
        cmocka_unit_test(test_validate_warns_of_images_that_other_users_can_read),
        cmocka_unit_test(test_validate_fails_if_some_hosts_cannot_reach_a_shared_block_device),
        cmocka_unit_test(test_validate_warns_of_endless_queueing_only_if_a_volume_is_on_block_devices),
        cmocka_unit_test(test_validate_warns_if_locking_of_shared_block_devices_has_not_been_verified),
        cmocka_unit_test(test_validate_fails_if_hosts_mount_different_storage_at_the_same_path),
        cmocka_unit_test(test_every_storage_problem_is_reported_in_one_run),
        cmocka_unit_test(test_validate_warns_if_a_fenced_hosts_storage_locks_could_not_be_released),
        cmocka_unit_test(test_validate_fails_if_two_hosts_have_the_same_nfs_client_name),
        cmocka_unit_test(test_validate_warns_before_setup_if_the_hosts_have_no_shared_storage),
        cmocka_unit_test(test_validate_warns_if_shutdown_would_unmount_storage_before_the_node_drains),
        cmocka_unit_test(test_validate_gives_the_setting_if_a_hosts_lvm_filter_is_in_the_way),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
