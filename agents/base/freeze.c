#include "base/freeze.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"

#define LOCKS        "/run/clusterd/freezes"
#define LOCK_MS      2000
#define FREEZE_MS    65000 /* the Windows agent gives applications 60 s to flush */
#define HOLD_MS      5000
#define THAW_MS      (24L * 3600 * 1000)
#define PAUSE_MAX_MS 5000

enum { SAID_FD = 3, UNTIL_FD };

/* Written to SAID_FD in one piece. */
struct outcome {
    bool held;
    char failure[sizeof((struct freeze *)0)->failure];
};

/* Closes all descriptors except the two pipes to the caller, `result_fd` and `thaw_request_fd`, which become
 * SAID_FD and UNTIL_FD. The process that freezes the guest can outlive the caller, so it must not keep the
 * caller's locks and other pipes open. */
static bool close_other_fds(int result_fd, int thaw_request_fd)
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    int fds[] = {null, null, null, result_fd, thaw_request_fd};

    for (int i = 0; i <= UNTIL_FD; i++) {
        fds[i] = fcntl(fds[i], F_DUPFD, UNTIL_FD + 1);
    }
    for (int i = 0; i <= UNTIL_FD; i++) {
        if (dup2(fds[i], i) < 0) {
            return false;
        }
    }
    (void)close_range(UNTIL_FD + 1, ~0U, 0);
    return true;
}

/* Opens a new libvirt connection for each attempt, because libvirtd might have restarted. */
static bool thaw_guest(const char *uuid)
{
    virConnectPtr conn;
    virDomainPtr dom;
    bool thawed = false;

    if (virt_open("qemu:///system", false, &conn, NULL) != RC_OK) {
        return false;
    }
    if (virt_find(conn, uuid, &dom) == 1) {
        thawed = virDomainFSThaw(dom, NULL, 0, 0) >= 0;
        (void)virDomainFree(dom);
    }
    (void)virConnectClose(conn);
    return thawed;
}

static void retry_thawing_guest(const char *uuid)
{
    long until = monotonic_ms() + THAW_MS, pause_ms = 500;

    while (!thaw_guest(uuid) && qemu_find(uuid) != 0 && monotonic_ms() < until) {
        ocf_sleep_ms(pause_ms);
        pause_ms = pause_ms * 2 < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
    }
}

/* An old or restricted agent does not name the OS. Hyper-V enlightenments then indicate Windows. */
static bool is_windows(virDomainPtr dom)
{
    virTypedParameterPtr params = NULL;
    AUTO_FREE char *xml = NULL;
    const char *id = NULL;
    int n = 0;
    bool is;

    if (virDomainGetGuestInfo(dom, VIR_DOMAIN_GUEST_INFO_OS, &params, &n, 0) == 0 &&
        virTypedParamsGetString(params, n, "os.id", &id) == 1) {
        is = strcmp(id, "mswindows") == 0;
    } else {
        xml = virDomainGetXMLDesc(dom, 0);
        is = xml != NULL && strstr(xml, "<hyperv") != NULL;
    }
    virTypedParamsFree(params, n);
    return is;
}

/* `failure` is "" if there is none. Returns false if the caller is gone. */
static bool report_outcome(bool held, const char *failure)
{
    struct outcome o = {.held = held};

    (void)snprintf(o.failure, sizeof o.failure, "%.*s", (int)sizeof o.failure - 1, failure);
    return write(SAID_FD, &o, sizeof o) == sizeof o;
}

/* Runs in its own process: freezes the guest's file systems, writes the result to the pipe `result_fd`, and
 * thaws them when the pipe `thaw_request_fd` closes or after HOLD_MS. A per-VM lock keeps a delayed thaw from
 * undoing the next freeze. */
static void freeze_and_thaw_guest(const struct freeze *f, int result_fd, int thaw_request_fd)
{
    const char *uuid = f->uuid;
    struct pollfd end = {.fd = UNTIL_FD, .events = POLLIN};
    virConnectPtr conn;
    virDomainPtr dom;
    bool held, refused;

    (void)setsid();
    (void)signal(SIGTERM, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    if (!close_other_fds(result_fd, thaw_request_fd)) {
        _exit(1);
    }
    if (lock_take(LOCKS, uuid, LOCK_MS, NULL) < 0) {
        (void)report_outcome(false, "the guest agent has not finished an earlier freeze or thaw");
        _exit(1);
    }
    if (virt_open("qemu:///system", false, &conn, NULL) != RC_OK || virt_find(conn, uuid, &dom) != 1) {
        (void)report_outcome(false, "cannot reach the VM through libvirt");
        _exit(1);
    }
    if (!f->includes_windows && is_windows(dom)) {
        (void)report_outcome(false, "");
        _exit(0);
    }
    held = virDomainFSFreeze(dom, NULL, 0, 0) >= 0;
    refused = !held && guest_agent_failure(virGetLastError()) == GUEST_AGENT_REFUSED;
    if (report_outcome(held, held ? "" : virt_why()) && held) {
        (void)poll(&end, 1, HOLD_MS);
    }
    /* Thaw even after an error: some file systems might be frozen, and a freeze request that timed out
     * might still take effect. */
    if (virDomainFSThaw(dom, NULL, 0, 0) < 0 &&
        !(refused && guest_agent_failure(virGetLastError()) == GUEST_AGENT_REFUSED)) {
        retry_thawing_guest(uuid);
    }
    _exit(0);
}

static void await_outcome(struct freeze *f, int result_fd)
{
    struct pollfd answer = {.fd = result_fd, .events = POLLIN};
    struct outcome o;

    if (poll(&answer, 1, FREEZE_MS) != 1) {
        (void)snprintf(f->failure, sizeof f->failure, "the guest agent did not answer within %d s",
                       FREEZE_MS / 1000);
    } else if (read(result_fd, &o, sizeof o) == sizeof o) {
        f->held = o.held;
        f->held_since_ms = monotonic_ms();
        memcpy(f->failure, o.failure, sizeof f->failure);
    }
}

static void start_guest_freeze_process(struct freeze *f)
{
    int said[2], until[2];

    if (pipe(said) < 0) {
        return;
    }
    if (pipe(until) < 0) {
        (void)close(said[0]);
        (void)close(said[1]);
        return;
    }
    f->pid = fork();
    if (f->pid == 0) {
        (void)close(said[0]);
        (void)close(until[1]);
        freeze_and_thaw_guest(f, said[1], until[0]);
    }
    (void)close(said[1]);
    (void)close(until[0]);
    f->until = until[1];
    await_outcome(f, said[0]);
    (void)close(said[0]);
}

void freeze_or_thaw_guest(void *ctx, bool should_freeze)
{
    struct freeze *f = ctx;

    if (should_freeze) {
        f->held = false;
        f->pid = -1;
        (void)snprintf(f->failure, sizeof f->failure, "cannot run the process that freezes the guest");
        start_guest_freeze_process(f);
    } else if (f->pid > 0) {
        if (f->held && monotonic_ms() - f->held_since_ms >= HOLD_MS) {
            f->held = false;
            (void)snprintf(f->failure, sizeof f->failure,
                           "the guest was thawed after %d s, before QEMU had "
                           "captured the disks",
                           HOLD_MS / 1000);
        }
        (void)close(f->until);
        (void)waitpid(f->pid, NULL, WNOHANG); /* do not block: the guest agent may hang */
        f->pid = -1;
    }
}
