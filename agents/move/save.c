/*
 * save.c - the source's side of a quick migration (C6, S7): saves a VM's memory to a file. restore.c is
 * the target's side.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/job.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "volume/volume.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "vm/action.h"
#include "vm/blockers.h"
#include "vm/definition.h"
#include "vm/failed_guest.h"
#include "vm/snapshots.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/last_cycle.h"
#include "move/media.h"
#include "move/precopy.h"
#include "move/save_files.h"
#include "move/save_limit.h"
#include "move/save_watch.h"
#include "move/warm.h"

#define ABORTED_MS   200 /* time for libvirt to roll back an aborted save */
#define CANCEL_MS    5000
#define POLL_MS      10
#define CLOCK_SKEW_S 5 /* between the file servers of a disk and of the save file */

/* ---- saving ---- */

static struct save_files files;

static struct {
    virConnectPtr conn; /* handle_failed_save() can replace this connection */
    virDomainPtr dom;
    struct domain live; /* the live XML, including the backing chains */
    struct state state;
    struct warm warm;
    bool followed; /* the target reads the file during the save, and awaits the result */
    long save_ms, fsync_ms, checksum_ms;
    char why[512];
    bool stored;        /* commit_saved_state_files() has run */
    const char *failed; /* if commit_saved_state_files() failed: the path of the memory file */
    struct err error;
} s;

/* Returns true if the memory is sent to another site while the guest runs (precopy.h). */
static bool is_precopy_save(void)
{
    return ocf_bool("warm") && *ocf_get("last_cycle") != '\0';
}

static int call_libvirt_save(void *unused)
{
    int rc = virDomainSaveFlags(s.dom, files.tmp, NULL, 0);

    (void)unused;
    if (rc < 0) {
        (void)snprintf(s.why, sizeof s.why, "%s", virt_why());
    }
    return rc;
}

static void tell_target_node_save_result(bool save_complete)
{
    if (s.followed) {
        warm_write_save_status(files.told, save_complete ? GROWING_WHOLE : GROWING_GIVEN_UP,
                               save_complete ? &s.state : NULL);
    }
    s.followed = false;
}

/* Reports a failed save without restoring the VM from the save file. Normally the VM still exists and has
 * been resumed. */
static int report_failed_save_without_restoring(enum job_end end, enum virt_state state)
{
    if (state == VIRT_RUNNING || state == VIRT_PAUSED) {
        (void)unlink(files.tmp); /* in other VM states, the file might be the only copy of the memory */
    }
    tell_target_node_save_result(false);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; its state on this host is now %s", vm.name,
                    end == JOB_TIMED_OUT   ? save_limit_why_aborted()
                    : end == JOB_CANCELLED ? "the operation was cancelled"
                                           : s.why,
                    virt_state_word(state));
}

/* Resumes the VM, unless an operator paused it during a pre-copy. Looks the VM up again, because the
 * connection may have been replaced. */
static bool resume_vm(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    return virt_find(s.conn, vm.uuid, &dom) > 0 &&
           !(is_precopy_save() && precopy_is_paused_by_operator(dom)) && virDomainResume(dom) == 0;
}

/* Clears the note in the domain that says clusterd paused the VM, so that a later pause by someone else is
 * not mistaken for clusterd's (W5). */
static void clear_paused_by_cluster_mark(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (virt_find(s.conn, vm.uuid, &dom) > 0) {
        (void)virt_note_halt(dom, false);
    }
}

/* Deletes the .meta file durably, because a VM that keeps running must not have a valid saved state, even
 * after a host crash (S7). */
static bool invalidate_saved_state(void)
{
    struct err e = ERR_INIT;

    return (unlink(files.meta) == 0 || errno == ENOENT || errno == EISDIR) &&
           files_sync_folder(files.meta, &e) == RC_OK;
}

/*
 * Handles a failure after QEMU has exited: restores the VM on this host from the file just written, under
 * the same lock and claim. The file is then deleted, so the state is restored only once.
 *
 * If the save was cancelled, the node might have lost quorum (S2), so the VM stays paused until the
 * cluster decides to resume it. Otherwise it is resumed if it was running.
 */
static int restore_vm_after_failed_save(const struct err *e, const char *memory_file)
{
    bool runs = s.state.was_running;

    tell_target_node_save_result(false);
    if (virDomainRestoreFlags(s.conn, memory_file, NULL, VIR_DOMAIN_SAVE_PAUSED) < 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': %s; restarting it from its saved memory also failed: %s; the "
                        "saved memory in '%s' may be damaged; inspect that file, or cold boot the VM",
                        vm.name, e->msg, virt_why(), memory_file);
    }
    runs = invalidate_saved_state() && runs && !bounded_cancelled() && resume_vm();
    (void)unlink(memory_file);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; the VM is %s%s", vm.name, e->msg,
                    runs ? "running" : "paused", runs == s.state.was_running ? " as before" : "");
}

static int sync_file(const char *path, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd >= 0 && fsync(fd) == 0 ? RC_OK
                                     : err_set(e, RC_IO, "cannot sync '%s': %s", path, strerror(errno));
}

static int check_not_cancelled(struct err *e)
{
    return bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled or timed out") : RC_OK;
}

/* Syncs and checksums the temporary save file, and waits for QEMU to exit. Then records a fingerprint of
 * each disk, with which `restore` detects later changes to it. */
static int sync_save_and_fingerprint_disks(struct err *e)
{
    long t = ocf_now_ms();
    int rc = sync_file(files.tmp, e);

    s.fsync_ms = ocf_now_ms() - t;
    t = ocf_now_ms();
    if (s.warm.summed) { /* the checksum was computed during the save */
        s.state.bytes = s.warm.bytes;
        s.state.checksum = s.warm.sum;
    } else if (rc == RC_OK) {
        rc = state_checksum(files.tmp, &s.state.bytes, &s.state.checksum, e);
    }
    s.checksum_ms = ocf_now_ms() - t;
    if (rc == RC_OK && qemu_wait_end(vm.uuid, ocf_left_ms()) != 0) {
        rc = err_set(e, RC_FAILED, "the QEMU process has not exited (C4)");
    }
    if (rc == RC_OK) {
        s.state.n_disks = 0;
        rc = state_look_at_disks(&s.live, &s.state, e);
    }
    return rc == RC_OK ? check_not_cancelled(e) : rc;
}

static int write_save_metadata(struct err *e)
{
    time_t now = time(NULL);
    struct tm tm;

    (void)strftime(s.state.time, sizeof s.state.time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
    (void)snprintf(s.state.tag, sizeof s.state.tag, "%s", files.tag);
    memcpy(s.state.uuid, vm.uuid, sizeof s.state.uuid);
    return state_write(files.meta, &s.state, e);
}

/*
 * Renames the state file to its final name, then writes the .meta file. files_replace() syncs the
 * directory, which makes both names durable. A crash in between leaves a mismatched pair, which `restore`
 * refuses.
 */
static void commit_saved_state_files(void)
{
    long t;

    s.stored = true;
    s.failed = files.tmp;
    if (sync_save_and_fingerprint_disks(&s.error) != RC_OK) {
        return;
    }
    t = ocf_now_ms();
    if (rename(files.tmp, files.file) < 0) {
        (void)err_set(&s.error, RC_IO, "cannot rename '%s': %s", files.tmp, strerror(errno));
        return;
    }
    s.failed = files.file;
    /* Check for cancellation last: the storage may have stalled so long that clusterd no longer waits for
     * this state (S7). */
    if (write_save_metadata(&s.error) != RC_OK || check_not_cancelled(&s.error) != RC_OK) {
        return;
    }
    s.failed = NULL;
    tell_target_node_save_result(true);
    s.fsync_ms += ocf_now_ms() - t;
}

/* After libvirt has finished with the VM, commits the save files and prints the result. If the commit
 * fails, restores the VM on this host. */
static int commit_and_report_saved_state(void)
{
    char still[40];

    if (!s.stored) {
        commit_saved_state_files();
    }
    if (s.failed != NULL) {
        return restore_vm_after_failed_save(&s.error, s.failed);
    }
    (void)snprintf(still, sizeof still, " still_ms=%ld", ocf_now_ms() - s.warm.stopped);
    ocf_say("saved: bytes=%llu save_ms=%ld fsync_ms=%ld checksum_ms=%ld%s", (unsigned long long)s.state.bytes,
            s.save_ms, s.fsync_ms, s.checksum_ms, s.warm.stopped != 0 ? still : "");
    return OCF_SUCCESS;
}

/*
 * Handles a save for which libvirt did not report success. libvirt might have completed it anyway (see
 * vm_state_afterwards()). If the QEMU log gives the save as the reason for QEMU's last exit, the VM has
 * not run since, and the saved state is valid (S7).
 */
static int handle_failed_save(enum job_end end, time_t save_start_time)
{
    AUTO_DOMAIN virDomainPtr defined = NULL;
    enum virt_state state;
    virConnectPtr conn;
    bool saved;

    if (s.state.was_running && virt_state(s.dom) == VIRT_PAUSED && !bounded_cancelled()) {
        (void)virDomainResume(s.dom);
        (void)virt_note_halt(s.dom, false);
    }
    vm_recheck_blockers_after_failed_move(s.dom, s.why);
    state = vm_state_afterwards();
    /* Trust s.warm.complete before the QEMU log, because a restarted libvirtd logs a second exit reason
     * after the real one. */
    saved = s.warm.complete || ending_was(virDomainGetName(s.dom),
                                          s.warm.until != 0 ? "from snapshot" : "saved", save_start_time);
    if (state != VIRT_ABSENT || !saved || vm_open(&conn) != OCF_SUCCESS) {
        return report_failed_save_without_restoring(end, state);
    }
    (void)virConnectClose(s.conn);
    s.conn = conn;
    defined = virDomainLookupByUUIDString(conn, vm.uuid);
    if (defined != NULL) { /* undefine the domain: warm.c defines it only temporarily (S1) */
        (void)vm_adopt(defined);
    }
    return commit_and_report_saved_state();
}

/* ---- recovering a save whose agent and child processes were killed ---- */

/* Returns true if an earlier run of this job created the progress file. */
static bool save_was_started(void)
{
    struct growing g;

    return growing_read_progress(files.told, &g, NULL) == RC_OK && strcmp(g.tag, files.tag) == 0;
}

/* Returns true if an earlier run of this job already wrote the .meta file. */
static bool was_save_metadata_written(void)
{
    return state_read(files.meta, &s.state, NULL) == RC_OK && strcmp(s.state.tag, files.tag) == 0 &&
           strcmp(s.state.uuid, vm.uuid) == 0;
}

static bool was_save_completed(void)
{
    struct growing g;

    return is_precopy_save()
               ? growing_read_progress(files.told, &g, NULL) == RC_OK && g.is == GROWING_WHOLE
               : ending_was(s.live.name, "from snapshot", 0) || ending_was(s.live.name, "saved", 0);
}

/*
 * S7: the disks' fingerprints are recorded only now, possibly long after the save. So this refuses an image
 * that was modified after the save file, for example because somebody ran the VM without the cluster.
 */
static int check_images_older_than_save_file(struct err *e)
{
    struct stat saved, image;

    if (stat(files.tmp, &saved) < 0) {
        return err_set(e, RC_IO, "cannot access '%s': %s", files.tmp, strerror(errno));
    }
    for (size_t i = 0; i < s.live.n_disks; i++) {
        const struct domain_disk *disk = &s.live.disks[i];

        if (disk->writable && stat(disk->source, &image) == 0 && S_ISREG(image.st_mode) &&
            image.st_mtime > saved.st_mtime + CLOCK_SKEW_S) {
            return err_set(e, RC_REFUSED, "disk '%s' was modified after the save", disk->source);
        }
    }
    return RC_OK;
}

/* Reads the domain XML from the save file into s.live, and checks that the save completed. Two things show
 * that: libvirt refuses to read an incomplete file, and the QEMU log says why QEMU exited. */
static int read_saved_xml_and_check_complete(struct err *e)
{
    AUTO_FREE char *xml = NULL;
    int rc;

    if (access(files.tmp, F_OK) < 0) {
        (void)rename(files.file, files.tmp); /* undo the rename by a run that wrote no .meta file */
    }
    xml = virDomainSaveImageGetXMLDesc(s.conn, files.tmp, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (xml == NULL) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    rc = domain_parse(xml, strlen(xml), "the domain XML in the saved state", &s.live, e);
    if (rc == RC_OK && !was_save_completed()) {
        rc = err_set(e, RC_REFUSED, "the QEMU log does not show that the save completed");
    }
    rc = rc == RC_OK ? check_images_older_than_save_file(e) : rc;
    return rc == RC_OK ? domain_add_backing_chains(&s.live) : rc;
}

static int recover_save_after_qemu_exit(void)
{
    struct err e = ERR_INIT;

    if (was_save_metadata_written()) { /* too late to abort: the target might have loaded it all */
        tell_target_node_save_result(true);
        ocf_say("saved: an earlier attempt had already saved the VM before the agent was killed");
        return OCF_SUCCESS;
    }
    if (read_saved_xml_and_check_complete(&e) != RC_OK) {
        tell_target_node_save_result(false);
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': the agent was killed and left an incomplete saved state: %s",
                        vm.name, e.msg);
    }
    /* Only a save with the parameter `warm` is known to have begun with a running VM. After any other
     * save, clusterd decides whether to resume the VM. */
    s.state.was_running = ocf_bool("warm");
    return commit_and_report_saved_state();
}

/* Aborts libvirt's job, if it is still running, and waits for it to end. */
static void abort_libvirt_job(virDomainPtr dom)
{
    long until = ocf_now_ms() + ocf_left_ms() / 2;
    virDomainJobInfo job;

    while (virDomainGetJobInfo(dom, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE && ocf_now_ms() < until) {
        (void)virDomainAbortJob(dom);
        ocf_sleep_ms(POLL_MS);
    }
    if (is_precopy_save()) { /* done last, because a libvirt job blocks QMP commands */
        precopy_cancel(dom);
    }
}

/* Recovers from an interrupted save when the VM still exists: deletes the save's files, and resumes the VM
 * if the parameter `warm` (save while the guest runs) is set. */
static int abandon_interrupted_save(enum virt_state state)
{
    bool runs = invalidate_saved_state() &&
                (state == VIRT_RUNNING || (ocf_bool("warm") && !bounded_cancelled() && resume_vm()));

    (void)unlink(files.tmp);
    (void)unlink(files.file);
    tell_target_node_save_result(false);
    if (runs && is_precopy_save()) {
        clear_paused_by_cluster_mark();
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                    vm.name, runs ? "running, as before" : virt_state_word(state));
}

/* Recovers a save that libvirt continued after the agent was killed. If the VM still exists, the save is
 * abandoned. Otherwise its files are committed and the save is reported as successful. */
static int recover_interrupted_save(void)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(s.conn, vm.uuid);
    enum virt_state state = VIRT_ABSENT;

    s.followed = ocf_bool("warm");
    if (dom != NULL) { /* this might be just the temporary definition that warm.c creates (S1) */
        abort_libvirt_job(dom);
        state = vm_state_afterwards();
        (void)vm_adopt(dom);
    }
    if (state == VIRT_ABSENT) {
        return recover_save_after_qemu_exit();
    }
    return state == VIRT_RUNNING || state == VIRT_PAUSED
               ? abandon_interrupted_save(state)
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                          vm.name, virt_state_word(state));
}

/* ---- running a new save ---- */

/* Returns the size of a save file with one copy of the memory, at most. */
static unsigned long long vm_memory_bytes(void)
{
    int pid = qemu_find(vm.uuid);
    unsigned long long all = virDomainGetMaxMemory(s.dom) * 1024ull;
    unsigned long long used = pid > 0 ? qemu_memory(pid) : 0;

    return (used != 0 ? used : all) + all / METER_PAGE_BYTES * METER_EMPTY_PAGE_BYTES;
}

/* Returns true if the save file's volume has `needed_bytes` bytes free, or if its free space is unknown.
 * *room gets the free bytes. A full volume would pause every VM that writes to it. */
static bool has_free_space(unsigned long long needed_bytes, unsigned long long *free_bytes)
{
    char folder[PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(files.file, '/') - files.file) + 1,
                   files.file);
    return volume_check_space(folder, needed_bytes, free_bytes) != RC_REFUSED;
}

static int check_free_space(void)
{
    unsigned long long need = vm_memory_bytes(), room = 0;

    return has_free_space(need, &room)
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot save VM '%s': its memory needs %s, but '%.*s' has %s free, including %s "
                          "reserved for running VMs; free some space, or use live migration",
                          vm.name, size_text(need).text, (int)(strrchr(files.file, '/') - files.file) + 1,
                          files.file, size_text(room).text, size_text(VOLUME_RESERVE).text);
}

/* Returns true if it is possible that QEMU has exited. The file might then hold the only copy of the
 * memory. */
static bool qemu_has_possibly_exited(void)
{
    enum virt_state state = virt_state(s.dom);

    return state == VIRT_ABSENT || state == VIRT_UNKNOWN;
}

/*
 * Saves the memory while the guest runs. Returns false if the caller must fall back to an ordinary (cold)
 * save; the VM is then unchanged.
 */
static bool save_memory_while_running(enum job_end *end)
{
    unsigned long long used = vm_memory_bytes(), room = 0;
    struct err e = ERR_INIT;
    int rc = warm_check_live_save_possible(&s.live, &e);

    s.warm = (struct warm){.file = files.tmp, .most = used + used / 2, .saved = commit_saved_state_files};
    s.warm.until = save_limit_deadline(s.dom);
    if (ocf_bool("pause_first")) {
        s.warm.pause_first = true;
        s.warm.most = used;
    }
    if (rc == RC_OK && !has_free_space(s.warm.most, &room)) {
        rc = err_set(&e, RC_REFUSED,
                     "the VM must be paused while its memory is saved, because the volume has too little "
                     "free space for a live save");
    }
    if (rc == RC_OK) {
        *end = warm_save_running_vm_memory(s.dom, &s.live, &s.warm);
        (void)snprintf(s.why, sizeof s.why, "%s", s.warm.why);
        if (*end != JOB_FAILED || s.warm.complete || qemu_has_possibly_exited()) {
            return true;
        }
        (void)err_set(&e, RC_FAILED, "%s", s.warm.why);
    }
    ocf_say("cold: %s", e.msg);
    s.warm.until = 0; /* makes handle_failed_save() expect the log line of an ordinary, paused save */
    tell_target_node_save_result(false);
    (void)unlink(files.tmp);
    return false;
}

struct watched_save {
    struct save_watch watch;
    atomic_bool ended;
};

static void *run_watch_thread(void *arg)
{
    struct watched_save *w = arg;

    while (!w->ended) {
        if (!save_watch_advance(&w->watch, true)) {
            ocf_sleep_ms(POLL_MS);
        }
    }
    return NULL;
}

/* An ordinary (cold) save, for which libvirt pauses the guest. */
static enum job_end save_memory_while_paused(void)
{
    struct watched_save w = {.ended = false};
    enum job_end end;
    pthread_t watcher;
    bool watched;

    save_watch_init(&w.watch, files.tmp);
    watched = pthread_create(&watcher, NULL, run_watch_thread, &w) == 0;
    s.warm.stopped = s.state.was_running ? ocf_now_ms() : 0;
    end = save_limit_run(s.dom, call_libvirt_save, save_limit_deadline(s.dom));
    w.ended = true;
    if (watched) {
        (void)pthread_join(watcher, NULL);
    }
    s.warm.summed = end == JOB_DONE && save_watch_finish(&w.watch, &s.warm.bytes, &s.warm.sum);
    save_watch_fini(&w.watch);
    return end;
}

/* Deletes old state files, because a running VM has no saved state (S7). Creates the progress file with
 * this save's ID (the parameter `tag`), so that a retry after a killed agent can tell that the files
 * belong to this save. */
static void reset_save_files(void)
{
    (void)unlink(files.tmp); /* left over from a host crash */
    (void)unlink(files.file);
    (void)unlink(files.meta);
    warm_write_save_status(files.told, GROWING_ON, NULL);
    s.followed = ocf_bool("warm");
}

static int replicate_last_disk_writes(struct err *e)
{
    return last_cycle_request_and_await(ocf_get("last_cycle"), files.tag, e);
}

/* Runs a pre-copy save. On RC_OK, QEMU has exited and files.tmp holds the VM's memory. */
static int run_precopy(struct precopy *p, struct err *e)
{
    const char *folder = ocf_get("last_cycle");
    int rc = precopy_create_progress_file(p, e);

    rc = rc == RC_OK ? last_cycle_await_replica_catch_up(folder, ocf_now_ms() + ocf_left_ms() / 3, e) : rc;
    /* Tag "0": only QEMU's own pause can trigger the last cycle (H1). */
    rc = rc == RC_OK ? last_cycle_write_request_file(folder, "0", e) : rc;
    rc = rc == RC_OK ? precopy_run(p, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    s.warm = (struct warm){.stopped = p->stopped, .summed = true, .bytes = p->bytes, .sum = p->sum};
    /* For recover_interrupted_save(), if this process is killed. */
    warm_write_save_status(files.told, GROWING_WHOLE, NULL);
    s.followed = false;
    if (virDomainDestroy(s.dom) < 0) {
        rc = err_set(e, RC_FAILED, "cannot stop QEMU: %s", virt_why());
    }
    return rc != RC_OK && qemu_wait_end(vm.uuid, CANCEL_MS) != 0 ? rc : RC_OK;
}

static int save_vm_by_precopy(time_t save_start_time)
{
    struct precopy p = {.dom = s.dom,
                        .live = &s.live,
                        .file = files.tmp,
                        .tag = strtoull(files.tag, NULL, 10),
                        .until = ocf_now_ms() + ocf_left_ms() * 9 / 10,
                        .flush_disks = replicate_last_disk_writes};
    long began = ocf_now_ms();
    struct err e = ERR_INIT;
    int rc = run_precopy(&p, &e);

    precopy_mark_ended(&p);
    s.save_ms = ocf_now_ms() - began;
    if (rc == RC_OK) {
        return commit_and_report_saved_state();
    }
    (void)snprintf(s.why, sizeof s.why, "%s", e.msg);
    (void)unlink(files.tmp);
    if (virt_state(s.dom) == VIRT_RUNNING) {
        clear_paused_by_cluster_mark();
    }
    s.state.was_running = !precopy_is_paused_by_operator(s.dom);
    return handle_failed_save(JOB_FAILED, save_start_time);
}

static int save_domain(void)
{
    enum virt_state state = virt_state(s.dom);
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    time_t since = time(NULL);
    enum job_end end;
    int rc;

    if (guest_has_failed(s.dom)) {
        return failed_guest_stop(s.dom);
    }
    if (state != VIRT_RUNNING && state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s' in state %s", vm.name, virt_state_word(state));
    }
    /* A pre-copy save of a paused VM is refused, because recovery from a failed one would resume the VM. */
    if (is_precopy_save() && state == VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot move VM '%s' live to the other site: the VM is paused",
                        vm.name);
    }
    s.state.was_running = state == VIRT_RUNNING;
    /* Record the disks' fingerprints (state.h) now, so that a disk for which that is impossible is found
     * before the VM stops. */
    if (vm_parse_live(s.dom, &s.live, &e) != RC_OK || state_look_at_disks(&s.live, &s.state, &e) != RC_OK ||
        snapshots_save_metadata(s.dom, &e) != RC_OK) {
        err_wrap(&e, "cannot save VM '%s'", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    rc = vm_check_no_migration_blockers(&s.live); /* S7: never write a state that no node can restore */
    rc = rc == OCF_SUCCESS ? check_free_space() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    reset_save_files();
    if (is_precopy_save()) {
        return save_vm_by_precopy(since);
    }
    if (*ocf_get("last_cycle") &&
        last_cycle_pause_vm_and_replicate(s.dom, ocf_get("last_cycle"), files.tag, &e) != RC_OK) {
        err_wrap(&e, "cannot move VM '%s' to the other site", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    (void)snprintf(s.why, sizeof s.why, "cannot start a thread");
    if (!ocf_bool("warm") || !s.state.was_running || !save_memory_while_running(&end)) {
        end = save_memory_while_paused();
    }
    s.save_ms = ocf_now_ms() - began;
    return end == JOB_DONE ? commit_and_report_saved_state() : handle_failed_save(end, since);
}

/* Deletes the progress file after a failure, unless the target node is reading the save as it is written
 * (warm.h) and must still learn of the failure. */
static void delete_progress_file_unless_needed(void)
{
    if (!ocf_bool("warm") || is_precopy_save()) {
        (void)unlink(files.told);
    }
}

static int start_or_recover_save(struct action *a)
{
    if (save_was_started()) {
        return recover_interrupted_save();
    }
    if (a->dom == NULL) {
        return action_report_unmet_precondition(a, UNMET_RUNNING);
    }
    if (ocf_bool("again")) { /* a rerun must not start the save (C2) */
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': the agent was killed before the save started",
                        vm.name);
    }
    (void)vm_adopt(s.dom);
    vm_report_final_changes(s.dom);
    media_make_optional(s.dom);
    return save_domain();
}

static int run_save(struct action *a)
{
    int rc;

    s.conn = a->conn;
    s.dom = a->dom;
    rc = start_or_recover_save(a);
    a->conn = s.conn;
    if (rc == OCF_SUCCESS) {
        vm_say_gone(a->conn);
    } else {
        delete_progress_file_unless_needed();
    }
    domain_fini(&s.live);
    state_fini(&s.state);
    return rc;
}

static int handle_unmet_save_precondition(struct action *a, enum action_unmet precondition)
{
    int rc = action_report_unmet_precondition(a, precondition);

    if (precondition == UNMET_LOOKUP) {
        delete_progress_file_unless_needed();
    }
    return rc;
}

/*
 * Aborts libvirt's save, so that the VM keeps running. libvirt continues a save after its caller is
 * killed, and the VM would stop with its memory in a file that the cluster does not know of (S7).
 */
static int abort_orphaned_save(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (vm_open(&conn) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    if (virt_find(conn, vm.uuid, &dom) > 0) {
        if (virDomainAbortJob(dom) == 0) {
            ocf_sleep_ms(ABORTED_MS);
        } else if (is_precopy_save()) {
            precopy_cancel(dom);
        }
        (void)vm_adopt(dom);
    }
    return OCF_SUCCESS;
}

static void abort_live_save_if_failed(struct action *a, int rc)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;

    (void)a;
    if (rc != OCF_SUCCESS && ocf_bool("warm")) {
        (void)bounded_ask(abort_orphaned_save, CANCEL_MS, &said);
    }
}

static int prepare_save(struct action *a)
{
    (void)a;
    return save_files_init(&files);
}

/* The action requires clusterd to stay running (NEEDS_LAUNCHER). If clusterd exits, the save is cancelled
 * and the VM keeps running, because a saved state that clusterd never learns of would never be restored
 * (S7). */
const struct action_row action_save = {
    .name = "save",
    .timeout_s = 600,
    .description =
        "writes the VM's memory to state_file and stops the VM. After a failure the VM keeps running. "
        "Refused if the file would fill the volume, because that would pause all VMs on it.",
    .needs = NEEDS_IMAGE_GUARD | NEEDS_UUID | NEEDS_LAUNCHER | NEEDS_NO_PENDING_STOP | NEEDS_AWAKE_GUEST |
             NEEDS_LOCK | NEEDS_DOMAIN | NEEDS_LIVE_NAME | NEEDS_NO_CAPTURE,
    .params = {"state_file", "tag"},
    .prepare = prepare_save,
    .unmet = handle_unmet_save_precondition,
    .run = run_save,
    .finish = abort_live_save_if_failed,
};
