/* make_disks: logical volumes for disks that move to an LVM group (D6). Nothing is copied to them yet. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "move/copy_disk.h"
#include "base/files.h"
#include "volume/lvm.h"
#include "base/ocf.h"
#include "base/paths.h"
#include "vm/vm.h"

static struct paths paths; /* FROM and TO in turns */

/* Of a running VM QEMU knows it; its image may be another one than its definition says (D1). */
static int size_of(virDomainPtr dom, const struct domain_disk *k, uint64_t *bytes, struct err *e)
{
    virDomainBlockInfo info;

    if (dom == NULL) {
        return copy_disk_size(k->source, k->format[0] != '\0' ? k->format : "raw", bytes, e);
    }
    if (virDomainGetBlockInfo(dom, k->target, &info, 0) < 0) {
        return err_set(e, RC_FAILED, "libvirt does not tell the size of disk %s: %s", k->target, virt_why());
    }
    *bytes = info.capacity;
    return RC_OK;
}

/* The logical volume that the image moves to; NULL: to none. */
static const char *new_place(const char *image)
{
    for (size_t i = 0; i + 1 < paths.n; i += 2) {
        if ((strcmp(paths.v[i], image) == 0 || files_same(paths.v[i], image)) &&
            lvm_volume_is(paths.v[i + 1])) {
            return paths.v[i + 1];
        }
    }
    return NULL;
}

/* What lies below a disk's own image gets none: the copy has it in it. */
static int make_all(virDomainPtr dom, const struct domain *d, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        const char *to = k->below == 0 ? new_place(k->source) : NULL;
        uint64_t bytes = 0;

        if (to != NULL) {
            rc = size_of(dom, k, &bytes, e);
            rc = rc == RC_OK ? lvm_volume_make(to, vm.uuid, bytes, e) : rc;
        }
        if (to != NULL && rc == RC_OK) {
            ocf_say("made: %s: %llu bytes for disk %s", to, (unsigned long long)bytes, k->target);
        }
    }
    return rc;
}

static int make_of_running(virDomainPtr dom, struct err *e)
{
    char *xml = virDomainGetXMLDesc(dom, 0);
    struct domain live = {.n_disks = 0};
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the running domain's XML", &live, e)
                         : err_set(e, RC_FAILED, "libvirt does not tell its XML: %s", virt_why());

    rc = rc == RC_OK ? make_all(dom, &live, e) : rc;
    ocf_say("state: %s", virt_state_word(virt_state(dom)));
    domain_fini(&live);
    free(xml);
    return rc;
}

static int do_make(void)
{
    struct err e = ERR_INIT;
    virConnectPtr conn;
    virDomainPtr dom;
    int rc = vm_open(&conn), found;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    found = virt_find(conn, vm.uuid, &dom);
    if (found > 0) {
        rc = make_of_running(dom, &e);
        (void)virDomainFree(dom);
    } else {
        rc = found == 0 ? make_all(NULL, &vm.domain, &e)
                        : err_set(&e, RC_FAILED, "libvirt does not tell whether it runs: %s", virt_why());
    }
    (void)virConnectClose(conn);
    return rc == RC_OK ? OCF_SUCCESS
                       : ocf_fail(OCF_ERR_GENERIC, "VM '%s': its disks get no logical volumes: %s%s%s",
                                  vm.name, e.msg, e.hint[0] ? "; " : "", e.hint);
}

int run_make_disks(void)
{
    struct err e = ERR_INIT;
    int rc = vm_configure();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (paths_read(&paths, true, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_CONFIGURED, &e);
    }
    rc = vm_change(do_make, NULL);
    paths_fini(&paths);
    return rc;
}
