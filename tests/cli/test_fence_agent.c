/* A fence device's parameters are checked against its agent's metadata. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "request/client.h"
#include "cmd/fence_agent.h"
#include "output/output.h"

static const char metadata[] =
    "<resource-agent name='fence_ilo' shortdesc='Fence agent for  HP "
    "iLO'><longdesc>Long.\n</longdesc><parameters>"
    "<parameter name='action' required='1'><content type='string'/></parameter>"
    "<parameter name='ip' required='1' obsoletes='ipaddr'><content type='string'/><shortdesc>its "
    "address</shortdesc></parameter>"
    "<parameter name='ipaddr' required='1' deprecated='1'><content type='string'/></parameter>"
    "<parameter name='password'><content type='string'/></parameter>"
    "<parameter name='ssl'><content type='boolean'/></parameter>"
    "<parameter name='delay'><content type='second' default='0'/></parameter>"
    "<parameter name='method'><content type='select'><option value='onoff'/><option value='cycle'/></content>"
    "</parameter></parameters></resource-agent>";

static void fence_agent_metadata_is_parsed(void **state)
{
    struct json_object *agent = fence_agent_parse_metadata(metadata), *list = out_get(agent, "parameters");

    (void)state;
    assert_string_equal(out_text(agent, "summary"), "Fence agent for HP iLO");
    assert_string_equal(out_text(agent, "description"), "Long.");
    assert_int_equal(out_length(list), 7);
    assert_string_equal(out_text(json_object_array_get_idx(list, 1), "replaces"), "ipaddr");
    assert_string_equal(out_join(out_get(json_object_array_get_idx(list, 6), "choices")), "onoff, cycle");
    json_object_put(agent);
    assert_null(fence_agent_parse_metadata("no document"));
    assert_null(fence_agent_parse_metadata("<resource-agent/>"));
}

static bool is_wrong; /* and not only odd */

/* Of one KEY=VALUE, beside an address where it is none: what is said first, or "". */
static const char *check_parameter(const char *key, const char *value, unsigned n)
{
    static struct errs wrong, odd;
    const struct errs *all;
    struct json_object *agent = fence_agent_parse_metadata(metadata), *pairs = client_args(key, value, NULL);

    wrong = odd = (struct errs){0};
    if (n == 1) {
        (void)json_object_object_add(pairs, "ip", json_object_new_string("10.0.0.1"));
    }
    fence_agent_check_parameters(agent, pairs, &wrong, &odd);
    all = wrong.n > 0 ? &wrong : &odd;
    is_wrong = wrong.n > 0;
    json_object_put(pairs);
    json_object_put(agent);
    return all->n == 0 ? "" : all->v[0].hint[0] != '\0' ? all->v[0].hint : all->v[0].msg;
}

static void parameters_that_match_the_fence_agent_metadata_are_accepted(void **state)
{
    (void)state;
    assert_string_equal(check_parameter("ssl", "1", 1), "");
    assert_string_equal(check_parameter("ssl.node1", "Yes", 1), "");
    assert_string_equal(check_parameter("delay", "5", 1), "");
    assert_string_equal(check_parameter("method", "cycle", 1), "");
    assert_string_equal(check_parameter("password", "", 1), "");
    assert_string_equal(check_parameter("ip.node1", "10.0.0.1", 0), "");
    assert_string_equal(check_parameter("ipaddr", "10.0.0.1", 0), ""); /* its older name */
}

static void invalid_fence_agent_parameters_are_reported_with_a_hint(void **state)
{
    (void)state;
    assert_string_equal(check_parameter("pasword", "x", 1), "did you mean 'password'?");
    assert_true(is_wrong);
    assert_string_equal(check_parameter("colour.node1", "red", 1),
                        "list the agent's parameters: clusterctl fence describe fence_ilo");
    assert_false(is_wrong); /* the released version took it */
    assert_string_equal(check_parameter("ssl", "perhaps", 1), "parameter ssl must be 1 or 0");
    assert_string_equal(check_parameter("delay", "5s", 1),
                        "parameter delay must be a whole number of seconds");
    assert_string_equal(check_parameter("method.node1", "bike", 1),
                        "parameter method.node1 must be one of: onoff, cycle");
    assert_string_equal(check_parameter("password", "x", 0),
                        "agent fence_ilo requires the parameter ip: its address");
    assert_false(is_wrong);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fence_agent_metadata_is_parsed),
        cmocka_unit_test(parameters_that_match_the_fence_agent_metadata_are_accepted),
        cmocka_unit_test(invalid_fence_agent_parameters_are_reported_with_a_hint),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
