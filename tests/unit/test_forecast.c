/*
 * Tests the estimate of how long it takes to drain a node (move all VMs off it), based on the speed of
 * earlier migrations. If live migration would miss the drain's deadline, the plan must choose a faster method
 * for some VMs, such as save and restore.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "core/op/forecast.h"
#include "core/state.h"

#define MIB 1024u
#define LINE                                                                                                 \
    {                                                                                                        \
        .lanes = 1, .kib_s = 100 * MIB                                                                       \
    }

/* 1000 MiB, which go live in 10 s over that line; saved and restored in 4 s, all of which they stand still.
 */
static struct leaving_vm vm(enum exit_method way, uint32_t may)
{
    struct leaving_vm v = {.kib = 1000 * MIB, .way = way, .may = may};

    v.still_ms[WAY_LIVE] = 100;
    v.takes_ms[WAY_QUICK] = v.still_ms[WAY_QUICK] = 4000;
    v.takes_ms[WAY_STOP] = v.still_ms[WAY_STOP] = 3000;
    return v;
}

#define ANY (WAY_BIT(WAY_LIVE) | WAY_BIT(WAY_QUICK))

static void about(uint32_t got, uint32_t want)
{
    assert_in_range(got, want - want / 50, want + want / 50 + 1);
}

static void the_estimate_for_sequential_migrations_is_the_sum_of_their_durations(void **unused)
{
    struct leaving_vm v[3] = {vm(WAY_LIVE, ANY), vm(WAY_QUICK, ANY), vm(WAY_LIVE, ANY)};
    struct exit_capacity l = LINE;

    (void)unused;
    about(forecast_end_times(v, 3, &l), 24000);
    about(v[0].end_ms, 10000);
    about(v[1].end_ms, 14000);
    about(v[2].end_ms, 24000);
}

static void concurrent_migrations_share_the_bandwidth(void **unused)
{
    struct leaving_vm v[2] = {vm(WAY_LIVE, ANY), vm(WAY_LIVE, ANY)};
    struct exit_capacity l = LINE;

    (void)unused;
    l.lanes = 2;
    about(forecast_end_times(v, 2, &l), 20000);
    about(v[0].end_ms, 20000);
    l.kib_s = 400 * MIB; /* more than one of them can fill */
    l.one_kib_s = 100 * MIB;
    about(forecast_end_times(v, 2, &l), 10000);
}

static void dirtied_memory_lengthens_a_migration(void **unused)
{
    struct leaving_vm v[2] = {vm(WAY_LIVE, ANY), vm(WAY_LIVE, ANY)};
    struct exit_capacity l = LINE;

    (void)unused;
    v[0].dirty_kib_s = v[1].dirty_kib_s = 30 * MIB;
    about(forecast_end_times(v, 2, &l), 2 * 14286);
    l.lanes = 2; /* each gains 20 MiB/s of its 50: more at once takes longer */
    about(forecast_end_times(v, 2, &l), 50000);
    v[0].dirty_kib_s = 1000 * MIB; /* it is slowed down in the end */
    assert_int_not_equal(forecast_end_times(v, 2, &l), FORECAST_NEVER);
}

static void elapsed_time_is_subtracted_from_a_running_migrations_estimate(void **unused)
{
    struct leaving_vm v = vm(WAY_LIVE, ANY);
    struct exit_capacity l = LINE;

    (void)unused;
    v.takes_ms[WAY_LIVE] = 1000;
    v.gone_ms = 5000;
    about(forecast_end_times(&v, 1, &l), 6000);
    v.gone_ms = 500;
    about(forecast_end_times(&v, 1, &l), 10500);
    v.gone_ms = 50000;
    assert_int_equal(forecast_end_times(&v, 1, &l), 0);
}

static void a_drain_uses_save_and_restore_for_only_enough_vms_to_meet_its_deadline(void **unused)
{
    struct leaving_vm v[3] = {vm(WAY_LIVE, ANY), vm(WAY_LIVE, ANY), vm(WAY_LIVE, ANY)};
    struct exit_capacity l = LINE;

    (void)unused;
    assert_int_equal(forecast_fit_methods_to_deadline(v, 3, &l, 31000), 0);
    assert_true(v[0].way == WAY_LIVE && v[1].way == WAY_LIVE && v[2].way == WAY_LIVE);
    assert_int_equal(forecast_fit_methods_to_deadline(v, 3, &l, 25000), 0);
    assert_true(v[0].way == WAY_LIVE && v[1].way == WAY_LIVE && v[2].way == WAY_QUICK);
    v[1].dirty_kib_s = 60 * MIB; /* of this one most time is won */
    v[2].way = WAY_LIVE;
    assert_int_equal(forecast_fit_methods_to_deadline(v, 3, &l, 25000), 0);
    assert_true(v[0].way == WAY_LIVE && v[1].way == WAY_QUICK && v[2].way == WAY_LIVE);
}

static void vms_that_cannot_leave_a_node_by_the_drain_deadline_are_reported_as_late(void **unused)
{
    struct leaving_vm v[3] = {vm(WAY_LIVE, WAY_BIT(WAY_LIVE)), vm(WAY_STAY, 0),
                              vm(WAY_LIVE, WAY_BIT(WAY_LIVE))};
    struct exit_capacity l = LINE;

    (void)unused;
    assert_int_equal(forecast_fit_methods_to_deadline(v, 3, &l, 15000), 2);
    assert_int_equal(v[1].end_ms, FORECAST_NEVER);
    about(v[2].end_ms, 20000);
    v[1].may = v[2].may = WAY_BIT(WAY_STOP);
    assert_int_equal(forecast_fit_methods_to_deadline(v, 3, &l, 15000), 0);
    assert_true(v[0].way == WAY_LIVE && v[1].way == WAY_STOP && v[2].way == WAY_STOP);
}

static void a_vm_migrates_live_if_quick_migration_would_also_miss_the_deadline(void **unused)
{
    struct leaving_vm v[2] = {vm(WAY_LIVE, WAY_BIT(WAY_LIVE)), vm(WAY_LIVE, ANY)};
    struct exit_capacity l = LINE;

    (void)unused;
    assert_int_equal(forecast_fit_methods_to_deadline(v, 2, &l, 5000), 2);
    assert_int_equal(v[1].way, WAY_LIVE); /* it would be late all the same */
}

static void a_slow_link_gets_one_migration_at_a_time(void **unused)
{
    struct pace slow = {.line_kib_s = 20 * MIB,
                        .one_kib_s = 20 * MIB,
                        .begin_ms = 500,
                        .kib = 1000 * MIB,
                        .dirty_kib_s = 5 * MIB};
    struct pace small = {
        .line_kib_s = 1000 * MIB, .one_kib_s = 1000 * MIB, .begin_ms = 600, .kib = 100 * MIB};

    (void)unused;
    assert_int_equal(pace_best_parallelism(&slow), 1);
    /* The line is idle while each begins. */
    assert_in_range(pace_best_parallelism(&small), 4, LANES_AUTO_MAX);
    assert_int_equal(pace_best_parallelism(&(struct pace){.begin_ms = 1}), 2);
}

static const struct state current = {.level = FEATURE_LEVEL};

static void finished_migrations_and_vm_saves_update_the_throughput_estimates(void **unused)
{
    struct pace n = {0};
    struct vm_pace v = {0};
    struct exit_capacity l = {0};

    (void)unused;
    pace_get_bandwidth(&n, &l);
    assert_int_equal(l.kib_s, GUESS_KIB_S);
    pace_record_migration(&current, &n, &v, 512, "total_ms=5000", 5000, 0); /* no figures */
    assert_int_equal(n.line_kib_s, 0);
    pace_record_migration(&current, &n, &v, 512,
                          "total_ms=5400 bytes=524288000 rate_mib_s=100 dirty_mib_s=0 downtime_ms=80", 5500,
                          0);
    assert_int_equal(n.line_kib_s, 100 * MIB);
    assert_int_equal(n.begin_ms, 500);
    assert_int_equal(v.kib, 500 * MIB);
    assert_int_equal(v.still_ms, 80);
    pace_record_migration(&current, &n, &v, 512,
                          "total_ms=5400 bytes=524288000 rate_mib_s=50.0 dirty_mib_s=10.5", 10500, 1);
    assert_int_equal(n.line_kib_s, 100 * MIB); /* two at once, with half of it each */
    assert_int_equal(n.one_kib_s, 100 * MIB);
    pace_record_migration(&current, &n, &v, 512,
                          "total_ms=5400 bytes=524288000 rate_mib_s=100.0 line_mib_s=110.0", 5500, 0);
    for (int i = 1; i < 10; i++) {
        /* What is packed shows the speed of CPUs. */
        assert_int_equal(pace_recent_peak_bandwidth_kib_s(&n), 110 * MIB);
        pace_record_migration(&current, &n, &v, 512,
                              "total_ms=5400 bytes=52428800 rate_mib_s=10.0 line_mib_s=0.0 packed=1", 5500,
                              0);
    }
    assert_in_range(v.kib, 480 * MIB, 500 * MIB);
    assert_int_equal(pace_recent_peak_bandwidth_kib_s(&n), 0); /* the next one measures it again */
    pace_record_save(&current, &n, &v, 512, "bytes=524288000 save_ms=3000 fsync_ms=1000 checksum_ms=1000");
    pace_record_restore(&current, &n, &v, 512, "checksum_ms=500 restore_ms=1500");
    assert_int_equal(n.save_kib_s, 100 * MIB);
    assert_in_range(n.restore_kib_s, 200 * MIB, 250 * MIB);
}

/* Its byte count is too low to estimate the next migration on this link. */
static void the_data_size_of_a_compressed_migration_is_estimated_from_its_duration(void **unused)
{
    struct pace n = {0};
    struct vm_pace v = {0};

    (void)unused;
    pace_record_migration(&current, &n, &v, 512,
                          "total_ms=30000 bytes=52428800 rate_mib_s=2.0 line_mib_s=10.0 packed=1", 30000, 0);
    assert_int_equal(n.line_kib_s, 10 * MIB);
    assert_in_range(v.kib, 240 * MIB, 260 * MIB);
    pace_record_migration(&current, &n, &v, 512,
                          "total_ms=30000 bytes=52428800 rate_mib_s=2.0 line_mib_s=0.0 packed=1", 30000, 0);
    assert_int_equal(n.line_kib_s, 10 * MIB);
    assert_in_range(v.kib, 240 * MIB, 260 * MIB);
}

/* An aborted migration counts too. */
static void the_bandwidth_estimate_adapts_when_migrations_get_faster_or_slower(void **unused)
{
    struct pace n = {0};
    struct vm_pace v = {0};

    (void)unused;
    pace_record_migration(&current, &n, &v, 512, "bytes=524288000 rate_mib_s=100", 5500, 0);
    pace_record_migration(&current, &n, &v, 512, "bytes=524288000 rate_mib_s=70", 7500, 0);
    assert_int_equal(n.line_kib_s, 90 * MIB);
    pace_record_aborted_migration(
        &current, &n, "bytes=104857600 dirty_mib_s=5.0 rate_mib_s=10.0 line_mib_s=12.0 packed=0", 1);
    assert_int_equal(n.line_kib_s, 20 * MIB);
    assert_int_equal(n.one_kib_s, 90 * MIB); /* it was not alone */
    pace_record_aborted_migration(&current, &n, "bytes=104857600 rate_mib_s=2.0 packed=1", 0);
    pace_record_aborted_migration(&current, &n, "bytes=1048576 rate_mib_s=2.0", 0); /* too little to tell */
    pace_record_aborted_migration(&current, &n, NULL, 0); /* a job of another kind has failed */
    assert_int_equal(n.unseen, 1);
    assert_int_equal(n.line_kib_s, 20 * MIB);
    pace_record_migration(&current, &n, &v, 512, "bytes=524288000 rate_mib_s=1000", 500, 0);
    assert_int_equal(n.line_kib_s, 1000 * MIB);
}

static void a_migration_of_terabytes_is_recorded_with_its_full_size(void **unused)
{
    static const struct state level_6 = {.level = 6};
    static const char said[] = "bytes=3298534883328 rate_mib_s=3000.0";
    struct pace n = {0};
    struct vm_pace now = {0}, before = {0};

    (void)unused;
    pace_record_migration(&current, &n, &now, 512, said, 1100000, 0);
    assert_int_equal(now.kib, 3ull << 30);
    pace_record_migration(&level_6, &n, &before, 512, said, 1100000, 0);
    assert_int_equal(before.kib, 329853488332 / 1024); /* LEGACY: as 0.1.0 read it */
}

static void looking_up_a_migration_statistic_does_not_match_a_partial_key_name(void **unused)
{
    (void)unused;
    assert_int_equal(pace_parse_number("a=1 total_ms=7", "total_ms"), 7);
    assert_int_equal(pace_parse_number("a=1 total_ms=7", "ms"), 0);
    assert_int_equal(pace_parse_number("a=12.5 b=3", "a"), 12);
    assert_int_equal(pace_parse_number("a=99999999999999999999999", "a") > 0, 1);
    assert_int_equal(pace_parse_number("total_ms=", "total_ms"), 0);
    assert_int_equal(pace_parse_number("total_ms=-7", "total_ms"), 0);
    assert_int_equal(pace_parse_number("", "a"), 0);
    assert_int_equal(pace_parse_number(NULL, "a"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_estimate_for_sequential_migrations_is_the_sum_of_their_durations),
        cmocka_unit_test(concurrent_migrations_share_the_bandwidth),
        cmocka_unit_test(dirtied_memory_lengthens_a_migration),
        cmocka_unit_test(elapsed_time_is_subtracted_from_a_running_migrations_estimate),
        cmocka_unit_test(a_drain_uses_save_and_restore_for_only_enough_vms_to_meet_its_deadline),
        cmocka_unit_test(vms_that_cannot_leave_a_node_by_the_drain_deadline_are_reported_as_late),
        cmocka_unit_test(a_vm_migrates_live_if_quick_migration_would_also_miss_the_deadline),
        cmocka_unit_test(a_slow_link_gets_one_migration_at_a_time),
        cmocka_unit_test(finished_migrations_and_vm_saves_update_the_throughput_estimates),
        cmocka_unit_test(the_data_size_of_a_compressed_migration_is_estimated_from_its_duration),
        cmocka_unit_test(the_bandwidth_estimate_adapts_when_migrations_get_faster_or_slower),
        cmocka_unit_test(a_migration_of_terabytes_is_recorded_with_its_full_size),
        cmocka_unit_test(looking_up_a_migration_statistic_does_not_match_a_partial_key_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
