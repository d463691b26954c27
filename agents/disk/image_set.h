/*
 * image_set.h - backing chains: the image files that a VM's definition refers to on this host, and their
 * overlays.
 *
 * A set holds only files on volumes. host_dependencies.h handles host-local files, block devices and
 * network disks.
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

#define IMAGE_CHAIN_MAX 64 /* a longer backing chain is treated as a loop */

/* The format of the disk's image; libvirt's default is raw. */
const char *image_format(const struct domain_disk *disk);
/* Whether the disk is a CD-ROM or floppy drive. */
bool image_is_removable_medium(const struct domain_disk *disk);

struct image_file {
    struct image_entry entry; /* its inode is 0 if the file is missing */
    dev_t dev;                /* on this host */
    /* For an overlay, the index of its base disk among the VM's files. */
    size_t base;
    bool foreign; /* the file is an overlay that another VM uses as a disk */
};

struct image_set {
    struct image_file *v; /* owned */
    size_t n;
};

void image_set_fini(struct image_set *set);
/* Parses an image list into out. Returns RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. */
int image_set_parse(const char *text, struct image_set *out, struct err *e);
/* Returns the entry with this path whose kind is between first and last, or NULL. */
const struct image_entry *image_set_find(const struct image_set *set, const char *path, enum image_kind first,
                                         enum image_kind last);
/* Fills in the file's inode, mtime and device, bypassing NFS's attribute cache. Returns 0 or an errno
 * value. */
int image_read_inode_and_mtime(struct image_file *file);

/* Lists the domain's writable disks, each followed by its backing files. Returns RC_OK, or sets e. */
int image_set_collect_from_domain(const struct domain *d, const char *volume_dir, struct image_set *out,
                                  struct err *e);
/*
 * Finds the images that have one of the writable disks in `files` in their backing chain. Searches the
 * files in `given` and, if `neighbours` is true, the disks' directories. Returns RC_OK or RC_NO_MEMORY.
 */
int image_set_find_overlays(const struct image_set *files, const struct image_set *given, bool neighbours,
                            struct backing_cache *cache, struct image_set *out, struct err *e);
/*
 * Lists the backing files of all images that image_set_find_overlays() would search for the IMAGE_DISK
 * entries of `given`. A disk that is not in the result has no overlay. The entries have no paths. Returns
 * RC_OK or RC_NO_MEMORY.
 */
int image_set_find_backing_files(const struct image_set *given, struct image_set *out, struct err *e);
/* Whether the set has the file at this path, under any name. */
bool image_set_contains_file(const struct image_set *set, const char *path);

/* A file that might be the backing file or the data file of other images. */
struct base_image {
    dev_t dev;
    ino_t ino;
    /* The path of an overlay of this file, or "". Only overlays that are not themselves in the base_image
     * array count. */
    char above[512];
    /* If an overlay of this file is itself in the base_image array, its 1-based index there; otherwise 0. */
    size_t on;
};

/* Searches all volumes mounted under volume_dir for overlays of the n files in v, and fills in `above` and
 * `on`. Returns RC_OK, or RC_IO if a file could not be read. */
int image_scan_volumes_for_overlays(struct base_image *v, size_t n, const char *volume_dir, struct err *e);

/*
 * Adds the backing chain as <backingStore> elements to each qcow2 disk that has none. A disk is left
 * unchanged unless all its backing files are local files or devices with known formats. Returns RC_OK or
 * RC_NO_MEMORY.
 *
 * libvirt would find the chain in the image headers. But QEMU's AppArmor rules are generated earlier, by a
 * helper that is not allowed to read every image and so relies on the domain XML.
 */
int domain_add_backing_chains(struct domain *d);

#endif
