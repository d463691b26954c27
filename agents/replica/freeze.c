#include "replica/freeze.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/virt.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"

#define LOCKS        "/run/clusterd/freezes"
#define LOCK_MS      2000
#define FREEZE_MS    10000 /* a guest may have programs that write something first */
#define HOLD_MS      5000
#define THAW_MS      (24L * 3600 * 1000)
#define PAUSE_MAX_MS 5000

enum { SAID_FD = 3, UNTIL_FD };

/* This process can outlive the cycle, so it must not keep the cycle's locks and pipes open. */
static bool keep_only(int said, int until)
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    int fds[] = {null, null, null, said, until};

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

/* Connects each time, because libvirtd may have restarted. */
static bool thaw(const char *uuid)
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

static void thaw_until_thawed(const char *uuid)
{
    long until = ocf_now_ms() + THAW_MS, pause_ms = 500;

    while (!thaw(uuid) && qemu_find(uuid) != 0 && ocf_now_ms() < until) {
        ocf_sleep_ms(pause_ms);
        pause_ms = pause_ms * 2 < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
    }
}

/* In a process of its own, one for each VM: a late thaw must not end the next freeze. */
static void keep(const char *uuid, int said, int until)
{
    struct pollfd end = {.fd = UNTIL_FD, .events = POLLIN};
    virConnectPtr conn;
    virDomainPtr dom;
    bool held, refused;

    (void)setsid();
    (void)signal(SIGTERM, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    if (!keep_only(said, until) || lock_take(LOCKS, uuid, LOCK_MS, NULL) < 0 ||
        virt_open("qemu:///system", false, &conn, NULL) != RC_OK || virt_find(conn, uuid, &dom) != 1) {
        _exit(1);
    }
    held = virDomainFSFreeze(dom, NULL, 0, 0) >= 0;
    refused = !held && guest_agent_failure(virGetLastError()) == GUEST_AGENT_REFUSED;
    if (write(SAID_FD, held ? "y" : "n", 1) == 1 && held) {
        (void)poll(&end, 1, HOLD_MS);
    }
    /* Also after an error: some file systems may be frozen, and a request that timed out may still run. */
    if (virDomainFSThaw(dom, NULL, 0, 0) < 0 &&
        !(refused && guest_agent_failure(virGetLastError()) == GUEST_AGENT_REFUSED)) {
        thaw_until_thawed(uuid);
    }
    _exit(0);
}

static void begin(struct freeze *f)
{
    int said[2], until[2];
    struct pollfd heard;
    char word = 'n';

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
        keep(f->uuid, said[1], until[0]);
    }
    (void)close(said[1]);
    (void)close(until[0]);
    f->until = until[1];
    heard = (struct pollfd){.fd = said[0], .events = POLLIN};
    f->held = f->pid > 0 && poll(&heard, 1, FREEZE_MS) == 1 && read(said[0], &word, 1) == 1 && word == 'y';
    (void)close(said[0]);
}

void freeze_guest(void *ctx, bool hold)
{
    struct freeze *f = ctx;

    if (hold) {
        f->held = false;
        f->pid = -1;
        begin(f);
    } else if (f->pid > 0) {
        (void)close(f->until);
        (void)waitpid(f->pid, NULL, WNOHANG); /* its agent may hang */
        f->pid = -1;
    }
}
