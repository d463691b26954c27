#include "vm/blockers.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/disk_job.h"
#include "common/hash.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/libvirt_status.h"
#include "domain/blockers.h"
#include "domain/needs.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/qmp.h"
#include "vm/vm.h"

/* The cached result of the last query for QEMU's migration blockers. Each query rewrites libvirt's status
 * file, which makes clusterd check the VM again. Without this cache, the checks would repeat forever. */
struct answer {
    struct hash key;
    char reasons[200];
};

/* Reads the status file, because libvirt's API would ask QEMU, which may hang. */
static bool find_disk_job(char job[DISK_JOB_SIZE])
{
    CLEANUP(buf_fini) struct buf status = BUF_INIT;

    return disk_job_find(virt_read_status_file(vm.name, &status), job);
}

static int check_no_disk_job(void)
{
    char job[DISK_JOB_SIZE], reason[120], remedy[300];

    if (!find_disk_job(job)) {
        return OCF_SUCCESS;
    }
    disk_job_describe(job, reason, sizeof reason);
    disk_job_remedy(job, vm.name, remedy, sizeof remedy);
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s' cannot be live-migrated or saved while %s; %s", vm.name, reason,
                    remedy);
}

int vm_check_no_migration_blockers(const struct domain *live_domain)
{
    const char *blocker = domain_find_migration_blocker(live_domain);

    if (blocker == NULL) {
        return check_no_disk_job();
    }
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s' cannot be live-migrated or saved: %s", vm.name, blocker);
}

static void blocker_cache_path(char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s.blockers", ocf_get("lock_dir"), vm.uuid);
}

/* True if libvirt has marked the domain as tainted by custom QEMU monitor commands. Those might have added
 * any device, so only QEMU knows whether the VM can migrate. Querying it taints a domain, which does no
 * harm to this one. */
static bool has_custom_monitor_taint(void)
{
    CLEANUP(buf_fini) struct buf status = BUF_INIT;

    return libvirt_status_has_custom_monitor(virt_read_status_file(vm.name, &status));
}

/* A cached answer is valid for one QEMU process with one set of devices. A cached blocker also expires
 * when libvirt's status file changes, because a monitor command might have removed the blocker. */
static struct hash blocker_cache_key(const struct domain *live, const struct answer *answer)
{
    struct hash key = {.lo = (uint64_t)qemu_find(vm.uuid)};
    char path[PATH_MAX];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s.xml", ocf_get("libvirt_run_dir"), vm.name);
    if (answer->reasons[0] != '\0' && stat(path, &st) == 0) {
        key = hash_bytes(key, &st.st_mtim, sizeof st.st_mtim);
    }
    return hash_bytes(key, live->xml, strlen(live->xml));
}

static bool read_blocker_cache(const struct domain *live, struct answer *answer)
{
    CLEANUP(buf_fini) struct buf cached = BUF_INIT;
    char path[PATH_MAX];

    blocker_cache_path(path);
    if (files_read(path, sizeof *answer, &cached, NULL) != RC_OK || cached.len != sizeof *answer) {
        return false;
    }
    memcpy(answer, cached.data, sizeof *answer);
    answer->reasons[sizeof answer->reasons - 1] = '\0';
    return hash_eq(answer->key, blocker_cache_key(live, answer));
}

static bool query_qemu_migration_blockers(virDomainPtr dom, struct answer *answer)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *reasons;
    struct err e = ERR_INIT;
    virDomainControlInfo control;
    struct qmp q;
    size_t len = 0;

    qmp_init_for_domain(&q, dom);
    /* Check the monitor's state first, because query-migrate would wait for a running migration or a hung
     * QEMU. */
    if (virDomainGetControlInfo(dom, &control, 0) < 0 || control.state != VIR_DOMAIN_CONTROL_OK ||
        qmp_call(&q, "query-migrate", NULL, &result, &e) != RC_OK) {
        return false;
    }
    *answer = (struct answer){.reasons = ""};
    reasons = qmp_get_member(result, "blocked-reasons");
    for (size_t i = 0; json_object_is_type(reasons, json_type_array) &&
                       i < json_object_array_length(reasons) && len < sizeof answer->reasons;
         i++) {
        len +=
            (size_t)snprintf(answer->reasons + len, sizeof answer->reasons - len, "%s%s", i > 0 ? "; " : "",
                             qmp_get_member_text(json_object_array_get_idx(reasons, i), ""));
    }
    xml_printable(answer->reasons);
    return true;
}

static void report_qemu_blocker(virDomainPtr dom, const struct domain *live)
{
    struct answer answer;
    char path[PATH_MAX];

    if (!read_blocker_cache(live, &answer)) {
        if (!query_qemu_migration_blockers(dom, &answer)) {
            ocf_say("again: QEMU cannot be asked for migration blockers now");
            return;
        }
        answer.key = blocker_cache_key(live, &answer);
        blocker_cache_path(path);
        (void)files_replace(path, &answer, sizeof answer, 0600, NULL);
    }
    if (answer.reasons[0] != '\0') {
        ocf_say("blocker: QEMU reports \"%s\" (remove that device or setting)", answer.reasons);
    }
}

void vm_report_migration_blocker(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};
    char job[DISK_JOB_SIZE];

    if (find_disk_job(job)) {
        ocf_say("disk_job: %s", job);
    }
    if (vm_load_live(dom, &live, NULL) != RC_OK || domain_needs(&live, &needs) != RC_OK) {
        ocf_say("again: the running domain's XML cannot be read");
    } else if (needs.fixed != NULL || needs.blocker != NULL) {
        ocf_say("blocker: %s", needs.fixed != NULL ? needs.fixed : needs.blocker);
    } else if (domain_qemu_might_block_migration(&live) || has_custom_monitor_taint()) {
        report_qemu_blocker(dom, &live); /* not for all VMs, because the query taints the domain */
    }
}

void vm_recheck_blockers_after_failed_move(virDomainPtr dom, const char *error)
{
    struct answer answer;
    char path[PATH_MAX];

    if (strstr(error, "cannot migrate domain: ") != NULL) {
        blocker_cache_path(path);
        (void)unlink(path);
        (void)query_qemu_migration_blockers(dom, &answer); /* the taint makes clusterd check the VM again */
    }
}
