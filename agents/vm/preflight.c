/* Whether this host can run a VM: the actions needs and validate-all, and the checks before a launch or a
 * live migration. */
#include <errno.h>
#include <inttypes.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/program.h"
#include "common/err.h"
#include "common/image_list.h"
#include "domain/domain.h"
#include "domain/features.h"
#include "domain/needs.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/firmware.h"
#include "vm/host_checks.h"
#include "vm/host_dependencies.h"
#include "vm/images.h"
#include "vm/missing_media.h"
#include "vm/offers.h"
#include "vm/start_forecast.h"
#include "vm/storage_probe.h"
#include "volume/volume.h"

DEFINE_CLEANUP(cleanup_network, virNetworkPtr, virNetworkFree)

/*
 * ---- needs: what the VM takes from this host, where it leads, and what is missing ----
 *
 * Before a start and a live move it must still be so.
 */

static int look(const struct domain_needs *needs, int running, struct host_backing *backing,
                struct host_dependencies *out, struct err *e)
{
    char sums[PATH_MAX], why[HOST_CHECK_SIZE] = "";
    int rc;

    (void)snprintf(sums, sizeof sums, "%s/%s.sums", ocf_get("lock_dir"), vm.uuid);
    rc = host_dependencies_check(needs, ocf_get("volume_dir"), sums, running, backing, out, e);
    if (rc == RC_OK && out->lacks[0] == '\0') {
        rc = host_checks_run(&vm.domain, HOST_EXCLUDED, "", why, e);
    }
    if (why[0] != '\0') {
        (void)snprintf(out->lacks, sizeof out->lacks, "%s", why);
    }
    return rc;
}

/* Reads the list of the VMs that run on other nodes, each followed by its backing files. */
static int read_vms_elsewhere(struct buf *list, struct err *e)
{
    const char *path = ocf_get("images");

    return path[0] != '\0' ? files_read(path, (size_t)(DEFINITIONS_MAX + 1) * IMAGE_RECORD_MAX, list, e)
                           : RC_OK;
}

/* Returns what follows the VM's entry in that list, or NULL if it has none. */
static const char *find_vm_elsewhere(const struct buf *list)
{
    const char *at = image_list_text(list);
    struct image_entry entry;

    while (image_list_parse_next_entry(&at, &entry)) {
        if (entry.kind == IMAGE_VM && strcmp(entry.path, vm.uuid) == 0) {
            return at;
        }
    }
    return NULL;
}

static void say_dependencies(const struct domain_needs *needs, struct host_dependencies *p, bool runs_here)
{
    if (p->own[0] != '\0') {
        ocf_say("own: %s", p->own);
    }
    if (p->files != 0) {
        ocf_say("files: %" PRIu64, p->files);
    }
    if (p->unnamed) {
        ocf_say("unnamed: yes");
    }
    /* Only for placement: at a start libvirt decides. A VM that runs here has what it needs. */
    if (p->lacks[0] == '\0' && !runs_here &&
        features_describe_first_missing(&vm.domain, ocf_get("offers"), p->lacks, sizeof p->lacks)) {
        ocf_say("feature: yes");
    }
    if (p->lacks[0] != '\0') {
        ocf_say("lacks: %s", p->lacks);
    }
    if (needs->fixed != NULL || p->fixed != NULL) {
        ocf_say("fixed: %s", needs->fixed != NULL ? needs->fixed : p->fixed);
    } else if (needs->blocker != NULL) {
        ocf_say("blocker: %s", needs->blocker);
    }
}

/* Returns true if it has reported that the VM would not start here. A check without a result reports nothing.
 */
static bool say_failed_host_checks(bool runs_here)
{
    char why[HOST_CHECK_SIZE];

    if (host_checks_run(&vm.domain, HOST_DEGRADED, "", why, NULL) == RC_OK && why[0] != '\0') {
        ocf_say("degraded_by: %s", why);
    }
    if (runs_here || host_checks_run(&vm.domain, HOST_UNFIT, "", why, NULL) != RC_OK || why[0] == '\0') {
        return false;
    }
    ocf_say("unfit: %s", why);
    return true;
}

static void say_what_prevents_failover(const struct host_dependencies *p, bool runs_here, bool is_unfit)
{
    const char *state = firmware_find_missing_state(&vm.domain);

    if (state != NULL) {
        ocf_say("missing: the VM's firmware state (UEFI variables, TPM) is missing from '%s'", state);
    } else if (p->lacks_on_volume && runs_here) { /* other nodes cannot see that on an exclusive volume */
        ocf_say("missing: %s", p->lacks);
    } else if (p->lacks[0] == '\0' && !runs_here && !is_unfit) {
        start_forecast_print(&vm.domain);
    }
}

/* A running VM that writes to this file could not be restarted (D10). */
static void say_base_image(const char *path)
{
    AUTO_FREE char *real = realpath(path, NULL);

    ocf_say("base_image: %s", real != NULL ? real : path);
}

/* pid: of the VM's QEMU on this host; otherwise 0 or negative. */
static int say_needs(struct action *a, int pid, const struct buf *vms_elsewhere)
{
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};
    struct host_backing backing = {.given = find_vm_elsewhere(vms_elsewhere), .found = BUF_INIT};
    struct host_dependencies p = {.looked = 0};
    char ejected[MISSING_MEDIA_SIZE];
    bool is_unfit;
    int rc;

    if (missing_media_eject(&vm.domain, ocf_get("volume_dir"), ejected) != RC_OK ||
        domain_needs(&vm.domain, &needs) != RC_OK) {
        return err_set(&a->error, RC_NO_MEMORY, "out of memory");
    }
    backing.on_backing_file = pid > 0 ? NULL : say_base_image;
    rc = look(&needs, pid > 0 ? pid : 0, &backing, &p, &a->error);
    for (const char *at = image_list_text(&backing.found); *at != '\0'; at += strcspn(at, ";") + 1) {
        ocf_say("backing: %.*s;", (int)strcspn(at, ";"), at);
    }
    buf_fini(&backing.found);
    if (pid > 0) {
        vm_keep_disks();
    }
    if (rc != RC_OK) {
        return rc;
    }
    say_dependencies(&needs, &p, pid > 0);
    if (ejected[0] != '\0') {
        ocf_say("empty_drive: %s", ejected);
    }
    if (backing.given != NULL) {
        ocf_say("unopened: yes");
    }
    is_unfit = p.lacks[0] == '\0' && say_failed_host_checks(pid > 0);
    if (backing.given != NULL || pid > 0) {
        say_what_prevents_failover(&p, pid > 0, is_unfit);
    }
    ocf_say("needs: %zu", p.looked); /* that is all */
    return RC_OK;
}

static int report_needs(struct action *a)
{
    CLEANUP(buf_fini) struct buf elsewhere = BUF_INIT;
    int rc = read_vms_elsewhere(&elsewhere, &a->error);

    return rc == RC_OK ? say_needs(a, qemu_find(vm.uuid), &elsewhere) : rc;
}

static bool is_running(const struct qemu *qemu, int n, const char *uuid)
{
    for (int i = 0; i < n; i++) {
        if (strcmp(qemu[i].uuid, uuid) == 0) {
            return true;
        }
    }
    return false;
}

/* A VM that cannot be checked gets no line "needs:"; the action `needs` tells why. */
static int report_needs_of_many(struct action *a)
{
    CLEANUP(buf_fini) struct buf all = BUF_INIT;
    CLEANUP(buf_fini) struct buf elsewhere = BUF_INIT;
    struct qemu *qemu = NULL;
    int rc = files_read(ocf_get("config"), (size_t)DEFINITIONS_MAX * DOMAIN_XML_MAX, &all, &a->error),
        running;
    const char *at = (const char *)all.data, *end;

    if (rc != RC_OK || all.len == 0) {
        return rc;
    }
    rc = read_vms_elsewhere(&elsewhere, &a->error);
    if (rc != RC_OK) {
        return rc;
    }
    ocf_say("fingerprint: %s", offers_host_fingerprint());
    running = qemu_scan(&qemu);
    for (; (end = strchr(at, DEFINITION_END)) != NULL; at = end + 1) {
        if (domain_parse(at, (size_t)(end - at), "the definition", &vm.domain, &a->error) == RC_OK) {
            memcpy(vm.uuid, vm.domain.uuid, sizeof vm.uuid);
            (void)snprintf(vm.name, sizeof vm.name, "%s", vm.domain.name);
            ocf_say("vm: %s", vm.uuid);
            (void)say_needs(a, running < 0 || is_running(qemu, running, vm.uuid) ? qemu_find(vm.uuid) : 0,
                            &elsewhere);
        }
        domain_fini(&vm.domain);
    }
    free(qemu);
    return OCF_SUCCESS;
}

/* What it takes from this host is what the cluster knows of: `files` is the sum of the last look that counts.
 */
static int still_so(const struct host_dependencies *p)
{
    if (p->lacks[0] != '\0') {
        return ocf_fail(OCF_ERR_INSTALLED, "VM '%s' cannot run on this host: %s", vm.name, p->lacks);
    }
    if (p->files != strtoull(ocf_get("files"), NULL, 10)) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': the host-local files or devices that it uses have changed since the last "
                        "check%s%s; the cluster will check them again (D1)",
                        vm.name, p->own[0] != '\0' ? ": " : "", p->own);
    }
    return OCF_SUCCESS;
}

static int check_needs(void)
{
    struct err e = ERR_INIT;
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};
    struct host_dependencies p = {.looked = 0};
    struct host_backing backing = {.found = BUF_INIT};
    int rc;

    if (*ocf_get("files") == '\0') {
        return OCF_SUCCESS;
    }
    rc = domain_needs(&vm.domain, &needs);
    rc = rc != RC_OK ? err_set(&e, rc, "out of memory") : look(&needs, 0, &backing, &p, &e);
    buf_fini(&backing.found);
    return rc == RC_OK ? still_so(&p) : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* drain-on-shutdown creates the file. systemd has the last word, because the file survives a soft reboot. */
int vm_check_host_stays_up(struct err *e)
{
    static const char *const is_up[] = {"sh", "-c", "[ \"$(systemctl is-system-running)\" != stopping ]",
                                        NULL};

    if (access("/run/clusterd/host-stopping", F_OK) != 0 || program_run_with_timeout(is_up, 5, e) == RC_OK) {
        return RC_OK;
    }
    return err_set(e, RC_REFUSED, "this host is shutting down");
}

static int check_before_launch(char ejected[MISSING_MEDIA_SIZE])
{
    struct err e = ERR_INIT;
    int rc = vm_check_host_stays_up(&e) == RC_OK
                 ? storage_probe_vm_files()
                 : ocf_fail(OCF_ERR_GENERIC, "cannot start VM '%s': %s", vm.name, e.msg);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (missing_media_eject(&vm.domain, ocf_get("volume_dir"), ejected) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    rc = check_needs();
    return rc == OCF_SUCCESS ? images_check_before_vm_start() : rc;
}

int vm_check_needs(void)
{
    char ejected[MISSING_MEDIA_SIZE] = "";
    int rc = check_before_launch(ejected);

    if (rc != OCF_SUCCESS) {
        ocf_say("begun: no");
    } else if (ejected[0] != '\0') {
        ocf_say("note: the VM starts with an empty drive, because %s", ejected);
        ocf_say("warning: a drive is empty, because %s", ejected);
    }
    return rc;
}

/* The other host opens the disk by its name: that has to lead to the file that QEMU has open here, and to the
 * same one there. */
static int check_open(const struct volume_mounts *mounts, int pid, const struct domain_disk *k)
{
    char real[PATH_MAX];
    struct stat st;

    if (!k->writable || (strcmp(k->type, "file") != 0 && strcmp(k->type, "block") != 0) ||
        k->source[0] == '\0') {
        return OCF_SUCCESS;
    }
    if (realpath(k->source, real) == NULL || stat(real, &st) < 0 || qemu_has_open(pid, &st) == 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot live-migrate VM '%s': disk '%s' was deleted or replaced while the VM was "
                        "running, so the target node cannot open the same file (D1)",
                        vm.name, k->source);
    }
    return S_ISBLK(st.st_mode) || mount_table_map_path_to_volume(
                                      mounts, real, NULL) /* which disk it is there the cluster knows */
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot live-migrate VM '%s': disk '%s' exists only on this host; move it to a "
                          "cluster volume with virsh blockcopy --pivot (D1)",
                          vm.name, real);
}

int vm_check_moves(const struct domain *live)
{
    CLEANUP(volume_mounts_fini) struct volume_mounts mounts = {.table.n = 0};
    int pid = qemu_find(vm.uuid), rc = OCF_SUCCESS;

    if (*ocf_get("files") == '\0' || pid <= 0) {
        return OCF_SUCCESS;
    }
    if (volume_mounts_read(&mounts, ocf_get("volume_dir")) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': cannot read the mount table of this host", vm.name);
    }
    for (size_t i = 0; i < live->n_disks && rc == OCF_SUCCESS; i++) {
        rc = check_open(&mounts, pid, &live->disks[i]);
    }
    return rc;
}

const struct action_row action_needs = {
    .name = "needs",
    .timeout_s = 600,
    .description = "reports the host-local resources that the VM depends on: files outside shared volumes "
                   "(with a checksum), and required resources that this host lacks.",
    .needs = NEEDS_DEFINITION,
    .hangs = "the VM's storage",
    .run = report_needs,
};

const struct action_row action_needs_many = {
    .name = "needs-many",
    .timeout_s = 60,
    .description =
        "like 'needs', for up to 128 VMs. The file in parameter 'config' has their definitions, each "
        "followed by a form feed.",
    .params = {"config"},
    .hangs = "the storage of a VM",
    .run = report_needs_of_many,
};

/* ---- validate-all: which part of the VM would not start on this host, and what to do ---- */

static int check_disk(const struct domain_disk *d)
{
    bool file = strcmp(d->type, "file") == 0, block = strcmp(d->type, "block") == 0;
    struct stat st;

    if ((!file && !block) || !*d->source) {
        return OCF_SUCCESS; /* of another kind, or an empty drive */
    }
    if (stat(d->source, &st) < 0) {
        return ocf_fail(
            OCF_ERR_INSTALLED,
            "VM '%s': cannot access disk %s ('%s'): %s; check that its volume is mounted on this host",
            vm.name, d->target, d->source, strerror(errno));
    }
    if (file ? !S_ISREG(st.st_mode) : !S_ISBLK(st.st_mode)) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "VM '%s': disk %s ('%s') is not a %s; correct the disk's type or source in the domain XML",
            vm.name, d->target, d->source, file ? "regular file" : "block device");
    }
    return OCF_SUCCESS;
}

static int check_network(virConnectPtr conn, const char *name)
{
    CLEANUP(cleanup_network) virNetworkPtr net = virNetworkLookupByName(conn, name);
    int active = net ? virNetworkIsActive(net) : 0;

    if (!net) {
        return ocf_fail(
            OCF_ERR_INSTALLED,
            "VM '%s': network '%s' does not exist on this host; create it with: virsh net-define FILE",
            vm.name, name);
    }
    if (active != 1) {
        return ocf_fail(OCF_ERR_INSTALLED,
                        "VM '%s': network '%s' is not active on this host; run: virsh net-start %s", vm.name,
                        name, name);
    }
    return OCF_SUCCESS;
}

static int check_nic(virConnectPtr conn, const struct domain_device *n)
{
    if (strcmp(n->kind, "interface") != 0) {
        return OCF_SUCCESS;
    }
    if (strcmp(n->type, "network") == 0) {
        return check_network(conn, n->source);
    }
    if ((strcmp(n->type, "bridge") == 0 || strcmp(n->type, "direct") == 0) &&
        if_nametoindex(n->source) == 0) {
        return ocf_fail(OCF_ERR_INSTALLED,
                        "VM '%s': %s '%s' does not exist on this host; create it, or correct the interface's "
                        "<source> in the domain XML",
                        vm.name, strcmp(n->type, "bridge") == 0 ? "bridge" : "network device", n->source);
    }
    return OCF_SUCCESS;
}

/* A model that libvirt does not know is named; one that this host cannot run is refused with libvirt's
 * reason. */
static int check_cpu(virConnectPtr conn)
{
    const struct domain *d = &vm.domain;
    char **models = NULL;
    bool known = false;
    char missing[160];
    int n;

    if (!*d->cpu) {
        return OCF_SUCCESS;
    }
    n = virConnectGetCPUModelNames(conn, d->arch, &models, 0);
    for (int i = 0; i < n; i++) {
        known = known || strcmp(models[i], d->cpu) == 0;
        free(models[i]);
    }
    free(models);
    if (n < 0) {
        return vm_fail("list libvirt's CPU models for");
    }
    if (n > 0 && !known) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "VM '%s': CPU model '%s' is unknown on this host; list the known models with: virsh "
                        "cpu-models %s",
                        vm.name, d->cpu, d->arch);
    }
    if (cpu_prevents_start(conn, d, missing, sizeof missing)) {
        return ocf_fail(
            OCF_ERR_INSTALLED,
            "VM '%s': this host does not support CPU model '%s' (missing: %s); choose a model that "
            "all nodes support (see virsh hypervisor-cpu-baseline)",
            vm.name, d->cpu, missing);
    }
    return OCF_SUCCESS;
}

static int check_libvirt(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    int rc = vm_open(&conn);

    for (size_t i = 0; i < vm.domain.n_devices && rc == OCF_SUCCESS; i++) {
        rc = check_nic(conn, &vm.domain.devices[i]);
    }
    if (rc == OCF_SUCCESS) {
        rc = check_cpu(conn);
    }
    return rc == OCF_SUCCESS ? vm_refuse_other_starters(conn) : rc;
}

static int validate(struct action *a)
{
    int rc = OCF_SUCCESS;

    (void)a;
    if (*vm.domain.emulator && access(vm.domain.emulator, X_OK) < 0) {
        return ocf_fail(
            OCF_ERR_INSTALLED,
            "VM '%s': cannot run emulator '%s': %s; install QEMU, or correct <emulator> in the domain XML",
            vm.name, vm.domain.emulator, strerror(errno));
    }
    for (size_t i = 0; i < vm.domain.n_disks && rc == OCF_SUCCESS; i++) {
        rc = check_disk(&vm.domain.disks[i]);
    }
    return rc == OCF_SUCCESS ? check_libvirt() : rc;
}

/* It connects to libvirt itself, because a missing emulator or disk is reported first. */
const struct action_row action_validate_all = {
    .name = "validate-all",
    .timeout_s = 30,
    .needs = NEEDS_SAFE_DEFINITION,
    .hangs = "libvirtd or the VM's storage",
    .run = validate,
};
