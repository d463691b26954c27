/*
 * save.c - the source's side of a quick migration (C6, S7): saves a VM's memory to a file. restore.c is
 * the target's side.
 */
#include <glib.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/bounded.h"
#include "base/job.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "volume/volume.h"
#include "disk/state.h"
#include "vm/action.h"
#include "vm/blockers.h"
#include "vm/clock.h"
#include "vm/definition.h"
#include "vm/failed_guest.h"
#include "vm/snapshots.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/last_cycle.h"
#include "move/media.h"
#include "move/precopy.h"
#include "move/rom_check.h"
#include "move/save.h"
#include "move/save_limit.h"
#include "move/save_watch.h"

#define ABORTED_MS 200 /* time for libvirt to roll back an aborted save */
#define CANCEL_MS  5000

static int call_libvirt_save(void *unused)
{
    int rc = virDomainSaveFlags(saving.dom, saving.files.tmp, NULL, 0);

    (void)unused;
    if (rc < 0) {
        (void)snprintf(saving.why, sizeof saving.why, "%s", virt_why());
    }
    return rc;
}

/*
 * Handles a save for which libvirt did not report success. libvirt might have completed it anyway (see
 * vm_state_afterwards()). If the QEMU log gives the save as the reason for QEMU's last exit, the VM has
 * not run since, and the saved state is valid (S7).
 */
static int handle_failed_save(enum job_end end, time_t save_start_time)
{
    enum virt_state state;
    bool saved;

    if (saving.state.was_running && virt_state(saving.dom) == VIRT_PAUSED && !bounded_cancelled()) {
        (void)virDomainResume(saving.dom);
        (void)virt_note_halt(saving.dom, false);
    }
    vm_recheck_blockers_after_failed_move(saving.dom, saving.why);
    state = vm_state_afterwards();
    saved = ending_was(virDomainGetName(saving.dom), "saved", save_start_time);
    if (state != VIRT_ABSENT || !saved || !save_reconnect()) {
        return save_report_failure(end, state);
    }
    return save_commit_and_report();
}

/* Returns the size of a save file with one copy of the memory, at most. */
static unsigned long long vm_memory_bytes(void)
{
    int pid = qemu_find(vm.uuid);
    unsigned long long all = virDomainGetMaxMemory(saving.dom) * 1024ull;
    unsigned long long used = pid > 0 ? qemu_memory(pid) : 0;

    return (used != 0 ? used : all) + all / METER_PAGE_BYTES * METER_EMPTY_PAGE_BYTES;
}

/* Returns true if the save file's volume has `needed_bytes` bytes free, or if its free space is unknown.
 * *room gets the free bytes. A full volume would pause every VM that writes to it. */
static bool has_free_space(unsigned long long needed_bytes, unsigned long long *free_bytes)
{
    g_autofree char *folder = g_path_get_dirname(saving.files.file);

    return volume_check_space(folder, needed_bytes, free_bytes) != RC_REFUSED;
}

static int check_free_space(void)
{
    unsigned long long need = vm_memory_bytes(), room = 0;

    if (has_free_space(need, &room)) {
        return OCF_SUCCESS;
    }
    ocf_say("method_only: yes");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot save VM '%s': its memory needs %s, but '%.*s' has %s free, including %s "
                    "reserved for running VMs; free some space, or use live migration",
                    vm.name, size_text(need).text,
                    (int)(strrchr(saving.files.file, '/') - saving.files.file) + 1, saving.files.file,
                    size_text(room).text, size_text(VOLUME_RESERVE).text);
}

/*
 * Gives up a warm save whose QEMU still exists. Once the file has its final name, the target's QEMU may have
 * opened the disks. The VM then stays paused: the cluster resumes it when the journal has this failure, and
 * the target's claim is released (C6, S8).
 */
static int abandon_warm_save(enum job_end end)
{
    enum virt_state state = vm_state_afterwards();

    if (state == VIRT_PAUSED && !saving.is_renamed && saving.warm.stopped != 0 && save_resume_vm()) {
        state = VIRT_RUNNING;
    }
    if (state == VIRT_RUNNING || state == VIRT_PAUSED) {
        (void)save_invalidate_state();
        (void)unlink(saving.files.file);
    }
    vm_recheck_blockers_after_failed_move(saving.dom, saving.why);
    return save_report_failure(end, state);
}

/* C6: the running VM is given up only for a state that the target's QEMU has accepted. */
static int offer_state_to_target(struct err *e)
{
    if (save_sync_and_checksum(e) != RC_OK || save_commit_files(e) != RC_OK) {
        return e->rc;
    }
    if (saving.warm.needs_target && warm_await_acceptance(e) != RC_OK && qemu_find(vm.uuid) != 0) {
        return e->rc;
    }
    return virt_state(saving.dom) == VIRT_RUNNING
               ? err_set(e, RC_REFUSED, "another program resumed it, so the saved state is outdated (S7)")
               : RC_OK;
}

/* Saves the memory while the target loads it, and while the guest runs if there is space for that. */
static int save_vm_warm(void)
{
    unsigned long long used = vm_memory_bytes(), room = 0;
    struct err e = ERR_INIT;
    long began = monotonic_ms();
    enum job_end end;

    saving.warm = (struct warm){.file = saving.files.tmp,
                                .most = used + used / 2,
                                .until = save_limit_deadline(saving.dom),
                                .needs_target = ocf_bool("needs_target"),
                                .pause_first = ocf_bool("pause_first")};
    if (!saving.warm.pause_first && !has_free_space(saving.warm.most, &room)) {
        ocf_say("cold: the VM must be paused while its memory is saved, because the volume has too little "
                "free space for a live save");
        saving.warm.pause_first = true;
    }
    end = warm_save_running_vm_memory(saving.dom, &saving.live, &saving.warm);
    saving.save_ms = monotonic_ms() - began;
    if (end != JOB_DONE || offer_state_to_target(&e) != RC_OK) {
        (void)snprintf(saving.why, sizeof saving.why, "%s", end != JOB_DONE ? saving.warm.why : e.msg);
        return abandon_warm_save(end != JOB_DONE ? end : JOB_FAILED);
    }
    return save_stop_vm_and_report();
}

/* Whether the target's QEMU can load the state while this one exists. If not, tells the target. */
static bool can_save_warm(void)
{
    struct err e = ERR_INIT;

    if (!ocf_bool("warm") || save_is_precopy() || !saving.state.was_running) {
        return false;
    }
    if (warm_check_live_save_possible(&saving.live, &e) == RC_OK) {
        return true;
    }
    ocf_say("cold: %s", e.msg);
    save_tell_target(false);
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
            ocf_sleep_ms(SAVE_POLL_MS);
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

    save_watch_init(&w.watch, saving.files.tmp);
    watched = pthread_create(&watcher, NULL, run_watch_thread, &w) == 0;
    saving.warm.stopped = saving.state.was_running ? monotonic_ms() : 0;
    end = save_limit_run(saving.dom, &job_libvirt_save, call_libvirt_save, NULL,
                         save_limit_deadline(saving.dom));
    w.ended = true;
    if (watched) {
        (void)pthread_join(watcher, NULL);
    }
    saving.warm.summed = end == JOB_DONE && save_watch_finish(&w.watch, &saving.warm.bytes, &saving.warm.sum);
    save_watch_fini(&w.watch);
    return end;
}

/* Deletes old state files, because a running VM has no saved state (S7). Creates the progress file with
 * this save's ID (the parameter `tag`), so that a retry after a killed agent can tell that the files
 * belong to this save. */
static void reset_save_files(void)
{
    (void)unlink(saving.files.tmp); /* left over from a host crash */
    (void)unlink(saving.files.file);
    (void)unlink(saving.files.meta);
    warm_write_save_status(saving.files.told, GROWING_ON, NULL);
    saving.followed = ocf_bool("warm");
}

static int replicate_last_disk_writes(struct err *e)
{
    return last_cycle_request_and_await(ocf_get("last_cycle"), saving.files.tag, e);
}

/* Runs a pre-copy save. On RC_OK, QEMU has exited and saving.files.tmp holds the VM's memory. */
static int run_precopy(struct precopy *p, struct err *e)
{
    const char *folder = ocf_get("last_cycle");
    int rc = precopy_create_progress_file(p, e);

    rc = rc == RC_OK ? last_cycle_await_replica_catch_up(folder, monotonic_ms() + ocf_left_ms() / 3, e) : rc;
    /* Tag "0": only QEMU's own pause can trigger the last cycle (H1). */
    rc = rc == RC_OK ? last_cycle_write_request_file(folder, "0", e) : rc;
    rc = rc == RC_OK ? precopy_run(p, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    saving.warm = (struct warm){.stopped = p->stopped, .summed = true, .bytes = p->bytes, .sum = p->sum};
    /* For save_recover_interrupted(), if this process is killed. */
    warm_write_save_status(saving.files.told, GROWING_WHOLE, NULL);
    saving.followed = false;
    if (virDomainDestroy(saving.dom) < 0) {
        rc = err_set(e, RC_FAILED, "cannot stop QEMU: %s", virt_why());
    }
    return rc != RC_OK && qemu_wait_end(vm.uuid, CANCEL_MS) != 0 ? rc : RC_OK;
}

static int save_vm_by_precopy(time_t save_start_time)
{
    struct precopy p = {.dom = saving.dom,
                        .live = &saving.live,
                        .file = saving.files.tmp,
                        .tag = strtoull(saving.files.tag, NULL, 10),
                        .until = monotonic_ms() + ocf_left_ms() * 9 / 10,
                        .flush_disks = replicate_last_disk_writes};
    long began = monotonic_ms();
    struct err e = ERR_INIT;
    int rc = run_precopy(&p, &e);

    precopy_mark_ended(&p);
    saving.save_ms = monotonic_ms() - began;
    if (rc == RC_OK) {
        return save_commit_and_report();
    }
    (void)snprintf(saving.why, sizeof saving.why, "%s", e.msg);
    (void)unlink(saving.files.tmp);
    if (virt_state(saving.dom) == VIRT_RUNNING) {
        save_clear_pause_mark();
    }
    saving.state.was_running = !precopy_is_paused_by_operator(saving.dom);
    return handle_failed_save(JOB_FAILED, save_start_time);
}

static int save_vm_cold(time_t save_start_time)
{
    struct err e = ERR_INIT;
    long began = monotonic_ms();
    enum job_end end;

    if (*ocf_get("last_cycle") &&
        last_cycle_pause_vm_and_replicate(saving.dom, ocf_get("last_cycle"), saving.files.tag, &e) != RC_OK) {
        err_wrap(&e, "cannot move VM '%s' to the other site", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    (void)snprintf(saving.why, sizeof saving.why, "cannot start a thread");
    end = save_memory_while_paused();
    saving.save_ms = monotonic_ms() - began;
    return end == JOB_DONE ? save_commit_and_report() : handle_failed_save(end, save_start_time);
}

static int save_domain(void)
{
    enum virt_state state = virt_state(saving.dom);
    struct err e = ERR_INIT;
    time_t since = time(NULL);
    bool is_warm;
    int rc;

    if (guest_has_failed(saving.dom)) {
        return failed_guest_stop(saving.dom);
    }
    if (state != VIRT_RUNNING && state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s' in state %s", vm.name, virt_state_word(state));
    }
    /* A pre-copy save of a paused VM is refused, because recovery from a failed one would resume the VM. */
    if (save_is_precopy() && state == VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot move VM '%s' live to the other site: the VM is paused",
                        vm.name);
    }
    saving.state.was_running = state == VIRT_RUNNING;
    /* Record the disks' fingerprints (state.h) now, so that a disk for which that is impossible is found
     * before the VM stops. */
    if (virt_check_no_job(saving.dom, &e) != RC_OK || vm_parse_live(saving.dom, &saving.live, &e) != RC_OK ||
        state_look_at_disks(&saving.live, &saving.state, &e) != RC_OK ||
        snapshots_save_metadata(saving.dom, &e) != RC_OK) {
        err_wrap(&e, "cannot save VM '%s'", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    rc = vm_check_no_migration_blockers(&saving.live); /* S7: never write a state that no node can restore */
    rc = rc == OCF_SUCCESS ? check_free_space() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    reset_save_files();
    is_warm = can_save_warm();
    /* C6: without a target that accepts the state, at least this host must be able to restore it. */
    if (!(is_warm && ocf_bool("needs_target")) &&
        rom_check_files_still_fit(saving.dom, &saving.live, &e) != RC_OK) {
        save_tell_target(false);
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; reboot it first: clusterctl vm reboot %s",
                        vm.name, e.msg, vm.name);
    }
    if (is_warm) {
        return save_vm_warm();
    }
    return save_is_precopy() ? save_vm_by_precopy(since) : save_vm_cold(since);
}

/* Deletes the progress file after a failure, unless the target node is reading the save as it is written
 * (warm.h) and must still learn of the failure. */
static void delete_progress_file_unless_needed(void)
{
    if (!ocf_bool("warm") || save_is_precopy()) {
        (void)unlink(saving.files.told);
    }
}

static int start_or_recover_save(struct action *a)
{
    if (save_was_started()) {
        return save_recover_interrupted();
    }
    if (a->dom == NULL) {
        return action_report_unmet_precondition(a, UNMET_RUNNING);
    }
    if (ocf_bool("again")) { /* a rerun must not start the save (C2) */
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': the agent was killed before the save started",
                        vm.name);
    }
    (void)vm_adopt(saving.dom);
    clock_note_offset(saving.dom);
    vm_report_final_changes(saving.dom);
    media_make_optional(saving.dom);
    return save_domain();
}

static int run_save(struct action *a)
{
    int rc;

    saving.conn = a->conn;
    saving.dom = a->dom;
    rc = start_or_recover_save(a);
    a->conn = saving.conn;
    if (rc == OCF_SUCCESS) {
        vm_say_gone(a->conn);
    } else {
        delete_progress_file_unless_needed();
    }
    domain_fini(&saving.live);
    state_fini(&saving.state);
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
    if (save_was_started() && virt_find(conn, vm.uuid, &dom) > 0 && save_abort_own(dom)) {
        ocf_sleep_ms(ABORTED_MS);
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
    return save_files_init(&saving.files);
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
    .needs = NEEDS_IMAGE_GUARD | NEEDS_IMAGE_WATCH | NEEDS_UUID | NEEDS_LAUNCHER | NEEDS_NO_PENDING_STOP |
             NEEDS_AWAKE_GUEST | NEEDS_LOCK | NEEDS_DOMAIN | NEEDS_LIVE_NAME | NEEDS_NO_CAPTURE,
    .params = {"state_file", "tag"},
    .prepare = prepare_save,
    .unmet = handle_unmet_save_precondition,
    .run = run_save,
    .finish = abort_live_save_if_failed,
};
