/* The actions on a VM between its start and its stop: resume, pause, reset and wake. */
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <libvirt/libvirt-qemu.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files.h"
#include "common/clock.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "domain/domain.h"
#include "vm/action.h"
#include "vm/clock.h"
#include "vm/definition.h"
#include "vm/failed_guest.h"
#include "vm/image_marks.h"
#include "vm/images.h"
#include "vm/reopen.h"
#include "vm/snapshots.h"
#include "vm/start.h"
#include "vm/switches.h"

/* ---- I/O errors: a guest whose disk does not answer is paused until it does (REQ-C6) ---- */

#define BLOCK_BYTES 4096
#define FREE_BYTES  (16ull << 20) /* a volume with less counts as full */

/* A new file beside the image takes a block. It belongs to the image's owner, so that a quota applies. */
static bool accepts_write(const char *image, const struct stat *st, const void *block)
{
    char path[PATH_MAX];
    struct statvfs fs;
    bool works;
    int fd;

    if (statvfs(image, &fs) < 0 || (unsigned long long)fs.f_bavail * fs.f_frsize < FREE_BYTES ||
        snprintf(path, sizeof path, "%s.write-test-XXXXXX", image) >= (int)sizeof path) {
        return false;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    (void)!fchown(fd, st->st_uid, st->st_gid); /* a server may forbid that */
    works = write(fd, block, BLOCK_BYTES) == BLOCK_BYTES && fsync(fd) == 0;
    (void)close(fd);
    (void)unlink(path);
    return works;
}

static bool image_works(const struct domain_disk *k, pid_t qemu)
{
    alignas(BLOCK_BYTES) char block[BLOCK_BYTES] = "";
    int fd = open(k->source, O_RDONLY | O_DIRECT | O_CLOEXEC);
    struct stat st;
    bool works;

    if (fd < 0) {
        return false;
    }
    /* D11: where the path leads to another file, only this QEMU still has the guest's data. */
    works = fstat(fd, &st) == 0 && qemu_has_open(qemu, &st) == 1 && read(fd, block, sizeof block) >= 0;
    (void)close(fd);
    memset(block, 'x', sizeof block);
    return works && (!k->writable || accepts_write(k->source, &st, block));
}

static bool is_file(const struct domain_disk *k)
{
    return strcmp(k->type, "file") == 0 && k->source[0] != '\0';
}

static bool is_file_target(const struct domain *live, const char *target)
{
    for (size_t i = 0; i < live->n_disks; i++) {
        if (live->disks[i].below == 0 && strcmp(live->disks[i].target, target) == 0) {
            return is_file(&live->disks[i]);
        }
    }
    return false;
}

/* Some disk has failed, none for lack of space, and all that have failed are files. */
static bool only_files_failed(virDomainPtr dom, const struct domain *live)
{
    virDomainDiskError *errors = calloc(live->n_disks + 1, sizeof *errors);
    int n = errors != NULL ? virDomainGetDiskErrors(dom, errors, (unsigned)live->n_disks + 1, 0) : 0;
    bool only = n > 0;

    for (int i = 0; i < n; i++) {
        only =
            only && errors[i].error != VIR_DOMAIN_DISK_ERROR_NO_SPACE && is_file_target(live, errors[i].disk);
        free(errors[i].disk);
    }
    free(errors);
    return only;
}

/*
 * D8: an I/O error has paused the VM, but its storage works: each image can be opened and read, and the
 * directory of each writable one has free space and accepts a write. So only the files that this QEMU has
 * open fail. False also when that is not known, and when an image was deleted or replaced (D11).
 */
static bool io_error_is_stale(virDomainPtr dom, pid_t qemu)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    bool stale = vm_parse_live(dom, &live, NULL) == RC_OK && only_files_failed(dom, &live);

    for (size_t i = 0; i < live.n_disks && stale; i++) {
        const struct domain_disk *k = &live.disks[i];

        stale = !is_file(k) || (k->below == 0 && strcmp(k->device, "disk") != 0) || image_works(k, qemu);
    }
    return stale;
}

/* ---- resume, pause, reset, wake ---- */

#define POLL_MS   20
#define WRITES_MS 6000 /* a guest's file system writes at least every 5 s */

/* It was paused by an I/O error: only its next writes show whether there is room again. */
static int watch_writes(virDomainPtr dom)
{
    for (long until = monotonic_ms() + WRITES_MS; monotonic_ms() < until && !bounded_cancelled();
         ocf_sleep_ms(POLL_MS)) {
        if (virt_has_io_error(dom)) {
            ocf_say("conflict: io-error");
            if (io_error_is_stale(dom, qemu_find(vm.uuid))) {
                ocf_say("dead: files");
                return ocf_fail(OCF_ERR_GENERIC,
                                "cannot resume VM '%s': the storage works and has free space, but the disk "
                                "files that QEMU has open return I/O errors; NFS locks may have been lost",
                                vm.name);
            }
            return ocf_fail(OCF_ERR_GENERIC,
                            "cannot resume VM '%s': QEMU paused it again after a disk I/O error; check "
                            "whether its volume is full",
                            vm.name);
        }
    }
    return OCF_SUCCESS;
}

/* H1: returns how long a VM that came from another site with its memory was paused, or 0. */
static double site_move_downtime_s(void)
{
    const char *file = ocf_get("state_file");
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    CLEANUP(state_fini) struct state st = {.n_names = 0};
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.4000s.meta", file);
    if (*file == '\0' || files_read(path, STATE_META_MAX, &b, NULL) != RC_OK ||
        state_parse((const char *)b.data, b.len, &st, NULL) != RC_OK || st.moved_ms == 0) {
        return 0;
    }
    return (double)(realtime_ms() - st.moved_ms) / 1000;
}

/* Corrects the guest's clock if it should, and describes the pause for the event history. */
static void finish_pause(virDomainPtr dom)
{
    double downtime_s = site_move_downtime_s();
    char clock[320] = "";

    if (ocf_bool("set_clock") || (*ocf_get("state_file") != '\0' && clock_is_settable(dom))) {
        clock_correct(dom, clock, sizeof clock);
    }
    if (downtime_s != 0) {
        (void)ocf_fail(OCF_SUCCESS, "the VM arrived from another site after %.1f s of downtime%s%s",
                       downtime_s, clock[0] != '\0' ? "; " : "", clock);
    } else if (clock[0] != '\0') {
        (void)ocf_fail(OCF_SUCCESS, "%s", clock);
    }
}

/* D13: a VM that may have used a placeholder never continues. The cluster boots it again. */
static int leave_placeholders(struct action *a)
{
    int rc = reopen_images(a->dom, &a->error);

    if (rc == RC_CORRUPT && action_roll_back_launch(a->dom)) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s' was stopped and must boot again, because %s (D13)", vm.name,
                        a->error.msg);
    }
    return rc == RC_OK ? OCF_SUCCESS
                       : ocf_fail(OCF_ERR_GENERIC, "cannot resume VM '%s': %s (D13)", vm.name, a->error.msg);
}

/* QEMU is asked whatever libvirt's reason is: a failed guest keeps its run state through a migration. */
static int fail_resume(virDomainPtr dom)
{
    int rc = vm_fail_resume(dom); /* it may take its image locks only now */
    const struct run_state *run_state = guest_run_state(dom);

    ocf_say("note: QEMU's run state is %s: %s", run_state->name, run_state->meaning);
    return run_state->fatal ? failed_guest_stop(dom) : rc;
}

/* D2: the cluster has recorded which images the VM uses, so old images that are kept need no marker. */
static void unmark_old_images(void)
{
    CLEANUP(paths_fini) struct paths pairs = {.n = 0};

    if (*ocf_get("paths") == '\0' || paths_read(&pairs, true, &(struct err)ERR_INIT) != RC_OK) {
        return;
    }
    for (size_t i = 0; i < pairs.n; i += 2) {
        (void)image_mark_remove(pairs.v[i], MARK_MOVED, NULL);
    }
}

static int resume(struct action *a)
{
    bool io_error = virt_has_io_error(a->dom), failed = guest_is_halted_by_failure(a->dom);
    enum virt_state state = virt_state(a->dom);

    if (ocf_bool("disks_moved")) {
        switches_end_own(a->dom);
    }
    if (ocf_bool("stay_paused") && state == VIRT_PAUSED) {
        start_delete_spent_state();
        ocf_say("state: %s", virt_state_word(state));
        return OCF_SUCCESS;
    }
    if (failed && failed_guest_may_stop(a->dom)) {
        return failed_guest_stop(a->dom);
    }
    if (failed || state == VIRT_CRASHED) { /* only a new boot helps, and a reset keeps the images open */
        if (virDomainReset(a->dom, 0) < 0) {
            return vm_fail("reset crashed");
        }
        ocf_say("note: the guest had crashed and is rebooting");
        state = VIRT_PAUSED;
    }
    /* C5: an incoming half is resumed by its migration alone. */
    if (state != VIRT_PAUSED && state != VIRT_RUNNING) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot resume VM '%s': its state is %s, not paused", vm.name,
                        virt_state_word(state));
    }
    if (leave_placeholders(a) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    if (state == VIRT_PAUSED) {
        bool halted = virt_is_halted(a->dom);

        if (virDomainResume(a->dom) < 0) {
            int rc = fail_resume(a->dom);
            AUTO_FREE char *answer = NULL;

            if (halted) { /* a killed save may have left QEMU waiting in a migration (move/precopy.h) */
                (void)virDomainQemuMonitorCommand(a->dom, "{\"execute\":\"migrate_cancel\"}", &answer, 0);
            }
            return rc;
        }
        if (vm_check_exclusive(a->dom) != OCF_SUCCESS) {
            (void)virDomainSuspend(a->dom);
            return OCF_ERR_GENERIC;
        }
        if (halted) { /* else the next one who suspends it by hand is not heeded */
            (void)virt_note_halt(a->dom, false);
        }
    }
    finish_pause(a->dom);
    if (*ocf_get("state_file") != '\0') {
        vm_report_assigned_values(a->dom, false);
    }
    if (ocf_bool("disks_moved")) {
        unmark_old_images();
        snapshots_sync_and_report(a->dom);
    }
    start_delete_spent_state();
    if (io_error && watch_writes(a->dom) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    ocf_say("state: %s", virt_state_word(virt_state(a->dom)));
    return OCF_SUCCESS;
}

const struct action_row action_resume = {
    .name = "resume",
    .timeout_s = 30,
    .description =
        "resumes a paused VM. Refuses to resume an incomplete copy of the VM, left on the target node by an "
        "unfinished migration. If state_file is set, deletes that file after the VM resumes (S7). Stops a VM "
        "that a panic, its watchdog or a KVM internal error has halted, and fails.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_RUNNING | NEEDS_LIVE_NAME,
    .run = resume,
};

/* W5: the note comes first, for a VM that stands paused without it stays so. */
static int halt(struct action *a)
{
    enum virt_state state = virt_state(a->dom);

    if (state == VIRT_RUNNING) {
        if (!virt_note_halt(a->dom, true)) {
            return vm_fail("record the pause in the metadata of");
        }
        if (bounded_cancelled() || virDomainSuspend(a->dom) < 0) {
            (void)virt_note_halt(a->dom, false);
            return vm_fail("pause");
        }
        state = virt_state(a->dom);
    }
    ocf_say("state: %s", virt_state_word(state));
    return state == VIRT_PAUSED ? OCF_SUCCESS
                                : ocf_fail(OCF_ERR_GENERIC, "cannot pause VM '%s': its state is %s", vm.name,
                                           virt_state_word(state));
}

const struct action_row action_pause = {
    .name = "pause",
    .timeout_s = 30,
    .description = "pauses a running VM after a loss of quorum, and records this in the domain's metadata. A "
                   "VM that is already paused is not changed.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_RUNNING,
    .avoids_storage = true,
    .run = halt,
};

static int reset(struct action *a)
{
    return virDomainReset(a->dom, 0) < 0 ? vm_fail("reset") : OCF_SUCCESS;
}

const struct action_row action_reset = {
    .name = "reset",
    .timeout_s = 30,
    .description = "hard-resets a running VM, like a reset button.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_RUNNING,
    .avoids_storage = true,
    .run = reset,
};

/* The guest reads the time from its real-time clock when it wakes up. */
static int wake(struct action *a)
{
    return virt_is_sleeping(a->dom) && virDomainPMWakeup(a->dom, 0) < 0 ? vm_fail("wake") : OCF_SUCCESS;
}

const struct action_row action_wake = {
    .name = "wake",
    .timeout_s = 30,
    .description = "wakes a guest that has suspended itself to RAM (ACPI S3).",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_RUNNING | NEEDS_LIVE_NAME,
    .avoids_storage = true,
    .run = wake,
};
