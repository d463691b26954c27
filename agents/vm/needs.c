/* needs: what the VM takes from this host, where it leads, and what is missing. Before a start and a live
 * move it must still be so. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "vm/images.h"
#include "vm/places.h"
#include "vm/secrets.h"
#include "volume/volume.h"
#include "vm/virtual_networks.h"
#include "vm/action.h"

static int look(const struct domain_needs *needs, int running, struct places *out, struct err *e)
{
    char sums[PATH_MAX], why[512] = "";
    int rc;

    (void)snprintf(sums, sizeof sums, "%s/%s.sums", ocf_get("lock_dir"), vm.uuid);
    rc = places_look(needs, ocf_get("volume_dir"), sums, running, out, e);
    rc = rc == RC_OK && out->lacks[0] == '\0' ? secrets_look(&vm.domain, why, e) : rc;
    rc = rc == RC_OK && out->lacks[0] == '\0' && why[0] == '\0' ? virtual_networks_look(needs, why, e) : rc;
    if (why[0] != '\0') {
        (void)snprintf(out->lacks, sizeof out->lacks, "%s", why);
    }
    return rc;
}

static int report_needs(struct action *a)
{
    struct domain_needs needs;
    struct places p = {.looked = 0};
    int pid = qemu_find(vm.uuid), rc = domain_needs(&vm.domain, &needs);

    rc = rc != RC_OK ? err_set(&a->error, rc, "out of memory")
                     : look(&needs, pid > 0 ? pid : 0, &p, &a->error);
    if (pid > 0) {
        vm_keep_disks();
    }
    if (rc == RC_OK) {
        if (p.own[0] != '\0') {
            ocf_say("own: %s", p.own);
        }
        if (p.files != 0) {
            ocf_say("files: %" PRIu64, p.files);
        }
        if (p.unnamed) {
            ocf_say("unnamed: yes");
        }
        if (p.lacks[0] != '\0') {
            ocf_say("lacks: %s", p.lacks);
        }
        if (needs.fixed != NULL) {
            ocf_say("fixed: %s", needs.fixed);
        }
        ocf_say("needs: %zu", p.looked); /* that is all */
    }
    domain_needs_fini(&needs);
    return rc;
}

/* What it takes from this host is what the cluster knows of: `files` is the sum of the last look that counts.
 */
static int still_so(const struct places *p)
{
    if (p->lacks[0] != '\0') {
        return ocf_fail(OCF_ERR_INSTALLED, "VM '%s': %s on this host", vm.name, p->lacks);
    }
    if (p->files != strtoull(ocf_get("files"), NULL, 10)) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': what it takes from this host is not what was there when the cluster looked "
                        "(D1)%s%s; it looks again",
                        vm.name, p->own[0] != '\0' ? ": " : "", p->own);
    }
    return OCF_SUCCESS;
}

static int check_needs(void)
{
    struct err e = ERR_INIT;
    struct domain_needs needs;
    struct places p = {.looked = 0};
    int rc;

    if (*ocf_get("files") == '\0') {
        return OCF_SUCCESS;
    }
    rc = domain_needs(&vm.domain, &needs);
    rc = rc != RC_OK ? err_set(&e, rc, "out of memory") : look(&needs, 0, &p, &e);
    domain_needs_fini(&needs);
    return rc == RC_OK ? still_so(&p) : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

int vm_check_needs(void)
{
    int rc = check_needs();

    rc = rc == OCF_SUCCESS ? images_check_start() : rc;
    if (rc != OCF_SUCCESS) {
        ocf_say("begun: no");
    }
    return rc;
}

/* The other host opens the disk by its name: that has to lead to the file that QEMU has open here, and to the
 * same one there. */
static int check_open(const struct shared *mounts, int pid, const struct domain_disk *k)
{
    char real[PATH_MAX];
    struct stat st;

    if (!k->writable || (strcmp(k->type, "file") != 0 && strcmp(k->type, "block") != 0) ||
        k->source[0] == '\0') {
        return OCF_SUCCESS;
    }
    if (realpath(k->source, real) == NULL || stat(real, &st) < 0 || qemu_has_open(pid, &st) == 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': cannot move it live: it runs on another file than the one that is at '%s' "
                        "now (D1)",
                        vm.name, k->source);
    }
    return S_ISBLK(st.st_mode) ||
                   shared_has(mounts, real, NULL) /* which disk it is there the cluster knows */
               ? OCF_SUCCESS
               : ocf_fail(
                     OCF_ERR_GENERIC,
                     "VM '%s': cannot move it live: its disk '%s' is on this host alone (D1); move it to a "
                     "volume: virsh blockcopy --pivot",
                     vm.name, real);
}

int vm_check_moves(const struct domain *live)
{
    struct shared mounts;
    int pid = qemu_find(vm.uuid), rc = OCF_SUCCESS;

    if (*ocf_get("files") == '\0' || pid <= 0) {
        return OCF_SUCCESS;
    }
    if (shared_init(&mounts, 0, ocf_get("volume_dir")) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': cannot read this host's mounts", vm.name);
    }
    for (size_t i = 0; i < live->n_disks && rc == OCF_SUCCESS; i++) {
        rc = check_open(&mounts, pid, &live->disks[i]);
    }
    shared_fini(&mounts);
    return rc;
}

const struct action_row action_needs = {
    .name = "needs",
    .timeout_s = 600,
    .description = "tells what the VM takes from this host: files on no shared volume, with a checksum, and "
                   "what is missing.",
    .needs = NEEDS_DEFINITION,
    .hangs = "its storage",
    .run = report_needs,
};
