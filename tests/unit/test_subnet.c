/* IPv4 and IPv6 subnets are parsed, normalized and matched against addresses. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "common/subnet.h"

static void an_address_with_a_prefix_is_normalized_to_its_subnet(void **state)
{
    static const char *const pairs[][2] = {
        {"10.9.0.0/24", "10.9.0.0/24"},      {"10.9.0.77/24", "10.9.0.0/24"},
        {"10.9.255.77/20", "10.9.240.0/20"}, {"10.9.0.77/32", "10.9.0.77/32"},
        {"FD00:9:0::5/64", "fd00:9::/64"},   {"fd00:9::ff/121", "fd00:9::80/121"}};
    char text[SUBNET_SIZE];
    struct subnet s;

    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        assert_true(subnet_parse(pairs[i][0], &s));
        subnet_format(&s, text);
        assert_string_equal(text, pairs[i][1]);
    }
}

static void invalid_subnets_are_refused(void **state)
{
    static const char *const wrong[] = {"",
                                        "10.9.0.0",
                                        "10.9.0.0/",
                                        "10.9.0.0/33",
                                        "10.9.0.0/-1",
                                        "10.9.0.0/24 ",
                                        "10.9.0/24",
                                        "10.9.0.256/24",
                                        "fd00::/129",
                                        "fd00:::/64",
                                        "/24",
                                        "eth0/24",
                                        "10.9.0.0/0000000000000000000000000000000000000000000000000024"};
    struct subnet s;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        if (subnet_parse(wrong[i], &s)) {
            fail_msg("'%s' is taken for a subnet", wrong[i]);
        }
    }
}

static void a_subnet_contains_exactly_its_own_addresses(void **state)
{
    struct subnet four, six;

    (void)state;
    assert_true(subnet_parse("10.9.240.0/20", &four));
    assert_true(subnet_parse("fd00:9::/64", &six));
    assert_true(subnet_contains_text(&four, "10.9.255.254"));
    assert_false(subnet_contains_text(&four, "10.9.239.255"));
    assert_false(subnet_contains_text(&four, "fd00:9::1"));
    assert_false(subnet_contains_text(&four, "node1"));
    assert_true(subnet_contains_text(&six, "fd00:9::a:1"));
    assert_false(subnet_contains_text(&six, "fd00:9:0:1::1"));
    assert_false(subnet_contains_text(&six, "10.9.240.1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_with_a_prefix_is_normalized_to_its_subnet),
        cmocka_unit_test(invalid_subnets_are_refused),
        cmocka_unit_test(a_subnet_contains_exactly_its_own_addresses),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
