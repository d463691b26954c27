#include "move/copy_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "move/copy_disk.h"
#include "base/files.h"
#include "vm/firmware_folder.h"
#include "disk/image.h"
#include "volume/imagelock.h"
#include "volume/lvm.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "volume/volume.h"

#define CHAIN_MAX 64 /* images below one another */

/* ---- what there is ---- */

/* The file of that name, or the same one by another name. */
static struct copy_file *find(struct copy_files *c, const char *path)
{
    struct stat st;

    for (size_t i = 0; i < c->n; i++) {
        if (strcmp(c->v[i].from, path) == 0) {
            return &c->v[i];
        }
    }
    for (size_t i = 0; stat(path, &st) == 0 && i < c->n; i++) {
        if (c->v[i].in >= 0 && c->v[i].st.st_dev == st.st_dev && c->v[i].st.st_ino == st.st_ino) {
            return &c->v[i];
        }
    }
    return NULL;
}

static int open_original(struct copy_file *f, struct err *e)
{
    if (f->bare) {
        return RC_OK;
    }
    f->in = open(f->from, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (f->in < 0 && errno == ENOENT && firmware_folder_is(f->from)) {
        f->folder = true; /* it has none, and needs none */
        return RC_OK;
    }
    if (f->in < 0 || fstat(f->in, &f->st) < 0) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot open '%s': %s", f->from,
                       strerror(errno));
    }
    f->folder = S_ISDIR(f->st.st_mode) && firmware_folder_is(f->from);
    return f->folder || S_ISREG(f->st.st_mode)
               ? RC_OK
               : err_set(e, RC_REFUSED, "'%s' is neither a file nor the folder of its firmware", f->from);
}

/* D3: the name was never used before; and below that of a volume that is not mounted is the host's own disk.
 */
static int check_place(const struct copy_file *f, struct err *e)
{
    char volume[PATH_MAX];

    if (f->bare && lvm_volume_is(f->to)) {
        return RC_OK;
    }
    if (!volume_of(f->to, volume)) {
        return err_set(e, RC_REFUSED, "'%s' is on no volume", f->to);
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_NOT_FOUND, "the volume of '%s' is not mounted on this host", f->to);
    }
    return f->folder || (access(f->to, F_OK) < 0 && errno == ENOENT)
               ? RC_OK
               : err_set(e, RC_REFUSED, "'%s' is there already", f->to);
}

static int refuse_format(const char *path, const char *format, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "'%s' is an image of the format %s", path, format);
    err_hint(e, "only raw and qcow2 images move; qemu-img convert -O qcow2 makes one of it");
    return RC_REFUSED;
}

static int refuse_data_file(const char *path, const char *data, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "the image '%s' has its data in another file, '%s'", path, data);
    err_hint(e, "qemu-img convert -O qcow2 makes one file of them");
    return RC_REFUSED;
}

/* Follows a disk's images down, and notes what is to lie below each copy. */
static int look_below(struct copy_files *c, const char *path, const char *format, struct err *e)
{
    char image[PATH_MAX], kind[32];
    struct image_below b;

    (void)snprintf(image, sizeof image, "%s", path);
    (void)snprintf(kind, sizeof kind, "%s", format);
    for (unsigned depth = 0; image[0] != '\0'; depth++) {
        struct copy_file *f = find(c, image), *below;

        if (f != NULL && *kind && strcmp(kind, "raw") != 0 && strcmp(kind, "qcow2") != 0) {
            return refuse_format(image, kind, e);
        }
        if (depth == CHAIN_MAX || image_read(image, kind, &b) != RC_OK) {
            return err_set(e, RC_IO,
                           depth < CHAIN_MAX ? "cannot read '%s'" : "the images below '%s' have no end",
                           depth < CHAIN_MAX ? image : path);
        }
        if (f != NULL && b.data[0] != '\0') {
            return refuse_data_file(image, b.data, e);
        }
        below = b.backing[0] != '\0' ? find(c, b.backing) : NULL;
        if (f != NULL) {
            f->below = depth > 0;
            (void)snprintf(f->leads_to, sizeof f->leads_to, "%s", below != NULL ? below->to : b.backing);
        }
        (void)snprintf(image, sizeof image, "%s", b.backing);
        (void)snprintf(kind, sizeof kind, "%s", b.format);
    }
    return RC_OK;
}

static int look_at_images(struct copy_files *c, const struct domain *d, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        struct copy_file *f = k->below == 0 ? find(c, k->source) : NULL;
        const char *format = k->format[0] != '\0' ? k->format : "raw";
        uint64_t bytes = 0;

        if (f != NULL && f->bare) {
            (void)snprintf(f->format, sizeof f->format, "%s", format);
            rc = copy_disk_size(f->from, format, &bytes, e);
            c->pace.total += bytes;
        } else if (f != NULL) {
            rc = look_below(c, k->source, format, e);
        }
    }
    return rc;
}

/* ---- locks ---- */

static int fail_locked(const char *path, struct err *e)
{
    struct qemu q;

    (void)err_set(e, RC_BUSY, "'%s' is in use", path);
    if (qemu_with_file(path, &q) == 1) {
        err_hint(e, "QEMU process %d of VM '%.100s' on this host has it open", (int)q.pid, q.name);
    } else {
        err_hint(
            e, "no QEMU of this host has it open: another host has, or a dead host's lock has not gone yet");
    }
    return RC_BUSY;
}

/* A disk of its own may be another VM's template: that one reads it. Where no locks can be asked for, the
 * claims stand alone. */
static int lock_original(const struct copy_file *f, struct err *e)
{
    int got = f->below ? 0 : imagelock_take(f->in);

    got = got == 0 ? imagelock_take_to_read(f->in) : got;
    return got != 0 ? RC_OK : fail_locked(f->from, e);
}

int copy_files_open(struct copy_files *c, const char *const *names, size_t n, const struct domain *d,
                    struct err *e)
{
    int rc = RC_OK;

    *c = (struct copy_files){.v = calloc(n / 2 + 1, sizeof *c->v)};
    if (c->v == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < n / 2 && rc == RC_OK; i++) {
        struct copy_file *f = &c->v[c->n++];

        *f = (struct copy_file){.from = names[2 * i], .to = names[2 * i + 1], .in = -1, .out = -1};
        f->bare = copy_disk_is_bare(f->from, f->to);
        rc = open_original(f, e);
        rc = rc == RC_OK ? check_place(f, e) : rc;
        c->pace.total += f->folder || f->bare ? 0 : copy_data_size(&f->st);
    }
    rc = rc == RC_OK ? look_at_images(c, d, e) : rc;
    for (size_t i = 0; i < c->n && rc == RC_OK; i++) {
        rc = c->v[i].folder || c->v[i].bare ? RC_OK : lock_original(&c->v[i], e);
    }
    return rc;
}

/* ---- copying ---- */

/* As the original: who may read it, and when it was written. */
static int take_after(const struct copy_file *f, struct err *e)
{
    const struct timespec times[2] = {f->st.st_atim, f->st.st_mtim};

    if (fchown(f->out, f->st.st_uid, f->st.st_gid) < 0 && errno != EPERM) {
        return err_set(e, RC_IO, "cannot give '%s' its owner: %s", f->to, strerror(errno));
    }
    (void)fchmod(f->out, f->st.st_mode & 07777);
    (void)futimens(f->out, times);
    return fsync(f->out) == 0 ? RC_OK : err_set(e, RC_IO, "cannot write '%s': %s", f->to, strerror(errno));
}

static int make_copy(struct copy_file *f, struct err *e)
{
    int rc = volume_make_folders(f->to, e);

    if (rc != RC_OK) {
        return rc;
    }
    f->out = open(f->to, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (f->out < 0) {
        return err_set(e, RC_IO, "cannot make '%s': %s", f->to, strerror(errno));
    }
    f->made = true;
    return RC_OK;
}

static int copy_bare(struct copy_files *c, struct copy_file *f, struct err *e)
{
    bool file = !lvm_volume_is(f->to);
    int rc = f->format[0] != '\0' && file ? make_copy(f, e) : RC_OK;

    rc = rc == RC_OK && f->format[0] != '\0' ? copy_disk(&c->pace, f->from, f->format, f->to, e) : rc;
    return rc == RC_OK && f->made ? files_sync_folder(f->to, e) : rc;
}

static int copy_image(struct copy_files *c, struct copy_file *f, struct err *e)
{
    int rc = make_copy(f, e);

    if (rc != RC_OK) {
        return rc;
    }
    (void)imagelock_take(f->out);
    rc = copy_data(&c->pace, f->in, f->from, f->out, f->to, e);
    rc = rc == RC_OK && f->leads_to[0] != '\0' ? image_put_below(f->to, f->leads_to, e) : rc;
    rc = rc == RC_OK ? take_after(f, e) : rc;
    return rc == RC_OK ? files_sync_folder(f->to, e) : rc;
}

int copy_files_run(struct copy_files *c, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < c->n && rc == RC_OK; i++) {
        struct copy_file *f = &c->v[i];

        if (f->bare) {
            rc = copy_bare(c, f, e);
        } else if (!f->folder) {
            rc = copy_image(c, f, e);
        } else if (f->in >= 0) {
            f->made = true;
            rc = firmware_folder_copy(f->from, f->to, e);
        }
    }
    return rc;
}

void copy_files_drop(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        struct copy_file *f = &c->v[i];

        if (f->made && f->folder) {
            (void)firmware_folder_delete(f->to, NULL);
        } else if (f->made) {
            (void)unlink(f->to);
        }
        if (f->made) {
            volume_drop_folders(f->to);
        }
        f->made = false;
    }
}

void copy_files_fini(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        if (c->v[i].in >= 0) {
            (void)close(c->v[i].in);
        }
        if (c->v[i].out >= 0) {
            (void)close(c->v[i].out);
        }
    }
    free(c->v);
    *c = (struct copy_files){.v = NULL};
}
