/*
 * target.h - disks that are not files (block devices, Ceph, NBD and iSCSI), as the source or target of a
 * copy.
 *
 * Each kind of storage has an entry in the driver table in target_drivers.c. The live copy, the offline
 * copy and the cleanup use only the functions below, so all three work with any driver that is added.
 * Copies to such disks are in raw format.
 */
#ifndef CLUSTERD_AGENTS_TARGET_H
#define CLUSTERD_AGENTS_TARGET_H

#include <json-c/json.h>
#include <libxml/tree.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net_disk.h"
#include "domain/domain.h"
#include "domain/slice.h"
#include "volume/disk_id.h"

/* ---- target_drivers.c ---- */

struct target_driver {
    const char *prefix;   /* prefix of the disk names that the driver handles */
    const char *xml_type; /* libvirt's <disk type> */
    /* Optional. Creates a disk of `bytes` bytes for this VM. `data` is how many bytes the copy will write
     * to it. */
    int (*create)(const char *disk, const char *vm_uuid, uint64_t bytes, uint64_t data, struct err *e);
    /* Optional. Deletes the disk. Returns RC_OK if it is already gone, and RC_REFUSED if it was not
     * created for this VM (D3). */
    int (*remove)(const char *disk, const char *vm_uuid, struct err *e);
    /* Checks that an existing disk can be the destination of a copy on this host (D12). Sets `id` to an
     * identifier of the disk that is the same on every host. */
    int (*check)(const char *disk, char id[DISK_ID_SIZE], struct err *e);
    /* Optional. Returns true if `other`, a different name, refers to the same or overlapping storage. */
    bool (*is_alias)(const char *disk, const char *other);
    /* Fills in libvirt's <source> element. */
    int (*describe)(const char *disk, xmlNode *source, struct err *e);
    /* Fills in the block options with which QEMU's tools open the disk. */
    void (*locate)(const char *disk, json_object *options);

    /* A driver that has create() also has the following. */

    /* Returns RC_REFUSED unless the storage that the disk's name refers to has space for `bytes`
     * more bytes of disks, of which `data` will be written. */
    int (*check_space)(const char *disk, uint64_t bytes, uint64_t data, struct err *e);
    /* Gets the size of the disk, which need not be active, or 0 if the disk does not exist. */
    int (*get_size)(const char *disk, uint64_t *bytes, struct err *e);
    /* Enlarges the disk to at least `bytes`. The contents of the added part are undefined. */
    int (*grow)(const char *disk, uint64_t bytes, struct err *e);
};

/* What the drivers need to access the storage. Each member is like the agent's parameter of that name. */
struct target_access {
    char secrets[NET_DISK_SIZE + 40], hypervisor[32], lvm_lock_volume[4096];
};

/* Makes the drivers use these settings instead of the agent's parameters, outside an agent. */
void target_set_access(const struct target_access *settings);

/* Returns the driver for this disk name, or NULL if there is none. */
const struct target_driver *target_find_driver_for_disk(const char *disk);
/* Calls a function of lvm.h that changes a volume group, under the lock that D6 requires. */
typedef int lvm_change(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e);
int target_change_volume_group(lvm_change *change, const char *disk, const char *vm_uuid, uint64_t bytes,
                               struct err *e);
/* D3: whether the cluster created this Ceph image for the VM, and may therefore delete it. */
bool target_rbd_image_belongs_to_vm(const char *disk, const char *vm_uuid);

/* ---- target.c ---- */

/* Returns the file name argument for qemu-img; the caller frees it. On failure, returns NULL and sets e. */
char *target_build_qemu_filename(const char *disk, struct slice part, struct err *e);
/* Gets the virtual size of the disk or slice. */
int target_get_virtual_size(const char *disk, struct slice part, const char *format, uint64_t *bytes,
                            struct err *e);

/* Activates a logical volume that is inactive on this host, and sets *activated. Other disks need nothing. */
int target_activate_logical_volume(const char *disk, bool *activated, struct err *e);
void target_deactivate_logical_volume(const char *disk, bool was_activated_here);
/* Gets the virtual size of a stopped VM's disk. Returns RC_REFUSED if a raw copy would lose data, such as
 * snapshots. */
int target_measure_offline_source(const struct domain_disk *k, uint64_t *bytes, struct err *e);

/* Creates the destination disk before a copy; `virtual_size` is its size, and `data_bytes` how much will be
 * written. An existing disk that the operator named is checked instead (D12), and reported in a "checked:"
 * line. */
int target_prepare_disk_for_copy(const char *disk, const char *vm_uuid, uint64_t virtual_size,
                                 uint64_t data_bytes, struct err *e);
/*
 * Checks the destination disk immediately before the first write; a logical volume must already be active.
 * For an existing disk that the operator named, repeats the checks of target_prepare_disk_for_copy(). If the
 * disk is larger than `needed_bytes`, *usable_part gets the slice that keeps the guest's disk size unchanged.
 */
int target_verify_disk_before_copy(const char *disk, uint64_t needed_bytes, struct slice *usable_part,
                                   struct err *e);
/* Returns a <disk> element with the type and <source> of a copy's destination, which can also be a plain
 * file. The caller frees it. On failure, returns NULL and sets e. */
xmlNode *target_build_disk_xml(const char *disk, struct slice part, struct err *e);
/* Deletes the disk through its driver's remove(). */
int target_delete_disk(const char *disk, const char *vm_uuid, struct err *e);

#endif
