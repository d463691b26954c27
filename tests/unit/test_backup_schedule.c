/*
 * Tests how the time of the next backup is computed from a daily, weekly or interval schedule. A daylight
 * saving change must neither skip nor repeat a backup.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdlib.h>
#include <time.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_backup_time_is_computed_for_daily_weekly_and_interval_schedules),
        cmocka_unit_test(no_backup_is_skipped_when_summer_time_begins),
        cmocka_unit_test(no_backup_is_repeated_when_summer_time_ends),
        cmocka_unit_test(invalid_schedules_are_refused),
    };

    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
