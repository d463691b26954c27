#include "move/growing.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "base/files.h"

#define MAGIC      "clusterd-growing 1"
#define REFUSAL_AT ((off_t)2 * GROWING_BLOCK)
/* The magic strings and header layout of a save file; see libvirt's src/qemu/qemu_saveimage.h. */
#define HALF        "LibvirtQemudPart"
#define WHOLE       "LibvirtQemudSave"
#define HEADER_SIZE 92
/* Offset of data_len (uint32_t, host byte order): the bytes between header and QEMU's data. */
#define DATA_LEN_AT  20
#define DATA_LEN_MAX (64u << 20)
/* Offset of the format (uint32_t). Up to zstd, all formats are streams; the next one, "sparse", is not. */
#define FORMAT_AT   28
#define FORMAT_ZSTD 5

static const char *const words[] = {"grows", "whole", "given-up"};

void growing_format_progress(const struct growing *g, uint8_t block[GROWING_BLOCK])
{
    const struct hash none = {0, 0};
    char sum[33];
    int n;

    memset(block, 0, GROWING_BLOCK);
    hash_hex(g->sum, sum);
    n = snprintf((char *)block, GROWING_BLOCK / 2, MAGIC "\n%s %s %" PRIu64 " %" PRIu64 " %s\n", g->tag,
                 words[g->is], g->beat, g->bytes, sum);
    hash_hex(hash_bytes(none, block, (size_t)n), (char *)block + n);
}

int growing_parse_progress(const uint8_t block[GROWING_BLOCK], struct growing *g)
{
    char text[GROWING_BLOCK + 1], word[16], sum[33];
    uint8_t again[GROWING_BLOCK];

    memcpy(text, block, GROWING_BLOCK);
    text[GROWING_BLOCK] = '\0';
    memset(g, 0, sizeof *g);
    if (sscanf(text, MAGIC "\n%255s %15s %20" SCNu64 " %20" SCNu64 " %32s\n", g->tag, word, &g->beat,
               &g->bytes, sum) != 5 ||
        !state_tag_ok(g->tag) || !state_hash(sum, &g->sum)) {
        return RC_CORRUPT;
    }
    while (strcmp(words[g->is], word) != 0) {
        if (g->is == GROWING_GIVEN_UP) {
            return RC_CORRUPT;
        }
        g->is++;
    }
    growing_format_progress(g, again); /* reformat, so that the comparison verifies the checksum */
    return memcmp(again, block, GROWING_BLOCK) == 0 ? RC_OK : RC_CORRUPT;
}

int growing_create_progress_file(const char *path, struct err *e)
{
    int fd;

    (void)unlink(path);
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_DIRECT | O_DSYNC | O_CLOEXEC, 0600);
    return fd < 0 ? err_set(e, RC_IO, "cannot open '%s' for direct I/O: %s", path, strerror(errno)) : fd;
}

int growing_write_progress(int fd, const struct growing *g, struct err *e)
{
    alignas(GROWING_BLOCK) uint8_t block[GROWING_BLOCK];

    growing_format_progress(g, block);
    return pwrite(fd, block, sizeof block, 0) == (ssize_t)sizeof block
               ? RC_OK
               : err_set(e, RC_IO,
                         "cannot write the file that reports the save's progress to the target node: %s",
                         strerror(errno));
}

int growing_read_progress(const char *path, struct growing *g, struct err *e)
{
    alignas(GROWING_BLOCK) uint8_t block[GROWING_BLOCK];
    int fd = files_open(path, O_RDONLY | O_DIRECT | O_CLOEXEC), rc = RC_OK;
    ssize_t n;

    if (fd < 0) {
        return err_set(e, errno == ENOENT || errno == ESTALE ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s",
                       path, strerror(errno));
    }
    n = pread(fd, block, sizeof block, 0);
    if (n < 0) {
        rc = err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    } else if (n != (ssize_t)sizeof block || growing_parse_progress(block, g) != RC_OK) {
        rc = err_set(e, RC_CORRUPT, "'%s' is damaged", path);
    }
    (void)close(fd);
    return rc;
}

void growing_write_reader_reply(const char *progress_file_path, const struct growing *reply,
                                const char *refusal)
{
    alignas(GROWING_BLOCK) uint8_t block[GROWING_BLOCK] = {0};
    AUTO_CLOSE int fd = files_open(progress_file_path, O_WRONLY | O_DIRECT | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0) {
        return;
    }
    if (reply->is == GROWING_GIVEN_UP) {
        (void)snprintf((char *)block, sizeof block, "%s", refusal);
        (void)!pwrite(fd, block, sizeof block, REFUSAL_AT);
    }
    growing_format_progress(reply, block);
    (void)!pwrite(fd, block, sizeof block, GROWING_BLOCK);
}

void growing_read_refusal(int progress_fd, char *out, size_t size)
{
    alignas(GROWING_BLOCK) char block[GROWING_BLOCK];
    bool is_read = pread(progress_fd, block, sizeof block, REFUSAL_AT) == (ssize_t)sizeof block;

    (void)snprintf(out, size, "%.*s", GROWING_BLOCK, is_read ? block : "no reason given");
}

bool growing_read_reply(int progress_fd, const char *save_id, struct growing *reply)
{
    alignas(GROWING_BLOCK) uint8_t block[GROWING_BLOCK];

    return pread(progress_fd, block, sizeof block, GROWING_BLOCK) == (ssize_t)sizeof block &&
           growing_parse_progress(block, reply) == RC_OK && strcmp(reply->tag, save_id) == 0;
}

/* ---- the checksum ---- */

struct growing_sum {
    XXH3_state_t *x;
};

struct growing_sum *growing_checksum_new(void)
{
    struct growing_sum *s = calloc(1, sizeof *s);

    if (s != NULL && ((s->x = XXH3_createState()) == NULL || XXH3_128bits_reset(s->x) != XXH_OK)) {
        growing_checksum_free(s);
        return NULL;
    }
    return s;
}

void growing_checksum_free(struct growing_sum *s)
{
    if (s != NULL) {
        (void)XXH3_freeState(s->x);
        free(s);
    }
}

void growing_checksum_add_data(struct growing_sum *s, const void *data, size_t len)
{
    (void)XXH3_128bits_update(s->x, data, len);
}

struct hash growing_checksum_value(const struct growing_sum *s)
{
    XXH128_hash_t h = XXH3_128bits_digest(s->x);

    return (struct hash){h.low64, h.high64};
}

bool growing_mark_header_complete(uint8_t *data, size_t len)
{
    if (len < sizeof WHOLE - 1 ||
        (memcmp(data, HALF, sizeof HALF - 1) != 0 && memcmp(data, WHOLE, sizeof WHOLE - 1) != 0)) {
        return false;
    }
    memcpy(data, WHOLE, sizeof WHOLE - 1);
    return true;
}

bool growing_save_file_is_stream(const uint8_t *data, size_t len)
{
    uint32_t format;

    if (growing_save_file_header_size(data, len) == 0 || memcmp(data, WHOLE, sizeof WHOLE - 1) != 0) {
        return false;
    }
    memcpy(&format, data + FORMAT_AT, sizeof format);
    return format <= FORMAT_ZSTD;
}

void growing_build_save_file_header(const char *domain_xml, const char *cpu_xml, struct buf *out)
{
    static const char open[] = "<cookie>", close[] = "</cookie>";
    uint32_t xml_len = (uint32_t)strlen(domain_xml) + 1;
    struct {
        uint32_t version, data_len, was_running, compressed, cookie_at, unused[14];
    } h = {.version = 2,
           .data_len = xml_len + (uint32_t)(strlen(open) + strlen(cpu_xml) + sizeof close),
           .was_running = 1,
           .cookie_at = xml_len};

    static_assert(sizeof WHOLE - 1 + sizeof h == HEADER_SIZE, "libvirt's virQEMUSaveHeader");
    buf_raw(out, WHOLE, sizeof WHOLE - 1);
    buf_raw(out, &h, sizeof h);
    buf_raw(out, domain_xml, xml_len);
    buf_raw(out, open, strlen(open));
    buf_raw(out, cpu_xml, strlen(cpu_xml));
    buf_raw(out, close, sizeof close);
}

size_t growing_save_file_header_size(const uint8_t *data, size_t len)
{
    uint32_t data_len;

    if (len < HEADER_SIZE) {
        return 0;
    }
    memcpy(&data_len, data + DATA_LEN_AT, sizeof data_len);
    return data_len <= DATA_LEN_MAX ? HEADER_SIZE + data_len : 0;
}
