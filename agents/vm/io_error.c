#include "vm/io_error.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/xml_read.h"
#include "base/qemu.h"

#define BLOCK_BYTES 4096
#define FREE_BYTES  (16ull << 20) /* a volume with less counts as full */
#define X(text)     ((const xmlChar *)(text))

int io_error_pauses(struct domain *d)
{
    bool changed = false;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        xmlNode *driver = xml_child(k->node, "driver", false);

        if (k->below > 0 || strcmp(k->device, "disk") != 0 || driver == NULL ||
            xmlHasProp(driver, X("error_policy")) != NULL || xmlHasProp(driver, X("rerror_policy")) != NULL) {
            continue;
        }
        if (xmlSetProp(driver, X("error_policy"), X("stop")) == NULL ||
            xmlSetProp(driver, X("rerror_policy"), X("stop")) == NULL) {
            return RC_NO_MEMORY;
        }
        changed = true;
    }
    return changed ? domain_renew(d) : RC_OK;
}

/* ---- open files that fail on storage that works ---- */

/* A new file beside the image takes a block. It belongs to the image's owner, so that a quota applies. */
static bool accepts_write(const char *image, const struct stat *st, const void *block)
{
    char path[PATH_MAX];
    struct statvfs fs;
    bool works;
    int fd;

    if (statvfs(image, &fs) < 0 || (unsigned long long)fs.f_bavail * fs.f_frsize < FREE_BYTES ||
        snprintf(path, sizeof path, "%s.write-test-XXXXXX", image) >= (int)sizeof path) {
        return false;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    (void)!fchown(fd, st->st_uid, st->st_gid); /* a server may forbid that */
    works = write(fd, block, BLOCK_BYTES) == BLOCK_BYTES && fsync(fd) == 0;
    (void)close(fd);
    (void)unlink(path);
    return works;
}

static bool image_works(const struct domain_disk *k, pid_t qemu)
{
    _Alignas(BLOCK_BYTES) char block[BLOCK_BYTES] = "";
    int fd = open(k->source, O_RDONLY | O_DIRECT | O_CLOEXEC);
    struct stat st;
    bool works;

    if (fd < 0) {
        return false;
    }
    /* D11: where the path leads to another file, only this QEMU still has the guest's data. */
    works = fstat(fd, &st) == 0 && qemu_has_open(qemu, &st) == 1 && read(fd, block, sizeof block) >= 0;
    (void)close(fd);
    memset(block, 'x', sizeof block);
    return works && (!k->writable || accepts_write(k->source, &st, block));
}

static bool is_file(const struct domain_disk *k)
{
    return strcmp(k->type, "file") == 0 && k->source[0] != '\0';
}

static bool is_file_target(const struct domain *live, const char *target)
{
    for (size_t i = 0; i < live->n_disks; i++) {
        if (live->disks[i].below == 0 && strcmp(live->disks[i].target, target) == 0) {
            return is_file(&live->disks[i]);
        }
    }
    return false;
}

/* Some disk has failed, none for lack of space, and all that have failed are files. */
static bool only_files_failed(virDomainPtr dom, const struct domain *live)
{
    virDomainDiskError *errors = calloc(live->n_disks + 1, sizeof *errors);
    int n = errors != NULL ? virDomainGetDiskErrors(dom, errors, (unsigned)live->n_disks + 1, 0) : 0;
    bool only = n > 0;

    for (int i = 0; i < n; i++) {
        only =
            only && errors[i].error != VIR_DOMAIN_DISK_ERROR_NO_SPACE && is_file_target(live, errors[i].disk);
        free(errors[i].disk);
    }
    free(errors);
    return only;
}

bool io_error_is_stale(virDomainPtr dom, pid_t qemu)
{
    char *xml = virDomainGetXMLDesc(dom, 0);
    struct domain live = {.n_disks = 0};
    struct err e = ERR_INIT;
    bool stale = false;

    if (xml != NULL && domain_parse(xml, strlen(xml), "the running domain's XML", &live, &e) == RC_OK) {
        stale = only_files_failed(dom, &live);
        for (size_t i = 0; i < live.n_disks && stale; i++) {
            const struct domain_disk *k = &live.disks[i];

            stale = !is_file(k) || (k->below == 0 && strcmp(k->device, "disk") != 0) || image_works(k, qemu);
        }
        domain_fini(&live);
    }
    free(xml);
    return stale;
}
