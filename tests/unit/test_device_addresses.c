/*
 * libvirt assigns device addresses (such as PCI slots) and a VM generation ID when a VM starts. These tests
 * check that clusterd copies those values into the VM's stored domain XML. The stored addresses must also
 * survive later edits of the XML.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/addresses.h"
#include "domain/follow.h"
#include "domain/generation_id.h"
#include "domain/restore.h"

#define MACHINE(type, devices)                                                                               \
    "<domain><os><type machine='" type "'>hvm</type></os><devices>" devices "</devices></domain>"
#define VM(devices) MACHINE("pc-q35-7.2", devices)
#define AT(bus)     "<address type='pci' bus='" #bus "' slot='0'/>"
#define SLOT(slot)  "<address type='pci' bus='0' slot='" #slot "'/>"
#define NIC(id, address)                                                                                     \
    "<interface type='user'><mac address='52:54:00:00:00:0" #id "'/>" address "</interface>"
#define DISK(bus, address) "<disk><target dev='vda' bus='" bus "'/>" address "</disk>"
#define BALLOON(address)   "<memballoon model='virtio'>" address "</memballoon>"
#define ROOT               "<controller type='pci' index='0'/>"
#define PORT(index, address)                                                                                 \
    "<controller type='pci' model='pcie-root-port' index='" #index "'>" address "</controller>"
#define NEW_PORT             "<controller type='pci' model='pcie-root-port'/>"
#define SCSI(model, address) "<controller type='scsi' index='0' model='" model "'>" address "</controller>"
#define GENID(digit)         "<domain><genid>00000000-0000-0000-0000-00000000000" #digit "</genid></domain>"

static struct domain load(const char *xml)
{
    struct domain d;

    assert_int_equal(domain_load(xml, strlen(xml), "the XML", &d, NULL), RC_OK);
    return d;
}

/* Checks what becomes of `pending`, an edit of `current`. A second comparison must find nothing. */
static void check_pending(const char *current, const char *pending, const char *live, const char *expected)
{
    struct domain d = load(current), next = load(pending);

    for (int again = 0; again < 2; again++) {
        struct follow f = {.whole = true, .addresses = true, .generation_id = true};

        assert_int_equal(domain_update_from_live(&d, &next, live, &f, NULL), RC_OK);
        assert_string_equal(next.xml, expected);
        assert_true(again ? f.changed.len == 0 : f.only_assigned == (f.changed.len > 0));
        follow_fini(&f);
    }
    if (strcmp(current, pending) == 0) {
        assert_string_equal(d.xml, expected);
    }
    domain_fini(&d);
    domain_fini(&next);
}

static void check_stored(const char *defined, const char *live, const char *expected)
{
    check_pending(defined, defined, live, expected);
}

/* `expected` is NULL if the XML must stay as it is. */
static void check_edit(const char *stored, const char *edited, const char *expected)
{
    char *result;

    assert_int_equal(addresses_inherit(edited, stored, &result), RC_OK);
    assert_string_equal(result != NULL ? result : "", expected != NULL ? expected : "");
    free(result);
}

static void addresses_and_devices_that_libvirt_added_are_saved_in_the_definition(void **state)
{
    (void)state;
    check_stored(VM(NIC(A, "") NIC(2, "<address type='pci'/>")),
                 VM(ROOT NIC(2, AT(1)) NIC(a, AT(8)) BALLOON("<alias name='balloon0'/>" AT(2))),
                 VM(NIC(A, AT(8)) NIC(2, AT(1)) ROOT BALLOON(AT(2))));
    check_stored(VM(NEW_PORT PORT(1, "")), VM(PORT(1, SLOT(2)) PORT(2, SLOT(3)) PORT(3, SLOT(4))),
                 VM(PORT(2, SLOT(3)) PORT(1, SLOT(2)) PORT(3, SLOT(4))));
    check_stored(VM(SCSI("auto", "")), VM(SCSI("lsilogic", AT(1))), VM(SCSI("auto", "")));
}

static void a_stored_pci_address_is_replaced_only_if_the_running_vm_uses_another(void **state)
{
    (void)state;
    check_stored(VM(NIC(1, AT(10))), VM(NIC(1, AT(0x0a))), VM(NIC(1, AT(10))));
    check_stored(VM(NIC(1, AT(1)) NIC(2, AT(2))), VM(NIC(1, AT(2)) NIC(2, AT(1))),
                 VM(NIC(1, AT(2)) NIC(2, AT(1))));
}

static void saving_live_device_addresses_preserves_pending_edits_of_the_definition(void **state)
{
    const char *current = VM(DISK("virtio", "") NIC(1, "") SCSI("virtio-scsi", ""));
    const char *live = VM(DISK("virtio", AT(2)) NIC(1, AT(1)) SCSI("virtio-scsi", AT(3)));

    (void)state;
    check_pending(current, VM(DISK("sata", "") NIC(2, "") NIC(1, "")), live,
                  VM(DISK("sata", "") NIC(2, "") NIC(1, AT(1))));
    check_pending(current, VM(DISK("virtio", "") NIC(1, AT(2))), live, VM(DISK("virtio", "") NIC(1, AT(2))));
    check_pending(current, MACHINE("pc", NIC(1, "")), live, MACHINE("pc", NIC(1, "")));
}

static void edited_xml_without_device_addresses_inherits_the_stored_addresses(void **state)
{
    const char *stored = VM(NIC(1, AT(1)) NIC(2, AT(2)) ROOT SCSI("lsilogic", AT(3)));

    (void)state;
    check_edit(stored, VM(NIC(1, "") NIC(2, "")), stored);
    check_edit(stored, VM(NIC(2, "") SCSI("virtio-scsi", "")),
               VM(NIC(2, AT(2)) SCSI("virtio-scsi", "") ROOT));
    check_edit(stored, VM(NIC(2, AT(2)) ROOT), NULL);
    check_edit(stored, "<domain", NULL);
}

static void the_vm_generation_id_is_saved_from_the_live_xml_and_can_be_regenerated(void **state)
{
    struct domain d = load(GENID(1)), without = load("<domain/>");
    char before[40], after[40];

    (void)state;
    check_stored(GENID(1), GENID(2), GENID(2));
    check_stored("<domain><genid/></domain>", GENID(2), GENID(2));
    check_pending(GENID(1), "<domain/>", GENID(2), "<domain/>");
    generation_id_get(d.tree, before);
    generation_id_renew(d.tree);
    generation_id_get(d.tree, after);
    assert_int_equal(strlen(after), 36);
    assert_string_not_equal(before, after);
    generation_id_renew(without.tree);
    assert_null(generation_id_find(without.tree));
    domain_fini(&d);
    domain_fini(&without);
}

static void an_edit_cannot_bring_back_an_old_generation_id(void **state)
{
    AUTO_FREE char *from_old = generation_id_keep(GENID(2), GENID(1));
    AUTO_FREE char *from_empty = generation_id_keep(GENID(2), "<domain><genid/></domain>");

    (void)state;
    assert_string_equal(from_old, GENID(2));
    assert_string_equal(from_empty, GENID(2));
    assert_null(generation_id_keep(GENID(2), GENID(2)));
    assert_null(generation_id_keep(GENID(2), "<domain/>"));
    assert_null(generation_id_keep("<domain/>", GENID(1)));
}

#define RESTORED(id)                                                                                         \
    "<domain><metadata><r:restore xmlns:r='https://clusterd.invalid/xml/restore/1' id='" id                  \
    "'/></metadata></domain>"

static void check_restore_id(const char *old_xml, const char *new_xml, const char *expected)
{
    AUTO_FREE char *kept = restore_keep_id(old_xml, new_xml);
    char id[RESTORE_ID_SIZE];

    assert_non_null(kept);
    restore_read_id(kept, id);
    assert_string_equal(id, expected);
}

static void an_edit_cannot_change_the_restore_id(void **state)
{
    (void)state;
    check_restore_id(RESTORED("a"), "<domain/>", "a");
    check_restore_id(RESTORED("a"), RESTORED("b"), "a");
    check_restore_id("<domain/>", RESTORED("b"), "");
    assert_null(restore_keep_id(RESTORED("a"), RESTORED("a")));
}

#define BOOT(order) "<boot order='" #order "'/>"
#define DRIVE(target, boot)                                                                                  \
    "<disk type='file' device='disk'><source file='/v/" target "'/><target dev='" target "'/>" boot "</"     \
    "disk>"
#define CDROM(boot) "<disk type='file' device='cdrom'><target dev='sdc'/><readonly/>" boot "</disk>"

/* `expected` lists the drives after vda is restored, with their boot positions. */
static void check_restored_boot_order(const char *point_xml, const char *present_xml, const char *expected)
{
    struct domain point = load(point_xml), present = load(present_xml);
    struct buf notes = BUF_INIT;
    char found[100] = "";
    size_t len = 0;

    assert_int_equal(restore_match_drives(&present, &point, (const char *const[]){"vda", NULL}, &notes, NULL),
                     RC_OK);
    assert_int_equal(domain_renew(&present), RC_OK);
    for (size_t i = 0; i < present.n_disks; i++) {
        const char *target = present.disks[i].target, *drive, *order;
        char attribute[20];

        (void)snprintf(attribute, sizeof attribute, "dev=\"%s\"", target);
        drive = strstr(present.xml, attribute);
        assert_non_null(drive);
        order = strstr(drive, "order=\"");
        order = order != NULL && order < strstr(drive, "</disk>") ? order + strlen("order=\"") : "";
        len += (size_t)snprintf(found + len, sizeof found - len, "%s=%.1s ", target, order);
    }
    assert_string_equal(found, expected);
    buf_fini(&notes);
    domain_fini(&point);
    domain_fini(&present);
}

static void a_restored_boot_disk_returns_to_the_boot_order(void **state)
{
    const char *point = VM(DRIVE("vda", BOOT(1)) CDROM(BOOT(2)));

    (void)state;
    check_restored_boot_order(point, VM(CDROM(BOOT(2))), "sdc=2 vda=1 ");
    check_restored_boot_order(point, VM(CDROM(BOOT(1))), "sdc=2 vda=1 ");
    check_restored_boot_order(point, VM(DRIVE("sda", BOOT(1)) CDROM(BOOT(2))), "sdc=3 vda=1 ");
    check_restored_boot_order(point, VM(DRIVE("vda", "") DRIVE("vdb", BOOT(1)) CDROM(BOOT(2))),
                              "vda=1 sdc=3 ");
    check_restored_boot_order(VM(DRIVE("vda", "")), VM(CDROM(BOOT(1))), "sdc=2 vda=1 ");
    check_restored_boot_order(point, VM(CDROM("")), "sdc= vda= ");
    check_restored_boot_order(point, VM(DRIVE("vda", "") CDROM(BOOT(1))),
                              "vda= sdc=1 "); /* the operator's choice */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_and_devices_that_libvirt_added_are_saved_in_the_definition),
        cmocka_unit_test(a_stored_pci_address_is_replaced_only_if_the_running_vm_uses_another),
        cmocka_unit_test(saving_live_device_addresses_preserves_pending_edits_of_the_definition),
        cmocka_unit_test(edited_xml_without_device_addresses_inherits_the_stored_addresses),
        cmocka_unit_test(the_vm_generation_id_is_saved_from_the_live_xml_and_can_be_regenerated),
        cmocka_unit_test(an_edit_cannot_bring_back_an_old_generation_id),
        cmocka_unit_test(an_edit_cannot_change_the_restore_id),
        cmocka_unit_test(a_restored_boot_disk_returns_to_the_boot_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
