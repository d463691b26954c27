/* Fuzzes the reader of the delta files that another site sends. It never crashes, and the extents that it
 * returns are in order and within their disks.
 *
 * The input describes a header and records, which get valid checksums so that mutations reach the parser. An
 * input that begins with 0 is the file itself. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replica/delta/delta_format.h"

#define DATA_MAX 70000

static void must(bool truth)
{
    if (!truth) {
        abort();
    }
}

static void put_head(struct buf *file, struct rd *r)
{
    static struct delta_head head;

    memset(&head, 0, sizeof head);
    head.point = rd_u8(r);
    head.base = rd_u8(r);
    head.disks = rd_u8(r) % (DELTA_DISKS_MAX + 2);
    head.disks = head.disks < DELTA_DISKS_MAX ? head.disks : DELTA_DISKS_MAX;
    for (unsigned i = 0; i < head.disks; i++) {
        head.disk[i].name[0] = (char)rd_u8(r);
        head.disk[i].name[1] = (char)('a' + i % 26);
        head.disk[i].size = rd_u32(r);
    }
    delta_encode_header(file, &head);
}

static void put_records(struct buf *file, struct rd *r)
{
    static uint8_t data[DATA_MAX];
    uint64_t chain = 0, records = 0;

    while (!r->bad && rd_left(r) > 0) {
        struct delta_record x = {.kind = rd_u8(r), .disk = rd_u8(r), .len = rd_u32(r)};
        size_t some;

        x.stored = rd_u32(r) % DATA_MAX;
        x.offset = rd_u32(r);
        some = rd_left(r) < x.stored ? rd_left(r) : x.stored;
        rd_raw(r, data, some < 64 ? some : 64);
        chain = delta_extend_running_checksum(chain, delta_encode_record(file, &x, data));
        records++;
    }
    (void)delta_encode_record(file, &(struct delta_record){.kind = DELTA_END, .offset = records}, NULL);
    buf_u64(file, delta_extend_running_checksum(chain, records));
}

static void read_file(int fd)
{
    static struct delta_head head;
    struct delta_reader *reader;
    struct delta_extent x;
    volatile uint8_t touched = 0; /* its data are there to the last byte */
    uint64_t end = 0;
    unsigned disk = 0;

    if (delta_open_reader(&reader, fd, &head, NULL) != 0) {
        return;
    }
    while (delta_read_next_extent(reader, &x, NULL) == 1) {
        must(x.disk < head.disks && x.len > 0 && x.offset + x.len <= head.disk[x.disk].size);
        must(x.disk > disk || (x.disk == disk && x.offset >= end));
        must(x.zero == (x.data == NULL) && (x.zero || x.len <= DELTA_BLOCK));
        touched = x.zero ? 0 : ((const uint8_t *)x.data)[x.len - 1];
        disk = x.disk;
        end = x.offset + x.len;
    }
    (void)touched;
    delta_close_reader(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf file = BUF_INIT;
    struct rd r;
    int fd = memfd_create("delta", MFD_CLOEXEC);

    must(fd >= 0);
    rd_init(&r, data, size);
    if (rd_u8(&r) == 0) {
        buf_raw(&file, data + (size > 0), size - (size > 0));
    } else {
        put_head(&file, &r);
        put_records(&file, &r);
    }
    must(!file.failed && (file.len == 0 || write(fd, file.data, file.len) == (ssize_t)file.len));
    read_file(fd);
    (void)close(fd);
    buf_fini(&file);
    return 0;
}
