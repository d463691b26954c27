#include "import/package.h"

#include <string.h>
#include <strings.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "disk/image_neighbours.h"
#include "import/guest.h"
#include "import/manifest.h"
#include "import/report.h"
#include "import/unpack.h"
#include "import/vmx.h"

#define SECTOR 512

static bool has_suffix(const char *name, const char *suffix)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && strcasecmp(dot, suffix) == 0;
}

static int length_without_suffix(const char *name)
{
    const char *dot = strrchr(name, '.');

    return (int)(dot != NULL ? (size_t)(dot - name) : strlen(name));
}

/* A NUL follows the text, and is not counted in its length. */
static int read_text(const struct untrusted_file *file, size_t max, struct buf *out, struct err *e)
{
    if (file->size > max) {
        return err_set(e, RC_BAD_INPUT, "'%s' is larger than %s", printable(file->name).text,
                       size_text(max).text);
    }
    out->data = calloc(1, file->size + 2);
    if (out->data == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    out->len = out->cap = file->size;
    return untrusted_file_read(file, 0, out->data, file->size, e);
}

/* ---- the description ---- */

static int read_manifest(struct package *p, const struct untrusted_file *descriptor, struct err *e)
{
    struct untrusted_file file;
    char name[NAME_MAX + 4];
    int rc;

    (void)snprintf(name, sizeof name, "%.*s.mf", length_without_suffix(descriptor->name), descriptor->name);
    rc = untrusted_files_find(&p->source.files, name, &file, e);
    if (rc == RC_NOT_FOUND) {
        return RC_OK;
    }
    if (rc == RC_OK) {
        rc = read_text(&file, MANIFEST_SIZE_MAX, &p->manifest, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return manifest_verify((const char *)p->manifest.data, &p->source.files, 0, OVF_SIZE_MAX, e);
}

static int read_ovf(struct package *p, const struct untrusted_file *file, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = read_text(file, OVF_SIZE_MAX, &text, e);

    if (rc == RC_OK) {
        rc = ovf_parse((const char *)text.data, text.len, &p->choices, &p->vm, &p->environment, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (p->is_base_image) {
        p->vm.notes = 0; /* only the disk is used */
    }
    return read_manifest(p, file, e);
}

/* A copy of a running VM's disks is inconsistent, and the VM would run twice. */
static int refuse_running_vm(const struct package *p, const struct untrusted_file *file, struct err *e)
{
    char lock[NAME_MAX + 5];

    (void)snprintf(lock, sizeof lock, "%s.lck", file->name);
    if (!source_has_entry(&p->source, lock)) {
        return RC_OK;
    }
    (void)err_set(e, RC_BUSY, "the VM is in use, or was when it was copied: VMware has locked '%s'",
                  printable(file->name).text);
    err_hint(e, "shut the VM down and close it in VMware; if the lock is stale, delete '%s'",
             printable(lock).text);
    return RC_BUSY;
}

static int read_vmx(struct package *p, const struct untrusted_file *file, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = refuse_running_vm(p, file, e);

    rc = rc != RC_OK ? rc : read_text(file, VMX_SIZE_MAX, &text, e);
    return rc != RC_OK ? rc : vmx_parse((const char *)text.data, text.len, &p->vm, e);
}

/* ---- the disks ---- */

static int check_is_whole_disk(struct package *p, unsigned i, const struct untrusted_file *file,
                               struct err *e)
{
    /* A VMX or OVF that names the file outweighs an overlay or an outdated snapshot beside it. */
    enum image_part tolerated = p->format != NULL ? IMAGE_CHANGED_BASE : IMAGE_WHOLE;
    enum image_part part;

    if (strcmp(p->image[i].format, "raw") == 0 && p->size[i] < p->vm.disk[i].capacity) {
        (void)err_set(e, RC_BAD_INPUT,
                      "the raw image '%s' is incomplete: it lacks %s of the capacity that the OVF states",
                      printable(file->name).text, size_text(p->vm.disk[i].capacity - p->size[i]).text);
        err_hint(e, "copy the file again; if the OVF is wrong, correct ovf:capacity");
        return RC_BAD_INPUT;
    }
    part = image_neighbours_examine(&p->source.files, file, e);
    if (part <= tolerated) {
        return RC_OK;
    }
    if ((p->ignores_snapshots && part != IMAGE_TRUNCATED) || (part == IMAGE_QCOW2_BASE && p->is_base_image)) {
        foreign_note(&p->vm, "warning: %s", e->msg);
        return RC_OK;
    }
    return RC_REFUSED;
}

static int check_image(struct package *p, unsigned i, const struct untrusted_file *file, struct err *e)
{
    int rc = untrusted_image_check_file(&p->source.files, file, &p->image[i], e);

    if (rc != RC_OK) {
        return rc;
    }
    report_progress("checking '%s'", printable(file->name).text);
    rc = untrusted_image_examine(&p->image[i], &p->size[i], e);
    if (rc != RC_OK) {
        err_wrap(e, "image '%s'", printable(file->name).text);
        return rc;
    }
    return check_is_whole_disk(p, i, file, e);
}

/* A description may have the path that a disk had on the other host. Replaces that with the name of a file of
 * the import, unless another file could be meant: VMware gives disks on different datastores the same name.
 */
static int use_local_copy(struct package *p, struct foreign_disk *disk, struct err *e)
{
    const char *name = untrusted_base_name(disk->file);
    struct untrusted_file copy;
    char path[2 * PATH_MAX];

    if (name == disk->file || (name == disk->file + 2 && strncmp(disk->file, "./", 2) == 0) ||
        untrusted_files_find(&p->source.files, name, &copy, NULL) != RC_OK) {
        return RC_OK;
    }
    (void)snprintf(path, sizeof path, "%s/%s", disk->file[0] == '/' ? "" : p->source.files.path, disk->file);
    if (p->source.files.members == NULL && access(path, F_OK) == 0 && !files_same(path, copy.path)) {
        return RC_OK;
    }
    for (const struct foreign_disk *other = p->vm.disk; other < p->vm.disk + p->vm.disks; other++) {
        if (other != disk && strcasecmp(untrusted_base_name(other->file), name) == 0) {
            (void)err_set(e, RC_REFUSED, "the disks '%s' and '%s' have the same file name",
                          printable(disk->file).text, printable(other->file).text);
            err_hint(e,
                     "move all disks of the VM to one datastore and copy it again, or export it as an OVF");
            return RC_REFUSED;
        }
    }
    foreign_note(&p->vm, "using the file '%s' for the disk '%s'", printable(copy.name).text,
                 printable(disk->file).text);
    memmove(disk->file, name, strlen(name) + 1);
    return RC_OK;
}

static int check_disk(struct package *p, unsigned i, struct err *e)
{
    struct foreign_disk *disk = &p->vm.disk[i];
    struct untrusted_file file;
    bool is_short = false;
    int rc = use_local_copy(p, disk, e);

    if (rc == RC_OK) {
        rc = unpack_disk(&p->source.files, disk, &file, &is_short, e);
    }
    if (rc == RC_OK) {
        rc = check_image(p, i, &file, e);
    }
    if (rc != RC_OK || !is_short) {
        return rc;
    }
    /* govc and Packer state the capacity as the file's size. A raw image has nothing else to go by. */
    if (strcmp(p->image[i].format, "raw") == 0 && !p->image[i].is_fixed_vhd && file.size < disk->file_size) {
        (void)err_set(e, RC_BAD_INPUT, "the raw image '%s' is incomplete: it is smaller than the OVF states",
                      printable(file.name).text);
        err_hint(e, "copy the file again; if the OVF is wrong, correct ovf:size");
        return RC_BAD_INPUT;
    }
    foreign_note(&p->vm, "warning: '%s' is smaller than the OVF states, but the image is complete",
                 printable(disk->file).text);
    return RC_OK;
}

static int check_disks(struct package *p, struct err *e)
{
    for (unsigned i = 0; i < p->vm.disks; i++) {
        const struct foreign_disk *disk = &p->vm.disk[i];
        int rc = disk->file[0] != '\0' ? check_disk(p, i, e) : RC_OK;

        if (rc != RC_OK) {
            return rc;
        }
        if (disk->capacity > p->size[i]) {
            p->size[i] = (disk->capacity + SECTOR - 1) / SECTOR * SECTOR;
        }
    }
    return RC_OK;
}

/* A description often names an ISO image that was not copied with the VM. That is not an error. */
static int open_medium(struct package *p, unsigned i, struct err *e)
{
    struct foreign_disk medium = p->vm.medium[i];
    struct untrusted_file file;
    bool is_short = false;
    int rc;

    (void)snprintf(medium.file, sizeof medium.file, "%s", untrusted_base_name(p->vm.medium[i].file));
    if (untrusted_files_find(&p->source.files, medium.file, &file, NULL) == RC_REFUSED) {
        return RC_OK;
    }
    rc = unpack_disk(&p->source.files, &medium, &file, &is_short, e);
    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    if (is_short && file.size < medium.file_size) {
        (void)err_set(e, RC_BAD_INPUT, "the ISO image '%s' is incomplete: it is smaller than the OVF states",
                      printable(file.name).text);
        err_hint(e, "copy the file again; if the OVF is wrong, correct ovf:size");
        return RC_BAD_INPUT;
    }
    p->medium[i] = file;
    return unpack_to_own_file(&p->medium[i], e);
}

/* ---- the package ---- */

static int read_description(struct package *p, const struct untrusted_file *file, struct err *e)
{
    if (has_suffix(file->name, ".ovf")) {
        p->format = p->source.is_archive ? "ova" : "ovf";
        return read_ovf(p, file, e);
    }
    if (p->choices.vm != NULL || p->choices.configuration != NULL || p->choices.properties != NULL) {
        return err_set(e, RC_USAGE, "--vm, --configuration and --property apply only to an OVF or OVA");
    }
    if (has_suffix(file->name, ".vmx") || has_suffix(file->name, ".vmtx")) {
        p->format = "vmx";
        return read_vmx(p, file, e);
    }
    if (has_suffix(file->name, ".iso") || has_suffix(file->name, ".xml")) {
        (void)err_set(e, RC_BAD_INPUT, "the file is not an exported VM or a disk image");
        err_hint(e, has_suffix(file->name, ".iso")
                        ? "to install from it: clusterctl vm create NAME --iso FILE"
                        : "to add a libvirt domain: clusterctl vm add FILE; for a VM of Hyper-V, import its "
                          ".vhdx file");
        return RC_BAD_INPUT;
    }
    return refuse_running_vm(p, file, e);
}

int package_open(struct package *p, const char *location, struct err *e)
{
    struct untrusted_file file;
    int rc = source_open(&p->source, location, p->checksum, SOURCE_VM, &file, e);

    rc = rc != RC_OK ? rc : read_description(p, &file, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = p->format != NULL ? check_disks(p, e) : check_image(p, 0, &file, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (p->format == NULL) {
        guest_describe_single_image(p);
    }
    if (p->vm.name.text[0] == '\0') {
        p->vm.name = p->source.title;
    }
    if (p->checksum != NULL && !p->source.is_archive &&
        (p->vm.disk[0].file[0] != '\0' || p->image[0].layers > 1)) {
        foreign_note(&p->vm, "warning: --checksum covers only '%s', and not the files that it refers to",
                     printable(file.name).text);
    }
    guest_inspect_disks(p);
    for (unsigned i = 0; i < p->vm.media && rc == RC_OK && !p->is_base_image; i++) {
        rc = open_medium(p, i, e);
    }
    return rc;
}

int package_verify(const struct package *p, struct err *e)
{
    return p->manifest.len == 0 ? RC_OK
                                : manifest_verify((const char *)p->manifest.data, &p->source.files,
                                                  OVF_SIZE_MAX + 1, UINT64_MAX, e);
}

void package_fini(struct package *p)
{
    for (unsigned i = 0; i < FOREIGN_DISKS_MAX; i++) {
        untrusted_image_fini(&p->image[i]);
    }
    source_fini(&p->source);
    buf_fini(&p->manifest);
    buf_fini(&p->environment);
}
