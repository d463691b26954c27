/*
 * relocate.c - the action `relocate`: moves the disks of a VM that is not in the cluster yet from this
 * host to a volume.
 *
 * The VM stays under libvirt's control throughout. libvirt changes its persistent definition when a disk
 * switches to the new file, and the guest is paused at that time. So after any failure, the definition
 * names files that have all of the guest's writes.
 */
#include "domain/encryption.h"
#include "move/relocate.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "vm/action.h"
#include "volume/volume.h"

extern const struct action_row action_mirror;

/* Returns the path of the disk's copy, or NULL if the disk does not move. */
static const char *disk_destination(const struct action *a, const struct domain_disk *k)
{
    for (size_t i = 0; i < a->paths.n && k->below == 0; i += 2) {
        if (strcmp(a->paths.v[i], k->source) == 0) {
            return a->paths.v[i + 1];
        }
    }
    return NULL;
}

static int check_image_relocatable(const struct domain_disk *k, struct err *e)
{
    const char *format = image_format(k);
    struct qcow2 q = {0};
    bool qcow2 = strcmp(format, "qcow2") == 0;
    int rc = qcow2 ? qcow2_read_header(k->source, &q, e) : RC_OK;

    if (encryption_refuse_plain_copy(k, "its copy on the volume", e) != RC_OK) {
        err_hint(e, "stop the VM, copy the images to a volume, and change their paths: virsh edit %s",
                 vm.name);
        return RC_REFUSED;
    }
    if (rc == RC_OK && q.snapshots > 0) {
        rc = err_set(e, RC_REFUSED, "disk %s has internal snapshots, which would be lost", k->target);
        err_hint(e, "list them (qemu-img snapshot -U -l %s) and delete them first", k->source);
    } else if (rc == RC_OK && (qcow2 ? q.data_file : strcmp(format, "raw") != 0)) {
        rc = err_set(e, RC_REFUSED, "disk %s is neither a raw image nor a plain qcow2 image", k->target);
        err_hint(e, "stop the VM and convert the disk first: qemu-img convert -O qcow2 %s NEW", k->source);
    }
    return rc;
}

static int check_vm_relocatable(struct action *a)
{
    char volume[PATH_MAX];
    int rc = RC_OK;

    if (virDomainSnapshotNum(a->dom, 0) > 0 || virDomainListAllCheckpoints(a->dom, NULL, 0) > 0) {
        rc = err_set(&a->error, RC_REFUSED, "the VM has snapshots or checkpoints, which would be lost");
        err_hint(&a->error,
                 "delete them first (to list them: virsh snapshot-list %s; virsh checkpoint-list %s)",
                 vm.name, vm.name);
    }
    for (size_t i = 0; i < vm.domain.n_disks && rc == RC_OK; i++) {
        const char *to = disk_destination(a, &vm.domain.disks[i]);

        if (to != NULL && (!volume_root_of_path(to, volume) || !volume_is_mounted(volume))) {
            rc = err_set(&a->error, RC_NOT_FOUND, "the volume for '%s' is not mounted on this host", to);
        } else if (to != NULL) {
            rc = check_image_relocatable(&vm.domain.disks[i], &a->error);
        }
    }
    return rc;
}

/* This check is needed because, when a disk switches to its copy, libvirt updates the persistent
 * definition only if that names the same source file as the running VM. */
int relocate_check_live_disks_persistent(struct action *a)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(a->dom, VIR_DOMAIN_XML_INACTIVE);
    CLEANUP(domain_fini) struct domain next = {.tree = NULL}, live = {.tree = NULL};
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the VM's definition", &next, &a->error)
                         : err_set(&a->error, RC_FAILED, "cannot read the domain XML: %s", virt_why());

    rc = rc == RC_OK ? vm_load_live(a->dom, &live, &a->error) : rc;
    for (size_t i = 0; rc == RC_OK && i < live.n_disks && virDomainIsPersistent(a->dom) != 0; i++) {
        const struct domain_disk *k = &live.disks[i], *defined = domain_disk(&next, k->target);

        if (k->below == 0 && k->writable && defined != NULL && strcmp(defined->source, k->source) != 0) {
            rc = err_set(&a->error, RC_REFUSED,
                         "the VM uses '%s' as disk %s, but libvirt would use '%s' at the next start",
                         k->source, k->target, defined->source);
            err_hint(&a->error, "correct the disk's source: virsh edit %s", vm.name);
        }
    }
    return rc;
}

/*
 * Rewrites the parameter `paths` so that each backing file is listed with the destination of its disk,
 * which flattens the chain into the copy. The VM must be active, because only the live XML names the
 * backing files.
 */
static int add_backing_files_to_paths(struct action *a)
{
    int fd = memfd_create("paths", MFD_CLOEXEC), rc = vm_load_live(a->dom, &a->live, &a->error);
    const char *to = NULL;
    bool written = fd >= 0;
    char path[40];

    for (size_t i = 0; written && i < a->live.n_disks; i++) {
        const struct domain_disk *k = &a->live.disks[i];

        to = k->below == 0 ? disk_destination(a, k) : to;
        written = to == NULL || dprintf(fd, "%s\n%s\n", k->source, to) > 0;
    }
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (!written || setenv("OCF_RESKEY_paths", path, 1) != 0) {
        return err_set(&a->error, RC_IO, "cannot list the VM's images: %s", strerror(errno));
    }
    return rc;
}

/* Copies the disks of an active VM. If the VM has switched to a copy, it is paused afterwards. */
static int copy_disks(struct action *a)
{
    int rc = relocate_check_live_disks_persistent(a);

    rc = rc == RC_OK ? add_backing_files_to_paths(a) : rc;
    rc = rc == RC_OK ? action_mirror.run(a) : rc;
    for (size_t i = 1; i < a->paths.n; i += 2) {
        /* Make the copy private, because the original might have been protected only by its directory's
         * mode. */
        (void)chmod(a->paths.v[i], 0600);
    }
    return rc;
}

int relocate_active_vm_disks(struct action *a, int (*copy_disks_fn)(struct action *a))
{
    bool ran = virt_state(a->dom) == VIRT_RUNNING;
    int rc = copy_disks_fn(a);

    if (!ran || virt_state(a->dom) != VIRT_PAUSED) {
        return rc;
    }
    if (relocate_check_live_disks_persistent(a) != RC_OK || virDomainResume(a->dom) < 0) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s' remains paused: %s; %s%sto resume the VM: virsh resume %s",
                        vm.name, a->error.rc != RC_OK ? a->error.msg : virt_why(), a->error.hint,
                        a->error.hint[0] != '\0' ? "; " : "", vm.name);
    }
    return rc;
}

/* Starts the VM paused, so that QEMU copies the disks and nothing else can start the VM meanwhile. The
 * guest never runs. */
static int relocate_stopped_vm_disks(struct action *a)
{
    int rc;

    if (virDomainCreateWithFlags(a->dom, VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY) < 0) {
        return err_set(&a->error, RC_FAILED, "libvirt cannot start QEMU to copy the stopped VM's disks: %s",
                       virt_why());
    }
    rc = copy_disks(a);
    rc = rc == RC_OK ? relocate_check_live_disks_persistent(a) : rc;
    (void)virDomainDestroy(a->dom);
    return rc;
}

static int run_relocate(struct action *a)
{
    int rc;

    a->dom = virDomainLookupByUUIDString(a->conn, vm.uuid);
    if (a->dom == NULL) {
        return vm_fail("query libvirt for");
    }
    rc = check_vm_relocatable(a);
    if (rc != RC_OK) {
        return rc;
    }
    return virDomainIsActive(a->dom) == 0 ? relocate_stopped_vm_disks(a)
                                          : relocate_active_vm_disks(a, copy_disks);
}

static int prepare_relocate(struct action *a)
{
    return action_mirror.prepare(a);
}

const struct action_row action_relocate = {
    .name = "relocate",
    .timeout_s = 604800,
    .description =
        "moves the disks of a libvirt domain that is not managed by the cluster to the destinations "
        "listed in `paths`. A running VM keeps running. The original files are kept.",
    .needs = NEEDS_DEFINITION | NEEDS_PATH_PAIRS | NEEDS_LAUNCHER | NEEDS_LOCK | NEEDS_LIBVIRT,
    .hangs = "libvirtd or a volume of the VM",
    .prepare = prepare_relocate,
    .run = run_relocate,
};
