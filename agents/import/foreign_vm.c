#include "import/foreign_vm.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/rc.h"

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

bool foreign_os_is_windows(const char *os)
{
    return strncasecmp(os, "win", 3) == 0 || strcasestr(os, "windows") != NULL;
}

void foreign_set_model(struct foreign_nic *nic, const char *name)
{
    /* An OVF may list several. Guests with older models, such as vlance, also have a driver for e1000. */
    static const char *const models[] = {"vmxnet3", "virtio", "e1000e"};

    for (size_t i = 0; i < sizeof models / sizeof *models; i++) {
        if (strcasestr(name, models[i]) != NULL) {
            nic->model = models[i];
            return;
        }
    }
    nic->model = "e1000";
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
        bool is_pcie = strcmp(vm->nic[i].model, "e1000") != 0;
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
    return RC_OK;
}
