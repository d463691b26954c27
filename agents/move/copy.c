/* copy: the files of a VM that is off are copied to other volumes (D2), and its definition follows. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/err.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/domain.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "base/qemu.h"
#include "volume/imagelock.h"
#include "volume/volume.h"
#include "disk/copy_data.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "move/reuse.h"
#include "move/target.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/vm.h"

/* ---- disks that are not files ---- */

/*
 * A disk of a VM that is off, which is no file, or is to become none: a block device, a logical
 * volume, a server's disk. QEMU's own program copies it, and the copy is raw.
 *
 * Of a VM that is off no logical volume is active: those that are needed are, for as long as it takes.
 */

static struct {
    struct copy_pace *pace;
    uint64_t bytes; /* of the one that is being copied */
} now;

/* One of the two is no file of a volume. */
static bool copy_disk_is_bare(const char *from, const char *to)
{
    return disk_is_bare(from) || disk_is_bare(to);
}

/* What a raw copy has no place for. */
static int check_image(const char *path, const char *format, struct err *e)
{
    struct qcow2 q = {0};
    int rc = strcmp(format, "qcow2") == 0 && path[0] == '/' ? qcow2_read(path, &q, e) : RC_OK;

    if (rc == RC_OK && strcmp(format, "qcow2") == 0 && path[0] == '/' && (q.snapshots > 0 || q.encrypted)) {
        (void)err_set(e, RC_REFUSED,
                      "'%s' has %s, which would be lost when the image is copied to raw format", path,
                      q.snapshots > 0 ? "internal snapshots" : "encryption");
        err_hint(e, q.snapshots > 0 ? "delete the snapshots first: virsh snapshot-delete VM SNAPSHOT"
                                    : "decrypt the image first");
        return RC_REFUSED;
    }
    return rc;
}

/* What its guest sees, in bytes. RC_REFUSED: a copy would lose something of it, such as its snapshots. */
static int copy_disk_size(const struct domain_disk *k, uint64_t *bytes, struct err *e)
{
    bool activated;
    int rc = target_activate(k->source, &activated, e);

    rc = rc == RC_OK ? check_image(k->source, image_format(k), e) : rc;
    rc = rc == RC_OK ? target_size(k->source, slice_of(k), image_format(k), bytes, e) : rc;
    target_deactivate(k->source, activated);
    return rc;
}

/* "    (24.00/100%)" */
static bool heard(const char *said)
{
    struct copy_pace *p = now.pace;
    const char *at = strrchr(said, '(');
    double percent;

    if (at != NULL && sscanf(at, "(%lf/100%%)", &percent) == 1 && p->total > 0) {
        uint64_t done = p->done + (uint64_t)(percent / 100 * (double)now.bytes);

        done = done < p->total ? done : p->total;
        ocf_say("progress: %.2f remaining=%" PRIu64 " total=%" PRIu64, (double)done / (double)p->total,
                p->total - done, p->total);
    }
    return !bounded_cancelled();
}

/* All of it may be data, and a full volume pauses the VMs that write there. */
static int check_room(const char *to, uint64_t bytes, struct err *e)
{
    unsigned long long room;

    if (disk_is_bare(to) || volume_check_space(to, bytes, &room) != RC_REFUSED) {
        return RC_OK;
    }
    return err_set(e, RC_REFUSED,
                   "not enough free space for '%s': the disk needs %s, but the volume has %s free, including "
                   "%s reserved for running VMs; free some space first",
                   to, size_text(bytes).text, size_text(room).text, size_text(VOLUME_RESERVE).text);
}

static int convert(const struct domain_disk *k, const char *to, struct err *e)
{
    AUTO_FREE char *source = target_locator(k->source, slice_of(k), e);
    AUTO_FREE char *target = target_locator(to, (struct slice){0, 0}, e);
    char rate[32];
    const char *args[24] = {"qemu-img", "convert", "-f", image_format(k), "-O", "raw",
                            "-T",       "none",    "-t", "none"};
    size_t n = 10;
    int rc;

    if (source == NULL || target == NULL) {
        return e->rc;
    }
    if (disk_is_bare(to)) {
        args[n++] = "-n"; /* it is there, and what was in it before is written over */
    }
    if (now.pace->limit > 0) {
        (void)snprintf(rate, sizeof rate, "%" PRIu64, now.pace->limit);
        args[n++] = "-r";
        args[n++] = rate;
    }
    args[n++] = source;
    args[n] = target;
    rc = program_ask(args, heard, e);
    return bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled") : rc;
}

/*
 * Copies all of it. `to` is a prepared target, or a file that is new and empty. The program itself takes
 * QEMU's image locks. *described: the copy's <disk>, owned by the caller. RC_REFUSED: `to` is not suitable.
 */
static int copy_disk(struct copy_pace *p, const struct domain_disk *k, const char *to, xmlNode **described,
                     struct err *e)
{
    bool from_activated = false, to_activated = false;
    struct slice part = {0, 0};
    int rc = target_activate(k->source, &from_activated, e);

    now.pace = p;
    rc = rc == RC_OK ? target_activate(to, &to_activated, e) : rc;
    rc = rc == RC_OK ? copy_disk_size(k, &now.bytes, e) : rc;
    if (rc == RC_OK) {
        rc = disk_is_bare(to) ? target_open(to, now.bytes, &part, e) : check_room(to, now.bytes, e);
    }
    if (rc == RC_OK) {
        /* A new logical volume is only rounded up. Without a slice, lvextend is enough to enlarge it. */
        *described = target_describe(to, disk_is_named_target(to) ? part : (struct slice){0, 0}, e);
        rc = *described != NULL ? convert(k, to, e) : e->rc;
    }
    if (rc == RC_OK) {
        p->done += now.bytes;
        p->copied += now.bytes;
    }
    target_deactivate(k->source, from_activated);
    target_deactivate(to, to_activated);
    return rc;
}

/* ---- files ---- */

/*
 * The files of a VM that is off, and their copies: opened and locked, copied, or taken back.
 *
 * While they are copied the originals are locked as QEMU locks images, so that nobody starts the VM from them
 * unseen; what lies below an image may be in use by other VMs, which read it. So are the copies, so that
 * nobody deletes or opens half of one. The locks are a second wall (C7): the VM has no claim anywhere.
 */

struct copy_file {
    const char *from, *to;          /* borrowed */
    int in, out;                    /* open files; -1 */
    struct stat st;                 /* of the original */
    bool folder;                    /* it is that of the VM's firmware */
    bool image;                     /* it is a disk or a backing file */
    bool below;                     /* it lies below an image: others may read it, too */
    bool made;                      /* the copy is ours */
    bool bare;                      /* it is no file, or becomes none: see copy_disk() */
    const struct domain_disk *disk; /* … then its own; NULL: it lies below a disk, whose copy has it in it */
    char leads_to[4096];            /* a qcow2 image's: what is to lie below the copy; "": nothing */
};

struct copy_files {
    struct copy_file *v; /* owned */
    xmlNode **described; /* owned; for each file, as for rename_disks() */
    size_t n;
    struct copy_pace pace;
};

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
               : err_set(e, RC_REFUSED,
                         "cannot copy '%s': it is neither a regular file nor the directory with the VM's "
                         "UEFI variables and TPM state",
                         f->from);
}

/* D3: the name was never used before; and below that of a volume that is not mounted is the host's own disk.
 */
static int check_place(const struct copy_file *f, struct err *e)
{
    char volume[PATH_MAX];

    if (disk_is_bare(f->to)) {
        return RC_OK;
    }
    if (!volume_of(f->to, volume)) {
        return err_set(e, RC_REFUSED, "'%s' is not on a cluster volume", f->to);
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_NOT_FOUND, "the volume that should hold '%s' is not mounted on this host",
                       f->to);
    }
    return f->folder || (access(f->to, F_OK) < 0 && errno == ENOENT)
               ? RC_OK
               : err_set(e, RC_REFUSED, "'%s' already exists", f->to);
}

static int refuse_format(const char *path, const char *format, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "image '%s' has the unsupported format %s", path, format);
    err_hint(e, "only raw and qcow2 images can be moved; convert the image with qemu-img convert -O qcow2");
    return RC_REFUSED;
}

static int refuse_data_file(const char *path, const char *data, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "image '%s' uses an external data file, '%s'", path, data);
    err_hint(e, "merge the two files with qemu-img convert -O qcow2");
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
        if (depth == IMAGE_CHAIN_MAX || image_read(image, kind, &b) != RC_OK) {
            return err_set(e, RC_IO,
                           depth < IMAGE_CHAIN_MAX
                               ? "cannot read '%s'"
                               : "the backing chain of '%s' is too long or contains a loop",
                           depth < IMAGE_CHAIN_MAX ? image : path);
        }
        if (f != NULL && b.data[0] != '\0') {
            return refuse_data_file(image, b.data, e);
        }
        below = b.backing[0] != '\0' ? find(c, b.backing) : NULL;
        if (f != NULL) {
            f->image = true;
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
        const char *format = image_format(k);
        uint64_t bytes = 0;

        if (f != NULL && f->bare) {
            f->disk = k;
            rc = copy_disk_size(k, &bytes, e);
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
        err_hint(e, "QEMU process %d of VM '%.100s' on this host has the file open", (int)q.pid, q.name);
    } else {
        err_hint(e, "no QEMU on this host has the file open; another host is using it, or the lock of a "
                    "failed host has not been released yet");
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

/*
 * names: FROM and TO in turns, n in all; d: the VM's definition, which says what kind of image each is. All
 * originals are there and locked, no copy is, and the volumes are mounted: RC_OK. Else RC_NOT_FOUND,
 * RC_REFUSED, RC_BUSY, RC_IO, RC_NO_MEMORY. copy_files_fini() in any case.
 */
static int copy_files_open(struct copy_files *c, const char *const *names, size_t n, const struct domain *d,
                           struct err *e)
{
    int rc = RC_OK;

    *c = (struct copy_files){.v = calloc(n / 2 + 1, sizeof *c->v),
                             .described = calloc(n / 2 + 1, sizeof(xmlNode *))};
    if (c->v == NULL || c->described == NULL) {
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
        if (rc == RC_OK && c->v[i].image && !c->v[i].bare) {
            (void)reuse_offer(c->v[i].from, c->v[i].to);
        }
    }
    reuse_confirm();
    return rc;
}

/* ---- copying ---- */

/* As the original: who may read it, and when it was written. */
static int take_after(const struct copy_file *f, struct err *e)
{
    const struct timespec times[2] = {f->st.st_atim, f->st.st_mtim};

    if (fchown(f->out, f->st.st_uid, f->st.st_gid) < 0 && errno != EPERM) {
        return err_set(e, RC_IO, "cannot set the owner of '%s': %s", f->to, strerror(errno));
    }
    (void)fchmod(f->out, f->st.st_mode & 07777);
    (void)futimens(f->out, times);
    return fsync(f->out) == 0 ? RC_OK : err_set(e, RC_IO, "cannot write '%s': %s", f->to, strerror(errno));
}

static int make_copy(struct copy_file *f, bool *reused, struct err *e)
{
    int rc = volume_make_folders(f->to, e);

    if (rc != RC_OK) {
        return rc;
    }
    f->out = reuse_create(f->from, f->to, reused, e);
    f->made = f->out >= 0;
    return f->made ? RC_OK : f->out;
}

static int copy_bare(struct copy_files *c, struct copy_file *f, struct err *e)
{
    bool reused;
    int rc = f->disk != NULL && !disk_is_bare(f->to) ? make_copy(f, &reused, e) : RC_OK;

    if (rc == RC_OK && f->disk != NULL) {
        rc = copy_disk(&c->pace, f->disk, f->to, &c->described[f - c->v], e);
    }
    return rc == RC_OK && f->made ? files_sync_folder(f->to, e) : rc;
}

static int copy_image(struct copy_files *c, struct copy_file *f, struct err *e)
{
    bool reused = false;
    int rc = make_copy(f, &reused, e);

    if (rc != RC_OK) {
        return rc;
    }
    (void)imagelock_take(f->out);
    rc = reused ? copy_all_changes(&c->pace, &(struct copy_pair){f->in, f->out, f->from, f->to}, e)
                : copy_data(&c->pace, f->in, f->from, f->out, f->to, e);
    rc = rc == RC_OK && f->leads_to[0] != '\0' ? image_put_below(f->to, f->leads_to, e) : rc;
    rc = rc == RC_OK ? take_after(f, e) : rc;
    if (rc == RC_OK && f->image) {
        reuse_remember(f->from, f->to);
    }
    return rc == RC_OK ? files_sync_folder(f->to, e) : rc;
}

/* Makes the copies, whole and synced. On error those that it has made are left to copy_files_drop(). */
static int copy_files_run(struct copy_files *c, struct err *e)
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

/* Removes the copies that it has made, and the folders that it has made for them. */
static void copy_files_drop(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        struct copy_file *f = &c->v[i];

        if (f->made && f->folder) {
            (void)firmware_folder_delete(f->to, NULL);
        } else if (f->made) {
            (void)unlink(f->to);
            reuse_forget(f->to);
        }
        if (f->made) {
            volume_drop_folders(f->to);
        }
        f->made = false;
    }
}

/* Closes all, which ends the locks. */
static void copy_files_fini(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        if (c->v[i].in >= 0) {
            (void)close(c->v[i].in);
        }
        if (c->v[i].out >= 0) {
            (void)close(c->v[i].out);
        }
        xmlFreeNode(c->described[i]);
    }
    free(c->described);
    free(c->v);
    *c = (struct copy_files){.v = NULL};
}

/* ---- the saved state ---- */

/*
 * The saved state of a VM whose files are copied: it can still be restored, with the copies
 * (C6, S7).
 *
 * The state itself is copied like a disk, byte for byte, so its checksum holds. What it belongs to stands in
 * the file beside it: that one is written anew, with the copies' fingerprints, and with the names that the
 * domain in the state has for them.
 */

struct copy_state {
    struct state state;
    char to[PATH_MAX]; /* the new file beside the state's copy; "": the VM has no saved state */
};

/* The file beside `path` says that it is a saved state of our VM. */
static int read_beside(struct copy_state *s, const char *path, bool *is, struct err *e)
{
    char beside[PATH_MAX];

    *is = snprintf(beside, sizeof beside, "%s.meta", path) < PATH_MAX && access(beside, F_OK) == 0;
    return *is ? state_read(beside, &s->state, e) : RC_OK;
}

/* names: FROM and TO in turns, n in all. Finds the saved state among them, and looks whether it still fits
 * the disks. RC_REFUSED: it does not. s starts as zeros. */
static int copy_state_read(struct copy_state *s, const char *const *names, size_t n, struct err *e)
{
    bool is = false;
    int rc = RC_OK;

    for (size_t i = 0; i + 1 < n && rc == RC_OK && !is; i += 2) {
        rc = read_beside(s, names[i], &is, e);
        if (is) {
            (void)snprintf(s->to, sizeof s->to, "%s.meta", names[i + 1]);
        }
    }
    if (rc == RC_OK && is) {
        rc = strcmp(s->state.uuid, vm.uuid) == 0
                 ? state_check_disks(&s->state, e)
                 : err_set(e, RC_REFUSED, "the saved state belongs to another VM (UUID %s)", s->state.uuid);
    }
    if (rc != RC_OK) {
        err_wrap(e, "the VM's saved state can no longer be restored");
        err_hint(e, "start the VM (it will cold boot), then move its disks");
    }
    return rc;
}

/* After all is copied. */
static int copy_state_write(struct copy_state *s, const char *const *names, size_t n, struct err *e)
{
    int rc;

    if (s->to[0] == '\0') {
        return RC_OK;
    }
    rc = state_rename(&s->state, names, n, e);
    return rc == RC_OK ? state_write(s->to, &s->state, e) : rc;
}

/* Takes back what copy_state_write() has written. */
static void copy_state_drop(const struct copy_state *s)
{
    if (s->to[0] != '\0') {
        (void)unlink(s->to);
    }
}

static void copy_state_fini(struct copy_state *s)
{
    state_fini(&s->state);
}

/* ---- the action copy ---- */

static int fail(const struct err *e)
{
    return ocf_fail(OCF_ERR_GENERIC, "cannot copy the disks of VM '%s': %s%s%s; the VM is unchanged", vm.name,
                    e->msg, e->hint[0] ? "; " : "", e->hint);
}

/* C4: nothing writes them any more. */
static int check_off(struct err *e)
{
    int pid = qemu_find(vm.uuid);

    return pid == 0 ? RC_OK
           : pid < 0
               ? err_set(e, RC_IO, "cannot determine whether the VM is running on this host: " QEMU_BLIND)
               : err_set(e, RC_BUSY, "the VM is running on this host (pid %d)", pid);
}

/* All that is the VM's names the copies, and nothing else does yet: so the old files count until the cluster
 * has committed the definition. */
static int copy_all(struct copy_files *c, const struct paths *names, struct err *e)
{
    CLEANUP(copy_state_fini) struct copy_state saved = {.to = ""};
    int rc = copy_state_read(&saved, names->v, names->n, e);

    rc = rc == RC_OK ? copy_files_run(c, e) : rc;
    rc = rc == RC_OK ? copy_state_write(&saved, names->v, names->n, e) : rc;
    rc = rc == RC_OK && bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled") : rc;
    rc = rc == RC_OK ? vm_tell_renamed(names->v, names->n, c->described, e) : rc;
    if (rc != RC_OK) {
        copy_state_drop(&saved);
    }
    return rc;
}

static int copy(struct action *a)
{
    struct copy_files c = {.v = NULL};
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    int rc = check_off(&e);

    rc = rc == RC_OK ? copy_files_open(&c, a->paths.v, a->paths.n, &vm.domain, &e) : rc;
    c.pace.limit = (uint64_t)ocf_int("limit");
    rc = rc == RC_OK ? copy_all(&c, &a->paths, &e) : rc;
    if (rc == RC_OK) {
        uint64_t bytes = c.pace.copied + c.pace.unchanged;

        ocf_say("copied: bytes=%" PRIu64 " ms=%ld shared=%" PRIu64 " unchanged=%" PRIu64, bytes,
                ocf_now_ms() - began, c.pace.done > bytes ? c.pace.done - bytes : 0, c.pace.unchanged);
    } else {
        copy_files_drop(&c);
    }
    copy_files_fini(&c);
    return rc == RC_OK ? OCF_SUCCESS : fail(&e);
}

static int prepare_copy(struct action *a)
{
    (void)a;
    bounded_by_silence(ocf_int("stall_ms"), "the source or target volume");
    return OCF_SUCCESS;
}

const struct action_row action_copy = {
    .name = "copy",
    .timeout_s = 600,
    .description = "copies a stopped VM's files to the destinations listed in `paths`, and prints domain XML "
                   "that refers to the copies.",
    .needs = NEEDS_DEFINITION | NEEDS_PATH_PAIRS | NEEDS_LOCK,
    .prepare = prepare_copy,
    .run = copy,
};

/* ---- the action make_disks ---- */

/* make_disks: creates or checks the targets that are not files (D6, D12). Nothing is copied yet. */

/* Of a running VM QEMU knows it; its image may be another one than its definition says (D1). */
static int size_of(virDomainPtr dom, const struct domain_disk *k, uint64_t *bytes, struct err *e)
{
    virDomainBlockInfo info;

    if (dom == NULL) {
        return copy_disk_size(k, bytes, e);
    }
    if (virDomainGetBlockInfo(dom, k->target, &info, 0) < 0) {
        return err_set(e, RC_FAILED, "cannot get the size of disk %s from libvirt: %s", k->target,
                       virt_why());
    }
    *bytes = info.capacity;
    return RC_OK;
}

/* The block device or network disk that the image moves to; NULL: to none. */
static const char *new_place(const struct paths *names, const char *image)
{
    for (size_t i = 0; i + 1 < names->n; i += 2) {
        if ((strcmp(names->v[i], image) == 0 || files_same(names->v[i], image)) &&
            disk_is_bare(names->v[i + 1])) {
            return names->v[i + 1];
        }
    }
    return NULL;
}

/* An estimate of the data that the copy of a disk of that size writes. */
static uint64_t data_of(const struct domain_disk *k, uint64_t bytes)
{
    struct image_below b;
    struct stat st;

    return stat(k->source, &st) == 0 && S_ISREG(st.st_mode) &&
                   image_read(k->source, image_format(k), &b) == RC_OK && b.backing[0] == '\0'
               ? copy_data_size(&st)
               : bytes;
}

/* D12: two names of the command may lead to one disk. */
static int check_distinct(const struct paths *names, const char *to, struct err *e)
{
    const struct target_driver *driver = target_driver(to);

    for (size_t i = 1; driver != NULL && driver->is_alias != NULL && i < names->n; i += 2) {
        if (strcmp(names->v[i], to) != 0 && driver->is_alias(to, names->v[i])) {
            return err_set(e, RC_REFUSED, "the targets '%s' and '%s' are the same disk (D12)", to,
                           names->v[i]);
        }
    }
    return RC_OK;
}

/* What lies below a disk's own image gets none: the copy has it in it. */
static int make_all(struct action *a, const struct domain *d)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        const char *to = k->below == 0 ? new_place(&a->paths, k->source) : NULL;
        uint64_t bytes = 0;

        if (to != NULL) {
            rc = size_of(a->dom, k, &bytes, &a->error);
            rc = rc == RC_OK ? check_distinct(&a->paths, to, &a->error) : rc;
            rc = rc == RC_OK ? target_prepare(to, bytes, data_of(k, bytes), &a->error) : rc;
        }
    }
    return rc;
}

static void say_state(const struct action *a)
{
    if (a->dom != NULL) {
        ocf_say("state: %s", virt_state_word(virt_state(a->dom)));
    }
}

static int make_disks(struct action *a)
{
    int rc = make_all(a, a->dom != NULL ? &a->live : &vm.domain);

    say_state(a);
    return rc;
}

static int unmet_make_disks(struct action *a, enum action_unmet what)
{
    say_state(a);
    return what == UNMET_LOOKUP
               ? err_set(&a->error, RC_FAILED, "cannot get the VM's state from libvirt: %s", virt_why())
               : action_unmet(a, what);
}

const struct action_row action_make_disks = {
    .name = "make_disks",
    .timeout_s = 120,
    .description =
        "prepares each destination in `paths` that is not a file: creates a logical volume or Ceph "
        "image, or checks that an existing disk is unused, empty and large enough.",
    .needs = NEEDS_DEFINITION | NEEDS_PATH_PAIRS | NEEDS_LOCK | NEEDS_LIVE_XML,
    .failure = "cannot prepare the target disks",
    .unmet = unmet_make_disks,
    .run = make_disks,
};
