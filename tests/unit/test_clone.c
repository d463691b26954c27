/*
 * Tests the domain XML of cloned and newly created VMs. A clone does not inherit the original's name, UUID or
 * MAC addresses. Shared disks cannot be cloned. Generated XML has escaped paths and unique disk
 * targets.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/clone.h"
#include "domain/spec.h"

#define OLD_UUID "11111111-1111-4111-8111-111111111111"
#define NEW_UUID "22222222-2222-4222-8222-222222222222"

/* Everything that only one VM can have contains "old" or the digits 1111. */
static const char original[] =
    "<domain type='kvm'><name>old</name><uuid>" OLD_UUID "</uuid><genid>" OLD_UUID "</genid>"
    "<sysinfo type='smbios'><system><entry name='uuid'>" OLD_UUID "</entry></system></sysinfo>"
    "<os><type>hvm</type><loader type='pflash'>/code.fd</loader><nvram "
    "template='/vars.fd'>/v/old.fd</nvram></os>"
    "<devices>"
    "<disk type='file' device='disk'><source file='/v/a'/><target dev='vda'/><shareable/></disk>"
    "<disk type='file' device='disk'><source file='/v/b'><encryption format='luks'/></source><target "
    "dev='vdb'/></disk>"
    "<disk type='file' device='disk'><source file='/v/c'/><target dev='vdc'/><serial>data</serial></disk>"
    "<interface type='bridge'><mac address='52:54:00:0a:0b:0c'/><source bridge='br0'/><target dev='old0'/>"
    "<virtualport type='openvswitch'><parameters interfaceid='" OLD_UUID "'/></virtualport></interface>"
    "<serial type='file'><source path='/old.log'/></serial>"
    "<serial type='tcp'><source mode='bind' service='1111'/><protocol type='telnet'/></serial>"
    "<console type='pty'><log file='/old.console'/></console>"
    "<channel type='unix'><source mode='bind' path='/old.sock'/><target type='virtio' "
    "name='agent'/></channel>"
    "<graphics type='vnc' port='1111' websocket='11112' autoport='no'/>"
    "<graphics type='vnc' socket='/old.vnc'><listen type='socket' socket='/old.vnc'/></graphics>"
    "<vsock><cid auto='no' address='1111'/></vsock>"
    "<tpm><backend type='emulator'><source type='dir' path='/v/old-tpm'/></backend></tpm>"
    "</devices></domain>";

static void load(const char *xml, struct domain *d)
{
    assert_int_equal(domain_load(xml, strlen(xml), "the test's XML", d, NULL), RC_OK);
}

static void a_clone_does_not_inherit_the_originals_name_uuid_or_mac_address(void **unused)
{
    static const char *const gone[] = {"old", "1111", "52:54"};
    static const char *const kept[] = {"br0", "/vars.fd", "<serial>data", "name=\"agent\"", "<tpm>"};
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    (void)unused;
    load(original, &d);
    assert_int_equal(clone_set_identity(&d, "new", NEW_UUID), RC_OK);
    assert_string_equal(d.name, "new");
    assert_string_equal(d.uuid, NEW_UUID);
    for (size_t i = 0; i < sizeof gone / sizeof *gone; i++) {
        assert_null(strstr(d.xml, gone[i]));
    }
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        assert_non_null(strstr(d.xml, kept[i]));
    }
}

static void cloning_a_shared_disk_is_refused(void **unused)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    (void)unused;
    load(original, &d);
    assert_int_equal(clone_check_disk(domain_disk(&d, "vda"), NULL), RC_REFUSED);
    assert_int_equal(clone_check_disk(domain_disk(&d, "vdb"), NULL), RC_OK);
    assert_int_equal(clone_check_disk(domain_disk(&d, "vdc"), NULL), RC_OK);
}

static void generated_domain_xml_has_escaped_disk_paths_and_unique_disk_targets(void **unused)
{
    static const char path[] = "/v/R&D's <\"neu\xc3\xa9\">.iso";
    struct domain_spec spec = {.name = "new", .uuid = NEW_UUID, .type = "kvm", .memory_mib = 64, .cpus = 1};
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    AUTO_FREE char *xml = NULL;

    (void)unused;
    while (spec_add_drive(&spec, spec.drives % 2 == 0 ? "sata" : "scsi", true) != NULL) {
        spec.drive[spec.drives - 1].file = path;
    }
    xml = spec_write_xml(&spec, NULL);
    load(xml, &d);
    assert_int_equal(d.n_disks, SPEC_DRIVES_MAX);
    assert_string_equal(d.disks[26].target, "sdaa");
    for (size_t i = 0; i < d.n_disks; i++) {
        assert_ptr_equal(domain_disk(&d, d.disks[i].target), &d.disks[i]);
        assert_string_equal(d.disks[i].file, path);
    }
}

static void only_linux_vms_get_free_page_reporting(void **unused)
{
    static const enum spec_os systems[] = {SPEC_LINUX, SPEC_WINDOWS, SPEC_OTHER};
    struct domain_spec spec = {.name = "new", .uuid = NEW_UUID, .type = "kvm", .memory_mib = 64, .cpus = 1};

    (void)unused;
    for (size_t i = 0; i < sizeof systems / sizeof *systems; i++) {
        spec.os = systems[i];
        AUTO_FREE char *xml = spec_write_xml(&spec, NULL);

        assert_non_null(strstr(xml, spec.os == SPEC_LINUX
                                        ? "<memballoon model=\"virtio\" freePageReporting=\"on\">"
                                        : "<memballoon model=\"virtio\">"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_clone_does_not_inherit_the_originals_name_uuid_or_mac_address),
        cmocka_unit_test(cloning_a_shared_disk_is_refused),
        cmocka_unit_test(only_linux_vms_get_free_page_reporting),
        cmocka_unit_test(generated_domain_xml_has_escaped_disk_paths_and_unique_disk_targets)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
