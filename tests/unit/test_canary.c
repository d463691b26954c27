/* Tests which parts of a VM's definition its canary copies, and which VMs share a start test. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "common/rc.h"
#include "common/start_profile.h"
#include "domain/canary.h"

#define DOMAIN(os, devices)                                                                                  \
    "<domain type='kvm'><name>web1</name><memory>9999999</memory><os><type machine='q35'>hvm</type>" os      \
    "</os><devices>" devices "</devices></domain>"
#define LOADER(path) "<loader type='pflash' readonly='yes'>" path "</loader>"
#define OVMF         LOADER("/usr/share/OVMF/code.fd")
#define VNC          "<graphics type='vnc'/>"
#define TPM          "<tpm><backend type='emulator' version='2.0'/></tpm>"

static void check_canary(const char *xml, const char *wanted, const char *unwanted)
{
    struct domain d;

    assert_int_equal(domain_load(xml, strlen(xml), "the test's XML", &d, NULL), RC_OK);
    assert_int_equal(canary_from_domain(&d, START_TEST_NAME, START_TEST_UUID, "/run/vars"), RC_OK);
    if (strstr(d.xml, wanted) == NULL || strstr(d.xml, unwanted) != NULL) {
        fail_msg("expected '%s' and no '%s' in %s", wanted, unwanted, d.xml);
    }
    assert_string_equal(d.name, START_TEST_NAME);
    assert_string_equal(d.uuid, START_TEST_UUID);
    assert_string_equal(d.memory.text, "32");
    assert_non_null(strstr(d.xml, "<controller type=\"usb\" model=\"none\"/>"));
    assert_non_null(strstr(d.xml, "<memballoon model=\"none\"/>"));
    domain_fini(&d);
}

static void a_canary_uses_nothing_that_belongs_to_the_vm(void **state)
{
    (void)state;
    check_canary(DOMAIN("<kernel>/srv/kernel</kernel>",
                        "<disk type='file'><source file='/srv/a'/></disk>"
                        "<interface type='bridge'><source bridge='/srv'/></interface>"
                        "<serial type='file'><source path='/srv/log'/></serial>"
                        "<q:emulator xmlns:q='urn:other'>/srv/qemu</q:emulator>"),
                 "machine=\"q35\"", "/srv");
    check_canary(
        DOMAIN("", "<graphics type='vnc' port='5901' passwd='5901'><listen address='5901'/></graphics>"),
        "<listen type=\"none\"/>", "5901");
    check_canary(DOMAIN(OVMF "<nvram template='/usr/share/OVMF/vars.fd'>/srv/vars</nvram>", ""),
                 "template=\"/usr/share/OVMF/vars.fd\">/run/vars<", "/srv");
    check_canary(DOMAIN(OVMF "<nvram type='file'><source file='/srv/vars'/></nvram>", ""), "/run/vars",
                 "/srv");
    check_canary(DOMAIN(OVMF, ""), "/run/vars", "web1");
    check_canary(DOMAIN(LOADER("/srv/code.fd") "<nvram>/srv/vars</nvram>", ""), "hvm", "/srv");
    check_canary(
        DOMAIN("", "<tpm><backend type='emulator'><source type='dir' path='/srv/tpm'/></backend></tpm>"),
        "emulator", "/srv");
    check_canary(DOMAIN("", "<tpm><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>"),
                 "hvm", "tpm");
}

static void vms_share_a_profile_unless_firmware_display_or_tpm_differ(void **state)
{
    const uint32_t usual = start_profile_of(DOMAIN(OVMF "<nvram>/srv/a</nvram>", VNC TPM));

    (void)state;
    assert_int_equal(usual, start_profile_of(DOMAIN(OVMF "<nvram>/srv/b</nvram>",
                                                    TPM "<disk/><graphics port='5901' type=\"vnc\"/>")));
    assert_int_not_equal(usual, start_profile_of(DOMAIN("", VNC TPM)));
    assert_int_not_equal(usual, start_profile_of(DOMAIN(OVMF, VNC)));
    assert_int_not_equal(usual, start_profile_of(DOMAIN(OVMF, "<graphics type='spice'/>" TPM)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_canary_uses_nothing_that_belongs_to_the_vm),
        cmocka_unit_test(vms_share_a_profile_unless_firmware_display_or_tpm_differ),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
