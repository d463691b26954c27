/* How `config diff` and `config apply` treat the options of an upgraded cluster, whose new defaults do not
 * apply yet (K1). */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "config/diff.h"
#include "config/model.h"

#define NEW_CLUSTER "{}"
#define OLDER_LEVEL "{'no_quorum': {'default': 'stop'}}"
#define ANNOUNCED   "{'no_quorum': {'default': 'stop', 'next_default': 'keep'}}"

/* `text` is that of the only change, or NULL if there must be none. */
static void expect_change(const char *earlier_defaults, const char *now_options, const char *wanted_options,
                          const char *text)
{
    struct json_object *now = config_new(), *wanted = config_new();
    struct changes changes;

    json_object_object_add(now, "earlier_defaults", json_tokener_parse(earlier_defaults));
    json_object_object_add(now, "options", json_tokener_parse(now_options));
    json_object_object_add(wanted, "options", json_tokener_parse(wanted_options));
    diff_make(&changes, now, wanted, NULL);
    assert_int_equal(changes.n, text != NULL);
    if (text != NULL) {
        assert_string_equal(changes.v[0].text, text);
    }
    diff_fini(&changes);
    json_object_put(now);
    json_object_put(wanted);
}

static void a_file_that_omits_an_option_neither_hastens_nor_undoes_the_new_default(void **state)
{
    (void)state;
    expect_change(NEW_CLUSTER, "{}", "{}", NULL);
    expect_change(OLDER_LEVEL, "{}", "{}", NULL);
    expect_change(ANNOUNCED, "{}", "{}", NULL);
    expect_change(OLDER_LEVEL, "{'no_quorum': 'keep'}", "{}", NULL);
    expect_change(OLDER_LEVEL, "{'no_quorum': 'pause'}", "{}", "pause -> stop");
    expect_change(NEW_CLUSTER, "{'no_quorum': 'stop'}", "{}", "stop -> keep");
}

static void a_file_that_names_the_new_default_sets_it_immediately(void **state)
{
    (void)state;
    expect_change(NEW_CLUSTER, "{}", "{'no_quorum': 'keep'}", NULL);
    expect_change(OLDER_LEVEL, "{}", "{'no_quorum': 'keep'}", "stop -> keep");
    expect_change(ANNOUNCED, "{}", "{'no_quorum': 'keep'}", "stop -> keep");
}

static void a_file_that_names_the_old_default_keeps_it(void **state)
{
    (void)state;
    expect_change(OLDER_LEVEL, "{}", "{'no_quorum': 'stop'}", NULL);
    expect_change(ANNOUNCED, "{}", "{'no_quorum': 'stop'}",
                  "stays stop, instead of the announced default keep");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_that_omits_an_option_neither_hastens_nor_undoes_the_new_default),
        cmocka_unit_test(a_file_that_names_the_new_default_sets_it_immediately),
        cmocka_unit_test(a_file_that_names_the_old_default_keeps_it)};

    return cmocka_run_group_tests_name("config diff", tests, NULL, NULL);
}
