/*
 * address.h - a guest gets another address at this site: by a small disk for cloud-init (its source NoCloud),
 * which the VM has from its failover on.
 */
#ifndef CLUSTERD_REPLICA_ADDRESS_H
#define CLUSTERD_REPLICA_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/*
 * Makes the disk, in the file `path`, and adds it to the definition. address: as common/guest_address.h has
 * it; it goes to the VM's first network card. The new text is owned by the caller; NULL: err says why.
 */
char *address_give(const char *xml, const char *address, const char *path, struct err *err);

/* ---- FAT images ---- */

/* A few small files as a FAT file system, which any guest can read. */

#define FAT_SECTOR    512
#define FAT_SECTORS   2880 /* of a floppy disk: the geometry that no driver gets wrong */
#define FAT_BYTES     ((size_t)FAT_SECTOR * FAT_SECTORS)
#define FAT_FILES_MAX 8
#define FAT_NAME_MAX  26

struct fat_file {
    const char *name; /* of letters, digits, '.' and '-', at most FAT_NAME_MAX */
    const char *text;
};

/* label: at most 11 capital letters. All of them fit, or this is a mistake of the caller: -1. */
int fat_make(uint8_t out[FAT_BYTES], const char *label, const struct fat_file *file, unsigned files);

#endif
