/* `fence add --find-cipher` searches for an IPMI cipher suite without locking the BMC's account. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/fence_cipher.h"
#include "core/fence/fence.h"

/* Stands in for fence_ipmilan, with the messages of ipmitool. The address is the suite that the BMC offers.
 */
static const char agent_text[] =
    "#!/bin/sh\n"
    "eval \"$(cat)\"\n"
    "printf '%s:%s ' $action $cipher >>\"$0.calls\"\n"
    "[ $cipher = $ip ] || { echo 'no matching cipher suite' >&2; exit 1; }\n"
    "[ $password = right ] || { echo '> RAKP 2 HMAC is invalid' >&2; exit 1; }\n";
static char directory[] = "/tmp/fence-cipher-XXXXXX", agent[64], calls_path[80];

static int create_agent(void **state)
{
    FILE *f;

    (void)state;
    assert_non_null(mkdtemp(directory));
    snprintf(agent, sizeof agent, "%s/agent", directory);
    snprintf(calls_path, sizeof calls_path, "%s.calls", agent);
    f = fopen(agent, "w");
    assert_non_null(f);
    fputs(agent_text, f);
    return fclose(f) | chmod(agent, 0700);
}

static int remove_agent(void **state)
{
    (void)state;
    return unlink(agent) | rmdir(directory);
}

/* Returns the last suite that was tried. */
static const char *expect(const char *json, enum cipher_finding finding, const char *calls)
{
    AUTO_JSON struct json_object *parameters = json_tokener_parse(json);
    const char *cipher = NULL;
    char seen[64] = "";
    FILE *f;

    assert_int_equal(fence_cipher_search(agent, parameters, "node2", &cipher), finding);
    f = fopen(calls_path, "r");
    assert_non_null(f);
    assert_non_null(fgets(seen, sizeof seen, f));
    assert_int_equal(fclose(f) | unlink(calls_path), 0);
    assert_string_equal(seen, calls);
    return cipher;
}

static void the_first_suite_that_works_is_named(void **state)
{
    (void)state;
    assert_string_equal(expect("{'ip':'17','password':'right'}", CIPHER_WORKS, "status:17 "), "17");
    assert_string_equal(expect("{'ip.node1':'17','ip.node2':'3','password':'right','action':'off'}",
                               CIPHER_WORKS, "status:17 status:3 "),
                        "3");
    (void)expect("{'ip':'8','password':'right'}", CIPHER_NONE_WORKS, "status:17 status:3 ");
}

static void the_search_costs_at_most_one_rejected_login(void **state)
{
    (void)state;
    (void)expect("{'ip':'17','password':'wrong'}", CIPHER_LOGIN_REJECTED, "status:17 ");
    (void)expect("{'ip':'17','password':'wrong','cipher':'17'}", CIPHER_NONE_WORKS, "status:3 ");
}

static bool might_help(const char *agent_name, const char *json, const char *error)
{
    AUTO_JSON struct json_object *parameters = json_tokener_parse(json);

    return fence_cipher_might_help(agent_name, parameters, "node2", error);
}

static void only_ipmi_2_devices_that_do_not_answer_are_searched(void **state)
{
    (void)state;
    assert_true(might_help("fence_ipmilan", "{'lanplus':'1'}", FENCE_NO_STATUS));
    assert_true(might_help("fence_ilo5", "{}", "Connection timed out"));
    assert_true(might_help("fence_ilo5", "{}", FENCE_CIPHER_REFUSED));
    assert_false(might_help("fence_ilo5", "{}", FENCE_LOGIN_REJECTED));
    assert_false(might_help("fence_ipmilan", "{}", FENCE_NO_STATUS));
    assert_false(might_help("fence_ilo5_ssh", "{}", FENCE_NO_STATUS));
    assert_false(might_help("fence_ilo5", "{}", "the device reports this online node as powered off"));
    assert_false(might_help("fence_ilo5", "{'hexadecimal_kg':'00'}", FENCE_NO_STATUS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_suite_that_works_is_named),
        cmocka_unit_test(the_search_costs_at_most_one_rejected_login),
        cmocka_unit_test(only_ipmi_2_devices_that_do_not_answer_are_searched),
    };

    return cmocka_run_group_tests_name("fence cipher", tests, create_agent, remove_agent);
}
