/*
 * test_corosync.c - what of corosync's word the shell is told, and in which order; which configurations are
 * none to be safe with.
 */
#include "adapters/corosync/corosync.h"
#include "common/rc.h"
#include "tests/unit/corosync_double.h"

#include <glib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static char heard[1000]; /* "ring/nodes+" for a view with quorum, "-" without; and each message */

static void hear(const char *text)
{
    (void)g_strlcat(heard, text, sizeof heard);
    (void)g_strlcat(heard, " ", sizeof heard);
}

static void on_view(void *ctx, node_set present, node_set ring, bool quorate, uint64_t view)
{
    char text[40];

    (void)ctx;
    (void)view;
    assert_int_equal(present, ring);
    (void)snprintf(text, sizeof text, "%x%c", (unsigned)ring, quorate ? '+' : '-');
    hear(text);
}

static void on_message(void *ctx, uint32_t from, const void *data, size_t len)
{
    (void)ctx;
    (void)from;
    (void)len;
    hear(data);
}

static bool as_before(void *ctx)
{
    (void)ctx;
    return true;
}

/* Until nothing is left to be done at once. */
static void settle(void)
{
    while (g_main_context_iteration(NULL, FALSE)) {
    }
}

static int setup(void **state)
{
    const struct corosync_config c = {
        .self = 1, .view = on_view, .message = on_message, .as_before = as_before};
    struct corosync *cs = corosync_new(&c);

    corosync_double_ring(1, 1, true);
    corosync_start(cs);
    settle();
    heard[0] = '\0';
    *state = cs;
    return 0;
}

static int teardown(void **state)
{
    corosync_free(*state);
    corosync_double_runs(true);
    return 0;
}

/* The quorum of the ring before says nothing about this one. */
static void quorum_counts_for_its_own_ring(void **state)
{
    (void)state;
    corosync_double_ring(2, 3, false);
    settle();
    assert_string_equal(heard, "7- ");
    corosync_double_ring(3, 3, true);
    settle();
    assert_true(g_str_has_suffix(heard, " 7+ "));
}

static void a_view_comes_before_what_is_said_in_it(void **state)
{
    (void)state;
    corosync_double_ring(2, 2, false);
    corosync_double_say(2, "hello");
    settle();
    assert_string_equal(heard, "3- hello ");
}

/* N2 */
static void without_corosync_there_is_no_quorum(void **state)
{
    (void)state;
    corosync_double_runs(false);
    settle();
    assert_string_equal(heard, "0- ");
}

/* corosync.conf(5): the token is lost, then a new ring is agreed on. */
static void a_dead_host_is_noticed_after_both_times(void **state)
{
    struct message_port port;

    corosync_port(*state, &port);
    assert_int_equal(port.ring_ms(port.ctx), 1000 + 1200);
}

/* A1, A11 */
static void quorum_out_of_nothing_is_refused(void **state)
{
    static const char *const settings[][2] = {{"quorum.last_man_standing", "1"},
                                              {"quorum.auto_tie_breaker", "1"},
                                              {"quorum.allow_downscale", "1"},
                                              {"quorum.two_node", "1"},
                                              {"quorum.device.model", "magic"}};
    struct corosync_info info;
    struct err err = ERR_INIT;

    (void)state;
    assert_int_equal(corosync_read_info(&info, &err), 0);
    assert_string_equal(info.name, "node1");
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++) {
        corosync_double_set(settings[i][0], settings[i][1]);
        assert_int_equal(corosync_read_info(&info, &err), RC_REFUSED);
        assert_non_null(strstr(err.msg, settings[i][0]));
        corosync_double_set(settings[i][0], NULL);
    }
}

/* A11: one vote that decides between two halves; whoever is left alone gets none. */
static void a_device_may_decide_between_halves(void **state)
{
    static const struct {
        const char *key, *value, *why;
    } odd[] = {{"quorum.device.net.algorithm", "lms", "'lms'"}, {"quorum.device.votes", "3", "3 votes"}};
    struct corosync_info info;
    struct err err = ERR_INIT;

    (void)state;
    assert_int_equal(corosync_read_info(&info, &err), 0);
    assert_false(info.arbiter);
    corosync_double_set("quorum.device.model", "net");
    assert_int_equal(corosync_read_info(&info, &err), RC_REFUSED); /* corosync-qdevice would not start */
    assert_non_null(strstr(err.msg, "no 'quorum.device.votes' setting"));
    assert_non_null(strstr(err.hint, "set 'votes: 1'"));
    for (size_t i = 0; i < G_N_ELEMENTS(odd); i++) {
        corosync_double_set("quorum.device.votes", "1");
        assert_int_equal(corosync_read_info(&info, &err), 0);
        assert_true(info.arbiter);
        corosync_double_set(odd[i].key, odd[i].value);
        assert_int_equal(corosync_read_info(&info, &err), RC_REFUSED);
        assert_non_null(strstr(err.msg, odd[i].why));
        corosync_double_set(odd[i].key, NULL);
    }
    corosync_double_set("quorum.device.model", NULL);
}

/* A10: what is as corosync has it by itself is no matter. */
static void a_quorum_that_is_no_majority_creates_nothing(void **state)
{
    static const struct {
        const char *key, *value, *why;
    } settings[] = {
        {"quorum.expected_votes", "1", "'quorum.expected_votes: 1', but its nodelist has 2 nodes"},
        {"quorum.expected_votes", "3", "'quorum.expected_votes: 3', but its nodelist has 2 nodes"},
        {"quorum.expected_votes", "2", NULL},
        {"nodelist.node.1.quorum_votes", "3", "gives node 2 'quorum_votes: 3'"},
        {"nodelist.node.1.quorum_votes", "0", "gives node 2 'quorum_votes: 0'"},
        {"nodelist.node.1.quorum_votes", "1", NULL},
        {"quorum.wait_for_all", "1", "'quorum.wait_for_all'"},
        {"quorum.wait_for_all", "0", NULL}};
    struct corosync_info info;

    (void)state;
    corosync_double_set("nodelist.node.1.nodeid", "2");
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++) {
        corosync_double_set(settings[i].key, settings[i].value);
        assert_int_equal(corosync_read_info(&info, NULL), 0); /* a cluster that exists goes on */
        assert_int_equal(info.odd_quorum.rc, settings[i].why != NULL ? RC_REFUSED : 0);
        assert_non_null(strstr(info.odd_quorum.msg, settings[i].why != NULL ? settings[i].why : ""));
        assert_int_equal(info.odd_quorum.hint[0] != '\0', settings[i].why != NULL);
        corosync_double_set(settings[i].key, NULL);
    }
    corosync_double_set("nodelist.node.1.nodeid", NULL);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(quorum_counts_for_its_own_ring),
        T(a_view_comes_before_what_is_said_in_it),
        T(without_corosync_there_is_no_quorum),
        T(a_dead_host_is_noticed_after_both_times),
        T(a_device_may_decide_between_halves),
        T(quorum_out_of_nothing_is_refused),
        T(a_quorum_that_is_no_majority_creates_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
