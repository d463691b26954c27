/*
 * Tests how `clusterctl vm add` adapts a libvirt domain XML for use in the cluster. A problem with one
 * obvious fix, such as a missing cache mode, is corrected. Any other XML is accepted unchanged, or refused
 * with the reasons.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/admit.h"
#include "domain/needs.h"
#include "domain/qemu_disks.h"
#include "domain/warn.h"
#include "domain/xml_read.h"

#define VOLUMES "/var/lib/clusterd/volumes"
#define HEAD                                                                                                 \
    "<domain type='kvm'><name>web1</name><uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid>"                  \
    "<memory unit='MiB'>256</memory>"
#define DISK(driver, path)                                                                                   \
    "<devices><disk type='file' device='disk'>" driver "<source file='" path                                 \
    "'/><target dev='vda'/></disk></devices>"
#define NONE "<driver cache='none'/>"

static const struct domain_volume volume[] = {
    {"images", "/var/lib/libvirt/images", false},
    {"fast", "/var/lib/libvirt/images/fast", false},
    {"all", "/", false},
    {"san", "/dev/vg_san", true},
    {"ceph", "rbd:vms", true},
    {"nbd", "nbd:storage", true},
    {"g", "gluster:g1/vol", true},
};
static struct domain_vm d;
static struct errs all;
static char said[4096];

static int admit_xml(const char *xml, struct admission in)
{
    int rc;

    in.volume_dir = VOLUMES;
    in.volume = volume;
    in.volumes = in.volumes != 0 ? in.volumes : 2;
    rc = domain_admit(&d, xml, strlen(xml), &in, &all);
    (void)snprintf(said, sizeof said, "%.*s", (int)d.adapted.len, (const char *)d.adapted.data);
    return rc;
}

/* Its XML then has `after` and not `before`, and a line has `words`; a second time there is nothing to do. */
static void becomes(const char *xml, const char *before, const char *after, const char *words)
{
    char *once;

    assert_int_equal(admit_xml(xml, (struct admission){.name = NULL}), 0);
    if (strstr(d.domain.xml, after) == NULL || strstr(d.domain.xml, before) != NULL ||
        strstr(said, words) == NULL) {
        fail_msg("it said '%s' and made '%s'", said, d.domain.xml);
    }
    once = strdup(d.domain.xml);
    domain_vm_fini(&d);
    assert_int_equal(admit_xml(once, (struct admission){.name = NULL}), 0);
    assert_string_equal(said, "");
    assert_string_equal(d.domain.xml, once);
    domain_vm_fini(&d);
    free(once);
}

/* Byte for byte as it was given. */
static void stays(const char *xml)
{
    assert_int_equal(admit_xml(xml, (struct admission){.name = NULL}), 0);
    assert_string_equal(said, "");
    assert_string_equal(d.domain.xml, xml);
    domain_vm_fini(&d);
}

static void refused(const char *xml, const char *words)
{
    assert_int_not_equal(admit_xml(xml, (struct admission){.name = NULL}), 0);
    domain_vm_fini(&d);
    assert_int_equal(all.n, 1);
    if (strstr(all.v[0].msg, words) == NULL) {
        fail_msg("it said '%s'", all.v[0].msg);
    }
}

static void a_disk_without_a_cache_mode_gets_cache_mode_none(void **unused)
{
    (void)unused;
    becomes(HEAD DISK("<driver name='qemu' type='qcow2' io='native'/>", VOLUMES "/v/a") "</domain>",
            "nothing", "type=\"qcow2\" io=\"native\" cache=\"none\"",
            "disk 'vda' had no cache mode and now has cache='none'");
    becomes(HEAD DISK("<driver cache='default'/>", VOLUMES "/v/a") "</domain>", "default", "none", "vda");
    becomes(HEAD DISK("", VOLUMES "/v/a") "</domain>", "nothing", "<driver name=\"qemu\" cache=\"none\"/>",
            "vda");
    stays(HEAD DISK("<driver cache='directsync' io='threads'/>", VOLUMES "/v/a") "</domain>");
    stays(HEAD DISK("<driver/><readonly/>", VOLUMES "/v/a") "</domain>");
    refused(HEAD DISK("<driver cache='writethrough'/>", VOLUMES "/v/a") "</domain>", "'writethrough'");
}

static void a_disk_path_is_rewritten_to_the_mount_point_of_its_cluster_volume(void **unused)
{
    (void)unused;
    becomes(HEAD DISK(NONE, "/var/lib/libvirt/images/a&amp;b.img") "</domain>", "libvirt",
            VOLUMES "/images/a&amp;b.img", "now uses the path '" VOLUMES "/images/a&b.img'");
    becomes(HEAD DISK(NONE, "/var//lib/./libvirt/images/a") "</domain>", "libvirt", VOLUMES "/images/a",
            "'vda'");
    becomes(HEAD DISK(NONE, "/var/lib/libvirt/images/fast/a") "</domain>", "libvirt", VOLUMES "/fast/a",
            "'vda'");
    becomes(HEAD DISK(NONE, VOLUMES "/v//a") "</domain>", "//a", VOLUMES "/v/a", "'vda'");
    becomes(HEAD "<os firmware='efi'><nvram>/var/lib/libvirt/images/v.fd</nvram></os></domain>", "libvirt",
            "<nvram>" VOLUMES "/images/v.fd</nvram>", "UEFI");
    becomes(HEAD DISK(NONE "<backingStore><source file='/var/lib/libvirt/images/base'/></backingStore>",
                      VOLUMES "/v/a") "</domain>",
            "libvirt", VOLUMES "/images/base", "backing file");
    refused(HEAD DISK(NONE, "/var/lib/libvirt/images/../a") "</domain>", "not on a shared volume");
    refused(HEAD DISK(NONE, "/var/lib/libvirt/images/x/../a") "</domain>", "not on a shared volume");
    refused(HEAD DISK(NONE, "/var/lib/libvirt/images2/a") "</domain>", "not on a shared volume");
    refused(HEAD DISK(NONE, "/var/lib/libvirt/images/") "</domain>", "not on a shared volume");
    refused(HEAD DISK(NONE, "/var/lib/libvirt/images") "</domain>", "not on a shared volume");
    refused(HEAD DISK(NONE, "images/a") "</domain>", "not on a shared volume");
    assert_int_equal(admit_xml(HEAD DISK(NONE, "/srv/a") "</domain>", (struct admission){.volumes = 3}), 0);
    assert_string_equal(d.disk[0].path, VOLUMES "/all/srv/a");
    domain_vm_fini(&d);
}

#define BLOCK(type, source)                                                                                  \
    "<devices><disk type='" type "'>" NONE "<source " source "/><target dev='vda'/></disk></devices>"

/* The VM's firmware files go to a directory volume. */
static void the_path_of_a_block_device_disk_is_not_rewritten(void **unused)
{
    (void)unused;
    assert_int_equal(admit_xml(HEAD BLOCK("block", "dev='/dev/vg_san/web1'") "</domain>",
                               (struct admission){.volumes = 4}),
                     0);
    assert_string_equal(said, "");
    assert_string_equal(d.disk[0].path, "/dev/vg_san/web1");
    domain_vm_fini(&d);
    assert_int_equal(admit_xml(HEAD
                               "<os firmware='efi'/>" BLOCK("file", "file='/dev/vg_san/web1'") "</domain>",
                               (struct admission){.volumes = 4}),
                     0);
    assert_non_null(strstr(said, "disk 'vda' now has type='block'"));
    assert_non_null(strstr(d.domain.xml, "<source dev=\"/dev/vg_san/web1\"/>"));
    assert_non_null(strstr(d.domain.xml, VOLUMES "/images/firmware/web1-"));
    domain_vm_fini(&d);
    assert_int_not_equal(admit_xml(HEAD BLOCK("block", "dev='/dev/vg_san/../sda'") "</domain>",
                                   (struct admission){.volumes = 4}),
                         0);
    assert_non_null(
        strstr(all.v[0].msg, "block device '/dev/vg_san/../sda' does not belong to any cluster volume"));
    assert_non_null(strstr(all.v[0].hint, "volume add NAME --type device --source"));
    domain_vm_fini(&d);
}

#define SERVED(source) "<devices><disk type='network'>" source "<target dev='vda'/></disk></devices>"
#define RBD            "<source protocol='rbd' name='vms/web1'><host name='mon1' port='6789'/></source>"
#define NBD(host)      "<source protocol='nbd' name='web1'>" host "</source>"

static void refused_served(const char *xml, const char *words, const char *hint)
{
    assert_int_not_equal(admit_xml(xml, (struct admission){.volumes = 7}), 0);
    if (strstr(all.v[0].msg, words) == NULL || strstr(all.v[0].hint, hint) == NULL) {
        fail_msg("it said '%s', '%s'", all.v[0].msg, all.v[0].hint);
    }
    domain_vm_fini(&d);
}

/* A network disk is not changed. A file whose name looks like one does not count. */
static void a_network_disk_is_accepted_only_if_it_belongs_to_a_cluster_volume(void **unused)
{
    (void)unused;
    assert_int_equal(
        admit_xml(HEAD "<os firmware='efi'/>" SERVED(NONE RBD) "</domain>", (struct admission){.volumes = 7}),
        0);
    assert_string_equal(d.disk[1].path, "rbd:vms/web1");
    assert_non_null(strstr(d.domain.xml, "<host name=\"mon1\" port=\"6789\"/>"));
    assert_non_null(strstr(d.domain.xml, VOLUMES "/images/firmware/web1-"));
    domain_vm_fini(&d);
    assert_int_equal(admit_xml(HEAD SERVED(NBD("<host name='Storage' port='10809'/>")) "</domain>",
                               (struct admission){.volumes = 7}),
                     0);
    assert_string_equal(d.disk[0].path, "nbd:storage/web1");
    assert_non_null(strstr(said, "disk 'vda' had no cache mode and now has cache='none'"));
    domain_vm_fini(&d);
    refused_served(
        HEAD SERVED(NONE NBD("<host name='other' port='10810'/>")) "</domain>",
        "network disk 'nbd:other:10810/web1' does not belong to any cluster volume",
        "volume add NAME --type network --source nbd:other:10810). Otherwise stop the VM and convert the "
        "disk to a file: qemu-img convert -p -O raw nbd://other:10810/web1 ");
    refused_served(HEAD SERVED(NONE NBD("<host name='localhost'/>")) "</domain>",
                   "each node would connect to a different server", "that all hosts can reach");
    refused_served(
        HEAD SERVED(NONE
                    "<source protocol='rbd' name='vms/web1'><host name='127.0.0.1'/></source>") "</domain>",
        "network disk 'rbd:vms/web1' names its server by a local address", "that all hosts can reach");
    refused_served(HEAD SERVED(NONE NBD("<host transport='unix' socket='/run/nbd'/>")) "</domain>",
                   "each node would connect to a different server", "that all hosts can reach");
    refused_served(
        HEAD SERVED(NONE
                    "<source protocol='gluster' name='vol/a/../web1'><host name='g1'/></source>") "</domain>",
        "does not belong to any cluster volume", "--source gluster:g1/vol");
    refused_served(
        HEAD SERVED(NONE "<source protocol='ssh' name='web1'><host name='h'/></source>") "</domain>",
        "does not belong to any cluster volume", "supports these sources: use rbd:POOL");
    refused_served(HEAD DISK(NONE, "nbd:storage/web1") "</domain>", "is not on a shared volume",
                   "so that all nodes can access it");
}

#define PLACE     VOLUMES "/v/firmware/web1-6695eb01-f6a4-8304-79aa-97f2502e193f"
#define TPM(more) "<tpm model='tpm-crb'><backend type='emulator'" more "</tpm>"

/* A path that is already on a volume stays. */
static void uefi_and_tpm_state_move_to_the_first_disks_volume(void **unused)
{
    (void)unused;
    becomes(HEAD "<os firmware='efi'/>" DISK(NONE, VOLUMES "/v/a") "</domain>", "nothing",
            "<nvram>" PLACE "/variables.fd</nvram>", "the UEFI variables are now stored on the VM's volume");
    becomes(HEAD "<os><loader type='pflash'>/c</loader><nvram template='/t'>/var/lib/libvirt/qemu/nvram/"
                 "web1_VARS.fd</nvram></os>" DISK(NONE, VOLUMES "/v/a") "</domain>",
            "web1_VARS", "<nvram template=\"/t\">" PLACE "/variables.fd</nvram>",
            "'" VOLUMES "/v/firmware/'");
    becomes(HEAD "<os><nvram type='file'><source file='/x/v.fd'/></nvram></os>" DISK(NONE, VOLUMES
                                                                                     "/v/a") "</domain>",
            "nothing", "variables=\"/x/v.fd\"", "UEFI");
    becomes(HEAD "<devices>" TPM(
                " persistent_state='yes'/>") "<disk type='file'>" NONE "<source file='" VOLUMES
                                             "/v/a'/><target dev='vda'/></disk></devices></domain>",
            "nothing", "<source type=\"dir\" path=\"" PLACE "/tpm\"/>", "the TPM state is now stored");
    stays(HEAD "<os firmware='efi'><nvram>" VOLUMES
               "/v/mine.fd</nvram></os>" DISK(NONE, VOLUMES "/v/a") "</domain>");
    stays(HEAD "<os><loader type='pflash' stateless='yes'/></os>" DISK(NONE, VOLUMES "/v/a") "</domain>");
    refused(HEAD "<os firmware='efi'/></domain>", "no file in which to store its UEFI variables");
}

static void every_form_of_an_empty_cd_drive_is_accepted(void **unused)
{
    (void)unused;
    stays(HEAD
          "<devices><disk type='file' device='cdrom'><driver name='qemu'/><source startupPolicy='optional'/>"
          "<target dev='sda'/><readonly/></disk></devices></domain>");
    stays(HEAD "<devices><disk type='file' device='cdrom'><source index='3'/><target dev='sda'/></disk>"
               "<disk type='block' device='cdrom'><source dev=''/></disk><disk type='file' device='floppy'/>"
               "</devices></domain>");
    refused(HEAD "<devices><disk type='file'><source index='3'/></disk></devices></domain>",
            "has no <source>");
    refused(
        HEAD
        "<devices><disk type='network' device='cdrom'><source protocol='http'/></disk></devices></domain>",
        "network disk 'http:/'");
}

static void a_missing_mac_address_is_generated_without_collision(void **unused)
{
    static const char card[] = "<interface type='bridge'><source bridge='br0'/></interface>";
    static const char *const other[] = {"<mac address='52:54:00:00:00:08'/>",
                                        "<MAC ADDRESS='52:54:00:00:00:0A'/>"};
    const uint32_t chance = 7;
    char xml[1024], first[32];
    struct buf lines = BUF_INIT;

    (void)unused;
    (void)snprintf(xml, sizeof xml,
                   HEAD "<devices>%s<interface type='user'><mac address='52:54:00:00:00:09'/></interface>"
                        "<interface type='user'><mac/></interface></devices></domain>",
                   card);
    becomes(xml, "<mac/>", "<interface type=\"bridge\"><mac address=\"52:54:00:",
            "network card 3 had no MAC address and was assigned");
    assert_int_equal(admit_xml(xml, (struct admission){.draft = true}), 0);
    assert_null(strstr(d.domain.xml, "bridge\"><mac"));
    assert_non_null(strstr(said, "network card 1 has no MAC address and will be assigned"));
    domain_vm_fini(&d);

    /* Those that others have are left out, and its own. */
    (void)snprintf(xml, sizeof xml, HEAD "<devices>%s%s%s</devices></domain>", card, card, card);
    assert_int_equal(admit_xml(xml, (struct admission){.draft = true}), 0);
    adapt_assign_missing_macs(&d.domain, other, 2, &chance, &lines);
    assert_int_equal(domain_renew(&d.domain), 0);
    for (int i = 0; i < 3; i++) {
        (void)snprintf(first, sizeof first, "52:54:00:00:00:%02x", "\x07\x09\x0b"[i]);
        assert_non_null(strstr(d.domain.xml, first));
    }
    buf_fini(&lines);
    domain_vm_fini(&d);
}

static void the_watchdog_that_a_newer_libvirt_adds_is_removed(void **unused)
{
    (void)unused;
    becomes(HEAD
            "<devices><watchdog model='itco' action='reset'/><watchdog model='i6300esb'/></devices></domain>",
            "itco", "i6300esb", "removed the watchdog 'itco'");
    stays(HEAD "<devices><watchdog model='itco' action='poweroff'/></devices></domain>");
}

static void a_disabled_itco_watchdog_is_removed_only_where_libvirt_refuses_it(void **unused)
{
    static const char disabled[] = HEAD "<devices><watchdog model='itco' action='none'/></devices></domain>";

    (void)unused;
    stays(disabled);
    assert_int_equal(admit_xml(disabled, (struct admission){.lacks_itco = true}), 0);
    assert_null(strstr(d.domain.xml, "itco"));
    assert_non_null(strstr(said, "removed the watchdog 'itco' with action 'none'"));
    domain_vm_fini(&d);
    assert_int_equal(admit_xml(HEAD "<devices><watchdog model='itco' action='pause'/></devices></domain>",
                               (struct admission){.lacks_itco = true}),
                     0);
    assert_non_null(strstr(d.domain.xml, "itco"));
    domain_vm_fini(&d);
}

static void on_reboot_destroy_becomes_restart_and_xml_with_two_vms_is_refused(void **unused)
{
    (void)unused;
    becomes(HEAD "<on_reboot> destroy\n</on_reboot></domain>", "destroy", "<on_reboot>restart</on_reboot>",
            "changed on_reboot from 'destroy'");
    stays(HEAD "<on_reboot>restart</on_reboot><on_poweroff>destroy</on_poweroff></domain>");
    stays(HEAD "<on_reboot>preserve</on_reboot></domain>");
    becomes(HEAD "<!-- > --><title a='>'><![CDATA[<domain>]]></title></domain>\n<?xml version='1.0'?>\n" HEAD
                 "<title>second</title></domain>\n",
            "<title a", "second", "several definitions of the VM; using the last");
    stays(HEAD "</domain><!-- <domain/> --><?x <domain/> ?>\n");
    refused(HEAD "</domain><domain type='kvm'><name>web2</name></domain>", "of several VMs");
    refused(HEAD "</domain>\n" HEAD "\n<x></domain>", "line 3");
    refused(HEAD "</domain> rest", "malformed");
}

#define LIVE                                                                                                 \
    "<domain type='kvm' "                                                                                    \
    "id='3'><name>a</name><uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid><memory>1024</memory>"

static void libvirts_runtime_attributes_are_removed_from_the_domain_xml(void **unused)
{
    static const char chosen[] =
        "<seclabel type='static' model='dac'><label>+0:+0</label></seclabel>"
        "<seclabel type='dynamic' model='selinux'><baselabel>x</baselabel></seclabel><seclabel type='none'/>";
    static const char *const gone[] = {
        "id=", "virtio-disk0", "apparmor", "backingStore", "index=", "portid", "virbr0", "vnet", "check="};
    static const char *const kept[] = {"ua-mine",     "<address",        "model=\"dac\"",
                                       "baselabel",   "type=\"none\"",   "Nehalem",
                                       "source file", "network=\"lan\"", "tap0"};
    char xml[4096];

    (void)unused;
    (void)snprintf(
        xml, sizeof xml,
        LIVE "<cpu mode='custom' check='full'><model>Nehalem</model></cpu><devices>"
             "<disk type='file'>" NONE "<source file='" VOLUMES
             "/v/a' index='1'/><backingStore type='file' index='2'>"
             "<source file='" VOLUMES
             "/v/base'/></backingStore><target dev='vda'/><alias name='virtio-disk0'/>"
             "<address type='pci' slot='0x04'/></disk>"
             "<interface type='network'><mac address='52:54:00:00:00:01'/><source network='lan' portid='x' "
             "bridge='virbr0'/><target dev='vnet3'/><alias name='ua-mine'/></interface>"
             "<interface type='user'><mac address='52:54:00:00:00:02'/><target "
             "dev='tap0'/></interface></devices>%s"
             "<seclabel type='dynamic' model='apparmor' relabel='yes'><label>l</label></seclabel></domain>",
        chosen);
    assert_int_equal(admit_xml(xml, (struct admission){.name = NULL}), 0);
    for (size_t i = 0; i < sizeof gone / sizeof *gone; i++) {
        if (strstr(d.domain.xml, gone[i]) != NULL || strstr(d.domain.xml, kept[i]) == NULL) {
            fail_msg("%s, %s: %s", gone[i], kept[i], d.domain.xml);
        }
    }
    assert_int_equal(d.disks, 1);
    domain_vm_fini(&d);
    becomes(xml, " id=", "Nehalem", "removed libvirt's runtime data");
    stays(LIVE "<devices><sound><alias name='sound0'/></sound></devices></domain>");
    (void)snprintf(xml, sizeof xml, HEAD "%s<devices><sound><alias name='x'/></sound></devices></domain>",
                   chosen);
    stays(xml);
    /* Also what goes is looked at before. */
    assert_int_equal(
        admit_xml(LIVE "<devices><disk type='file'>" NONE "<source file='" VOLUMES
                       "/v/a'/><backingStore><source file='base'/></backingStore></disk></devices></domain>",
                  (struct admission){0}),
        RC_REFUSED);
    domain_vm_fini(&d);
    assert_non_null(strstr(all.v[0].msg, "'base' is not on a shared volume"));
}

static void every_reason_for_refusing_a_domain_xml_is_listed(void **unused)
{
    (void)unused;
    assert_int_equal(admit_xml("<domain type='kvm'><name>a b</name><devices>\n"
                               "<disk type='file'><driver cache='writeback'/><source file='/x'/></disk>\n"
                               "<disk type='network'><source protocol='rbd'/></disk></devices></domain>",
                               (struct admission){.name = NULL}),
                     RC_BAD_INPUT);
    domain_vm_fini(&d);
    assert_int_equal(all.n, 5);
    assert_non_null(strstr(all.v[0].msg, "the VM name is invalid"));
    assert_non_null(strstr(all.v[1].msg, "memory"));
    assert_non_null(strstr(all.v[2].msg, "line 2 of the domain XML: disk '/x' is not on a shared volume"));
    assert_non_null(strstr(all.v[3].msg, "line 2 of the domain XML: disk '/x' has cache mode 'writeback'"));
    assert_non_null(strstr(all.v[4].msg, "line 3 of the domain XML: network disk 'rbd:'"));
    assert_non_null(strstr(all.v[4].hint, "rbd:POOL"));
}

static void domain_xml_errors_beyond_the_maximum_number_are_counted_but_not_listed(void **unused)
{
    char xml[8192] = HEAD "<devices>";

    (void)unused;
    for (int i = 0; i < 30; i++) {
        strncat(xml, "<disk type='file'/>", 20);
    }
    strncat(xml, "</devices></domain>", 20);
    assert_int_equal(admit_xml(xml, (struct admission){.name = NULL}), RC_BAD_INPUT);
    domain_vm_fini(&d);
    assert_int_equal(all.n, ERRS_MAX);
    assert_int_equal(all.more, 30 - ERRS_MAX);
}

static void converts(const char *text, size_t len, const char *wanted)
{
    char *bytes = malloc(len + 1), *utf8;

    assert_non_null(bytes);
    memcpy(bytes, text, len);
    bytes[len] = '\0';
    utf8 = xml_to_utf8(bytes, &len);
    if (wanted == NULL) {
        assert_null(utf8);
    } else {
        assert_non_null(utf8);
        assert_string_equal(utf8, wanted);
        assert_int_equal(len, strlen(wanted));
    }
    free(utf8);
    free(bytes);
}

#define CONVERTS(text, wanted) converts(text, sizeof(text) - 1, wanted)

static void domain_xml_in_utf16_or_latin1_is_converted_to_utf8(void **unused)
{
    (void)unused;
    CONVERTS("\xff\xfe<\0a\0/\0>\0", "<a/>");
    CONVERTS("\xfe\xff\0<\0a\0/\0>", "<a/>");
    CONVERTS("\0<\0?\0x\0?\0>\0\xe4", "<?x?>\xc3\xa4");
    CONVERTS("<\0a\0>\0\xe4\0", NULL); /* neither a byte order mark nor a declaration */
    CONVERTS("<?xml version='1.0' encoding='ISO-8859-1'?><a>\xe4</a>",
             "<?xml version='1.0'?><a>\xc3\xa4</a>");
    CONVERTS("<?xml version='1.0' encoding='ISO-8859-1'?><a/>", "<?xml version='1.0'?><a/>");
    CONVERTS("\xef\xbb\xbf<?xml version='1.0' encoding='utf-16'?><a>\xc3\xa4</a>",
             "<?xml version='1.0'?><a>\xc3\xa4</a>");
    CONVERTS("<?xml version='1.0' encoding='utf-8'?><a/>", NULL);
    CONVERTS("<?xml version='1.0' encoding='nothing'?><a>\xe4</a>", NULL);
    CONVERTS("<?xml version='1.0'?><a encoding='ISO-8859-1'>\xe4</a>", NULL);
    CONVERTS("\xef\xbb\xbf<a/>", NULL);
    CONVERTS("<a>\0</a>", NULL);
    CONVERTS("\xff\xfe<\0a", NULL);
    CONVERTS("", NULL);
}

#define IMAGES     "/var/lib/libvirt/images"
#define CARD(mac)  "<devices><interface type='user'><mac address='" mac "'/></interface></devices></domain>"
#define ARG(value) "<q:arg value='" value "'/>"
#define ARGS(args) HEAD "<q:commandline xmlns:q='urn:q'>" args "</q:commandline></domain>"

static void disks_given_as_raw_qemu_arguments_are_detected_in_the_domain_xml(void **unused)
{
    static const struct {
        const char *xml, *found; /* for each disk: access, format and path */
    } cases[] = {
        {ARGS(ARG("-drive") ARG("file=/a,if=ide,format=raw")), "w raw /a;"},
        {ARGS(ARG("--drive") ARG("if=none,file=/a,,b,readonly=on")), "r  /a,b;"},
        {ARGS(ARG("-drive") ARG("readonly,file=/a") ARG("-drive") ARG("file=/b,readonly=off")),
         "r  /a;w  /b;"},
        {ARGS(ARG("-drive") ARG("file=/a,media=cdrom") ARG("-drive") ARG("file=/b,snapshot=on")),
         "r  /a;r  /b;"},
        {ARGS(ARG("-drive") ARG("driver=qcow2,file.filename=/a,backing.read-only=on")), "w qcow2 /a;"},
        {ARGS(ARG("-drive") ARG("file=nbd:host:10809")), "w  nbd:host:10809;"},
        {ARGS(ARG("-blockdev") ARG("driver=file,filename=/a") ARG("-blockdev") ARG("driver=vdi,file=n")),
         "w file /a;w vdi ;"},
        {ARGS(ARG("-blockdev") ARG("driver=raw,file.driver=rbd,file.pool=p")), "w raw rbd;"},
        {ARGS(ARG("-blockdev") ARG("{\"driver\":\"raw\", \"file\": {\"filename\" : \"\\/a,b\"}}")),
         "w raw /a,b;"},
        {ARGS(ARG("-blockdev") ARG("{\"file\":{\"filename\":\"/a\"},\"read-only\":true}")), "r  /a;"},
        {ARGS(ARG("-hdb") "<!-- x -->" ARG("/a,b") ARG("-cdrom") ARG("/c")), "w  /a,b;r  /c;"},
        {ARGS(ARG("-drive") ARG("if=none,id=empty") ARG("-drive") ARG("file=null-co://") ARG("-hda")), ""},
        {ARGS(ARG("-fw_cfg") ARG("name=opt/a,file=/a")), ""},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char found[256] = "";

        assert_int_equal(admit_xml(cases[i].xml, (struct admission){.name = NULL}), 0);
        for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(&d.domain, &k);) {
            (void)snprintf(found + strlen(found), 128, "%c %s %.64s;", k.writable ? 'w' : 'r', k.format,
                           k.path);
        }
        assert_string_equal(found, cases[i].found);
        assert_int_equal(qemu_disks_refuse_new_writable(&d.domain, NULL, &all),
                         strstr(found, "w ") != NULL ? RC_REFUSED : 0);
        assert_int_equal(qemu_disks_refuse_new_writable(&d.domain, &d.domain, &all), 0);
        domain_vm_fini(&d);
    }
}

static void a_host_must_have_any_disk_file_that_a_vm_names_in_raw_qemu_arguments(void **unused)
{
    struct domain_needs needs;

    (void)unused;
    assert_int_equal(admit_xml(ARGS(ARG("-hdb") ARG("/srv/b")), (struct admission){.name = NULL}), 0);
    assert_int_equal(domain_needs(&d.domain, &needs), 0);
    assert_true(needs.n == 1 && needs.v[0].kind == NEED_IMAGE && needs.v[0].writable);
    assert_string_equal(needs.v[0].name, "/srv/b");
    domain_needs_fini(&needs);
    domain_vm_fini(&d);
}

static void disk_formats_such_as_vmdk_and_vdi_mark_a_vm_as_not_migratable(void **unused)
{
    static const char *const cases[][2] = {
        {HEAD DISK("<driver type='vmdk'/>", IMAGES "/a") "</domain>", "VMDK"},
        {HEAD DISK("<driver type='vdi'/><readonly/>", IMAGES "/a") "</domain>", "VDI"},
        {HEAD DISK("<driver type='vpc'/>", IMAGES "/a") "</domain>", "VHD "},
        {HEAD DISK(
             "<driver type='qcow2'/><backingStore><format type='vhdx'/><source file='/b'/></backingStore>",
             IMAGES "/a") "</domain>",
         "VHDX"},
        {ARGS(ARG("-drive") ARG("file=/a,format=parallels")), "Parallels"},
        {HEAD DISK("<driver type='qcow2'/>", IMAGES "/a.vmdk") "</domain>", NULL},
        {HEAD "<devices><disk device='cdrom'><driver type='vmdk'/></disk></devices></domain>", NULL},
    };
    struct domain_needs needs;

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(admit_xml(cases[i][0], (struct admission){.name = NULL}), 0);
        assert_int_equal(domain_needs(&d.domain, &needs), 0);
        assert_true(cases[i][1] == NULL ? needs.fixed == NULL
                                        : needs.fixed != NULL && strstr(needs.fixed, cases[i][1]) != NULL);
        domain_needs_fini(&needs);
        domain_vm_fini(&d);
    }
}

static void mac_address_notation_is_normalized_and_invalid_macs_are_refused(void **unused)
{
    static const char *const bad[] = {HEAD CARD("52:54:00:aa:bb"), HEAD CARD("52:54:00:aa:bb:01:02"),
                                      HEAD CARD("52:54:00:aa:bb:0g"), HEAD CARD(""),
                                      HEAD CARD("53:54:00:aa:bb:01")};

    (void)unused;
    becomes(HEAD CARD("52-54-00-AA-BB-01"), "52-54", "52:54:00:aa:bb:01", "is now written as");
    becomes(HEAD CARD("5254.00aa.bb01"), "5254", "52:54:00:aa:bb:01", "is now written as");
    stays(HEAD CARD("52:54:0:AA:bb:1"));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(admit_xml(bad[i], (struct admission){.name = NULL}), 0);
        assert_int_equal(domain_check_devices(&d.domain, &all), RC_REFUSED);
        assert_non_null(strstr(all.v[0].hint, "remove the <mac> element"));
        domain_vm_fini(&d);
    }
}

static void a_mac_address_used_by_another_vm_causes_a_warning_in_any_notation(void **unused)
{
    static const char *const other[] = {
        HEAD CARD("52:54:00:0a:bb:01"), /* its own definition */
        "<domain><name>old</name><!-- <mac address='52:54:00:0a:bb:01'/> --></domain>",
        "<domain><name>db1</name>" CARD("52:54:0:A:BB:1"),
    };

    (void)unused;
    assert_int_equal(admit_xml(other[0], (struct admission){.name = NULL}), 0);
    domain_collect_warnings(&d, &(struct admission){.other = other, .others = 2});
    assert_int_equal(d.adapted.len, 0);
    domain_collect_warnings(&d, &(struct admission){.other = other, .others = 3});
    buf_u8(&d.adapted, 0);
    assert_non_null(
        strstr((const char *)d.adapted.data, "VM 'db1' also has the MAC address 52:54:00:0a:bb:01"));
    domain_vm_fini(&d);
}

static void white_space_around_names_and_paths_in_the_domain_xml_is_trimmed(void **unused)
{
    (void)unused;
    becomes("<domain type='kvm'><name> web1 </name><memory>9</memory></domain>", "> web1", ">web1<",
            "<name>");
    becomes("<domain type='kvm'><name>a</name><uuid>\n6695eb01-f6a4-8304-79aa-97f2502e193f\n</uuid>"
            "<memory>9</memory></domain>",
            "f\n", "f</uuid>", "<uuid>");
    becomes(HEAD "<os><type>\r\n hvm\r\n</type></os></domain>", " hvm", ">hvm<", "<type>");
    becomes(HEAD DISK(NONE, VOLUMES "/v/a ") "</domain>", "/a ", "/a\"", "<source>");
    stays(HEAD "<description> a </description><metadata><name> a </name></metadata>" DISK(
        NONE "<serial> 1</serial>", VOLUMES "/v/a") "</domain>");
}

static void firmware_kernel_and_shared_directory_paths_are_rewritten_to_volume_paths(void **unused)
{
    (void)unused;
    becomes(HEAD "<os><loader>" IMAGES "/bios</loader></os></domain>", IMAGES, VOLUMES "/images/bios",
            "the firmware now uses");
    becomes(HEAD "<os><kernel>" IMAGES "/fast/k</kernel></os></domain>", IMAGES, VOLUMES "/fast/k",
            "the kernel now uses");
    becomes(HEAD "<devices><filesystem><source dir='" IMAGES "/d'/></filesystem></devices></domain>", IMAGES,
            VOLUMES "/images/d", "a shared directory now uses");
    stays(HEAD "<os><loader>/usr/share/seabios/bios.bin</loader></os></domain>");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_without_a_cache_mode_gets_cache_mode_none),
        cmocka_unit_test(a_disk_path_is_rewritten_to_the_mount_point_of_its_cluster_volume),
        cmocka_unit_test(the_path_of_a_block_device_disk_is_not_rewritten),
        cmocka_unit_test(a_network_disk_is_accepted_only_if_it_belongs_to_a_cluster_volume),
        cmocka_unit_test(uefi_and_tpm_state_move_to_the_first_disks_volume),
        cmocka_unit_test(every_form_of_an_empty_cd_drive_is_accepted),
        cmocka_unit_test(a_missing_mac_address_is_generated_without_collision),
        cmocka_unit_test(the_watchdog_that_a_newer_libvirt_adds_is_removed),
        cmocka_unit_test(a_disabled_itco_watchdog_is_removed_only_where_libvirt_refuses_it),
        cmocka_unit_test(on_reboot_destroy_becomes_restart_and_xml_with_two_vms_is_refused),
        cmocka_unit_test(libvirts_runtime_attributes_are_removed_from_the_domain_xml),
        cmocka_unit_test(every_reason_for_refusing_a_domain_xml_is_listed),
        cmocka_unit_test(domain_xml_errors_beyond_the_maximum_number_are_counted_but_not_listed),
        cmocka_unit_test(domain_xml_in_utf16_or_latin1_is_converted_to_utf8),
        cmocka_unit_test(disks_given_as_raw_qemu_arguments_are_detected_in_the_domain_xml),
        cmocka_unit_test(a_host_must_have_any_disk_file_that_a_vm_names_in_raw_qemu_arguments),
        cmocka_unit_test(disk_formats_such_as_vmdk_and_vdi_mark_a_vm_as_not_migratable),
        cmocka_unit_test(mac_address_notation_is_normalized_and_invalid_macs_are_refused),
        cmocka_unit_test(a_mac_address_used_by_another_vm_causes_a_warning_in_any_notation),
        cmocka_unit_test(white_space_around_names_and_paths_in_the_domain_xml_is_trimmed),
        cmocka_unit_test(firmware_kernel_and_shared_directory_paths_are_rewritten_to_volume_paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
