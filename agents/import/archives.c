#include "import/archives.h"

#include <archive.h>
#include <archive_entry.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "import/report.h"
#include "import/scratch.h"

#define TAR_BLOCK        512
#define TAR_CHECKSUM_AT  148
#define TAR_CHECKSUM_LEN 8
#define PIECE_SIZE       (256 * 1024)

/* The errors for a file that may be intact. libarchive has no codes for them, and no option to raise zstd's
 * window limit of 128 MiB. */
#define BEYOND_LIBARCHIVE "*@(support|encrypt|passphrase|memory|codec|options)*"

#define MAGIC(bytes) bytes, sizeof(bytes) - 1

/* libarchive gets to see a file only with the one reader that its signature selects. */
static const struct format {
    const char *magic;
    size_t len;
    enum packing packing;
    int (*enable)(struct archive *archive);
} formats[] = {
    {MAGIC("\x1f\x8b\x08"), PACKING_GZIP, NULL},
    {MAGIC("\3757zXZ\0"), PACKING_COMPRESSED, archive_read_support_filter_xz},
    {MAGIC("\x28\xb5\x2f\xfd"), PACKING_COMPRESSED, archive_read_support_filter_zstd},
    {MAGIC("\x50\x2a\x4d\x18"), PACKING_COMPRESSED, archive_read_support_filter_zstd}, /* of pzstd */
    {MAGIC("BZh"), PACKING_COMPRESSED, archive_read_support_filter_bzip2},
    /* This reader needs the directory at the end, so it notices a cut between two members. */
    {MAGIC("PK\3\4"), PACKING_ARCHIVE, archive_read_support_format_zip_seekable},
    {MAGIC("7z\xbc\xaf"), PACKING_ARCHIVE, archive_read_support_format_7zip},
};
static const struct format tar = {.packing = PACKING_TAR, .enable = archive_read_support_format_tar};
static const struct format plain = {.packing = PACKING_NONE};

/* The oldest tar format has no signature, but only a checksum. */
static bool is_tar_header(const uint8_t block[TAR_BLOCK])
{
    char stored[TAR_CHECKSUM_LEN + 1] = "";
    unsigned long sum = 0;

    memcpy(stored, block + TAR_CHECKSUM_AT, TAR_CHECKSUM_LEN);
    for (size_t i = 0; i < TAR_BLOCK; i++) {
        sum += i >= TAR_CHECKSUM_AT && i < TAR_CHECKSUM_AT + TAR_CHECKSUM_LEN ? ' ' : block[i];
    }
    return strtoul(stored, NULL, 8) == sum;
}

static const struct format *find_format(const struct untrusted_file *file)
{
    uint8_t head[TAR_BLOCK];

    (void)untrusted_file_read(file, 0, head, sizeof head, NULL);
    if (is_tar_header(head)) {
        return &tar;
    }
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        if (memcmp(head, formats[i].magic, formats[i].len) == 0) {
            return &formats[i];
        }
    }
    return &plain;
}

enum packing archives_detect(const struct untrusted_file *file)
{
    return find_format(file)->packing;
}

/* ---- libarchive's access to a file, which may be part of another one ---- */

struct reader {
    struct archive *archive;
    const struct untrusted_file *file;
    const struct format *format;
    uint64_t at, limit;
    struct err read_error;
};

static la_ssize_t read_piece(struct archive *archive, void *context, const void **data)
{
    static uint8_t piece[PIECE_SIZE];
    struct reader *r = context;
    size_t len = r->file->size - r->at < sizeof piece ? (size_t)(r->file->size - r->at) : sizeof piece;

    (void)archive;
    if (untrusted_file_read(r->file, r->at, piece, len, &r->read_error) != RC_OK) {
        return ARCHIVE_FATAL;
    }
    r->at += len;
    *data = piece;
    return (la_ssize_t)len;
}

static la_int64_t seek(struct archive *archive, void *context, la_int64_t offset, int whence)
{
    struct reader *r = context;
    uint64_t target = (uint64_t)offset;

    (void)archive;
    if (whence != SEEK_SET) {
        target += whence == SEEK_END ? r->file->size : r->at;
    }
    if (target > r->file->size) {
        return ARCHIVE_FATAL;
    }
    r->at = target;
    return (la_int64_t)target;
}

static la_int64_t skip(struct archive *archive, void *context, la_int64_t bytes)
{
    return seek(archive, context, bytes, SEEK_CUR) < 0 ? 0 : bytes;
}

static int reject(const struct reader *r, struct err *e)
{
    const char *cause = archive_error_string(r->archive);

    if (r->read_error.rc != RC_OK) {
        return err_set(e, r->read_error.rc, "%s", r->read_error.msg);
    }
    if (cause != NULL && untrusted_name_matches(cause, BEYOND_LIBARCHIVE)) {
        (void)err_set(e, RC_BAD_INPUT, "cannot unpack '%s': %s", printable(r->file->name).text,
                      printable(cause).text);
        err_hint(e, "unpack it first with another program, such as %s, and name the file that it contains",
                 untrusted_name_matches(cause, "zstd*") ? "zstd -d --long=31" : "7z");
        return RC_BAD_INPUT;
    }
    (void)err_set(e, RC_BAD_INPUT, "'%s' is incomplete or damaged: %s", printable(r->file->name).text,
                  printable(cause != NULL ? cause : "data is missing").text);
    err_hint(e, "copy or export it again");
    return RC_BAD_INPUT;
}

static int reader_open(struct reader *r, struct err *e)
{
    r->format = find_format(r->file);
    r->archive = archive_read_new();
    if (r->archive == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (r->format->packing == PACKING_COMPRESSED) {
        (void)archive_read_support_format_raw(r->archive);
    }
    (void)archive_read_set_seek_callback(r->archive, seek);
    if (r->format->enable == NULL || r->format->enable(r->archive) != ARCHIVE_OK ||
        archive_read_open2(r->archive, r, NULL, read_piece, skip, NULL) != ARCHIVE_OK) {
        return reject(r, e);
    }
    return RC_OK;
}

static void reader_fini(struct reader *r)
{
    (void)archive_read_free(r->archive);
}

/* ---- unpacking ---- */

static int unpack_entry(struct reader *r, struct archive_entry *entry, const char *name,
                        struct untrusted_file *out, struct err *e)
{
    int fd = scratch_begin_file(name, out, e), status;
    const void *data;
    la_int64_t at;
    size_t len;

    if (fd < 0) {
        return fd;
    }
    while ((status = archive_read_data_block(r->archive, &data, &len, &at)) == ARCHIVE_OK) {
        int rc;

        if (len == 0) {
            continue;
        }
        if ((uint64_t)at > r->limit) {
            return err_set(e, RC_BAD_INPUT, "'%s' unpacks to more than %s", printable(name).text,
                           size_text(r->limit).text);
        }
        out->size = (uint64_t)at;
        rc = scratch_append(fd, out, data, len, e);
        if (rc != RC_OK) {
            return rc;
        }
        report_progress("unpacking '%s': %u %%", printable(r->file->name).text,
                        (unsigned)(r->at * 100 / r->file->size));
    }
    if (status != ARCHIVE_EOF) { /* a wrong checksum is only ARCHIVE_WARN */
        return reject(r, e);
    }
    if (r->format == &tar) { /* a sparse file can end with a hole */
        out->size = (uint64_t)archive_entry_size(entry);
    }
    return scratch_finish_file(fd, out, e);
}

int archives_decompress(struct untrusted_file *file, uint64_t limit, struct err *e)
{
    const struct untrusted_file compressed = *file;
    CLEANUP(reader_fini) struct reader r = {.file = &compressed, .limit = limit};
    struct archive_entry *entry;
    int rc = reader_open(&r, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (archive_filter_code(r.archive, 0) == ARCHIVE_FILTER_NONE ||
        archive_read_next_header(r.archive, &entry) != ARCHIVE_OK) {
        return reject(&r, e);
    }
    return unpack_entry(&r, entry, compressed.name, file, e);
}

/* ---- members ---- */

static int name_member(const char *path, struct archive_member *out, struct err *e)
{
    char copy[PATH_MAX];
    size_t len = path != NULL ? strlen(path) : 0;

    if (len == 0 || len >= sizeof copy) {
        return err_set(e, RC_BAD_INPUT, "a member of the archive has no valid name");
    }
    if (*path == '/' || strncmp(path, "../", 3) == 0 || strstr(path, "/../") != NULL) {
        return err_set(e, RC_REFUSED, "the archive's member '%s' has a path outside the archive",
                       printable(path).text);
    }
    memcpy(copy, path, len);
    copy[len - (path[len - 1] == '/')] = '\0';
    (void)snprintf(out->name, sizeof out->name, "%.*s", NAME_MAX, untrusted_base_name(copy));
    return RC_OK;
}

/* QEMU reads the sparse extents of a VMDK only from files of their own. */
static bool can_read_in_place(const struct reader *r, struct archive_entry *entry, const char *name)
{
    return r->format == &tar && archive_entry_sparse_count(entry) == 0 &&
           !untrusted_name_matches(name, "*-@(s+([0-9])|delta|sesparse).vmdk");
}

static int provide_contents(struct reader *r, struct archive_entry *entry, struct archive_member *member,
                            struct err *e)
{
    uint64_t at = (uint64_t)archive_filter_bytes(r->archive, 0);
    struct untrusted_file unpacked;
    int rc;

    if (can_read_in_place(r, entry, member->name)) {
        member->offset = r->file->offset + at;
        member->size = (uint64_t)archive_entry_size(entry);
        return at <= r->file->size && member->size <= r->file->size - at ? RC_OK : reject(r, e);
    }
    rc = unpack_entry(r, entry, member->name, &unpacked, e);
    scratch_describe_as_member(&unpacked, member);
    return rc;
}

static int add_member(struct reader *r, struct archive_entry *entry, struct member_list *list, struct err *e)
{
    struct archive_member *member = &list->member[list->count];
    int rc;

    *member = (struct archive_member){.regular = archive_entry_filetype(entry) == AE_IFREG &&
                                                 archive_entry_hardlink(entry) == NULL};
    rc = name_member(archive_entry_pathname(entry), member, e);
    /* Of the directories, only VMware's locks matter. */
    if (rc != RC_OK ||
        (archive_entry_filetype(entry) == AE_IFDIR && !untrusted_name_matches(member->name, "*.lck"))) {
        return rc;
    }
    list->count++;
    return member->regular ? provide_contents(r, entry, member, e) : RC_OK;
}

/* libarchive takes missing padding for an error, although the member is complete. */
static bool ends_after_last_member(const struct untrusted_file *file, const struct member_list *list)
{
    const struct archive_member *last = &list->member[list->count - 1];

    return last->offset != 0 && file->offset + file->size - (last->offset + last->size) < TAR_BLOCK;
}

int archives_list(const struct untrusted_file *file, uint64_t limit, struct member_list *out, struct err *e)
{
    CLEANUP(reader_fini) struct reader r = {.file = file, .limit = limit};
    int rc = reader_open(&r, e);

    out->count = 0;
    for (unsigned entries = 0; rc == RC_OK; entries++) {
        struct archive_entry *entry;
        int status = archive_read_next_header(r.archive, &entry);

        if (status == ARCHIVE_EOF) {
            out->lacks_end =
                r.format == &tar && (uint64_t)archive_read_header_position(r.archive) >= file->size;
            return RC_OK;
        }
        if (out->count > 0 && ends_after_last_member(file, out)) {
            out->lacks_end = true;
            return RC_OK;
        }
        if (status != ARCHIVE_OK && status != ARCHIVE_WARN) { /* a warning is about names or attributes */
            return reject(&r, e);
        }
        if (entries == MEMBERS_MAX) {
            return err_set(e, RC_BAD_INPUT, "the archive has more than %d members", MEMBERS_MAX);
        }
        rc = add_member(&r, entry, out, e);
    }
    return rc;
}
