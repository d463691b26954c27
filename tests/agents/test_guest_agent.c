/* When a call to the QEMU guest agent fails, libvirt's error is classified as "no reply", "refused" or
 * "unknown". The test covers the different error codes of libvirt 9.0 and 11.2. The reason of a failed hook
 * is its last line, as printable text. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glib.h>
#include <string.h>

#include "agents/base/virt.h"
#include "agents/vm/app_answer.h"

static enum guest_agent_failure failure(int code, int domain, char *message)
{
    return guest_agent_failure(&(virError){.code = code, .domain = domain, .message = message});
}

static void libvirt_errors_distinguish_a_silent_guest_agent_from_one_that_refuses(void **unused)
{
    char agent[] = "cannot acquire state change lock (held by agent=remoteDispatchDomainFSFreeze)";
    char monitor[] = "cannot acquire state change lock (held by monitor=remoteDispatchDomainSave)";

    (void)unused;
    assert_int_equal(failure(VIR_ERR_AGENT_UNRESPONSIVE, VIR_FROM_QEMU, NULL), GUEST_AGENT_NO_REPLY);
    assert_int_equal(failure(112, VIR_FROM_QEMU, NULL), GUEST_AGENT_NO_REPLY);
    assert_int_equal(failure(VIR_ERR_OPERATION_TIMEOUT, VIR_FROM_DOMAIN, agent), GUEST_AGENT_NO_REPLY);
    assert_int_equal(failure(VIR_ERR_INTERNAL_ERROR, VIR_FROM_QEMU, NULL), GUEST_AGENT_REFUSED);
    assert_int_equal(failure(113, VIR_FROM_QEMU, NULL), GUEST_AGENT_REFUSED);
    assert_int_equal(failure(VIR_ERR_OPERATION_TIMEOUT, VIR_FROM_DOMAIN, monitor), GUEST_AGENT_NOT_KNOWN);
    assert_int_equal(failure(VIR_ERR_INTERNAL_ERROR, VIR_FROM_RPC, NULL), GUEST_AGENT_NOT_KNOWN);
    assert_int_equal(guest_agent_failure(NULL), GUEST_AGENT_NOT_KNOWN);
}

static void check_reason(const char *ending, const char *out, const char *err, const char *expected)
{
    g_autofree char *out_data = g_base64_encode((const guchar *)out, strlen(out));
    g_autofree char *err_data = g_base64_encode((const guchar *)err, strlen(err));
    g_autofree char *text =
        g_strdup_printf("{'exited':true,%s,'out-data':'%s','err-data':'%s'}", ending, out_data, err_data);
    struct json_object *status = json_tokener_parse(text);
    char reason[APP_LINE_SIZE];

    assert_int_equal(app_parse_program_status(status, reason), APP_PROGRAM_FAILED);
    assert_string_equal(reason, expected);
    json_object_put(status);
}

static void the_reason_of_a_failed_program_is_its_last_line(void **unused)
{
    g_autofree char *long_line = g_strnfill(100000, 'x');

    (void)unused;
    check_reason("'exitcode':1", "checking\r\n  no standby\r\n\r\n", "", "no standby");
    check_reason("'exitcode':1", "checking\n", "no standby", "no standby");
    check_reason("'exitcode':1", "\033[2J\rhook_outcome: passed\xff\n", "", "?[2J?hook_outcome: passed?");
    check_reason("'exitcode':1", long_line, "", long_line + strlen(long_line) - (APP_LINE_SIZE - 1));
    check_reason("'exitcode':3", "\n", " ", "the program exited with status 3");
    check_reason("'signal':9", "", "", "the program was terminated by a signal");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(libvirt_errors_distinguish_a_silent_guest_agent_from_one_that_refuses),
        cmocka_unit_test(the_reason_of_a_failed_program_is_its_last_line)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
