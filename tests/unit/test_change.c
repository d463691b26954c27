/*
 * Tests the comparison and resizing of VM definitions (libvirt domain XML). Each difference between two
 * definitions gets a short description, such as "disk vdb added". Setting the memory size or vCPU count also
 * updates dependent elements, such as the NUMA cell and the CPU topology.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/change.h"
#include "domain/size.h"
#include "domain/xml_read.h"

#define DOMAIN(size, devices)                                                                                \
    "<domain type='kvm'><name>web1</name><uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid>" size             \
    "<devices>" devices "</devices></domain>"
#define SIZE               "<memory unit='MiB'>1024</memory><vcpu>2</vcpu>"
#define DISK(target, file) "<disk type='file'><source file='/v/" file "'/><target dev='" target "'/></disk>"
#define DRIVE(source)      "<disk type='file' device='cdrom'>" source "<target dev='sda'/></disk>"
#define CARD(mac, net)                                                                                       \
    "<interface type='network'><mac address='" mac "'/><source network='" net "'/></interface>"

static struct domain read_domain(const char *xml)
{
    struct err err = ERR_INIT;
    struct domain d;
    xmlDoc *tree = xml_read(xml, strlen(xml), "domain XML", &err);

    assert_non_null(tree);
    assert_int_equal(domain_read(&d, tree, true), 0);
    return d;
}

/* The texts of all changes, with a comma between. */
static void differ(const char *was, const char *is, const char *texts)
{
    struct domain a = read_domain(was), b = read_domain(is);
    static struct domain_changes all;
    char said[1024] = "";

    domain_list_changes(&a, &b, &all);
    for (unsigned i = 0; i < all.n; i++) {
        size_t len = strlen(said);

        (void)snprintf(said + len, sizeof said - len, "%s%s", i > 0 ? ", " : "", all.v[i].text);
    }
    assert_string_equal(said, texts);
    domain_fini(&a);
    domain_fini(&b);
}

static void a_domain_xml_diff_names_each_added_removed_or_changed_device(void **unused)
{
    (void)unused;
    differ(DOMAIN(SIZE, DISK("vda", "a")), DOMAIN(SIZE, DISK("vda", "a") DISK("vdb", "b")), "disk vdb added");
    differ(DOMAIN(SIZE, DISK("vda", "a") DISK("vdb", "b")), DOMAIN(SIZE, DISK("vdb", "c")),
           "disk vda removed, disk vdb changed");
    differ(DOMAIN(SIZE, DRIVE("<source file='/v/i.iso'/>")), DOMAIN(SIZE, DRIVE("")),
           "medium in sda changed");
    differ(DOMAIN(SIZE, CARD("52:54:00:00:00:0a", "a")),
           DOMAIN(SIZE, CARD("52:54:00:00:00:0A", "b") CARD("52:54:00:00:00:0c", "b")),
           "network card 52:54:00:00:00:0A changed, network card 52:54:00:00:00:0c added");
    differ(DOMAIN(SIZE "<clock offset='utc'/>", "<rng/>"), DOMAIN(SIZE "<clock offset='localtime'/>", ""),
           "<rng> removed, <clock> changed");
}

static void equivalent_domain_xml_in_another_notation_is_not_reported_as_changed(void **unused)
{
    (void)unused;
    differ(DOMAIN(SIZE, DISK("vda", "a")),
           DOMAIN("<memory unit='KiB'> 1048576 </memory><currentMemory unit='GiB'>1</currentMemory>\n"
                  "<vcpu current='2'>2</vcpu>",
                  "<!-- the first -->\n" DISK("vda", "a")),
           "");
    differ(DOMAIN(SIZE, "<disk type='file' device='disk'><target dev='vda' bus='virtio'/></disk>"),
           DOMAIN(SIZE, "<disk device='disk' type='file'><target bus='virtio' dev='vda'/><alias name='x'/>"
                        "<address type='pci' slot='0x04'/></disk>"),
           "");
    differ(DOMAIN(SIZE, CARD("52:54:00:00:00:0a", "a")), DOMAIN(SIZE, CARD("52:54:00:00:00:0A", "a")), "");
}

/* Only the current size can change while the VM runs. */
static void changes_to_current_and_maximum_memory_are_reported_separately(void **unused)
{
    (void)unused;
    differ(DOMAIN(SIZE, ""), DOMAIN("<memory unit='GiB'>4</memory><vcpu>4</vcpu>", ""),
           "memory 1024 -> 4096 MiB, cpus 2 -> 4");
    differ(DOMAIN(SIZE, ""), DOMAIN("<memory unit='MiB'>512</memory><vcpu>2</vcpu>", ""),
           "maximum memory 1024 -> 512 MiB, memory 1024 -> 512 MiB");
    differ(DOMAIN(SIZE, ""),
           DOMAIN("<memory unit='MiB'>1024</memory><currentMemory unit='MiB'>768</currentMemory>"
                  "<vcpu current='1'>2</vcpu>",
                  ""),
           "memory 1024 -> 768 MiB, cpus 2 -> 1");
}

/* ---- new sizes ---- */

static void becomes(const char *size, uint64_t mib, uint32_t cpus, const char *after)
{
    char xml[1024];
    struct err err = ERR_INIT;
    struct domain d;

    (void)snprintf(xml, sizeof xml, "<domain><uuid>u</uuid>%s</domain>", size);
    d = read_domain(xml);
    if (mib > 0) {
        assert_int_equal(domain_set_memory(&d, mib, &err), 0);
    }
    if (cpus > 0) {
        assert_int_equal(domain_set_cpus(&d, cpus, &err), 0);
    }
    assert_int_equal(domain_renew(&d), 0);
    if (strstr(d.xml, after) == NULL) {
        fail_msg("'%s' is not in '%s'", after, d.xml);
    }
    domain_fini(&d);
}

static void resizing_memory_updates_current_memory_max_memory_and_the_numa_cell(void **unused)
{
    (void)unused;
    becomes("<memory>1048576</memory>", 4096, 0,
            "<memory unit=\"MiB\">4096</memory><currentMemory unit=\"MiB\">4096</currentMemory>");
    becomes("<memory unit='GiB'>8</memory><currentMemory unit='GiB'>4</currentMemory>", 6144, 0,
            "<memory unit=\"GiB\">8</memory><currentMemory unit=\"MiB\">6144</currentMemory>");
    becomes("<maxMemory slots='4' unit='GiB'>2</maxMemory><memory unit='GiB'>1</memory>"
            "<cpu><numa><cell id='0' cpus='0' memory='1' unit='GiB'/></numa></cpu>",
            3072, 0, "<maxMemory slots=\"4\" unit=\"MiB\">3072</maxMemory>");
    becomes(
        "<memory unit='GiB'>1</memory><cpu><numa><cell id='0' cpus='0' memory='1' unit='GiB'/></numa></cpu>",
        3072, 0, "memory=\"3072\" unit=\"MiB\"");
}

static void changing_the_vcpu_count_adjusts_the_cpu_topology(void **unused)
{
    (void)unused;
    becomes("<memory>1</memory>", 0, 4, "<vcpu>4</vcpu>");
    becomes("<vcpu current='2'>8</vcpu>", 0, 4, "<vcpu current=\"4\">8</vcpu>");
    becomes("<vcpu current='2'>8</vcpu>", 0, 12, "<vcpu>12</vcpu>");
    becomes("<vcpu>2</vcpu><cpu><topology sockets='1' dies='1' cores='1' threads='2'/></cpu>", 0, 8,
            "sockets=\"1\" dies=\"1\" cores=\"4\" threads=\"2\"");
    becomes("<vcpu>4</vcpu><cpu><topology sockets='2' cores='1' threads='2'/></cpu>", 0, 3,
            "sockets=\"1\" cores=\"3\" threads=\"1\"");
    becomes("<vcpu>1</vcpu><cpu><numa><cell id='0' cpus='0' memory='1'/></numa></cpu>", 0, 3, "cpus=\"0-2\"");
}

static void resizing_a_vm_with_several_numa_cells_is_refused(void **unused)
{
    struct domain d = read_domain("<domain><name>a</name><memory>2</memory><vcpu>2</vcpu><cpu><numa>"
                                  "<cell id='0' cpus='0'/><cell id='1' cpus='1'/></numa></cpu></domain>");
    struct err err = ERR_INIT;

    (void)unused;
    assert_int_equal(domain_set_memory(&d, 4, &err), RC_REFUSED);
    assert_int_equal(domain_set_cpus(&d, 4, &err), RC_REFUSED);
    assert_non_null(strstr(err.hint, "vm edit a"));
    domain_fini(&d);
}

static void memory_sizes_are_parsed_with_their_units(void **unused)
{
    static const char *const wrong[] = {"", "G", "0", "-1", "4X", "1.5", "99999999999999999999", "65T"};
    uint64_t mib = 0;

    (void)unused;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_false(size_parse_memory(wrong[i], &mib));
    }
    assert_true(size_parse_memory("4G", &mib) && mib == 4096);
    assert_true(size_parse_memory("4 GiB", &mib) && mib == 4096);
    assert_true(size_parse_memory("1.5G", &mib) && mib == 1536);
    assert_true(size_parse_memory("4096", &mib) && mib == 4096);
    assert_true(size_parse_memory("4096m", &mib) && mib == 4096);
    assert_true(size_parse_memory("1GB", &mib) && mib == 954);
}

static void searching_a_list_of_vm_changes_does_not_match_a_partial_description(void **unused)
{
    struct change_list list = {.more = 0};
    char why[CHANGE_LIST_SIZE], text[32];

    (void)unused;
    change_list_add(&list, "disk vdb removed", "it is busy; try later");
    change_list_add(&list, "cpus 2 -> 4", "");
    assert_string_equal(list.text, "disk vdb removed (it is busy, try later); cpus 2 -> 4");
    assert_true(change_is_listed(list.text, "disk vdb removed", why));
    assert_string_equal(why, "it is busy, try later");
    assert_true(change_is_listed(list.text, "cpus 2 -> 4", why));
    assert_string_equal(why, "");
    assert_false(change_is_listed(list.text, "cpus 2 -> 40", why));
    assert_false(change_is_listed(list.text, "disk vdb", why));
    assert_false(change_is_listed(NULL, "disk vdb", why));
    for (unsigned i = 0; i < 40; i++) {
        (void)snprintf(text, sizeof text, "disk vd%u removed", i);
        change_list_add(&list, text, "");
    }
    change_list_append_omitted_count(&list, 2);
    assert_non_null(strstr(list.text, " more"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_domain_xml_diff_names_each_added_removed_or_changed_device),
        cmocka_unit_test(equivalent_domain_xml_in_another_notation_is_not_reported_as_changed),
        cmocka_unit_test(changes_to_current_and_maximum_memory_are_reported_separately),
        cmocka_unit_test(resizing_memory_updates_current_memory_max_memory_and_the_numa_cell),
        cmocka_unit_test(changing_the_vcpu_count_adjusts_the_cpu_topology),
        cmocka_unit_test(resizing_a_vm_with_several_numa_cells_is_refused),
        cmocka_unit_test(memory_sizes_are_parsed_with_their_units),
        cmocka_unit_test(searching_a_list_of_vm_changes_does_not_match_a_partial_description),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
