#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "common/buf.h"
#include "common/err.h"
#include "common/hash.h"
#include "common/name.h"
#include "common/ocf_agents.h"
#include "common/rate.h"
#include "common/rc.h"
#include "request/timestamp.h"
#include "common/units.h"
#include "common/xml_scan.h"

static void codec_round_trip(void **unused)
{
    struct buf b = BUF_INIT;
    struct rd r;
    char s[8], *d;

    (void)unused;
    buf_u8(&b, 7);
    buf_u16(&b, 65535);
    buf_u32(&b, 0xdeadbeef);
    buf_u64(&b, 0x0123456789abcdefULL);
    buf_str(&b, "short");
    buf_str(&b, NULL);
    assert_false(b.failed);
    rd_init(&r, b.data, b.len);
    assert_int_equal(rd_u8(&r), 7);
    assert_int_equal(rd_u16(&r), 65535);
    assert_int_equal(rd_u32(&r), 0xdeadbeef);
    assert_true(rd_u64(&r) == 0x0123456789abcdefULL);
    rd_str(&r, s, sizeof s);
    assert_string_equal(s, "short");
    d = rd_strdup(&r, 10);
    assert_string_equal(d, "");
    free(d);
    assert_true(rd_done(&r));
    buf_fini(&b);
}

static void reader_never_runs_past_its_end(void **unused)
{
    static const uint8_t lying[] = {0xff, 0xff, 0xff, 0x7f, 'x'};
    struct rd r;
    size_t len;
    char s[3];

    (void)unused;
    rd_init(&r, lying, sizeof lying);
    assert_null(rd_blob(&r, &len));
    assert_true(r.bad);
    assert_int_equal(rd_u64(&r), 0);
    rd_init(&r, "\3\0\0\0abc", 7);
    rd_str(&r, s, sizeof s); /* does not fit with its NUL */
    assert_true(r.bad);
    rd_init(&r, "\2\0\0\0a\0", 6);
    assert_null(rd_strdup(&r, 10)); /* NUL inside */
}

static void hash_depends_on_every_byte_and_on_the_seed(void **unused)
{
    const struct hash zero = {0, 0};
    struct hash a = hash_bytes(zero, "abcdefghi", 9);
    char hex[33];

    (void)unused;
    for (int i = 0; i < 9; i++) {
        char t[10] = "abcdefghi";
        t[i] ^= 1;
        assert_false(hash_eq(a, hash_bytes(zero, t, 9)));
    }
    assert_false(hash_eq(a, hash_bytes(a, "abcdefghi", 9)));
    assert_true(hash_eq(a, hash_bytes(zero, "abcdefghi", 9)));
    hash_hex(a, hex);
    assert_string_equal(hex, "12f919d54e1915eded7e63c7e6f72bbc"); /* it stands in journals */
}

static void errors_carry_code_context_and_hint(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(err_set(&e, RC_REFUSED, "node '%s' is drained", "n2"), RC_REFUSED);
    err_wrap(&e, "cannot migrate VM '%s'", "web1");
    err_hint(&e, "resume it");
    assert_string_equal(e.msg, "cannot migrate VM 'web1': node 'n2' is drained");
    assert_string_equal(e.hint, "resume it");
    assert_int_equal(err_set(NULL, RC_IO, "x"), RC_IO);
    assert_string_equal(rc_key(RC_NO_QUORUM), "no-quorum");
    assert_int_equal(rc_exit_status(RC_NO_QUORUM), 5);
    assert_int_equal(rc_from_key("refused"), RC_REFUSED);
    assert_string_equal(rc_key(-99), "unknown");
}

static void names_are_short_plain_words(void **unused)
{
    char name[NAME_SIZE + 1];

    (void)unused;
    assert_true(name_valid("web-1.example_2"));
    assert_true(name_valid("0"));
    assert_false(name_valid(""));
    assert_false(name_valid(".a"));
    assert_false(name_valid("-a"));
    assert_false(name_valid("a b"));
    assert_false(name_valid("a/b"));
    memset(name, 'a', NAME_SIZE);
    name[NAME_SIZE] = '\0';
    assert_false(name_valid(name));
    name[NAME_SIZE - 1] = '\0';
    assert_true(name_valid(name));
}

static void rates_are_read_as_people_write_them(void **unused)
{
    static const struct {
        const char *text;
        uint64_t bytes_s; /* 1: it is none */
    } cases[] = {
        {"100M", 104857600},
        {"100MiB/s", 104857600},
        {"100 MiB/s", 104857600},
        {"100m", 104857600},
        {"1G", 1073741824},
        {"1.5GiB/s", 1610612736},
        {"1,5G", 1610612736},
        {"250MB/s", 250000000},
        {"800Mbit/s", 100000000},
        {"1Gbit", 125000000},
        {"800Mbps", 100000000},
        {"512K", 524288},
        {"104857600", 104857600},
        {"0", 0},
        {"none", 0},
        {"", 1},
        {"M", 1},
        {"fast", 1},
        {"100X", 1},
        {"-1M", 1},
        {"100", 1},
        {"1K", 1},
        {"100M/h", 1},
        {"1.M", 1},
        {"100 M B", 1},
        {"9999999999999999999999", 1},
        {"999999999T", 1},
        {"100mb", 1},
        {"1e9", 1},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t rate = 1;

        if (rate_parse(cases[i].text, &rate) != (cases[i].bytes_s != 1) || rate != cases[i].bytes_s) {
            fail_msg("'%s' is %llu", cases[i].text, (unsigned long long)rate);
        }
    }
}

static void rates_are_short_texts(void **unused)
{
    char text[32];

    (void)unused;
    rate_text(0, text, sizeof text);
    assert_string_equal(text, "none");
    rate_text(104857600, text, sizeof text);
    assert_string_equal(text, "100 MiB/s");
    rate_text(1610612736, text, sizeof text);
    assert_string_equal(text, "1.5 GiB/s");
}

/* The agents that mount a volume, as an operator has named them. */
static void only_ocf_agents_mount_a_volume(void **unused)
{
    static const struct {
        const char *text, *wrong;
    } cases[] = {
        {"ocf:heartbeat:LVM-activate\nvgname=v7\nocf:heartbeat:Filesystem\ndevice=/dev/v7/"
         "fs\noptions=a=b,c\n",
         NULL},
        {"", "needs an OCF agent"},
        {"vgname=v7\n", "'vgname=v7' is not a valid OCF agent"},
        {"ocf:heartbeat\n", "is not a valid OCF agent"},
        {"ocf:..:x\n", "is not a valid OCF agent"},
        {"ocf:heartbeat:../../x\n", "is not a valid OCF agent"},
        {"ocf:heartbeat:Filesystem\nxfs\n", "neither an OCF agent nor an agent parameter"},
        {"ocf:heartbeat:Filesystem\ndirectory=/srv\n", "the cluster chooses the mount point"},
        {"ocf:heartbeat:Filesystem\npassword=x\n", "'password' holds a secret"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err e = ERR_INIT;
        int rc = ocf_agents_validate_list(cases[i].text, &e);

        assert_int_equal(rc, cases[i].wrong != NULL ? RC_USAGE : 0);
        assert_true(cases[i].wrong == NULL || strstr(e.msg, cases[i].wrong) != NULL);
    }
}

static void durations_and_sizes_are_printed_as_people_write_them(void **unused)
{
    (void)unused;
    assert_string_equal(duration_text(0).text, "0 s");
    assert_string_equal(duration_text(300).text, "300 ms");
    assert_string_equal(duration_text(1549).text, "1.5 s");
    assert_string_equal(duration_text(60000).text, "1 min");
    assert_string_equal(duration_text(90000).text, "90 s");
    assert_string_equal(duration_text(150000).text, "2 min 30 s");
    assert_string_equal(duration_text(3600000).text, "1 h");
    assert_string_equal(duration_text(86400000).text, "24 h");
    assert_string_equal(duration_text(273600000).text, "3 d 4 h");
    assert_string_equal(size_text(512).text, "512 B");
    assert_string_equal(size_text(UINT64_C(3) << 29).text, "1.5 GiB");
    assert_string_equal(size_text(UINT64_MAX).text, "16 EiB");
    assert_string_equal(mib_text(256).text, "256 MiB");
    assert_string_equal(mib_text(21092).text, "20.6 GiB");
}

static int64_t duration_of(const char *text)
{
    int64_t ms;

    return duration_parse(text, &ms) ? ms : -1;
}

static int64_t size_of(const char *text)
{
    uint64_t bytes;

    return size_parse(text, 1024, UINT64_C(1) << 50, &bytes) ? (int64_t)bytes : -1;
}

static void durations_and_sizes_are_read_as_typed(void **state)
{
    static const char *const wrong[] = {"",   " ",      "h",    "-1h", "1h30",
                                        "3M", "1month", "1,5h", "1.h", "99999999999999w"};

    (void)state;
    assert_int_equal(duration_of("30min"), 1800000);
    assert_int_equal(duration_of("1hour"), 3600000);
    assert_int_equal(duration_of("1h30m"), 5400000);
    assert_int_equal(duration_of("1.5 Hours"), 5400000);
    assert_int_equal(duration_of("1w"), 604800000);
    assert_int_equal(duration_of(duration_text(150000).text), 150000);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(duration_of(wrong[i]), -1);
    }
    assert_int_equal(size_of("500"), 512000);
    assert_int_equal(size_of("1.5 GiB"), INT64_C(3) << 29);
    assert_int_equal(size_of("2Gi"), INT64_C(2) << 30);
    assert_int_equal(size_of("500gb"), INT64_C(500000000000));
    assert_int_equal(size_of("1,024M"), -1);
    assert_int_equal(size_of("8Gbit"), -1);
    assert_int_equal(size_of("2P"), -1);
}

/* The time in UTC, typed on 2026-03-29 at 12:00 in Berlin, where summer time began that night. */
static const char *time_of(const char *text, enum tense tense)
{
    static char utc[32];
    struct tm tm;
    int64_t ms;

    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    tzset();
    if (!timestamp_parse(text, 1774778400, tense, &ms)) {
        return "refused";
    }
    (void)strftime(utc, sizeof utc, "%m-%d %H:%M:%S", gmtime_r(&(time_t){ms / 1000}, &tm));
    return utc;
}

static void printed_times_can_be_typed_back(void **state)
{
    const int64_t summer_time_ends = INT64_C(1792890000000), hour = 3600000;

    (void)state;
    (void)time_of("now", TENSE_PAST); /* sets the zone */
    assert_string_equal(timestamp_format(summer_time_ends, false).text, "2026-10-25 02:00:00 +0100");
    assert_string_equal(timestamp_format(summer_time_ends + hour, false).text, "2026-10-25 03:00:00");
    for (int64_t ms = summer_time_ends - 2 * hour + 25; ms < summer_time_ends + 2 * hour; ms += hour / 4) {
        const struct timestamp_text exact = timestamp_format(ms, true);
        int64_t second;

        assert_true(timestamp_parse(exact.text, 0, TENSE_PAST, &second));
        assert_int_equal(second + timestamp_last_millisecond(exact.text), ms);
        assert_int_equal(timestamp_last_millisecond(timestamp_format(ms, false).text), 999);
    }
}

static void times_are_read_as_typed(void **state)
{
    static const char *const wrong[] = {
        "",       "10",         "2026-02-30",    "2026-04-31 08:00", "25:00",     "8:00pm",
        "todays", "31.01.2026", "2026-01-31-08", "2026-01-31 14",    "1969-01-01"};

    (void)state;
    assert_string_equal(time_of("now", TENSE_PAST), "03-29 10:00:00");
    assert_string_equal(time_of("1h30m", TENSE_PAST), "03-29 08:30:00");
    assert_string_equal(time_of("2 hours ago", TENSE_FUTURE), "03-29 08:00:00");
    assert_string_equal(time_of("-10min", TENSE_PAST), "03-29 09:50:00");
    assert_string_equal(time_of("2h", TENSE_FUTURE), "03-29 12:00:00");
    assert_string_equal(time_of("yesterday", TENSE_PAST), "03-27 23:00:00");
    assert_string_equal(time_of("Yesterday 22:00", TENSE_PAST), "03-28 21:00:00");
    assert_string_equal(time_of("08:00", TENSE_PAST), "03-29 06:00:00");
    assert_string_equal(time_of("22:00", TENSE_PAST), "03-28 21:00:00");
    assert_string_equal(time_of("08:00", TENSE_FUTURE), "03-30 06:00:00");
    assert_string_equal(time_of("22:00", TENSE_FUTURE), "03-29 20:00:00");
    assert_string_equal(time_of("Sat 22:00", TENSE_FUTURE), "04-04 20:00:00");
    assert_string_equal(time_of("saturday 22:00", TENSE_PAST), "03-28 21:00:00");
    assert_string_equal(time_of("Sun 13:00", TENSE_FUTURE), "03-29 11:00:00");
    assert_string_equal(time_of("Sun 11:00", TENSE_FUTURE), "04-05 09:00:00");
    assert_string_equal(time_of("2024-02-29", TENSE_PAST), "02-28 23:00:00");
    assert_string_equal(time_of("2026-01-31T14:00:07.250Z", TENSE_PAST), "01-31 14:00:07");
    assert_string_equal(time_of("2026-01-31 14:00:00-05:00", TENSE_PAST), "01-31 19:00:00");
    assert_string_equal(time_of("2026-01-31 14:00 UTC", TENSE_PAST), "01-31 14:00:00");
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_string_equal(time_of(wrong[i], TENSE_PAST), "refused");
    }
}

static void xml_scan_finds_only_real_items(void **state)
{
    static const char xml[] =
        "<?xml version='1.0'?><!-- <a><no/> --><a x = \"/>'\"><t><![CDATA[</t><no/>]]></t >"
        "<?pi <no/> ?><m><no/></m><b y='1' z='2'/><c>text</c></a>";

    (void)state;
    assert_true(xml_scan_has(xml, "/a@x", "/>'"));
    assert_true(xml_scan_has(xml, "/a/t", "</t><no/>"));
    assert_true(xml_scan_has(xml, "/a/b@z", "2"));
    assert_true(xml_scan_has(xml, "/a/c", "text"));
    assert_false(xml_scan_has(xml, "/a/b@y", "2"));
    assert_false(xml_scan_has(xml, "/a/no", NULL));
    for (size_t length = 0; length < sizeof xml; length++) {
        char part[sizeof xml] = "";

        memcpy(part, xml, length);
        assert_false(xml_scan_has(part, "/a/no", NULL));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(codec_round_trip),
        cmocka_unit_test(durations_and_sizes_are_read_as_typed),
        cmocka_unit_test(times_are_read_as_typed),
        cmocka_unit_test(printed_times_can_be_typed_back),
        cmocka_unit_test(reader_never_runs_past_its_end),
        cmocka_unit_test(hash_depends_on_every_byte_and_on_the_seed),
        cmocka_unit_test(errors_carry_code_context_and_hint),
        cmocka_unit_test(names_are_short_plain_words),
        cmocka_unit_test(xml_scan_finds_only_real_items),
        cmocka_unit_test(rates_are_read_as_people_write_them),
        cmocka_unit_test(rates_are_short_texts),
        cmocka_unit_test(durations_and_sizes_are_printed_as_people_write_them),
        cmocka_unit_test(only_ocf_agents_mount_a_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
