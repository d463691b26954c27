/*
 * spec.h - writes the domain XML of a new VM from a plain description.
 *
 * Every such VM can migrate: it names nothing of one host. It has a channel for the guest agent, a serial
 * console, an empty CD drive, and a VNC display on a socket.
 */
#ifndef CLUSTERD_DOMAIN_SPEC_H
#define CLUSTERD_DOMAIN_SPEC_H

#include <stdint.h>

#include "domain/domain.h"

#define SPEC_DRIVES_MAX             48
#define SPEC_NICS_MAX               16
#define SPEC_IDE_PORTS              4
#define SPEC_ROOT_PORTS             14 /* on q35, each hot-plugged device needs a free port */
#define SPEC_TARGET_SIZE            8
#define SPEC_CLOUD_INIT_SERIAL      "cloud-init"
#define SPEC_ADDRESS_SERIAL         "clusterd-address"
#define SPEC_INSTALLER_SERIAL       "windows-installer" /* see agents/vm/installer_key.h */
#define SPEC_OVF_ENVIRONMENT_SERIAL "ovf-environment"

enum spec_os { SPEC_LINUX, SPEC_WINDOWS, SPEC_OTHER };
enum spec_firmware { SPEC_BIOS, SPEC_UEFI, SPEC_SECURE_BOOT };

struct spec_drive {
    char target[SPEC_TARGET_SIZE]; /* such as vda */
    const char *bus;               /* virtio, sata, scsi or ide */
    bool is_cdrom;
    bool is_read_only;   /* of a disk */
    const char *serial;  /* NULL: a disk gets a generated one */
    unsigned boot_order; /* from 1; 0: the VM does not boot from this drive */
    const char *format;  /* of the image */
    const char *file;    /* the image's path; NULL for an empty CD drive, or if there is `source_xml` */
    /* For an image that is not a file: <disk type='…'><source …/></disk> */
    const char *source_xml;
};

struct spec_nic {
    const char *network; /* "bridge:NAME" or "network:NAME"; NULL: none, and the caller sets the link down */
    const char *model;
    const char *mac; /* NULL: the cluster assigns one */
};

/* All texts are borrowed. */
struct domain_spec {
    const char *name, *uuid;
    const char *type; /* kvm or qemu */
    uint64_t memory_mib;
    unsigned cpus;
    unsigned cores, threads; /* per socket and per core; 0: the default */
    const char *clock;       /* utc or localtime; NULL: the default */
    enum spec_os os;         /* Windows gets the Hyper-V features and a clock in local time */
    enum spec_firmware firmware;
    bool has_tpm;
    const char *scsi_model; /* of the controller for the bus "scsi"; NULL: virtio-scsi */
    struct spec_drive drive[SPEC_DRIVES_MAX];
    unsigned drives;
    struct spec_nic nic[SPEC_NICS_MAX];
    unsigned nics;
};

/* These parse the values of --os and --firmware, and return `otherwise` for NULL. */
enum spec_os spec_parse_os(const char *word, enum spec_os otherwise);
enum spec_firmware spec_parse_firmware(const char *word, enum spec_firmware otherwise);
/* A VM with IDE drives gets the older chipset i440FX, which has no PCI Express. */
bool spec_has_ide(const struct domain_spec *spec);
/* Appends a drive with the next free target name of its bus, or on SATA if IDE is full. Returns NULL if there
 * are too many. */
struct spec_drive *spec_add_drive(struct domain_spec *spec, const char *bus, bool is_cdrom);
/* Returns the bus for another disk: that of the VM's first disk, for which the guest has a driver. IDE has
 * too few ports, so it gets SATA. */
const char *spec_choose_bus(const struct domain *d);
/* Returns the bus for a new CD drive that the guest can see. */
const char *spec_choose_cd_bus(const struct domain *d);
/* Returns NULL if no drive has this serial number. */
const struct domain_disk *spec_find_by_serial(const struct domain *d, const char *serial);
/* Returns the disk that gave the guest its IP address at a replica failover, or NULL. */
const struct domain_disk *spec_find_address_disk(const struct domain *d);
/* Describes the drive for a cloud-init image, apart from its target and image. */
struct spec_drive spec_cloud_init_drive(enum spec_os os);
/* Whether the disk is such a drive. Its image belongs to the VM, although it is read-only. */
bool spec_is_cloud_init_drive(const struct domain_disk *disk);
/* Returns the domain XML, owned by the caller, or NULL with e set. */
char *spec_write_xml(const struct domain_spec *spec, struct err *e);

/* ---- for changes to an existing definition; call domain_renew() afterwards ---- */

/* Appends an element. Its attributes follow as names and values; one whose value is NULL is left out. */
struct _xmlNode *spec_add_element(struct _xmlNode *parent, const char *name, ...) __attribute__((sentinel));
/* Writes the name of a bus's drive number `index`, counted from 0: vda, vdb, …, vdaa. */
void spec_format_target(const char *bus, unsigned index, char out[SPEC_TARGET_SIZE]);
/* Appends a <disk> element to <devices>. Returns RC_OK, or sets e. */
int spec_append_drive(struct _xmlNode *devices, const struct spec_drive *drive, struct err *e);
/* Gives a <disk> element the drive's image and format, and removes what described its old image. */
int spec_set_drive_image(struct _xmlNode *disk, const struct spec_drive *drive, struct err *e);
/* Like spec_append_drive(), and gives a SCSI drive a controller and a free address. */
int spec_attach_drive(struct _xmlNode *devices, const struct spec_drive *drive, struct err *e);
void spec_append_nic(struct _xmlNode *devices, const struct spec_nic *nic);
/* Connects an <interface> element to "bridge:NAME" or "network:NAME". */
void spec_set_nic_network(struct _xmlNode *interface, const char *network);

#endif
