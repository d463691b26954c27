/* Replication uses QEMU's dirty bitmaps to capture the disk blocks that have changed. The tests apply only
 * these blocks to a copy of a real QEMU's disks, and check that no write is missing. This must also hold
 * after a capture was interrupted or its data was lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/send/capture.h"
#include "tests/replica/machine.h"

#define MIB       (1u << 20)
#define DISK_SIZE (32u * MIB)

static struct machine vm;
static struct mark_disks disks;
static struct capture capture;
static char socket_path[128];
static uint8_t *copy[MACHINE_DISKS]; /* at the other site */
static uint64_t taken;               /* bytes that the last capture gave */

static int setup(void **state)
{
    (void)state;
    machine_make(&vm, MACHINE_IN_MEMORY, "32M");
    machine_start(&vm);
    memset(&disks, 0, sizeof disks);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        (void)snprintf(disks.disk[i].name, sizeof disks.disk[i].name, "%s", vm.disk[i]);
        (void)snprintf(disks.disk[i].device, sizeof disks.disk[i].device, "%s", vm.disk[i]);
        copy[i] = calloc(1, DISK_SIZE);
        assert_non_null(copy[i]);
    }
    disks.disks = MACHINE_DISKS;
    (void)snprintf(socket_path, sizeof socket_path, "%s/nbd", vm.folder);
    capture = (struct capture){.qmp = &vm.qmp, .disks = &disks, .socket = socket_path, .folder = vm.folder};
    capture.uid = getuid();
    capture.gid = getgid();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    machine_drop(&vm);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        free(copy[i]);
    }
    return 0;
}

static void ok(int rc, const struct err *e)
{
    if (rc != RC_OK) {
        fail_msg("%s: %s", rc_key(rc), e->msg);
    }
}

static int put(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len, struct err *e)
{
    (void)ctx;
    (void)e;
    assert_true(disk < MACHINE_DISKS && offset + len <= DISK_SIZE && offset % DELTA_BLOCK == 0);
    if (data != NULL) {
        assert_true(len <= DELTA_BLOCK);
        memcpy(copy[disk] + offset, data, len);
        taken += len;
    } else {
        memset(copy[disk] + offset, 0, len);
    }
    return RC_OK;
}

static void query_marks(void)
{
    struct err e = ERR_INIT;

    ok(marks_query_dirty_bitmaps(&vm.qmp, &disks, &e), &e);
}

static void begin(uint64_t since, uint64_t point, bool moment)
{
    struct err e = ERR_INIT;

    query_marks();
    capture.since = since;
    capture.point = point;
    capture.moment = moment;
    capture.disk = 0;
    capture.offset = 0;
    ok(capture_begin_disk_export(&capture, &e), &e);
}

static void finish(void)
{
    struct err e = ERR_INIT;

    taken = 0;
    ok(capture_read_disks(&capture, put, NULL, &e), &e);
    ok(capture_end_disk_export(&capture, &e), &e);
}

static void merge_marks(uint64_t keep)
{
    struct err e = ERR_INIT;

    query_marks();
    ok(marks_merge_dirty_bitmaps(&vm.qmp, &disks, keep, &e), &e);
}

/* What the copy has at an offset: the byte that the guest wrote there, all over the piece. */
static void expect(int disk, uint64_t offset, size_t len, int byte)
{
    for (size_t i = 0; i < len; i++) {
        if (copy[disk][offset + i] != byte) {
            fail_msg("%s at %llu: %d instead of %d", vm.disk[disk], (unsigned long long)(offset + i),
                     copy[disk][offset + i], byte);
        }
    }
}

static void test_a_point_in_time_disk_copy_excludes_writes_made_after_it_began(void **state)
{
    struct stat st;
    char path[200];

    (void)state;
    machine_io(&vm, "vda", "write -P 1 0 10M");
    machine_io(&vm, "vdb", "write -P 2 0 10M");
    begin(0, 1, true);
    machine_io(&vm, "vda", "write -P 9 1M 64k"); /* after the moment */
    machine_io(&vm, "vdb", "write -P 9 20M 4k");
    finish();
    expect(0, 0, 10 * MIB, 1);
    expect(1, 0, 10 * MIB, 2);
    expect(1, 20 * MIB, 4096, 0);
    (void)snprintf(path, sizeof path, "%s/vda.fleece", vm.folder);
    assert_int_equal(stat(path, &st), -1);

    begin(1, 2, true);
    machine_io(&vm, "vda", "write -P 8 1M 64k");
    finish();
    assert_int_equal(taken, 2 * DELTA_BLOCK);
    expect(0, MIB, DELTA_BLOCK, 9);
    expect(1, 20 * MIB, 4096, 9);
    merge_marks(2);
    assert_int_equal(marks_dirty_bytes(&disks, 2), DELTA_BLOCK);
}

/* A new bitmap would otherwise lose the changes in an earlier one. */
static void test_an_incremental_copy_is_refused_until_old_dirty_bitmaps_are_merged(void **state)
{
    struct err e = ERR_INIT;

    (void)state;
    begin(0, 1, true);
    finish();
    begin(1, 2, true);
    finish();
    query_marks();
    capture.since = 1;
    capture.point = 3;
    assert_int_equal(capture_begin_disk_export(&capture, &e), RC_BUSY);
    merge_marks(1);
    assert_int_equal(capture_begin_disk_export(&capture, &e), RC_OK);
    finish();
}

static void test_if_an_incremental_copy_is_lost_the_next_one_includes_its_changes(void **state)
{
    (void)state;
    begin(0, 1, true);
    finish();
    machine_io(&vm, "vda", "write -P 1 1M 64k");
    machine_io(&vm, "vdb", "write -P 2 2M 64k");
    begin(1, 2, true);
    finish();
    memset(copy[0], 0, DISK_SIZE);
    memset(copy[1], 0, DISK_SIZE);
    machine_io(&vm, "vda", "write -P 3 3M 64k");
    merge_marks(1);
    assert_int_equal(disks.disk[0].marks, 1);
    begin(1, 3, true);
    finish();
    assert_int_equal(taken, 3 * DELTA_BLOCK);
    expect(0, MIB, DELTA_BLOCK, 1);
    expect(1, 2 * MIB, DELTA_BLOCK, 2);
    expect(0, 3 * MIB, DELTA_BLOCK, 3);
}

static void test_cleanup_after_a_killed_disk_copy_removes_block_jobs_and_loses_no_writes(void **state)
{
    struct err e = ERR_INIT;
    struct json_object *jobs;

    (void)state;
    begin(0, 1, true);
    finish();
    machine_io(&vm, "vda", "write -P 1 1M 64k");
    begin(1, 2, true);
    capture.serving = false;
    capture.since = 0;
    assert_int_equal(capture_begin_disk_export(&capture, &e), RC_BUSY);
    machine_io(&vm, "vda", "write -P 2 2M 64k");
    ok(capture_clean_up_leftovers(&capture, &e), &e);
    ok(qmp_call(&vm.qmp, "query-block-jobs", NULL, &jobs, &e), &e);
    assert_int_equal(json_object_array_length(jobs), 0);
    (void)json_object_put(jobs);
    ok(capture_clean_up_leftovers(&capture, &e), &e); /* nothing is left to do */
    merge_marks(1);
    begin(1, 3, true);
    finish();
    expect(0, MIB, DELTA_BLOCK, 1);
    expect(0, 2 * MIB, DELTA_BLOCK, 2);
}

/* A backup, a replication and a clone query the disks before they wait for each other. */
static void test_disks_that_are_queried_during_another_capture_can_be_captured_after_it(void **state)
{
    struct mark_disks before;
    struct err e = ERR_INIT;

    (void)state;
    begin(0, 1, true);
    before = disks;
    query_marks();
    finish();
    for (int i = 0; i < MACHINE_DISKS; i++) {
        assert_string_equal(disks.disk[i].node, before.disk[i].node);
        assert_int_equal(disks.disk[i].keeps, before.disk[i].keeps);
    }
    capture.since = 1;
    capture.point = 2;
    ok(capture_begin_disk_export(&capture, &e), &e);
    finish();
}

static void test_a_disk_below_another_capture_is_busy_if_two_nodes_have_its_file(void **state)
{
    struct err e = ERR_INIT;
    struct json_object *file;
    char path[128];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/vda.raw", vm.folder);
    file = qmp_build_object("driver:s filename:s locking:s", "file", path, "off");
    ok(qmp_call(&vm.qmp, "blockdev-add", qmp_build_object("driver:s node-name:s file:o", "raw", "left", file),
                NULL, &e),
       &e);
    begin(0, 1, true);
    assert_int_equal(marks_query_dirty_bitmaps(&vm.qmp, &disks, &e), RC_BUSY);
    finish();
    query_marks();
    assert_string_equal(disks.disk[0].node, "vda-node");
}

static void test_dirty_bitmaps_survive_only_a_clean_qemu_restart_and_only_in_qcow2(void **state)
{
    struct err e = ERR_INIT;

    (void)state;
    begin(0, 1, true);
    finish();
    machine_io(&vm, "vdb", "write -P 1 1M 64k");
    machine_stop(&vm, false);
    machine_start(&vm);
    query_marks();
    assert_int_equal(disks.disk[0].marks, 0);
    assert_int_equal(disks.disk[1].marks, 1);
    assert_int_equal(marks_merge_dirty_bitmaps(&vm.qmp, &disks, 1, &e), RC_NOT_FOUND);
    assert_non_null(strstr(e.msg, "vda"));
    disks.disk[0] = disks.disk[1]; /* the qcow2 image alone */
    disks.disks = 1;
    machine_io(&vm, "vdb", "write -P 2 3M 64k");
    merge_marks(1);
    assert_int_equal(marks_dirty_bytes(&disks, 1), 2 * DELTA_BLOCK);
    machine_stop(&vm, true);
    machine_start(&vm);
    query_marks();
    assert_int_equal(marks_merge_dirty_bitmaps(&vm.qmp, &disks, 1, &e), RC_NOT_FOUND);
    merge_marks(0);
    assert_int_equal(disks.disk[0].marks, 0);
}

/* After an external snapshot, the earlier writes are in a bitmap of the backing file. */
static void test_writes_before_and_after_an_external_disk_snapshot_are_captured(void **state)
{
    struct err e = ERR_INIT;
    char path[200];

    (void)state;
    begin(0, 1, true);
    finish();
    machine_io(&vm, "vdb", "write -P 1 1M 64k");
    (void)snprintf(path, sizeof path, "%s/above.qcow2", vm.folder);
    ok(qmp_call(&vm.qmp, "blockdev-snapshot-sync",
                qmp_build_object("node-name:s snapshot-file:s snapshot-node-name:s format:s", "vdb-node",
                                 path, "above", "qcow2"),
                NULL, &e),
       &e);
    query_marks();
    assert_int_equal(marks_merge_dirty_bitmaps(&vm.qmp, &disks, 1, &e),
                     RC_NOT_FOUND);                /* nobody has counted above */
    ok(qmp_call(&vm.qmp, "block-dirty-bitmap-add", /* as libvirt does, before the guest goes on */
                qmp_build_object("node:s name:s persistent:b", "above", "clusterd-1-vdb", true), NULL, &e),
       &e);
    ok(qmp_call(&vm.qmp, "human-monitor-command",
                qmp_build_object("command-line:s", "qemu-io above \"write -P 2 2M 64k\""), NULL, &e),
       &e);
    merge_marks(1);
    begin(1, 2, true);
    finish();
    assert_int_equal(taken, 2 * DELTA_BLOCK);
    expect(1, MIB, DELTA_BLOCK, 1);
    expect(1, 2 * MIB, DELTA_BLOCK, 2);
}

static void test_writes_during_a_full_disk_copy_are_included_in_the_next_incremental_copy(void **state)
{
    (void)state;
    machine_io(&vm, "vda", "write -P 1 1M 20M");
    machine_io(&vm, "vdb", "write -P 2 2M 100k"); /* ends within a block */
    begin(0, 1, false);
    machine_io(&vm, "vda", "write -P 3 0 64k");
    finish();
    assert_int_equal(taken, 20 * MIB + DELTA_BLOCK + 2 * DELTA_BLOCK);
    expect(0, 0, DELTA_BLOCK, 3);
    machine_io(&vm, "vda", "write -P 4 1M 64k");
    begin(1, 2, true);
    finish();
    assert_int_equal(taken, 2 * DELTA_BLOCK);
    expect(0, 0, DELTA_BLOCK, 3);
    expect(0, MIB, DELTA_BLOCK, 4);
    expect(0, MIB + DELTA_BLOCK, 20 * MIB - DELTA_BLOCK, 1);
    expect(1, 2 * MIB, 102400, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_point_in_time_disk_copy_excludes_writes_made_after_it_began,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_an_incremental_copy_is_refused_until_old_dirty_bitmaps_are_merged, setup, teardown),
        cmocka_unit_test_setup_teardown(test_if_an_incremental_copy_is_lost_the_next_one_includes_its_changes,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_cleanup_after_a_killed_disk_copy_removes_block_jobs_and_loses_no_writes, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_disks_that_are_queried_during_another_capture_can_be_captured_after_it, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_disk_below_another_capture_is_busy_if_two_nodes_have_its_file,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_dirty_bitmaps_survive_only_a_clean_qemu_restart_and_only_in_qcow2, setup, teardown),
        cmocka_unit_test_setup_teardown(test_writes_before_and_after_an_external_disk_snapshot_are_captured,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_writes_during_a_full_disk_copy_are_included_in_the_next_incremental_copy, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
