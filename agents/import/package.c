#include "import/package.h"

#include <string.h>
#include <strings.h>
#include <sys/mman.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "disk/image_neighbours.h"
#include "import/manifest.h"
#include "import/ovf.h"
#include "import/partitions.h"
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
    rc = untrusted_files_find(&p->files, name, &file, e);
    if (rc == RC_NOT_FOUND) {
        return RC_OK;
    }
    rc = rc != RC_OK ? rc : read_text(&file, MANIFEST_SIZE_MAX, &p->manifest, e);
    return rc != RC_OK ? rc : manifest_verify((const char *)p->manifest.data, &p->files, 0, OVF_SIZE_MAX, e);
}

static int read_ovf(struct package *p, const struct untrusted_file *file, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = read_text(file, OVF_SIZE_MAX, &text, e);

    rc = rc != RC_OK ? rc : ovf_parse((const char *)text.data, text.len, &p->vm, e);
    return rc != RC_OK ? rc : read_manifest(p, file, e);
}

static int read_ova(struct package *p, const struct untrusted_file *archive, struct err *e)
{
    const char *name = NULL;
    struct untrusted_file descriptor;
    int rc = tar_list(archive, p->members, &p->files.member_count, e);

    if (rc != RC_OK) {
        return rc;
    }
    p->files.members = p->members;
    memcpy(p->files.path, archive->path, sizeof p->files.path);
    for (size_t i = 0; i < p->files.member_count; i++) {
        /* macOS adds a hidden ._NAME for each file. */
        if (!has_suffix(p->members[i].name, ".ovf") || p->members[i].name[0] == '.') {
            continue;
        }
        if (name != NULL) {
            return err_set(e, RC_BAD_INPUT, "the archive contains several .ovf files");
        }
        name = p->members[i].name;
    }
    if (name == NULL) {
        (void)err_set(e, RC_BAD_INPUT, "the archive is not an OVA, because it contains no .ovf file");
        err_hint(e, "unpack it with tar, and import the .vmx file or the disk image");
        return RC_BAD_INPUT;
    }
    rc = untrusted_files_find(&p->files, name, &descriptor, e);
    return rc != RC_OK ? rc : read_ovf(p, &descriptor, e);
}

/* A copy of a running VM's disks is inconsistent, and the VM would run twice. */
static int refuse_running_vm(const struct untrusted_file *file, struct err *e)
{
    char lock[PATH_MAX + 4];

    (void)snprintf(lock, sizeof lock, "%s.lck", file->path);
    if (access(lock, F_OK) != 0) {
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
    int rc = refuse_running_vm(file, e);

    rc = rc != RC_OK ? rc : read_text(file, VMX_SIZE_MAX, &text, e);
    return rc != RC_OK ? rc : vmx_parse((const char *)text.data, text.len, &p->vm, e);
}

/* Gives a single image the devices that are usual for the hypervisor which uses its format. */
static void describe_single_disk(struct package *p)
{
    struct foreign_disk *disk = &p->vm.disk[0];
    struct foreign_nic *nic = &p->vm.nic[0];

    p->format = p->image[0].format;
    p->vm.disks = p->vm.nics = 1;
    disk->boots = true;
    if (strcmp(p->format, "vmdk") == 0) {
        disk->bus = FOREIGN_SCSI;
        disk->on_pvscsi = true;
        nic->model = "vmxnet3";
        foreign_assign_vmware_slots(&p->vm, true);
    } else if (strcmp(p->format, "vdi") == 0) {
        disk->bus = FOREIGN_SATA;
        *nic = (struct foreign_nic){.model = "e1000", .pci_device = 3};
    } else if (strcmp(p->format, "vhdx") == 0 || strcmp(p->format, "vpc") == 0) {
        disk->bus = FOREIGN_SATA;
        nic->model = "e1000e";
    } else {
        disk->bus = FOREIGN_VIRTIO;
        nic->model = "virtio";
    }
}

/* ---- the disks ---- */

static int check_is_whole_disk(const struct package *p, unsigned i, const struct untrusted_file *file,
                               struct err *e)
{
    /* A VMX or OVF that names the file outweighs an overlay or an outdated snapshot beside it. */
    enum image_part tolerated = p->format != NULL ? IMAGE_CHANGED_BASE : IMAGE_WHOLE;

    if (strcmp(p->image[i].format, "raw") == 0 && p->size[i] < p->vm.disk[i].capacity) {
        (void)err_set(e, RC_BAD_INPUT,
                      "the raw image '%s' is incomplete: it lacks %s of the capacity that the OVF states",
                      printable(file->name).text, size_text(p->vm.disk[i].capacity - p->size[i]).text);
        err_hint(e, "copy the file again; if the OVF is wrong, correct ovf:capacity");
        return RC_BAD_INPUT;
    }
    if (p->ignores_snapshots || file->in_archive) {
        return RC_OK;
    }
    return image_neighbours_examine(file->path, e) > tolerated ? RC_REFUSED : RC_OK;
}

static int check_image(struct package *p, unsigned i, const struct untrusted_file *file, struct err *e)
{
    int rc = untrusted_image_check_file(&p->files, file, &p->image[i], e);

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

static int check_disks(struct package *p, struct err *e)
{
    for (unsigned i = 0; i < p->vm.disks; i++) {
        const struct foreign_disk *disk = &p->vm.disk[i];
        struct untrusted_file file;
        int rc = RC_OK;

        if (disk->file[0] != '\0') {
            rc = unpack_disk(&p->files, disk, &file, e);
            rc = rc != RC_OK ? rc : check_image(p, i, &file, e);
        }
        if (rc != RC_OK) {
            return rc;
        }
        if (disk->capacity > p->size[i]) {
            p->size[i] = (disk->capacity + SECTOR - 1) / SECTOR * SECTOR;
        }
    }
    return RC_OK;
}

/* Learns nothing if the disk cannot be read. The copy then reports why. */
static struct partition_facts inspect_partitions(const char *source)
{
    uint8_t start[PARTITIONS_SIZE] = {0};
    AUTO_CLOSE int fd = memfd_create("partitions", MFD_CLOEXEC);
    AUTO_FREE char *input = NULL;
    char output[64], block_size[32];

    (void)snprintf(output, sizeof output, "of=/proc/%d/fd/%d", (int)getpid(), fd);
    (void)snprintf(block_size, sizeof block_size, "bs=%d", PARTITIONS_SIZE);
    if (source == NULL || fd < 0 || asprintf(&input, "if=%s", source) < 0) {
        input = NULL;
        return (struct partition_facts){0};
    }
    if (program_run_with_timeout(
            (const char *[]){"qemu-img", "dd", block_size, "count=1", input, output, NULL}, 60, NULL) !=
            RC_OK ||
        pread(fd, start, sizeof start, 0) < 0) {
        return (struct partition_facts){0};
    }
    return partitions_inspect(start);
}

/* Takes what the description does not state from the boot disk. */
static void complete_description(struct package *p)
{
    const char *os = p->vm.os.text;
    bool is_os_known = *os != '\0' && strcasecmp(os, "other") != 0 && strcasecmp(os, "other-64") != 0 &&
                       strncasecmp(os, "otherGuest", strlen("otherGuest")) != 0;
    struct partition_facts facts = {0};
    unsigned boot = 0;

    while (!p->vm.disk[boot].boots) {
        boot++;
    }
    if (p->image[boot].may_be_no_disk) {
        foreign_note(&p->vm, "warning: " UNTRUSTED_IMAGE_NO_DISK);
    }
    if (!is_os_known || p->vm.firmware == FOREIGN_FIRMWARE_UNKNOWN) {
        facts = inspect_partitions(p->image[boot].source);
    }
    p->is_windows = is_os_known ? foreign_os_is_windows(os) : facts.is_windows;
    if (p->vm.firmware == FOREIGN_FIRMWARE_UNKNOWN) {
        p->vm.firmware = facts.needs_uefi ? FOREIGN_UEFI : FOREIGN_BIOS;
    }
}

/* ---- the package ---- */

static int read_description(struct package *p, const struct untrusted_file *file, struct err *e)
{
    uint8_t head[TAR_BLOCK];
    int rc = untrusted_file_read(file, 0, head, sizeof head, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (tar_is_header(head)) {
        p->format = "ova";
        return read_ova(p, file, e);
    }
    if (has_suffix(file->name, ".ovf")) {
        p->format = "ovf";
        return read_ovf(p, file, e);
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
    return refuse_running_vm(file, e);
}

int package_open(struct package *p, const char *path, struct err *e)
{
    struct untrusted_file file;
    int rc = untrusted_files_begin(path, &p->files, &file, e);

    if (rc == RC_REFUSED) {
        err_hint(e, "name the .ova, .ovf or .vmx file itself, or a disk image");
    }
    rc = rc != RC_OK ? rc : read_description(p, &file, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = p->format != NULL ? check_disks(p, e) : check_image(p, 0, &file, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (p->format == NULL) {
        describe_single_disk(p);
    }
    if (p->vm.name.text[0] == '\0') {
        file.name[length_without_suffix(file.name)] = '\0';
        p->vm.name = printable(file.name);
    }
    complete_description(p);
    return RC_OK;
}

int package_verify(const struct package *p, struct err *e)
{
    return p->manifest.len == 0
               ? RC_OK
               : manifest_verify((const char *)p->manifest.data, &p->files, OVF_SIZE_MAX + 1, UINT64_MAX, e);
}

void package_fini(struct package *p)
{
    for (unsigned i = 0; i < FOREIGN_DISKS_MAX; i++) {
        untrusted_image_fini(&p->image[i]);
    }
    buf_fini(&p->manifest);
}
