#include "disk/image_set.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "disk/image.h"
#include "volume/mounts.h"
#include "volume/volume.h"

#define NEIGHBOURS_MAX 20000 /* maximum entries searched per directory */

const char *image_format(const struct domain_disk *disk)
{
    return disk->format[0] != '\0' ? disk->format : "raw";
}

void image_set_fini(struct image_set *set)
{
    free(set->v);
    memset(set, 0, sizeof *set);
}

static int append_file(struct image_set *set, const struct image_file *file, struct err *e)
{
    struct image_file *more =
        (set->n & (set->n - 1)) != 0 ? set->v : realloc(set->v, (set->n > 0 ? 2 * set->n : 1) * sizeof *more);

    if (more == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    set->v = more;
    set->v[set->n++] = *file;
    return RC_OK;
}

int image_set_parse(const char *text, struct image_set *out, struct err *e)
{
    struct image_file file = {.dev = 0};
    int rc = RC_OK;

    while (rc == RC_OK && image_list_parse_next_entry(&text, &file.entry)) {
        rc = append_file(out, &file, e);
    }
    return rc == RC_OK && *text != '\0' ? err_set(e, RC_BAD_INPUT, "the list of disk images is malformed")
                                        : rc;
}

const struct image_entry *image_set_find(const struct image_set *set, const char *path,
                                         enum image_kind min_kind, enum image_kind max_kind)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct image_entry *entry = &set->v[i].entry;

        if (entry->kind >= min_kind && entry->kind <= max_kind && strcmp(entry->path, path) == 0) {
            return entry;
        }
    }
    return NULL;
}

int image_read_inode_and_mtime(struct image_file *file)
{
    AUTO_CLOSE int fd = files_open(file->entry.path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat st;
    int error = (fd >= 0 ? fstat(fd, &st) : stat(file->entry.path, &st)) == 0 ? 0 : errno;

    file->entry.inode = error == 0 ? st.st_ino : 0;
    file->entry.mtime_ns =
        error == 0 ? (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec : 0;
    file->dev = error == 0 ? st.st_dev : 0;
    return error;
}

/* ---- the files of a definition ---- */

struct walk {
    struct volume_mounts mounts;
    struct image_set *out;
    const char *target;
    struct err *e;
};

/* Adds the file to the image set if it is on a volume. A disk is recorded under its path in the
 * definition. A backing file is recorded under its resolved path below the volume's mount point, so that
 * the core can compare it with the disks of other VMs. */
static int add_file_if_on_volume(struct walk *w, const char *path, enum image_kind kind)
{
    struct image_file file = {.entry.kind = kind};
    char real[PATH_MAX], place[PATH_MAX];
    int error;

    if (!mount_table_map_path_to_volume(&w->mounts, realpath(path, real) != NULL ? real : path, place) ||
        snprintf(file.entry.path, IMAGE_PATH_SIZE, "%s", kind == IMAGE_DISK ? path : place) >=
            IMAGE_PATH_SIZE) {
        return RC_OK;
    }
    (void)snprintf(file.entry.target, sizeof file.entry.target, "%s", w->target);
    error = image_read_inode_and_mtime(&file);
    if (error != 0 && error != ENOENT && error != ENOTDIR) {
        return err_set(w->e, RC_IO, "cannot read image '%s': %s", path, strerror(error));
    }
    return append_file(w->out, &file, w->e);
}

/* Adds a disk and its backing chain. If in_xml is true, the definition names the backing file and QEMU
 * ignores the one in the header. */
static int add_disk_and_backing_chain(struct walk *w, const struct domain_disk *disk,
                                      bool xml_names_backing_file)
{
    int rc = add_file_if_on_volume(w, disk->source, disk->below == 0 ? IMAGE_DISK : IMAGE_BACKING);
    struct image_backing below;
    char path[PATH_MAX], format[sizeof below.format];

    (void)snprintf(path, sizeof path, "%s", disk->source);
    (void)snprintf(format, sizeof format, "%s", image_format(disk));
    for (int depth = 0;
         rc == RC_OK && depth < IMAGE_CHAIN_MAX && image_read_backing_info(path, format, &below) == RC_OK;
         depth++) {
        rc = below.data[0] != '\0' ? add_file_if_on_volume(w, below.data, IMAGE_BACKING) : RC_OK;
        if (rc != RC_OK || xml_names_backing_file || below.backing[0] == '\0') {
            break;
        }
        memcpy(path, below.backing, sizeof path);
        memcpy(format, below.format, sizeof format);
        rc = add_file_if_on_volume(w, path, IMAGE_BACKING);
    }
    return rc;
}

int image_set_collect_from_domain(const struct domain *d, const char *volume_dir, struct image_set *out,
                                  struct err *e)
{
    struct walk w = {.out = out, .e = e};
    bool writable = false;
    int rc = volume_mounts_read(&w.mounts, volume_dir);

    if (rc != RC_OK) {
        (void)err_set(e, rc, "cannot read the mount table of this host");
    }
    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d->disks[i];

        if (disk->below == 0) {
            writable = disk->writable;
            w.target = disk->target;
        }
        if (writable && disk->file[0] == '/') {
            rc = add_disk_and_backing_chain(&w, disk, xml_child(disk->node, "backingStore", d->tidy) != NULL);
        }
    }
    volume_mounts_fini(&w.mounts);
    return rc;
}

/* ---- overlays ---- */

/* The index of this file in the set, or set->n. */
static size_t find_index_by_inode(const struct image_set *set, dev_t dev, uint64_t inode)
{
    size_t i = 0;

    while (i < set->n && (set->v[i].dev != dev || set->v[i].entry.inode != inode)) {
        i++;
    }
    return i;
}

/* Moves one step down a backing chain: reads the header of the image that *chain_position names, and
 * overwrites *chain_position with that image's own backing file. Returns false unless that is an existing
 * regular file, which *st then describes. */
static bool advance_to_backing_file(struct image_backing *chain_position, struct stat *st)
{
    char path[PATH_MAX], format[sizeof chain_position->format];

    memcpy(path, chain_position->backing, sizeof path);
    memcpy(format, chain_position->format, sizeof format);
    return image_read_backing_info(path, format, chain_position) == RC_OK &&
           chain_position->backing[0] != '\0' && stat(chain_position->backing, st) == 0 &&
           S_ISREG(st->st_mode);
}

/* Finds the first backing file of `image` that is in `vm_files`. Returns its index if it is a writable disk,
 * and otherwise files->n. */
static size_t find_writable_disk_in_chain(const struct image_set *vm_files, const char *image)
{
    struct image_backing below = {.format = "qcow2"};
    struct stat st;

    (void)snprintf(below.backing, sizeof below.backing, "%s", image);
    for (int depth = 0; depth < IMAGE_CHAIN_MAX && advance_to_backing_file(&below, &st); depth++) {
        size_t i = find_index_by_inode(vm_files, st.st_dev, st.st_ino);

        if (i < vm_files->n) {
            return vm_files->v[i].entry.kind == IMAGE_DISK ? i : vm_files->n;
        }
    }
    return vm_files->n;
}

static int add_image_if_overlay(const struct image_set *vm_files, const char *path, bool used_by_other_vm,
                                struct image_set *out, struct err *e)
{
    struct image_file file = {.entry.kind = IMAGE_OVERLAY, .foreign = used_by_other_vm};
    struct stat st;

    if (snprintf(file.entry.path, IMAGE_PATH_SIZE, "%s", path) >= IMAGE_PATH_SIZE || stat(path, &st) < 0 ||
        !S_ISREG(st.st_mode) || find_index_by_inode(vm_files, st.st_dev, st.st_ino) < vm_files->n ||
        find_index_by_inode(out, st.st_dev, st.st_ino) < out->n) {
        return RC_OK;
    }
    file.base = find_writable_disk_in_chain(vm_files, path);
    if (file.base == vm_files->n || image_read_inode_and_mtime(&file) != 0) {
        return RC_OK;
    }
    memcpy(file.entry.target, vm_files->v[file.base].entry.target, sizeof file.entry.target);
    return append_file(out, &file, e);
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Paths from an image set, sorted for binary search because a directory may hold thousands of disks. */
struct sorted_paths {
    const char **v; /* owned; NULL: out of memory */
    size_t n;
};

static struct sorted_paths collect_sorted_paths(const struct image_set *set, enum image_kind min_kind,
                                                enum image_kind max_kind)
{
    struct sorted_paths p = {calloc(set->n + 1, sizeof *p.v), 0};

    for (size_t i = 0; i < set->n && p.v != NULL; i++) {
        if (set->v[i].entry.kind >= min_kind && set->v[i].entry.kind <= max_kind) {
            p.v[p.n++] = set->v[i].entry.path;
        }
    }
    if (p.n > 0) {
        qsort(p.v, p.n, sizeof *p.v, compare_paths);
    }
    return p;
}

static int find_overlays_in_directory_of_disk(const struct image_set *vm_files, const char *disk,
                                              const struct sorted_paths *skip, struct image_set *out,
                                              struct err *e)
{
    int length = (int)(strrchr(disk, '/') - disk), rc = RC_OK;
    const struct dirent *de;
    char path[PATH_MAX];
    const char *key = path;
    DIR *dir;

    (void)snprintf(path, sizeof path, "%.*s", length, disk);
    dir = opendir(path);
    for (int n = 0; rc == RC_OK && dir != NULL && n < NEIGHBOURS_MAX && (de = readdir(dir)) != NULL; n++) {
        (void)snprintf(path, sizeof path, "%.*s/%s", length, disk, de->d_name);
        if (de->d_name[0] != '.' && bsearch(&key, skip->v, skip->n, sizeof key, compare_paths) == NULL) {
            rc = add_image_if_overlay(vm_files, path, false, out, e);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return rc;
}

/* Computes the Bloom filter of the image's backing files. Returns false if the chain cannot be read
 * completely. */
static bool compute_chain_bloom_filter(const char *image, uint64_t *bloom_bits)
{
    struct image_backing below = {.format = "qcow2"};
    char path[PATH_MAX], format[sizeof below.format];
    struct stat st;

    *bloom_bits = 0;
    (void)snprintf(below.backing, sizeof below.backing, "%s", image);
    for (int depth = 0; depth <= IMAGE_CHAIN_MAX && below.backing[0] != '\0'; depth++) {
        memcpy(path, below.backing, strlen(below.backing) + 1);
        memcpy(format, below.format, sizeof format);
        if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
            image_read_backing_info(path, format, &below) != RC_OK) {
            return false;
        }
        *bloom_bits |= depth > 0 ? backing_file_bloom_bits(st.st_dev, st.st_ino) : 0;
    }
    return true;
}

static bool image_might_be_overlay(const struct image_set *vm_files, struct image_file *candidate,
                                   struct backing_cache *cache)
{
    const char *image = candidate->entry.path;
    uint64_t chain;

    candidate->layered = true;
    if (!backing_cache_get(cache, image, &chain)) {
        if (!compute_chain_bloom_filter(image, &chain)) {
            return true;
        }
        backing_cache_put(cache, image, chain);
    }
    candidate->layered = chain != 0;
    for (size_t i = 0; i < vm_files->n && chain != 0; i++) {
        uint64_t bits = backing_file_bloom_bits(vm_files->v[i].dev, vm_files->v[i].entry.inode);

        if (vm_files->v[i].entry.kind == IMAGE_DISK && (chain & bits) == bits) {
            return true;
        }
    }
    return false;
}

int image_set_find_overlays(const struct image_set *vm_files, struct image_set *candidates,
                            bool search_disk_dirs, struct backing_cache *cache, struct image_set *out,
                            struct err *e)
{
    struct sorted_paths skip = collect_sorted_paths(candidates, IMAGE_OTHER, IMAGE_SKIP);
    int rc = RC_OK;

    if (skip.v == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < candidates->n && rc == RC_OK; i++) {
        const struct image_entry *entry = &candidates->v[i].entry;

        if (entry->kind < IMAGE_OTHER ||
            (entry->kind == IMAGE_OTHER && image_might_be_overlay(vm_files, &candidates->v[i], cache))) {
            rc = add_image_if_overlay(vm_files, entry->path,
                                      entry->kind == IMAGE_OTHER ||
                                          image_set_find(candidates, entry->path, IMAGE_OTHER, IMAGE_OTHER),
                                      out, e);
        }
    }
    for (size_t i = 0; i < vm_files->n && rc == RC_OK && search_disk_dirs; i++) {
        if (vm_files->v[i].entry.kind == IMAGE_DISK) {
            rc = find_overlays_in_directory_of_disk(vm_files, vm_files->v[i].entry.path, &skip, out, e);
        }
    }
    free(skip.v);
    return rc;
}

/* ---- finding backing files for many disks in one pass ---- */

static int add_backing_files_of_image(const char *image, struct image_set *out, struct err *e)
{
    struct image_backing below = {.format = "qcow2"};
    struct stat st;
    int rc = RC_OK;

    if (stat(image, &st) < 0 || !S_ISREG(st.st_mode)) {
        return RC_OK;
    }
    (void)snprintf(below.backing, sizeof below.backing, "%s", image);
    for (int depth = 0; rc == RC_OK && depth < IMAGE_CHAIN_MAX && advance_to_backing_file(&below, &st);
         depth++) {
        if (find_index_by_inode(out, st.st_dev, st.st_ino) == out->n) {
            rc = append_file(out, &(struct image_file){.entry.inode = st.st_ino, .dev = st.st_dev}, e);
        }
    }
    return rc;
}

/* Adds the backing files of all images in the disk's directory. length is the length of the directory part
 * of `disk`, including the last slash. */
static int add_backing_files_of_images_in_dir(const char *disk, int dir_length, struct image_set *out,
                                              struct err *e)
{
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *de;
    char path[PATH_MAX];
    int rc = RC_OK;

    (void)snprintf(path, sizeof path, "%.*s", dir_length, disk);
    dir = opendir(path);
    for (int n = 0; rc == RC_OK && dir != NULL && n < NEIGHBOURS_MAX && (de = readdir(dir)) != NULL; n++) {
        (void)snprintf(path, sizeof path, "%.*s%s", dir_length, disk, de->d_name);
        rc = de->d_name[0] != '.' ? add_backing_files_of_image(path, out, e) : RC_OK;
    }
    return rc;
}

int image_set_find_backing_files(const struct image_set *images, struct image_set *out, struct err *e)
{
    struct sorted_paths disks = collect_sorted_paths(images, IMAGE_DISK, IMAGE_DISK);
    int rc = RC_OK, before = 0;

    if (disks.v == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < images->n && rc == RC_OK; i++) {
        rc = images->v[i].entry.kind == IMAGE_OTHER
                 ? add_backing_files_of_image(images->v[i].entry.path, out, e)
                 : RC_OK;
    }
    for (size_t i = 0; i < disks.n && rc == RC_OK; i++) {
        const char *slash = strrchr(disks.v[i], '/');
        int length = slash != NULL ? (int)(slash + 1 - disks.v[i]) : 0;

        if (i == 0 || length != before || strncmp(disks.v[i], disks.v[i - 1], (size_t)length) != 0) {
            rc = add_backing_files_of_images_in_dir(disks.v[i], length, out, e);
        }
        before = length;
    }
    free(disks.v);
    return rc;
}

bool image_set_contains_file(const struct image_set *set, const char *path)
{
    struct stat st;

    return set->n > 0 && stat(path, &st) == 0 && find_index_by_inode(set, st.st_dev, st.st_ino) < set->n;
}

/* ---- overlays on any volume ---- */

#define FDS           16
#define SCAN_ATTEMPTS 5

/* Global state of the scan, because nftw() passes no context to its callback. */
static struct {
    struct base_image *v;
    size_t n;
    char unread[PATH_MAX];
    int error; /* why `unread` could not be read, or 0 */
} scan;

static void record_unreadable_path(const char *path)
{
    scan.error = errno != 0 ? errno : EIO;
    (void)snprintf(scan.unread, sizeof scan.unread, "%s", path);
}

static struct base_image *find_base_image_by_inode(dev_t dev, ino_t ino)
{
    for (size_t i = 0; i < scan.n; i++) {
        if (scan.v[i].dev == dev && scan.v[i].ino == ino) {
            return &scan.v[i];
        }
    }
    return NULL;
}

static void record_overlay_of_base_image(const char *overlay_path, const struct stat *overlay_stat,
                                         const char *base_path)
{
    struct stat st;
    struct base_image *c =
        *base_path && stat(base_path, &st) == 0 ? find_base_image_by_inode(st.st_dev, st.st_ino) : NULL;
    const struct base_image *above =
        c != NULL ? find_base_image_by_inode(overlay_stat->st_dev, overlay_stat->st_ino) : NULL;

    if (above != NULL && above != c) {
        c->on = (size_t)(above - scan.v) + 1;
    } else if (c != NULL && above == NULL) {
        (void)snprintf(c->above, sizeof c->above, "%s", overlay_path);
    }
}

static int record_file_if_overlay(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    struct image_backing b;

    (void)at;
    if (kind == FTW_DNR || kind == FTW_NS) {
        record_unreadable_path(path);
    }
    if (kind != FTW_F || !S_ISREG(st->st_mode) || st->st_size < 512) {
        return 0;
    }
    if (image_read_backing_info(path, "qcow2", &b) != RC_OK) {
        if (errno != ENOENT) {
            record_unreadable_path(path);
        }
        return 0;
    }
    record_overlay_of_base_image(path, st, b.backing);
    record_overlay_of_base_image(path, st, b.data);
    return 0;
}

/* Other VMs' agents delete files during the scan. An entry that vanishes could also be a renamed directory
 * with an overlay in it, so it is not skipped: the scan is repeated (D3). */
static bool scan_volume(const char *volume)
{
    for (int attempt = 0; attempt < SCAN_ATTEMPTS; attempt++) {
        scan.error = 0;
        if (nftw(volume, record_file_if_overlay, FDS, FTW_PHYS | FTW_MOUNT) != 0) {
            record_unreadable_path(volume);
        }
        if (scan.error != ENOENT && scan.error != ESTALE) {
            break;
        }
    }
    return scan.error == 0;
}

int image_scan_volumes_for_overlays(struct base_image *base_images, size_t n, const char *volume_dir,
                                    struct err *e)
{
    DIR *dir = opendir(volume_dir);
    char volume[PATH_MAX];
    int rc = RC_OK;

    scan.v = base_images;
    scan.n = n;
    if (dir == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", volume_dir, strerror(errno));
    }
    for (const struct dirent *d = readdir(dir); d != NULL; d = readdir(dir)) {
        if (d->d_name[0] != '.' &&
            snprintf(volume, sizeof volume, "%s/%s", volume_dir, d->d_name) < (int)sizeof volume &&
            mounts_at(volume) == 1 && !scan_volume(volume)) {
            rc = err_set(e, RC_IO, "cannot read '%s': %s", scan.unread, strerror(scan.error));
        }
    }
    (void)closedir(dir);
    return rc;
}

/* ---- backing chains in the domain XML ---- */

#define X(text) ((const xmlChar *)(text))

/* Adds <backingStore type='file'><format type='qcow2'/><source file='…'/></backingStore> to `parent`, and
 * returns the new element. Returns NULL if path is not a file or block device, or if out of memory. */
static xmlNode *add_backing_store_element(xmlNode *parent, const char *path, const char *format)
{
    bool device, file;
    struct stat st;
    xmlNode *n;

    if (stat(path, &st) != 0) {
        return NULL;
    }
    device = S_ISBLK(st.st_mode);
    file = S_ISREG(st.st_mode);
    n = device || file ? xmlNewChild(parent, NULL, X("backingStore"), NULL) : NULL;
    if (n != NULL) {
        (void)xmlSetProp(n, X("type"), X(device ? "block" : "file"));
        (void)xmlSetProp(xmlNewChild(n, NULL, X("format"), NULL), X("type"), X(format));
        (void)xmlSetProp(xmlNewChild(n, NULL, X("source"), NULL), X(device ? "dev" : "file"), X(path));
    }
    return n;
}

/* Adds the image's backing chain as nested <backingStore> elements, ending with an empty one. Returns
 * false if part of the chain is unknown; the caller must then remove the added elements. */
static bool add_backing_chain_xml(xmlNode *disk, const char *path, const char *format)
{
    struct image_backing b;
    char image[PATH_MAX], kind[32];

    (void)snprintf(image, sizeof image, "%s", path);
    (void)snprintf(kind, sizeof kind, "%s", format);
    for (unsigned depth = 0; depth < IMAGE_CHAIN_MAX && disk != NULL; depth++) {
        if (strcmp(kind, "raw") == 0) {
            return xmlNewChild(disk, NULL, X("backingStore"), NULL) != NULL;
        }
        if (strcmp(kind, "qcow2") != 0 || image_read_backing_info(image, kind, &b) != RC_OK ||
            b.data[0] != '\0') {
            return false;
        }
        if (b.whole) {
            return depth == 0 || xmlNewChild(disk, NULL, X("backingStore"), NULL) != NULL;
        }
        if (!b.by_path || b.backing[0] == '\0' || b.format[0] == '\0') {
            return false;
        }
        (void)snprintf(image, sizeof image, "%s", b.backing);
        (void)snprintf(kind, sizeof kind, "%s", b.format);
        disk = add_backing_store_element(disk, image, kind);
    }
    return false;
}

int domain_add_backing_chains(struct domain *d)
{
    bool changed = false;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        xmlNode *added;

        if (k->below > 0 || strcmp(k->format, "qcow2") != 0 || k->source[0] != '/' ||
            xml_child(k->node, "backingStore", false) != NULL) {
            continue;
        }
        if (!add_backing_chain_xml(k->node, k->source, k->format)) {
            added = xml_child(k->node, "backingStore", false);
            xmlUnlinkNode(added);
            xmlFreeNode(added);
        }
        changed = changed || xml_child(k->node, "backingStore", false) != NULL;
    }
    return changed ? domain_renew(d) : RC_OK;
}
