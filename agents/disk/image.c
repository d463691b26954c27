#include "disk/image.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "base/program.h"

#define HEADER_MAX     65536 /* a qcow2 header fits in one qcow2 cluster (512 bytes or more) */
#define HEADER_FIRST   4096  /* enough for a header that names no other file */
#define NAME_LEN_MAX   1023  /* qcow2's limit for a backing file name */
#define EXT_FORMAT     0xe2792acau
#define EXT_DATA_FILE  0x44415441u
#define EXT_ENDS       0u
#define V2_HEADER_SIZE 72
#define DATA_FILE      (1u << 2) /* among the incompatible features */

static const uint8_t magic[] = {'Q', 'F', 'I', 0xfb};

/* Reads the start of an image and drops it from the page cache, because another host might write there
 * next. Returns the number of bytes, or -1 with errno set. */
static ssize_t read_first_bytes_of_image(const char *path, int flags, uint8_t *out, size_t size)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    ssize_t n = -1;

    if (fd >= 0) {
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* no read-ahead */
        n = pread(fd, out, size, 0);
        (void)posix_fadvise(fd, 0, (off_t)size, POSIX_FADV_DONTNEED); /* keeps the errno of pread() */
    }
    return n;
}

static uint64_t read_big_endian(const uint8_t *p, unsigned bytes)
{
    uint64_t v = 0;

    while (bytes-- > 0) {
        v = v << 8 | *p++;
    }
    return v;
}

/* Extracts the absolute file name from a QEMU "json:{…}" specification, or "". */
static void filename_from_json(const char *text, char *out, size_t size)
{
    const char *at = strstr(text, "\"filename\"");

    *out = '\0';
    at = at != NULL ? strchr(at + strlen("\"filename\""), '"') : NULL;
    if (at != NULL && at[1] == '/') {
        (void)snprintf(out, size, "%.*s", (int)strcspn(at + 1, "\""), at + 1);
    }
}

/* Converts a file name from an image's header to a path, or to "" if the name is not a local file. */
static void resolve_backing_path(const char *image_path, const char *name_in_header, char out[PATH_MAX])
{
    const char *colon = strchr(name_in_header, ':'), *slash = strchr(name_in_header, '/');

    *out = '\0';
    if (strncmp(name_in_header, "json:", 5) == 0) {
        filename_from_json(name_in_header, out, PATH_MAX);
        return;
    }
    if (strncmp(name_in_header, "file:", 5) == 0) {
        name_in_header += 5;
    } else if (colon != NULL && (slash == NULL || colon < slash)) {
        return; /* nbd:, rbd:, https: */
    }
    slash = strrchr(image_path, '/');
    if (*name_in_header == '/' || slash == NULL) {
        (void)snprintf(out, PATH_MAX, "%s", name_in_header);
    } else if (*name_in_header != '\0' && snprintf(out, PATH_MAX, "%.*s/%s", (int)(slash - image_path),
                                                   image_path, name_in_header) >= PATH_MAX) {
        *out = '\0';
    }
}

static void parse_qcow2_header_extensions(const uint8_t *header, size_t len, size_t extensions_offset,
                                          struct qcow2_names *out)
{
    while (extensions_offset + 8 <= len) {
        uint32_t kind = (uint32_t)read_big_endian(header + extensions_offset, 4),
                 size = (uint32_t)read_big_endian(header + extensions_offset + 4, 4);
        char text[NAME_LEN_MAX + 1];

        extensions_offset += 8;
        if (kind == EXT_ENDS || size > len - extensions_offset) {
            return;
        }
        (void)snprintf(text, sizeof text, "%.*s", (int)(size < sizeof text ? size : sizeof text - 1),
                       (const char *)header + extensions_offset);
        if (kind == EXT_FORMAT) {
            (void)snprintf(out->format, sizeof out->format, "%.31s", text);
        } else if (kind == EXT_DATA_FILE) {
            memcpy(out->data, text, sizeof text);
        }
        extensions_offset += (size + 7) & ~(size_t)7;
    }
}

void qcow2_parse_names(const uint8_t *header_bytes, size_t len, struct qcow2_names *out)
{
    uint64_t at = read_big_endian(header_bytes + 8, 8);
    uint32_t size = (uint32_t)read_big_endian(header_bytes + 16, 4),
             version = (uint32_t)read_big_endian(header_bytes + 4, 4),
             header = version >= 3 ? (uint32_t)read_big_endian(header_bytes + 100, 4) : V2_HEADER_SIZE;

    memset(out, 0, sizeof *out);
    out->has_backing = at != 0;
    parse_qcow2_header_extensions(header_bytes, len, header, out);
    if (at != 0 && size <= NAME_LEN_MAX && at <= len && size <= len - at) {
        (void)snprintf(out->backing, sizeof out->backing, "%.*s", (int)size, (const char *)header_bytes + at);
    }
}

/* Whether the header is that of a qcow2 image with a backing file or a data file. */
static bool qcow2_names_other_files(const uint8_t *header)
{
    return memcmp(header, magic, sizeof magic) == 0 &&
           (read_big_endian(header + 8, 8) != 0 ||
            (read_big_endian(header + V2_HEADER_SIZE, 8) & DATA_FILE) != 0);
}

static void parse_qcow2_backing_info(const char *path, const uint8_t *header_bytes, size_t len,
                                     struct image_backing *out)
{
    struct qcow2_names names;

    qcow2_parse_names(header_bytes, len, &names);
    out->whole = !names.has_backing;
    out->by_path = names.backing[0] != '\0' && strncmp(names.backing, "json:", 5) != 0;
    memcpy(out->format, names.format, sizeof out->format);
    if (names.backing[0] != '\0') {
        resolve_backing_path(path, names.backing, out->backing);
    }
    if (names.data[0] != '\0') {
        resolve_backing_path(path, names.data, out->data);
    }
}

/* ---- changing the backing file ---- */

/* Builds a new backing file name for a qcow2 header from the current one, `name_in_header`. If that is a
 * "json:{…}" specification, the new path `new_path` replaces the old path `old_path` inside it. Otherwise the
 * new name is just `new_path`. Returns the new name's length. */
static int build_new_backing_file_name(const char *name_in_header, const char *old_path, const char *new_path,
                                       char out[NAME_LEN_MAX + 1])
{
    const char *at = strncmp(name_in_header, "json:", 5) == 0 ? strstr(name_in_header, old_path) : NULL;
    int before = at != NULL ? (int)(at - name_in_header) : 0;

    return snprintf(out, NAME_LEN_MAX + 1, "%.*s%s%s", before, name_in_header, new_path,
                    at != NULL ? at + strlen(old_path) : "");
}

/* Overwrites the backing file name in place. The qcow2 format stores nothing else between the header
 * extensions and the end of the first cluster. */
static int write_backing_name(int fd, const char *path, const uint8_t *header, const char *old_backing_path,
                              const char *new_backing_path, struct err *e)
{
    uint64_t at = read_big_endian(header + 8, 8);
    uint32_t bits = (uint32_t)read_big_endian(header + 20, 4),
             size = (uint32_t)read_big_endian(header + 16, 4);
    char word[NAME_LEN_MAX + 1], new[NAME_LEN_MAX + 1];
    int len;

    (void)snprintf(word, sizeof word, "%.*s", (int)size, (const char *)header + at);
    len = build_new_backing_file_name(word, old_backing_path, new_backing_path, new);
    if (len > NAME_LEN_MAX || bits > 31 || at + (uint64_t)len > UINT64_C(1) << bits) {
        return err_set(e, RC_REFUSED, "the qcow2 header of '%s' is too small for the backing file name '%s'",
                       path, new_backing_path);
    }
    return pwrite(fd, new, (size_t)len, (off_t)at) == len &&
                   pwrite(fd, (uint8_t[]){0, 0, (uint8_t)(len >> 8), (uint8_t)len}, 4, 16) == 4 &&
                   fsync(fd) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot write the header of '%s': %s", path, strerror(errno));
}

int image_change_backing_file(const char *path, const char *new_backing_path, struct err *e)
{
    struct image_backing now;
    uint8_t h[HEADER_MAX + 1] = {0};
    AUTO_CLOSE int fd = -1;
    int rc = image_read_backing_info(path, "qcow2", &now);

    if (rc != RC_OK || now.backing[0] == '\0' || strcmp(now.backing, new_backing_path) == 0) {
        return rc == RC_OK ? RC_OK : err_set(e, rc, "cannot read '%s': %s", path, strerror(errno));
    }
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || pread(fd, h, HEADER_MAX, 0) < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    rc = write_backing_name(fd, path, h, now.backing, new_backing_path, e);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* see read_first_bytes_of_image() */
    return rc;
}

int image_read_backing_info(const char *path, const char *format, struct image_backing *out)
{
    uint8_t h[HEADER_MAX + 1];
    ssize_t n;

    memset(out, 0, sizeof *out);
    if (*format != '\0' && strcmp(format, "qcow2") != 0) {
        return RC_OK;
    }
    n = read_first_bytes_of_image(path, O_NONBLOCK, h, HEADER_FIRST);
    if (n == HEADER_FIRST && qcow2_names_other_files(h)) {
        n = read_first_bytes_of_image(path, O_NONBLOCK, h, HEADER_MAX);
    }
    if (n < 0) {
        return RC_IO;
    }
    if (n >= 104 && memcmp(h, magic, sizeof magic) == 0) {
        parse_qcow2_backing_info(path, h, (size_t)n, out);
    }
    return RC_OK;
}

int image_virtual_size(const char *source, const char *format, uint64_t *bytes, bool *size_found,
                       struct err *e)
{
    const char *const args[] = {"qemu-img", "info", "--force-share", "--output=json",
                                "-f",       format, source,          NULL};
    static const char key[] = "\"virtual-size\": ", top_level[] = "\n    \"virtual-size\": ";
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = program_capture_output(args, &out, e);
    const char *at;

    buf_u8(&out, 0);
    at = rc == RC_OK && !out.failed ? strstr((const char *)out.data, key) : NULL;
    /* Since QEMU 8, the output lists the sizes of the underlying files first. The image's own size is the
     * least indented one. */
    if (at != NULL && strstr((const char *)out.data, top_level) != NULL) {
        at = strstr(strstr((const char *)out.data, top_level), key);
    }
    *size_found = at != NULL && sscanf(at + sizeof key - 1, "%" SCNu64, bytes) == 1;
    return rc;
}

/* ---- qcow2 options ---- */

/* See QEMU's docs/interop/qcow2.txt. */
#define COMPRESSION  (1u << 3)
#define EXTENDED_L2  (1u << 4)
#define LAZY         (1u << 0)
#define V2_REFCOUNTS 16
#define TYPE_ZSTD    1
#define ARGS         16

void qcow2_parse_options(const uint8_t *header, struct qcow2 *out)
{
    uint64_t incompatible;

    memset(out, 0, sizeof *out);
    out->version = (unsigned)read_big_endian(header + 4, 4);
    out->cluster_bits = (unsigned)read_big_endian(header + 20, 4);
    out->size = read_big_endian(header + 24, 8);
    out->encrypted = read_big_endian(header + 32, 4) != 0;
    out->snapshots = (unsigned)read_big_endian(header + 60, 4);
    out->refcount_bits = V2_REFCOUNTS;
    if (out->version >= 3) {
        incompatible = read_big_endian(header + V2_HEADER_SIZE, 8);
        out->data_file = (incompatible & DATA_FILE) != 0;
        out->extended_l2 = (incompatible & EXTENDED_L2) != 0;
        out->zstd = (incompatible & COMPRESSION) != 0 && read_big_endian(header + 100, 4) > 104 &&
                    header[104] == TYPE_ZSTD;
        out->lazy_refcounts = (read_big_endian(header + 80, 8) & LAZY) != 0;
        out->refcount_bits = 1u << (read_big_endian(header + 96, 4) & 7);
    }
}

int qcow2_read_header(const char *path, struct qcow2 *out, struct err *e)
{
    uint8_t h[QCOW2_HEADER_MIN] = {0};
    ssize_t n = read_first_bytes_of_image(path, 0, h, sizeof h);

    memset(out, 0, sizeof *out);
    if (n < 0) {
        return err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    if (n < V2_HEADER_SIZE || memcmp(h, magic, sizeof magic) != 0) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a qcow2 image", path);
    }
    qcow2_parse_options(h, out);
    return RC_OK;
}

int qcow2_create_image(const char *path, const struct qcow2 *image_options, const char *backing,
                       const char *backing_format, struct err *e)
{
    const char *args[ARGS] = {"qemu-img", "create", "-q", "-f", "qcow2", "-o"};
    char options[200], size[32];
    size_t n = 6;

    (void)snprintf(options, sizeof options, "compat=%s,cluster_size=%u,refcount_bits=%u%s%s%s",
                   image_options->version >= 3 ? "1.1" : "0.10", 1u << image_options->cluster_bits,
                   image_options->refcount_bits, image_options->lazy_refcounts ? ",lazy_refcounts=on" : "",
                   image_options->extended_l2 ? ",extended_l2=on" : "",
                   image_options->zstd ? ",compression_type=zstd" : "");
    (void)snprintf(size, sizeof size, "%" PRIu64, image_options->size);
    args[n++] = options;
    if (backing != NULL) {
        const char *const below[] = {"-u", "-b", backing, "-F", backing_format};

        memcpy(args + n, below, sizeof below);
        n += sizeof below / sizeof *below;
    }
    args[n++] = path;
    args[n] = size;
    return program_run(args, e);
}
