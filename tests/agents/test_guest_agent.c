/* When a call to the QEMU guest agent fails, libvirt's error is classified as "no reply", "refused" or
 * "unknown". The test covers the different error codes of libvirt 9.0 and 11.2. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "agents/base/virt.h"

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

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(libvirt_errors_distinguish_a_silent_guest_agent_from_one_that_refuses)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
