#include "disk/image_neighbours.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/vmdk_descriptor.h"

#define SECTOR    512
#define HEAD_SIZE 65536
#define CHAIN_MAX 64
#define UUID_SIZE 16

enum { VDI_MAGIC = 64, VDI_UUID = 0x188, VDI_PARENT = 0x1a8, VHD_UUID = 68, VHD_PARENT = SECTOR + 40 };

struct image {
    struct untrusted_file file;
    uint8_t head[HEAD_SIZE + 1];
    struct vmdk_descriptor vmdk;
    const struct image *sought; /* an extent to look for in the descriptor; may be NULL */
    bool has_sought_extent;
};

/* A copied image may still have the path that its parent had on the other host. */
static bool refers_to(const char *reference, const struct image *image)
{
    const char *name = reference + strlen(reference);

    while (name > reference && name[-1] != '/' && name[-1] != '\\') {
        name--;
    }
    return strcasecmp(name, image->file.name) == 0;
}

static int note_extent(void *context, const struct vmdk_extent *extent, struct err *e)
{
    struct image *image = context;

    (void)e;
    image->has_sought_extent |= image->sought != NULL && refers_to(extent->name, image->sought);
    return RC_OK;
}

static bool read_image(const char *path, const struct image *sought, struct image *out)
{
    struct untrusted_files directory;
    const char *text = (const char *)out->head;

    memset(out, 0, sizeof *out);
    out->sought = sought;
    if (untrusted_files_begin(path, &directory, &out->file, NULL) != RC_OK ||
        untrusted_file_read(&out->file, 0, out->head, HEAD_SIZE, NULL) != RC_OK) {
        return false;
    }
    if (memcmp(text, "KDMV", 4) == 0) {
        (void)vmdk_descriptor_parse(text + SECTOR, NULL, NULL, &out->vmdk, NULL);
    } else if (strstr(text, "createType") != NULL) {
        (void)vmdk_descriptor_parse(text, note_extent, out, &out->vmdk, NULL);
    }
    return true;
}

static bool is_qcow2_overlay(const struct image *other, const struct image *base)
{
    struct qcow2_names names;

    if (memcmp(other->head, "QFI\xfb", 4) != 0) {
        return false;
    }
    qcow2_parse_names(other->head, HEAD_SIZE, &names);
    return refers_to(names.backing, base);
}

/* Hyper-V names a checkpoint of DISK.vhdx DISK_GUID.avhdx. */
static bool is_checkpoint(const struct image *other, const struct image *base)
{
    const char *name = base->file.name, *dot = strrchr(name, '.');

    return dot != NULL && strncasecmp(dot, ".vhd", 4) == 0 &&
           strncasecmp(other->file.name, name, (size_t)(dot - name)) == 0 &&
           fnmatch("_????????[-]*.avhd*", other->file.name + (dot - name), FNM_CASEFOLD) == 0;
}

static bool is_same_uuid(const uint8_t *a, const uint8_t *b)
{
    static const uint8_t none[UUID_SIZE];

    return memcmp(a, none, UUID_SIZE) != 0 && memcmp(a, b, UUID_SIZE) == 0;
}

static bool is_differencing_disk(const struct image *other, const struct image *base)
{
    uint8_t footer[SECTOR];

    if (memcmp(other->head + VDI_MAGIC, "\x7f\x10\xda\xbe", 4) == 0) {
        return is_same_uuid(other->head + VDI_PARENT, base->head + VDI_UUID);
    }
    return memcmp(other->head + SECTOR, "cxsparse", 8) == 0 &&
           untrusted_file_read(&base->file, base->file.size - SECTOR, footer, SECTOR, NULL) == RC_OK &&
           is_same_uuid(other->head + VHD_PARENT, footer + VHD_UUID);
}

/* Returns what `other` shows `base` to be. */
static enum image_part relate(const struct image *other, const struct image *base)
{
    if (other->has_sought_extent) {
        return IMAGE_EXTENT;
    }
    if (refers_to(other->vmdk.parent, base)) {
        return other->vmdk.parent_id == base->vmdk.id ? IMAGE_VMDK_BASE : IMAGE_CHANGED_BASE;
    }
    if (is_qcow2_overlay(other, base)) {
        return IMAGE_QCOW2_BASE;
    }
    return is_checkpoint(other, base) || is_differencing_disk(other, base) ? IMAGE_UNMERGED_BASE
                                                                           : IMAGE_WHOLE;
}

/* Sets `found` to the neighbour that is the strongest evidence, if that is stronger than `part`. */
static enum image_part search_directory(const struct image *base, const char *subdirectory,
                                        enum image_part part, struct image *found)
{
    const char *path = base->file.path;
    char other_path[2 * PATH_MAX];
    int len = snprintf(other_path, sizeof other_path, "%.*s/%s", (int)(strrchr(path, '/') - path), path,
                       subdirectory);
    AUTO_CLOSEDIR DIR *entries = opendir(other_path);
    struct image other;

    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        (void)snprintf(other_path + len, sizeof other_path - (size_t)len, "%s", entry->d_name);
        if (entry->d_name[0] != '.' && !files_same(other_path, path) &&
            read_image(other_path, base, &other) && relate(&other, base) > part) {
            part = relate(&other, base);
            *found = other;
        }
    }
    return part;
}

/* Replaces `image` with the one that builds on it. VirtualBox keeps its snapshots in a subdirectory. */
static enum image_part ascend(struct image *image)
{
    const struct image base = *image;
    enum image_part part = search_directory(&base, "", IMAGE_WHOLE, image);

    return search_directory(&base, "Snapshots/", part, image) != part ? IMAGE_UNMERGED_BASE : part;
}

static void explain(enum image_part part, const char *path, const struct image *top, struct err *e)
{
    static const char *const remedies[] = {
        [IMAGE_QCOW2_BASE] = "use that file instead",
        [IMAGE_CHANGED_BASE] = "import the VM's .vmx file, which names the current disk",
        [IMAGE_EXTENT] = "use that file instead",
        [IMAGE_VMDK_BASE] = "import the VM's .vmx file, which names the current snapshot, or else that file",
        [IMAGE_UNMERGED_BASE] = "delete the VM's checkpoints or snapshots to merge them, and copy it again",
    };

    (void)err_set(e, RC_REFUSED,
                  part == IMAGE_EXTENT ? "'%s' is only one extent of the disk '%s'"
                                       : "'%s' lacks the newer data in the snapshot '%s'",
                  printable(path).text, printable(top->file.path).text);
    err_hint(e, "%s; to do without the other data, add --ignore-snapshots", remedies[part]);
}

enum image_part image_neighbours_examine(const char *path, struct err *e)
{
    enum image_part part = IMAGE_WHOLE, next;
    struct image image;

    if (!read_image(path, NULL, &image)) {
        return IMAGE_WHOLE;
    }
    for (unsigned i = 0; i < CHAIN_MAX && (next = ascend(&image)) != IMAGE_WHOLE; i++) {
        bool is_only_extent = next == IMAGE_EXTENT && image.vmdk.extent_count == 1;

        if (!is_only_extent && part != IMAGE_CHANGED_BASE && next > part) {
            part = next;
        }
    }
    if (part != IMAGE_WHOLE) {
        explain(part, path, &image, e);
    }
    return part;
}
