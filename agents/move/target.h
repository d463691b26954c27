/*
 * target.h - disks that are not files, as the source or target of a copy.
 *
 * Each kind of storage has a row in target_drivers.c. The live copy, the offline copy and the cleanup use
 * only the functions below, so a new row gets all of them. Copies to such targets are raw.
 */
#ifndef CLUSTERD_AGENTS_TARGET_H
#define CLUSTERD_AGENTS_TARGET_H

#include <json-c/json.h>
#include <libxml/tree.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "domain/domain.h"
#include "volume/disk_id.h"

/* ---- target_drivers.c ---- */

struct target_driver {
    const char *prefix;   /* of the disk's name */
    const char *xml_type; /* libvirt's <disk type> */
    /* Optional. Creates a disk of `bytes` bytes for this VM, of which `data` will be written. */
    int (*create)(const char *disk, uint64_t bytes, uint64_t data, struct err *e);
    /* Optional. RC_OK also if it does not exist. RC_REFUSED: it was not created for this VM (D3). */
    int (*remove)(const char *disk, struct err *e);
    /* D12: refuses an existing disk that cannot be a target on this host. id is the same on every host. */
    int (*check)(const char *disk, char id[DISK_ID_SIZE], struct err *e);
    /* Optional. True if `other`, which is a different name, is the same storage or overlaps it. */
    bool (*is_alias)(const char *disk, const char *other);
    /* Fills libvirt's <source>. */
    int (*describe)(const char *disk, xmlNode *source, struct err *e);
    /* Fills the options with which QEMU's tools open it. */
    void (*locate)(const char *disk, json_object *options);
};

/* NULL: there is none for this name. */
const struct target_driver *target_driver(const char *disk);

/* ---- target.c ---- */

/* A part of a disk, in bytes. Size 0: the whole disk. */
struct slice {
    uint64_t offset, size;
};

/* The <slice type='storage'> of a disk in a definition. */
struct slice slice_of(const struct domain_disk *k);
/* The file name argument for qemu-img; owned by the caller. NULL: see e. */
char *target_locator(const char *disk, struct slice part, struct err *e);
/* The size that a guest would see. */
int target_size(const char *disk, struct slice part, const char *format, uint64_t *bytes, struct err *e);

/* Activates a logical volume that is inactive on this host, and sets *activated. Other disks need nothing. */
int target_activate(const char *disk, bool *activated, struct err *e);
void target_deactivate(const char *disk, bool activated);

/* Before the copy: creates the target, or checks a named one (D12) and prints "checked". */
int target_prepare(const char *disk, uint64_t bytes, uint64_t data, struct err *e);
/*
 * Immediately before the first write to an active target: checks a named one again. *part is the slice that
 * keeps the guest's disk at `bytes`, if the target is larger.
 */
int target_open(const char *disk, uint64_t bytes, struct slice *part, struct err *e);
/* A <disk> with the type and <source> of a target, which may be a file; owned by the caller. NULL: see e. */
xmlNode *target_describe(const char *disk, struct slice part, struct err *e);
/* As the driver's remove(). */
int target_remove(const char *disk, struct err *e);

#endif
