/* stop.c - the actions `stop` and `sync`: a VM's QEMU exits, and its last writes reach the volumes. */
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory_time.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/guest_writes.h"
#include "vm/images.h"
#include "vm/snapshots.h"

#define RESEND_MS       5000 /* a guest that boots or is busy misses the first request */
#define SIGTERM_WAIT_MS 2000 /* for QEMU to close its images in order */
#define CONFIRM_MS      20
#define RETRY_MS        200

/* ---- stop ---- */

/* What ending a QEMU by force may take: libvirt gives it 10 s, then 5 s more after SIGKILL. Of a short time
 * the guest has most (S2); by half of this QEMU gets its signals from us, should libvirt not be done. */
static long force_ms(void)
{
    return (long)stop_force_ms((uint64_t)ocf_timeout_ms());
}

/* How long the guest has for an orderly shutdown. */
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
            ocf_sleep_ms(RETRY_MS); /* a snapshot is being taken: ask the guest a moment later */
            continue;
        }
        if (bounded_cancelled() || virt_state(dom) != VIRT_RUNNING) {
            break; /* a paused guest receives no request, and must not be resumed for it (S7) */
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
