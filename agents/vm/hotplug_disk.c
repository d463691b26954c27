#include "vm/hotplug_disk.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "vm/vm.h"

#define HOOK "/etc/libvirt/hooks/qemu.d/clusterd"

/* The hook knows which devices the cluster activates, and how. */
static int run_hook(const char *step, const struct domain_disk *disk, struct err *e)
{
    if (disk->dev[0] == '\0' || access(HOOK, X_OK) != 0) {
        return RC_OK;
    }
    return program_run((const char *const[]){HOOK, vm.name, "hotplug", step, disk->dev, NULL}, e);
}

/* Locks exactly the running VM's disks and `added`, which may be NULL. */
static void update_locks(virDomainPtr dom, const struct domain_disk *added)
{
    CLEANUP(domain_fini) struct domain live = {.tree = NULL};

    if (vm_load_live(dom, &live, NULL) != RC_OK) {
        return;
    }
    if (added != NULL) {
        struct domain_disk *disks = realloc(live.disks, (live.n_disks + 1) * sizeof *disks);

        if (disks == NULL) {
            return;
        }
        live.disks = disks;
        live.disks[live.n_disks++] = *added;
    }
    (void)disk_keeper_start(&live, DISK_RUNS, NULL, NULL);
}

int hotplug_disk_acquire(virDomainPtr dom, const struct domain_disk *disk, struct err *e)
{
    int rc;

    if (disk == NULL || !disk_is_device_or_network(disk->source)) {
        return RC_OK;
    }
    if (disk->writable && !disk->shareable && disk_keeper_check_disk_unlocked(disk->source, e) != RC_OK) {
        return RC_BUSY;
    }
    update_locks(dom, disk);
    rc = run_hook("begin", disk, e);
    if (rc != RC_OK) {
        update_locks(dom, NULL);
    }
    return rc;
}

void hotplug_disk_release(virDomainPtr dom, const struct domain_disk *disk)
{
    if (disk != NULL && disk_is_device_or_network(disk->source)) {
        (void)run_hook("end", disk, &(struct err)ERR_INIT);
        update_locks(dom, NULL);
    }
}
