#include "disk/image_length.h"

#include <inttypes.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"

#define SECTOR    UINT64_C(512)
#define MIB       (UINT64_C(1) << 20)
#define TABLE_MAX (256 * MIB)

static uint64_t little_endian(const uint8_t *p, unsigned bytes)
{
    uint64_t value = 0;

    while (bytes-- > 0) {
        value = value << 8 | p[bytes];
    }
    return value;
}

static uint64_t big_endian(const uint8_t *p, unsigned bytes)
{
    uint64_t value = 0;

    while (bytes-- > 0) {
        value = value << 8 | *p++;
    }
    return value;
}

static int reject(const char *cause, struct err *e)
{
    (void)err_set(e, RC_BAD_INPUT, "the file is incomplete or damaged: %s", cause);
    err_hint(e, "copy the file again");
    return RC_BAD_INPUT;
}

static int require_range(const struct untrusted_file *file, uint64_t at, uint64_t len, struct err *e)
{
    if (at <= file->size && len <= file->size - at) {
        return RC_OK;
    }
    (void)err_set(e, RC_BAD_INPUT,
                  "the file is incomplete: it has %" PRIu64 " bytes, but must have at least %" PRIu64,
                  file->size, at + len);
    err_hint(e, "copy the file again");
    return RC_BAD_INPUT;
}

static int read_range(const struct untrusted_file *file, uint64_t at, void *out, size_t len, struct err *e)
{
    int rc = require_range(file, at, len, e);

    if (rc != RC_OK) {
        return rc;
    }
    return untrusted_file_read(file, at, out, len, e);
}

/* ---- formats with a directory of tables, whose entries locate the clusters ---- */

struct tables {
    const struct untrusted_file *file;
    const uint8_t *header;
    uint64_t disk_size, cluster_size;
    uint64_t directory_at, directory_entries, table_entries;
    unsigned directory_entry_size, table_entry_size;
    /* Both return 0 if the entry is not allocated. `used` bytes of the cluster are inside the disk. */
    uint64_t (*table_offset)(const struct tables *t, const uint8_t *entry);
    uint64_t (*cluster_end)(const struct tables *t, const uint8_t *entry, uint64_t used);

    uint64_t data_end;      /* the result: the highest cluster_end(), */
    uint8_t last_entry[16]; /* and its table entry */
};

/* The caller frees *out, even after an error. */
static int read_table(const struct tables *t, uint64_t at, uint64_t entries, unsigned entry_size,
                      uint8_t **out, struct err *e)
{
    int rc = require_range(t->file, at, entries * entry_size, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (entries > TABLE_MAX / entry_size) {
        return reject("a table is too large", e);
    }
    *out = calloc(entries + 1, entry_size);
    if (*out == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    return untrusted_file_read(t->file, at, *out, entries * entry_size, e);
}

static int walk_table(struct tables *t, uint64_t at, uint64_t disk_offset, struct err *e)
{
    AUTO_FREE uint8_t *table = NULL;
    int rc = read_table(t, at, t->table_entries, t->table_entry_size, &table, e);

    for (uint64_t i = 0; rc == RC_OK && i < t->table_entries && disk_offset < t->disk_size; i++) {
        uint64_t left = t->disk_size - disk_offset, used = left < t->cluster_size ? left : t->cluster_size;
        uint64_t end = t->cluster_end(t, table + i * t->table_entry_size, used);

        if (end > t->data_end) {
            t->data_end = end;
            memcpy(t->last_entry, table + i * t->table_entry_size, t->table_entry_size);
        }
        disk_offset += t->cluster_size;
    }
    return rc;
}

static int walk_directory(struct tables *t, struct err *e)
{
    AUTO_FREE uint8_t *directory = NULL;
    uint64_t table_bytes = 0;
    int rc = read_table(t, t->directory_at, t->directory_entries, t->directory_entry_size, &directory, e);

    for (uint64_t i = 0; rc == RC_OK && i < t->directory_entries; i++) {
        uint64_t at = t->table_offset(t, directory + i * t->directory_entry_size);

        if (at == 0) {
            continue;
        }
        if (table_bytes > t->file->size) { /* bounds the work */
            return reject("its tables overlap", e);
        }
        table_bytes += t->table_entries * t->table_entry_size;
        rc = walk_table(t, at, i * t->table_entries * t->cluster_size, e);
    }
    return rc;
}

static int check_tables_and_data(struct tables *t, struct err *e)
{
    int rc = walk_directory(t, e);

    if (rc != RC_OK) {
        return rc;
    }
    return require_range(t->file, 0, t->data_end, e);
}

/* ---- qcow2 ---- */

#define QCOW2_L1_ENTRIES_AT 36
#define QCOW2_L1_AT         40
#define QCOW2_OFFSET        UINT64_C(0x00fffffffffffe00)
#define QCOW2_ZERO          UINT64_C(1)
#define QCOW2_COMPRESSED    (UINT64_C(1) << 62)
#define QCOW2_SUBCLUSTERS   32u

static uint64_t qcow2_table_offset(const struct tables *t, const uint8_t *entry)
{
    (void)t;
    return big_endian(entry, 8) & QCOW2_OFFSET;
}

static uint64_t qcow2_cluster_end(const struct tables *t, const uint8_t *entry, uint64_t used)
{
    uint64_t value = big_endian(entry, 8);

    if ((value & QCOW2_COMPRESSED) != 0) {
        int offset_bits = 70 - __builtin_ctzll(t->cluster_size);

        return (value & ((UINT64_C(1) << offset_bits) - 1)) + 1; /* see check_last_compressed_cluster() */
    }
    if (t->table_entry_size > 8) {
        uint64_t allocated = 0;

        for (uint64_t bitmap = big_endian(entry + 12, 4); bitmap != 0; bitmap >>= 1) {
            allocated += t->cluster_size / QCOW2_SUBCLUSTERS;
        }
        used = allocated < used ? allocated : used;
    }
    return value == 0 || (value & QCOW2_ZERO) != 0 || used == 0 ? 0 : (value & QCOW2_OFFSET) + used;
}

static bool inflates_to_cluster(uint8_t *data, size_t len, uint64_t cluster_size)
{
    AUTO_FREE uint8_t *cluster = malloc(cluster_size);
    z_stream stream = {.avail_in = (uInt)len, .next_out = cluster, .avail_out = (uInt)cluster_size};

    stream.next_in = data;
    if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) {
        return false;
    }
    (void)inflate(&stream, Z_FINISH);
    (void)inflateEnd(&stream);
    return stream.avail_out == 0;
}

/* The table states the length only in sectors, and the last one need not be padded. So only the compressed
 * data itself shows whether it is complete. */
static int check_last_compressed_cluster(const struct tables *t, bool is_zstd, struct err *e)
{
    uint64_t at = t->data_end - 1, len = t->file->size - at;
    AUTO_FREE uint8_t *data = NULL;
    bool is_complete;
    int rc;

    if (len >= 2 * t->cluster_size) { /* no entry can state more */
        return RC_OK;
    }
    rc = read_table(t, at, len, 1, &data, e);
    if (rc != RC_OK) {
        return rc;
    }
    is_complete = is_zstd ? !ZSTD_isError(ZSTD_findFrameCompressedSize(data, len))
                          : inflates_to_cluster(data, len, t->cluster_size);
    return is_complete ? RC_OK : reject("its last cluster cannot be decompressed", e);
}

int image_length_check_qcow2(const struct untrusted_file *file, const struct untrusted_file *data,
                             struct err *e)
{
    uint8_t header[QCOW2_HEADER_MIN];
    struct qcow2 options;
    struct tables t = {.file = file,
                       .directory_entry_size = 8,
                       .table_offset = qcow2_table_offset,
                       .cluster_end = qcow2_cluster_end};
    int rc = read_range(file, 0, header, sizeof header, e);

    if (rc != RC_OK) {
        return rc;
    }
    qcow2_parse_options(header, &options);
    if (options.cluster_bits < 9 || options.cluster_bits > 21) {
        return reject("its cluster size is invalid", e);
    }
    t.disk_size = options.size;
    t.cluster_size = UINT64_C(1) << options.cluster_bits;
    t.directory_at = big_endian(header + QCOW2_L1_AT, 8);
    t.directory_entries = big_endian(header + QCOW2_L1_ENTRIES_AT, 4);
    t.table_entry_size = options.extended_l2 ? 16 : 8;
    t.table_entries = t.cluster_size / t.table_entry_size;
    rc = walk_directory(&t, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = require_range(data, 0, t.data_end, e);
    if (rc != RC_OK && data != file) {
        err_wrap(e, "data file '%s'", printable(data->name).text);
    }
    if (rc == RC_OK && data == file && (big_endian(t.last_entry, 8) & QCOW2_COMPRESSED) != 0) {
        return check_last_compressed_cluster(&t, options.zstd, e);
    }
    return rc;
}

/* ---- VMDK, whose headers count in sectors ---- */

enum {
    HOSTED_FLAGS = 8,
    HOSTED_CAPACITY = 12,
    HOSTED_GRAIN = 20,
    HOSTED_ENTRIES = 44,
    HOSTED_DIRECTORY = 56
};
enum { VMFS_CAPACITY = 12, VMFS_GRAIN = 16, VMFS_DIRECTORY = 20, VMFS_DIRECTORY_ENTRIES = 24 };
enum { SE_CAPACITY = 16, SE_DIRECTORY = 128, SE_DIRECTORY_SIZE = 136, SE_TABLES = 144, SE_GRAINS = 192 };

#define HOSTED_HAS_MARKERS (1u << 17)
#define HOSTED_MARKER_SIZE 12 /* precedes a compressed grain, and ends with its length */
#define VMDK_ZERO_GRAIN    1
#define ESXI_TABLE_ENTRIES 4096
#define SE_GRAIN_SIZE      4096
#define SE_ALLOCATED       3

static uint64_t vmdk_table_offset(const struct tables *t, const uint8_t *entry)
{
    (void)t;
    return little_endian(entry, 4) * SECTOR;
}

static uint64_t vmdk_grain_end(const struct tables *t, const uint8_t *entry, uint64_t used)
{
    uint64_t sector = little_endian(entry, 4);

    (void)t;
    return sector > VMDK_ZERO_GRAIN ? sector * SECTOR + used : 0;
}

static uint64_t vmdk_marker_end(const struct tables *t, const uint8_t *entry, uint64_t used)
{
    (void)used;
    return vmdk_grain_end(t, entry, HOSTED_MARKER_SIZE);
}

static int check_compressed_grains(struct tables *t, struct err *e)
{
    uint8_t length[4];
    int rc;

    t->cluster_end = vmdk_marker_end;
    rc = walk_directory(t, e);
    if (rc != RC_OK || t->data_end == 0) {
        return rc;
    }
    rc = read_range(t->file, t->data_end - sizeof length, length, sizeof length, e);
    if (rc != RC_OK) {
        return rc;
    }
    return require_range(t->file, t->data_end, little_endian(length, 4), e);
}

/* VMware writes a stream's directory last, and then repeats the header with its location. */
static int replace_header_with_footer(const struct untrusted_file *file, uint8_t *header, struct err *e)
{
    int rc = untrusted_file_read(file, (file->size - 1) / SECTOR * SECTOR - SECTOR, header, SECTOR, e);

    if (rc == RC_OK && (memcmp(header, "KDMV", 4) != 0 || file->size <= 2 * SECTOR)) {
        return reject("its footer is missing", e);
    }
    return rc;
}

static int check_hosted_sparse(struct tables *t, uint8_t *header, struct err *e)
{
    bool has_footer = little_endian(header + HOSTED_DIRECTORY, 8) == UINT64_MAX;
    int rc = has_footer ? replace_header_with_footer(t->file, header, e) : RC_OK;
    uint64_t per_table;

    if (rc != RC_OK) {
        return rc;
    }
    t->disk_size = little_endian(header + HOSTED_CAPACITY, 8) * SECTOR;
    t->cluster_size = little_endian(header + HOSTED_GRAIN, 8) * SECTOR;
    t->table_entries = little_endian(header + HOSTED_ENTRIES, 4);
    t->directory_at = little_endian(header + HOSTED_DIRECTORY, 8) * SECTOR;
    per_table = t->table_entries * t->cluster_size;
    if (per_table == 0) {
        return reject("its grain size is invalid", e);
    }
    t->directory_entries = (t->disk_size + per_table - 1) / per_table;
    if ((little_endian(header + HOSTED_FLAGS, 4) & HOSTED_HAS_MARKERS) != 0) {
        return check_compressed_grains(t, e);
    }
    return check_tables_and_data(t, e);
}

static int check_vmfs_sparse(struct tables *t, struct err *e)
{
    t->disk_size = little_endian(t->header + VMFS_CAPACITY, 4) * SECTOR;
    t->cluster_size = little_endian(t->header + VMFS_GRAIN, 4) * SECTOR;
    t->directory_at = little_endian(t->header + VMFS_DIRECTORY, 4) * SECTOR;
    t->directory_entries = little_endian(t->header + VMFS_DIRECTORY_ENTRIES, 4);
    t->table_entries = ESXI_TABLE_ENTRIES;
    return check_tables_and_data(t, e);
}

static uint64_t se_table_offset(const struct tables *t, const uint8_t *entry)
{
    if (little_endian(entry, 8) == 0) {
        return 0;
    }
    return little_endian(t->header + SE_TABLES, 8) * SECTOR +
           little_endian(entry, 4) * t->table_entries * t->table_entry_size;
}

/* From the top, an entry has 4 bits of state, the low 12 bits of the grain's number, and its other bits. */
static uint64_t se_grain_end(const struct tables *t, const uint8_t *entry, uint64_t used)
{
    uint64_t top = little_endian(entry + 6, 2), grain = little_endian(entry, 6) << 12 | (top & 0xfff);

    if (top >> 12 != SE_ALLOCATED) {
        return 0;
    }
    return little_endian(t->header + SE_GRAINS, 8) * SECTOR + grain * SE_GRAIN_SIZE + used;
}

static int check_se_sparse(struct tables *t, struct err *e)
{
    t->disk_size = little_endian(t->header + SE_CAPACITY, 8) * SECTOR;
    t->cluster_size = SE_GRAIN_SIZE;
    t->directory_entry_size = t->table_entry_size = 8;
    t->directory_at = little_endian(t->header + SE_DIRECTORY, 8) * SECTOR;
    t->directory_entries = little_endian(t->header + SE_DIRECTORY_SIZE, 8) * SECTOR / 8;
    t->table_entries = ESXI_TABLE_ENTRIES;
    t->table_offset = se_table_offset;
    t->cluster_end = se_grain_end;
    return check_tables_and_data(t, e);
}

int image_length_check_vmdk(const struct untrusted_file *file, struct err *e)
{
    uint8_t header[SECTOR];
    struct tables t = {.file = file,
                       .header = header,
                       .directory_entry_size = 4,
                       .table_entry_size = 4,
                       .table_offset = vmdk_table_offset,
                       .cluster_end = vmdk_grain_end};
    int rc = read_range(file, 0, header, sizeof header, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (memcmp(header, "KDMV", 4) == 0) {
        return check_hosted_sparse(&t, header, e);
    }
    if (memcmp(header, "COWD", 4) == 0) {
        return check_vmfs_sparse(&t, e);
    }
    if (memcmp(header, "\xbe\xba\xfe\xca", 4) == 0) {
        return check_se_sparse(&t, e);
    }
    return reject("it does not have the header of a sparse extent", e);
}

/* ---- VDI, VHD and VHDX ---- */

enum { VDI_DATA = 0x158, VDI_BLOCK_SIZE = 0x178, VDI_BLOCKS_ALLOCATED = 0x184 };
enum { VHDX_REGIONS = 192 << 10, VHDX_REGIONS_SIZE = 64 << 10, VHDX_REGIONS_HEADER = 16, VHDX_REGION = 32 };

int image_length_check_vdi(const struct untrusted_file *file, struct err *e)
{
    uint8_t header[SECTOR];
    int rc = read_range(file, 0, header, sizeof header, e);

    if (rc != RC_OK) {
        return rc;
    }
    return require_range(
        file, little_endian(header + VDI_DATA, 4),
        little_endian(header + VDI_BLOCKS_ALLOCATED, 4) * little_endian(header + VDI_BLOCK_SIZE, 4), e);
}

int image_length_check_vhd(const struct untrusted_file *file, struct err *e)
{
    char cookie[8];
    int rc = untrusted_file_read(file, (file->size - 1) / SECTOR * SECTOR, cookie, sizeof cookie, e);

    if (rc == RC_OK && (file->size <= SECTOR || memcmp(cookie, "conectix", sizeof cookie) != 0)) {
        return reject("the footer that ends every VHD is missing", e);
    }
    return rc;
}

/* QEMU itself refuses a VHDX whose block table points beyond the file. That table is one of the regions. */
int image_length_check_vhdx(const struct untrusted_file *file, struct err *e)
{
    uint8_t table[VHDX_REGIONS_SIZE] = {0};
    int rc = read_range(file, VHDX_REGIONS, table, sizeof table, e);
    uint64_t count = little_endian(table + 8, 4);

    for (size_t at = VHDX_REGIONS_HEADER; rc == RC_OK && count-- > 0 && at + VHDX_REGION <= sizeof table;
         at += VHDX_REGION) {
        rc = require_range(file, little_endian(table + at + 16, 8), little_endian(table + at + 24, 4), e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return require_range(file, 0, (file->size + SECTOR - 1) / SECTOR * SECTOR, e); /* QEMU rounds up */
}

/* ---- raw ---- */

enum { GPT_OWN_SECTOR = 24 };

int image_length_check_raw_base(const struct untrusted_file *file, uint64_t overlay_size, struct err *e)
{
    uint64_t last = file->size / SECTOR - 1;
    uint8_t sector[SECTOR];
    int rc = untrusted_file_read(file, last * SECTOR, sector, sizeof sector, e);

    if (rc != RC_OK || file->size >= overlay_size) {
        return rc;
    }
    /* An overlay may have been enlarged. The second copy of a GPT then shows where the base ends. */
    if (last > 1 && memcmp(sector, "EFI PART", 8) == 0 && little_endian(sector + GPT_OWN_SECTOR, 8) == last) {
        return RC_OK;
    }
    (void)err_set(e, RC_BAD_INPUT,
                  "the raw backing file may be incomplete: it has %" PRIu64
                  " bytes, and its overlay %" PRIu64,
                  file->size, overlay_size);
    err_hint(e, "copy the file again; if the overlay was enlarged, merge both with qemu-img convert");
    return RC_BAD_INPUT;
}
