#include "disk/qcow2.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/program.h"

/* The header of version 2 ends at 72; QEMU's docs/interop/qcow2.txt. */
#define HEADER       112
#define V2_HEADER    72
#define DATA_FILE    (1u << 2)
#define COMPRESSION  (1u << 3)
#define EXTENDED_L2  (1u << 4)
#define LAZY         (1u << 0)
#define V2_REFCOUNTS 16
#define TYPE_ZSTD    1
#define ARGS         16

static uint64_t be(const uint8_t *p, unsigned bytes)
{
    uint64_t v = 0;

    while (bytes-- > 0) {
        v = v << 8 | *p++;
    }
    return v;
}

static void parse(const uint8_t *h, struct qcow2 *out)
{
    uint64_t incompatible;

    out->version = (unsigned)be(h + 4, 4);
    out->cluster_bits = (unsigned)be(h + 20, 4);
    out->size = be(h + 24, 8);
    out->encrypted = be(h + 32, 4) != 0;
    out->snapshots = (unsigned)be(h + 60, 4);
    out->refcount_bits = V2_REFCOUNTS;
    if (out->version >= 3) {
        incompatible = be(h + V2_HEADER, 8);
        out->data_file = (incompatible & DATA_FILE) != 0;
        out->extended_l2 = (incompatible & EXTENDED_L2) != 0;
        out->zstd = (incompatible & COMPRESSION) != 0 && be(h + 100, 4) > 104 && h[104] == TYPE_ZSTD;
        out->lazy_refcounts = (be(h + 80, 8) & LAZY) != 0;
        out->refcount_bits = 1u << (be(h + 96, 4) & 7);
    }
}

int qcow2_read(const char *path, struct qcow2 *out, struct err *e)
{
    static const uint8_t magic[] = {'Q', 'F', 'I', 0xfb};
    uint8_t h[HEADER] = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? pread(fd, h, sizeof h, 0) : -1;
    int why = errno;

    memset(out, 0, sizeof *out);
    if (fd >= 0) {
        (void)posix_fadvise(fd, 0, HEADER, POSIX_FADV_DONTNEED); /* another host may write there next */
        (void)close(fd);
    }
    if (n < 0) {
        return err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(why));
    }
    if (n < V2_HEADER || memcmp(h, magic, sizeof magic) != 0) {
        return err_set(e, RC_BAD_INPUT, "'%s' is no qcow2 image", path);
    }
    parse(h, out);
    return RC_OK;
}

int qcow2_make(const char *path, const struct qcow2 *like, const char *backing, const char *format,
               struct err *e)
{
    const char *args[ARGS] = {"qemu-img", "create", "-q", "-f", "qcow2", "-o"};
    char options[200], size[32];
    size_t n = 6;

    (void)snprintf(options, sizeof options, "compat=%s,cluster_size=%u,refcount_bits=%u%s%s%s",
                   like->version >= 3 ? "1.1" : "0.10", 1u << like->cluster_bits, like->refcount_bits,
                   like->lazy_refcounts ? ",lazy_refcounts=on" : "",
                   like->extended_l2 ? ",extended_l2=on" : "", like->zstd ? ",compression_type=zstd" : "");
    (void)snprintf(size, sizeof size, "%" PRIu64, like->size);
    args[n++] = options;
    if (backing != NULL) {
        const char *const below[] = {"-u", "-b", backing, "-F", format};

        memcpy(args + n, below, sizeof below);
        n += sizeof below / sizeof *below;
    }
    args[n++] = path;
    args[n] = size;
    return program_run(args, e);
}
