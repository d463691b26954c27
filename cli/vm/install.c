#include "install.h"

#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/adapt.h"
#include "domain/xml_read.h"

#define CHECKED_BYTES (1u << 20) /* bytes at an image's start that must be zero if it is empty */

static uint64_t decode_big_endian_integer(const unsigned char *p, unsigned bytes)
{
    uint64_t v = 0;

    for (unsigned i = 0; i < bytes; i++) {
        v = v << 8 | p[i];
    }
    return v;
}

static bool file_range_is_all_zeros(int fd, uint64_t from, size_t len)
{
    unsigned char *data = calloc(1, len);
    ssize_t n = data != NULL ? pread(fd, data, len, (off_t)from) : -1;
    bool zero = n >= 0;

    for (ssize_t i = 0; i < n && zero; i++) {
        zero = data[i] == 0;
    }
    free(data);
    return zero;
}

/* Whether nothing was written to the image. A qcow2 image is empty if it has no backing file and its L1
 * table is all zeros. Any other image is treated as raw. */
static bool is_empty_image(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    unsigned char head[48] = {0};
    bool empty = false;

    if (fd >= 0 && pread(fd, head, sizeof head, 0) >= 0) {
        if (memcmp(head, "QFI\xfb", 4) == 0) {
            uint64_t entries = decode_big_endian_integer(head + 36, 4);

            empty = decode_big_endian_integer(head + 8, 8) == 0 && entries < CHECKED_BYTES / 8 &&
                    file_range_is_all_zeros(fd, decode_big_endian_integer(head + 40, 8), (size_t)entries * 8);
        } else {
            empty = file_range_is_all_zeros(fd, 0, CHECKED_BYTES);
        }
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return empty;
}

/* Whether a file that the installation needs, such as an ISO image, is readable on this host. Returns true
 * for an empty path. */
static bool install_file_exists(const char *path, char *why, size_t size)
{
    if (*path == '\0' || access(path, R_OK) == 0) {
        return true;
    }
    (void)snprintf(why, size,
                   "the installation file '%s' was not found on this host; it may be a temporary file that "
                   "virt-install has already deleted",
                   path);
    return false;
}

static bool kernel_and_initrd_exist(const struct domain *d, char *why, size_t size)
{
    static const char *const names[] = {"kernel", "initrd"};
    bool there = true;

    for (size_t i = 0; i < sizeof names / sizeof names[0] && there; i++) {
        xmlNode *n = xml_child(d->os, names[i], true);
        xmlChar *path = n ? xmlNodeGetContent(n) : NULL;

        there = path == NULL || install_file_exists((const char *)path, why, size);
        xmlFree(path);
    }
    return there;
}

static bool needs_installation(const struct domain *install_domain, char *why, size_t size)
{
    const char *disk = NULL;
    bool cloud = false;

    for (size_t i = 0; i < install_domain->n_disks; i++) {
        const struct domain_disk *k = &install_domain->disks[i];

        if (!k->writable && k->below == 0 && !install_file_exists(k->file, why, size)) {
            return false;
        }
        cloud = cloud || strstr(k->file, "cloudinit") != NULL || strstr(k->file, "cidata") != NULL;
        disk = disk == NULL && k->writable && k->below == 0 ? k->source : disk;
    }
    if (!kernel_and_initrd_exist(install_domain, why, size)) {
        return false;
    }
    if (disk == NULL || cloud || is_empty_image(disk)) {
        return true;
    }
    (void)snprintf(why, size,
                   access(disk, F_OK) == 0 ? "the VM's disk '%s' is not empty"
                                           : "the VM's disk '%s' was not found on this host",
                   disk);
    return false;
}

bool install_is_needed(const char *xml, size_t len, char *why, size_t size)
{
    struct document part[ADAPT_DOCUMENTS_MAX];
    struct err err = ERR_INIT;
    struct domain first;
    bool due;

    why[0] = '\0';
    if (adapt_split_documents(xml, len, part) != 2 ||
        domain_load(xml + part[0].begin, part[0].end - part[0].begin, "the first document", &first, &err) !=
            RC_OK) {
        return false;
    }
    due = needs_installation(&first, why, size);
    domain_fini(&first);
    xml_printable(why);
    return due;
}
