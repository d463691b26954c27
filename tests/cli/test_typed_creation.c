/* The daemon builds a creation's command from typed fields, and recognizes a repeated request. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glib.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"
#include "core/op/create.h"
#include "tests/cli/shell_double.h"

#define CLONE "'vm': 'new1', 'clone': true, 'template': 'web1'"
#define DISK  "'vm': 'web1', 'add_disk': true, 'disk_bytes': 4096"

/* Returns the result of the handler, or else of core_apply(). */
static int send_as(const char *by, const char *command, const char *fields)
{
    g_autofree char *text = g_strdup_printf("{'v': 1, 'command': '%s', 'args': {%s}}", command, fields);
    AUTO_JSON struct json_object *request = json_tokener_parse(text);
    AUTO_JSON struct json_object *answer = NULL;
    struct request_ctx ctx = double_ctx();

    assert_non_null(request);
    text_copy(ctx.by, sizeof ctx.by, by);
    double_applied = (struct applied){};
    double_asked[0] = '\0';
    return request_handle(&ctx, request, 1, &answer) == REQUEST_DEFERRED
               ? double_applied.rc
               : json_object_get_int(get_json(answer, "rc"));
}

static uint64_t begin_as(const char *by, const char *fields)
{
    assert_int_equal(send_as(by, "creation request", fields), 0);
    return double_applied.op;
}

static int deliver_as(const char *by, uint64_t op, const char *fields)
{
    g_autofree char *all = g_strdup_printf("%s, 'op': %llu", fields, (unsigned long long)op);

    return send_as(by, "creation order", all);
}

static void assert_order_has(const char *member, const char *expected)
{
    AUTO_JSON struct json_object *delivery = json_tokener_parse(double_asked);
    AUTO_JSON struct json_object *wanted = json_tokener_parse(expected);
    struct json_object *found = get_json(get_json(delivery, "order"), member);

    assert_string_equal(json_object_to_json_string(found), json_object_to_json_string(wanted));
}

static int set_up(void **unused)
{
    (void)unused;
    double_reset();
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    double_fini();
    return 0;
}

static void a_callers_text_stays_a_value_or_the_contents_of_a_file(void **unused)
{
    static const char fields[] = CLONE ", 'network': 'br0 --force', 'user_data': '/srv/file', 'start': true, "
                                       "'linked': false, 'memory_mib': 512, 'disk_bytes': 2097152";
    struct buf stored = BUF_INIT;

    (void)unused;
    assert_int_equal(deliver_as("ann@node1", begin_as("ann@node1", fields), fields), 0);
    assert_order_has("words", "['vm', 'clone', '--timeout=120', '--memory=512', '--network=br0 --force', "
                              "'--user-data=user_data', '--start', '--disk=2097152', 'web1', 'new1']");
    assert_order_has("files", "{'user_data': '/srv/file'}");
    assert_order_has("environment", "null");
    event_encode(&double_event, &stored);
    assert_null(memmem(stored.data, stored.len, "/srv/file", strlen("/srv/file")));
    buf_fini(&stored);
}

static void bad_fields_begin_no_operation(void **unused)
{
    static const char *const bad[] = {
        "'vm': 'new1'",
        "'vm': 'new1', 'template': 'web1'", /* it is not a template */
        "'vm': 'new1', 'clone': true, 'template': 'images/web1'",
        "'vm': '--force', 'clone': true, 'template': 'web1'",
        "'vm': 'web1', 'clone': true, 'template': 'web1'",
        "'vm': 'web1', 'add_disk': true",
        CLONE ", 'iso': 'a.iso'",
        CLONE ", 'cpus': 0",
        CLONE ", 'memory_mib': 9007199254740992",
        CLONE ", 'tags': 'a b/c'",
        CLONE ", 'key': ''",
        CLONE ", 'bus': 'sata'",
        DISK ", 'memory_mib': 512",
    };

    (void)unused;
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        if (send_as("ann@node1", "creation request", bad[i]) == 0) {
            fail_msg("accepted: %s", bad[i]);
        }
    }
    assert_int_equal(create_count_unfinished(double_state(), 0), 0);
}

static void only_the_admitted_fields_of_the_same_caller_reach_the_worker(void **unused)
{
    const uint64_t op = begin_as("ann@node1", DISK);

    (void)unused;
    assert_int_equal(deliver_as("bob@node1", op, DISK), RC_NOT_FOUND);
    assert_int_equal(deliver_as("ann@node1", op, DISK "0"), RC_NOT_FOUND);
    assert_string_equal(double_asked, "");
    assert_int_equal(deliver_as("ann@node2", op, DISK), 0);
    assert_order_has("words", "['vm', 'disk', 'add', '--timeout=120', 'web1', '4096B']");
}

static void a_key_belongs_to_one_caller_and_one_request(void **unused)
{
    const uint64_t op = begin_as("ann@node1", CLONE ", 'key': 'k'");

    (void)unused;
    assert_int_equal(begin_as("ann@node2", "'key': 'k', 'start': false, " CLONE), op);
    assert_int_equal(send_as("ann@node1", "creation request", CLONE ", 'key': 'k', 'user_data': 'x'"),
                     RC_REFUSED);
    assert_int_not_equal(begin_as("bob@node1", DISK ", 'key': 'k'"), op);
    assert_int_equal(create_count_unfinished(double_state(), 0), 2);
}

static void an_active_node_does_the_work(void **unused)
{
    (void)unused;
    state_node(double_state(), 1)->mode = MODE_DRAINED;
    state_node(double_state(), 1)->has_run_vms = false;
    assert_int_equal(state_op(double_state(), begin_as("ann@node1", DISK))->node, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_callers_text_stays_a_value_or_the_contents_of_a_file, set_up),
        cmocka_unit_test_setup(bad_fields_begin_no_operation, set_up),
        cmocka_unit_test_setup(only_the_admitted_fields_of_the_same_caller_reach_the_worker, set_up),
        cmocka_unit_test_setup(a_key_belongs_to_one_caller_and_one_request, set_up),
        cmocka_unit_test_setup(an_active_node_does_the_work, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, tear_down);
}
