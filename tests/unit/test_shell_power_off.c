/* Tests when a node powers its host off in a cluster shutdown (N11). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

static void pass_seconds(struct kit *k, unsigned seconds)
{
    for (unsigned i = 0; i < 2 * seconds; i++) {
        kit_pass(k, 500);
    }
}

/* Returns the agent that stops the VM. */
static struct kit_run *shut_down_with_a_vm(struct kit *k, const char *by_ms)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
    assert_int_equal(kit_command(k, EV_CMD_SHUTDOWN, NULL, NULL, "by_ms", by_ms, NULL), 0);
    kit_pass(k, 100);
    assert_non_null(kit_find(k, "stop"));
    return kit_find(k, "stop");
}

static void a_failed_power_off_is_repeated_and_a_successful_one_is_not(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_true(departure_may_suspend_votes(&k.sh->replica, 1));
    assert_int_equal(kit_command(&k, EV_CMD_SHUTDOWN, NULL, NULL, NULL), 0);
    assert_false(departure_may_suspend_votes(&k.sh->replica, 1));
    pass_seconds(&k, 3);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_end(&k, kit_find(&k, "shut-down"), 1, "");
    assert_null(kit_find(&k, "shut-down"));
    pass_seconds(&k, 11);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_end(&k, kit_find(&k, "shut-down"), 0, "");
    pass_seconds(&k, 11);
    assert_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

/* Of 30 s, the VM has 20 s. Its agent never exits, so the cluster never orders the power-off. */
static void a_shorter_deadline_aborts_a_stop_and_then_the_host_waits_for_nobody(void **state)
{
    struct kit k;
    struct kit_run *stop = shut_down_with_a_vm(&k, "3600000");

    (void)state;
    assert_int_equal(kit_command(&k, EV_CMD_SHUTDOWN, NULL, NULL, "by_ms", "30000", NULL), 0);
    pass_seconds(&k, 18);
    assert_false(stop->cancelled);
    pass_seconds(&k, 3);
    assert_true(stop->cancelled);
    assert_null(kit_find(&k, "shut-down"));
    pass_seconds(&k, 3);
    assert_int_equal(shell_state(k.sh)->shutdown.phase, SHUTDOWN_STOPPING);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

static void a_cancelled_shutdown_has_no_deadline(void **state)
{
    struct event cancel;
    struct kit k;

    (void)state;
    (void)shut_down_with_a_vm(&k, "30000");
    event_init(&cancel, EV_CMD_OP_CANCEL);
    cancel.id = k.answer_op;
    shell_command(k.sh, 99, &cancel);
    pass_seconds(&k, 30);
    assert_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_power_off_is_repeated_and_a_successful_one_is_not),
        cmocka_unit_test(a_shorter_deadline_aborts_a_stop_and_then_the_host_waits_for_nobody),
        cmocka_unit_test(a_cancelled_shutdown_has_no_deadline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
