/*
 * Tests how the time of the next backup is computed from a daily, weekly or interval schedule. A daylight
 * saving change must neither skip nor repeat a backup. A wrong clock must not stop backups, and other time
 * zones must not make them overdue. Also tests what makes a backup good, and what a shutdown does to it.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/json_access.h"
#include "service/backup.h"

#define FORMAT "%Y-%m-%d %H:%M %z"

static void assert_next(const char *text, const char *after, const char *expected)
{
    struct backup_schedule schedule;
    struct tm tm = {0};
    char next[32];
    time_t t;

    assert_true(backup_schedule_parse(text, &schedule));
    assert_non_null(strptime(after, FORMAT, &tm));
    t = -tm.tm_gmtoff; /* timegm() clears it */
    t += timegm(&tm);
    t = (time_t)(backup_next_time(&schedule, t * INT64_C(1000)) / 1000);
    assert_int_not_equal(strftime(next, sizeof next, FORMAT, localtime_r(&t, &tm)), 0);
    assert_string_equal(next, expected);
}

static void the_next_backup_time_is_computed_for_daily_weekly_and_interval_schedules(void **unused)
{
    (void)unused;
    assert_next("daily 02:00", "2026-01-10 01:59 +0100", "2026-01-10 02:00 +0100");
    assert_next("daily 2:00", "2026-01-10 02:00 +0100", "2026-01-11 02:00 +0100");
    assert_next("weekly sun 03:30", "2026-01-10 12:00 +0100", "2026-01-11 03:30 +0100");
    assert_next("weekly Monday 03:30", "2026-01-12 03:31 +0100", "2026-01-19 03:30 +0100");
    assert_next("weekly mon,wed, fri 03:30", "2026-01-12 03:31 +0100", "2026-01-14 03:30 +0100");
    assert_next("weekly mon-fri 03:30", "2026-01-09 03:31 +0100", "2026-01-12 03:30 +0100");
    assert_next("weekly sat-mon 03:30", "2026-01-10 03:31 +0100", "2026-01-11 03:30 +0100");
    assert_next("every 4h", "2026-01-10 23:10 +0100", "2026-01-11 03:10 +0100");
}

static void no_backup_is_skipped_when_summer_time_begins(void **unused)
{
    (void)unused;
    assert_next("daily 12:00", "2026-03-28 12:01 +0100", "2026-03-29 12:00 +0200");
    assert_next("daily 02:30", "2026-03-28 02:31 +0100", "2026-03-29 01:30 +0100");
    assert_next("daily 02:30", "2026-03-29 01:31 +0100", "2026-03-30 02:30 +0200");
}

static void no_backup_is_repeated_when_summer_time_ends(void **unused)
{
    (void)unused;
    assert_next("daily 12:00", "2026-10-24 12:01 +0200", "2026-10-25 12:00 +0100");
    assert_next("daily 02:30", "2026-10-24 02:31 +0200", "2026-10-25 02:30 +0200");
    assert_next("daily 02:30", "2026-10-25 02:31 +0200", "2026-10-26 02:30 +0100");
}

static void invalid_schedules_are_refused(void **unused)
{
    static const char *const bad[] = {
        "",          "daily",          "daily 24:00",  "daily 2:60",       "daily 2",          "every 5s",
        "every 2y5", "weekly su 2:00", "weekly 02:00", "weekly mon, 2:00", "weekly mon- 2:00", "weekly mon"};
    struct backup_schedule schedule;

    (void)unused;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(backup_schedule_parse(bad[i], &schedule));
    }
}

#define HOUR_MS    INT64_C(3600000)
#define NOW_MS     INT64_C(1768478400000) /* 2026-01-15 12:00 UTC */
#define FUTURE_MS  (NOW_MS + 30 * 24 * HOUR_MS)
#define OWN_NODE   1
#define OTHER_NODE 2

static struct state cluster;
static struct vm web1;

static void schedule_web1(const char *text)
{
    cluster = (struct state){.level = FEATURE_LEVEL};
    cluster.node[OWN_NODE] = (struct node){.id = OWN_NODE, .state = NODE_ONLINE};
    web1 = (struct vm){.owner = OWN_NODE,
                       .claims = 1,
                       .claim = {{.node = OWN_NODE}},
                       .backup.since_ms = NOW_MS - 1000 * HOUR_MS};
    (void)snprintf(web1.set.backup, sizeof web1.set.backup, "%s", text);
}

static bool is_due(void)
{
    int64_t at = backup_attempt_time(&cluster, &web1, NOW_MS);

    return at != 0 && at <= NOW_MS;
}

static void a_stored_time_in_the_future_does_not_delay_a_backup(void **unused)
{
    int64_t *const times[] = {&web1.backup.since_ms, &web1.backup.done_ms, &web1.backup.failed_ms,
                              &web1.backup.skipped_ms};

    (void)unused;
    for (size_t i = 0; i < 2 * sizeof times / sizeof *times; i++) {
        schedule_web1(i % 2 == 0 ? "every 1h" : "daily 02:00");
        *times[i / 2] = FUTURE_MS;
        assert_true(is_due());
        web1.backup.done_ms = NOW_MS;
        assert_false(is_due());
    }
}

static void a_backup_with_a_future_time_becomes_overdue(void **unused)
{
    (void)unused;
    schedule_web1("every 1h");
    web1.backup.done_ms = FUTURE_MS;
    web1.backup.began_ms = NOW_MS;
    assert_false(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS + HOUR_MS));
    assert_true(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS + 3 * HOUR_MS));
    web1.backup.began_ms = FUTURE_MS;
    assert_true(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS));
}

static void a_punctual_backup_in_another_time_zone_is_not_overdue(void **unused)
{
    (void)unused;
    schedule_web1("daily 14:00");
    web1.backup.done_ms = NOW_MS; /* 14:00 in Athens, but 13:00 here */
    assert_false(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS + 23 * HOUR_MS));
    assert_true(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS + 31 * HOUR_MS));
    assert_true(backup_is_overdue(&cluster, &web1, OWN_NODE, NOW_MS + 8 * HOUR_MS));
    web1.backup.overdue = true;
    assert_true(backup_is_overdue(&cluster, &web1, OTHER_NODE, NOW_MS + 8 * HOUR_MS));
}

static size_t count_work(void)
{
    const struct view v = {.s = &cluster, .world.self = OWN_NODE, .quorate = true};
    AUTO_JSON struct json_object *answer = json_object_new_object();

    backup_put_work(&v, answer);
    return list_length(get_json(answer, "backups"));
}

static void a_cluster_shutdown_withdraws_a_running_backup(void **unused)
{
    struct vm *vms[] = {&web1};

    (void)unused;
    schedule_web1("every 1h");
    cluster.vm = vms;
    cluster.vms = 1;
    web1.backup.node = OWN_NODE;
    assert_int_equal(count_work(), 1);
    cluster.shutdown.phase = SHUTDOWN_STOPPING;
    assert_int_equal(count_work(), 0);
}

static void neither_a_guests_text_nor_a_full_list_hides_a_shortcoming(void **unused)
{
    char list[SHORTCOMINGS_SIZE] = "", disk[16], hint[SHORTCOMINGS_SIZE];

    (void)unused;
    shortcomings_add(list, SHORTCOMING_NOT_FROZEN, "failed,same-volume\n");
    assert_string_equal(list, "not-frozen:failed;same-volume?");
    for (unsigned i = 0; i < 64; i++) {
        (void)snprintf(disk, sizeof disk, "sd%u", i);
        shortcomings_add(list, SHORTCOMING_OMITTED_DISK, disk);
    }
    shortcomings_add(list, SHORTCOMING_UNENCRYPTED, "vda");
    shortcomings_add(list, SHORTCOMING_SAME_VOLUME, NULL);
    assert_true(shortcomings_any_open(list, "not-frozen,omitted-disk,unencrypted"));
    assert_true(shortcomings_any_open(list, "not-frozen,omitted-disk,same-volume"));
    assert_true(shortcomings_any_open(list, "not-frozen,omitted-disk:sd0,unencrypted,same-volume"));
    shortcomings_advise(list, "same-volume", "web1", hint);
    assert_true(shortcomings_is_valid_setting(strchr(hint, '=') + 1));
    assert_false(shortcomings_any_open(list, strchr(hint, '=') + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_backup_time_is_computed_for_daily_weekly_and_interval_schedules),
        cmocka_unit_test(no_backup_is_skipped_when_summer_time_begins),
        cmocka_unit_test(no_backup_is_repeated_when_summer_time_ends),
        cmocka_unit_test(invalid_schedules_are_refused),
        cmocka_unit_test(a_stored_time_in_the_future_does_not_delay_a_backup),
        cmocka_unit_test(a_backup_with_a_future_time_becomes_overdue),
        cmocka_unit_test(a_punctual_backup_in_another_time_zone_is_not_overdue),
        cmocka_unit_test(a_cluster_shutdown_withdraws_a_running_backup),
        cmocka_unit_test(neither_a_guests_text_nor_a_full_list_hides_a_shortcoming),
    };

    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
