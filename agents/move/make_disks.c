/*
 * make_disks.c - the action `make_disks`, which creates or checks the targets of a storage migration that are
 * block devices or network disks (D6, D12). It copies nothing.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include "common/err.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "base/files.h"
#include "base/ocf.h"
#include "disk/copy_data.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "move/target.h"
#include "vm/action.h"
#include "vm/rbd_snapshots.h"
#include "vm/vm.h"

/* Gets the disk's virtual size. For a running VM this asks libvirt, because QEMU's image might differ from
 * the one in the definition (D1). */
static int get_disk_size(virDomainPtr dom, const struct domain_disk *k, uint64_t *bytes, struct err *e)
{
    virDomainBlockInfo info;

    if (dom == NULL) {
        return target_measure_offline_source(k, bytes, e);
    }
    if (virDomainGetBlockInfo(dom, k->target, &info, 0) < 0) {
        return err_set(e, RC_FAILED, "cannot get the size of disk %s from libvirt: %s", k->target,
                       virt_why());
    }
    *bytes = info.capacity;
    return RC_OK;
}

/* Returns the block device or network disk that the image moves to, or NULL if there is none. */
static const char *find_non_file_target(const struct paths *path_pairs, const char *image)
{
    for (size_t i = 0; i + 1 < path_pairs->n; i += 2) {
        if ((strcmp(path_pairs->v[i], image) == 0 || files_same(path_pairs->v[i], image)) &&
            disk_is_device_or_network(path_pairs->v[i + 1])) {
            return path_pairs->v[i + 1];
        }
    }
    return NULL;
}

/* Estimates how many bytes a copy of the disk writes. */
static uint64_t estimate_bytes_written_by_copy(const struct domain_disk *k, uint64_t virtual_size)
{
    struct image_backing b;
    struct stat st;

    return stat(k->source, &st) == 0 && S_ISREG(st.st_mode) &&
                   image_read_backing_info(k->source, image_format(k), &b) == RC_OK && b.backing[0] == '\0'
               ? copy_estimate_bytes_for_file(&st)
               : virtual_size;
}

/* Refuses two target names that refer to the same disk (D12). */
static int check_target_disks_distinct(const struct paths *path_pairs, const char *to, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(to);

    for (size_t i = 1; driver != NULL && driver->is_alias != NULL && i < path_pairs->n; i += 2) {
        if (strcmp(path_pairs->v[i], to) != 0 && driver->is_alias(to, path_pairs->v[i])) {
            return err_set(e, RC_REFUSED, "the targets '%s' and '%s' are the same disk (D12)", to,
                           path_pairs->v[i]);
        }
    }
    return RC_OK;
}

/* Prepares the target of each disk that moves to a block device or network disk. Backing files get no
 * target, because they are merged into the copy. */
static int prepare_all_target_disks(struct action *a, const struct domain *d)
{
    int rc = rbd_snapshots_check_move(d, &a->paths, &a->error);

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        const char *to = k->below == 0 ? find_non_file_target(&a->paths, k->source) : NULL;
        uint64_t bytes = 0;

        if (to != NULL) {
            rc = get_disk_size(a->dom, k, &bytes, &a->error);
            rc = rc == RC_OK ? check_target_disks_distinct(&a->paths, to, &a->error) : rc;
            rc = rc == RC_OK ? target_prepare_disk_for_copy(
                                   to, vm.uuid, bytes, estimate_bytes_written_by_copy(k, bytes), &a->error)
                             : rc;
        }
    }
    return rc;
}

static void print_vm_state(const struct action *a)
{
    if (a->dom != NULL) {
        ocf_say("state: %s", virt_state_word(virt_state(a->dom)));
    }
}

static int prepare_target_disks_and_print_vm_state(struct action *a)
{
    int rc = prepare_all_target_disks(a, a->dom != NULL ? &a->live : &vm.domain);

    print_vm_state(a);
    return rc;
}

static int report_unmet_precondition(struct action *a, enum action_unmet what)
{
    print_vm_state(a);
    return what == UNMET_LOOKUP
               ? err_set(&a->error, RC_FAILED, "cannot get the VM's state from libvirt: %s", virt_why())
               : action_report_unmet_precondition(a, what);
}

const struct action_row action_make_disks = {
    .name = "make_disks",
    .timeout_s = 120,
    .description =
        "prepares each destination in `paths` that is not a file: creates a logical volume or Ceph "
        "image, or checks that an existing disk is unused, empty and large enough.",
    .needs = NEEDS_DEFINITION | NEEDS_PATH_PAIRS | NEEDS_LOCK | NEEDS_LIVE_XML,
    .failure = "cannot prepare the target disks",
    .unmet = report_unmet_precondition,
    .run = prepare_target_disks_and_print_vm_state,
};
