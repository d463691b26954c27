/* The replica site stores the received disk changes of a VM as recovery points. Each recovery point must
 * contain exactly the data that the VM's disks held when the point was captured. The tests use real disk
 * images. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "model.h"
#include "../unit/shell_command.h"

#define MIB (1ull << 20)

static struct model m;
static struct store s;
static struct err e;

static void ok(int rc)
{
    if (rc != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
}

static void refused(int rc, int wants, const char *words)
{
    assert_int_equal(rc, wants);
    if (strstr(e.msg, words) == NULL) {
        fail_msg("'%s' does not say '%s'", e.msg, words);
    }
}

static int begin(void **unused)
{
    (void)unused;
    model_begin(&m, 7, 4 * MIB);
    ok(store_open(&s, m.folder, true, &e));
    return 0;
}

static int end(void **unused)
{
    (void)unused;
    store_close(&s);
    model_end(&m);
    return 0;
}

static void reopen_store(void)
{
    store_close(&s);
    ok(store_open(&s, m.folder, false, &e));
}

static void step(unsigned blocks, unsigned minutes)
{
    uint64_t base = s.newest;

    model_step(&m, blocks, minutes);
    ok(model_send(&m, &s, base, &e));
}

static unsigned files(const char *ending)
{
    char command[400];
    unsigned n = 0;
    FILE *f;

    (void)snprintf(command, sizeof command, "ls %s | grep -c '%s$'", m.folder, ending);
    f = popen(command, "re");
    assert_true(f != NULL && fscanf(f, "%u", &n) == 1);
    (void)pclose(f);
    return n;
}

/* ---- tests ---- */

static void a_recovery_point_can_be_restored_as_soon_as_it_is_received(void **unused)
{
    (void)unused;
    assert_int_equal(s.newest, 0);
    step(30, 0);
    reopen_store();
    assert_int_equal(s.newest, 1);
    step(5, 1);
    step(5, 1);
    assert_int_equal(files("delta"), 3);
    reopen_store();
    model_check(&m, &s, 3);
    assert_int_equal(files("delta"), 0);
    reopen_store();
    model_check(&m, &s, 3);
}

static void an_interrupted_upload_of_disk_changes_resumes_where_it_stopped(void **unused)
{
    char path[STORE_PATH];
    uint64_t at;
    struct stat st;

    (void)unused;
    model_step(&m, 30, 0);
    ok(model_send_part(&m, &s, 0, 0, 1, true, &e));
    reopen_store();
    assert_int_equal(s.newest, 0);
    ok(store_prepare_delta_upload(&s, 1, 0, 0, MIB, path, &at, &e));
    assert_true(stat(path, &st) == 0 && st.st_size > 0 && at == (uint64_t)st.st_size);
    ok(model_send_part(&m, &s, 0, 0, 1, false, &e));
    model_check(&m, &s, 1);
    /* Its "done" was lost. */
    ok(store_prepare_delta_upload(&s, 1, 0, 0, MIB, path, &at, &e));
    assert_int_equal(at, MIB);
    ok(store_commit_delta(&s, 1, 0, &e));
}

static void a_recovery_point_is_available_only_after_all_its_parts_have_arrived(void **unused)
{
    (void)unused;
    model_step(&m, 40, 0);
    for (uint32_t part = 0; part < 3; part++) {
        assert_int_equal(s.newest, 0);
        ok(model_send_part(&m, &s, 0, part, 3, false, &e));
        ok(part == 1 ? store_apply_deltas_and_prune(&s, &e) : RC_OK);
        reopen_store();
    }
    model_check(&m, &s, 1);
    /* The next one gets half through, and is given up. */
    model_step(&m, 40, 0);
    ok(model_send_part(&m, &s, 1, 0, 2, false, &e));
    assert_int_equal(s.coming, 2);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 1);
    step(10, 1);
    model_check(&m, &s, 3);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 3);
}

static void pruning_keeps_one_recovery_point_per_hour_up_to_the_configured_number(void **unused)
{
    (void)unused;
    s.keep = 3;
    for (unsigned i = 1; i <= 40; i++) {
        step(6, 15);
        if (i % 7 == 0) {
            ok(store_apply_deltas_and_prune(&s, &e));
            model_check(&m, &s, i);
            reopen_store();
        }
    }
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 40);
    assert_int_equal(s.points, 3); /* of the 8th, 9th and 10th hour */
    assert_int_equal(s.point[0].point, 32);
    assert_int_equal(s.point[1].point, 36);
    assert_int_equal(s.point[2].point, 40);
    assert_int_equal(files("qcow2"), 3);
    s.keep = 0;
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 40);
    assert_int_equal(s.points, 1);
    assert_int_equal(files("qcow2"), 1);
}

static void added_resized_and_removed_disks_are_replicated(void **unused)
{
    (void)unused;
    s.keep = 2;
    step(30, 0);
    model_add_disk(&m, "vdb", 2 * MIB);
    step(30, 10);
    model_resize_disk(&m, "vda", 6 * MIB);
    step(30, 60);
    model_resize_disk(&m, "vda", 3 * MIB + 512);
    step(10, 10);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 4);
    model_resize_disk(&m, "vda", 5 * MIB);
    model_remove_disk(&m, "vdb");
    step(10, 60);
    model_add_disk(&m, "vdb", MIB);
    step(10, 60);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 6);
    step(10, 60);
    step(10, 60);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 8);
    assert_int_equal(s.points, 2);
    assert_int_equal(files("qcow2"), 4);
}

static void pruning_keeps_the_disk_images_that_a_test_failover_is_using(void **unused)
{
    char test[300], path[400], *xml = NULL;

    (void)unused;
    (void)snprintf(test, sizeof test, "%s.test", m.folder);
    s.keep = 1;
    step(30, 0);
    step(10, 10);
    ok(store_create_test_copy(&s, 0, test, &xml, &e));
    assert_non_null(strstr(xml, ".test/vda.qcow2"));
    free(xml);
    refused(store_create_test_copy(&s, 0, test, &xml, &e), RC_REFUSED,
            "a test of this replica is already running");
    reopen_store();
    for (unsigned i = 0; i < 4; i++) {
        step(10, 60);
        ok(store_apply_deltas_and_prune(&s, &e));
    }
    (void)snprintf(path, sizeof path, "%s/vda.qcow2", test);
    model_compare(&m, 2, "vda", path);
    model_check(&m, &s, 6);
    ok(store_delete_test_copy(&s, test, &e));
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 6);
    assert_int_equal(files("qcow2"), 1);
    assert_int_equal(access(test, F_OK), -1);
}

static void a_replica_refuses_updates_from_the_primary_site_after_a_failover(void **unused)
{
    char *xml = NULL;
    uint64_t base;

    (void)unused;
    s.keep = 3;
    for (unsigned i = 0; i < 6; i++) {
        step(10, 30);
    }
    refused(store_fail_over_to_point(&s, 3, &xml, &e), RC_NOT_FOUND, "has no recovery point 3");
    model_step(&m, 10, 10);
    ok(model_send_part(&m, &s, 6, 0, 2, false, &e));
    ok(store_apply_deltas_and_prune(&s, &e));
    ok(store_fail_over_to_point(&s, 4, &xml, &e));
    assert_non_null(strstr(xml, "vda."));
    free(xml);
    assert_int_equal(files("qcow2"), 4); /* of the points 2, 4 and 6, and the VM's own */
    reopen_store();
    assert_int_equal(s.state, STORE_TAKEN_OVER);
    base = s.newest;
    model_step(&m, 10, 10);
    refused(model_send(&m, &s, base, &e), RC_REFUSED, "was failed over to the replica site");
    refused(store_apply_deltas_and_prune(&s, &e), RC_REFUSED, "was failed over to the replica site");
    ok(store_fail_over_to_point(&s, 0, &xml, &e));
    free(xml);
    refused(store_fail_over_to_point(&s, 2, &xml, &e), RC_REFUSED, "failed over to recovery point 4");
    {
        char path[STORE_PATH];

        store_image_path(&s, &s.has->own->disk[0], path);
        model_compare(&m, 4, "vda", path);
    }
}

static void replication_resumes_after_a_failback(void **unused)
{
    static struct block_sum sums[64];
    char *xml = NULL;

    (void)unused;
    s.keep = 3;
    for (unsigned i = 0; i < 5; i++) {
        step(10, 30);
    }
    ok(store_fail_over_to_point(&s, 2, &xml, &e));
    free(xml);
    ok(store_revert_to_replica(&s, &e));
    reopen_store();
    assert_int_equal(s.state, STORE_RECEIVING);
    assert_int_equal(s.newest, 2);
    assert_int_equal(s.coming, 6);
    ok(store_compute_block_checksums(&s, "vda", 0, 64, sums, &e));
    m.point = s.coming;
    model_step(&m, 10, 60);
    ok(model_send_compared(&m, &s, sums, &e));
    model_check(&m, &s, 7);
    ok(store_apply_deltas_and_prune(&s, &e));
    model_check(&m, &s, 7);
}

static void move_disk_away_and_receive_again(bool with_backing_file)
{
    static struct block_sum sums[64];
    char *xml = NULL, path[STORE_PATH];

    step(10, 30);
    ok(store_fail_over_to_point(&s, 0, &xml, &e));
    free(xml);
    store_image_path(&s, &s.has->own->disk[0], path);
    assert_int_equal(unlink(path), 0);
    store_image_path(&s, &s.has->layer[0]->disk[0], path);
    assert_true(!with_backing_file || unlink(path) == 0);
    ok(store_revert_to_replica(&s, &e));
    reopen_store();
    ok(store_compute_block_checksums(&s, "vda", 0, 64, sums, &e));
    m.point = s.coming;
    model_step(&m, 10, 60);
    ok(model_send_compared(&m, &s, sums, &e));
    model_check(&m, &s, m.point);
}

static void replication_resumes_after_failback_even_if_a_replica_disk_image_is_missing(void **unused)
{
    (void)unused;
    move_disk_away_and_receive_again(false);
}

static void replication_resumes_after_failback_even_if_a_replica_backing_file_is_missing(void **unused)
{
    (void)unused;
    move_disk_away_and_receive_again(true);
}

/* Any mount point serves as a volume here. */
static void a_replica_can_move_to_another_volume(void **unused)
{
    char remove[2 * STORE_PATH], home[STORE_PATH], volume[STORE_PATH] = "/dev/shm", other[2 * STORE_PATH];

    (void)unused;
    step(30, 0);
    step(5, 70);
    (void)snprintf(home, sizeof home, "%s", m.folder);
    refused(store_move_to_volume(&s, home, home, &e), RC_REFUSED, "no directory volume is mounted at");
    ok(store_move_to_volume(&s, volume, home, &e));
    reopen_store(); /* by the folder that it had */
    (void)snprintf(other, sizeof other, "%s/replicas/%s%s", volume, s.site, strrchr(home, '/'));
    assert_string_equal(s.folder, other);
    assert_int_equal(files("qcow2"), 0);
    step(5, 1);
    model_check(&m, &s, 3);
    refused(store_move_to_volume(&s, volume, home, &e), RC_REFUSED, "is already on the target volume");
    (void)snprintf(remove, sizeof remove, "rm -r %s/replicas", volume);
    assert_int_equal(run_shell_command(remove), 0);
}

static void a_replica_that_is_open_for_writing_admits_a_reader_but_no_second_writer(void **unused)
{
    struct store other;

    (void)unused;
    refused(store_open(&other, m.folder, true, &e), RC_BUSY, "is held by");
    step(10, 0);
    ok(store_open_readonly(&other, m.folder, &e));
    assert_int_equal(other.newest, 1);
    assert_string_equal(other.name, "web1");
    assert_string_equal(other.site, "paris");
    refused(store_apply_deltas_and_prune(&other, &e), RC_REFUSED, "opened read-only");
    store_close(&other);
}

/* H1: the VM starts only after the primary site has consented to that request. */
static void a_late_confirmation_of_a_cancelled_site_failover_is_refused(void **unused)
{
    uint64_t first;
    char *xml = NULL;

    (void)unused;
    refused(store_request_failover(&s, &e), RC_NOT_FOUND, "no complete recovery point");
    step(10, 5);
    ok(store_request_failover(&s, &e));
    first = s.wish;
    ok(store_request_failover(&s, &e)); /* another command goes on with it */
    assert_int_equal(s.wish, first);
    refused(store_check_vm_handed_over(&s, first, &e), RC_REFUSED, "the primary site must first confirm");
    ok(store_cancel_failover(&s, &e));
    refused(store_record_vm_handover(&s, first, &(struct store_release){.ran = true}, &e), RC_REFUSED,
            "was cancelled");

    ok(store_request_failover(&s, &e));
    assert_true(s.wish > first);
    refused(store_record_vm_handover(&s, first, &(struct store_release){.ran = true}, &e), RC_REFUSED,
            "was cancelled"); /* heard late */
    step(10, 1);
    ok(store_record_vm_handover(&s, s.wish, &(struct store_release){.ran = true}, &e));
    reopen_store();
    assert_true(s.wanted == WANTED_GIVEN && s.ran);
    ok(store_check_vm_handed_over(&s, s.wish, &e));
    refused(store_check_vm_handed_over(&s, first, &e), RC_REFUSED, "was cancelled");

    /* Its own site sends more: somebody there has started it by his word. */
    step(10, 1);
    refused(store_check_vm_handed_over(&s, s.wish, &e), RC_REFUSED, "was cancelled");
    ok(store_request_failover(&s, &e));
    ok(store_record_vm_handover(&s, s.wish, &(struct store_release){.ran = false}, &e));
    ok(store_fail_over_to_point(&s, 0, &xml, &e));
    free(xml);
    ok(store_check_vm_handed_over(&s, s.wish, &e)); /* repeated */
    refused(store_cancel_failover(&s, &e), RC_REFUSED, "was failed over to the replica site");
}

/* C6, H1: a later request cannot use it. */
static void cancelling_a_site_failover_deletes_the_received_vm_memory_image(void **unused)
{
    static const char sum[] = "0123456789abcdef0123456789abcdef";
    const struct store_release gift = {.ran = true, .memory = true};
    char path[STORE_PATH];
    uint64_t first, at;
    FILE *f;

    (void)unused;
    step(10, 5);
    ok(store_request_failover(&s, &e));
    first = s.wish;
    refused(store_record_vm_handover(&s, first, &gift, &e), RC_REFUSED, "has not arrived");
    ok(store_prepare_memory_upload(&s, first, 4, path, &at, &e));
    assert_int_equal(at, 0);
    f = fopen(path, "w");
    assert_true(f != NULL && fputs("life", f) >= 0 && fclose(f) == 0);
    ok(store_commit_received_memory(&s, first, sum, &e));
    ok(store_prepare_memory_upload(&s, first, 4, path, &at, &e)); /* its "done" was lost */
    assert_int_equal(at, 4);
    ok(store_record_vm_handover(&s, first, &gift, &e));
    reopen_store();
    assert_string_equal(s.memory, sum);

    ok(store_cancel_failover(&s, &e)); /* it goes on where it was, and writes to its disks */
    assert_int_equal(access(path, F_OK), -1);
    refused(store_prepare_memory_upload(&s, first, 4, path, &at, &e), RC_REFUSED, "was cancelled");
    ok(store_request_failover(&s, &e));
    refused(store_record_vm_handover(&s, s.wish, &gift, &e), RC_REFUSED, "has not arrived");
}

/* ---- what is not taken ---- */

static int send_bad(void (*spoil)(char *bytes, size_t len))
{
    char path[STORE_PATH], spool[300];
    static char bytes[8 * MIB];
    uint64_t at;
    size_t len;
    FILE *f;

    (void)snprintf(spool, sizeof spool, "%s.spool", m.folder);
    model_write(&m, spool, 0, 0, 1);
    f = fopen(spool, "re");
    len = fread(bytes, 1, sizeof bytes, f);
    assert_int_equal(fclose(f), 0);
    spoil(bytes, len);
    ok(store_prepare_delta_upload(&s, m.point, 0, 0, len, path, &at, &e));
    assert_int_equal(at, 0);
    f = fopen(path, "we");
    assert_int_equal(fwrite(bytes, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
    return store_commit_delta(&s, m.point, 0, &e);
}

static void in_the_middle(char *bytes, size_t len)
{
    bytes[len / 2] ^= 4;
}

static void at_the_end(char *bytes, size_t len)
{
    memset(bytes + len - 5, 0, 5);
}

static void a_damaged_delta_is_refused_and_deleted(void **unused)
{
    (void)unused;
    model_step(&m, 30, 0);
    refused(send_bad(in_the_middle), RC_BAD_INPUT, "damaged");
    refused(send_bad(at_the_end), RC_BAD_INPUT, "damaged");
    assert_int_equal(files("delta") + files("part"), 0);
    ok(model_send(&m, &s, 0, &e));
    model_check(&m, &s, 1);
}

static void a_received_disk_with_an_invalid_name_or_size_is_refused(void **unused)
{
    static const char *const names[] = {"a.b", "-x", "a/b", "..", "VDA", "a b"};

    (void)unused;
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        model_add_disk(&m, names[i], MIB);
        model_step(&m, 20, 0);
        assert_int_equal(model_send(&m, &s, 0, &e), RC_BAD_INPUT);
        model_remove_disk(&m, names[i]);
    }
    model_add_disk(&m, "vdb", MIB + 100);
    model_step(&m, 20, 0);
    refused(model_send(&m, &s, 0, &e), RC_BAD_INPUT, "whole number of sectors");
    assert_int_equal(s.newest, 0);
    assert_int_equal(files("delta") + files("part") + files("qcow2"), 0);
}

static void an_incremental_update_is_refused_if_the_previous_update_was_not_received(void **unused)
{
    (void)unused;
    step(10, 0);
    model_step(&m, 10, 1);
    model_step(&m, 10, 1);
    refused(model_send(&m, &s, 2, &e), RC_REFUSED, "is at point 1");
    ok(model_send(&m, &s, 1, &e));
    model_check(&m, &s, 3);
}

static void a_site_cannot_exceed_its_quota(void **unused)
{
    (void)unused;
    s.limit = 3 * MIB;
    model_step(&m, 1, 0);
    ok(model_send(&m, &s, 0, &e));
    memset(m.now.disk[0].data, 'x', 4 * MIB); /* it is small on the line */
    model_step(&m, 0, 1);
    refused(model_send(&m, &s, 1, &e), RC_REFUSED, "their quota of 3 MiB");
    assert_int_equal(files("part"), 0);
    model_check(&m, &s, 1);
    s.limit = 16 * MIB;
    ok(model_send(&m, &s, 1, &e));
    model_check(&m, &s, 2);
}

/* ---- comparing ---- */

static void the_block_checksums_of_a_replica_match_those_of_the_source_disk(void **unused)
{
    static struct block_sum sums[200];
    const struct model_disk *d;
    unsigned zeros = 0;

    (void)unused;
    memset(sums, 1, sizeof sums);
    ok(store_compute_block_checksums(&s, "vda", 0, 200, sums, &e));
    assert_true(sums[0].lo == 0 && sums[199].hi == 0);
    model_resize_disk(&m, "vda", 8 * MIB + 512);
    model_step(&m, 20, 0);
    ok(model_send_part(&m, &s, 0, 0, 2, false, &e));
    ok(model_send_part(&m, &s, 0, 1, 2, false, &e));
    ok(store_compute_block_checksums(&s, "vda", 0, 100, sums, &e));
    ok(store_compute_block_checksums(&s, "vda", 100, 100, sums + 100, &e));
    d = &m.at[1].disk[0];
    for (size_t i = 0; i < 200; i++) {
        size_t at = i * DELTA_BLOCK, left = at < d->size ? d->size - at : 0;
        struct block_sum sum = compute_block_checksum(d->data + at, left < DELTA_BLOCK ? left : DELTA_BLOCK);

        assert_memory_equal(&sum, &sums[i], sizeof sum);
        zeros += sum.lo == 0 && sum.hi == 0;
    }
    assert_in_range(zeros, 71, 190);
}

static void an_interrupted_first_copy_keeps_the_received_data(void **unused)
{
    static struct block_sum sums[64];

    (void)unused;
    model_step(&m, 40, 0);
    ok(model_send_part(&m, &s, 0, 0, 2, false, &e));
    ok(store_compute_block_checksums(&s, "vda", 0, 64, sums, &e));
    reopen_store();
    assert_int_equal(s.coming, 1);
    model_step(&m, 10, 10);
    ok(model_send_compared(&m, &s, sums, &e));
    model_check(&m, &s, 2);
}

static void only_differing_blocks_are_sent_to_a_replica_preloaded_from_a_disk_image(void **unused)
{
    static struct block_sum sums[64];
    char file[300], path[STORE_PATH];
    uint64_t at;
    FILE *f;

    (void)unused;
    (void)snprintf(file, sizeof file, "%s.img", m.folder);
    model_step(&m, 40, 0);
    ok(model_send_part(&m, &s, 0, 0, 3, false, &e));
    f = fopen(file, "we");
    assert_int_equal(fwrite(m.at[1].disk[0].data, 1, 4 * MIB, f), 4 * MIB);
    assert_int_equal(fclose(f), 0);
    refused(store_seed_disk_from_file(&s, "../a", file, &e), RC_BAD_INPUT, "not a valid disk name");
    ok(store_seed_disk_from_file(&s, "vda", file, &e));
    reopen_store();
    assert_int_equal(s.newest, 0);
    refused(store_prepare_delta_upload(&s, 1, 0, 1, MIB, path, &at, &e), RC_REFUSED, "out of order");
    refused(store_prepare_delta_upload(&s, s.coming + 1, 0, 0, MIB, path, &at, &e), RC_REFUSED,
            "out of order");
    ok(store_compute_block_checksums(&s, "vda", 0, 64, sums, &e));
    m.point = s.coming; /* numbers go on from there */
    model_step(&m, 3, 10);
    ok(model_send_compared(&m, &s, sums, &e));
    assert_true(s.has->waiting[0].bytes < 20 * DELTA_BLOCK);
    model_check(&m, &s, 3);
    refused(store_seed_disk_from_file(&s, "vda", file, &e), RC_REFUSED, "is already complete");
}

/* H3 */
static void a_seed_image_with_a_backing_file_is_refused(void **unused)
{
    char command[900], file[300];

    (void)unused;
    (void)snprintf(file, sizeof file, "%s.img", m.folder);
    (void)snprintf(command, sizeof command, "qemu-img create -q -f qcow2 -u -b /etc/hostname -F raw %s 1M",
                   file);
    assert_int_equal(run_shell_command(command), 0);
    refused(store_seed_disk_from_file(&s, "vda", file, &e), RC_REFUSED, "depends on a backing file");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, begin, end)
        T(a_recovery_point_can_be_restored_as_soon_as_it_is_received),
        T(an_interrupted_upload_of_disk_changes_resumes_where_it_stopped),
        T(a_recovery_point_is_available_only_after_all_its_parts_have_arrived),
        T(pruning_keeps_one_recovery_point_per_hour_up_to_the_configured_number),
        T(added_resized_and_removed_disks_are_replicated),
        T(pruning_keeps_the_disk_images_that_a_test_failover_is_using),
        T(a_replica_refuses_updates_from_the_primary_site_after_a_failover),
        T(a_late_confirmation_of_a_cancelled_site_failover_is_refused),
        T(cancelling_a_site_failover_deletes_the_received_vm_memory_image),
        T(replication_resumes_after_a_failback),
        T(replication_resumes_after_failback_even_if_a_replica_disk_image_is_missing),
        T(replication_resumes_after_failback_even_if_a_replica_backing_file_is_missing),
        T(a_replica_can_move_to_another_volume),
        T(a_replica_that_is_open_for_writing_admits_a_reader_but_no_second_writer),
        T(a_damaged_delta_is_refused_and_deleted),
        T(a_received_disk_with_an_invalid_name_or_size_is_refused),
        T(an_incremental_update_is_refused_if_the_previous_update_was_not_received),
        T(a_site_cannot_exceed_its_quota),
        T(the_block_checksums_of_a_replica_match_those_of_the_source_disk),
        T(an_interrupted_first_copy_keeps_the_received_data),
        T(only_differing_blocks_are_sent_to_a_replica_preloaded_from_a_disk_image),
        T(a_seed_image_with_a_backing_file_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
