/* save_state.c - makes the files of a save a valid saved state, or withdraws them (S7). */
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "vm/vm.h"
#include "move/precopy.h"
#include "move/save.h"
#include "move/save_limit.h"

struct saving saving;

bool save_is_precopy(void)
{
    return ocf_bool("warm") && *ocf_get("last_cycle") != '\0';
}

void save_tell_target(bool save_complete)
{
    if (saving.followed) {
        warm_write_save_status(saving.files.told, save_complete ? GROWING_WHOLE : GROWING_GIVEN_UP,
                               save_complete ? &saving.state : NULL);
    }
    saving.followed = false;
}

/* Whether the save's directory is read-only, or its file system has no free inodes. */
static bool no_file_can_be_created(void)
{
    g_autofree char *directory = g_path_get_dirname(saving.files.file);
    struct statvfs fs;

    return access(directory, W_OK) < 0 ||
           (statvfs(directory, &fs) == 0 && fs.f_files != 0 && fs.f_ffree == 0);
}

int save_report_failure(enum job_end end, enum virt_state state)
{
    if (state == VIRT_RUNNING && (end == JOB_TIMED_OUT || no_file_can_be_created())) {
        ocf_say("method_only: yes");
    }
    if (state == VIRT_RUNNING || state == VIRT_PAUSED) {
        (void)unlink(
            saving.files.tmp); /* in other VM states, the file might be the only copy of the memory */
    }
    save_tell_target(false);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; its state on this host is now %s", vm.name,
                    end == JOB_TIMED_OUT   ? save_limit_why_aborted()
                    : end == JOB_CANCELLED ? "the operation was cancelled"
                                           : saving.why,
                    virt_state_word(state));
}

bool save_resume_vm(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    return virt_find(saving.conn, vm.uuid, &dom) > 0 &&
           !(save_is_precopy() && precopy_is_paused_by_operator(dom)) && virDomainResume(dom) == 0;
}

void save_clear_pause_mark(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (virt_find(saving.conn, vm.uuid, &dom) > 0) {
        (void)virt_note_halt(dom, false);
    }
}

bool save_invalidate_state(void)
{
    struct err e = ERR_INIT;

    return (unlink(saving.files.meta) == 0 || errno == ENOENT || errno == EISDIR) &&
           files_sync_folder(saving.files.meta, &e) == RC_OK;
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
    bool runs = saving.state.was_running;

    save_tell_target(false);
    if (virDomainRestoreFlags(saving.conn, memory_file, NULL, VIR_DOMAIN_SAVE_PAUSED) < 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': %s; restarting it from its saved memory also failed: %s; the "
                        "saved memory in '%s' may be damaged; inspect that file, or cold boot the VM",
                        vm.name, e->msg, virt_why(), memory_file);
    }
    runs = save_invalidate_state() && runs && !bounded_cancelled() && save_resume_vm();
    (void)unlink(memory_file);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; the VM is %s%s", vm.name, e->msg,
                    runs ? "running" : "paused", runs == saving.state.was_running ? " as before" : "");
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

int save_sync_and_checksum(struct err *e)
{
    long t = monotonic_ms();
    int rc = sync_file(saving.files.tmp, e);

    saving.fsync_ms = monotonic_ms() - t;
    t = monotonic_ms();
    if (saving.warm.summed) { /* the checksum was computed during the save */
        saving.state.bytes = saving.warm.bytes;
        saving.state.checksum = saving.warm.sum;
    } else if (rc == RC_OK) {
        rc = state_checksum(saving.files.tmp, &saving.state.bytes, &saving.state.checksum, e);
    }
    saving.checksum_ms = monotonic_ms() - t;
    return rc;
}

int save_await_qemu_exit(struct err *e)
{
    return qemu_wait_end(vm.uuid, ocf_left_ms()) == 0
               ? RC_OK
               : err_set(e, RC_FAILED, "the QEMU process has not exited (C4)");
}

static int write_save_metadata(struct err *e)
{
    time_t now = time(NULL);
    struct tm tm;

    (void)strftime(saving.state.time, sizeof saving.state.time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
    (void)snprintf(saving.state.tag, sizeof saving.state.tag, "%s", saving.files.tag);
    memcpy(saving.state.uuid, vm.uuid, sizeof saving.state.uuid);
    return state_write(saving.files.meta, &saving.state, e);
}

int save_commit_files(struct err *e)
{
    long t = monotonic_ms();

    saving.state.n_disks = 0;
    if (state_look_at_disks(&saving.live, &saving.state, e) != RC_OK || check_not_cancelled(e) != RC_OK) {
        return e->rc;
    }
    if (rename(saving.files.tmp, saving.files.file) < 0) {
        return err_set(e, RC_IO, "cannot rename '%s': %s", saving.files.tmp, strerror(errno));
    }
    saving.is_renamed = true;
    /* Check for cancellation last: the storage may have stalled so long that clusterd no longer waits for
     * this state (S7). */
    if (write_save_metadata(e) != RC_OK || check_not_cancelled(e) != RC_OK) {
        return e->rc;
    }
    save_tell_target(true);
    saving.fsync_ms += monotonic_ms() - t;
    return RC_OK;
}

int save_report_state(void)
{
    char still[40];

    (void)snprintf(still, sizeof still, " still_ms=%ld", monotonic_ms() - saving.warm.stopped);
    ocf_say("saved: bytes=%llu save_ms=%ld fsync_ms=%ld checksum_ms=%ld%s",
            (unsigned long long)saving.state.bytes, saving.save_ms, saving.fsync_ms, saving.checksum_ms,
            saving.warm.stopped != 0 ? still : "");
    return OCF_SUCCESS;
}

int save_commit_and_report(void)
{
    struct err e = ERR_INIT;

    if (save_sync_and_checksum(&e) != RC_OK || save_await_qemu_exit(&e) != RC_OK ||
        save_commit_files(&e) != RC_OK) {
        return restore_vm_after_failed_save(&e, saving.is_renamed ? saving.files.file : saving.files.tmp);
    }
    return save_report_state();
}

bool save_reconnect(void)
{
    virConnectPtr conn;

    if (vm_open(&conn) != OCF_SUCCESS) {
        return false;
    }
    (void)virConnectClose(saving.conn);
    saving.conn = conn;
    return true;
}

int save_stop_vm_and_report(void)
{
    struct err e = ERR_INIT;

    if (virDomainDestroy(saving.dom) < 0) {
        qemu_signal(vm.uuid, SIGKILL);
        if (vm_state_afterwards() == VIRT_ABSENT) {
            (void)save_reconnect();
        }
    }
    if (save_await_qemu_exit(&e) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s' was saved, but %s", vm.name, e.msg);
    }
    return save_report_state();
}
