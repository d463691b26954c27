/*
 * test_members.c - corosync is kept in step with the members: the votes that it is told to expect, and what
 * becomes of its tools. votequorum is a double here, which refuses as that of corosync 3.1.7 does.
 */
#include "adapters/corosync/members.h"
#include "adapters/runner/program.h"

#include <corosync/votequorum.h>
#include <glib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define FASTER 100

static struct votequorum_info quorum;
static char *tools; /* of each one that was started: "-H", "-R", or "look" */
static unsigned failures;
static bool has_threads;
static void (*tool_ends)(void *ctx, const struct run_result *res, bool gone);
static void *tool_ctx;

cs_error_t __wrap_votequorum_initialize(votequorum_handle_t *h, votequorum_callbacks_t *callbacks);
cs_error_t __wrap_votequorum_getinfo(votequorum_handle_t h, unsigned id, struct votequorum_info *info);
cs_error_t __wrap_votequorum_setexpected(votequorum_handle_t h, unsigned votes);
cs_error_t __wrap_votequorum_finalize(votequorum_handle_t h);
struct program *__wrap_program_start(const struct program_spec *s, void (*line)(void *ctx, const char *line),
                                     void (*end)(void *ctx, const struct run_result *res, bool gone),
                                     void *ctx, struct err *err);
void __wrap_program_free(struct program *p);
guint __real_g_timeout_add(guint ms, GSourceFunc fn, gpointer ctx);
guint __wrap_g_timeout_add(guint ms, GSourceFunc fn, gpointer ctx);
GThread *__real_g_thread_try_new(const char *name, GThreadFunc fn, gpointer ctx, GError **error);
GThread *__wrap_g_thread_try_new(const char *name, GThreadFunc fn, gpointer ctx, GError **error);

cs_error_t __wrap_votequorum_initialize(votequorum_handle_t *h, votequorum_callbacks_t *callbacks)
{
    (void)callbacks;
    *h = 1;
    return CS_OK;
}

cs_error_t __wrap_votequorum_getinfo(votequorum_handle_t h, unsigned id, struct votequorum_info *info)
{
    (void)h;
    (void)id;
    *info = quorum;
    return CS_OK;
}

cs_error_t __wrap_votequorum_setexpected(votequorum_handle_t h, unsigned votes)
{
    (void)h;
    if (votes < quorum.total_votes) {
        return CS_ERR_INVALID_PARAM;
    }
    quorum.highest_expected = votes;
    quorum.quorum = votes / 2 + 1;
    return CS_OK;
}

cs_error_t __wrap_votequorum_finalize(votequorum_handle_t h)
{
    (void)h;
    return CS_OK;
}

struct program *__wrap_program_start(const struct program_spec *s, void (*line)(void *ctx, const char *line),
                                     void (*end)(void *ctx, const struct run_result *res, bool gone),
                                     void *ctx, struct err *err)
{
    char *before = tools;

    (void)line;
    tool_ends = end;
    tool_ctx = ctx;
    if (failures > 0) {
        failures--;
        (void)err_set(err, -1, "no more processes");
        return NULL;
    }
    tools = g_strconcat(before ? before : "", s->action ? s->action : "look", " ", NULL);
    g_free(before);
    return (struct program *)&tools; /* nobody looks into it */
}

void __wrap_program_free(struct program *p)
{
    (void)p;
}

guint __wrap_g_timeout_add(guint ms, GSourceFunc fn, gpointer ctx)
{
    return __real_g_timeout_add(ms / FASTER, fn, ctx);
}

/* Without threads, the file is written at once, and the tests do not depend on the disk's speed. */
GThread *__wrap_g_thread_try_new(const char *name, GThreadFunc fn, gpointer ctx, GError **error)
{
    return has_threads ? __real_g_thread_try_new(name, fn, ctx, error) : NULL;
}

static struct member_port port;

static int setup(void **state)
{
    static char path[32];
    struct members *m;

    (void)g_strlcpy(path, "/tmp/test_members.XXXXXX", sizeof path);
    (void)close(g_mkstemp(path));
    assert_true(g_file_set_contents(path, "nodelist {\n}\n", -1, NULL));
    m = members_new(path, 1);
    members_port(m, &port);
    *state = path;
    return 0;
}

static int teardown(void **state)
{
    members_free(port.ctx);
    g_free(tools);
    tools = NULL;
    return unlink(*state);
}

static gboolean on_end(gpointer over)
{
    *(bool *)over = true;
    return G_SOURCE_REMOVE;
}

/* As long as the daemon would take for it. */
static void pass(guint ms)
{
    bool over = false;

    (void)__real_g_timeout_add(ms / FASTER, on_end, &over);
    while (!over) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
}

/* The first call starts the write, and the second one gets its result. */
static bool writes(const struct member_node *node, unsigned nodes, bool witness, bool all, bool lead)
{
    assert_false(port.members(port.ctx, node, nodes, witness, all, lead));
    return port.members(port.ctx, node, nodes, witness, all, lead);
}

/* A9: of four nodes' votes three rest, and one of those nodes is there with its corosync alone. */
static void corosync_expects_no_fewer_votes_than_are_there(void **state)
{
    (void)state;
    quorum = (struct votequorum_info){.highest_expected = 4, .quorum = 3, .total_votes = 2};
    port.expect(port.ctx, 1);
    assert_int_equal(quorum.quorum, 2);
    quorum = (struct votequorum_info){.highest_expected = 4, .quorum = 3, .total_votes = 2};
    port.expect(port.ctx, 3);
    assert_int_equal(quorum.highest_expected, 3);
    quorum.highest_expected = 0; /* nothing to be told: it has another reason to say no */
    port.expect(port.ctx, 3);
    assert_int_equal(quorum.highest_expected, 0);
}

/* The corosync of a node that was removed would stay in the ring. */
static void a_tool_that_cannot_be_started_is_tried_again(void **state)
{
    (void)state;
    failures = 2;
    port.leave(port.ctx);
    pass(15000);
    assert_int_equal(failures, 0);
    assert_null(tools);
    pass(15000);
    assert_string_equal(tools, "-H ");
}

/* The same nodes, and one of them at another address: only corosync's own reading tells it. */
static void a_new_address_is_read_though_a_tool_cannot_be_started(void **state)
{
    const struct member_node node = {1, "node1", "10.0.0.1"};
    struct run_result res = {.output = "nodelist.node.0.nodeid (u32) = 1\n"};

    (void)state;
    assert_true(writes(&node, 1, false, true, true));
    pass(1000);
    assert_string_equal(tools, "look ");
    failures = 1;
    tool_ends(tool_ctx, &res, true);
    pass(15000);
    assert_string_equal(tools, "look look ");
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look look -R ");
}

/* A9: a node is added. Our corosync has read its file as it was started; that of a node whose clusterd hangs
 * has not. */
static void all_read_what_all_have_written(void **state)
{
    const struct member_node node[] = {{1, "node1", "10.0.0.1"}, {2, "node2", "10.0.0.2"}};
    struct run_result res = {.output =
                                 "nodelist.node.0.nodeid (u32) = 1\nnodelist.node.1.nodeid (u32) = 2\n"};

    (void)state;
    assert_true(writes(node, 2, false, false, true));
    pass(3000);
    assert_null(tools);
    assert_true(writes(node, 2, false, true, true));
    pass(1000);
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look -R ");
}

/* The cluster goes on with members that each node's file names: who could not write it must not say so. */
static void a_list_that_cannot_be_written_is_not_there(void **state)
{
    const struct member_node node = {1, "node1", "10.0.0.1"};

    assert_int_equal(unlink(*state), 0);
    assert_false(writes(&node, 1, false, true, true));
    pass(15000);
    assert_null(tools); /* nor is corosync to read it */
    assert_true(g_file_set_contents(*state, "nodelist {\n}\n", -1, NULL));
    assert_true(writes(&node, 1, false, true, true));
}

/* Opening a named pipe waits like a hung disk. The list that was asked for first is outdated by then. */
static void a_hung_disk_blocks_nobody(void **state)
{
    const struct member_node node[] = {{1, "node1", "10.0.0.1"}, {2, "node2", "10.0.0.2"}};
    g_autofree char *text = NULL;
    FILE *pipe;

    assert_int_equal(unlink(*state), 0);
    assert_int_equal(mkfifo(*state, 0600), 0);
    has_threads = true;
    assert_false(port.members(port.ctx, node, 1, false, true, true));
    has_threads = false;
    assert_false(port.members(port.ctx, node, 2, false, true, true));
    pipe = fopen(*state, "we");
    assert_true(g_file_set_contents(*state, "nodelist {\n}\n", -1, NULL));
    assert_int_equal(fclose(pipe), 0);
    while (!port.members(port.ctx, node, 2, false, true, true)) {
        g_usleep(1000);
    }
    assert_true(g_file_get_contents(*state, &text, NULL, NULL));
    assert_non_null(strstr(text, "10.0.0.2"));
}

/* corosync does not take the list, however often it is asked. */
static void new_members_are_tried_anew(void **state)
{
    const struct member_node node[] = {{1, "node1", "10.0.0.1"}, {2, "node2", "10.0.0.2"}};
    struct run_result res = {.output = "nodelist.node.0.nodeid (u32) = 3\n"};
    unsigned asked = 0;

    (void)state;
    assert_true(writes(node, 1, false, true, false));
    for (pass(3000); tools != NULL; pass(3000)) {
        g_clear_pointer(&tools, g_free);
        tool_ends(tool_ctx, &res, true); /* it was looked at … */
        if (tools != NULL) {
            g_clear_pointer(&tools, g_free);
            tool_ends(tool_ctx, &res, true); /* … and asked to read its file */
            asked++;
        }
    }
    assert_in_range(asked, 2, 100);
    assert_true(writes(node, 2, false, true, false));
    pass(3000);
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look -R ");
}

/* A12: the nodes are the same, and corosync is to count a witness. */
static void the_witness_is_read_as_well(void **state)
{
    const struct member_node node = {1, "node1", "10.0.0.1"};
    struct run_result res = {.output = "nodelist.node.0.nodeid (u32) = 1\n"};

    assert_true(g_file_set_contents(*state, "quorum {\n}\nnodelist {\n}\n", -1, NULL));
    assert_true(writes(&node, 1, true, true, false));
    pass(3000);
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look -R ");
    tool_ends(tool_ctx, &res, true);
    pass(3000);
    res.output = "nodelist.node.0.nodeid (u32) = 1\nquorum.device.model (str) = clusterd\n";
    tool_ends(tool_ctx, &res, true);
    pass(15000);
    assert_string_equal(tools, "look -R look ");
}

/* A12: the last node of two loses the witness's vote, and regains quorum only through this reload. */
static void corosync_reloads_without_a_second_call(void **state)
{
    const struct member_node node = {1, "node1", "10.0.0.1"};
    const struct run_result res = {
        .output = "nodelist.node.0.nodeid (u32) = 1\nquorum.device.model (str) = clusterd\n"};

    (void)state;
    assert_false(port.members(port.ctx, &node, 1, false, true, true));
    pass(1000);
    assert_string_equal(tools, "look ");
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look -R ");
    assert_true(port.members(port.ctx, &node, 1, false, true, true));
}

/* A12: corosync has read the new file, but a removed node has announced the witness's vote again. */
static void a_removed_witness_that_still_counts_causes_a_reload(void **state)
{
    const struct member_node node = {1, "node1", "10.0.0.1"};
    const struct run_result res = {.output = "nodelist.node.0.nodeid (u32) = 1\n"};

    assert_true(g_file_set_contents(*state, "quorum {\n}\nnodelist {\n}\n", -1, NULL));
    assert_true(writes(&node, 1, true, true, false));
    assert_true(writes(&node, 1, false, true, false));
    pass(3000);
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look ");
    quorum =
        (struct votequorum_info){.highest_expected = 2, .quorum = 2, .total_votes = 1, .qdevice_votes = 1};
    port.expect(port.ctx, 1);
    pass(1000);
    tool_ends(tool_ctx, &res, true);
    assert_string_equal(tools, "look look -R ");
}

/* Without quorum, a daemon that has just started learns only how many votes to expect. */
static void look_after_a_restart(const char *settings)
{
    const struct run_result res = {.output = settings};

    quorum =
        (struct votequorum_info){.highest_expected = 2, .quorum = 2, .total_votes = 1, .qdevice_votes = 1};
    port.expect(port.ctx, 1);
    pass(1000);
    assert_string_equal(tools, "look ");
    tool_ends(tool_ctx, &res, true);
}

static void a_removed_witness_is_also_noticed_after_a_restart(void **state)
{
    (void)state;
    look_after_a_restart("nodelist.node.0.nodeid (u32) = 1\n");
    assert_string_equal(tools, "look -R ");
}

static void the_vote_of_qnetd_causes_no_reload(void **state)
{
    (void)state;
    look_after_a_restart("nodelist.node.0.nodeid (u32) = 1\nquorum.device.model (str) = net\n");
    pass(15000);
    assert_string_equal(tools, "look ");
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(corosync_expects_no_fewer_votes_than_are_there),
        T(a_tool_that_cannot_be_started_is_tried_again),
        T(a_new_address_is_read_though_a_tool_cannot_be_started),
        T(all_read_what_all_have_written),
        T(a_list_that_cannot_be_written_is_not_there),
        T(a_hung_disk_blocks_nobody),
        T(new_members_are_tried_anew),
        T(the_witness_is_read_as_well),
        T(corosync_reloads_without_a_second_call),
        T(a_removed_witness_that_still_counts_causes_a_reload),
        T(a_removed_witness_is_also_noticed_after_a_restart),
        T(the_vote_of_qnetd_causes_no_reload),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
