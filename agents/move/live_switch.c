#include "move/live_switch.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>

#include "base/job.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "common/rc.h"
#include "vm/vm.h"

#define RESUME_S 10 /* afterwards, the cluster resumes the VM through the target's clusterd */

static struct {
    virConnectPtr target;
    int qemu;  /* a pidfd of the source's QEMU */
    int log;   /* inotify on that QEMU's log, or -1 */
    int ended; /* an eventfd: libvirt's migration has ended */
    atomic_bool arrived;
    pthread_t thread;
    bool awaits_end;  /* the thread has not been told of the end */
    struct err error; /* the thread's result */
} s;

/* libvirt logs this reason once QEMU has reported completion and the target has confirmed the arrival. Its
 * migration call returns only after QEMU has exited. */
static bool log_confirms_arrival(void)
{
    return ending_was(vm.name, "migrated", 0);
}

/* Without the watch, the VM resumes when libvirt's call returns. So it does if the log already has the
 * reason, which an earlier libvirtd wrote just before it died. */
static int watch_qemu_log(void)
{
    int fd = inotify_init1(IN_CLOEXEC);
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, QEMU_LOG_DIR "/%s.log", vm.name);
    if (fd >= 0 && (inotify_add_watch(fd, path, IN_MODIFY) < 0 || log_confirms_arrival())) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Returns false if the migration has failed. */
static bool await_arrival(void)
{
    struct pollfd fds[] = {{s.ended, POLLIN, 0}, {s.log, POLLIN, 0}};
    char events[sizeof(struct inotify_event) + NAME_MAX + 1];

    for (;;) {
        if (poll(fds, 2, -1) <= 0) {
            continue;
        }
        if (fds[0].revents != 0) {
            return s.arrived;
        }
        if (read(s.log, events, sizeof events) > 0 && log_confirms_arrival()) {
            return true;
        }
    }
}

static int kill_source_and_resume_target(struct err *e)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    /* C5, S6: from here on, not even libvirt can resume the source. */
    if (!qemu_signal_opened(s.qemu, SIGKILL)) {
        return err_set(e, RC_FAILED, "cannot kill the source's QEMU: %s", strerror(errno));
    }
    dom = virDomainLookupByUUIDString(s.target, vm.uuid);
    if (dom != NULL && virDomainResume(dom) == 0) {
        pace_record_resume();
        return RC_OK;
    }
    (void)err_set(e, RC_FAILED, "%s", virt_why());
    /* With post-copy, libvirt has resumed it. */
    return dom != NULL && virt_state(dom) == VIRT_RUNNING ? RC_OK : RC_FAILED;
}

static void *run_switch_thread(void *unused)
{
    s.error.rc = await_arrival() ? kill_source_and_resume_target(&s.error) : RC_OK;
    return unused;
}

int live_switch_prepare(const char *target_uri, struct err *e)
{
    pid_t pid;

    (void)virt_run_events(); /* answers the target's keepalive messages */
    if (virt_open(target_uri, false, &s.target, e) != RC_OK) {
        return RC_UNREACHABLE;
    }
    s.qemu = qemu_open(vm.uuid, &pid);
    if (s.qemu < 0) {
        return err_set(e, RC_FAILED, "cannot find its QEMU process");
    }
    s.log = watch_qemu_log();
    s.ended = eventfd(0, EFD_CLOEXEC);
    if (s.ended < 0 || pthread_create(&s.thread, NULL, run_switch_thread, NULL) != 0) {
        return err_set(e, RC_NO_MEMORY, "cannot start a thread");
    }
    s.awaits_end = true;
    return RC_OK;
}

static bool end_thread(bool arrived)
{
    struct timespec until;

    s.awaits_end = false;
    s.arrived = arrived;
    (void)eventfd_write(s.ended, 1);
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += RESUME_S;
    return pthread_clockjoin_np(s.thread, NULL, CLOCK_MONOTONIC, &until) == 0;
}

int live_switch_finish(struct err *e)
{
    if (!end_thread(true)) {
        return err_set(e, RC_TIMED_OUT, "libvirt did not respond within %d s", RESUME_S);
    }
    if (s.error.rc == RC_OK) {
        cleanup_connection(&s.target);
    }
    *e = s.error;
    return e->rc;
}

/* The connection is not closed, because that would wait for a target that may have failed. */
void live_switch_abandon(void)
{
    if (s.awaits_end) {
        (void)end_thread(false);
    }
}
