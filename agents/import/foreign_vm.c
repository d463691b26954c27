#include "import/foreign_vm.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/rc.h"
#include "domain/domain.h"

#define MAC_DIGITS     12
#define FIRST_PCI_SLOT 32
#define SLOT_MAX       8191

struct foreign_disk *foreign_add_disk(struct foreign_vm *vm, struct err *e)
{
    if (vm->disks == FOREIGN_DISKS_MAX) {
        (void)err_set(e, RC_BAD_INPUT, "the VM has more than %d disks", FOREIGN_DISKS_MAX);
        return NULL;
    }
    return &vm->disk[vm->disks++];
}

struct foreign_nic *foreign_add_nic(struct foreign_vm *vm, struct err *e)
{
    if (vm->nics == FOREIGN_NICS_MAX) {
        (void)err_set(e, RC_BAD_INPUT, "the VM has more than %d network adapters", FOREIGN_NICS_MAX);
        return NULL;
    }
    return &vm->nic[vm->nics++];
}

void foreign_add_medium(struct foreign_vm *vm, const struct foreign_disk *medium)
{
    if (vm->media == FOREIGN_MEDIA_MAX) {
        foreign_note(vm, "only the first %d ISO images are imported", FOREIGN_MEDIA_MAX);
        return;
    }
    vm->medium[vm->media++] = *medium;
}

void foreign_note(struct foreign_vm *vm, const char *format, ...)
{
    char text[sizeof vm->note[0]];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    for (unsigned i = 0; i < vm->notes; i++) {
        if (strcmp(vm->note[i], text) == 0) {
            return;
        }
    }
    if (vm->notes < FOREIGN_NOTES_MAX) {
        memcpy(vm->note[vm->notes++], text, sizeof text);
    }
}

bool foreign_parse_number(const char *text, uint64_t max, uint64_t *out)
{
    size_t digits = strspn(text, "0123456789");

    if (digits == 0 || digits > 19 || text[digits] != '\0' || strtoull(text, NULL, 10) > max) {
        return false;
    }
    *out = strtoull(text, NULL, 10);
    return true;
}

void foreign_unescape(char *text, char escape)
{
    char *to = text;

    for (; *text != '\0'; text++) {
        if (*text == escape && isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2]) &&
            strncmp(text + 1, "00", 2) != 0) {
            const char digits[] = {text[1], text[2], '\0'};

            *to++ = (char)strtoul(digits, NULL, 16);
            text += 2;
        } else {
            *to++ = *text;
        }
    }
    *to = '\0';
}

bool foreign_matches(const char *text, const char *pattern)
{
    return fnmatch(pattern, printable(text).text, FNM_CASEFOLD | FNM_EXTMATCH) == 0;
}

void foreign_set_os(struct foreign_vm *vm, const char *os)
{
    static const struct {
        const char *pattern;
        enum foreign_guest guest;
        bool is_legacy;
    } systems[] = {
        {"@(win@(31|95|98|me|nt|2000|xp|net)|whistler|nt4)*", FOREIGN_WINDOWS, true},
        {"*windows?([ _])?(server )@(3|95|98|me|nt|2000|2003|xp)*", FOREIGN_WINDOWS, true},
        {"@(win|longhorn|*windows)*", FOREIGN_WINDOWS, false},
        {"*@(linux|debian|ubuntu|rhel|red?( )hat|centos|fedora|suse|sles|photon|coreos|flatcar)*",
         FOREIGN_LINUX, false},
        {"@(dos|ms?(-)dos|freedos|os?(/)2|ecomstation|netware|openserver|unixware)*", FOREIGN_OTHER, true},
        {"*@(bsd|solaris|darwin|mac?( )os|vmkernel|esx|qnx)*", FOREIGN_OTHER, false},
        {"@(oracle|rocky|alma|gentoo|mandr|asianux|nld|oes|sjds|rhcos)*", FOREIGN_LINUX, false},
    };

    vm->os = printable(os);
    for (size_t i = 0; i < sizeof systems / sizeof *systems; i++) {
        if (foreign_matches(os, systems[i].pattern)) {
            vm->guest = systems[i].guest;
            vm->is_legacy = systems[i].is_legacy;
            return;
        }
    }
}

void foreign_set_uuid(struct foreign_vm *vm, const char *text)
{
    char bare[64], uuid[sizeof vm->uuid];

    text += *text == '{';
    (void)snprintf(bare, sizeof bare, "%.*s", (int)strcspn(text, "}"), text);
    /* In SMBIOS, all zeros and all ones mean that there is no UUID. */
    if (domain_uuid(bare, uuid) && uuid[strspn(uuid, "0-")] != '\0' && uuid[strspn(uuid, "f-")] != '\0') {
        memcpy(vm->uuid, uuid, sizeof uuid);
    }
}

/* VMware states the bytes of the SMBIOS table, and libvirt the value that guests read from them. Windows
 * always reads the first three fields as little-endian. Other guests do so with SMBIOS 2.7, from hardware
 * version 13. */
void foreign_set_vmware_uuid(struct foreign_vm *vm, const char *text, unsigned long hardware_version,
                             const char *smbios_2_7)
{
    bool has_smbios_2_7 = hardware_version >= 13 && strcasecmp(smbios_2_7, "false") != 0;
    char stated[sizeof vm->uuid];

    foreign_set_uuid(vm, text);
    if (vm->uuid[0] == '\0' || (vm->guest != FOREIGN_WINDOWS && !has_smbios_2_7)) {
        return;
    }
    memcpy(stated, vm->uuid, sizeof stated);
    (void)snprintf(vm->uuid, sizeof vm->uuid, "%.2s%.2s%.2s%.2s-%.2s%.2s-%.2s%.2s%.18s", stated + 6,
                   stated + 4, stated + 2, stated, stated + 11, stated + 9, stated + 16, stated + 14,
                   stated + 18);
    foreign_note(vm, "the guest reads VMware's BIOS UUID %s in another byte order, as %s", stated, vm->uuid);
}

void foreign_set_model(struct foreign_nic *nic, const char *name)
{
    /* An OVF may list several. */
    static const char *const models[] = {"vmxnet3", "virtio", "e1000e", "e1000", "rtl8139"};

    for (size_t i = 0; i < sizeof models / sizeof *models; i++) {
        if (strcasestr(name, models[i]) != NULL) {
            nic->model = models[i];
            return;
        }
    }
    nic->model = *name == '\0' || foreign_matches(name, "@(pcnet*|vlance|vmxnet|Am79C*)") ? "pcnet" : "e1000";
}

int foreign_set_mac(struct foreign_nic *nic, const char *text, struct err *e)
{
    char mac[sizeof nic->mac] = "00:00:00:00:00:00";
    unsigned digits = 0;
    const char *p = text;

    if (*text == '\0') {
        return RC_OK;
    }
    for (; *p != '\0'; p++) {
        if (isxdigit((unsigned char)*p) && digits < MAC_DIGITS) {
            mac[digits + digits / 2] = (char)tolower((unsigned char)*p);
            digits++;
        } else if (strchr(":-.", *p) == NULL) {
            break;
        }
    }
    if (*p != '\0' || digits != MAC_DIGITS || strchr("13579bdf", mac[1]) != NULL) {
        (void)err_set(e, RC_BAD_INPUT, "'%s' is not a unicast MAC address", printable(text).text);
        err_hint(e, "correct the address in the file, or delete it");
        return RC_BAD_INPUT;
    }
    memcpy(nic->mac, mac, sizeof mac);
    return RC_OK;
}

void foreign_set_slot(struct foreign_nic *nic, const char *pci_slot_number)
{
    uint64_t number;

    /* The upper bits select a function of the bridge, whose number the guest adds: 1184 is ens161. */
    if (foreign_parse_number(pci_slot_number, SLOT_MAX, &number)) {
        nic->slot = (unsigned)(number % 1024 + number / 1024);
    }
}

static bool slot_is_taken(const struct foreign_vm *vm, unsigned slot)
{
    for (unsigned i = 0; i < vm->nics; i++) {
        if (vm->nic[i].slot == slot) {
            return true;
        }
    }
    return false;
}

/* VMware fills the first function of its four PCIe bridges, then the second: 160, 192, 224, 256, 161, … */
static unsigned nth_slot(bool is_pcie, unsigned n)
{
    return is_pcie ? 160 + n % 4 * 32 + n / 4 : FIRST_PCI_SLOT + n;
}

void foreign_assign_vmware_slots(struct foreign_vm *vm, bool has_pcie_storage_controller)
{
    for (unsigned i = 0; i < vm->nics; i++) {
        bool is_pcie = !foreign_matches(vm->nic[i].model, "@(e1000|pcnet)");
        unsigned n = is_pcie && has_pcie_storage_controller;

        if (vm->nic[i].slot != 0) {
            continue;
        }
        while (slot_is_taken(vm, nth_slot(is_pcie, n))) {
            n++;
        }
        vm->nic[i].slot = nth_slot(is_pcie, n);
    }
}

static bool is_before(const struct foreign_disk *a, const struct foreign_disk *b)
{
    if (a->bus != b->bus) {
        return a->bus < b->bus;
    }
    return a->controller != b->controller ? a->controller < b->controller : a->unit < b->unit;
}

/* QEMU would not start with two devices at one address. */
static void drop_repeated_place(const struct foreign_vm *vm, struct foreign_nic *nic)
{
    for (const struct foreign_nic *other = vm->nic; other < nic; other++) {
        if (other->pci_bus == nic->pci_bus && other->pci_device == nic->pci_device) {
            nic->pci_bus = nic->pci_device = 0;
        }
    }
}

int foreign_finish(struct foreign_vm *vm, struct err *e)
{
    bool has_boot_disk = false;

    if (vm->disks == 0) {
        return err_set(e, RC_BAD_INPUT, "the VM has no disk");
    }
    if (strncasecmp(vm->os.text, "arm", 3) == 0) {
        return err_set(e, RC_BAD_INPUT, "the guest '%s' is for ARM CPUs", vm->os.text);
    }
    for (unsigned i = 0; i < vm->disks; i++) { /* an insertion sort, because it is stable */
        struct foreign_disk disk = vm->disk[i];
        unsigned at = i;

        for (; at > 0 && is_before(&disk, &vm->disk[at - 1]); at--) {
            vm->disk[at] = vm->disk[at - 1];
        }
        vm->disk[at] = disk;
        has_boot_disk = has_boot_disk || disk.boots;
    }
    vm->disk[0].boots = vm->disk[0].boots || !has_boot_disk;
    vm->boot_disk_is_guessed = !has_boot_disk;
    for (struct foreign_nic *nic = vm->nic; nic < vm->nic + vm->nics; nic++) {
        drop_repeated_place(vm, nic);
        /* Newer guests may lack a driver for VMware's default adapter, but all have one for e1000. */
        if (!vm->is_legacy && strcmp(nic->model, "pcnet") == 0) {
            nic->model = "e1000";
        }
    }
    return RC_OK;
}
