/*
 * Tests remote host inspection. On behalf of a client, one daemon asks the daemon on another node to run a
 * read-only check of that node's host. The client gets either the complete output or an error that states the
 * cause.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

static void ask(struct kit *k, uint32_t node, const char *action)
{
    k->answer_rc = 1;
    shell_ask(k->sh, 5, node, action, "{}", 1000);
    kit_pass(k, 100);
}

/* Its length is not a multiple of the piece size. */
static void a_long_host_inspection_reply_is_reassembled_from_several_messages(void **state)
{
    size_t len = 5 * REMOTE_PIECE / 2;
    char *text = malloc(len + 1);
    struct kit k;

    (void)state;
    assert_non_null(text);
    for (size_t i = 0; i < len; i++) {
        text[i] = (char)('a' + i % 23);
    }
    text[len] = '\0';
    kit_open(&k);
    ask(&k, 1, "inspect");
    assert_string_equal(kit_find(&k, "inspect")->agent, "host");
    assert_int_equal(kit_find(&k, "inspect")->timeout_ms, 1000);
    kit_end(&k, kit_find(&k, "inspect"), 0, text);
    kit_pass(&k, 200);
    assert_non_null(k.told);
    assert_string_equal(k.told, text);
    assert_int_equal(k.answer_rc, 1);
    assert_null(k.sh->remote.asked);
    assert_null(k.sh->remote.errands);
    kit_close(&k);
    free(text);
}

static void a_failed_host_inspection_returns_its_error_to_the_client(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "inspect");
    kit_end(&k, kit_find(&k, "inspect"), 1, "");
    assert_int_equal(k.answer_rc, RC_FAILED);
    assert_string_equal(k.answer_err.msg, "it failed");
    assert_null(k.told);
    kit_close(&k);
}

static void a_remote_request_may_run_only_read_only_agent_actions(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "configure");
    assert_null(kit_find(&k, "configure"));
    assert_int_equal(k.answer_rc, RC_FAILED);
    kit_close(&k);
}

static void a_request_to_an_absent_node_fails_immediately(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 2, "inspect");
    assert_int_equal(k.answer_rc, RC_UNREACHABLE);
    kit_close(&k);
}

static void a_node_that_ignores_a_remote_request_is_reported_as_running_an_old_version(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, true, 2);
    ask(&k, 2, "inspect");
    assert_int_equal(k.answer_rc, 1);
    kit_pass(&k, REMOTE_HEARD_MS);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    assert_non_null(strstr(k.answer_err.msg, "is not responding"));
    kit_close(&k);
}

static void a_remote_request_fails_when_the_target_node_leaves_the_cluster(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, true, 2);
    ask(&k, 2, "inspect");
    shell_view(k.sh, 1, 1, true, 3);
    assert_int_equal(k.answer_rc, RC_UNREACHABLE);
    kit_close(&k);
}

/* N2: otherwise they would delay its exit. */
static void a_daemon_that_is_shutting_down_cancels_running_host_inspections(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "inspect");
    shell_leave(k.sh);
    assert_true(kit_find(&k, "inspect")->cancelled);
    kit_close(&k);
}

static void malformed_remote_requests_and_replies_are_dropped_and_counted(void **state)
{
    const uint8_t ask_short[] = {SHELL_ASK, SHELL_MESSAGE_FORMAT, 1, 0, 0, 0, 9};
    const uint8_t tell_long[] = {SHELL_TELL, SHELL_MESSAGE_FORMAT,
                                 1,          0,
                                 0,          0,
                                 5,          0,
                                 0,          0,
                                 0,          0,
                                 0,          0,
                                 1,          1,
                                 0,          0,
                                 0,          0,
                                 0xff,       0xff,
                                 0xff,       0xff};
    uint64_t dropped;
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "inspect");
    dropped = k.sh->dropped;
    shell_message(k.sh, 1, ask_short, sizeof ask_short);
    shell_message(k.sh, 1, tell_long, sizeof tell_long);
    assert_int_equal(k.sh->dropped, dropped + 2);
    kit_end(&k, kit_find(&k, "inspect"), 0, "{}");
    assert_string_equal(k.told, "{}");
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_host_inspection_reply_is_reassembled_from_several_messages),
        cmocka_unit_test(a_failed_host_inspection_returns_its_error_to_the_client),
        cmocka_unit_test(a_remote_request_may_run_only_read_only_agent_actions),
        cmocka_unit_test(a_request_to_an_absent_node_fails_immediately),
        cmocka_unit_test(a_node_that_ignores_a_remote_request_is_reported_as_running_an_old_version),
        cmocka_unit_test(a_remote_request_fails_when_the_target_node_leaves_the_cluster),
        cmocka_unit_test(a_daemon_that_is_shutting_down_cancels_running_host_inspections),
        cmocka_unit_test(malformed_remote_requests_and_replies_are_dropped_and_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
