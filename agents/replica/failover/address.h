/*
 * address.h - gives a guest a different IP address at this site. At failover, the VM gets a small disk
 * with a cloud-init configuration (the NoCloud data source).
 */
#ifndef CLUSTERD_REPLICA_ADDRESS_H
#define CLUSTERD_REPLICA_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/*
 * Creates the cloud-init disk at `path` and adds it to the definition, in place of that of an earlier
 * failover. `address` has the format of common/guest_address.h, and applies to the VM's first network
 * interface. Returns the new XML, owned by the caller, or NULL with err set.
 */
char *address_add_cloud_init_disk(const char *xml, const char *address, const char *path, struct err *err);

/* ---- FAT images ---- */

/* fat_build_image() builds a FAT file system with a few small files. FAT is used because every guest can
 * read it. */

#define FAT_SECTOR    512
#define FAT_SECTORS   2880 /* a 1.44 MB floppy, whose geometry every driver supports */
#define FAT_BYTES     ((size_t)FAT_SECTOR * FAT_SECTORS)
#define FAT_FILES_MAX 8
#define FAT_NAME_MAX  26

struct fat_file {
    const char *name; /* letters, digits, '.' and '-'; at most FAT_NAME_MAX characters */
    const char *text;
};

/* Builds the image. `label` has at most 11 uppercase letters. Returns 0, or -1 if the label or files do
 * not fit. */
int fat_build_image(uint8_t out[FAT_BYTES], const char *label, const struct fat_file *file, unsigned n_files);

#endif
