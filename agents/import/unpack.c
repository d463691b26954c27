#include "import/unpack.h"

#include <string.h>
#include <zlib.h>

#include "common/rc.h"
#include "import/archives.h"
#include "import/report.h"
#include "import/scratch.h"

#define PIECE_SIZE       (1024 * 1024)
#define GZIP_WINDOW_BITS (16 + MAX_WBITS)
#define METADATA_BYTES   (UINT64_C(1) << 30) /* an image may exceed its capacity by this much, and a tenth */

struct unpacking {
    int fd;
    struct untrusted_file out;
    uint64_t limit;
    bool gzip, stream_ended;
    z_stream stream;
};

/* An OVF should escape a name as in a URL, but not all exporters do. */
static int find_file(const struct untrusted_files *files, const char *name, struct untrusted_file *out,
                     struct err *e)
{
    char unescaped[PATH_MAX];
    int rc = untrusted_files_find(files, name, out, e);

    if (rc != RC_NOT_FOUND || strchr(name, '%') == NULL) {
        return rc;
    }
    (void)snprintf(unescaped, sizeof unescaped, "%s", name);
    foreign_unescape(unescaped, '%');
    return untrusted_files_find(files, unescaped, out, e);
}

static int reject_incomplete(struct err *e)
{
    (void)err_set(e, RC_BAD_INPUT, "the file is incomplete");
    err_hint(e, "copy or export the VM again");
    return RC_BAD_INPUT;
}

static int append(struct unpacking *u, const uint8_t *data, size_t len, struct err *e)
{
    if (u->out.size + len > u->limit) {
        return err_set(e, RC_BAD_INPUT, "the file unpacks to much more than the disk's capacity");
    }
    return scratch_append(u->fd, &u->out, data, len, e);
}

/* libarchive does not verify the checksum of gzip data, so this uses zlib. */
static int inflate_piece(struct unpacking *u, uint8_t *data, size_t len, struct err *e)
{
    static uint8_t plain[PIECE_SIZE];
    int rc;

    u->stream.next_in = data;
    u->stream.avail_in = (uInt)len;
    do {
        int status;

        if (u->stream_ended && scratch_is_zero(u->stream.next_in, u->stream.avail_in)) {
            return RC_OK; /* bsdtar pads what it writes to a pipe */
        }
        if (u->stream_ended) { /* gzip files can be concatenated */
            (void)inflateReset(&u->stream);
        }
        u->stream.next_out = plain;
        u->stream.avail_out = sizeof plain;
        status = inflate(&u->stream, Z_NO_FLUSH);
        if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR) {
            (void)err_set(e, RC_BAD_INPUT, "the gzip data is damaged: %s",
                          u->stream.msg != NULL ? u->stream.msg : "");
            err_hint(e, "copy or export the VM again");
            return RC_BAD_INPUT;
        }
        u->stream_ended = status == Z_STREAM_END;
        rc = append(u, plain, sizeof plain - u->stream.avail_out, e);
    } while (rc == RC_OK && (u->stream.avail_in > 0 || (u->stream.avail_out == 0 && !u->stream_ended)));
    return rc;
}

static int unpack_part(struct unpacking *u, const struct untrusted_file *part, struct err *e)
{
    static uint8_t piece[PIECE_SIZE];
    int rc = scratch_check_space(u->fd, part->size, e);

    for (uint64_t at = 0; at < part->size && rc == RC_OK; at += PIECE_SIZE) {
        size_t len = part->size - at < PIECE_SIZE ? (size_t)(part->size - at) : PIECE_SIZE;

        rc = untrusted_file_read(part, at, piece, len, e);
        if (rc == RC_OK) {
            rc = u->gzip ? inflate_piece(u, piece, len, e) : append(u, piece, len, e);
        }
        report_progress("unpacking '%s': %u %%", printable(part->name).text,
                        (unsigned)(at * 100 / part->size));
    }
    return rc;
}

/* The chunks of NAME are NAME.000000000, NAME.000000001 and so on. */
static int unpack_chunks(struct unpacking *u, const struct untrusted_files *files,
                         const struct foreign_disk *disk, struct err *e)
{
    uint64_t total = 0;

    for (unsigned i = 0;; i++) {
        struct untrusted_file chunk;
        char name[PATH_MAX];
        int rc;

        (void)snprintf(name, sizeof name, "%s.%09u", disk->file, i);
        rc = find_file(files, name, &chunk, e);
        if (rc == RC_NOT_FOUND && i > 0 && total >= disk->file_size) {
            return RC_OK;
        }
        rc = rc != RC_OK ? rc : unpack_part(u, &chunk, e);
        if (rc != RC_OK) {
            return rc;
        }
        total += chunk.size;
    }
}

static int begin_unpacking(struct unpacking *u, const char *name, struct err *e)
{
    u->fd = scratch_begin_file(name, &u->out, e);
    if (u->fd < 0) {
        return u->fd;
    }
    return inflateInit2(&u->stream, GZIP_WINDOW_BITS) == Z_OK ? RC_OK
                                                              : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* `rc` is the result of the unpacking. */
static int finish_unpacking(struct unpacking *u, int rc, struct untrusted_file *out, struct err *e)
{
    (void)inflateEnd(&u->stream);
    if (rc != RC_OK) {
        return rc;
    }
    if (u->gzip && !u->stream_ended) {
        return reject_incomplete(e);
    }
    *out = u->out;
    return scratch_finish_file(u->fd, out, e);
}

static int replace_with_copy(struct untrusted_file *file, bool gzip, uint64_t limit, struct err *e)
{
    struct unpacking u = {.gzip = gzip, .limit = limit};
    int rc = begin_unpacking(&u, file->name, e);

    if (rc != RC_OK) {
        return rc;
    }
    return finish_unpacking(&u, unpack_part(&u, file, e), file, e);
}

int unpack_to_own_file(struct untrusted_file *file, struct err *e)
{
    return file->offset != 0 || file->is_device ? replace_with_copy(file, false, file->size, e) : RC_OK;
}

int unpack_decompress(struct untrusted_file *file, uint64_t limit, struct err *e)
{
    enum packing packing = archives_detect(file);
    int rc;

    if (packing != PACKING_GZIP && packing != PACKING_COMPRESSED) {
        return RC_OK;
    }
    rc = packing == PACKING_GZIP ? replace_with_copy(file, true, limit, e)
                                 : archives_decompress(file, limit, e);
    if (rc == RC_OK && untrusted_name_matches(file->name, "?*" COMPRESSED_SUFFIX)) {
        *strrchr(file->name, '.') = '\0';
    }
    return rc;
}

static int join_chunks(const struct untrusted_files *files, const struct foreign_disk *disk, uint64_t limit,
                       struct untrusted_file *out, struct err *e)
{
    struct unpacking u = {.gzip = disk->gzip, .limit = limit};
    int rc = begin_unpacking(&u, disk->file, e);

    if (rc != RC_OK) {
        return rc;
    }
    return finish_unpacking(&u, unpack_chunks(&u, files, disk, e), out, e);
}

int unpack_disk(const struct untrusted_files *files, const struct foreign_disk *disk,
                struct untrusted_file *out, bool *is_short, struct err *e)
{
    uint64_t capacity = disk->capacity != 0 ? disk->capacity : FOREIGN_DISK_BYTES_MAX;
    uint64_t limit = capacity + capacity / 10 + METADATA_BYTES;
    int rc = find_file(files, disk->file, out, e);

    *is_short = rc == RC_OK && out->size < disk->file_size;
    if (rc == RC_NOT_FOUND && disk->chunk_size != 0) {
        rc = join_chunks(files, disk, limit, out, e);
    } else if (rc == RC_OK) {
        /* Some exporters compress a file without saying so, and browsers decompress a download. */
        rc = unpack_decompress(out, limit, e);
    } else {
        err_wrap(e, "disk");
        return rc;
    }
    if (rc != RC_OK) {
        err_wrap(e, "disk '%s'", printable(disk->file).text);
    }
    return rc;
}
