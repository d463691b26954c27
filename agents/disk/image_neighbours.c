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
    bool has_sought_extent, is_sought_truncated;
};

/* A copied image may still have the path that its parent had on the other host. */
static bool refers_to(const char *reference, const struct image *image)
{
    return strcasecmp(untrusted_base_name(reference), image->file.name) == 0;
}

static int note_extent(void *context, const struct vmdk_extent *extent, struct err *e)
{
    struct image *image = context;

    (void)e;
    if (image->sought != NULL &&
        (refers_to(extent->decoded_name, image->sought) || refers_to(extent->name, image->sought))) {
        image->has_sought_extent = true;
        image->is_sought_truncated |=
            extent->flat && image->sought->file.size / SECTOR < extent->first_sector + extent->sectors;
    }
    return RC_OK;
}

static bool read_image(const struct untrusted_file *file, const struct image *sought, struct image *out)
{
    const char *text = (const char *)out->head;

    memset(out, 0, sizeof *out);
    out->sought = sought;
    out->file = *file;
    if (untrusted_file_read(&out->file, 0, out->head, HEAD_SIZE, NULL) != RC_OK) {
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
        return other->is_sought_truncated ? IMAGE_TRUNCATED : IMAGE_EXTENT;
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

/* The neighbour that is the strongest evidence so far. */
struct search {
    struct image base, *found;
    enum image_part part;
};

static void consider(struct search *s, const struct untrusted_file *neighbour)
{
    struct image other;

    if (neighbour->name[0] != '.' && strcmp(neighbour->name, s->base.file.name) != 0 &&
        read_image(neighbour, &s->base, &other) && relate(&other, &s->base) > s->part) {
        s->part = relate(&other, &s->base);
        *s->found = other;
    }
}

static void search_directory(struct search *s, const char *directory, const char *subdirectory)
{
    char path[2 * PATH_MAX];
    int len = snprintf(path, sizeof path, "%s/%s", directory, subdirectory);
    AUTO_CLOSEDIR DIR *entries = opendir(path);

    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        struct untrusted_files unused;
        struct untrusted_file file;

        (void)snprintf(path + len, sizeof path - (size_t)len, "%s", entry->d_name);
        if (!files_same(path, s->base.file.path) &&
            untrusted_files_begin(path, &unused, &file, NULL) == RC_OK) {
            consider(s, &file);
        }
    }
}

/* Replaces `image` with the one that builds on it. */
static enum image_part ascend(const struct untrusted_files *files, struct image *image)
{
    struct search s = {.base = *image, .found = image};
    enum image_part beside;

    if (files->members != NULL) {
        for (size_t i = 0; i < files->member_count; i++) {
            struct untrusted_file file;

            untrusted_files_get_member(files, i, &file);
            consider(&s, &file);
        }
        return s.part;
    }
    search_directory(&s, files->path, "");
    beside = s.part;
    search_directory(&s, files->path, "Snapshots/"); /* of VirtualBox */
    return s.part != beside ? IMAGE_UNMERGED_BASE : beside;
}

static struct printable display_name(const struct untrusted_file *file)
{
    bool has_usable_path =
        !file->is_scratch && file->offset == 0 && strlen(printable(file->path).text) == strlen(file->path);

    return printable(has_usable_path ? file->path : file->name);
}

static void explain(enum image_part part, const struct untrusted_file *file, const struct image *top,
                    struct err *e)
{
    static const char *const remedies[] = {
        [IMAGE_QCOW2_BASE] = "use that file instead",
        [IMAGE_CHANGED_BASE] = "import the VM's .vmx file, which names the current disk",
        [IMAGE_EXTENT] = "use that file instead",
        [IMAGE_VMDK_BASE] = "import the VM's .vmx file, which names the current snapshot, or else that file",
        [IMAGE_UNMERGED_BASE] = "delete the VM's checkpoints or snapshots to merge them, and copy it again",
    };

    if (part == IMAGE_TRUNCATED) {
        (void)err_set(e, RC_REFUSED, "'%s' is incomplete: it is shorter than the disk '%s' requires",
                      display_name(file).text, display_name(&top->file).text);
        err_hint(e, "copy the file again");
        return;
    }
    (void)err_set(e, RC_REFUSED,
                  part == IMAGE_EXTENT ? "'%s' is only one extent of the disk '%s'"
                                       : "'%s' lacks the newer data in the snapshot '%s'",
                  display_name(file).text, display_name(&top->file).text);
    err_hint(e, "%s; to do without the other data, add --ignore-snapshots", remedies[part]);
}

enum image_part image_neighbours_examine(const struct untrusted_files *files,
                                         const struct untrusted_file *file, struct err *e)
{
    enum image_part part = IMAGE_WHOLE, next;
    struct image image;

    if (!read_image(file, NULL, &image)) {
        return IMAGE_WHOLE;
    }
    for (unsigned i = 0; i < CHAIN_MAX && (next = ascend(files, &image)) != IMAGE_WHOLE; i++) {
        bool is_only_extent = next == IMAGE_EXTENT && image.vmdk.extent_count == 1;

        if (!is_only_extent && part != IMAGE_CHANGED_BASE && next > part) {
            part = next;
        }
    }
    if (part != IMAGE_WHOLE) {
        explain(part, file, &image, e);
    }
    return part;
}
