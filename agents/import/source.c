#include "import/source.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/untrusted_image.h"
#include "import/download.h"
#include "import/manifest.h"
#include "import/scratch.h"
#include "import/unpack.h"

#define NESTING_MAX 4

#define PACKED       "?(" COMPRESSED_SUFFIX ")"
#define DESCRIPTIONS "*.@(ovf|vmx|vmtx)"
/* Never the file to take: what macOS adds for each file, and the parts of a VMDK. */
#define AUXILIARY "@(.*|*-@(flat|delta|sesparse|ctk|[sf][0-9][0-9]+([0-9])).vmdk)"

/* ---- what the operator has named ---- */

static int fetch_neighbour(void *context, const char *name, struct untrusted_file *out, struct err *e)
{
    struct source *s = context;
    int rc;

    if (s->files.member_count == MEMBERS_MAX) {
        return err_set(e, RC_BAD_INPUT, "the VM has more than %d files", MEMBERS_MAX);
    }
    rc = download_neighbour(s->address, name, out, e);
    if (rc == RC_OK) {
        scratch_describe_as_member(out, &s->list.member[s->files.member_count++]);
    }
    return rc;
}

static int open_address(struct source *s, const char *address, bool has_checksum, struct untrusted_file *out,
                        struct err *e)
{
    s->address = strdup(address);
    if (s->address == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    s->files = (struct untrusted_files){.members = s->list.member, .fetch = fetch_neighbour, .context = s};
    return download_file(address, has_checksum, out, e);
}

static int refuse_neighbour(void *context, const char *name, struct untrusted_file *out, struct err *e)
{
    (void)context;
    (void)out;
    (void)err_set(e, RC_REFUSED, "an image on a block device may not refer to '%s'", printable(name).text);
    err_hint(e, "delete the VM's snapshots to merge them");
    return RC_REFUSED;
}

/* A copy of a mounted disk would be inconsistent. QEMU's locks later reveal a VM that uses the device. */
static int open_device(struct source *s, enum source_content content, struct untrusted_file *device,
                       struct err *e)
{
    AUTO_CLOSE int fd = open(device->path, O_RDONLY | O_CLOEXEC | (content == SOURCE_VM ? O_EXCL : 0));
    off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;

    if (size < 0 && errno == EBUSY) {
        (void)err_set(e, RC_BUSY, "the device is in use on this host");
        err_hint(e, "unmount or deactivate what this command shows: lsblk %s", printable(device->path).text);
        return RC_BUSY;
    }
    if (size < 0) {
        return err_set(e, RC_IO, "cannot read the device: %s", strerror(errno));
    }
    device->size = (uint64_t)size;
    device->is_device = true;
    s->files = (struct untrusted_files){.members = s->list.member, .fetch = refuse_neighbour};
    return RC_OK;
}

static int open_path(struct source *s, const char *path, enum source_content content,
                     struct untrusted_file *out, struct err *e)
{
    char real[PATH_MAX];
    struct stat status;
    int rc;

    if (realpath(path, real) == NULL || stat(real, &status) != 0) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "%s", strerror(errno));
    }
    if (S_ISBLK(status.st_mode)) {
        (void)snprintf(out->path, sizeof out->path, "%s", real);
        (void)snprintf(out->name, sizeof out->name, "%s", untrusted_base_name(path));
        return open_device(s, content, out, e);
    }
    rc = untrusted_files_begin(real, &s->files, out, e);
    if (rc == RC_REFUSED && content == SOURCE_VM) {
        err_hint(e, "name the .ova, .ovf or .vmx file itself, or a disk image");
    }
    return rc;
}

static struct printable remove_suffixes(const char *name)
{
    struct printable title = printable(name);

    if (untrusted_name_matches(title.text, "?*.@(tar|ova|img|raw|qcow2|vmdk|vhd|vhdx|vdi).*([a-z0-9])")) {
        *strrchr(title.text, '.') = '\0';
    }
    if (untrusted_name_matches(title.text, "?*.*")) {
        *strrchr(title.text, '.') = '\0';
    }
    return title;
}

/* ---- archives ---- */

/* Returns the number of matching members, up to two. */
static size_t find_members(const struct member_list *list, const char *pattern, const char *found[2])
{
    size_t count = 0;

    for (const struct archive_member *m = list->member; m < list->member + list->count && count < 2; m++) {
        if (m->regular && untrusted_name_matches(m->name, pattern) &&
            !untrusted_name_matches(m->name, AUXILIARY)) {
            found[count++] = m->name;
        }
    }
    return count;
}

static int choose_member(const struct source *s, enum source_content content, struct untrusted_file *out,
                         struct err *e)
{
    /* In order of preference. */
    static const char *const patterns[][6] = {
        [SOURCE_VM] = {"*.ovf", DESCRIPTIONS, "*.ova" PACKED,
                       "*.@(qcow2|qcow|img|raw|vmdk|vhd|vhdx|vdi)" PACKED, "*"},
        [SOURCE_MEDIUM] = {"*.iso" PACKED, "*"},
    };
    const char *found[2];
    size_t count = 0;

    for (const char *const *pattern = patterns[content]; *pattern != NULL && count == 0; pattern++) {
        count = find_members(&s->list, *pattern, found);
    }
    if (count == 1) {
        return untrusted_files_find(&s->files, found[0], out, e);
    }
    if (count == 0) {
        return err_set(e, RC_BAD_INPUT, "the archive contains no VM or image");
    }
    (void)err_set(e, RC_BAD_INPUT,
                  "the archive contains several files that could be meant, such as '%s' and '%s'",
                  printable(found[0]).text, printable(found[1]).text);
    err_hint(e, "unpack the archive, and name one of its files");
    return RC_BAD_INPUT;
}

/* Replaces `file` with one of its members. */
static int enter_archive(struct source *s, enum source_content content, struct untrusted_file *file,
                         struct err *e)
{
    int rc = archives_list(file, FOREIGN_DISK_BYTES_MAX, &s->list, e);

    if (rc != RC_OK) {
        return rc;
    }
    s->is_archive = true;
    s->files = (struct untrusted_files){
        .is_scratch = file->is_scratch, .members = s->list.member, .member_count = s->list.count};
    memcpy(s->files.path, file->path, sizeof s->files.path);
    rc = choose_member(s, content, file, e);
    /* Some exporters omit the marker. Only a description shows that no disk or snapshot is missing. */
    if (s->list.lacks_end && (rc != RC_OK || !untrusted_name_matches(file->name, DESCRIPTIONS))) {
        rc = err_set(e, RC_BAD_INPUT, "the archive is incomplete: its end marker is missing");
        err_hint(e, "copy it again");
    }
    return rc;
}

static int unwrap(struct source *s, enum source_content content, struct untrusted_file *file, struct err *e)
{
    enum packing packing;

    for (unsigned depth = 0; (packing = archives_detect(file)) != PACKING_NONE; depth++) {
        const struct untrusted_file outer = *file;
        int rc = untrusted_image_check_name(file->name, e); /* before a large backup is unpacked in vain */

        if (rc != RC_OK) {
            return rc;
        }
        if (depth == NESTING_MAX) {
            return err_set(e, RC_BAD_INPUT, "the file is packed more than %d times", NESTING_MAX);
        }
        rc = packing == PACKING_TAR || packing == PACKING_ARCHIVE
                 ? enter_archive(s, content, file, e)
                 : unpack_decompress(file, FOREIGN_DISK_BYTES_MAX, e);
        if (rc != RC_OK) {
            return rc;
        }
        if (packing != PACKING_TAR) { /* whose members are read in place */
            scratch_discard(&outer);
        }
    }
    return RC_OK;
}

/* ---- the source ---- */

int source_open(struct source *s, const char *location, const char *checksum, enum source_content content,
                struct untrusted_file *out, struct err *e)
{
    bool is_address = download_is_address(location);
    struct manifest_entry expected;
    int rc;

    memset(out, 0, sizeof *out);
    if (checksum != NULL && manifest_parse_checksum(checksum, &expected, e) != RC_OK) {
        return RC_USAGE;
    }
    rc = is_address ? open_address(s, location, checksum != NULL, out, e)
                    : open_path(s, location, content, out, e);
    if (rc == RC_OK && checksum != NULL) {
        rc = manifest_verify_checksum(&expected, out, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    s->title = remove_suffixes(is_address ? out->name : untrusted_base_name(location));
    return out->is_device ? RC_OK : unwrap(s, content, out, e);
}

bool source_has_entry(const struct source *s, const char *name)
{
    char path[2 * PATH_MAX];

    for (size_t i = 0; i < s->files.member_count; i++) {
        if (strcmp(s->files.members[i].name, name) == 0) {
            return true;
        }
    }
    (void)snprintf(path, sizeof path, "%s/%s", s->files.path, name);
    return s->files.members == NULL && access(path, F_OK) == 0;
}

void source_fini(struct source *s)
{
    free(STEAL(s->address));
}
