/* A host that also serves Ceph or DRBD storage may be stopped only if the storage stays available without it
 * (N10). The tests check this decision against recorded command output. The output comes from DRBD 8.4, and
 * from node2 of a three-host Ceph 16 cluster. */
#include "base/files.h"
#include "folder.h"

#include <stdio.h>
#include <string.h>

#include "ceph_replay.h"
#include "common/cleanup.h"

#ifndef RECORDINGS
#define RECORDINGS "tests/fuzz/corpus/host_storage"
#endif

#define HAS(finding) (1U << STORAGE_##finding)
#define WAITS        (HAS(NEEDS_HOST) | HAS(OUTDATED))

static struct host_storage report;

static void assert_report(unsigned findings, uint32_t tolerance)
{
    unsigned found = 0;

    for (unsigned i = 0; i < STORAGE_FINDINGS; i++) {
        found |= report.finding[i][0] != '\0' ? 1U << i : 0;
    }
    assert_int_equal(found, findings);
    assert_int_equal(report.tolerance, tolerance);
}

static void assert_says(enum storage_finding finding, const char *words)
{
    if (strstr(report.finding[finding], words) == NULL) {
        fail_msg("'%s' lacks '%s'", report.finding[finding], words);
    }
}

/* ---- Ceph ---- */

static struct json_object *load(const char *state)
{
    char path[512];
    struct json_object *recording;

    (void)snprintf(path, sizeof path, RECORDINGS "/ceph-%s.json", state);
    recording = json_object_from_file(path);
    assert_non_null(recording);
    put_json(recording, "osd set-group", json_object_new_object());
    put_json(recording, "osd unset-group", json_object_new_object());
    return recording;
}

static void ask_as(const char *hostname, uint32_t serves, enum noout_order noout,
                   struct json_object *recording)
{
    report = (struct host_storage){.serves = serves, .tolerance = TOLERANCE_UNLIMITED};
    storage_check_ceph(&(struct ceph_query){ceph_replay, recording, hostname, serves != 0, noout}, &report);
}

static void ask(const char *state)
{
    AUTO_JSON struct json_object *recording = load(state);

    ask_as("node2", SERVES_CEPH, NOOUT_KEEP, recording);
}

static const char *sent(struct json_object *recording, const char *command, const char *key)
{
    struct json_object *value = get_json(get_json(get_json(recording, command), "sent"), key);

    return value != NULL ? json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN) : "";
}

static struct json_object *reply_to(struct json_object *recording, const char *command, const char *key)
{
    return get_json(get_json(get_json(recording, command), "reply"), key);
}

static void a_healthy_ceph_cluster_allows_one_host_to_be_stopped(void **unused)
{
    AUTO_JSON struct json_object *recording = load("standby");

    (void)unused;
    ask_as("node2.example.org", SERVES_CEPH, NOOUT_KEEP, recording);
    assert_report(0, 1);
    assert_string_equal(sent(recording, "osd ok-to-stop", "ids"), "[\"2\"]");
    assert_string_equal(sent(recording, "mon ok-to-stop", "ids"), "[\"node2\"]");
    assert_string_equal(sent(recording, "mds ok-to-stop", "ids"), "[\"node2\"]");
}

static void a_host_that_ceph_still_needs_is_reported_with_the_reason(void **unused)
{
    (void)unused;
    ask("degraded");
    assert_report(HAS(DEGRADED) | HAS(NEARLY_FULL) | WAITS, 0);
    assert_says(STORAGE_NEEDS_HOST, "too few copies to serve I/O (down: osd.3)");
    ask("stopped");
    assert_report(HAS(STOPPED) | HAS(DEGRADED) | HAS(NEARLY_FULL) | WAITS, 0);
    assert_says(STORAGE_STOPPED, "osd.1, osd.3");
    ask("no-standby");
    assert_report(HAS(NEEDS_HOST), 0);
    assert_says(STORAGE_NEEDS_HOST, "no standby MDS");
}

static void a_ceph_host_is_not_ready_until_its_osd_is_up_and_all_pgs_are_clean(void **unused)
{
    AUTO_JSON struct json_object *degraded = load("degraded"), *moving = load("healthy");
    struct json_object *states = get_json(reply_to(moving, "status", "pgmap"), "pgs_by_state");

    (void)unused;
    ask_as("node3", SERVES_CEPH, NOOUT_KEEP, degraded);
    assert_says(STORAGE_OUTDATED, "osd.3 is down");
    put_text(json_object_array_get_idx(states, 0), "state_name", "active+remapped+backfilling");
    ask_as("node2", SERVES_CEPH, NOOUT_KEEP, moving);
    assert_report(WAITS, 1);
    put_text(json_object_array_get_idx(states, 0), "state_name", "active+clean+scrubbing+deep");
    ask_as("node2", SERVES_CEPH, NOOUT_KEEP, moving);
    assert_report(0, 1);
}

static void a_host_may_not_be_stopped_if_a_ceph_query_gets_no_answer(void **unused)
{
    static const char *const commands[] = {"status",         "osd dump",       "node ls", "osd ok-to-stop",
                                           "mon ok-to-stop", "mds ok-to-stop", "osd find"};
    AUTO_JSON struct json_object *healthy = load("healthy");

    (void)unused;
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        AUTO_JSON struct json_object *recording = load("standby");

        json_object_object_del(recording, commands[i]);
        ask_as("node2", SERVES_CEPH, NOOUT_KEEP, recording);
        assert_report(HAS(UNKNOWN) | WAITS, TOLERANCE_UNKNOWN);
        assert_says(STORAGE_NEEDS_HOST, commands[i]);
    }
    ask_as("node", SERVES_CEPH, NOOUT_KEEP, healthy);
    assert_says(STORAGE_NEEDS_HOST, "lists none on 'node'");
    put_bool(reply_to(healthy, "status", "mgrmap"), "available", false);
    ask_as("node2", SERVES_CEPH, NOOUT_KEEP, healthy);
    assert_says(STORAGE_NEEDS_HOST, "no active manager");
}

static void a_host_without_ceph_daemons_may_be_stopped_even_if_ceph_is_degraded(void **unused)
{
    AUTO_JSON struct json_object *recording = load("degraded");

    (void)unused;
    ask_as("node2", 0, NOOUT_KEEP, recording);
    assert_report(HAS(DEGRADED) | HAS(NEARLY_FULL), TOLERANCE_UNLIMITED);
    assert_string_equal(sent(recording, "osd ok-to-stop", "ids"), "");
}

static void the_ceph_noout_flag_is_set_or_cleared_only_on_request(void **unused)
{
    AUTO_JSON struct json_object *unset = load("healthy"), *set = load("noout");

    (void)unused;
    ask_as("node2", SERVES_CEPH, NOOUT_KEEP, set);
    assert_int_equal(report.noout, NOOUT_SET);
    assert_string_equal(sent(set, "osd unset-group", "who"), "");
    ask_as("node2", SERVES_CEPH, NOOUT_DO_CLEAR, set);
    assert_int_equal(report.noout, NOOUT_UNSET);
    assert_string_equal(sent(set, "osd unset-group", "who"), "[\"node2\"]");
    ask_as("node2", SERVES_CEPH, NOOUT_DO_SET, unset);
    assert_int_equal(report.noout, NOOUT_SET);
    assert_string_equal(sent(unset, "osd set-group", "who"), "[\"node2\"]");

    put_int(get_json(unset, "osd set-group"), "errno", EACCES);
    ask_as("node2", SERVES_CEPH, NOOUT_DO_SET, unset);
    assert_int_equal(report.noout, NOOUT_NONE);
    assert_says(STORAGE_NEEDS_HOST, "osd set-group");
}

/* ---- DRBD ---- */

static void ask_drbd(const char *name, size_t at_most)
{
    char events[2048], file[64];

    (void)snprintf(file, sizeof file, "drbd-%s", name);
    report = (struct host_storage){.serves = SERVES_DRBD, .tolerance = TOLERANCE_UNLIMITED};
    assert_true(read_start_of_file(RECORDINGS, file, events, at_most != 0 ? at_most : sizeof events) > 0);
    storage_check_drbd(events, &report);
}

static void a_drbd_host_may_stop_only_if_its_peers_are_connected_and_up_to_date(void **unused)
{
    (void)unused;
    ask_drbd("up-to-date", 0);
    assert_report(0, 1);
    ask_drbd("synchronizing", 0);
    assert_report(HAS(DEGRADED) | WAITS, 0);
    assert_says(STORAGE_NEEDS_HOST, "'r0': a peer's disk is Inconsistent");
    ask_drbd("peer-down", 0);
    assert_report(HAS(DEGRADED) | WAITS, 0);
    ask_drbd("suspended", 0);
    assert_report(HAS(STOPPED), 1);
    ask_drbd("up-to-date", 400);
    assert_report(HAS(UNKNOWN) | WAITS, TOLERANCE_UNKNOWN);
}

/* ---- the servers ---- */

static uint32_t serves(uint32_t expected)
{
    storage_find_servers(dir, expected, &report);
    return report.serves;
}

static void storage_servers_on_this_host_are_detected_even_if_they_are_stopped(void **unused)
{
    (void)unused;
    put("proc/7/comm", "ceph-fuse\n");
    put("var/lib/ceph/crash/posted", "");
    put("var/lib/glusterd/vols/vms/info", "");
    assert_int_equal(serves(0), 0);
    assert_int_equal(serves(SERVES_DRBD | SERVES_UNCHECKED), SERVES_DRBD);
    assert_false(storage_is_served_here(dir, "ceph", "10.0.0.9:/"));
    assert_false(storage_is_served_here(dir, "fuse.glusterfs", "node1:/vms"));

    put("var/lib/ceph/6695eb01-f6a4/osd.3/whoami", "3\n");
    put("proc/8/comm", "glusterfsd\n");
    assert_int_equal(serves(0), SERVES_CEPH | SERVES_UNCHECKED);
    assert_string_equal(report.servers, "Ceph and GlusterFS");
    assert_true(storage_is_served_here(dir, "ceph", "10.0.0.9:/"));
    assert_true(storage_is_served_here(dir, "fuse.ceph-fuse", "ceph-fuse"));
    assert_true(storage_is_served_here(dir, "", "/dev/rbd0"));
    assert_true(storage_is_served_here(dir, "ocfs2", "/dev/drbd0"));
    assert_true(storage_is_served_here(dir, "fuse.glusterfs", "node1:/vms"));
    assert_false(storage_is_served_here(dir, "fuse.glusterfs", "nas:other"));
    assert_false(storage_is_served_here(dir, "nfs4", "nas:/vms"));

    put("etc/clusterd/storage-check", "");
    assert_int_equal(serves(0), SERVES_CEPH | SERVES_BY_PROGRAM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_ceph_cluster_allows_one_host_to_be_stopped),
        cmocka_unit_test(a_host_that_ceph_still_needs_is_reported_with_the_reason),
        cmocka_unit_test(a_ceph_host_is_not_ready_until_its_osd_is_up_and_all_pgs_are_clean),
        cmocka_unit_test(a_host_may_not_be_stopped_if_a_ceph_query_gets_no_answer),
        cmocka_unit_test(a_host_without_ceph_daemons_may_be_stopped_even_if_ceph_is_degraded),
        cmocka_unit_test(the_ceph_noout_flag_is_set_or_cleared_only_on_request),
        cmocka_unit_test(a_drbd_host_may_stop_only_if_its_peers_are_connected_and_up_to_date),
        cmocka_unit_test(storage_servers_on_this_host_are_detected_even_if_they_are_stopped)};

    return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
