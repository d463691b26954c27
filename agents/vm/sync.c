/* sync: what a QEMU that has ended wrote through this host's page cache is on the VM's volumes (C4). */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "vm/action.h"

static int sync_image(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc = OCF_SUCCESS;

    if (fd < 0 || fsync(fd) < 0) {
        rc = ocf_fail(OCF_ERR_GENERIC,
                      "VM '%s': what it wrote to '%s' may still be in this host's memory alone (C4): %s",
                      vm.name, path, strerror(errno));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return rc;
}

static int sync_images(struct action *a)
{
    const struct domain *d = &vm.domain;
    const char *nvram = *d->nvram.source ? d->nvram.source : d->nvram_text;
    int rc = OCF_SUCCESS;

    (void)a;
    if (qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': a QEMU process of it may still write", vm.name);
    }
    for (size_t i = 0; i < d->n_disks && rc == OCF_SUCCESS; i++) {
        if (d->disks[i].writable && *d->disks[i].source == '/') {
            rc = sync_image(d->disks[i].source);
        }
    }
    return rc == OCF_SUCCESS && *nvram == '/' && access(nvram, F_OK) == 0 ? sync_image(nvram) : rc;
}

const struct action_row action_sync = {
    .name = "sync",
    .timeout_s = 20,
    .description =
        "after a VM's end: has what it wrote through this host's page cache written to its volumes.",
    .needs = NEEDS_DEFINITION,
    .hangs = "a volume of the VM",
    .run = sync_images,
};
