/*
 * Tests the parsers of two VM replication settings. The first lists the IP addresses, gateway and DNS servers
 * that a guest gets after a failover to the replica site. The second is a bandwidth limit that varies with
 * the time of day. Invalid values are refused.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <string.h>

#include "common/guest_address.h"
#include "common/rate_hours.h"

#define MIB 1048576

static void a_list_of_guest_ips_gateways_and_dns_servers_is_parsed_in_order(void **state)
{
    const char *at = "10.2.0.15/24,gateway=10.2.0.1,2001:db8::5/64,dns=10.2.0.53";
    struct guest_address one;

    (void)state;
    assert_true(guest_address_list_is_valid(at));
    assert_true(guest_address_parse_next_item(&at, &one));
    assert_string_equal(one.text, "10.2.0.15/24");
    assert_int_equal(one.kind, GUEST_ADDRESS);
    assert_false(one.six);
    assert_true(guest_address_parse_next_item(&at, &one));
    assert_string_equal(one.text, "10.2.0.1");
    assert_int_equal(one.kind, GUEST_GATEWAY);
    assert_true(guest_address_parse_next_item(&at, &one));
    assert_true(one.six);
    assert_true(guest_address_parse_next_item(&at, &one));
    assert_int_equal(one.kind, GUEST_DNS);
    assert_false(guest_address_parse_next_item(&at, &one));
    assert_string_equal(at, "");
}

static void invalid_address_lists_are_refused(void **state)
{
    static const char *const wrong[] = {"",
                                        "10.2.0.15",
                                        "10.2.0.15/33",
                                        "10.2.0.256/24",
                                        "2001:db8::5/129",
                                        "gateway=10.2.0.1",
                                        "10.2.0.15/24,gateway=10.2.0.1/24",
                                        "10.2.0.15/24,dns=",
                                        "10.2.0.15/24,,dns=10.2.0.1",
                                        "10.2.0.15/24'\n",
                                        "10.2.0.15/24,web=1"};

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        if (guest_address_list_is_valid(wrong[i])) {
            fail_msg("'%s' is taken for an address", wrong[i]);
        }
    }
}

static void a_bandwidth_schedule_gives_the_limit_for_each_time_of_day(void **state)
{
    char hours[RATE_HOURS_SIZE], text[200];
    uint64_t rate = 1;

    (void)state;
    assert_true(rate_hours_parse("10M,22:00-06:00=100M,12:00-13:30=none", &rate, hours));
    assert_int_equal(rate, 10 * MIB);
    assert_string_equal(hours, "22:00-06:00=104857600,12:00-13:30=0");
    assert_int_equal(rate_at_minute_of_day(rate, hours, 21 * 60 + 59), 10 * MIB);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 22 * 60), 100 * MIB);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 0), 100 * MIB);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 6 * 60), 10 * MIB);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 13 * 60 + 29), 0);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 13 * 60 + 30), 10 * MIB);
    rate_hours_format(rate, hours, text, sizeof text);
    assert_string_equal(text, "10 MiB/s, 22:00-06:00 100 MiB/s, 12:00-13:30 none");

    assert_true(rate_hours_parse("22:00-24:00=1M", &rate, hours)); /* any at other times */
    assert_int_equal(rate_at_minute_of_day(rate, hours, 1439), MIB);
    assert_int_equal(rate_at_minute_of_day(rate, hours, 0), 0);
    assert_true(rate_hours_parse("2:00-4:30=1M", &rate, hours));
    assert_string_equal(hours, "02:00-04:30=1048576");
    assert_true(rate_hours_parse("5M", &rate, hours));
    assert_string_equal(hours, "");
}

static void invalid_bandwidth_schedules_are_refused(void **state)
{
    static const char *const wrong[] = {"",
                                        "10M,",
                                        "fast",
                                        "10M,22:00=1M",
                                        "10M,22-6=1M",
                                        "10M,5M",
                                        "10M,22:00-06:00",
                                        "22:60-06:00=1M",
                                        "10M,25:00-06:00=1M",
                                        "06:00-06:00=1M",
                                        "10M,22:00-06:00=soon"};
    char hours[RATE_HOURS_SIZE] = "as before";
    uint64_t rate = 7;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        if (rate_hours_parse(wrong[i], &rate, hours)) {
            fail_msg("'%s' is taken for a rate", wrong[i]);
        }
    }
    assert_int_equal(rate, 7);
    assert_string_equal(hours, "as before");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_of_guest_ips_gateways_and_dns_servers_is_parsed_in_order),
        cmocka_unit_test(invalid_address_lists_are_refused),
        cmocka_unit_test(a_bandwidth_schedule_gives_the_limit_for_each_time_of_day),
        cmocka_unit_test(invalid_bandwidth_schedules_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
