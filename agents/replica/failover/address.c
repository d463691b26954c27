#include "replica/failover/address.h"

#include <libxml/tree.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "common/guest_address.h"
#include "common/rc.h"
#include "disk/qemu_img.h"
#include "domain/spec.h"
#include "domain/xml_read.h"
#include "replica/store/definition.h"

#define X(text) ((const xmlChar *)(text))

/* The guest is already set up, so cloud-init must keep its SSH keys, users and host name. */
static const char user_data[] = "#cloud-config\n"
                                "ssh_deletekeys: false\n"
                                "ssh_genkeytypes: []\n"
                                "preserve_hostname: true\n"
                                "disable_root: false\n"
                                "users: []\n";

static int make_cloud_init_image(const char *path, const char *mac, const char *address, struct err *err)
{
    char network[GUEST_NETWORK_CONFIG_SIZE], meta[64];
    uint8_t *image = malloc(FAT_BYTES);
    int rc;

    if (image == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    guest_address_format_network_config(address, mac, network);
    /* A new ID makes cloud-init apply the config. */
    (void)snprintf(meta, sizeof meta, "instance-id: clusterd-%lld\n", (long long)time(NULL));
    rc = fat_build_image(
        image, "CIDATA",
        (const struct fat_file[]){{"meta-data", meta}, {"user-data", user_data}, {"network-config", network}},
        3);
    rc = rc == 0 ? files_replace(path, image, FAT_BYTES, 0644, err)
                 : err_set(err, RC_BAD_INPUT, "the guest's network configuration is too long");
    free(image);
    return rc;
}

/* ---- adding the cloud-init disk to the VM's definition ---- */

/* cloud-init reads the last disk with its label, and the VM may still have the one from its creation. */
static void choose_last_target(const struct domain *d, struct spec_drive *drive)
{
    unsigned next = 0;

    for (unsigned i = 0; i < DOMAIN_DISKS_MAX; i++) {
        spec_format_target(drive->bus, i, drive->target);
        next = domain_disk(d, drive->target) != NULL ? i + 1 : next;
    }
    spec_format_target(drive->bus, next, drive->target);
}

static int make_qcow2_cloud_init_image(const char *path, const char *mac, const char *address,
                                       struct err *err)
{
    char raw[PATH_MAX];
    const struct qemu_img_convert convert = {.source = raw,
                                             .source_format = "raw",
                                             .target = path,
                                             .target_format = "qcow2",
                                             .target_cache = "writethrough"};
    int rc;

    (void)snprintf(raw, sizeof raw, "%s.raw", path);
    rc = make_cloud_init_image(raw, mac, address, err);
    if (rc == RC_OK) {
        rc = qemu_img_convert(&convert, err);
    }
    (void)unlink(raw);
    return rc;
}

static int attach_address_disk(struct domain *d, xmlNode *devices, const char *mac, const char *address,
                               const char *path, struct err *err)
{
    const struct domain_disk *earlier = spec_find_address_disk(d); /* it was replicated with the VM */
    struct spec_drive drive = {.bus = spec_choose_bus(d), .serial = SPEC_ADDRESS_SERIAL, .file = path};
    int rc;

    /* A SATA disk cannot be read-only, and snapshots need every writable disk to be qcow2. */
    drive.is_read_only = earlier != NULL ? !earlier->writable : strcmp(drive.bus, "sata") != 0;
    drive.format = drive.is_read_only ? "raw" : "qcow2";
    rc = drive.is_read_only ? make_cloud_init_image(path, mac, address, err)
                            : make_qcow2_cloud_init_image(path, mac, address, err);
    if (rc != RC_OK) {
        return rc;
    }
    if (earlier != NULL) {
        return spec_set_drive_image(earlier->node, &drive, err);
    }
    choose_last_target(d, &drive);
    return spec_attach_drive(devices, &drive, err);
}

char *address_add_cloud_init_disk(const char *xml, const char *address, const char *path, struct err *err)
{
    struct domain d;
    xmlNode *devices;
    const xmlNode *mac_element;
    AUTO_XML_TEXT xmlChar *mac_attribute = NULL;
    const char *mac;
    char *out = NULL;

    if (domain_load(xml, strlen(xml), "the VM's definition", &d, err) != RC_OK) {
        return NULL;
    }
    devices = xml_child(xmlDocGetRootElement(d.tree), "devices", true);
    mac_element = xml_child(xml_child(devices, "interface", true), "mac", true);
    mac_attribute = mac_element != NULL ? xmlGetNoNsProp(mac_element, X("address")) : NULL;
    mac = mac_attribute != NULL ? (const char *)mac_attribute : "";
    if (mac[0] == '\0' || strspn(mac, "0123456789abcdefABCDEF:") != strlen(mac)) {
        (void)err_set(err, RC_REFUSED,
                      "cannot assign address %s: the VM has no network interface with a MAC address",
                      address);
    } else if (attach_address_disk(&d, devices, mac, address, path, err) == RC_OK) {
        out = serialize_domain_xml(d.tree, err);
    }
    domain_fini(&d);
    return out;
}

/* ---- FAT images ---- */

/* The layout of a 1.44 MB floppy: the boot sector, two FATs of 9 sectors each, a root directory of 14
 * sectors, then one-sector clusters numbered from 2. */
#define TABLE_SECTORS 9
#define ROOT          (1 + 2 * TABLE_SECTORS)
#define ROOT_ENTRIES  224
#define DATA          (ROOT + ROOT_ENTRIES * ENTRY / FAT_SECTOR)
#define ENTRY         32
#define PER_PART      13    /* long name characters per directory entry */
#define LAST          0xfff /* marks the last cluster of a file */

struct fat {
    uint8_t *out;
    unsigned entries; /* used entries in the root directory */
    unsigned cluster; /* the next free cluster */
};

static void put_little_endian(uint8_t *at, unsigned width, uint32_t value)
{
    for (unsigned i = 0; i < width; i++) {
        at[i] = (uint8_t)(value >> (8 * i));
    }
}

/* Writes a name padded with spaces. */
static void put_space_padded_name(uint8_t *at, unsigned width, const char *name)
{
    for (unsigned i = 0; i < width; i++) {
        at[i] = (uint8_t)(*name != '\0' ? *name++ : ' ');
    }
}

static void put_boot_sector(uint8_t *sector, const char *label)
{
    put_little_endian(sector, 3, 0x903ceb); /* a jump instruction, which some drivers check */
    put_space_padded_name(sector + 3, 8, "MSDOS5.0");
    put_little_endian(sector + 11, 2, FAT_SECTOR);
    sector[13] = 1; /* sectors per cluster */
    put_little_endian(sector + 14, 2, 1);
    sector[16] = 2;
    put_little_endian(sector + 17, 2, ROOT_ENTRIES);
    put_little_endian(sector + 19, 2, FAT_SECTORS);
    sector[21] = 0xf0;
    put_little_endian(sector + 22, 2, TABLE_SECTORS);
    put_little_endian(sector + 24, 2, 18);
    put_little_endian(sector + 26, 2, 2);
    sector[38] = 0x29;
    put_little_endian(sector + 39, 4, 0x636c7573); /* arbitrary volume serial number */
    put_space_padded_name(sector + 43, 11, label);
    put_space_padded_name(sector + 54, 8, "FAT12");
    put_little_endian(sector + 510, 2, 0xaa55);
}

/* Records that `next` follows `cluster` in its file, by setting the cluster's 12-bit entry in both FATs. */
static void set_next_fat_cluster(const struct fat *f, unsigned cluster, unsigned next)
{
    for (unsigned table = 0; table < 2; table++) {
        uint8_t *at = f->out + (1 + table * TABLE_SECTORS) * FAT_SECTOR + cluster * 3 / 2;

        if (cluster % 2 == 0) {
            at[0] = (uint8_t)next;
            at[1] = (uint8_t)((at[1] & 0xf0) | next >> 8);
        } else {
            at[0] = (uint8_t)((at[0] & 0x0f) | (next & 0xf) << 4);
            at[1] = (uint8_t)(next >> 4);
        }
    }
}

static uint8_t *add_fat_directory_entry(struct fat *f)
{
    return f->out + ROOT * FAT_SECTOR + ENTRY * f->entries++;
}

/* Writes the directory entries that hold a file's long name. They come before the file's own entry, with
 * the last part of the name first. */
static void put_fat_long_name(struct fat *f, const char *name, const uint8_t short_name[11])
{
    static const uint8_t places[PER_PART] = {1, 3, 5, 7, 9, 14, 16, 18, 20, 22, 24, 28, 30};
    size_t len = strlen(name);
    unsigned parts = (unsigned)((len + PER_PART - 1) / PER_PART);
    uint8_t sum = 0;

    for (unsigned i = 0; i < 11; i++) {
        sum = (uint8_t)((sum >> 1 | sum << 7) + short_name[i]);
    }
    for (unsigned part = parts; part > 0; part--) {
        uint8_t *e = add_fat_directory_entry(f);

        e[0] = (uint8_t)(part | (part == parts ? 0x40 : 0));
        e[11] = 0x0f;
        e[13] = sum;
        for (unsigned i = 0; i < PER_PART; i++) {
            size_t at = (part - 1) * PER_PART + i;

            put_little_endian(e + places[i], 2, at < len ? (uint8_t)name[at] : at == len ? 0 : 0xffff);
        }
    }
}

static void add_file_to_fat_image(struct fat *f, const struct fat_file *file, unsigned file_index)
{
    size_t size = strlen(file->text);
    unsigned clusters = (unsigned)((size + FAT_SECTOR - 1) / FAT_SECTOR), first = f->cluster;
    char alias[12];
    uint8_t *e;

    /* The 8.3 name, which guests ignore. */
    (void)snprintf(alias, sizeof alias, "FILE%u      ", file_index % 10);
    put_fat_long_name(f, file->name, (const uint8_t *)alias);
    e = add_fat_directory_entry(f);
    memcpy(e, alias, 11);
    e[11] = 0x20;
    put_little_endian(e + 24, 2, 0x21); /* 1980-01-01 */
    put_little_endian(e + 26, 2, size > 0 ? first : 0);
    put_little_endian(e + 28, 4, (uint32_t)size);
    memcpy(f->out + (size_t)(DATA + first - 2) * FAT_SECTOR, file->text, size);
    for (unsigned i = 1; i <= clusters; i++) {
        set_next_fat_cluster(f, first + i - 1, i < clusters ? first + i : LAST);
    }
    f->cluster += clusters;
}

int fat_build_image(uint8_t out[FAT_BYTES], const char *label, const struct fat_file *file, unsigned n_files)
{
    struct fat f = {.out = out, .cluster = 2};
    size_t sectors = DATA;
    uint8_t *e;

    for (unsigned i = 0; i < n_files; i++) {
        sectors += strlen(file[i].text) / FAT_SECTOR + 1;
        sectors += strlen(file[i].name) > FAT_NAME_MAX ? FAT_SECTORS : 0;
    }
    if (n_files > FAT_FILES_MAX || sectors > FAT_SECTORS || strlen(label) > 11) {
        return -1;
    }
    memset(out, 0, FAT_BYTES);
    put_boot_sector(out, label);
    set_next_fat_cluster(&f, 0, 0xff0);
    set_next_fat_cluster(&f, 1, LAST);
    e = add_fat_directory_entry(&f);
    put_space_padded_name(e, 11, label);
    e[11] = 0x08;
    for (unsigned i = 0; i < n_files; i++) {
        add_file_to_fat_image(&f, &file[i], i);
    }
    return 0;
}
