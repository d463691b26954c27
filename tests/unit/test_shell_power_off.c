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

/* ---- messages ---- */

/* An order from a coordinator whose journal is ahead of this node's. */
static struct shutdown_order order_from_ahead(const struct kit *k)
{
    struct shutdown_order o = shutdown_order_of_state(shell_state(k->sh), 1);

    o.index += 100;
    o.op = o.index;
    o.hosts = NODE_BIT(1) | NODE_BIT(2);
    return o;
}

static void repeat_order(struct kit *k, const struct shutdown_order *o, unsigned seconds)
{
    for (unsigned i = 0; i < 2 * seconds; i++) {
        shutdown_order_send(&k->sh->outbox, o);
        kit_pass(k, 500);
    }
}

static void hear_report(struct kit *k, enum host_stage stage)
{
    struct buf b = BUF_INIT;

    buf_u8(&b, SHELL_SHUTDOWN_REPORT);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u64(&b, k->sh->power_off.own.order.op);
    buf_u64(&b, 0);
    buf_u8(&b, (uint8_t)stage);
    buf_u8(&b, false);
    buf_str(&b, "");
    shell_message(k->sh, 2, b.data, b.len);
    buf_fini(&b);
}

static void a_message_stops_the_vms_only_once_the_power_off_is_ordered(void **state)
{
    struct shutdown_order o;
    struct kit k;

    (void)state;
    kit_open(&k);
    o = order_from_ahead(&k);
    repeat_order(&k, &o, 20);
    assert_null(kit_find(&k, "prepare-shut-down"));
    assert_null(kit_find(&k, "shut-down"));
    o.index++;
    o.powers_off = true;
    repeat_order(&k, &o, 20);
    assert_null(kit_find(&k, "shut-down"));
    assert_non_null(kit_find(&k, "prepare-shut-down"));
    kit_end(&k, kit_find(&k, "prepare-shut-down"), 0, "");
    repeat_order(&k, &o, 1);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

static void a_message_for_another_boot_or_an_older_state_is_ignored(void **state)
{
    struct shutdown_order o[4];
    struct kit k;

    (void)state;
    kit_open(&k);
    k.sh->base.cfg.userspace = 2;
    for (unsigned i = 0; i < 4; i++) {
        o[i] = order_from_ahead(&k);
        o[i].powers_off = true;
    }
    o[0].index = 1;
    o[1].boot[0] ^= 1;
    o[2].userspace = 1; /* before a soft reboot */
    o[3].node = 2;
    for (unsigned i = 0; i < 4; i++) {
        repeat_order(&k, &o[i], 5);
        assert_null(kit_find(&k, "prepare-shut-down"));
        assert_null(kit_find(&k, "shut-down"));
    }
    kit_close(&k);
}

static void a_late_message_does_not_undo_a_cancellation(void **state)
{
    struct shutdown_order old, cancelled;
    struct kit k;

    (void)state;
    kit_open(&k);
    old = cancelled = order_from_ahead(&k);
    old.stop_in_ms = 4000;
    cancelled.op = 0;
    cancelled.index++;
    repeat_order(&k, &old, 1);
    repeat_order(&k, &cancelled, 1);
    repeat_order(&k, &old, 1);
    pass_seconds(&k, 10); /* the old order's deadline */
    assert_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

static void order_while_another_host_stops_vms(struct kit *k, uint32_t stop_in_ms, unsigned seconds)
{
    struct shutdown_order o;

    kit_open(k);
    o = order_from_ahead(k);
    o.powers_off = true;
    o.stop_in_ms = stop_in_ms;
    repeat_order(k, &o, 1);
    kit_end(k, kit_find(k, "prepare-shut-down"), 0, "");
    for (unsigned i = 1; i < seconds; i++) {
        hear_report(k, HOST_STOPS_VMS);
        repeat_order(k, &o, 1);
        assert_null(kit_find(k, "shut-down"));
    }
}

static void a_host_stays_on_until_the_others_have_stopped_their_vms(void **state)
{
    struct kit k;

    (void)state;
    order_while_another_host_stops_vms(&k, 0, 40);
    hear_report(&k, HOST_READY);
    kit_pass(&k, 100);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

static void the_deadline_ends_the_wait_for_other_hosts(void **state)
{
    struct kit k;

    (void)state;
    order_while_another_host_stops_vms(&k, 20500, 20);
    kit_pass(&k, 1400);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

/* ---- the wall clock ---- */

#define DAY_MS INT64_C(86400000)

static int64_t time_left_ms(const struct kit *k)
{
    return shell_state(k->sh)->shutdown.stop_ms - shell_state(k->sh)->time_ms;
}

static void a_clock_step_neither_shortens_nor_extends_the_deadline(void **state)
{
    struct kit k;
    struct kit_run *stop = shut_down_with_a_vm(&k, "30000");

    (void)state;
    pass_seconds(&k, 5);
    k.wall_offset_ms += 2 * DAY_MS;
    pass_seconds(&k, 5);
    assert_in_range(time_left_ms(&k), 9000, 15000);
    k.wall_offset_ms -= DAY_MS;
    pass_seconds(&k, 5);
    assert_in_range(time_left_ms(&k), 4000, 10000);
    assert_false(stop->cancelled);
    assert_null(kit_find(&k, "shut-down"));
    pass_seconds(&k, 8);
    assert_non_null(kit_find(&k, "shut-down"));
    kit_close(&k);
}

static void a_new_coordinator_with_another_clock_keeps_the_deadline(void **state)
{
    struct kit k;

    (void)state;
    (void)shut_down_with_a_vm(&k, "600000");
    pass_seconds(&k, 10);
    k.wall_offset_ms += DAY_MS;
    driver_resign_as_coordinator(&k.sh->driver);
    pass_seconds(&k, 10);
    assert_true(local_state_is_coordinator(&k.sh->replica));
    assert_true(shell_state(k.sh)->time_ms > DAY_MS);
    assert_in_range(time_left_ms(&k), 539000, 551000);
    assert_false(shell_state(k.sh)->shutdown.late);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_power_off_is_repeated_and_a_successful_one_is_not),
        cmocka_unit_test(a_shorter_deadline_aborts_a_stop_and_then_the_host_waits_for_nobody),
        cmocka_unit_test(a_cancelled_shutdown_has_no_deadline),
        cmocka_unit_test(a_message_stops_the_vms_only_once_the_power_off_is_ordered),
        cmocka_unit_test(a_message_for_another_boot_or_an_older_state_is_ignored),
        cmocka_unit_test(a_late_message_does_not_undo_a_cancellation),
        cmocka_unit_test(a_host_stays_on_until_the_others_have_stopped_their_vms),
        cmocka_unit_test(the_deadline_ends_the_wait_for_other_hosts),
        cmocka_unit_test(a_clock_step_neither_shortens_nor_extends_the_deadline),
        cmocka_unit_test(a_new_coordinator_with_another_clock_keeps_the_deadline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
