/* A request to open a VM's console is sent to the node that runs the VM. The request is refused if that node
 * is unreachable, or if its clusterd version is too old to relay consoles. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"
#include "core/state_edit.h"
#include "tests/cli/shell_double.h"

static struct console_order order;
static char message[512];

static int record_order(void *ctx, const struct console_order *o, char socket_name[CONSOLE_SOCKET_SIZE],
                        struct err *err)
{
    (void)ctx;
    (void)err;
    order = *o;
    socket_name[0] = '\0';
    return 0;
}

static int open_screen(void)
{
    AUTO_JSON struct json_object
        *answer = NULL,
        *request = json_tokener_parse(
            "{'v': 1, 'command': 'vm console open', 'args': {'vm': 'web1', 'kind': 'screen'}}");
    struct request_ctx ctx = double_ctx();
    const char *text;

    ctx.console.open = record_order;
    assert_int_equal(request_handle(&ctx, request, 1, &answer), 0);
    text = get_text(get_json(answer, "error"), "message");
    text_copy(message, sizeof message, text != NULL ? text : "");
    return json_object_get_int(get_json(answer, "rc"));
}

/* web1 runs on node2, which becomes the state of the test. */
static int set_up(void **state)
{
    struct node *node2;
    struct vm *vm;

    double_reset();
    vm = state_vm(double_state(), "web1");
    free(vm->xml);
    vm->xml = strdup("<domain><devices><graphics type='spice'/><graphics type='vnc'/></devices></domain>");
    vm->claim[0].node = 2;
    node2 = state_node(double_state(), 2);
    text_copy(node2->address, sizeof node2->address, "10.0.0.2,10.1.0.2");
    *state = node2;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    double_fini();
    return 0;
}

static void a_console_request_is_addressed_to_the_node_that_runs_the_vm(void **state)
{
    (void)state;
    double_quorate = false; /* a console is needed most when the cluster is in trouble */
    assert_int_equal(open_screen(), RC_OK);
    assert_string_equal(order.node, "node2");
    assert_string_equal(order.addresses, "10.0.0.2,10.1.0.2");
    assert_string_equal(order.request.uuid, state_vm(double_state(), "web1")->uuid);
    assert_int_equal(order.request.display, 1);
}

/* RC_UNREACHABLE makes `vm console` fall back to virsh. */
static void a_console_is_refused_if_the_vms_node_is_unreachable(void **state)
{
    ((struct node *)*state)->state = NODE_UNCLEAN;
    assert_int_equal(open_screen(), RC_UNREACHABLE);
    assert_non_null(strstr(message, "'node2' is unreachable"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_console_request_is_addressed_to_the_node_that_runs_the_vm, set_up),
        cmocka_unit_test_setup(a_console_is_refused_if_the_vms_node_is_unreachable, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, tear_down);
}
