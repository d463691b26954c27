#include "replica/send/source_disks.h"

#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/qemu_disks.h"
#include "replica/store/store_impl.h"

static bool is_read(const struct source *s, const struct domain_disk *disk)
{
    for (unsigned i = 0; i < s->disks.disks; i++) {
        if (strcmp(s->disks.disk[i].name, disk->target) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_file_beside(const char *path, const char *dir)
{
    struct stat file, other;

    return stat(path, &file) == 0 && S_ISREG(file.st_mode) && stat(dir, &other) == 0 &&
           file.st_dev == other.st_dev;
}

int source_disks_add_shortcomings(const struct source *s, const char *folder, char list[SHORTCOMINGS_SIZE],
                                  struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    char dir[STORE_PATH];

    if (domain_load(s->xml, strlen(s->xml), "the VM's definition", &d, e) != RC_OK) {
        return e->rc;
    }
    store_site_dir(folder, dir);
    for (const struct domain_disk *disk = d.disks; disk < d.disks + d.n_disks; disk++) {
        if (is_read(s, disk) && is_file_beside(disk->file, dir)) {
            shortcomings_add(list, SHORTCOMING_SAME_VOLUME, NULL);
        } else if (!is_read(s, disk) && disk->below == 0 && disk->writable && disk->source_node != NULL) {
            shortcomings_add(list, SHORTCOMING_OMITTED_DISK, disk->target);
        }
    }
    for (struct qemu_disk disk = {.node = NULL}; qemu_disk_next(&d, &disk);) {
        if (disk.writable) {
            shortcomings_add(list, SHORTCOMING_OMITTED_DISK, "qemu-commandline");
        }
    }
    return RC_OK;
}

bool source_disks_were_unplugged(const struct source *s)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    AUTO_FREE char *live = virDomainGetXMLDesc(s->dom, 0);
    unsigned remaining = 0;

    if (live == NULL || domain_load(live, strlen(live), "the running domain's XML", &d, NULL) != RC_OK) {
        return false;
    }
    for (const struct domain_disk *disk = d.disks; disk < d.disks + d.n_disks; disk++) {
        remaining += disk->below == 0 && is_read(s, disk);
    }
    return remaining < s->disks.disks;
}
