/* The texts of the filter for guests' LUNs. tests/guest-luns/run tests their effect on udev, LVM and mdadm.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "host/guest_luns.h"

#define DIGITS "600a098038303053453f463045727a6b"
#define OURS   GUEST_LUN_PATTERN

static void expect(char *actual, const char *expected)
{
    assert_string_equal(actual != NULL ? actual : "(none)", expected != NULL ? expected : "(none)");
    g_free(actual);
}

static void test_only_the_name_of_a_whole_lun_gives_a_wwid(void **state)
{
    (void)state;
    expect(guest_lun_wwid_in_path("/dev/mapper/3" DIGITS), "naa." DIGITS);
    expect(guest_lun_wwid_in_path("/dev/disk/by-id/wwn-0x" DIGITS), "naa." DIGITS);
    expect(guest_lun_wwid_in_path("/dev/disk/by-id/dm-uuid-mpath-2" DIGITS), "eui." DIGITS);
    expect(guest_lun_wwid_in_path("/dev/disk/by-id/nvme-eui." DIGITS), "eui." DIGITS);
    expect(guest_lun_wwid_in_path("/dev/mapper/3" DIGITS "-part1"), NULL);
    expect(guest_lun_wwid_in_path("/dev/mapper/3" DIGITS "\n"), NULL);
    expect(guest_lun_wwid_in_path("/dev/mapper/3par-db1"), NULL);
    expect(guest_lun_wwid_in_path("/dev/mapper/mpatha"), NULL);
    expect(guest_lun_wwid_in_path("/dev/mapper"), NULL);
}

static bool rules_contain(const char *map, const char *text)
{
    g_autoptr(GString) rules = g_string_new("");

    guest_lun_append_rules(rules, "naa." DIGITS, map);
    return strstr(rules->str, text) != NULL;
}

static void test_rules_match_a_map_with_another_uuid_but_never_a_wildcard(void **state)
{
    (void)state;
    assert_true(rules_contain(NULL, "\"mpath-3" DIGITS "|part*-mpath-3" DIGITS "|"));
    assert_true(rules_contain("mpath-ACME_17", "|mpath-ACME_17|part*-mpath-ACME_17\""));
    assert_false(rules_contain("mpath-ACME*", "ACME"));
    assert_false(rules_contain("mpath-ACME\"", "ACME"));
}

static void test_lvmlocal_gets_one_line_and_is_restored(void **state)
{
    static const char own[] = "# filter = [ \"r|x|\" ] \xff\ndevices {\n\tglobal_filter = \"r|y|\"\n}";
    g_autofree char *added = guest_lun_edit_lvmlocal(own, true);

    (void)state;
    assert_non_null(strstr(added, OURS));
    assert_string_equal(strchr(added, '\n') + 1, own);
    expect(guest_lun_edit_lvmlocal(added, true), added);
    expect(guest_lun_edit_lvmlocal(added, false), own);
}

static void test_the_line_yields_to_the_operators_filter(void **state)
{
    static const char own[] = "devices { filter=[ \"r|x|\" ] }\n";
    g_autofree char *line = guest_lun_edit_lvmlocal("", true), *both = g_strconcat(line, own, NULL);

    (void)state;
    expect(guest_lun_edit_lvmlocal(own, true), own);
    expect(guest_lun_edit_lvmlocal(both, true), own);
}

static void test_the_missing_setting_keeps_the_operators_patterns(void **state)
{
    static const struct {
        const char *filter, *global_filter, *setting;
    } cases[] = {
        {"[" OURS "]", "[\"a|.*|\"]", NULL},
        {"[" OURS ",\"r|zd|\"]", "[\"a|mpath|\",\"r|.*|\"]", NULL},
        {"[\"a|sd|\",\"r|.*|\"]", "[" OURS "]", NULL},
        {"[" OURS ",\"a|.*|\"]", "[\"a|.*|\"]", "global_filter = [ " OURS " ]"},
        {"\"a|sd|\"", "\"r|a\\\"b|\"", "global_filter = [ " OURS ", \"r|a\\\"b|\" ]"},
        {"[\"r|zd|\"]", "[" OURS ",\"a|sd|\"]", "filter = [ " OURS ", \"r|zd|\" ]"},
        {"[" OURS ",\"a|sd|\",\"r|.*|\"]", "[\"a|sd|\",\"r|.*|\"]", "filter = [ " OURS " ]"},
    };

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *config =
            g_strdup_printf("filter=%s\nglobal_filter=%s\n", cases[i].filter, cases[i].global_filter);

        expect(guest_lun_missing_lvm_setting(config), cases[i].setting);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_name_of_a_whole_lun_gives_a_wwid),
        cmocka_unit_test(test_rules_match_a_map_with_another_uuid_but_never_a_wildcard),
        cmocka_unit_test(test_lvmlocal_gets_one_line_and_is_restored),
        cmocka_unit_test(test_the_line_yields_to_the_operators_filter),
        cmocka_unit_test(test_the_missing_setting_keeps_the_operators_patterns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
