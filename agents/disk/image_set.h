/*
 * image_set.h - lists the image files that a VM uses on this host (disks and backing files), and finds
 * their overlays: other images that have such a file as a backing file.
 *
 * A set holds only files on volumes. host_dependencies.h handles host-local files, block devices and
 * network disks.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_SET_H
#define CLUSTERD_AGENTS_IMAGE_SET_H

#include <stddef.h>
#include <sys/stat.h>

#include "common/err.h"
#include "common/image_list.h"
#include "disk/backing_cache.h"
#include "domain/domain.h"

#define IMAGE_CHAIN_MAX 64 /* a longer backing chain is treated as a loop */

/* The format of the disk's image; libvirt's default is raw. */
const char *image_format(const struct domain_disk *disk);

struct image_file {
    struct image_entry entry; /* its inode is 0 if the file is missing */
    dev_t dev;                /* on this host */
    /* For an overlay: the index, in the set of the VM's own files, of the disk that backs it. */
    size_t base;
    bool foreign; /* the file is an overlay that another VM uses as a disk */
    bool layered; /* for a candidate of kind IMAGE_OTHER: it has a backing file, or cannot be read */
};

struct image_set {
    struct image_file *v; /* owned */
    size_t n;
};

void image_set_fini(struct image_set *set);
/* Parses a text in the format of common/image_list.h into out. Returns RC_OK, RC_BAD_INPUT or
 * RC_NO_MEMORY. */
int image_set_parse(const char *text, struct image_set *out, struct err *e);
/* Returns the entry with this path whose kind is between first and last, or NULL. */
const struct image_entry *image_set_find(const struct image_set *set, const char *path,
                                         enum image_kind min_kind, enum image_kind max_kind);
/* Fills in the file's inode, mtime and device, bypassing NFS's attribute cache. Returns 0 or an errno
 * value. */
int image_read_inode_and_mtime(struct image_file *file);

/* Lists the domain's writable disks, each followed by its backing files. Returns RC_OK, or sets e. */
int image_set_collect_from_domain(const struct domain *d, const char *volume_dir, struct image_set *out,
                                  struct err *e);
/*
 * Finds the images that have one of the writable disks in `vm_files` in their backing chain. Searches the
 * files in `candidates` and, if `search_disk_dirs` is true, the disks' directories. Sets `layered` in the
 * candidates. Returns RC_OK or RC_NO_MEMORY.
 */
int image_set_find_overlays(const struct image_set *vm_files, struct image_set *candidates,
                            bool search_disk_dirs, struct backing_cache *cache, struct image_set *out,
                            struct err *e);
/*
 * Prepares a quick test for overlays of many disks. Collects the backing files of the IMAGE_OTHER entries
 * in `images`, and of all images in the directories of its IMAGE_DISK entries. A disk that is not in the
 * result has no overlay that image_set_find_overlays() would find. The result has only devices and inodes,
 * no paths. Returns RC_OK or RC_NO_MEMORY.
 */
int image_set_find_backing_files(const struct image_set *images, struct image_set *out, struct err *e);
/* Whether the set has the file at this path, under any name. */
bool image_set_contains_file(const struct image_set *set, const char *path);

/* A file that might be the backing file or the data file of other images. */
struct base_image {
    dev_t dev;
    ino_t ino;
    /* The path of an overlay of this file, or "". Omits overlays that are themselves among the files
     * passed to image_scan_volumes_for_overlays(). */
    char above[512];
    /* If another of the files passed to image_scan_volumes_for_overlays() is an overlay of this one, that
     * file's index plus 1; otherwise 0. */
    size_t on;
};

/* Searches all volumes mounted under volume_dir for overlays of the n files in v, and records them in each
 * file's members `above` and `on`. Returns RC_OK, or RC_IO if a file could not be read. */
int image_scan_volumes_for_overlays(struct base_image *base_images, size_t n, const char *volume_dir,
                                    struct err *e);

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
