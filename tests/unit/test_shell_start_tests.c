/* Tests when a node runs its start tests, and when it reports their results. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

/* Lets time pass until a test begins. Returns it, or NULL after that many seconds. */
static struct kit_run *await_test(struct kit *k, unsigned seconds, const char *software)
{
    for (; seconds > 0 && kit_find(k, "test-start") == NULL; seconds--) {
        kit_pass(k, 1000);
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
        kit_end(k, kit_find(k, "software"), 0, software);
    }
    return kit_find(k, "test-start");
}

static void end_next_test(struct kit *k, unsigned seconds, int code)
{
    struct kit_run *r = await_test(k, seconds, "fingerprint: a\n");

    assert_non_null(r);
    kit_end(k, r, code, "");
}

static void set_up(struct kit *k)
{
    kit_add_vm(k);
    k->sh->base.cfg.tests_vm_starts = true;
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
}

static const char *reported_error(const struct kit *k)
{
    return shell_state(k->sh)->node[1].start_test.error;
}

static void tests_follow_a_boot_a_software_change_and_the_interval(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "start_test_interval_ms", "600000", NULL),
                     0);
    end_next_test(&k, 65, 0);
    assert_null(await_test(&k, 500, "fingerprint: a\n"));
    end_next_test(&k, 110, 0);
    assert_non_null(await_test(&k, 125, "fingerprint: b\n"));
    kit_close(&k);
}

static void only_a_repeated_failure_is_reported(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k);
    end_next_test(&k, 65, 1);
    assert_string_equal(reported_error(&k), "");
    end_next_test(&k, 35, 1);
    assert_string_equal(reported_error(&k), "it failed");
    end_next_test(&k, 65, 0);
    assert_string_equal(reported_error(&k), "");
    kit_close(&k);
}

static void a_test_gives_way_to_a_job(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    set_up(&k);
    end_next_test(&k, 65, 1);
    r = await_test(&k, 35, "fingerprint: a\n");
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    assert_true(r->cancelled);
    kit_end(&k, r, 1, "");
    assert_string_equal(reported_error(&k), "");
    assert_null(await_test(&k, 30, "fingerprint: a\n"));
    kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
    kit_pass(&k, 11000);
    assert_non_null(kit_find(&k, "test-start"));
    kit_close(&k);
}

static void the_option_ends_tests_and_withdraws_a_failure(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k);
    end_next_test(&k, 65, 1);
    end_next_test(&k, 35, 1);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "start_test_interval_ms", "0", NULL), 0);
    assert_null(await_test(&k, 300, "fingerprint: b\n"));
    assert_string_equal(reported_error(&k), "");
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tests_follow_a_boot_a_software_change_and_the_interval),
        cmocka_unit_test(only_a_repeated_failure_is_reported),
        cmocka_unit_test(a_test_gives_way_to_a_job),
        cmocka_unit_test(the_option_ends_tests_and_withdraws_a_failure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
