/* foreign_vm.h - a VM of another hypervisor, as its VMX or OVF file describes it. No I/O. */
#ifndef CLUSTERD_AGENTS_FOREIGN_VM_H
#define CLUSTERD_AGENTS_FOREIGN_VM_H

#include <limits.h>
#include <stdint.h>

#include "common/err.h"
#include "disk/untrusted_files.h"

#define FOREIGN_DISKS_MAX      40
#define FOREIGN_NICS_MAX       10 /* as in VMware */
#define FOREIGN_MEDIA_MAX      4
#define FOREIGN_NOTES_MAX      64
#define FOREIGN_CPUS_MAX       1024
#define FOREIGN_MEMORY_MIB_MAX (UINT64_C(1) << 25)
#define FOREIGN_DISK_BYTES_MAX (UINT64_C(1) << 46)

/* In the order in which VMware's BIOS looks for a boot disk. */
enum foreign_bus {
    FOREIGN_IDE,
    FOREIGN_SCSI,
    FOREIGN_SATA,
    FOREIGN_NVME,
    FOREIGN_VIRTIO,
    FOREIGN_VIRTIO_SCSI
};
enum foreign_firmware { FOREIGN_FIRMWARE_UNKNOWN, FOREIGN_BIOS, FOREIGN_UEFI, FOREIGN_SECURE_BOOT };
enum foreign_guest { FOREIGN_GUEST_UNKNOWN, FOREIGN_LINUX, FOREIGN_WINDOWS, FOREIGN_OTHER };
enum foreign_clock { FOREIGN_CLOCK_UNKNOWN, FOREIGN_UTC, FOREIGN_LOCAL_TIME };

struct foreign_disk {
    char file[1024]; /* untrusted, so only for untrusted_files_find(); "" for an empty disk */
    enum foreign_bus bus;
    bool on_pvscsi, boots;
    bool independent; /* of snapshots */
    unsigned controller, unit;
    /* Only an OVF states these; otherwise they are 0. */
    uint64_t capacity, file_size, chunk_size;
    bool gzip;
};

struct foreign_nic {
    struct printable network;
    struct printable connection; /* the kind of network, such as "pvn" or "Internal"; may be "" */
    bool isolated;               /* the network did not reach beyond its host */
    const char *model;           /* static; the closest model of libvirt */
    char mac[18];                /* "" if unknown */
    /* At most one of these is not 0. They decide the interface's name in a Linux guest. */
    unsigned slot;       /* ensSLOT */
    unsigned pci_device; /* enp0sDEVICE */
    unsigned pci_bus;    /* enpBUSs0 */
    bool disconnected;
};

struct foreign_vm {
    struct printable name, os; /* os: VMware's identifier, such as debian12-64, or free text */
    uint64_t cpus, memory_mib; /* 0 if unknown */
    enum foreign_firmware firmware;
    uint64_t cores, threads; /* per socket and per core; 0 if unknown */
    enum foreign_guest guest;
    bool is_legacy; /* the guest has no drivers for SATA and PCI Express */
    enum foreign_clock clock;
    char uuid[40]; /* as the guest reads it; "" if unknown */
    bool has_tpm, has_cdrom;
    bool boot_disk_is_guessed;
    struct foreign_disk medium[FOREIGN_MEDIA_MAX]; /* the ISO images in its CD drives */
    unsigned media;
    struct foreign_disk disk[FOREIGN_DISKS_MAX];
    unsigned disks;
    struct foreign_nic nic[FOREIGN_NICS_MAX];
    unsigned nics;
    char note[FOREIGN_NOTES_MAX][320]; /* what the operator should know, such as a device that is left out */
    unsigned notes;
};

/* These return a zeroed entry, or NULL with e set if there are too many. */
struct foreign_disk *foreign_add_disk(struct foreign_vm *vm, struct err *e);
struct foreign_nic *foreign_add_nic(struct foreign_vm *vm, struct err *e);
/* Adds an ISO image, or a note if there are too many. */
void foreign_add_medium(struct foreign_vm *vm, const struct foreign_disk *medium);
/* Adds a note, unless the VM has it already. */
void foreign_note(struct foreign_vm *vm, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns false unless the text is a decimal number of at most `max`. */
bool foreign_parse_number(const char *text, uint64_t max, uint64_t *out);
/* Replaces each `escape` character that two hexadecimal digits follow, as in %20, with that byte. */
void foreign_unescape(char *text, char escape);
/* Whether the text matches an extended pattern of fnmatch(), in any letter case. */
bool foreign_matches(const char *text, const char *pattern);
/* Sets `os`, `guest` and `is_legacy` from any hypervisor's name for the operating system. */
void foreign_set_os(struct foreign_vm *vm, const char *os);
/* Sets the UUID, which may have braces and spaces. Ignores a text that is not one. */
void foreign_set_uuid(struct foreign_vm *vm, const char *text);
/* The same for VMware's uuid.bios, after foreign_set_os(). `smbios_2_7` is the setting acpi.smbiosVersion2.7.
 */
void foreign_set_vmware_uuid(struct foreign_vm *vm, const char *text, unsigned long hardware_version,
                             const char *smbios_2_7);
/* Sets the model from VMware's or VirtualBox's name for it. */
void foreign_set_model(struct foreign_nic *nic, const char *name);
/* Sets the address, which may have any separators. Returns RC_OK or RC_BAD_INPUT. "" is accepted. */
int foreign_set_mac(struct foreign_nic *nic, const char *text, struct err *e);
/* Sets the slot from VMware's pciSlotNumber. Ignores a text that is not one. */
void foreign_set_slot(struct foreign_nic *nic, const char *pci_slot_number);
/* Gives each adapter without a slot the one that VMware would assign. */
void foreign_assign_vmware_slots(struct foreign_vm *vm, bool has_pcie_storage_controller);
/* Sorts the disks by address, and checks that the VM can be imported. Returns RC_OK or RC_BAD_INPUT. */
int foreign_finish(struct foreign_vm *vm, struct err *e);

#endif
