#include "disk/untrusted_image.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>

#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/image_length.h"
#include "disk/vmdk_descriptor.h"

#define SECTOR             512
#define HEAD_SIZE          65536 /* holds a qcow2 header with its file names */
#define LAYERS_MAX         64    /* VMware allows 32 snapshots in a chain */
#define EMBEDDED_TEXT_SIZE (20 * SECTOR)
#define EXTENT_PATH_MAX    200 /* keeps a descriptor with the most extents below VMDK_DESCRIPTOR_MAX */
#define VHD_TYPE_OFFSET    63
#define VHD_DIFFERENCING   4
#define CHECK_ONLY_LEAKS   3 /* an exit status of qemu-img check */

/* One image of a backing chain. */
struct layer {
    const struct untrusted_files *files;
    struct untrusted_file file;
    const char *format;       /* NULL until it is known */
    struct json_object *node; /* borrowed: QEMU's options for this layer */
    uint32_t expected_id;     /* the CID that a VMDK's child has recorded */
    uint64_t overlay_size;    /* the virtual size of a qcow2 child */

    /* Set by the format's check. */
    char backing[1024];
    const char *backing_format;
    uint32_t backing_id;
    uint64_t virtual_size; /* only of a qcow2 */
    bool may_be_no_disk, is_fixed_vhd;
};

#define MAGIC(offset, bytes) offset, bytes, sizeof(bytes) - 1

#define VMA_REMEDY                                                                                           \
    "decompress it if necessary, run `vma extract FILE DIR` on a Proxmox host, and import the disk images "  \
    "in DIR"
#define HYPER_V_REMEDY "import the .vhdx file in the directory 'Virtual Hard Disks'"

static const struct signature {
    size_t offset;
    const char *bytes;
    size_t len;
    const char *format; /* NULL: refused, because it would otherwise pass as a raw disk */
    const char *what, *remedy;
} signatures[] = {
    {MAGIC(0, "QFI\xfb\0\0\0\2"), .format = "qcow2", .what = "a qcow2 image"},
    {MAGIC(0, "QFI\xfb\0\0\0\3"), .format = "qcow2", .what = "a qcow2 image"},
    {MAGIC(0, "KDMV"), .format = "vmdk", .what = "a VMDK image"},
    {MAGIC(0, "vhdxfile"), .format = "vhdx", .what = "a VHDX image"},
    {MAGIC(0, "conectix"), .format = "vpc", .what = "a VHD image"},
    {MAGIC(64, "\x7f\x10\xda\xbe"), .format = "vdi", .what = "a VDI image"},
    {MAGIC(0, "COWD"), NULL, "one extent of a VMDK", "name the small .vmdk file that describes the disk"},
    {MAGIC(0, "\xbe\xba\xfe\xca\0\0\0\0"), NULL, "one extent of a VMDK",
     "name the small .vmdk file that describes the disk"},
    {MAGIC(0, "QFI\xfb"), NULL, "an unsupported version of qcow", "convert it to qcow2"},
    {MAGIC(0, "QED\0"), NULL, "a QED image", "convert it to qcow2"},
    {MAGIC(0, "WithoutFreeSpace"), NULL, "a Parallels image", "convert it to qcow2"},
    {MAGIC(0, "WithouFreSpacExt"), NULL, "a Parallels image", "convert it to qcow2"},
    {MAGIC(0, "\x1f\x8b\x08"), NULL, "compressed with gzip", "decompress it with gunzip"},
    {MAGIC(0, "\3757zXZ\0"), NULL, "compressed with xz", "decompress it with unxz"},
    {MAGIC(0, "\x28\xb5\x2f\xfd"), NULL, "compressed with zstd", "decompress it with unzstd"},
    {MAGIC(0, "BZh"), NULL, "compressed with bzip2", "decompress it with bunzip2"},
    {MAGIC(0, "PK\3\4"), NULL, "a ZIP archive", "unpack it"},
    {MAGIC(0, "7z\xbc\xaf"), NULL, "a 7-Zip archive", "unpack it"},
    {MAGIC(0, "\x89LZO\0"), NULL, "compressed with lzop", "decompress it with lzop -d"},
    {MAGIC(0, "\x04\x22\x4d\x18"), NULL, "compressed with lz4", "decompress it with unlz4"},
    {MAGIC(0, "Rar!\x1a\x07"), NULL, "a RAR archive", "unpack it"},
    {MAGIC(0, "VMA\0"), NULL, "a Proxmox backup", VMA_REMEDY},
    {MAGIC(0, "\x14\x20\x28\x01"), NULL, "a configuration or state file of Hyper-V", HYPER_V_REMEDY},
    {MAGIC(257, "ustar"), NULL, "a tar archive", "unpack it"},
};

/* Files that are recognized by name, unless they have the header of an image. */
static const struct {
    const char *pattern, *what, *remedy;
} other_files[] = {
    {"*.vma?(.zst|.gz|.lzo)", "a Proxmox backup", VMA_REMEDY},
    {"vzdump-@(lxc|openvz)-*.t*", "a Proxmox backup of a container",
     "create a VM, and copy the container's data into it"},
    {"*.xva?(.gz|.zst)", "an XVA export of XenServer",
     "export the VM as an OVF or OVA, or its disks as VHD files"},
    {"*.fidx", "an index of Proxmox Backup Server",
     "restore the disk with proxmox-backup-client, and import that image"},
    {"@([1-9]*|qemu-server).conf", "the configuration of a Proxmox VM",
     "import the disk image that it names, with --memory, --cpus and --firmware; `pvesm path VOLUME` shows "
     "the image's path"},
    {"*.@(vmcx|vmrs|vmgs)", "a configuration or state file of Hyper-V", HYPER_V_REMEDY},
};

static int reject(const char *cause, const char *remedy, struct err *e)
{
    (void)err_set(e, RC_BAD_INPUT, "%s", cause);
    err_hint(e, "%s", remedy);
    return RC_BAD_INPUT;
}

static int reject_file_type(const char *what, const char *remedy, struct err *e)
{
    (void)err_set(e, RC_BAD_INPUT, "the file is %s", what);
    err_hint(e, "%s", remedy);
    return RC_BAD_INPUT;
}

int untrusted_image_check_name(const char *name, struct err *e)
{
    for (size_t i = 0; i < sizeof other_files / sizeof *other_files; i++) {
        if (untrusted_name_matches(name, other_files[i].pattern)) {
            return reject_file_type(other_files[i].what, other_files[i].remedy, e);
        }
    }
    return RC_OK;
}

static const struct signature *find_signature(const uint8_t *head)
{
    for (size_t i = 0; i < sizeof signatures / sizeof *signatures; i++) {
        if (memcmp(head + signatures[i].offset, signatures[i].bytes, signatures[i].len) == 0) {
            return &signatures[i];
        }
    }
    return NULL;
}

static bool is_vmdk_descriptor(const uint8_t *head)
{
    return strstr((const char *)head, "createType") != NULL;
}

int untrusted_image_identify(const char *path, const char **format, const char **what, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    uint8_t head[HEAD_SIZE + 1] = {0}, footer[SECTOR] = {0};
    off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
    const struct signature *s;

    if (size < 0 || pread(fd, head, HEAD_SIZE, 0) < 0 ||
        (size >= SECTOR && pread(fd, footer, SECTOR, size - SECTOR) < 0)) {
        return err_set(e, RC_IO, "cannot read the image: %s", strerror(errno));
    }
    s = find_signature(head);
    *format = NULL;
    if (s != NULL) {
        *what = s->what;
        *format = s->format != NULL && strcmp(s->format, "qcow2") == 0 ? s->format : NULL;
    } else if (is_vmdk_descriptor(head)) {
        *what = "a VMDK image";
    } else if (memcmp(footer, "conectix", 8) == 0) {
        *what = "a VHD image";
    } else {
        *what = "a raw image";
        *format = "raw";
    }
    return RC_OK;
}

/* `head` is NUL-terminated. */
static int detect_format(struct layer *layer, const uint8_t *head, struct err *e)
{
    const struct signature *s = find_signature(head);

    if (s != NULL && s->format != NULL) {
        layer->format = s->format;
        return RC_OK;
    }
    if (untrusted_image_check_name(layer->file.name, e) != RC_OK) {
        return RC_BAD_INPUT;
    }
    if (s != NULL) {
        return reject_file_type(s->what, s->remedy, e);
    }
    layer->format = is_vmdk_descriptor(head) ? "vmdk" : "raw";
    return RC_OK;
}

static struct json_object *file_node(const struct untrusted_file *file)
{
    struct json_object *whole = json_object_new_object(), *part;

    put_text(whole, "driver", file->is_device ? "host_device" : "file");
    put_text(whole, "filename", file->path);
    if (file->offset == 0) {
        return whole;
    }
    part = json_object_new_object();
    put_text(part, "driver", "raw");
    put_int(part, "offset", (int64_t)file->offset);
    put_int(part, "size", (int64_t)((file->size + SECTOR - 1) / SECTOR * SECTOR)); /* as tar pads it */
    put_json(part, "file", whole);
    return part;
}

/* ---- qcow2 ---- */

static int pin_data_file(struct layer *layer, const char *name, struct err *e)
{
    struct untrusted_file data;
    int rc = untrusted_files_find(layer->files, name, &data, e);

    if (rc != RC_OK) {
        err_wrap(e, "data file");
        return rc;
    }
    put_json(layer->node, "data-file", file_node(&data));
    return image_length_check_qcow2(&layer->file, &data, e);
}

static int check_qcow2(struct layer *layer, const uint8_t *head, struct err *e)
{
    struct qcow2_names names;
    struct qcow2 options;

    qcow2_parse_options(head, &options);
    qcow2_parse_names(head, HEAD_SIZE, &names);
    if (options.encrypted) {
        return reject("the image is encrypted", "decrypt it with qemu-img convert", e);
    }
    if (names.has_backing && names.backing[0] == '\0') {
        return reject("the name of the backing file is damaged", "copy the image again", e);
    }
    layer->virtual_size = options.size;
    memcpy(layer->backing, names.backing, sizeof layer->backing);
    /* A guest can write any header into a raw disk. Other formats are recognized by their headers. */
    layer->backing_format = strcmp(names.format, "raw") == 0 ? "raw" : NULL;
    return options.data_file ? pin_data_file(layer, names.data, e)
                             : image_length_check_qcow2(&layer->file, &layer->file, e);
}

/* ---- VMDK ---- */

/* QEMU takes a sparse file without capacity for a descriptor, and opens the extents that it lists. */
static int check_sparse_file(const struct untrusted_file *file, const uint8_t *head, struct err *e)
{
    static const uint8_t no_capacity[8];

    if (memcmp(head, "KDMV", 4) == 0 && memcmp(head + 12, no_capacity, sizeof no_capacity) == 0) {
        return err_set(e, RC_REFUSED, "the sparse file has no capacity, and may refer to other files");
    }
    return image_length_check_vmdk(file, e);
}

static int check_extent_contents(const struct vmdk_extent *extent, const struct untrusted_file *file,
                                 struct err *e)
{
    uint8_t head[SECTOR];
    int rc;

    if (extent->flat) {
        return file->size / SECTOR >= extent->first_sector + extent->sectors
                   ? RC_OK
                   : reject("the file is shorter than the descriptor states", "copy the file again", e);
    }
    rc = untrusted_file_read(file, 0, head, sizeof head, e);
    if (rc != RC_OK) {
        return rc;
    }
    return check_sparse_file(file, head, e);
}

/* The extent lines of the descriptor that QEMU gets. They name exactly the files that were checked. */
struct checked_extents {
    const struct untrusted_files *files;
    struct buf *lines;
};

static int append_extent_line(struct buf *lines, const struct vmdk_extent *extent,
                              struct untrusted_file *file, struct err *e)
{
    char line[PATH_MAX + 128], first_sector[24] = "";

    if (!extent->flat && file->offset != 0) {
        return reject("the file cannot be read inside an archive", "unpack the archive with tar", e);
    }
    if (strlen(file->path) > EXTENT_PATH_MAX || strpbrk(file->path, "\"\r\n") != NULL) {
        int fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW); /* stays open */

        if (fd < 0) {
            return err_set(e, RC_IO, "cannot open the file: %s", strerror(errno));
        }
        (void)snprintf(file->path, sizeof file->path, "/proc/%d/fd/%d", (int)getpid(), fd);
    }
    if (extent->flat) {
        (void)snprintf(first_sector, sizeof first_sector, " %" PRIu64,
                       file->offset / SECTOR + extent->first_sector);
    }
    (void)snprintf(line, sizeof line, "RW %" PRIu64 " %s \"%s\"%s\n", extent->sectors,
                   extent->flat ? "FLAT" : extent->type, file->path, first_sector);
    buf_raw(lines, line, strlen(line));
    return RC_OK;
}

static int check_extent(void *context, const struct vmdk_extent *extent, struct err *e)
{
    struct checked_extents *checked = context;
    struct untrusted_file file;
    int rc = untrusted_files_find(checked->files, extent->decoded_name, &file, e);

    /* A copy may have kept the bytes of the old name. */
    if (rc == RC_NOT_FOUND && untrusted_files_find(checked->files, extent->name, &file, NULL) == RC_OK) {
        rc = RC_OK;
    }
    if (rc != RC_OK) {
        err_wrap(e, "extent");
        return rc;
    }
    rc = check_extent_contents(extent, &file, e);
    if (rc == RC_OK) {
        rc = append_extent_line(checked->lines, extent, &file, e);
    }
    if (rc != RC_OK) {
        err_wrap(e, "extent '%s'", printable(extent->name).text);
    }
    return rc;
}

static int replace_descriptor(struct layer *layer, const struct vmdk_descriptor *descriptor,
                              const struct buf *lines, struct err *e)
{
    struct untrusted_file file = {.is_scratch = true};
    int fd = memfd_create("vmdk", MFD_CLOEXEC); /* stays open */

    if (fd < 0 || lines->failed ||
        dprintf(fd, "version=1\nCID=%" PRIx32 "\nparentCID=%" PRIx32 "\ncreateType=\"vmfs\"\n%.*s\n",
                descriptor->id, descriptor->parent_id, (int)lines->len, (const char *)lines->data) < 0) {
        return err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
    }
    (void)snprintf(file.path, sizeof file.path, "/proc/%d/fd/%d", (int)getpid(), fd);
    put_json(layer->node, "file", file_node(&file));
    return RC_OK;
}

static int read_embedded_descriptor(const struct untrusted_file *file, const uint8_t *head,
                                    struct vmdk_descriptor *out, struct err *e)
{
    char text[EMBEDDED_TEXT_SIZE + 1] = "";
    int rc = check_sparse_file(file, head, e);

    memcpy(text, head + SECTOR, EMBEDDED_TEXT_SIZE); /* QEMU reads it here, whatever the header states */
    if (rc == RC_OK) {
        rc = vmdk_descriptor_parse(text, NULL, NULL, out, e);
    }
    if (rc == RC_OK && !out->has_id) {
        return reject("the file is one extent of a VMDK", "name the small .vmdk file that describes the disk",
                      e);
    }
    return rc;
}

static int read_descriptor_file(struct layer *layer, struct vmdk_descriptor *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf lines = BUF_INIT;
    AUTO_FREE char *text = NULL;
    int rc;

    if (layer->file.size > VMDK_DESCRIPTOR_MAX) {
        return err_set(e, RC_BAD_INPUT, "the VMDK descriptor is larger than 1 MiB");
    }
    text = calloc(1, layer->file.size + 1);
    if (text == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = untrusted_file_read(&layer->file, 0, text, layer->file.size, e);
    if (rc == RC_OK) {
        rc = vmdk_descriptor_parse(text, check_extent, &(struct checked_extents){layer->files, &lines}, out,
                                   e);
    }
    if (rc == RC_OK && out->extent_count == 0) {
        return reject("the VMDK descriptor lists no extent", "copy the file again, without changing it", e);
    }
    /* Nothing states the number of extents, but the disk database follows the last one. */
    if (rc == RC_OK && strcasestr(text, "GbMaxExtent") != NULL && strcasestr(text, "#DDB") == NULL &&
        strcasestr(text, "\nddb.") == NULL) {
        return reject("the VMDK descriptor is incomplete", "copy the file again", e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return replace_descriptor(layer, out, &lines, e);
}

static int check_vmdk(struct layer *layer, const uint8_t *head, struct err *e)
{
    struct vmdk_descriptor descriptor = {0};
    int rc = memcmp(head, "KDMV", 4) == 0 ? read_embedded_descriptor(&layer->file, head, &descriptor, e)
                                          : read_descriptor_file(layer, &descriptor, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (layer->expected_id != VMDK_NO_PARENT && descriptor.id != layer->expected_id) {
        return reject("the disk has changed since its snapshot was taken (the CID differs)",
                      "shut the VM down, and copy all its files again", e);
    }
    if (descriptor.parent_id != VMDK_NO_PARENT && descriptor.parent[0] == '\0') {
        return reject("the disk holds only the changes to a parent that it does not name",
                      "export the VM as an OVF or OVA, and import that", e);
    }
    memcpy(layer->backing, descriptor.parent, sizeof layer->backing);
    layer->backing_id = descriptor.parent_id;
    return RC_OK;
}

/* ---- formats that QEMU reads from a single file ---- */

static int check_vhd(struct layer *layer, const uint8_t *head, struct err *e)
{
    /* QEMU would silently read zeros instead of the parent. */
    if (head[VHD_TYPE_OFFSET] == VHD_DIFFERENCING) {
        return reject("the VHD is a differencing disk",
                      "merge it with its parent, for example with Merge-VHD", e);
    }
    put_text(layer->node, "force_size_calc", "current_size"); /* the geometry may cover less */
    return image_length_check_vhd(&layer->file, e);
}

/* `recognized`: no header has stated that the file is raw. */
static int check_raw(struct layer *layer, const uint8_t *head, bool recognized, struct err *e)
{
    uint8_t footer[SECTOR];
    int rc;

    if (layer->file.size == 0 || layer->file.size % SECTOR != 0) {
        return reject("the file is not a disk image, or is incomplete",
                      "use a raw, qcow2, VMDK, VHDX, VHD or VDI image", e);
    }
    rc = image_length_check_raw_base(&layer->file, layer->overlay_size, e);
    if (rc != RC_OK || !recognized) {
        return rc;
    }
    rc = untrusted_file_read(&layer->file, layer->file.size - SECTOR, footer, sizeof footer, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (memcmp(footer, "conectix", 8) == 0) {
        put_int(layer->node, "size", (int64_t)(layer->file.size - SECTOR));
        layer->is_fixed_vhd = true;
        return RC_OK;
    }
    if (untrusted_name_matches(layer->file.name, "*.vhd")) {
        return reject("the file is incomplete: the footer that ends every VHD is missing",
                      "copy the file again; if it is a raw image, rename it", e);
    }
    layer->may_be_no_disk = memcmp(head + SECTOR - 2, "\x55\xaa", 2) != 0;
    return RC_OK;
}

/* ---- the chain ---- */

static int check_layer(struct layer *layer, struct err *e)
{
    uint8_t head[HEAD_SIZE + 1] = {0};
    bool recognized = layer->format == NULL;
    int rc = untrusted_file_read(&layer->file, 0, head, HEAD_SIZE, e);

    if (rc == RC_OK && recognized) {
        rc = detect_format(layer, head, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    put_text(layer->node, "driver", layer->format);
    put_json(layer->node, "file", file_node(&layer->file));
    put_json(layer->node, "backing", NULL);
    if (strcmp(layer->format, "vmdk") == 0) {
        return check_vmdk(layer, head, e);
    }
    if (layer->expected_id != VMDK_NO_PARENT) {
        return reject("the parent of a VMDK is not a VMDK", "copy all files of the VM again", e);
    }
    if (strcmp(layer->format, "qcow2") == 0) {
        return check_qcow2(layer, head, e);
    }
    if (strcmp(layer->format, "vpc") == 0) {
        return check_vhd(layer, head, e);
    }
    /* QEMU refuses a VHDX or VDI that has a parent, without opening the parent. */
    if (strcmp(layer->format, "vhdx") == 0) {
        return image_length_check_vhdx(&layer->file, e);
    }
    if (strcmp(layer->format, "vdi") == 0) {
        return image_length_check_vdi(&layer->file, e);
    }
    return check_raw(layer, head, recognized, e);
}

/* Replaces `layer` with its backing file. */
static int descend(struct layer *layer, struct err *e)
{
    struct layer below = {.files = layer->files,
                          .format = layer->backing_format,
                          .expected_id = layer->backing_id,
                          .overlay_size = layer->virtual_size,
                          .backing_id = VMDK_NO_PARENT};
    int rc = untrusted_files_find(layer->files, layer->backing, &below.file, e);

    /* A VMDK may have its parent's path on the other host. The CID shows whether a file is that parent. */
    if (rc == RC_REFUSED && below.expected_id != VMDK_NO_PARENT &&
        untrusted_files_find(layer->files, untrusted_base_name(layer->backing), &below.file, NULL) == RC_OK) {
        rc = RC_OK;
    }
    if (rc != RC_OK) {
        err_wrap(e, "backing file");
        return rc;
    }
    below.node = json_object_new_object();
    put_json(layer->node, "backing", below.node);
    *layer = below;
    return RC_OK;
}

static int check_chain(struct layer *layer, struct untrusted_image *out, struct err *e)
{
    for (out->layers = 1; out->layers <= LAYERS_MAX; out->layers++) {
        int rc = check_layer(layer, e);

        if (out->layers == 1) {
            out->format = layer->format;
            out->may_be_no_disk = layer->may_be_no_disk;
            out->is_fixed_vhd = layer->is_fixed_vhd;
        }
        if (rc != RC_OK || layer->backing[0] == '\0') {
            return rc;
        }
        rc = descend(layer, e);
        if (rc != RC_OK) {
            return rc;
        }
    }
    return err_set(e, RC_BAD_INPUT, "the backing chain is circular, or has more than %d images", LAYERS_MAX);
}

int untrusted_image_check_file(const struct untrusted_files *files, const struct untrusted_file *file,
                               struct untrusted_image *out, struct err *e)
{
    AUTO_JSON struct json_object *top = json_object_new_object();
    struct layer layer = {.files = files,
                          .file = *file,
                          .node = top,
                          .expected_id = VMDK_NO_PARENT,
                          .backing_id = VMDK_NO_PARENT};
    int rc;

    memset(out, 0, sizeof *out);
    rc = check_chain(&layer, out, e);
    if (rc != RC_OK) {
        err_wrap(e, "image '%s'", printable(layer.file.name).text);
        return rc;
    }
    if (asprintf(&out->source, "json:%s",
                 json_object_to_json_string_ext(top, JSON_C_TO_STRING_NOSLASHESCAPE)) < 0) {
        out->source = NULL;
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    out->options = STEAL(top);
    return RC_OK;
}

/* QEMU's message repeats the whole "json:" name, and the cause follows it. */
static int explain_qemu_error(const struct untrusted_image *image, const struct err *from_qemu, struct err *e)
{
    const char *name_end = strstr(from_qemu->msg, "}': ");

    (void)err_set(e, RC_BAD_INPUT, "QEMU cannot read the %s image: %s", image->format,
                  printable(name_end != NULL ? name_end + 4 : from_qemu->msg).text);
    if (strcmp(image->format, "vhdx") == 0 || strcmp(image->format, "vdi") == 0) {
        err_hint(e, "shut the VM down, delete its checkpoints or snapshots, and copy the disk again");
    } else {
        err_hint(e, "shut the VM down, and copy the disk again");
    }
    return RC_BAD_INPUT;
}

static int measure(const struct untrusted_image *image, uint64_t *bytes, struct err *e)
{
    /* The limit ends a QEMU that a crafted image keeps busy. */
    const char *const args[] = {"prlimit", "--cpu=60", "qemu-img",    "measure", "--output=json",
                                "-O",      "raw",      image->source, NULL};
    CLEANUP(buf_fini) struct buf output = BUF_INIT;
    AUTO_JSON struct json_object *answer = NULL;
    struct err from_qemu = ERR_INIT;
    int rc = program_capture_output(args, &output, &from_qemu);

    if (rc != RC_OK) {
        return explain_qemu_error(image, &from_qemu, e);
    }
    buf_u8(&output, 0);
    answer = output.failed ? NULL : json_tokener_parse((const char *)output.data);
    *bytes = json_object_get_uint64(get_typed(answer, "fully-allocated", json_type_int));
    return *bytes > 0 ? RC_OK : reject("the image has a size of 0", "copy the disk again", e);
}

static int check_layer_consistency(struct json_object *node, struct err *e)
{
    const char *args[] = {"prlimit", "--cpu=600", "qemu-img", "check", "-q", NULL, NULL};
    struct err from_qemu = ERR_INIT;
    char *source;
    int status;

    if (asprintf(&source, "json:%s", json_object_to_json_string(node)) < 0) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    args[5] = source;
    status = program_run_for_exit_status(args, environ, &from_qemu);
    free(source);
    if (status == 0 || status == CHECK_ONLY_LEAKS) {
        return RC_OK;
    }
    return reject("the image is incomplete or damaged",
                  "copy it again, or repair a copy of it with qemu-img check -r all", e);
}

/* qemu-img checks only the top of a chain. */
static int check_consistency(const struct untrusted_image *image, struct err *e)
{
    int rc = RC_OK;
    unsigned depth = 0;

    for (struct json_object *node = image->options; node != NULL && rc == RC_OK;
         node = get_json(node, "backing"), depth++) {
        const char *format = get_text(node, "driver");

        if (strcmp(format, "qcow2") == 0 || strcmp(format, "vmdk") == 0) {
            rc = check_layer_consistency(node, e);
        }
        if (rc != RC_OK && depth > 0) {
            err_wrap(e, "backing file %u of %u", depth, image->layers - 1);
        }
    }
    return rc;
}

int untrusted_image_examine(const struct untrusted_image *image, uint64_t *virtual_size, struct err *e)
{
    int rc = measure(image, virtual_size, e);

    return rc != RC_OK ? rc : check_consistency(image, e);
}

void untrusted_image_fini(struct untrusted_image *image)
{
    free(image->source);
    image->source = NULL;
    json_object_put(STEAL(image->options));
}
