/* The actions that change the run state of a VM on this host: start, stop, resume, pause, reset, wake; and
 * sync. */
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <signal.h>
#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/state_files.h"
#include "common/memory_time.h"
#include "domain/address_width.h"
#include "base/files.h"
#include "disk/disk_keeper.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "domain/domain.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/clock.h"
#include "vm/cpu_cluster.h"
#include "vm/definition.h"
#include "vm/disk_defaults.h"
#include "vm/failed_guest.h"
#include "vm/firmware.h"
#include "vm/guest_writes.h"
#include "vm/image_marks.h"
#include "vm/images.h"
#include "vm/installer_key.h"
#include "vm/reopen.h"
#include "vm/snapshots.h"
#include "vm/switches.h"
#include "vm/tpm.h"

#define OWNER_RESTORED_MS 500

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

#define RESEND_MS       5000 /* a guest that boots or is busy misses the first request */
#define SIGTERM_WAIT_MS 2000 /* for QEMU to close its images in order */
#define CONFIRM_MS      20
#define RETRY_MS        200
#define WRITES_MS       6000 /* a guest's file system writes at least every 5 s */

/* ---- start ---- */

/*
 * S7: the VM runs again, so the file that it was restored from, or that was discarded, is spent, and so is
 * what an interrupted save has left: it would only take up space, with all that the guest had in memory.
 */
static void spent(void)
{
    if (*ocf_get("state_file") == '/') {
        (void)state_files_delete(ocf_get("state_file"));
    }
}

/*
 * D16: libvirt starts the vCPUs last, just before it calls the hook "started". So after any other error, the
 * guest has not run. That the connection still answers proves that the error came from libvirtd.
 */
static int fail_creation(virConnectPtr conn)
{
    bool is_late = strstr(virt_why(), " started begin") != NULL;
    int rc = vm_fail_start("start");

    if (!is_late && vm_is_gone(conn) == 1) {
        ocf_say("ran: no");
    }
    return rc;
}

/* Adapts vm.domain to this host and the cluster's settings, and takes what its QEMU needs. */
static int prepare_launch(virConnectPtr conn)
{
    const char *cpu_model = ocf_get("cpu_model");
    int rc = vm_check_needs();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (disk_defaults_apply(&vm.domain) != RC_OK ||
        (*cpu_model != '\0' &&
         cpu_use_cluster_model(conn, &vm.domain, cpu_model, ocf_get("cpu_flags")) != RC_OK) ||
        domain_widen_addresses_for_memory(&vm.domain) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    rc = vm_lock_disks();
    return rc == OCF_SUCCESS ? firmware_prepare_start(&vm.domain) : rc;
}

/*
 * A backup or replication of the stopped VM ends for this start. Its libvirt, on another host, gives the
 * images back to their owner just after QEMU has released their locks, and can so undo what this host's
 * libvirt has set. The second attempt sets the owner again.
 */
static virDomainPtr create_domain(virConnectPtr conn)
{
    virDomainPtr dom = virDomainCreateXML(conn, vm.domain.xml, 0);

    if (dom != NULL || strstr(virt_why(), "Could not open") == NULL ||
        strstr(virt_why(), "Permission denied") == NULL) {
        return dom;
    }
    ocf_sleep_ms(OWNER_RESTORED_MS);
    return virDomainCreateXML(conn, vm.domain.xml, 0);
}

static int start(struct action *a)
{
    int found, rc = vm_refuse_other_starters(a->conn);
    bool needs_key = false;
    enum virt_state state;
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    found = vm_find_before_launch(a->conn, &dom);
    if (found < 0) {
        return vm_fail("query libvirt for");
    }
    if (!found) {
        tpm_stop_if_unused(vm.uuid); /* that of a start that was given up */
    }
    if (!found && qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot start VM '%s': it already has a QEMU process that libvirt does not manage; "
                        "stop that process first (S1)",
                        vm.name);
    }
    if (!found) {
        rc = prepare_launch(a->conn);
        if (rc != OCF_SUCCESS) {
            ocf_say("ran: no");
            disk_keeper_stop(vm.uuid);
            return rc;
        }
        needs_key = installer_key_is_needed(&vm.domain);
        action_record_action_in_lock_file();
        dom = create_domain(a->conn);
        if (!dom) {
            rc = fail_creation(a->conn);
            tpm_stop_if_unused(vm.uuid);
            disk_keeper_stop(vm.uuid);
            return rc;
        }
        firmware_mark_started();
        virt_mark(dom);
        vm_take_images(dom);
    }
    if (needs_key) {
        installer_key_press(dom, &vm.domain);
    }
    if (bounded_cancelled()) {
        /* Nobody waits for it any more: what comes this late, after a hang of libvirtd, may have been decided
         * otherwise. */
        action_roll_back_launch(dom);
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': the start was cancelled and rolled back", vm.name);
    }
    state = virt_state(dom);
    ocf_say("state: %s", virt_state_word(state));
    if (state != VIRT_RUNNING) {
        /* C5, S7: a paused half or a restored state is resumed by its own decision, never by a start. */
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot start VM '%s': it already exists on this host in state %s; resume or stop it first",
            vm.name, virt_state_word(state));
    }
    spent();
    vm_report_assigned_values(dom, false);
    return OCF_SUCCESS;
}

const struct action_row action_start = {
    .name = "start",
    .timeout_s = 60,
    .needs = NEEDS_SAFE_DEFINITION | NEEDS_LOCK | NEEDS_LIBVIRT,
    .unmet = action_report_launch_not_possible,
    .run = start,
};

/* ---- stop ---- */

/* What ending a QEMU by force may take: libvirt gives it 10 s, then 5 s more after SIGKILL. Of a short time
 * the guest has most (S2); by half of this QEMU gets its signals from us, should libvirt not be done. */
static long force_ms(void)
{
    return (long)stop_force_ms((uint64_t)ocf_timeout_ms());
}

/* How long the guest has to shut down by itself. */
static long grace_ms(void)
{
    long left = ocf_left_ms() - force_ms(), wish = ocf_int("grace_ms");

    left = left > 0 ? left : 0;
    return wish && wish < left ? wish : left;
}

#define GRACE_EXPIRED "its guest did not shut down in time (stop_timeout_ms)"

/* Reports that the guest gets no more time to shut down. A forced stop gave it none. */
static void say_killed(const char *why)
{
    if (!ocf_bool("force")) {
        ocf_say("killed: the VM was forced off, because %s", why);
    }
}

/*
 * Ends QEMU without libvirt: it is down, hangs, or does not know this QEMU. The pid that is still there, 0,
 * or a negative code when /proc does not tell. Not in a child that was cancelled: libvirt may have kept it
 * for a minute, and the quorum is back (S2).
 */
static int end_by_signal(void)
{
    long left = ocf_left_ms() / 2;
    struct qemu q;
    int pid = qemu_get(vm.uuid, &q);

    pid = pid > 0 ? q.pid : pid;
    if (pid <= 0 || bounded_cancelled()) {
        return pid;
    }
    ocf_say("note: cannot stop the VM through libvirt; sending SIGTERM, then SIGKILL, to QEMU process %d",
            pid);
    if (!q.exits) {
        say_killed(GRACE_EXPIRED);
    }
    qemu_signal(vm.uuid, SIGTERM);
    pid = qemu_wait_end(vm.uuid, left < SIGTERM_WAIT_MS ? left : SIGTERM_WAIT_MS);
    if (pid > 0) {
        qemu_signal(vm.uuid, SIGKILL);
        pid = qemu_wait_end(vm.uuid, ocf_left_ms() / 2);
    }
    return pid;
}

/* pid: what end_by_signal() returned, but 0. */
static int fail_undead(int pid)
{
    if (pid < 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot confirm that VM '%s' has stopped: " QEMU_BLIND
                        "; a stuck process can only be removed by fencing this host",
                        vm.name);
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot stop VM '%s': QEMU process %d cannot be killed and may be stuck on its storage; "
                    "it could still write, so the VM cannot start elsewhere; "
                    "if it does not exit, this host must be fenced (C4)",
                    vm.name, pid);
}

/* Whether the VM must be left running. dom is NULL if libvirt does not answer. */
static bool is_spared(virDomainPtr dom)
{
    enum virt_state state = dom != NULL ? virt_state(dom) : VIRT_UNKNOWN;

    if (!ocf_bool("spare_writing") || ocf_bool("force") || state == VIRT_PAUSED || state == VIRT_CRASHED) {
        return false;
    }
    return guest_may_be_writing(dom) && qemu_find(vm.uuid) != 0;
}

static int fail_spared(void)
{
    ocf_say("writing: yes");
    return ocf_fail(OCF_ERR_GENERIC,
                    "the guest has not shut down yet, and keeps running because it is still writing");
}

/* A libvirtd that hangs must not keep the VM alive (S2). That nothing of it comes back only libvirtd can say.
 */
static int end_without_libvirt(void)
{
    int pid;

    if (is_spared(NULL)) {
        return fail_spared();
    }
    pid = end_by_signal();
    return pid ? fail_undead(pid) : OCF_SUCCESS;
}

/*
 * Asks the guest to shut down, again and again, until QEMU has ended or the grace is over. True when it has
 * ended. By turns its agent, where it has one, and its power button: an agent may promise it, and nothing
 * follows.
 */
static bool shut_down(virDomainPtr dom, long until)
{
    static const unsigned ways[] = {VIR_DOMAIN_SHUTDOWN_DEFAULT, VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN};
    unsigned asked = 0;

    for (long left = until - monotonic_ms(); left > 0; left = until - monotonic_ms()) {
        if (virt_is_held(dom) && !bounded_cancelled()) {
            ocf_sleep_ms(RETRY_MS); /* somebody takes a snapshot: it hears us a moment later */
            continue;
        }
        if (bounded_cancelled() || virt_state(dom) != VIRT_RUNNING) {
            break; /* a paused guest hears nothing, and must not be resumed for it (S7) */
        }
        if (ocf_bool("spare_writing")) {
            guest_writes_sample(dom);
        }
        action_record_action_in_lock_file();
        if (virt_is_sleeping(dom)) {
            (void)virDomainPMWakeup(dom, 0);
        }
        (void)virDomainShutdownFlags(dom, ways[asked++ % 2]); /* a refusal now (a job in the way) may pass */
        if (qemu_wait_end(vm.uuid, left < RESEND_MS ? left : RESEND_MS) == 0) {
            return true;
        }
    }
    return qemu_wait_end(vm.uuid, 0) == 0;
}

static void power_off(virDomainPtr dom)
{
    enum virt_state state = virt_state(dom);

    if (state == VIRT_RUNNING) {
        say_killed(GRACE_EXPIRED);
    } else if (state == VIRT_PAUSED || state == VIRT_CRASHED) {
        say_killed("a paused or crashed guest cannot shut down");
    }
    if (virDomainDestroy(dom) < 0) {
        ocf_say("note: libvirt could not forcibly stop the VM: %s", virt_why());
    }
}

static char *last_xml; /* of the VM that is being stopped; owned */

/* One try through libvirt. OCF_SUCCESS: it is gone; OCF_NOT_RUNNING: it is not, or libvirt went away: try
 * again; OCF_ERR_GENERIC: it is spared. */
static int stop_in(virConnectPtr conn, long until)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int found = virt_find(conn, vm.uuid, &dom);
    bool spared = found < 0 && is_spared(NULL);

    if (found > 0) {
        last_xml = last_xml ? last_xml : virDomainGetXMLDesc(dom, 0);
        vm_report_final_changes(dom);
        if (!ocf_bool("force")) {
            snapshots_save_before_stop(dom);
        }
        if (!shut_down(dom, until) && !bounded_cancelled()) {
            spared = is_spared(dom);
            if (!spared) {
                power_off(dom);
            }
        }
    }
    if (spared) {
        return monotonic_ms() >= until ? OCF_ERR_GENERIC : OCF_NOT_RUNNING;
    }
    if (found == 0 || monotonic_ms() >= until) {
        (void)end_by_signal();
    }
    for (long end = monotonic_ms() + RETRY_MS; monotonic_ms() < end; ocf_sleep_ms(CONFIRM_MS)) {
        if (vm_is_gone(conn) != 0) {
            break;
        }
    }
    return vm_is_gone(conn) == 1 ? OCF_SUCCESS : OCF_NOT_RUNNING;
}

static int fail_stop(const char *libvirt)
{
    int pid = qemu_find(vm.uuid);

    if (bounded_cancelled()) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': the stop was cancelled, and the VM may still be running",
                        vm.name);
    }
    if (pid != 0) {
        return fail_undead(pid);
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': the QEMU process has exited, but libvirtd has not confirmed the stop: %s; "
                    "check or restart libvirtd, then stop the VM again (C3)",
                    vm.name, libvirt);
}

static int stop(struct action *a)
{
    long until = monotonic_ms() + (ocf_bool("force") ? 0 : grace_ms());
    int rc = OCF_NOT_RUNNING;

    while (rc == OCF_NOT_RUNNING && ocf_left_ms() > 0 && !bounded_cancelled()) {
        virConnectPtr conn;

        (void)err_set(&a->error, RC_FAILED, "libvirt still lists the VM");
        if (virt_open(ocf_get("hypervisor"), false, &conn, &a->error) == RC_OK) {
            rc = stop_in(conn, until);
            (void)virConnectClose(conn);
        } else if (monotonic_ms() >= until && is_spared(NULL)) {
            rc = OCF_ERR_GENERIC;
        } else if (monotonic_ms() >= until) {
            (void)end_by_signal();
        }
        if (rc == OCF_NOT_RUNNING) {
            ocf_sleep_ms(RETRY_MS); /* libvirtd may be restarting */
        }
    }
    if (rc == OCF_SUCCESS) {
        firmware_copy_after_stop(last_xml);
    }
    free(last_xml);
    last_xml = NULL;
    if (rc == OCF_ERR_GENERIC) {
        return fail_spared();
    }
    return rc == OCF_SUCCESS ? rc : fail_stop(a->error.msg);
}

static int prepare_stop(struct action *a)
{
    long soon = ocf_timeout_ms() / 2 < 5000 ? ocf_timeout_ms() / 2 : 5000;

    /* A libvirtd that hangs must not keep the VM alive (S2): QEMU is ended without it, and the stop still
     * fails. */
    a->row.last_resort.ms = ocf_bool("force") ? ocf_left_ms() - soon : force_ms() / 2;
    /* S2: neither must an agent that hangs, such as a migration towards a host that was cut off. */
    a->row.last_resort.without_lock = ocf_bool("force");
    if (ocf_bool("spare_writing")) {
        guest_writes_sample(NULL); /* also for the last resort, which runs in this process */
    }
    return OCF_SUCCESS;
}

static void finish_stop(struct action *a, int rc)
{
    (void)a;
    if (rc == OCF_SUCCESS) {
        images_record_after_vm_stop();
    }
}

/* It connects to libvirt itself, because it retries while libvirtd restarts. */
const struct action_row action_stop = {
    .name = "stop",
    .timeout_s = 120,
    .needs = NEEDS_IMAGE_GUARD | NEEDS_UUID | NEEDS_LOCK,
    .last_resort = {.fn = end_without_libvirt},
    .prepare = prepare_stop,
    .run = stop,
    .finish = finish_stop,
};

/* ---- resume, pause, reset, wake ---- */

/* It was paused by an I/O error: only its next writes show whether there is room again. */
static int watch_writes(virDomainPtr dom)
{
    for (long until = monotonic_ms() + WRITES_MS; monotonic_ms() < until && !bounded_cancelled();
         ocf_sleep_ms(CONFIRM_MS)) {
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
        spent();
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
    spent();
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

/* ---- sync: what an exited QEMU wrote through this host's page cache reaches its volumes (C4) ---- */

static int sync_image(const char *path)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0 && errno == ENOENT && strncmp(path, "/dev/", 5) == 0) {
        return OCF_SUCCESS; /* a removed LUN or an inactive logical volume has no cache */
    }
    if (fd < 0 || fsync(fd) < 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': cannot sync '%s', so the VM's last writes may exist only in this host's "
                        "page cache: %s (C4)",
                        vm.name, path, strerror(errno));
    }
    return OCF_SUCCESS;
}

static int sync_images(struct action *a)
{
    const struct domain *d = &vm.domain;
    const char *nvram = *d->nvram.source ? d->nvram.source : d->nvram_text;
    int rc = OCF_SUCCESS;

    (void)a;
    if (qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot flush cached writes to the disks of VM '%s', because its QEMU process may "
                        "still be running",
                        vm.name);
    }
    for (size_t i = 0; i < d->n_disks && rc == OCF_SUCCESS; i++) {
        if (d->disks[i].writable && *d->disks[i].source == '/') {
            rc = sync_image(d->disks[i].source);
        }
    }
    return rc == OCF_SUCCESS && *nvram == '/' && access(nvram, F_OK) == 0 ? sync_image(nvram) : rc;
}

const struct action_row action_sync = {
    .name = "sync",
    .timeout_s = 20,
    .description = "flushes a stopped VM's writes from this host's page cache to its volumes.",
    .needs = NEEDS_DEFINITION,
    .hangs = "a volume of the VM",
    .run = sync_images,
};
