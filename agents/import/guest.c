#include "import/guest.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "import/partitions.h"

void guest_describe_single_image(struct package *p)
{
    struct foreign_disk *disk = &p->vm.disk[0];
    struct foreign_nic *nic = &p->vm.nic[0];

    p->format = p->image[0].format;
    p->is_single_image = true;
    p->vm.disks = p->vm.nics = 1;
    disk->boots = true;
    if (strcmp(p->format, "vmdk") == 0) {
        disk->bus = FOREIGN_SCSI;
        disk->on_pvscsi = true;
        nic->model = "vmxnet3";
        foreign_assign_vmware_slots(&p->vm, true);
    } else if (strcmp(p->format, "vdi") == 0) {
        disk->bus = FOREIGN_SATA;
        *nic = (struct foreign_nic){.model = "e1000", .pci_device = 3};
    } else if (strcmp(p->format, "vhdx") == 0 || strcmp(p->format, "vpc") == 0 || p->image[0].is_fixed_vhd) {
        disk->bus = FOREIGN_SATA;
        nic->model = "e1000e";
    } else {
        disk->bus = FOREIGN_VIRTIO;
        nic->model = "virtio";
    }
}

/* Learns nothing if the disk cannot be read. The copy then reports why. */
static struct partition_facts inspect_partitions(const char *source)
{
    uint8_t start[PARTITIONS_SIZE] = {0};
    AUTO_CLOSE int fd = memfd_create("partitions", MFD_CLOEXEC);
    AUTO_FREE char *input = NULL;
    char output[64], block_size[32];

    (void)snprintf(output, sizeof output, "of=/proc/%d/fd/%d", (int)getpid(), fd);
    (void)snprintf(block_size, sizeof block_size, "bs=%d", PARTITIONS_SIZE);
    if (source == NULL || fd < 0 || asprintf(&input, "if=%s", source) < 0) {
        input = NULL;
        return (struct partition_facts){0};
    }
    if (program_run_with_timeout(
            (const char *[]){"qemu-img", "dd", block_size, "count=1", input, output, NULL}, 60, NULL) !=
            RC_OK ||
        pread(fd, start, sizeof start, 0) < 0) {
        return (struct partition_facts){0};
    }
    return partitions_inspect(start);
}

static enum partition_boot rate_disk(const struct partition_facts *facts, enum foreign_firmware firmware)
{
    if (firmware == FOREIGN_FIRMWARE_UNKNOWN) {
        return MAX(facts->bios, facts->uefi);
    }
    return firmware == FOREIGN_BIOS ? facts->bios : facts->uefi;
}

/* Unless the operator or the file names a disk, this is the first of those that are most likely to boot. */
static unsigned choose_boot_disk(const struct package *p)
{
    enum partition_boot best = PARTITIONS_NO_BOOT;
    unsigned boot = 0;

    if (p->boot_disk >= 1 && p->boot_disk <= p->vm.disks) {
        return p->boot_disk - 1;
    }
    while (!p->vm.disk[boot].boots) {
        boot++;
    }
    if (!p->vm.boot_disk_is_guessed || p->vm.disks == 1) {
        return boot;
    }
    for (unsigned i = 0; i < p->vm.disks && best != PARTITIONS_BOOTABLE; i++) {
        const struct partition_facts facts = inspect_partitions(p->image[i].source);

        if (rate_disk(&facts, p->vm.firmware) > best) {
            best = rate_disk(&facts, p->vm.firmware);
            boot = i;
        }
    }
    return boot;
}

void guest_inspect_disks(struct package *p)
{
    struct foreign_vm *vm = &p->vm;
    const unsigned boot = choose_boot_disk(p);
    struct partition_facts facts;

    for (unsigned i = 0; i < vm->disks; i++) {
        vm->disk[i].boots = i == boot;
    }
    if (p->image[boot].may_be_no_disk) {
        foreign_note(vm, "warning: " UNTRUSTED_IMAGE_NO_DISK);
    }
    if (vm->guest != FOREIGN_GUEST_UNKNOWN && vm->firmware != FOREIGN_FIRMWARE_UNKNOWN) {
        return;
    }
    facts = inspect_partitions(p->image[boot].source);
    if (vm->guest == FOREIGN_GUEST_UNKNOWN && (facts.is_windows || facts.is_linux)) {
        vm->guest = facts.is_windows ? FOREIGN_WINDOWS : FOREIGN_LINUX;
    }
    if (vm->firmware == FOREIGN_FIRMWARE_UNKNOWN && (facts.needs_uefi || facts.needs_bios)) {
        vm->firmware = facts.needs_uefi ? FOREIGN_UEFI : FOREIGN_BIOS;
    }
}
