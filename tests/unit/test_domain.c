/* Domain XML as the agents have it: read, the rules that each VM keeps. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/restore.h"

#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"
#define HEAD "<domain type='qemu'><name>web1</name><uuid>0F0E0D0C-0B0A-0908-0706-050403020100</uuid>"
#define DISK                                                                                                 \
    "<disk type='file' device='disk'><driver cache='none'/><source file='/v/a.img'/><target dev='vda'/>"

static int parse(const char *xml, struct domain *d, struct err *e)
{
    *e = (struct err)ERR_INIT;
    return domain_parse(xml, strlen(xml), "it", d, e);
}

static void a_domain_is_read(void **unused)
{
    static const char xml[] =
        HEAD "<os><type arch='x86_64'>hvm</type></os><cpu><model>Nehalem</model></cpu><devices>" DISK
             "<backingStore type='file'><source file='/v/base.img'/><backingStore/></backingStore></disk>"
             "<disk type='file' device='cdrom'><source file='/iso'/><target dev='sda'/><readonly/></disk>"
             "<interface type='bridge'><source bridge='br0'/></interface>"
             "<interface type='network'><source network='lan'/></interface></devices></domain>";
    struct domain d;
    struct err e;

    (void)unused;
    assert_int_equal(parse(xml, &d, &e), RC_OK);
    assert_string_equal(d.name, "web1");
    assert_string_equal(d.uuid, UUID);
    assert_string_equal(d.cpu, "Nehalem");
    assert_string_equal(d.cpu_xml, "<cpu><model>Nehalem</model></cpu>");
    assert_string_equal(d.arch, "x86_64");
    assert_int_equal(d.n_disks, 3);
    assert_true(d.disks[0].writable && d.disks[0].below == 0);
    assert_string_equal(d.disks[1].source, "/v/base.img");
    assert_true(d.disks[1].below == 1 && !d.disks[1].writable);
    assert_false(d.disks[2].writable);
    assert_int_equal(d.n_devices, 2);
    assert_string_equal(d.devices[0].source, "br0");
    assert_string_equal(d.devices[1].source, "lan");
    assert_int_equal(domain_safe(&d, &e), RC_OK);
    domain_fini(&d);
}

static void bad_domains_are_refused_with_the_reason(void **unused)
{
    static const struct {
        const char *xml, *says;
    } table[] = {
        {"", "not well-formed"},
        {"<domain><name>", "not well-formed XML: line 1"},
        {"<network/>", "not a libvirt domain"},
        {"<domain/>", "no valid <name>"},
        {"<domain><name>a/b</name></domain>", "no valid <name>"},
        {"<domain><name>a</name><uuid>1</uuid></domain>", "no valid <uuid>"},
        {"<!DOCTYPE domain [<!ENTITY x SYSTEM 'file:///etc/passwd'>]><domain><name>&x;</name></domain>",
         "document type"},
        {"<!DOCTYPE d SYSTEM 'http://127.0.0.1/d.dtd'><domain/>", "document type"},
    };
    struct domain d;
    struct err e;

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        assert_int_equal(parse(table[i].xml, &d, &e), RC_BAD_INPUT);
        assert_non_null(strstr(e.msg, table[i].says));
    }
}

static void unsafe_domains_are_refused(void **unused)
{
    static const struct {
        const char *xml, *says;
    } table[] = {
        {HEAD "<devices><disk type='file'><source file='/v/a'/><target dev='vdb'/></disk></devices></domain>",
         "C4"},
        {HEAD "<devices><disk type='file'><driver cache='writeback'/><source file='/v/a'/><target "
              "dev='vdb'/></disk>"
              "</devices></domain>",
         "'writeback'"},
        {HEAD "<devices>" DISK "<shareable/></disk></devices></domain>", "S8"},
        {"<domain xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'><name>a</name><uuid>" UUID "</uuid>"
         "<qemu:commandline><qemu:arg value='-drive'/><qemu:arg "
         "value='file=x,force-share=on'/></qemu:commandline></domain>",
         "S8"},
    };
    struct domain d;
    struct err e;

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        assert_int_equal(parse(table[i].xml, &d, &e), RC_OK);
        assert_int_equal(domain_safe(&d, &e), RC_REFUSED);
        assert_non_null(strstr(e.msg, table[i].says));
        assert_true(strlen(e.hint) > 0);
        domain_fini(&d);
    }
}

/* The agents hand libvirt what they were given, to the byte; what they read of it has its bounds. */
static void no_more_than_the_bounds_is_taken(void **unused)
{
    static char big[DOMAIN_XML_MAX + 1];
    struct domain d;
    struct err e = ERR_INIT;
    size_t len;

    (void)unused;
    assert_int_equal(domain_parse(big, sizeof big, "it", &d, &e), RC_BAD_INPUT);
    assert_non_null(strstr(e.msg, "larger than 1048576 bytes"));
    for (int disks = DOMAIN_DISKS_MAX; disks <= DOMAIN_DISKS_MAX + 1; disks++) {
        len = (size_t)snprintf(big, sizeof big, HEAD "<devices>");
        for (int i = 0; i < disks; i++) {
            len += (size_t)snprintf(big + len, sizeof big - len, "<disk/>");
        }
        (void)snprintf(big + len, sizeof big - len, "</devices></domain>");
        assert_int_equal(parse(big, &d, &e), disks > DOMAIN_DISKS_MAX ? RC_BAD_INPUT : RC_OK);
        assert_true(disks > DOMAIN_DISKS_MAX || d.n_disks == DOMAIN_DISKS_MAX);
        domain_fini(&d);
    }
    assert_non_null(strstr(e.msg, "the limits are 256 disks"));
}

/* libvirt reads a UUID with dashes anywhere; the agents want it as everybody writes it. */
static void a_uuid_has_one_form(void **unused)
{
    char uuid[40];

    (void)unused;
    assert_true(domain_uuid("0F0E0D0C0B0A09080706050403020100", uuid));
    assert_string_equal(uuid, UUID);
    assert_true(domain_uuid(" 0f0e-0d0c0b0a0908-0706050403020100\n", uuid));
    assert_string_equal(uuid, UUID);
    assert_false(domain_uuid(UUID "0", uuid));
    assert_string_equal(uuid, "");
    assert_false(domain_uuid("0f0e0d0c-0b0a-0908-0706-05040302010", uuid));
    assert_false(domain_uuid("", uuid));
}

#define FOLDER "/var/lib/clusterd/volumes/vol1/firmware/web1-" UUID
#define TPM    "<tpm model='tpm-crb'><backend type='emulator' version='2.0'>%s</backend></tpm>"

/* libvirt gets a TPM that connects, and its XML leads back to the definition's. */
static void a_tpm_connects_to_the_agents_emulator(void **unused)
{
    static const char xml[] = HEAD "<devices>" TPM "</devices></domain>";
    char text[1024], state[FIRMWARE_PATH_SIZE], folder[FIRMWARE_PATH_SIZE];
    struct domain d;
    struct err e;

    (void)unused;
    (void)snprintf(text, sizeof text, xml, "<source type='dir' path='" FOLDER "/tpm'/>");
    assert_int_equal(parse(text, &d, &e), RC_OK);
    assert_true(firmware_is_tpm2(firmware_find_emulated_tpm(&d)));
    assert_true(firmware_dir_from_path(firmware_find_emulated_tpm(&d)->source, folder));
    assert_string_equal(folder, FOLDER);
    assert_int_equal(firmware_use_external_tpm(&d, "/run/x.sock"), RC_OK);
    assert_null(firmware_find_emulated_tpm(&d));
    assert_non_null(strstr(d.xml, "<backend type=\"external\"><source type=\"unix\" mode=\"connect\" "
                                  "path=\"/run/x.sock\"/></backend>"));
    assert_true(firmware_tpm_state_path(&d, state));
    assert_string_equal(state, FOLDER "/tpm");
    assert_true(firmware_undo_external_tpm(&d));
    assert_int_equal(domain_renew(&d), RC_OK);
    assert_string_equal(firmware_find_emulated_tpm(&d)->source, FOLDER "/tpm");
    assert_null(strstr(d.xml, "metadata"));
    assert_false(firmware_undo_external_tpm(&d));
    domain_fini(&d);
}

static void assert_firmware_dir(struct domain *d, const char *expected)
{
    char dir[FIRMWARE_PATH_SIZE];

    assert_int_equal(domain_renew(d), RC_OK);
    assert_true(firmware_build_dir_path_on_volume(d, "/v", d->name, d->uuid, dir));
    assert_string_equal(dir, expected);
}

static void only_an_active_disk_set_names_the_firmware_directory(void **unused)
{
    struct domain d;
    struct err e;

    (void)unused;
    assert_int_equal(parse(HEAD "<devices/></domain>", &d, &e), RC_OK);
    assert_false(restore_set_disk_set_active(&d, true));
    restore_set_disk_set_id(&d, "0123abcd");
    assert_true(restore_set_disk_set_active(&d, false));
    assert_firmware_dir(&d, "/v/firmware/web1-" UUID);
    assert_true(restore_set_disk_set_active(&d, true));
    assert_firmware_dir(&d, "/v/firmware/web1-0123abcd-" UUID);
    domain_fini(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_domain_is_read),
        cmocka_unit_test(a_tpm_connects_to_the_agents_emulator),
        cmocka_unit_test(bad_domains_are_refused_with_the_reason),
        cmocka_unit_test(unsafe_domains_are_refused),
        cmocka_unit_test(no_more_than_the_bounds_is_taken),
        cmocka_unit_test(a_uuid_has_one_form),
        cmocka_unit_test(only_an_active_disk_set_names_the_firmware_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
