#include "base/resident.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/resident_protocol.h"

#define ENV_MAX 512

struct request {
    pid_t pid;
    char strings[RESIDENT_REQUEST_MAX];
};

/* ---- in a spare ---- */

/* Returns the length of the request's strings, or exits if clusterd has closed the socket. */
static size_t receive_request(struct request *request, int fd[RESIDENT_FDS])
{
    alignas(struct cmsghdr) char control[CMSG_SPACE(RESIDENT_FDS * sizeof(int))];
    struct iovec data = {request, sizeof *request};
    struct msghdr m = {
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    ssize_t len = TEMP_FAILURE_RETRY(recvmsg(STDIN_FILENO, &m, MSG_CMSG_CLOEXEC));
    const struct cmsghdr *c = len > (ssize_t)sizeof request->pid ? CMSG_FIRSTHDR(&m) : NULL;

    if (c == NULL || c->cmsg_len != CMSG_LEN(RESIDENT_FDS * sizeof(int))) {
        _exit(EXIT_FAILURE);
    }
    memcpy(fd, CMSG_DATA(c), RESIDENT_FDS * sizeof(int));
    return (size_t)len - sizeof request->pid;
}

static void close_all(const int fd[RESIDENT_FDS])
{
    for (int i = 0; i < RESIDENT_FDS; i++) {
        (void)close(fd[i]);
    }
}

/* Waits for this process's request, and takes on its descriptors and environment. Returns the action. */
static char *await_action(void)
{
    static struct request request;
    static char *env[ENV_MAX + 1];
    const pid_t self = getpid();
    int fd[RESIDENT_FDS];
    size_t len, count = 0;

    if (setpgid(0, 0) != 0 || send(STDIN_FILENO, &self, sizeof self, MSG_NOSIGNAL) < 0) {
        _exit(EXIT_FAILURE);
    }
    while ((len = receive_request(&request, fd)), request.pid != self) {
        close_all(fd); /* it was meant for a spare that has been killed */
    }
    for (int i = 0; i < RESIDENT_FDS; i++) {
        if (dup2(fd[i], i) < 0) {
            _exit(EXIT_FAILURE);
        }
    }
    close_all(fd);
    for (size_t at = strlen(request.strings) + 1; at < len; at += strlen(request.strings + at) + 1) {
        if (count == ENV_MAX) {
            _exit(EXIT_FAILURE);
        }
        env[count++] = request.strings + at;
    }
    environ = env;
    return request.strings;
}

/* The resident process forks the next spare when `taken` is closed. */
[[noreturn]] static void run_spare(int (*run)(int argc, char **argv), char **argv, int taken)
{
    char *args[] = {argv[0], await_action(), NULL};
    size_t room = strlen(argv[1]);
    int rc;

    (void)close(taken);
    memset(argv[1], 0, room);
    (void)snprintf(argv[1], room + 1, "%s", args[1]);
    rc = run(2, args);
    (void)fflush(NULL);
    _exit(rc); /* the libraries' destructors would only copy shared pages */
}

/* ---- in the resident process ---- */

/* Like fork(), but the copy is a child of this process's parent. clusterd therefore reaps it, and can signal
 * its group without a race, even after this process has crashed. glibc runs no fork handlers, which is safe
 * because this process has one thread and has used no library. */
static pid_t fork_sibling(void)
{
#ifdef __s390__
    return (pid_t)syscall(SYS_clone, NULL, CLONE_PARENT | SIGCHLD);
#else
    return (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, NULL, NULL, NULL, NULL);
#endif
}

/* Returns false if clusterd has closed the socket instead. */
static bool wait_until_spare_is_taken(int taken)
{
    struct pollfd p[] = {{.fd = STDIN_FILENO, .events = POLLRDHUP}, {.fd = taken, .events = POLLIN}};

    return TEMP_FAILURE_RETRY(poll(p, 2, -1)) > 0 && p[0].revents == 0;
}

static int serve(int (*run)(int argc, char **argv), char **argv)
{
    for (bool goes_on = true; goes_on;) {
        int taken[2];
        pid_t pid = pipe2(taken, O_CLOEXEC) == 0 ? fork_sibling() : -1;

        if (pid < 0) {
            (void)fprintf(stderr, "cannot start a process: %s\n", strerror(errno));
            return EXIT_FAILURE;
        }
        if (pid == 0) {
            (void)close(taken[0]);
            run_spare(run, argv, taken[1]);
        }
        (void)close(taken[1]);
        goes_on = wait_until_spare_is_taken(taken[0]);
        (void)close(taken[0]);
    }
    return EXIT_SUCCESS;
}

int resident_main(int (*run)(int argc, char **argv), int argc, char **argv)
{
    return argc == 2 && strcmp(argv[1], RESIDENT_ARGUMENT) == 0 ? serve(run, argv) : run(argc, argv);
}
