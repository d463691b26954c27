/* A node has another one look at its host, for a client. */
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

/* Longer than a piece, and not of a piece's length. */
static void an_answer_comes_whole(void **state)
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

static void a_program_that_fails_tells_why(void **state)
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

/* What changes a host is nobody else's to order, whoever sends it. */
static void only_looks_are_done_for_others(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "configure");
    assert_null(kit_find(&k, "configure"));
    assert_int_equal(k.answer_rc, RC_FAILED);
    kit_close(&k);
}

static void a_node_that_is_away_is_named_at_once(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 2, "inspect");
    assert_int_equal(k.answer_rc, RC_UNREACHABLE);
    kit_close(&k);
}

/* It does not know the message: nothing comes of it. */
static void an_older_node_is_named_as_such(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, true, 2);
    ask(&k, 2, "inspect");
    assert_int_equal(k.answer_rc, 1);
    kit_pass(&k, REMOTE_HEARD_MS);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    assert_non_null(strstr(k.answer_err.msg, "too old for this request"));
    kit_close(&k);
}

static void a_node_that_goes_is_not_waited_for(void **state)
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

/* N2: the end of a daemon waits for what runs. */
static void a_daemon_that_ends_looks_no_longer(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    ask(&k, 1, "inspect");
    shell_leave(k.sh);
    assert_true(kit_find(&k, "inspect")->cancelled);
    kit_close(&k);
}

/* Garbage of another node's; each is dropped and counted. */
static void what_makes_no_sense_is_dropped(void **state)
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
        cmocka_unit_test(an_answer_comes_whole),
        cmocka_unit_test(a_program_that_fails_tells_why),
        cmocka_unit_test(only_looks_are_done_for_others),
        cmocka_unit_test(a_node_that_is_away_is_named_at_once),
        cmocka_unit_test(an_older_node_is_named_as_such),
        cmocka_unit_test(a_node_that_goes_is_not_waited_for),
        cmocka_unit_test(a_daemon_that_ends_looks_no_longer),
        cmocka_unit_test(what_makes_no_sense_is_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
