/* The cluster option no_quorum determines what happens to VMs when their node loses quorum. A configuration
 * file that omits the option resets it to "stop". `config diff` and `config apply` warn about that change. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "config/diff.h"
#include "config/model.h"

static void expect_one_change(const char *now_options, const char *wanted_options, const char *text)
{
    struct json_object *now = config_new(), *wanted = config_new();
    struct changes changes;

    json_object_object_add(now, "options", json_tokener_parse(now_options));
    json_object_object_add(wanted, "options", json_tokener_parse(wanted_options));
    diff_make(&changes, now, wanted, NULL);
    assert_int_equal(changes.n, 1);
    assert_string_equal(changes.v[0].text, text);
    diff_fini(&changes);
    json_object_put(now);
    json_object_put(wanted);
}

/* K1: a file from an earlier version does not know that the cluster keeps its VMs. */
static void the_diff_warns_if_a_file_resets_the_no_quorum_option_by_omitting_it(void **state)
{
    const char *keep = "{'no_quorum': 'keep'}";

    (void)state;
    expect_one_change(keep, "{}",
                      "keep -> stop (the file does not set it; a network outage will then stop VMs)");
    expect_one_change(keep, "{'no_quorum': 'pause'}", "keep -> pause");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_diff_warns_if_a_file_resets_the_no_quorum_option_by_omitting_it)};

    return cmocka_run_group_tests_name("config diff", tests, NULL, NULL);
}
