/* Tests when a node reports that a VM's application check has failed (G3). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

#include "common/guest_failure.h"
#include "core/guest/boot.h"
#include "tests/unit/shell_kit.h"

#define PASSED        "check " UUID " passed connected\n"
#define FAILED        "check " UUID " failed connection refused\n"
#define SHUTTING_DOWN "shutdown " UUID " 5\n"

/* Lets time pass until the next check begins. Meanwhile the volume either works or hangs. */
static struct kit_run *await_check(struct kit *k, bool volume_works)
{
    for (unsigned seconds = 0; seconds < 15 && kit_find(k, "checks") == NULL; seconds++) {
        kit_pass(k, 1000);
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
        if (volume_works) {
            kit_end(k, kit_find(k, "monitor"), 0, "size_bytes: 10\nfree_bytes: 5\n");
        }
    }
    assert_non_null(kit_find(k, "checks"));
    return kit_find(k, "checks");
}

static void answer_checks(struct kit *k, unsigned times, const char *output)
{
    for (; times > 0; times--) {
        kit_end(k, await_check(k, true), 0, output);
    }
}

static const struct vm *web(const struct kit *k)
{
    return state_vm(shell_state(k->sh), "web");
}

/* The check runs every 10 s, has passed once, and may fail twice in a row. */
static void set_up(struct kit *k, const char *grace_ms)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
    assert_int_equal(
        kit_command(k, EV_CMD_VM_SET, "web", NULL, "check", "tcp:5432", "check_grace_ms", grace_ms, NULL), 0);
    answer_checks(k, 1, PASSED);
    assert_int_equal(web(k)->check.state, CHECK_PASSED);
}

static void only_three_failures_in_a_row_are_reported(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k, "1000");
    answer_checks(&k, 2, FAILED);
    answer_checks(&k, 1, PASSED);
    answer_checks(&k, 2, FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_PASSED);
    answer_checks(&k, 1, FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_FAILED);
    assert_string_equal(web(&k)->check.answer, "connection refused");
    kit_close(&k);
}

static void failures_in_the_grace_period_do_not_count(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k, "35000");
    answer_checks(&k, 5, FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_UNKNOWN);
    answer_checks(&k, 1, FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_FAILED);
    kit_close(&k);
}

static void a_failure_is_not_reported_while_the_volume_hangs(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k, "1000");
    for (unsigned i = 0; i < 4; i++) {
        kit_end(&k, await_check(&k, false), 0, FAILED);
    }
    assert_int_equal(web(&k)->check.state, CHECK_PASSED);
    answer_checks(&k, 1, FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_FAILED);
    kit_close(&k);
}

static void a_guest_that_shuts_down_has_not_failed(void **state)
{
    struct kit k;

    (void)state;
    set_up(&k, "1000");
    answer_checks(&k, 4, SHUTTING_DOWN FAILED);
    assert_int_equal(web(&k)->check.state, CHECK_UNKNOWN);
    assert_string_equal(web(&k)->check.answer, "the guest seems to be shutting down or rebooting");
    kit_close(&k);
}

static void the_result_of_a_replaced_check_is_ignored(void **state)
{
    struct kit_run *old;
    struct kit k;

    (void)state;
    set_up(&k, "1000");
    old = await_check(&k, true);
    assert_int_equal(kit_command(&k, EV_CMD_VM_SET, "web", NULL, "check", "tcp:80", NULL), 0);
    kit_end(&k, old, 0, PASSED);
    assert_int_equal(web(&k)->check.state, CHECK_UNKNOWN);
    assert_string_equal(event_get(&await_check(&k, true)->param, "checks"), UUID " tcp:80\n");
    kit_close(&k);
}

static void set_up_boot(struct kit *k, const char *grace_ms)
{
    set_up(k, grace_ms);
    assert_int_equal(kit_command(k, EV_CMD_VM_RESET, "web", NULL, NULL), 0);
    kit_end(k, kit_find(k, "reset"), 0, "state: running\n");
    assert_false(vm_is_ready(shell_state(k->sh), web(k)));
}

static bool is_boot_probe(const struct kit_run *r)
{
    return event_get(&r->param, "booting") != NULL;
}

static void boot_probes_are_frequent_and_never_count_as_failures(void **state)
{
    unsigned boot_probes = 0, regular_probes = 0;
    struct kit k;

    (void)state;
    set_up_boot(&k, "1000");
    while (regular_probes < 2) {
        struct kit_run *r = await_check(&k, true);

        boot_probes += is_boot_probe(r);
        regular_probes += !is_boot_probe(r);
        kit_end(&k, r, 0, FAILED);
    }
    assert_in_range(boot_probes, 4, 10);
    assert_int_equal(web(&k)->check.state, CHECK_UNKNOWN);
    answer_checks(&k, 1, PASSED);
    assert_true(vm_is_ready(shell_state(k.sh), web(&k)));
    assert_false(is_boot_probe(await_check(&k, true)));
    kit_close(&k);
}

static void a_booting_guest_is_not_shutting_down(void **state)
{
    struct kit k;

    (void)state;
    set_up_boot(&k, "1000");
    for (unsigned i = 0; i < 20 && web(&k)->check.state != CHECK_FAILED; i++) {
        answer_checks(&k, 1, SHUTTING_DOWN FAILED);
        assert_null(strstr(web(&k)->check.answer, "shutting down"));
    }
    assert_int_equal(web(&k)->check.state, CHECK_FAILED);
    kit_close(&k);
}

static void a_guest_that_reboots_itself_is_not_ready_until_its_check_passes_again(void **state)
{
    struct kit_run *earlier;
    struct kit k;

    (void)state;
    set_up(&k, "1000");
    earlier = await_check(&k, true);
    shell_guest_failed(k.sh, GUEST_REBOOT_PREFIX UUID);
    kit_end(&k, earlier, 0, PASSED);
    kit_pass(&k, 100);
    assert_false(vm_is_ready(shell_state(k.sh), web(&k)));
    answer_checks(&k, 30, SHUTTING_DOWN FAILED); /* it installs updates before its guest agent starts */
    assert_int_equal(web(&k)->check.state, CHECK_UNKNOWN);
    answer_checks(&k, 1, PASSED);
    assert_true(vm_is_ready(shell_state(k.sh), web(&k)));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_three_failures_in_a_row_are_reported),
        cmocka_unit_test(failures_in_the_grace_period_do_not_count),
        cmocka_unit_test(a_failure_is_not_reported_while_the_volume_hangs),
        cmocka_unit_test(a_guest_that_shuts_down_has_not_failed),
        cmocka_unit_test(the_result_of_a_replaced_check_is_ignored),
        cmocka_unit_test(boot_probes_are_frequent_and_never_count_as_failures),
        cmocka_unit_test(a_booting_guest_is_not_shutting_down),
        cmocka_unit_test(a_guest_that_reboots_itself_is_not_ready_until_its_check_passes_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
