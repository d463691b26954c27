#include "disk/image_set.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "disk/image.h"
#include "volume/volume.h"

#define CHAIN_MAX      64
#define NEIGHBOURS_MAX 20000 /* entries of one directory */

void image_set_fini(struct image_set *set)
{
    free(set->v);
    memset(set, 0, sizeof *set);
}

static int add(struct image_set *set, const struct image_file *file, struct err *e)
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

    while (rc == RC_OK && image_list_next(&text, &file.entry)) {
        rc = add(out, &file, e);
    }
    return rc == RC_OK && *text != '\0' ? err_set(e, RC_BAD_INPUT, "the list of images is malformed") : rc;
}

const struct image_entry *image_set_find(const struct image_set *set, const char *path, enum image_kind first,
                                         enum image_kind last)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct image_entry *entry = &set->v[i].entry;

        if (entry->kind >= first && entry->kind <= last && strcmp(entry->path, path) == 0) {
            return entry;
        }
    }
    return NULL;
}

int image_probe(struct image_file *file)
{
    int fd = files_open(file->entry.path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat st;
    int error = (fd >= 0 ? fstat(fd, &st) : stat(file->entry.path, &st)) == 0 ? 0 : errno;

    if (fd >= 0) {
        (void)close(fd);
    }
    file->entry.inode = error == 0 ? st.st_ino : 0;
    file->entry.mtime_ns =
        error == 0 ? (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec : 0;
    file->dev = error == 0 ? st.st_dev : 0;
    return error;
}

/* ---- the files of a definition ---- */

struct walk {
    struct shared mounts;
    struct image_set *out;
    const char *target;
    struct err *e;
};

/* A disk keeps the name that the definition has. A backing file gets its path on the volume, so that the core
 * can compare it with the disks of other VMs. */
static int add_file(struct walk *w, const char *path, enum image_kind kind)
{
    struct image_file file = {.entry.kind = kind};
    char real[PATH_MAX], place[PATH_MAX];
    int error;

    if (!shared_has(&w->mounts, realpath(path, real) != NULL ? real : path, place) ||
        snprintf(file.entry.path, IMAGE_PATH_SIZE, "%s", kind == IMAGE_DISK ? path : place) >=
            IMAGE_PATH_SIZE) {
        return RC_OK;
    }
    (void)snprintf(file.entry.target, sizeof file.entry.target, "%s", w->target);
    error = image_probe(&file);
    if (error != 0 && error != ENOENT && error != ENOTDIR) {
        return err_set(w->e, RC_IO, "cannot read image '%s': %s", path, strerror(error));
    }
    return add(w->out, &file, w->e);
}

/* in_xml: the definition names the backing file itself, and QEMU ignores the one in the header. */
static int add_chain(struct walk *w, const struct domain_disk *disk, bool in_xml)
{
    int rc = add_file(w, disk->source, disk->below == 0 ? IMAGE_DISK : IMAGE_BACKING);
    struct image_below below;
    char path[PATH_MAX], format[sizeof below.format];

    (void)snprintf(path, sizeof path, "%s", disk->source);
    (void)snprintf(format, sizeof format, "%s", *disk->format != '\0' ? disk->format : "raw");
    for (int depth = 0; rc == RC_OK && depth < CHAIN_MAX && image_read(path, format, &below) == RC_OK;
         depth++) {
        rc = below.data[0] != '\0' ? add_file(w, below.data, IMAGE_BACKING) : RC_OK;
        if (rc != RC_OK || in_xml || below.backing[0] == '\0') {
            break;
        }
        memcpy(path, below.backing, sizeof path);
        memcpy(format, below.format, sizeof format);
        rc = add_file(w, path, IMAGE_BACKING);
    }
    return rc;
}

int image_set_of(const struct domain *d, const char *volume_dir, struct image_set *out, struct err *e)
{
    struct walk w = {.out = out, .e = e};
    bool writable = false;
    int rc = shared_init(&w.mounts, 0, volume_dir);

    if (rc != RC_OK) {
        (void)err_set(e, rc, "cannot read the mounts of this host");
    }
    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d->disks[i];

        if (disk->below == 0) {
            writable = disk->writable;
            w.target = disk->target;
        }
        if (writable && disk->file[0] == '/') {
            rc = add_chain(&w, disk, xml_child(disk->node, "backingStore", d->tidy) != NULL);
        }
    }
    shared_fini(&w.mounts);
    return rc;
}

/* ---- overlays ---- */

/* The index of this file in the set, or set->n. */
static size_t index_of(const struct image_set *set, dev_t dev, uint64_t inode)
{
    size_t i = 0;

    while (i < set->n && (set->v[i].dev != dev || set->v[i].entry.inode != inode)) {
        i++;
    }
    return i;
}

/* The index of the first writable disk in the backing chain of the image, or files->n. */
static size_t base_of(const struct image_set *files, const char *image)
{
    struct image_below below = {.format = "qcow2"};
    char path[PATH_MAX], format[sizeof below.format];
    struct stat st;

    (void)snprintf(below.backing, sizeof below.backing, "%s", image);
    for (int depth = 0; depth < CHAIN_MAX; depth++) {
        size_t i;

        memcpy(path, below.backing, sizeof path);
        memcpy(format, below.format, sizeof format);
        if (image_read(path, format, &below) != RC_OK || below.backing[0] == '\0' ||
            stat(below.backing, &st) < 0 || !S_ISREG(st.st_mode)) {
            break;
        }
        i = index_of(files, st.st_dev, st.st_ino);
        if (i < files->n) {
            return files->v[i].entry.kind == IMAGE_DISK ? i : files->n;
        }
    }
    return files->n;
}

static int consider(const struct image_set *files, const char *path, bool foreign, struct image_set *out,
                    struct err *e)
{
    struct image_file file = {.entry.kind = IMAGE_OVERLAY, .foreign = foreign};
    struct stat st;

    if (snprintf(file.entry.path, IMAGE_PATH_SIZE, "%s", path) >= IMAGE_PATH_SIZE || stat(path, &st) < 0 ||
        !S_ISREG(st.st_mode) || index_of(files, st.st_dev, st.st_ino) < files->n ||
        index_of(out, st.st_dev, st.st_ino) < out->n) {
        return RC_OK;
    }
    file.base = base_of(files, path);
    if (file.base == files->n || image_probe(&file) != 0) {
        return RC_OK;
    }
    memcpy(file.entry.target, files->v[file.base].entry.target, sizeof file.entry.target);
    return add(out, &file, e);
}

static int consider_neighbours(const struct image_set *files, const char *disk, const struct image_set *given,
                               struct image_set *out, struct err *e)
{
    int length = (int)(strrchr(disk, '/') - disk), rc = RC_OK;
    const struct dirent *de;
    char path[PATH_MAX];
    DIR *dir;

    (void)snprintf(path, sizeof path, "%.*s", length, disk);
    dir = opendir(path);
    for (int n = 0; rc == RC_OK && dir != NULL && n < NEIGHBOURS_MAX && (de = readdir(dir)) != NULL; n++) {
        (void)snprintf(path, sizeof path, "%.*s/%s", length, disk, de->d_name);
        if (de->d_name[0] != '.' && image_set_find(given, path, IMAGE_SKIP, IMAGE_SKIP) == NULL) {
            rc = consider(files, path, false, out, e);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return rc;
}

int image_set_overlays(const struct image_set *files, const struct image_set *given, bool neighbours,
                       struct image_set *out, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < given->n && rc == RC_OK; i++) {
        const struct image_entry *entry = &given->v[i].entry;

        if (entry->kind <= IMAGE_OTHER) {
            rc = consider(files, entry->path,
                          entry->kind == IMAGE_OTHER ||
                              image_set_find(given, entry->path, IMAGE_OTHER, IMAGE_OTHER),
                          out, e);
        }
    }
    for (size_t i = 0; i < files->n && rc == RC_OK && neighbours; i++) {
        if (files->v[i].entry.kind == IMAGE_DISK) {
            rc = consider_neighbours(files, files->v[i].entry.path, given, out, e);
        }
    }
    return rc;
}
