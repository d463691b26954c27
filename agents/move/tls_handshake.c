#include "move/tls_handshake.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/files.h"
#include "base/qemu.h"
#include "common/cleanup.h"

#define SILENCE_MS 5000 /* allows for four retransmissions, or a busy target */
#define POLL_MS    500

struct watch {
    char uuid[VIR_UUID_STRING_BUFLEN];
    int stop_fd;
    bool timed_out;
};

/* Returns the descriptor from which the main thread waits to receive, or -1. See proc_pid_syscall(5). */
static int find_awaited_descriptor(pid_t pid)
{
    char process[32], call[256], *arguments;

    (void)snprintf(process, sizeof process, "/proc/%d", (int)pid);
    (void)read_start_of_file(process, "syscall", call, sizeof call);
    return strtol(call, &arguments, 10) == SYS_recvmsg ? (int)strtol(arguments, nullptr, 16) : -1;
}

/* QEMU's other TCP connections, such as those of network disks, do not block. */
static bool is_silent_blocking_connection(int fd)
{
    struct tcp_info info;
    socklen_t size = sizeof info;

    return (fcntl(fd, F_GETFL) & O_NONBLOCK) == 0 &&
           getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_last_data_recv >= SILENCE_MS;
}

static bool abort_handshake_if_silent(int pidfd, pid_t pid)
{
    const int awaited = find_awaited_descriptor(pid);
    AUTO_CLOSE int fd = awaited >= 0 ? pidfd_getfd(pidfd, awaited, 0) : -1;

    return fd >= 0 && is_silent_blocking_connection(fd) && shutdown(fd, SHUT_RDWR) == 0;
}

static bool is_stopped_within_poll_interval(const struct watch *w)
{
    return poll(&(struct pollfd){.fd = w->stop_fd, .events = POLLIN}, 1, POLL_MS) > 0;
}

static void *watch_until_stopped(void *arg)
{
    struct watch *w = arg;
    pid_t pid;
    AUTO_CLOSE int pidfd = is_stopped_within_poll_interval(w) ? -1 : qemu_open(w->uuid, &pid);

    while (pidfd >= 0 && !is_stopped_within_poll_interval(w)) {
        w->timed_out |= abort_handshake_if_silent(pidfd, pid);
    }
    return nullptr;
}

int migrate_with_handshake_deadline(virDomainPtr dom, const char *uri, virTypedParameterPtr params,
                                    int n_params, unsigned flags, bool *timed_out)
{
    AUTO_CLOSE int stop_fd = (flags & VIR_MIGRATE_TLS) != 0 ? eventfd(0, EFD_CLOEXEC) : -1;
    struct watch w = {.stop_fd = stop_fd};
    pthread_t thread;
    const bool is_watched = stop_fd >= 0 && virDomainGetUUIDString(dom, w.uuid) == 0 &&
                            pthread_create(&thread, nullptr, watch_until_stopped, &w) == 0;
    const int rc = virDomainMigrateToURI3(dom, uri, params, (unsigned)n_params, flags);

    if (is_watched) {
        (void)eventfd_write(stop_fd, 1);
        (void)pthread_join(thread, nullptr);
    }
    *timed_out = w.timed_out;
    return rc;
}
