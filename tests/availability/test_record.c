/* Tests the availability record and its report: replays, gaps, names, clocks and limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <glib/gstdio.h>

#include "common/rc.h"
#include "tests/availability/kit.h"

#define START_MS INT64_C(1767225600000) /* 2026-01-01T00:00Z */
#define NOTES(...)                                                                                           \
    (const struct availability_note[]){__VA_ARGS__},                                                         \
        sizeof((const struct availability_note[]){__VA_ARGS__}) / sizeof(struct availability_note)
#define UP(vm)   note_state(vm, AVAILABILITY_UP, DOWNTIME_NONE)
#define DOWN(vm) note_state(vm, AVAILABILITY_UNPLANNED, DOWNTIME_VM)

static struct history h;
static char *dir;
static uint64_t last_index;
static struct availability_report report;

static struct availability_note at(int64_t ms)
{
    return note_entry(++last_index, START_MS + ms);
}

static struct availability_note baseline(uint64_t index, int64_t ms)
{
    struct availability_note note = note_entry(index, START_MS + ms);

    note.kind = NOTE_BASELINE;
    last_index = index;
    return note;
}

static void add_at(int64_t ms, struct availability_note note)
{
    const struct availability_note notes[] = {at(ms), note};

    record_add(&h, notes, 2);
}

static void add_outage(const char *vm, int64_t from_ms, int64_t until_ms)
{
    add_at(from_ms, DOWN(vm));
    add_at(until_ms, UP(vm));
}

static void step_clock(int64_t ms, int64_t step_ms)
{
    struct availability_note note = at(ms + step_ms);

    note.at.step_ms = step_ms;
    record_add(&h, &note, 1);
}

/* Returns the figures of the first VM. */
static const struct figures *read_report(int64_t since_ms, int64_t until_ms)
{
    availability_report_clear(&report);
    report = record_report(&h, START_MS + since_ms, START_MS + until_ms);
    assert_true(report.vms->len > 0);
    return report.vms->pdata[0];
}

static void expect_gap(enum record_gap cause, int64_t from_ms, int64_t until_ms)
{
    const struct report_gap *gap = (const void *)report.gaps->data;

    assert_int_equal(report.gaps->len, 1);
    assert_int_equal(gap->cause, cause);
    assert_int_equal(gap->begin_ms - START_MS, from_ms);
    assert_int_equal(gap->end_ms - START_MS, until_ms);
}

static int64_t count_spans(void)
{
    int64_t count = 0;

    assert_int_equal(db_get_number(&h.db, "SELECT count(*) FROM availability_spans", &count), 0);
    return count;
}

/* The record begins with the VMs a and b, which run, and have the tag "shop". */
static int set_up(void **unused G_GNUC_UNUSED)
{
    dir = g_dir_make_tmp("availability-XXXXXX", NULL);
    record_open(&h, dir);
    record_add(&h, NOTES(baseline(10, 0), note_name("a", "a", "shop"), note_name("b", "b", "shop")));
    availability_report_init(&report, 0, NULL);
    return 0;
}

static int tear_down(void **unused G_GNUC_UNUSED)
{
    g_autofree char *file = g_build_filename(dir, HISTORY_DB, NULL), *log = g_strconcat(file, "-wal", NULL);

    availability_report_clear(&report);
    history_close(&h);
    (void)g_remove(file);
    (void)g_remove(log);
    (void)g_rmdir(dir);
    g_free(dir);
    return 0;
}

static void the_time_before_the_record_is_unknown(void **unused G_GNUC_UNUSED)
{
    const struct figures *a = read_report(-HOUR_MS, MINUTE_MS);

    expect_gap(GAP_BEGINS_LATER, -HOUR_MS, 0);
    assert_int_equal(a->ms[AVAILABILITY_UNKNOWN], HOUR_MS);
    assert_int_equal(a->ms[AVAILABILITY_UP], MINUTE_MS);
    assert_int_equal(figures_get_percentage(read_report(-HOUR_MS, -MINUTE_MS)), -1);
}

static void a_replay_changes_nothing(void **unused G_GNUC_UNUSED)
{
    const struct figures *a;

    add_outage("a", 1000, 3000);
    add_at(5000, DOWN("a"));
    history_close(&h);
    record_open(&h, dir);
    record_add(&h, NOTES(baseline(10, 0), note_name("a", "a", "shop"), note_name("b", "b", "shop")));
    add_outage("a", 1000, 3000);
    add_outage("a", 5000, 6000);
    a = read_report(0, 10000);
    assert_int_equal(report.gaps->len, 0);
    assert_int_equal(a->unplanned_outages, 2);
    assert_int_equal(a->ms[AVAILABILITY_UNPLANNED], 3000);
    assert_int_equal(a->longest_recovery_ms, 2000);
    assert_int_equal(figures_get_percentage(a), 70000);
}

static void a_snapshot_leaves_a_gap_since_the_node_was_last_current(void **unused G_GNUC_UNUSED)
{
    const struct figures *a;

    add_at(1000, DOWN("a"));
    record_add(&h, NOTES({.kind = NOTE_CURRENT, .at.time_ms = START_MS + 4000}));
    record_add(&h, NOTES(baseline(900, 9000), note_name("a", "a", "shop")));
    a = read_report(0, 10000);
    expect_gap(GAP_SNAPSHOT, 4000, 9000);
    assert_int_equal(a->ms[AVAILABILITY_UNPLANNED], 3000);
    assert_int_equal(a->ms[AVAILABILITY_UNKNOWN], 5000);
    assert_int_equal(a->ms[AVAILABILITY_UP], 2000);
    assert_true(((const struct figures *)report.vms->pdata[1])->is_removed);
}

static void nothing_is_recorded_between_a_failed_write_and_a_baseline(void **unused G_GNUC_UNUSED)
{
    struct availability_note again;
    struct err err = ERR_INIT;

    assert_int_equal(db_exec(&h.db, "PRAGMA query_only = 1"), 0);
    assert_int_equal(availability_add(&h.availability, NOTES(at(1000), DOWN("a")), &err), RC_IO);
    assert_int_equal(db_exec(&h.db, "PRAGMA query_only = 0"), 0);
    assert_int_equal(availability_add(&h.availability, NOTES(at(2000), UP("a")), &err), RC_BUSY);
    (void)read_report(0, 3000);
    expect_gap(GAP_NOT_WRITTEN, 0, 3000);
    again = baseline(20, 4000);
    again.at.follows_failure = true;
    record_add(&h, NOTES(again, note_name("a", "a", "")));
    assert_int_equal(read_report(0, 5000)->ms[AVAILABILITY_UP], 1000);
    expect_gap(GAP_NOT_WRITTEN, 0, 4000);
}

static void a_tag_counts_each_vm_only_while_it_has_the_tag(void **unused G_GNUC_UNUSED)
{
    struct availability_note removal = UP("b");
    const struct figures *a, *shop;

    removal.vm.is_removed = true;
    add_at(1000, DOWN("a"));
    add_at(2000, note_state("b", AVAILABILITY_PLANNED, DOWNTIME_RESTART));
    add_at(3000, note_name("a", "a2", "test"));
    add_at(5000, UP("b"));
    add_at(8000, removal);
    a = read_report(0, 10000);
    shop = report.tags->pdata[0];
    assert_int_equal(shop->ms[AVAILABILITY_UNPLANNED], 2000);
    assert_int_equal(shop->ms[AVAILABILITY_PLANNED], 2000);
    assert_int_equal(shop->ms[AVAILABILITY_UP], 4000);
    assert_int_equal(((const struct figures *)report.tags->pdata[1])->ms[AVAILABILITY_UNPLANNED], 7000);
    assert_string_equal(a->name, "a2");
    assert_string_equal(a->related->pdata[0], "a");
    assert_int_equal(a->outages->len, 1);
    assert_true(g_array_index(a->outages, struct stretch, 0).is_ongoing);
}

static void an_outage_keeps_its_length_when_the_clock_steps(void **unused G_GNUC_UNUSED)
{
    add_at(2 * HOUR_MS, DOWN("a"));
    step_clock(2 * HOUR_MS + 1000, -HOUR_MS);
    add_at(HOUR_MS + 3000, UP("a"));
    add_at(3 * HOUR_MS, DOWN("a"));
    step_clock(3 * HOUR_MS + 1000, HOUR_MS);
    add_at(4 * HOUR_MS + 5000, UP("a"));
    assert_int_equal(read_report(0, DAY_MS)->ms[AVAILABILITY_UNPLANNED], 3000 + 5000);
    expect_gap(GAP_CLOCK, 3 * HOUR_MS + 1000, 4 * HOUR_MS + 1000);
}

static void a_wildly_wrong_clock_deletes_nothing(void **unused G_GNUC_UNUSED)
{
    const int64_t far_ms = 9000 * DAY_MS;

    add_outage("a", 1000, 2000);
    step_clock(3000, far_ms);
    add_outage("a", far_ms + 4000, far_ms + 5000);
    record_trim(&h);
    step_clock(far_ms + 6000, -far_ms);
    add_outage("a", 7000, 8000);
    assert_int_equal(read_report(0, 10000)->ms[AVAILABILITY_UNPLANNED], 2000);
    expect_gap(GAP_CLOCK, 3000, 6000);

    add_outage("a", -far_ms, -far_ms + 1000); /* the hosts have booted with a reset clock */
    step_clock(-far_ms + 2000, far_ms + HOUR_MS);
    assert_int_equal(read_report(7000, DAY_MS)->ms[AVAILABILITY_UNPLANNED], 1000);
    expect_gap(GAP_CLOCK, 8000, HOUR_MS + 2000);
}

static void a_clock_that_falls_back_into_a_short_gap_deletes_nothing(void **unused G_GNUC_UNUSED)
{
    step_clock(1000, MINUTE_MS);
    add_outage("a", 5 * DAY_MS, 5 * DAY_MS + 1000);
    record_add(&h, NOTES(at(2000)));
    assert_int_equal(read_report(0, 6 * DAY_MS)->ms[AVAILABILITY_UNPLANNED], 1000);
}

static void a_flapping_vm_takes_few_rows_and_keeps_its_totals(void **unused G_GNUC_UNUSED)
{
    const int64_t outages = 5 * 60;
    const struct figures *a;

    for (int64_t i = 0; i < outages; i++) {
        add_outage("a", i * MINUTE_MS + 1000, i * MINUTE_MS + (i == 250 ? 31000 : 11000));
    }
    assert_in_range(count_spans(), AVAILABILITY_LISTED_MAX, AVAILABILITY_LISTED_MAX + 10);
    a = read_report(0, DAY_MS);
    assert_int_equal(a->unplanned_outages, outages);
    assert_int_equal(a->ms[AVAILABILITY_UNPLANNED], outages * 10000 + 20000);
    assert_int_equal(a->ms[AVAILABILITY_UP], DAY_MS - a->ms[AVAILABILITY_UNPLANNED]);
    assert_int_equal(a->longest_recovery_ms, 30000);
    assert_false(a->is_approximate);
    assert_true(((const struct figures *)report.tags->pdata[0])->is_approximate);
}

static void daily_backups_take_few_rows_and_keep_the_greatest_ages(void **unused G_GNUC_UNUSED)
{
    for (int64_t day = 0; day < 90; day++) {
        if (day != 10 && day != 11 && day != 45) {
            add_at(day * DAY_MS + HOUR_MS, note_backup("a"));
        }
    }
    assert_in_range(count_spans(), 1, 25);
    assert_int_equal(read_report(0, 31 * DAY_MS)->backup_age_ms, 3 * DAY_MS);
    assert_int_equal(read_report(31 * DAY_MS, 59 * DAY_MS)->backup_age_ms, 2 * DAY_MS);
    assert_int_equal(read_report(50 * DAY_MS, 90 * DAY_MS)->backup_age_ms, DAY_MS);
    assert_int_equal(read_report(50 * DAY_MS, 95 * DAY_MS)->backup_age_ms, 6 * DAY_MS - HOUR_MS);
}

/* record_trim() keeps the audit trail for one day. */
static void a_year_is_kept_and_older_time_is_unknown(void **unused G_GNUC_UNUSED)
{
    for (int64_t day = 0; day <= 450; day += 10) {
        add_outage("a", day * DAY_MS + 1000, day * DAY_MS + 2000);
    }
    record_trim(&h);
    assert_int_equal(read_report(0, 451 * DAY_MS)->unplanned_outages, 41);
    expect_gap(GAP_PRUNED, 0, (450 - AVAILABILITY_KEPT_DAYS) * DAY_MS);
    assert_int_equal(count_spans(), 41 + 2);
}

static void the_oldest_spans_yield_to_the_size_limit(void **unused G_GNUC_UNUSED)
{
    int64_t bytes = 0;

    for (int64_t i = 0; i < 1500; i++) {
        add_outage("a", i * 4 * HOUR_MS + 1000, (i * 4 + 1) * HOUR_MS + 1000);
    }
    assert_int_equal(availability_get_bytes(&h.availability, &bytes), 0);
    h.availability.bytes_max = bytes / 2;
    record_trim(&h);
    assert_int_equal(availability_get_bytes(&h.availability, &bytes), 0);
    assert_in_range(bytes, 1, h.availability.bytes_max);
    assert_in_range(read_report(0, 250 * DAY_MS)->unplanned_outages, 300, 1000);
    assert_int_equal(g_array_index(report.gaps, struct report_gap, 0).cause, GAP_PRUNED);
}

static void texts_stay_text_in_html_and_json(void **unused G_GNUC_UNUSED)
{
    struct availability_note note = DOWN("a");
    g_autoptr(GString) html = NULL;
    AUTO_JSON struct json_object *document = NULL;
    struct json_object *detail = NULL;

    (void)g_strlcpy(note.vm.detail, "<b>\"5%s\"</b>\\\n\1\xff", sizeof note.vm.detail);
    add_at(1000, note);
    (void)read_report(0, 2000);
    html = availability_to_html(&report);
    assert_non_null(strstr(html->str, "&lt;b&gt;&quot;5%s&quot;&lt;/b&gt;"));
    assert_null(strstr(html->str, "<b>"));
    assert_true(g_utf8_validate(html->str, -1, NULL));
    document = availability_to_json(&report, false);
    assert_int_equal(json_pointer_get(document, "/vms/0/outages/0/detail", &detail), 0);
    assert_true(g_str_has_prefix(json_object_get_string(detail), "<b>\"5%s\"</b>\\ "));
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(the_time_before_the_record_is_unknown),
        T(a_replay_changes_nothing),
        T(a_snapshot_leaves_a_gap_since_the_node_was_last_current),
        T(nothing_is_recorded_between_a_failed_write_and_a_baseline),
        T(a_tag_counts_each_vm_only_while_it_has_the_tag),
        T(an_outage_keeps_its_length_when_the_clock_steps),
        T(a_wildly_wrong_clock_deletes_nothing),
        T(a_clock_that_falls_back_into_a_short_gap_deletes_nothing),
        T(a_flapping_vm_takes_few_rows_and_keeps_its_totals),
        T(daily_backups_take_few_rows_and_keep_the_greatest_ages),
        T(a_year_is_kept_and_older_time_is_unknown),
        T(the_oldest_spans_yield_to_the_size_limit),
        T(texts_stay_text_in_html_and_json),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
