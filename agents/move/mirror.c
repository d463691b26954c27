/*
 * mirror.c - the action `mirror` moves a running VM's disks to other files (D2). The action `settle`
 * cleans up after an interrupted `mirror`.
 */
#include "move/mirror.h"

#include <inttypes.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "base/ocf.h"
#include "base/qmp.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/image_marks.h"
#include "vm/rbd_snapshots.h"
#include "vm/snapshots.h"
#include "vm/switches.h"
#include "vm/vm.h"
#include "move/pin_image.h"
#include "move/reuse.h"

#define POLL_MS   100
#define SWITCH_MS 5
#define OTHERS_MS 30000 /* time to wait for another tool's libvirt job on the VM to finish */
#define SILENT_MS 90000 /* allowed on top of stall_ms: a libvirtd restart, and waits for jobs to end */
#define END_MS    15000 /* time to wait for a block job to pivot or abort */
#define NAMES_MAX 64    /* retries if QEMU already uses the block node name that libvirt picks */

static struct mirrors m;
static struct err why; /* the error that the action reports */
static bool switching; /* set as soon as it is possible that a disk has switched to its new file */

/* ---- waiting for other jobs ---- */

/* Returns true if the VM has a job that conflicts with a block copy, and describes that job in out. */
static bool find_conflicting_job(char out[300])
{
    virDomainBlockJobInfo info;
    virDomainJobInfo job;

    for (size_t i = 0; i < m.n; i++) {
        if (virDomainGetBlockJobInfo(m.dom, m.v[i].disk, &info, 0) == 1) {
            (void)snprintf(out, 300,
                           "disk %s already has an active block job; wait for it, or cancel it: virsh "
                           "blockjob %.60s %s --abort",
                           m.v[i].disk, vm.name, m.v[i].disk);
            return true;
        }
    }
    if (virDomainGetJobInfo(m.dom, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE) {
        (void)snprintf(out, 300, "a backup or dump of the VM is in progress (virsh domjobinfo %.60s)",
                       vm.name);
        return true;
    }
    return false;
}

static int await_conflicting_jobs(void)
{
    long until = monotonic_ms() + OTHERS_MS;
    bool said = false;
    char held[300];

    while (find_conflicting_job(held)) {
        if (monotonic_ms() >= until || bounded_cancelled()) {
            return err_set(&why, RC_BUSY, "%s", held);
        }
        if (!said) {
            ocf_say("waits: %s", held);
        }
        said = true;
        ocf_sleep_ms(POLL_MS);
    }
    return RC_OK;
}

/* ---- starting the block copies ---- */

/*
 * Calls virDomainBlockCopy(). If libvirtd crashed while starting a copy, it has forgotten which QEMU block
 * node names it used, and QEMU rejects them as duplicates. Each retry makes libvirt try the next name.
 */
static int call_libvirt_block_copy_with_retry(const struct mirror *v, const char *xml,
                                              virTypedParameterPtr params, int n, unsigned int flags)
{
    int rc, tries = 0;

    do {
        rc = virDomainBlockCopy(m.dom, v->disk, xml, params, n, flags);
    } while (rc < 0 && strstr(virt_why(), "Duplicate node") != NULL && ++tries < NAMES_MAX);
    return rc;
}

static int start_block_copy(const struct mirror *v)
{
    unsigned int flags = VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB |
                         (v->below != NULL || v->exact != NULL ? VIR_DOMAIN_BLOCK_COPY_SHALLOW : 0);
    unsigned long long limit = (unsigned long long)ocf_int("limit") / m.n;
    virTypedParameterPtr params = NULL;
    AUTO_FREE char *made = v->xml == NULL ? mirror_build_target_disk_xml(&m, v, &why) : NULL;
    const char *xml = v->xml != NULL ? v->xml : made;
    int n = 0, max = 0, rc = 0;

    if (xml == NULL) {
        return why.rc;
    }
    if (ocf_int("limit") > 0) {
        rc = virTypedParamsAddULLong(&params, &n, &max, VIR_DOMAIN_BLOCK_COPY_BANDWIDTH,
                                     limit > 0 ? limit : 1);
    }
    rc = rc == 0 ? call_libvirt_block_copy_with_retry(v, xml, params, n, flags) : rc;
    rc = rc == 0
             ? RC_OK
             : err_set(&why, RC_FAILED, "cannot start the block copy of disk %s: %s", v->disk, virt_why());
    virTypedParamsFree(params, n);
    return rc;
}

static int start_block_copies(bool of_disks_copied_by_agent)
{
    int rc = RC_OK;

    for (size_t i = 0; i < m.n && rc == RC_OK; i++) {
        rc = m.v[i].switched || (m.v[i].exact != NULL) != of_disks_copied_by_agent
                 ? RC_OK
                 : start_block_copy(&m.v[i]);
    }
    return rc;
}

/* ---- markers, in case an operator resumes the VM before its new definition is committed (D2) ---- */

static bool needs_marker(const struct mirror *v)
{
    return ocf_bool("image_marks") && !v->switched && !v->device && !disk_is_device_or_network(v->from);
}

/* A failure does not end the migration, which may be the way out of a full volume. */
static void mark_successor(const struct mirror *v, const char *successor, const char *format)
{
    struct err e = ERR_INIT;

    if (needs_marker(v) && image_mark_successor(v->from, successor, format, &e) != RC_OK) {
        ocf_say("note: cannot record the switch of disk %s beside its old image: %s", v->disk, e.msg);
    }
}

static void mark_switch_to_overlays(void)
{
    for (size_t i = 0; i < m.n; i++) {
        if (m.v[i].exact != NULL) {
            mark_successor(&m.v[i], m.v[i].overlay, "qcow2");
        }
    }
}

static void mark_switch_to_new_files(void)
{
    struct qmp q;

    if (!ocf_bool("image_marks")) {
        return;
    }
    /* Even for a paused guest, `stop` flushes all images. The copies are then complete on the storage. */
    qmp_init_for_domain(&q, m.dom);
    (void)qmp_call(&q, "stop", NULL, NULL, &(struct err)ERR_INIT);
    for (size_t i = 0; i < m.n; i++) {
        mark_successor(&m.v[i], m.v[i].to, m.v[i].format);
    }
}

static void unmark_disks_that_stay(void)
{
    for (size_t i = 0; i < m.n; i++) {
        if (needs_marker(&m.v[i])) {
            (void)image_mark_remove(m.v[i].from, MARK_MOVED, NULL);
        }
    }
}

/* ---- ending the block copies ---- */

static bool any_mirror_in_state(enum mirror_state state)
{
    for (size_t i = 0; i < m.n; i++) {
        if (m.v[i].state == state) {
            return true;
        }
    }
    return false;
}

static bool any_block_job_is_ending(void)
{
    return any_mirror_in_state(MIRROR_ENDS);
}

static bool any_block_job_exists(void)
{
    return any_mirror_in_state(MIRROR_COPIES) || any_mirror_in_state(MIRROR_READY) ||
           any_block_job_is_ending();
}

static bool any_disk_uses_new_file(void)
{
    for (size_t i = 0; i < m.n; i++) {
        if (m.v[i].switched) {
            return true;
        }
    }
    return false;
}

static bool all_disks_use_new_files(void)
{
    for (size_t i = 0; i < m.n; i++) {
        if (!m.v[i].switched) {
            return false;
        }
    }
    return true;
}

/* Polls the block jobs while condition() returns true. Returns false after END_MS, or if the jobs cannot be
 * queried. */
static bool poll_jobs_while(bool (*condition)(void), long interval_ms)
{
    long until = monotonic_ms() + END_MS;
    int rc;

    while ((rc = mirrors_refresh_job_states(&m, &why)) == RC_OK && condition() && monotonic_ms() < until) {
        ocf_sleep_ms(interval_ms);
    }
    return rc == RC_OK && !condition();
}

/* Aborts the block copies; disks that have not switched keep their old files. Returns false if a block job
 * remains, or one of the temporary overlays of mirror_exact.c. */
static bool abort_block_copies(void)
{
    if (mirrors_refresh_job_states(&m, &why) != RC_OK) {
        return false;
    }
    for (size_t i = 0; i < m.n; i++) {
        if (m.v[i].state == MIRROR_COPIES || m.v[i].state == MIRROR_READY) {
            (void)virDomainBlockJobAbort(m.dom, m.v[i].disk, VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
        }
    }
    if (!poll_jobs_while(any_block_job_exists, POLL_MS) || mirrors_undo_unrecorded_steps(&m, &why) != RC_OK ||
        exact_remove_overlays(&m, &why) != RC_OK) {
        return false;
    }
    unmark_disks_that_stay();
    if (!any_disk_uses_new_file()) {
        switches_end_own(m.dom);
    }
    return true;
}

/* Switches all disks to their new files, which equal the old ones because the guest is paused (D2).
 * Returns RC_OK only if every disk has switched. */
static int switch_all_disks_to_new_files(void)
{
    bool ended;

    mark_switch_to_new_files();
    for (size_t i = 0; i < m.n; i++) {
        const struct mirror *v = &m.v[i];

        if (!v->switched &&
            virDomainBlockJobAbort(m.dom, v->disk,
                                   VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT | VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC) < 0) {
            (void)err_set(&why, RC_FAILED, "cannot switch disk %s to its new file: %s", v->disk, virt_why());
            break;
        }
    }
    ended = poll_jobs_while(any_block_job_is_ending, SWITCH_MS);
    for (size_t i = 0; i < m.n; i++) {
        if (!m.v[i].switched) {
            return why.msg[0]
                       ? RC_FAILED
                       : err_set(&why, RC_FAILED, "the VM did not switch disk %s to the new image file%s",
                                 m.v[i].disk, ended ? "" : " in time");
        }
    }
    return RC_OK;
}

/* ---- the migration from start to finish ---- */

/* Returns false for a VM outside the cluster, whose definition libvirt updates. */
static bool vm_has_cluster_definition(void)
{
    return vm.domain.tree != NULL;
}

/* Reports the VM's updated definition. Reads only the live XML, and does not query the memory balloon,
 * because a paused guest cannot answer. */
static int report_updated_vm_definition(void)
{
    struct err e = ERR_INIT;
    AUTO_FREE char *live = virDomainGetXMLDesc(m.dom, 0);
    int rc = live != NULL ? vm_report_changes_from_xml(live, &e)
                          : err_set(&e, RC_FAILED, "cannot read the domain XML: %s", virt_why());

    if (rc != RC_OK) {
        (void)err_set(&why, rc, "cannot send the VM's updated domain XML to the cluster: %s", e.msg);
    }
    return rc;
}

static void add_old_and_new_path_if_files(const char **path_pairs, size_t *n, const char *from,
                                          const char *to)
{
    if (!disk_is_device_or_network(from) && !disk_is_device_or_network(to)) {
        path_pairs[(*n)++] = from;
        path_pairs[(*n)++] = to;
    }
}

/* Updates the image paths in the VM's snapshot metadata. With `before_switch`, just before the switch, sets
 * all of them to the new files. Without it, after only some disks have switched, sets the other disks' paths
 * back to their old files. */
static int update_snapshot_image_paths(bool before_switch)
{
    const char *names[4 * MIRRORS_MAX];
    struct err e = ERR_INIT;
    size_t n = 0;

    for (size_t i = 0; i < m.n; i++) {
        if (before_switch || m.v[i].switched) {
            add_old_and_new_path_if_files(names, &n, m.v[i].from, m.v[i].to);
        }
    }
    for (size_t i = 0; i < m.n && !before_switch; i++) {
        if (!m.v[i].switched) {
            add_old_and_new_path_if_files(names, &n, m.v[i].to, m.v[i].from);
        }
    }
    for (size_t i = 0; i < m.backings; i++) {
        if (before_switch || m.backing[i].disk == NULL || m.backing[i].disk->switched) {
            add_old_and_new_path_if_files(names, &n, m.backing[i].from, m.backing[i].to);
        }
    }
    if (n == 0 || !vm_has_cluster_definition() ||
        snapshots_save_and_rename_paths(m.dom, names, n, &e) == RC_OK) {
        return RC_OK;
    }
    return err_set(&why, RC_IO, "cannot move the VM's snapshot metadata: %s", e.msg);
}

static int fix_snapshot_paths_and_report_definition(void)
{
    int rc =
        any_disk_uses_new_file() && !all_disks_use_new_files() ? update_snapshot_image_paths(false) : RC_OK;

    return rc == RC_OK && vm_has_cluster_definition() ? report_updated_vm_definition() : rc;
}

/* Cleans up after a failure and reports it. The VM is either unchanged, or the report names the disks that
 * have moved. */
static int abort_move_and_report_failure(bool paused_by_us)
{
    bool ended = abort_block_copies();
    enum virt_state state;

    if (paused_by_us && (!switching || (ended && !any_disk_uses_new_file())) && virDomainResume(m.dom) < 0) {
        ocf_say("note: cannot resume the VM: %s", virt_why());
    }
    mirrors_delete_unused_files(&m);
    /* Disks that have switched keep their new files, which equal the old ones (D2). */
    ocf_say("settled: %s", ended && fix_snapshot_paths_and_report_definition() == RC_OK ? "yes" : "no");
    state = virt_state(m.dom);
    ocf_say("state: %s", virt_state_word(state));
    return ocf_fail(OCF_ERR_GENERIC,
                    "storage migration of VM '%s' failed%s: %s%s%s; state of the VM on this host: %s%s",
                    vm.name, any_disk_uses_new_file() ? " after some disks had moved" : "", why.msg,
                    why.hint[0] ? "; " : "", why.hint, virt_state_word(state),
                    ended ? "" : "; a block copy or its overlay remains");
}

static int pin_source_images(void)
{
    for (size_t i = 0; i < m.n; i++) {
        const struct domain_disk *disk = domain_disk(&m.live, m.v[i].disk);

        if (!m.v[i].switched && disk != nullptr && pin_image(m.dom, disk, &why) != RC_OK) {
            return why.rc;
        }
    }
    return RC_OK;
}

/* Copies the disks while the VM runs, until little data is left. */
static int copy_disks_while_vm_runs(void)
{
    int rc = pin_source_images();

    rc = rc == RC_OK ? backing_copy_all_files(&m, &why) : rc;
    rc = rc == RC_OK ? exact_run_initial_image_copy(&m, &why) : rc;
    /* libvirtd might have restarted during that copy. */
    rc = rc == RC_OK && m.pace.total > 0 ? mirrors_refresh_job_states(&m, &why) : rc;
    rc = rc == RC_OK ? start_block_copies(false) : rc;
    rc = rc == RC_OK ? mirrors_wait_until_copies_ready(&m, false, &why) : rc;
    rc = rc == RC_OK ? update_snapshot_image_paths(true) : rc;
    if (rc == RC_OK) {
        mirrors_sync_files_with_timeout(&m);
    }
    rc = rc == RC_OK ? exact_copy_changes_until_caught_up(&m, &why) : rc;
    /* Catch up with the latest writes. */
    return rc == RC_OK ? mirrors_wait_until_copies_ready(&m, false, &why) : rc;
}

static int switch_disks_while_vm_paused(void)
{
    int rc = mirrors_wait_until_copies_ready(&m, true, &why);

    if (rc != RC_OK) {
        return rc;
    }
    switching = true;
    switches_begin_own(m.dom);
    mark_switch_to_overlays();
    rc = exact_finish_copies_while_paused(&m, &why);
    if (rc == RC_OK && has_exact_copies(&m)) {
        rc = start_block_copies(true);
        rc = rc == RC_OK ? mirrors_wait_until_copies_ready(&m, true, &why) : rc;
    }
    rc = rc == RC_OK ? switch_all_disks_to_new_files() : rc;
    return rc == RC_OK ? exact_remove_overlays(&m, &why) : rc;
}

static void record_old_files_for_reuse(void)
{
    for (size_t i = 0; i < m.n; i++) {
        if (m.v[i].made) {
            reuse_record_kept_file(m.v[i].from, m.v[i].to);
        }
    }
    for (size_t i = 0; i < m.backings; i++) {
        reuse_record_kept_file(m.backing[i].from, m.backing[i].to);
    }
}

static int move_disks(void)
{
    long began = monotonic_ms(), stopped;
    bool ran = virt_state(m.dom) != VIRT_PAUSED, suspended = false;
    int rc = copy_disks_while_vm_runs();

    mirrors_remove_bandwidth_limit(&m); /* no bandwidth limit during the pause */
    stopped = monotonic_ms();
    if (rc == RC_OK && (ran || virt_state(m.dom) != VIRT_PAUSED)) {
        suspended = virDomainSuspend(m.dom) == 0;
        rc = suspended ? RC_OK : err_set(&why, RC_FAILED, "cannot pause the VM: %s", virt_why());
    }
    rc = rc == RC_OK ? switch_disks_while_vm_paused() : rc;
    rc = rc == RC_OK ? fix_snapshot_paths_and_report_definition() : rc;
    if (rc != RC_OK) {
        return abort_move_and_report_failure(suspended);
    }
    record_old_files_for_reuse();
    ocf_say("settled: yes");
    ocf_say("state: %s", virt_state_word(virt_state(m.dom)));
    ocf_say("copied: bytes=%llu ms=%ld stopped_ms=%ld unchanged=%" PRIu64,
            mirrors_total_bytes_written(&m) + m.pace.copied + m.pace.unchanged, stopped - began,
            monotonic_ms() - stopped, m.pace.unchanged);
    return OCF_SUCCESS;
}

static int report_move_refused_before_start(void)
{
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC, "cannot move the disks of VM '%s': %s%s%s", vm.name, why.msg,
                    why.hint[0] ? "; " : "", why.hint);
}

/* Cleans up after a crashed agent, which might have left block copies, some switched disks and a paused
 * VM. */
static int clean_up_interrupted_move(void)
{
    int rc = RC_OK;

    if (!abort_block_copies()) {
        rc = why.msg[0] ? RC_FAILED
                        : err_set(&why, RC_FAILED,
                                  "cannot stop a libvirt block job that copies one of the VM's disks");
    }
    rc = rc == RC_OK ? fix_snapshot_paths_and_report_definition() : rc;
    unpin_images(m.dom);
    ocf_say("state: %s", virt_state_word(virt_state(m.dom)));
    if (rc == RC_OK) {
        ocf_say("settled: yes");
        return OCF_SUCCESS;
    }
    return ocf_fail(OCF_ERR_GENERIC, "cannot determine yet which disk files VM '%s' uses: %s", vm.name,
                    why.msg);
}

static int check_and_move_disks(void)
{
    enum virt_state state = virt_state(m.dom);
    int rc;

    if (state != VIRT_RUNNING && state != VIRT_PAUSED) {
        (void)err_set(&why, RC_REFUSED, "the VM's state is %s", virt_state_word(state));
        return report_move_refused_before_start();
    }
    rc = mirrors_init(&m, true, &why);
    /* No disk is left to move. Either the remaining files can only move while the VM is off, or an earlier
     * agent crashed after the switch. */
    if (rc == RC_OK && all_disks_use_new_files()) {
        return clean_up_interrupted_move();
    }
    if (rc == RC_OK) {
        rc = rbd_snapshots_check_move(&m.live, &m.paths, &why);
    }
    rc = rc == RC_OK ? await_conflicting_jobs() : rc;
    rc = rc == RC_OK ? mirrors_create_target_files(&m, &why) : rc;
    if (rc != RC_OK) {
        return report_move_refused_before_start();
    }
    rc = move_disks();
    unpin_images(m.dom);
    return rc;
}

static int load_and_clean_up_interrupted_move(void)
{
    return mirrors_init(&m, false, &why) == RC_OK ? clean_up_interrupted_move()
                                                  : report_move_refused_before_start();
}

/* ---- the actions ---- */

/* Runs fn and then updates a, because mirrors_refresh_job_states() replaces the connection and the domain if
 * libvirtd restarts. */
static int call_with_connection_of_action(struct action *a, int (*fn)(void))
{
    int rc;

    m.conn = a->conn;
    m.dom = a->dom;
    rc = fn();
    a->conn = m.conn;
    a->dom = m.dom;
    mirrors_fini(&m);
    return rc;
}

static int run_live_disk_move_action(struct action *a)
{
    return call_with_connection_of_action(a, check_and_move_disks);
}

static int load_and_move_disks(void)
{
    return vm_parse_live(m.dom, &m.live, &why) == RC_OK ? move_disks() : report_move_refused_before_start();
}

int mirror_disks_to_prepared_targets(struct action *a, const struct mirror *copies, size_t n)
{
    for (m.n = 0; m.n < n; m.n++) {
        m.v[m.n] = copies[m.n];
        m.v[m.n].device = true; /* not necessarily a file that this host can open */
    }
    return call_with_connection_of_action(a, load_and_move_disks);
}

static int run_disk_move_cleanup_action(struct action *a)
{
    return call_with_connection_of_action(a, load_and_clean_up_interrupted_move);
}

/* Handles an unmet precondition, and reports that no disk was touched (D2). */
static int report_unmet_precondition(struct action *a, enum action_unmet what)
{
    ocf_say("begun: no");
    return what == UNMET_RUNNING ? ocf_fail(OCF_ERR_GENERIC, "VM '%s' is not running on this host", vm.name)
                                 : action_report_unmet_precondition(a, what);
}

/* Sets the action's timeout for a child process that prints nothing. The child normally detects a stalled
 * copy itself, after stall_ms, but cannot do so while libvirt or the storage blocks it (L2). */
static int set_mirror_stall_timeout(struct action *a)
{
    a->row.silence_ms = ocf_int("stall_ms") + SILENT_MS;
    return OCF_SUCCESS;
}

/* NEEDS_LAUNCHER cancels the action if clusterd exits, because nothing would then record the new files.
 * The VM keeps the old ones. */
const struct action_row action_mirror = {
    .name = "mirror",
    .timeout_s = 604800,
    .description = "copies a running VM's disks to new files and switches the VM to them. Leaves the VM "
                   "paused and prints its new domain XML. A failure before the switch changes nothing.",
    .needs =
        NEEDS_DEFINITION | NEEDS_LAUNCHER | NEEDS_LOCK | NEEDS_RUNNING | NEEDS_LIVE_NAME | NEEDS_NO_CAPTURE,
    .hangs = "libvirtd or a volume of the VM",
    .prepare = set_mirror_stall_timeout,
    .unmet = report_unmet_precondition,
    .run = run_live_disk_move_action,
};

const struct action_row action_settle = {
    .name = "settle",
    .timeout_s = 60,
    .description = "cleans up after an interrupted live disk copy (the 'mirror' action), and reports which "
                   "disk files the VM uses.",
    .needs = NEEDS_DEFINITION | NEEDS_LOCK | NEEDS_RUNNING | NEEDS_LIVE_NAME,
    .unmet = report_unmet_precondition,
    .run = run_disk_move_cleanup_action,
};
