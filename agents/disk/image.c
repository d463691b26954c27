#include "disk/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"

#define HEADER_MAX     65536 /* QEMU's smallest cluster has 512 bytes, and the header fits into one */
#define NAME_LEN_MAX   1023  /* of a backing file, by the format */
#define EXT_FORMAT     0xe2792acau
#define EXT_DATA_FILE  0x44415441u
#define EXT_ENDS       0u
#define V2_HEADER_SIZE 72u

static uint32_t be32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static uint64_t be64(const uint8_t *p)
{
    return (uint64_t)be32(p) << 32 | be32(p + 4);
}

/* The file's name in a "json:{…}" that QEMU was given, or "". */
static void from_json(const char *text, char *out, size_t size)
{
    const char *at = strstr(text, "\"filename\"");

    *out = '\0';
    at = at != NULL ? strchr(at + strlen("\"filename\""), '"') : NULL;
    if (at != NULL && at[1] == '/') {
        (void)snprintf(out, size, "%.*s", (int)strcspn(at + 1, "\""), at + 1);
    }
}

/* Makes an image's word for another one a path: "" when it is no file of a host. */
static void resolve(const char *image, const char *name, char out[PATH_MAX])
{
    const char *colon = strchr(name, ':'), *slash = strchr(name, '/');

    *out = '\0';
    if (strncmp(name, "json:", 5) == 0) {
        from_json(name, out, PATH_MAX);
        return;
    }
    if (strncmp(name, "file:", 5) == 0) {
        name += 5;
    } else if (colon != NULL && (slash == NULL || colon < slash)) {
        return; /* nbd:, rbd:, https: */
    }
    slash = strrchr(image, '/');
    if (*name == '/' || slash == NULL) {
        (void)snprintf(out, PATH_MAX, "%s", name);
    } else if (*name != '\0' &&
               snprintf(out, PATH_MAX, "%.*s/%s", (int)(slash - image), image, name) >= PATH_MAX) {
        *out = '\0';
    }
}

static void read_extensions(const char *path, const uint8_t *h, size_t len, size_t at,
                            struct image_below *out)
{
    while (at + 8 <= len) {
        uint32_t kind = be32(h + at), size = be32(h + at + 4);
        char text[NAME_LEN_MAX + 1];

        at += 8;
        if (kind == EXT_ENDS || size > len - at) {
            return;
        }
        (void)snprintf(text, sizeof text, "%.*s", (int)(size < sizeof text ? size : sizeof text - 1),
                       (const char *)h + at);
        if (kind == EXT_FORMAT) {
            (void)snprintf(out->format, sizeof out->format, "%.31s", text);
        } else if (kind == EXT_DATA_FILE) {
            resolve(path, text, out->data);
        }
        at += (size + 7) & ~(size_t)7;
    }
}

static void read_header(const char *path, const uint8_t *h, size_t len, struct image_below *out)
{
    uint64_t at = be64(h + 8);
    uint32_t size = be32(h + 16), version = be32(h + 4),
             header = version >= 3 ? be32(h + 100) : V2_HEADER_SIZE;
    char name[NAME_LEN_MAX + 1];

    out->whole = at == 0;
    read_extensions(path, h, len, header, out);
    if (at != 0 && size <= NAME_LEN_MAX && at <= len && size <= len - at) {
        (void)snprintf(name, sizeof name, "%.*s", (int)size, (const char *)h + at);
        resolve(path, name, out->backing);
        out->by_path = strncmp(name, "json:", 5) != 0;
    }
}

/* ---- another image below ---- */

/* The header's word for what lies below, with `below` in the place of `was`: inside a "json:{…}", or whole.
 */
static int new_word(const char *word, const char *was, const char *below, char out[NAME_LEN_MAX + 1])
{
    const char *at = strncmp(word, "json:", 5) == 0 ? strstr(word, was) : NULL;
    int before = at != NULL ? (int)(at - word) : 0;

    return snprintf(out, NAME_LEN_MAX + 1, "%.*s%s%s", before, word, below,
                    at != NULL ? at + strlen(was) : "");
}

/* By the format nothing but that word lies between the header's extensions and the first cluster's end. */
static int write_word(int fd, const char *path, const uint8_t *h, const char *was, const char *below,
                      struct err *e)
{
    uint64_t at = be64(h + 8);
    uint32_t bits = be32(h + 20), size = be32(h + 16);
    char word[NAME_LEN_MAX + 1], new[NAME_LEN_MAX + 1];
    int len;

    (void)snprintf(word, sizeof word, "%.*s", (int)size, (const char *)h + at);
    len = new_word(word, was, below, new);
    if (len > NAME_LEN_MAX || bits > 31 || at + (uint64_t)len > UINT64_C(1) << bits) {
        return err_set(e, RC_REFUSED, "the header of '%s' has no room for the name '%s'", path, below);
    }
    return pwrite(fd, new, (size_t)len, (off_t)at) == len &&
                   pwrite(fd, (uint8_t[]){0, 0, (uint8_t)(len >> 8), (uint8_t)len}, 4, 16) == 4 &&
                   fsync(fd) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot write the header of '%s': %s", path, strerror(errno));
}

int image_put_below(const char *path, const char *below, struct err *e)
{
    struct image_below now;
    uint8_t h[HEADER_MAX + 1] = {0};
    int fd, rc = image_read(path, "qcow2", &now);

    if (rc != RC_OK || now.backing[0] == '\0' || strcmp(now.backing, below) == 0) {
        return rc == RC_OK ? RC_OK : err_set(e, rc, "cannot read '%s': %s", path, strerror(errno));
    }
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || pread(fd, h, HEADER_MAX, 0) < 0) {
        rc = err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    } else {
        rc = write_word(fd, path, h, now.backing, below, e);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return rc;
}

int image_read(const char *path, const char *format, struct image_below *out)
{
    static const uint8_t magic[] = {'Q', 'F', 'I', 0xfb};
    uint8_t h[HEADER_MAX + 1];
    ssize_t n;
    int fd;

    memset(out, 0, sizeof *out);
    if (*format != '\0' && strcmp(format, "qcow2") != 0) {
        return RC_OK;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return RC_IO;
    }
    n = pread(fd, h, HEADER_MAX, 0);
    (void)posix_fadvise(fd, 0, HEADER_MAX, POSIX_FADV_DONTNEED); /* another host may write there next */
    (void)close(fd);
    if (n < 0) {
        return RC_IO;
    }
    if (n >= 104 && memcmp(h, magic, sizeof magic) == 0) {
        read_header(path, h, (size_t)n, out);
    }
    return RC_OK;
}
