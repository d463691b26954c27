/*
 * image_set.h - backing chains: the image files that a VM's definition leads to on this host, and their
 * overlays.
 *
 * Only files on volumes are in a set. Files of a single host, block devices and network disks are identified
 * by places.h.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_SET_H
#define CLUSTERD_AGENTS_IMAGE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "common/err.h"
#include "common/image_list.h"
#include "disk/backing_cache.h"
#include "domain/domain.h"

#define IMAGE_CHAIN_MAX 64 /* a longer backing chain is taken for a loop */

/* The format of the disk's image; libvirt's default is raw. */
const char *image_format(const struct domain_disk *disk);
/* Whether the disk is a CD-ROM or floppy drive. */
bool image_is_medium(const struct domain_disk *disk);

struct image_file {
    struct image_entry entry; /* its inode is 0 if the file is missing */
    dev_t dev;                /* on this host */
    size_t base;              /* of an overlay: the index of its backing file among the VM's files */
    bool foreign;             /* of an overlay: it is a disk of another VM */
};

struct image_set {
    struct image_file *v; /* owned */
    size_t n;
};

void image_set_fini(struct image_set *set);
/* The entries of a list. RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. */
int image_set_parse(const char *text, struct image_set *out, struct err *e);
/* The entry with this path whose kind is between first and last; NULL: there is none. */
const struct image_entry *image_set_find(const struct image_set *set, const char *path, enum image_kind first,
                                         enum image_kind last);
/* Fills inode, time and device from the file at its path, bypassing NFS's attribute cache. 0, or an errno. */
int image_probe(struct image_file *file);

/* The writable disks of the domain, each followed by its backing files. RC_OK, or e says why not. */
int image_set_of(const struct domain *d, const char *volume_dir, struct image_set *out, struct err *e);
/*
 * The images that have one of the writable disks in their backing chain: among the files that `given` names,
 * and with `neighbours` also in the directories of the disks. RC_OK or RC_NO_MEMORY.
 */
int image_set_overlays(const struct image_set *files, const struct image_set *given, bool neighbours,
                       struct backing_cache *cache, struct image_set *out, struct err *e);
/*
 * Every backing file of the images among which image_set_overlays() would search for the IMAGE_DISK entries
 * of `given`. A disk that is not one of these has no overlay. The entries have no paths. RC_OK or
 * RC_NO_MEMORY.
 */
int image_set_bases(const struct image_set *given, struct image_set *out, struct err *e);
/* Whether the set has the file at this path, under any name. */
bool image_set_has(const struct image_set *set, const char *path);

/* A file that may be the backing file or the data file of other images. */
struct base_image {
    dev_t dev;
    ino_t ino;
    char above[512]; /* the first found that lies on it, and is none of the n; "": there is none */
    size_t on;       /* … that is one of them, by its place from 1 on; 0: there is none */
};

/* Looks through all volumes that are mounted below volume_dir. RC_OK, or RC_IO: not all could be read. */
int image_scan_volumes(struct base_image *v, size_t n, const char *volume_dir, struct err *e);

/*
 * Adds a <backingStore> to each qcow2 disk that has none and lies on other images, if all of them are files
 * or devices of this host whose formats are known; any other disk stays as it is. RC_OK, or RC_NO_MEMORY.
 *
 * libvirt would find them in the images itself. But what confines QEMU (AppArmor) gets its rules before that,
 * from a helper that may not read every image; it takes what the domain names.
 */
int chain_name(struct domain *d);

#endif
