/*
 * Tests the check that a host offers what a VM's domain XML requires, such as a machine type or huge pages.
 * The error must name the feature that the host lacks. Also tests the choice of the newest QEMU machine type
 * that all hosts support.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "domain/machine.h"

#define X86 "arch=x86_64 guest=i686/qemu guest=x86_64/qemu machine=pc machine=q35 "
#define OLD                                                                                                  \
    X86 "machine=pc-i440fx-2.0 machine=pc-i440fx-7.2 machine=pc-q35-2.12 machine=pc-q35-7.2 "                \
        "machine=pc-q35-7.1"
#define NEW                                                                                                  \
    X86 "machine=pc-i440fx-10.0 machine=pc-i440fx-7.2 machine=pc-q35-10.0 machine=pc-q35-9.2 "               \
        "machine=pc-q35-7.2"
#define HOST OLD " emulator=/usr/bin/kvm cpus=0-3 cpuset=0-7 numa=0-1 hugepages=2048/512 hugepages=1048576/0"

#define OS(attributes) "<os><type " attributes ">hvm</type></os>"
#define EMULATOR(path) "<devices><emulator>" path "</emulator></devices>"
#define PIN(cpus)      "<cputune><vcpupin vcpu='0' cpuset='0'/><emulatorpin cpuset='" cpus "'/></cputune>"
#define PAGES(mib, xml)                                                                                      \
    "<memory unit='MiB'>" mib "</memory><memoryBacking><hugepages>" xml "</hugepages></memoryBacking>"

static void load(struct domain *d, const char *type, const char *inside)
{
    char xml[1024];

    (void)snprintf(xml, sizeof xml, "<domain type='%s'><name>web1</name>%s</domain>", type, inside);
    assert_int_equal(domain_load(xml, strlen(xml), "test", d, NULL), 0);
}

static void check(const char *type, const char *inside, const char *offers, const char *missing)
{
    char why[512] = "";
    struct domain d;

    load(&d, type, inside);
    if (features_describe_first_missing(&d, offers, why, sizeof why) != (missing != NULL) ||
        (missing != NULL && strstr(why, missing) == NULL)) {
        fail_msg("%s: expected '%s', got '%s'", inside, missing != NULL ? missing : "", why);
    }
    assert_false(features_describe_first_missing(&d, "", why, sizeof why)); /* no report rules nothing out */
    domain_fini(&d);
}

static void the_error_names_the_feature_that_a_vm_needs_and_the_host_lacks(void **unused)
{
    static const char *const table[][2] = {
        {OS("arch='x86_64' machine='pc-q35-rhel8.6.0'"), "clusterctl vm set web1 machine=cluster"},
        {OS("machine='pc-i440fx-focal'"), "machine type 'pc-i440fx-focal' is not available"},
        {OS("arch='i686' machine='pc-q35-10.0'"), "machine type 'pc-q35-10.0'"},
        {OS("machine='pc-q35-7'"), "machine type 'pc-q35-7'"},
        {OS("machine='pc-q35-7.2'"), NULL},
        {OS("machine='q35'"), NULL},
        {OS(""), NULL},
        {OS("machine='pc-q35-10.0'") EMULATOR("/opt/qemu/bin/qemu"), NULL},
        {OS("machine='pc-q35-10.0'") EMULATOR("/usr/bin/qemu-system-x86_64-sev"), NULL},
        {OS("machine='pc-q35-10.0'") EMULATOR("/usr/bin/qemu-system-x86_64.sh"), NULL},
        {OS("machine='pc-q35-10.0'") EMULATOR("/usr/bin/qemu-system-x86_64"), "machine type"},
        {OS("machine='microvm'"), "'virsh capabilities': clusterctl vm edit web1"},
        {OS("arch='aarch64' machine='virt'"), "architecture 'aarch64' is not available; install QEMU"},
        {OS("arch='aarch64'") EMULATOR("/opt/qemu/bin/qemu"), NULL},
        {EMULATOR("/usr/libexec/qemu-kvm"), "emulator '/usr/libexec/qemu-kvm'"},
        {EMULATOR("/usr/bin/kvm"), NULL},
        {PIN("8-15"), "host CPU set '8-15'"},
        {PIN("5"), "host CPU set '5'"},
        {PIN("3-5"), NULL},
        {PIN("3-8"), "host CPU set '3-8'"},
        {PIN("3-8, ^8"), NULL},
        {PIN("9-x"), NULL},
        {PIN("99999999999999999999"), NULL},
        {"<vcpu cpuset='12'>1</vcpu>", "host CPU set '12'"},
        {"<vcpu placement='auto' cpuset='12'>1</vcpu>", NULL},
        {"<numatune><memory nodeset='0-1'/></numatune>", NULL},
        {"<numatune><memory nodeset='0'/><memnode cellid='0' nodeset='1-2'/></numatune>",
         "NUMA node set '1-2'"},
        {PAGES("1024", ""), NULL},
        {PAGES("1026", ""), "a pool of 1026 MiB of huge pages is not available"},
        {PAGES("1024", "<page size='2' unit='M'/>"), NULL},
        {PAGES("1024", "<page size='1' unit='G'/>"), "1024 MiB of huge pages of 1048576 KiB"},
        {PAGES("512", "<page size='2048'/><page size='4' nodeset='1'/>"), NULL},
        {PAGES("65536", "") "<devices><memory model='virtio-mem'/></devices>", NULL},
        {PAGES("4096", "<page size='2048' nodeset='1'/>"), NULL},
        {PAGES("512", "<page size='2048'/><page size='1' unit='G' nodeset='1'/>"),
         "pool of huge pages of 1048576"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        check("qemu", table[i][0], HOST, table[i][1]);
    }
    check("kvm", OS(""), HOST, "domain type 'kvm' is not available; enable virtualization");
    check("kvm", OS(""), HOST " guest=x86_64/kvm", NULL);
    check("qemu", OS("arch='aarch64' machine='virt'"), HOST " guest=aarch64/qemu", NULL);
    check("qemu", PIN("3-8"), OLD " cpus=0-3", NULL); /* without cgroups one CPU is enough */
}

#define BITS(n)    "<cpu><maxphysaddr mode='emulate' bits='" n "'/></cpu>"
#define TSC(hertz) "<clock><timer name='tsc' frequency='" hertz "'/></clock>"

static void a_host_must_support_the_vms_physical_address_bits_and_tsc_frequency(void **unused)
{
    static const char kvm_host[] = HOST " guest=x86_64/kvm phys-bits=43 fixed-tsc=2400000000";

    (void)unused;
    check("kvm", BITS("43"), kvm_host, NULL);
    check("kvm", BITS("46"), kvm_host, "physical address width '46'");
    check("kvm", TSC("2400500000"), kvm_host, NULL);
    check("kvm", TSC("2399000000"), kvm_host, "TSC frequency '2399000000'");
    check("qemu", TSC("2000000000"), kvm_host, NULL);
    check("kvm", TSC("2000000000"), HOST " guest=x86_64/kvm", NULL); /* this host scales the TSC */
}

static void the_newest_machine_type_that_all_hosts_support_is_chosen(void **unused)
{
    static const char *const table[][4] = {
        {"q35", NEW, NEW, "pc-q35-10.0"},
        {"q35", NEW, OLD, "pc-q35-7.2"},
        {"pc", OLD, NEW, "pc-i440fx-7.2"},
        {"pc", "", NEW, "pc-i440fx-10.0"},
        {"q35", OLD " machine=pc-q35-jammy", "", "pc-q35-7.2"},
        {"q35", X86 "machine=pc-q35-rhel8.6.0 machine=pc-q35-rhel9.4.0", "", "pc-q35-rhel9.4.0"},
        {"q35", X86 "machine=pc-q35-rhel9.4.0", OLD, ""},
        {"q35", "", "", ""},
    };
    char type[OFFER_SIZE];
    struct domain d;

    (void)unused;
    load(&d, "qemu", OS(""));
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        assert_int_equal(machine_find_newest_common_type(&d, table[i][0], &table[i][1], 2, type),
                         table[i][3][0] != '\0');
        assert_string_equal(type, table[i][3]);
    }
    domain_fini(&d);
}

static void redefining_a_vm_with_an_alias_like_q35_preserves_its_machine_type_version(void **unused)
{
    static const char *const table[][3] = {
        {OS("machine='q35'"), OS("machine='pc-q35-7.2'"), "pc-q35-7.2"},
        {OS(""), OS("machine='pc-i440fx-7.2'"), "pc-i440fx-7.2"},
        {OS("machine='pc'"), OS("machine='pc-q35-7.2'"), "pc"},
        {OS("machine='pc-q35-7.1'"), OS("machine='pc-q35-7.2'"), "pc-q35-7.1"},
        {OS("machine='pc-q35-7.2'"), OS("machine='q35'"), "pc-q35-7.2"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct domain given, stored;
        char type[OFFER_SIZE];

        load(&given, "qemu", table[i][0]);
        load(&stored, "qemu", table[i][1]);
        machine_resolve_alias_as_in_stored_xml(given.tree, stored.tree);
        machine_get_type_from_xml(given.tree, type);
        assert_string_equal(type, table[i][2]);
        domain_fini(&given);
        domain_fini(&stored);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_error_names_the_feature_that_a_vm_needs_and_the_host_lacks),
        cmocka_unit_test(a_host_must_support_the_vms_physical_address_bits_and_tsc_frequency),
        cmocka_unit_test(the_newest_machine_type_that_all_hosts_support_is_chosen),
        cmocka_unit_test(redefining_a_vm_with_an_alias_like_q35_preserves_its_machine_type_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
