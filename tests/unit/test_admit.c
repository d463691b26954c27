#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/admit.h"

#define VOLUMES "/var/lib/clusterd/volumes"
#define HEAD    "<domain type='kvm'>\n<name>web1</name>\n<uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid>\n"
#define MEMORY  "<memory unit='MiB'>256</memory>\n"
#define DISK(path, cache)                                                                                    \
    "<devices><disk type='file'><driver name='qemu' type='raw' cache='" cache "'/><source file='" path       \
    "'/></disk></devices>"

static struct domain_vm d;
static struct errs all;
static struct err err; /* the first of them */

static int parse_named(const char *xml, const char *name)
{
    const struct admission in = {.name = name, .volume_dir = VOLUMES};
    int rc = domain_admit(&d, xml, strlen(xml), &in, &all);

    err = all.n > 0 ? all.v[0] : (struct err)ERR_INIT;
    return rc;
}

static int parse(const char *xml)
{
    return parse_named(xml, NULL);
}

/* The refusal's code, and a piece of what it says. */
static void refused(const char *xml, int rc, const char *msg, const char *hint)
{
    assert_int_equal(parse(xml), rc);
    domain_vm_fini(&d);
    assert_int_equal(err.rc, rc);
    if (strstr(err.msg, msg) == NULL || strstr(err.hint, hint) == NULL) {
        fail_msg("said '%s', hint '%s'; expected '%s' and '%s'", err.msg, err.hint, msg, hint);
    }
}

static void reads_what_the_cluster_needs(void **unused)
{
    static const char xml[] = HEAD MEMORY
        "<currentMemory unit='MiB'>128</currentMemory><vcpu current='1'>2</vcpu>"
        "<cpu mode='custom'><model>Nehalem</model></cpu><devices>"
        "<disk type='file'><driver cache='none'/><source file='" VOLUMES "/vol1/web1.img'/></disk>"
        "<disk type='file' device='cdrom'><source file='" VOLUMES "/vol2/cd.iso'/></disk>"
        "<disk type='file' device='cdrom'/>"
        "<interface type='network'><mac address='52:54:00:00:00:01'/><source network='default'/></interface>"
        "<interface type='network'><mac address='52:54:00:00:00:02'/><source network='default'/></interface>"
        "<interface type='bridge'><mac address='52:54:00:00:00:03'/><source bridge='br0'/></interface>"
        "<interface type='user'><mac address='52:54:00:00:00:04'/></interface>"
        "</devices></domain>";
    static const struct domain_volume volumes[] = {{"vol1", "/srv/1", false}, {"vol2", "/srv/2", false}};
    struct admission in = {.volume_dir = VOLUMES, .volume = volumes, .volumes = 2};

    (void)unused;
    assert_int_equal(parse(xml), 0);
    assert_string_equal(d.name, "web1");
    assert_string_equal(d.uuid, "6695eb01-f6a4-8304-79aa-97f2502e193f");
    assert_int_equal(d.memory_mib, 256);
    assert_int_equal(d.cpus, 2);
    assert_string_equal(d.cpu_model, "Nehalem");
    assert_int_equal(d.disks, 2);
    assert_string_equal(d.disk[0].path, VOLUMES "/vol1/web1.img");
    assert_true(d.disk[0].writable);
    assert_false(d.disk[1].writable);
    assert_int_equal(d.networks, 2);
    assert_string_equal(d.network[0], "network:default");
    assert_string_equal(d.network[1], "bridge:br0");
    assert_string_equal(d.domain.xml, xml);
    assert_int_equal(domain_check_volumes(&d, &in, &all), 0);
    in.volumes = 1;
    assert_int_equal(domain_check_volumes(&d, &in, &all), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "'vol2'"));
    domain_vm_fini(&d);
}

static void memory_has_units_and_is_rounded_up(void **unused)
{
    static const struct {
        const char *xml;
        uint64_t mib;
    } cases[] = {
        {"<memory>1048576</memory>", 1024},           {"<memory unit='b'>1048577</memory>", 2},
        {"<memory unit='GiB'> 2 </memory>", 2048},    {"<memory unit='MB'>1</memory>", 1},
        {"<memory unit='TiB'>64</memory>", 67108864}, {"<currentMemory unit='M'>7</currentMemory>", 7},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char xml[512] = HEAD;

        strncat(xml, cases[i].xml, 200);
        strncat(xml, "</domain>", 10);
        assert_int_equal(parse(xml), 0);
        assert_int_equal(d.memory_mib, cases[i].mib);
        domain_vm_fini(&d);
    }
    refused(HEAD "<memory unit='TiB'>65</memory></domain>", RC_BAD_INPUT, "line 4", "");
    refused(HEAD "<memory unit='GiB'>18446744073709551615</memory></domain>", RC_BAD_INPUT, "64 TiB", "");
    refused(HEAD "<memory>0</memory></domain>", RC_BAD_INPUT, "must be a positive integer", "");
    refused(HEAD "<memory>-1</memory></domain>", RC_BAD_INPUT, "must be a positive integer", "");
    refused(HEAD "<memory unit='furlong'>1</memory></domain>", RC_BAD_INPUT, "unit", "MiB");
    refused(HEAD "</domain>", RC_BAD_INPUT, "does not specify the VM's memory", "<memory");
}

static void a_missing_uuid_is_drawn_and_kept(void **unused)
{
    char first[40];

    (void)unused;
    assert_int_equal(parse("<domain type='kvm'><name>a</name><memory>1024</memory></domain>"), 0);
    memcpy(first, d.uuid, sizeof first);
    assert_non_null(strstr(d.domain.xml, first));
    domain_vm_fini(&d);
    assert_int_equal(parse("<domain type='kvm'><name>a</name><memory>1024</memory></domain>"), 0);
    assert_string_not_equal(first, d.uuid);
    domain_vm_fini(&d);
    assert_int_equal(parse("<domain type='kvm'><name>a</name><uuid>6695EB01F6A4830479aa97f2502e193f</uuid>"
                           "<memory>1024</memory></domain>"),
                     0);
    assert_string_equal(d.uuid, "6695eb01-f6a4-8304-79aa-97f2502e193f");
    assert_non_null(strstr(d.domain.xml, "<uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid>"));
    domain_vm_fini(&d);
    refused("<domain type='kvm'><name>a</name><uuid>6695eb01</uuid><memory>1</memory></domain>", RC_BAD_INPUT,
            "not a valid UUID", "remove the element");
}

static void a_name_may_be_given_from_outside(void **unused)
{
    (void)unused;
    assert_int_equal(parse_named(HEAD MEMORY "</domain>", "web2"), 0);
    assert_string_equal(d.name, "web2");
    assert_non_null(strstr(d.domain.xml, "<name>web2</name>"));
    assert_null(strstr(d.domain.xml, "web1"));
    domain_vm_fini(&d);
    assert_int_equal(parse_named("<domain type='kvm'>" MEMORY "</domain>", "web3"), 0);
    assert_non_null(strstr(d.domain.xml, "<name>web3</name>"));
    domain_vm_fini(&d);
    assert_int_equal(parse_named(HEAD MEMORY "</domain>", "../x"), RC_BAD_INPUT);
    domain_vm_fini(&d);
    refused("<domain type='kvm'>" MEMORY "</domain>", RC_BAD_INPUT, "no <name>", "--name");
    refused("<domain type='kvm'><name>a b</name>" MEMORY "</domain>", RC_BAD_INPUT, "name", "--name");
    refused("<domain type='kvm'><name>"
            "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa</name>" MEMORY "</domain>",
            RC_BAD_INPUT, "name", "63");
}

static void malformed_text_is_refused_with_its_line(void **unused)
{
    static char big[ADMIT_XML_MAX + 2];

    (void)unused;
    refused(HEAD "<memory>\n</domain>", RC_BAD_INPUT, "malformed: line 5", "xmllint");
    refused("", RC_BAD_INPUT, "empty", "");
    refused("no xml", RC_BAD_INPUT, "line 1", "");
    refused("<network/>", RC_BAD_INPUT, "<domain>", "virsh dumpxml");
    refused("<domain type='xen'><name>a</name>" MEMORY "</domain>", RC_REFUSED, "must be 'kvm' or 'qemu'",
            "");
    refused("<!DOCTYPE domain [<!ENTITY x 'y'>]>" HEAD MEMORY "</domain>", RC_BAD_INPUT, "DOCTYPE", "remove");
    refused("<!DOCTYPE domain SYSTEM 'file:///etc/passwd'>" HEAD MEMORY "</domain>", RC_BAD_INPUT, "DOCTYPE",
            "");
    memset(big, ' ', sizeof big - 1);
    refused(big, RC_BAD_INPUT, "49153 bytes; the limit is 49152", "");
    assert_int_equal(domain_admit(&d, "<a>\0</a>", 8, &(struct admission){.volume_dir = VOLUMES}, &all),
                     RC_BAD_INPUT);
}

static void disks_must_lie_on_shared_volumes(void **unused)
{
    static const char based[] =
        HEAD MEMORY "<devices><disk type='file'><driver cache='none'/><source file='" VOLUMES
                    "/v/a'/><backingStore><source file='/base'/></backingStore></disk></devices></domain>";

    (void)unused;
    refused(HEAD MEMORY DISK("/var/lib/libvirt/images/x.img", "none") "</domain>", RC_REFUSED,
            "line 5 of the domain XML: disk '/var/lib/libvirt/images/x.img' is not on a shared volume",
            VOLUMES);
    refused(HEAD MEMORY DISK(VOLUMES "/vol1/../../x", "none") "</domain>", RC_REFUSED,
            "not on a shared volume", "");
    refused(HEAD MEMORY DISK(VOLUMES "/vol1/", "none") "</domain>", RC_REFUSED, "not on a shared volume", "");
    refused(HEAD MEMORY DISK(VOLUMES "/vol1", "none") "</domain>", RC_REFUSED, "not on a shared volume", "");
    refused(HEAD MEMORY DISK(VOLUMES "x/vol1/a", "none") "</domain>", RC_REFUSED, "not on a shared volume",
            "");
    refused(HEAD MEMORY "<devices><disk type='network'><source protocol='rbd'/></disk></devices></domain>",
            RC_REFUSED, "network disk 'rbd:' does not belong to any cluster volume", "rbd:POOL");
    refused(HEAD MEMORY "<devices><disk type='file'/></devices></domain>", RC_BAD_INPUT, "has no <source>",
            "");
    /* Read-only files may be local to each host. */
    assert_int_equal(parse(based), 0);
    domain_vm_fini(&d);
    refused(HEAD MEMORY "<os firmware='efi'><type>hvm</type></os></domain>", RC_REFUSED, "UEFI", "<nvram>");
}

/* C4 */
static void writes_must_not_linger_in_a_page_cache(void **unused)
{
    (void)unused;
    refused(HEAD MEMORY DISK(VOLUMES "/v/a", "writeback") "</domain>", RC_REFUSED, "cache mode 'writeback'",
            "cache='none'");
    refused(HEAD MEMORY DISK(VOLUMES "/v/a", "unsafe") "</domain>", RC_REFUSED, "'unsafe'", "cache='none'");
    refused(HEAD MEMORY "<devices><disk type='file'><driver type='qcow2' cache='none'/><source file='" VOLUMES
                        "/v/a'/><shareable/></disk></devices></domain>",
            RC_REFUSED, "<shareable/>", "raw");
    assert_int_equal(parse(HEAD MEMORY DISK(VOLUMES "/v/a", "directsync") "</domain>"), 0);
    domain_vm_fini(&d);
    assert_int_equal(parse(HEAD MEMORY "<devices><disk type='file'><source file='" VOLUMES
                                       "/v/a'/><readonly/></disk></devices></domain>"),
                     0);
    domain_vm_fini(&d);
}

/* It is read all the same, as those VMs have it that were added before this was refused. */
static void is_unfit(const char *device, const char *msg, const char *hint)
{
    struct errs unfit = {.n = 0};
    char xml[1024];

    (void)snprintf(xml, sizeof xml, HEAD MEMORY "<devices>\n%s</devices></domain>", device);
    assert_int_equal(parse(xml), 0);
    assert_int_equal(domain_check_devices(&d.domain, &unfit), msg != NULL ? RC_REFUSED : 0);
    if (msg != NULL && (strstr(unfit.v[0].msg, msg) == NULL || strstr(unfit.v[0].hint, hint) == NULL)) {
        fail_msg("said '%s', hint '%s'; expected '%s' and '%s'", unfit.v[0].msg, unfit.v[0].hint, msg, hint);
    }
    domain_vm_fini(&d);
}

static void no_device_is_lost_or_taken_on_the_next_host(void **unused)
{
    (void)unused;
    is_unfit("<tpm><backend type='emulator' version='2.0'/></tpm>", "line 6 of the domain XML: the VM's TPM",
             "on a cluster volume");
    is_unfit("<tpm><backend type='emulator' persistent_state='no'/></tpm>", "deleted", "on a cluster volume");
    is_unfit("<tpm><backend type='emulator' persistent_state='yes'><encryption secret='x'/></backend></tpm>",
             "encrypted", "<encryption>");
    is_unfit("<tpm><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>",
             "a TPM device of its host", "emulate");
    is_unfit("<tpm><backend type='emulator' persistent_state='yes'/></tpm>", NULL, NULL);
    is_unfit("<hostdev mode='subsystem' type='pci' managed='yes'/>", "PCI passthrough with managed='yes'",
             "managed='no'");
    is_unfit("<interface type='hostdev' managed='yes'/>", "PCI passthrough with managed='yes'",
             "managed='no'");
    is_unfit("<hostdev mode='subsystem' type='usb' managed='yes'/>", NULL, NULL);
    is_unfit("<hostdev mode='subsystem' type='pci' managed='no'/><interface type='hostdev'/>", NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_what_the_cluster_needs),
        cmocka_unit_test(memory_has_units_and_is_rounded_up),
        cmocka_unit_test(a_missing_uuid_is_drawn_and_kept),
        cmocka_unit_test(a_name_may_be_given_from_outside),
        cmocka_unit_test(malformed_text_is_refused_with_its_line),
        cmocka_unit_test(disks_must_lie_on_shared_volumes),
        cmocka_unit_test(writes_must_not_linger_in_a_page_cache),
        cmocka_unit_test(no_device_is_lost_or_taken_on_the_next_host),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
